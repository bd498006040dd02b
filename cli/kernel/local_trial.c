#include "cli/kernel/local_trial.h"

#include "common/format/upgrade_records.h"
#include "common/rollup/rollup.h"
#include "common/wallet/wallet.h"

/* Three times what the longest migration takes at the highest step limit. */
#define LEVELS_MAX 10000u

static bool has(const struct durable *state, const char *path)
{
    return durable_has(state, durable_path(path)) > 0;
}

/* The copy lacks the records of messages to L1, so all of them count as sent. */
static void skip_messages(struct durable *state, const char *made, const char *sent)
{
    durable_set_number(state, durable_path(sent), durable_number(state, durable_path(made)));
}

/* As upgrade_activate does. There is always a way back, because a trial without one leaves out some checks. */
static struct durable *activate(const struct local_trial *trial)
{
    static const char *const stale[] = {
        "/format", "/boot", "/run", UPGRADE_TRIAL_PATH, UPGRADE_FAILURE_PATH, MIGRATION_FAULT_PATH};
    struct durable *state = durable_snapshot(trial->before);
    struct bytes cursor;

    (void)durable_value(&cursor, state, durable_path("/state/cursor"));
    struct reader reader = reader_make(cursor.data, cursor.len);
    const struct upgrade_trial record = {.id.index = reader_u64_be(&reader),
                                         .schemes = trial->schemes};

    for (size_t i = 0; i < sizeof stale / sizeof stale[0]; i++)
        durable_delete(state, durable_path(stale[i]));
    skip_messages(state, "/state/withdrawals", "/withdrawals");
    skip_messages(state, "/state/out", "/out/sent");
    if (pack_runs_trial(trial->kernel)) {
        (void)durable_copy(state, durable_path(ROLLUP_KERNEL_PATH),
                           durable_path(UPGRADE_PREVIOUS_PATH));
        durable_set(state, durable_path(UPGRADE_TRIAL_PATH),
                    (struct bytes){(const uint8_t *)&record, sizeof record});
    } else {
        durable_delete(state, durable_path(TABLE_LIST_PATH)); /* it may declare no table */
    }
    durable_set(state, durable_path(ROLLUP_KERNEL_PATH), trial->kernel);
    return state;
}

static enum status read_failure(const struct durable *state, struct error_line *error)
{
    uint8_t bytes[sizeof(struct upgrade_failure)] = {0};
    struct upgrade_failure failure;
    struct bytes value;

    if (durable_value(&value, state, durable_path(MIGRATION_FAULT_PATH))) {
        const size_t len = (size_t)u64_min(value.len, UPGRADE_REASON_BYTES_MAX);

        if (len > 0) memcpy(bytes + sizeof failure.id, value.data, len);
        value = (struct bytes){bytes, sizeof failure.id + len};
    } else {
        (void)durable_value(&value, state, durable_path(UPGRADE_FAILURE_PATH));
    }
    if (!upgrade_failure_decode(&failure, value)) return OK;
    return error_line_set(
        error, ERR_CONFLICT, "the new kernel fails its trial: %s%s", failure.reason,
        strstr(failure.reason, "the kernel does not declare it") != NULL
            ? "; keep declaring it, or first empty it in a migration with dsn_table_drop"
            : "");
}

/* It stops after the run that ends the trial, before any item can change a row. A kernel without a trial gets whole levels. */
static enum status run_level(bool *ret_is_done,
                             struct pvm *pvm,
                             bool has_trial,
                             struct error_line *error)
{
    for (;;) {
        const enum pvm_result result = pvm_step(pvm);
        const struct durable *state = pvm_durable(pvm);

        if (result != PVM_AGAIN && result != PVM_LEVEL_DONE)
            return error_line_set(error, ERR_CONFLICT, "the new kernel cannot run: %s",
                                  result == PVM_BROKEN ? pvm_error(pvm) : "it waits for a page");
        if (read_failure(state, error) != OK) return ERR_CONFLICT;
        if (!has_trial && pvm_traps(pvm) > 0)
            return error_line_set(error, ERR_CONFLICT, "the new kernel traps");
        *ret_is_done = has_trial ? !has(state, UPGRADE_TRIAL_PATH)
                                 : result == PVM_LEVEL_DONE && !has(state, MIGRATION_PATH);
        if (*ret_is_done || result == PVM_LEVEL_DONE) return OK;
    }
}

enum status local_trial_run(struct durable **ret_after,
                            uint32_t *ret_levels,
                            const struct local_trial *trial,
                            struct error_line *error)
{
    const bool has_trial = pack_runs_trial(trial->kernel);
    struct engine *engine = engine_new(NULL);
    struct pvm_options options = {0};
    struct pvm_level level = {0};
    enum status status = OK;
    bool is_done = false;

    engine_compile_in_memory(engine);
    memcpy(options.address, trial->address, sizeof options.address);
    struct pvm *pvm = pvm_new(&options, engine, activate(trial));
    while (status == OK && !is_done && level.level < (int32_t)LEVELS_MAX) {
        level.level++;
        pvm_begin(pvm, &level, NULL, 0);
        status = run_level(&is_done, pvm, has_trial, error);
    }
    if (status == OK && !is_done)
        status =
            error_line_set(error, ERR_CONFLICT,
                           "the new kernel has not ended its trial after %u levels", LEVELS_MAX);
    *ret_after = status == OK ? durable_snapshot(pvm_durable(pvm)) : NULL;
    *ret_levels = (uint32_t)level.level;
    pvm_close(pvm);
    engine_close(engine);
    return status;
}
