/* The CPU time that this process may use. */
#ifndef CONSENSUS_NODE_PACING_PROCESSORS_H
#define CONSENSUS_NODE_PACING_PROCESSORS_H

#include <stdbool.h>

/* True if both the affinity mask and the cgroup quota allow more than one CPU. */
bool processors_has_second(void);

/* True if the process's cgroup (v1 or v2) or an ancestor has a quota of at most one CPU. `root` is put before the paths
 * /proc and /sys. A file that cannot be read means no quota. */
bool processors_quota_is_single(const char *root);

#endif
