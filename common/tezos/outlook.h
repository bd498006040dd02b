/* Which protocol Tezos runs, which ones are coming, and what is not ready for them. Pure: the caller makes each request.
 *
 * A protocol comes in one of two ways:
 *   - By a vote. It is known once a proposal has won its proposal period: 8 weeks ahead on mainnet, and 4 from protocol 027 on.
 *   - By the L1 node's configuration, which an Octez release brings: a user-activated upgrade at a level, or an override that
 *     puts one protocol in the place of another. A node without that release knows nothing of it.
 *
 * The default ACLs of both nodes allow every request. docs/operate/runbook.md#protocolchangepending. */
#ifndef COMMON_TEZOS_OUTLOOK_H
#define COMMON_TEZOS_OUTLOOK_H

#include "common/tezos/answer.h"
#include "common/tezos/rpc.h"

#define TEZOS_PROTOCOL_BYTES 52u /* its hash as text */

struct tezos_change {
    char protocol[TEZOS_PROTOCOL_BYTES];
    uint64_t level;     /* its first */
    uint64_t levels;    /* from the head to that one */
    uint64_t seconds;   /* until then, if no block is late */
    const char *period; /* of the vote, a constant text; NULL: it comes by configuration */
    bool is_in_l1_node;
};

/* One of each way. */
#define TEZOS_CHANGES_MAX 2u

struct tezos_outlook {
    char path
        [TEZOS_PATH_BYTES]; /* of the next request to the L1 node; "": the outlook is complete */
    char running[TEZOS_PROTOCOL_BYTES];             /* that of the block after the head */
    struct tezos_change changes[TEZOS_CHANGES_MAX]; /* the earlier one first */
    uint32_t count;

    /* Private. */
    uint32_t step;
    char block[ROLLUP_HASH_BYTES];
    uint64_t level;
    uint64_t block_seconds;
    struct tezos_change voted, configured;
};

void tezos_outlook_begin(struct tezos_outlook *ret);

/* Takes the answer for `path`. ERR_IO with a line: the outlook is of no use. */
enum status tezos_outlook_take(struct tezos_outlook *outlook,
                               const struct tezos_reply *reply,
                               struct error_line *error);

/* True if the Octez scenarios of this release have run on it. */
bool tezos_is_tested(const char *protocol);

/* "protocol P begins at level L, in about 3 days (2027-01-30 14:05 UTC), ..." Returns `ret`. */
#define TEZOS_CHANGE_TEXT_BYTES 256u
const char *tezos_change_text(char ret[TEZOS_CHANGE_TEXT_BYTES],
                              const struct tezos_change *change,
                              uint64_t wall_seconds);

/* ---- the rollup node ------------------------------------------------------------------------- */

/* It has no list of its protocols, but describes its RPCs only for those that it has. */
#define TEZOS_SUPPORT_PATH "/openapi?protocol=%s"

enum tezos_support { TEZOS_SUPPORT_UNKNOWN, TEZOS_SUPPORT_LACKS, TEZOS_SUPPORT_HAS };

/* Of the answer for that path. */
enum tezos_support tezos_read_support(int code, const json_t *json);

#endif
