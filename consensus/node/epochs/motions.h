/* Motions to end the present epoch (common/membership/motion.h). A valid one is made durable and then shown to all members. It
 * becomes our wish when stake Q has shown it: so its bytes cannot be lost, a quorum runs a version that knows of epochs,
 * and a member that gives everybody another motion gets none through.
 *
 * The core helps to end the epoch only while the decided motion is held here, so no local limit may keep that one out. */
#ifndef CONSENSUS_NODE_EPOCHS_MOTIONS_H
#define CONSENSUS_NODE_EPOCHS_MOTIONS_H

#include "consensus/node/epochs/list.h"

struct motions;

struct motions *motions_open(const struct runtime *runtime);
void motions_close(struct motions *motions);

/* Reads those of the newest epoch from the data directory. */
void motions_load(struct motions *motions);

/* At a handover: forgets all. */
void motions_clear(struct motions *motions);

/* A motion from anybody, for the present epoch. After OK the caller steps the core, whose wish may have changed. Errors of
 * election_judge_motion, ERR_MALFORMED, ERR_FULL and ERR_IO, with a line. */
enum status motions_take(struct motions *motions,
                         struct epoch *epoch,
                         struct bytes bytes,
                         struct error_line *error);

/* A motion that a peer holds. True: the caller steps the core. */
bool motions_receive(struct motions *motions,
                     struct epoch *epoch,
                     authority_t peer,
                     struct bytes bytes);

/* A peer's link is new. */
void motions_tell(struct motions *motions, struct epoch *epoch, authority_t peer);

/* Once a second. */
void motions_turn(struct motions *motions, struct epoch *epoch);

/* core_event.wish, for the present epoch. */
struct digest motions_wish(const struct motions *motions, const struct epoch *epoch);

/* core_event.approved. */
struct digest motions_approved(const struct motions *motions, const struct epoch *epoch);

/* NULL: it is not held here. */
const struct change *motions_change(const struct motions *motions, const struct digest *root);

#endif
