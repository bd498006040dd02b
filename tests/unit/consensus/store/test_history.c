/* Goal: a pre-block comes out as the message that protobuf reads, with nothing unverified in it; forgetting takes
 * what it should and no more. Method: a real storage thread with a small made-up history, decoded by generated
 * code. */
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/format/codec.h"
#include "consensus/core/checkpoint.h"
#include "consensus/core/records.h"
#include "consensus/store/meta_internal.h"
#include "exporter.pb-c.h"
#include "tests/unit/consensus/store/storage_sample.h"

/* ---- exports --------------------------------------------------------------------------------- */

static void check_certificate(const Exporter__Certificate *found,
                              const struct certificate *expected)
{
    const struct header *header = &expected->header;

    assert_non_null(found);
    assert_int_equal(found->header->author, header->author);
    assert_int_equal(found->header->round, header->round);
    assert_int_equal(found->header->epoch, header->epoch);
    assert_int_equal(found->header->created_at, header->created_at);
    assert_int_equal(found->header->n_payload_info, header->payload_count);
    for (uint32_t i = 0; i < header->payload_count; i++) {
        assert_memory_equal(found->header->payload_info[i]->digest.data,
                            header->payload[i].digest.bytes, 32);
        assert_int_equal(found->header->payload_info[i]->created_at, header->payload[i].id.number);
    }
    assert_int_equal(found->header->n_parents, header->parents_count);
    assert_int_equal(found->signers.len, expected->quorum.count);
    assert_memory_equal(found->signers.data, expected->quorum.signers, expected->quorum.count);
    assert_int_equal(found->signature.len, 64 * expected->quorum.count);
    assert_memory_equal(found->signature.data, expected->quorum.signatures, found->signature.len);
}

static void check_payload(const Exporter__Payload *found,
                          const struct batch_log_item *items,
                          uint32_t count)
{
    assert_int_equal(found->n_batches, count);
    for (uint32_t i = 0; i < count; i++) {
        /* Encoded again it is the canonical batch, byte for byte. */
        const size_t len = exporter__batch__get_packed_size(found->batches[i]);
        assert_int_equal(len, items[i].record.bytes);
        uint8_t *packed = malloc(len);
        assert_non_null(packed);
        (void)exporter__batch__pack(found->batches[i], packed);
        assert_memory_equal(packed, items[i].buffer->data + BUFFER_BATCH, len);
        free(packed);
    }
}

/* Large batches must be pieces of their own, and small ones must not. */
static Exporter__SubDag *unpack(const struct rope *rope, uint64_t index)
{
    struct writer whole = writer_make(malloc(rope->len), rope->len);
    size_t large = 0;

    for (uint32_t i = 0; i < HISTORY_BATCHES; i++)
        large += fixture_batch_bytes(index * 10 + i) == BATCH_BYTES;
    assert_int_equal(rope->count, 2 * large + 1);
    for (const struct rope_piece *piece = rope->pieces; piece < rope->pieces + rope->count; piece++)
        writer_copy(&whole, piece->buffer->data + piece->begin, piece->len);
    Exporter__SubDag *subdag = exporter__sub_dag__unpack(NULL, whole.len, whole.data);
    free(whole.data);
    return subdag;
}

