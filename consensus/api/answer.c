/* The answers of submissions: at once when they are refused, else when what they wait for has come. */
#include <stdlib.h>

#include "consensus/api/submit.h"
#include "proto/proto.h"

/* A batch that a stream waits for. */
struct wait {
    struct intake_waiter waiter;
    struct link link; /* in the stream's waits */
    struct submit *submit;
};

void submit_fail(struct submit *submit, grpc_status_code code, const char *text)
{
    struct api_counters *counters = &submit->call->api->counters;
    if (code == GRPC_STATUS_INVALID_ARGUMENT) counters->refused_invalid++;
    if (code == GRPC_STATUS_RESOURCE_EXHAUSTED) counters->refused_exhausted++;
    if (code == GRPC_STATUS_UNAVAILABLE) counters->refused_unavailable++;
    call_finish(submit->call, code, text, NULL);
}

void submit_refuse(struct submit *submit, const struct refusal *refusal)
{
    if (refusal->is_access) submit->call->api->counters.refused_access[refusal->reason]++;
    submit->call->retry_ms = refusal->retry_ms;
    submit_fail(submit, refusal->code, refusal->text);
}

/* Code OK with the message written; frees nothing but the call's state. */
static void answer(struct submit *submit, const struct writer *writer)
{
    CHECK(!writer->failed);
    grpc_slice slice = grpc_slice_from_copied_buffer((const char *)writer->data, writer->len);
    call_finish(submit->call, GRPC_STATUS_OK, "", &slice);
    grpc_slice_unref(slice);
}

static bool write_receipt(struct writer *writer,
                          const struct submit *submit,
                          const struct intake_result *result,
                          uint32_t number)
{
    const struct api_options *options = &submit->call->api->options;
    const bool committed = result->level == API_LEVEL_COMMITTED;
    struct receipt receipt = {
        .digest = result->digest,
        .index = committed ? tagged_number(result->index) : 0,
        .position = committed ? result->position + submit->offset + number : 0,
        .level = (uint32_t)result->level + 1,
        .offset = submit->offset + number,
        .hash = submit->hashes[number],
        .epoch = options->epoch,
        .namespace = submit->call->namespace,
    };

    if (options->key != NULL && options->sign != NULL) {
        receipt.signer = options->signer;
        if (!options->sign(options->sign_context, &receipt, &options->access.network, options->key))
            return false;
    } else if (options->key != NULL) {
        receipt_sign(&receipt, &options->access.network, options->signer, options->key);
    }
    if (submit->kind == SUBMIT_MANY)
        receipts_append(writer, &receipt);
    else
        receipt_write(writer, &receipt);
    return true;
}

void submit_answer_unary(struct intake_waiter *waiter, const struct intake_result *result)
{
    struct submit *submit = LINK_ITEM(waiter, struct submit, waiter);
    if (result->failed != NULL) {
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, result->failed);
        return;
    }
    uint8_t memory[SUBMIT_MANY_MAX * RECEIPTS_ENTRY_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    bool is_signed = true;
    for (uint32_t i = 0; submit_has_receipts(submit) && is_signed && i < submit->accepted; i++)
        is_signed = write_receipt(&writer, submit, result, i);
    recover_leave(submit, is_signed);
    if (!is_signed)
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, "taken, but the signer gives no receipt");
    else
        answer(submit, &writer);
}

void submit_answer_stream(struct submit *submit)
{
    if (!submit->closed || !link_is_alone(&submit->waits)) return;
    uint8_t memory[SUMMARY_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    if (submit->kind == SUBMIT_BATCHES)
        summary_write(&writer, &(struct summary){submit->accepted, submit->bytes});
    answer(submit, &writer);
}

static void tell_stream(struct intake_waiter *waiter, const struct intake_result *result)
{
    struct wait *wait = LINK_ITEM(waiter, struct wait, waiter);
    struct submit *submit = wait->submit;
    link_remove(&wait->link);
    free(wait);
    if (result->failed != NULL) {
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, result->failed);
    } else {
        submit_answer_stream(submit);
    }
}

void submit_wait_for(struct submit *submit, const struct intake_place *place)
{
    struct api *api = submit->call->api;
    submit->accepted += place->transactions;
    if (submit_is_unary(submit)) {
        submit->offset = place->offset;
        submit->waiter.tell = submit_answer_unary;
        recover_note_taken(submit, place);
        if (submit->level == API_LEVEL_ACCEPTED)
            intake_hurry(call_intake(submit->call), place->ticket);
        intake_wait(api->intake, &submit->waiter, place->ticket, submit->level);
        return;
    }
    submit->bytes += place->bytes;
    if (submit->last_ticket == place->ticket) return;
    submit->last_ticket = place->ticket;
    struct wait *wait = calloc(1, sizeof *wait);
    CHECK(wait != NULL);
    wait->submit = submit;
    wait->waiter.tell = tell_stream;
    link_init(&wait->link);
    link_append(&submit->waits, &wait->link);
    intake_wait(api->intake, &wait->waiter, place->ticket, submit->level);
}

void submit_unwait(struct submit *submit)
{
    intake_unwait(&submit->waiter);
    while (!link_is_alone(&submit->waits)) {
        struct wait *wait = LINK_ITEM(submit->waits.next, struct wait, link);
        link_remove(&wait->link);
        intake_unwait(&wait->waiter);
        free(wait);
    }
}
