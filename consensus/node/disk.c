#include "consensus/node/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/log.h"
#include "consensus/node/preblocks/retention.h"

#define MIB (1024u * 1024u)

/* A start writes RocksDB's memtables to files, up to 12 MiB, and compaction writes runs of 4 MiB. */
#define RESERVE_BYTES (24u * MIB)

/* With more free space than this, a node allocates no reserve. */
#define LOW_BYTES          (1024u * MIB)

#define SEGMENT_BYTES_MIN  (2u * MIB)
#define SEGMENTS_PER_LIMIT 8u
#define SEGMENTS_PER_ROOM  32u

/* Turns of disk_make_room without a change after which it ends: with room, and without. Two polls of a rollup node fit
 * the second. */
#define TURN_US            250000
#define IDLE_TURNS         4u
#define IDLE_TURNS_IF_FULL 48u

/* A new store's meta is larger than its batches, which soon overtake it. */
#define BATCHES_LEAD_BYTES (64u * MIB)

/* UINT64_MAX: unknown, as before the directory exists. */
static uint64_t free_bytes(const char *directory)
{
    struct statvfs found;

    if (statvfs(directory, &found) != 0 || found.f_blocks == 0) return UINT64_MAX;
    return (uint64_t)(geteuid() == 0 ? found.f_bfree : found.f_bavail) * found.f_frsize;
}

/* The data directory, and the folders that may be volumes of their own. */
static const char *const volumes[] = {".", "batches", "meta"};
#define VOLUMES (sizeof volumes / sizeof volumes[0])

const char *disk_fullest(char ret[PATH_MAX], const char *directory)
{
    char path[PATH_MAX];

    snprintf(ret, PATH_MAX, "%s", directory);
    for (size_t i = 1; i < VOLUMES; i++) {
        snprintf(path, sizeof path, "%s/%s", directory, volumes[i]);
        if (free_bytes(path) < free_bytes(ret)) memcpy(ret, path, sizeof path);
    }
    return ret;
}

uint64_t disk_free_bytes(const char *directory)
{
    return free_bytes(disk_fullest((char[PATH_MAX]){0}, directory));
}

/* The volume that has most of the history. Its folder may have gone with the first epoch's store. */
static const char *main_volume(char ret[PATH_MAX], const struct runtime *runtime)
{
    snprintf(ret, PATH_MAX, "%s/%s", runtime->options.data_directory, runtime->main_folder);
    return access(ret, F_OK) == 0 ? ret : runtime->options.data_directory;
}

static uint64_t counted_bytes;

static int count_file(const char *path, const struct stat *found, int kind, struct FTW *walk)
{
    (void)path;
    (void)walk;
    if (kind == FTW_F) counted_bytes += (uint64_t)found->st_blocks * S_BLKSIZE;
    return 0;
}

static bool is_of_history(const char *name)
{
    return strcmp(name, "batches") == 0 || strcmp(name, "meta") == 0 ||
           strcmp(name, "history") == 0 || strncmp(name, "epoch-", strlen("epoch-")) == 0;
}

/* Returns the sum. `ret` is in the order of `volumes`. */
static uint64_t count_stored(uint64_t ret[VOLUMES], const char *directory)
{
    DIR *entries = opendir(directory);
    char path[PATH_MAX];
    uint64_t sum = 0;

    for (const struct dirent *entry; entries != NULL && (entry = readdir(entries)) != NULL;) {
        size_t i = VOLUMES - 1;

        if (!is_of_history(entry->d_name)) continue;
        while (i > 0 && strcmp(entry->d_name, volumes[i]) != 0)
            i--;
        /* The folder may be a link. */
        (void)snprintf(path, sizeof path, "%s/%s/.", directory, entry->d_name);
        counted_bytes = 0;
        (void)nftw(path, count_file, 16, FTW_PHYS | FTW_DEPTH);
        ret[i] += counted_bytes;
        sum += counted_bytes;
    }
    if (entries != NULL) (void)closedir(entries);
    return sum;
}

uint64_t disk_stored_bytes(const char *directory)
{
    return count_stored((uint64_t[VOLUMES]){0}, directory);
}

void disk_survey(struct runtime *runtime)
{
    const char *directory = runtime->options.data_directory;
    uint64_t stored[VOLUMES] = {0, BATCHES_LEAD_BYTES, 0};
    const uint64_t sum = count_stored(stored, directory);
    char path[PATH_MAX];
    size_t most = 0;

    for (size_t i = 1; i < VOLUMES; i++)
        if (stored[i] > stored[most]) most = i;
    runtime->main_folder = volumes[most];
    uint64_t bytes = free_bytes(main_volume(path, runtime));
    snprintf(path, sizeof path, "%s", directory);
    if (access(directory, F_OK) != 0) bytes = free_bytes(dirname(path)); /* before --init */
    runtime->room_bytes = bytes == UINT64_MAX ? 0 : u64_max(bytes + sum, 1);
}

uint64_t disk_segment_bytes(const struct node_options *options, uint64_t room_bytes)
{
    uint64_t bytes = BATCH_LOG_SEGMENT_BYTES;

    if (options->retain_bytes > 0)
        bytes = u64_min(bytes, options->retain_bytes / SEGMENTS_PER_LIMIT);
    if (room_bytes > 0) bytes = u64_min(bytes, room_bytes / SEGMENTS_PER_ROOM);
    return u64_max(bytes, SEGMENT_BYTES_MIN);
}

static const char *reserve_path(char ret[PATH_MAX], const char *directory)
{
    snprintf(ret, PATH_MAX, "%s/reserve", directory);
    return ret;
}

