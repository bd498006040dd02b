/* What the wallets and l1.c report to the rollups' checkers. */
#ifndef TESTS_SYSTEM_ROLLUPS_CHECKS_H
#define TESTS_SYSTEM_ROLLUPS_CHECKS_H

#include "tests/system/rollups/wallets.h"

/* A sequencer answers these paths of release 0.2.0 with the rows of the table. */
#define BALANCES_PATH "/state/app/balance"

/* ---- check_ledger.c ---- */

/* The rows of the table of balances in L1's final state. */
struct balance_row {
    bool is_read; /* false: before the first row */
    uint8_t address[L1_ADDRESS_BYTES];
    uint64_t mutez;
};

bool ledger_next_balance(struct balance_row *row, const struct payments *rollup);
uint64_t ledger_balance(const struct payments *rollup, const struct dsn_address *account);

/* L1 has a new final state. */
void ledger_check_final(struct payments *rollup);

/* ---- check_answers.c ---- */

/* An outcome of the call, or null, from any route. */
void answers_check_outcome(const struct server *sequencer, struct call *call, json_t *outcome);

/* An answer with status 200 to POST /v1/call-status. */
void answers_check_status(const struct server *sequencer, struct call *call, const json_t *answer);

/* An answer with status 200 to GET /v1/outcomes/HASH. */
void answers_check_lookup(const struct server *sequencer, struct call *call, json_t *outcome);

/* ---- subscribers.c ---- */

struct subscription {
    json_t *outcomes; /* of every event `final` */
    uint64_t from;    /* the pre-block from which no event `gap` excuses a missing one */
};

void subscriber_start(struct payments *rollup);

/* Waits until the stream has reached L1's final state. */
const struct subscription *subscriber_catch_up(const struct payments *rollup);

#endif
