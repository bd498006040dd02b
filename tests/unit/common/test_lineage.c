/* Goal: a lineage grows by what its newest committee certified, and by nothing else. Method: the handovers of epoch_world.h,
 * and others that are wrong in one thing and signed all the same. */
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

static uint8_t memory[HANDOVER_BYTES_MAX];

/* What a lineage that knows `epoch` says to a handover to `next`; it must not grow by a wrong one. */
static enum status offer(uint64_t epoch,
                         struct preblock last,
                         uint64_t signers,
                         const struct committee *next)
{
    struct lineage *lineage = epoch_lineage(epoch);
    const struct change *change = epoch_change(next);

    last.payload = change->root;
    const enum status status = lineage_add(lineage, epoch_handover_of(&last, signers, change));
    if (status != OK) assert_int_equal(lineage_newest(lineage)->epoch, epoch);
    lineage_free(lineage);
    return status;
}

static void what_is_written_is_read_again_and_twice_does_no_harm(void **state)
{
    struct lineage *all = epoch_lineage(3), *copy = epoch_lineage(1);
    struct writer writer = writer_make(memory, lineage_bytes(all) - 1);

    (void)state;
    lineage_encode(&writer, all, 0);
    assert_int_equal(lineage_add(copy, writer_view(&writer)), OK);
    assert_int_equal(lineage_newest(copy)->epoch, 2);
    assert_null(lineage_committee(copy, 3));
    assert_null(lineage_end(copy, 2));
    writer = writer_make(memory, lineage_bytes(all));
    lineage_encode(&writer, all, 0);
    assert_int_equal(lineage_add(copy, writer_view(&writer)), OK);
    assert_true(digest_equal(&lineage_newest(copy)->digest, &epoch_committee(3)->digest));
    assert_int_equal(lineage_end(copy, 2)->change.upgrade.kernel.bytes[0], 2);
    lineage_free(all);
    lineage_free(copy);
}

static void no_byte_of_a_handover_can_be_changed_or_left_out(void **state)
{
    struct lineage *lineage = epoch_lineage(0);
    const struct bytes right = epoch_handover(0);

    (void)state;
    for (size_t at = 0; at < right.len; at++) {
        memcpy(memory, right.data, right.len);
        memory[at] ^= 1;
        assert_int_not_equal(lineage_add(lineage, (struct bytes){memory, right.len}), OK);
        if (at > 0)
            assert_int_equal(lineage_add(lineage, (struct bytes){right.data, at}), ERR_MALFORMED);
    }
    assert_int_equal(lineage_bytes(lineage), 0);
    lineage_free(lineage);
}

static void only_the_newest_committee_names_the_next(void **state)
{
    struct committee foreign = *epoch_committee(2);

    (void)state;
    foreign.network[0]++;
    assert_int_equal(offer(1, epoch_preblock(4), 1, epoch_committee(2)), OK);
    assert_int_equal(offer(1, epoch_preblock(4), 0, epoch_committee(2)), ERR_SIGNATURE);
    assert_int_equal(offer(0, epoch_preblock(4), 1, epoch_committee(2)), ERR_EPOCH);
    assert_int_equal(offer(1, epoch_preblock(4), 1, epoch_committee(3)), ERR_CHAIN);
    assert_int_equal(offer(1, epoch_preblock(4), 1, epoch_committee(1)), ERR_CHAIN);
    assert_int_equal(offer(1, epoch_preblock(4), 1, &foreign), ERR_CHAIN);
}

static void an_epoch_ends_once_and_behind_its_beginning(void **state)
{
    struct preblock last = epoch_preblock(4);

    (void)state;
    assert_int_equal(offer(1, epoch_preblock(1), 0, epoch_committee(1)), ERR_CONFLICT);
    assert_int_equal(offer(1, epoch_preblock(2), 0, epoch_committee(2)), ERR_CONFLICT);
    for (last.index = 1; last.index <= 3; last.index++) /* 3 does not name the handover before it */
        assert_int_equal(offer(1, last, 1, epoch_committee(2)), ERR_CHAIN);
    last.batches = 1; /* its payload is a manifest */
    assert_int_equal(offer(1, last, 1, epoch_committee(2)), ERR_MALFORMED);
}

static void a_change_to_what_is_no_committee_is_none(void **state)
{
    struct committee twins = *epoch_committee(1);
    struct writer writer = writer_make(memory, sizeof memory);
    struct change change;

    (void)state;
    twins.members[1].key = twins.members[0].key;
    change_encode(&writer, &twins, &(struct upgrade){0}, (struct bytes){(const uint8_t *)"{}", 2});
    struct reader reader = reader_make(memory, writer.len);
    change_decode(&change, &reader);
    assert_true(reader.failed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_written_is_read_again_and_twice_does_no_harm),
        cmocka_unit_test(no_byte_of_a_handover_can_be_changed_or_left_out),
        cmocka_unit_test(only_the_newest_committee_names_the_next),
        cmocka_unit_test(an_epoch_ends_once_and_behind_its_beginning),
        cmocka_unit_test(a_change_to_what_is_no_committee_is_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
