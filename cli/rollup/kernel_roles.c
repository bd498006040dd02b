/* Which of the given kernels can touch a new deposit. The user must also give those that have run, or that only passed a
 * notice, so giving a kernel does not mean that it may run. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/kernel/kernel_pages.h"
#include "cli/kernel/next_kernel.h"
#include "cli/rollup/audit.h"
#include "common/format/upgrade_records.h"
#include "common/wallet/wallet.h"

struct audit_file *audit_find_kernel(struct audit *audit, const struct digest *root)
{
    for (size_t i = 0; i < audit->kernels_count; i++)
        if (digest_equal(&audit->kernels[i].root, root)) return &audit->kernels[i];
    return NULL;
}

bool audit_read_running(struct audit *audit, struct digest *ret_root, int32_t level)
{
    json_t *hex = audit_ask_node(audit, level, "durable/wasm_2_0_0/value?key=" ROLLUP_KERNEL_PATH);
    const struct audit_file running = audit_decode(hex);

    json_decref(hex);
    free(running.data);
    if (running.len > 0) *ret_root = running.root;
    return running.len > 0;
}

/* Then the rollup has never halted, and so has left out every kernel without the section. */
static bool has_only_trials(const struct audit *audit)
{
    for (size_t i = 0; i < audit->kernels_count; i++)
        if (next_kernel_is_without_undo(audit_bytes(&audit->kernels[i]))) return false;
    return pack_runs_trial(audit_bytes(&audit->kernels[0]));
}

static bool is_left_out(const struct audit_file *next, const struct audit_file *running)
{
    return pack_runs_trial(audit_bytes(running)) && !next_kernel_has_section(audit_bytes(next));
}

struct past_state {
    struct audit *audit;
    int32_t level;
};

static enum status read_page(struct writer *page,
                             const void *context,
                             const char *digest,
                             struct error_line *error)
{
    const struct past_state *state = context;
    char path[TEZOS_PATH_BYTES];

    (void)error;
    (void)snprintf(path, sizeof path, "durable/wasm_2_0_0/value?key=/pages/%" PRIu64 "/%s",
                   UPGRADE_INDEX, digest);
    json_t *hex = audit_ask_node(state->audit, state->level, path);
    const struct audit_file file = audit_decode(hex);

    writer_copy(page, file.data, file.len);
    free(file.data);
    json_decref(hex);
    return file.len > 0 && !page->failed ? OK : ERR_MISSING;
}

static bool lacks_value(struct audit *audit, int32_t level, const char *path)
{
    json_t *value = audit_ask_node(audit, level, path);
    const bool is_absent = json_is_null(value);

    json_decref(value);
    return is_absent;
}

/* A kernel that is neither on trial nor halted keeps running, and cannot halt, until it activates the announced one. */
bool audit_was_left_out(struct audit *audit, const struct digest *root, int32_t level)
{
    static uint8_t bytes[UPGRADE_BYTES_MAX];
    struct writer wasm = writer_make(bytes, sizeof bytes);
    const struct kernel_pages pages = {read_page, &(struct past_state){audit, level}};
    struct error_line unused;
    struct digest boot;

    if (!audit_read_running(audit, &boot, level)) return false;
    const struct audit_file *running = audit_find_kernel(audit, &boot);

    return running != NULL &&
           lacks_value(audit, level, "durable/wasm_2_0_0/value?key=" UPGRADE_TRIAL_PATH) &&
           lacks_value(audit, level, "durable/wasm_2_0_0/value?key=" MIGRATION_FAULT_PATH) &&
           kernel_pages_join(&wasm, &pages, root->bytes, 2, &unused) == OK &&
           is_left_out(&(struct audit_file){.data = bytes, .len = wasm.len}, running);
}

void audit_sort_kernels(struct audit *audit)
{
    const bool leaves_out = has_only_trials(audit);
    struct digest root;

    for (size_t i = 0; i < audit->kernels_count; i++)
        audit->kernels[i].may_run =
            !leaves_out || !is_left_out(&audit->kernels[i], &audit->kernels[0]);
    /* A guest announces its kernels in its own way. */
    if (audit->node_level == 0 || pack_is_wrapped(audit_bytes(&audit->kernels[0])) ||
        !audit_read_running(audit, &root, audit->node_level))
        return;
    const struct audit_file *running = audit_find_kernel(audit, &root);
    const struct audit_file *next = audit_find_kernel(audit, &audit->values.upgrade.root);

    for (size_t i = 0; running != NULL && i < audit->kernels_count; i++) {
        struct audit_file *kernel = &audit->kernels[i];

        kernel->may_run = kernel == running || (kernel == next && !is_left_out(next, running));
    }
}
