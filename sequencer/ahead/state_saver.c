#include "sequencer/ahead/state_saver.h"

#include <event2/event.h>
#include <pthread.h>
#include <stdlib.h>

#include "common/log.h"
#include "common/mailbox.h"

/* After a failed save. */
#define RETRY_SECONDS 10u

struct state_saver {
    struct state_saver_options options;
    struct state_store *store;
    struct mailbox *mailbox; /* the thread posts when its job is done */
    struct event *done;
    struct event *tick;
    pthread_t thread;
    bool busy;
    bool loaded;
    const char *obstacle;
    bool disabled; /* the store has another format version, and is left as it is */
    bool must_discard;
    uint32_t wait_seconds;
    struct saved_state saved;

    /* The thread's while `busy`. */
    struct saved_state next;
    enum status status;
    struct error_line error;
};

static void *run_job(void *context)
{
    struct state_saver *saver = context;

    if (saver->loaded && saver->options.before_save != NULL)
        saver->options.before_save(saver->options.context);
    saver->status = saver->loaded
                        ? state_store_save(saver->store, &saver->saved, &saver->next, &saver->error)
                        : state_store_load(saver->store, &saver->next, &saver->error);
    CHECK(mailbox_post(saver->mailbox, saver));
    return NULL;
}

static void start_job(struct state_saver *saver)
{
    saver->busy = true;
    CHECK(pthread_create(&saver->thread, NULL, run_job, saver) == 0);
}

static const char *obstacle_of(enum status load)
{
    if (load == ERR_CONFLICT) return "another process has its saved state open";
    return load == ERR_IO ? "it cannot read its saved state; the log says why" : NULL;
}

static void finish_job(struct state_saver *saver)
{
    const char *what = saver->options.is_copy ? "copy" : "state";

    if (!saver->busy) return;
    CHECK(pthread_join(saver->thread, NULL) == 0);
    mailbox_drain_fd(saver->mailbox);
    CHECK(mailbox_take(saver->mailbox) == saver);
    saver->busy = false;
    const char *before = saver->obstacle;
    saver->obstacle = saver->loaded || saver->options.is_copy ? NULL : obstacle_of(saver->status);
    if (saver->obstacle != NULL && saver->obstacle != before)
        log_error("optimistic: %s; serving no state until it loads", saver->error.text);
    if (saver->obstacle != NULL) return;
    /* After a failed save the files still have the state before, which a replay of outcomes may need. */
    const bool is_kept = saver->status != OK && saver->next.view != NULL;
    saved_state_clear(is_kept ? &saver->next : &saver->saved);
    if (!is_kept) saver->saved = saver->next;
    saver->next = (struct saved_state){0};
    if (saver->status == ERR_VERSION) {
        log_error("optimistic: %s; this build saves no %s while that directory is there",
                  saver->error.text, what);
        saver->disabled = true;
    } else if (saver->status != OK && saver->loaded) {
        log_error("optimistic: cannot save the %s: %s; trying again in %u s", what,
                  saver->error.text, RETRY_SECONDS);
        saver->wait_seconds = RETRY_SECONDS;
    } else if (saver->status != OK) {
        log_warn("optimistic: the saved %s is not used: %s", what, saver->error.text);
    }
    saver->loaded = true;
}

static void start_save(struct state_saver *saver)
{
    if (saver->busy || saver->disabled || !saver->loaded) return;
    if (saver->must_discard ||
        (saver->wait_seconds == 0 && saver->options.snapshot(saver->options.context, &saver->next)))
        start_job(saver);
    saver->must_discard = false;
}

static void on_done(evutil_socket_t fd, short what, void *context)
{
    struct state_saver *saver = context;
    const bool was_load = !saver->loaded;

    (void)fd;
    (void)what;
    finish_job(saver);
    if (saver->must_discard) start_save(saver);
    if (was_load && saver->loaded) saver->options.on_loaded(saver->options.context);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct state_saver *saver = context;

    (void)fd;
    (void)what;
    if (saver->wait_seconds > 0) saver->wait_seconds--;
    if (saver->obstacle != NULL && !saver->busy) start_job(saver);
    start_save(saver);
}

struct state_saver *state_saver_open(const struct state_saver_options *options)
{
    struct state_saver *saver = calloc(1, sizeof *saver);

    CHECK(saver != NULL && mailbox_open(&saver->mailbox, 1) == OK);
    saver->options = *options;
    saver->store = state_store_new(options->directory);
    saver->done =
        event_new(options->base, mailbox_fd(saver->mailbox), EV_READ | EV_PERSIST, on_done, saver);
    saver->tick = event_new(options->base, -1, EV_PERSIST, on_tick, saver);
    CHECK(saver->done != NULL && saver->tick != NULL);
    event_add(saver->done, NULL);
    event_add(saver->tick, &(struct timeval){1, 0});
    start_job(saver);
    return saver;
}

void state_saver_close(struct state_saver *saver)
{
    if (saver == NULL) return;
    finish_job(saver);
    start_save(saver);
    finish_job(saver);
    saved_state_clear(&saver->saved);
    state_store_close(saver->store);
    event_free(saver->tick);
    event_free(saver->done);
    mailbox_close(saver->mailbox);
    free(saver);
}

const struct saved_state *state_saver_state(const struct state_saver *saver)
{
    return saver == NULL || saver->saved.view == NULL ? NULL : &saver->saved;
}

const char *state_saver_obstacle(const struct state_saver *saver)
{
    return saver == NULL ? NULL : saver->obstacle;
}

void state_saver_discard(struct state_saver *saver)
{
    if (saver == NULL) return;
    saver->must_discard = true;
    start_save(saver);
}
