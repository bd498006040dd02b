#include "observer/archive/internal.h"

void archive_clear_read_error(struct archive *archive)
{
    db_clear_read_error(archive->db);
}

bool archive_read_failed(const struct archive *archive)
{
    return db_read_failed(archive->db);
}

bool archive_is_damaged(const struct archive *archive)
{
    return db_is_damaged(archive->db);
}

struct buffer *archive_get(struct archive *archive, uint64_t index)
{
    const struct key key = rows_number_key(0, index);

    if (index < archive->first || index > archive->last) return NULL;
    const struct bytes value = rows_get(archive, SUBDAGS, &key);
    if (value.data == NULL) return NULL;
    struct buffer *buffer = buffer_new(value.len);
    memcpy(buffer->data, value.data, value.len);
    buffer->begin = 0;
    buffer->len = value.len;
    return buffer;
}

bool archive_block(struct archive *archive, struct archive_block *ret, uint64_t index)
{
    const struct key key = rows_number_key('B', index);
    uint64_t before = 0;

    if (index == 0 || index < archive->first || index > archive->last) return false;
    const struct bytes value = rows_get(archive, BLOCKS, &key);
    struct reader reader = reader_make(value.data, value.len);
    ret->learnt_ms = reader_u64(&reader);
    ret->bytes = reader_u64(&reader);
    preblock_decode(&ret->header, &reader);
    if (!reader_done(&reader)) return false;
    preblock_digest(&ret->digest, &ret->header);
    if (index == archive->first)
        before = archive->bytes_before;
    else
        (void)rows_bytes_up_to(archive, &before, index - 1);
    ret->bytes -= before;
    return true;
}

uint32_t archive_parents(struct archive *archive, uint64_t *ret, uint32_t max, uint64_t index)
{
    const struct key key = rows_number_key('E', index);
    const struct bytes value = rows_get(archive, BLOCKS, &key);
    struct reader reader = reader_make(value.data, value.len);
    uint32_t count = 0;

    while (count < max && reader.left > 0)
        ret[count++] = reader_u64(&reader);
    return count;
}

void archive_headers(struct archive *archive,
                     uint64_t first,
                     bool (*take)(void *context,
                                  const struct preblock *header,
                                  bool may_be_certified),
                     void *context)
{
    const struct key from = rows_number_key('B', first), to = rows_number_key('B', UINT64_MAX);
    struct db_scan blocks = {.from = rows_view(&from), .before = rows_view(&to)}, hints = {0};
    bool has_hints = true;

    if (first == 0 || first < archive->first) return;
    for (uint64_t index = first; db_next(archive->db, &blocks); index++) {
        struct reader reader = reader_make(blocks.value.data, blocks.value.len);
        const struct key hint = rows_number_key('U', index);
        struct preblock header;

        (void)reader_view(&reader, 2 * sizeof(uint64_t));
        preblock_decode(&header, &reader);
        if (!reader_done(&reader) || header.index != index) break;
        has_hints = has_hints && db_seek(archive->db, &hints, rows_view(&hint));
        const bool is_uncertified = has_hints && hints.key.len == hint.len &&
                                    memcmp(hints.key.data, hint.bytes, hint.len) == 0 &&
                                    hints.value.len == 1 && hints.value.data[0] == 1;
        if (!take(context, &header, !is_uncertified)) break;
    }
    db_end(archive->db, &blocks);
    db_end(archive->db, &hints);
}

uint64_t archive_by_digest(struct archive *archive, const struct digest *digest)
{
    const struct key key = rows_digest_key(digest);
    const struct bytes value = rows_get(archive, BLOCKS, &key);
    struct reader reader = reader_make(value.data, value.len);
    const uint64_t index = reader_u64(&reader);

    return index >= archive->first ? index : 0;
}

uint64_t archive_by_time(struct archive *archive, uint64_t timestamp)
{
    uint64_t low = archive->first, high = archive->last + 1; /* times ascend */
    struct archive_block block;

    if (archive->last == 0) return 0;
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        if (!archive_block(archive, &block, middle)) return 0;
        if (block.header.timestamp >= timestamp)
            high = middle;
        else
            low = middle + 1;
    }
    return low <= archive->last ? low : 0;
}

