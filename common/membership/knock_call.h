/* A pre-TLS request on a thread of its own, so that neither a name lookup nor a silent server holds up an event loop. */
#ifndef COMMON_MEMBERSHIP_KNOCK_CALL_H
#define COMMON_MEMBERSHIP_KNOCK_CALL_H

#include "common/membership/knock.h"

struct knock_call;

/* Copies its arguments. NULL if no thread could start. */
struct knock_call *knock_call_start(const struct address *address, const struct knock *knock);

bool knock_call_is_done(struct knock_call *call);

/* For a call that is done. False if no answer came. The answer belongs to the call. */
bool knock_call_answer(const struct knock_call *call, struct bytes *ret_answer);

/* Does not wait for the thread. NULL is fine. */
void knock_call_close(struct knock_call *call);

#endif
