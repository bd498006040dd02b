/* The completion queue, which polls the connections and listeners of its calls, and gRPC's time. */
#include <grpc/support/time.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/clock.h"
#include "tests/system/links/grpc/internal.h"

#define WATCHED_MAX 512u

void grpc_init(void)
{
}

void grpc_shutdown_blocking(void)
{
}

const char *grpc_version_string(void)
{
    return "simulated";
}

/* ---- time: every clock is the monotonic one --------------------------------------------------- */

gpr_timespec gpr_time_from_micros(int64_t us, gpr_clock_type clock)
{
    return (gpr_timespec){us / GPR_US_PER_SEC, (int32_t)(us % GPR_US_PER_SEC * GPR_NS_PER_US),
                          clock};
}

gpr_timespec gpr_time_from_millis(int64_t ms, gpr_clock_type clock)
{
    return gpr_time_from_micros(ms * GPR_US_PER_MS, clock);
}

gpr_timespec gpr_now(gpr_clock_type clock)
{
    return gpr_time_from_micros((int64_t)clock_now_us(), clock);
}

gpr_timespec gpr_inf_future(gpr_clock_type type)
{
    return (gpr_timespec){INT64_MAX, 0, type};
}

gpr_timespec gpr_inf_past(gpr_clock_type type)
{
    return gpr_time_from_micros(0, type);
}

uint64_t timespec_us(gpr_timespec time)
{
    if (time.tv_sec == INT64_MAX) return UINT64_MAX;
    return (uint64_t)(time.tv_sec * GPR_US_PER_SEC + time.tv_nsec / GPR_NS_PER_US);
}

gpr_timespec gpr_time_add(gpr_timespec a, gpr_timespec b)
{
    return gpr_time_from_micros((int64_t)(timespec_us(a) + timespec_us(b)), a.clock_type);
}

/* ---- the queue ------------------------------------------------------------------------------- */

struct batch *batch_new(void *tag, size_t open_count)
{
    struct batch *batch = malloc(sizeof *batch);

    CHECK(batch != NULL);
    *batch = (struct batch){.tag = tag, .open_count = open_count};
    return batch;
}

void batch_advance(struct batch *batch, grpc_completion_queue *queue, bool is_ok)
{
    batch->has_failed |= !is_ok;
    if (--batch->open_count > 0) return;
    STAILQ_INSERT_TAIL(&queue->done, batch, entry);
    if (!queue->is_polling) return;
    queue->is_polling = false;
    CHECK(eventfd_write(queue->wake_fd, 1) == 0);
}

grpc_completion_queue *grpc_completion_queue_create_for_next(void *reserved)
{
    grpc_completion_queue *queue = calloc(1, sizeof *queue);

    (void)reserved;
    CHECK(queue != NULL);
    STAILQ_INIT(&queue->done);
    queue->wake_fd = eventfd(0, EFD_NONBLOCK);
    CHECK(queue->wake_fd >= 0);
    return queue;
}

void grpc_completion_queue_shutdown(grpc_completion_queue *cq)
{
    cq->is_shut_down = true;
}

void grpc_completion_queue_destroy(grpc_completion_queue *cq)
{
    while (!LIST_EMPTY(&cq->connections))
        connection_close(LIST_FIRST(&cq->connections), "the queue was destroyed");
    CHECK(STAILQ_EMPTY(&cq->done));
    (void)close(cq->wake_fd);
    free(cq);
}

/* gRPC rounds timeouts up to milliseconds too. */
static int timeout_ms(uint64_t deadline_us)
{
    if (deadline_us == UINT64_MAX) return -1;
    return (int)u64_min((u64_minus(deadline_us, clock_now_us()) + 999) / 1000, INT32_MAX);
}

static void poll_once(grpc_completion_queue *queue, uint64_t deadline_us)
{
    struct pollfd watched[WATCHED_MAX];
    void *owners[WATCHED_MAX];
    uint64_t due_us[WATCHED_MAX];
    struct connection *connection;
    grpc_server *server;
    nfds_t count = 1;

    watched[0] = (struct pollfd){.fd = queue->wake_fd, .events = POLLIN};
    LIST_FOREACH(server, &queue->servers, entry)
    {
        owners[count] = server;
        watched[count++] = (struct pollfd){.fd = server->listener, .events = POLLIN};
    }
    const nfds_t first_connection = count;
    LIST_FOREACH(connection, &queue->connections, entry)
    {
        CHECK(count < WATCHED_MAX);
        link_socket_flush(&connection->link);
        due_us[count] = connection_deadline_us(connection);
        deadline_us = u64_min(deadline_us, due_us[count]);
        owners[count] = connection;
        watched[count++] = (struct pollfd){.fd = connection->link.fd,
                                           .events = link_socket_events(&connection->link)};
    }
    queue->is_polling = STAILQ_EMPTY(&queue->done);
    (void)poll(watched, count, queue->is_polling ? timeout_ms(deadline_us) : 0);
    queue->is_polling = false;
    if (watched[0].revents != 0) (void)eventfd_read(queue->wake_fd, &(eventfd_t){0});
    for (nfds_t i = 1; i < first_connection; i++)
        if (watched[i].revents != 0) server_accept(owners[i]);
    const uint64_t now_us = clock_now_us();
    for (nfds_t i = first_connection; i < count; i++)
        if (watched[i].revents != 0 || now_us >= due_us[i])
            connection_turn(owners[i], watched[i].revents);
}

grpc_event grpc_completion_queue_next(grpc_completion_queue *cq,
                                      gpr_timespec deadline,
                                      void *reserved)
{
    (void)reserved;
    while (STAILQ_EMPTY(&cq->done)) {
        if (cq->is_shut_down) return (grpc_event){.type = GRPC_QUEUE_SHUTDOWN};
        poll_once(cq, timespec_us(deadline));
        if (STAILQ_EMPTY(&cq->done) && clock_now_us() >= timespec_us(deadline))
            return (grpc_event){.type = GRPC_QUEUE_TIMEOUT};
    }
    struct batch *batch = STAILQ_FIRST(&cq->done);
    const grpc_event event = {GRPC_OP_COMPLETE, !batch->has_failed, batch->tag};

    STAILQ_REMOVE_HEAD(&cq->done, entry);
    free(batch);
    return event;
}
