#include "sequencer/ahead/migration.h"

#include <inttypes.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/wallet/wallet.h"
#include "rollup-kernel/host/host.h"

/* Between two lines about the progress. */
#define QUIET_US 10000000u

bool migration_is_possible(const struct durable *state)
{
    struct bytes value;

    (void)durable_value(&value, state, durable_path("/application"));
    return value.len > 0 && value.data[0] == CONFIG_APPLICATION_OWN;
}

bool migration_is_running(const struct durable *state)
{
    return durable_has(state, durable_path(MIGRATION_PROGRESS_PATH)) > 0;
}

uint64_t migration_progress(const struct durable *state)
{
    struct bytes stored, running;

    (void)durable_value(&stored, state, durable_path(LAYOUT_PATH));
    (void)durable_value(&running, state, durable_path(MIGRATION_PROGRESS_PATH));
    return (uint64_t)layout_summary_decode(stored).layout << 32 |
           layout_summary_decode(running).calls;
}

void migration_log_note(struct migration_log *log, const struct durable *state)
{
    struct bytes value, fault;
    const bool has_failed = durable_value(&fault, state, durable_path(MIGRATION_FAULT_PATH));
    const bool is_running = durable_value(&value, state, durable_path(MIGRATION_PROGRESS_PATH));

    if (!is_running) (void)durable_value(&value, state, durable_path(LAYOUT_PATH));
    const struct layout_summary summary = layout_summary_decode(value);

    if (has_failed) {
        if (!log->has_failed)
            log_error("migration: %.*s; it needs another kernel", (int)fault.len, fault.data);
    } else if (is_running) {
        if (clock_now_us() >= log->quiet_until_us) {
            log_info("migration: from layout %u, at call %u; transactions wait or are refused",
                     summary.layout, summary.calls);
            log->quiet_until_us = clock_now_us() + QUIET_US;
        }
    } else if (summary.calls > 0 && (log->is_running || summary.layout != log->layout)) {
        log_info("migration: the state has layout %u; the migration ended with call %u",
                 summary.layout, summary.calls);
    }
    log->is_running = is_running;
    log->has_failed = has_failed;
    log->layout = summary.layout;
}
