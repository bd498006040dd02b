/* Text that an application chose, for a terminal. Each character that a terminal would obey is printed as \xNN or \uNNNN. */
#ifndef CLI_ESCAPED_H
#define CLI_ESCAPED_H

#include <stddef.h>

/* To stdout. */
void escaped_print(const char *text, size_t len);

/* The number of characters that escaped_print prints. */
size_t escaped_width(const char *text, size_t len);

struct shell_word {
    char text[4096];
};

/* For a command that the user pastes: one word that a shell does not expand. */
struct shell_word escaped_for_shell(const char *text);

#endif
