#include "rollup-kernel/kernel/wrapper/level.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/wrapper/clock.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/offer.h"
#include "rollup-kernel/kernel/wrapper/outbox.h"
#include "rollup-kernel/kernel/wrapper/plan.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/queue.h"
#include "rollup-kernel/kernel/wrapper/run_limits.h"
#include "rollup-kernel/kernel/wrapper/undo.h"

/* Each level has its own reboots, so this bounds how long one list can take. */
#define LIST_LEVELS_MAX 5u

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
    plan_forget();
}

/* False if the queue has no level. */
static bool find_entry(void)
{
    for (; level_is_waiting(); finish_entry()) {
        queue_read(&entry, progress.done + 1);
        const bool is_dropped = progress_is_retired() && entry.item == 0 && !offer_has_held_items();

        if (progress_has(WRAPPED_CAN_UNDO) || (entry.messages > 0 && !is_dropped)) return true;
    }
    return false;
}

static void begin_level(void)
{
    if (!progress_has(WRAPPED_CAN_UNDO)) {
        undo_begin();
        plan_begin_level();
    }
    clock_begin_level(&entry);
    progress.outbox_before = progress.outbox_end;
    progress.reboots = 0;
    progress_set(WRAPPED_LEVEL_READ | WRAPPED_LEVEL_ENDED, false);
    progress_set(WRAPPED_IN_LEVEL, true);
}

/* A long list that goes on in the next level can still be undone as a whole. */
static void end_level(void)
{
    progress_set(WRAPPED_IN_LEVEL, false);
    progress.levels++;
    if (progress_has(WRAPPED_LEVEL_ENDED) && offer_is_in_list() &&
        !plan_ends_list(progress.used.steps))
        return;
    if (progress_has(WRAPPED_HAS_INSTALLED)) progress_set(WRAPPED_IS_NEW_KERNEL, true);
    outbox_release(offer_is_item());
    undo_forget();
    if (plan_after_level()) finish_entry();
}

static void undo_level(bool has_failed, bool has_crashed)
{
    const struct plan_undone undone = {has_failed, has_crashed, progress_has(WRAPPED_LEVEL_ENDED)};

    debug_number("undid the guest's level", progress.level);
    progress_set(WRAPPED_IN_LEVEL, false);
    undo_restore();
    environment_clear(false);
    queue_read(&entry, progress.done + 1); /* the place in its messages has gone back */
    offer_open(&entry);
    if (plan_after_undo(undone)) finish_entry();
}

/* Version 1 began each level at id 0, so with a repeating number the ids go on above all of those. */
static void convert_version_1(const struct wrapped_options *before)
{
    if (progress_has(WRAPPED_IN_LEVEL)) {
        queue_read(&entry, progress.done + 1);
        progress_set(WRAPPED_LEVEL_READ, progress.next_id > PLACE_FIRST);
        progress_set(WRAPPED_LEVEL_ENDED, progress.next_id > PLACE_FIRST + entry.messages);
    } else {
        progress.next_at = 0;
    }
    if (before->level_seconds == 0) return;
    progress.first_id = PLACE_FIRST + WRAPPED_LEVEL_MESSAGES_MAX + 1;
    progress.next_id += progress.first_id;
}

