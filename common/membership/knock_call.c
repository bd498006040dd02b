#include "common/membership/knock_call.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

/* The thread and the caller both close it, and the second of them frees it. */
struct knock_call {
    atomic_bool has_one_owner;
    struct address address;
    struct knock knock;
    enum status status;
    struct text_file answer;
    uint8_t body[];
};

void knock_call_close(struct knock_call *call)
{
    if (call == NULL || !atomic_exchange(&call->has_one_owner, true)) return;
    if (call->status == OK) text_file_free(&call->answer);
    free(call);
}

static void *run(void *argument)
{
    struct knock_call *call = argument;

    call->status = knock_ask(&call->answer, &call->address, &call->knock);
    knock_call_close(call);
    return NULL;
}

struct knock_call *knock_call_start(const struct address *address, const struct knock *knock)
{
    struct knock_call *call = calloc(1, sizeof *call + knock->body.len);
    pthread_t thread;

    CHECK(call != NULL);
    call->address = *address;
    call->knock = *knock;
    call->knock.body.data = call->body;
    if (knock->body.len > 0) memcpy(call->body, knock->body.data, knock->body.len);
    if (pthread_create(&thread, NULL, run, call) != 0) {
        free(call);
        return NULL;
    }
    (void)pthread_detach(thread);
    return call;
}

bool knock_call_is_done(struct knock_call *call)
{
    return atomic_load(&call->has_one_owner);
}

bool knock_call_answer(const struct knock_call *call, struct bytes *ret_answer)
{
    if (call->status != OK) return false;
    *ret_answer = (struct bytes){(const uint8_t *)call->answer.text, call->answer.len};
    return true;
}
