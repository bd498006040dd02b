/* The calls that passed the admission check and are not in the optimistic state yet. The check does not see them, so on its own it
 * would admit copies of them, and more calls than their sender can pay for. Those would be ordered and pay nothing.
 *
 * A sender's concurrent calls therefore run on a private state, and must leave the maximum fees of all there. One that fails there
 * must also fail on its own. Otherwise the newest waits until none of them is in flight. Reads no clock. */
#ifndef SEQUENCER_CALLS_IN_FLIGHT_H
#define SEQUENCER_CALLS_IN_FLIGHT_H

#include "sequencer/calls/committee_clock.h"
#include "sequencer/calls/fee_test.h"

#define IN_FLIGHT_CALLS_MAX        16384u
#define IN_FLIGHT_SENDER_CALLS_MAX 1024u

/* A member can lose a call. After so long a copy is forwarded, and after the longer time the call is forgotten. */
#define IN_FLIGHT_RESEND_MS 10000u
#define IN_FLIGHT_FORGET_MS 30000u

/* Funds that arrive can make a failing call succeed, and empty the account. This limits the bytes in flight of all senders that have
 * such a call, plus those of their bytes that paid nothing in this period. */
#define IN_FLIGHT_RISK_BYTES_MAX (128u * 1024u)
#define IN_FLIGHT_RISK_PERIOD_MS 86400000u

#define IN_FLIGHT_SENDER_WAITS   "this sender's earlier calls must run first"

struct sender_name {
    uint8_t bytes[1 + 33]; /* the scheme and the signer */
};

struct sender_name sender_name_of(const struct wallet_call *call);
int sender_name_compare(const void *a, const void *b); /* for <search.h> */

struct in_flight;

struct in_flight *in_flight_new(void); /* never NULL */
void in_flight_free(struct in_flight *in_flight);

uint32_t in_flight_count(const struct in_flight *in_flight);

/* Why the call must wait; NULL if it need not. Runs no kernel. */
const char *in_flight_obstacle(struct in_flight *in_flight,
                               const struct wallet_call *call,
                               struct local_time now);

/* The fee test that a call with fees and without an obstacle must pass; NULL if it needs none. No other call of its sender may be
 * added before this one is, or is given up. */
struct fee_test *in_flight_new_fee_test(const struct in_flight *in_flight,
                                        const struct wallet_call *call);

/* Adds a call that has no obstacle, that the kernel admits, and whose fee test has run. False: it has an obstacle now. */
bool in_flight_add(struct in_flight *in_flight,
                   const struct wallet_call *call,
                   bool has_fees,
                   const struct fee_test *test,
                   struct local_time now);

/* No member confirmed the call, so a copy may follow at once. `may_run`: one may have taken it all the same. */
void in_flight_fail(struct in_flight *in_flight, const struct call_key *key, bool may_run);

/* The kernel has met the call in this pre-block. Returns the wall time of its admission; 0 if it is not in flight. */
uint64_t in_flight_note_ordered(struct in_flight *in_flight,
                                const struct call_key *key,
                                uint64_t preblock,
                                bool has_paid);

/* The served state has this pre-block, so its calls are in flight no more. */
void in_flight_settle(struct in_flight *in_flight, uint64_t preblock);
uint64_t in_flight_settled(const struct in_flight *in_flight);

/* Keeps the sender's calls after this pre-block in flight, for a check whose state lacks them. UINT64_MAX: none. It has no effect on
 * a sender without calls in flight, so repeat it after in_flight_add. */
void in_flight_keep(struct in_flight *in_flight, const struct sender_name *name, uint64_t preblock);

#endif
