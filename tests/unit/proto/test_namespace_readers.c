/* Goal: a reader of one namespace takes that chain and no other, and retired keys gain nothing from namespaces.
 * Method: the committees of epoch_world.h, which share one key, with three namespaces from epoch 1 on. In epoch 1, namespace N
 * has N + 2 pre-blocks with a batch, and then its handover. */
#include <stdlib.h>

#include "common/crypto/hash_pages.h"
#include "proto/proto.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

static struct lineage *lineage;
static struct verify *verify;
static struct verify_item item;
static struct proven proven;
static char text[VERIFY_TEXT_BYTES];

/* ---- the network ----------------------------------------------------------------------------- */

static const struct change *change_after(uint64_t epoch)
{
    static uint8_t memory[CHANGE_BYTES_MAX];
    static struct committee_file file;
    static struct change change;
    struct writer writer = writer_make(memory, sizeof memory);

    file = *epoch_file(epoch + 1);
    file.last_namespace = 2;
    char *json = committee_file_text(&file);
    change_encode(&writer, &file.committee, &(struct upgrade){0},
                  (struct bytes){(uint8_t *)json, strlen(json)});
    free(json);
    change_decode(&change, &(struct reader){memory, writer.len, false});
    return &change;
}

static struct bytes batch_of(namespace_t ns)
{
    static uint8_t memory[64];
    struct writer writer = writer_make(memory, sizeof memory);

    batch_append(&writer, (const uint8_t *)"hello", 5);
    batch_append_namespace(&writer, ns);
    batch_finish(&writer, &(struct batch_id){0, 1});
    return writer_view(&writer);
}

static void fill(struct preblock *preblock, struct bytes batch)
{
    struct digest digest;

    hash_pages_root(&digest, batch.data, batch.len);
    hash_pages_root(&preblock->payload, digest.bytes, sizeof digest);
    preblock->batches = preblock->transactions = 1;
    preblock->bytes = batch.len;
}

/* Of a chain that begins in `epoch`. */
static struct preblock block(uint64_t epoch, namespace_t ns, uint64_t index)
{
    struct digest previous = namespace_chain_id(&epoch_committee(0)->digest, ns);
    struct preblock next = {0};

    for (uint64_t i = 1; i <= index; i++) {
        next = (struct preblock){.namespace = ns,
                                 .epoch = epoch,
                                 .index = i,
                                 .previous = previous,
                                 .round = i,
                                 .timestamp = 100 * epoch + i};
        if (i == ns + 3u)
            next.payload = change_after(epoch)->root;
        else
            fill(&next, batch_of(ns));
        preblock_digest(&previous, &next);
    }
    return next;
}

static struct bytes handover(uint64_t epoch, namespace_t ns)
{
    struct preblock last = block(epoch, ns, ns + 3u);

    if (ns == 0) last.index = 1 + 2 * epoch;
    return epoch_handover_of(&last, epoch, change_after(epoch));
}

/* `namespaces` has a digit for each handover. */
static struct bytes group(uint64_t epoch, const char *namespaces)
{
    static uint8_t memory[HANDOVER_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u8(&writer, 0xff);
    writer_u8(&writer, (uint8_t)(strlen(namespaces) - 1));
    for (const char *at = namespaces; *at != '\0'; at++) {
        const struct bytes one = handover(epoch, (namespace_t)(*at - '0'));

        writer_copy(&writer, one.data,
                    one.len - (at[1] != '\0' ? change_after(epoch)->bytes.len : 0));
    }
    return writer_view(&writer);
}

/* An empty batch: none. */
static struct bytes encode(struct preblock preblock, struct bytes batch, bool is_certified)
{
    static uint8_t memory[HANDOVER_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct quorum quorum;

    epoch_sign(&quorum, &preblock, preblock.epoch);
    subdag_write_start(&writer, preblock.index, NULL);
    subdag_write_payload(&writer, &(uint32_t){(uint32_t)batch.len}, batch.len > 0);
    if (batch.len > 0) subdag_write_batch(&writer, batch);
    subdag_write_end(&writer, &preblock, is_certified ? &quorum : NULL);
    if (preblock_is_handover(&preblock))
        subdag_write_handover(&writer, handover(preblock.epoch, preblock.namespace));
    return writer_view(&writer);
}

/* ---- the reader ------------------------------------------------------------------------------ */

/* A new reader of namespace 1 that knows epoch 1. */
static int begin(void **state)
{
    (void)state;
    verify_close(verify);
    lineage_free(lineage);
    lineage = lineage_new(epoch_committee(0));
    lineage_set_namespace(lineage, 1);
    verify = verify_open(epoch_committee(0));
    verify_use_lineage(verify, lineage);
    return handovers_add_of_stream(lineage, handover(0, 0));
}

static enum status take(struct preblock preblock)
{
    const struct bytes batch =
        preblock.batches > 0 ? batch_of(preblock.namespace) : (struct bytes){NULL, 0};

