/* Payload by slots: what they bring is applied as if it had come through the inbox, whatever is stolen, lost, late or wrong;
 * and nothing but what may be asked for is (slots.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/kernel/scenario.h"
#include "tests/kernel/slots.h"
#include "tests/lib/short.h"

#define MODE_SLOTS 2u

static struct rig rig;
static struct chain chain;
static struct slots slots;

static void open_chain(enum model_application application, const struct rig_kernel *kernel)
{
    rig_open(&rig, &chain, application, MODE_SLOTS, kernel);
    slots_attach(&slots, &rig);
}

static void open_rig(uint64_t seed, enum model_application application)
{
    scenario_chain(&chain, seed, 7);
    open_chain(application, NULL);
}

static void close_rig(void)
{
    if (!rig.model.traps) assert_int_equal(pvm_traps(rig.pvm), 0);
    rig_close(&rig);
    slots_detach(&slots);
    chain_close(&chain);
}

static void levels(int count)
{
    while (count-- > 0)
        assert_true(rig_level(&rig));
}

static void add_whole(struct slots_slot *slot, uint64_t index)
{
    slot_add(slot, &chain, index, 0, chain.preblocks[index - 1].pages_count);
}

/* Named in the level after its publication, as the only one. */
static void name_next(uint32_t at)
{
    levels(1);
    slots_name(&slots, &at, 1);
}

static void preblocks_are_applied_from_a_slot(void **state)
{
    (void)state;
    open_rig(1, MODEL_LOG);
    rig_headers(&rig, 1, 3);
    struct slots_slot *slot = slots_publish(&slots, 1, 0, 1, 3);
    for (uint64_t index = 1; index <= 3; index++)
        add_whole(slot, index);
    name_next(0);
    levels(2); /* its shards are on their way */
    assert_int_equal(rig.model.applied, 0);
    assert_int_equal(slots.asked, 0);
    levels(1);
    assert_int_equal(rig.model.applied, 3);
    assert_int_equal(slots.asked, 1 + SLOT_BYTES / SLOT_PAGE_BYTES);
    levels(5); /* it is read once */
    assert_int_equal(slots.asked, 1 + SLOT_BYTES / SLOT_PAGE_BYTES);
    close_rig();
}

/* A sequencer may publish one just before an upgrade. The previous kernel may have looked at it, and listed it. */
static void a_slot_of_format_1_is_dropped_and_replaced(void **state)
{
    (void)state;
    for (int was_listed = 0; was_listed < 2; was_listed++) {
        open_rig(2, MODEL_LOG);
        rig_headers(&rig, 1, 1);
        struct slots_slot *slot = slots_publish(&slots, 2, 1, 1, 1);
        slot->content.data[3] = '1';
        slot->content.len -= 4;
        add_whole(slot, 1);
        slot->first = 0;
        name_next(0);
        levels(1);
        if (was_listed) {
            struct bytes stored;
            struct blob list = {0};

            assert_true(durable_value(&stored, pvm_durable(rig.pvm), durable_path("/slots/1")));
            blob_add(&list, stored.data, stored.len);
            list.data[0] = list.data[8] = 1; /* its range */
            durable_set(pvm_durable(rig.pvm), durable_path("/slots/1"),
                        (struct bytes){list.data, list.len});
            blob_free(&list);
        }
        levels(5);
        assert_int_equal(rig.model.applied, 0);
        assert_int_equal(slots.asked, !was_listed);
        add_whole(slots_publish(&slots, 2, 1, 1, 1), 1);
        name_next(1);
        levels(3);
        assert_int_equal(rig.model.applied, 1);
        close_rig();
    }
}

/* The second half of a pre-block is in another slot, which comes later, or through the inbox. */
static void what_a_slot_has_stays_until_the_rest_is_there(void **state)
{
    (void)state;
    for (int by_inbox = 0; by_inbox < 2; by_inbox++) {
        open_rig(3, MODEL_COUNTER);
        const int pages = chain.preblocks[3].pages_count;
        rig_headers(&rig, 1, 4);
        for (uint64_t index = 1; index <= 3; index++)
            rig_pages(&rig, index);
        slot_add(slots_publish(&slots, 1, 0, 1, 4), &chain, 4, pages / 2, pages - pages / 2);
        name_next(0);
        levels(4);
        assert_int_equal(rig.model.applied, 3);
        if (by_inbox) {
            for (int page = 0; page < pages / 2; page++)
                rig_page(&rig, 4, page, 0);
        } else {
            slot_add(slots_publish(&slots, 3, 2, 4, 4), &chain, 4, 0, pages / 2);
            name_next(1);
        }
        levels(4);
        assert_int_equal(rig.model.applied, 4);
        close_rig();
    }
}

