/* Goal: the pacer keeps the durability contract, and delays nothing else for longer than its rules say. Method: made-up
 * actions and times, and a driver that writes down what it is told. */
#include "consensus/pacing/pacing.h"
#include "tests/unit/unit.h"

#define INTERVAL_US 16000u
#define NOW_US      10000000u
#define HEADER_US   (NOW_US + 100000u)
#define SEAL_US     (HEADER_US - PACER_SEAL_LEAD_US)

/* r: a record; w: a write; s: seal; h: hold; a digit: the action with this index. */
static char told[64];
static bool has_room;
static uint64_t held_us;
static uint64_t next_batch_us;
static struct pacer pacer;
static struct pacer_facts facts;

static void tell(char what)
{
    const size_t len = strlen(told);

    told[len] = what;
    told[len + 1] = 0;
}

#define assert_told(text)                \
    do {                                 \
        assert_string_equal(told, text); \
        told[0] = 0;                     \
    } while (0)

static void on_record(void *context, const struct core_action *action)
{
    (void)context, (void)action;
    tell('r');
}

static bool on_write(void *context, uint64_t number)
{
    (void)context;
    assert_int_equal(number, pacer.written + 1);
    if (has_room) tell('w');
    return has_room;
}

static void on_perform(void *context, const struct core_action *action)
{
    (void)context;
    tell((char)('0' + action->index));
}

static void on_seal(void *context)
{
    (void)context;
    tell('s');
}

static void on_hold(void *context, uint64_t until_us)
{
    (void)context;
    held_us = until_us;
    tell('h');
}

static int open_pacer(void **state)
{
    (void)state;
    pacer_close(&pacer);
    pacer = (struct pacer){.driver = {on_record, on_write, on_perform, on_seal, on_hold, NULL},
                           .members = 7,
                           .interval_us_min = INTERVAL_US};
    facts = (struct pacer_facts){.header_us = UINT64_MAX};
    has_room = true;
    next_batch_us = UINT64_MAX;
    told[0] = 0;
    return 0;
}

static void take(struct core_action action, uint64_t now_us)
{
    pacer_after_step(&pacer, (struct core_actions){&action, 1}, facts, now_us);
}

static void act(enum core_action_kind kind, uint64_t index)
{
    take((struct core_action){.kind = kind, .index = index}, NOW_US);
}

static void expect_header(uint64_t header_us, uint64_t now_us)
{
    facts.header_us = header_us;
    pacer_after_step(&pacer, (struct core_actions){NULL, 0}, facts, now_us);
}

/* ---- records and actions --------------------------------------------------------------------- */

static void actions_wait_in_order_for_the_records_before_them(void **state)
{
    (void)state;
    act(CORE_ACTION_SEND, 1);
    act(CORE_ACTION_PERSIST, 0);
    act(CORE_ACTION_SEND, 2);
    assert_true(pacer_deadline_us(&pacer) <= NOW_US);
    pacer_tick(&pacer, NOW_US);
    act(CORE_ACTION_BROADCAST, 3);
    act(CORE_ACTION_ERASE, 0);
    act(CORE_ACTION_SEND, 4);
    pacer_tick(&pacer, NOW_US);
    assert_told("1rwrw");
    assert_int_equal(pacer_deadline_us(&pacer), UINT64_MAX);
    pacer_note_durable(&pacer, 1, NOW_US);
    assert_told("23");
    pacer_note_durable(&pacer, 2, NOW_US);
    assert_told("4");
}

static void records_that_nothing_waits_for_are_written_when_old_or_large(void **state)
{
    (void)state;
    act(CORE_ACTION_PERSIST, 0);
    act(CORE_ACTION_ACKNOWLEDGE_BATCH, 1);
    take((struct core_action){.kind = CORE_ACTION_PERSIST}, NOW_US + 1000);
    assert_int_equal(pacer_deadline_us(&pacer), NOW_US + PACER_LAZY_US);
    pacer_tick(&pacer, NOW_US + PACER_LAZY_US - 1);
    assert_told("r1r");
    pacer_note_record(&pacer, PACER_LAZY_BYTES, NOW_US);
    pacer_tick(&pacer, NOW_US);
    assert_told("w");
}

static void a_write_without_room_is_tried_again_later(void **state)
{
    (void)state;
    has_room = false;
    act(CORE_ACTION_PERSIST, 0);
    act(CORE_ACTION_SEND, 1);
    pacer_tick(&pacer, NOW_US);
    assert_in_range(pacer_deadline_us(&pacer), NOW_US + 1, NOW_US + PACER_LAZY_US);
    has_room = true;
    pacer_tick(&pacer, pacer_deadline_us(&pacer));
    pacer_note_durable(&pacer, 1, NOW_US + PACER_LAZY_US);
    assert_told("rw1");
}

