/* Spares the kernel the signatures of calls, which would be most of its work. README.md#signatures has the argument. */
#ifndef SEQUENCER_AHEAD_VERIFIED_H
#define SEQUENCER_AHEAD_VERIFIED_H

#include "rollup-kernel/host/host.h"
#include "sequencer/ahead/runner.h"
#include "sequencer/plan/plan.h"

/* Admitted calls that are remembered. A call can push out another, which is then verified again. */
#define VERIFIED_SLOTS 65536u

/* What native code may verify for one kernel. Any thread may use a copy. */
struct verified_rules {
    struct digest kernel;
    uint8_t schemes; /* as in struct outcome_features; 0: nothing */
    char rollup[BASE58_TEXT_MAX];
};

/* True if the kernel would find the call's signature valid, or refuse the call before it looks at that. False says nothing. */
bool verified_natively(const struct verified_rules *rules, struct bytes transaction);

struct verified;

struct verified *verified_new(struct runner *runner); /* never NULL */
void verified_free(struct verified *verified);

struct digest verified_kernel_of(const struct durable *state);

/* This kernel has just run, and reported these features; NULL: none. All below is for that kernel only. */
void verified_note_kernel(struct verified *verified,
                          const struct digest *kernel,
                          const struct outcome_features *features,
                          const uint8_t rollup[DA_ADDRESS_BYTES]);

struct verified_rules verified_rules_for(const struct verified *verified,
                                         const struct durable *state);

/* The kernel has admitted the call with this hash. */
void verified_add(struct verified *verified,
                  const struct digest *kernel,
                  const struct digest *hash);

/* The calls of a pre-block that were admitted, or that the runner's threads find valid. */
struct verified_list;

/* If the list is not ready at once, `on_ready` is called from the loop. The pre-block is read only during this call. Never NULL. */
struct verified_list *verified_list_open(struct verified *verified,
                                         const struct da_preblock *preblock,
                                         void (*on_ready)(void *context),
                                         void *context);
bool verified_list_is_ready(const struct verified_list *list);
void verified_list_close(struct verified_list *list); /* at any time; NULL is fine */

/* After reports_ask: adds the calls to the request, unless `state` has another kernel. */
void verified_list_offer(const struct verified_list *list, struct durable *state);

#endif
