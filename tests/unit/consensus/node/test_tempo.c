/* Goal: the tempo follows the load of the machine, and stays where it has settled. Method: a loop whose wait for a
 * processor halves with each doubling. */
#include "consensus/node/tempo.h"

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
    assert_int_equal(settle(&tempo, 100, 2000), TEMPO_DOUBLINGS_MAX);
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

static void starved_is_who_waits_long_at_the_longest_beat(void **state)
{
    struct tempo tempo = {0};

    (void)state;
    assert_int_equal(settle(&tempo, 200, 2000), TEMPO_DOUBLINGS_MAX);
    assert_false(tempo.is_starved);
    assert_int_equal(settle(&tempo, 280, 2000), TEMPO_DOUBLINGS_MAX);
    assert_true(tempo.is_starved);
    assert_int_equal(settle(&tempo, 200, 2000), TEMPO_DOUBLINGS_MAX);
    assert_false(tempo.is_starved);
}

static void ample_is_who_hardly_waits_at_the_shortest_beat(void **state)
{
    struct tempo tempo = {0};

    (void)state;
    assert_int_equal(settle(&tempo, 5, 2000), 0);
    assert_true(tempo.is_ample);
    assert_int_equal(settle(&tempo, 100, 40), 0); /* others keep the machine busy */
    assert_false(tempo.is_ample);
    assert_int_equal(settle(&tempo, 100, 2000), TEMPO_DOUBLINGS_MAX);
    assert_true(tempo_note(&tempo, tempo.at_us + 1000000, tempo.waited_us));
    assert_false(tempo.is_ample);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tempo_follows_the_wait_for_a_processor),
        cmocka_unit_test(a_sudden_load_is_met_in_one_step),
        cmocka_unit_test(starved_is_who_waits_long_at_the_longest_beat),
        cmocka_unit_test(ample_is_who_hardly_waits_at_the_shortest_beat),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
