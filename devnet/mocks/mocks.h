/* Everything that --mock-consensus and --mock-rollup add to dsn-sequencer: a committee and a rollup node in its own process, the
 * kernel that is packed for them, and the reload of a kernel that has changed.
 *
 * A reload ends one run of the sequencer, and the next run opens everything again. sequencer/main.c calls the functions of a run in
 * the order of this file. Without the two flags they change nothing. */
#ifndef DEVNET_MOCKS_MOCKS_H
#define DEVNET_MOCKS_MOCKS_H

#include "sequencer/sequencer.h"
#include "sequencer/settings.h"

#define MOCKS_DIRECTORY_BYTES 1024u

struct mocks;

/* For all runs of a process. Never NULL. */
struct mocks *mocks_new(const struct settings *settings);
void mocks_free(struct mocks *mocks);

/* True if one of the flags is set. The mocks then need a directory. */
bool mocks_are_used(const struct mocks *mocks);

/* All of it outlives the run. */
struct mocks_run {
    struct event_base *base;
    const char *directory; /* shorter than MOCKS_DIRECTORY_BYTES */
    const char *kernel_cache;
    struct network *network;
};
void mocks_begin(struct mocks *mocks, struct mocks_run run);

/* Leaves `*consensus` NULL without --mock-consensus. Otherwise it fills the run's network. */
enum status mocks_open_committee(struct mocks *mocks,
                                 struct consensus **consensus,
                                 struct error_line *error);

/* The file of the packed kernel: --kernel, one that is packed here, or "". `start` is the namespace's first committee, or NULL if
 * no member has answered. */
enum status mocks_pack_kernel(struct mocks *mocks,
                              const char **ret_kernel,
                              const struct committee *start,
                              struct error_line *error);

/* Only with --mock-rollup. Opens the rollup node and points `options` to it. */
enum status mocks_open_rollup(struct mocks *mocks,
                              struct sequencer_options *options,
                              struct error_line *error);

/* Just before the loop runs. */
void mocks_serve(struct mocks *mocks, struct sequencer *sequencer);

/* Why the mocks have ended the loop. */
enum mocks_end {
    MOCKS_END_NONE,
    MOCKS_END_FAILED, /* the log says why */
    MOCKS_END_RELOAD,
};
enum mocks_end mocks_end(const struct mocks *mocks);

/* After the sequencer is closed. Any part of the run may have been left out. */
void mocks_close(struct mocks *mocks);

#endif
