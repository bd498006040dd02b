/* The network that `dsn dev` runs: its flags, its ports and each program's command line.
 *
 * The local rollup node runs inside the sequencer (--mock-rollup), which packs the kernel and
 * replays the history when the kernel's file changes. */
#ifndef CLI_DEV_PLAN_H
#define CLI_DEV_PLAN_H

#include "cli/dev/child.h"
#include "cli/dev/workspace.h"
#include "rollup-kernel/host/host.h"

/* An election needs a quota. No development network reaches this one. */
#define PLAN_QUOTAS_FLAG "--quotas=all:daily=10000GB"

/* For a line that dsn advance or dsn rewind prints, which have no such flag. */
#define PLAN_TIMEOUT_TEXT "the --timeout of dsn dev"

/* In the workspace. A user's kernel leaves the built-in kernel's rollup as it is. */
#define PLAN_SEQUENCER_FOLDER     "sequencer"
#define PLAN_OWN_SEQUENCER_FOLDER "sequencer-own"

struct plan {
    char *data_dir;
    char *kernel;
    char *upgrade_to;
    bool without_undo;
    bool is_funded;
    char *parameters;
    char *governance;
    uint32_t bridge_timeout;
    char *setup;
    char *preimages;
    struct wrap_flags wrapping;
    struct config_list kernel_state;
    uint32_t nodes;
    uint32_t namespace;
    uint32_t seats;
    uint64_t period;     /* microseconds */
    uint64_t block_time; /* microseconds */
    uint64_t timeout;    /* microseconds */
    uint32_t port_base;
    uint32_t sequencer_port;
    uint32_t rollup_port;
    char *http_addr;
    bool allow_any_host;
};

extern const struct config_program plan_program;

/* ERR_CONFIG with a line. */
enum status plan_check_flags(const struct plan *plan, char *const *argv, struct error_line *error);

/* True if --kernel is wrapped, or will be. */
bool plan_has_guest(const struct plan *plan);

/* True if --kernel is built around an application (rollup-kernel/application/application.h). */
bool plan_has_application(const struct plan *plan);

/* ERR_IO with a line that names a busy port and the way out. ERR_CONFIG as of workspace_check_port_base. */
enum status plan_check_ports(const struct plan *plan,
                             const struct workspace *workspace,
                             struct error_line *error);

/* Each initializes `ret`, ready for child_start. Servers return the address of their /readyz.
 * Nodes count from 1. */
void plan_committee(struct child *ret, const struct plan *plan, const struct workspace *workspace);

struct plan_upgrade {
    const char *rollup; /* sr1... */
    const char *root;   /* of the announced kernel, in hex */
};

/* The commands that activate a kernel, or without `upgrade` add the namespace: step 0 writes the motion, step N signs it as node N,
 * and the step after the last node submits it. */
void plan_motion(struct child *ret,
                 const struct plan *plan,
                 const struct workspace *workspace,
                 uint32_t step,
                 const struct plan_upgrade *upgrade);

/* The same steps for the announcement of --upgrade-to. */
void plan_announcement(struct child *ret,
                       const struct plan *plan,
                       const struct workspace *workspace,
                       uint32_t step,
                       const char *rollup);

/* Tries --upgrade-to on the state of the local rollup node. Rows that vanish get only a warning. */
void plan_trial(struct child *ret, const struct plan *plan, const struct workspace *workspace);

void plan_urls(char ret_rollup_node[ADDRESS_TEXT_BYTES_MAX],
               char ret_sequencer[ADDRESS_TEXT_BYTES_MAX],
               const struct plan *plan);

void plan_sequencer_directory(char *ret,
                              size_t capacity,
                              const struct plan *plan,
                              const struct workspace *workspace);

struct address plan_node(struct child *ret,
                         const struct plan *plan,
                         const struct workspace *workspace,
                         uint32_t node);
struct address plan_sequencer(struct child *ret,
                              const struct plan *plan,
                              const struct workspace *workspace);
struct address plan_observer(struct child *ret,
                             const struct plan *plan,
                             const struct workspace *workspace);

#endif