/* Nothing can undo what the guest has written under the earlier version, so the rest of its level gets Tezos' limits. */
void level_take_over(const struct wrapped_options *before)
{
    if (before->version == 1) convert_version_1(before);
    progress_set(WRAPPED_OF_VERSION_2, false);
    progress.exceeded = progress.retries = 0;
    progress.outbox_end = storage_read_u64("/state/out");
    if (!progress_has(WRAPPED_IN_LEVEL)) return;
    progress.kind = WRAPPED_KIND_TAKEN_OVER;
    undo_begin();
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

/* A guest that ignores a message's length finds zeros in its buffer, and not the rest of Info. */
static const uint8_t probe[1 + 64] = {MESSAGE_EXTERNAL};

static bool has_half_of_reboots_and_outbox(void)
{
    return progress.reboots <= ENVIRONMENT_REBOOTS / 2 &&
           progress.outbox_end - progress.outbox_before <= OUTBOX_MESSAGES_MAX / 2;
}

/* Transactions share the steps, the reboots and the outbox of a level, so each finds at least half of them unused. */
static bool takes_transaction(void)
{
    return offer_has_message() && plan_takes_transaction() &&
           (progress.transactions == 0 ||
            (has_half_of_reboots_and_outbox() && !limits_is_half_used()));
}

/* A list stays in one level if it can. One of more than 256 messages may need more reboots than a level has. */
static bool takes_rest_of_list(uint32_t messages)
{
    if (plan_ends_list(limits_used_steps())) return false;
    return messages < WRAPPED_LEVEL_MESSAGES_MAX || has_half_of_reboots_and_outbox() ||
           progress.levels - progress.undo.levels + 1 >= LIST_LEVELS_MAX;
}

struct bytes level_next_message(void)
{
    const uint32_t place = progress.next_id - progress.first_id;
    struct bytes message = {(const uint8_t *)"\0\1", 2};
    bool is_offered = false;

    if (progress_has(WRAPPED_LEVEL_ENDED)) return (struct bytes){message.data, 0};
    if (place == PLACE_INFO) {
        message = info_message();
    } else if (place == PLACE_FIRST && progress_is_probe()) {
        message =
            (struct bytes){probe, progress.kind == WRAPPED_KIND_FULL_PROBE ? sizeof probe : 1};
        progress.transactions = 1;
        limits_note_read();
    } else if (place >= PLACE_FIRST) {
        const bool is_in_list = offer_is_in_list();

        is_offered = is_in_list ? takes_rest_of_list(place - PLACE_FIRST) : takes_transaction();
        message = is_offered ? offer_take() : (struct bytes){(const uint8_t *)"\0\2", 2};
        progress_set(is_offered ? WRAPPED_LEVEL_READ : WRAPPED_LEVEL_ENDED, true);
        progress.transactions += is_offered && !is_in_list;
        progress.list_read += is_offered;
        if (!is_offered || !is_in_list) limits_note_read();
    }
    progress.next_id++;
    progress_set(WRAPPED_RUN_CHANGED, true);
    /* After an access out of bounds, the next level, a reboot or an undo goes on from the saved place. */
    if (is_offered || (place >= PLACE_FIRST && progress_is_shared()) ||
        progress_has(WRAPPED_RUN_WROTE_KERNEL))
        progress_save();
    return message;
}

/* ---- runs ------------------------------------------------------------------------------------ */

static void count_run(enum wrapped_stop stop)
{
    static const char *const lines[] = {
        [WRAPPED_TRAPPED] = "the guest trapped in its level",
        [WRAPPED_STEP_LIMIT] = "the guest reached the step limit in its level",
        [WRAPPED_DEPTH_LIMIT] = "the guest reached the recursion limit in its level",
        [WRAPPED_SIZE_LIMIT] = "the guest reached the limit of its memory or a table in its level",
        [WRAPPED_CALL_LIMIT] = "the guest exceeded a limit of a host call in its level",
    };

    progress.runs++;
    progress_set(WRAPPED_STUCK, stop != WRAPPED_RETURNED);
    if (stop == WRAPPED_RETURNED) {
        progress_set(WRAPPED_UPGRADE_ERROR, false);
    } else {
        progress.traps++;
        progress_add_write("t", 1);
        debug_number(lines[stop], progress.level);
    }
    progress_fold();
}

/* A trap leaves a state that Tezos reaches too, but it can lose other transactions that the guest has read. A list must not go on
 * after a run that takes a whole L1 level, or it could take one for each message. */
static bool must_undo(enum wrapped_stop stop, bool has_crashed, bool wants_reboot)
{
    const bool is_costly = has_crashed || limits_has_used_extra_stack();

    return stop > WRAPPED_TRAPPED || (stop == WRAPPED_TRAPPED && progress.transactions > 1) ||
           (is_costly && wants_reboot && offer_is_in_list());
}

/* A run that has changed nothing would repeat until the last reboot, so those runs are left out. */
static void keep_run(bool has_crashed, bool wants_reboot)
{
    environment_upgrade();
    environment_clear(!has_crashed);
    if (wants_reboot && progress_has(WRAPPED_RUN_CHANGED) &&
        progress.reboots < ENVIRONMENT_REBOOTS) {
        progress.reboots++;
        return;
    }
    progress_set(WRAPPED_TOO_MANY_REBOOTS, wants_reboot);
    if (progress_is_probe())
        undo_level(false, has_crashed);
    else
        end_level();
}

static void end_run(enum wrapped_stop stop, bool has_crashed)
{
    const bool wants_reboot = environment_wants_reboot();

    count_run(stop);
    if (must_undo(stop, has_crashed, wants_reboot))
        undo_level(true, has_crashed);
    else
        keep_run(has_crashed, wants_reboot);
    progress_set(RUN_FLAGS, false);
}

void level_run(void)
{
    if (!find_entry()) return;
    undo_show();
    offer_open(&entry);
    if (!progress_has(WRAPPED_IN_LEVEL)) begin_level();
    if (progress_has(WRAPPED_IN_RUN)) {
        end_run(WRAPPED_TRAPPED, true);
        return;
    }
    progress_set(WRAPPED_IN_RUN, true);
    plan_begin_run();
    end_run(limits_run_guest(), false);
}
