#include "rollup-kernel/kernel/apply.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/exits.h"
#include "rollup-kernel/kernel/handover.h"
#include "rollup-kernel/kernel/pages.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/runtime/timers.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/successor.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define CURSOR_BYTES 60u

struct cursor {
    uint64_t index;
    uint32_t batch;
    uint32_t transaction;
    uint32_t count;
    uint32_t skipped; /* transactions and ends of pre-blocks that trapped, since the start */
    uint32_t
        faulty; /* pre-blocks and batches that were not what their header says, since the start */
    struct digest digest;
};

enum run_marker { RUN_NORMAL = 0, RUN_ALONE = 1, RUN_FAILING = 2 };

#ifdef APPLICATION_SANDBOX
#define FAILS_TRAPPED_ITEMS true
#define HAS_TIMERS          (application.timer != NULL)
#else
#define FAILS_TRAPPED_ITEMS false
#define HAS_TIMERS          false
#endif

/* successor.h. A governed rollup needs the last header for a replacement. */
#define HAS_OPEN_PREBLOCK (HAS_GOVERNANCE && successor_base.is_open)
#define KEEPS_HEADER      (HAS_BRIDGE || IS_GOVERNED)

/* One run. */
struct applier {
    struct cursor cursor;
    struct slots slots;
    uint32_t faults_published; /* the sum of both counters, as this run wrote them */
    enum dsn_event event;      /* that was given last */
    bool ending;               /* the run gives no further item */
    bool is_paused;            /* the run gives only items of the log: the outbox is behind */
    bool reveal;
    bool careful;
    bool skip;       /* the transaction at the cursor trapped alone */
    bool fail;       /* the same, and it is given once more */
    bool is_failing; /* that is the current item */
    bool in_timers;  /* a timer has left its step open for the next one */

    /* The pre-block after cursor.index, and its manifest once that is `loaded`. */
    uint64_t loaded;
    struct preblock preblock;
    struct digest digest;
    uint32_t batches;
    bool manifest_broken;

    /* The batch at the cursor, while its transactions are given. */
    uint8_t *batch; /* memory for it */
    bool in_batch;
    bool batch_broken;
    struct reader reader;
    struct bytes transaction;
    struct bytes next; /* behind it; empty: none */

    struct digest manifest[PREBLOCK_BATCHES_MAX]; /* the pre-block's batches */
};

static struct applier applier;
_Static_assert(sizeof applier.manifest >= CHANGE_BODY_BYTES_MAX, "a handover has its body there");

static void cursor_write(const char *text, const struct cursor *cursor)
{
    uint8_t bytes[CURSOR_BYTES];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_u64_be(&writer, cursor->index);
    writer_u32_be(&writer, cursor->batch);
    writer_u32_be(&writer, cursor->transaction);
    writer_u32_be(&writer, cursor->count);
    writer_u32_be(&writer, cursor->skipped);
    writer_u32_be(&writer, cursor->faulty);
    writer_copy(&writer, cursor->digest.bytes, sizeof cursor->digest.bytes);
    storage_write(text, bytes, sizeof bytes);
}

static void cursor_read(struct cursor *ret_cursor)
{
    uint8_t bytes[CURSOR_BYTES];
    struct reader reader = reader_make(bytes, storage_read("/state/cursor", bytes, sizeof bytes));

    ret_cursor->index = reader_u64_be(&reader);
    ret_cursor->batch = reader_u32_be(&reader);
    ret_cursor->transaction = reader_u32_be(&reader);
    ret_cursor->count = reader_u32_be(&reader);
    ret_cursor->skipped = reader_u32_be(&reader);
    ret_cursor->faulty = reader_u32_be(&reader);
    reader_copy(&reader, ret_cursor->digest.bytes, sizeof ret_cursor->digest.bytes);
    CHECK(reader_done(&reader));
}

/* Copies of the cursor for readers of the state, who look between runs. */
static void publish_index(const struct cursor *cursor)
{
    storage_write_u64("/index", cursor->index);
    storage_write("/digest", cursor->digest.bytes, sizeof cursor->digest.bytes);
    storage_write_u32("/head", (uint32_t)cursor->index);
}

