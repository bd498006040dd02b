/* Goal: everything is applied, in order, whatever L1 does to slots. Method: posters, the local data availability layer
 * with its faults, and the kernel of this build, in a loop of levels; a question of the kernel that would end a rollup node
 * ends the test. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/format/codec.h"
#include "common/format/preblock.h"
#include "devnet/l1/dal.h"
#include "sequencer/plan/dal_poster.h"
#include "tests/kernel/rig.h"
#include "tests/lib/short.h"

#define PREBLOCKS 48u

static struct chain chain;
static struct da_preblock *preblocks[PREBLOCKS + 1];
static struct rig rig;
static struct faults faults;
static struct dal *dal;
static char directory[64];
static struct config_settings settings;
static struct dal_poster *posters[CHAIN_PUBLISHERS];
static uint64_t certified;
static uint64_t by_inbox;
static int32_t applied_at[PREBLOCKS + 1];
static uint32_t slow_percent;
static uint64_t slowness;
static uint32_t
    stages; /* a bit for each that the next pre-block was in, as the first publisher knows it */

/* A plan, and what is given to the rollup node for it. */
struct order {
    struct dal_plan plan;
    uint8_t slots[DAL_PLAN_MAX][DAL_SLOT_CAPACITY];
};
static struct order orders[CHAIN_PUBLISHERS];

static const struct da_preblock *get(const void *context, uint64_t index)
{
    (void)context;
    return index >= 1 && index <= certified ? preblocks[index] : NULL;
}

static bool has_header(const void *context, uint64_t index)
{
    return get(context, index) != NULL;
}

static uint64_t number(const char *path)
{
    struct bytes value;

    if (!durable_value(&value, pvm_durable(rig.pvm), durable_path(path))) return 0;
    struct reader reader = reader_make(value.data, value.len);
    return reader_u64_be(&reader);
}

static bool is_shown(const void *context, uint64_t index, uint32_t place)
{
    const struct da_preblock *preblock = preblocks[index];
    const struct da_page *page = &preblock->pages[preblock->places[place].page];
    char hex[65], path[128];

    (void)context;
    hex_encode(hex, page->digest.bytes, 32);
    snprintf(path, sizeof path, "/pages/%llu/%s", (unsigned long long)index, hex);
    return durable_has(pvm_durable(rig.pvm), durable_path(path)) != 0;
}

static int32_t slot_page(void *context,
                         uint8_t *ret_page,
                         int32_t published,
                         uint8_t slot,
                         uint32_t page)
{
    (void)context;
    return dal_page(dal, ret_page, rig.level - 1, published, slot, page);
}

static int set_up(void **state)
{
    static struct chain_batch batches[CHAIN_BATCHES_MAX];
    uint64_t random = 9;

    (void)state;
    chain_open(&chain, 8, 4);
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        const struct quorum quorum = {0};
        struct preblock header;
        struct bytes views[4];
        memset(batches, 0, sizeof batches);
        const uint32_t count = 1 + (uint32_t)index % 3; /* enough for a slot not to wait */
        for (uint32_t b = 0; b < count; b++)
            batch_random(&batches[b], &random, index % 7 == 0 ? 100 : 60 / count, 3900);
        chain_append(&chain, batches, count, 0);
        const struct chain_preblock *source = &chain.preblocks[index - 1];
        struct reader reader = reader_make(source->header, sizeof source->header);
        preblock_decode(&header, &reader);
        for (uint32_t b = 0; b < count; b++)
            views[b] = (struct bytes){source->batches[b].bytes.data, source->batches[b].bytes.len};
        assert_int_equal(da_preblock_make(&preblocks[index], &header, &quorum, views, count), OK);
        preblocks[index]->header.timestamp = index * DA_PERIOD_MS / 8; /* posters take turns */
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (uint64_t index = 1; index <= PREBLOCKS; index++)
        da_preblock_free(preblocks[index]);
    chain_close(&chain);
    return 0;
}

