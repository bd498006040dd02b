#include "cli/kernel/migration_status.h"

#include <inttypes.h>
#include <stdio.h>

#include "cli/kernel/next_kernel.h"
#include "common/format/upgrade_records.h"

/* As rollup-kernel/kernel/upgrade.c stores it for a kernel that lacks the section. */
#define UNDECLARED_REASON "the kernel could not undo a failed upgrade"

struct value {
    size_t len; /* 0 if there is none, or it is too long to be the kernel's */
    uint8_t bytes[sizeof(struct upgrade_failure)];
};

static enum status read_value(struct value *ret_value,
                              const struct server *node,
                              const char *block,
                              const char *key,
                              struct error_line *error)
{
    struct writer value = writer_make(ret_value->bytes, sizeof ret_value->bytes);
    const enum status status = ask_stored(&value, node, block, "", key, error);

    ret_value->len = value.len;
    return status == ERR_IO ? ERR_IO : OK;
}

static void describe(struct migration_status *status, const struct value *fault)
{
    const struct layout_summary *summary = &status->summary;

    if (status->stage == MIGRATION_FAILED) {
        /* The application has written a part of it. */
        for (size_t i = 0; i < fault->len; i++)
            status->line[i] =
                (char)(fault->bytes[i] < ' ' || fault->bytes[i] > '~' ? '?' : fault->bytes[i]);
    } else if (status->stage == MIGRATION_RUNNING) {
        (void)snprintf(status->line, sizeof status->line,
                       "migrating from layout %u: at call %u, after %" PRIu64 " steps",
                       summary->layout, summary->calls, summary->steps);
    } else if (summary->calls > 0) {
        (void)snprintf(status->line, sizeof status->line,
                       "the state has layout %u, after a migration of %u call%s and %" PRIu64
                       " steps; the longest call took %" PRIu64,
                       summary->layout, summary->calls, summary->calls == 1 ? "" : "s",
                       summary->steps, summary->longest_call_steps);
    } else if (summary->layout > 0) {
        (void)snprintf(status->line, sizeof status->line, "the state has layout %u",
                       summary->layout);
    }
}

enum status migration_status_read(struct migration_status *ret_status,
                                  const struct server *node,
                                  const char *block,
                                  struct error_line *error)
{
    struct value layout, progress, fault, undone;
    struct upgrade_failure failure;
    enum status status = read_value(&layout, node, block, LAYOUT_PATH, error);

    if (status == OK) status = read_value(&progress, node, block, MIGRATION_PROGRESS_PATH, error);
    if (status == OK) status = read_value(&fault, node, block, MIGRATION_FAULT_PATH, error);
    if (status == OK) status = read_value(&undone, node, block, UPGRADE_FAILURE_PATH, error);
    if (status != OK) return status;
    const struct value *summary = progress.len > 0 ? &progress : &layout;
    *ret_status = (struct migration_status){
        .stage = progress.len > 0 ? MIGRATION_RUNNING : MIGRATION_IDLE,
        .is_halted = fault.len > 0,
        .summary = layout_summary_decode((struct bytes){summary->bytes, summary->len}),
    };
    if (fault.len > 0) ret_status->stage = MIGRATION_FAILED;
    describe(ret_status, &fault);
    if (fault.len == 0 &&
        upgrade_failure_decode(&failure, (struct bytes){undone.bytes, undone.len})) {
        ret_status->stage = MIGRATION_FAILED;
        (void)snprintf(
            ret_status->line, sizeof ret_status->line,
            "the upgrade at pre-block %" PRIu64 " failed, and the previous kernel runs: %s%s",
            failure.id.index, failure.reason,
            strcmp(failure.reason, UNDECLARED_REASON) == 0 ? "; " WITHOUT_UNDO_ADVICE : "");
    }
    return OK;
}

enum status migration_status_block(char ret_block[ROLLUP_HASH_BYTES],
                                   const struct server *node,
                                   struct error_line *error)
{
    json_t *json = ask(node, "/global/block/finalized/hash", NULL, error);

    if (json == NULL) return ERR_IO;
    const bool is_hash = rollup_read_hash(ret_block, json);
    json_decref(json);
    return is_hash ? OK : error_line_set(error, ERR_IO, "%s: names no finalized block", node->url);
}