/* These copies count whole pre-blocks, so they cannot wait for the end of the run. */
static void publish_faults(const struct cursor *cursor)
{
    storage_write_u32("/fault/skipped", cursor->skipped);
    storage_write_u32("/fault/faulty", cursor->faulty);
    applier.faults_published = cursor->skipped + cursor->faulty;
}

void apply_install(const struct digest *genesis)
{
    struct cursor cursor = {.digest = *genesis};

    cursor_write("/state/cursor", &cursor);
    publish_index(&cursor);
    publish_faults(&cursor);
}

uint64_t apply_index(void)
{
    struct cursor cursor;

    cursor_read(&cursor);
    return cursor.index;
}

bool apply_wanted(void)
{
    const uint64_t applied = apply_index();

    return applied < chain_accepted.index || slots_may_wait() || upgrade_is_due(applied) ||
           storage_has_at("/run") || (HAS_BRIDGE && bridge_has_forcing()) || HAS_OPEN_PREBLOCK;
}

/* The `transaction` of a forcing that lies so many transactions behind the cursor. */
static uint32_t forcing_position(const struct cursor *cursor, uint32_t ahead)
{
    const uint32_t transaction = cursor->transaction + ahead;

    return HAS_TIMERS && cursor->count == 0 && transaction == 0 &&
                   timers_have_begun(successor_base.index + cursor->index + 1)
               ? FORCING_AFTER_TIMERS
               : transaction;
}

void apply_force(int32_t level)
{
    struct preblock last;
    struct cursor cursor;

    cursor_read(&cursor);
    if (HAS_TIMERS) timers_open();
    struct forcing here = {
        .index = cursor.index, .batch = cursor.batch, .transaction = forcing_position(&cursor, 0)};
    const bool any = chain_read(&last, &cursor.digest, chain_accepted.index);
    bridge_force(&here, any ? last.delayed : 0, level);
}

static void run_mark(enum run_marker marker)
{
    uint8_t byte = (uint8_t)marker;

    storage_write("/run", &byte, sizeof byte);
}

/* Called only where the run has made progress or is about to, so that every run makes some. */
static void check_limits(void)
{
    if (work_is_used_up() || pages_visits >= PAGES_PER_RUN_MAX) applier.ending = true;
}

static void step_begin(void)
{
    storage_copy("/state", "/stage");
}

static void step_commit(void)
{
    struct path path;

    cursor_write("/stage/cursor", &applier.cursor);
    if (KEEPS_HEADER) bridge_save();
    if (HAS_RESULTS) results_save(applier.cursor.index);
    if (applier.careful) run_mark(RUN_NORMAL);
    path_set(&path, "/state");
    storage_move("/stage", &path);
    check_limits();
}

/* Between two pre-blocks, before the step is committed. */
static void mark_results(void)
{
    _Static_assert(offsetof(struct cursor, digest) + sizeof(struct digest) == CURSOR_BYTES,
                   "no padding");
    if (IS_WRAPPER)
        wrapper_mark(applier.cursor.index, &applier.cursor.digest,
                     (struct bytes){(const uint8_t *)&applier.cursor, CURSOR_BYTES});
    else if (HAS_RESULTS)
        results_mark(applier.cursor.index, bridge_done(),
                     (struct bytes){(const uint8_t *)&applier.cursor, CURSOR_BYTES});
}

/* ---- the pre-block at hand ------------------------------------------------------------------- */

static void load_header(void)
{
    const uint64_t index = applier.cursor.index + 1;

    if (applier.preblock.index != index)
        CHECK(chain_read(&applier.preblock, &applier.digest, index));
}

