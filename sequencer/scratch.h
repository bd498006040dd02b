/* The temporary directory of a sequencer without --data-dir. Its owner locks it, so a later sequencer can tell that the owner was
 * killed, and deletes it then. */
#ifndef SEQUENCER_SCRATCH_H
#define SEQUENCER_SCRATCH_H

#include <stddef.h>

/* Creates it in TMPDIR or /tmp. Returns the descriptor that holds the lock, or -1 with errno. */
int scratch_open(char *ret_path, size_t capacity);

/* Deletes it. */
void scratch_close(int lock, const char *path);

/* Deletes a directory with all that is in it. */
void scratch_delete_tree(const char *path);

#endif
