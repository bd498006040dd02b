#include "rollup-kernel/kernel/wrapper/level.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/wrapper/clock.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/offer.h"
#include "rollup-kernel/kernel/wrapper/outbox.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/queue.h"
#include "rollup-kernel/kernel/wrapper/run_limits.h"

#define LEVEL_FLAGS \
    (WRAPPED_LEVEL_READ | WRAPPED_LEVEL_ENDED | WRAPPED_LEVEL_HIT_STEPS | WRAPPED_LEVEL_HIT_DEPTH)

#define RUN_FLAGS                                                                               \
    (WRAPPED_IN_RUN | WRAPPED_RUN_CHANGED | WRAPPED_RUN_WROTE_KERNEL | WRAPPED_RUN_WROTE_BOOT | \
     WRAPPED_RUN_SAW_BOOT | WRAPPED_RUN_SAW_READONLY)

static struct queue_entry entry; /* the one after `progress.done` */

bool level_is_waiting(void)
{
    return progress.done < queue_end();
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
    offer_forget_unread();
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

static void finish_entry(void)
{
    if (entry.has_mark && !progress_is_retired()) publish_mark();
    if (entry.item > 0) progress.items = entry.item;
    if (!offer_has_held_items()) progress.next_at = 0;
    queue_delete(++progress.done);
}

/* False if the queue has no level. */
static bool begin_level(void)
{
    for (; level_is_waiting(); finish_entry()) {
        queue_read(&entry, progress.done + 1);
        if (entry.messages == 0 ||
            (progress_is_retired() && entry.item == 0 && !offer_has_held_items()))
            continue;
        clock_begin_level(&entry);
        progress.outbox_before = outbox_count();
        progress.reboots = 0;
        progress_set(LEVEL_FLAGS, false);
        progress_set(WRAPPED_IN_LEVEL, true);
        return true;
    }
    return false;
}

static void end_level(void)
{
    progress_set(WRAPPED_IN_LEVEL, false);
    progress.levels++;
    if (progress_has(WRAPPED_LEVEL_READ))
        progress.misses = 0;
    else if (!progress_is_empty_level())
        progress.misses++;
    limits_end_level();
    if (offer_end_level()) finish_entry();
}

/* Version 1 began each level at id 0, so with a repeating number the ids go on above all of those. */
void level_migrate(void)
{
    if (progress_has(WRAPPED_IN_LEVEL)) {
        queue_read(&entry, progress.done + 1);
        progress_set(WRAPPED_LEVEL_READ, progress.next_id > PLACE_FIRST);
        progress_set(WRAPPED_LEVEL_ENDED, progress.next_id > PLACE_FIRST + entry.messages);
    } else {
        progress.next_at = 0;
    }
    if (progress.options.level_seconds == 0) return;
    progress.first_id = PLACE_FIRST + WRAPPED_LEVEL_MESSAGES_MAX + 1;
    progress.next_id += progress.first_id;
}

/* ---- reading --------------------------------------------------------------------------------- */

static struct bytes info_message(void)
{
    static uint8_t bytes[2 + sizeof progress.time + sizeof entry.predecessor];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_copy(&writer, "\0\3", 2);
    writer_u64_be(&writer, progress.time);
    writer_copy(&writer, &entry.predecessor, sizeof entry.predecessor);
    return writer_view(&writer);
}

/* Transactions share the reboots and the outbox of a level, so each finds at least half of both unused. */
static bool takes_transaction(void)
{
    if (!offer_has_message() || progress_is_empty_level()) return false;
    if (!progress_has(WRAPPED_LEVEL_READ)) return true;
    return (progress.options.flags & WRAPPED_ISOLATE) == 0 && !limits_is_run_long() &&
           progress.reboots <= ENVIRONMENT_REBOOTS / 2 &&
           outbox_count() - progress.outbox_before <= OUTBOX_MESSAGES_MAX / 2;
}

struct bytes level_next_message(void)
{
    const uint32_t place = progress.next_id - progress.first_id;
    struct bytes message = {(const uint8_t *)"\0\1", 2};
    bool is_offered = false;

    if (progress_has(WRAPPED_LEVEL_ENDED)) return (struct bytes){message.data, 0};
    if (place == PLACE_INFO) {
        message = info_message();
    } else if (place >= PLACE_FIRST) {
        const bool is_in_list = offer_is_in_list();

        is_offered = is_in_list || takes_transaction();
        message = is_offered ? offer_take() : (struct bytes){(const uint8_t *)"\0\2", 2};
        progress_set(is_offered ? WRAPPED_LEVEL_READ : WRAPPED_LEVEL_ENDED, true);
        if (!is_in_list) limits_renew(is_offered);
    }
    progress.next_id++;
    progress_set(WRAPPED_RUN_CHANGED, true);
    /* After an access out of bounds, the next level or a reboot goes on from the saved place. */
    if (is_offered || progress_has(WRAPPED_RUN_WROTE_KERNEL)) progress_save();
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

/* Tezos' machine stops for ever at its limit of ticks. Here the step limit ends the level. So does a run inside a list that
 * takes a whole L1 level, or one list could take 256 of those. */
static bool may_reboot(enum wrapped_stop stop, bool has_crashed)
{
    const bool is_costly = has_crashed || limits_has_used_extra_stack();

    return stop != WRAPPED_STEP_LIMIT && !(is_costly && offer_is_in_list());
}

/* A run that has changed nothing would repeat until the last reboot, so those runs are left out. */
static void end_run(enum wrapped_stop stop, bool has_crashed)
{
    count_run(stop);
    const bool wants_reboot = environment_end_run(has_crashed) && may_reboot(stop, has_crashed);
    const bool has_changed = progress_has(WRAPPED_RUN_CHANGED);

    progress_set(RUN_FLAGS, false);
    if (wants_reboot && has_changed && progress.reboots < ENVIRONMENT_REBOOTS) {
        progress.reboots++;
        return;
    }
    progress_set(WRAPPED_TOO_MANY_REBOOTS, wants_reboot);
    end_level();
}

void level_run(void)
{
    if (progress_has(WRAPPED_IN_LEVEL))
        queue_read(&entry, progress.done + 1);
    else if (!begin_level())
        return;
    offer_open(&entry);
    limits_open(offer_is_transfer());
    if (progress_has(WRAPPED_IN_RUN)) {
        end_run(WRAPPED_TRAPPED, true);
        return;
    }
    progress_set(WRAPPED_IN_RUN, true);
    end_run(limits_run_guest(), false);
}
