/* An outcome of the rollup API (docs/reference/http.md) as lines in the log of `dsn dev`. */
#ifndef CLI_DEV_OUTCOME_LINES_H
#define CLI_DEV_OUTCOME_LINES_H

#include <jansson.h>
#include <stdbool.h>

bool outcome_has_failed(const json_t *outcome);

/* A new array of strings: the status with its reason, each event, and each withdrawal. */
json_t *outcome_lines_of_result(const json_t *outcome);

/* One line, and below it the first events and withdrawals, and the debug lines. */
void outcome_lines_log(const char *indent, const json_t *outcome);

/* The same, but with only what differs from `before`, which is of outcome_lines_of_result, or NULL if it is not known. */
void outcome_lines_log_change(const char *indent, const json_t *outcome, const json_t *before);

#endif
