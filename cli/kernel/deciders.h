/* Who decides a rollup's settings, kernel and committee. A quorum of all stake can sign settings and announcements. In a guarded
 * election a quorum of the appointed stake can too, if the running kernel has that rule and has stored the terms
 * (docs/spec/elections.md). A governance takes the announcements away from both (docs/spec/governance.md). */
#ifndef CLI_KERNEL_DECIDERS_H
#define CLI_KERNEL_DECIDERS_H

#include "cli/ask.h"
#include "common/format/governance.h"

struct contract_text {
    char text[BASE58_TEXT_MAX];
};

struct contract_text contract_text(const uint8_t hash[L1_HASH_BYTES]);

/* Large. */
struct deciders {
    struct rollup_read rollup;  /* with the epoch, settings, bridge, namespace and announcement */
    const char *prefix;         /* that was used */
    struct committee committee; /* of that epoch; empty if the node shows none */
    bool is_governed; /* and the running kernel obeys. All that follows is zero otherwise. */
    struct contract_text governance;
    uint64_t due; /* the level of the replacement that waits, or 0 */
    struct successor successor;
};

/* Errors of ask_values. */
enum status deciders_ask(struct deciders *ret_deciders,
                         const struct server *node,
                         const char *block,
                         const char *prefix,
                         struct error_line *error);

/* Describes the replacement that waits. */
struct error_line deciders_replacement(const struct deciders *deciders);

/* What an upgrade to this kernel does to the governance, or "". */
struct error_line deciders_change(struct bytes wasm, bool is_governed);

/* Whether the running kernel has the appointed members' rule. ERR_IO or ERR_NOT_FOUND, with a line. */
enum status deciders_ask_kernel(bool *ret_has_rule,
                                const struct server *node,
                                struct error_line *error);

/* OK if the rollup accepts a quorum of the appointed stake in that epoch. ERR_MISSING with the reason and its remedy, or
 * errors of ask_values. */
enum status deciders_check(const struct server *node,
                           const char *prefix,
                           uint64_t epoch,
                           struct error_line *error);

/* Prints the governance, and the stake that the rollup needs now. */
void deciders_print(const struct deciders *deciders, const struct server *node);

#endif
