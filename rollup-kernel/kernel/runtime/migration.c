#include "rollup-kernel/kernel/runtime/migration.h"

#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/runtime.h"
#include "rollup-kernel/kernel/runtime/timers.h"
#include "rollup-kernel/kernel/runtime/trial.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/match.h"
#include "rollup-kernel/kernel/tables/tables.h"

#define STAGED_PATH "/stage/layout"
#define HALTED      "the rollup is halted: "

/* Like a transaction, a call in which the engine has trapped is tried once more. */
#define TRIES_MAX 2u

/* As stored at MIGRATION_PROGRESS_PATH. Only the kernel that wrote it reads more than the summary. */
static struct progress {
    struct layout_summary summary;
    uint32_t call;  /* from this layout to the next */
    uint32_t tries; /* of that call. It is written ahead, so it counts the engine's traps */
    uint8_t cursor[DSN_MIGRATION_CURSOR_BYTES];
    uint64_t written; /* the tables that calls have written to (match.h) */
} progress;

/* The application can read its address, which must not depend on the run. */
static struct runtime_migration given;

void migration_open(void)
{
    if (!storage_has_at(MIGRATION_PATH)) storage_copy("/state", MIGRATION_PATH);
    progress = (struct progress){0};
    if (storage_read(MIGRATION_PROGRESS_PATH, &progress, sizeof progress) == sizeof progress)
        return;
    progress = (struct progress){.summary.layout = progress.summary.layout};
    storage_write(MIGRATION_PROGRESS_PATH, &progress, sizeof progress);
}

/* The copy goes first, here and in `finish`, so that no trap can leave it to a later kernel. `table` may be NULL. */
static bool fail(const char *table, struct bytes reason)
{
    char text[2 * OUTCOME_REASON_BYTES_MAX] = {0};
    struct writer writer = writer_make(text, sizeof text - 1);
    struct path path;

    text_write(&writer, HALTED);
    if (progress.summary.layout != application.layout) {
        text_write(&writer, "its migration from layout ");
        text_write_number(&writer, progress.summary.layout, 1);
        text_write(&writer, " failed: ");
    }
    if (table != NULL) {
        text_write(&writer, "table \"");
        text_write(&writer, table);
        text_write(&writer, "\": ");
    }
    writer_copy(&writer, reason.data, reason.len);
    fault_set(text + sizeof HALTED - 1);
    if (trial_undo(fault_text())) return false;
    fault_set(text);
    storage_delete_at("/stage");
    storage_delete_at(MIGRATION_PATH);
    path_set(&path, MIGRATION_FAULT_PATH);
    storage_replace(&path, fault_text().data, (uint32_t)fault_text().len);
    return false;
}

void migration_give_up(void)
{
    (void)fail(NULL, text_view(TRIAL_EXHAUSTED_TEXT));
}

static struct bytes reason_of(const struct outcome *outcome)
{
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;

    while (outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_REASON) return entry.bytes;
    return text_view(outcome_cause_name(outcome->cause));
}

/* What else users could no longer reach. */
static const char *find_loss(void)
{
    if (application.timer == NULL && match_has_rows(".timers"))
        return "timers are pending, but the application has no callback timer";
    if (trial_lacks_scheme())
        return "the kernel accepts fewer kinds of wallet; keep all of them in WALLETS";
    return NULL;
}

/* /stage has the declared layout. The way back ends before /state changes, so the previous kernel never sees that layout. */
static bool finish(bool is_migrated)
{
    struct mismatch mismatch = match_sizes();
    const char *loss = NULL;
    struct path state;

    /* These changes can be intended, and without a way back a failure would close every exit. */
    if (mismatch.problem == NULL && trial_can_undo()) {
        mismatch = match_listed(is_migrated, progress.written);
        loss = find_loss();
    }
    if (mismatch.problem != NULL) return fail(mismatch.name, text_view(mismatch.problem));
    if (loss != NULL) return fail(NULL, text_view(loss));
    if (is_migrated) {
        storage_delete_at(STAGED_PATH);
        storage_write(STAGED_PATH, &progress.summary, sizeof progress.summary);
    }
    storage_delete_at(MIGRATION_PATH);
    trial_close();
    path_set(&state, "/state");
    storage_move("/stage", &state);
    layout_open();
    tables_publish(); /* now, or readers would have the old list until the next level */
    return false;
}

static const char *find_problem(void)
{
    if (progress.summary.layout > application.layout) return "the kernel's layout is an older one";
    if (application.migrate == NULL) return "the application has no callback migrate";
    if (progress.summary.calls >= DSN_MIGRATION_CALLS_MAX)
        return "it is not done after 100,000 calls";
    return NULL;
}

static const struct outcome *call(const struct preblock *header)
{
    const struct runtime_item item = {
        .kind = OUTCOME_END_BLOCK,
        .mode = progress.tries < TRIES_MAX ? RUNTIME_APPLY : RUNTIME_TRAPPED,
        .context.preblock = header,
        .migration = &given,
    };

    progress.tries++;
    storage_write(MIGRATION_PROGRESS_PATH, &progress, sizeof progress);
    storage_copy(MIGRATION_PATH, "/stage");
    results_open_at("/stage/results");
    if (application.timer != NULL) timers_open_at("/stage/timers");
    memset(&given, 0, sizeof given);
    given.request.from = progress.summary.layout;
    given.request.call = progress.call;
    memcpy(given.request.cursor, progress.cursor, sizeof progress.cursor);
    return runtime_apply(&item);
}

static void note_call(const struct outcome *outcome)
{
    struct layout_summary *summary = &progress.summary;

    summary->calls++;
    summary->steps += outcome->steps;
    summary->longest_call_steps = u64_max(summary->longest_call_steps, outcome->steps);
    progress.written |= match_written();
    progress.tries = 0;
    progress.call++;
    memcpy(progress.cursor, given.request.cursor, sizeof progress.cursor);
    if (!given.is_done) return;
    summary->layout++;
    progress.call = 0;
    memset(progress.cursor, 0, sizeof progress.cursor);
}

bool migration_advance(uint64_t applied, const struct preblock *header)
{
    const char *problem = find_problem();
    struct path copy;

    CHECK(layout_status() == LAYOUT_MIGRATING);
    if (sandbox_init_failure() != OUTCOME_CAUSE_NONE)
        return fail(NULL, fault_text().len > 0 ? fault_text() : text_view("init exceeds a limit"));
    if (progress.summary.layout == application.layout) {
        storage_copy("/state", "/stage");
        return finish(false);
    }
    if (problem != NULL) return fail(NULL, text_view(problem));
    const struct outcome *outcome = call(header);
    if (outcome->status != OUTCOME_APPLIED) return fail(NULL, reason_of(outcome));
    note_call(outcome);
    runtime_save();
    results_end_item();
    results_save(applied);
    if (progress.summary.layout == application.layout) return finish(true);
    storage_write(STAGED_PATH, &progress, sizeof progress);
    path_set(&copy, MIGRATION_PATH);
    storage_move("/stage", &copy);
    return true;
}
