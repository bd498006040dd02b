#include "rollup-kernel/kernel/runtime/trial.h"

#include "rollup-kernel/application/calls.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade_failure.h"
#include "rollup-kernel/kernel/wallets/wallets.h"

/* More than a call of `migrate` gets, whose failure has a better reason. */
#define STARTS_MAX 5u

static struct upgrade_trial trial;
static bool is_open;
static bool is_undone; /* by this run, or by the one before it */

static uint32_t own_schemes(void)
{
    return application.call != NULL ? wallets_schemes() : 0;
}

static void write_starts(uint32_t starts)
{
    trial.starts = starts;
    storage_write(UPGRADE_TRIAL_PATH, &trial, sizeof trial);
}

bool trial_begin_run(void)
{
    is_open = storage_read(UPGRADE_TRIAL_PATH, &trial, sizeof trial) == sizeof trial;
    is_undone = is_open && trial.id.index > 0 && !storage_has_at(UPGRADE_PREVIOUS_PATH);
    if (is_undone) trial_close();
    if (!is_open) return true;
    write_starts(trial.starts + 1);
    if (storage_has_at(HOST_UPGRADE_ERROR_PATH))
        return !trial_undo(text_view("Tezos cannot load the kernel"));
    return !trial_is_exhausted() || !trial_undo(text_view(TRIAL_EXHAUSTED_TEXT));
}

bool trial_end_run(void)
{
    if (is_open) write_starts(0);
    return is_open && is_undone;
}

bool trial_is_open(void)
{
    return is_open;
}

bool trial_can_undo(void)
{
    return is_open && storage_has_at(UPGRADE_PREVIOUS_PATH);
}

bool trial_is_exhausted(void)
{
    return is_open && trial.starts > STARTS_MAX;
}

bool trial_lacks_scheme(void)
{
    return is_open && (trial.schemes & ~own_schemes()) != 0;
}

/* The copy comes first, because the record opens the trial. */
void trial_prepare(const struct upgrade_id *id)
{
    trial = (struct upgrade_trial){.id = *id, .schemes = own_schemes()};
    storage_copy(HOST_KERNEL_PATH, UPGRADE_PREVIOUS_PATH);
    write_starts(0);
}

/* The record of another handover was left by a kernel that ignored it, and its copy may not fit the state any more. */
void trial_adopt(uint64_t index)
{
    if ((is_open || is_undone) && trial.id.index == index) return;
    trial_close();
    is_undone = false;
    trial = (struct upgrade_trial){0};
    write_starts(1);
    is_open = true;
}

void trial_close(void)
{
    storage_delete_at(UPGRADE_TRIAL_PATH);
    is_open = false;
}

bool trial_undo(struct bytes reason)
{
    struct path boot;

    if (!trial_can_undo()) return false;
    upgrade_failure_note(&trial.id, reason);
    upgrade_failure_end_announcement(&trial.id);
    storage_delete_at("/stage");
    storage_delete_at(MIGRATION_PATH);
    path_set(&boot, HOST_KERNEL_PATH);
    storage_move(UPGRADE_PREVIOUS_PATH, &boot);
    is_undone = true;
    return true;
}