/* Each costs one look or one reading, and the next slot is read all the same. */
static void garbage_and_lies_cost_one_reading(void **state)
{
    const uint32_t all[] = {0, 1, 2, 3, 4, 5};

    (void)state;
    open_rig(4, MODEL_LOG);
    rig_headers(&rig, 1, 2);
    slots_publish(&slots, 1, 0, 1, 2)->content.data[0] ^= 1; /* not ours */
    slots.slots[0].first = 0;
    slots_publish(&slots, 2, 0, 1, 2)->content.data[5] ^= 1; /* of another network */
    slots.slots[1].first = 0;
    slots_publish(&slots, 3, 1, 1, 2); /* empty */
    struct slots_slot *slot = slots_publish(&slots, 5, 1, 1, 2);
    add_whole(slot, 1);
    slot->lost = 70;
    slot = slots_publish(&slots, 6, 2, 1, 2); /* pages of another pre-block */
    blob_little(&slot->content, 1, 8);
    blob_little(&slot->content, 0xffff, 2);
    for (int i = 0; i < 300000; i++)
        blob_u8(&slot->content, (unsigned)i);
    slot = slots_publish(&slots, 9, 2, 1, 2);
    add_whole(slot, 1);
    add_whole(slot, 2);
    levels(1);
    slots_name(&slots, all, 6);
    levels(3);
    assert_int_equal(rig.model.applied, 2);
    assert_true(slots.asked <= 6 + 4 * (SLOT_BYTES / SLOT_PAGE_BYTES));
    close_rig();
}

/* Slots of strangers, and on indexes that are not in the settings, are never asked for: slots.c would end the test. */
static void others_slots_are_not_read(void **state)
{
    const uint32_t all[] = {0, 1, 2};

    (void)state;
    open_rig(5, MODEL_LOG);
    rig_headers(&rig, 1, 1);
    add_whole(slots_publish(&slots, 1, SLOT_STRANGER, 1, 1), 1);
    add_whole(slots_publish(&slots, 8, 0, 1, 1), 1);
    add_whole(slots_publish(&slots, 255, 1, 1, 1), 1);
    levels(1);
    slots_name(&slots, all, 3);
    levels(6);
    assert_int_equal(rig.model.applied, 0);
    assert_int_equal(slots.asked, 0);
    close_rig();
}

/* One that nobody could use is forgotten, and never asked for again. */
static void a_slot_gets_too_old(void **state)
{
    (void)state;
    open_rig(6, MODEL_LOG);
    add_whole(slots_publish(&slots, 1, 0, 2, 2), 2);
    name_next(0);
    levels(121);
    assert_int_equal(slots.asked, 1); /* its first page, which says that its turn has not come */
    rig_headers(&rig, 1, 2);
    rig_pages(&rig, 1);
    levels(3);
    assert_int_equal(rig.model.applied, 1);
    assert_int_equal(slots.asked, 1);
    close_rig();
}

/* Pre-block 1 ends with the last byte that the kernel reads, or one byte later. */
static void play_shape(struct slots_shape shape, size_t beyond)
{
    const uint32_t pages = shape.pages < 96 ? shape.pages : 96;
    size_t needed = 8 + 2;

    open_rig(1, MODEL_LOG);
    slots.shape = shape;
    rig_headers(&rig, 1, 1);
    for (int i = 0; i < chain.preblocks[0].pages_count; i++)
        needed += 2 + chain.preblocks[0].pages[i].bytes.len;
    struct slots_slot *slot = slots_publish(&slots, 1, 0, 1, 1);
    const size_t begin = (size_t)pages * shape.page_bytes + beyond - needed;
    while (slot->content.len < begin) { /* groups of one page that is too large to be taken */
        const size_t left = begin - slot->content.len;
        const size_t len = (left > 60000 ? 50000 : left) - 12;
        blob_little(&slot->content, 1, 8);
        blob_little(&slot->content, 1, 2);
        blob_little(&slot->content, len, 2);
        for (size_t i = 0; i < len; i++)
            blob_u8(&slot->content, 7);
    }
    add_whole(slot, 1);
    name_next(0);
    levels(3);
    assert_int_equal(slots.asked, shape.page_bytes > 4096 ? 0 : 1 + pages);
    assert_int_equal(rig.model.applied, shape.page_bytes <= 4096 && beyond == 0);
    close_rig();
}

static void the_first_96_pages_of_a_slot_of_any_size_are_read(void **state)
{
    static const struct slots_shape shapes[] = {{128, 3967},  {97, 3967},  {32, 3967}, {256, 3967},
                                                {1024, 4096}, {192, 1983}, {96, 4097}};

    (void)state;
    for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
        play_shape(shapes[i], 0);
        play_shape(shapes[i], 1);
    }
}

