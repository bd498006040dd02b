/* Short references on control links. Nearly all bytes of a header or a vote list are digests of headers that the receiver
 * has from their authors. This codec replaces them by one bit for each author. It stands between a core and its links:
 * the core sees only full messages, and signed and stored bytes do not change.
 *
 *   69 SHORT   digest 32 | authors | a HEADER or VOTES body of the sender, without the parents or votes of these authors
 *   70 ALLOW   authors | missed u8 | round u64
 *
 * `authors` has a bit for each member, from the lowest bit of the first byte. `digest` is the hash of the full body
 * between its kind and its signature. ALLOW says which authors the peer may omit from now on. If `missed` is not 0, it
 * also asks for the message of that kind and round in full.
 *
 * Safety. The receiver fills in the first header that came on each author's link. An equivocating author can make that
 * differ from the sender's. But the result is delivered only if it has `digest`, so it is the sender's message, or the
 * hash has a collision. A message that is not delivered is a lost message to the core, which is safe under any loss.
 *
 * Liveness. A miss costs one round trip. The receiver then pauses all authors for SHORT_REFS_PAUSE_LISTS vote lists of
 * that link, which bounds the rate of misses. Each vote that would have been a miss starts its author's pause again. So a
 * slow author stays paused while the others return. A faulty member can make nearly all messages travel in full. */
#ifndef CONSENSUS_CORE_SHORT_REFS_H
#define CONSENSUS_CORE_SHORT_REFS_H

#include "common/format/format.h"

/* A smaller committee would save less than half of its control bytes, which are few. */
#define SHORT_REFS_MEMBERS_MIN 10u

/* Rounds of which headers are known, and own messages can be repeated. */
#define SHORT_REFS_ROUNDS 8u

/* In vote lists received on a link: between two times at which authors are allowed, and the pause of an author. */
#define SHORT_REFS_ALLOW_LISTS    16u
#define SHORT_REFS_PAUSE_LISTS    128u

#define SHORT_REFS_FULL_BYTES_MAX (1u + HEADER_BYTES_MAX + 64u)
#define SHORT_REFS_BYTES_MAX      (1u + 32u + sizeof(struct authority_set) + SHORT_REFS_FULL_BYTES_MAX)

struct short_refs_link {
    bool is_supported;               /* the peer knows ALLOW */
    struct authority_set may_omit;   /* what the peer has allowed */
    struct authority_set allowed;    /* what we have */
    uint64_t lists;                  /* received */
    uint64_t until[AUTHORITIES_MAX]; /* each author is paused while `lists` is below this */
};

/* Our newest header or vote list of a round. */
struct short_refs_sent {
    round_t round;
    struct digest digest;
    struct authority_set known;           /* authors whose reference is in our table */
    authority_t parents[AUTHORITIES_MAX]; /* the author of each parent; AUTHORITIES_MAX: unknown */
    struct authority_set may_miss;        /* peers that got it short, and have not asked for it */
    size_t len;
    uint8_t body[SHORT_REFS_FULL_BYTES_MAX];
};

struct short_refs_header {
    round_t round; /* 0: none */
    struct digest digest;
};

/* About 250 kB. */
struct short_refs {
    uint32_t members;
    authority_t self;
    uint32_t lanes;
    struct short_refs_header headers[SHORT_REFS_ROUNDS][AUTHORITIES_MAX];
    struct short_refs_sent sent[2][SHORT_REFS_ROUNDS]; /* headers, vote lists */
    struct short_refs_link links[AUTHORITIES_MAX];
    uint8_t sending[SHORT_REFS_BYTES_MAX];
    uint8_t expanded[SHORT_REFS_FULL_BYTES_MAX];
    uint8_t reply[1u + sizeof(struct authority_set) + 1u + 8u];
};

void short_refs_init(struct short_refs *ret_refs,
                     uint32_t members,
                     authority_t self,
                     uint32_t lanes);

/* The link has a new connection, which begins with full messages. */
void short_refs_reset(struct short_refs *refs, authority_t peer);

/* The peer has said on this connection that it knows ALLOW. */
void short_refs_support(struct short_refs *refs, authority_t peer);

/* What to send for any control message: `body` itself, or a SHORT that is valid until the next call. */
struct bytes short_refs_send(struct short_refs *refs, authority_t peer, struct bytes body);

/* Both may be empty, and are valid until the next call of this module. */
struct short_refs_received {
    struct bytes
        message; /* for the core; a malformed SHORT or ALLOW is passed on, as an unknown kind */
    struct bytes reply; /* for the peer, as it is */
};

/* Takes any control message of the peer. */
struct short_refs_received short_refs_receive(struct short_refs *refs,
                                              authority_t peer,
                                              struct bytes body);

#endif
