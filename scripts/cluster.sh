#!/usr/bin/env bash
# A local cluster: fresh keys and committee in build/local, seven nodes, and if asked a rollup node and a
# sequencer. Every process it starts has a pid file in build/local or build/local.clients, and only those are stopped.
#
#   cluster.sh run         nodes in the foreground of one status line; Ctrl-C stops them; ends when they have ended
#   cluster.sh start       nodes in the background; returns when all are ready
#   cluster.sh rollup      dsn-rollup with the packed kernel of this committee, in the foreground
#   cluster.sh sequencer   dsn-sequencer between the two, in the foreground
#   cluster.sh feeder      dsn-feeder for MODE=reveal, in the foreground
#   cluster.sh observer    dsn-observer: the page, in the foreground
#   cluster.sh listener    dsn-listener with the flags that follow, in the foreground; spammer: dsn-spammer
#   cluster.sh kill        stops what any of these started
#
# run and start wipe what an earlier network left, but never one that runs.
#
# NODES (7), BUILD (build/release), LOCAL (build/local), NODE_ARGS and ROLLUP_ARGS (more flags),
# PORT_BASE (64000): node N listens on PORT_BASE + 10 N + 0 .. 4. MODE (inbox): how payload reaches the rollup; dal: in
# slots on the indexes SLOTS, published by PUBLISHERS (the account that nobody has, which is enough for dsn-rollup);
# reveal: as pages that a feeder brings. NOTICE (14400): levels that a change of that waits.
set -euo pipefail
cd "$(dirname "$0")/.."
exec python3 -E -S -m scripts.localnet "$@"
