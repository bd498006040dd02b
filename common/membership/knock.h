/* What may come first at a member's mesh ports, before TLS or in its place. It needs no keys, for whoever knocks may have
 * none that the member knows of yet, and what is sent either way proves itself.
 *
 *   knock    "DSN" | kind u8 | committee digest 32 | length u32 | body
 *   answer   length u32 | bytes; none for who names no committee of this network
 *
 *   LINK       TLS follows, between members of that committee. In the first epoch it comes without a knock
 *   HANDOVERS  answer: the one that ended that committee's epoch and later ones, as many as fit
 *   MOTION     body: one (motion.h). Answer: why it is refused, or nothing
 *   KEYS       body: key 32 | network key 32. Answer: why the node could not begin the next epoch with them, or nothing
 *   TRIAL      body: reached u8 | signed motion, and the version u8 of the next epoch's election terms if that is above 2.
 *              `reached`: the node answers at its next primary address already. Answer: why it could not sign or listen
 *              after that change, or nothing.
 *   SEATS      answer: the election as this member sees it, in JSON (docs/spec/elections.md); nothing if it holds none.
 *              With a body: common/election/lapses.h */
#ifndef COMMON_MEMBERSHIP_KNOCK_H
#define COMMON_MEMBERSHIP_KNOCK_H

#include "common/config/config.h"

enum knock_kind { KNOCK_LINK, KNOCK_HANDOVERS, KNOCK_MOTION, KNOCK_KEYS, KNOCK_TRIAL, KNOCK_SEATS };

#define KNOCK_MAGIC      "DSN"
#define KNOCK_HEAD_BYTES 40u
#define KNOCK_BYTES_MAX  (256u * 1024u) /* of a body, and of an answer */
#define KNOCK_MS_MAX     3000           /* from dialling to the end of the answer */

#define KNOCK_NO_MOTION  "it is no motion"

struct knock {
    enum knock_kind kind;
    struct digest committee;
    struct bytes body;
};

void knock_write_head(uint8_t ret[KNOCK_HEAD_BYTES], const struct knock *knock);

/* Sets all but the body's data. False: it is no knock, or its body is too long. */
bool knock_read_head(struct knock *ret, const uint8_t head[KNOCK_HEAD_BYTES]);

/* Dials, knocks, and waits for the answer, which is the caller's to free. Any thread. ERR_IO: none came. */
enum status knock_ask(struct text_file *ret_answer,
                      const struct address *address,
                      const struct knock *knock);

#endif
