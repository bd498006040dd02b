/* One epoch after the other. Nothing that runs is changed: each gets a new core, store and mesh.
 *
 *   epoch     ...  e-3        e-2        e-1        e
 *                  history    run for who is late   orders
 *
 * An epoch begins as soon as the handover to it is known and durable here, whether our own core made it or somebody told
 * it; the one before catches up beside it. Each step follows from files, so a start goes on wherever a crash came. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/internal.h"

/* Between two questions of the scout: when a handover is awaited; when the node is not well; else. */
#define SCOUT_US_EAGER  100000u
#define SCOUT_US_UNWELL 900000u
#define SCOUT_US_CALM   30000000u

/* Who has left serves at least so long: the others may lack its last batches. */
#define LEAVING_US_MIN 10000000u

static uint64_t first_number(const struct node *node)
{
    return node->network->first.committee.epoch;
}

static uint64_t newest_number(const struct node *node)
{
    return node->network->newest.committee.epoch;
}

struct epoch *epochs_present(const struct node *node)
{
    return node->newest != NULL && node->newest->number == newest_number(node) &&
                   node->newest->core != NULL
               ? node->newest
               : NULL;
}

/* ---- stores ---------------------------------------------------------------------------------- */

static void directory_of(char ret[PATH_MAX],
                         const struct node *node,
                         uint64_t number,
                         const char *rest)
{
    if (number == first_number(node))
        snprintf(ret, PATH_MAX, "%s%s", node->options.data_directory, rest);
    else
        snprintf(ret, PATH_MAX, "%s/epoch-%" PRIu64 "%s", node->options.data_directory, number,
                 rest);
}

static bool has_store(const struct node *node, uint64_t number)
{
    char path[PATH_MAX];

    directory_of(path, node, number, "/meta");
    return access(path, F_OK) == 0;
}

static bool may_run(const struct node *node, struct seat *ret_seat, uint64_t number)
{
    static struct committee_file file; /* large */
    struct error_line unused;

    return marks_runs(&node->marks, number, newest_number(node)) &&
           network_file(&file, node->network, number, &unused) == OK &&
           keyring_find(&node->options.keyring, ret_seat, &file, node->options.entry.name);
}

/* As the newest of the list. */
static enum status add_epoch(struct node *node,
                             uint64_t number,
                             enum store_mode mode,
                             struct error_line *error)
{
    struct epoch *epoch = calloc(1, sizeof *epoch);

    CHECK(epoch != NULL);
    epoch->node = node;
    epoch->number = number;
    epoch->begin = lineage_end(node->network->lineage, number - 1);
    epoch->carry.is_done = number < node->marks.next && !marks_is_open(&node->marks, number);
    directory_of(epoch->directory, node, number, "");
    const bool runs = may_run(node, &epoch->seat, number);
    enum status status = network_file(&epoch->file, node->network, number, error);
    if (status == OK) status = epoch_open(epoch, mode, runs, error->text);
    if (status != OK) {
        epoch_close(epoch);
        free(epoch);
        return status;
    }
    if (node->newest != NULL)
        node->newest->next = epoch;
    else
        node->oldest = epoch;
    node->newest = epoch;
    return OK;
}

static enum status write_handovers(const struct node *node, struct error_line *error)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" HANDOVERS_FILE, node->options.data_directory);
    return network_write(node->network, path, error);
}

/* The store of an epoch that has ended, if there is one. Only ERR_IO is an error: peers can replace what is left out. */
static enum status open_ended(struct node *node, uint64_t number, struct error_line *error)
{
    const bool is_rejoining = node->options.mode == STORE_REJOIN;
    const bool stays_open = number >= node->marks.from &&
                            (number + 1 == node->marks.next || may_run(node, NULL, number));
    char directory[PATH_MAX];

    if (!has_store(node, number)) return OK;
    directory_of(directory, node, number, "");
    const enum status status =
        stays_open ? add_epoch(node, number, STORE_EXISTING, error)
                   : past_find_store(node->past, directory, number, is_rejoining, error);
    if (status == ERR_IO && number >= node->marks.from) return status;
    if (status != OK) log_warn("node: epoch %" PRIu64 " is left out: %s", number, error->text);
    return OK;
}

