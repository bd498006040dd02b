#include "consensus/history/past.h"

#include <errno.h>
#include <event2/event.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"
#include "common/mailbox.h"

/* Beside the reads there can be a store for each epoch, two runs, one turn and the stop. */
#define READS_MAX       1024u
#define JOBS_MAX        (READS_MAX + LINEAGE_HANDOVERS_MAX + 4u)

#define FLOOR_PATH      "%s/retained"
#define FLOOR_BYTES_MAX (32u * NAMESPACES_MAX)

enum job_kind { JOB_READ, JOB_STORE, JOB_RUN, JOB_KEEP, JOB_TURN, JOB_STOP };

struct job {
    enum job_kind kind;
    struct storage_request *request; /* READ */
    struct closed_store *store;      /* STORE */
    struct buffer *run;              /* RUN, KEEP */
    struct digest anchor;            /* RUN */
    uint32_t handovers;              /* RUN: how many of past.handovers are set */
    struct range range;              /* RUN: asked, then stored. READ: damaged */
    struct chain_ranges ranges;      /* RUN, out: no longer held. TURN, out: movable */
    struct chain_marks marks;        /* TURN */
    struct chain_marks floors;       /* TURN */
    struct catalog_bytes bytes;      /* TURN, out */
    enum status status;
    struct error_line error;
};

struct past {
    struct past_options options;
    char *floor_path;
    struct mailbox *jobs;
    struct mailbox *done;
    pthread_t thread;
    atomic_bool is_closing;
    const struct handover *handovers[LINEAGE_HANDOVERS_MAX * NAMESPACES_MAX]; /* the loop appends */

    /* The loop's. */
    struct event *done_in; /* NULL: the thread does not run */
    struct past_view view;
    struct ranges first_runs[NAMESPACES_MAX]; /* in the whole run files, at opening */
    uint32_t handovers_count;
    uint32_t epochs_count; /* that they end */
    uint32_t reads;
    bool is_turning;

    /* The thread's, once it runs. */
    struct catalog *catalog;
    struct lineage *lineage;
    uint32_t learnt; /* of `handovers` */
    struct chain_marks saved_floors;
    struct run run;
};

/* ---- DATA/retained --------------------------------------------------------------------------- */

static size_t format_floors(char ret[FLOOR_BYTES_MAX], const struct chain_marks *floors)
{
    namespace_t last = NAMESPACES_MAX - 1;

    while (last > 0 && tagged_number(floors->of[last]) <= 1)
        last--;
    size_t len = (size_t)snprintf(ret, FLOOR_BYTES_MAX, "version %d\n", last > 0 ? 2 : 1);
    for (namespace_t ns = 0; ns <= last; ns++)
        len += (size_t)snprintf(ret + len, FLOOR_BYTES_MAX - len, "from %" PRIu64 "\n",
                                tagged_number(floors->of[ns]));
    return len;
}

static enum status write_floors(const char *data_directory,
                                const struct chain_marks *floors,
                                struct error_line *error)
{
    char path[PATH_MAX], text[FLOOR_BYTES_MAX];

    snprintf(path, sizeof path, FLOOR_PATH, data_directory);
    return file_replace(path, (struct bytes){(uint8_t *)text, format_floors(text, floors)}, error);
}

enum status past_write_floor(const char *data_directory, uint64_t floor, struct error_line *error)
{
    return write_floors(data_directory, &(struct chain_marks){{floor}}, error);
}

/* Changes nothing unless format_floors gives the same text. */
static void parse_floors(struct chain_marks *floors, char *text)
{
    struct chain_marks found = *floors;
    char expected[FLOOR_BYTES_MAX], *rest = text;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX && (rest = strstr(rest, "from ")) != NULL; ns++)
        found.of[ns] = tagged(ns, u64_max(strtoull(rest + strlen("from "), &rest, 10), 1));
    (void)format_floors(expected, &found);
    if (strcmp(text, expected) == 0) *floors = found;
}

