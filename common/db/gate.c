/* The commits that wait at a gate, or for a disk that fails. `held` has the same rows, for reads. */
#include <stdlib.h>

#include "common/db/internal.h"

struct db_waiting {
    struct db_waiting *next;
    uint64_t needed;
    rocksdb_writebatch_t *batch;
};

static bool is_due(const struct db *db, const struct db_waiting *waiting)
{
    return waiting != NULL && waiting->needed <= db->options.gate->reached;
}

static void remove_waiting(struct db_waiting **link)
{
    struct db_waiting *waiting = *link;

    *link = waiting->next;
    rocksdb_writebatch_destroy(waiting->batch);
    free(waiting);
}

static void hold_again(struct db *db)
{
    if (db->held != NULL) rocksdb_writebatch_wi_destroy(db->held);
    db->held = NULL;
    db->waiting_end = &db->waiting;
    for (; *db->waiting_end != NULL; db->waiting_end = &(*db->waiting_end)->next)
        db_hold(db, (*db->waiting_end)->batch);
}

void db_enqueue(struct db *db)
{
    struct db_waiting *waiting = malloc(sizeof *waiting);

    CHECK(waiting != NULL);
    *waiting = (struct db_waiting){.needed = db->options.gate->needed, .batch = db->batch};
    *db->waiting_end = waiting;
    db->waiting_end = &waiting->next;
    db_hold(db, waiting->batch);
    db->batch = rocksdb_writebatch_create();
}

void db_release(struct db *db)
{
    bool has_written = false;

    while (is_due(db, db->waiting) && db_write(db, db->waiting->batch)) {
        remove_waiting(&db->waiting);
        has_written = true;
    }
    if (has_written) hold_again(db);
}

void db_discard(struct db *db)
{
    struct db_waiting **link = &db->waiting;

    while (is_due(db, *link))
        link = &(*link)->next;
    while (*link != NULL)
        remove_waiting(link);
    rocksdb_writebatch_clear(db->batch);
    hold_again(db);
}

void db_free_waiting(struct db *db)
{
    while (db->waiting != NULL)
        remove_waiting(&db->waiting);
}