static void a_held_action_has_its_own_memory(void **state)
{
    struct vertex_ref refs[2] = {{.round = 5}, {.round = 6}};
    struct preblock preblock = {.index = 9};
    uint8_t bytes[] = {1, 2, 3, 4, 5};

    (void)state;
    act(CORE_ACTION_PERSIST, 0);
    take((struct core_action){.kind = CORE_ACTION_DELIVER,
                              .refs = refs,
                              .refs_count = 2,
                              .preblock = &preblock,
                              .message = {bytes, 2},
                              .record = {bytes + 2, 3}},
         NOW_US);
    memset(refs, 0, sizeof refs);
    memset(&preblock, 0, sizeof preblock);
    memset(bytes, 0, sizeof bytes);
    const struct core_action *held = &pacer.outbox.first->action;
    assert_int_equal(held->refs[1].round, 6);
    assert_int_equal(held->preblock->index, 9);
    assert_memory_equal(held->message.data, "\1\2", 2);
    assert_memory_equal(held->record.data, "\3\4\5", 3);
}

/* Outcomes and certified streams wait for it. */
static void a_certificate_begins_a_write_at_once(void **state)
{
    (void)state;
    pacer.doublings = 1;
    act(CORE_ACTION_PERSIST, 0);
    act(CORE_ACTION_CERTIFY, 1);
    assert_int_equal(pacer_deadline_us(&pacer), 0);
}

static void subscribers_come_first_in_an_extended_interval(void **state)
{
    for (uint32_t i = 0; i < 3; i++) {
        const struct preblock preblock = {.round =
                                              i == 2 ? 1 : 2}; /* 1: every round has a pre-block */

        (void)open_pacer(state);
        pacer.doublings = i > 0 ? 2 : 0;
        act(CORE_ACTION_PERSIST, 0);
        take((struct core_action){.kind = CORE_ACTION_DELIVER, .index = 1, .preblock = &preblock},
             NOW_US);
        act(CORE_ACTION_BROADCAST, 2);
        pacer_tick(&pacer, NOW_US);
        pacer_note_durable(&pacer, 1, NOW_US);
        assert_told(i == 1 ? "rw1" : "rw12");
        assert_int_equal(pacer_deadline_us(&pacer), i == 1 ? NOW_US + 4000 : UINT64_MAX);
        pacer_tick(&pacer, NOW_US + 4000);
        assert_told(i == 1 ? "2" : "");
    }
}

/* ---- batches --------------------------------------------------------------------------------- */

static void seal(uint64_t number, uint64_t now_us)
{
    pacer_note_sealed(&pacer, number, now_us);
}

/* How long a header waits for its batch, in a step that tells that own batch `stored` is durable; 0: none is. */
static uint64_t header_wait_us(uint64_t stored, uint64_t now_us)
{
    struct core_event event = {.kind = stored > 0 ? CORE_EVENT_BATCH_STORED : CORE_EVENT_TIMER,
                               .now_us = now_us,
                               .wall_ms = now_us / 1000,
                               .batch = {.info.id.number = stored, .sealed = true}};

    pacer_before_step(&pacer, &event, next_batch_us);
    return u64_minus(event.batch_due_us, now_us);
}

static void a_header_waits_for_the_batch_of_its_interval(void **state)
{
    (void)state;
    assert_int_equal(header_wait_us(0, NOW_US), 0);
    seal(1, NOW_US);
    assert_int_equal(header_wait_us(0, NOW_US + 1000), INTERVAL_US / 2 - 1000);
    assert_int_equal(header_wait_us(1, NOW_US + 2000), 0);
    seal(2, NOW_US + 3000); /* a second one does not hold it up */
    assert_int_equal(header_wait_us(0, NOW_US + 3000), 0);
    assert_int_equal(header_wait_us(2, NOW_US + 4000), 0);
    assert_int_equal(header_wait_us(0, NOW_US + INTERVAL_US), 0); /* no transaction waits */
    next_batch_us = NOW_US + INTERVAL_US;
    assert_int_equal(header_wait_us(0, NOW_US + INTERVAL_US), INTERVAL_US / 2);
    next_batch_us += INTERVAL_US;
    assert_int_equal(header_wait_us(0, NOW_US + INTERVAL_US), 0);
}

static void a_long_round_seals_one_batch_in_time_for_its_header(void **state)
{
    (void)state;
    seal(1, NOW_US - 1000);
    expect_header(HEADER_US, NOW_US);
    expect_header(HEADER_US, NOW_US + 1000);
    assert_told("h");
    assert_in_range(held_us, HEADER_US, HEADER_US + 2 * PACER_SEAL_WAIT_US);
    assert_int_equal(pacer_deadline_us(&pacer), SEAL_US);
    assert_int_equal(header_wait_us(0, NOW_US + 50000), 0); /* it catches up */
    pacer_tick(&pacer, SEAL_US);
    seal(2, SEAL_US);
    assert_told("s");
    assert_int_equal(header_wait_us(1, SEAL_US), PACER_SEAL_WAIT_US);
    assert_int_equal(header_wait_us(2, SEAL_US + 800), 0);
    expect_header(HEADER_US + 100000, HEADER_US);
    assert_int_equal(pacer_deadline_us(&pacer), SEAL_US + 100000 - 800 / 8);
}

