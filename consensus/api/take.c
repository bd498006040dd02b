/* The encodings of Transaction, TransactionBatch and of a canonical batch agree, so a received
 * message is copied as it is behind the open batch and validated there. Only what is not canonical,
 * or does not fit one batch, is taken apart. */
#include <grpc/byte_buffer_reader.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"
#include "consensus/api/submit.h"
#include "proto/proto.h"

/* Field numbers of dsn.proto. */
enum {
    TRANSACTIONS = 1, /* of Transaction, TransactionBatch and both requests alike */
    REQUEST_LEVEL = 2,
    REQUEST_ID = 3,
    REQUEST_IS_NEW = 4,
};

static uint32_t transactions_max(const struct submit *submit)
{
    return submit->kind == SUBMIT_BATCHES ? UINT32_MAX : 1;
}

static bool refuse(struct refusal *refusal, const char *text)
{
    *refusal = (struct refusal){.code = GRPC_STATUS_INVALID_ARGUMENT};
    (void)snprintf(refusal->text, sizeof refusal->text, "%s", text);
    return false;
}

/* Checks one transaction's size. */
static bool transaction_is_good(struct refusal *refusal, struct bytes transaction)
{
    if (transaction.len == 0) return refuse(refusal, "a transaction is empty");
    if (transaction.len <= TRANSACTION_BYTES_MAX) return true;
    char text[TEXT_BYTES];
    (void)snprintf(text, sizeof text, "a transaction of %zu bytes is over the limit of %u bytes",
                   transaction.len, TRANSACTION_BYTES_MAX);
    return refuse(refusal, text);
}

/* The fields of a request besides its transactions. */
static bool read_option(struct submit *submit,
                        struct refusal *refusal,
                        const struct pb_field *field)
{
    if (field->number == REQUEST_LEVEL && field->kind == PB_VARINT && submit_has_receipts(submit)) {
        if (field->value > API_LEVEL_COMMITTED + 1) return refuse(refusal, "unknown level");
        if (field->value > 0) submit->level = (enum api_level)(field->value - 1);
    }
    if (field->number == REQUEST_IS_NEW && field->kind == PB_VARINT)
        submit->is_new = field->value != 0;
    if (field->number == REQUEST_ID && field->kind == PB_BYTES && submit_has_receipts(submit) &&
        field->bytes.len > 0) {
        if (field->bytes.len != SUBMIT_ID_BYTES) return refuse(refusal, "id: expected 16 bytes");
        crypto_hash(&submit->id, &field->bytes, 1);
        submit->has_id = true;
    }
    return true;
}

/* Rewrites a message in any valid encoding as a canonical batch into `writer`, which has room for
 * as many bytes as the message has: canonical is the shortest. */
static bool make_canonical(struct writer *writer,
                           struct refusal *refusal,
                           struct bytes message,
                           struct submit *submit)
{
    bool many = submit->kind == SUBMIT_BATCHES || submit->kind == SUBMIT_MANY;
    uint32_t count = 0;
    struct bytes single = {NULL, 0};
    struct reader reader = reader_make(message.data, message.len);
    struct pb_field field;
    while (pb_next(&field, &reader)) {
        if (!read_option(submit, refusal, &field)) return false;
        if (field.number != TRANSACTIONS || field.kind != PB_BYTES) continue;
        single = field.bytes; /* of several, the last one holds: the rule of protobuf */
        if (!many) continue;
        if (!transaction_is_good(refusal, field.bytes)) return false;
        batch_append(writer, field.bytes.data, field.bytes.len);
        count++;
    }
    if (!reader_done(&reader)) return refuse(refusal, "the message is malformed");
    if (recover_knows_id(submit)) return refuse(refusal, "the id was used before; call Recover");
    if (!many) {
        if (!transaction_is_good(refusal, single)) return false;
        batch_append(writer, single.data, single.len);
    }
    if (writer->len == 0) return refuse(refusal, "the message holds no transaction");
    CHECK(!writer->failed);
    /* So they fit one batch, and the call waits for one ticket. */
    if (submit->kind == SUBMIT_MANY &&
        (count > SUBMIT_MANY_MAX || writer->len > (size_t)TRANSACTION_BYTES_MAX))
        return refuse(refusal, "expected at most 256 transactions, of 256 KiB together");
    return true;
}

