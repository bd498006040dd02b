/* The outcomes that the local kernel has reported. docs/reference/http.md.
 *
 *   place.h    the order of execution, and cursors in it       tags.h     what an outcome is found by
 *   store.h    outcomes and their index in RocksDB             history.h  what runs, rewinds and restarts do to the store
 *   reading.h  lookups, lists and streams                      json.h     the outcome object of the API
 *   header.h   finality and gaps of the store                  row.h      one outcome, and its canonical encoding
 *   changes.h  the rows of tables that it has changed */
#ifndef SEQUENCER_OUTCOMES_OUTCOMES_H
#define SEQUENCER_OUTCOMES_OUTCOMES_H

#include "sequencer/outcomes/cursor_name.h"
#include "sequencer/outcomes/history.h"
#include "sequencer/outcomes/json.h"
#include "sequencer/outcomes/reading.h"

#endif