static void check_subdag(const struct fixture *fixture,
                         const struct rope *rope,
                         uint64_t index,
                         bool certified)
{
    struct sample *sample = sample_make(fixture->world, index);
    struct batch_log_item items[HISTORY_BATCHES];
    uint8_t header[PREBLOCK_HEADER_BYTES];
    uint8_t quorum[QUORUM_BYTES_MAX];
    struct writer writer = writer_make(header, sizeof header);
    struct writer quorum_writer = writer_make(quorum, sizeof quorum);
    Exporter__SubDag *subdag = unpack(rope, index);

    assert_non_null(subdag);
    assert_int_equal(subdag->id, index);
    check_certificate(subdag->leader, &sample->certificates[HISTORY_VERTICES - 1]);
    assert_int_equal(subdag->n_certificates, HISTORY_VERTICES);
    assert_int_equal(subdag->n_payloads, HISTORY_VERTICES);
    uint32_t batch = 0;
    for (uint32_t i = 0; i < HISTORY_BATCHES; i++)
        items[i] = world_batch(index * 10 + i, fixture_batch_bytes(index * 10 + i));
    for (uint32_t i = 0; i < HISTORY_VERTICES; i++) {
        check_certificate(subdag->certificates[i], &sample->certificates[i]);
        check_payload(subdag->payloads[i], &items[batch], sample_batches[i]);
        batch += sample_batches[i];
    }
    preblock_encode(&writer, &sample->header);
    assert_int_equal(subdag->preblock_header.len, writer.len);
    assert_memory_equal(subdag->preblock_header.data, header, writer.len);
    quorum_encode(&quorum_writer, &sample->quorum);
    assert_int_equal(subdag->preblock_certificate.len, certified ? quorum_writer.len : 0);
    if (certified)
        assert_memory_equal(subdag->preblock_certificate.data, quorum, quorum_writer.len);
    exporter__sub_dag__free_unpacked(subdag, NULL);
    for (uint32_t i = 0; i < HISTORY_BATCHES; i++)
        buffer_unref(items[i].buffer);
    free(sample);
}

static enum status export_of(struct fixture *fixture,
                             uint64_t index,
                             bool certified,
                             bool expect_certificate)
{
    assert_true(storage_submit_export(fixture->client, index, certified, NULL));
    struct storage_request *request = fixture_take(fixture->client);
    const enum status status = request->status;

    assert_false(request->lacks_batch);
    if (status == OK) {
        assert_int_equal(request->certified, expect_certificate);
        check_subdag(fixture, request->subdag, index, expect_certificate);
    } else {
        assert_null(request->subdag);
    }
    storage_request_free(request);
    return status;
}

/* The export fails for this batch of the pre-block, and says so. */
static void check_lacks(struct fixture *fixture, uint64_t index, uint32_t batch)
{
    struct sample *sample = sample_make(fixture->world, index);

    assert_true(storage_submit_export(fixture->client, index, false, NULL));
    struct storage_request *request = fixture_take(fixture->client);
    assert_int_equal(request->status, ERR_MISSING);
    assert_true(request->lacks_batch);
    assert_true(digest_equal(&request->record.digest, &sample->batches[batch].digest));
    storage_request_free(request);
    free(sample);
}

static uint64_t cache_hits(struct fixture *fixture)
{
    struct storage_stats stats;

    storage_get_stats(fixture->storage, &stats);
    return stats.export_cache_hits;
}

static void a_preblock_is_exported_as_protobuf_reads_it(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();

    assert_int_equal(export_of(&fixture, 1, false, false), ERR_NOT_FOUND);
    for (uint64_t i = 1; i <= 12; i++)
        sample_write(&fixture, i, true);
    for (int pass = 0; pass < 2; pass++) { /* from the ring, and from the disk */
        for (uint64_t i = 1; i <= 12; i++)
            assert_int_equal(export_of(&fixture, i, false, false), OK);
        assert_int_equal(export_of(&fixture, 13, false, false), ERR_NOT_FOUND);
        fixture_restart(&fixture);
    }
    fixture_close(&fixture);
}

static void subscribers_share_one_assembly_and_certificates_come_when_known(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();

    sample_write(&fixture, 1, true);
    assert_int_equal(export_of(&fixture, 1, false, false), OK);
    assert_int_equal(export_of(&fixture, 1, false, false), OK);
    assert_int_equal(cache_hits(&fixture), 1);
    assert_int_equal(export_of(&fixture, 1, true, false), OK); /* not certified yet: bare */
    sample_certify(&fixture, 1);
    assert_int_equal(export_of(&fixture, 1, true, true), OK);
    assert_int_equal(cache_hits(&fixture), 1);
    assert_int_equal(export_of(&fixture, 1, true, true), OK);
    assert_int_equal(cache_hits(&fixture), 2);
    assert_int_equal(export_of(&fixture, 1, false, false),
                     OK); /* who does not ask still gets the bare one */
    assert_int_equal(cache_hits(&fixture), 3);
    fixture_close(&fixture);
}

