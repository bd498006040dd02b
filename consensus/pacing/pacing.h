/* Decides when a member seals a batch, writes to its disk and performs the actions of its core (consensus/core/README.md#pacing).
 *
 *     pacer_before_step -> core_step -> pacer_after_step --> record, perform
 *     pacer_note_durable, pacer_tick                     --> write, perform, seal, hold
 *
 * It keeps the core's durability contract: an action is performed only when the records before it are durable, and actions
 * keep their order. The exceptions are ACKNOWLEDGE_BATCH and LOOK_UP_BATCH, which depend on no record. Every other
 * decision here affects speed alone.
 *
 * It has no clock and does no I/O. Times are monotonic, in microseconds. After each call, the driver sets its timer to
 * pacer_deadline_us. */
#ifndef CONSENSUS_PACING_PACING_H
#define CONSENSUS_PACING_PACING_H

#include "consensus/core/core.h"
#include "consensus/pacing/allowance.h"
#include "consensus/pacing/batch_maker.h"
#include "consensus/pacing/outbox.h"
#include "consensus/pacing/seal_order.h"
#include "consensus/pacing/throttle.h"

/* The batch interval doubles at most so often. */
#define PACER_DOUBLINGS_MAX 5u

/* Records that no action waits for are written when they are so old, or so large. */
#define PACER_LAZY_US    100000u
#define PACER_LAZY_BYTES (256u * 1024u)

/* In long rounds: how early a batch is sealed beyond its time to the disk, and how long a header waits for it. */
#define PACER_SEAL_LEAD_US 2000u
#define PACER_SEAL_WAIT_US 8000u

/* What the pacer tells its driver to do. Pointers are valid during the call. */
struct pacer_driver {
    void (*record)(void *context, const struct core_action *action); /* add it to the next write */
    bool (*write)(void *context, uint64_t number); /* begin that write; false: no room yet */
    void (*perform)(void *context, const struct core_action *action);
    void (*seal)(void *context);                    /* seal the open batch */
    void (*hold)(void *context, uint64_t until_us); /* until then, seal only full batches */
    void *context;
};

/* Totals of the thread that runs the core. */
struct pacer_usage {
    uint64_t at_us;
    uint64_t run_us;  /* on a CPU */
    uint64_t wait_us; /* waiting for one */
};

/* The state of the core after a step. */
struct pacer_facts {
    round_t round;      /* core_quorum_round */
    uint64_t header_us; /* core_header_expected_us; UINT64_MAX if clients' batches go elsewhere */
};

/* The driver sets the first group of fields and zeroes the rest. */
struct pacer {
    struct pacer_driver driver;
    uint32_t members;
    uint64_t interval_us_min; /* core_parameters.beat_us */
    uint32_t doublings;       /* of the batch interval */

    struct pacer_facts facts;
    struct throttle throttle; /* the driver calls throttle_judge */

    /* interval.c: the last reading, and the payload ordered since. */
    struct pacer_usage usage;
    round_t usage_round;
    uint64_t ordered_bytes;

    /* pacing.c. Writes are numbered from 1. */
    uint64_t written;      /* the last write that was begun */
    uint64_t durable;      /* the last one that is durable */
    uint64_t record_bytes; /* of the next one; 0: it has no records */
    uint64_t write_us;     /* when the next one is due at the latest */
    uint64_t retry_us;     /* and at the earliest, after the driver had no room */
    bool is_awaited;       /* an urgent action waits for the next one */
    struct outbox outbox;  /* actions that wait for a write */
    uint64_t pause_us;     /* until then, writes and broadcasts leave the CPU to subscribers */
    round_t delivered;     /* the round of the last pre-block */

    /* batches.c. */
    uint64_t sealed;    /* number of the newest own batch, */
    uint64_t sealed_us; /* and when it was sealed */
    uint64_t stored;    /* number of the newest own batch that is durable */
    uint64_t stored_ms; /* when that was, on the wall clock */
    uint64_t store_us;  /* moving average of the time between the two */
    struct pacer_plan {
        uint64_t header_us; /* when the next own header is expected; 0: there is no plan */
        uint64_t seal_us;
        uint64_t sealed_after; /* pacer.sealed when the plan asked to seal */
        bool has_sealed;
    } plan;
};

/* Drops the actions that wait. */
void pacer_close(struct pacer *pacer);

/* Sets `slower`, `has_lossy_links` and `batch_due_us` of an event that is otherwise complete. `next_batch_us` is when the batch maker hands over
 * its next batch, or UINT64_MAX if it has none. */
void pacer_before_step(struct pacer *pacer, struct core_event *event, uint64_t next_batch_us);

/* Records, holds or performs each action. */
void pacer_after_step(struct pacer *pacer,
                      struct core_actions actions,
                      struct pacer_facts facts,
                      uint64_t now_us);

/* The driver has added a record of its own to the next write. */
void pacer_note_record(struct pacer *pacer, size_t bytes, uint64_t now_us);

/* All writes up to `number` are durable. */
void pacer_note_durable(struct pacer *pacer, uint64_t number, uint64_t now_us);

/* The own batch with this number is being written. */
void pacer_note_sealed(struct pacer *pacer, uint64_t number, uint64_t now_us);

/* Adapts `doublings`. Call it about once a second. */
void pacer_note_usage(struct pacer *pacer, struct pacer_usage usage);

/* When pacer_tick is due; UINT64_MAX: never. If that has come, a driver first handles the input that it has already, so
 * that more records share the write. */
uint64_t pacer_deadline_us(const struct pacer *pacer);
void pacer_tick(struct pacer *pacer, uint64_t now_us);

#endif
