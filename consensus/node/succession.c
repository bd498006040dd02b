#include "consensus/node/succession.h"

#include <inttypes.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/timer.h"
#include "consensus/node/data_dir.h"
#include "consensus/node/epochs/marks.h"
#include "consensus/node/internal.h"
#include "consensus/node/rejoin_mark.h"

/* Between two questions of the scout: when a handover is awaited; when the node is not well; else. */
#define SCOUT_US_EAGER  100000u
#define SCOUT_US_UNWELL 900000u
#define SCOUT_US_CALM   30000000u

/* Who has left serves at least so long: the others may lack its last batches. */
#define LEAVING_US_MIN 10000000u

/* ---- ends and beginnings --------------------------------------------------------------------- */

static bool stays(const struct node *node, const struct change *change)
{
    static struct committee_file next; /* large */
    struct error_line unused;

    return committee_file_of_change(&next, change, &unused) == OK &&
           keyring_find(&node->runtime.options.keyring, NULL, &next,
                        node->runtime.options.entry.name);
}

static void note_closing(struct node *node, struct epoch *epoch)
{
    const struct closing *closing = core_closing(epoch->core);
    const struct change *change = motions_change(node->motions, &closing->change);

    if (epoch->is_closing || closing->decided == 0) return;
    epoch->is_closing = true;
    epoch->is_leaving = change != NULL && !stays(node, change);
    if (epoch->end == NULL) quotas_expect(&node->quotas, epoch, change);
    if (epoch->end == NULL)
        log_info("node: epoch %" PRIu64 " is closing since round %" PRIu64, epoch->number,
                 closing->decided);
}

/* Who does not hold the change is told the whole handover by somebody who does. */
static void take_own_handover(struct node *node)
{
    const struct epoch *epoch = epochs_present(&node->epochs);
    struct preblock last;
    struct quorum quorum;

    if (epoch == NULL) return;
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++)
        if (!core_get_handover(epoch->core, ns, &last, &quorum) ||
            epoch->preblocks[ns].certified < preblock_tagged_index(&last))
            return;
    const struct change *change = motions_change(node->motions, &last.payload);
    for (namespace_t ns = 0; change != NULL && ns <= epoch->file.last_namespace; ns++) {
        CHECK(core_get_handover(epoch->core, ns, &last, &quorum));
        CHECK(lineage_add_parts(node->runtime.network->lineage, &last, &quorum, change->bytes) ==
              OK);
    }
}

static void note_end(struct node *node, struct epoch *epoch)
{
    epoch->end = lineage_end(epoch->runtime->network->lineage, epoch->number);
    epoch->retirement.progress_us = clock_now_us();
    if (epoch->end != NULL)
        marks_note_end(&node->epochs.marks, store_number(storage_store(epoch->storage), META_FLOOR),
                       epoch->end->last.round);
}

/* A member that has only moved listens at its new address for all epochs, and may be late for this one. */
static void keep_past_mesh(const struct epoch *epoch)
{
    const struct committee_file *then = &epoch->file, *now = &epoch->runtime->network->newest;
    authority_t at;

    if (epoch->mesh == NULL || epoch->end == NULL) return;
    mesh_set_past(epoch->mesh);
    for (authority_t peer = 0; peer < then->committee.count; peer++) {
        if (committee_file_named(&at, now, then->entries[peer].name) != OK ||
            memcmp(&then->committee.members[peer].network_key,
                   &now->committee.members[at].network_key, sizeof(struct public_key)) != 0)
            continue;
        mesh_set_peer_place(epoch->mesh, peer, MESH_CONTROL, &now->entries[at].primary);
        mesh_set_peer_place(epoch->mesh, peer, MESH_BULK, &now->entries[at].worker);
    }
}

static enum status take_handovers(struct node *node, struct error_line *error)
{
    const struct lineage *lineage = node->runtime.network->lineage;

    if (node->succession.told == lineage_newest(lineage)->epoch) return OK;
    enum status status = network_refresh(node->runtime.network, error);
    if (status == OK) status = data_dir_write_handovers(node, error);
    if (status != OK) return status;
    for (; node->succession.told < epochs_newest_number(&node->epochs); node->succession.told++)
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
            const struct handover *end = lineage_end_of(lineage, node->succession.told, ns);

            if (end != NULL) api_post_handover(node->runtime.api, end);
        }
    api_set_namespaces(node->runtime.api, 0, epochs_last_namespace(&node->epochs));
    motions_clear(node->motions);
    elector_begin_epoch(node->elector);
    log_info("node: epoch %" PRIu64 " has %u members, from pre-block %" PRIu64 " on",
             node->succession.told, lineage_newest(lineage)->count,
             lineage_end(lineage, node->succession.told - 1)->last.index + 1);
    for (struct epoch *epoch = node->epochs.oldest; epoch != NULL; epoch = epoch->next) {
        if (epoch->end == NULL) note_end(node, epoch);
        keep_past_mesh(epoch);
    }
    return OK;
}