static void begin(const char *spec_text, uint64_t seed)
{
    struct faults_spec spec;
    struct error_line error;
    struct blob bytes = {0};

    assert_int_equal(faults_parse(&spec, spec_text, &error), OK);
    spec.seed = seed;
    memset(&faults, 0, sizeof faults);
    faults_set(&faults, &spec);
    snprintf(directory, sizeof directory, "/tmp/test_dal_poster_XXXXXX");
    assert_non_null(mkdtemp(directory));
    assert_int_equal(dal_open(&dal, directory, &faults, &error), OK);
    chain_settings(&bytes, CONFIG_MODE_DAL);
    struct reader reader = reader_make(bytes.data, bytes.len);
    config_settings_decode(&settings, &reader);
    blob_free(&bytes);
    rig_open(&rig, &chain, MODEL_LOG, CONFIG_MODE_DAL, NULL);
    rig.slot_page = slot_page;
    certified = 0;
    by_inbox = 0;
    memset(applied_at, 0, sizeof applied_at);
    memset(orders, 0, sizeof orders);
    slowness = seed;
    for (uint32_t i = 0; i < CHAIN_PUBLISHERS; i++) {
        struct dal_poster_options options = {.publishers = CHAIN_PUBLISHERS,
                                             .self = i,
                                             .source = {.capacity = DAL_SLOT_CAPACITY, .get = get},
                                             .lag = DAL_LAG_MAX,
                                             .is_shown = is_shown};
        options.source.has_header = has_header;
        memcpy(options.source.network.bytes, chain.network, sizeof options.source.network.bytes);
        memcpy(options.slots, settings.slots, DAL_SLOTS / 8); /* as many as L1 has */
        posters[i] = dal_poster_new(&options);
    }
}

static void finish(void)
{
    assert_int_equal(pvm_traps(rig.pvm), 0);
    for (uint32_t i = 0; i < CHAIN_PUBLISHERS; i++)
        dal_poster_free(posters[i]);
    rig_close(&rig);
    dal_close(dal);
    unit_remove_tree(directory);
}

/* The level with all that comes into the inbox. */
static void run_level(void)
{
    const struct bytes *messages;

    dal_next_block(dal, rig.level);
    const size_t count = dal_messages(&messages, dal, rig.level, &settings);
    for (size_t i = 0; i < count; i++) {
        struct blob blob = {0};
        blob_add(&blob, messages[i].data, messages[i].len);
        rig_internal(&rig, &blob);
    }
    rig_begin(&rig);
    const enum pvm_result result = pvm_finish(rig.pvm);
    if (result != PVM_LEVEL_DONE) fail_msg("%s", pvm_error(rig.pvm));
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
    for (uint64_t index = 1; index <= number("/index"); index++)
        if (applied_at[index] == 0) applied_at[index] = rig.level - 1;
    dal_make_operations(dal);
}

/* True when the kernel has accepted pre-blocks that it has not applied. */
static bool show_head(uint32_t publisher)
{
    struct dal_named named[DAL_NAMED_MAX];
    struct bytes list = {NULL, 0};
    char path[32];

    snprintf(path, sizeof path, "/slots/%u", publisher);
    if (!durable_value(&list, pvm_durable(rig.pvm), durable_path(path))) list.len = 0;
    const struct dal_rollup head = {
        .level = rig.level - 1,
        .accepted = number("/accepted"),
        .applied = number("/index"),
        .named = named,
        .named_count = dal_named_read(named, list),
    };
    dal_poster_head(posters[publisher], &head);
    return head.accepted > head.applied;
}

static void plan_slots(uint32_t publisher)
{
    struct order *order = &orders[publisher];
    const bool is_waiting = show_head(publisher);

    by_inbox = u64_max(by_inbox, dal_poster_inbox_last(posters[publisher]));
    dal_poster_plan(posters[publisher], &order->plan);
    assert_int_equal(order->plan.inbox_first, 0);
    for (uint32_t i = 0; i < order->plan.count; i++)
        dal_poster_write(posters[publisher], order->slots[i], &order->plan.slots[i].slot);
    if (publisher == 0 && is_waiting)
        stages |= 1u << dal_poster_stage(posters[0], number("/index") + 1);
}

static void order_slots(uint32_t publisher)
{
    const struct order *order = &orders[publisher];

    plan_slots(publisher);
    if (order->plan.count > 0) dal_poster_posted(posters[publisher], &order->plan);
}

static void deliver(uint32_t publisher)
{
    struct order *order = &orders[publisher];
    uint8_t indexes[DAL_PLAN_MAX];

    if (order->plan.count == 0) return;
    for (uint32_t i = 0; i < order->plan.count; i++)
        indexes[i] = order->plan.slots[i].index;
    dal_set_indexes(dal, publisher, indexes, order->plan.count);
    for (uint32_t i = 0; i < order->plan.count; i++)
        assert_int_equal(
            dal_add(dal, publisher, (struct bytes){order->slots[i], DAL_SLOT_CAPACITY}), OK);
    order->plan.count = 0;
}

