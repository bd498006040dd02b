#include "consensus/node/epochs/submissions.h"

#include <stdlib.h>

#include "consensus/node/epochs/signing.h"

struct submissions {
    const struct runtime *runtime;
    const struct epoch_list *epochs;
    struct signing signing;
    struct epoch *taker;
    bool takes;                                   /* api_set_ready */
    struct api_request *waiting[API_TICKETS_MAX]; /* batches between two epochs */
    size_t waiting_count;
};

struct submissions *submissions_open(struct runtime *runtime, const struct epoch_list *epochs)
{
    struct submissions *submissions = calloc(1, sizeof *submissions);

    CHECK(submissions != NULL);
    submissions->runtime = runtime;
    submissions->epochs = epochs;
    signing_open(&submissions->signing, &runtime->options);
    return submissions;
}

void submissions_close(struct submissions *submissions)
{
    signing_close(&submissions->signing);
    free(submissions);
}

static bool takes(const struct epoch *epoch)
{
    return epoch != NULL && epoch->end == NULL && core_closing(epoch->core)->ended == 0;
}

static void hand_on(struct submissions *submissions)
{
    if (!takes(submissions->taker)) return;
    for (size_t i = 0; i < submissions->waiting_count; i++) {
        worker_submit(submissions->taker->worker, submissions->waiting[i]);
        api_request_free(submissions->waiting[i]);
    }
    submissions->waiting_count = 0;
}

void submissions_add(struct submissions *submissions, struct api_request *request)
{
    CHECK(submissions->waiting_count < API_TICKETS_MAX);
    submissions->waiting[submissions->waiting_count++] = request;
    hand_on(submissions);
}

void submissions_refuse(struct submissions *submissions)
{
    for (size_t i = 0; i < submissions->waiting_count; i++) {
        api_post_failed(submissions->runtime->api, submissions->waiting[i]->ticket,
                        "this node orders no more");
        api_request_free(submissions->waiting[i]);
    }
    submissions->waiting_count = 0;
}

/* Oldest first: what is carried into an epoch that has ended, too, goes on from there. */
static bool is_all_carried(const struct submissions *submissions)
{
    for (struct epoch *epoch = submissions->epochs->oldest; epoch != NULL && epoch->end != NULL;
         epoch = epoch->next)
        if (!carry_on(epoch)) return false;
    return true;
}

bool submissions_turn(struct submissions *submissions, bool refuses)
{
    struct epoch *present = epochs_present(submissions->epochs);

    signing_turn(&submissions->signing, submissions->runtime->api, submissions->epochs->newest);
    const bool begins = is_all_carried(submissions) && present != NULL && present->ready &&
                        submissions->taker != present;

    if (begins) {
        submissions->taker = present;
        worker_number_after(present->worker, epoch_last_number(present));
    }
    if (submissions->takes !=
        (!refuses && present != NULL && !present->is_leaving && submissions->taker != NULL)) {
        submissions->takes = !submissions->takes;
        api_set_ready(submissions->runtime->api, submissions->takes);
    }
    return begins;
}

void submissions_flush(struct submissions *submissions)
{
    hand_on(submissions);
    if (epochs_present(submissions->epochs) == NULL) submissions_refuse(submissions);
}

const struct epoch *submissions_taker(const struct submissions *submissions)
{
    return submissions->taker;
}

bool submissions_need_epoch(const struct submissions *submissions, const struct epoch *epoch)
{
    return epoch == submissions->taker || epoch == submissions->signing.promiser;
}