uint32_t archive_find(struct archive *archive,
                      struct archive_place *ret,
                      uint32_t max,
                      const struct digest *hash,
                      struct archive_place from)
{
    const struct key begin = from.index < archive->first
                                 ? rows_place_key(hash, archive->first, 0)
                                 : rows_place_key(hash, from.index, from.position);
    struct db_scan scan = {.family = TRANSACTIONS, .from = rows_view(&begin)};
    uint32_t count = 0;

    while (count < max && db_next(archive->db, &scan)) {
        struct reader reader = reader_make(scan.key.data, scan.key.len);
        const struct bytes prefix = reader_view(&reader, HASH_BYTES);
        if (prefix.data == NULL || memcmp(prefix.data, hash->bytes, HASH_BYTES) != 0) break;
        ret[count].index = reader_u64_be(&reader);
        ret[count++].position = reader_u32_be(&reader);
    }
    db_end(archive->db, &scan);
    return count;
}

/* ---- the rollup ------------------------------------------------------------------------------ */

static const char stage_kinds[ARCHIVE_STAGES] = {'P', 'A', 'F'};

static void put_level(struct archive *archive,
                      enum archive_stage stage,
                      const struct archive_head *head,
                      uint64_t now_ms)
{
    const struct key key = rows_number_key(stage_kinds[stage], head->last[stage]);
    uint8_t memory[4 + 8];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u32(&writer, head->level);
    writer_u64(&writer, now_ms);
    rows_put(archive, BLOCKS, &key, writer_view(&writer));
}

static void undo_levels(struct archive *archive, enum archive_stage stage, uint64_t index)
{
    const struct key from = rows_number_key(stage_kinds[stage], index),
                     to = rows_number_key(stage_kinds[stage], UINT64_MAX);
    struct db_scan scan = {.family = BLOCKS, .from = rows_view(&from), .before = rows_view(&to)};

    while (db_next(archive->db, &scan))
        db_delete(archive->db, BLOCKS, scan.key);
    db_end(archive->db, &scan);
}

/* Less than before: blocks were undone. */
void archive_note_head(struct archive *archive, const struct archive_head *head, uint64_t now_ms)
{
    if (archive_failure(archive) != NULL || head->level == 0) return;
    for (enum archive_stage stage = 0; stage < ARCHIVE_STAGES; stage++) {
        const uint64_t before = archive->head.last[stage], now = head->last[stage];
        if (now < before) undo_levels(archive, stage, now + 1);
        if (now != before) put_level(archive, stage, head, now_ms);
    }
    archive->head = *head;
    if (db_batch_count(archive->db) > 0) (void)rows_commit(archive);
}

uint64_t rows_last_noted(struct archive *archive, enum archive_stage stage)
{
    const struct key from = rows_number_key(stage_kinds[stage], 0),
                     to = rows_number_key(stage_kinds[stage], UINT64_MAX);
    struct db_scan scan = {.family = BLOCKS,
                           .from = rows_view(&from),
                           .before = rows_view(&to),
                           .is_descending = true};
    uint64_t number = 0;

    if (db_next(archive->db, &scan)) {
        struct reader reader = reader_make(scan.key.data + 1, scan.key.len - 1);
        number = reader_u64_be(&reader);
    }
    db_end(archive->db, &scan);
    return number;
}

struct archive_level archive_level(struct archive *archive,
                                   enum archive_stage stage,
                                   uint64_t index)
{
    const struct key from = rows_number_key(stage_kinds[stage], index),
                     to = rows_number_key(stage_kinds[stage], UINT64_MAX);
    struct db_scan scan = {.family = BLOCKS, .from = rows_view(&from), .before = rows_view(&to)};
    struct archive_level found = {0, 0};

    if (db_next(archive->db, &scan)) {
        struct reader reader = reader_make(scan.value.data, scan.value.len);
        found.level = reader_u32(&reader);
        found.seen_ms = reader_u64(&reader);
    }
    db_end(archive->db, &scan);
    return found;
}
