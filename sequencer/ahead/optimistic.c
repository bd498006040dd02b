#include "sequencer/ahead/optimistic.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/format/governance.h"
#include "common/wallet/wallet.h"
#include "sequencer/ahead/border.h"
#include "sequencer/ahead/migration.h"
#include "sequencer/ahead/stepper.h"

/* Messages of one local level: fewer bytes than L1 takes, so that the kernel reads a level in one piece. */
#define LEVEL_MESSAGES_MAX 110u

/* Cursors remembered for comparing with the rollup, which is some levels behind. */
#define CURSORS_KEPT 4096u

/* Each try repeats the guest's run up to the missing file. */
static const struct timeval preimage_poll = {0, 500000};

struct cursor {
    uint64_t index; /* 0: none */
    uint8_t bytes[ROLLUP_CURSOR_BYTES];
};

struct queued {
    struct da_preblock *preblock;
    struct verified_list *calls; /* or NULL */
};

struct optimistic {
    struct optimistic_options options;
    struct stepper stepper;
    struct marks *marks;
    struct durable *view;
    struct durable *base; /* with a bridge: nothing that is still to be forced lies before it */
    struct durable *next_base; /* when L1 is beyond it for good; or NULL */
    bool wants_base;           /* `next_base` is taken when no pre-block is begun */
    struct digest before;      /* machine_place, when the level began */
    bool has_news;             /* the kernel may have something to do without a pre-block */
    struct event *step;
    uint64_t given;   /* last pre-block taken */
    uint64_t applied; /* in the view */
    int32_t level;
    struct queued queue[OPTIMISTIC_QUEUE_MAX + 32u];
    uint32_t count;
    uint32_t page;   /* of the first in the queue: next to feed */
    bool begun;      /* the first is accepted */
    uint64_t border; /* the first, when it was fed and waits for another kernel; else 0 */
    bool in_level;
    bool failed;
    bool is_broken;
    bool has_view;
    struct guest guest;
    struct cursor cursors[CURSORS_KEPT];
    uint8_t messages[LEVEL_MESSAGES_MAX][INBOX_MESSAGE_BYTES_MAX];
};

static const struct timeval at_once = {0, 0};

struct prefixed {
    char text[ROLLUP_PATH_BYTES];
};

static struct prefixed path_of(const char *prefix, const char *name)
{
    struct prefixed path;

    (void)snprintf(path.text, sizeof path.text, "%s%s", prefix, name);
    return path;
}

static bool read_value(struct bytes *ret_value,
                       const struct durable *durable,
                       const char *prefix,
                       const char *name)
{
    return durable_value(ret_value, durable, durable_path(path_of(prefix, name).text));
}

static uint64_t read_number(const struct durable *durable, const char *prefix, const char *name)
{
    return durable_number(durable, durable_path(path_of(prefix, name).text));
}

bool optimistic_is_installed(const struct durable *durable, const char *prefix)
{
    return durable_has(durable, durable_path(path_of(prefix, "/accepted").text)) > 0;
}

static uint64_t read_index(const struct durable *durable, const char *prefix)
{
    return read_number(durable, prefix, "/index");
}

static void remember(struct optimistic *optimistic)
{
    struct bytes value;
    struct cursor *cursor = &optimistic->cursors[optimistic->applied % CURSORS_KEPT];

    cursor->index = 0;
    if (!read_value(&value, optimistic->view, optimistic->options.prefix, "/state/cursor")) return;
    if (value.len != sizeof cursor->bytes) return;
    cursor->index = optimistic->applied;
    memcpy(cursor->bytes, value.data, value.len);
}

static bool is_wrapped(const struct optimistic *optimistic)
{
    return optimistic->options.is_wrapped;
}

static struct durable *machine_state(const struct optimistic *optimistic)
{
    return stepper_state(&optimistic->stepper);
}

static uint64_t machine_index(const struct optimistic *optimistic)
{
    return read_index(machine_state(optimistic), optimistic->options.prefix);
}

/* Changes with each step of the kernel. */
static struct digest machine_place(const struct optimistic *optimistic)
{
    const uint64_t steps = is_wrapped(optimistic) ? guest_steps(machine_state(optimistic)) : 0;
    const char *const names[] = {"/state/cursor", "/state/bridge",         TIMERS_PATH,
                                 LAYOUT_PATH,     MIGRATION_PROGRESS_PATH, MIGRATION_FAULT_PATH};
    const size_t count = sizeof names / sizeof names[0];
    struct bytes parts[1 + sizeof names / sizeof names[0]] = {
        {(const uint8_t *)&steps, sizeof steps}};
    struct digest place;

