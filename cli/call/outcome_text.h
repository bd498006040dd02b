/* Prints an outcome of the rollup API (docs/reference/http.md) for a person. */
#ifndef CLI_CALL_OUTCOME_TEXT_H
#define CLI_CALL_OUTCOME_TEXT_H

#include <jansson.h>
#include <stdbool.h>

#include "cli/call/outcome_flags.h"
#include "cli/fail.h"

/* Of `dsn call --status`: the call failed for good, or can never run. */
#define EXIT_MAY_SIGN_AGAIN 4

/* True if it was applied, or is a duplicate of a call that was. */
bool outcome_text_is_success(const json_t *outcome);

/* To stdout, with control characters escaped. `note` replaces the finality in the first line, unless it is NULL.
 * For a terminal, it first asks the server for the application's unit. */
void outcome_text_print(const json_t *outcome, const char *note, const struct outcome_flags *flags);

/* True if the call is spent and its outcome, a success or a failure, cannot change. */
bool outcome_text_is_settled(const json_t *outcome);

#endif
