/* Whether only the given kernels have run, and whether another is announced. audit.h has the argument. */
#include "cli/kernel/next_kernel.h"
#include "cli/rollup/audit.h"
#include "common/format/governance.h"
#include "common/json_fields.h"

#define SETTINGS_TAG 5u

/* Half of the shortest notice of any release, in bridge timeouts. */
#define SAMPLE_TIMEOUTS 7u

/* With the shortest timeout outside tests, enough for 80 years. */
#define SAMPLES_MAX 100000u

/* How often the end of one notice is followed to a later level. After that, the notice counts as passed. */
#define POSTPONEMENTS_MAX 100u

/* A root of zeros cancels an announcement. */
static bool is_unknown(struct audit *audit, const struct digest *root)
{
    return !digest_is_zero(root) && audit_find_kernel(audit, root) == NULL;
}

/* ---- by L1's inbox --------------------------------------------------------------------------- */

/* Signatures are not checked, because the committee that signed may be a secret one. Nor is a decision's sender, because
 * upgrades change the governance. */
struct scan {
    bool needs_receipts; /* only they show the transfers of a governance */
    bool has_change;     /* an announcement, a decision, or settings */
    struct digest unknown;
};

static void scan_message(struct scan *scan, struct audit *audit, const json_t *hex)
{
    uint8_t message[2 * INBOX_MESSAGE_BYTES_MAX];
    struct digest root;
    size_t len;

    if (!rollup_read_hex(message, &len, sizeof message, hex)) return;
    struct reader reader = reader_make(message, len);
    const uint8_t framing = reader_u8(&reader);
    const struct bytes address = reader_view(&reader, sizeof audit->address);
    const uint8_t tag = reader_u8(&reader);
    if (reader.failed || framing != 0 || memcmp(address.data, audit->address, address.len) != 0)
        return;
    if (tag == UPGRADE_TAG || tag == SETTINGS_TAG) scan->has_change = true;
    (void)reader_view(&reader, sizeof(uint64_t) + sizeof(uint32_t));
    const struct bytes named = reader_view(&reader, sizeof root);
    if (tag != UPGRADE_TAG || reader.failed) return;
    memcpy(root.bytes, named.data, sizeof root);
    if (is_unknown(audit, &root)) scan->unknown = root;
}

static void scan_transfer(struct scan *scan, struct audit *audit, const json_t *transfer)
{
    const json_t *value = json_object_get(json_object_get(transfer, "parameters"), "value");
    uint8_t bytes[INBOX_MESSAGE_BYTES_MAX];
    const size_t at = sizeof GOVERNANCE_MAGIC - 1;
    struct digest root;
    size_t len;

    while (json_has_text(value, "prim", "Left") || json_has_text(value, "prim", "Right"))
        value = json_argument(value, 0);
    if (strncmp(json_text_of(transfer, "destination"), audit->settings.rollup,
                strlen(audit->settings.rollup)) != 0 ||
        !rollup_read_hex(bytes, &len, sizeof bytes, json_object_get(value, "bytes")) || len <= at ||
        memcmp(bytes, GOVERNANCE_MAGIC, at) != 0)
        return;
    scan->has_change = true;
    if (bytes[at] != GOVERNANCE_KERNEL || len != at + 1 + sizeof root) return;
    memcpy(&root, bytes + at + 1, sizeof root);
    if (is_unknown(audit, &root)) scan->unknown = root;
}

static bool scan_block(struct scan *scan, struct audit *audit, int32_t level)
{
    json_t *operations = audit_ask_l1(
        audit, level, scan->needs_receipts ? "operations/3" : "operations/3?metadata=never");
    bool is_read = json_is_array(operations);
    const json_t *operation, *content, *message;
    size_t i, j, k;

    json_array_foreach(operations, i, operation)
    {
        json_array_foreach(json_object_get(operation, "contents"), j, content)
        {
            const json_t *receipt = json_object_get(content, "metadata");

            json_array_foreach(json_object_get(content, "message"), k, message)
                scan_message(scan, audit, message);
            json_array_foreach(json_object_get(receipt, "internal_operation_results"), k, message)
                scan_transfer(scan, audit, message);
            if (scan->needs_receipts && !json_is_object(receipt))
                is_read = false; /* pruned, or too large */
        }
    }
    json_decref(operations);
    return is_read;
}

