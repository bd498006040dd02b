/* Which epoch takes the batches of clients. Between two they wait here, and clients notice nothing but the time. */
#include "common/log.h"
#include "consensus/node/internal.h"

static bool takes(const struct epoch *epoch)
{
    return epoch != NULL && epoch->end == NULL && core_closing(epoch->core)->ended == 0;
}

static void hand_on(struct node *node)
{
    if (!takes(node->taker)) return;
    for (size_t i = 0; i < node->waiting_count; i++) {
        worker_submit(node->taker->worker, node->waiting[i]);
        api_request_free(node->waiting[i]);
    }
    node->waiting_count = 0;
}

void submissions_add(struct node *node, struct api_request *request)
{
    CHECK(node->waiting_count < API_TICKETS_MAX);
    node->waiting[node->waiting_count++] = request;
    hand_on(node);
}

void submissions_refuse(struct node *node)
{
    for (size_t i = 0; i < node->waiting_count; i++) {
        api_post_failed(node->api, node->waiting[i]->ticket, "this node orders no more");
        api_request_free(node->waiting[i]);
    }
    node->waiting_count = 0;
}

/* Oldest first: what is carried into an epoch that has ended, too, goes on from there. */
static bool is_all_carried(const struct node *node)
{
    for (struct epoch *epoch = node->oldest; epoch != NULL && epoch->end != NULL;
         epoch = epoch->next)
        if (!carry_on(epoch)) return false;
    return true;
}

void submissions_turn(struct node *node)
{
    struct epoch *present = epochs_present(node);

    signing_turn(node);
    const bool begins =
        is_all_carried(node) && present != NULL && present->ready && node->taker != present;

    if (begins) {
        node->taker = present;
        worker_number_after(present->worker, epoch_last_number(present));
    }
    if (node->takes != (present != NULL && !present->is_leaving && node->taker != NULL)) {
        node->takes = !node->takes;
        api_set_ready(node->api, node->takes);
    }
    if (begins) {
        node_publish(node);
        log_info("node: ready");
    }
    hand_on(node);
    if (present == NULL) submissions_refuse(node);
}
