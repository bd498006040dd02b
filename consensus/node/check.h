/* The checks that a node makes at its start, for dsn doctor. They run the node's own code, change no file, and work while that
 * node runs. The caller checks the ports and the disk's space. */
#ifndef CONSENSUS_NODE_CHECK_H
#define CONSENSUS_NODE_CHECK_H

#include "common/config/config.h"
#include "consensus/node/preblocks/space.h"

/* The flags of dsn-node. */
extern const struct config_program settings_program;

enum check_topic {
    CHECK_CONFIG,   /* the fields of the file, the variables and the flags */
    CHECK_SETTINGS, /* how they fit each other, the committee and the keys */
    CHECK_ACCESS,   /* the certificate, the tokens and the submitters */
    CHECK_STORE,
    CHECK_HISTORY, /* whether the files have all that the store names */
    CHECK_TOPICS,
};

enum check_verdict {
    CHECK_SKIPPED, /* it does not apply, or depends on a topic that was refused */
    CHECK_PASSED,
    CHECK_NOTED,
    CHECK_REFUSED, /* the node would exit with this line; of CHECK_HISTORY: it would start, and lack data */
};

struct check_report {
    struct check_finding {
        enum check_verdict verdict;
        struct error_line line;
    } of[CHECK_TOPICS];
    uint64_t retain_bytes; /* these two are 0 unless the configuration was read */
    uint64_t stored_bytes; /* in the data directory */
};

/* `guest` is the caller's table of flags, whose host is settings_program. A signer gets at most `timeout_us` to answer. Once in a
 * process. */
void check_node(struct check_report *ret,
                const struct config_program *guest,
                int argc,
                char *const *argv,
                uint64_t timeout_us);

#endif
