/* The contracts of an election, seats.tz and bonds_v2.tz, as members read them from an L1 node.
 *
 * They are not on the rollup's chain, which keeps only a hundred blocks and starts anew with each kernel. Their chain has a
 * block for every second of the clock, and its state follows from a list of changes in a file. So every block stays the
 * same after a restart. */
#ifndef DEVNET_L1_SEATS_H
#define DEVNET_L1_SEATS_H

#include "common/http/http.h"

struct seats;

/* Reads the file COMMITTEE_PATH.bonds, if it exists. ERR_CONFIG with a line. */
enum status seats_open(struct seats **ret,
                       const char *committee_path,
                       const struct digest *network,
                       struct error_line *error);
void seats_close(struct seats *seats); /* NULL is fine */

/* Answers a GET of a block's header, of a contract's storage, or of a bond. */
void seats_get(const struct seats *seats, struct http_request *request);

/* Answers POST /l1/seat. The change is in the next block. */
void seats_post(struct seats *seats, struct http_request *request);

#endif
