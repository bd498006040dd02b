/* The format of RocksDB's files: the one that DSN writes, and how a newer one is recognized. */
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/db/db.h"
#include "common/file.h"

/* The newest that RocksDB 7.8 reads. The default is 6 from RocksDB 9.0 on, and 7 from 10.11 on. */
#define TABLE_FORMAT  5
#define CHECKSUM_XXH3 4 /* rocksdb::ChecksumType::kXXH3 */

/* A table's footer is: checksum type u8 | body | format u32 | magic u64. Up to format 5 it has no checksum, so damage can
 * look like a newer format or checksum type. A format above the limit always counts as damage. */
#define FOOTER_BODY_BYTES   40u
#define FOOTER_BYTES        (1u + FOOTER_BODY_BYTES + 12u)
#define TABLE_MAGIC         UINT64_C(0x88e241b785f4cff7)
#define TABLE_FORMAT_MAX    255u
#define BLOCK_TRAILER_BYTES 5u

/* An OPTIONS file names the version that wrote it within so many bytes. */
#define OPTIONS_HEAD_BYTES 1024u

rocksdb_options_t *db_options_new(void)
{
    rocksdb_options_t *options = rocksdb_options_create();

    /* Builds of RocksDB differ in their compression libraries. */
    rocksdb_options_set_compression(options, rocksdb_no_compression);
    rocksdb_options_set_blob_compression_type(options, rocksdb_no_compression);
    /* A member reads its log itself, and knows only the plain kind. */
    rocksdb_options_set_wal_compression(options, rocksdb_no_compression);
    rocksdb_options_set_recycle_log_file_num(options, 0);
    /* The default changed in RocksDB 8.4, which would move every table to another level. */
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 0);
    return options;
}

void db_options_take_tables(rocksdb_options_t *options, rocksdb_block_based_table_options_t *tables)
{
    rocksdb_block_based_options_set_format_version(tables, TABLE_FORMAT);
    rocksdb_block_based_options_set_checksum(tables, CHECKSUM_XXH3);
    rocksdb_options_set_block_based_table_factory(options, tables);
    rocksdb_block_based_options_destroy(tables);
}

/* ---- newer formats --------------------------------------------------------------------------- */

/* What RocksDB does not know, if that is the reason of its failure. Else NULL. */
static const char *newer_feature(const char *reason)
{
    /* RocksDB calls these corruption too. It decodes a record or a block only after its checksum has matched. */
    static const struct {
        const char *words;
        const char *feature;
    } signs[] = {
        {"VersionEdit: ", "a record of its manifest"},
        {"unknown record type", "a record of its log"},
        {"unknown WriteBatch tag", "a record of its log"},
        {"Unsupported compression method", "the compression of a table"},
        {"not supported in this build", "the compression of a table"},
    };

    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++)
        if (strstr(reason, signs[i].words) != NULL) return signs[i].feature;
    return NULL;
}

/* Major and minor version of the newest RocksDB that has left an OPTIONS file. False if none can be read. */
static bool newest_writer(unsigned ret[2], const char *directory)
{
    static const char key[] = "rocksdb_version=";
    DIR *listing = opendir(directory);

    ret[0] = ret[1] = 0;
    if (listing == NULL) return false;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        char path[PATH_MAX], head[OPTIONS_HEAD_BYTES + 1] = "";
        char *rest;
        size_t len;

        (void)snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        if (strncmp(entry->d_name, "OPTIONS-", strlen("OPTIONS-")) != 0 ||
            !file_read(head, &len, OPTIONS_HEAD_BYTES, path))
            continue;
        const char *at = strstr(head, key);
        if (at == NULL) continue;
        const unsigned major = (unsigned)strtoul(at + strlen(key), &rest, 10);
        const unsigned minor = *rest == '.' ? (unsigned)strtoul(rest + 1, NULL, 10) : 0;
        if (major < ret[0] || (major == ret[0] && minor < ret[1])) continue;
        ret[0] = major;
        ret[1] = minor;
    }
    (void)closedir(listing);
    return ret[0] > 0;
}

static enum status refuse(const char *directory, const char *feature, struct error_line *error)
{
    char writer[64] = "";
    unsigned version[2];