static void nothing_unverified_is_exported(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    struct sample *sample = sample_make(fixture.world, 2);
    struct store_batch *batch = store_batch_new();

    sample_write(&fixture, 1, false); /* not checked when it came, but good */
    assert_int_equal(export_of(&fixture, 1, false, false), OK);
    sample_write(&fixture, 2, true);
    sample->certificates[3].quorum.signatures[1].bytes[5] ^= 1;
    sample_put_certificate(batch, &sample->certificates[3], false);
    fixture_commit(&fixture, batch);
    assert_int_equal(export_of(&fixture, 2, false, false), ERR_SIGNATURE);
    free(sample);
    fixture_close(&fixture);
}

static void what_is_missing_or_wrong_is_not_exported(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    uint8_t key[CORE_KEY_BYTES_MAX];

    sample_write(&fixture, 1, true);
    sample_write(&fixture, 2, true);
    sample_write(&fixture, 3, true);
    struct store_batch *batch = store_batch_new();
    store_batch_delete(batch, TABLE_CERTIFICATES, (struct bytes){key, key_of_slot(key, 1, 3)});
    /* Another certificate in the place of this one. */
    struct sample *other = sample_make(fixture.world, 2);
    other->certificates[1].header.created_at++;
    sample_put_certificate(batch, &other->certificates[1], true);
    fixture_commit(&fixture, batch);
    assert_int_equal(export_of(&fixture, 1, false, false), ERR_MISSING);
    assert_int_equal(export_of(&fixture, 2, false, false), ERR_CORRUPT);
    assert_int_equal(export_of(&fixture, 3, false, false), OK);
    free(other);
    fixture_stop(&fixture);
    /* A rotten batch: seen and named, until somebody stores it again. */
    world_flip(world_path(fixture.world, "batches/00000001.log"),
               4096 + 5 * 20480 + 2 * 12288 + 300);
    fixture_start(&fixture, STORE_EXISTING);
    check_lacks(&fixture, 3, 1);
    check_lacks(&fixture, 3, 1);
    fixture_append(&fixture, 31);
    assert_int_equal(export_of(&fixture, 3, false, false), OK);
    fixture_close(&fixture);
}

/* ---- forgetting ------------------------------------------------------------------------------ */

static uint64_t retain(struct fixture *fixture, uint64_t index)
{
    assert_true(storage_submit_retain(fixture->client, index));
    struct storage_request *request = fixture_take(fixture->client);
    assert_int_equal(request->status, OK);
    const uint64_t oldest = request->index;
    storage_request_free(request);
    return oldest;
}

static void check_kept(struct fixture *fixture, uint64_t index, bool kept)
{
    struct sample *sample = sample_make(fixture->world, index);
    uint8_t key[CORE_KEY_BYTES_MAX];

    assert_int_equal(fixture_has_row(fixture, TABLE_PREBLOCKS, fixture_key(key, index)), kept);
    assert_int_equal(fixture_has_row(fixture, TABLE_ATTESTATIONS, fixture_key(key, index)), kept);
    assert_int_equal(export_of(fixture, index, false, false), kept ? OK : ERR_NOT_FOUND);
    free(sample);
}

/* Segments go in the background, one after the other: until there are fewer than this. */
static void wait_for_segments(struct fixture *fixture, uint64_t below)
{
    const struct timespec pause = {.tv_nsec = 1000000};
    struct storage_stats stats;

    for (int waited_ms = 0; waited_ms < 30000; waited_ms++) {
        storage_get_stats(fixture->storage, &stats);
        if (stats.log.segments < below) return;
        (void)nanosleep(&pause, NULL);
    }
    fail_msg("%u segments are left, not below %u", (unsigned)stats.log.segments, (unsigned)below);
}