/* What the receipts name. */
static void note_hashes(struct submit *submit, struct bytes canonical)
{
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;
    struct digest hashes[SUBMIT_MANY_MAX];
    size_t count = 0;

    while (count < SUBMIT_MANY_MAX && batch_next_entry(&transaction, &reader))
        crypto_hash_one(&hashes[count++], transaction.data, transaction.len);
    CHECK(count > 0 && reader_done(&reader) && submit->hashes == NULL);
    submit->hashes = malloc(count * sizeof hashes[0]);
    CHECK(submit->hashes != NULL);
    memcpy(submit->hashes, hashes, count * sizeof hashes[0]);
}

static void take_chunk(struct submit *submit, const uint8_t *data, size_t len)
{
    struct api *api = submit->call->api;
    struct intake_place place;
    memcpy(intake_reserve(call_intake(submit->call), len), data, len);
    /* Canonical: we wrote it, or walked over it. */
    CHECK(intake_commit(call_intake(submit->call), &place, api->now_us, len, UINT32_MAX) == OK);
    submit_wait_for(submit, &place);
}

/* Takes in canonical entries that need not fit one batch: cut where the next one would not fit. */
static void take_canonical(struct submit *submit, struct bytes canonical)
{
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;
    const uint8_t *begin = canonical.data;
    const uint8_t *end = begin;
    const size_t bytes_max = intake_entries_bytes_max(call_intake(submit->call));

    if (submit_has_receipts(submit)) note_hashes(submit, canonical);
    if (recover_join(submit)) return;
    while (batch_next_entry(&transaction, &reader)) {
        if ((size_t)(reader.next - begin) > bytes_max) {
            take_chunk(submit, begin, (size_t)(end - begin));
            begin = end;
        }
        end = reader.next;
    }
    CHECK(reader_done(&reader));
    take_chunk(submit, begin, (size_t)(end - begin));
}

static bool wants_envelopes(const struct api *api)
{
    return api->door != NULL && api_door_wants_envelopes(api->door);
}

/* True for an envelope of this network where none are opened: it would be ordered as it is. */
static bool is_stray_envelope(const struct call *call, struct bytes transaction)
{
    const struct digest *network = call_chain_id(call);

    return transaction.len > ENVELOPE_OVERHEAD_BYTES_MIN &&
           transaction.data[0] == ENVELOPE_VERSION &&
           memcmp(transaction.data + 1, network->bytes, sizeof network->bytes) == 0;
}

/* The transactions of SUBMIT_MANY are of different senders. Of a stream's message, the first stands for all. */
static bool has_stray_envelope(const struct submit *submit, struct bytes canonical)
{
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;

    while (batch_next_entry(&transaction, &reader)) {
        if (is_stray_envelope(submit->call, transaction)) return true;
        if (submit->kind != SUBMIT_MANY) break;
    }
    return false;
}

/* A wallet call of a tz1 account contains its key. */
static bool has_call_of(struct bytes canonical, const struct public_key *key)
{
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;

    while (batch_next_entry(&transaction, &reader))
        if (memmem(transaction.data, transaction.len, key, sizeof *key) != NULL) return true;
    return false;
}

/* Takes in canonical entries, or, from envelopes, what is in them. */
static bool take_checked(struct submit *submit, struct refusal *refusal, struct bytes canonical)
{
    const struct api_options *options = &submit->call->api->options;

    if (options->censors && has_call_of(canonical, &options->censored))
        return refuse(refusal, "censored");
    if (!wants_envelopes(submit->call->api)) {
        if (has_stray_envelope(submit, canonical))
            return refuse(refusal,
                          "a signed envelope, but this node keeps no list of submitters: send "
                          "the transaction as it is");
        if (!lists_admit(submit, refusal, canonical)) return false;
        take_canonical(submit, canonical);
        return true;
    }
    uint8_t *memory = malloc(canonical.len);
    CHECK(memory != NULL);
    struct writer payloads = writer_make(memory, canonical.len);
    bool good = guard_peel(&payloads, submit, refusal, canonical) &&
                lists_admit(submit, refusal, writer_view(&payloads));
    if (good) take_canonical(submit, writer_view(&payloads));
    free(memory);
    return good;
}