    return verify_next(verify, &item, text, encode(preblock, batch, true), false);
}

struct parts {
    struct writer writer;
    struct bytes items[16];
    uint32_t count;
};

static void end_part(struct parts *parts)
{
    struct writer *writer = &parts->writer;

    parts->items[parts->count++] = writer_view(writer);
    *writer = writer_make(writer->data + writer->len, writer->capacity - writer->len);
}

static void on_page(void *context,
                    enum page_kind kind,
                    const struct digest *digest,
                    const uint8_t *page,
                    size_t len)
{
    struct parts *parts = context;

    (void)kind;
    (void)digest;
    writer_copy(&parts->writer, page, len);
    end_part(parts);
}

/* Checks a proof for pre-block 1 with this many headers, which brings the handover of its chain. */
static enum status prove(uint64_t epoch, namespace_t ns, uint32_t headers)
{
    uint8_t memory[4096];
    struct parts parts = {.writer = writer_make(memory, sizeof memory)};
    struct proof_place place;
    struct preblock last = {0};
    struct quorum quorum;

    while (parts.count < headers) {
        last = block(epoch, ns, parts.count + 1);
        preblock_encode(&parts.writer, &last);
        end_part(&parts);
    }
    assert_int_equal(
        proof_make(&place, encode(block(epoch, ns, 1), batch_of(ns), true), 0, on_page, &parts),
        OK);
    epoch_sign(&quorum, &last, epoch);
    quorum_encode(&parts.writer, &quorum);
    const struct proof proof = {.transaction = place.transaction,
                                .headers = parts.items,
                                .headers_count = headers,
                                .certificate = writer_view(&parts.writer),
                                .pages = parts.items + headers,
                                .pages_count = parts.count - headers,
                                .handovers = handover(epoch, ns)};
    return proof_check(&proven, text, &proof, lineage);
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void a_whole_group_has_each_namespace_once(void **state)
{
    static const struct {
        const char *namespaces;
        enum status status;
    } cases[] = {{"0", ERR_MALFORMED}, {"1120", ERR_MALFORMED}, {"10", ERR_MISSING},
                 {"12", ERR_MISSING},  {"1230", ERR_MISSING},   {"120", OK}};

    (void)state;
    assert_int_equal(lineage_add_whole(lineage, group(0, "10"), committee_file_last_namespace),
                     ERR_MISSING);
    assert_int_equal(lineage_add_whole(lineage, handover(1, 0), committee_file_last_namespace),
                     ERR_MISSING);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_null(lineage_end(lineage, 1));
        assert_int_equal(lineage_add_whole(lineage, group(1, cases[i].namespaces),
                                           committee_file_last_namespace),
                         cases[i].status);
    }
    assert_int_equal(lineage_end(lineage, 1)->last.index, 4);
    assert_int_equal(lineage_end_of(lineage, 1, 2)->last.index, 5);
}

static void a_group_is_taken_whole_or_not_at_all_and_written_again(void **state)
{
    static uint8_t memory[HANDOVER_BYTES_MAX];
    const struct bytes right = group(1, "120");
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    for (size_t at = 1; at < right.len; at += 7) {
        memcpy(memory, right.data, right.len);
        assert_int_equal(lineage_add(lineage, (struct bytes){memory, at}), ERR_MALFORMED);
        memory[at] ^= 1;
        assert_int_not_equal(lineage_add(lineage, (struct bytes){memory, right.len}), OK);
        assert_null(lineage_end(lineage, 1));
    }
    assert_int_equal(lineage_add(lineage, right), OK);
    lineage_encode_whole(&writer, lineage, 1);
    assert_int_equal(writer.len, right.len);
    assert_memory_equal(memory, right.data, right.len);
}

static void another_namespaces_handover_fixes_the_change_and_bounds_no_index(void **state)
{
    const struct change *other = epoch_change(epoch_committee(2));
    struct preblock later = block(1, 1, 3), last = block(1, 1, 4);
    struct error_line error;

    (void)state;
    later.index = 9;
    last.payload = other->root;
    assert_int_equal(lineage_add(lineage, handover(1, 2)), OK);
    assert_non_null(lineage_committee(lineage, 2));
    assert_non_null(lineage_signers(lineage, &later));
    assert_int_equal(handovers_check_own(lineage, "c", &error), ERR_CONFIG);
    assert_non_null(strstr(error.text, "of namespace 2; expected namespace 1"));
    assert_int_equal(lineage_add(lineage, epoch_handover_of(&last, 1, other)), ERR_CONFLICT);
    assert_int_equal(lineage_add(lineage, handover(1, 1)), OK);
    assert_null(lineage_signers(lineage, &later));
    assert_int_equal(handovers_check_own(lineage, "c", &error), OK);
}

static void a_stream_is_its_own_chain_without_gaps(void **state)
{
    (void)state;
    for (uint64_t index = 1; index <= 4; index++) {
        assert_int_equal(take(block(1, 2, index + 1)), ERR_CONFLICT);
        assert_non_null(strstr(text, "of namespace 2; expected namespace 1"));
        if (index == 2) assert_int_equal(take(block(1, 1, 3)), ERR_CHAIN);
        assert_int_equal(take(block(1, 1, index)), OK);
        assert_false(item.is_forgeable);
        assert_int_equal(take(block(1, 1, index)), ERR_CHAIN);
    }
    assert_non_null(item.handover);
}

static void an_item_has_its_chain_id_and_its_own_batches(void **state)
{
    struct preblock wrong = block(1, 1, 1);

    (void)state;
    wrong.previous = epoch_committee(0)->digest;
    assert_int_equal(take(wrong), ERR_CHAIN);
    wrong = block(1, 1, 1);
    assert_int_equal(
        verify_next(verify, &item, text, encode(wrong, (struct bytes){NULL, 0}, true), false),
        ERR_CONFLICT);
    assert_int_equal(verify_next(verify, &item, text, epoch_item(wrong, 1, 0), false),
                     ERR_MALFORMED);
    fill(&wrong, batch_of(2));
    assert_int_equal(verify_next(verify, &item, text, encode(wrong, batch_of(2), true), false),
                     ERR_CONFLICT);
    assert_non_null(strstr(text, "of another namespace"));
    wrong = block(1, 1, 1);
    assert_int_equal(verify_next(verify, &item, text, encode(wrong, batch_of(1), false), false),
                     OK);
    assert_true(item.is_forgeable); /* nobody has signed it */
}

static void a_stream_brings_the_readers_own_handovers(void **state)
{
    (void)state;
    assert_int_equal(handovers_add_of_stream(lineage, handover(1, 0)), ERR_MISSING);
    assert_int_equal(handovers_add_of_stream(lineage, group(1, "20")), ERR_MALFORMED);
    assert_int_equal(handovers_add_of_stream(lineage, handover(1, 1)), OK);
    assert_int_equal(handovers_add_of_stream(lineage, handover(1, 2)), OK);
    assert_null(lineage_end_of(lineage, 1, 2));
}

static void a_proof_is_of_the_readers_namespace(void **state)
{
    (void)state;
    assert_int_equal(lineage_add(lineage, group(1, "120")), OK);
    assert_int_equal(prove(1, 2, 1), ERR_CONFLICT);
    assert_string_equal(text, "headers: of namespace 2; expected namespace 1");
    assert_int_equal(prove(1, 1, 3), OK);
    assert_true(proven.is_retired && proven.is_forgeable);
    assert_int_equal(prove(1, 1, 4), OK);
    assert_false(proven.is_retired || proven.is_forgeable);
}

/* The reader knows only another namespace's end of epoch 1. */
static void retired_keys_cannot_supply_the_end_of_a_chain(void **state)
{
    const struct preblock last = block(1, 1, 4);

    (void)state;
    assert_int_equal(lineage_add(lineage, handover(1, 0)), OK);
    assert_int_equal(prove(1, 1, 4), OK);
    assert_true(proven.is_retired && proven.is_forgeable);
    assert_int_equal(prove(1, 1, 3), OK);
    (void)proof_link(&proven, &last, lineage);
    assert_true(proven.is_retired && proven.is_forgeable);
    assert_int_equal(take(block(1, 1, 3)), OK);
    assert_true(item.is_forgeable);
    assert_int_equal(take(last), ERR_QUORUM);
    assert_null(lineage_end_of(lineage, 1, 1));
}

static void an_epoch_before_the_namespace_has_no_header_of_it(void **state)
{
    (void)state;
    assert_int_equal(prove(0, 1, 1), ERR_EPOCH);
    assert_int_equal(take(block(0, 1, 1)), ERR_EPOCH);
    assert_int_equal(handovers_add_of_stream(lineage, handover(0, 1)), ERR_EPOCH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_epoch_before_the_namespace_has_no_header_of_it, begin),
        cmocka_unit_test_setup(a_whole_group_has_each_namespace_once, begin),
        cmocka_unit_test_setup(a_group_is_taken_whole_or_not_at_all_and_written_again, begin),
        cmocka_unit_test_setup(another_namespaces_handover_fixes_the_change_and_bounds_no_index,
                               begin),
        cmocka_unit_test_setup(a_stream_is_its_own_chain_without_gaps, begin),
        cmocka_unit_test_setup(an_item_has_its_chain_id_and_its_own_batches, begin),
        cmocka_unit_test_setup(a_stream_brings_the_readers_own_handovers, begin),
        cmocka_unit_test_setup(a_proof_is_of_the_readers_namespace, begin),
        cmocka_unit_test_setup(retired_keys_cannot_supply_the_end_of_a_chain, begin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
