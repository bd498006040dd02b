/* Goal: slots made of pre-blocks are what the kernel takes, and each of them alone is enough to read what is in it. Method:
 * the kernel of this build applies pre-blocks of every shape that come through slots only, in any order. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

#include "common/format/codec.h"
#include "common/format/preblock.h"
#include "common/tezos/constants.h"
#include "rollup-kernel/kernel/config.h"
#include "sequencer/plan/dal_slot.h"
#include "tests/kernel/slots.h"

#define PREBLOCKS 8u
#define SLOTS     64u

static struct chain chain;
static struct da_preblock *preblocks[PREBLOCKS + 1];
static struct rig rig;
static struct slots slots;
static uint8_t bytes[SLOTS][DAL_SLOT_CAPACITY];
static struct dal_slot made[SLOTS];
static uint32_t made_count;

static const struct da_preblock *get(const void *context, uint64_t index)
{
    (void)context;
    return index >= 1 && index <= PREBLOCKS ? preblocks[index] : NULL;
}

static bool has_header(const void *context, uint64_t index)
{
    return get(context, index) != NULL;
}

static void make_preblock(uint64_t index)
{
    const struct chain_preblock *source = &chain.preblocks[index - 1];
    struct reader reader = reader_make(source->header, sizeof source->header);
    static struct bytes batches[CHAIN_BATCHES_MAX];
    const struct quorum quorum = {0};
    struct preblock header;

    preblock_decode(&header, &reader);
    for (uint32_t b = 0; b < source->batches_count; b++)
        batches[b] = (struct bytes){source->batches[b].bytes.data, source->batches[b].bytes.len};
    assert_int_equal(
        da_preblock_make(&preblocks[index], &header, &quorum, batches, source->batches_count), OK);
}

/* Small ones, one with a manifest of two levels, large ones that run over several slots, two batches of equal content. */
static int set_up(void **state)
{
    static struct chain_batch batches[CHAIN_BATCHES_MAX];
    static uint8_t filler[4000];
    uint64_t random = 5;

    (void)state;
    chain_open(&chain, 8, 4);
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        const uint32_t count = index == 3   ? CHAIN_BATCHES_MAX
                               : index == 5 ? 2
                                            : 1 + (uint32_t)index % 4;
        memset(batches, 0, sizeof batches);
        for (uint32_t b = 0; b < count; b++) {
            if (index == 5)
                for (int i = 0; i < 60; i++)
                    batch_add(&batches[b], filler, sizeof filler);
            else
                batch_random(&batches[b], &random, index > 5 ? 200 : 3, index == 3 ? 30 : 3900);
        }
        chain_append(&chain, batches, count, 0);
        make_preblock(index);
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

static void make_slots(uint32_t capacity)
{
    struct dal_cursor cursor = {1, 0};
    struct dal_source source = {.capacity = capacity, .get = get, .has_header = has_header};

    memcpy(source.network.bytes, chain.network, sizeof source.network.bytes);
    for (made_count = 0;
         dal_slot_write(bytes[made_count], &made[made_count], &source, &cursor, PREBLOCKS);
         made_count++) {
        assert_true(made_count < SLOTS - 1);
        cursor = made[made_count].end;
    }
    assert_int_equal(cursor.index, PREBLOCKS + 1);
    assert_int_equal(cursor.place, 0);
}

static uint64_t applied(void)
{
    struct bytes value;

    assert_true(durable_value(&value, pvm_durable(rig.pvm), durable_path("/index")));
    return value.data[7];
}

static void run_level(void)
{
    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
}

static void play(bool backwards, struct slots_shape shape)
{
    uint32_t all[SLOTS];

    rig_open(&rig, &chain, MODEL_LOG, 2, NULL);
    slots_attach(&slots, &rig);
    slots.shape = shape;
    run_level();
    rig_headers(&rig, 1, PREBLOCKS);
    for (uint32_t i = 0; i < made_count; i++) {
        const uint32_t from = backwards ? made_count - 1 - i : i;
        const uint8_t index =
            (uint8_t)(1 + 8 * (i % 20) + i / 20); /* allowed are 1, 2, 3, 5 and 6 of each 8 */
        struct slots_slot *slot =
            slots_publish(&slots, index, 0, made[from].first, made[from].last);
        blob_free(&slot->content);
        blob_add(&slot->content, bytes[from], DAL_SLOT_CAPACITY);
        all[i] = i;
    }
    run_level();
    slots_name(&slots, all, made_count);
    for (int level = 0; level < 5; level++)
        run_level();
    assert_int_equal(applied(), PREBLOCKS);
    assert_int_equal(pvm_traps(rig.pvm), 0);
    rig_close(&rig);
    slots_detach(&slots);
}

static void the_kernel_takes_the_slots_in_any_order(void **state)
{
    (void)state;
    make_slots(DAL_SLOT_CAPACITY);
    assert_true(made_count > 4);
    play(false, (struct slots_shape){96, SLOT_PAGE_BYTES});
    play(true, (struct slots_shape){96, SLOT_PAGE_BYTES});
}

/* Full slots, so that a byte which the kernel does not read would be missed. */
static void the_kernel_reads_all_that_is_put_into_a_slot_of_another_size(void **state)
{
    static const struct slots_shape shapes[] = {{128, 3967}, {64, 3967}, {256, 1750}, {96, 4096}};
    const struct tezos_rollup rollup = {.uses_dal = true, .format = POSTING_FORMAT_LARGE_SLOTS};
    struct tezos_constants constants = tezos_constants_assumed();

    (void)state;
    for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
        constants.values[TEZOS_PAGES_PER_SLOT] = shapes[i].pages;
        constants.values[TEZOS_PAGE_SIZE] = shapes[i].page_bytes;
        constants.values[TEZOS_SLOT_SIZE] = shapes[i].pages * shapes[i].page_bytes;
        make_slots(tezos_slots(&constants, &rollup).capacity);
        play(false, shapes[i]);
    }
}

/* All but one are full: less than a page and what is above it is left. */
static void slots_are_filled(void **state)
{
    (void)state;
    make_slots(DAL_SLOT_CAPACITY);
    for (uint32_t i = 0; i + 1 < made_count; i++) {
        size_t used = DAL_SLOT_CAPACITY;
        while (bytes[i][used - 1] == 0)
            used--;
        assert_true(used > DAL_SLOT_CAPACITY - 30000);
    }
}

static void a_slot_ends_with_a_handover(void **state)
{
    static const uint8_t body[CHANGE_BODY_BYTES_MAX];
    struct da_preblock *ordinary = preblocks[2];
    struct preblock header = {.index = 2};

    (void)state;
    page_tree(&header.payload, body, sizeof body, NULL, NULL);
    assert_int_equal(da_handover_make(&preblocks[2], &header, &ordinary->quorum,
                                      (struct bytes){body, sizeof body}),
                     OK);
    make_slots(DAL_SLOT_CAPACITY);
    assert_int_equal(made[0].last, 2);
    assert_int_equal(made[1].first, 3);
    da_preblock_free(preblocks[2]);
    preblocks[2] = ordinary;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_kernel_takes_the_slots_in_any_order),
        cmocka_unit_test(the_kernel_reads_all_that_is_put_into_a_slot_of_another_size),
        cmocka_unit_test(slots_are_filled),
        cmocka_unit_test(a_slot_ends_with_a_handover),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
