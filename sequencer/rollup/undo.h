/* An L1 block can end inside a level of a guest, which the wrapper may still undo (rollup-kernel/kernel/wrapper/undo.h). Readers must
 * not get that level's writes, so they read the wrapper's copies from before it. */
#ifndef SEQUENCER_ROLLUP_UNDO_H
#define SEQUENCER_ROLLUP_UNDO_H

#include "common/wrapped/wrapped.h"
#include "sequencer/rollup/state.h"

/* The value is the journal, and the copies are below it. */
#define ROLLUP_UNDO_PATH WRAPPED_PREFIX "/undo"

#define ROLLUP_UNDO_TEXT                                                                       \
    "this L1 block ends inside a level of the guest, which can be undone and hides this key; " \
    "ask again at a later block"

enum rollup_undo_place {
    ROLLUP_UNDO_AT_PATH,
    ROLLUP_UNDO_ABSENT,
    ROLLUP_UNDO_HIDDEN, /* the copy's path is too long for a rollup node, or the level has changed children of the root */
};

/* Where a block with this journal has what was at `path` before the level. `path` is valid, or "" for the root. */
enum rollup_undo_place rollup_undo_find(char ret_path[ROLLUP_PATH_BYTES],
                                        struct bytes journal,
                                        const char *path);

#endif