/* A row of TABLE_CHECKPOINTS; `signers` 0: only signed here. */
static void put_checkpoint(struct fixture *fixture, round_t round, uint32_t signers)
{
    static struct checkpoint_proof proof;
    struct store_batch *batch = store_batch_new();
    uint8_t memory[CHECKPOINT_ROW_BYTES_MAX];
    uint8_t key[CORE_KEY_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    proof = (struct checkpoint_proof){.checkpoint.round = round, .quorum.count = signers};
    for (uint32_t i = 0; i < signers; i++)
        proof.quorum.signers[i] = (uint8_t)i;
    checkpoint_row_write(&writer, &proof);
    store_batch_put(batch, TABLE_CHECKPOINTS, fixture_key(key, CHECKPOINT_INTERVAL),
                    writer_view(&writer));
    fixture_commit(fixture, batch);
}

static void put_number(struct fixture *fixture, struct bytes name, uint64_t number)
{
    struct store_batch *batch = store_batch_new();
    uint8_t memory[8];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u64(&writer, number);
    store_batch_put(batch, TABLE_META, name, writer_view(&writer));
    fixture_commit(fixture, batch);
}

/* A restart reads certificates from this round on. */
static void put_owed(struct fixture *fixture, round_t round)
{
    put_number(fixture, META_OWED, round);
}

/* What came after the oldest final checkpoint is needed by who starts from it; headers and certificates from the round
 * that is owed on prove what is. */
static void nothing_that_is_needed_is_forgotten(struct fixture *fixture)
{
    assert_int_equal(retain(fixture, 150), 1);
    put_checkpoint(fixture, 200, 0);
    assert_int_equal(retain(fixture, 150), 1);
    put_checkpoint(fixture, 200, 3);
    assert_int_equal(retain(fixture, 150), 1);
    put_owed(fixture, 160);
    assert_int_equal(retain(fixture, 150), 80);
    put_owed(fixture, 700);
    assert_int_equal(retain(fixture, 150), 100);
    check_kept(fixture, 99, false);
    check_kept(fixture, 100, true);
    put_checkpoint(fixture, 700, 3);
}

static void forgetting_takes_what_only_old_preblocks_need(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    uint8_t key[CORE_KEY_BYTES_MAX];
    struct storage_stats stats;

    for (uint64_t i = 1; i <= 300; i++)
        sample_write(&fixture, i, true);
    storage_get_stats(fixture.storage, &stats);
    const uint64_t segments = stats.log.segments;
    assert_int_equal(retain(&fixture, 0), 1);
    assert_int_equal(retain(&fixture, 1), 1);
    nothing_that_is_needed_is_forgotten(&fixture);
    assert_int_equal(retain(&fixture, 2), 100); /* never back */
    assert_int_equal(retain(&fixture, 150), 150);
    check_kept(&fixture, 1, false);
    check_kept(&fixture, 149, false);
    check_kept(&fixture, 150, true);
    check_kept(&fixture, 300, true);
    /* Certificates: down to gc_depth below the oldest pre-block's leader round, 300. */
    assert_false(fixture_has_row(&fixture, TABLE_CERTIFICATES,
                                 (struct bytes){key, key_of_slot(key, 249, 3)}));
    assert_true(fixture_has_row(&fixture, TABLE_CERTIFICATES,
                                (struct bytes){key, key_of_slot(key, 251, 0)}));
    /* Not so near to the newest, round 600, that consensus could still need it: 4 gc_depth. */
    assert_int_equal(retain(&fixture, 1000), 200);
    check_kept(&fixture, 199, false);
    check_kept(&fixture, 200, true);
    assert_int_equal(retain(&fixture, 100), 200); /* never back */
    storage_get_stats(fixture.storage, &stats);
    assert_int_equal(stats.chains[0].oldest, 200);
    assert_int_equal(stats.chains[0].newest, 300);
    /* Batches of pre-blocks below 100 (their segments were last used 4 gc_depth before round 400)
     * are gone. */
    wait_for_segments(&fixture, segments - segments / 4);
    storage_get_stats(fixture.storage, &stats);
    assert_true(stats.log.segments > segments / 2);
    for (int pass = 0; pass < 2; pass++) {
        for (uint64_t i = 200; i <= 300; i++)
            assert_int_equal(export_of(&fixture, i, false, false), OK);
        fixture_restart(&fixture);
    }
    storage_get_stats(fixture.storage, &stats);
    assert_int_equal(stats.chains[0].oldest, 200);
    assert_int_equal(stats.chains[0].newest, 300);
    fixture_close(&fixture);
}

/* The node has ordered up to this round, and consensus needs nothing of earlier ones. */
static void reach_round(struct fixture *fixture, round_t round)
{
    put_checkpoint(fixture, round, 3);
    put_owed(fixture, round);
    put_number(fixture, META_CUT, round);
    put_number(fixture, META_ORDERING, round);
}

static uint32_t stored_schema(struct fixture *fixture)
{
    struct store *store = storage_store(fixture->storage);
    char error[STORE_ERROR_BYTES];

    assert_int_equal(store_identity_read(store, error), OK);
    return store->identity.schema;
}

/* As after starts from checkpoints at pre-blocks 199 and 300. */
static void a_store_keeps_and_prunes_preblocks_on_both_sides_of_a_hole(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    const uint64_t indexes[] = {1, 2, 3, 200, 201};
    struct storage_stats stats;

    for (size_t i = 0; i < 5; i++)
        sample_write(&fixture, indexes[i], true);
    put_number(&fixture, META_PREBLOCK, 300);
    reach_round(&fixture, 1000);
    fixture_restart(&fixture);
    const struct stored_holes *holes = storage_holes(fixture.storage);
    assert_int_equal(holes->count, 2);
    assert_int_equal(stored_schema(&fixture), 7);
    assert_int_equal(stored_holes_skip(holes, 4), 200);
    assert_int_equal(stored_holes_skip(holes, 202), 301);
    assert_int_equal(retain(&fixture, 3), 3);
    check_kept(&fixture, 3, true);
    fixture_restart(&fixture); /* empties the cache of exports */
    assert_int_equal(retain(&fixture, 100), 200);
    check_kept(&fixture, 3, false);
    check_kept(&fixture, 200, true);
    storage_get_stats(fixture.storage, &stats);
    assert_int_equal(stats.chains[0].count, 2);
    assert_in_range(stats.chains[0].meta_bytes, 2 * HISTORY_VERTICES * 400,
                    2 * HISTORY_VERTICES * 1000);
    (void)retain(&fixture, 301);
    fixture_restart(&fixture);
    assert_int_equal(stored_schema(&fixture), 6);
    fixture_close(&fixture);
}

static struct text_file read_golden(const char *path)
{
    struct text_file golden;
    struct error_line error;

    assert_int_equal(text_file_read(&golden, path, 4096, false, &error), OK);
    return golden;
}

static void the_identity_of_a_store_with_a_hole_keeps_its_bytes(void **state)
{
    (void)state;
    struct text_file golden = read_golden(GOLDEN "/identity_v7.bin");
    struct store_identity identity;
    uint8_t row[STORE_IDENTITY_BYTES];
    struct writer writer = writer_make(row, sizeof row);

    assert_int_equal(
        store_identity_decode(&identity, (struct bytes){(const uint8_t *)golden.text, golden.len}),
        OK);
    assert_int_equal(identity.schema, STORE_SCHEMA_HOLES);
    assert_int_equal(identity.committee.bytes[31], 0x11);
    assert_int_equal(identity.self, 2);
    assert_int_equal(identity.key.bytes[0], 0x22);
    assert_true(identity.rejoined && !identity.unsynced);
    assert_string_equal(identity.boot_id, "01234567-89ab-cdef-0123-456789abcdef");
    store_identity_encode(&writer, &identity);
    assert_int_equal(writer.len, golden.len);
    assert_memory_equal(row, golden.text, golden.len);
    text_file_free(&golden);
}

static bool has_certificate(struct fixture *fixture, round_t round, authority_t author)
{
    uint8_t key[CORE_KEY_BYTES_MAX];

    return fixture_has_row(fixture, TABLE_CERTIFICATES,
                           (struct bytes){key, key_of_slot(key, round, author)});
}

static void sweep(struct fixture *fixture, uint64_t rounds)
{
    assert_true(storage_submit_sweep(fixture->client, rounds, false));
    assert_int_equal(fixture_take_status(fixture->client), OK);
}

/* Where the answer to a peer that asks for all rounds begins. */
static round_t first_served_round(struct fixture *fixture)
{
    struct storage_request *scan = storage_request_new(STORAGE_SCAN_ROWS);
    uint8_t key[CORE_KEY_BYTES_MAX];
    authority_t author;
    round_t round;

    scan->table = TABLE_CERTIFICATES;
    scan->rows_max = 1;
    scan->bytes_max = 4096;
    assert_true(storage_request_add_key(scan, (struct bytes){key, key_of_slot(key, 1, 0)}));
    assert_int_equal(fixture_ask(fixture, scan)->rows_count, 1);
    assert_int_equal(slot_of_key(&round, &author, scan->rows[0].key), OK);
    storage_request_free(scan);
    return round;
}

/* Pre-block i lists round 2 i - 1 and one vertex of round 2 i. The first sweep ends within pre-block 450. */
static void empty_rounds_leave_no_certificates(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    struct store_batch *batch = store_batch_new();
    const uint64_t indexes[] = {1, 128, 129, 450, 700};
    uint8_t key[CORE_KEY_BYTES_MAX];

    for (round_t round = 1; round <= 2000; round++)
        for (authority_t author = 0; author < WORLD_MEMBERS; author++)
            store_batch_put(batch, TABLE_CERTIFICATES,
                            (struct bytes){key, key_of_slot(key, round, author)}, META_KEY("row"));
    fixture_commit(&fixture, batch);
    for (size_t i = 0; i < 5; i++)
        sample_write(&fixture, indexes[i], true);
    sweep(&fixture, 1); /* without a final checkpoint */
    assert_true(has_certificate(&fixture, 3, 0));
    reach_round(&fixture, 2000);
    sweep(&fixture, 2000 - 900);
    assert_int_equal(first_served_round(&fixture), 900);
    fixture_restart(&fixture);
    put_owed(&fixture, 1500);
    sweep(&fixture, 1);
    assert_int_equal(first_served_round(&fixture), 1500 - GC_DEPTH);

    uint32_t left = 0;
    for (round_t round = 1; round <= 2000; round++)
        for (authority_t author = 0; author < WORLD_MEMBERS; author++)
            left += has_certificate(&fixture, round, author);
    assert_int_equal(left, 5 * HISTORY_VERTICES + (2001 - 1500 + GC_DEPTH) * WORLD_MEMBERS);
    for (size_t i = 0; i < 5; i++)
        assert_int_equal(export_of(&fixture, indexes[i], false, false), OK);
    fixture_close(&fixture);
}

/* The golden file has the key, and then the value. */
static void assert_row(struct fixture *fixture, struct bytes key, const char *path)
{
    struct text_file golden = read_golden(path);
    uint8_t *row;
    size_t len;

    assert_int_equal(store_get(storage_store(fixture->storage), &row, &len, TABLE_META, key), OK);
    assert_int_equal(key.len + len, golden.len);
    assert_memory_equal(key.data, golden.text, key.len);
    assert_memory_equal(row, golden.text + key.len, len);
    text_file_free(&golden);
    free(row);
}

/* No pre-block executes these batches. A segment holds 12. */
static void a_restart_does_not_postpone_freeing(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    struct batch_log_item named = world_batch(26, fixture_batch_bytes(26));
    struct storage_stats stats;

    storage_note_round(fixture.storage, 10);
    for (uint64_t i = 0; i < 60; i++)
        fixture_append(&fixture, i);
    storage_note_round(fixture.storage, 990);
    assert_true(storage_submit_find(fixture.client, &named.record.digest, NULL));
    assert_int_equal(fixture_take_status(fixture.client), OK);
    reach_round(&fixture, 1000);
    fixture_restart(&fixture);
    storage_get_stats(fixture.storage, &stats);
    const uint64_t segments = stats.log.segments;
    sweep(&fixture, 1);
    wait_for_segments(&fixture, segments - 1);

    /* The lookup before the restart may have led to a vote, so that segment stays. */
    fixture_restart(&fixture);
    storage_get_stats(fixture.storage, &stats);
    assert_int_equal(stats.log.segments, segments - 2);
    assert_row(&fixture, META_KEY("segment\0\0\0\3"), GOLDEN "/segment_row_v1.bin");
    assert_true(storage_submit_read(fixture.client, &named.record.digest, NULL));
    assert_int_equal(fixture_take_status(fixture.client), OK);
    buffer_unref(named.buffer);
    fixture_close(&fixture);
}

/* As at a start that finds an own batch which is still to be ordered. It is in the second segment. */
static void a_renewed_batch_keeps_its_segment(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    struct batch_log_item open = world_batch(15, fixture_batch_bytes(15));
    struct storage_stats stats;

    storage_note_round(fixture.storage, 10);
    for (uint64_t i = 0; i < 60; i++)
        fixture_append(&fixture, i);
    reach_round(&fixture, 1000);
    fixture_restart(&fixture);
    storage_get_stats(fixture.storage, &stats);
    storage_renew_batch(fixture.storage, &open.record.digest);
    sweep(&fixture, 1);
    wait_for_segments(&fixture, stats.log.segments);
    fixture_append(&fixture, 60); /* each turn of that thread deletes a segment, if it may */
    fixture_append(&fixture, 61);
    assert_true(storage_submit_find(fixture.client, &open.record.digest, NULL));
    assert_int_equal(fixture_take_status(fixture.client), OK);
    buffer_unref(open.buffer);
    fixture_close(&fixture);
}

static bool has_deleted_segment_open(void)
{
    bool has = false;
    glob_t found;

    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char path[PATH_MAX] = "";

        has |= readlink(found.gl_pathv[i], path, sizeof path - 1) > 0 &&
               strstr(path, "/batches/") != NULL && strstr(path, "(deleted)") != NULL;
    }
    globfree(&found);
    return has;
}

