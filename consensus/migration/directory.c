/* The steps of a start. The old store is in COPYING until DATA/migration describes it, and in KEPT from then on. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/log.h"
#include "consensus/migration/internal.h"

#define KEPT    "release-" LEGACY_RELEASE
#define COPYING KEPT ".copying"

static const char *path_of(char ret[PATH_MAX], const struct migration *migration, const char *name)
{
    snprintf(ret, PATH_MAX, "%s/%s", migration->directory, name);
    return ret;
}

static bool has(const struct migration *migration, const char *name)
{
    char path[PATH_MAX];

    return access(path_of(path, migration, name), F_OK) == 0;
}

static enum status refuse(const struct migration *migration,
                          struct error_line *error,
                          const char *text)
{
    return error_line_set(error, ERR_CONFIG, "%s: %s; see " MIGRATION_MANUAL, migration->directory,
                          text);
}

static enum status fail(const char *path, struct error_line *error)
{
    return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
}

/* `flush`: fsync, or syncfs. */
static enum status sync_directory(const struct migration *migration,
                                  const char *name,
                                  int (*flush)(int fd),
                                  struct error_line *error)
{
    char path[PATH_MAX];
    const int fd = open(path_of(path, migration, name), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const enum status status = (fd < 0 ? errno == ENOENT : flush(fd) == 0) ? OK : fail(path, error);

    if (fd >= 0) (void)close(fd);
    return status;
}

/* Durably, unless it is gone already. */
static enum status move(const struct migration *migration,
                        const char *from,
                        const char *to,
                        struct error_line *error)
{
    char source[PATH_MAX], target[PATH_MAX];

    if (rename(path_of(source, migration, from), path_of(target, migration, to)) != 0 &&
        errno != ENOENT)
        return fail(source, error);
    const enum status status = sync_directory(migration, COPYING, fsync, error);
    return status == OK ? sync_directory(migration, ".", fsync, error) : status;
}

/* Nothing is moved unless the store opens. */
static enum status begin(const struct migration *migration, struct error_line *error)
{
    struct old_store *store = NULL;
    char path[PATH_MAX];
    enum status status = old_store_open(&store, migration, migration->directory, error);

    old_store_close(store);
    /* A killed node may have left its last writes in the page cache. */
    if (status == OK) status = sync_directory(migration, "meta", syncfs, error);
    if (status != OK) return status;
    return mkdir(path_of(path, migration, COPYING), 0700) == 0 ? OK : fail(path, error);
}

/* A part may be a mount point, which cannot move. The old release must then find its store as it was. */
static enum status move_old_store(const struct migration *migration, struct error_line *error)
{
    static const char *const names[][2] = {
        {"meta", COPYING "/meta"}, {"batches", COPYING "/batches"}, {"lost", COPYING "/lost"}};
    struct error_line unused;
    char path[PATH_MAX];
    enum status status = OK;
    size_t count = 0;

    for (; status == OK && count < sizeof names / sizeof names[0]; count++)
        status = move(migration, names[count][0], names[count][1], error);
    if (status == OK) return OK;
    while (count-- > 0)
        (void)move(migration, names[count][1], names[count][0], &unused);
    (void)rmdir(path_of(path, migration, COPYING));
    return status;
}

static enum status copy(struct migration *migration, struct runs *runs, struct error_line *error)
{
    struct old_store *store = NULL;
    char path[PATH_MAX];
    enum status status = move_old_store(migration, error);

    if (status == OK)
        status = old_store_open(&store, migration, path_of(path, migration, COPYING), error);
    if (status != OK) return status;
    log_info("migration: copying the store of release " LEGACY_RELEASE
             ", which ends at pre-block %" PRIu64 "; the original stays in %s/" KEPT,
             store->report.last.index, migration->directory);
    status = runs_fill(runs, store, error);
    if (status == OK)
        status = past_write_floor(migration->directory, u64_max(store->oldest.index, 1), error);
    migration->own = store->report;
    migration->stage = MIGRATION_WAITING;
    old_store_close(store);
    if (status == OK) status = migration_save(migration, error);
    return status == OK ? move(migration, COPYING, KEPT, error) : status;
}

/* The old release may have run on the kept store since the report. Going on would then fork its chain. */
static enum status open_kept(struct old_store **ret,
                             char path[PATH_MAX],
                             const struct migration *migration,
                             struct error_line *error)
{
    if (!has(migration, KEPT))
        return refuse(migration, error, KEPT " is missing, and the migration still needs it");
    const enum status status =
        old_store_open(ret, migration, path_of(path, migration, KEPT), error);

    if (status != OK || (end_is_same(&(*ret)->report.last, &migration->own.last) &&
                         (*ret)->report.is_settled == migration->own.is_settled))
        return status;
    return refuse(migration, error,
                  KEPT " has changed since this migration began: use it as --data-dir");
}

static enum status check_kept(const struct migration *migration, struct error_line *error)
{
    struct old_store *store = NULL;
    char path[PATH_MAX];
    const enum status status = open_kept(&store, path, migration, error);

