/* Whether anyone may stake on the rollup, and whether its stakers have committed to the true state. */
#include "cli/bridge/whitelist.h"
#include "cli/rollup/audit.h"

/* Of commitments that wait for their cementing. On mainnet a branch has about 1,350, and each takes two requests. */
#define COMMITMENTS_MAX 20000u

void audit_whitelist(struct audit *audit)
{
    const struct server server = audit_l1(audit);
    struct error_line line;
    const enum whitelist_verdict verdict =
        whitelist_inspect(&line, &(struct l1_node){.server = &server}, audit->settings.rollup);

    if (verdict == WHITELIST_UNKNOWN)
        audit_report(audit, AUDIT_UNCHECKED, "whitelist", NULL, "%s", line.text);
    else
        audit_report(audit, verdict == WHITELIST_NONE ? AUDIT_OK : AUDIT_WRONG, "whitelist",
                     TRUSTS_L1, "%s", line.text);
}

/* Reports only AUDIT_WRONG. Replaces `hash` by that of the predecessor. */
static enum audit_verdict compare(struct audit *audit,
                                  char hash[ROLLUP_HASH_BYTES],
                                  const char *whose)
{
    char path[2 * ROLLUP_HASH_BYTES], committed[ROLLUP_HASH_BYTES], computed[ROLLUP_HASH_BYTES];
    int32_t level;

    (void)snprintf(path, sizeof path, "commitment/%s", hash);
    json_t *commitment = audit_ask_context(audit, audit->node_level, path);
    bool is_read = rollup_read_level(&level, json_object_get(commitment, "inbox_level")) &&
                   rollup_read_hash(committed, json_object_get(commitment, "compressed_state")) &&
                   rollup_read_hash(hash, json_object_get(commitment, "predecessor"));
    json_decref(commitment);
    if (!is_read) return AUDIT_UNCHECKED;
    if (level == audit->first_level) return AUDIT_OK; /* L1 itself has computed it */

    json_t *state = audit_ask_node(audit, level, "state_hash");
    is_read = rollup_read_hash(computed, state);
    json_decref(state);
    if (!is_read) return AUDIT_UNCHECKED;
    if (strcmp(committed, computed) == 0) return AUDIT_OK;
    audit_report(audit, AUDIT_WRONG, "commitments", TRUSTS_NODES,
                 "%s has another state for level %d than the rollup node; a false state that is "
                 "cemented can take all deposits",
                 whose, level);
    return AUDIT_WRONG;
}

/* `seen` has the hashes of the commitments that were compared, as keys. */
static enum audit_verdict compare_cemented(struct audit *audit, json_t *seen)
{
    json_t *last =
        audit_ask_context(audit, audit->node_level, "last_cemented_commitment_hash_with_level");
    char hash[ROLLUP_HASH_BYTES];
    const bool is_read = rollup_read_hash(hash, json_object_get(last, "hash"));

    json_decref(last);
    if (!is_read) return AUDIT_UNCHECKED;
    json_object_set_new(seen, hash, json_true());
    return compare(audit, hash, "the cemented commitment");
}

/* A staker can commit to one false state and then to true ones, so its whole branch counts. */
static enum audit_verdict compare_branch(struct audit *audit, json_t *seen, const json_t *staker)
{
    char name[ROLLUP_HASH_BYTES], hash[ROLLUP_HASH_BYTES], path[2 * ROLLUP_HASH_BYTES];

    if (!rollup_read_hash(name, staker)) return AUDIT_UNCHECKED;
    (void)snprintf(path, sizeof path, "staker/%s/staked_on_commitment", name);
    json_t *newest = audit_ask_context(audit, audit->node_level, path);
    if (json_is_null(newest)) return AUDIT_OK; /* all its commitments are cemented */
    enum audit_verdict verdict =
        rollup_read_hash(hash, json_object_get(newest, "hash")) ? AUDIT_OK : AUDIT_UNCHECKED;
    json_decref(newest);
    while (verdict == AUDIT_OK && json_object_get(seen, hash) == NULL) {
        if (json_object_size(seen) > COMMITMENTS_MAX) {
            (void)error_line_set(&audit->failure, OK, "more than %u wait", COMMITMENTS_MAX);
            return AUDIT_UNCHECKED;
        }
        json_object_set_new(seen, hash, json_true());
        verdict = compare(audit, hash, name);
    }
    return verdict;
}

void audit_commitments(struct audit *audit)
{
    if (!audit_needs_node(audit, "commitments")) return;
    json_t *seen = json_object(), *stakers = audit_ask_context(audit, audit->node_level, "stakers");
    const size_t count = json_array_size(stakers);
    enum audit_verdict verdict =
        json_is_array(stakers) ? compare_cemented(audit, seen) : AUDIT_UNCHECKED;

    for (size_t i = 0; verdict == AUDIT_OK && i < count; i++)
        verdict = compare_branch(audit, seen, json_array_get(stakers, i));
    if (verdict == AUDIT_UNCHECKED) audit_report_failure(audit, "commitments");
    if (verdict == AUDIT_OK)
        audit_report(audit, AUDIT_OK, "commitments", TRUSTS_NODES,
                     "the cemented one and %zu later equal the rollup node's states; stakers: %zu",
                     json_object_size(seen) - 1, count);
    json_decref(seen);
    json_decref(stakers);
}
