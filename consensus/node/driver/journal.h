/* Keeps the core's actions in order with its records: an action is performed only when the records that it rests on are durable.
 * Records share a write until one is due, and the actions wait in the outbox (outbox.h). */
#ifndef CONSENSUS_NODE_DRIVER_JOURNAL_H
#define CONSENSUS_NODE_DRIVER_JOURNAL_H

#include "consensus/node/epochs/list.h"
#include "consensus/node/pacing/cpu.h"

struct journal;

/* The arguments outlive it. */
struct journal *journal_open(struct epoch *epoch, const struct cpu *cpu);

/* Drops the held actions and the records that were not submitted. Accepts NULL. */
void journal_close(struct journal *journal);

/* The next write, for a record that does not come from the core. */
struct store_batch *journal_batch(struct journal *journal);

/* The actions of one step. Each is added to the next write, held, or performed now. */
void journal_take(struct journal *journal, struct core_actions actions);

/* Submits the next write if it is due. journal_schedule does so at the end of this loop iteration. */
void journal_submit(struct journal *journal);
void journal_schedule(struct journal *journal);

/* Submits the next write even if it is not due, unless the storage queue is full. Only journal_close may follow. */
void journal_flush(struct journal *journal);

/* The write with this token is durable. Performs the actions that waited for it. */
void journal_committed(struct journal *journal, uint64_t token);

/* A pre-block of `round` was delivered, which may delay writes and broadcasts (hush.h). */
void journal_note_preblock(struct journal *journal, round_t round);

size_t journal_held_actions(const struct journal *journal);

/* True while so many actions are held that peers' messages must be dropped. */
bool journal_is_full(const struct journal *journal);

#endif
