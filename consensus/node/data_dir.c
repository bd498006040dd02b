#include "consensus/node/data_dir.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/alarm_file.h"
#include "common/directory.h"
#include "common/log.h"
#include "consensus/node/epochs/marks.h"
#include "consensus/node/internal.h"
#include "consensus/node/rejoin_mark.h"

static void directory_of(char ret[PATH_MAX],
                         const struct node *node,
                         uint64_t number,
                         const char *rest)
{
    if (number == epochs_first_number(&node->epochs))
        snprintf(ret, PATH_MAX, "%s%s", node->runtime.options.data_directory, rest);
    else
        snprintf(ret, PATH_MAX, "%s/epoch-%" PRIu64 "%s", node->runtime.options.data_directory,
                 number, rest);
}

/* Then every function here decides as usual, but writes nothing and adds no epoch to the list. */
static bool only_checks(const struct node *node)
{
    return node->runtime.options.only_checks;
}

static bool has_store(const struct node *node, uint64_t number)
{
    char path[PATH_MAX];

    directory_of(path, node, number, "/meta");
    return access(path, F_OK) == 0;
}

bool data_dir_may_run(const struct node *node, struct seat *ret_seat, uint64_t number)
{
    static struct committee_file file; /* large */
    struct error_line unused;

    return marks_runs(&node->epochs.marks, number, epochs_newest_number(&node->epochs)) &&
           network_file(&file, node->runtime.network, number, &unused) == OK &&
           keyring_find(&node->runtime.options.keyring, ret_seat, &file,
                        node->runtime.options.entry.name);
}

/* As the newest of the list. */
static enum status add_epoch(struct node *node,
                             uint64_t number,
                             enum store_mode mode,
                             struct error_line *error)
{
    struct epoch *epoch = calloc(1, sizeof *epoch);

    CHECK(epoch != NULL);
    epoch->runtime = &node->runtime;
    epoch->list = &node->epochs;
    epoch->number = number;
    epoch->begin = lineage_end(node->runtime.network->lineage, number - 1);
    carry_open(epoch);
    directory_of(epoch->directory, node, number, "");
    const bool runs = data_dir_may_run(node, &epoch->seat, number);
    enum status status = network_file(&epoch->file, node->runtime.network, number, error);
    if (status == OK)
        status =
            (only_checks(node) ? epoch_check : epoch_open)(epoch, node, mode, runs, error->text);
    if (status == OK && only_checks(node)) {
        past_forget_needless(node->history.stores.past, epoch->lost,
                             number == epochs_newest_number(&node->epochs));
        node->checked_lost += lost_count(epoch->lost);
    }
    if (status != OK || only_checks(node)) {
        epoch_close(epoch);
        free(epoch);
        return status;
    }
    if (node->epochs.newest != NULL)
        node->epochs.newest->next = epoch;
    else
        node->epochs.oldest = epoch;
    node->epochs.newest = epoch;
    return OK;
}

enum status data_dir_write_handovers(const struct node *node, struct error_line *error)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" HANDOVERS_FILE, node->runtime.options.data_directory);
    return network_write(node->runtime.network, path, error);
}

/* The store of an epoch that has ended, if there is one. Only ERR_IO is an error: peers can replace what is left out. */
static enum status open_ended(struct node *node, uint64_t number, struct error_line *error)
{
    const bool is_rejoining = node->runtime.options.mode == STORE_REJOIN;
    const bool stays_open =
        number >= node->epochs.marks.from &&
        (number + 1 == node->epochs.marks.next || data_dir_may_run(node, NULL, number));
    char directory[PATH_MAX];

    directory_of(directory, node, number, "");
    if (!only_checks(node)) closed_store_finish_removal(directory);
    if (!has_store(node, number)) return OK;
    if (only_checks(node) && !stays_open) {
        /* A node that runs could not open the store meanwhile. */
        if (!data_dir_is_in_use(node) && !closed_store_has_all_files(directory))
            (void)add_epoch(node, number, STORE_EXISTING, error);
        return OK;
    }
    const enum status status = stays_open ? add_epoch(node, number, STORE_EXISTING, error)
                                          : past_find_store(node->history.stores.past, directory,
                                                            number, is_rejoining, error);
    if (status == ERR_IO && number >= node->epochs.marks.from) return status;
    if (status != OK) log_warn("node: epoch %" PRIu64 " is left out: %s", number, error->text);
    return OK;
}

