/* Which of the given kernels the rollup has left behind. The user must give such a kernel for the history, although it may
 * have been replaced for a fault.
 *
 * The next kernel is announced only after one has taken over, and then waits for a whole notice. So the samples of
 * later_kernels.c meet every kernel that has taken over. */
#include "cli/rollup/audit.h"
#include "common/format/upgrade_records.h"

struct walk {
    struct digest running;
    struct announcement announced; /* at the last sample */
};

/* The first kernel is listed both packed and as built, and has one history. */
static struct audit_file *first_entry(struct audit *audit, const struct digest *root)
{
    struct audit_file *kernel = audit_find_kernel(audit, root);

    return kernel != NULL && strcmp(kernel->path, audit->kernels[0].path) == 0 ? &audit->kernels[0]
                                                                               : kernel;
}

static void take_over(struct audit *audit, const struct digest *root)
{
    struct audit_file *running = first_entry(audit, root);

    if (running == NULL) return;
    running->is_past_notice = true;
    for (size_t i = 0; i < audit->kernels_count; i++)
        if (&audit->kernels[i] != running && audit->kernels[i].is_past_notice)
            audit->kernels[i].is_replaced = true;
}

/* A kernel on trial has not taken over: the previous one may still return. False without an answer. */
static bool read_running(struct walk *walk, struct audit *audit, int32_t level, bool *ret_is_trial)
{
    json_t *trial =
        audit_ask_node(audit, level, "durable/wasm_2_0_0/value?key=" UPGRADE_TRIAL_PATH);
    const bool is_read = trial != NULL;
    struct digest root;

    *ret_is_trial = json_is_string(trial);
    json_decref(trial);
    if (!is_read || *ret_is_trial) return is_read;
    if (!audit_read_running(audit, &root, level)) return false;
    if (!digest_equal(&root, &walk->running)) take_over(audit, &root);
    walk->running = root;
    return true;
}

static bool sample(struct walk *walk, struct audit *audit, int32_t level)
{
    const struct digest *last = &walk->announced.root;
    struct rollup_values values;
    bool is_trial = false;

    if (!audit_read_values(audit, &values, level)) return false;
    /* A kernel's file is large, so it is read only if it can have changed. */
    const bool is_same = values.upgrade.number == walk->announced.number &&
                         (digest_is_zero(last) || digest_equal(last, &walk->running));
    if (!is_same && !read_running(walk, audit, level, &is_trial)) return false;
    if (is_trial) return true;
    walk->announced = values.upgrade;

    struct audit_file *next = first_entry(audit, &values.upgrade.root);
    int32_t passed;
    if (next == NULL || next->is_past_notice) return true;
    if (!audit_follow_notice(audit, &passed, values.upgrade, level)) return false;
    next->is_past_notice = passed > 0;
    return true;
}

bool audit_find_replaced(struct audit *audit)
{
    struct walk walk = {.running = audit->kernels[0].root};
    bool is_known = true, is_trial;

    audit->kernels[0].is_past_notice = true;
    /* A return takes two announcements. */
    if (audit->values.upgrade.number > 1) {
        const int64_t step = audit_sample_step(audit);

        is_known = step > 0;
        for (int64_t level = audit->first_level + step; is_known && level < audit->node_level;
             level += step)
            is_known = sample(&walk, audit, (int32_t)level);
    }
    const struct error_line failure = audit->failure;
    if (!read_running(&walk, audit, audit->node_level, &is_trial)) return false;
    audit->failure = failure;
    return is_known;
}

bool audit_is_replaced(struct audit *audit, const struct audit_file *kernel)
{
    return first_entry(audit, &kernel->root)->is_replaced;
}

bool audit_may_return(const struct audit *audit, const struct audit_file *kernel)
{
    const struct config_list *paths = &audit->settings.may_return;

    for (size_t i = 0; i < paths->count; i++)
        if (strcmp(paths->items[i], kernel->path) == 0) return true;
    return false;
}
