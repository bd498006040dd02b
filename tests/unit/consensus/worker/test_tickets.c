/* Goal: a batch is waited for until its fate is known, and not remembered any longer. Method: no API, so only what
 * is held is looked at; the API's side is in test_intake.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "consensus/worker/tickets.h"

static struct digest digest_of(uint64_t number)
{
    struct digest digest = {{0}};
    memcpy(digest.bytes, &number, sizeof number);
    return digest;
}

static void a_ticket_is_held_until_its_batch_has_ended(void **state)
{
    struct tickets *tickets = tickets_open(NULL);
    struct digest first = digest_of(1);
    struct digest second = digest_of(2);

    (void)state;
    tickets_add(tickets, 1, &first);
    tickets_add(tickets, 2, &second);
    tickets_accepted(tickets, &first);
    tickets_certified(tickets, &first);
    assert_int_equal(tickets_count(tickets), 2);
    tickets_committed(tickets, &first, 1, 0);
    assert_int_equal(tickets_count(tickets), 1);
    tickets_failed(tickets, &first, "too late to fail");
    tickets_failed(tickets, &second, "test");
    assert_int_equal(tickets_count(tickets), 0);
    tickets_close(tickets);
}

/* How long is the machine's affair; that each step is measured once is ours. */
static void each_step_of_a_batch_is_measured_once(void **state)
{
    struct tickets *tickets = tickets_open(NULL);
    struct digest digest = digest_of(1);
    struct digest hasty = digest_of(2);

    (void)state;
    tickets_add(tickets, 1, &digest);
    tickets_accepted(tickets, &digest);
    tickets_certified(tickets, &digest);
    tickets_certified(tickets, &digest);
    tickets_add(tickets, 2, &hasty);
    tickets_committed(tickets, &digest, 1, 0);
    tickets_committed(tickets, &hasty, 1, 1);

    const struct ticket_times times = tickets_times(tickets);
    assert_int_equal(times.accepted.count, 1);
    assert_int_equal(times.certified.count, 1);
    assert_int_equal(times.committed.count, 1);
    assert_int_equal(times.all.count, 2);
    assert_true(times.accepted.sum_us + times.certified.sum_us + times.committed.sum_us <=
                times.all.sum_us);
    tickets_close(tickets);
}

static void digests_of_others_are_ignored(void **state)
{
    struct tickets *tickets = tickets_open(NULL);
    struct digest digest = digest_of(1);

    (void)state;
    tickets_accepted(tickets, &digest);
    tickets_certified(tickets, &digest);
    tickets_committed(tickets, &digest, 1, 0);
    tickets_failed(tickets, &digest, "nobody waits");
    assert_int_equal(tickets_count(tickets), 0);
    tickets_add(tickets, 1, &digest);
    tickets_stop(tickets);
    tickets_close(tickets);
    tickets_close(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_ticket_is_held_until_its_batch_has_ended),
        cmocka_unit_test(each_step_of_a_batch_is_measured_once),
        cmocka_unit_test(digests_of_others_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