    for (size_t i = 0; i < count; i++)
        (void)read_value(&parts[1 + i], machine_state(optimistic), optimistic->options.prefix,
                         names[i]);
    crypto_hash(&place, parts, 1 + count);
    return place;
}

static void take_view(struct optimistic *optimistic)
{
    const bool is_whole = !is_wrapped(optimistic) || guest_is_whole(machine_state(optimistic));

    if (machine_index(optimistic) < optimistic->applied || (!is_whole && optimistic->view != NULL))
        return;
    optimistic->has_view = is_whole;
    durable_close(optimistic->view);
    optimistic->view = durable_snapshot(machine_state(optimistic));
    optimistic->applied = machine_index(optimistic);
    remember(optimistic);
}

/* ---- levels ---------------------------------------------------------------------------------- */

/* The machine's own levels have the time of their pre-block, so its kernel would not wait as L1's does. */
static bool is_early(const struct optimistic *optimistic)
{
    const struct rollup_view *rollup = optimistic->options.rollup;

    return rollup != NULL && !optimistic->begun &&
           rollup_view_is_early(rollup, optimistic->queue[0].preblock->header.timestamp);
}

/* The kernel would accept the first of the queue. */
static bool has_preblock(const struct optimistic *optimistic)
{
    const struct queued *first = &optimistic->queue[0];

    return optimistic->count > 0 && optimistic->border == 0 && !is_early(optimistic) &&
           (first->calls == NULL || verified_list_is_ready(first->calls)) &&
           (optimistic->base == NULL ||
            first->preblock->header.delayed <= optimistic_log(optimistic).items);
}

/* Writes what the kernel writes when it has verified a certificate; the stream has verified it already. All earlier pre-blocks
 * are applied, so no header passes a pending handover. False when the pre-block does not extend the accepted chain. */
static bool accept_first(struct optimistic *optimistic)
{
    const struct da_preblock *preblock = optimistic->queue[0].preblock;
    const uint64_t index = preblock->header.index;
    const char *prefix = optimistic->options.prefix;
    struct durable *durable = machine_state(optimistic);
    uint8_t header[PREBLOCK_HEADER_BYTES];
    struct writer writer = writer_make(header, sizeof header);
    struct bytes last;
    char name[32];

    optimistic->begun = true;
    if (index <= read_number(durable, prefix, "/accepted")) return true;
    (void)read_value(&last, durable, prefix, "/accepted/digest");
    if (last.len != sizeof(struct digest) ||
        memcmp(last.data, preblock->header.previous.bytes, last.len) != 0)
        return false;
    preblock_encode(&writer, &preblock->header);
    (void)snprintf(name, sizeof name, "/pending/%llu", (unsigned long long)index);
    durable_set(durable, durable_path(path_of(prefix, name).text), writer_view(&writer));
    durable_set_number(durable, durable_path(path_of(prefix, "/accepted").text), index);
    durable_set(durable, durable_path(path_of(prefix, "/accepted/digest").text),
                (struct bytes){preblock->digest.bytes, sizeof preblock->digest.bytes});
    return true;
}

/* A level with the next pages of the first pre-block of the queue, or an empty one. */
static void begin_level(struct optimistic *optimistic)
{
    struct da_preblock *preblock = optimistic->queue[0].preblock;
    struct bytes messages[LEVEL_MESSAGES_MAX];
    uint32_t count = 0;

    optimistic->before = machine_place(optimistic);
    optimistic->has_news = false;
    while (optimistic->begun && optimistic->page < preblock->pages_count &&
           count < LEVEL_MESSAGES_MAX) {
        size_t len = da_page_message(optimistic->messages[count], optimistic->options.address,
                                     preblock, &preblock->pages[optimistic->page++], 0);
        messages[count] = (struct bytes){optimistic->messages[count], len};
        count++;
    }
    const struct pvm_level level = {
        .level = ++optimistic->level,
        .predecessor_timestamp =
            optimistic->begun ? (int64_t)(preblock->header.timestamp / 1000) : 0,
    };
    pvm_begin(optimistic->stepper.pvm, &level, messages, count);
    optimistic->in_level = true;
}

