/* Random guests (generate.h) have the same storage and outbox wrapped and bare, and lose no honest message (traffic.h).
 *
 *   test_wrap_generated FIRST_SEED COUNT [FILE]      FILE receives the last guest */
#include "common/file.h"
#include "tests/kernel/wrap/generate.h"
#include "tests/kernel/wrap/traffic.h"
#include "tests/kernel/wrap/twin.h"
#include "tests/unit/unit.h"

#define PREBLOCKS 200u

/* Enough for the longest list, and few enough to end a loop soon. */
#define TRAFFIC_STEPS 100000000u

static uint64_t first_seed, seeds;
static const char *file;
static struct poster committee;

static struct {
    size_t results, messages, honest;
    uint64_t stops, traps;
} totals;

static void add_message(struct poster *poster, uint64_t *random)
{
    struct blob message = {0};

    blob_u8(&message, random_below(random, GENERATE_PROGRAMS));
    blob_little(&message, random_next(random), 4);
    blob_little(&message, random_below(random, 5), 4);
    poster_add(poster, message.data, message.len);
    blob_free(&message);
}

/* Every 16th transaction that exceeds a limit gets the extra stack, so endless recursions need the fallback. */
static void originate(struct bytes wasm, const struct wrap_request *request)
{
    twin_open();
    twin.has_fallback = request->steps == TRAFFIC_STEPS;
    poster_open(&committee, 1, twin.address, 100, PREBLOCKS);
    twin.poster = &committee;
    twin_originate(blob_view(&twin_wrap(wasm, request, &committee)->wrapped));
}

static void finish(void)
{
    totals.results += machine_value(twin.rollup, GENERATE_LOG).len / 8;
    totals.messages += twin.outbox.count;
    totals.stops += twin_progress().traps;
    totals.traps += pvm_traps(twin.rollup);
    twin_close();
    poster_close(&committee);
}

static void run_programs(uint64_t seed, struct bytes wasm)
{
    uint64_t random = ~seed;

    originate(wasm, &(struct wrap_request){.steps = WRAPPED_STEPS,
                                           .level_seconds = WRAPPED_LEVEL_SECONDS});
    for (uint32_t i = 1; i <= PREBLOCKS; i++) {
        for (uint32_t left = 1 + random_below(&random, 4); left > 0; left--)
            add_message(&committee, &random);
        poster_certify(&committee, twin.time * 1000, 0);
        if (i % 20 != 0) continue;
        twin_settle();
        if (twin_compare() > 0) fail_msg("seed %zu differs by pre-block %u", (size_t)seed, i);
    }
    assert_true(twin.bare_levels >= PREBLOCKS);
    finish();
}

static void run_traffic(uint64_t seed, struct bytes wasm)
{
    const bool counts = seed % 2 == 0;

    originate(wasm, &(struct wrap_request){.flags = seed % 3 == 0 ? WRAPPED_ISOLATE : 0,
                                           .steps = TRAFFIC_STEPS,
                                           .level_seconds = counts ? 0 : WRAPPED_LEVEL_SECONDS});
    totals.honest += traffic_run(seed, counts ? INBOX_COUNT : INBOX_CLOCK);
    finish();
}

static void compare_guest(uint64_t seed)
{
    struct blob guest = generate_guest(seed);
    const struct bytes wasm = blob_view(&guest);

    if (file != NULL) assert_int_equal(file_write_atomic(file, &wasm, 1, FILE_CACHE), OK);
    run_traffic(seed, wasm);
    run_programs(seed, wasm);
    blob_free(&guest);
}

static void generated_guests_do_the_same_wrapped_and_bare(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed; seed < first_seed + seeds; seed++)
        compare_guest(seed);
    print_message("%zu results, %zu outbox messages, %zu traps of which the machine had %zu\n",
                  totals.results, totals.messages, (size_t)totals.stops, (size_t)totals.traps);
    print_message("%zu honest messages\n", totals.honest);
    assert_true(totals.results > 500 * seeds && totals.messages > 0);
    assert_true(totals.traps > 0 && totals.stops > totals.traps);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(generated_guests_do_the_same_wrapped_and_bare)};

    CHECK(argc >= 3);
    first_seed = strtoull(argv[1], NULL, 10);
    seeds = strtoull(argv[2], NULL, 10);
    file = argv[3];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
