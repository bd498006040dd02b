/* Connects recertify.h and late_attest.h to an epoch's mesh, store and key. */
#include "common/log.h"
#include "consensus/node/internal.h"

void gaps_receive(struct epoch *epoch, authority_t peer, struct bytes body)
{
    if (body.data[0] == WIRE_WANT_ATTESTATIONS)
        late_attest_receive(epoch->late, peer, body);
    else
        recertify_receive(epoch->recertify, peer, body);
}

static void send_body(void *context, authority_t peer, struct bytes body)
{
    struct epoch *epoch = context;

    if (peer == epoch->seat.self) {
        gaps_receive(epoch, peer, body);
        return;
    }
    struct buffer *frame = buffer_frame(body);
    (void)mesh_send(epoch->mesh, peer, MESH_CONTROL, frame);
    buffer_unref(frame);
}

static void charge(void *context, authority_t peer, uint64_t cost_us)
{
    const struct epoch *epoch = context;

    if (peer != epoch->seat.self) mesh_charge(epoch->mesh, peer, MESH_CONTROL, cost_us);
}

static bool submit_for_recertify(void *context, struct storage_request *request)
{
    struct epoch *epoch = context;

    request->context = &epoch->recertify;
    return storage_submit(epoch->client, request);
}

static bool submit_for_late(void *context, struct storage_request *request)
{
    struct epoch *epoch = context;

    request->context = &epoch->late;
    return storage_submit(epoch->client, request);
}

static bool may_sign(void *context, uint64_t index)
{
    const struct epoch *epoch = context;

    return epoch->ready && epoch->alarm == NULL && index >= epoch->oldest &&
           index <= epoch->certified;
}

static void on_signed(void *context, struct core_event *event)
{
    const struct epoch *epoch = context;

    late_attest_signed(epoch->late, event->signature);
}

/* A peer's request must not stop the node. The core's own connection notices a signer that is gone. */
static void on_signer_failure(void *context, enum status status, const char *why)
{
    (void)context, (void)status;
    log_debug("recertify: %s", why);
}

static void ask_signer(struct epoch *epoch, const struct preblock *header)
{
    uint8_t memory[1 + PREBLOCK_HEADER_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    const struct signer_line_options options = {
        .base = epoch->node->base,
        .path = epoch->node->options.keyring.signer,
        .timeout_us = epoch->node->options.keyring.signer_timeout_us,
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .expects_stale = true,
        .on_answer = on_signed,
        .on_failure = on_signer_failure,
        .context = epoch,
    };

    if (epoch->late_signer == NULL) epoch->late_signer = signer_line_open(&options);
    writer_u8(&writer, SCOPE_PREBLOCK);
    preblock_encode(&writer, header);
    signer_line_ask(epoch->late_signer, writer_view(&writer));
}

static void sign(void *context, const struct preblock *header)
{
    struct epoch *epoch = context;
    struct signature signature;
    struct digest digest;

    if (header->epoch != epoch->number) {
        late_attest_signed(epoch->late, NULL);
        return;
    }
    if (epoch->node->options.keyring.signer != NULL) {
        ask_signer(epoch, header);
        return;
    }
    preblock_digest(&digest, header);
    crypto_sign(&signature, SCOPE_PREBLOCK, &digest, &epoch->seat.key);
    late_attest_signed(epoch->late, &signature);
}

void gaps_open(struct epoch *epoch)
{
    epoch->recertify = recertify_open(&(struct recertify_options){
        .committee = &epoch->file.committee,
        .counters = &epoch->node->recertified,
        .dense = store_number(storage_store(epoch->storage), META_DENSE),
        .certified = epoch->certified,
        .send = send_body,
        .charge = charge,
        .submit = submit_for_recertify,
        .context = epoch,
    });
    epoch->late = late_attest_open(&(struct late_attest_options){
        .may_sign = may_sign,
        .sign = sign,
        .send = send_body,
        .charge = charge,
        .submit = submit_for_late,
        .context = epoch,
    });
}

void gaps_turn(struct epoch *epoch)
{
    late_attest_turn(epoch->late);
    recertify_turn(epoch->recertify, epoch->oldest, epoch->certified);
    /* The backfill stops asking for a gap that recertification has closed. */
    backfill_turn(epoch->backfill, recertify_dense(epoch->recertify) + 1);
}

void gaps_close(struct epoch *epoch)
{
    signer_line_close(epoch->late_signer);
    late_attest_close(epoch->late);
    recertify_close(epoch->recertify);
    epoch->late_signer = NULL;
    epoch->late = NULL;
    epoch->recertify = NULL;
}
