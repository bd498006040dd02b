/* A stored outcome, and its canonical encoding.
 *
 *   canonical   01 | place | length u32 | the kernel's record | changes
 *   changes     parts u32 | length u32 | the first part | if there are more: their bytes u64 | their BLAKE2b-256
 *
 * The place is as in place.h, and other integers are little-endian. The further parts are hashed as changes.h frames them. Every
 * honest sequencer has the same encodings for the final outcomes from its `rows_from` on, whichever optimistic ones it had. */
#ifndef SEQUENCER_OUTCOMES_ROW_H
#define SEQUENCER_OUTCOMES_ROW_H

#include "sequencer/outcomes/changes.h"
#include "sequencer/outcomes/place.h"

/* All zeros: it has changed no row. */
struct outcome_changes {
    uint32_t parts;
    struct bytes first;
    uint64_t further_bytes;
    struct digest further;
};

/* The bytes are views. */
struct outcome_row {
    struct place place;
    uint64_t added;       /* the header's `forcings` when it was first stored */
    uint64_t revised;     /* and when it last changed */
    struct bytes earlier; /* sorted tags of the accounts and events that it had before a change */
    bool is_silent;       /* it only has changes: the kernel has never reported this place */
    struct outcome outcome;
    struct outcome_changes changes;
};

/* Takes the first part off the bytes of changes.h. */
struct outcome_changes outcome_changes_of(struct bytes *changes);
bool outcome_changes_equal(const struct outcome_changes *a, const struct outcome_changes *b);

size_t outcome_changes_bytes(const struct outcome_changes *changes);
void outcome_changes_encode(struct writer *writer, const struct outcome_changes *changes);
struct outcome_changes outcome_changes_decode(struct reader *reader);

/* True if the record says nothing. A forced item leaves such a one in place of an end or a timer that no longer has an outcome. */
bool outcome_is_blank(const struct outcome *outcome);

/* The caller frees the result. NULL for a blank record without changes, which other sequencers may lack. */
uint8_t *outcome_canonical(size_t *ret_len, const struct outcome_row *row);

#endif
