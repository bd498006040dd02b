#include "sequencer/rollup/state.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"

/* A kernel misses a level only when Tezos cannot load its successor. */
#define TIME_AGE_LEVELS_MAX 10

#define HEAD_KEYS                                                                                  \
    (ROLLUP_ACCEPTED | ROLLUP_ACCEPTED_DIGEST | ROLLUP_APPLIED | ROLLUP_APPLIED_DIGEST |           \
     ROLLUP_FORMAT | ROLLUP_HEAD | ROLLUP_SETTINGS | ROLLUP_CURSOR | ROLLUP_EPOCH | ROLLUP_ITEMS | \
     ROLLUP_FORCINGS | ROLLUP_TIME | ROLLUP_HALT)

/* Tezos' machine writes it at the end of any kernel's first run. */
#define HAS_RUN_PATH "/readonly/kernel/env/reboot_counter"

struct read {
    struct rollup_client *client;
    struct rollup_state state;
    rollup_state_done *done;
    void *context;
    bool was_wrapped;
    bool may_change_chain;
    bool is_bare;
    size_t left;
    enum status status;
    struct error_line error;
};

/* That the rollup is another one matters more than a failure beside it. */
static void read_end(struct read *read, enum status status, const struct error_line *error)
{
    const struct rollup_state *state = &read->state;

    if (status == ERR_CONFIG || (status != OK && read->status == OK)) {
        read->status = status;
        read->error = *error;
    }
    if (--read->left > 0) return;
    if (read->is_bare) { /* no finalized value is DSN's, so none is malformed */
        read->status = OK;
        read->state.finalized = read->state.final_items = 0;
    }
    if (read->status == OK &&
        (state->applied > state->accepted || state->finalized > UINT64_MAX / 2))
        read->status =
            error_line_set(&read->error, ERR_MALFORMED, "applied index %llu, but accepted %llu",
                           (unsigned long long)state->applied, (unsigned long long)state->accepted);
    if (read->status == OK) {
        read->done(read->context, OK, state, NULL);
    } else {
        read->done(read->context, read->status, NULL, read->error.text);
    }
    free(read);
}

static void find_closure(struct read *read, const struct rollup_read *head)
{
    struct rollup_state *state = &read->state;

    if (head->status == ERR_IO) return;
    state->is_foreign = head->status == ERR_CONFIG;
    state->has_replaced = head->has_replaced;
    if (!head->is_wrapped && read->was_wrapped)
        (void)snprintf(state->closed, sizeof state->closed, "the rollup has left DSN");
    else if ((head->progress.options.flags & WRAPPED_LEAVE) != 0)
        (void)snprintf(state->closed, sizeof state->closed, "the rollup is leaving DSN");
    else if ((head->progress.flags & (WRAPPED_IS_STARTED | WRAPPED_HAS_COMMITTEE)) ==
             WRAPPED_IS_STARTED)
        (void)snprintf(state->closed, sizeof state->closed, "the rollup has no committee");
    else if ((head->is_wrapped || read->may_change_chain) && head->status == ERR_CONFIG)
        (void)snprintf(state->closed, sizeof state->closed,
                       "the rollup follows another committee: %.200s", head->error.text);
}

/* A new rollup has DSN's kernel, also from an installer, before its first run is final. */
static void on_has_run(void *context, const json_t *json, const char *failure)
{
    struct read *read = context;

    read->is_bare = failure == NULL && json_is_string(json);
    if (read->is_bare)
        (void)snprintf(read->state.closed, sizeof read->state.closed,
                       "the rollup runs no DSN kernel: it has left DSN, has not adopted it yet, or "
                       "needs another --kernel-state");
    read_end(read, OK, NULL);
}

/* A kernel that stores L1's time does so in each level. If its successor does not, the value stays and grows old. */
static uint64_t recent_seconds(const struct l1_time *time, int32_t level)
{
    return (int64_t)level - time->level <= TIME_AGE_LEVELS_MAX ? time->seconds : 0;
}

static void on_head(void *context, const struct rollup_read *head)
{
    struct read *read = context;
    struct rollup_state *state = &read->state;
    const struct rollup_values *values = &head->values;

    state->installed = (values->present & ROLLUP_ACCEPTED) != 0;
    state->accepted = values->accepted;
    state->accepted_digest = values->accepted_digest;
    state->applied = values->applied;
    state->applied_digest = values->applied_digest;
    state->format = values->format;
    state->epoch = values->epoch;
    state->items = values->items;
    state->forcings = values->forcings;
    state->has_head = (values->present & ROLLUP_HEAD) != 0;
    state->head = values->head;
    state->settings = values->settings;
    state->skipped = values->skipped;
    state->faulty = values->faulty;
    memcpy(state->cursor, values->cursor, sizeof state->cursor);
    memcpy(state->halt, values->halt, sizeof state->halt);
    state->l1_seconds =
        head->is_wrapped ? head->progress.l1_time : recent_seconds(&values->time, state->level);
    state->is_ours = head->status == OK;
    state->is_wrapped = head->is_wrapped;
    state->wrapper = head->progress.options.version;
    state->guest_runs = head->progress.runs;
    state->guest_work = head->progress.work;
    find_closure(read, head);
    if (head->status == ERR_NOT_FOUND && !head->is_wrapped && !read->was_wrapped) {
        char path[TEZOS_PATH_BYTES];

        read->left++;
        rollup_get(read->client, on_has_run, read, "%s",
                   tezos_durable_path(path, TEZOS_VALUE, "finalized", HAS_RUN_PATH));
    }
    const bool is_known = head->status == ERR_NOT_FOUND || state->closed[0] != '\0';
    read_end(read, is_known ? OK : head->status, &head->error);
}

static void on_finalized(void *context, const struct rollup_read *finalized)
{
    struct read *read = context;

    read->state.is_final_ours = read->may_change_chain &&
                                finalized->is_wrapped == read->was_wrapped &&
                                finalized->status == OK;
    if (read->may_change_chain && !read->state.is_final_ours && finalized->status != ERR_IO) {
        read_end(read, OK, NULL); /* it is from before the adoption, or of another committee */
        return;
    }
    read->state.finalized = finalized->values.applied;
    read->state.final_wrapper = finalized->progress.options.version;
    read->state.final_items = finalized->values.items;
    read_end(read, finalized->status, &finalized->error);
}

void rollup_state_read(struct rollup_client *client,
                       rollup_state_done *done,
                       void *context,
                       int32_t level,
                       const char *hash,
                       const struct rollup_source *source,
                       bool was_wrapped,
                       bool is_governed)
{
    const struct rollup_source unchecked = {.prefix = source->prefix};
    struct rollup_source at_head = *source;
    struct read *read = calloc(1, sizeof *read);

    CHECK(read != NULL);
    CHECK(strlen(hash) < sizeof read->state.hash);
    read->state.level = level;
    memcpy(read->state.hash, hash, strlen(hash) + 1);
    read->client = client;
    read->done = done;
    read->context = context;
    read->was_wrapped = was_wrapped;
    read->may_change_chain = was_wrapped || is_governed;
    read->left = 2;
    at_head.asks_if_replaced = read->may_change_chain;
    rollup_get_values(client, on_head, read, &at_head, hash, HEAD_KEYS);
    rollup_get_values(client, on_finalized, read, read->may_change_chain ? source : &unchecked,
                      "finalized", ROLLUP_APPLIED | ROLLUP_ITEMS);
}
