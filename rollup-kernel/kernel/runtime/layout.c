#include "rollup-kernel/kernel/runtime/layout.h"

#include "rollup-kernel/application/calls.h"
#include "rollup-kernel/kernel/runtime/trial.h"
#include "rollup-kernel/kernel/storage.h"

#ifdef __wasm__
/* scripts/kernel_meter.py follows this pointer to write the section UPGRADE_SECTION. */
const uint32_t *const layout_declared __asm__("sandbox.layout") = &application.layout;
#endif

static enum layout_status status;
static uint8_t failure[OUTCOME_REASON_BYTES_MAX];
static uint32_t failure_len;

void layout_install(void)
{
    const struct layout_summary summary = {.layout = application.layout};

    if (application.layout != 0) storage_write(LAYOUT_PATH, &summary, sizeof summary);
}

void layout_open(void)
{
    uint32_t stored = 0;

    status = LAYOUT_CURRENT;
    storage_read(LAYOUT_PATH, &stored, sizeof stored);
    if (stored == application.layout && !trial_is_open()) return;
    failure_len = storage_read(MIGRATION_FAULT_PATH, failure, sizeof failure);
    status = failure_len > 0 ? LAYOUT_FAILED : LAYOUT_MIGRATING;
}

enum layout_status layout_status(void)
{
    return status;
}

struct bytes layout_obstacle(void)
{
    CHECK(status != LAYOUT_CURRENT);
    return status == LAYOUT_FAILED
               ? (struct bytes){failure, failure_len}
               : text_view("the rollup is migrating its state after an upgrade; try again soon");
}

void layout_forget_failure(void)
{
    if (status != LAYOUT_FAILED) return;
    trial_close();
    storage_delete_at(MIGRATION_FAULT_PATH);
}
