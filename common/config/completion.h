/* What a shell offers for the word under the cursor. The scripts in packaging/completion run
 *
 *     PROGRAM --help-complete WORD... CURRENT
 *
 * which prints a line for each candidate: the word, a tab and its description. The shell keeps those that fit CURRENT. The
 * single line `:file` or `:directory` asks the shell for its own completion of such names. */
#ifndef COMMON_CONFIG_COMPLETION_H
#define COMMON_CONFIG_COMPLETION_H

#include "common/config/config.h"

/* `previous` is the word before `current`, or "". */
void completion_print(FILE *stream,
                      const struct config_program *program,
                      const char *previous,
                      const char *current);

#endif
