/* The export port of a hostile node. */
#include <stdlib.h>

#include "consensus/api/internal.h"
#include "tests/cluster/programs/forge.h"
#include "tests/system/programs/hostile/conduct.h"

REAL(call_greet);
REAL(call_receive);
REAL(call_send);

/* The last true message of any stream. */
static struct writer previous;

static uint64_t next_lie(const struct call *call, enum stream_lie first, enum stream_lie last)
{
    if (strcmp(call->method->path, exporter_methods[0].path) != 0) return STREAM_LIES;
    const uint64_t lie = conduct_next_lie(LYING_STREAMS, STREAM_LIES);

    if (lie < first || lie > last) return STREAM_LIES;
    conduct.ports[LYING_STREAMS].told++;
    return lie;
}

static uint64_t false_index(uint64_t tip)
{
    return conduct_draw(2) == 0 ? conduct_draw(tip + 3) : UINT64_MAX >> conduct_draw(40);
}

static void receive(struct call *call)
{
    if (next_lie(call, STREAM_REFUSED, STREAM_REFUSED) == STREAM_LIES) {
        real_call_receive(call);
        return;
    }
    call->oldest_id = false_index(call_chain(call)->made);
    call_finish(call,
                conduct_draw(2) == 0
                    ? GRPC_STATUS_OUT_OF_RANGE
                    : (grpc_status_code)conduct_draw(GRPC_STATUS_UNAUTHENTICATED + 1),
                "no", NULL);
}

static void greet(struct call *call)
{
    struct api_chain *chain = call_chain(call);
    const uint64_t made = chain->made, certified = chain->certified;

    if (next_lie(call, STREAM_FALSE_TIP, STREAM_FALSE_TIP) != STREAM_LIES)
        chain->made = chain->certified = false_index(made);
    real_call_greet(call);
    chain->made = made;
    chain->certified = certified;
}

static struct writer join_slices(const grpc_slice *slices, size_t count)
{
    size_t len = 0;

    for (size_t i = 0; i < count; i++)
        len += GRPC_SLICE_LENGTH(slices[i]);
    struct writer writer = writer_make(sim_allocate(len), len);
    for (size_t i = 0; i < count; i++)
        writer_copy(&writer, GRPC_SLICE_START_PTR(slices[i]), GRPC_SLICE_LENGTH(slices[i]));
    return writer;
}

static void send_bytes(struct call *call, const uint8_t *data, size_t len)
{
    grpc_slice slice = grpc_slice_from_copied_buffer((const char *)data, len);

    real_call_send(call, &slice, 1);
    grpc_slice_unref(slice);
}

static bool may_continue(struct bytes message)
{
    struct subdag subdag;
    struct preblock header;

    if (subdag_open(&subdag, message) != OK || subdag.id == 0) return false;
    struct reader reader = reader_make(subdag.preblock_header.data, subdag.preblock_header.len);
    preblock_decode(&header, &reader);
    return !preblock_is_handover(&header);
}

static void send_forged(struct call *call)
{
    struct buffer *forged =
        forge_preblock(&(struct digest){{0}}, writer_view(&previous), text_view("forged"), 1);

    send_bytes(call, forged->data, forged->len);
    buffer_unref(forged);
}

static void send_altered(struct call *call, struct bytes truth, uint64_t lie)
{
    struct writer writer = writer_make(sim_allocate(truth.len), truth.len);

    if (lie == STREAM_UNCERTIFIED)
        subdag_write_uncertified(&writer, truth);
    else if (lie == STREAM_WITHOUT_HANDOVERS)
        subdag_write_bare(&writer, truth);
    else
        writer_copy(&writer, truth.data, truth.len);
    if (lie == STREAM_DAMAGED)
        writer.data[conduct_draw(writer.len)] ^= (uint8_t)(1u << conduct_draw(8));
    send_bytes(call, writer.data, writer.len);
    free(writer.data);
}

/* A late message holds up the node's other calls too. */
static void send_message(struct call *call, grpc_slice *slices, size_t count)
{
    const uint64_t lie = next_lie(call, STREAM_WITHHELD, STREAM_WITHOUT_HANDOVERS);
    const struct writer truth = join_slices(slices, count);

    if (lie == STREAM_LATE) sim_sleep(conduct.late_us);
    if (lie == STREAM_STALE && previous.len > 0)
        send_bytes(call, previous.data, previous.len);
    else if (lie == STREAM_FORGED && may_continue(writer_view(&previous)))
        send_forged(call);
    else if (lie != STREAM_WITHHELD)
        send_altered(call, writer_view(&truth), lie);
    free(previous.data);
    previous = truth;
}

SIM_SEAM(call_greet, greet);
SIM_SEAM(call_receive, receive);
SIM_SEAM(call_send, send_message);