static enum status open_marked(struct node *node, struct error_line *error)
{
    if (node->epochs.marks.next > epochs_newest_number(&node->epochs) + 1)
        return error_line_set(error, ERR_CORRUPT,
                              "%s/" HANDOVERS_FILE ": ends before epoch %" PRIu64
                              ", which ran here; dsn committee update gets them again",
                              node->runtime.options.data_directory, node->epochs.marks.next - 1);
    enum status status = OK;
    for (uint64_t number = epochs_first_number(&node->epochs);
         status == OK && number < node->epochs.marks.next; number++)
        status = number == epochs_newest_number(&node->epochs)
                     ? add_epoch(node, number, STORE_EXISTING, error)
                     : open_ended(node, number, error);
    return status;
}

/* --init or --rejoin, later than at the beginning of the network. */
static enum status open_anew(struct node *node, bool is_marked, struct error_line *error)
{
    const char *directory = node->runtime.options.data_directory;
    const enum store_mode mode = node->runtime.options.mode;
    const uint64_t number = epochs_newest_number(&node->epochs);
    enum status status = OK;

    if (mode == STORE_INIT && (is_marked || has_store(node, epochs_first_number(&node->epochs))))
        return error_line_set(error, ERR_DUPLICATE,
                              "%s: there is a store already; --init never overwrites one",
                              directory);
    if (!only_checks(node) && !directory_ensure(directory, 0700))
        return error_line_set(error, ERR_IO, "%s: %s", directory, strerror(errno));
    node->epochs.marks =
        (struct marks){.from = number, .next = number, .forgot = mode == STORE_REJOIN};
    if (data_dir_may_run(node, NULL, number)) {
        marks_begin(&node->epochs.marks, number);
        status = add_epoch(node, number, mode, error);
    }
    for (uint64_t ended = epochs_first_number(&node->epochs); status == OK && ended < number;
         ended++)
        status = open_ended(node, ended, error);
    if (only_checks(node)) return status;
    if (status == OK) status = past_ensure_floor(node->history.stores.past, 1, error);
    if (status == OK) status = data_dir_write_handovers(node, error);
    return status == OK ? marks_write(&node->epochs.marks, directory, error) : status;
}

/* The previous start had --rejoin too. OK only if the store of that start is damaged or gone, or has lost batches. */
static enum status check_repeated_rejoin(struct node *node,
                                         uint64_t number,
                                         struct error_line *error)
{
    if (number < epochs_first_number(&node->epochs) || number > epochs_newest_number(&node->epochs))
        return OK;
    const enum status status = add_epoch(node, number, STORE_EXISTING, error);
    const bool has_lost = node->checked_lost > 0 || (node->epochs.newest != NULL &&
                                                     lost_count(node->epochs.newest->lost) > 0);

    node->checked_lost = 0;
    if (status == OK && has_lost) {
        data_dir_close(node);
        return OK;
    }
    if (status == OK)
        return error_line_set(error, ERR_DUPLICATE,
                              "%s: has rejoined at its last start, and the store is intact; start "
                              "without --rejoin",
                              node->runtime.options.data_directory);
    return status == ERR_IO || status == ERR_CONFIG || status == ERR_VERSION ? status : OK;
}

bool data_dir_is_in_use(const struct node *node)
{
    char directory[PATH_MAX];

    directory_of(directory, node, epochs_newest_number(&node->epochs), "");
    return store_is_in_use(directory);
}

enum status data_dir_check_formats(const struct node *node, struct error_line *error)
{
    char directory[PATH_MAX];
    enum status status = OK;

    for (uint64_t number = epochs_first_number(&node->epochs);
         status == OK && number <= epochs_newest_number(&node->epochs); number++) {
        directory_of(directory, node, number, "");
        if (has_store(node, number)) status = store_check_format(error->text, directory);
    }
    return status;
}

/* A --rejoin that was on before the alarm is no answer to it. */
static enum status check_alarm(const struct node *node, struct error_line *error)
{
    const char *directory = node->runtime.options.data_directory;
    const bool is_left_on = rejoin_mark_is_there(directory);
    struct stored_alarm alarm;

