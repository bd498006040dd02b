/* Who may use the node's ports. The files that say so are read at the start and at SIGHUP.
 *
 * With --admitted, the gRPC ports also take the tokens of that file's keys and of the appointed members, and show the
 * certificate of this member's network key. All of these follow that file and the committee by themselves. */
#ifndef CONSENSUS_NODE_ACCESS_H
#define CONSENSUS_NODE_ACCESS_H

#include <sys/stat.h>

#include "common/http/http.h"
#include "consensus/node/runtime.h"

struct node_access {
    struct server_access files;

    /* With --admitted. */
    struct text_file admitted;
    struct stat admitted_stat;            /* when it was last read */
    uint64_t epoch;                       /* whose members `tokens` has */
    bool has_seat;                        /* in that epoch */
    uint8_t network_seed[KEY_SEED_BYTES]; /* of the last seat, by which clients know this member */
    struct tls_identity *identity;
    struct token_table *tokens;
    struct access_guard *guard; /* of the status that the proxy serves; NULL: it serves none */
};

/* Reads the files. ERR_CONFIG. */
enum status node_access_open(struct node_access *access, struct runtime *runtime, char *ret_error);
void node_access_close(struct node_access *access); /* zeroed is fine */

/* Once a second. */
void node_access_turn(struct node_access *access, struct runtime *runtime);

/* Reads the files again: all of them take effect, or none and a line is logged. */
void node_access_reload(struct node_access *access, struct runtime *runtime);

#endif
