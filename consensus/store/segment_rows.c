/* Keeps the rounds of the log's finished segments in TABLE_META, so that a restart does not make a segment young again.
 *
 *     "segment" | number u32, big-endian  ->  written round u64 | used round u64
 *
 * A changed row goes with the next commit. So it is durable with any vote that rests on a lookup in that segment. */
#include "consensus/store/internal.h"

#define PREFIX    META_KEY("segment")
#define KEY_BYTES (sizeof "segment" - 1 + 4)

static struct bytes row_key(uint8_t memory[KEY_BYTES], uint32_t number)
{
    memcpy(memory, PREFIX.data, PREFIX.len);
    for (size_t i = 0; i < 4; i++)
        memory[KEY_BYTES - 1 - i] = (uint8_t)(number >> (8 * i));
    return (struct bytes){memory, KEY_BYTES};
}

/* A segment whose row cannot be read counts as new, which only keeps it longer. The row of a lost file is deleted, because the
 * log may use its number again. */
void storage_load_segment_rows(struct storage *storage)
{
    struct store_cursor *cursor = store_cursor_open(storage->store, TABLE_META, PREFIX);
    struct bytes key, value;

    while (store_cursor_next(cursor, &key, &value) && key.len == KEY_BYTES &&
           memcmp(key.data, PREFIX.data, PREFIX.len) == 0) {
        struct reader reader = reader_make(value.data, value.len);
        struct segment_rounds rounds = {0};

        for (size_t i = PREFIX.len; i < KEY_BYTES; i++)
            rounds.number = rounds.number << 8 | key.data[i];
        rounds.written = reader_u64(&reader);
        rounds.used = reader_u64(&reader);
        if (storage->first_segment_row == 0) storage->first_segment_row = rounds.number;
        if (reader_done(&reader) && !batch_log_set_rounds(storage->log, &rounds))
            store_batch_delete(storage->retain_batch, TABLE_META, key);
    }
    (void)store_cursor_close(cursor);
}

static void put_row(void *context, const struct segment_rounds *rounds)
{
    struct storage *storage = context;
    uint8_t key[KEY_BYTES], row[8 + 8];
    struct writer writer = writer_make(row, sizeof row);

    writer_u64(&writer, rounds->written);
    writer_u64(&writer, rounds->used);
    store_batch_put(storage->retain_batch, TABLE_META, row_key(key, rounds->number),
                    writer_view(&writer));
    if (storage->first_segment_row == 0 || rounds->number < storage->first_segment_row)
        storage->first_segment_row = rounds->number;
}

void storage_save_segment_rows(struct storage *storage)
{
    const uint32_t first = batch_log_take_rounds(storage->log, put_row, storage);
    uint8_t key[KEY_BYTES];

    while (storage->first_segment_row > 0 && storage->first_segment_row < first)
        store_batch_delete(storage->retain_batch, TABLE_META,
                           row_key(key, storage->first_segment_row++));
}
