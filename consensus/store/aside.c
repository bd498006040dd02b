#include "consensus/store/aside.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/directory.h"

#define LOST    "lost"
#define PARTIAL "lost.partial"

/* RocksDB's file that names the others. */
#define CURRENT "CURRENT"

static const char *const parts[] = {"batches", "meta"};
#define PARTS (sizeof parts / sizeof parts[0])

struct path {
    char text[PATH_MAX];
};

/* The empty path if that is too long, with which every call fails. */
static struct path join(const char *directory, const char *name)
{
    struct path path;

    if (snprintf(path.text, PATH_MAX, "%s/%s", directory, name) >= PATH_MAX) path.text[0] = '\0';
    return path;
}

/* What we may not look at counts as there. */
static bool has(const char *directory, const char *name)
{
    struct stat found;

    return lstat(join(directory, name).text, &found) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

static bool is_of_store(const char *name)
{
    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && strcmp(name, LOST) != 0 &&
           strcmp(name, "lost+found") != 0;
}

/* False for a part that is absent, or a mount point whose files are set aside. */
static bool has_remains(const char *directory, const char *name)
{
    const struct path part = join(directory, name);
    bool has_any = false;

    if (!has(part.text, LOST)) return has(directory, name);
    if (has(part.text, ASIDE_NEW_DATABASE "/" CURRENT))
        return false; /* aside_install was cut short */
    DIR *stream = opendir(part.text);
    if (stream == NULL) return true;
    for (const struct dirent *entry; (entry = readdir(stream)) != NULL;)
        has_any |= is_of_store(entry->d_name) && strcmp(entry->d_name, ASIDE_NEW_DATABASE) != 0;
    (void)closedir(stream);
    return has_any;
}

/* Releases up to 0.4.0 moved `meta` first, and stopped at a `batches` that is a mount point. */
static bool is_half_moved(const char *directory)
{
    return has(directory, LOST "/meta") && !has(directory, LOST "/batches") &&
           !has(directory, "meta") && has(directory, "batches") && !has(directory, "batches/" LOST);
}

bool aside_is_interrupted(const char *directory)
{
    return has(directory, PARTIAL);
}

enum status aside_check(char *ret_error, const char *directory)
{
    if (aside_is_interrupted(directory) || is_half_moved(directory)) return OK;
    for (size_t i = 0; i < PARTS; i++) {
        const struct path part = join(directory, parts[i]);
        const char *holder = has(directory, LOST) ? directory : part.text;

        if (has_remains(directory, parts[i]) && has(holder, LOST))
            return store_refuse(
                ret_error, ERR_DUPLICATE,
                "%s/lost: an earlier --rejoin put a store here; remove it, or start "
                "without --rejoin when that one had succeeded",
                holder);
    }
    return OK;
}

/* Durably, and all but `except`. False with errno. */
static bool move_files(const char *from, const char *to, const char *except)
{
    DIR *stream = opendir(from);
    bool is_done = stream != NULL;

    for (const struct dirent *entry; is_done && (entry = readdir(stream)) != NULL;)
        if (is_of_store(entry->d_name) && strcmp(entry->d_name, except) != 0)
            is_done = rename(join(from, entry->d_name).text, join(to, entry->d_name).text) == 0;
    const int error = errno;
    if (stream != NULL) (void)closedir(stream);
    errno = error;
    return is_done && directory_sync_parent(join(to, LOST).text) &&
           directory_sync_parent(join(from, LOST).text);
}

static bool move_part(const char *directory, const char *name)
{
    const struct path part = join(directory, name), inside = join(part.text, LOST);
    const struct path to = join(join(directory, PARTIAL).text, name);

    if (rename(part.text, to.text) == 0) return directory_sync_parent(to.text);
    if (errno == ENOENT) return true;
    /* EXDEV is the answer of an overlay file system for a folder of a lower layer. */
    return (errno == EBUSY || errno == EXDEV) && directory_ensure(inside.text, 0700) &&
           move_files(part.text, inside.text, "");
}

static bool move_part_back(const char *directory, const char *name)
{
    const struct path partial = join(directory, PARTIAL);
    const struct path part = join(directory, name), inside = join(part.text, LOST);

    if (has(partial.text, name)) return rename(join(partial.text, name).text, part.text) == 0;
    return !has(part.text, LOST) ||
           (move_files(inside.text, part.text, "") && rmdir(inside.text) == 0);
}

enum status aside_move(char *ret_error, const char *directory)
{
    const struct path partial = join(directory, PARTIAL), lost = join(directory, LOST);
    const bool resumes = aside_is_interrupted(directory) || is_half_moved(directory);
    bool moves[PARTS], moves_any = resumes;

    for (size_t i = 0; i < PARTS; i++)
        moves_any |= moves[i] = has_remains(directory, parts[i]);
    if (!moves_any) return OK;

    struct path failed = partial;
    bool is_done = (!is_half_moved(directory) || rename(lost.text, partial.text) == 0) &&
                   directory_ensure(partial.text, 0700);
    for (size_t i = 0; is_done && i < PARTS; i++) {
        failed = join(directory, parts[i]);
        is_done = !moves[i] || move_part(directory, parts[i]);
    }
    if (is_done) failed = lost;
    if (is_done && rename(partial.text, lost.text) == 0 && directory_sync_parent(lost.text))
        return OK;

    (void)store_refuse(ret_error, ERR_IO, "%s: %s", failed.text, strerror(errno));
    bool is_back = !resumes && aside_is_interrupted(directory);
    for (size_t i = 0; is_back && i < PARTS; i++)
        is_back = !moves[i] || move_part_back(directory, parts[i]);
    if (is_back && directory_sync_parent(partial.text)) (void)rmdir(partial.text);
    return ERR_IO;
}

bool aside_install(const char *meta)
{
    const struct path made = join(meta, ASIDE_NEW_DATABASE), current = join(meta, CURRENT);

    return move_files(made.text, meta, CURRENT) &&
           rename(join(made.text, CURRENT).text, current.text) == 0 &&
           directory_sync_parent(current.text) && rmdir(made.text) == 0;
}
