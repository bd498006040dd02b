/* Segments: which pre-blocks are certified, and in what order.
 *
 *   segment   vec<pre-block header> | quorum        quorum: signers vec<u8> | signatures vec<64>
 *
 * The quorum signs the last header (scope 10); headers chain by `previous`, so it covers all of
 * them and all accepted before. A segment may begin with headers accepted already: if its chain
 * passes through the accepted digest, the rest is new; if not, two digests are certified for one
 * index, which more than F members must have signed: the first stays, the other header goes to
 * /fault/fork. So does one that follows a handover in the epoch which that has ended. */
#ifndef KERNEL_VERIFY_H
#define KERNEL_VERIFY_H

#include "common/format/format.h"

/* Headers that fit a 4095-byte message beside the smallest quorum. */
#define SEGMENT_HEADERS_MAX 26u

struct segment {
    const uint8_t *headers; /* count x 153 bytes */
    uint32_t count;
    uint64_t first; /* index of the first header, at least 1 */
    uint64_t last;
    uint64_t delayed;     /* the highest of the headers */
    bool drops_in_row;    /* a header follows a handover */
    struct reader quorum; /* not decoded */
};

enum segment_verdict {
    SEGMENT_UNCONNECTED, /* may connect later in this level */
    SEGMENT_USELESS,     /* bad, old, or a fork that was recorded */
    SEGMENT_ACCEPTED,
};

/* The signatures of the quorums that this run has checked. */
extern uint32_t verify_signatures;

/* True when the rest of `reader` is a quorum that signs `digest`. For all but a pre-block, it may be a quorum of the appointed
 * members (handover_appointed). */
bool quorum_signs(struct reader *reader,
                  const struct committee *committee,
                  enum crypto_scope scope,
                  const struct digest *digest);

/* Of a message that a quorum has to sign, whose body begins at `body` and is read up to the quorum: true when that is the rest
 * of it, and signs BLAKE2b-256 of tag | address of this rollup | what was read. */
bool decision_is_signed(struct reader *reader,
                        const uint8_t *body,
                        const struct committee *committee,
                        uint8_t tag,
                        enum crypto_scope scope);

/* Takes a message body apart: sizes, versions, consecutive indexes, namespace and epoch, nothing that
 * costs. */
bool segment_parse(struct segment *ret_segment, struct bytes body, uint64_t epoch);

/* Accepts what is new in the segment (chain.h). */
enum segment_verdict segment_take(const struct segment *segment, const struct committee *committee);

#endif
