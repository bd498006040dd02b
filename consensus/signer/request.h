/* What a signer is asked, on a UNIX stream socket. Answers come in the order of the requests.
 *
 *   request   length of the rest u32 | scope u8 | public key 32 | body
 *   answer    enum status, negated, u8 | signature 64
 *
 *   scope               body
 *   REQUEST_FIRST_KEY   none; the answer has that key in place of a signature
 *   REQUEST_HAS_KEY     none; the answer is ERR_NOT_FOUND when the signer cannot read that key. Else it has the id of the
 *                       key's network, or zeros if none is recorded or the signer is of release 0.3.0 or earlier
 *   REQUEST_NETWORK     network name; the answer is ERR_CONFIG, with the id of the key's network, when that is another
 *   SCOPE_HEADER        header
 *   SCOPE_VOTES         depth of the tree u8 | the headers voted for, of one epoch and round, authors ascending
 *   SCOPE_PREBLOCK      pre-block header
 *   SCOPE_CHECKPOINT    checkpoint
 *   SCOPE_BALLOT        root of an election's step 32. A member may sign any number of steps, so the guard has no rule
 *   SCOPE_RECEIPT       digest of the first committee 32 | Receipt of namespace 0
 *   REQUEST_RECEIPT     the same for any other namespace. Earlier signers skip a receipt's unknown fields, and would sign it
 *                       for namespace 0; they refuse this scope
 *
 * A vote list's signed bytes name no epoch. If it came as digests, a node could claim another epoch and vote twice in a
 * round, or claim less depth and pass a subtree off as a leaf. So it comes as headers, which say themselves where they
 * belong; and no header has the 64 bytes of a tree's node. */
#ifndef CONSENSUS_SIGNER_REQUEST_H
#define CONSENSUS_SIGNER_REQUEST_H

#include "consensus/signer/guard.h"
#include "proto/proto.h"

#define REQUEST_FIRST_KEY  0u
#define REQUEST_HAS_KEY    1u
#define REQUEST_NETWORK    2u
#define REQUEST_RECEIPT    3u
#define REQUEST_HEAD_BYTES (4u + 1u + 32u)
#define REQUEST_BYTES_MAX  (REQUEST_HEAD_BYTES + 1u + AUTHORITIES_MAX * HEADER_BYTES_MAX)

struct request {
    uint8_t scope;
    struct public_key key;
    struct network_name network; /* of REQUEST_NETWORK */
    struct receipt receipt;      /* of SCOPE_RECEIPT, which also stands for REQUEST_RECEIPT here */
    struct digest first_committee; /* of the same */
    struct digest digest;          /* to be signed, */
    size_t claims_count;           /* and what that would say */
    struct claim claims[AUTHORITIES_MAX];
};

struct request_answer {
    uint8_t refusal;
    struct signature signature;
};
_Static_assert(sizeof(struct request_answer) == 65, "it is sent as it is");

/* Between the two the body is written. */
void request_begin(struct writer *writer, uint8_t scope, const struct public_key *key);
struct bytes request_end(struct writer *writer);

/* Of what follows the length. ERR_MALFORMED, also for every other scope. */
enum status request_read(struct request *ret_request, struct bytes bytes);

#endif
