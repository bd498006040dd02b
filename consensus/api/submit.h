/* A submission in progress: the call (submit.c), its messages (take.c) and its
 * answer (answer.c). */
#ifndef CONSENSUS_API_SUBMIT_H
#define CONSENSUS_API_SUBMIT_H

#include "consensus/api/internal.h"

enum submit_kind { SUBMIT_UNARY, SUBMIT_WAIT, SUBMIT_MANY, SUBMIT_STREAM, SUBMIT_BATCHES };

struct submit {
    struct call *call;
    enum submit_kind kind;
    struct link blocked;         /* in api->blocked while there is no room */
    grpc_byte_buffer *held;      /* the message, while it is blocked or slowed */
    struct intake_waiter waiter; /* unary */
    enum api_level level;
    uint32_t offset;       /* unary: of its first transaction in the batch */
    struct digest *hashes; /* for the receipts, one for each accepted transaction */
    uint64_t accepted;
    bool has_id, is_new;
    struct digest id;      /* the hash of the request's, which clients choose */
    struct record *record; /* that it waits for; or NULL */
    /* streams */
    struct link waits;
    uint64_t last_ticket; /* of the newest wait */
    bool closed;          /* by the client */
    uint64_t bytes;
    struct link slowed; /* in api->slowed while a limit holds it back */
    uint64_t resume_us;
    uint64_t judged_us;          /* when backpressure first delayed the message; 0: it did not */
    struct rate_address address; /* of the client, when addresses are limited */
};

static inline bool submit_has_receipts(const struct submit *submit)
{
    return submit->kind == SUBMIT_WAIT || submit->kind == SUBMIT_MANY;
}

static inline bool submit_is_unary(const struct submit *submit)
{
    return submit->kind == SUBMIT_UNARY || submit_has_receipts(submit);
}

/* ---- take.c ---------------------------------------------------------------------------------- */

/* Takes in a received message, as a whole or not at all; calls submit_wait_for for each batch that
 * took a part of it. After recover_join the call may have ended when it returns true. */
bool submit_take_message(struct submit *submit,
                         struct refusal *ret_refusal,
                         grpc_byte_buffer *message);

/* Reads the id and the level of a call of Recover. */
bool submit_read_id(struct submit *submit, struct refusal *ret_refusal, grpc_byte_buffer *message);

/* ---- recover.c: all of it does nothing for a call without an id ------------------------------ */

bool recover_knows_id(const struct submit *submit);
void recover_note_taken(struct submit *submit, const struct intake_place *place);

/* True if an earlier call with the same transaction got no answer. This one then takes nothing in, and needs recover_wait. */
bool recover_join(struct submit *submit);

/* These two may end the call. The second is the method Recover. */
void recover_wait(struct submit *submit);
void recover_answer(struct submit *submit);

void recover_leave(struct submit *submit, bool is_answered);

/* ---- backpressure.c -------------------------------------------------------------------------- */

/* Whether the quota and the rollup allow a message of `len` bytes now. */
bool backpressure_admit(struct submit *submit, struct refusal *refusal, size_t len);

/* ---- lists.c --------------------------------------------------------------------------------- */

/* False if the namespace's wrapper would drop one of these transactions. */
bool lists_admit(const struct submit *submit, struct refusal *ret_refusal, struct bytes canonical);

/* ---- guard.c: all of it does nothing when the node is open to everybody ---------------------- */

/* Finds out the client's address, if it will be asked for. */
void guard_submit(struct submit *submit);

/* Where the counts stood before a message. */
struct guard_meter {
    uint64_t accepted;
    uint64_t verified;
};

/* Whether the client's address may send a message now. */
bool guard_admit(struct guard_meter *ret_meter, struct submit *submit, struct refusal *refusal);

/* Charges the address for the message, whether it was taken or not. */
void guard_charge(struct submit *submit,
                  const struct guard_meter *meter,
                  grpc_byte_buffer *message);

/* Judges a message's transactions as envelopes and writes their payloads, which need less room than
 * the envelopes, as a canonical batch. */
bool guard_peel(struct writer *ret_payloads,
                struct submit *submit,
                struct refusal *refusal,
                struct bytes canonical);

/* ---- answer.c: each of the first three may end the call -------------------------------------- */

void submit_fail(struct submit *submit, grpc_status_code code, const char *text);
void submit_refuse(struct submit *submit, const struct refusal *refusal);

/* A stream is answered when the client has closed it and no batch is waited for. */
void submit_answer_stream(struct submit *submit);

/* The `tell` of a unary call's waiter, which ends the call. */
void submit_answer_unary(struct intake_waiter *waiter, const struct intake_result *result);

/* Has the submission told when the batch reached its level. */
void submit_wait_for(struct submit *submit, const struct intake_place *place);

/* Waits for nothing any more. */
void submit_unwait(struct submit *submit);

#endif
