/* Capacity, cost and liveness of posting, counted in levels and bytes (posting_world.h). */
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/plan/da_bundle.h"
#include "tests/lib/short.h"
#include "tests/unit/sequencer/plan/posting_world.h"
#include "tests/unit/unit.h"

#define RUN(...) posting_run((struct posting){__VA_ARGS__})

/* The worst case: each transaction is a pre-block. */
static void a_key_carries_25_small_transactions_a_second(void **state)
{
    (void)state;
    for (uint32_t keys = 1; keys <= 6; keys += 5) {
        const struct posting_result result =
            RUN(.members = 7, .keys = keys, .levels = 4, .preblocks = keys * 25 * 6,
                .faults = "reorder=100%");

        assert_int_equal(result.latency, 2);
        assert_int_equal(result.certificates, keys * 4);
        assert_int_equal(result.again, 0);
    }
}

static void large_pre_blocks_need_no_round_trip(void **state)
{
    const struct posting_result result =
        RUN(.keys = 3, .levels = 6, .preblocks = 3, .batches = 2, .transactions = 95);

    (void)state;
    assert_int_equal(result.latency, 2);
    assert_true(result.payload_bytes * 100 > result.inbox_bytes * 90);
}

/* The kernel ignores it all. The run fails unless every transaction is applied once. */
static void what_was_posted_in_format_1_is_posted_again(void **state)
{
    (void)state;
    for (enum config_mode mode = CONFIG_MODE_INBOX; mode <= CONFIG_MODE_DAL; mode++)
        for (uint32_t levels = 1; levels <= 9; levels += 4)
            assert_in_range(RUN(.mode = mode, .segments = levels, .levels = 4, .preblocks = 4,
                                .transactions = 100, .mixed = true)
                                .latency,
                            levels + 2, levels + 12);
}

static void a_late_operation_does_not_void_the_others(void **state)
{
    (void)state;
    assert_int_equal(
        RUN(.keys = 3, .levels = 10, .preblocks = 300, .distance = 3, .faults = "delay=30%:1")
            .again,
        0);
}

/* Two turns end. Each repeats at most the last level of the sequencer before. */
static void a_change_of_turn_adds_no_latency(void **state)
{
    (void)state;
    for (enum config_mode mode = CONFIG_MODE_INBOX; mode <= CONFIG_MODE_REVEAL; mode++) {
        const struct posting_result one = RUN(.mode = mode, .levels = 45, .preblocks = 10);
        const struct posting_result two =
            RUN(.mode = mode, .sequencers = 2, .levels = 45, .preblocks = 10);

        assert_int_equal(two.latency, 2);
        assert_true(two.inbox_bytes * 45 <= one.inbox_bytes * 47);
    }
}

static void slots_cost_what_their_bytes_cost(void **state)
{
    static const uint32_t rates[] = {1, 2, 3, 10, 40}; /* tx/s */

    (void)state;
    for (uint32_t sequencers = 1; sequencers <= 3; sequencers += 2) {
        for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
            const struct posting_result result =
                RUN(.mode = CONFIG_MODE_DAL, .sequencers = sequencers, .levels = 14,
                    .preblocks = 6 * rates[i], .distance = 3);

            assert_true(result.tez_a_day < 31 && result.again == 0);
            assert_true(result.slot_bytes >= result.slots * 10000);
            assert_in_range(result.latency, 2, rates[i] == 1 ? 3 : 5 + DAL_FILL_LEVELS);
        }
    }
    /* 120 and 2,040 tx/s. */
    struct posting_result result =
        RUN(.mode = CONFIG_MODE_DAL, .levels = 4, .preblocks = 360, .batches = 2, .distance = 3);
    assert_true(result.tez_a_day < 8 && result.latency == 5);
    result = RUN(.mode = CONFIG_MODE_DAL, .levels = 4, .preblocks = 350, .batches = 7,
                 .transactions = 5, .distance = 5);
    assert_true(result.tez_a_day < 37 && result.latency == 5);
}

static void publishers_share_a_heavy_load(void **state)
{
    const struct posting_result result = RUN(.mode = CONFIG_MODE_DAL, .sequencers = 3, .levels = 6,
                                             .preblocks = 60, .batches = 4, .transactions = 110);

    (void)state;
    assert_in_range(result.latency, 5, 7);
    assert_true(result.payload_bytes * 100 > result.slots * DAL_SLOT_CAPACITY * 80);
}

/* The kernel reads 2,048 pages of a slot. */
static void a_slot_of_tiny_pages_is_read_whole(void **state)
{
    (void)state;
    assert_int_equal(RUN(.mode = CONFIG_MODE_DAL, .keys = 6, .levels = 1, .preblocks = 1000,
                         .batches = 2, .distance = 20)
                         .again,
                     0);
}

static void reveal_posts_one_certificate_a_level(void **state)
{
    const struct posting_result result =
        RUN(.mode = CONFIG_MODE_REVEAL, .members = 7, .levels = 4, .preblocks = 360, .distance = 3);

    (void)state;
    assert_true(result.latency == 2 && result.certificates == 4 && result.tez_a_day < 7);
}