/* Until all is applied; the levels that it took. `dead` publishes nothing. */
static int32_t play(uint32_t each, uint32_t dead, int32_t levels_max)
{
    run_level();
    const int32_t first = rig.level;
    while (number("/index") < PREBLOCKS) {
        if (rig.level - first > levels_max)
            fail_msg("%llu applied after %d levels", (unsigned long long)number("/index"),
                     levels_max);
        const uint64_t before = certified;
        certified = u64_min(certified + each, PREBLOCKS);
        if (certified > before) rig_headers(&rig, before + 1, certified);
        for (uint64_t index = number("/index") + 1; index <= by_inbox && index <= certified;
             index++)
            rig_pages(&rig, index);
        by_inbox = 0;
        /* Some rollup nodes are slow: what was posted goes out one block later than usual. */
        for (uint32_t i = 0; i < CHAIN_PUBLISHERS; i++) {
            deliver(i);
            if (i != dead) order_slots(i);
            if (faults_next(&slowness) % 100 >= slow_percent) deliver(i);
        }
        run_level();
    }
    if (getenv("DAL_LEVELS") != NULL) printf("%d levels\n", rig.level - first);
    return rig.level - first;
}

/* Posted at one head, in the block after the next, read three levels after that. */
static void without_faults_payload_is_applied_five_levels_after_it_was_posted(void **state)
{
    struct dal_poster_figures figures;

    (void)state;
    begin("", 1);
    stages = 0;
    const int32_t levels = play(4, UINT32_MAX, 100);
    assert_int_equal(stages, 1u << DAL_OTHERS | 1u << DAL_PUBLISHED | 1u << DAL_NAMED);
    assert_int_equal(levels, PREBLOCKS / 4 - 1 + 5);
    for (uint32_t i = 0; i < CHAIN_PUBLISHERS; i++) {
        dal_poster_get_figures(posters[i], &figures);
        assert_int_equal(figures.again, 0);
    }
    finish();
}

static void slots_that_are_stolen_lost_or_late_cost_levels_and_nothing_else(void **state)
{
    static const char *const specs[] = {"slot_stolen=30%", "slot_lost=30%", "slot_late=50%:3",
                                        "slot_stolen=15%,slot_lost=15%,slot_late=30%:2",
                                        "slot_garbage=40%"};

    (void)state;
    for (uint64_t seed = 1; seed <= short_or_full(1, 5); seed++) {
        for (size_t i = 0; i < sizeof specs / sizeof specs[0]; i++) {
            begin(specs[i], seed);
            play(3, UINT32_MAX, 250);
            finish();
        }
    }
    assert_true(stages & 1u << DAL_TO_PUBLISH); /* again */
}

/* Slots that go out late can be mistaken for their neighbours on the same index, of which some are stolen. */
static void slots_that_go_out_late_are_not_mistaken_for_others_for_long(void **state)
{
    (void)state;
    slow_percent = 40;
    for (uint64_t seed = 1; seed <= short_or_full(2, 10); seed++) {
        begin("slot_stolen=25%,slot_lost=25%", seed);
        play(1, UINT32_MAX, 78);
        finish();
    }
    slow_percent = 0;
}

/* The rollup node takes the slot only after seven levels, because it waits for its DAL node. */
static void a_slot_that_the_node_takes_late_is_published_once(void **state)
{
    struct dal_poster_figures figures;
    uint32_t owner = 0;

    (void)state;
    begin("", 1);
    run_level();
    certified = 1;
    rig_headers(&rig, 1, 1);
    for (plan_slots(owner); orders[owner].plan.count == 0; plan_slots(owner))
        assert_true(++owner < CHAIN_PUBLISHERS);
    for (int32_t level = 0; level < 7; level++) {
        run_level();
        show_head(owner);
    }
    dal_poster_posted(posters[owner], &orders[owner].plan);
    for (int32_t level = 0; number("/index") == 0; level++) {
        assert_true(level < 20);
        deliver(owner);
        run_level();
        order_slots(owner);
    }
    dal_poster_get_figures(posters[owner], &figures);
    assert_int_equal(figures.posted, 1);
    finish();
}

/* Of three one is down: the others publish what is his. */
static void a_publisher_that_is_down_is_stood_in_for(void **state)
{
    (void)state;
    for (uint32_t dead = 0; dead < 2; dead++) {
        begin("", 1);
        play(6, dead, 100);
        finish();
    }
}

/* Nobody attests to anything: what fits goes through the inbox. */
static void without_the_layer_the_inbox_carries_it(void **state)
{
    (void)state;
    begin("slot_lost=100%", 1);
    play(6, UINT32_MAX, 400);
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_faults_payload_is_applied_five_levels_after_it_was_posted),
        cmocka_unit_test(slots_that_are_stolen_lost_or_late_cost_levels_and_nothing_else),
        cmocka_unit_test(slots_that_go_out_late_are_not_mistaken_for_others_for_long),
        cmocka_unit_test(a_slot_that_the_node_takes_late_is_published_once),
        cmocka_unit_test(a_publisher_that_is_down_is_stood_in_for),
        cmocka_unit_test(without_the_layer_the_inbox_carries_it),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
