/* Goal: the batches of a beat wait for the last of them, and never for a member that has none. Method: a clock by hand. */
#include "consensus/worker/company.h"

#include "tests/unit/unit.h"

#define BEAT_US  80000u
#define ROUND_US 110000u

/* Peers 1 to `peers` send a batch each, a millisecond apart; returns how many of them wait. */
static unsigned play_beat(struct company *company, uint64_t beat, authority_t peers, uint32_t bytes)
{
    unsigned waiting = 0;

    for (authority_t peer = 1; peer <= peers; peer++) {
        const uint64_t now_us = beat * BEAT_US + 1000u * peer;
        const uint64_t wait_us = company_note_batch(company, peer, bytes, now_us);

        assert_true(wait_us == 0 || wait_us == BEAT_US / 4);
        waiting += wait_us > 0;
    }
    return waiting;
}

static void all_but_the_last_wait(void **state)
{
    struct company company = {.beat_us = BEAT_US};

    (void)state;
    assert_int_equal(play_beat(&company, 1, 6, 1000), 0);
    assert_int_equal(play_beat(&company, 2, 6, 1000), 5);
    assert_int_equal(play_beat(&company, 3, 6, COMPANY_LARGE_BYTES), 0);
    company.beat_us = 0;
    assert_int_equal(play_beat(&company, 4, 6, 1000), 0);
}

static void large_batches_wait_only_where_the_node_is_starved(void **state)
{
    struct company company = {.beat_us = BEAT_US};

    (void)state;
    assert_int_equal(play_beat(&company, 1, 6, COMPANY_LARGE_BYTES), 0);
    company.is_starved = true;
    assert_int_equal(play_beat(&company, 2, 6, COMPANY_LARGE_BYTES), 6);
    assert_int_equal(play_beat(&company, 3, 6, COMPANY_LARGE_BYTES - 1), 5);
}

static void who_stops_is_waited_for_once(void **state)
{
    struct company company = {.beat_us = BEAT_US};

    (void)state;
    assert_int_equal(play_beat(&company, 1, 6, 1000), 0);
    assert_int_equal(play_beat(&company, 2, 4, 1000), 4);
    assert_int_equal(play_beat(&company, 3, 4, 1000), 3);
}

/* Peers 1 and 2 send a batch each in the middle of a round; returns how long the first waits. */
static uint64_t play_round(struct company *company, uint64_t round, bool is_long, uint32_t bytes)
{
    const uint64_t begin_us = round * ROUND_US;

    if (is_long) company_note_round(company, begin_us + ROUND_US, begin_us);
    const uint64_t wait_us = company_note_batch(company, 1, bytes, begin_us + ROUND_US / 2);
    assert_int_equal(company_note_batch(company, 2, bytes, begin_us + ROUND_US / 2 + 1000), 0);
    return wait_us;
}

static void batches_of_a_long_round_wait_a_little(void **state)
{
    struct company company = {0};

    (void)state;
    assert_int_equal(play_round(&company, 1, true, 1000), 0);
    assert_int_equal(play_round(&company, 2, true, 1000), COMPANY_ROUND_WAIT_US);
    assert_int_equal(play_round(&company, 3, true, COMPANY_LARGE_BYTES), 0);
    assert_int_equal(play_round(&company, 4, true, 1000), COMPANY_ROUND_WAIT_US);
    assert_int_equal(play_round(&company, 5, false, 1000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_but_the_last_wait),
        cmocka_unit_test(large_batches_wait_only_where_the_node_is_starved),
        cmocka_unit_test(who_stops_is_waited_for_once),
        cmocka_unit_test(batches_of_a_long_round_wait_a_little),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
