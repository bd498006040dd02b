/* The timers of application/timers.h. docs/spec/kernel.md#timers has the rules, and why they hold.
 *
 * The timers are rows of two tables, so they are undone, committed and hashed like the application's own writes. The summary
 * (common/wallet/timers.h) is kept in a variable, and written with each step that changes it. */
#ifndef KERNEL_RUNTIME_TIMERS_H
#define KERNEL_RUNTIME_TIMERS_H

#include "rollup-kernel/application/timers.h"

/* First in each run that uses the functions below, and only for an application that has `timer`. */
void timers_open(void);

/* The same for a copy of the state. */
void timers_open_at(const char *summary_path);

/* Before each step is committed. */
void timers_save(void);

bool timers_is_wakeup(struct bytes transaction);

/* True if a timer must run before the next item that sees this header. */
bool timers_are_due(const struct preblock *preblock);

/* True if a timer has run in this pre-block; and how many did in the last such one. */
bool timers_have_begun(uint64_t index);
uint32_t timers_count(void);

/* Before each item: the time that it sees. */
void timers_begin_item(const struct preblock *preblock);

/* Removes the first timer, which must be due, for good. The result is valid until timers_end, which follows its callback. */
const struct dsn_timer *timers_take(const struct preblock *preblock);
void timers_end(void);

/* In a step of its own, after timers_take has trapped: no further timer runs in this pre-block. */
void timers_give_up(uint64_t index);

#endif
