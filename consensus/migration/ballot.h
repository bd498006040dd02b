/* How members agree on the end: the last pre-block of release 5b4c319. No I/O.
 *
 *   END_REPORT   pre-block header 153 | certified u64 | settled u8
 *   END_VOTES    pre-block header 153 | vec<voter u8, signature 64, vec<attestation 64>>, voters ascending
 *
 * A vote signs digest("end of release 5b4c319" | committee digest | pre-block digest) in the scope of checkpoints. No
 * checkpoint has these bytes. Its k-th attestation is on the pre-block k spans before the end. */
#ifndef CONSENSUS_MIGRATION_BALLOT_H
#define CONSENSUS_MIGRATION_BALLOT_H

#include "common/format/format.h"

/* With a span of 20, five times the 64 uncertified pre-blocks at which that release stopped proposing batches. */
#define END_ATTESTATIONS_MAX 16u

#define END_REPORT_BYTES     (PREBLOCK_HEADER_BYTES + 8u + 1u)
#define END_VOTES_BYTES_MAX \
    (PREBLOCK_HEADER_BYTES + 1u + AUTHORITIES_MAX * (66u + 64u * END_ATTESTATIONS_MAX))

/* Where one member's old store ends. */
struct end_report {
    struct preblock last; /* all zeros: it made none */
    uint64_t certified;
    bool is_settled; /* no DAG header that it signed can add a batch after `last` */
};

struct end_reports {
    struct authority_set known;
    struct end_report of[AUTHORITIES_MAX];
};

struct end_vote {
    struct signature signature;
    uint32_t count;
    struct signature attestations[END_ATTESTATIONS_MAX];
};

struct end_votes {
    struct preblock end;
    struct authority_set voters;
    struct end_vote of[AUTHORITIES_MAX];
};

void end_report_encode(struct writer *writer, const struct end_report *report);
void end_report_decode(struct end_report *ret, struct reader *reader);
void end_votes_encode(struct writer *writer, const struct end_votes *votes);
void end_votes_decode(struct end_votes *ret, struct reader *reader);

bool end_is_same(const struct preblock *a, const struct preblock *b);

/* The end to vote for, or NULL while reports are missing. `ret_basis` gets the members whose last pre-blocks must be on
 * its chain. `without`: members that the operator has given up. */
const struct preblock *end_choose(struct authority_set *ret_basis,
                                  const struct end_reports *reports,
                                  const struct committee *committee,
                                  const struct authority_set *without);

/* Adds a vote for `votes->end`, with the attestation of that pre-block only. */
void end_votes_sign(struct end_votes *votes,
                    const struct committee *committee,
                    authority_t voter,
                    const struct secret_key *key);

/* Checks each vote and its first attestation. */
bool end_votes_are_valid(const struct end_votes *votes, const struct committee *committee);
bool end_votes_are_quorum(const struct end_votes *votes, const struct committee *committee);

/* A certificate of `digest` from the k-th attestations. False when too few of them are valid. */
bool end_votes_certify(struct quorum *ret,
                       const struct end_votes *votes,
                       const struct committee *committee,
                       uint32_t k,
                       const struct digest *digest);

/* The round after which the new DAG begins. */
round_t end_genesis_round(const struct preblock *end);

#endif
