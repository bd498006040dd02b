/* Goal: the invariants of resends.h. Method: users repeat one payment each, and resend until they have its receipt. A seeded
 * adversary delays, loses and refuses submissions, reports losses late, loses answers, holds back pre-blocks and restarts the server. */
#include "tests/unit/unit.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"
#include "proto/submission/resends.h"

#define USERS 6u
#define STEPS 3000u
#define SEEDS 150u

struct user {
    enum { PLAIN, TICKETED, TWIN } habit; /* twins have the same bytes, and never resend */
    uint32_t payment;                     /* its bytes */
    struct ticket ticket;
    uint32_t requests; /* unanswered */
    bool is_paying;
    uint32_t receipts;
};

/* A transaction that a member has. */
struct copy {
    struct submission submission;
    uint32_t payment;
    uint64_t index; /* 0: not ordered */
    bool is_answered;
    bool is_lost;
    bool is_doubted; /* its member can still say that it is lost */
};

static struct world {
    struct event_base *base;
    struct resends *resends;
    struct resends_limits limits;
    uint64_t random;
    struct user users[USERS];
    struct copy copies[STEPS];
    uint32_t copies_count;
    uint32_t chain[STEPS + 1]; /* the payment of each pre-block */
    uint64_t tip, delivered;
    uint32_t payments;
    bool is_calm;
} world;

static uint32_t stale_tickets, late_receipts, losses;

static bool one_in(uint64_t count)
{
    return !world.is_calm && unit_random_below(&world.random, count) == 0;
}

static struct bytes bytes_of(const uint32_t *payment)
{
    return (struct bytes){(const uint8_t *)payment, sizeof *payment};
}

static uint32_t runs_of(uint32_t payment, uint64_t until)
{
    uint32_t runs = 0;

    for (uint64_t index = 1; index <= until; index++)
        runs += world.chain[index] == payment;
    return runs;
}

static void on_answer(void *context,
                      enum submitted result,
                      const struct receipt *receipt,
                      const char *text)
{
    struct user *user = context;

    (void)text;
    user->requests--;
    if (result != SUBMITTED_OK) return;
    assert_int_equal(world.chain[receipt->index], user->payment);
    late_receipts += receipt->level == 0;
    if (user->habit == TWIN) {
        user->receipts++;
        assert_true(world.users[0].receipts + world.users[1].receipts <= runs_of(0, world.tip));
    } else if (user->is_paying) {
        assert_int_equal(runs_of(user->payment, world.tip), user->receipts + 1);
        assert_int_equal(runs_of(user->payment, receipt->index), user->receipts + 1);
        if (user->habit == TICKETED && one_in(3)) return; /* the answer is lost */
        user->receipts++;
        user->is_paying = false;
    }
}

static struct ticket new_ticket(void)
{
    struct ticket ticket = {.kind = TICKET_GIVEN};
    char prefix[RESENDS_PREFIX_DIGITS + 1];

    resends_issue(world.resends, prefix);
    unit_random_bytes(&world.random, ticket.bytes, sizeof ticket.bytes);
    assert_true(hex_decode(ticket.bytes, RESENDS_PREFIX_DIGITS / 2, prefix, RESENDS_PREFIX_DIGITS));
    return ticket;
}

static void change_payment(struct user *user)
{
    *user = (struct user){.habit = user->habit, .payment = ++world.payments};
}

/* Only a ticket allows a resend while a request is unanswered. */
static void send_request(struct user *user)
{
    if (user->requests > 0 && (user->habit != TICKETED || !user->is_paying)) return;
    if (user->habit == TICKETED && !user->is_paying) user->ticket = new_ticket();
    user->is_paying = true;
    if (resends_is_stale(world.resends, &user->ticket, bytes_of(&user->payment))) {
        stale_tickets++;
        if (user->requests == 0) change_payment(user);
        return;
    }
    struct submission submission = {.done = on_answer, .context = user, .ticket = user->ticket};
    user->requests++;
    if (resends_attach_or_add(world.resends, bytes_of(&user->payment), &submission)) return;
    uint32_t taken = 0;
    for (uint32_t i = 0; i < world.copies_count; i++)
        taken += world.copies[i].payment == user->payment;
    if (user->habit != TWIN) assert_int_equal(taken, user->receipts);
    world.copies[world.copies_count++] =
        (struct copy){submission, user->payment, 0, false, false, false};
}

