/* Why the last callback trapped, in words for the application's author. It becomes the reason of the outcome, so it must be the
 * same on every machine: the build removes the author's folders from file names. */
#ifndef KERNEL_RUNTIME_FAULT_H
#define KERNEL_RUNTIME_FAULT_H

#include "common/format/format.h"

/* Before each callback. */
void fault_clear(void);

/* Both replace the text, and cut it at OUTCOME_REASON_BYTES_MAX. The second writes "FILE:LINE: MESSAGE". */
void fault_set(const char *message);
void fault_set_at(const char *file, int line, const char *message);

struct bytes fault_text(void);

#endif
