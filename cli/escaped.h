/* Text that an application chose, for a terminal. A terminal would obey control characters, also those from U+0080, so each
 * is printed as \xNN. */
#ifndef CLI_ESCAPED_H
#define CLI_ESCAPED_H

#include <stddef.h>

/* To stdout. */
void escaped_print(const char *text, size_t len);

/* The number of characters that escaped_print prints. */
size_t escaped_width(const char *text, size_t len);

#endif
