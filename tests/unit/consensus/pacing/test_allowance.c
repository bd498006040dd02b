/* Goal: a node that is offered everything keeps the network busy and its queues short. Method: a network that takes its
 * way's time, or longer when it is given more than it orders in that. */
#include "consensus/pacing/allowance.h"

#include "tests/unit/unit.h"

#define MB 1000000u

static uint64_t now_us;

/* How long a batch takes in the end. */
static uint64_t settle(struct allowance *allowance, uint64_t way_us, uint64_t bytes_per_second)
{
    uint64_t took_us = 0;

    for (uint32_t i = 0; i < 200; i++) {
        took_us = u64_max(way_us, allowance->bytes * 1000000 / bytes_per_second);
        allowance_note_ordered(allowance, now_us, now_us + took_us, allowance->bytes);
        now_us += took_us;
    }
    return took_us;
}

static void queues_stay_short_whatever_the_network_orders(void **state)
{
    struct allowance allowance = allowance_make(64 * MB);

    (void)state;
    assert_in_range(settle(&allowance, 20000, 40 * MB), 100000, 300000);
    assert_in_range(settle(&allowance, 20000, 4 * MB), 100000, 300000);
    assert_in_range(allowance_time_ms(&allowance, 4 * MB), 700, 1300);
    assert_in_range(settle(&allowance, 20000, 80 * MB), 100000, 300000);
}

static void a_longer_way_does_not_starve_the_node(void **state)
{
    struct allowance allowance = allowance_make(64 * MB);

    (void)state;
    (void)settle(&allowance, 20000, 10 * MB);
    assert_in_range(settle(&allowance, 800000, 10 * MB), 1920000, 2520000);
}

/* The window settles between four fifths of the bound and a twentieth above it. */
static void a_short_way_is_not_added_to_the_time_in_queues(void **state)
{
    struct allowance allowance = allowance_make(64 * MB);

    (void)state;
    assert_in_range(settle(&allowance, 100000, 10 * MB), 240000, 315000);
}

/* Seven members, whose ways differ a little, fill one queue. */
static void members_do_not_outbid_each_other(void **state)
{
    struct allowance members[7];
    uint64_t in_flight = 0;

    (void)state;
    for (uint32_t i = 0; i < 7; i++) {
        members[i] = allowance_make(64 * MB);
        members[i].share_rate = 40 * MB / 7;
        allowance_note_ordered(&members[i], 0, 20000 + 5000 * i, 0);
    }
    for (uint32_t turn = 0; turn < 1000; turn++) {
        in_flight = 0;
        for (uint32_t i = 0; i < 7; i++)
            in_flight += members[i].bytes;
        const uint64_t took_us = u64_max(50000, in_flight / 40);

        assert_in_range(took_us, 0, 300000);
        for (uint32_t i = 0; i < 7; i++)
            allowance_note_ordered(&members[i], now_us, now_us + took_us, members[i].bytes);
        now_us += took_us;
    }
    for (uint32_t i = 0; i < 7; i++)
        assert_true(members[i].bytes > in_flight / 7 / 2);
}

/* With long beats some batch of each period is late, though there is no queue. */
static void a_start_is_quick_while_the_way_is_free(void **state)
{
    struct allowance allowance = allowance_make(64 * MB);

    (void)state;
    for (uint64_t at_us = 0; at_us < 1600000; at_us += 160000) {
        allowance_note_ordered(&allowance, at_us, at_us + 160000, allowance.bytes);
        allowance_note_ordered(&allowance, at_us + 120000, at_us + 160000, allowance.bytes);
    }
    assert_true(allowance.bytes > 2 * MB);
}

static void what_is_not_used_does_not_grow(void **state)
{
    struct allowance allowance = allowance_make(64 * MB);

    (void)state;
    for (uint64_t at_us = 0; at_us < 10000000; at_us += 20000)
        allowance_note_ordered(&allowance, at_us, at_us + 20000, 1000);
    assert_int_equal(allowance.bytes, ALLOWANCE_BYTES_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(queues_stay_short_whatever_the_network_orders),
        cmocka_unit_test(a_longer_way_does_not_starve_the_node),
        cmocka_unit_test(a_short_way_is_not_added_to_the_time_in_queues),
        cmocka_unit_test(members_do_not_outbid_each_other),
        cmocka_unit_test(a_start_is_quick_while_the_way_is_free),
        cmocka_unit_test(what_is_not_used_does_not_grow),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
