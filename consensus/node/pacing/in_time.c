#include "consensus/node/pacing/in_time.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/timer.h"
#include "consensus/node/pacing/sealing.h"

struct in_time {
    const struct runtime *runtime;
    const struct cpu *cpu;
    const struct core *core;
    struct mesh *mesh;
    struct worker *worker;

    struct sealing sealing;
    struct event *seal_timer; /* sealing.seal_us */
    struct buffer *parked;    /* an attestation of ours; NULL: none */
    struct event *park_timer; /* sends it */
};

static struct sealing_batches own_batches(const struct in_time *in_time)
{
    const struct worker_batches batches = worker_own_batches(in_time->worker);

    return (struct sealing_batches){.sealed = batches.sealed, .stored = batches.stored};
}

static void hold(struct in_time *in_time)
{
    api_post_hold(in_time->runtime->api,
                  u64_minus(sealing_end_us(&in_time->sealing), clock_now_us()));
}

static void seal(struct in_time *in_time)
{
    evtimer_del(in_time->seal_timer);
    sealing_note_asked(&in_time->sealing, own_batches(in_time));
    worker_hurry(in_time->worker);
    api_post_seal(in_time->runtime->api);
}

static void on_seal_timer(evutil_socket_t fd, short what, void *in_time)
{
    (void)fd, (void)what;
    seal(in_time);
}

void in_time_plan(struct in_time *in_time, bool takes_batches)
{
    const uint64_t header_us = takes_batches ? core_header_expected_us(in_time->core) : UINT64_MAX;

    if (sealing_is_overtaken(&in_time->sealing, header_us, clock_now_us())) {
        seal(in_time);
        hold(in_time);
    }
    if (sealing_plan(&in_time->sealing, own_batches(in_time), header_us,
                     tickets_accept_us(in_time->runtime->tickets))) {
        timer_arm(in_time->seal_timer, in_time->sealing.seal_us);
        worker_note_round(in_time->worker, header_us);
        hold(in_time);
    }
}

uint64_t in_time_batch_due_us(const struct in_time *in_time, uint64_t now_us)
{
    return sealing_batch_due_us(&in_time->sealing, own_batches(in_time), now_us);
}

bool in_time_is_round_over(const struct in_time *in_time)
{
    return in_time->sealing.is_over;
}

/* ---- the attestation that waits --------------------------------------------------------------- */

static void send_parked(struct in_time *in_time)
{
    if (in_time->parked == NULL) return;
    evtimer_del(in_time->park_timer);
    mesh_broadcast(in_time->mesh, MESH_CONTROL, in_time->parked);
    buffer_unref(in_time->parked);
    in_time->parked = NULL;
}

static void on_park_timer(evutil_socket_t fd, short what, void *in_time)
{
    (void)fd, (void)what;
    send_parked(in_time);
}

static bool rounds_are_long(const struct in_time *in_time)
{
    return core_header_expected_us(in_time->core) != UINT64_MAX;
}

/* An attestation is made just before our votes. Where rounds are long it would come just before the lists that end one: to
 * send it, and there to check it and to write the certificate, would stand in the way of both. Where processors are short
 * it leaves with those votes: a message costs the same whatever is in it. */
static void park(struct in_time *in_time, struct buffer *frame)
{
    const uint64_t wait_us = rounds_are_long(in_time) ? 2 * SEALING_PATIENCE_US
                                                      : cpu_stretched_beat_us(in_time->cpu) / 4;

    send_parked(in_time);
    in_time->parked = buffer_ref(frame);
    if (wait_us == 0)
        send_parked(in_time);
    else
        timer_arm(in_time->park_timer, clock_now_us() + wait_us);
}

void in_time_broadcast(struct in_time *in_time, struct buffer *frame)
{
    if (frame->data[BUFFER_BODY] == WIRE_ATTESTATION) {
        park(in_time, frame);
        return;
    }
    mesh_broadcast(in_time->mesh, MESH_CONTROL, frame);
    if (!rounds_are_long(in_time)) send_parked(in_time);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct in_time *in_time_open(const struct runtime *runtime,
                             const struct cpu *cpu,
                             const struct core *core,
                             struct mesh *mesh,
                             struct worker *worker)
{
    struct in_time *in_time = malloc(sizeof *in_time);

    CHECK(in_time != NULL);
    *in_time = (struct in_time){
        .runtime = runtime, .cpu = cpu, .core = core, .mesh = mesh, .worker = worker};
    in_time->seal_timer = evtimer_new(runtime->base, on_seal_timer, in_time);
    in_time->park_timer = evtimer_new(runtime->base, on_park_timer, in_time);
    return in_time;
}

void in_time_close(struct in_time *in_time)
{
    if (in_time == NULL) return;
    timer_free(in_time->seal_timer);
    timer_free(in_time->park_timer);
    buffer_unref(in_time->parked);
    free(in_time);
}
