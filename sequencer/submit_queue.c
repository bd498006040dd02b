#include "sequencer/submit_queue.h"

#include <stdlib.h>

struct submit_queue {
    struct submit_queue_options options;
    struct turns *turns;
    struct overload overload;
    struct backlog clients[TURNS_LANES];
    uint32_t count;
};

static struct overload_view view_of(const struct submit_queue *queue, uint32_t client)
{
    return queue->options.view(queue->options.context, client);
}

static uint64_t wait_us_of(const struct turn *turn, uint64_t now_us)
{
    return turn == NULL ? 0 : u64_minus(now_us, ((const struct queued *)turn)->arrived_us);
}

static struct verdict judge(const struct submit_queue *queue, const struct turn *turn)
{
    const struct overload_view view = view_of(queue, turn->lane);
    const struct overload_submission submission = {.client = &queue->clients[turn->lane],
                                                   .wait_us = wait_us_of(turn, view.now_us),
                                                   .queued = queue->count};

    return overload_judge(&queue->overload, &view, submission);
}

/* For one that has left `turns`. Clients with the same `turn->lane` count as one. */
static void end(struct submit_queue *queue, struct turn *turn, struct verdict verdict)
{
    const uint64_t now_us = view_of(queue, turn->lane).now_us;
    const struct turn *oldest =
        verdict.reason != VERDICT_ADMIT ? turn : turns_first(queue->turns, turn->lane);

    overload_note_client(&queue->clients[turn->lane], wait_us_of(oldest, now_us), now_us);
    queue->count--;
    queue->options.end((struct queued *)turn, &verdict);
}

/* A refusal needs no place, so it does not wait for one. */
static bool may_end(void *context, const struct turn *turn)
{
    struct submit_queue *queue = context;
    const struct overload_view view = view_of(queue, turn->lane);

    return overload_may_check(&queue->overload, &view) ||
           judge(queue, turn).reason != VERDICT_ADMIT;
}

static void on_turn(void *queue, struct turn *turn)
{
    end(queue, turn, judge(queue, turn));
}

/* Requests can arrive faster than turns refuse them, so each arrival refuses too. Two refusals for one arrival shorten the queue. */
void submit_queue_add(struct submit_queue *queue, struct queued *queued)
{
    const uint32_t client = queued->client;
    struct turn *oldest;

    queue->count++;
    turns_add(queue->turns, &queued->turn, client);
    for (uint32_t i = 0; i < 2 && (oldest = turns_first(queue->turns, client)) != NULL; i++) {
        const struct verdict verdict = judge(queue, oldest);

        if (verdict.reason == VERDICT_ADMIT) return;
        turns_remove(queue->turns, oldest);
        end(queue, oldest, verdict);
    }
}

struct queued *submit_queue_take(struct submit_queue *queue)
{
    queue->count -= queue->count > 0;
    return (struct queued *)turns_take(queue->turns);
}

void submit_queue_note_execution(struct submit_queue *queue)
{
    const struct overload_view view = view_of(queue, 0);

    overload_note_execution(&queue->overload, &view);
}

struct submit_queue *submit_queue_open(const struct submit_queue_options *options)
{
    struct submit_queue *queue = calloc(1, sizeof *queue);

    CHECK(queue != NULL);
    queue->options = *options;
    queue->turns = turns_new(options->base, on_turn, queue);
    turns_run_only_if(queue->turns, may_end);
    return queue;
}

void submit_queue_close(struct submit_queue *queue)
{
    CHECK(queue->count == 0);
    turns_free(queue->turns);
    free(queue);
}

uint32_t submit_queue_count(const struct submit_queue *queue)
{
    return queue->count;
}