static void answer(struct copy *copy, enum submitted result)
{
    copy->is_answered = true;
    if (result == SUBMITTED_BUSY)
        submission_end_busy(&copy->submission, "", 1);
    else
        copy->submission.done(copy->submission.context, result,
                              &(struct receipt){.index = copy->index, .level = 3}, "");
}

static void move_copy(struct copy *copy)
{
    if (!copy->is_answered && one_in(3)) {
        answer(copy, SUBMITTED_UNCERTAIN);
        copy->is_lost = copy->index == 0 && one_in(8);
        copy->is_doubted = copy->is_lost && !one_in(5);
    } else if (copy->is_doubted) {
        copy->is_doubted = false;
        copy->payment = UINT32_MAX;
        copy->submission.loss.tell(&copy->submission.loss);
        losses++;
    } else if (!copy->is_answered && copy->index == 0 && one_in(6)) {
        copy->payment = UINT32_MAX;
        copy->is_lost = true;
        answer(copy, one_in(2) ? SUBMITTED_DOWN : SUBMITTED_BUSY);
    } else if (copy->index == 0 && !copy->is_lost) {
        copy->index = ++world.tip;
        world.chain[copy->index] = copy->payment;
    } else if (!copy->is_answered) {
        answer(copy, SUBMITTED_OK);
    }
}

static void show(uint64_t index, uint32_t payment, uint64_t timestamp, uint64_t now_us)
{
    const struct preblock header = {.index = index, .timestamp = timestamp, .transactions = 1};

    if (resends_note_preblock(world.resends, &header, now_us))
        resends_note_transaction(world.resends, 0, bytes_of(&payment));
}

/* A sequencer gets some pre-blocks twice. */
static void deliver(void)
{
    if (world.delivered == world.tip) return;
    world.delivered++;
    for (uint32_t times = 1u + one_in(4); times > 0; times--)
        show(world.delivered, world.chain[world.delivered], UINT64_MAX / 2, 0);
}

static void stop(void)
{
    resends_close(world.resends);
    for (uint32_t i = 0; i < world.copies_count; i++)
        if (!world.copies[i].is_answered) answer(&world.copies[i], SUBMITTED_UNCERTAIN);
    for (uint32_t i = 0; i < world.copies_count; i++)
        world.copies[i].is_doubted = false;
    for (uint32_t i = 0; i < USERS; i++)
        assert_int_equal(world.users[i].requests, 0);
}

static void start(struct resends_limits limits)
{
    world = (struct world){.base = event_base_new(), .limits = limits};
    world.resends = resends_open(world.base, limits);
}

static void restart(void)
{
    stop();
    world.resends = resends_open(world.base, world.limits);
    while (world.delivered < world.tip)
        deliver();
}

static void finish(void)
{
    stop();
    event_base_free(world.base);
}

static void step(bool forgets)
{
    const uint64_t choice = unit_random_below(&world.random, 100);
    const uint32_t recent = (uint32_t)u64_min(world.copies_count, 12);

    if (choice < 30)
        send_request(&world.users[unit_random_below(&world.random, USERS)]);
    else if (choice < 75 && recent > 0)
        move_copy(&world.copies[world.copies_count - 1 - unit_random_below(&world.random, recent)]);
    else if (choice < 90)
        deliver();
    else if (forgets && one_in(30))
        restart();
    else
        (void)event_base_loop(world.base, EVLOOP_NONBLOCK);
}

