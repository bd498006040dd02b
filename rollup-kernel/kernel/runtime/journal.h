/* Makes the writes of one item undoable, without a host call in the usual case.
 *
 * Small values of the application's state stay in a cache until the step is committed. Any other write first *spills*: the
 * journal copies /stage to /undo, writes the cache out, and is bypassed for the rest of the item. Undoing then moves /undo back.
 *
 * Tables have a cache of their own (tables/cache.h), which these functions drive too. */
#ifndef KERNEL_RUNTIME_JOURNAL_H
#define KERNEL_RUNTIME_JOURNAL_H

#include "rollup-kernel/kernel/runtime/boundary.h"
#include "rollup-kernel/kernel/storage.h"

/* First in a run that applies. */
void journal_open(void);

/* Before an item's first callback. What is in /stage now is never undone. */
void journal_begin(void);

/* Undoes all callbacks since journal_begin. More may follow. */
void journal_undo(void);
void journal_commit(void);

/* Last in each item, also in one that was undone or never began. */
void journal_end(void);

/* Before each step is committed: writes what committed items have left in the cache. */
void journal_save(void);

/* Last in a run that applies. */
void journal_close(void);

/* ---- for metered code ------------------------------------------------------------------------ */

/* storage_read_at and the replacement of a value. After JOURNAL_MISS or false, the caller must use storage itself. */
#define JOURNAL_MISS UINT32_MAX
SANDBOX_BOUNDARY(read)
uint32_t dsn_journal_read(const struct path *path,
                          uint32_t offset,
                          void *ret_data,
                          uint32_t capacity);
SANDBOX_BOUNDARY(write)
bool dsn_journal_write(const struct path *path, const void *data, uint32_t len);

/* scripts/kernel_meter.py knows these numbers. */
enum journal_access { JOURNAL_NO_STORAGE, JOURNAL_READS, JOURNAL_WRITES };

/* The script puts this before every host call of metered code. */
SANDBOX_BOUNDARY(host_call) void dsn_journal_host_call(enum journal_access access);

/* scripts/kernel_meter.py knows these numbers too. */
enum journal_write {
    JOURNAL_WRITE,  /* `number` is the offset */
    JOURNAL_CREATE, /* `number` is the size */
    JOURNAL_DELETE,
    JOURNAL_DELETE_VALUE,
    JOURNAL_COPY, /* `data` is the target, */
    JOURNAL_MOVE, /* here too */
};

/* The script puts this after every host call of metered code that has changed storage. It adds the call to the digest of results
 * (results.h), as journal_commit does with the cache. */
SANDBOX_BOUNDARY(wrote)
void dsn_journal_wrote(enum journal_write kind,
                       const uint8_t *path,
                       uint32_t path_len,
                       uint32_t number,
                       const uint8_t *data,
                       uint32_t len);

#endif
