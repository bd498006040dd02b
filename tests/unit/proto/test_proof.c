/* Goal: what is proven of a transaction is so, and nothing else is. Method: proofs of all transactions of the stream of
 * verify_world.h, made as an observer makes them, then spoiled in one thing each. */
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/proto/verify_world.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "proto/proto.h"

#define PAGES_MAX 64u

static uint8_t memory[PAGES_MAX][PAGE_BYTES_MAX];
static struct bytes pages[PAGES_MAX];
static uint8_t headers_memory[2][PREBLOCK_HEADER_BYTES];
static struct bytes headers[2];
static uint8_t certificate_memory[4096];
static struct proof proof;
static struct preblock proven;
static bool is_retired;
static char text[PROOF_TEXT_BYTES];

static void add_page(void *context,
                     enum page_kind kind,
                     const struct digest *digest,
                     const uint8_t *page,
                     size_t page_len)
{
    (void)context;
    (void)kind;
    (void)digest;
    assert_true(proof.pages_count < PAGES_MAX);
    memcpy(memory[proof.pages_count], page, page_len);
    pages[proof.pages_count] = (struct bytes){memory[proof.pages_count], page_len};
    proof.pages_count++;
}

static void add_header(uint32_t number)
{
    const uint32_t at = proof.headers_count++;
    struct writer writer = writer_make(headers_memory[at], PREBLOCK_HEADER_BYTES);

    preblock_encode(&writer, &verify_world_item(number)->preblock);
    headers[at] = writer_view(&writer);
}

/* Of the transaction at `position` of item `number`; false: there is none. The next item's certificate with `later`. */
static bool make(uint32_t number, uint32_t position, bool later)
{
    static uint8_t copy[64 * 1024]; /* the world's memory is written again */
    const struct bytes subdag = verify_world_encode(verify_world_item(number));
    struct writer writer = writer_make(certificate_memory, sizeof certificate_memory);
    struct proof_place place;

    assert_true(subdag.len <= sizeof copy);
    memcpy(copy, subdag.data, subdag.len);
    proof = (struct proof){.headers = headers, .pages = pages};
    if (proof_make(&place, (struct bytes){copy, subdag.len}, position, add_page, NULL) != OK)
        return false;
    proof.transaction = place.transaction;
    proof.batch = place.batch;
    proof.offset = place.offset;
    add_header(number);
    if (later) add_header(number + 1);
    quorum_encode(&writer, &verify_world_item(number + later)->quorum);
    proof.certificate = writer_view(&writer);
    return true;
}

/* Frees the lineage. */
static enum status check_with(struct lineage *lineage)
{
    struct proven result = {0};
    const enum status status = proof_check(&result, text, &proof, lineage);

    proven = result.preblock;
    is_retired = result.is_retired;
    lineage_free(lineage);
    return status;
}

static enum status check(void)
{
    return check_with(lineage_new(verify_world_committee()));
}

/* A proof whose pre-block is said to be the third, by a committee of epoch_world.h. */
static void make_in_epoch(uint64_t epoch, uint32_t batches)
{
    const struct preblock preblock = {.epoch = epoch,
                                      .index = 3,
                                      .previous = epoch_preblock(3).previous,
                                      .timestamp = epoch_preblock(3).timestamp,
                                      .batches = batches,
                                      .payload = verify_world_item(1)->preblock.payload};
    struct writer header = writer_make(headers_memory[0], PREBLOCK_HEADER_BYTES);
    struct writer certificate = writer_make(certificate_memory, sizeof certificate_memory);
    struct quorum quorum;

    assert_true(make(1, 0, false));
    epoch_sign(&quorum, &preblock, epoch);
    preblock_encode(&header, &preblock);
    quorum_encode(&certificate, &quorum);
    proof.certificate = writer_view(&certificate);
}

static void a_committee_proves_what_is_in_its_epoch(void **state)
{
    (void)state;
    make_in_epoch(1, 1);
    assert_int_equal(check_with(epoch_lineage(0)), ERR_EPOCH);
    proof.handovers = epoch_handover(0);
    assert_int_equal(check_with(epoch_lineage(0)), OK);
    make_in_epoch(0, 1);
    assert_int_equal(check_with(epoch_lineage(0)), OK);
    assert_int_equal(check_with(epoch_lineage(1)), ERR_EPOCH);
    make_in_epoch(0, 0); /* a handover */
    assert_int_equal(check_with(epoch_lineage(0)), ERR_MISSING);
}

