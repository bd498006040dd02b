/* What the optimistic machine must know of a wrapped kernel (docs/spec/wrapper.md).
 *
 * The wrapper applies pre-blocks to a queue, and the guest empties that queue later. A state from L1 can therefore be in the
 * middle of a guest level, and a level of the machine can end before the guest has. Readers get only states that are whole. */
#ifndef SEQUENCER_AHEAD_GUEST_H
#define SEQUENCER_AHEAD_GUEST_H

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/host/host.h"

struct guest {
    struct preimages *preimages; /* or NULL */

    size_t chains;  /* that the rollup had followed at the start */
    bool is_closed; /* it has left DSN or installed another committee; only a rewind undoes that */
    bool holds_items;   /* that the guest has not read */
    char obstacle[160]; /* that, or a missing preimage; "": nothing hinders it */
};

/* Makes the options and the state of a new machine fit to run the guest ahead of L1. */
void guest_start(struct guest *guest, struct pvm_options *machine, struct durable *state);

/* After each job of the stepper. False if there is an obstacle. */
bool guest_end_run(struct guest *guest, struct pvm *pvm, enum pvm_result result);

/* All zeros unless the state is a wrapper's. */
struct wrapped_progress guest_progress(const struct durable *state);

/* Rises with each run of the guest, and with each entry that leaves the queue. */
uint64_t guest_steps(const struct durable *state);

/* The kernel would do something in a level without messages. */
bool guest_has_work(const struct durable *state);

/* The guest has finished all that the mark names, and begun nothing else. */
bool guest_is_whole(const struct durable *state);

enum guest_answer { GUEST_UNKNOWN, GUEST_YES, GUEST_NO };

/* All zeros if nothing is known. */
struct guest_fate {
    enum guest_answer has_read;   /* every message of the transaction; from version 2 on */
    enum guest_answer is_dropped; /* without any effect; from version 3 on */
};

/* Of a transaction in a pre-block that the guest has finished, under a wrapper of at least that version. */
struct guest_fate guest_find_fate(const struct durable *state,
                                  const struct wrapped_unread *place,
                                  uint32_t wrapper);

/* One of the wrapper's rings of records, to which it has written `count`. */
struct guest_records {
    const char *path;
    uint64_t count;
};

/* The newest record has age 1. False if the ring does not have that one. */
bool guest_read_record(struct wrapped_unread *ret_record,
                       const struct durable *state,
                       struct guest_records records,
                       uint64_t age);

#endif
