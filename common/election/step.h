/* A step changes one seat: an elected member leaves, a newcomer joins, or both. The other members keep their order, the
 * newcomer goes last, and every other field of the committee file stays.
 *
 * Each member makes the step's change by itself, and their ballots add up only if all get the same bytes. */
#ifndef COMMON_ELECTION_STEP_H
#define COMMON_ELECTION_STEP_H

#include "common/election/entry.h"

/* The smallest committee of equal stakes that tolerates a fault. No step shrinks one below this. */
#define STEP_MEMBERS_MIN 4u

/* In place of a member. */
#define STEP_NOBODY AUTHORITIES_MAX

struct election_step {
    authority_t leaver;                    /* in the newest committee */
    const struct election_entry *newcomer; /* NULL: none */
};

/* entry_check, and that no member has one of its keys or its name, and no step has seated its key before. It does not
 * need the entry's signature. ERR_CONFIG with a line. */
enum status step_check_newcomer(const struct election_entry *entry,
                                const struct network *network,
                                const struct election_terms *terms,
                                struct error_line *error);

/* Writes the change, of at most CHANGE_BYTES_MAX, for the period in `terms`. ERR_CONFIG with a line if the rules allow no
 * such step. */
enum status step_encode(struct writer *writer,
                        const struct election_step *step,
                        const struct network *network,
                        const struct election_terms *terms,
                        struct error_line *error);

/* The guard: true if the `reliable` members that stay are a quorum of the next committee, without the newcomer. */
bool step_is_safe(const struct election_step *step,
                  const struct committee *committee,
                  const struct election_terms *terms,
                  const struct authority_set *reliable);

#endif
