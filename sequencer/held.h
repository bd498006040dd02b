/* Admission checks that wait for calls in flight (calls/in_flight.h), and are repeated until they have a result. */
#ifndef SEQUENCER_HELD_H
#define SEQUENCER_HELD_H

#include "sequencer/admission_check.h"

struct event_base;
struct held;

typedef admission_done held_done;

/* `counts` gets one for each result. It and `ahead` outlive the object. Never NULL. */
struct held *held_open(struct event_base *base,
                       struct ahead *ahead,
                       uint64_t counts[CHECK_RESULTS]);

/* What still waits ends as CHECK_BUSY. */
void held_close(struct held *held);

/* Calls `done` once, now or later. CHECK_BUSY: it has waited for too long, or too many wait. `client` is as for turns_add. */
void held_check(struct held *held,
                uint32_t client,
                struct bytes transaction,
                held_done *done,
                void *context);

/* Only the numbers of open checks, without those that wait here. */
struct overload_view held_load(const struct held *held, uint32_t client);

#endif
