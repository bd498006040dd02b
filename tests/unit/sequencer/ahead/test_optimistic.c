/* Goal: the optimistic state equals the rollup's, however far apart certificates are, and needs nothing from L1. Method: one
 * chain goes to a kernel as inbox messages, and to the optimistic machine without any certificate. */
#include "tests/unit/unit.h"

#include <event2/event.h>

#include "common/format/governance.h"
#include "sequencer/ahead/optimistic.h"
#include "sequencer/ahead/resume.h"
#include "tests/kernel/rig.h"

#define PREBLOCKS 60u

static struct chain chain;
static struct rig rig;
static struct event_base *base;
static struct runner *runner;
static struct optimistic *optimistic;
static uint32_t failures;
static bool installs_junk;
static bool has_bridge;

static void on_applied(void *context, uint64_t index)
{
    (void)context;
    assert_int_equal(optimistic_index(optimistic), index);
}

static void on_failed(void *context, const char *reason)
{
    (void)context;
    (void)reason;
    failures++;
}

static void after_run(void *context, struct durable *durable)
{
    (void)context;
    if (installs_junk)
        durable_set(durable, durable_path(OPTIMISTIC_KERNEL_PATH), text_view("junk"));
    installs_junk = false;
    if (!has_bridge) return;
    optimistic_finalize(optimistic, PREBLOCKS);
    assert_int_equal(durable_number(optimistic_base(optimistic), durable_path("/accepted")),
                     durable_number(optimistic_base(optimistic), durable_path("/index")));
}

static void open_world(enum config_mode mode)
{
    uint64_t random = 7;

    chain_open(&chain, 1, 4);
    for (uint32_t i = 1; i <= PREBLOCKS; i++) {
        struct chain_batch batches[4];
        const uint32_t count = i == 5 ? 4 : 1; /* the fifth needs several levels */
        for (uint32_t b = 0; b < count; b++) {
            static uint64_t large[15000];
            batch_random(&batches[b], &random, 1, 144);
            if (count == 1) continue;
            for (size_t at = 0; at < sizeof large / sizeof large[0]; at++)
                large[at] = random_next(&random);
            batch_add(&batches[b], large, sizeof large);
        }
        chain_append(&chain, batches, count, 0);
    }
    assert_true(chain.preblocks[4].pages_count > 120);
    rig_open(&rig, &chain, MODEL_LOG, mode, NULL);
    assert_true(rig_level(&rig));
    if (has_bridge)
        durable_set(pvm_durable(rig.pvm), durable_path("/bridge"),
                    (struct bytes){(const uint8_t[sizeof(struct config_bridge)]){0},
                                   sizeof(struct config_bridge)});
    base = event_base_new();
    runner = runner_open(base, "machine", 1);
    struct optimistic_options options = {.base = base,
                                         .engine = rig.engine,
                                         .runner = runner,
                                         .prefix = "",
                                         .on_applied = on_applied,
                                         .on_failed = on_failed,
                                         .after_run = after_run};
    memcpy(options.address, chain.address, sizeof options.address);
    struct durable *copy = durable_snapshot(pvm_durable(rig.pvm));
    durable_set(copy, durable_path(SUCCESSOR_PATH), text_view("due on L1"));
    optimistic = optimistic_open(&options, copy);
    assert_int_equal(durable_has(optimistic_view(optimistic), durable_path(SUCCESSOR_PATH)), 0);
    failures = 0;
}

static void close_world(void)
{
    optimistic_close(optimistic);
    runner_close(runner);
    event_base_free(base);
    rig_close(&rig);
    chain_close(&chain);
}

static void give(uint64_t index)
{
    static const struct quorum none;
    const struct chain_preblock *source = &chain.preblocks[index - 1];
    struct reader reader = reader_make(source->header, sizeof source->header);
    struct da_preblock *preblock;
    struct preblock header;
    struct bytes batches[4];

    preblock_decode(&header, &reader);
    for (uint32_t b = 0; b < source->batches_count; b++)
        batches[b] = (struct bytes){source->batches[b].bytes.data, source->batches[b].bytes.len};
    assert_int_equal(da_preblock_make(&preblock, &header, &none, batches, source->batches_count),
                     OK);
    optimistic_add(optimistic, preblock);
}

static void assert_same(const char *path)
{
    struct digest ours, theirs;

    durable_hash(&ours, optimistic_view(optimistic), durable_path(path));
    durable_hash(&theirs, pvm_durable(rig.pvm), durable_path(path));
    assert_memory_equal(&ours, &theirs, sizeof ours);
}