/* Once the faults end, each payment that was ordered gets its receipt. */
static void calm_down(void)
{
    world.is_calm = true;
    for (uint32_t i = 0; i < 2 * world.copies_count; i++)
        move_copy(&world.copies[i / 2]);
    while (world.delivered < world.tip)
        deliver();
    for (struct user *user = world.users + 2; user < world.users + USERS; user++) {
        if (user->is_paying) send_request(user);
        assert_int_equal(runs_of(user->payment, world.tip), user->receipts);
        if (!user->is_paying || world.limits.kept < STEPS) continue;
        uint32_t taken = 0;
        for (uint32_t i = 0; i < world.copies_count; i++)
            taken += world.copies[i].payment == user->payment;
        assert_int_equal(taken, user->receipts + 1); /* a reported loss blocks no resend */
    }
}

/* A server that forgets protects only the users with tickets. */
static void play(uint64_t seed, bool forgets)
{
    start((struct resends_limits){.kept = forgets ? 5 : STEPS, .patience_s = 100});
    world.random = seed;
    for (uint32_t i = 0; i < USERS; i++) {
        world.users[i].habit = i < 2 ? TWIN : forgets || i % 2 == 0 ? TICKETED : PLAIN;
        if (i < 2)
            world.users[i].ticket.kind = TICKET_NONE;
        else
            change_payment(&world.users[i]);
    }
    for (uint32_t i = 0; i < STEPS - USERS; i++)
        step(forgets);
    calm_down();
    finish();
}

static void each_payment_runs_once(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        play(seed, false);
    assert_int_equal(stale_tickets, 0);
    assert_true(late_receipts > 10 * SEEDS && losses > SEEDS);
}

static void a_ticket_is_safe_across_restarts_and_evictions(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        play(seed, true);
    assert_true(stale_tickets > SEEDS);
}

static bool is_forwarded(uint32_t payment, struct ticket ticket)
{
    struct submission submission = {.done = on_answer, .context = world.users, .ticket = ticket};

    world.users[0].requests++;
    if (resends_attach_or_add(world.resends, bytes_of(&payment), &submission)) return false;
    submission.done(submission.context, SUBMITTED_UNCERTAIN, NULL, "");
    return true;
}

static void only_progress_gives_a_submission_up_and_never_for_its_ticket(void **state)
{
    const struct ticket plain = {TICKET_ABSENT, {0}};

    (void)state;
    start((struct resends_limits){.kept = 10, .patience_s = 3});
    const struct ticket ticket = new_ticket();
    assert_true(is_forwarded(7, ticket));
    show(1, 7, clock_wall_ms() - 60000, 1000000); /* an earlier copy */
    show(2, 8, clock_wall_ms(), UINT64_C(86400000000));
    show(3, 8, clock_wall_ms(), UINT64_C(86400500000));
    assert_false(is_forwarded(7, plain));
    assert_false(is_forwarded(7, new_ticket()));
    assert_int_equal(world.users[0].requests, 2);
    show(4, 8, clock_wall_ms(), UINT64_C(86401000000));
    assert_false(is_forwarded(7, ticket));
    assert_true(is_forwarded(7, plain));
    finish();
}

static void the_oldest_uncertain_submission_makes_room(void **state)
{
    const struct ticket plain = {TICKET_ABSENT, {0}};

    (void)state;
    start((struct resends_limits){.kept = 2, .patience_s = 3});
    for (uint32_t payment = 1; payment <= 3; payment++)
        assert_true(is_forwarded(payment, plain));
    assert_false(is_forwarded(2, plain));
    assert_true(is_forwarded(1, plain));
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_payment_runs_once),
        cmocka_unit_test(a_ticket_is_safe_across_restarts_and_evictions),
        cmocka_unit_test(only_progress_gives_a_submission_up_and_never_for_its_ticket),
        cmocka_unit_test(the_oldest_uncertain_submission_makes_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
