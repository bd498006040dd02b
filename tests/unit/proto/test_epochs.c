/* Goal: streams and receipts are believed across handovers from the first committee alone, and no committee outside of its
 * epoch. Method: the pre-blocks of epoch_world.h, with and without the handovers that a stream would bring. */
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

#include "proto/proto.h"

static char text[VERIFY_TEXT_BYTES];

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    (void)context;
    (void)subdag;
    assert_int_equal(item->handover != NULL, preblock_is_handover(&item->preblock));
    return true;
}

static struct certified *begin(uint64_t from)
{
    return certified_open(&(struct certified_options){
        .committee = epoch_committee(0), .from = from, .on_item = on_item});
}

static enum status take(struct certified *certified, uint64_t index, uint32_t handovers)
{
    return certified_take(certified, text, index,
                          epoch_item(epoch_preblock(index), (index - 1) / 2, handovers));
}

/* As the first item of a stream. */
static enum status alone(struct preblock preblock, uint64_t signers, uint32_t handovers)
{
    struct certified *certified = begin(preblock.index - 1);
    const enum status status =
        certified_take(certified, text, preblock.index, epoch_item(preblock, signers, handovers));

    assert_int_equal(certified_last(certified), preblock.index - (status != OK));
    certified_close(certified);
    return status;
}

static void a_stream_goes_on_while_rounds_begin_anew(void **state)
{
    struct certified *certified = begin(0);

    (void)state;
    for (uint32_t index = 1; index <= 7; index++)
        if (take(certified, index, index % 2 == 0 ? 1u << (index / 2 - 1) : 0) != OK)
            fail_msg("%u: %s", index, text);
    assert_int_equal(certified_last(certified), 7);
    certified_close(certified);
}

static void handovers_outlast_their_item_and_their_node(void **state)
{
    struct certified *certified = begin(4);

    (void)state;
    assert_int_equal(take(certified, 4, 3), OK); /* passed over */
    certified_restart(certified);
    assert_int_equal(take(certified, 5, 0), OK);
    assert_int_equal(certified_last(certified), 5);
    certified_close(certified);
}

static void no_handover_may_be_missing(void **state)
{
    (void)state;
    assert_int_equal(alone(epoch_preblock(5), 2, 3), OK);
    for (uint32_t handovers = 0; handovers < 3; handovers++)
        assert_int_equal(alone(epoch_preblock(5), 2, handovers), ERR_EPOCH);
    assert_int_equal(alone(epoch_preblock(1), 0, 2), ERR_EPOCH);
    assert_int_equal(alone(epoch_preblock(2), 0, 0), ERR_CONFLICT);
    assert_int_equal(alone(epoch_preblock(2), WORLD_EPOCHS, 1), ERR_CHAIN);
}

static void old_keys_sign_nothing_behind_their_end(void **state)
{
    struct preblock late = epoch_preblock(1);

    (void)state;
    assert_int_equal(alone(late, 0, 1), OK);
    for (late.index = 2; late.index <= 4; late.index++) {
        assert_int_equal(alone(late, 0, 0), OK); /* who has not heard of the end cannot tell */
        assert_int_equal(alone(late, 0, 1), ERR_EPOCH);
    }
    assert_int_equal(alone(epoch_preblock(3), 0, 1), ERR_SIGNATURE);
}

static void new_keys_sign_nothing_before_their_beginning(void **state)
{
    struct preblock early = epoch_preblock(3), loose = early;

    (void)state;
    early.index = 2;
    loose.previous.bytes[0] ^= 1;
    assert_int_equal(alone(early, 1, 1), ERR_EPOCH);
    assert_int_equal(alone(loose, 1, 1), ERR_EPOCH);
}

static void an_item_without_its_handovers_is_as_it_was_made(void **state)
{
    uint8_t memory[8192];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    subdag_write_bare(&writer, epoch_item(epoch_preblock(5), 2, 3));
    const struct bytes bare = epoch_item(epoch_preblock(5), 2, 0);
    assert_int_equal(writer.len, bare.len);
    assert_memory_equal(memory, bare.data, bare.len);
}

/* Of one transaction, at another place in each epoch. */
static struct receipt promise(uint64_t epoch, authority_t signer)
{
    struct receipt receipt = {.level = 3, .index = 2 * epoch + 1, .epoch = epoch};

    receipt_sign(&receipt, &epoch_committee(0)->digest, signer, epoch_key(epoch, signer));
    return receipt;
}

static void receipts_are_held_against_keys_and_not_places(void **state)
{
    struct lineage *lineage = epoch_lineage(1);
    const struct receipt old = promise(0, 0), moved = promise(1, 1), heir = promise(1, 0),
                         later = promise(2, 0);

    (void)state;
    assert_true(receipt_is_signed(&old, lineage));
    assert_true(receipt_is_signed(&heir, lineage));
    assert_false(receipt_is_signed(&later, lineage));
    assert_non_null(receipt_contradiction(&old, &moved, lineage));
    assert_null(receipt_contradiction(&old, &heir, lineage));
    lineage_free(lineage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_goes_on_while_rounds_begin_anew),
        cmocka_unit_test(handovers_outlast_their_item_and_their_node),
        cmocka_unit_test(no_handover_may_be_missing),
        cmocka_unit_test(old_keys_sign_nothing_behind_their_end),
        cmocka_unit_test(new_keys_sign_nothing_before_their_beginning),
        cmocka_unit_test(an_item_without_its_handovers_is_as_it_was_made),
        cmocka_unit_test(receipts_are_held_against_keys_and_not_places),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
