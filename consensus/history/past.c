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

/* Beside the reads there can be a store for each epoch, one run, one turn and the stop. */
#define READS_MAX       1024u
#define JOBS_MAX        (READS_MAX + LINEAGE_HANDOVERS_MAX + 3u)

#define FLOOR_PATH      "%s/retained"
#define FLOOR_HEAD      "version 1\nfrom "
#define FLOOR_BYTES_MAX 64u

enum job_kind { JOB_READ, JOB_STORE, JOB_RUN, JOB_TURN, JOB_STOP };

struct job {
    enum job_kind kind;
    struct storage_request *request; /* READ */
    struct closed_store *store;      /* STORE */
    struct buffer *run;              /* RUN */
    struct digest anchor;            /* RUN */
    uint32_t handovers;              /* RUN: how many of past.handovers are set */
    struct range range;              /* RUN: asked, then stored. READ: damaged */
    struct range lost;               /* RUN, out: no longer held */
    uint64_t mark;                   /* TURN */
    uint64_t floor;                  /* TURN */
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
    const struct handover *handovers[LINEAGE_HANDOVERS_MAX]; /* the loop appends */

    /* The loop's. */
    struct event *done_in; /* NULL: the thread does not run */
    struct past_view view;
    uint32_t handovers_count;
    uint32_t reads;
    bool is_turning;

    /* The thread's, once it runs. */
    struct catalog *catalog;
    struct lineage *lineage;
    uint32_t learnt; /* of `handovers` */
    uint64_t saved_floor;
    struct run run;
};

/* ---- DATA/retained --------------------------------------------------------------------------- */

enum status past_write_floor(const char *data_directory, uint64_t floor, struct error_line *error)
{
    char path[PATH_MAX], text[FLOOR_BYTES_MAX];
    const int len = snprintf(text, sizeof text, FLOOR_HEAD "%" PRIu64 "\n", floor);

    snprintf(path, sizeof path, FLOOR_PATH, data_directory);
    return file_replace(path, (struct bytes){(uint8_t *)text, (size_t)len}, error);
}

/* A damaged file costs only a fetch of what was pruned. */
static void read_floor(struct past *past)
{
    struct error_line unused;
    struct text_file file;
    char *rest = NULL;

    if (access(past->floor_path, F_OK) != 0) return;
    if (text_file_read(&file, past->floor_path, FLOOR_BYTES_MAX, false, &unused) == OK) {
        if (strncmp(file.text, FLOOR_HEAD, strlen(FLOOR_HEAD)) == 0)
            past->view.floor = strtoull(file.text + strlen(FLOOR_HEAD), &rest, 10);
        if (rest != NULL && strcmp(rest, "\n") != 0) past->view.floor = 0;
        text_file_free(&file);
    }
    if (past->view.floor > 0) return;
    log_warn("history: %s: expected the lines \"version 1\" and \"from N\"; assuming from 1",
             past->floor_path);
    past->view.floor = 1;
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
    if (catalog_drop_fork(past->catalog, &past->run, &job->lost, &job->error) != OK) return ERR_IO;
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
        catalog_take_store(past->catalog, job->store);
        break;
    case JOB_RUN:
        if (!past->is_closing) job->status = store_run(past, job);
        break;
    case JOB_TURN:
        if (job->floor > past->saved_floor)
            job->status = past_write_floor(past->options.data_directory, job->floor, &job->error);
        past->saved_floor = job->floor;
        if (!past->is_closing) catalog_turn(past->catalog, job->mark);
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
    struct past_view *view = &past->view;

    job->request = NULL;
    past->reads--;
    if (request->status == OK) {
        ranges_remove(&view->damaged, (struct range){request->index, request->index + 1});
    } else if (ranges_have(&view->held, request->index) &&
               !ranges_have(&view->damaged, request->index)) {
        log_error("history: pre-block %" PRIu64 " cannot be read: %s", request->index,
                  job->error.text);
        ranges_add(&view->damaged, job->range);
    }
    past->options.on_read(past->options.context, request);
}

static void finish(struct past *past, struct job *job)
{
    if (job->status == ERR_IO) {
        past->options.on_failure(past->options.context, job->error.text);
    } else if (job->kind == JOB_READ) {
        finish_read(past, job);
    } else if (job->kind == JOB_RUN) {
        ranges_remove(&past->view.held, job->lost);
        if (job->status == OK) ranges_add(&past->view.held, job->range);
        if (job->status == OK) ranges_remove(&past->view.damaged, job->range);
        past->options.on_run(past->options.context, job->status == OK ? NULL : job->error.text);
    } else if (job->kind == JOB_TURN) {
        ranges_remove(&past->view.held,
                      (struct range){0, job->mark}); /* a run may have come meanwhile */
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

void past_add_store(struct past *past, const char *directory, uint64_t epoch, struct range range)
{
    struct closed_store *store = new_store(past, directory, epoch);

    store->range = range;
    ranges_add(&past->view.held, range);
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
    const struct handover *next;

    while ((next = lineage_end(lineage, lineage_first(lineage)->epoch + past->handovers_count)) !=
           NULL)
        past->handovers[past->handovers_count++] = next;
    post(past, &(struct job){.kind = JOB_RUN,
                             .run = run,
                             .range = asked,
                             .anchor = *anchor,
                             .handovers = past->handovers_count});
}

void past_turn(struct past *past, uint64_t mark)
{
    past->view.floor = u64_max(past->view.floor, mark);
    if (past->is_turning) return;
    ranges_remove(&past->view.held, (struct range){0, mark});
    ranges_remove(&past->view.damaged, (struct range){0, mark});
    past->is_turning = true;
    post(past, &(struct job){.kind = JOB_TURN, .mark = mark, .floor = past->view.floor});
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
    catalog_list_runs(past->catalog, &past->view.held);
    *ret = past;
    return OK;
}

enum status past_find_store(struct past *past,
                            const char *directory,
                            uint64_t epoch,
                            bool checks,
                            struct error_line *error)
{
    struct closed_store *store = new_store(past, directory, epoch);
    const enum status status =
        closed_store_load_range(store) && !checks ? OK : closed_store_open(store, error);

    CHECK(past->done_in == NULL);
    if (status != OK) {
        closed_store_free(store);
        return status;
    }
    closed_store_close(store);
    ranges_add(&past->view.held, store->range);
    catalog_take_store(past->catalog, store);
    return OK;
}

enum status past_ensure_floor(struct past *past, uint64_t floor, struct error_line *error)
{
    if (past->view.floor > 0) return OK;
    past->view.floor = floor;
    return past_write_floor(past->options.data_directory, floor, error);
}

enum status past_start(struct past *past, struct error_line *error)
{
    CHECK(past->view.floor > 0);
    past->saved_floor = past->view.floor;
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
    lineage_free(past->lineage);
    free(past->floor_path);
    free(past);
}
