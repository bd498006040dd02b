#include "sequencer/ahead/copier.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/db/db.h"
#include "common/log.h"
#include "sequencer/ahead/state_saver.h"

#define BLOCK_PATH ROLLUP_CHECKPOINT_PATH "/block"
#define KEYS_PATH  ROLLUP_CHECKPOINT_PATH "/keys"
#define NEWS_PATH  ROLLUP_CHECKPOINT_PATH "/news"

/* A smaller copy gets no checkpoint: starting again at a newer block costs less than catching up. */
#define CHECKPOINT_KEYS_MIN  1000u
#define CHECKPOINT_BYTES_MIN ((uint64_t)16 << 20)

/* Octez answers 500 both for a block that it has deleted and for a passing error. So many heads in a row tell them apart. */
#define REFUSALS_MAX 3u

/* Attempts in a row that copy nothing. A node can run out of memory on `values`, and a block can have a value that it cannot send. */
#define STALLS_WITH_VALUES_MAX 3u
#define STALLS_MAX             100u

#define ADDRESS_TRIES_MAX      5u
#define ADDRESS_TIMEOUT_MS     10000u
#define ADDRESS_BYTES_MAX      4096u
#define NEWS_BYTES_MAX         ((uint64_t)1 << 30)
#define PAUSE_US_MAX           UINT64_C(30000000)
#define LOG_TICKS              10u

struct copier {
    struct copier_options options;
    struct state_saver *saver; /* NULL until there is something to load or save */
    bool is_loading;
    bool is_on_disk;
    struct state_identity identity;
    struct durable *checkpoint; /* or NULL */
    char block[ROLLUP_HASH_BYTES];
    uint32_t refusals;
    uint32_t stalls;
    uint64_t failed_at_key;
    struct rollup_copy_progress progress;
    char text[160];

    /* The attempt. */
    bool is_running;
    struct rollup_copy_options request;
    struct rollup_copy *copy; /* NULL when only the address is missing */
    struct event *tick;
    uint32_t ticks;
    uint64_t advanced_us; /* when it began, or last copied a key of a checkpointed copy */
    char failure[256];    /* "": none */

    struct durable *unconfirmed; /* a checkpoint, or the result */
    struct tezos_call address_call;
    uint32_t address_tries;

    struct durable *news;
    uint64_t news_bytes;
    bool is_reading_log;
    bool log_is_stale; /* it is being read for an earlier attempt */
};

static void replace(struct durable **tree, struct durable *next)
{
    durable_close(*tree);
    *tree = next;
}

/* ---- the disk -------------------------------------------------------------------------------- */

static void on_loaded(void *context)
{
    struct copier *copier = context;
    const struct saved_state *saved = state_saver_state(copier->saver);

    if (!copier->is_loading) return;
    copier->is_loading = false;
    if (saved != NULL) {
        copier->identity = saved->identity;
        copier->checkpoint = durable_snapshot(saved->view);
    }
    copier->options.on_loaded(copier->options.context);
}

static bool take_snapshot(void *context, struct saved_state *ret_state)
{
    const struct copier *copier = context;

    if (copier->checkpoint == NULL) return false;
    *ret_state = (struct saved_state){copier->identity, durable_snapshot(copier->checkpoint), NULL};
    return true;
}

static void use_disk(struct copier *copier)
{
    copier->is_on_disk = copier->options.directory != NULL;
    if (copier->saver != NULL || !copier->is_on_disk) return;
    copier->saver = state_saver_open(&(struct state_saver_options){
        .base = copier->options.base,
        .directory = copier->options.directory,
        .is_copy = true,
        .on_loaded = on_loaded,
        .snapshot = take_snapshot,
        .context = copier,
    });
}

static void forget_checkpoint(struct copier *copier)
{
    replace(&copier->checkpoint, NULL);
    copier->refusals = copier->stalls = 0;
    copier->failed_at_key = 0;
    copier->progress = (struct rollup_copy_progress){0};
}

