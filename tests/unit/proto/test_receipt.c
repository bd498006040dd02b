/* Goal: a receipt is believed when its member signed every part of it, and two are evidence only when they cannot both be
 * true. */
#include "tests/unit/proto/verify_world.h"
#include "tests/unit/unit.h"

#include "common/format/format.h"
#include "proto/receipt.h"

#define SIGNER 2u

static struct secret_key key;
static struct committee committee;
static struct lineage *lineage;

static int begin(void **state)
{
    const uint8_t seed[32] = {SIGNER, 1};

    (void)state;
    committee = *verify_world_committee();
    crypto_key_pair(&committee.members[SIGNER].key, &key, seed);
    lineage_free(lineage);
    lineage = lineage_new(&committee);
    return 0;
}

/* Committed in pre-block 9 at position 5, as the second of its batch. */
static struct receipt signed_receipt(void)
{
    struct receipt receipt = {.digest = {{1}},
                              .hash = {{2}},
                              .level = 3,
                              .index = 9,
                              .position = 5,
                              .offset = 1,
                              .epoch = committee.epoch};

    receipt_sign(&receipt, &committee.digest, SIGNER, &key);
    return receipt;
}

static void every_part_of_a_receipt_is_signed(void **state)
{
    struct receipt receipt = signed_receipt();
    uint8_t memory[RECEIPT_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    assert_true(receipt_is_signed(&receipt, lineage));
    receipt_write(&writer, &receipt);
    assert_false(writer.failed);
    assert_int_equal(receipt_read(&receipt, writer_view(&writer)), OK);
    assert_true(receipt_is_signed(&receipt, lineage));
#define SPOILED(field, value)   \
    receipt = signed_receipt(); \
    receipt.field = value;      \
    assert_false(receipt_is_signed(&receipt, lineage))
    SPOILED(digest.bytes[31], 1);
    SPOILED(hash.bytes[31], 1);
    SPOILED(level, 2);
    SPOILED(level, 3 + 256); /* one byte of it is signed */
    SPOILED(index, 10);
    SPOILED(position, 6);
    SPOILED(offset, 2);
    SPOILED(epoch, 0);
    SPOILED(signer, 1);
    SPOILED(signer, 1000);
    SPOILED(signature.bytes[0], receipt.signature.bytes[0] ^ 1);
}

static void two_that_cannot_both_be_true_are_evidence(void **state)
{
    const struct receipt a = signed_receipt();
    struct receipt b = a;

    (void)state;
    assert_null(receipt_contradiction(&a, &b, lineage));
    b.level = 1; /* earlier, at a lower level */
    b.index = b.position = 0;
    assert_null(receipt_contradiction(&a, &b, lineage));
    b = a;
    b.index = 10;
    assert_non_null(receipt_contradiction(&a, &b, lineage));
    b.signer = 1; /* the word of another one: one of them lies, but who? */
    assert_null(receipt_contradiction(&a, &b, lineage));
    b = a;
    b.hash.bytes[0] = 7;
    assert_non_null(receipt_contradiction(&a, &b, lineage));
    b = a;
    b.digest.bytes[0] = 7; /* sent twice: two batches, two places */
    assert_non_null(receipt_contradiction(&a, &b, lineage));
    b.position = 6;
    assert_null(receipt_contradiction(&a, &b, lineage));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(every_part_of_a_receipt_is_signed, begin),
        cmocka_unit_test_setup(two_that_cannot_both_be_true_are_evidence, begin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