static enum status start_epoch(struct node *node, struct epoch *epoch, struct error_line *error)
{
    note_end(node, epoch);
    const enum status status = epoch_start(epoch, error->text);

    if (status == OK) keep_past_mesh(epoch);
    return status;
}

static enum status begin_epochs(struct node *node, struct error_line *error)
{
    for (uint64_t number = node->epochs.marks.next; number <= epochs_newest_number(&node->epochs);
         number++) {
        if (!data_dir_may_run(node, NULL, number)) continue;
        enum status status = data_dir_begin_epoch(node, number, error);

        if (status == OK) status = start_epoch(node, node->epochs.newest, error);
        if (status != OK) return status;
        publish_note_epoch(node->publisher);
        knocks_move(&node->knocks,
                    &node->epochs.newest->file.entries[node->epochs.newest->seat.self]);
        gate_admit(node->knocks.gate);
    }
    return OK;
}

/* `carried`: how far the carry-over of this epoch and of all before it has come. */
static bool is_to_retire(struct epoch *epoch, uint64_t carried)
{
    const struct epoch *present = epochs_present(epoch->list);
    struct core_status status;

    core_get_status(epoch->core, &status);
    uint64_t made = 0;
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++)
        made += core_chain_status(epoch->core, ns).made;
    const struct ended_epoch ended = {
        .number = epoch->number,
        .newest = epochs_newest_number(epoch->list),
        .progress = status.quorum_round + made + carried,
        .is_whole = epoch_is_whole(epoch),
        .can_carry = !epoch->carry.progress.is_done && carry_has_successor(epoch),
        .has_alarm = epoch->alarm != NULL,
        .is_present_ready = present != NULL && present->ready,
    };
    return retirement_is_due(&epoch->retirement, &ended, clock_now_us());
}

static enum status retire(struct node *node, struct epoch *epoch, struct error_line *error)
{
    if (epoch->alarm != NULL)
        log_error("node: epoch %" PRIu64 ", which has ended: %s", epoch->number, epoch->alarm);
    carry_give_up(epoch);
    epoch_stop(epoch);
    exports_retry(node->history.exports);
    if (epoch_is_whole(epoch) || epoch->next == NULL) return OK;
    log_warn("node: epoch %" PRIu64 " is given up at pre-block %" PRIu64
             ", before its end at %" PRIu64,
             epoch->number, epoch->preblocks[0].made, epoch->end->last.index);
    node->epochs.marks.from = u64_max(node->epochs.marks.from, epoch->number + 1);
    return marks_write(&node->epochs.marks, node->runtime.options.data_directory, error);
}

/* The newest committee has our name at our address: it is for us to get the keys. */
static bool is_expected(const struct node *node)
{
    const struct committee_file *file = &node->runtime.network->newest;
    const struct address *here = &node->knocks.entry.primary;
    authority_t at;

    return committee_file_named(&at, file, node->knocks.entry.name) == OK &&
           file->entries[at].primary.port == here->port &&
           strcmp(file->entries[at].primary.host, here->host) == 0;
}

/* Who is no member any more may hold the only copy of what a rollup has not applied. */
static void leave(struct node *node)
{
    const bool may_end = node->epochs.newest != NULL &&
                         rollups_are_named(&node->rollups, node->epochs.newest) &&
                         !is_expected(node);

    if (node->epochs.newest == NULL || node->epochs.newest->end == NULL) {
        node->epochs.left_us = 0;
    } else if (node->epochs.left_us == 0) {
        node->epochs.left_us = clock_now_us();
        log_warn("node: no member of epoch %" PRIu64
                 " has our keys; serving pre-blocks up to %" PRIu64 " until %s",
                 epochs_newest_number(&node->epochs), node->epochs.newest->end->last.index,
                 may_end             ? "the rollups have finalized them"
                 : is_expected(node) ? "the new keys of this member are beside the old ones"
                 : node->rollups.holds.of[0] != NULL
                     ? "it is stopped, as --namespace-rollups lacks a namespace"
                     : "it is stopped, as it names no rollup node");
        elector_log_leaving(node->elector, node->epochs.newest);
    } else if (may_end && rollups_have_passed(&node->rollups, node->epochs.newest) &&
               clock_now_us() - node->epochs.left_us >= LEAVING_US_MIN) {
        runtime_stop(&node->runtime, OK,
                     "it is no member any more, and the rollups have finalized its last pre-block");
    }
}

