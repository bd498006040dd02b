/* A member's side of backpressure: measures the rollup's backlog and gives the result to the gRPC thread, with the version of
 * the rollup's wrapper. Does nothing if the member knows no rollup node. */
#ifndef CONSENSUS_NODE_L1_BACKLOG_H
#define CONSENSUS_NODE_L1_BACKLOG_H

#include "common/rollup/rollup.h"
#include "consensus/node/l1/applied_file.h"
#include "consensus/node/l1/hold.h"
#include "consensus/node/l1/witness.h"
#include "consensus/node/preblocks/stores.h"

struct backlog_other {
    struct backlog *backlog;
    struct rollup_watch *watch;
};

struct backlog {
    const struct runtime *runtime;
    const struct epoch_list *epochs;
    namespace_t namespace;
    struct pressure *pressure; /* NULL: no rollup node */
    struct rollup_watch *watch;
    /* The other rollup nodes of namespace 0. They are asked once the rollup of `watch` has left. */
    struct backlog_other others[HOLD_ROLLUPS_MAX];
    size_t others_count;
    const struct rollup_watch *source; /* of the last head */
    struct pressure_view view;         /* the latest */
    uint32_t wrapper;                  /* as given to api_set_wrapper */
    const struct stores *stores;
    uint64_t applied; /* as last seen, also before this start */
    bool is_replaced; /* likewise: every rollup has replaced the committee */
    bool has_polled;
    struct applied_file saved;
    uint64_t saved_us;

    /* The caller may set these before backlog_open. The function is called after each poll. */
    struct witness *witness;
    void (*on_witnessed)(void *context);
    void *context;
};

/* After the stores and the API are open. Port 0: no rollup node. A second call changes the node, and keeps the backlog. */
void backlog_open(struct backlog *backlog,
                  const struct runtime *runtime,
                  const struct stores *stores,
                  namespace_t ns,
                  const struct url *node);
void backlog_close(struct backlog *backlog);

/* The watch that gives the backlog: the first one, or after its rollup has left, that of a rollup which stays. May be NULL. */
const struct rollup_watch *backlog_leading_watch(const struct backlog *backlog);

/* Tells the gRPC thread the present view. */
void backlog_publish(struct backlog *backlog);

/* Call before the pre-block's tickets end, so that its bytes always count as unordered or as backlog. */
void backlog_add(struct backlog *backlog, const struct preblock *header);

#endif