bool disk_keep_reserve(const char *directory)
{
    char path[PATH_MAX];
    struct stat found;

    if (free_bytes(directory) >= LOW_BYTES) return true;
    const int fd = open(reserve_path(path, directory), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0) return false;
    off_t size = fstat(fd, &found) == 0 ? found.st_size : 0;
    while (size < RESERVE_BYTES && posix_fallocate(fd, size, MIB) == 0)
        size += MIB;
    (void)close(fd);
    return size >= RESERVE_BYTES;
}

bool disk_release_reserve(const char *directory)
{
    char path[PATH_MAX];

    if (disk_free_bytes(directory) >= RESERVE_BYTES) return false;
    (void)unlink(reserve_path(path, directory));
    return true;
}

static bool are_apart(const char *one, const char *other)
{
    struct stat first, second;

    return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev != second.st_dev;
}

/* If the file system does not answer, the last measurement stands. */
static void measure(struct node_history *history, uint64_t taken_bytes, uint64_t wanted_bytes)
{
    const char *volume = main_volume((char[PATH_MAX]){0}, history->runtime);
    const uint64_t bytes = free_bytes(volume);
    char other[PATH_MAX];

    if (bytes == UINT64_MAX) return;
    space_update(&history->space, retention_used_bytes(history), u64_minus(bytes, taken_bytes),
                 wanted_bytes);
    for (size_t i = 0; i < VOLUMES; i++) {
        snprintf(other, sizeof other, "%s/%s", history->runtime->options.data_directory,
                 volumes[i]);
        if (are_apart(volume, other)) space_note_other(&history->space, free_bytes(other));
    }
}

enum status disk_open(struct node_history *history, char *ret_error)
{
    const struct node_options *options = &history->runtime->options;

    measure(history, 0, 0);
    if (history->space.limit_bytes > 0 || options->retain_bytes > 0) return OK;
    snprintf(ret_error, NODE_ERROR_BYTES,
             "%s: the file system does not tell its free space; set --retain-bytes",
             options->data_directory);
    return ERR_CONFIG;
}

static bool is_other_full(const struct space *space)
{
    return space->level >= SPACE_LOW && !space->is_short;
}

void disk_turn(struct node_history *history, uint64_t wanted_bytes)
{
    const struct space *space = &history->space;
    const char *directory = history->runtime->options.data_directory;
    const bool was_low = space->level >= SPACE_LOW;

    (void)disk_keep_reserve(directory);
    measure(history, 0, wanted_bytes);
    /* A later epoch may have put most of the history on that volume. */
    if (is_other_full(space) && !was_low) disk_survey(history->runtime);
    if (space->level >= SPACE_LOW && !was_low)
        log_warn("retention: only %" PRIu64
                 " MiB are free in %s, so this member refuses submissions",
                 space->free_bytes / MIB, disk_fullest((char[PATH_MAX]){0}, directory));
    if (space->level == SPACE_GONE)
        runtime_stop(history->runtime, ERR_IO,
                     is_other_full(space)
                         ? "a volume of the data directory is nearly full; add space to it"
                         : "the disk is nearly full; the next start prunes what no rollup needs");
}

/* It changes whenever a pre-block or a file is deleted, or a run is written. */
static uint64_t fingerprint(const struct node_history *history)
{
    const struct catalog_bytes bytes = retention_bytes(history);
    uint64_t sum = bytes.log;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        sum += bytes.of[ns];
    return sum;
}

/* The reserve is deleted meanwhile, and has to fit again. */
static void prune_all(struct node_history *history, const struct holds *holds)
{
    const struct runtime *runtime = history->runtime;

    for (uint32_t idle = 0; !runtime->stopping;) {
        const uint64_t before = fingerprint(history);

        measure(history, RESERVE_BYTES, 0);
        retention_turn(history, holds);
        (void)event_base_loopexit(runtime->base, &(struct timeval){.tv_usec = TURN_US});
        (void)event_base_dispatch(runtime->base);
        idle = fingerprint(history) == before ? idle + 1 : 0;
        if (idle >= (history->space.level < SPACE_LOW ? IDLE_TURNS : IDLE_TURNS_IF_FULL)) return;
    }
}

static const char *other_remedy(const struct node_history *history)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/lost", history->runtime->options.data_directory);
    if (access(path, F_OK) == 0) return "move away its folder lost, which has an earlier store";
    if (is_other_full(&history->space))
        return "move the whole data directory to one volume. No lower limit helps, because most of "
               "the history is on another";
    switch (retention_obstacle(history)) {
    case RETENTION_LIMIT:
        return "start with a lower --retain or --retain-bytes";
    case RETENTION_UNNAMED:
        return "name each namespace's rollup node, so that the node can prune; a network without a "
               "rollup says so with --retain-for none";
    case RETENTION_ROLLUP:
        return "let the rollups catch up. No lower limit helps, because they may need the rest";
    case RETENTION_CONSENSUS:
        break;
    }
    return "empty the directory and start with --rejoin. No lower limit helps, because consensus "
           "needs the batches of the last rounds";
}

enum status disk_make_room(struct node_history *history, const struct holds *holds, char *ret_error)
{
    const struct runtime *runtime = history->runtime;
    const char *directory = runtime->options.data_directory;
    char path[PATH_MAX];

    log_warn("retention: the disk of %s is full; pruning before the node starts", directory);
    (void)unlink(reserve_path(path, directory));
    prune_all(history, holds);
    const bool has_reserve = disk_keep_reserve(directory);
    measure(history, 0, 0);
    if (has_reserve && history->space.level < SPACE_GONE && !runtime->stopping) return OK;
    snprintf(ret_error, NODE_ERROR_BYTES,
             "%s: the disk is full, and retention frees too little; add space, or %s",
             disk_fullest(path, directory), other_remedy(history));
    return ERR_IO;
}
