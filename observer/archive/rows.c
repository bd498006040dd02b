#include "observer/archive/internal.h"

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
    db_put(archive->db, family, rows_view(key), value);
}

void rows_drop(struct archive *archive, enum family family, char kind, uint64_t number)
{
    const struct key key = rows_number_key(kind, number);

    db_delete(archive->db, family, rows_view(&key));
}

bool rows_commit(struct archive *archive)
{
    archive->is_unsynced = archive->is_unflushed = true;
    return db_commit(archive->db);
}

struct bytes rows_get(struct archive *archive, enum family family, const struct key *key)
{
    return db_get(archive->db, family, rows_view(key));
}

bool rows_bytes_up_to(struct archive *archive, uint64_t *ret, uint64_t index)
{
    const struct key key = rows_number_key('B', index);
    const struct bytes value = rows_get(archive, BLOCKS, &key);
    struct reader reader = reader_make(value.data, value.len);

    (void)reader_u64(&reader);
    *ret = reader_u64(&reader);
    return !reader.failed;
}
