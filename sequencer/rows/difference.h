/* The rows in which the tables of two states differ. It costs what differs in their storage, and not what they share. */
#ifndef SEQUENCER_ROWS_DIFFERENCE_H
#define SEQUENCER_ROWS_DIFFERENCE_H

#include "rollup-kernel/host/host.h"
#include "sequencer/outcomes/outcomes.h"

struct rows_difference;

struct rows_difference *rows_difference_new(void); /* never NULL */
void rows_difference_free(struct rows_difference *difference);

/* Keeps the tables of a kernel's storage, as the earlier state. */
void rows_difference_begin(struct rows_difference *difference, const struct durable *state);

/* Returns the changes that lead from the earlier state to this one (sequencer/outcomes/changes.h), and makes it the earlier one. They
 * last until the next call. A table has the rows that a scan gives, so one that /tables does not list has none. */
struct bytes rows_difference_take(struct rows_difference *difference, const struct durable *state);

#endif
