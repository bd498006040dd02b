/* Whether a name that somebody typed is a known word with one mistake. */
#ifndef COMMON_TYPO_H
#define COMMON_TYPO_H

#include <string.h>
#include <strings.h>

#include "common/format/format.h"

/* Many shorter names are one edit away from each other. */
#define TYPO_NAME_BYTES_MIN 3u

/* True if the name has one letter more, fewer or different, or two neighbours exchanged. */
static inline bool typo_matches(const char *word, size_t len, const char *name)
{
    const size_t name_len = strlen(name), shorter = u64_min(len, name_len);
    size_t head = 0, tail = 0;

    if (name_len < TYPO_NAME_BYTES_MIN) return false;
    while (head < shorter && strncasecmp(word + head, name + head, 1) == 0)
        head++;
    while (head + tail < shorter &&
           strncasecmp(word + len - 1 - tail, name + name_len - 1 - tail, 1) == 0)
        tail++;
    const size_t differing = u64_max(len, name_len) - head - tail;
    return differing == 1 || (differing == 2 && len == name_len && word[head] == name[head + 1] &&
                              word[head + 1] == name[head]);
}

#endif