static void fail(struct optimistic *optimistic, const char *reason)
{
    optimistic->failed = true;
    optimistic->options.on_failed(optimistic->options.context, reason);
}

static void announce(const struct optimistic *optimistic)
{
    if (optimistic->options.on_view != NULL)
        optimistic->options.on_view(optimistic->options.context);
}

static void show_view(struct optimistic *optimistic)
{
    take_view(optimistic);
    announce(optimistic);
}

/* From within a pre-block, a rewind would run its calls before the pre-block is given again, and so without their bytes. */
static void take_next_base(struct optimistic *optimistic)
{
    if (!optimistic->wants_base || optimistic->begun) return;
    optimistic->wants_base = false;
    optimistic->next_base = durable_snapshot(machine_state(optimistic));
}

static void drop_first(struct optimistic *optimistic)
{
    da_preblock_free(optimistic->queue[0].preblock);
    verified_list_close(optimistic->queue[0].calls);
    memmove(optimistic->queue, optimistic->queue + 1, --optimistic->count * sizeof(struct queued));
}

/* A level is done; with the pre-block's last one, it must be applied. */
static void end_level(struct optimistic *optimistic)
{
    struct da_preblock *preblock = optimistic->queue[0].preblock;
    const struct digest place = machine_place(optimistic);
    const bool moved = !digest_equal(&place, &optimistic->before);
    char reason[160];

    optimistic->in_level = false;
    marks_take(optimistic->marks, machine_state(optimistic));
    if (optimistic_log_done(optimistic).forcings < optimistic_log(optimistic).forcings)
        optimistic->has_news |= moved;
    if (is_wrapped(optimistic) ? guest_has_work(machine_state(optimistic))
                               : migration_is_running(machine_state(optimistic)))
        optimistic->has_news |= moved;
    if (!optimistic->begun) show_view(optimistic);
    if (!optimistic->begun || optimistic->page < preblock->pages_count) return;
    uint64_t index = preblock->header.index;
    /* The copied state may have had all pages of the next ones already, and they are applied with it. */
    if (machine_index(optimistic) < index) {
        if (moved) return; /* more than the work of one level */
        if (da_preblock_names_kernel(preblock, optimistic->options.address)) {
            optimistic->border = index;
            show_view(optimistic);
            return;
        }
        snprintf(reason, sizeof reason, "the kernel did not apply pre-block %llu",
                 (unsigned long long)index);
        fail(optimistic, reason);
        return;
    }
    if (da_preblock_names_kernel(preblock, optimistic->options.address))
        border_forget(machine_state(optimistic), optimistic->options.prefix);
    show_view(optimistic);
    drop_first(optimistic);
    optimistic->page = 0;
    optimistic->begun = false;
    take_next_base(optimistic);
    optimistic->options.on_applied(optimistic->options.context, index);
}

static void wake(void *optimistic)
{
    event_add(((struct optimistic *)optimistic)->step, &at_once);
}

static bool prepare_runs(void *context, struct durable *state)
{
    const struct optimistic_options *options = &((struct optimistic *)context)->options;

    return !options->is_wrapped && options->before_run != NULL &&
           options->before_run(options->context, state);
}

static void on_ran(void *context, enum pvm_result result, const struct durable *before)
{
    struct optimistic *optimistic = context;
    const struct optimistic_options *options = &optimistic->options;
    struct pvm *pvm = optimistic->stepper.pvm;

    /* First, because a callback may close this. */
    event_add(optimistic->step, result == PVM_WAITING ? &preimage_poll : &at_once);
    if (!options->is_wrapped && options->after_run != NULL)
        options->after_run(options->context, pvm_durable(pvm));
    const bool goes_on = !options->is_wrapped || guest_end_run(&optimistic->guest, pvm, result);

    if (options->is_wrapped && rollup_copy_is_lacking(before, pvm_durable(pvm))) {
        fail(optimistic,
             "the guest or the wrapper has moved back a path that was too long to copy");
    } else if (!goes_on) {
        announce(optimistic);
    } else if (result == PVM_LEVEL_DONE) {
        end_level(optimistic);
    } else if (result != PVM_AGAIN) {
        optimistic->is_broken = result == PVM_BROKEN;
        fail(optimistic,
             optimistic->is_broken ? pvm_error(pvm) : "the kernel waits for a preimage");
    }
}