/* A damaged file costs only a fetch of what was pruned. */
static void read_floor(struct past *past)
{
    struct error_line unused;
    struct text_file file;

    for (namespace_t ns = 1; ns < NAMESPACES_MAX; ns++)
        past->view.floors.of[ns] = tagged(ns, 1);
    if (access(past->floor_path, F_OK) != 0) return;
    if (text_file_read(&file, past->floor_path, FLOOR_BYTES_MAX, false, &unused) == OK) {
        parse_floors(&past->view.floors, file.text);
        text_file_free(&file);
    }
    if (past->view.floors.of[0] > 0) return;
    log_warn("history: %s: expected the lines \"version 1\" and \"from N\"; assuming from 1",
             past->floor_path);
    past->view.floors.of[0] = 1;
}

/* ---- the thread ------------------------------------------------------------------------------ */

static enum status store_run(struct past *past, struct job *job)
{
    const struct bytes bytes = {job->run->data, job->run->len};

    while (past->learnt < job->handovers)
        CHECK(lineage_add(past->lineage, past->handovers[past->learnt++]->bytes) == OK);
    const enum status status =
        run_check(&past->run, bytes, job->range, &job->anchor, past->lineage, &job->error);
    if (status != OK) return status;
    job->range = past->run.range;
    if (catalog_drop_fork(past->catalog, &past->run, &job->ranges, &job->error) != OK)
        return ERR_IO;
    return catalog_add_run(past->catalog, &past->run, &job->error);
}

static void work(struct past *past, struct job *job)
{
    struct storage_request *request = job->request;

    switch (job->kind) {
    case JOB_READ:
        if (past->is_closing) break;
        request->subdag = catalog_read(past->catalog, request->index, request->certified,
                                       &job->range, &job->error);
        request->status = request->subdag != NULL ? OK : ERR_MISSING;
        break;
    case JOB_STORE:
        closed_store_save_range(job->store);
        closed_store_save_files(job->store);
        catalog_take_store(past->catalog, job->store);
        break;
    case JOB_RUN:
        if (!past->is_closing) job->status = store_run(past, job);
        job->bytes = catalog_bytes(past->catalog);
        break;
    case JOB_KEEP:
        CHECK(run_split(&past->run, (struct bytes){job->run->data, job->run->len}, job->range));
        job->status = catalog_add_run(past->catalog, &past->run, &job->error);
        break;
    case JOB_TURN:
        if (memcmp(&job->floors, &past->saved_floors, sizeof job->floors) != 0)
            job->status = write_floors(past->options.data_directory, &job->floors, &job->error);
        past->saved_floors = job->floors;
        if (!past->is_closing) catalog_turn(past->catalog, &job->marks);
        job->ranges = catalog_movable(past->catalog);
        job->bytes = catalog_bytes(past->catalog);
        break;
    case JOB_STOP:
        break;
    }
}

static void *thread_main(void *argument)
{
    struct past *past = argument;
    struct pollfd readable = {.fd = mailbox_fd(past->jobs), .events = POLLIN};

    for (bool stops = false; !stops;) {
        struct job *job;

        while ((job = mailbox_take(past->jobs)) == NULL) {
            (void)poll(&readable, 1, -1);
            mailbox_drain_fd(past->jobs);
        }
        stops = job->kind == JOB_STOP;
        work(past, job);
        CHECK(mailbox_post(past->done, job));
    }
    return NULL;
}

/* ---- the loop -------------------------------------------------------------------------------- */

static void post(struct past *past, const struct job *job)
{
    struct job *copy = malloc(sizeof *copy);

    CHECK(copy != NULL);
    *copy = *job;
    CHECK(mailbox_post(past->jobs, copy));
}

static void free_job(struct job *job)
{
    storage_request_free(job->request);
    buffer_unref(job->run);
    free(job);
}

