/* The journal of dsn election pay, in which the payer edits states.
 *
 *   {"version": 2, "tez": "900", "days": 30,
 *    "transfers": [{"owner": "tz1...", "tez": "450", "state": "due", "check": "5f0c..."}]}
 *
 * Invariant: whatever mistake an edit has, an owner gets at most the planned amount, once. The exception is an "unknown"
 * transfer that the payer sets to "due" although L1 included it.
 *
 * `check` is the first 8 bytes of the hash of "OWNER TEZ STATE", as the command last wrote them. Version 1 has none, and the
 * payer may delete one. Without it, only the sum protects an amount. The next write turns version 1 into 2. */
#ifndef CLI_ELECTION_JOURNAL_H
#define CLI_ELECTION_JOURNAL_H

#include <jansson.h>

#include "common/config/config.h"

enum transfer_state { TRANSFER_DUE, TRANSFER_UNKNOWN, TRANSFER_PAID, TRANSFER_STATES };

/* Without transfers. */
json_t *journal_new(uint64_t mutez, uint32_t days);

void journal_add(json_t *journal, const char *owner, uint64_t mutez);

/* Reads the journal of this payment, and checks all of it. ERR_CONFIG. */
enum status journal_read(json_t **ret,
                         const char *path,
                         uint64_t mutez,
                         uint32_t days,
                         struct error_line *error);

/* Writes a new journal durably. ERR_CONFIG if another one in its folder has paid for the same time. ERR_IO. */
enum status journal_create(const json_t *journal, const char *path, struct error_line *error);

/* TRANSFER_STATES if it has no valid one. */
enum transfer_state journal_state(const json_t *transfer);

/* Sets the state of one of the journal's transfers, and writes the file durably. ERR_IO. */
enum status journal_record(const json_t *journal,
                           json_t *transfer,
                           enum transfer_state state,
                           const char *path,
                           struct error_line *error);

#endif