static void a_member_without_clients_does_not_wait(void **state)
{
    (void)state;
    expect_header(HEADER_US, NOW_US);
    assert_int_equal(header_wait_us(0, SEAL_US), 0);
}

static void a_round_that_ends_early_seals_at_once(void **state)
{
    (void)state;
    expect_header(HEADER_US, NOW_US);
    expect_header(UINT64_MAX, NOW_US + 3000);
    expect_header(UINT64_MAX, NOW_US + 4000);
    assert_told("hsh");
    assert_int_equal(held_us, NOW_US + 3000 + 2 * PACER_SEAL_WAIT_US);
    assert_int_equal(pacer_deadline_us(&pacer), UINT64_MAX);
}

/* ---- the interval ---------------------------------------------------------------------------- */

struct load {
    uint64_t run_us; /* of a round */
    uint64_t wait_us;
    uint64_t rounds; /* that the load or the links allow in a second; 0: two in each interval */
    uint64_t bytes;  /* ordered in a second */
};

/* The interval in ms after ten seconds, in the last four of which it must not change. */
static uint64_t settle(struct load load)
{
    for (uint32_t second = 0; second < 10; second++) {
        const uint32_t before = pacer.doublings;
        const uint64_t wanted = load.rounds > 0 ? load.rounds : 2000000 / (INTERVAL_US << before);
        const uint64_t rounds = u64_min(wanted, 1000000 / u64_max(load.run_us + load.wait_us, 1));
        struct pacer_usage usage = pacer.usage;

        facts.round += rounds;
        usage = (struct pacer_usage){usage.at_us + 1000000, usage.run_us + rounds * load.run_us,
                                     usage.wait_us + rounds * load.wait_us};
        expect_header(UINT64_MAX, usage.at_us);
        pacer.ordered_bytes = load.bytes;
        pacer_note_usage(&pacer, usage);
        assert_true(second < 6 || pacer.doublings == before);
    }
    return (INTERVAL_US << pacer.doublings) / 1000;
}

static void the_interval_follows_the_cost_of_a_round(void **state)
{
    (void)state;
    assert_int_equal(settle((struct load){.run_us = 3000}), 16);
    assert_int_equal(settle((struct load){.run_us = 10000}), 32);
    assert_int_equal(settle((struct load){.run_us = 2500, .wait_us = 6000}), 64);
    assert_int_equal(settle((struct load){.run_us = 4000, .wait_us = 15000}), 64);
    assert_int_equal(settle((struct load){.run_us = 7000, .wait_us = 30000}), 128);
    assert_int_equal(settle((struct load){.run_us = 100000, .wait_us = 400000}), 512);
    assert_int_equal(settle((struct load){.run_us = 2500, .wait_us = 6000}), 64);
    assert_int_equal(settle((struct load){.run_us = 20000, .wait_us = 70000, .bytes = 45000000}),
                     64);
    assert_int_equal(settle((struct load){0}), 16);
}

static void the_interval_stays_short_where_a_longer_one_would_save_nothing(void **state)
{
    (void)state;
    assert_int_equal(settle((struct load){.run_us = 2500, .wait_us = 6000, .rounds = 4}), 16);
    assert_int_equal(settle((struct load){.run_us = 7500, .bytes = 300000000}), 16);
    assert_int_equal(settle((struct load){.run_us = 300, .wait_us = 50000}),
                     16);                                                       /* other programs */
    assert_int_equal(settle((struct load){.run_us = 110000, .rounds = 4}), 32); /* other work */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_pacer, open_pacer)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(actions_wait_in_order_for_the_records_before_them),
        TEST(records_that_nothing_waits_for_are_written_when_old_or_large),
        TEST(a_write_without_room_is_tried_again_later),
        TEST(a_held_action_has_its_own_memory),
        TEST(a_certificate_begins_a_write_at_once),
        TEST(subscribers_come_first_in_an_extended_interval),
        TEST(a_header_waits_for_the_batch_of_its_interval),
        TEST(a_long_round_seals_one_batch_in_time_for_its_header),
        TEST(a_member_without_clients_does_not_wait),
        TEST(a_round_that_ends_early_seals_at_once),
        TEST(the_interval_follows_the_cost_of_a_round),
        TEST(the_interval_stays_short_where_a_longer_one_would_save_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