static void finish_read(struct past *past, struct job *job)
{
    struct storage_request *request = job->request;
    const namespace_t ns = tagged_namespace(request->index);
    struct ranges *damaged = &past->view.damaged[ns];

    job->request = NULL;
    past->reads--;
    if (request->status == OK) {
        ranges_remove(damaged, (struct range){request->index, request->index + 1});
    } else if (ranges_have(&past->view.held[ns], request->index) &&
               !ranges_have(damaged, request->index)) {
        log_error("history: pre-block %s cannot be read: %s", index_text(request->index).text,
                  job->error.text);
        ranges_add(damaged, job->range);
    }
    past->options.on_read(past->options.context, request);
}

static void forget_lost(const struct past_view *view, struct range range)
{
    for (size_t i = 0; i < view->lost_count; i++)
        lost_forget(view->lost[i], range.begin, range.end);
}

/* Takes the reference over. Uncertified pre-blocks are not held, so they are fetched in any case. */
static void add_lost_of(struct past *past,
                        const struct closed_store *store,
                        struct lost_batches *lost)
{
    struct past_view *view = &past->view;

    if (lost == NULL) return;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        lost_forget(lost, u64_max(store->ranges.of[ns].end, tagged(ns, 0)), UINT64_MAX);
    view->lost = reallocarray(view->lost, view->lost_count + 1, sizeof(struct lost_batches *));
    CHECK(view->lost != NULL);
    view->lost[view->lost_count++] = lost;
}

/* Of a run file. */
static void add_held(struct past *past, struct range range)
{
    forget_lost(&past->view, range);
    ranges_add(&past->view.held[tagged_namespace(range.begin)], range);
}

static void add_held_of(struct past *past, const struct closed_store *store)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct ranges held = closed_store_held(store, ns);
        const struct handover *end =
            lineage_end_of(past->options.lineage, store->committee->epoch, ns);
        struct range rest = closed_store_uncertified(store, ns);

        ranges_unite(&past->view.held[ns], &held);
        /* A handover is served with its certificate, or not at all. */
        rest.end = end != NULL ? u64_min(rest.end, preblock_tagged_index(&end->last)) : 0;
        ranges_add(&past->view.uncertified[ns], rest);
    }
}

static void forget_below(struct past_view *view, const struct chain_marks *marks)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        ranges_remove(&view->held[ns], (struct range){tagged(ns, 0), marks->of[ns]});
        ranges_remove(&view->uncertified[ns], (struct range){tagged(ns, 0), marks->of[ns]});
        ranges_remove(&view->damaged[ns], (struct range){tagged(ns, 0), marks->of[ns]});
        forget_lost(view, (struct range){tagged(ns, 0), marks->of[ns]});
    }
}

/* The uncertified pre-blocks after a lost range are lost too, even if that range is empty. */
static void forget_uncertified_after(struct ranges *uncertified, struct range lost)
{
    ranges_remove(uncertified, (struct range){lost.end, ranges_skip(uncertified, lost.end)});
}

static void finish(struct past *past, struct job *job)
{
    if (job->status == ERR_IO) {
        past->options.on_failure(past->options.context, job->error.text);
    } else if (job->kind == JOB_READ) {
        finish_read(past, job);
    } else if (job->kind == JOB_RUN) {
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
            ranges_remove(&past->view.held[ns], job->ranges.of[ns]);
            forget_lost(&past->view, job->ranges.of[ns]);
            forget_uncertified_after(&past->view.uncertified[ns], job->ranges.of[ns]);
        }
        past->view.bytes = job->bytes;
        if (job->status == OK) add_held(past, job->range);
        if (job->status == OK)
            ranges_remove(&past->view.damaged[tagged_namespace(job->range.begin)], job->range);
        past->options.on_run(past->options.context, job->status == OK ? NULL : job->error.text);
    } else if (job->kind == JOB_KEEP) {
        add_held(past, job->range);
        past->view.movable = (struct chain_ranges){0};
        past->options.on_kept(past->options.context);
    } else if (job->kind == JOB_TURN) {
        past->view.movable = job->ranges;
        forget_below(&past->view, &job->marks); /* a run may have come meanwhile */
        past->view.bytes = job->bytes;
        past->is_turning = false;
    }
}