/* False when pages of it are missing. A handover is made here, or has to wait; what is left of it is an empty pre-block. */
static bool load_manifest(void)
{
    const uint64_t index = applier.preblock.index;
    const bool is_handover = preblock_is_handover(&applier.preblock);
    enum tree_result result = TREE_READ;
    uint32_t len = 0;

    if (applier.loaded == index) return true;
    applier.reveal =
        applier.slots.settings.mode == CONFIG_MODE_REVEAL && index >= applier.slots.settings.from;
    if (!digest_is_zero(&applier.preblock.payload))
        result = tree_read(applier.manifest[0].bytes, &len, sizeof applier.manifest, index,
                           &applier.preblock.payload, is_handover ? BATCH_DEPTH : MANIFEST_DEPTH,
                           applier.reveal);
    if (result == TREE_MISSING) return false;
    if (is_handover) {
        const struct bytes body = {applier.manifest[0].bytes, result == TREE_READ ? len : 0};

        if (!handover_apply(applier.batch, &applier.preblock, body, &applier.slots.network))
            return false;
        len = 0;
    }
    applier.batches = len / sizeof(struct digest);
    applier.manifest_broken = result == TREE_BROKEN;
    applier.loaded = index;
    return true;
}

static void read_next(void)
{
    dsn_charge(WORK_PARSE);
    if (!batch_next(&applier.next, &applier.reader)) applier.next.len = 0;
}

static void read_transaction(void)
{
    applier.transaction = applier.next;
    if (applier.next.len > 0) read_next();
}

/* Reads the batch at the cursor, up to the cursor. False when pages of it are missing. */
static bool open_batch(void)
{
    uint32_t len;
    enum tree_result result =
        tree_read(applier.batch, &len, BATCH_BYTES_MAX, applier.preblock.index,
                  &applier.manifest[applier.cursor.batch], BATCH_DEPTH, applier.reveal);

    if (result == TREE_MISSING) return false;
    applier.batch_broken = result == TREE_BROKEN;
    applier.reader = reader_make(applier.batch, len);
    read_next();
    for (uint32_t i = 0; i <= applier.cursor.transaction; i++)
        read_transaction();
    applier.in_batch = true;
    if (!applier.careful) step_begin();
    return true;
}

/* Behind the last transaction; a malformed batch ends at its first bad byte. */
static void end_batch(void)
{
    struct cursor *cursor = &applier.cursor;

    if (applier.careful) step_begin();
    cursor->batch++;
    cursor->transaction = 0;
    if (applier.batch_broken || applier.reader.failed) cursor->faulty++;
    step_commit();
    applier.careful = false;
    applier.in_batch = false;
}

/* What follows from a cursor behind a pre-block. */
static void settle(const struct cursor *cursor)
{
    if (cursor->skipped + cursor->faulty != applier.faults_published) publish_faults(cursor);
    storage_delete_item("/pages", cursor->index);
    storage_delete_item("/pending", cursor->index);
}

/* What follows the handover that names a kernel is that kernel's. */
static void stop_at_border(void)
{
    if (upgrade_is_due(applier.cursor.index)) applier.ending = true;
}

static void end_preblock(void)
{
    struct cursor *cursor = &applier.cursor;

    if (applier.manifest_broken || applier.batches != applier.preblock.batches ||
        cursor->count != applier.preblock.transactions) {
        cursor->faulty++;
    }
    cursor->index++;
    cursor->batch = 0;
    cursor->count = 0;
    cursor->digest = applier.digest;
    mark_results();
    step_commit();
    applier.careful = false;

    settle(cursor);
    if (preblock_is_handover(&applier.preblock)) stop_at_border();
    debug_number("applied", cursor->index);
}

/* ---- the run --------------------------------------------------------------------------------- */

void apply_open(uint8_t *arena)
{
    uint8_t marker;

    memset(&applier, 0, offsetof(struct applier, manifest));
    applier.batch = arena;
    applier.ending = !work_begin();
    if (HAS_BRIDGE) applier.is_paused = exits_are_backlogged();
    applier.careful = storage_read("/run", &marker, sizeof marker) > 0;
    applier.skip = applier.careful && marker == (FAILS_TRAPPED_ITEMS ? RUN_FAILING : RUN_ALONE);
    applier.fail = FAILS_TRAPPED_ITEMS && applier.careful && marker == RUN_ALONE;
    slots_open(&applier.slots, arena + BATCH_BYTES_MAX);
    cursor_read(&applier.cursor);
    if (HAS_RESULTS) results_open();
    pages_reset(applier.cursor.index);
    stop_at_border();
    if (!applier.careful) {
        run_mark(RUN_NORMAL);
    } else if (applier.cursor.batch == 0 && applier.cursor.transaction == 0) {
        settle(&applier.cursor); /* inside a pre-block it was done before the block began */
    }
}

