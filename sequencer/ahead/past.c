#include "sequencer/ahead/past.h"

#include <inttypes.h>
#include <stdio.h>

#include "sequencer/ahead/takeover.h"

/* Octez answers 500 for a block that it has deleted or never had. Other failures say nothing about the block. */
static bool is_refused(const struct past *past)
{
    const int status = rollup_copy_http_status(past->copy);

    return status == 500 || status == 404;
}

static void on_values(void *context, struct durable *values, const char *failure)
{
    struct past *past = context;
    const bool has_refused = failure != NULL && is_refused(past);

    past->copy = NULL;
    past_cancel(past);
    past->done(past->context, values, failure, has_refused);
}

static void ask(struct past *past,
                rollup_copy_done *done,
                int32_t level,
                const struct durable *only)
{
    char block[16];

    (void)snprintf(block, sizeof block, "%" PRId32, level);
    past->asked = level;
    past->copy = shared_start_copy(past->shared, done, past, block, only);
}

static void narrow(struct past *past);

static void on_probe(void *context, struct durable *values, const char *failure)
{
    struct past *past = context;
    const struct past_query *query = &past->query;

    if (failure != NULL && !is_refused(past)) {
        on_values(past, NULL, failure);
        return;
    }
    const bool is_reached = failure == NULL && durable_has(values, durable_path(query->path)) > 0 &&
                            durable_number(values, durable_path(query->path)) >= query->least &&
                            (query->is_any_chain || takeover_is_done(values, past->shared));
    durable_close(values);
    *(is_reached ? &past->found : &past->before) = past->asked;
    narrow(past);
}

static void narrow(struct past *past)
{
    const struct ahead_options *options = &past->shared->options;
    char key[ROLLUP_IDENTITY_KEY_BYTES];

    if (past->found - past->before <= 1) {
        ask(past, on_values, past->found - past->query.takes_block_before, past->query.only);
        return;
    }
    struct durable *paths = durable_new();
    network_rollup_key(key, options->committee, options->namespace);
    if (!past->query.is_any_chain) durable_set(paths, durable_path(key), text_view(""));
    durable_set(paths, durable_path(past->query.path), text_view(""));
    ask(past, on_probe, past->before + (past->found - past->before) / 2, paths);
    durable_close(paths);
}

void past_find(struct past *past, struct past_query query)
{
    CHECK(past->copy == NULL);
    past->query = query;
    past->before = 0;
    past->found = past->shared->rollup->state.level;
    narrow(past);
}

void past_read_final(struct past *past, struct durable *only)
{
    CHECK(past->copy == NULL);
    past->query = (struct past_query){.only = only};
    past->copy = shared_start_copy(past->shared, on_values, past, "finalized", only);
}

void past_cancel(struct past *past)
{
    rollup_copy_cancel(past->copy);
    durable_close(past->query.only);
    past->copy = NULL;
    past->query.only = NULL;
}