/* Questions of the scout, and when to look again. */
static void look_ahead(struct node *node)
{
    const struct epoch *present = epochs_present(&node->epochs);
    /* An election's candidates may wait for months, and no committee needs them to begin. */
    const bool is_needed_soon =
        node->epochs.newest == NULL && elector_status(node->elector).seats == 0;
    const bool awaits = present == NULL ? is_needed_soon : present->preblocks[0].last > 0;
    const uint64_t period_us =
        awaits ? SCOUT_US_EAGER
        : !publish_is_ready(node->publisher) || present == NULL || present->is_closing
            ? SCOUT_US_UNWELL
            : SCOUT_US_CALM;

    scout_ask(&node->succession.scout, &node->runtime.network->newest, clock_now_us(), period_us);
    if (awaits ||
        (present != NULL && present->ready && submissions_taker(node->submissions) != present))
        evtimer_add(node->runtime.succession, &(struct timeval){.tv_usec = SCOUT_US_EAGER});
}

static bool has_fetched(const void *transfer, struct range range)
{
    return transfer_has_all(transfer, range);
}

static void on_succession(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;
    struct error_line error;
    uint64_t carried = 0;
    (void)fd, (void)what;

    take_own_handover(node);
    scout_collect(&node->succession.scout, node->runtime.network->lineage);
    enum status status = take_handovers(node, &error);
    if (status == OK) history_post_tip(&node->history);
    if (status == OK)
        status = migrator_turn(node->history.migrator, has_fetched, node->history.transfer, &error);
    if (status == OK) status = begin_epochs(node, &error);
    if (status == OK)
        status = carry_save(&node->epochs, node->runtime.options.data_directory, &error);
    for (struct epoch *epoch = node->epochs.oldest; status == OK && epoch != NULL;
         epoch = epoch->next) {
        if (epoch->core == NULL) continue;
        note_closing(node, epoch);
        carried += epoch->carry.progress.place + epoch->carry.skipped.epoch;
        if (epoch->end != NULL && is_to_retire(epoch, carried))
            status = retire(node, epoch, &error);
        else
            status = old_keys_turn(epoch, &error);
    }
    if (status != OK) runtime_stop(&node->runtime, status, error.text);
    if (node->runtime.stopping) return;
    if (submissions_turn(node->submissions, node->rollups.is_contradicted)) {
        if (node->runtime.options.has_rejoin_flag)
            rejoin_mark_write(node->runtime.options.data_directory);
        publish_now(node->publisher);
        log_info("node: ready");
    }
    submissions_flush(node->submissions);
    data_dir_close_stopped(node);
    history_post_tip(&node->history);
    transfer_turn(node->history.transfer);
    leave(node);
    look_ahead(node);
}

/* ---- life ------------------------------------------------------------------------------------ */

static enum status tell(enum status status, char *ret_error, const struct error_line *error)
{
    _Static_assert(sizeof error->text == NODE_ERROR_BYTES, "one stands in for the other");
    if (status != OK) memcpy(ret_error, error->text, NODE_ERROR_BYTES);
    return status;
}

enum status succession_open_stores(struct node *node, struct error_line *error)
{
    enum status status = network_check_whole(node->runtime.network, error);

    if (status == OK) status = data_dir_check_formats(node, error);
    if (status == OK) status = history_open(&node->history, &node->epochs, error);
    return status == OK ? data_dir_open(node, error) : status;
}

enum status succession_open(struct node *node, char *ret_error)
{
    struct error_line error = {""};

    node->runtime.succession = evtimer_new(node->runtime.base, on_succession, node);
    node->succession.told = epochs_first_number(&node->epochs);
    node->succession.scout.turn = (uint32_t)clock_now_us();
    enum status status = succession_open_stores(node, &error);
    if (status == OK) status = history_start(&node->history, &error);
    return tell(status, ret_error, &error);
}

enum status succession_start(struct node *node, char *ret_error)
{
    struct error_line error = {""};
    enum status status = take_handovers(node, &error);

    motions_load(node->motions);
    for (struct epoch *epoch = node->epochs.oldest; status == OK && epoch != NULL;
         epoch = epoch->next) {
        if (epoch->core != NULL) status = start_epoch(node, epoch, &error);
    }
    if (epochs_present(&node->epochs) != NULL)
        knocks_move(&node->knocks,
                    &node->epochs.newest->file.entries[node->epochs.newest->seat.self]);
    if (status == OK) history_post_tip(&node->history);
    runtime_wake(&node->runtime);
    return tell(status, ret_error, &error);
}

void succession_close(struct node *node)
{
    data_dir_close(node);
    history_close(&node->history);
    scout_close(&node->succession.scout);
    timer_free(node->runtime.succession);
}