/* A run that reaches a limit while it redoes a batch leaves /run, and the next run goes on with
 * that. Otherwise the limits could make the kernel retry a trapping item for ever. */
static enum dsn_event end_run(void)
{
    const uint64_t applied = applier.cursor.index;
    const bool is_upgrade = upgrade_is_due(applied);
    const bool has_more = applier.ending || applier.slots.left == 0;

    slots_done(&applier.slots, applied);
    if (!IS_WRAPPER) publish_index(&applier.cursor); /* it waits for the guest */
    if (is_upgrade || !has_more || !applier.careful) storage_delete_at("/run");
    const bool has_work = work_end();
    if (is_upgrade) {
        upgrade_activate(applied);
        return DSN_AGAIN;
    }
    if (has_more) return has_work ? DSN_AGAIN : DSN_IDLE;
    storage_delete_at("/runs");
    return DSN_IDLE;
}

static bool is_timer(enum dsn_event event)
{
    return HAS_TIMERS && event == APPLY_TIMER;
}

static bool is_item(enum dsn_event event)
{
    return HAS_BRIDGE && event >= DSN_DEPOSIT && !is_timer(event);
}

/* True when an item is forced so many transactions behind the cursor. */
static bool is_forced(uint32_t ahead)
{
    const struct cursor *cursor = &applier.cursor;

    return HAS_BRIDGE &&
           bridge_is_forced(cursor->index, cursor->batch, forcing_position(cursor, ahead));
}

/* The header whose time the next item sees. */
static const struct preblock *seen_header(void)
{
    if (is_forced(0) || HAS_OPEN_PREBLOCK) return bridge_header();
    return HAS_GOVERNANCE ? successor_show(&applier.preblock) : &applier.preblock;
}

bool apply_timer_follows(void)
{
    return HAS_TIMERS && !applier.careful && !applier.ending && timers_are_due(seen_header());
}

/* Timers are due at the time that a forced item sees if that pre-block's timers have only begun, or if it came during a halt. */
static enum dsn_event forced_event(void)
{
    return HAS_TIMERS && timers_are_due(bridge_header()) ? APPLY_TIMER : DSN_FORCED;
}

/* Commits what is done of it; it will be read again. */
static void leave_batch(void)
{
    if (applier.in_batch && !applier.careful) step_commit();
    applier.in_batch = false;
    applier.transaction.len = applier.next.len = 0;
}

/* What was given last is in the state of the kernel. */
static void finish_event(void)
{
    if (HAS_RESULTS) results_end_item();
    if (applier.event == DSN_TRANSACTION) {
        applier.cursor.transaction++;
        applier.cursor.count++;
        if (applier.careful) step_commit();
        read_transaction();
    } else if (applier.event == DSN_END_PREBLOCK && HAS_OPEN_PREBLOCK) {
        successor_end_open();
        step_commit();
        applier.careful = false;
    } else if (applier.event == DSN_END_PREBLOCK) {
        end_preblock();
    } else if (is_item(applier.event)) {
        const bool is_between = is_forced(0) && applier.cursor.count == 0;

        bridge_advance();
        exits_end_item();
        if (is_between) mark_results();
        step_commit();
    } else if (is_timer(applier.event)) {
        applier.in_timers = apply_timer_follows();
        if (!applier.in_timers) step_commit();
    }
    applier.event = DSN_IDLE;
}

/* The event at the cursor, for which all pages are there; DSN_IDLE when the run is at its end. DSN_FORCED stands for
 * any item of the log, until it is read. */
static enum dsn_event find_event(void)
{
    const struct cursor *cursor = &applier.cursor;
    struct slots *slots = &applier.slots;