/* The first of `count` headers has this timestamp; all else is as in the first pre-block of the epoch. */
static void make_dated(uint64_t epoch, uint64_t timestamp, uint32_t count)
{
    struct writer certificate = writer_make(certificate_memory, sizeof certificate_memory);
    struct preblock preblock = epoch_preblock(2 * epoch + 1);
    const uint64_t true_timestamp = preblock.timestamp;
    struct quorum quorum;

    assert_true(make(1, 0, false));
    preblock.batches = 1;
    preblock.payload = verify_world_item(1)->preblock.payload;
    preblock.timestamp = timestamp;
    preblock.index -= count - 1;
    for (uint32_t i = 0; i < count; i++) {
        struct writer header = writer_make(headers_memory[i], PREBLOCK_HEADER_BYTES);
        struct digest digest;

        preblock_encode(&header, &preblock);
        headers[i] = writer_view(&header);
        epoch_sign(&quorum, &preblock, epoch);
        preblock_digest(&digest, &preblock);
        preblock.previous = digest;
        preblock.index++;
        preblock.timestamp = true_timestamp;
    }
    quorum_encode(&certificate, &quorum);
    proof.headers_count = count;
    proof.certificate = writer_view(&certificate);
}

static void a_retired_committee_proves_nothing_outside_its_time(void **state)
{
    const uint64_t end = epoch_preblock(2).timestamp;

    (void)state;
    make_dated(0, end - 1, 1);
    assert_int_equal(check_with(epoch_lineage(0)), OK);
    assert_false(is_retired);
    assert_int_equal(check_with(epoch_lineage(1)), OK);
    assert_true(is_retired);
    for (uint32_t count = 1; count <= 2; count++) {
        make_dated(0, end, count);
        assert_int_equal(check_with(epoch_lineage(0)), OK);
        assert_int_equal(check_with(epoch_lineage(1)), ERR_EPOCH);
    }
    make_dated(1, end + 1, 1);
    assert_int_equal(check_with(epoch_lineage(1)), OK);
    assert_false(is_retired);
    make_dated(1, end, 1);
    assert_int_equal(check_with(epoch_lineage(1)), ERR_EPOCH);
}

static void a_certificate_covers_any_number_of_headers(void **state)
{
    enum { COUNT = 5000 };
    static uint8_t encoded[COUNT][PREBLOCK_HEADER_BYTES];
    static struct bytes chain[COUNT];
    struct preblock preblock = {
        .index = 3, .batches = 1, .payload = verify_world_item(1)->preblock.payload};
    struct writer certificate = writer_make(certificate_memory, sizeof certificate_memory);
    struct digest previous = {{0}};
    struct quorum quorum;

    (void)state;
    assert_true(make(1, 0, false));
    for (uint32_t i = 0; i < COUNT; i++) {
        struct writer writer = writer_make(encoded[i], PREBLOCK_HEADER_BYTES);

        preblock.index++;
        preblock.previous = previous;
        preblock_digest(&previous, &preblock);
        preblock_encode(&writer, &preblock);
        chain[i] = writer_view(&writer);
    }
    epoch_sign(&quorum, &preblock, 0);
    quorum_encode(&certificate, &quorum);
    proof.certificate = writer_view(&certificate);
    proof.headers = chain;
    proof.headers_count = COUNT;
    assert_int_equal(check_with(epoch_lineage(0)), OK);
    encoded[COUNT / 2][PREBLOCK_HEADER_BYTES - 1] ^= 1;
    assert_int_equal(check_with(epoch_lineage(0)), ERR_CHAIN);
}

static void every_transaction_can_be_proven(void **state)
{
    uint32_t proofs = 0, offsets = 0, batches = 0;

    (void)state;
    for (uint32_t number = 1; number <= WORLD_ITEMS; number++) {
        const uint32_t count = verify_world_item(number)->preblock.transactions;
        for (uint32_t position = 0; position < count; position++) {
            assert_true(make(number, position, false));
            if (check() != OK) fail_msg("item %u, position %u: %s", number, position, text);
            assert_int_equal(proven.index, number);
            offsets += proof.offset;
            batches += proof.batch;
            proofs++;
        }
        assert_false(make(number, count, false));
    }
    assert_true(proofs > 6 && offsets > 0 && batches > 0);
}

static void a_later_certificate_does_through_the_chain(void **state)
{
    (void)state;
    assert_true(make(2, 0, true));
    assert_int_equal(check(), OK);
    assert_int_equal(proven.index, 2);
    headers[1] = headers[0];
    assert_int_equal(check(), ERR_CHAIN);
    proof.headers_count = 1; /* the certificate is of the other one */
    assert_int_equal(check(), ERR_SIGNATURE);
    proof.headers_count = 0;
    assert_int_equal(check(), ERR_MALFORMED);
}

