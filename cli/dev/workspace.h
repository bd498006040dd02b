/* The data directory of `dsn dev`. An empty file names its format version and its state:
 *
 *   dsn-dev-1.incomplete   keys and stores are being created; the next start deletes them
 *   dsn-dev-1              every node has a store; the next start resumes
 *
 * So a start can be killed at any point, and no key gets a second first store. A directory with
 * other files and without a marker is never changed. */
#ifndef CLI_DEV_WORKSPACE_H
#define CLI_DEV_WORKSPACE_H

#include "common/config/config.h"
#include "common/membership/membership.h"

#define WORKSPACE_PATH_BYTES_MAX 900u /* the sequencer's limit, less its folder's name */
#define WORKSPACE_NODES_MAX      32u

struct workspace {
    const char *path;
    int fd; /* holds the lock; children inherit it, so the lock lasts until the last one has ended */
    bool is_new;
    bool has_no_stores; /* it is new, or was rewound */
    uint32_t nodes;
    char committee_path[WORKSPACE_PATH_BYTES_MAX + 32];
    struct committee_file committee; /* unless it is new */
};

/* Creates and locks it. `nodes` 0: as many as it has, or four. ERR_CONFIG or ERR_IO with a line. */
enum status workspace_open(struct workspace *workspace,
                           const char *path,
                           uint32_t nodes,
                           struct error_line *error);

/* Replaces `folder` in the complete workspace at `path` with a copy of all else in it. ERR_CONFIG or ERR_IO with a line. */
enum status workspace_copy(const char *path, const char *folder, struct error_line *error);

/* A motion or a handover fixes the ports. ERR_CONFIG with a line if they are other ones. */
enum status workspace_check_port_base(bool *ret_is_fixed,
                                      const struct workspace *workspace,
                                      uint32_t port_base,
                                      struct error_line *error);

/* After that check, gives node N of an existing committee the ports from `port_base` + 10 N. */
enum status workspace_set_ports(struct workspace *workspace,
                                uint32_t port_base,
                                struct error_line *error);

/* Call it when every node has a store. */
enum status workspace_complete(struct workspace *workspace, struct error_line *error);

/* The committee.json of a complete workspace in this directory, where `dsn dev` or an application's `make run` keeps it by default. Of
 * two, one that runs comes first. NULL: there is none. */
const char *workspace_find_committee(void);

/* Before the members of a complete workspace start again. ERR_CONFIG with a line. */
enum status workspace_reload(struct workspace *workspace, struct error_line *error);

/* Both return false with errno. A path that does not exist counts as deleted, and a copy's target must not exist. */
bool workspace_delete_tree(const char *path);
bool workspace_copy_file(const char *source, const char *target);

void workspace_close(struct workspace *workspace);

#endif