/* L1 may well run a new kernel that this host refuses, so the machine never falls back to the one before. */
static void start_runs(struct optimistic *optimistic)
{
    struct pvm *pvm = optimistic->stepper.pvm;
    const enum pvm_result result = pvm_load(pvm);
    char reason[200];

    if (result == PVM_AGAIN) {
        stepper_start(&optimistic->stepper);
    } else if (result == PVM_COMPILING) {
        event_add(optimistic->step, &(struct timeval){0, ENGINE_POLL_US});
    } else {
        optimistic->is_broken = !pvm_would_fall_back(pvm);
        (void)snprintf(reason, sizeof reason, "it cannot run the %s's upgrade: %s",
                       is_wrapped(optimistic) ? "guest" : "kernel", pvm_error(pvm));
        fail(optimistic, reason);
    }
}

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct optimistic *optimistic = context;

    (void)fd;
    (void)what;
    if (optimistic->failed || optimistic->guest.is_closed || optimistic->stepper.job != NULL ||
        (!optimistic->in_level && !optimistic->has_news && !has_preblock(optimistic)))
        return;
    if (!optimistic->in_level && !optimistic->begun && has_preblock(optimistic) &&
        !accept_first(optimistic)) {
        fail(optimistic, "the members' pre-blocks do not extend the chain in this state");
        return;
    }
    if (!optimistic->in_level) begin_level(optimistic);
    start_runs(optimistic);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Removes what would make the kernel count L1 levels or read DAL slots. */
static void detach_from_l1(struct durable *durable, const char *prefix)
{
    static const char *const names[] = {"/certified", "/deferred", "/slots", "/settings/next",
                                        SUCCESSOR_PATH};

    border_forget(durable, prefix);
    durable_delete(durable, durable_path(OPTIMISTIC_FALLBACK_PATH));
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        durable_delete(durable, durable_path(path_of(prefix, names[i]).text));
}

/* Over `durable`, which it takes, with nothing in the queue. */
static void start_machine(struct optimistic *optimistic, struct durable *durable)
{
    /* What the rollup's nodes will have once they go on, if they should ever end. */
    struct pvm_options machine = {.origination_level = 0, .slow_vm_fallback = true};
    const struct prefixed run = path_of(optimistic->options.prefix, "/run");

    while (optimistic->count > 0)
        drop_first(optimistic);
    optimistic->page = 0;
    optimistic->border = 0;
    optimistic->begun = optimistic->in_level = false;
    memset(optimistic->cursors, 0, sizeof optimistic->cursors);
    memcpy(machine.address, optimistic->options.address, sizeof machine.address);
    detach_from_l1(durable, optimistic->options.prefix);
    if (is_wrapped(optimistic)) guest_start(&optimistic->guest, &machine, durable);
    /* What trapped at the cursor is tried anew, as on L1 when items are forced in before it. */
    if (durable_has(durable, durable_path(run.text)) > 0)
        durable_set(durable, durable_path(run.text), (struct bytes){(const uint8_t *)"", 1});
    marks_start(optimistic->marks, durable);
    stepper_replace(&optimistic->stepper, pvm_new(&machine, optimistic->options.engine, durable));
    optimistic->given = machine_index(optimistic);
    optimistic->has_news =
        optimistic->base != NULL || migration_is_possible(machine_state(optimistic));
    wake(optimistic);
}

struct optimistic *optimistic_open(const struct optimistic_options *options,
                                   struct durable *durable)
{
    static const uint8_t never[sizeof(uint32_t)];
    struct optimistic *optimistic = calloc(1, sizeof *optimistic);
    const struct prefixed bridge = path_of(options->prefix, "/bridge");

    CHECK(optimistic != NULL);
    optimistic->options = *options;
    optimistic->guest = (struct guest){.preimages = options->preimages};
    optimistic->stepper = (struct stepper){
        .runner = options->runner, .prepare = prepare_runs, .done = on_ran, .context = optimistic};
    optimistic->marks = marks_new(options->prefix);
    optimistic->step = event_new(options->base, -1, 0, on_step, optimistic);
    CHECK(optimistic->step != NULL);
    if (durable_has(durable, durable_path(bridge.text)) > 0) { /* levels here are not L1's */
        durable_write(durable, durable_path(bridge.text), offsetof(struct config_bridge, timeout),
                      (struct bytes){never, sizeof never});
        optimistic->base =
            durable_snapshot(options->saved_base != NULL ? options->saved_base : durable);
    }
    start_machine(optimistic, durable);
    take_view(optimistic);
    return optimistic;
}

