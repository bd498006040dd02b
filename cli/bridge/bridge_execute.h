/* `dsn bridge execute`: executes a rollup's cemented outbox messages on L1, oldest first. Those for a tz5 account come last.
 *
 * L1 takes one operation from an account in a block, and octez-client puts one execution into an operation. So each paying
 * account gets a worker process. A rollup node keeps listing the resent copy of a paid message; the contract's record of payments
 * tells such a copy from a failure. Without DSN's contract, the rollup node's list tells what is executed. */
#ifndef CLI_BRIDGE_BRIDGE_EXECUTE_H
#define CLI_BRIDGE_BRIDGE_EXECUTE_H

#include "cli/ask.h"

/* An outbox has at most so many messages in a level. */
#define BRIDGE_PAYERS_MAX 100u

#define BRIDGE_TZ5_NOTE   "L1 pays a tz5 receiver only before protocol 027"

struct bridge_execution {
    struct server node;
    const char *octez_client; /* "": the node is a dsn-rollup */
    const char *payers;       /* separated by commas */
    const char *rollup;       /* sr1... */
    const char *contract;     /* KT1...; "": none */
    uint64_t level;           /* only this outbox; 0: all */
};

/* The node's list of executable outboxes, of `level` or with 0 of all. NULL with a line. */
json_t *bridge_list_executable(const struct server *node, uint64_t level, struct error_line *error);

/* The place of a message in the node's list of the valid messages of its level; -1 if it is not there. */
json_int_t bridge_outbox_place(const json_t *messages, json_int_t index);

/* That list; NULL with a line. */
json_t *bridge_list_outbox(const struct server *node, json_int_t level, struct error_line *error);

/* Prints the result. A message that fails does not stop the others; it makes the status ERR_IO. */
enum status bridge_execute(const struct bridge_execution *execution, struct error_line *error);

#endif
