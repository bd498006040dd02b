/* Goal: an errand is done once on the loop's thread while its sender sleeps, and a desk that closes leaves nobody asleep.
 * Method: real threads. */
#include <event2/event.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/http/errand.h"
#include "tests/unit/unit.h"

#define SENDERS   8
#define EACH      500
#define SLOW_EACH 3

static struct event_base *base;
static struct errand_desk *desk;
static uint32_t sum; /* of the loop's thread */

struct number {
    struct errand errand;
    uint32_t value;
};

static void add(struct errand *errand)
{
    sum += ((struct number *)errand)->value;
    assert_true(errand_done(errand));
}

static void *send_many(void *context)
{
    (void)context;
    for (uint32_t i = 0; i < EACH; i++) {
        struct number number = {{.run = add}, 1};
        assert_int_equal(errand_send(desk, &number.errand), OK);
    }
    return NULL;
}

static void every_errand_is_done_once(void **state)
{
    pthread_t threads[SENDERS];

    (void)state;
    base = event_base_new();
    sum = 0;
    assert_int_equal(errand_desk_open(&desk, base), OK);
    for (int i = 0; i < SENDERS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, send_many, NULL), 0);
    while (sum < SENDERS * EACH)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    for (int i = 0; i < SENDERS; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    errand_desk_close(desk);
    errand_desk_free(desk);
    event_base_free(base);
}

/* Long enough for the other senders to return. */
static void add_slowly(struct errand *errand)
{
    assert_int_equal(nanosleep(&(struct timespec){0, 5000000}, NULL), 0);
    add(errand);
}

static void *send_slow_ones(void *context)
{
    (void)context;
    for (uint32_t i = 0; i < SLOW_EACH; i++) {
        struct number number = {{.run = add_slowly}, 1};
        assert_int_equal(errand_send(desk, &number.errand), OK);
    }
    return NULL;
}

static void count_turn(evutil_socket_t fd, short what, void *last_sum)
{
    (void)fd;
    (void)what;
    assert_in_range(sum - *(uint32_t *)last_sum, 0, 2);
    *(uint32_t *)last_sum = sum;
}

static void slow_errands_leave_turns_to_other_events(void **state)
{
    pthread_t threads[SENDERS];
    uint32_t last_sum = 0;
    const int always_readable = eventfd(1, EFD_CLOEXEC);

    (void)state;
    base = event_base_new();
    sum = 0;
    assert_int_equal(errand_desk_open(&desk, base), OK);
    struct event *other =
        event_new(base, always_readable, EV_READ | EV_PERSIST, count_turn, &last_sum);
    event_add(other, NULL);
    for (int i = 0; i < SENDERS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, send_slow_ones, NULL), 0);
    while (last_sum < SENDERS * SLOW_EACH)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    for (int i = 0; i < SENDERS; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    event_free(other);
    close(always_readable);
    errand_desk_close(desk);
    errand_desk_free(desk);
    event_base_free(base);
}

static struct errand *kept;

static void keep(struct errand *errand)
{
    kept = errand;
}

static void *send_one(void *context)
{
    static struct errand errands[2];
    struct errand *errand = &errands[context != NULL];
    static enum status results[2];

    errand->run = keep;
    results[context != NULL] = errand_send(desk, errand);
    return &results[context != NULL];
}

static void a_desk_that_closes_leaves_nobody_asleep(void **state)
{
    pthread_t threads[2];
    void *result;

    (void)state;
    base = event_base_new();
    kept = NULL;
    assert_int_equal(errand_desk_open(&desk, base), OK);
    assert_int_equal(pthread_create(&threads[0], NULL, send_one, NULL), 0);
    while (kept == NULL)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    /* The first was begun; the second is sent now, before the desk closes or after. */
    assert_int_equal(pthread_create(&threads[1], NULL, send_one, &threads), 0);
    errand_desk_close(desk);
    assert_int_equal(pthread_join(threads[0], &result), 0);
    assert_int_equal(*(enum status *)result, ERR_MISSING);
    assert_int_equal(pthread_join(threads[1], &result), 0);
    assert_int_equal(*(enum status *)result, ERR_STOPPING);
    assert_false(errand_done(kept));
    errand_desk_free(desk);
    event_base_free(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_errand_is_done_once),
        cmocka_unit_test(slow_errands_leave_turns_to_other_events),
        cmocka_unit_test(a_desk_that_closes_leaves_nobody_asleep),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