void optimistic_close(struct optimistic *optimistic)
{
    if (optimistic == NULL) return;
    event_free(optimistic->step);
    while (optimistic->count > 0)
        drop_first(optimistic);
    durable_close(optimistic->view);
    durable_close(optimistic->base);
    durable_close(optimistic->next_base);
    stepper_replace(&optimistic->stepper, NULL);
    marks_close(optimistic->marks);
    free(optimistic);
}

void optimistic_add(struct optimistic *optimistic, struct da_preblock *preblock)
{
    struct verified *verified = optimistic->options.verified;

    CHECK(preblock->header.index == optimistic->given + 1);
    CHECK(optimistic->count < sizeof optimistic->queue / sizeof optimistic->queue[0]);
    optimistic->given++;
    optimistic->queue[optimistic->count++] = (struct queued){
        preblock,
        verified == NULL ? NULL : verified_list_open(verified, preblock, wake, optimistic)};
    wake(optimistic);
}

void optimistic_take_head(struct optimistic *optimistic)
{
    if (optimistic->count > 0 && !optimistic->begun) wake(optimistic);
}

bool optimistic_is_full(const struct optimistic *optimistic)
{
    return optimistic->count >= OPTIMISTIC_QUEUE_MAX;
}

bool optimistic_is_idle(const struct optimistic *optimistic)
{
    return !optimistic->in_level && !optimistic->has_news && optimistic->count == 0;
}

bool optimistic_is_broken(const struct optimistic *optimistic)
{
    return optimistic->is_broken;
}

struct marks *optimistic_marks(const struct optimistic *optimistic)
{
    return optimistic->marks;
}

uint64_t optimistic_index(const struct optimistic *optimistic)
{
    return optimistic->applied;
}

const struct durable *optimistic_view(const struct optimistic *optimistic)
{
    return optimistic->view;
}

bool optimistic_has_view(const struct optimistic *optimistic)
{
    return optimistic->has_view && !optimistic->guest.is_closed;
}

const struct guest *optimistic_guest(const struct optimistic *optimistic)
{
    return &optimistic->guest;
}

bool optimistic_waits_for_l1(const struct optimistic *optimistic)
{
    const struct rollup_view *rollup = optimistic->options.rollup;

    if (optimistic->border > 0) return true;
    for (uint32_t i = 0; i < optimistic->count; i++) {
        const struct preblock *header = &optimistic->queue[i].preblock->header;

        if (header->index <= optimistic->applied) continue;
        return (rollup != NULL && rollup_view_is_early(rollup, header->timestamp)) ||
               (optimistic->base != NULL && header->delayed > optimistic_log(optimistic).items);
    }
    return false;
}

bool optimistic_is_in_kernel(const struct optimistic *optimistic)
{
    return is_wrapped(optimistic) ? optimistic->in_level : optimistic->stepper.job != NULL;
}

uint64_t optimistic_border(const struct optimistic *optimistic)
{
    return optimistic->border;
}

bool optimistic_upgrade(struct optimistic *optimistic, const struct durable *later)
{
    CHECK(optimistic->border > 0 && optimistic->stepper.job == NULL);
    if (!border_open(machine_state(optimistic), optimistic->options.prefix, optimistic->border,
                     &optimistic->queue[0].preblock->upgrade.kernel, later))
        return false;
    optimistic->border = 0;
    wake(optimistic);
    return true;
}

enum optimistic_verdict optimistic_compare(const struct optimistic *optimistic,
                                           const struct rollup_state *state)
{
    struct reader reader = reader_make(state->cursor, sizeof state->cursor);
    const struct cursor *cursor = &optimistic->cursors[state->applied % CURSORS_KEPT];

    if (!state->installed || state->applied == 0 || cursor->index != state->applied)
        return OPTIMISTIC_UNKNOWN;
    uint64_t index = reader_u64_be(&reader);
    uint32_t batch = reader_u32_be(&reader);
    uint32_t transaction = reader_u32_be(&reader);
    if (index != state->applied || batch != 0 || transaction != 0) return OPTIMISTIC_UNKNOWN;
    bool equal = memcmp(cursor->bytes, state->cursor, sizeof cursor->bytes) == 0;
    return equal ? OPTIMISTIC_EQUAL : OPTIMISTIC_DIFFERENT;
}