/* Callbacks post new jobs, so only those that are done now are taken. */
static void on_done(evutil_socket_t fd, short what, void *context)
{
    struct past *past = context;

    (void)fd, (void)what;
    mailbox_drain_fd(past->done);
    for (size_t count = mailbox_count(past->done); count > 0; count--) {
        struct job *job = mailbox_take(past->done);

        finish(past, job);
        free_job(job);
    }
    if (mailbox_count(past->done) > 0) event_active(past->done_in, EV_READ, 0);
}

const struct past_view *past_view(const struct past *past)
{
    return &past->view;
}

static struct closed_store *new_store(const struct past *past,
                                      const char *directory,
                                      uint64_t epoch)
{
    const struct committee *committee = lineage_committee(past->options.lineage, epoch);

    CHECK(committee != NULL);
    return closed_store_new(directory, committee);
}

void past_add_store(struct past *past,
                    const char *directory,
                    uint64_t epoch,
                    const struct chain_ranges *ranges,
                    const struct stored_holes *holes,
                    struct lost_batches *lost,
                    const struct storage_stats *stats)
{
    struct closed_store *store = new_store(past, directory, epoch);

    store->ranges = *ranges;
    stored_holes_copy(&store->holes, holes);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        store->newest.of[ns] = stats->chains[ns].newest;
        store->chain_bytes[ns] = stats->chains[ns].bytes;
    }
    if (lost == NULL) store->whole_log = stats->log;
    add_held_of(past, store);
    add_lost_of(past, store, lost);
    post(past, &(struct job){.kind = JOB_STORE, .store = store});
}

bool past_read(struct past *past, uint64_t index, bool certified, void *request_context)
{
    if (past->reads == READS_MAX) return false;
    struct storage_request *request = storage_request_new(STORAGE_EXPORT);

    request->index = index;
    request->certified = certified;
    request->context = request_context;
    past->reads++;
    post(past, &(struct job){.kind = JOB_READ, .request = request});
    return true;
}

void past_take_run(struct past *past,
                   struct buffer *run,
                   struct range asked,
                   const struct digest *anchor)
{
    const struct lineage *lineage = past->options.lineage;
    const uint64_t first = lineage_first(lineage)->epoch;

    for (; first + past->epochs_count < lineage_newest(lineage)->epoch; past->epochs_count++)
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
            const struct handover *end = lineage_end_of(lineage, first + past->epochs_count, ns);

            if (end != NULL) past->handovers[past->handovers_count++] = end;
        }
    post(past, &(struct job){.kind = JOB_RUN,
                             .run = run,
                             .range = asked,
                             .anchor = *anchor,
                             .handovers = past->handovers_count});
}

void past_keep_run(struct past *past, struct buffer *run, struct range range)
{
    post(past, &(struct job){.kind = JOB_KEEP, .run = run, .range = range});
}

void past_turn(struct past *past, const struct chain_marks *marks)
{
    struct chain_marks *floors = &past->view.floors;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        floors->of[ns] = u64_max(floors->of[ns], marks->of[ns]);
    if (past->is_turning) return;
    forget_below(&past->view, marks);
    past->is_turning = true;
    post(past, &(struct job){.kind = JOB_TURN, .marks = *marks, .floors = *floors});
}

/* ---- opening and closing --------------------------------------------------------------------- */

enum status past_open(struct past **ret,
                      const struct past_options *options,
                      struct error_line *error)
{
    struct past *past = calloc(1, sizeof *past);

    CHECK(past != NULL);
    past->options = *options;
    past->lineage = lineage_new(lineage_first(options->lineage));
    CHECK(asprintf(&past->floor_path, FLOOR_PATH, options->data_directory) > 0);
    const enum status status =
        catalog_open(&past->catalog, options->data_directory, past->lineage, error);
    if (status != OK) {
        past_close(past);
        return status;
    }
    read_floor(past);
    catalog_list_runs(past->catalog, past->view.held);
    catalog_list_truncated(past->catalog, past->view.damaged);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        past->first_runs[ns] = past->view.held[ns];
        ranges_subtract(&past->first_runs[ns], &past->view.damaged[ns]);
    }
    *ret = past;
    return OK;
}