/* The protocol's message, malformed in each way that changes its length or its sizes. */
static void malformed_messages_of_the_protocol_are_survived(void **state)
{
    uint64_t random = 7;

    (void)state;
    open_rig(7, MODEL_LOG);
    for (int round = 0; round < 60; round++) {
        struct blob message = {0};
        blob_u8(&message, 0);
        blob_u8(&message, 5);
        for (uint32_t left = random_below(&random, 80); left > 0; left--)
            blob_u8(&message, random_below(&random, 4) == 0 ? 255 : random_below(&random, 256));
        rig_internal(&rig, &message);
        levels(1);
    }
    rig_headers(&rig, 1, 1);
    rig_pages(&rig, 1);
    levels(5);
    assert_int_equal(rig.model.applied, 1);
    close_rig();
}

/* ---- any mixture ----------------------------------------------------------------------------- */

/* Some pages of some pre-blocks, with a range that need not be true. */
static void publish_any(uint64_t *random)
{
    const uint64_t near = rig.model.applied + 1;
    const uint64_t first = near + random_below(random, 3);
    const uint64_t last = first + random_below(random, 3);
    const uint8_t index = (uint8_t)random_below(random, 160);
    const uint32_t publisher =
        random_below(random, 8) == 0 ? SLOT_STRANGER : random_below(random, 3);

    for (uint32_t i = 0; i < slots.count; i++)
        if (slots.slots[i].published == rig.level && slots.slots[i].index == index) return;
    struct slots_slot *slot = slots_publish(&slots, index, publisher, first, last);
    for (uint64_t i = near; i <= near + 3 && i <= chain.count; i++) {
        const int pages = chain.preblocks[i - 1].pages_count;
        const int begin = (int)random_below(random, (uint32_t)pages);
        if (random_below(random, 3) > 0) continue;
        if (pages <= 40 && slot->pages_count + (uint32_t)pages < SLOT_PAGES_KEPT &&
            random_below(random, 2) == 0)
            add_whole(slot, i);
        else if (slot->pages_count + 10 < SLOT_PAGES_KEPT)
            slot_add(slot, &chain, i, begin, pages - begin < 10 ? pages - begin : 10);
    }
    if (random_below(random, 10) == 0) slot->lost = (int)random_below(random, 96);
}

/* Of what was published some levels ago and is not attested yet, some now; the protocol names each once. */
static void name_any(uint64_t *random)
{
    for (int32_t lag = 1; lag <= 5; lag++) {
        uint32_t chosen[SLOTS_MAX];
        uint32_t count = 0;
        for (uint32_t i = 0; i < slots.count; i++)
            if (slots.slots[i].published == rig.level - lag && !slots.slots[i].named &&
                random_below(random, 3) == 0)
                chosen[count++] = i;
        if (count > 0) slots_name(&slots, chosen, count);
    }
}

/* With every third seed, the protocol changes the sizes while slots of the old ones wait. */
static void play(uint64_t seed, const struct rig_kernel *kernel, uint32_t budget)
{
    static const struct slots_shape shapes[] = {
        {128, 3967}, {2, 3967}, {1024, 64}, {48, 7935}, {300, 4096}};
    uint64_t random = seed;

    scenario_chain(&chain, seed, 7);
    open_chain(seed % 2 == 0 ? MODEL_LOG : MODEL_COUNTER, kernel);
    if (budget > 0) rig_set_budget(&rig, budget);
    for (int level = 0; level < 60; level++) {
        if (seed % 3 == 0) slots.shape = shapes[(seed + (uint64_t)level / 4) % 5];
        for (uint32_t left = random_below(&random, 4); left > 0; left--)
            publish_any(&random);
        name_any(&random);
        for (uint32_t left = random_below(&random, 6); left > 0; left--)
            scenario_junk(&rig, &random);
        if (random_below(&random, 3) == 0 && rig.model.accepted < chain.count) {
            uint64_t last = rig.model.accepted + 1 + random_below(&random, 3);
            rig_headers(&rig, rig.model.accepted + 1, last < chain.count ? last : chain.count);
        }
        if (random_below(&random, 12) == 0 && rig.model.applied < chain.count)
            rig_pages(&rig, rig.model.applied + 1);
        if (!rig_level(&rig)) fail_msg("seed %llu level %d", (unsigned long long)seed, level);
    }
    if (rig.model.accepted < chain.count) rig_headers(&rig, rig.model.accepted + 1, chain.count);
    for (uint64_t index = rig.model.applied + 1; index <= chain.count; index++)
        rig_pages(&rig, index); /* the inbox takes over */
    levels(1);
    assert_int_equal(rig.model.applied, chain.count);
    close_rig();
}

