/* The transaction port of a hostile node. */
#include <grpc/byte_buffer_reader.h>
#include <stdio.h>

#include "consensus/api/submit.h"
#include "tests/system/programs/hostile/conduct.h"

#define FAR_AHEAD 1000000u

REAL(backpressure_admit);
REAL(receipt_sign);
REAL(submit_take_message);

static bool refuse(struct refusal *refusal)
{
    static const char *const texts[] = {"no", ANSWER_NOT_READY, ANSWER_CLOSED, "\n\x1b[2J\xff"};

    *refusal =
        (struct refusal){.code = (grpc_status_code)(1 + conduct_draw(GRPC_STATUS_UNAUTHENTICATED)),
                         .retry_ms = UINT32_MAX >> conduct_draw(32)};
    (void)snprintf(refusal->text, sizeof refusal->text, "%s", texts[conduct_draw(4)]);
    return false;
}

static void answer(struct submit *submit, struct bytes message)
{
    const grpc_slice slice = grpc_slice_from_copied_buffer((const char *)message.data, message.len);

    call_finish(submit->call, GRPC_STATUS_OK, "", &slice);
    grpc_slice_unref(slice);
}

static struct receipt forge_receipt(const struct call *call, struct bytes transaction)
{
    const struct api_options *options = &call->api->options;
    const uint64_t tip = call_chain(call)->made;
    const uint64_t indexes[] = {1, tip, tip + 1, tip + 1, tip + 3, tip + FAR_AHEAD, UINT64_MAX};
    struct receipt receipt = {.index = indexes[conduct_draw(sizeof indexes / sizeof indexes[0])],
                              .level = conduct_draw(4) > 0 ? 3 : (uint32_t)conduct_draw(5),
                              .epoch = options->epoch};

    crypto_hash_one(&receipt.hash, transaction.data, transaction.len);
    receipt.digest = receipt.hash;
    real_receipt_sign(&receipt, &options->access.network, options->signer, options->key);
    return receipt;
}

static void forge(struct submit *submit, grpc_byte_buffer *message)
{
    static uint8_t memory[SUBMIT_MANY_MAX * RECEIPTS_ENTRY_BYTES_MAX];
    grpc_byte_buffer_reader slices;

    CHECK(grpc_byte_buffer_reader_init(&slices, message));
    const grpc_slice request = grpc_byte_buffer_reader_readall(&slices);
    struct reader reader = reader_make(GRPC_SLICE_START_PTR(request), GRPC_SLICE_LENGTH(request));
    struct writer writer = writer_make(memory, sizeof memory);

    for (struct pb_field field; pb_next(&field, &reader);) {
        if (field.kind != PB_BYTES) continue;
        const struct receipt receipt = forge_receipt(submit->call, field.bytes);

        (submit->kind == SUBMIT_MANY ? receipts_append : receipt_write)(&writer, &receipt);
    }
    grpc_slice_unref(request);
    grpc_byte_buffer_reader_destroy(&slices);
    answer(submit, writer_view(&writer));
}

static void garble(struct submit *submit)
{
    const uint64_t noise = random_u64(&conduct.random);

    answer(submit, (struct bytes){(const uint8_t *)&noise, conduct_draw(sizeof noise)});
}

static bool take_message(struct submit *submit, struct refusal *refusal, grpc_byte_buffer *message)
{
    const uint64_t lie = submit_has_receipts(submit)
                             ? conduct_next_lie(LYING_SUBMISSIONS, SUBMISSION_LIES)
                             : SUBMISSION_LIES;

    if (lie == SUBMISSION_LIES || lie == SUBMISSION_MISSTATED)
        return real_submit_take_message(submit, refusal, message);
    conduct.ports[LYING_SUBMISSIONS].told++;
    if (lie == SUBMISSION_DISOWNED) (void)real_submit_take_message(submit, refusal, message);
    if (lie == SUBMISSION_FORGED) forge(submit, message);
    if (lie == SUBMISSION_GARBLED) garble(submit);
    return lie == SUBMISSION_REFUSED || lie == SUBMISSION_DISOWNED ? refuse(refusal) : true;
}

static void sign_receipt(struct receipt *receipt,
                         const struct digest *committee,
                         uint32_t signer,
                         const struct secret_key *key)
{
    const bool lies = conduct_next_lie(LYING_SUBMISSIONS, SUBMISSION_LIES) == SUBMISSION_MISSTATED;
    const uint64_t field = lies ? 1 + conduct_draw(8) : 0;

    conduct.ports[LYING_SUBMISSIONS].told += lies;
    receipt->index += field == 1;
    receipt->index -= field == 2;
    receipt->position += field == 3;
    receipt->offset += field == 4;
    receipt->digest.bytes[0] ^= field == 5;
    receipt->hash.bytes[0] ^= field == 6;
    receipt->epoch += field == 7;
    real_receipt_sign(receipt, committee, signer + (field == 8), key);
}

static bool admit(struct submit *submit, struct refusal *refusal, size_t len)
{
    return conduct.greed != GREED_NONE || real_backpressure_admit(submit, refusal, len);
}

SIM_SEAM(backpressure_admit, admit);
SIM_SEAM(receipt_sign, sign_receipt);
SIM_SEAM(submit_take_message, take_message);
