/* The checks of `dsn verify-rollup` (docs/build/verify.md). The user vouches for the code of the kernels given, and the checks
 * show that the rollup's state comes from those kernels alone:
 *
 *   1. The origination is the first kernel, or DSN's installer of it, which leaves nothing else in storage.
 *   2. Such a kernel gives way only to one that was announced in L1's inbox, by a quorum or the
 *      governance, and stood at /upgrade for a whole notice. So if every such announcement names a given kernel, or one that
 *      the running kernel refuses, no other has run.
 *   3. L1 does not run kernels, so its commitments must equal the state that a rollup node has computed.
 *
 * The present state cannot replace step 2: another kernel could have planted a balance, removed its traces and put the first
 * one back. Nor can the published handovers, because a quorum can sign two histories. */
#ifndef CLI_ROLLUP_AUDIT_H
#define CLI_ROLLUP_AUDIT_H

#include "cli/kernel/deciders.h"
#include "common/membership/membership.h"
#include "rollup-kernel/host/host.h"

struct audit_settings {
    char *l1_node_url;
    char *rollup;
    char *kernel;
    struct config_list upgrades;
    struct config_list may_return;
    char *installer;
    char *committee;
    char *rollup_node_url;
    char *prefix;
    uint64_t min_notice;
    uint32_t scan_levels;
    char *tls_ca;
    char *token_file;
};

enum audit_verdict { AUDIT_OK, AUDIT_NOTE, AUDIT_UNCHECKED, AUDIT_WRONG, AUDIT_VERDICTS };

/* Whose word a verdict rests on. */
#define TRUSTS_L1    "the L1 node"
#define TRUSTS_NODE  "the rollup node"
#define TRUSTS_NODES "both nodes"

struct audit_file {
    const char *path;
    uint8_t *data; /* from malloc */
    size_t len;
    struct digest root;
    bool may_run;        /* it runs or can be activated, or nothing shows that it cannot */
    bool is_past_notice; /* it has run, or could have */
    bool is_replaced;    /* and another one took over later */
};

/* Large. */
struct audit {
    struct audit_settings settings;
    uint8_t address[L1_HASH_BYTES];
    struct audit_file kernels[2 + CONFIG_LIST_MAX]; /* the first, and then the allowed later ones */
    size_t kernels_count;
    struct audit_file installer;
    struct network network; /* has no lineage without --committee */
    bool has_config;
    struct config config; /* of the first kernel */

    int32_t first_level; /* of the origination */
    int32_t final_level; /* L1's */
    json_t *origination; /* the operation, or NULL */
    bool is_genuine;     /* the origination is the first kernel */
    bool is_unchanged;   /* L1's inbox has never had an announcement or settings for the rollup */

    int32_t node_level; /* the rollup node's final level; 0: `no_node` says why it is not used */
    struct error_line no_node;
    struct rollup_values values; /* at that level */
    struct deciders deciders;    /* the same */

    struct error_line failure; /* of the last request that failed */
    uint32_t counts[AUDIT_VERDICTS];
};

static inline struct bytes audit_bytes(const struct audit_file *file)
{
    return (struct bytes){file->data, file->len};
}

struct digest_text {
    char text[2 * sizeof(struct digest) + 1];
};

struct digest_text audit_hex(const struct digest *digest);

/* Prints one line. `trusts` may be NULL. */
void audit_report(struct audit *audit,
                  enum audit_verdict verdict,
                  const char *check,
                  const char *trusts,
                  const char *format,
                  ...) __attribute__((format(printf, 5, 6)));

/* Reports the check as not made, because of the last request. */
void audit_report_failure(struct audit *audit, const char *check);

/* Reports the check as not made if there is no rollup node to ask. */
bool audit_needs_node(struct audit *audit, const char *check);

struct server audit_l1(const struct audit *audit);
struct server audit_node(const struct audit *audit);

/* These return NULL if there is no answer. Their paths are below L1's block, below the rollup's context in that block, and
 * below the rollup node's block. */
json_t *audit_ask_l1(struct audit *audit, int32_t level, const char *path);
json_t *audit_ask_context(struct audit *audit, int32_t level, const char *path);
json_t *audit_ask_node(struct audit *audit, int32_t level, const char *path);

/* False unless the rollup node has a DSN kernel's state at that level. */
bool audit_read_values(struct audit *audit, struct rollup_values *ret_values, int32_t level);

/* The bytes of a string in hex, with their root. Empty for any other value. */
struct audit_file audit_decode(const json_t *hex);

/* The given kernel with that root, or NULL. */
struct audit_file *audit_find_kernel(struct audit *audit, const struct digest *root);

/* False, with a `failure`, unless the rollup node shows the kernel of that level. */
bool audit_read_running(struct audit *audit, struct digest *ret_root, int32_t level);

/* Sets each kernel's `may_run`, and reports nothing. It runs after audit_origination, which may add a kernel. */
void audit_sort_kernels(struct audit *audit);

/* The levels between two samples of the rollup node's history. 0, with a `failure`, if there would be too many. */
int64_t audit_sample_step(struct audit *audit);

/* Follows the announcement that was seen at that level. `ret_passed` is a level at the end of its notice or later, in which it
 * still stood, or 0 if it did not get so far. False if the rollup node does not say. */
bool audit_follow_notice(struct audit *audit,
                         int32_t *ret_passed,
                         struct announcement seen,
                         int32_t level);

/* True if the state of that level has the announced file, and shows that the rollup would not activate it. */
bool audit_was_left_out(struct audit *audit, const struct digest *root, int32_t level);

/* Marks the kernels that the rollup has left behind. False, with a `failure`, if it may have missed one. */
bool audit_find_replaced(struct audit *audit);
bool audit_is_replaced(struct audit *audit, const struct audit_file *kernel);

/* True if --may-return names it. */
bool audit_may_return(const struct audit *audit, const struct audit_file *kernel);

/* The checks, in the order in which they run. Those from audit_bridge on need a configuration with a contract. */
void audit_origination(struct audit *audit);
void audit_whitelist(struct audit *audit);
void audit_commitments(struct audit *audit);
void audit_election(struct audit *audit);
void audit_governance(struct audit *audit);
void audit_committee(struct audit *audit);
void audit_bridge(struct audit *audit);
void audit_kernels(struct audit *audit);
void audit_pending(struct audit *audit);
void audit_notice(struct audit *audit);
void audit_halt(struct audit *audit);

#endif
