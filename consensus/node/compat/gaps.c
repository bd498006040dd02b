#include "consensus/node/compat/gaps.h"

#include <stdlib.h>

#include "common/log.h"
#include "consensus/signer/signer.h"

/* The address of `backfill`, `recertify` or `late` is the context of that part's storage requests. */
struct gaps {
    const struct epoch *epoch;
    struct backfill *backfill;
    struct recertify *recertify;
    struct late_attest *late;
    struct signer_line *late_signer; /* NULL: nothing was asked */
};

void gaps_receive(struct gaps *gaps, authority_t peer, struct bytes body)
{
    if (body.data[0] == WIRE_GAP)
        backfill_receive(gaps->backfill, peer, body);
    else if (body.data[0] == WIRE_WANT_ATTESTATIONS)
        late_attest_receive(gaps->late, peer, body);
    else
        recertify_receive(gaps->recertify, peer, body);
}

static bool send_control(void *context, authority_t peer, struct bytes body)
{
    const struct gaps *gaps = context;
    struct buffer *frame = buffer_frame(body);
    const bool is_sent = mesh_send(gaps->epoch->mesh, peer, MESH_CONTROL, frame);

    buffer_unref(frame);
    return is_sent;
}

static void send_body(void *context, authority_t peer, struct bytes body)
{
    struct gaps *gaps = context;

    if (peer == gaps->epoch->seat.self)
        gaps_receive(gaps, peer, body);
    else
        (void)send_control(gaps, peer, body);
}

static void charge(void *context, authority_t peer, uint64_t cost_us)
{
    const struct gaps *gaps = context;

    if (peer != gaps->epoch->seat.self) mesh_charge(gaps->epoch->mesh, peer, MESH_CONTROL, cost_us);
}

static bool submit_for_backfill(void *context, struct storage_request *request)
{
    struct gaps *gaps = context;

    request->context = &gaps->backfill;
    return storage_submit(gaps->epoch->client, request);
}

static bool submit_for_recertify(void *context, struct storage_request *request)
{
    struct gaps *gaps = context;

    request->context = &gaps->recertify;
    return storage_submit(gaps->epoch->client, request);
}

static bool submit_for_late(void *context, struct storage_request *request)
{
    struct gaps *gaps = context;

    request->context = &gaps->late;
    return storage_submit(gaps->epoch->client, request);
}

static bool may_sign(void *context, uint64_t index)
{
    const struct gaps *gaps = context;

    return gaps->epoch->ready && gaps->epoch->alarm == NULL &&
           index >= gaps->epoch->preblocks[0].oldest &&
           index <= gaps->epoch->preblocks[0].certified;
}

static void on_signed(void *context, struct core_event *event)
{
    const struct gaps *gaps = context;

    late_attest_signed(gaps->late, event->signature);
}

/* A peer's request must not stop the node. The core's own connection notices a signer that is gone. */
static void on_signer_failure(void *context, enum status status, const char *why)
{
    (void)context, (void)status;
    log_debug("recertify: %s", why);
}