static enum status open_marked(struct node *node, struct error_line *error)
{
    if (node->marks.next > newest_number(node) + 1)
        return error_line_set(error, ERR_CORRUPT,
                              "%s/" HANDOVERS_FILE ": ends before epoch %" PRIu64
                              ", which ran here; dsn committee update gets them again",
                              node->options.data_directory, node->marks.next - 1);
    enum status status = OK;
    for (uint64_t number = first_number(node); status == OK && number < node->marks.next; number++)
        status = number == newest_number(node) ? add_epoch(node, number, STORE_EXISTING, error)
                                               : open_ended(node, number, error);
    return status;
}

/* --init or --rejoin, later than at the beginning of the network. */
static enum status open_anew(struct node *node, bool is_marked, struct error_line *error)
{
    const char *directory = node->options.data_directory;
    const enum store_mode mode = node->options.mode;
    const uint64_t number = newest_number(node);
    enum status status = OK;

    if (mode == STORE_INIT && (is_marked || has_store(node, first_number(node))))
        return error_line_set(error, ERR_DUPLICATE,
                              "%s: there is a store already; --init never overwrites one",
                              directory);
    if (mkdir(directory, 0700) != 0 && errno != EEXIST)
        return error_line_set(error, ERR_IO, "%s: %s", directory, strerror(errno));
    node->marks = (struct marks){.from = number, .next = number, .forgot = mode == STORE_REJOIN};
    if (may_run(node, NULL, number)) {
        marks_begin(&node->marks, number);
        status = add_epoch(node, number, mode, error);
    }
    for (uint64_t ended = first_number(node); status == OK && ended < number; ended++)
        status = open_ended(node, ended, error);
    if (status == OK) status = past_ensure_floor(node->past, 1, error);
    if (status == OK) status = write_handovers(node, error);
    return status == OK ? marks_write(&node->marks, directory, error) : status;
}

static enum status open_stores(struct node *node, struct error_line *error)
{
    const enum store_mode mode = node->options.mode;
    const uint64_t first = first_number(node);
    enum status status = marks_read(&node->marks, node->options.data_directory, error);
    const bool is_marked = status != ERR_NOT_FOUND;

    if (mode == STORE_EXISTING && is_marked)
        return status == OK ? open_marked(node, error) : status;
    if (mode != STORE_EXISTING &&
        (is_marked || newest_number(node) > first || !may_run(node, NULL, first)))
        return open_anew(node, is_marked, error);
    node->marks = (struct marks){.from = first};
    marks_begin(&node->marks, first);
    status = add_epoch(node, first, mode, error);
    if (status == OK) node->marks.forgot = store_is_rejoined(storage_store(node->newest->storage));
    return status;
}

/* ---- ends and beginnings --------------------------------------------------------------------- */

static bool stays(const struct node *node, const struct change *change)
{
    static struct committee_file next; /* large */
    struct error_line unused;

    return committee_file_of_change(&next, change, &unused) == OK &&
           keyring_find(&node->options.keyring, NULL, &next, node->options.entry.name);
}

static void note_closing(struct epoch *epoch)
{
    const struct closing *closing = core_closing(epoch->core);
    const struct change *change = motions_change(epoch->node, &closing->change);

    if (epoch->is_closing || closing->decided == 0) return;
    epoch->is_closing = true;
    epoch->is_leaving = change != NULL && !stays(epoch->node, change);
    if (epoch->end == NULL)
        log_info("node: epoch %" PRIu64 " is closing since round %" PRIu64, epoch->number,
                 closing->decided);
}

/* Who does not hold the change is told the whole handover by somebody who does. */
static void take_own_handover(struct node *node)
{
    const struct epoch *epoch = epochs_present(node);
    struct preblock last;
    struct quorum quorum;

    if (epoch == NULL || !core_get_handover(epoch->core, &last, &quorum) ||
        epoch->certified < last.index)
        return;
    const struct change *change = motions_change(node, &last.payload);
    if (change != NULL)
        CHECK(lineage_add_parts(node->network->lineage, &last, &quorum, change->bytes) == OK);
}

static void note_end(struct epoch *epoch)
{
    epoch->end = lineage_end(epoch->node->network->lineage, epoch->number);
    epoch->retirement.progress_us = clock_now_us();
    if (epoch->end != NULL)
        marks_note_end(&epoch->node->marks, store_number(storage_store(epoch->storage), META_FLOOR),
                       epoch->end->last.round);
}

