/* What `dsn` says to words that name no command. */
#ifndef CLI_SUGGESTION_H
#define CLI_SUGGESTION_H

/* Prints one line with the similar commands, and returns the exit code. A group's word must have another one after it. */
int suggestion_refuse(char *const *words, int count);

#endif
