/* Merges small files of sub-DAGs. Every stop and every flush of a quiet archive leaves one, RocksDB never merges them, and each
 * makes all flushes and starts slower.
 *
 * So their sub-DAGs are put again, a few at a time. The next flush writes them to one file, and its compaction deletes the old ones.
 * RocksDB does not tell which keys a file has, so they are read from the file. That is only a hint: the values come from the
 * database, and a crash or a damaged file loses nothing. */
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "observer/archive/internal.h"

#define SMALL_BYTES (MEMTABLE_BYTES / 4u)
#define FILES_MIN   16u

/* In one call. Opening a file counts as a record. */
#define RECORDS_MAX 1024u
#define BYTES_MAX   (4u << 20)

/* A blob file is: header | record* | footer 32. A record is: key length u64 | value length u64 | 16 more | key | value. */
#define FILE_HEADER_BYTES   30u
#define RECORD_HEADER_BYTES 32u
#define INDEX_BYTES         8u

struct small_files {
    size_t count;
    size_t next;
    uint64_t offset; /* of its next record */
    uint64_t numbers[];
};

static int compare(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

void small_files_list(struct archive *archive)
{
    DIR *directory = opendir(archive->options.directory);
    struct small_files *files = NULL;
    size_t count = 0, capacity = 0;

    if (directory == NULL) return;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        char *ending;
        const uint64_t number = strtoull(entry->d_name, &ending, 10);
        struct stat found;

        if (strcmp(ending, ".blob") != 0 ||
            fstatat(dirfd(directory), entry->d_name, &found, 0) != 0 ||
            found.st_size >= SMALL_BYTES)
            continue;
        if (count == capacity) {
            capacity = 2 * capacity + FILES_MIN;
            files = realloc(files, sizeof *files + capacity * sizeof number);
            CHECK(files != NULL);
        }
        files->numbers[count++] = number;
    }
    (void)closedir(directory);
    if (count < FILES_MIN) {
        free(files);
        return;
    }
    qsort(files->numbers, count, sizeof files->numbers[0], compare);
    *files = (struct small_files){.count = count, .offset = FILE_HEADER_BYTES};
    archive->small_files = files;
    log_info("archive: merging %zu small files", count);
}

/* False at the end of the file. */
static bool read_index(uint64_t *ret_index, uint64_t *offset, int fd)
{
    uint8_t head[RECORD_HEADER_BYTES + INDEX_BYTES];
    struct reader reader = reader_make(head, sizeof head);

    if (pread(fd, head, sizeof head, (off_t)*offset) != (ssize_t)sizeof head) return false;
    const uint64_t key_len = reader_u64(&reader), value_len = reader_u64(&reader);

    (void)reader_view(&reader, RECORD_HEADER_BYTES - 2 * sizeof(uint64_t));
    *ret_index = reader_u64_be(&reader);
    *offset += sizeof head + value_len;
    return key_len == INDEX_BYTES && value_len < SMALL_BYTES;
}

static void copy(struct archive *archive, uint64_t index)
{
    const struct key key = rows_number_key(0, index);
    struct span *copied = &archive->copied;

    if (index == 0 || index > archive->last) return;
    *copied = (struct span){copied->last == 0 ? index : u64_min(copied->first, index),
                            u64_max(copied->last, index)};
    if (index < archive->first) return;
    const struct bytes subdag = rows_get(archive, SUBDAGS, &key);
    if (subdag.data != NULL) rows_put(archive, SUBDAGS, &key, subdag);
}

static bool may_go_on(const struct archive *archive, uint32_t *records)
{
    return (*records)++ < RECORDS_MAX && db_batch_bytes(archive->db) < BYTES_MAX;
}

void small_files_copy(struct archive *archive)
{
    struct small_files *files = archive->small_files;

    for (uint32_t records = 0; files->next < files->count && may_go_on(archive, &records);) {
        char path[PATH_MAX];
        uint64_t index;
        bool has_more = true;

        (void)snprintf(path, sizeof path, "%s/%06" PRIu64 ".blob", archive->options.directory,
                       files->numbers[files->next]);
        const int fd = open(path, O_RDONLY | O_CLOEXEC);
        while (may_go_on(archive, &records) &&
               (has_more = fd >= 0 && read_index(&index, &files->offset, fd)))
            copy(archive, index);
        if (fd >= 0) (void)close(fd);
        if (has_more) break;
        files->next++;
        files->offset = FILE_HEADER_BYTES;
    }
    if (db_batch_count(archive->db) > 0) (void)rows_commit(archive);
    if (files->next < files->count) return;
    free(files);
    archive->small_files = NULL;
}