/* ---- the bridge ------------------------------------------------------------------------------ */

struct rollup_log optimistic_log(const struct optimistic *optimistic)
{
    const struct durable *durable = machine_state(optimistic);
    const char *prefix = optimistic->options.prefix;

    return (struct rollup_log){read_number(durable, prefix, "/log"),
                               read_number(durable, prefix, "/forced")};
}

static struct rollup_log read_done(const struct durable *durable, const char *prefix)
{
    struct rollup_log done;
    struct bytes value;

    (void)read_value(&value, durable, prefix, "/state/bridge");
    struct reader reader = reader_make(value.data, value.len);
    done.items = reader_u64(&reader);
    done.forcings = reader_u64(&reader);
    return done;
}

struct rollup_log optimistic_log_done(const struct optimistic *optimistic)
{
    return read_done(machine_state(optimistic), optimistic->options.prefix);
}

const struct durable *optimistic_base(const struct optimistic *optimistic)
{
    return optimistic->base;
}

static void set_everywhere(void *context, struct bytes path, struct bytes value)
{
    struct optimistic *optimistic = context;

    stepper_set(&optimistic->stepper, path, value);
    durable_set(optimistic->base, path, value);
    if (optimistic->next_base != NULL) durable_set(optimistic->next_base, path, value);
}

bool optimistic_add_log(struct optimistic *optimistic, const struct durable *news)
{
    const uint64_t forcings = optimistic_log(optimistic).forcings;

    if (optimistic->base == NULL) return false;
    durable_compare(NULL, news,
                    &(struct durable_diff){.set = set_everywhere, .context = optimistic});
    wake(optimistic);
    if (optimistic_log(optimistic).forcings == forcings) return false;
    durable_close(optimistic->next_base);
    optimistic->next_base = NULL;
    start_machine(optimistic, durable_snapshot(optimistic->base));
    return true;
}

uint64_t optimistic_given(const struct optimistic *optimistic)
{
    return optimistic->given;
}

const struct da_preblock *optimistic_current(const struct optimistic *optimistic)
{
    return optimistic->begun ? optimistic->queue[0].preblock : NULL;
}

void optimistic_offer_calls(const struct optimistic *optimistic, struct durable *durable)
{
    if (optimistic->begun && optimistic->queue[0].calls != NULL)
        verified_list_offer(optimistic->queue[0].calls, durable);
}

bool optimistic_is_redoing(const struct optimistic *optimistic)
{
    return read_done(optimistic->view, optimistic->options.prefix).forcings <
               optimistic_log(optimistic).forcings ||
           machine_index(optimistic) < optimistic->applied;
}

uint64_t optimistic_progress(const struct optimistic *optimistic)
{
    const struct rollup_log done = optimistic_log_done(optimistic);
    struct bytes forcing;
    char name[32];

    (void)snprintf(name, sizeof name, "/forced/%llu", (unsigned long long)done.forcings + 1);
    (void)read_value(&forcing, machine_state(optimistic), optimistic->options.prefix, name);
    struct reader place = reader_make(forcing.data, forcing.len);
    return forcing.len > 0 && machine_index(optimistic) > reader_u64(&place)
               ? 0
               : machine_index(optimistic) + done.items +
                     migration_progress(machine_state(optimistic));
}

/* A copy has begun no pre-block above its /accepted. Between two runs it is as good as between two levels. */
void optimistic_finalize(struct optimistic *optimistic, uint64_t index)
{
    if (optimistic->base == NULL || optimistic->guest.is_closed) return;
    if (optimistic->next_base != NULL) {
        const char *prefix = optimistic->options.prefix;
        if (read_number(optimistic->next_base, prefix, "/accepted") > index) return;
        durable_close(optimistic->base);
        optimistic->base = optimistic->next_base;
        optimistic->next_base = NULL;
    }
    optimistic->wants_base = true;
    take_next_base(optimistic);
}
