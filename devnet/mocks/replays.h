/* What the mocks remember between the runs of a kernel that gets its history again (common/dev_files.h). */
#ifndef DEVNET_MOCKS_REPLAYS_H
#define DEVNET_MOCKS_REPLAYS_H

#include "common/config/config.h"

/* True if `dsn rewind` has shortened the history since the last run, to a pre-block with this timestamp. It stays true until
 * replays_note. */
bool replays_is_rewound(uint64_t *ret_time_ms, const char *directory);

/* Notes a run of the packed kernel in this file. `ret_changes` counts the runs so far that could give other results than the one
 * before them, and `ret_rewinds` those after a rewind. ERR_IO with a line. */
enum status replays_note(uint32_t *ret_changes,
                         uint32_t *ret_rewinds,
                         const char *directory,
                         const char *kernel,
                         struct error_line *error);

#endif