static void what_is_spoiled_proves_nothing(void **state)
{
    const struct bytes other = {(const uint8_t *)"other", 5};

    (void)state;
    assert_true(make(1, 0, false));
    proof.transaction = other;
    assert_int_equal(check(), ERR_CONFLICT);
    assert_true(make(1, 0, false));
    proof.offset += 1000;
    assert_int_equal(check(), ERR_MISSING);
    assert_true(make(1, 0, false));
    proof.batch += 1000;
    assert_int_equal(check(), ERR_MISSING);
    for (uint32_t i = 0; make(1, 0, false) && i < proof.pages_count; i++) {
        memory[i][PAGE_HEADER_BYTES + 1] ^= 1;
        assert_int_equal(check(), ERR_MISSING);
    }
    for (size_t i = 0; i < PREBLOCK_HEADER_BYTES; i++) {
        assert_true(make(1, 0, false));
        headers_memory[0][i] ^= 1;
        assert_int_not_equal(check(), OK);
    }
    for (size_t i = 0; make(1, 0, false) && i < proof.certificate.len; i++) {
        certificate_memory[i] ^= 1;
        assert_int_not_equal(check(), OK);
    }
}

/* Of the transaction at `position` of a pre-block with this one batch. */
static void make_in_batch(struct bytes batch, uint32_t position)
{
    static struct world_item item;
    struct proof_place place;

    item = *verify_world_item(1);
    for (uint32_t i = 0; i < item.count; i++)
        item.batches[i] = 0;
    item.batches[0] = 1;
    item.payloads[0][0] = batch;
    verify_world_count(&item);
    verify_world_sign_preblock(&item, WORLD_NODES);

    proof = (struct proof){.headers = headers, .pages = pages};
    assert_int_equal(proof_make(&place, verify_world_encode(&item), position, add_page, NULL), OK);
    struct writer header = writer_make(headers_memory[0], PREBLOCK_HEADER_BYTES),
                  quorum = writer_make(certificate_memory, sizeof certificate_memory);
    preblock_encode(&header, &item.preblock);
    quorum_encode(&quorum, &item.quorum);
    headers[0] = writer_view(&header);
    proof.headers_count = 1;
    proof.certificate = writer_view(&quorum);
    proof.transaction = place.transaction;
    proof.offset = place.offset;
}

/* Its entry is shorter than a batch's identity, and the proof has no page after it. */
static void a_short_transaction_at_the_end_of_a_page_is_proven(void **state)
{
    enum { PER_PAGE = PAGE_CONTENT_BYTES_MAX / 10 };
    static uint8_t batch[2 * PAGE_CONTENT_BYTES_MAX];
    struct writer writer = writer_make(batch, sizeof batch);

    (void)state;
    for (uint32_t i = 0; i < PER_PAGE + 10; i++)
        batch_append(&writer, (const uint8_t *)"12345678", 8);
    batch_finish(&writer, &(struct batch_id){1, 7});
    make_in_batch(writer_view(&writer), PER_PAGE - 1);
    assert_int_equal(check(), OK);
    make_in_batch(writer_view(&writer), PER_PAGE + 9);
    assert_int_equal(check(), OK);
    proof.offset++; /* the identity */
    assert_int_equal(check(), ERR_MISSING);
}

/* A client hides a transaction in the bytes of a larger one, and has the page that it is in. */
static void bytes_inside_of_a_transaction_are_none(void **state)
{
    static uint8_t batch[3 * PAGE_CONTENT_BYTES_MAX], outer[2 * PAGE_CONTENT_BYTES_MAX];
    const struct batch_id id = {1, 7};
    const uint8_t inner[] = {0x0a, 5, 'h', 'e', 'l', 'l', 'o'};
    struct writer writer = writer_make(batch, sizeof batch);

    (void)state;
    memset(outer, 'x', sizeof outer);
    memcpy(outer + PAGE_CONTENT_BYTES_MAX, inner, sizeof inner);
    batch_append(&writer, outer, sizeof outer);
    batch_finish(&writer, &id);
    make_in_batch(writer_view(&writer), 0);
    assert_int_equal(check(), OK);
    proof.transaction = (struct bytes){inner + 2, 5};
    assert_int_equal(check(), ERR_CONFLICT);
    proof.offset = 1;
    assert_int_equal(check(), ERR_MISSING);
    /* without the pages before it, its own page begins the content */
    for (uint32_t i = 0; i < proof.pages_count; i++) {
        const struct bytes kept = pages[i];
        pages[i].len = 0;
        proof.offset = 0;
        assert_int_not_equal(check(), OK);
        pages[i] = kept;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_committee_proves_what_is_in_its_epoch),
        cmocka_unit_test(a_retired_committee_proves_nothing_outside_its_time),
        cmocka_unit_test(a_short_transaction_at_the_end_of_a_page_is_proven),
        cmocka_unit_test(a_certificate_covers_any_number_of_headers),
        cmocka_unit_test(every_transaction_can_be_proven),
        cmocka_unit_test(a_later_certificate_does_through_the_chain),
        cmocka_unit_test(what_is_spoiled_proves_nothing),
        cmocka_unit_test(bytes_inside_of_a_transaction_are_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