void past_forget_needless(const struct past *past, struct lost_batches *lost, bool keeps_recent)
{
    for (namespace_t ns = 0; lost != NULL && ns < NAMESPACES_MAX; ns++) {
        const uint64_t needed = keeps_recent ? lost_first_recent(lost, ns) : UINT64_MAX;
        const struct ranges *runs = &past->first_runs[ns];

        lost_forget(lost, tagged(ns, 0), u64_min(past->view.floors.of[ns], needed));
        for (uint32_t i = 0; i < runs->count; i++)
            lost_forget(lost, runs->items[i].begin, runs->items[i].end);
    }
}

enum status past_find_store(struct past *past,
                            const char *directory,
                            uint64_t epoch,
                            bool checks,
                            struct error_line *error)
{
    struct closed_store *store = new_store(past, directory, epoch);
    const bool is_known =
        closed_store_load_range(store) && !checks && closed_store_has_all_files(directory);
    const enum status status = is_known ? OK : closed_store_open(store, error);

    CHECK(past->done_in == NULL);
    if (status != OK) {
        closed_store_free(store);
        return status;
    }
    struct lost_batches *lost = is_known ? NULL : lost_ref(storage_lost(store->storage));
    closed_store_close(store);
    past_forget_needless(past, lost, false);
    add_held_of(past, store);
    add_lost_of(past, store, lost);
    catalog_take_store(past->catalog, store);
    return OK;
}

enum status past_ensure_floor(struct past *past, uint64_t floor, struct error_line *error)
{
    if (past->view.floors.of[0] > 0) return OK;
    past->view.floors.of[0] = floor;
    return past_write_floor(past->options.data_directory, floor, error);
}

enum status past_start(struct past *past, struct error_line *error)
{
    CHECK(past->view.floors.of[0] > 0);
    catalog_delete_drafts(past->catalog);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        struct ranges damaged = past->view.damaged[ns];

        ranges_remove(&damaged, (struct range){0, past->view.floors.of[ns]});
        if (damaged.count > 0)
            log_warn("history: %s/history: truncated files have %" PRIu64 " pre-blocks, from %s on",
                     past->options.data_directory, ranges_size(&damaged),
                     index_text(damaged.items[0].begin).text);
    }
    past->saved_floors = past->view.floors;
    past->view.bytes = catalog_bytes(past->catalog);
    if (mailbox_open(&past->jobs, JOBS_MAX) != OK || mailbox_open(&past->done, JOBS_MAX) != OK ||
        (errno = pthread_create(&past->thread, NULL, thread_main, past)) != 0)
        return error_line_set(error, ERR_IO, "history: cannot start its thread: %s",
                              strerror(errno));
    (void)pthread_setname_np(past->thread, "history");
    past->done_in =
        event_new(past->options.base, mailbox_fd(past->done), EV_READ | EV_PERSIST, on_done, past);
    CHECK(past->done_in != NULL);
    event_add(past->done_in, NULL);
    return OK;
}

void past_close(struct past *past)
{
    if (past == NULL) return;
    if (past->done_in != NULL) {
        event_free(past->done_in);
        past->is_closing = true;
        post(past, &(struct job){.kind = JOB_STOP});
        CHECK(pthread_join(past->thread, NULL) == 0);
        for (struct job *job; (job = mailbox_take(past->done)) != NULL;)
            free_job(job);
    }
    mailbox_close(past->jobs);
    mailbox_close(past->done);
    catalog_close(past->catalog);
    for (size_t i = 0; i < past->view.lost_count; i++)
        lost_unref(past->view.lost[i]);
    free(past->view.lost);
    lineage_free(past->lineage);
    free(past->floor_path);
    free(past);
}
