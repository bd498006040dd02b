#include "observer/archive/internal.h"

bool rows_good(char *error)
{
    if (error == NULL) return true;
    log_error("archive: %s", error);
    rocksdb_free(error);
    return false;
}

void rows_note_read(struct archive *archive, char *error)
{
    if (error == NULL) return;
    archive->read_failed = true;
    if (strstr(error, "Corruption") != NULL) archive->is_damaged = true;
    /* Anybody can repeat a request that fails: only errors 1, 2, 4, 8, ... are logged. */
    if (__builtin_popcountll(++archive->read_errors) == 1)
        log_error("archive: read error %llu: %s", (unsigned long long)archive->read_errors, error);
    rocksdb_free(error);
}

void rows_close_iterator(struct archive *archive, rocksdb_iterator_t *iterator)
{
    char *error = NULL;

    rocksdb_iter_get_error(iterator, &error);
    rocksdb_iter_destroy(iterator);
    rows_note_read(archive, error);
}

struct key rows_number_key(char kind, uint64_t number)
{
    struct key key;
    struct writer writer = writer_make(key.bytes, sizeof key.bytes);

    if (kind != 0) writer_u8(&writer, (uint8_t)kind);
    writer_u64_be(&writer, number);
    key.len = writer.len;
    return key;
}

struct key rows_digest_key(const struct digest *digest)
{
    struct key key = {.bytes = {'D'}, .len = 1 + sizeof digest->bytes};

    memcpy(key.bytes + 1, digest->bytes, sizeof digest->bytes);
    return key;
}

struct key rows_place_key(const struct digest *hash, uint64_t index, uint32_t position)
{
    struct key key;
    struct writer writer = writer_make(key.bytes, sizeof key.bytes);

    writer_copy(&writer, hash->bytes, HASH_BYTES);
    writer_u64_be(&writer, index);
    writer_u32_be(&writer, position);
    key.len = writer.len;
    return key;
}

void rows_put(struct archive *archive,
              enum family family,
              const struct key *key,
              struct bytes value)
{
    rocksdb_writebatch_put_cf(archive->batch, archive->families[family], (const char *)key->bytes,
                              key->len, (const char *)value.data, value.len);
}

void rows_drop(struct archive *archive, enum family family, char kind, uint64_t begin, uint64_t end)
{
    const struct key from = rows_number_key(kind, begin), to = rows_number_key(kind, end);

    rocksdb_writebatch_delete_range_cf(archive->batch, archive->families[family],
                                       (const char *)from.bytes, from.len, (const char *)to.bytes,
                                       to.len);
}

bool rows_commit(struct archive *archive)
{
    char *error = NULL;

    rocksdb_write(archive->db, archive->writes, archive->batch, &error);
    rocksdb_writebatch_clear(archive->batch);
    archive->is_dirty = true;
    return rows_good(error);
}

struct bytes rows_get(struct archive *archive, enum family family, const struct key *key)
{
    char *error = NULL;
    size_t len = 0;
    char *value = rocksdb_get_cf(archive->db, archive->reads, archive->families[family],
                                 (const char *)key->bytes, key->len, &len, &error);

    rows_note_read(archive, error);
    return (struct bytes){(const uint8_t *)value, value == NULL ? 0 : len};
}

void rows_give_back(struct bytes value)
{
    rocksdb_free((void *)(uintptr_t)value.data);
}

bool rows_bytes_up_to(struct archive *archive, uint64_t *ret, uint64_t index)
{
    const struct key key = rows_number_key('B', index);
    const struct bytes value = rows_get(archive, BLOCKS, &key);
    struct reader reader = reader_make(value.data, value.len);

    (void)reader_u64(&reader);
    *ret = reader_u64(&reader);
    rows_give_back(value);
    return !reader.failed;
}
