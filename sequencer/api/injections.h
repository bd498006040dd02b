/* The recent requests to /local/batcher/injection, by the ids of their messages. As in Octez, they are only in memory. */
#ifndef SEQUENCER_API_INJECTIONS_H
#define SEQUENCER_API_INJECTIONS_H

#include <sys/queue.h>

#include "sequencer/sequencer.h"

/* The oldest are forgotten above this. Those that are not answered yet are bounded by the server's connections. */
#define INJECTIONS_BYTES_MAX (32u * 1024u * 1024u)

struct injected {
    struct digest id;
    struct bytes content;
};

/* One allocation, which has the contents after the messages. */
struct injection {
    TAILQ_ENTRY(injection) link;
    struct injections *table; /* NULL: not added, or the table is closed */
    size_t bytes;
    uint32_t wrapper;       /* its version, and */
    uint64_t traps;         /* the guest's total, at the submission */
    struct digest hash;     /* of its transaction */
    struct receipt receipt; /* zeros until it is ordered */
    bool has_run;
    struct guest_fate fate; /* the last that was known */
    uint32_t level;         /* of the first state that was seen to have it */
    uint32_t count;
    struct injected messages[];
};

enum injection_stage {
    INJECTION_UNKNOWN, /* also if the wrapper has dropped it, or the rollup will not run it */
    INJECTION_SUBMITTED,
    INJECTION_ORDERED,
    INJECTION_INCLUDED,
};

struct injections *injections_new(size_t bytes_max); /* never NULL */
void injections_close(struct injections *table);

/* With `is_unique`, an id that no other message gets. Otherwise the one that Octez computes from the content. */
struct digest injections_make_id(struct injections *table, struct bytes content, bool is_unique);

/* Its ids, which differ, now name it instead of any earlier injection. It stays the caller's until one of the next two calls. */
void injections_add(struct injections *table, struct injection *injection);
void injection_keep(struct injection *injection);
void injection_free(struct injection *injection); /* NULL is fine; also after the table is closed */

struct injection *injections_find(const struct injections *table, const struct digest *id);

/* Takes what the served state says, because a rewind can change what the guest reads. */
void injection_check(struct injection *injection, struct sequencer *sequencer);

/* Of the message at `place`, after injection_check. `is_closed`: the rollup runs no further pre-block.
 *
 * As in Octez, a message is included once the guest was offered it. A trap can end a list anywhere, and the wrapper does not record
 * where. So only the last message is known to be unread then, and it is included only if the guest has read them all. */
enum injection_stage injection_stage(const struct injection *injection,
                                     uint32_t place,
                                     bool is_closed);

#endif
