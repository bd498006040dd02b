/* When each transfer of a ledger's journal was sent, so that `dsn rewind` can drop the later ones. The file JOURNAL.times has a
 * little-endian u64 for each entry, in ms since 1970. An entry of an earlier release has none, and counts as the oldest. */
#ifndef DEVNET_L1_JOURNAL_TIMES_H
#define DEVNET_L1_JOURNAL_TIMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Dates the last entry of the journal. Both return false with errno. */
bool journal_times_note(const char *journal, size_t entry_bytes);

/* Drops the entries from the first one that is later than `time_ms`. The journal need not exist. */
bool journal_times_cut(const char *journal, size_t entry_bytes, uint64_t time_ms);

#endif
