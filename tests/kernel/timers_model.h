/* What timers_application.c must come to, by the rules of docs/spec/kernel.md#timers and without the kernel's code. */
#ifndef TESTS_KERNEL_TIMERS_MODEL_H
#define TESTS_KERNEL_TIMERS_MODEL_H

#include "common/wallet/wallet.h"

#define TIMERS_MODEL_PENDING_MAX  128u
#define TIMERS_MODEL_OUTCOMES_MAX 4096u

struct modeled_timer {
    uint64_t id;
    uint64_t time;
    struct bytes script; /* a view of a transaction */
};

/* What a failure undoes. */
struct modeled_state {
    uint64_t trace;
    uint32_t count;
    struct modeled_timer timers[TIMERS_MODEL_PENDING_MAX]; /* in no order */
};

struct modeled_outcome {
    enum outcome_kind kind;
    enum outcome_cause cause;
    uint32_t position;          /* of a timer */
    struct modeled_timer timer; /* zeros for other kinds */
};

/* Begins zero-filled. */
struct timers_model {
    struct modeled_state state;
    uint64_t now;
    uint64_t last_id;
    uint32_t caught_up;
    uint32_t count;
    struct modeled_outcome outcomes[TIMERS_MODEL_OUTCOMES_MAX];
};

/* 0: there is no timer. */
uint64_t timers_model_earliest(const struct timers_model *model);

/* First in a pre-block. Returns how many timers ran; the time advances only if one did. */
uint32_t timers_model_run_due(struct timers_model *model, uint64_t timestamp);

/* Any other item, at the time `model->now`. The script must stay valid. */
void timers_model_give(struct timers_model *model, enum outcome_kind kind, struct bytes script);

#endif
