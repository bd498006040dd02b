/* Signatures are checked off the loop where a second processor is free.
 *
 *     lists come    1     2     3     4 = stake Q
 *     the loop                        | 4 | certificates        and not  | 1 | 2 | 3 | 4 | certificates
 *     this thread   | 1 | | 2 | | 3 |
 *
 * The core checks nothing until it has a quorum, and then all of it at once, while the round waits. So the driver shows
 * each message here before the core sees it, a thread checks what the core will need, and crypto_verify on the loop recalls
 * the verdict (crypto_set_recall). The loop takes back what the thread has not begun, and waits briefly for what it has.
 *
 * A verdict is recalled only for the very scope, digest, key and signature, so nothing here can change a decision; a wrong
 * guess costs the thread one check. Each member has one place for its list and one for its attestation: it can push out
 * none but its own. All functions are for the loop's thread. */
#ifndef CONSENSUS_NODE_PACING_PRECHECK_H
#define CONSENSUS_NODE_PACING_PRECHECK_H

#include "common/format/format.h"

/* A verdict that nobody asks for keeps its place so long: that bounds the checks that a member can have made in vain. */
#define PRECHECK_KEEP_US 10000u

/* The loop waits for a check under way as long as two or three take, and then makes it itself. */
#define PRECHECK_WAIT_US 200u

struct precheck;

struct precheck_counters {
    uint64_t checked;  /* by the thread */
    uint64_t recalled; /* of these, by the loop */
};

/* Starts the thread. One at a time for each loop. */
struct precheck *precheck_open(void);

/* A frame body of the control link of `peer`, a member of `committee` other than `self`. Nothing is kept of the arguments.
 * Begins the check of the peer's own vote list or attestation, while those of that round or pre-block are less than a
 * quorum with ours: later ones the core hardly needs. Anything else is ignored. `now_us` is monotonic. */
void precheck_message(struct precheck *precheck,
                      const struct committee *committee,
                      authority_t self,
                      authority_t peer,
                      struct bytes message,
                      uint64_t now_us);

struct precheck_counters precheck_get_counters(struct precheck *precheck);

void precheck_close(struct precheck *precheck); /* NULL is fine */

#endif
