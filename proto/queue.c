#include "proto/queue.h"

#include <grpc/grpc.h>

#include <dlfcn.h>
#include <grpc/support/time.h>
#include <openssl/crypto.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>

#include "common/clock.h"
#include "common/log.h"
#include "proto/tsan.h"

/* gRPC documents that an empty batch on a call puts its tag into the call's queue at once, from any
 * thread. The call of a channel that leads nowhere serves for it. */
struct queue {
    grpc_completion_queue *completions;
    grpc_channel *nowhere;
    grpc_call *post_call;
};

/* Recent releases of gRPC leave threads running at the exit. By default OpenSSL would then free
 * what those threads use. Only the first initialization of OpenSSL can turn that off. */
__attribute__((constructor)) static void keep_openssl_at_exit(void)
{
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

/* Debian builds Abseil for debugging: then each lock that gRPC takes is entered into a graph of all locks, which is searched
 * for cycles. The switch is absl::SetMutexDeadlockDetectionMode (absl/synchronization/mutex.h) and has no name in C; an
 * Abseil that calls it otherwise stays as it is. */
static void stop_deadlock_detection(void)
{
    enum { ON_DEADLOCK_CYCLE_IGNORE };
    const void *found =
        dlsym(RTLD_DEFAULT,
              "_ZN4absl" ABSEIL_NAMESPACE "29SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE");
    void (*set_mode)(int);

    memcpy(&set_mode, &found, sizeof set_mode);
    if (set_mode != NULL) set_mode(ON_DEADLOCK_CYCLE_IGNORE);
}

/* As gpr_log_func_args, which later releases of gRPC lack. */
struct grpc_line {
    const char *file;
    int line;
    int severity;
    const char *message;
};

static void log_grpc(struct grpc_line *line)
{
    log_debug("grpc: %s", line->message);
}

/* By default gRPC writes to stderr in its own format, even for a client's failed handshake. Up to release 1.63, whose core has
 * version 40, it can give us those lines instead. */
static void take_log(void)
{
    const long core = strtol(grpc_version_string(), NULL, 10);
    void (*set_function)(void (*)(struct grpc_line *));

    if (getenv("GRPC_VERBOSITY") != NULL) return;
    const void *found = core > 0 && core <= 40 ? dlsym(RTLD_DEFAULT, "gpr_set_log_function") : NULL;
    memcpy(&set_function, &found, sizeof set_function);
    if (set_function != NULL)
        set_function(log_grpc);
    else
        CHECK(setenv("GRPC_VERBOSITY", "NONE", 0) == 0);
}

struct queue *queue_open(void)
{
    struct queue *queue = calloc(1, sizeof *queue);
    CHECK(queue != NULL);
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    CHECK(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
    take_log();
    /* Names are looked up as every other program of the machine does; c-ares, gRPC's own choice,
     * does not read all of that configuration, and leaks. Whoever set the variable means it. */
    CHECK(setenv("GRPC_DNS_RESOLVER", "native", 0) == 0);
    stop_deadlock_detection();
    grpc_init();
    queue->completions = grpc_completion_queue_create_for_next(NULL);
    CHECK(queue->completions != NULL);
    queue->nowhere = grpc_lame_client_channel_create("queue", GRPC_STATUS_UNAVAILABLE, "nowhere");
    CHECK(queue->nowhere != NULL);
    queue->post_call =
        grpc_channel_create_call(queue->nowhere, NULL, GRPC_PROPAGATE_DEFAULTS, queue->completions,
                                 grpc_slice_from_static_string("/queue/post"), NULL,
                                 gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
    CHECK(queue->post_call != NULL);
    CHECK(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
    return queue;
}

grpc_completion_queue *queue_completions(const struct queue *queue)
{
    return queue->completions;
}

void queue_post(struct queue *queue, struct queue_tag *tag)
{
    HANDOVER_GIVE(tag);
    CHECK(grpc_call_start_batch(queue->post_call, NULL, 0, tag, NULL) == GRPC_CALL_OK);
}

static gpr_timespec to_deadline(uint64_t deadline_us)
{
    if (deadline_us == UINT64_MAX) return gpr_inf_future(GPR_CLOCK_MONOTONIC);
    uint64_t now_us = clock_now_us();
    if (deadline_us <= now_us) return gpr_inf_past(GPR_CLOCK_MONOTONIC);
    /* gRPC's monotonic clock is the system's, but it does not say so: hand it a span. */
    int64_t span_us = (int64_t)u64_min(deadline_us - now_us, INT64_MAX / 2);
    return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_micros(span_us, GPR_TIMESPAN));
}

bool queue_run(struct queue *queue, uint64_t deadline_us)
{
    grpc_event event =
        grpc_completion_queue_next(queue->completions, to_deadline(deadline_us), NULL);
    if (event.type != GRPC_OP_COMPLETE) return false;
    struct queue_tag *tag = event.tag;
    HANDOVER_TAKE(tag);
    tag->run(tag, event.success != 0);
    return true;
}

void queue_close(struct queue *queue)
{
    if (queue == NULL) return;
    grpc_call_unref(queue->post_call);
    grpc_channel_destroy(queue->nowhere);
    grpc_completion_queue_shutdown(queue->completions);
    for (;;) {
        grpc_event event = grpc_completion_queue_next(queue->completions,
                                                      gpr_inf_future(GPR_CLOCK_MONOTONIC), NULL);
        if (event.type == GRPC_QUEUE_SHUTDOWN) break;
        struct queue_tag *tag = event.tag;
        HANDOVER_TAKE(tag);
        tag->run(tag, event.success != 0);
    }
    grpc_completion_queue_destroy(queue->completions);
    grpc_shutdown_blocking();
    free(queue);
}
