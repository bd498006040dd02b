/* The two calls of Kubo's RPC API that publishing needs, one at a time. */
#ifndef OBSERVER_IPFS_KUBO_H
#define OBSERVER_IPFS_KUBO_H

#include "common/cid.h"
#include "common/http/http.h"
#include "observer/ipfs/car.h"

/* OK: the node confirms the pin. ERR_NOT_FOUND: it says that there is none. ERR_IO: anything else. Both errors come with
 * `failure`. The callee may start the next call. */
typedef void kubo_done(void *context, enum status status, const char *failure);

struct kubo {
    /* The owner sets these. */
    struct event_base *base;
    struct url url;
    struct client_access access;
    void *context;

    struct http_call *call;      /* NULL: none */
    struct http_backoff backoff; /* the owner waits for it */
    kubo_done *done;
    char root[CID_TEXT_BYTES];
};

void kubo_check_pin(struct kubo *kubo, const struct digest *root, kubo_done *done);

/* Stores the blocks of a finished CAR and pins its root. Empties `car->file`. */
void kubo_import(struct kubo *kubo, struct car *car, kubo_done *done);

/* Cancels the call, and clears `access`. */
void kubo_close(struct kubo *kubo);

#endif