/* A member that has only moved listens at its new address for all epochs, and may be late for this one. */
static void keep_past_mesh(const struct epoch *epoch)
{
    const struct committee_file *then = &epoch->file, *now = &epoch->node->network->newest;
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
    const struct lineage *lineage = node->network->lineage;

    if (node->told == lineage_newest(lineage)->epoch) return OK;
    enum status status = network_refresh(node->network, error);
    if (status == OK) status = write_handovers(node, error);
    if (status != OK) return status;
    while (node->told < newest_number(node))
        api_post_handover(node->api, lineage_end(lineage, node->told++));
    motions_clear(node);
    log_info("node: epoch %" PRIu64 " has %u members, from pre-block %" PRIu64 " on", node->told,
             lineage_newest(lineage)->count, lineage_end(lineage, node->told - 1)->last.index + 1);
    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next) {
        if (epoch->end == NULL) note_end(epoch);
        keep_past_mesh(epoch);
    }
    return OK;
}

static enum status start_epoch(struct epoch *epoch, struct error_line *error)
{
    note_end(epoch);
    const enum status status = epoch_start(epoch, error->text);

    if (status == OK) keep_past_mesh(epoch);
    return status;
}

/* A store that is there already was made just before a crash, and has never run. */
static enum status begin_epochs(struct node *node, struct error_line *error)
{
    for (uint64_t number = node->marks.next; number <= newest_number(node); number++) {
        if (!may_run(node, NULL, number)) continue;
        enum status status = add_epoch(node, number,
                                       node->marks.forgot        ? STORE_REJOIN
                                       : has_store(node, number) ? STORE_EXISTING
                                                                 : STORE_INIT,
                                       error);

        marks_begin(&node->marks, number);
        if (status == OK) status = marks_write(&node->marks, node->options.data_directory, error);
        if (status == OK) status = start_epoch(node->newest, error);
        if (status != OK) return status;
        node->clock.waits = 0;
        knocks_move(node, &node->newest->file.entries[node->newest->seat.self]);
        gate_admit(node->gate);
    }
    return OK;
}

/* `carried`: how far the carry-over of this epoch and of all before it has come. */
static bool is_to_retire(struct epoch *epoch, uint64_t carried)
{
    const struct epoch *present = epochs_present(epoch->node);
    struct core_status status;

    core_get_status(epoch->core, &status);
    const struct ended_epoch ended = {
        .number = epoch->number,
        .newest = newest_number(epoch->node),
        .progress = status.quorum_round + status.preblock_index + carried,
        .is_whole = epoch_is_whole(epoch),
        .can_carry = !epoch->carry.is_done && carry_has_successor(epoch),
        .has_alarm = epoch->alarm != NULL,
        .is_present_ready = present != NULL && present->ready,
    };
    return retirement_is_due(&epoch->retirement, &ended, clock_now_us());
}

static enum status retire(struct epoch *epoch, struct error_line *error)
{
    struct node *node = epoch->node;

    if (epoch->alarm != NULL)
        log_error("node: epoch %" PRIu64 ", which has ended: %s", epoch->number, epoch->alarm);
    carry_give_up(epoch);
    epoch_stop(epoch);
    exports_retry(node->exports);
    if (epoch_is_whole(epoch) || epoch->next == NULL) return OK;
    log_warn("node: epoch %" PRIu64 " is given up at pre-block %" PRIu64
             ", before its end at %" PRIu64,
             epoch->number, epoch->made, epoch->end->last.index);
    node->marks.from = u64_max(node->marks.from, epoch->number + 1);
    return marks_write(&node->marks, node->options.data_directory, error);
}

/* The newest committee has our name at our address: it is for us to get the keys. */
static bool is_expected(const struct node *node)
{
    const struct committee_file *file = &node->network->newest;
    const struct address *here = &node->entry.primary;
    authority_t at;

    return committee_file_named(&at, file, node->entry.name) == OK &&
           file->entries[at].primary.port == here->port &&
           strcmp(file->entries[at].primary.host, here->host) == 0;
}