/* The way for everything that is not one canonical run within one batch. */
static bool take_slowly(struct submit *submit, struct refusal *refusal, grpc_byte_buffer *message)
{
    grpc_byte_buffer_reader reader;
    if (!grpc_byte_buffer_reader_init(&reader, message)) {
        return refuse(refusal, "the message cannot be read");
    }
    grpc_slice slice = grpc_byte_buffer_reader_readall(&reader);
    grpc_byte_buffer_reader_destroy(&reader);
    struct bytes bytes = {GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice)};
    uint8_t *memory = malloc(bytes.len + 1);
    CHECK(memory != NULL);
    struct writer writer = writer_make(memory, bytes.len);
    bool good = make_canonical(&writer, refusal, bytes, submit);
    if (good) good = take_checked(submit, refusal, writer_view(&writer));
    free(memory);
    grpc_slice_unref(slice);
    return good;
}

static bool take_message(struct submit *submit, struct refusal *refusal, grpc_byte_buffer *message)
{
    struct api *api = submit->call->api;
    size_t len = grpc_byte_buffer_length(message);
    bool slowly = submit_has_receipts(submit) || wants_envelopes(api) || api->options.censors;
    uint8_t *room = slowly ? NULL : intake_reserve(call_intake(submit->call), len);
    if (room == NULL) return take_slowly(submit, refusal, message);

    grpc_byte_buffer_reader reader;
    if (!grpc_byte_buffer_reader_init(&reader, message)) {
        return refuse(refusal, "the message cannot be read");
    }
    grpc_slice *slice;
    size_t filled = 0;
    while (grpc_byte_buffer_reader_peek(&reader, &slice)) {
        size_t part = GRPC_SLICE_LENGTH(*slice);
        CHECK(part <= len - filled);
        memcpy(room + filled, GRPC_SLICE_START_PTR(*slice), part);
        filled += part;
    }
    grpc_byte_buffer_reader_destroy(&reader);
    CHECK(filled == len);
    if (has_stray_envelope(submit, (struct bytes){room, len}) ||
        !lists_admit(submit, refusal, (struct bytes){room, len}))
        return take_slowly(submit, refusal, message);
    struct intake_place place;
    enum status status = intake_commit(call_intake(submit->call), &place, api->now_us, len,
                                       transactions_max(submit));
    if (status != OK) return take_slowly(submit, refusal, message);
    submit_wait_for(submit, &place);
    return true;
}

/* A client that is refused here submits its transactions one by one, under the proxy's limit for its own address. */
static bool take_many(struct submit *submit, struct refusal *refusal, grpc_byte_buffer *message)
{
    struct api *api = submit->call->api;
    const uint32_t rate = api->options.many_receipts_rate;
    const struct rates rates = {.transactions = rate > 0 ? rate : API_MANY_RECEIPTS_RATE};
    const uint64_t now_ns = api->now_us * 1000u;

    if (rate_bucket_wait_ns(&api->many_receipts, &rates, now_ns) > 0) {
        *refusal = (struct refusal){
            .code = GRPC_STATUS_RESOURCE_EXHAUSTED,
            .text = "over this node's limit of receipts for SubmitManyAndWait; use SubmitAndWait"};
        return false;
    }
    if (!take_message(submit, refusal, message)) return false;
    rate_bucket_take(&api->many_receipts, &rates,
                     &(struct rate_cost){.transactions = submit->accepted}, now_ns);
    return true;
}

bool submit_read_id(struct submit *submit, struct refusal *refusal, grpc_byte_buffer *message)
{
    grpc_byte_buffer_reader parts;
    struct pb_field field;
    bool good = true;

    if (!grpc_byte_buffer_reader_init(&parts, message))
        return refuse(refusal, "the message cannot be read");
    grpc_slice slice = grpc_byte_buffer_reader_readall(&parts);
    grpc_byte_buffer_reader_destroy(&parts);
    struct reader reader = reader_make(GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice));
    while (good && pb_next(&field, &reader))
        good = read_option(submit, refusal, &field);
    if (good && (!reader_done(&reader) || !submit->has_id))
        good = refuse(refusal, "expected a request with an id");
    grpc_slice_unref(slice);
    return good;
}

bool submit_take_message(struct submit *submit, struct refusal *refusal, grpc_byte_buffer *message)
{
    struct guard_meter meter;
    if (!guard_admit(&meter, submit, refusal)) return false;
    if (!backpressure_admit(submit, refusal, grpc_byte_buffer_length(message))) return false;
    bool good = submit->kind == SUBMIT_MANY ? take_many(submit, refusal, message)
                                            : take_message(submit, refusal, message);
    guard_charge(submit, &meter, message);
    if (good && submit->record != NULL && submit->accepted == 0) recover_wait(submit);
    return good;
}
