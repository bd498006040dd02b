#include <inttypes.h>
#include <stdio.h>

#include "common/db/internal.h"
#include "common/log.h"

static void keep_first(struct db_reason *kept, const char *reason)
{
    if (kept->text[0] == '\0') (void)snprintf(kept->text, sizeof kept->text, "%s", reason);
}

/* RocksDB's C interface gives only the text of a status. */
enum status db_status_of(const char *directory, const char *reason, struct error_line *error)
{
    enum status status = ERR_IO;

    if (reason == NULL || reason[0] == '\0') return OK;
    if (strstr(reason, "Corruption") == reason) status = ERR_CORRUPT;
    if (strstr(reason, "While lock file") != NULL || strstr(reason, "lock hold by") != NULL)
        status = ERR_CONFLICT;
    return error_line_set(error, status, "%s: %s", directory != NULL ? directory : "memory",
                          reason);
}

const char *db_failure(const struct db *db)
{
    return db->failure.text[0] == '\0' ? NULL : db->failure.text;
}

enum status db_status(const struct db *db, struct error_line *error)
{
    if (db->too_new.text[0] == '\0') return db_status_of(db->directory, db->failure.text, error);
    *error = db->too_new;
    return ERR_VERSION;
}

/* Notes damage. Returns the reason, or a better one if RocksDB has mistaken a newer format for damage. */
static const char *classify(struct db *db, const char *reason)
{
    if (db->directory != NULL && db_check_reason(db->directory, reason, &db->too_new) != OK)
        return db->too_new.text;
    db->is_damaged |= strstr(reason, "Corruption") != NULL;
    return reason;
}

void db_fail(struct db *db, const char *reason)
{
    keep_first(&db->failure, classify(db, reason));
    /* The caller of an open reports its failure. */
    if (db->options.name == NULL || db->handle == NULL || db->is_failure_logged) return;
    db->is_failure_logged = true;
    log_error("%s: %s; trying again when the disk has room", db->options.name, db->failure.text);
}

void db_note(struct db *db, char *reason)
{
    if (reason != NULL) db_fail(db, reason);
    rocksdb_free(reason);
}

void db_clear_read_error(struct db *db)
{
    db->read_failure.text[0] = '\0';
}

bool db_read_failed(const struct db *db)
{
    return db->lacks_files || db->read_failure.text[0] != '\0';
}

enum status db_read_status(const struct db *db, struct error_line *error)
{
    return db->lacks_files || db->too_new.text[0] != '\0'
               ? db_status(db, error)
               : db_status_of(db->directory, db->read_failure.text, error);
}

bool db_is_damaged(const struct db *db)
{
    return db->is_damaged;
}

void db_fail_read(struct db *db, const char *reason)
{
    reason = classify(db, reason);
    keep_first(&db->read_failure, reason);
    if (db->options.name == NULL) {
        db_fail(db, reason);
        return;
    }
    /* Anybody can repeat a request that fails: only errors 1, 2, 4, 8, ... are logged. */
    if (__builtin_popcountll(++db->read_errors) == 1)
        log_error("%s: read error %" PRIu64 ": %s", db->options.name, db->read_errors, reason);
}

void db_note_read(struct db *db, char *reason)
{
    if (reason != NULL) db_fail_read(db, reason);
    rocksdb_free(reason);
}