/* After the restart, the batch comes from its file. */
static void a_segment_that_was_read_frees_its_space(void **state)
{
    (void)state;
    struct fixture fixture = fixture_open();
    struct batch_log_item read = world_batch(0, fixture_batch_bytes(0));
    struct storage_stats stats;

    for (uint64_t i = 0; i < 60; i++)
        fixture_append(&fixture, i);
    reach_round(&fixture, 1000);
    fixture_restart(&fixture);
    assert_true(storage_submit_read(fixture.client, &read.record.digest, NULL));
    assert_int_equal(fixture_take_status(fixture.client), OK);
    storage_get_stats(fixture.storage, &stats);
    sweep(&fixture, 1);
    wait_for_segments(&fixture, stats.log.segments);
    for (int waited_ms = 0; has_deleted_segment_open(); waited_ms++) {
        assert_true(waited_ms < 30000);
        (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    }
    buffer_unref(read.buffer);
    fixture_close(&fixture);
}

static void a_clean_stop_without_syncs_survives_a_reboot(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct storage_options options = fixture_options(world, STORE_INIT);
    struct fixture fixture = {.world = world};

    options.store.sync = SYNC_PROCESS;
    options.store.boot_id = "11111111-1111-1111-1111-111111111111";
    assert_int_equal(storage_open(&fixture.storage, world->error, &options), OK);
    assert_int_equal(storage_client_open(&fixture.client, fixture.storage, IN_FLIGHT), OK);
    for (uint64_t i = 1; i <= 5; i++)
        sample_write(&fixture, i, true);
    fixture_restart(&fixture); /* another boot id: this machine's */
    for (uint64_t i = 1; i <= 5; i++)
        assert_int_equal(export_of(&fixture, i, false, false), OK);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_preblock_is_exported_as_protobuf_reads_it),
        cmocka_unit_test(subscribers_share_one_assembly_and_certificates_come_when_known),
        cmocka_unit_test(nothing_unverified_is_exported),
        cmocka_unit_test(what_is_missing_or_wrong_is_not_exported),
        cmocka_unit_test(forgetting_takes_what_only_old_preblocks_need),
        cmocka_unit_test(a_store_keeps_and_prunes_preblocks_on_both_sides_of_a_hole),
        cmocka_unit_test(the_identity_of_a_store_with_a_hole_keeps_its_bytes),
        cmocka_unit_test(empty_rounds_leave_no_certificates),
        cmocka_unit_test(a_restart_does_not_postpone_freeing),
        cmocka_unit_test(a_renewed_batch_keeps_its_segment),
        cmocka_unit_test(a_segment_that_was_read_frees_its_space),
        cmocka_unit_test(a_clean_stop_without_syncs_survives_a_reboot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
