/* A DAG that begins above the rounds of an earlier one, with the same committee and keys. */
#include "tests/unit/consensus/core/hostile.h"

#define GENESIS 200000000u

static struct world *open_at(round_t genesis_round)
{
    struct world_options options = world_options_default(NODES);

    options.genesis_round = genesis_round;
    struct world *world = world_open(&options);
    world_start_all(world);
    return world;
}

static void assert_orders(struct world *world, uint32_t node)
{
    const struct digest batch = world_submit(world, node, 500);

    world_run(world, 3000000);
    assert_everywhere(world, &batch);
}

static void replay_header(struct world *world)
{
    struct header header = header_make(world, 2);

    header.author = 0;
    (void)send_header(world, 0, &header, 0);
}

static void headers_of_the_earlier_dag_are_stale(void **state)
{
    struct world *world = open_at(0);

    (void)state;
    replay_header(world);
    assert_non_null(world_alarm(world, 0));
    world_close(world);

    world = open_at(GENESIS);
    replay_header(world);
    assert_orders(world, 0);
    world_close(world);
}

/* Before the first record, before the first collection, and with more records than a start reads. */
static void all_restart_at_any_age(void **state)
{
    static const round_t ages[] = {0, 10, 70, 130};
    struct world *world = open_at(GENESIS);

    (void)state;
    for (size_t i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        for (uint32_t turn = 0; quorum_round(world, 0) < GENESIS + ages[i]; turn++) {
            assert_true(turn < 1000);
            (void)world_submit(world, 2, 500);
            world_run(world, 20000);
        }
        for (uint32_t node = 0; node < NODES; node++)
            world_stop(world, node);
        world_start_all(world);
        assert_orders(world, 1);
    }
    world_close(world);
}

static void note_first_header(void *context, uint32_t node, const struct core_action *action)
{
    struct seen *seen = context;

    if (node == 0 && seen->newest.round == 0) see(seen, node, action);
}

static void a_rejoin_before_any_certificate_skips_the_first_rounds(void **state)
{
    struct world *world = open_at(GENESIS);
    struct seen seen = {0};

    (void)state;
    world_lose(world, WIRE_VOTES);
    world_run(world, 2000000);
    world_stop(world, 0);
    world_wipe(world, 0);
    world_watch(world, note_first_header, &seen);
    world_start(world, 0, true);
    world_run(world, 2000000);
    world_lose(world, 0);
    world_run(world, 20000000);
    assert_true(seen.newest.round > GENESIS + 2);
    assert_orders(world, 1);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(headers_of_the_earlier_dag_are_stale),
        cmocka_unit_test(all_restart_at_any_age),
        cmocka_unit_test(a_rejoin_before_any_certificate_skips_the_first_rounds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
