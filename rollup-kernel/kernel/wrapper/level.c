#include "rollup-kernel/kernel/wrapper/level.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/guest.h"
#include "rollup-kernel/kernel/wrapper/outbox.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/queue.h"

/* A host call takes few ticks, which the limit of a run is about. The L1 level is charged a rollup node's time for it. */
#define CALL_STEPS 10000u
#define BYTE_STEPS 64u /* covers hashing */

/* The messages before the level's own. */
enum { ID_START, ID_INFO, ID_FIRST };

#define RUN_FLAGS                                                                               \
    (WRAPPED_IN_RUN | WRAPPED_RUN_CHANGED | WRAPPED_RUN_WROTE_KERNEL | WRAPPED_RUN_WROTE_BOOT | \
     WRAPPED_RUN_SAW_BOOT | WRAPPED_RUN_SAW_READONLY)

static struct queue_entry entry; /* the one after `progress.done` */
static uint64_t calls;

bool level_is_waiting(void)
{
    return progress.done < queue_end();
}

bool level_is_item(void)
{
    return entry.item > 0;
}

bool level_charge_call(uint32_t bytes)
{
    calls++;
    guest_spend(CALL_STEPS + (uint64_t)BYTE_STEPS * bytes);
    return guest_steps_left() >= 0;
}

/* ---- marks ----------------------------------------------------------------------------------- */

/* Leaves `applied`, which the steps keep. */
static void write_mark(const struct queue_entry *marked)
{
    const uint64_t counts[] = {progress.levels, progress.runs, progress.traps, progress.level};
    const struct bytes parts[] = {{progress.writes.bytes, sizeof progress.writes},
                                  {marked->position.bytes, sizeof marked->position},
                                  {(const uint8_t *)counts, sizeof counts}};
    struct results results = {
        .index = marked->index, .items = marked->items, .running = progress.writes};
    const uint32_t at = offsetof(struct results, index);
    struct path path;

    crypto_hash(&results.mark, parts, sizeof parts / sizeof parts[0]);
    path_set(&path, RESULTS_PATH);
    storage_write_at(&path, at, (const uint8_t *)&results + at, (uint32_t)sizeof results - at);
}

void level_start_chain(void)
{
    storage_write_u64(RESULTS_PATH, 0);
    write_mark(&(struct queue_entry){.items = progress.items});
}

/* Readers of /index then never find a pre-block that the guest has not finished. */
static void publish_mark(void)
{
    write_mark(&entry);
    storage_write_u64("/index", entry.index);
    storage_write("/digest", &entry.digest, sizeof entry.digest);
    storage_write_u32("/head", (uint32_t)entry.index);
}

/* ---- levels ---------------------------------------------------------------------------------- */

/* True if the entry's committee has no say any more. Dropping its entries here, and not when they are appended, makes the guest's
 * last pre-block the same on L1 and in a sequencer. */
static bool is_retired(void)
{
    return progress.done < progress.retired;
}

static void finish_entry(void)
{
    if (entry.has_mark && !is_retired()) publish_mark();
    if (level_is_item()) progress.items = entry.item;
    queue_delete(++progress.done);
}

/* An item tells the true level at its time, so the guest's level does not drift far from L1's. */
static void advance_clock(void)
{
    const uint32_t seconds = progress.options.level_seconds;
    uint64_t level = (uint64_t)progress.level + 1;

    progress.time = u64_max(progress.time, entry.time);
    if (level_is_item() && entry.time > 0) {
        progress.anchor_level = entry.l1_level;
        progress.anchor_time = entry.time;
    }
    if (seconds > 0)
        level = progress.anchor_level + (progress.time - progress.anchor_time) / seconds;
    progress.level = (uint32_t)u64_min(u64_max(level, progress.level), INT32_MAX);
}

