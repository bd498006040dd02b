/* The lapses that this node has seen (common/election/lapses.h), in a file of its data directory. */
#ifndef CONSENSUS_NODE_ELECTION_LAPSE_FILE_H
#define CONSENSUS_NODE_ELECTION_LAPSE_FILE_H

#include <limits.h>

#include "common/election/election.h"

struct lapse_file {
    char path[PATH_MAX];
    bool is_dirty;
    uint64_t write_ms; /* not before */
    struct lapses lapses;
};

/* `file` is zero-filled. An unreadable file costs a warning and its lapses, because other members have them too. */
void lapse_file_open(struct lapse_file *file, const char *data_directory);

/* After hearing_advance. It writes at most six times in hearing_lapse_ms, and only while an elected member has lapsed. */
void lapse_file_turn(struct lapse_file *file,
                     const struct election_hearing *hearing,
                     const struct authority_set *elected,
                     const struct election_terms *terms,
                     uint64_t wall_ms);

void lapse_file_flush(struct lapse_file *file);

#endif