static void ask_signer(struct gaps *gaps, const struct preblock *header)
{
    uint8_t memory[1 + PREBLOCK_HEADER_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    const struct signer_line_options options = {
        .base = gaps->epoch->runtime->base,
        .path = gaps->epoch->runtime->options.keyring.signer,
        .timeout_us = gaps->epoch->runtime->options.keyring.signer_timeout_us,
        .committee = &gaps->epoch->file.committee,
        .self = gaps->epoch->seat.self,
        .expects_stale = true,
        .on_answer = on_signed,
        .on_failure = on_signer_failure,
        .context = gaps,
    };

    if (gaps->late_signer == NULL) gaps->late_signer = signer_line_open(&options);
    writer_u8(&writer, SCOPE_PREBLOCK);
    preblock_encode(&writer, header);
    signer_line_ask(gaps->late_signer, writer_view(&writer));
}

static void sign(void *context, const struct preblock *header)
{
    struct gaps *gaps = context;
    struct signature signature;
    struct digest digest;

    if (header->epoch != gaps->epoch->number) {
        late_attest_signed(gaps->late, NULL);
        return;
    }
    if (gaps->epoch->runtime->options.keyring.signer != NULL) {
        ask_signer(gaps, header);
        return;
    }
    preblock_digest(&digest, header);
    crypto_sign(&signature, SCOPE_PREBLOCK, &digest, &gaps->epoch->seat.key);
    late_attest_signed(gaps->late, &signature);
}

static void open_backfill(struct gaps *gaps, struct gaps_counters *counters)
{
    const uint64_t marked = store_number(storage_store(gaps->epoch->storage), META_COVERED);
    const struct backfill_options options = {
        .committee = &gaps->epoch->file.committee,
        .counters = &counters->backfilled,
        .self = gaps->epoch->seat.self,
        .covered = u64_max(marked, gaps->epoch->preblocks[0].oldest - 1),
        .send = send_control,
        .charge = charge,
        .submit = submit_for_backfill,
        .context = gaps,
    };

    gaps->backfill = backfill_open(&options);
    backfill_note_certified(gaps->backfill, gaps->epoch->preblocks[0].certified);
}

static void open_recertification(struct gaps *gaps, struct gaps_counters *counters)
{
    gaps->recertify = recertify_open(&(struct recertify_options){
        .committee = &gaps->epoch->file.committee,
        .counters = &counters->recertified,
        .dense = store_number(storage_store(gaps->epoch->storage), META_DENSE),
        .certified = gaps->epoch->preblocks[0].certified,
        .send = send_body,
        .charge = charge,
        .submit = submit_for_recertify,
        .context = gaps,
    });
    gaps->late = late_attest_open(&(struct late_attest_options){
        .may_sign = may_sign,
        .sign = sign,
        .send = send_body,
        .charge = charge,
        .submit = submit_for_late,
        .context = gaps,
    });
}

struct gaps *gaps_open(const struct epoch *epoch, struct gaps_counters *counters)
{
    struct gaps *gaps = calloc(1, sizeof *gaps);

    CHECK(gaps != NULL);
    gaps->epoch = epoch;
    open_backfill(gaps, counters);
    open_recertification(gaps, counters);
    return gaps;
}

void gaps_note_certified(struct gaps *gaps, uint64_t index)
{
    backfill_note_certified(gaps->backfill, index);
}

uint64_t gaps_limit(const struct gaps *gaps)
{
    return backfill_limit(gaps->backfill);
}

uint64_t gaps_tried(const struct gaps *gaps)
{
    return recertify_tried(gaps->recertify);
}

bool gaps_owns(const struct gaps *gaps, const struct storage_request *request)
{
    return gaps != NULL &&
           (request->context == &gaps->late || request->context == &gaps->recertify ||
            request->context == &gaps->backfill);
}

enum status gaps_completed(struct gaps *gaps,
                           bool *ret_may_move_limit,
                           struct storage_request *request)
{
    *ret_may_move_limit = request->context == &gaps->backfill;
    if (request->context == &gaps->late) return late_attest_completed(gaps->late, request);
    if (request->context == &gaps->recertify) return recertify_completed(gaps->recertify, request);
    return backfill_completed(gaps->backfill, request);
}

void gaps_turn(struct gaps *gaps)
{
    late_attest_turn(gaps->late);
    recertify_turn(gaps->recertify, gaps->epoch->preblocks[0].oldest,
                   gaps->epoch->preblocks[0].certified);
    /* The backfill stops asking for a gap that recertification has closed. */
    backfill_turn(gaps->backfill, recertify_dense(gaps->recertify) + 1);
}

void gaps_close(struct gaps *gaps)
{
    if (gaps == NULL) return;
    signer_line_close(gaps->late_signer);
    late_attest_close(gaps->late);
    recertify_close(gaps->recertify);
    backfill_close(gaps->backfill);
    free(gaps);
}