/* KERNEL_SEEDS=n plays more of them. */
static void any_mixture_of_slots_ends_as_the_model_says(void **state)
{
    const char *seeds = getenv("KERNEL_SEEDS");
    const uint64_t last = seeds == NULL ? short_or_full(4, 12) : strtoull(seeds, NULL, 10);

    (void)state;
    for (uint64_t seed = 1; seed <= last; seed++)
        play(seed, NULL, 0);
}

#ifndef RIG_NATIVE /* the native kernel is always the one of the build */
static struct rig_kernel test_kernel;

/* Runs end in the middle of slots, which are read again. */
static void the_state_does_not_depend_on_the_length_of_runs(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++)
        play(seed, &test_kernel, 300);
}

/* Pre-blocks of three batches, in the second of which something traps, all in one slot. */
static void a_transaction_that_traps_in_a_slot_costs_only_itself(void **state)
{
    (void)state;
    chain_open(&chain, 9, 7);
    for (int i = 0; i < 4; i++) {
        struct chain_batch batches[3] = {0};
        for (int b = 0; b < 3; b++) {
            batch_add(&batches[b], "before", 6);
            batch_add(&batches[b], b == 1 ? "trap" : "quiet", b == 1 ? 4 : 5);
            batch_add(&batches[b], &i, sizeof i);
        }
        chain_append(&chain, batches, 3, 0);
    }
    open_chain(MODEL_LOG, &test_kernel);
    rig.model.traps = true;
    rig_headers(&rig, 1, 4);
    struct slots_slot *slot = slots_publish(&slots, 1, 0, 1, 4);
    for (uint64_t index = 1; index <= 4; index++)
        add_whole(slot, index);
    name_next(0);
    levels(3);
    assert_int_equal(rig.model.applied, 4);
    assert_int_equal(rig.model.skipped, 4);
    assert_true(slots.asked <=
                1 + 2 * (SLOT_BYTES / SLOT_PAGE_BYTES)); /* once more, then from storage */
    close_rig();
}

/* What was behind is caught up with in several levels. */
static void a_level_has_so_many_runs(void **state)
{
    struct blob runs = {0};

    (void)state;
    scenario_chain(&chain, 10, 7);
    open_chain(MODEL_COUNTER, &test_kernel);
    rig_set_budget(&rig, 1);
    blob_big(&runs, 3, 8);
    durable_set(pvm_durable(rig.pvm), durable_path("/readonly/runs"),
                (struct bytes){runs.data, runs.len});
    blob_free(&runs);
    rig_headers(&rig, 1, 1);
    rig_pages(&rig, 1);
    rig_begin(&rig);
    const uint64_t before = pvm_runs(rig.pvm);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    assert_int_equal(pvm_runs(rig.pvm) - before, 1 + 3);
    for (int level = 0; level < 10; level++) {
        while (rig.count > 0)
            blob_free(&rig.blobs[--rig.count]);
        rig_begin(&rig);
        assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    }
    struct model_message messages[CHAIN_BATCHES_MAX * 2] = {{MODEL_HEADERS, 1, 1, NULL}};
    size_t count = 1;
    for (int page = 0; page < chain.preblocks[0].pages_count; page++)
        messages[count++] = (struct model_message){MODEL_PAGE, 1, (uint64_t)page, NULL};
    rig.model.level = rig.level - 1;
    model_level(&rig.model, messages, count);
    assert_int_equal(rig.model.applied, 1);
    assert_true(model_agrees(&rig.model, pvm_durable(rig.pvm)));
    close_rig();
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(preblocks_are_applied_from_a_slot),
        cmocka_unit_test(a_slot_of_format_1_is_dropped_and_replaced),
        cmocka_unit_test(what_a_slot_has_stays_until_the_rest_is_there),
        cmocka_unit_test(garbage_and_lies_cost_one_reading),
        cmocka_unit_test(others_slots_are_not_read),
        cmocka_unit_test(a_slot_gets_too_old),
        cmocka_unit_test(the_first_96_pages_of_a_slot_of_any_size_are_read),
        cmocka_unit_test(malformed_messages_of_the_protocol_are_survived),
        cmocka_unit_test(any_mixture_of_slots_ends_as_the_model_says),
#ifndef RIG_NATIVE
        cmocka_unit_test(the_state_does_not_depend_on_the_length_of_runs),
        cmocka_unit_test(a_transaction_that_traps_in_a_slot_costs_only_itself),
        cmocka_unit_test(a_level_has_so_many_runs),
#endif
    };

#ifndef RIG_NATIVE
    rig_kernel_load(&test_kernel, KERNEL_TRAPS, KERNEL_TRAPS_LIBRARY);
#endif
    return cmocka_run_group_tests(tests, NULL, NULL);
}