    if (alarm_file_read(&alarm, directory) != OK ||
        alarm.epoch < epochs_newest_number(&node->epochs) ||
        (node->runtime.options.mode == STORE_REJOIN && !is_left_on))
        return OK;
    return error_line_set(error, ERR_CONFLICT,
                          "%s: has stopped with a safety alarm: %s. Remove its cause "
                          "(docs/operate/runbook.md#safety-alarms), then %sstart with --rejoin",
                          directory, alarm.reason,
                          is_left_on ? "delete the file \"" REJOIN_MARK_FILE "\" and " : "");
}

static enum status open_stores(struct node *node, struct error_line *error)
{
    const enum store_mode mode = node->runtime.options.mode;
    const uint64_t first = epochs_first_number(&node->epochs);
    enum status status =
        marks_read(&node->epochs.marks, node->runtime.options.data_directory, error);
    const bool is_marked = status != ERR_NOT_FOUND;

    if (mode == STORE_REJOIN && (status == OK || !is_marked) &&
        rejoin_mark_is_there(node->runtime.options.data_directory)) {
        status =
            check_repeated_rejoin(node, is_marked ? node->epochs.marks.next - 1 : first, error);
        if (status != OK) return status;
    }
    if (mode == STORE_EXISTING && is_marked)
        return status == OK ? open_marked(node, error) : status;
    if (mode != STORE_EXISTING && (is_marked || epochs_newest_number(&node->epochs) > first ||
                                   !data_dir_may_run(node, NULL, first)))
        return open_anew(node, is_marked, error);
    node->epochs.marks = (struct marks){.from = first};
    marks_begin(&node->epochs.marks, first);
    status = add_epoch(node, first, mode, error);
    if (status == OK && !only_checks(node))
        node->epochs.marks.forgot = store_is_rejoined(storage_store(node->epochs.newest->storage));
    return status;
}

enum status data_dir_open(struct node *node, struct error_line *error)
{
    enum status status = check_alarm(node, error);

    if (status == OK) status = open_stores(node, error);
    if (status == OK && !only_checks(node)) alarm_file_remove(node->runtime.options.data_directory);
    return status;
}

/* A store that is there already was made just before a crash, and has never run. */
enum status data_dir_begin_epoch(struct node *node, uint64_t number, struct error_line *error)
{
    const enum status status = add_epoch(node, number,
                                         node->epochs.marks.forgot ? STORE_REJOIN
                                         : has_store(node, number) ? STORE_EXISTING
                                                                   : STORE_INIT,
                                         error);

    marks_begin(&node->epochs.marks, number);
    return status == OK
               ? marks_write(&node->epochs.marks, node->runtime.options.data_directory, error)
               : status;
}

/* The newest one stays, because it tells where this member's history ends. */
static bool is_unused(const struct node *node, const struct epoch *epoch)
{
    return epoch->core == NULL && epoch->next != NULL && epoch->reads == 0 &&
           !epoch->carry.progress.is_reading && !submissions_need_epoch(node->submissions, epoch);
}

static void pass_to_history(struct node *node, struct epoch *epoch)
{
    struct storage_stats stats;
    struct stored_holes holes = {0};
    struct chain_ranges spans;

    struct lost_batches *lost = lost_ref(epoch->lost);
    storage_get_stats(epoch->storage, &stats);
    stored_holes_copy(&holes, storage_holes(epoch->storage));
    epoch_close(epoch);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        spans.of[ns] = epoch_span(epoch, ns);
    past_add_store(node->history.stores.past, epoch->directory, epoch->number, &spans, &holes, lost,
                   &stats);
    stored_holes_close(&holes);
}

void data_dir_close_stopped(struct node *node)
{
    for (struct epoch **link = &node->epochs.oldest, *epoch; (epoch = *link) != NULL;) {
        if (!is_unused(node, epoch)) {
            link = &epoch->next;
            continue;
        }
        /* From here on no snapshot names the epoch, and no thread still uses one that did. */
        publish_now(node->publisher);
        snapshot_lock_epochs(node->board);
        *link = epoch->next;
        snapshot_unlock_epochs(node->board);
        pass_to_history(node, epoch);
        free(epoch);
    }
}

void data_dir_close(struct node *node)
{
    for (struct epoch *epoch; (epoch = node->epochs.oldest) != NULL; free(epoch)) {
        node->epochs.oldest = epoch->next;
        epoch_close(epoch);
    }
    node->epochs.newest = NULL;
}
