/* What must be the same at all members of an epoch, and from its first round to its last, or they order differently. Each
 * link begins with them by name; names that only one side knows are a later version's business. */
#ifndef CONSENSUS_NODE_EPOCHS_RULES_H
#define CONSENSUS_NODE_EPOCHS_RULES_H

#include "consensus/store/storage.h"

#define RULES_VERSION_BYTES 32u

struct epoch;

struct rules {
    size_t commit_rule;                                  /* its place in commit_rule_names */
    char versions[AUTHORITIES_MAX][RULES_VERSION_BYTES]; /* of peers; "": not told */
    struct authority_set suppliers;                      /* peers that answer WANT_HISTORY */
};

/* Call first. Chooses the epoch's commit rule, and adds it to `batch` unless the store has it. ERR_CONFIG: the node has
 * ordered in this epoch under another rule. */
enum status rules_keep(struct epoch *epoch,
                       struct store *store,
                       struct store_batch *batch,
                       char *ret_error);

struct commit_parameters rules_commit_parameters(const struct epoch *epoch);

/* ABOUT, out and in: a peer with other parameters is cut. */
void rules_tell(struct epoch *epoch, authority_t peer);
void rules_compare(struct epoch *epoch, authority_t peer, struct bytes about);

#endif
