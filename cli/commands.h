/* The one table of the commands of `dsn`, from which its help, its suggestions and its completion come. */
#ifndef CLI_COMMANDS_H
#define CLI_COMMANDS_H

#include <stdbool.h>
#include <stddef.h>

#define COMMANDS_NAME_BYTES_MAX 32u

/* A row without words is a heading of the usage text. */
struct command {
    const char *words[2];
    int (*run)(int argc, char **argv);
    const char *help;
};
extern const struct command commands[];
extern const size_t commands_count;

/* dsn bridge is one command, which takes one of these as its first argument. */
extern const char *const commands_bridge_words[];
extern const size_t commands_bridge_words_count;

bool commands_begins_with(const struct command *command, const char *word);

/* Joins two words with a space. `second` may be NULL. */
void commands_join(char ret[COMMANDS_NAME_BYTES_MAX], const char *first, const char *second);

/* The command that the first of `count` words name, and how many words that takes; or NULL. */
const struct command *commands_find(int *ret_count, char *const *words, int count);

/* True if a second word must follow. */
bool commands_is_group(const char *word);

#endif
