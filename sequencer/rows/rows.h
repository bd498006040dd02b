/* Reads the rows of an application's tables for the API, without I/O. docs/spec/tables.md has their format.
 *
 *   fields.h      keys and values as JSON, and keys from text
 *   storage.h     the state that a read sees, which can arrive value by value
 *   kept.h        what one page of a final range leaves to the next
 *   scan.h        one row or a range, with the rows that have not moved from state_put yet
 *   cursor.h      where a range goes on, as text
 *   old_paths.h   rows that have moved, at the paths that they had
 *   difference.h  the rows in which two states differ
 *   changed.h     the rows that an outcome has changed, as JSON */
#ifndef SEQUENCER_ROWS_ROWS_H
#define SEQUENCER_ROWS_ROWS_H

#include "sequencer/rows/changed.h"
#include "sequencer/rows/cursor.h"
#include "sequencer/rows/difference.h"
#include "sequencer/rows/fields.h"
#include "sequencer/rows/kept.h"
#include "sequencer/rows/old_paths.h"
#include "sequencer/rows/scan.h"
#include "sequencer/rows/storage.h"

#endif