static void test_no_certificates_in_any_mode(void **state)
{
    (void)state;
    for (enum config_mode mode = CONFIG_MODE_INBOX; mode <= CONFIG_MODE_DAL; mode++) {
        open_world(mode);
        for (uint64_t index = 1; index <= PREBLOCKS; index++) {
            give(index);
            if (optimistic_is_full(optimistic)) event_base_dispatch(base);
            rig_headers(&rig, index, index);
            rig_pages(&rig, index);
            assert_true(rig_level(&rig));
        }
        event_base_dispatch(base);
        assert_int_equal(failures, 0);
        assert_int_equal(optimistic_index(optimistic), PREBLOCKS);
        assert_same("/state");
        assert_same("/blocks");
        assert_same("/accepted");
        assert_same("/pending");
        close_world();
    }
}

static void test_another_chain_is_refused(void **state)
{
    struct preblock header;

    (void)state;
    open_world(CONFIG_MODE_INBOX);
    struct reader reader = reader_make(chain.preblocks[1].header, PREBLOCK_HEADER_BYTES);
    struct writer writer = writer_make(chain.preblocks[1].header, PREBLOCK_HEADER_BYTES);
    preblock_decode(&header, &reader);
    header.previous.bytes[0] ^= 1;
    preblock_encode(&writer, &header);
    give(1);
    give(2);
    event_base_dispatch(base);
    assert_int_equal(failures, 1);
    assert_int_equal(optimistic_index(optimistic), 1);
    close_world();
}

static void test_a_fallback_to_the_kernel_before_stops_the_machine(void **state)
{
    (void)state;
    open_world(CONFIG_MODE_INBOX);
    installs_junk = true;
    give(1);
    give(2);
    event_base_dispatch(base);
    assert_int_equal(failures, 1);
    assert_false(optimistic_is_broken(optimistic));
    assert_int_equal(optimistic_index(optimistic), 1);
    close_world();
}

static void test_a_deleted_item_does_not_show_another_rollup(void **state)
{
    struct resume resume = {.expected = durable_new()};
    struct durable *finalized = durable_new();

    (void)state;
    durable_set_number(resume.expected, durable_path("/log/1"), 1);
    durable_set_number(resume.expected, durable_path("/log/2"), 2);
    durable_set_number(finalized, durable_path("/log/2"), 2);
    assert_false(resume_matches(&resume, finalized) || resume_is_contradicted(&resume, finalized));
    durable_set_number(finalized, durable_path("/log/2"), 3);
    assert_true(resume_is_contradicted(&resume, finalized));
    durable_close(finalized);
    resume_end(&resume);
}

/* Otherwise a rewind would run calls before it is given their bytes, and the spent calls would be incomplete. */
static void test_a_rewind_starts_between_two_preblocks(void **state)
{
    (void)state;
    has_bridge = true;
    open_world(CONFIG_MODE_INBOX);
    for (uint64_t index = 1; index <= 8; index++)
        give(index);
    event_base_dispatch(base);
    assert_int_equal(durable_number(optimistic_base(optimistic), durable_path("/index")), 7);
    close_world();
    has_bridge = false;
}

static void test_a_preblock_without_its_bridge_items_waits_for_l1(void **state)
{
    struct preblock header;

    (void)state;
    has_bridge = true;
    open_world(CONFIG_MODE_INBOX);
    struct reader reader = reader_make(chain.preblocks[1].header, PREBLOCK_HEADER_BYTES);
    struct writer writer = writer_make(chain.preblocks[1].header, PREBLOCK_HEADER_BYTES);
    preblock_decode(&header, &reader);
    header.delayed = 1;
    preblock_encode(&writer, &header);
    give(1);
    give(2);
    assert_false(optimistic_waits_for_l1(optimistic));
    event_base_dispatch(base);
    assert_int_equal(optimistic_index(optimistic), 1);
    assert_true(optimistic_waits_for_l1(optimistic));
    close_world();
    has_bridge = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_certificates_in_any_mode),
        cmocka_unit_test(test_another_chain_is_refused),
        cmocka_unit_test(test_a_fallback_to_the_kernel_before_stops_the_machine),
        cmocka_unit_test(test_a_deleted_item_does_not_show_another_rollup),
        cmocka_unit_test(test_a_rewind_starts_between_two_preblocks),
        cmocka_unit_test(test_a_preblock_without_its_bridge_items_waits_for_l1),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