static void stop(struct copier *copier)
{
    rollup_copy_cancel(copier->copy);
    copier->copy = NULL;
    tezos_call_cancel(&copier->address_call);
    event_del(copier->tick);
    replace(&copier->unconfirmed, NULL);
    copier->is_running = false;
    copier->log_is_stale = true;
}

void copier_discard(struct copier *copier)
{
    stop(copier);
    forget_checkpoint(copier);
    replace(&copier->news, NULL);
    if (copier->is_on_disk) state_saver_discard(copier->saver);
    copier->is_on_disk = copier->is_loading = false;
}

static void start_again(struct copier *copier, const char *reason)
{
    log_warn("optimistic: the copy starts again: %s", reason);
    copier_discard(copier);
}

/* ---- the end of an attempt, and checkpoints -------------------------------------------------- */

static void fail(struct copier *copier, const char *reason)
{
    stop(copier);
    copier->stalls = copier->progress.keys > copier->failed_at_key ? 0 : copier->stalls + 1;
    copier->failed_at_key = u64_max(copier->failed_at_key, copier->progress.keys);
    copier->request.done(copier->request.context, NULL, reason);
}

static void succeed(struct copier *copier)
{
    struct durable *result = durable_snapshot(copier->unconfirmed);

    stop(copier);
    if (copier->checkpoint == NULL) replace(&copier->news, NULL);
    forget_checkpoint(copier);
    copier->request.done(copier->request.context, result, NULL);
}

static void ask_address(struct copier *copier);

static void on_address(void *context, const struct tezos_reply *reply)
{
    struct copier *copier = context;
    uint8_t address[sizeof copier->identity.rollup];
    const bool has_failed = copier->failure[0] != '\0';

    if (!rollup_read_address(address, reply->json)) {
        if (++copier->address_tries < ADDRESS_TRIES_MAX)
            ask_address(copier);
        else if (copier->copy == NULL) /* else it may be busy with a large reply */
            fail(copier, has_failed ? copier->failure : "the rollup node does not name its rollup");
    } else if (memcmp(address, copier->identity.rollup, sizeof address) != 0) {
        fail(copier, "the rollup node served another rollup during the copy");
    } else if (copier->copy == NULL && !has_failed) {
        succeed(copier);
    } else {
        replace(&copier->checkpoint, durable_snapshot(copier->unconfirmed));
        use_disk(copier);
        if (has_failed) fail(copier, copier->failure);
    }
}

static void ask_address(struct copier *copier)
{
    const struct tezos_client node = {.base = copier->options.base,
                                      .url = copier->request.node,
                                      .tls = copier->request.tls,
                                      .timeout_ms = ADDRESS_TIMEOUT_MS,
                                      .reply_bytes_max = ADDRESS_BYTES_MAX};

    tezos_get(&copier->address_call, &node, "/global/smart_rollup_address", on_address, copier);
}

/* Takes the tree. */
static void confirm(struct copier *copier, struct durable *tree)
{
    tezos_call_cancel(&copier->address_call);
    replace(&copier->unconfirmed, tree);
    copier->address_tries = 0;
    ask_address(copier);
}

/* False if the copy is too small. */
static bool take_checkpoint(struct copier *copier)
{
    if (copier->progress.keys_found < CHECKPOINT_KEYS_MIN &&
        copier->progress.bytes < CHECKPOINT_BYTES_MIN)
        return false;
    struct durable *tree = rollup_copy_checkpoint(copier->copy);

    durable_set(tree, durable_path(BLOCK_PATH), text_view(copier->block));
    durable_set_number(tree, durable_path(KEYS_PATH), copier->progress.keys);
    durable_set_tree(tree, durable_path(NEWS_PATH), copier->news);
    confirm(copier, tree);
    return true;
}

