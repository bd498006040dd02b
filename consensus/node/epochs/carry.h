/* Carry-over: own batches that their epoch did not execute are sealed again in the next epoch that runs here, before
 * anything else. consensus/succession decides; this file reads, seals and asks peers.
 *
 *   WANT_EXECUTED   epoch u64 | member u16
 *   EXECUTED        epoch u64 | member u16 | struct executed */
#ifndef CONSENSUS_NODE_EPOCHS_CARRY_H
#define CONSENSUS_NODE_EPOCHS_CARRY_H

#include "common/config/config.h"
#include "consensus/store/storage.h"
#include "consensus/succession/succession.h"

struct epoch;
struct epoch_list;

/* To the present committee: which batches of this member did that epoch execute? */
struct carry_question {
    uint64_t epoch;
    authority_t member;
    struct epoch_outcome *outcome; /* NULL: no peer was asked for it */
    uint64_t asked_us;
};

/* Its address is the context of its storage requests. */
struct carry_over {
    struct carry progress;
    struct carry_question own;
    struct carry_question
        skipped;         /* about each epoch between this one and its successor, in turn */
    uint64_t skipped_us; /* since when that question is open */
    bool is_executed_saved;
};

void carry_open(struct epoch *epoch);

/* When the epoch stops. A read in progress still ends with carry_completed. */
void carry_close(struct epoch *epoch);

/* Goes on with carrying the batches of an epoch whose end is known. True when there is nothing left to wait for. */
bool carry_on(struct epoch *epoch);
enum status carry_completed(struct epoch *epoch, struct storage_request *request);

/* True when the epoch that takes this one's batches runs. */
bool carry_has_successor(const struct epoch *epoch);

/* True when carrying has ended, and no later start will resume it. */
bool carry_is_over(const struct epoch *epoch);

/* What is not carried yet never will be. Clients that still wait for a batch of this epoch are told. */
void carry_give_up(struct epoch *epoch);

/* A WANT_EXECUTED or an EXECUTED, with its kind, from the mesh of `link`. */
void carry_receive(struct epoch *link, authority_t peer, struct bytes body);

/* Writes what ended epochs have executed, and which ones have nothing left to carry. Before one is retired. ERR_IO. */
enum status carry_save(struct epoch_list *epochs, const char *directory, struct error_line *error);

#endif
