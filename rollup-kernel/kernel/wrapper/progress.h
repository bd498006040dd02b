/* The wrapper's record of the guest, and the digest of what the guest has written.
 *
 * The wrapper's own code does not trap, so whatever it writes between two instructions of the guest is atomic. The guest can trap
 * at any access to its memory, and all variables are lost then. */
#ifndef KERNEL_WRAPPER_PROGRESS_H
#define KERNEL_WRAPPER_PROGRESS_H

#include "common/wrapped/wrapped.h"

/* A path and its length, for a host function. */
#define LITERAL(text) (text), sizeof(text) - 1

extern struct wrapped_progress progress;

/* False if no wrapper has run on this rollup. */
bool progress_load(void);
void progress_save(void);

static inline bool progress_has(uint32_t flags)
{
    return (progress.flags & flags) != 0;
}

static inline void progress_set(uint32_t flags, bool is_set)
{
    progress.flags = is_set ? progress.flags | flags : progress.flags & ~flags;
}

static inline bool progress_is_leaving(void)
{
    return (progress.options.flags & WRAPPED_LEAVE) != 0;
}

/* True if the committee of the queue's next entry has no say any more. Dropping its entries when they are next, and not when they
 * are appended, makes the guest's last pre-block the same on L1 and in a sequencer. */
static inline bool progress_is_retired(void)
{
    return progress.done < progress.retired;
}

static inline bool progress_is_shared(void)
{
    return progress.kind == WRAPPED_KIND_SHARED || progress.kind == WRAPPED_KIND_PART;
}

static inline bool progress_is_probe(void)
{
    return progress.kind == WRAPPED_KIND_SHORT_PROBE || progress.kind == WRAPPED_KIND_FULL_PROBE;
}

/* Sets flags of the run. They are saved only once the guest has written below /kernel. Until then it has asked for no reboot and
 * no upgrade, so a trap ends its level whatever they are. */
void progress_note(uint32_t flags);

/* Adds bytes to the digest. They reach `progress.writes` with the next progress_fold. */
void progress_add_write(const void *data, uint32_t len);
void progress_fold(void);

#endif