static void measure(struct copier *copier)
{
    const struct rollup_copy_progress now = rollup_copy_progress(copier->copy);

    if (copier->checkpoint != NULL && now.keys > copier->progress.keys)
        copier->advanced_us = clock_now_us();
    copier->progress = now;
    (void)snprintf(copier->text, sizeof copier->text,
                   "copying the state from the rollup node: %" PRIu64 " of at least %" PRIu64
                   " keys, %.1f MB",
                   now.keys, now.keys_found, (double)now.bytes / 1e6);
}

static void on_copied(void *context, struct durable *durable, const char *failure)
{
    struct copier *copier = context;

    event_del(copier->tick);
    measure(copier);
    if (failure == NULL)
        confirm(copier, durable);
    else
        (void)snprintf(copier->failure, sizeof copier->failure, "%s", failure);
    const bool waits = failure == NULL || take_checkpoint(copier);
    copier->copy = NULL;
    if (!waits) fail(copier, failure);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct copier *copier = context;

    (void)fd;
    (void)what;
    measure(copier);
    if (++copier->ticks % LOG_TICKS == 0) log_info("optimistic: %s", copier->text);
    if (!tezos_call_is_active(&copier->address_call)) (void)take_checkpoint(copier);
}

/* ---- the bridge's lists ---------------------------------------------------------------------- */

static uint64_t list_length(const struct copier *copier, const char *list)
{
    char path[ROLLUP_PATH_BYTES];

    (void)snprintf(path, sizeof path, "%s%s", copier->options.rollup->prefix, list);
    return durable_number(copier->news, durable_path(path));
}

static void add_news(void *context, struct bytes path, struct bytes value)
{
    struct copier *copier = context;

    durable_set(copier->news, path, value);
    copier->news_bytes += path.len + value.len;
}

static void take_length(struct copier *copier, const struct durable *lengths, const char *list)
{
    char path[ROLLUP_PATH_BYTES];
    struct bytes value;

    (void)snprintf(path, sizeof path, "%s%s", copier->options.rollup->prefix, list);
    if (durable_value(&value, lengths, durable_path(path)))
        add_news(copier, durable_path(path), value);
}

static void begin_news(struct copier *copier, const struct durable *lengths)
{
    replace(&copier->news, durable_new());
    copier->news_bytes = 0;
    take_length(copier, lengths, "/log");
    take_length(copier, lengths, "/forced");
    if (copier->checkpoint == NULL) return;
    struct durable *saved = durable_snapshot(copier->checkpoint);

    if (durable_copy(saved, durable_path(NEWS_PATH), durable_path("")) == 0)
        durable_compare(NULL, saved, &(struct durable_diff){.set = add_news, .context = copier});
    durable_close(saved);
}

static void on_log(void *context, const struct durable *news, enum status status)
{
    struct copier *copier = context;

    copier->is_reading_log = false;
    if (copier->options.rollup->stopped || copier->log_is_stale || copier->copy == NULL ||
        status == ERR_IO)
        return;
    if (status == ERR_MISSING) {
        copier_discard(copier);
        fail(copier, "the copy starts again: it is too far behind the log of the bridge");
        return;
    }
    durable_compare(NULL, news, &(struct durable_diff){.set = add_news, .context = copier});
}

void copier_take_head(struct copier *copier)
{
    const struct rollup_view *rollup = copier->options.rollup;

    if (copier->copy == NULL || copier->checkpoint == NULL || copier->is_reading_log ||
        rollup->state.items == 0 || copier->news_bytes >= NEWS_BYTES_MAX)
        return;
    const struct rollup_log known = {list_length(copier, "/log"), list_length(copier, "/forced")};

    copier->is_reading_log = true;
    copier->log_is_stale = false;
    rollup_log_read(rollup->client, on_log, copier, rollup->prefix, &known);
}

const struct durable *copier_news(const struct copier *copier)
{
    return copier->news;
}

/* ---- the start of an attempt ----------------------------------------------------------------- */