/* True if no message has ever announced an unknown kernel. Otherwise `failure` says why that is not certain. */
static bool scan_inbox(struct audit *audit)
{
    const uint32_t levels = (uint32_t)(audit->final_level - audit->first_level) + 1;
    struct scan scan = {.has_change = false};

    for (size_t i = 0; i < audit->kernels_count; i++)
        scan.needs_receipts |=
            pack_read_governance((uint8_t[L1_HASH_BYTES]){0}, audit_bytes(&audit->kernels[i]));
    if (levels > audit->settings.scan_levels) {
        (void)error_line_set(&audit->failure, OK, "the rollup's %u levels exceed --scan-levels",
                             levels);
        return false;
    }
    for (int32_t level = audit->first_level; level <= audit->final_level; level++) {
        if (!scan_block(&scan, audit, level)) return false;
        if (digest_is_zero(&scan.unknown)) continue;
        (void)error_line_set(&audit->failure, OK,
                             "a message of level %d, maybe invalid, announces kernel %s", level,
                             audit_hex(&scan.unknown).text);
        return false;
    }
    audit->is_unchanged = !scan.has_change;
    return true;
}

/* ---- by the rollup node's earlier states ----------------------------------------------------- */

bool audit_follow_notice(struct audit *audit,
                         int32_t *ret_passed,
                         struct announcement seen,
                         int32_t level)
{
    struct rollup_values values = {.upgrade = seen};
    uint64_t ends = (uint64_t)level;

    /* Shorter blocks and migrations postpone the end of a notice. */
    *ret_passed = 0;
    for (uint32_t i = 0; values.upgrade.from > ends && i < POSTPONEMENTS_MAX; i++) {
        ends = values.upgrade.from;
        if (ends > (uint64_t)audit->node_level) return true;
        level = (int32_t)ends - 1;
        if (!audit_read_values(audit, &values, level)) return false;
        /* A replacement or a new governance cancels it under the same number. */
        if (values.upgrade.number != seen.number || digest_is_zero(&values.upgrade.root))
            return true;
    }
    *ret_passed = level;
    return true;
}

/* Reports only AUDIT_WRONG. After its notice a kernel can come and go within one level, so one that got so far counts as run,
 * unless it could not be activated. `left_out` is the number of the last such announcement. */
static enum audit_verdict sample(struct audit *audit, uint64_t *left_out, int32_t level)
{
    struct rollup_values values;
    int32_t passed;

    if (!audit_read_values(audit, &values, level)) return AUDIT_UNCHECKED;
    const struct announcement seen = values.upgrade;
    if (!is_unknown(audit, &seen.root) || seen.number == *left_out) return AUDIT_OK;
    if (!audit_follow_notice(audit, &passed, seen, level)) return AUDIT_UNCHECKED;
    if (passed == 0) return AUDIT_OK;
    if (audit_was_left_out(audit, &seen.root, passed)) {
        *left_out = seen.number;
        return AUDIT_OK;
    }
    audit_report(audit, AUDIT_WRONG, "kernels", TRUSTS_NODE,
                 "kernel %s, announced by level %d, passed its notice and may have run; expected "
                 "it among --upgrades",
                 audit_hex(&seen.root).text, level);
    return AUDIT_WRONG;
}

/* The samples are closer than a notice, so they meet every announcement that lasted one. */
int64_t audit_sample_step(struct audit *audit)
{
    const int64_t step = (int64_t)SAMPLE_TIMEOUTS * audit->config.bridge.timeout;

    if (audit->node_level - audit->first_level < step * SAMPLES_MAX) return step;
    (void)error_line_set(&audit->failure, OK, "the notice is too short for so many levels");
    return 0;
}

static enum audit_verdict sample_history(struct audit *audit)
{
    const int64_t step = audit_sample_step(audit);
    enum audit_verdict verdict = step > 0 ? AUDIT_OK : AUDIT_UNCHECKED;
    uint64_t left_out = 0;

    for (int64_t level = audit->first_level + step;
         verdict == AUDIT_OK && level <= audit->node_level; level += step)
        verdict = sample(audit, &left_out, (int32_t)level);
    return verdict;
}

static void check_history(struct audit *audit)
{
    if (scan_inbox(audit)) {
        audit_report(audit, AUDIT_OK, "kernels", TRUSTS_L1,
                     "no other kernel than those given was ever announced");
        return;
    }
    const struct error_line by_l1 = audit->failure;
    if (audit->node_level == 0) {
        audit_report(audit, AUDIT_UNCHECKED, "kernels", NULL, "%s; %s", by_l1.text,
                     audit->no_node.text);
        return;
    }
    const enum audit_verdict verdict = sample_history(audit);
    if (verdict == AUDIT_OK)
        audit_report(audit, AUDIT_OK, "kernels", TRUSTS_NODE,
                     "no other kernel than those given can have been activated");
    if (verdict == AUDIT_UNCHECKED)
        audit_report(audit, AUDIT_UNCHECKED, "kernels", NULL,
                     "%s; that needs an archive rollup node: %s", by_l1.text, audit->failure.text);
}

