/* Collects the outcome of the current item. The reporting functions of application/calls.h are here.
 *
 * It does the same work on L1, where nobody reads the outcome, so that steps and traps are equal everywhere. */
#ifndef KERNEL_RUNTIME_REPORT_H
#define KERNEL_RUNTIME_REPORT_H

#include "rollup-kernel/kernel/runtime/sandbox.h"

/* Starts with the status `applied`, no entries and no failure. */
void report_begin(enum outcome_kind kind);

/* Its `entries` are a view that the next function here makes stale. */
struct outcome *report_outcome(void);

/* An entry that is the concatenation of two parts. If it does not fit, the outcome is marked as truncated. */
void report_add(enum outcome_tag tag, struct bytes first, struct bytes second);

/* sandbox_run, with the cause `application` if the callback called dsn_fail. */
struct sandbox_result report_run(const struct callback *callback, uint32_t steps_max);

/* Of the last callback; empty unless it called dsn_fail or trapped. */
struct bytes report_reason(void);

/* Removes the entries that callbacks added: all of them, or all except debug lines. */
void report_drop_all(void);
void report_drop_events(void);

/* Sets the status of an item that was not applied. The reason may be empty. */
void report_end(enum outcome_status status, enum outcome_cause cause, struct bytes reason);

#endif
