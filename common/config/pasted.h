/* Values as people paste them, or keep them in files that no shell reads. docs/reference/configuration.md. */
#ifndef COMMON_CONFIG_PASTED_H
#define COMMON_CONFIG_PASTED_H

#include <stddef.h>

enum pasted_kind {
    PASTED_TEXT, /* a user's own, which stays as it is */
    PASTED_LINE, /* the same, but for a byte order mark and the end of its line */
    PASTED_WORD, /* as pasted_trim, and on one line */
    PASTED_PATH, /* a word in which ~/ is the home folder */
};

/* A copy from malloc, without the blanks, invisible characters and pair of quotes around it. */
char *pasted_trim(const char *text, size_t len);

/* Replaces `*text`, which is from malloc, with what was meant. Returns NULL, or why that is not known. */
const char *pasted_clean(char **text, enum pasted_kind kind);

#endif