void audit_kernels(struct audit *audit)
{
    if (audit->is_genuine)
        check_history(audit);
    else
        audit_report(audit, AUDIT_UNCHECKED, "kernels", NULL,
                     "an unknown first kernel can install others without an announcement");
}

/* ---- now ------------------------------------------------------------------------------------- */

static void report_no_undo(struct audit *audit, const char *check)
{
    audit_report(audit, audit->settings.min_notice > 0 ? AUDIT_WRONG : AUDIT_NOTE, check, NULL,
                 "it cannot undo a failed upgrade, so a quorum can close the exit during a "
                 "notice; with --min-notice 0s, exit at any announcement");
}

/* A running kernel that has a trial refuses a successor without the section, and check_running reports any other. */
static void check_announced(struct audit *audit, const struct audit_file *given)
{
    audit_report(audit, AUDIT_NOTE, "upgrade", TRUSTS_NODE, "%s is announced%s", given->path,
                 given->may_run ? "" : ", but only a halted rollup would activate it");
    if (next_kernel_is_without_undo(audit_bytes(given))) report_no_undo(audit, "upgrade");
}

/* Returns the running kernel's root, or zeros. */
static struct digest check_running(struct audit *audit)
{
    struct digest root = {{0}};
    const bool is_read = audit_read_running(audit, &root, audit->node_level);
    const struct audit_file *given = audit_find_kernel(audit, &root);

    if (!is_read)
        audit_report_failure(audit, "running");
    else if (given != NULL)
        audit_report(audit, AUDIT_OK, "running", TRUSTS_NODE, "%s", given->path);
    else
        audit_report(audit, AUDIT_WRONG, "running", TRUSTS_NODE,
                     "kernel %s; expected --kernel or one of --upgrades", audit_hex(&root).text);
    if (given != NULL && !pack_runs_trial(audit_bytes(given))) report_no_undo(audit, "running");
    return root;
}

static void check_returns(struct audit *audit, const struct digest *running)
{
    const bool is_known = audit_find_replaced(audit);
    const struct digest *roots[] = {running, &audit->values.upgrade.root};
    const size_t count = digest_equal(roots[0], roots[1]) ? 1 : 2;

    for (size_t i = 0; i < count; i++) {
        const struct audit_file *given = audit_find_kernel(audit, roots[i]);
        const char *what = i == 0 ? "runs" : "is announced";

        if (given == NULL || !given->may_run || audit_may_return(audit, given)) continue;
        if (audit_is_replaced(audit, given))
            audit_report(audit, AUDIT_WRONG, "return", TRUSTS_NODE,
                         "%s %s, although another kernel has replaced it, maybe for a fault; if "
                         "you still trust it, name it in --may-return",
                         given->path, what);
        else if (!is_known)
            audit_report(
                audit, AUDIT_UNCHECKED, "return", TRUSTS_NODE,
                "%s %s; only an archive rollup node shows whether it was replaced before: %s",
                given->path, what, audit->failure.text);
    }
}

void audit_pending(struct audit *audit)
{
    const struct digest *root = &audit->values.upgrade.root;

    if (audit->node_level == 0 && audit->is_unchanged) {
        audit_report(audit, AUDIT_OK, "upgrade", TRUSTS_L1, "none is announced");
        return;
    }
    if (!audit_needs_node(audit, "upgrade")) return;
    const struct digest running = check_running(audit);
    const struct audit_file *given = audit_find_kernel(audit, root);

    if (digest_is_zero(root) || digest_equal(root, &running))
        audit_report(audit, AUDIT_OK, "upgrade", TRUSTS_NODE, "none is announced");
    else if (given != NULL)
        check_announced(audit, given);
    else
        audit_report(audit, AUDIT_WRONG, "upgrade", TRUSTS_NODE,
                     "kernel %s is announced, and would control all deposits; expected it among "
                     "--upgrades",
                     audit_hex(root).text);
    if (audit->settings.upgrades.count > 0) check_returns(audit, &running);
    if ((audit->values.present & ROLLUP_NEXT_SETTINGS) != 0)
        audit_report(audit, AUDIT_NOTE, "settings", TRUSTS_NODE,
                     "new ones can take effect from level %u, and stakers must follow them",
                     audit->values.settings_from);
}
