/* A motion: a change, and who asks for it. Nodes end an epoch for one of two reasons, and need nobody's hand for it:
 *
 *   members of stake Q ask    for anything
 *   one member asks alone     for other keys or addresses of its own, and for nothing else
 *
 *   motion   change (common/format/change.h) | quorum
 *
 * They sign the change's root (scope 12), which names network and epoch, with their offline keys: so nothing that is on a
 * node's machine changes a committee. A member without one signs with its key, and cannot ask alone. */
#ifndef COMMON_MEMBERSHIP_MOTION_H
#define COMMON_MEMBERSHIP_MOTION_H

#include "common/membership/network.h"

#define MOTION_BYTES_MAX (CHANGE_BYTES_MAX + QUORUM_BYTES_MAX)

/* Who asks alone has had fewer changes than this in so long: else one member could keep everybody handing over. */
#define MOTION_OWN_MAX 4u
#define MOTION_OWN_MS  (30ull * 24 * 3600 * 1000)

/* In place of a member. */
#define MOTION_OF_QUORUM AUTHORITIES_MAX

struct motion {
    struct change change;
    struct quorum signatures;
};

void motion_decode(struct motion *ret, struct reader *reader);
void motion_encode(struct writer *writer, const struct motion *motion);

/* What a member signs motions with. */
const struct public_key *motion_key(const struct committee_file *file, authority_t member);

/* Adds the member's signature, or replaces it. */
void motion_sign(struct motion *motion, authority_t member, const struct secret_key *key);

/* Whether it may end the network's newest epoch at `now_ms`, and then whose it is. Else a line: ERR_EPOCH, ERR_CONFIG,
 * ERR_MALFORMED, ERR_TOO_LARGE, ERR_SIGNATURE, ERR_QUORUM or ERR_FULL. ERR_QUORUM means that nobody has signed, or that the
 * change and every signature are valid, and only signers are missing. */
enum status motion_judge(uint32_t *ret_mover,
                         const struct motion *motion,
                         const struct network *network,
                         uint64_t now_ms,
                         struct error_line *error);

#endif
