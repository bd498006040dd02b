/* Who decides a rollup's settings, kernel and committee. A quorum of all stake can sign settings and announcements. In a guarded
 * election a quorum of the appointed stake can too, if the running kernel has that rule and has stored the terms
 * (docs/spec/elections.md). A governance takes the announcements away from both (docs/spec/governance.md). */
#ifndef CLI_KERNEL_DECIDERS_H
#define CLI_KERNEL_DECIDERS_H

#include "cli/ask.h"

struct contract_text {
    char text[BASE58_TEXT_MAX];
};

struct contract_text contract_text(const uint8_t hash[L1_HASH_BYTES]);

struct deciders {
    struct rollup_read rollup; /* with the epoch, settings, bridge, announcement and successor */
    bool is_governed;          /* it has a governance, and the running kernel obeys that */
};

/* Errors of ask_values and ask_kernel. */
enum status deciders_ask(struct deciders *ret_deciders,
                         const struct server *node,
                         const char *block,
                         const char *prefix,
                         struct error_line *error);

/* True if the rollup is wrapped or governed, so that no quorum chooses its kernel. The read has ROLLUP_GOVERNANCE. */
bool deciders_exclude_quorum(const struct server *node, const struct rollup_read *rollup);

/* The committee of the rollup's epoch. False if the node shows none. */
bool deciders_ask_committee(struct committee *ret_committee,
                            const struct server *node,
                            const struct rollup_read *rollup,
                            struct error_line *error);

/* These give a line for a person, and are false if there is nothing to say: about the governance and a replacement that
 * waits, and about what an upgrade to `wasm` changes in that. */
bool deciders_describe(struct error_line *ret_line, const struct deciders *deciders);
bool deciders_describe_upgrade(struct error_line *ret_line, struct bytes wasm, bool is_governed);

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