    if (newest_writer(version, directory))
        (void)snprintf(writer, sizeof writer, " (last opened with RocksDB %u.%u)", version[0],
                       version[1]);
    return error_line_set(error, ERR_VERSION,
                          "%s: written by a newer RocksDB, and this build does not know %s; keep "
                          "the directory, and run the build that wrote it%s",
                          directory, feature, writer);
}

enum status db_check_reason(const char *directory, const char *reason, struct error_line *error)
{
    const char *feature = reason == NULL ? NULL : newer_feature(reason);

    return feature == NULL ? OK : refuse(directory, feature, error);
}

static uint64_t read_varint(struct reader *reader)
{
    uint64_t value = 0;
    uint8_t byte = 0x80;

    for (unsigned shift = 0; shift < 64 && byte >= 0x80; shift += 7) {
        byte = reader_u8(reader);
        value |= (uint64_t)(byte & 0x7f) << shift;
    }
    return value;
}

/* Up to format 5 the body begins with the offset and size of the block before the footer. Later ones have a constant there. */
static bool is_old_footer(struct bytes body, uint64_t footer_offset)
{
    struct reader reader = reader_make(body.data, body.len);
    const uint64_t offset = read_varint(&reader);

    return offset + read_varint(&reader) + BLOCK_TRAILER_BYTES == footer_offset;
}

/* 0: it is no table of a format above 5, or its footer is damaged. */
static uint32_t table_format_of(const char *path)
{
    uint8_t end[FOOTER_BYTES];
    struct stat found;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0) return 0;
    const bool is_read =
        fstat(fd, &found) == 0 && found.st_size >= (off_t)sizeof end &&
        pread(fd, end, sizeof end, found.st_size - (off_t)sizeof end) == (ssize_t)sizeof end;
    (void)close(fd);
    if (!is_read) return 0;
    struct reader reader = reader_make(end, sizeof end);
    (void)reader_u8(&reader);
    if (is_old_footer(reader_view(&reader, FOOTER_BODY_BYTES),
                      (uint64_t)found.st_size - sizeof end))
        return 0;
    const uint32_t format = reader_u32(&reader);
    return reader_u64(&reader) == TABLE_MAGIC && format <= TABLE_FORMAT_MAX ? format : 0;
}

static uint32_t newest_table_format(const char *directory)
{
    DIR *listing = opendir(directory);
    uint32_t newest = 0;

    if (listing == NULL) return 0;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        const char *suffix = strrchr(entry->d_name, '.');
        char path[PATH_MAX];

        if (suffix == NULL || strcmp(suffix, ".sst") != 0) continue;
        (void)snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        newest = (uint32_t)u64_max(newest, table_format_of(path));
    }
    (void)closedir(listing);
    return newest;
}

/* The C interface tells neither RocksDB's version nor its formats, but it refuses to create a database with an unknown one. */
static bool knows_table_format(uint32_t format)
{
    rocksdb_options_t *options = db_options_new();
    rocksdb_block_based_table_options_t *tables = rocksdb_block_based_options_create();
    rocksdb_env_t *memory = rocksdb_create_mem_env();
    char *reason = NULL;

    rocksdb_block_based_options_set_format_version(tables, (int)format);
    rocksdb_options_set_block_based_table_factory(options, tables);
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_env(options, memory);
    rocksdb_t *trial = rocksdb_open(options, "/trial", &reason);
    if (trial != NULL) rocksdb_close(trial);
    rocksdb_free(reason);
    rocksdb_block_based_options_destroy(tables);
    rocksdb_options_destroy(options);
    rocksdb_env_destroy(memory);
    return trial != NULL;
}

static enum status check_manifest(const char *directory, struct error_line *error)
{
    rocksdb_options_t *options = db_options_new();
    char *reason = NULL;
    size_t count = 0;
    char **names = rocksdb_list_column_families(options, directory, &count, &reason);
    const enum status status = db_check_reason(directory, reason, error);

    if (names != NULL) rocksdb_list_column_families_destroy(names, count);
    rocksdb_free(reason);
    rocksdb_options_destroy(options);
    return status;
}

/* RocksDB itself opens only a few tables at first, and would find the others after it has written to the directory. */
enum status db_check_format(const char *directory, struct error_line *error)
{
    const uint32_t format = newest_table_format(directory);
    char feature[32];

    if (format <= TABLE_FORMAT || knows_table_format(format))
        return check_manifest(directory, error);
    (void)snprintf(feature, sizeof feature, "table format_version %u", format);
    return refuse(directory, feature, error);
}