static bool read_block(struct copier *copier)
{
    struct bytes block;

    if (!durable_value(&block, copier->checkpoint, durable_path(BLOCK_PATH))) return false;
    json_t *text = json_stringn((const char *)block.data, block.len);
    const bool is_hash = rollup_read_hash(copier->block, text);

    json_decref(text);
    return is_hash;
}

const char *copier_block(struct copier *copier, const struct state_identity *identity)
{
    CHECK(!copier->is_running);
    if (copier->checkpoint == NULL)
        copier_discard(copier);
    else if (memcmp(identity, &copier->identity, sizeof *identity) != 0)
        start_again(copier, "its saved part belongs to another network, rollup or --kernel-state");
    else if (!rollup_copy_can_continue(copier->checkpoint) || !read_block(copier))
        start_again(copier, "its saved part has another format");
    else if (copier->refusals >= REFUSALS_MAX)
        start_again(copier, "the rollup node no longer has its block");
    else if (copier->stalls >= STALLS_MAX)
        start_again(copier, "it makes no progress at its block");
    copier->identity = *identity;
    return copier->checkpoint != NULL ? copier->block : NULL;
}

void copier_note_refusal(struct copier *copier, int code)
{
    /* A node that is behind may not have the block yet. */
    if ((code == 500 || code == 404 || code == 410) &&
        !rollup_view_is_behind(copier->options.rollup))
        copier->refusals++;
}

void copier_start(struct copier *copier,
                  const struct rollup_copy_options *request,
                  const struct durable *lengths)
{
    struct rollup_copy_options options = *request;

    CHECK(!copier->is_running);
    CHECK(copier->checkpoint == NULL || strcmp(request->block, copier->block) == 0);
    (void)snprintf(copier->block, sizeof copier->block, "%s", request->block);
    copier->request = *request;
    copier->is_running = true;
    copier->refusals = copier->ticks = 0;
    copier->failure[0] = '\0';
    copier->advanced_us = clock_now_us();
    begin_news(copier, lengths);

    options.checkpoint = copier->checkpoint;
    options.skips_open_values = copier->stalls >= STALLS_WITH_VALUES_MAX;
    options.done = on_copied;
    options.context = copier;
    copier->copy = rollup_copy_start(&options);
    measure(copier);
    event_add(copier->tick, &(struct timeval){1, 0});
    if (copier->checkpoint != NULL)
        log_info("optimistic: continuing the copy of block %s after %" PRIu64 " keys",
                 copier->block, copier->progress.keys);
    copier_take_head(copier);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct copier *copier_open(const struct copier_options *options)
{
    struct copier *copier = calloc(1, sizeof *copier);

    CHECK(copier != NULL);
    copier->options = *options;
    copier->tick = event_new(options->base, -1, EV_PERSIST, on_tick, copier);
    CHECK(copier->tick != NULL);
    copier->is_loading = options->directory != NULL && db_exists(options->directory);
    if (copier->is_loading) use_disk(copier);
    return copier;
}

void copier_close(struct copier *copier)
{
    stop(copier);
    state_saver_close(copier->saver);
    durable_close(copier->checkpoint);
    durable_close(copier->news);
    event_free(copier->tick);
    free(copier);
}

bool copier_is_loading(const struct copier *copier)
{
    return copier->is_loading;
}

bool copier_is_running(const struct copier *copier)
{
    return copier->is_running;
}

/* The next attempt repeats that much work, which loads the node. */
uint64_t copier_pause_us(const struct copier *copier)
{
    return u64_min(clock_now_us() - copier->advanced_us, PAUSE_US_MAX);
}

struct rollup_copy_progress copier_progress(const struct copier *copier)
{
    return copier->progress;
}

const char *copier_progress_text(const struct copier *copier)
{
    return copier->is_running ? copier->text : NULL;
}

uint64_t copier_saved_keys(const struct copier *copier)
{
    const struct saved_state *saved = state_saver_state(copier->saver);

    if (saved == NULL || copier->checkpoint == NULL) return 0;
    return durable_number(saved->view, durable_path(KEYS_PATH));
}
