/* Goal: the tempo follows the load of the machine, and stays where it has settled. Method: a loop whose wait for a
 * processor halves with each doubling. */
#include "consensus/node/pacing/tempo.h"

#include "tests/unit/unit.h"

static uint32_t settle(struct tempo *tempo, uint64_t percent, uint64_t load)
{
    for (uint32_t second = 0; second < 20; second++) {
        tempo->transactions += load;
        const bool changed = tempo_note(tempo, tempo->at_us + 1000000,
                                        tempo->waited_us + (percent * 10000 >> tempo->doublings));

        assert_false(changed && second > TEMPO_DOUBLINGS_MAX);
    }
    return tempo->doublings;
}

static void tempo_follows_the_wait_for_a_processor(void **state)
{
    struct tempo tempo = {0};

    (void)state;
    assert_int_equal(settle(&tempo, 5, 2000), 0);
    assert_int_equal(settle(&tempo, 100, 40), 0); /* one client, who waits for each answer */
    assert_int_equal(settle(&tempo, 30, 2000), 1);
    assert_int_equal(settle(&tempo, 100, 2000), TEMPO_DOUBLINGS_SHORT);
    assert_false(tempo_note(&tempo, tempo.at_us + 1000000, 0)); /* the system did not tell */
    assert_int_equal(settle(&tempo, 5, 2000), 0);
}

static void a_sudden_load_is_met_in_one_step(void **state)
{
    struct tempo tempo = {.at_us = 1000000, .transactions = 100000};

    (void)state;
    assert_true(tempo_note(&tempo, 2000000, 700000));
    assert_int_equal(tempo.doublings, 2);
}

/* One second with this wait; returns the doublings after it. */
static uint32_t wait_for(struct tempo *tempo, uint64_t percent, uint64_t share_bytes)
{
    tempo->transactions += 2000;
    tempo->share_bytes += share_bytes;
    (void)tempo_note(tempo, tempo->at_us + 1000000, tempo->waited_us + percent * 10000);
    return tempo->doublings;
}

static void who_stays_starved_doubles_once_more(void **state)
{
    struct tempo tempo = {0};

    (void)state;
    assert_int_equal(settle(&tempo, 200, 2000), TEMPO_DOUBLINGS_SHORT);
    assert_false(tempo.is_starved);
    assert_int_equal(wait_for(&tempo, 70, 0), TEMPO_DOUBLINGS_SHORT);
    assert_true(tempo.is_starved);
    assert_int_equal(wait_for(&tempo, 50, 0), TEMPO_DOUBLINGS_SHORT);
    assert_false(tempo.is_starved);
    assert_int_equal(wait_for(&tempo, 70, 0), TEMPO_DOUBLINGS_SHORT);
    assert_int_equal(wait_for(&tempo, 70, 0), TEMPO_DOUBLINGS_MAX);
    assert_int_equal(wait_for(&tempo, 99, 0), TEMPO_DOUBLINGS_MAX);
    assert_int_equal(wait_for(&tempo, 25, 0), TEMPO_DOUBLINGS_MAX);
    assert_int_equal(wait_for(&tempo, 20, 0), TEMPO_DOUBLINGS_SHORT);
}

static void the_last_doubling_is_for_light_loads_only(void **state)
{
    struct tempo tempo = {.at_us = 1, .doublings = TEMPO_DOUBLINGS_MAX};

    (void)state;
    assert_int_equal(wait_for(&tempo, 70, TEMPO_LIGHT_BYTES - 1), TEMPO_DOUBLINGS_MAX);
    assert_int_equal(wait_for(&tempo, 70, TEMPO_LIGHT_BYTES - 1), TEMPO_DOUBLINGS_MAX);
    assert_int_equal(wait_for(&tempo, 70, TEMPO_LIGHT_BYTES), TEMPO_DOUBLINGS_SHORT);
    assert_int_equal(wait_for(&tempo, 70, TEMPO_LIGHT_BYTES), TEMPO_DOUBLINGS_SHORT);
}

static void ample_is_who_hardly_waits_at_the_shortest_beat(void **state)
{
    struct tempo tempo = {0};

    (void)state;
    assert_int_equal(settle(&tempo, 5, 2000), 0);
    assert_true(tempo.is_ample);
    assert_int_equal(settle(&tempo, 100, 40), 0); /* others keep the machine busy */
    assert_false(tempo.is_ample);
    assert_int_equal(settle(&tempo, 100, 2000), TEMPO_DOUBLINGS_SHORT);
    assert_true(tempo_note(&tempo, tempo.at_us + 1000000, tempo.waited_us));
    assert_false(tempo.is_ample);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tempo_follows_the_wait_for_a_processor),
        cmocka_unit_test(a_sudden_load_is_met_in_one_step),
        cmocka_unit_test(who_stays_starved_doubles_once_more),
        cmocka_unit_test(the_last_doubling_is_for_light_loads_only),
        cmocka_unit_test(ample_is_who_hardly_waits_at_the_shortest_beat),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
