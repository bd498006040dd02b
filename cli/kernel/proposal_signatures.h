/* The signatures of a proposal (proposal.h), and which of them count for a committee. Each counts by its key, so it does
 * not matter in which order they were made, or which epoch the signer knew. */
#ifndef CLI_KERNEL_PROPOSAL_SIGNATURES_H
#define CLI_KERNEL_PROPOSAL_SIGNATURES_H

#include "cli/kernel/proposal.h"
#include "cli/signatories.h"

/* Of one file. Room for the members of several epochs. */
#define PROPOSAL_SIGNATURES_MAX (4u * AUTHORITIES_MAX)

/* The committee's count if no member has the key. */
uint32_t proposal_member_of(const struct committee *committee, const struct public_key *key);

/* Adds the key's signature, or replaces it. */
void proposal_add_signature(struct proposal *proposal,
                            const struct public_key *key,
                            const struct secret_key *secret);

/* Adds the signatures of a copy of the same proposal. None is lost, whatever its label. */
void proposal_merge_signatures(struct proposal *proposal, const struct proposal *copy);

/* The members of `file` with a valid signature, by ascending number. `file` is of an epoch of the network. */
void proposal_count_signatures(struct quorum *ret_valid,
                               struct signatories *ret_signatories,
                               const struct proposal *proposal,
                               const struct committee_file *file,
                               const struct network *network);

#endif
