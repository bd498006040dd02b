/* Our own kernel: what the library (dsn_kernel.h) gives, in the order of its header, to an application. The flag for another
 * run is set first and removed last, so that a run that traps is followed by another one. */
#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/apps/builtin.h"
#include "rollup-kernel/kernel/apps/outbox.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/inbox.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/migration.h"
#include "rollup-kernel/kernel/runtime/records.h"
#include "rollup-kernel/kernel/runtime/trial.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/successor.h"
#include "rollup-kernel/kernel/tables/tables.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/wallets/wallets.h"
#include "rollup-kernel/kernel/work.h"

#define REBOOT_PATH "/kernel/env/reboot"

/* False when there were no messages, which only the first run of a level has. */
static bool read_inbox(void)
{
    static uint8_t message[HOST_MESSAGE_BYTES_MAX];
    struct host_message_info info;
    bool any = false;

    for (;;) {
        const int32_t len = read_input(&info, message, sizeof message);
        if (len <= 0) return any;
        dsn_message(info.level, message, (uint32_t)len);
        any = true;
    }
}

/* The application's number, then its parameters. */
static uint8_t config[CONFIG_APPLICATION_BYTES_MAX];

static struct bytes read_parameters(void)
{
    return (struct bytes){config + 1, storage_read("/application", config, sizeof config) - 1};
}

#ifdef APPLICATION_SANDBOX

static enum outcome_kind kind_of(enum dsn_event event)
{
    if (event == APPLY_TIMER) return OUTCOME_TIMER;
    if (event == DSN_DEPOSIT) return OUTCOME_DEPOSIT;
    if (event == DSN_FORCED) return OUTCOME_FORCED;
    return event == DSN_TRANSACTION ? OUTCOME_TRANSACTION : OUTCOME_END_BLOCK;
}

static void apply(enum dsn_event event, const struct dsn_item *item)
{
    const struct runtime_item given = {
        .kind = kind_of(event),
        .mode = apply_has_trapped() ? RUNTIME_TRAPPED : RUNTIME_APPLY,
        .data = {item->data, item->len},
        .funds = bridge_deposited(),
        .context = {item->preblock, item->batch, item->transaction, item->source},
    };
    const uint64_t index =
        event == APPLY_TIMER ? item->index - successor_base.index : apply_next_index();
    const struct records_place place = {index, apply_position(), item->number};

    if (runtime_is_fault(records_apply(&given, place)) && !apply_has_trapped()) apply_count_trap();
    if (event == APPLY_TIMER ? !apply_timer_follows() : item->is_last) runtime_save();
}

/* A trap can come between layout_forget_failure and the activation. The migration is then still the next kernel's. */
static bool must_migrate(void)
{
    return layout_status() == LAYOUT_MIGRATING && !upgrade_is_due(apply_index());
}

/* In place of a run that applies. The copy is made even if the level has no work left, because a sequencer looks for it. */
static bool migrate(void)
{
    const uint64_t applied = apply_index();

    migration_open();
    const bool has_work = work_begin();
    if (trial_is_exhausted()) {
        migration_give_up();
    } else if (has_work) {
        runtime_open(read_parameters());
        while (migration_advance(applied, bridge_header()) && !work_is_used_up())
            continue;
        runtime_close();
    }
    if (layout_status() == LAYOUT_CURRENT) governance_adopt();
    return work_end();
}

/* True when there is more to do in this level. */
static bool run(void)
{
    enum dsn_event event;
    struct dsn_item item;

    layout_open();
    if (records_open()) {
        runtime_open(read_parameters());
        records_answer_query(apply_index() + 1, kernel_arena);
        return false;
    }
    dsn_allow_tokens();
    dsn_keep_results();
    const bool is_first = read_inbox();
    if (!is_first && !inbox_has_deferred() && must_migrate()) return migrate();
    if (!is_first) runtime_open(read_parameters());
    while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
        apply(event, &item);
    if (is_first)
        outbox_send();
    else
        runtime_close();
    if (is_first) tables_publish();
    if (is_first && application.call != NULL && layout_status() != LAYOUT_MIGRATING)
        storage_write("/wallets", &(uint8_t){wallets_schemes()}, 1);
    return event == DSN_AGAIN || must_migrate();
}

#else /* the plain kernel, which has no bridge */

static const struct application *start_application(void)
{
    const struct bytes parameters = read_parameters();
    const struct application *chosen =
        config[0] == CONFIG_APPLICATION_LOG ? &application_log : &application_counter;

    if (chosen->init != NULL) chosen->init(parameters);
    return chosen;
}

static void apply(const struct application *chosen,
                  enum dsn_event event,
                  const struct dsn_item *item)
{
    const struct application_context context = {item->preblock, item->batch, item->transaction,
                                                item->source};

    if (event != DSN_END_PREBLOCK) {
        chosen->apply((struct bytes){item->data, item->len}, &context);
    } else if (chosen->end_block != NULL) {
        chosen->end_block(item->preblock);
    }
    if (item->is_last && chosen->save != NULL) chosen->save();
}

static bool run(void)
{
    const struct application *chosen = NULL;
    enum dsn_event event;
    struct dsn_item item;

    if (!read_inbox()) chosen = start_application();
    while ((event = dsn_next(&item)) >= DSN_TRANSACTION)
        apply(chosen, event, &item);
    return event == DSN_AGAIN;
}

#endif

void kernel_run(void)
{
    storage_write(REBOOT_PATH, NULL, 0);
    if (HAS_LAYOUT && !trial_begin_run()) return;
    if (dsn_open("")) {
        dsn_allow_upgrades();
        const bool has_more = run();

        if ((HAS_LAYOUT && trial_end_run()) || has_more) return;
    }
    storage_delete_at(REBOOT_PATH);
}
