/* The signer's side of one connection. Each has a thread, so that receipts do not wait for the disk and nobody for a caller
 * that hangs. Requests that have gathered share one sync. */
#ifndef CONSENSUS_SIGNER_SESSION_H
#define CONSENSUS_SIGNER_SESSION_H

#include <pthread.h>

#include "common/config/config.h"
#include "consensus/signer/receipts.h"

/* What all sessions share. */
struct vault {
    const char
        *key_path; /* later keys lie beside it, and are looked for when a request names them */
    const char *directory; /* of the guards, one for each key */
    struct public_key first;
    pthread_mutex_t lock; /* of the guards */
    bool is_bonded;       /* --bonded */
    struct receipts_run run;
};

/* Reads the first key, and opens its guard once. Errors of key_file_read and guard_open. */
enum status vault_init(struct vault *ret_vault,
                       const char *key_path,
                       const char *directory,
                       bool is_bonded,
                       struct error_line *error);

/* Answers until the caller goes. ERR_IO, ERR_CORRUPT: a guard has failed, and the process must end. */
enum status session_serve(struct vault *vault, int fd, struct error_line *error);

#endif