/* Who is no member any more may hold the only copy of what a rollup has not applied. */
static void leave(struct node *node)
{
    const bool may_end = node->options.retain_for_count > 0 && !is_expected(node);

    if (node->newest == NULL || node->newest->end == NULL) {
        node->left_us = 0;
    } else if (node->left_us == 0) {
        node->left_us = clock_now_us();
        log_warn("node: no member of epoch %" PRIu64
                 " has our keys; serving pre-blocks up to %" PRIu64 " until %s",
                 newest_number(node), node->newest->end->last.index,
                 may_end             ? "the rollups have them for good"
                 : is_expected(node) ? "the new keys of this member are beside the old ones"
                                     : "it is stopped, as no --retain-for names a rollup");
    } else if (may_end && hold_last_free(node->hold) >= node->newest->end->last.index &&
               clock_now_us() - node->left_us >= LEAVING_US_MIN) {
        node_stop(node, OK,
                  "it is no member any more, and the rollups have its last pre-block for good");
    }
}

/* Questions of the scout, and when to look again. */
static void look_ahead(struct node *node)
{
    const struct epoch *present = epochs_present(node);
    const bool awaits = present == NULL ? node->newest == NULL : present->last > 0;
    const uint64_t period_us = awaits ? SCOUT_US_EAGER
                               : !node->serving || present == NULL || present->is_closing
                                   ? SCOUT_US_UNWELL
                                   : SCOUT_US_CALM;

    scout_ask(&node->scout, &node->network->newest, clock_now_us(), period_us);
    if (awaits || (present != NULL && present->ready && node->taker != present))
        evtimer_add(node->succession, &(struct timeval){.tv_usec = SCOUT_US_EAGER});
}

static void on_succession(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;
    struct error_line error;
    uint64_t carried = 0;
    (void)fd, (void)what;

    take_own_handover(node);
    scout_collect(&node->scout, node->network->lineage);
    enum status status = take_handovers(node, &error);
    if (status == OK) history_post_tip(node);
    if (status == OK) status = migrator_turn(node, &error);
    if (status == OK) status = begin_epochs(node, &error);
    if (status == OK) status = carry_save(node, &error);
    for (struct epoch *epoch = node->oldest; status == OK && epoch != NULL; epoch = epoch->next) {
        if (epoch->core == NULL) continue;
        note_closing(epoch);
        carried += epoch->carry.place;
        if (epoch->end != NULL && is_to_retire(epoch, carried))
            status = retire(epoch, &error);
        else
            status = old_keys_turn(epoch, &error);
    }
    if (status != OK) node_stop(node, status, error.text);
    if (node->stopping) return;
    submissions_turn(node);
    retention_close_stopped(node);
    history_post_tip(node);
    transfer_turn(node->transfer);
    leave(node);
    look_ahead(node);
}

void epochs_wake(struct node *node)
{
    event_active(node->succession, EV_TIMEOUT, 0);
}

/* ---- life ------------------------------------------------------------------------------------ */

static enum status tell(enum status status, char *ret_error, const struct error_line *error)
{
    _Static_assert(sizeof error->text == NODE_ERROR_BYTES, "one stands in for the other");
    if (status != OK) memcpy(ret_error, error->text, NODE_ERROR_BYTES);
    return status;
}

enum status epochs_open(struct node *node, char *ret_error)
{
    struct error_line error = {""};

    node->succession = evtimer_new(node->base, on_succession, node);
    node->told = first_number(node);
    node->last = UINT64_MAX;
    node->scout.turn = (uint32_t)clock_now_us();
    enum status status = migrator_open(node, &error);
    if (status == OK) status = history_open(node, &error);
    if (status == OK) status = open_stores(node, &error);
    if (status == OK) status = history_start(node, &error);
    return tell(status, ret_error, &error);
}

enum status epochs_start(struct node *node, char *ret_error)
{
    struct error_line error = {""};
    enum status status = take_handovers(node, &error);

    motions_load(node);
    for (struct epoch *epoch = node->oldest; status == OK && epoch != NULL; epoch = epoch->next) {
        if (epoch->core != NULL) status = start_epoch(epoch, &error);
    }
    if (epochs_present(node) != NULL)
        knocks_move(node, &node->newest->file.entries[node->newest->seat.self]);
    if (status == OK) history_post_tip(node);
    epochs_wake(node);
    return tell(status, ret_error, &error);
}

void epochs_close(struct node *node)
{
    for (struct epoch *epoch; (epoch = node->oldest) != NULL; free(epoch)) {
        node->oldest = epoch->next;
        epoch_close(epoch);
    }
    free(node->migrator);
    past_close(node->past);
    motions_clear(node);
    scout_close(&node->scout);
    timer_free(node->succession);
}
