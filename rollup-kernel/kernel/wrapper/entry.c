/* The wrapper: DSN's kernel with another kernel, the guest, in the place of an application. docs/spec/wrapper.md has the rules.
 *
 *   L1's inbox --+--> certified pre-blocks ---------------+--> queue.h --> level.h --> the guest --> outbox.h --> L1
 *                +--> delayed.h: transfers, direct ones --+                    |
 *                                                         clock.h, offer.h, plan.h, run_limits.h, undo.h, environment.h
 *
 * A run does one of three things. The first one of a level reads the inbox. A later one runs the guest if the queue has an entry,
 * and otherwise applies pre-blocks to fill the queue. The guest therefore never runs while the inbox is unread or a step is open,
 * and its traps cannot cost a message or leave DSN's storage half written. */
#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/governance.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/inbox.h"
#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper/delayed.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/level.h"
#include "rollup-kernel/kernel/wrapper/life.h"
#include "rollup-kernel/kernel/wrapper/outbox.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/queue.h"
#include "rollup-kernel/kernel/wrapper/undo.h"

#define INFO_BYTES (2u + sizeof(uint64_t) + sizeof(struct digest))

static uint8_t message[HOST_MESSAGE_BYTES_MAX];

static void open_library(void)
{
    CHECK(dsn_open(WRAPPED_PREFIX));
    dsn_keep_results();
}

static void apply(void)
{
    struct dsn_item item;
    enum dsn_event event;

    while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
        queue_add(event, &item);
    progress_set(WRAPPED_MAY_APPLY, event == DSN_AGAIN);
    progress_set(WRAPPED_HAS_DEFERRED, inbox_has_deferred());
}

/* The message with L1's time comes once in a level, before those of users. */
static void begin_l1_level(uint32_t first_id)
{
    struct reader reader = reader_make(message + 2, INFO_BYTES - 2);
    const bool is_started = progress_has(WRAPPED_IS_STARTED);

    progress.l1_time = reader_u64_be(&reader);
    progress.l1_work = progress.l1_sent = 0;
    delayed_set_predecessor(reader.next);
    if (!is_started) life_start(first_id);
    if (!is_started) open_library();
    (void)outbox_flush();
    outbox_prune();
    progress_save();
}

static void take_message(struct host_message_info first, uint32_t len)
{
    const bool is_info = len == INFO_BYTES && message[0] == 0 && message[1] == 3;

    if (is_info) begin_l1_level((uint32_t)first.id);
    if (len > 2 && message[0] == 0 && message[1] == 0 &&
        governance_take((struct bytes){message + 2, len - 2}, first.level))
        return;
    if (delayed_take((struct bytes){message, len}) || !progress_has(WRAPPED_IS_STARTED)) return;
    /* The library needs one message to know that a level has begun. */
    if (is_info || !life_is_closed()) (void)dsn_message(first.level, message, len);
}

static void read_inbox(struct host_message_info first, int32_t len)
{
    struct host_message_info info;

    progress.l1_level = (uint32_t)first.level;
    if (progress_has(WRAPPED_IS_STARTED)) open_library();
    for (; len > 0; len = read_input(&info, message, sizeof message))
        take_message(first, (uint32_t)len);
    delayed_end();
    if (!progress_has(WRAPPED_IS_STARTED)) return;
    apply();
    if (!life_is_closed()) return;
    apply_force(INT32_MAX); /* nobody orders the log, so no item waits for its timeout */
    if (bridge_has_forcing()) progress_set(WRAPPED_MAY_APPLY, true);
}

/* If a kernel does not load, Tezos ends the level and drops its inbox. A new kernel must therefore start in the level that installs
 * it, whose inbox has been read. So the guest, which can install one, does not get the last run of a level. */
static bool is_last_run(void)
{
    int32_t reboots_left = 1;

    store_read(LITERAL(ENVIRONMENT_COUNTER), 0, &reboots_left, sizeof reboots_left);
    return reboots_left == 0;
}

static bool wants_another_run(void)
{
    if (progress_has(WRAPPED_HAS_DEFERRED | WRAPPED_IS_NEW_KERNEL)) return true;
    return level_is_waiting() ? progress.l1_work < WORK_LEVEL_MAX : progress_has(WRAPPED_MAY_APPLY);
}

void kernel_run(void)
{
    struct host_message_info info;
    const int32_t len = read_input(&info, message, sizeof message);

    storage_prefix = WRAPPED_PREFIX;
    store_write(LITERAL(ENVIRONMENT_REBOOT), 0, "", 0); /* first, in case the guest traps */
    life_open();
    if (len > 0) {
        read_inbox(info, len);
    } else if (level_is_waiting() && !progress_has(WRAPPED_HAS_DEFERRED)) {
        if (is_last_run())
            undo_hide();
        else
            level_run();
    } else if (progress_has(WRAPPED_IS_STARTED)) {
        open_library();
        apply();
    }
    if (progress_has(WRAPPED_IS_NEW_KERNEL)) undo_hide(); /* the level ends if it does not load */
    if (!wants_another_run()) {
        undo_hide();
        store_delete(LITERAL(ENVIRONMENT_REBOOT));
        if (life_leave()) return;
    }
    progress_save();
}