    old_store_close(store);
    return status;
}

static enum status finish(struct migration *migration, struct runs *runs, struct error_line *error)
{
    struct old_store *store = NULL;
    char path[PATH_MAX];
    enum status status = open_kept(&store, path, migration, error);

    if (status == OK) status = runs_certify(runs, migration, error);
    if (status == OK) status = carry_old_batches(migration, store, runs, error);
    old_store_close(store);
    migration->stage = MIGRATION_DONE;
    return status == OK ? migration_save(migration, error) : status;
}

static enum status advance(struct migration *migration, struct error_line *error)
{
    const bool was_waiting = migration->stage == MIGRATION_WAITING;
    struct runs runs;
    enum status status = runs_open(&runs, migration, error);

    if (status == OK && migration->stage == MIGRATION_NONE && !has(migration, COPYING))
        status = begin(migration, error);
    if (status == OK && has(migration, COPYING)) status = copy(migration, &runs, error);
    if (status == OK && !migration->is_tail_checked) {
        catalog_drop_runs_above(runs.catalog, migration->own.last.index);
        status = sync_directory(migration, "history", fsync, error);
    }
    if (status == OK && was_waiting) status = check_kept(migration, error);
    if (status == OK && migration->stage == MIGRATION_AGREED)
        status = finish(migration, &runs, error);
    runs_close(&runs);
    return status;
}

/* Opens the old store wherever it is now. Today's store can be checked only after the next step. */
static enum status check_pending(struct migration *migration, bool is_old, struct error_line *error)
{
    struct old_store *store = NULL;
    enum status status = OK;

    if (is_old) status = old_store_open(&store, migration, migration->directory, error);
    old_store_close(store);
    if (migration->stage == MIGRATION_WAITING && !has(migration, COPYING))
        status = check_kept(migration, error);
    return status == OK ? ERR_STOPPING : status;
}

/* Under the directory's lock. */
static enum status open_locked(struct migration *migration,
                               enum store_mode *mode,
                               struct error_line *error)
{
    const bool is_old = old_store_exists(migration->directory);

    if (is_old && (has(migration, STATE_FILE) || has(migration, KEPT)))
        return refuse(migration, error,
                      "holds a store of release " LEGACY_RELEASE " beside an earlier migration");
    enum status status = has(migration, STATE_FILE) ? state_file_read(migration, error) : OK;
    if (status != OK) return status;
    if (migration->stage == MIGRATION_DONE)
        return *mode == STORE_INIT
                   ? refuse(migration, error,
                            "has been migrated, so this key has run: start without --init")
                   : OK;
    /* Scripts add --init when there is no meta/, as after a kill during the copy. */
    if (*mode == STORE_REJOIN || (*mode == STORE_INIT && has(migration, "meta")))
        return refuse(migration, error,
                      "holds a store of release " LEGACY_RELEASE
                      ": start without --init and --rejoin, and the node migrates it");
    if (migration->self == AUTHORITIES_MAX)
        return refuse(migration, error,
                      "migrating a store of release " LEGACY_RELEASE
                      " needs the member's original --key, not a signer");
    if (migration->only_checks) return check_pending(migration, is_old, error);
    status = advance(migration, error);
    /* Until the migration is done, today's store records no signature. */
    *mode =
        migration->stage == MIGRATION_DONE || has(migration, "meta") ? STORE_EXISTING : STORE_INIT;
    return status;
}

static enum status check_remains(const struct migration *migration,
                                 enum store_mode mode,
                                 struct error_line *error)
{
    char path[PATH_MAX];

    if (has(migration, KEPT) && mode != STORE_REJOIN && !has(migration, "lost"))
        return refuse(migration, error,
                      "has lost its file \"" STATE_FILE "\": start with --rejoin");
    if (!old_store_exists(path_of(path, migration, "lost"))) return OK;
    (void)refuse(migration, error,
                 "lost/ holds a store of release " LEGACY_RELEASE
                 ", which may be the only history: do not remove it");
    if (mode != STORE_EXISTING) return ERR_CONFIG;
    log_warn("migration: %s", error->text);
    return OK;
}

enum status migration_open(struct migration *migration,
                           enum store_mode *mode,
                           struct error_line *error)
{
    char path[PATH_MAX];

    if (!has(migration, STATE_FILE) && !has(migration, COPYING) &&
        !old_store_exists(migration->directory))
        return check_remains(migration, *mode, error);
    if (migration->only_checks) return open_locked(migration, mode, error);
    const int lock = open(path_of(path, migration, "lock"), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    if (lock < 0) return fail(path, error);
    const enum status status =
        flock(lock, LOCK_EX | LOCK_NB) == 0
            ? open_locked(migration, mode, error)
            : error_line_set(error, ERR_IO, "%s: in use by another process", migration->directory);
    (void)close(lock);
    if (status == OK && migration->stage == MIGRATION_DONE)
        log_info("migration: done; release " LEGACY_RELEASE " ended at pre-block %" PRIu64,
                 migration->votes.end.index);
    return status;
}