    if (HAS_TIMERS && applier.in_timers) return APPLY_TIMER;
    if (HAS_OPEN_PREBLOCK) {
        if (applier.ending) return DSN_IDLE;
        return HAS_TIMERS && timers_are_due(bridge_header()) ? APPLY_TIMER : DSN_END_PREBLOCK;
    }
    for (;;) {
        if (is_forced(0)) {
            leave_batch();
            return applier.ending ? DSN_IDLE : forced_event();
        }
        if (applier.in_batch) {
            if (applier.transaction.len == 0)
                end_batch();
            else if (applier.ending)
                leave_batch();
            else
                return DSN_TRANSACTION;
            continue;
        }
        if (applier.ending) return DSN_IDLE;
        if (cursor->index < chain_accepted.index) {
            load_header();
            const bool has_item = HAS_BRIDGE && bridge_done() < applier.preblock.delayed;
            if (HAS_BRIDGE && applier.is_paused && !has_item) return DSN_IDLE;
            if (HAS_TIMERS && timers_are_due(seen_header())) return APPLY_TIMER;
            if (has_item) return DSN_FORCED;
            if (IS_WRAPPER && wrapper_holds(&applier.preblock)) return DSN_IDLE;
            if (load_manifest()) {
                if (cursor->batch >= applier.batches) return DSN_END_PREBLOCK;
                if (open_batch()) continue;
            }
        }
        if (!slots_read(slots, cursor->index)) return DSN_IDLE;
        if (applier.careful) slots_done(slots, cursor->index);
        check_limits();
    }
}

bool apply_has_trapped(void)
{
    return FAILS_TRAPPED_ITEMS && applier.is_failing;
}

void apply_count_trap(void)
{
    if (HAS_BRIDGE && applier.event == DSN_FORCED) {
        bridge_keep_fault();
    } else {
        applier.cursor.skipped++;
        debug_number("skipped", applier.preblock.index);
    }
}

uint64_t apply_next_index(void)
{
    return applier.cursor.index + !HAS_OPEN_PREBLOCK;
}

uint32_t apply_position(void)
{
    return applier.cursor.count;
}

/* Begins the event's step, unless it has one. False when it is passed over: it trapped when it was alone, or is an item that
 * makes no sense. */
static bool begin_event(struct dsn_item *ret_item)
{
    const bool skip = applier.skip;

    applier.skip = false;
    applier.is_failing = FAILS_TRAPPED_ITEMS && applier.fail;
    applier.fail = false;
    if (applier.careful || (applier.event != DSN_TRANSACTION && !(HAS_TIMERS && applier.in_timers)))
        step_begin();
    const struct preblock *header = seen_header();
    if (KEEPS_HEADER) bridge_set_header(header);
    dsn_charge(is_item(applier.event)
                   ? WORK_BRIDGE_ITEM
                   : WORK_ITEM + WORK_ITEM_BYTE * (uint32_t)applier.transaction.len);
    check_limits(); /* before the item: the application must know that it is the last one */
    *ret_item = (struct dsn_item){
        .data = applier.transaction.data,
        .len = (uint32_t)applier.transaction.len, /* 0 at the end of a pre-block */
        .batch = applier.cursor.batch,
        .transaction = applier.cursor.transaction,
        .is_last = applier.ending || applier.careful || applier.next.len == 0 || is_forced(1),
        .preblock = header,
    };
    if (is_item(applier.event)) {
        const enum dsn_event kind = skip ? DSN_IDLE : bridge_read(ret_item, applier.batch);

        if (kind == DSN_IDLE) bridge_keep_fault();
        if (is_item(kind)) applier.event = kind;
        return is_item(kind);
    }
    if (skip) apply_count_trap();
    if (HAS_TIMERS && skip && is_timer(applier.event)) timers_give_up(ret_item->preblock->index);
    return !skip;
}

enum dsn_event apply_next(struct dsn_item *ret_item)
{
    do {
        finish_event();
        applier.event = find_event();
        if (applier.event == DSN_IDLE) return end_run();
    } while (!begin_event(ret_item));

    /* A trap is its fault from here to its commit. */
    if (applier.careful) run_mark(apply_has_trapped() ? RUN_FAILING : RUN_ALONE);
    if (apply_has_trapped()) apply_count_trap();
    ret_item->index = ret_item->preblock->index;
    ret_item->timestamp = ret_item->preblock->timestamp;
    return applier.event;
}

void apply_stop(void)
{
    finish_event();
    leave_batch();
    publish_index(&applier.cursor);
    storage_delete_at("/run");
}
