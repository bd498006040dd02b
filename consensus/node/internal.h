/* The parts of a node. Only the code that connects them includes this header: node.c, succession.c, data_dir.c, driver/ and
 * status/publish.c. consensus/README.md lists the folders. */
#ifndef CONSENSUS_NODE_INTERNAL_H
#define CONSENSUS_NODE_INTERNAL_H

#include "common/http/http.h"
#include "consensus/node/access.h"
#include "consensus/node/driver/driver.h"
#include "consensus/node/election/elector.h"
#include "consensus/node/epochs/motions.h"
#include "consensus/node/epochs/submissions.h"
#include "consensus/node/gate/knocks.h"
#include "consensus/node/l1/quotas.h"
#include "consensus/node/l1/rollups.h"
#include "consensus/node/preblocks/history.h"
#include "consensus/node/runtime.h"
#include "consensus/node/status/publish.h"
#include "consensus/node/succession.h"

struct node {
    struct runtime runtime;
    struct node_access access; /* api has copies, or borrows */

    struct epoch_list epochs;
    struct succession succession;
    struct drivers drivers;
    struct motions *motions;
    struct elector *elector;
    struct submissions *submissions;
    struct node_history history;
    struct knocks knocks;

    struct rollups rollups;
    struct quotas quotas;

    struct snapshot_board *board;
    struct publisher *publisher;
    struct node_http *http;
    struct node_http *proxied_http; /* the status for admitted clients */

    uint64_t checked_lost; /* with only_checks: the batches that the stores lack */

    struct event *api_in; /* requests of the gRPC thread */
    struct event *housekeeping;
    struct event *signals[3]; /* SIGTERM, SIGINT, SIGHUP */
    struct supervisor *supervisor;
};

#endif