/* False if the queue has no level. */
static bool begin_level(void)
{
    for (; level_is_waiting(); finish_entry()) {
        queue_read(&entry, progress.done + 1);
        if (entry.messages == 0 || (is_retired() && !level_is_item())) continue;
        advance_clock();
        progress.outbox_before = outbox_count();
        progress.next_id = progress.next_at = progress.reboots = 0;
        progress_set(WRAPPED_IN_LEVEL, true);
        return true;
    }
    return false;
}

static struct bytes info_message(void)
{
    static uint8_t bytes[2 + sizeof progress.time + sizeof entry.predecessor];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_copy(&writer, "\0\3", 2);
    writer_u64_be(&writer, progress.time);
    writer_copy(&writer, &entry.predecessor, sizeof entry.predecessor);
    return writer_view(&writer);
}

struct bytes level_next_message(void)
{
    const uint32_t id = progress.next_id;
    struct bytes message = {(const uint8_t *)"\0\2", 2};

    if (id > ID_FIRST + entry.messages) return (struct bytes){message.data, 0};
    if (id == ID_START)
        message.data = (const uint8_t *)"\0\1";
    else if (id == ID_INFO)
        message = info_message();
    else if (id < ID_FIRST + entry.messages)
        message = queue_read_message(&progress.next_at);
    progress.next_id++;
    progress_set(WRAPPED_RUN_CHANGED, true);
    if (progress_has(WRAPPED_RUN_WROTE_KERNEL)) progress_save(); /* for a reboot after a trap */
    return message;
}

/* ---- runs ------------------------------------------------------------------------------------ */

static void count_run(enum wrapped_stop stop)
{
    static const char *const lines[] = {
        [WRAPPED_TRAPPED] = "the guest trapped in its level",
        [WRAPPED_STEP_LIMIT] = "the guest reached the step limit in its level",
        [WRAPPED_DEPTH_LIMIT] = "the guest reached the recursion limit in its level",
    };

    progress.runs++;
    progress_set(WRAPPED_STUCK, stop != WRAPPED_RETURNED);
    if (stop == WRAPPED_RETURNED) {
        progress_set(WRAPPED_UPGRADE_ERROR, false);
    } else {
        progress.traps++;
        progress_add_write(&progress.traps, sizeof progress.traps);
        debug_number(lines[stop], progress.level);
    }
    progress_fold();
}

/* A run that has changed nothing would repeat until the last reboot, so those runs are left out. Tezos' machine stops for ever at
 * its limit of ticks. Here the step limit ends the level, whether or not the guest has asked for a reboot. */
static void end_run(enum wrapped_stop stop, bool has_crashed)
{
    count_run(stop);
    const bool wants_reboot = environment_end_run(has_crashed) && stop != WRAPPED_STEP_LIMIT;
    const bool has_changed = progress_has(WRAPPED_RUN_CHANGED);

    progress_set(RUN_FLAGS, false);
    if (wants_reboot && has_changed && progress.reboots < ENVIRONMENT_REBOOTS) {
        progress.reboots++;
        return;
    }
    progress_set(WRAPPED_TOO_MANY_REBOOTS, wants_reboot);
    progress_set(WRAPPED_IN_LEVEL, false);
    progress.levels++;
    finish_entry();
}

void level_run(void)
{
    const uint64_t steps = progress.options.steps;
    const uint64_t work = progress.l1_work;

    if (progress_has(WRAPPED_IN_LEVEL))
        queue_read(&entry, progress.done + 1);
    else if (!begin_level())
        return;
    if (progress_has(WRAPPED_IN_RUN)) {
        end_run(WRAPPED_TRAPPED, true);
        return;
    }

    /* If the run does not come back, Octez interprets the rest of the L1 level, thousands of times more slowly. */
    progress.l1_work = WORK_LEVEL_MAX;
    progress_set(WRAPPED_IN_RUN, true);
    progress_save();
    const enum wrapped_stop stop = (enum wrapped_stop)guest_run(steps);
    const int64_t left = guest_steps_left();

    progress.l1_work =
        work + steps - (left > 0 ? (uint64_t)left : 0) + calls * (WORK_HOST_CALL - CALL_STEPS);
    end_run(stop, false);
}