/* Further than a slot's chain, than the kernel reveals, and than the poster's memory. */
static void one_certificate_covers_any_distance(void **state)
{
    (void)state;
    for (enum config_mode mode = CONFIG_MODE_INBOX; mode <= CONFIG_MODE_DAL; mode++) {
        assert_int_equal(
            RUN(.mode = mode, .keys = 6, .levels = 1, .preblocks = 4500, .distance = 4400).again,
            0);
        const struct posting_result result = RUN(.mode = mode, .levels = 2, .preblocks = 300,
                                                 .distance = 290, .window_bytes = 500000);
        assert_in_range(result.window_bytes, 500000, 510000);
    }
}

/* The last one needs 80 signers, as its largest member is silent. */
static void every_committee_size_can_be_posted(void **state)
{
    static const uint32_t sizes[][2] = {{1, 0}, {23, 0}, {65, 0}, {89, 0}, {80, 39}};

    (void)state;
    for (enum config_mode mode = CONFIG_MODE_INBOX; mode <= CONFIG_MODE_DAL; mode++)
        for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
            assert_int_equal(RUN(.mode = mode, .members = sizes[i][0], .absent_stake = sizes[i][1],
                                 .keys = 2, .levels = 2, .preblocks = 200, .distance = 40)
                                 .again,
                             0);
}

static void a_quorum_is_trimmed_to_its_largest_stakes(void **state)
{
    static const struct committee committee = {
        .members = {{.stake = 1}, {.stake = 5}, {.stake = 2}, {.stake = 4}}, .quorum = 9};
    struct quorum quorum = {4, {0, 1, 2, 3}, {{{10}}, {{11}}, {{12}}, {{13}}}};

    (void)state;
    da_quorum_trim(&quorum, &committee);
    assert_true(quorum.count == 2 && quorum.signers[0] == 1 && quorum.signers[1] == 3);
    assert_true(quorum.signatures[0].bytes[0] == 11 && quorum.signatures[1].bytes[0] == 13);
}

static void faults_and_restarts_lose_nothing(void **state)
{
    const char *seeds = getenv("POSTING_SEEDS");
    const uint64_t last = seeds != NULL ? strtoull(seeds, NULL, 10) : short_or_full(6, 24);

    (void)state;
    for (uint64_t seed = 1; seed <= last; seed++) {
        uint64_t random = seed;
        struct posting setup = {
            .mode = (enum config_mode)(seed % 3),
            .segments = seed % 4 == 0 ? 4 : 0,
            .levels = 8,
            .preblocks = 12,
            .batches = 4,
            .mixed = true,
            .seed = seed,
            .faults = "drop=10%,delay=20%:3,duplicate=10%,reorder=50%,slot_stolen=15%,slot_lost=15%"
                      ",slot_late=20%:2,slot_garbage=15%",
        };

        setup.transactions = 4u << unit_random_below(&random, 6);
        setup.keys = 1 + (uint32_t)unit_random_below(&random, 4);
        setup.sequencers = 1 + (uint32_t)unit_random_below(&random, 3);
        setup.distance = 1 + (uint32_t)unit_random_below(&random, setup.segments ? 20 : 60);
        setup.restart_percent = 3 * (uint32_t)unit_random_below(&random, 2);
        setup.window_bytes = setup.segments ? 0 : 300000 * unit_random_below(&random, 2);
        posting_run(setup);
    }
}

static void expect_golden(const char *path, struct bytes posted)
{
    static uint8_t golden[DAL_SLOT_CAPACITY];
    FILE *file = fopen(path, "rb");

    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof golden, file), posted.len);
    assert_memory_equal(golden, posted.data, posted.len);
    fclose(file);
}

/* Originated kernels read these bytes. Those of format 2 have records with and without batches. */
static void the_formats_are_those_of_the_golden_files(void **state)
{
    (void)state;
    expect_golden(GOLDEN "/bundle_message.bin",
                  RUN(.levels = 1, .preblocks = 12, .mixed = true).first_posted);
    expect_golden(GOLDEN "/slot_dsn2.bin", RUN(.mode = CONFIG_MODE_DAL, .levels = 1, .preblocks = 4,
                                               .transactions = 400, .mixed = true)
                                               .first_posted);
    expect_golden(GOLDEN "/segment_message.bin",
                  RUN(.segments = 1, .levels = 1, .preblocks = 3).first_posted);
    expect_golden(GOLDEN "/slot_dsn1.bin", RUN(.mode = CONFIG_MODE_DAL, .segments = 9, .levels = 1,
                                               .preblocks = 2, .transactions = 200)
                                               .first_posted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_carries_25_small_transactions_a_second),
        cmocka_unit_test(large_pre_blocks_need_no_round_trip),
        cmocka_unit_test(what_was_posted_in_format_1_is_posted_again),
        cmocka_unit_test(a_late_operation_does_not_void_the_others),
        cmocka_unit_test(a_change_of_turn_adds_no_latency),
        cmocka_unit_test(slots_cost_what_their_bytes_cost),
        cmocka_unit_test(publishers_share_a_heavy_load),
        cmocka_unit_test(a_slot_of_tiny_pages_is_read_whole),
        cmocka_unit_test(reveal_posts_one_certificate_a_level),
        cmocka_unit_test(one_certificate_covers_any_distance),
        cmocka_unit_test(every_committee_size_can_be_posted),
        cmocka_unit_test(a_quorum_is_trimmed_to_its_largest_stakes),
        cmocka_unit_test(faults_and_restarts_lose_nothing),
        cmocka_unit_test(the_formats_are_those_of_the_golden_files),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
