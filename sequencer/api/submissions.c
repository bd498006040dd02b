#include "sequencer/api/submissions.h"

#include <stdlib.h>

struct queued {
    struct turn turn; /* first */
    struct http_request *request;
};

struct submissions {
    struct submissions_options options;
    struct turns *turns;
    struct overload overload;
    struct backlog lanes[TURNS_LANES];
    uint32_t count;
};

static struct overload_view view_of(const struct submissions *submissions, uint32_t lane)
{
    return submissions->options.view(submissions->options.context, lane);
}

static uint64_t wait_us_of(const struct turn *turn, uint64_t now_us)
{
    return turn == NULL ? 0 : u64_minus(now_us, ((const struct queued *)turn)->request->arrived_us);
}

static bool is_refused(const struct submissions *submissions, const struct turn *turn)
{
    const struct overload_view view = view_of(submissions, turn->lane);
    const struct overload_submission submission = {.lane = &submissions->lanes[turn->lane],
                                                   .wait_us = wait_us_of(turn, view.now_us),
                                                   .queued = submissions->count};

    return overload_refuses(&submissions->overload, &view, submission);
}

/* For one that has left `turns`. */
static void end(struct submissions *submissions,
                struct turn *turn,
                enum submissions_verdict verdict)
{
    const uint64_t now_us = view_of(submissions, turn->lane).now_us;
    const struct turn *oldest =
        verdict == SUBMISSIONS_REFUSED ? turn : turns_first(submissions->turns, turn->lane);

    overload_note_lane(&submissions->lanes[turn->lane], wait_us_of(oldest, now_us), now_us);
    submissions->count--;
    submissions->options.end(submissions->options.context, ((struct queued *)turn)->request,
                             verdict);
    free(turn);
}

/* A refusal needs no place, so it does not wait for one. */
static bool may_end(void *context, const struct turn *turn)
{
    struct submissions *submissions = context;
    const struct overload_view view = view_of(submissions, turn->lane);

    return overload_may_check(&submissions->overload, &view) || is_refused(submissions, turn);
}

static void on_turn(void *submissions, struct turn *turn)
{
    end(submissions, turn, is_refused(submissions, turn) ? SUBMISSIONS_REFUSED : SUBMISSIONS_TAKEN);
}

/* Requests can arrive faster than turns refuse them, so each arrival refuses too. Two refusals for one arrival shorten the lane. */
static void refuse_late(struct submissions *submissions, uint32_t client)
{
    for (uint32_t i = 0; i < 2; i++) {
        struct turn *oldest = turns_first(submissions->turns, client);

        if (oldest == NULL || !is_refused(submissions, oldest)) return;
        turns_remove(submissions->turns, oldest);
        end(submissions, oldest, SUBMISSIONS_REFUSED);
    }
}

void submissions_add(struct submissions *submissions, struct http_request *request, uint32_t client)
{
    struct queued *queued = malloc(sizeof *queued);

    CHECK(queued != NULL);
    queued->request = request;
    submissions->count++;
    turns_add(submissions->turns, &queued->turn, client);
    refuse_late(submissions, client);
}

void submissions_note_execution(struct submissions *submissions)
{
    const struct overload_view view = view_of(submissions, 0);

    overload_note_execution(&submissions->overload, &view);
}

struct submissions *submissions_open(const struct submissions_options *options)
{
    struct submissions *submissions = calloc(1, sizeof *submissions);

    CHECK(submissions != NULL);
    submissions->options = *options;
    submissions->turns = turns_new(options->base, on_turn, submissions);
    turns_run_only_if(submissions->turns, may_end);
    return submissions;
}

void submissions_close(struct submissions *submissions)
{
    for (struct turn *turn; (turn = turns_take(submissions->turns)) != NULL;)
        end(submissions, turn, SUBMISSIONS_STOPPING);
    turns_free(submissions->turns);
    free(submissions);
}

uint32_t submissions_count(const struct submissions *submissions)
{
    return submissions->count;
}
