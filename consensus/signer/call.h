/* The socket, for all who use it. */
#ifndef CONSENSUS_SIGNER_CALL_H
#define CONSENSUS_SIGNER_CALL_H

#include "consensus/signer/signer.h"

/* Between two attempts to connect. */
#define CALL_AGAIN_US 50000u

/* Sockets that do not block; -1 and errno. */
int call_connect(const char *path);
int call_listen(const char *path);

#endif
