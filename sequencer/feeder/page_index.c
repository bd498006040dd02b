#include "sequencer/feeder/page_index.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/db/db.h"
#include "common/lineage.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define PAGE_KEY      'P'
#define LIST_KEY      'L'
#define LAST_KEY      'B'
#define KEY_BYTES_MAX 17u

/* Small, because a start replays it, and because rows expire only when tables are merged. */
#define MEMTABLE_BYTES ((size_t)2 << 20)

/* After an attempt to open the files again that has failed. */
#define RETRY_US 5000000u

struct page_index {
    struct db *db; /* not synced: what is lost is seen again */
    uint64_t retry_us;
    uint64_t first_list; /* none is before it. A search from there on passes no deleted ones */
};

void page_index_clear_read_error(struct page_index *index)
{
    db_clear_read_error(index->db);
}

bool page_index_read_failed(const struct page_index *index)
{
    return db_read_failed(index->db);
}

static void tune(void *context,
                 rocksdb_options_t *options,
                 rocksdb_block_based_table_options_t *tables,
                 uint32_t family)
{
    (void)context;
    (void)family;
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_max_bytes_for_level_base(options, 4 * MEMTABLE_BYTES);
    rocksdb_block_based_options_set_filter_policy(tables, rocksdb_filterpolicy_create_bloom(10));
}

static enum status open_database(struct page_index **ret,
                                 const char *directory,
                                 struct error_line *error)
{
    struct page_index *index = calloc(1, sizeof *index);

    CHECK(index != NULL);
    index->db = db_new(&(struct db_options){.directory = directory,
                                            .ttl_seconds = PAGE_INDEX_DAYS * 24 * 3600,
                                            .name = "page index",
                                            .tune = tune});
    const enum status status = db_open_even_if_full(index->db, error);
    if (status != OK) {
        page_index_close(index);
        return status == ERR_VERSION ? ERR_CONFIG : ERR_IO;
    }
    *ret = index;
    return OK;
}

enum status page_index_open(struct page_index **ret,
                            const char *directory,
                            const struct lineage *lineage,
                            struct error_line *error)
{
    const struct directory_label label = {directory, "page index", PAGE_INDEX_VERSION, lineage};
    struct page_index *index = NULL;

    enum status status = lineage != NULL ? directory_label_check(&label, error) : OK;
    const bool lacks_label = status == ERR_NOT_FOUND;
    if (lacks_label)
        status = db_exists(directory)
                     ? OK
                     : directory_owner_check(directory, "a page index", false, error);
    if (status == OK) status = open_database(&index, directory, error);
    /* Releases that wrote no label had only namespace 0. */
    if (status == OK && lacks_label && lineage_namespace(lineage) > 0 && page_index_last(index) > 0)
        status = error_line_set(error, ERR_CONFIG,
                                "%s: the page index belongs to namespace 0; expected namespace %u",
                                directory, lineage_namespace(lineage));
    if (status == OK && lacks_label) status = directory_label_write(&label, error);
    if (status == OK)
        *ret = index;
    else
        page_index_close(index);
    return status;
}

void page_index_close(struct page_index *index)
{
    if (index == NULL) return;
    db_free(index->db);
    free(index);
}

/* ---- keys ------------------------------------------------------------------------------------ */

static struct bytes page_key(uint8_t ret[KEY_BYTES_MAX], const struct digest *digest)
{
    ret[0] = PAGE_KEY;
    memcpy(ret + 1, digest->bytes, KEY_BYTES_MAX - 1);
    return (struct bytes){ret, KEY_BYTES_MAX};
}

static struct bytes list_key(uint8_t ret[KEY_BYTES_MAX], uint64_t preblock)
{
    struct writer writer = writer_make(ret, KEY_BYTES_MAX);

    writer_u8(&writer, LIST_KEY);
    writer_u64_be(&writer, preblock);
    return writer_view(&writer);
}

static uint64_t get_number(struct page_index *index, struct bytes key)
{
    const struct bytes value = db_get(index->db, DB_DEFAULT, key);
    struct reader reader = reader_make(value.data, value.len);
    const uint64_t number = reader_u64(&reader);

    return reader.failed ? 0 : number;
}

/* ---- use ------------------------------------------------------------------------------------- */

/* Comes before a write's reads, which then see the files. */
static void retry(struct page_index *index)
{
    if (clock_now_us() >= index->retry_us && db_retry(index->db) && db_failure(index->db) != NULL)
        index->retry_us = clock_now_us() + RETRY_US;
}

static void put_number(struct page_index *index, struct bytes key, uint64_t value)
{
    uint8_t bytes[8];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_u64(&writer, value);
    db_put(index->db, DB_DEFAULT, key, writer_view(&writer));
}

/* Pages that a list has, 0 when there is none. */
static uint32_t count_list(struct page_index *index, struct bytes key)
{
    return (uint32_t)(u64_minus(db_get(index->db, DB_DEFAULT, key).len, 8) / sizeof(struct digest));
}

bool page_index_add(struct page_index *index,
                    uint32_t *ret_before,
                    uint64_t preblock,
                    const struct digest *digests,
                    uint32_t count,
                    uint64_t now_ms)
{
    const size_t len = 8 + count * sizeof *digests;
    uint8_t *list = malloc(len);
    struct writer writer = writer_make(list, len);
    uint8_t key[KEY_BYTES_MAX];

    CHECK(list != NULL);
    retry(index);
    writer_u64(&writer, now_ms);
    for (uint32_t i = 0; i < count; i++) {
        writer_copy(&writer, digests[i].bytes, sizeof digests[i].bytes);
        /* When an old pre-block is read again, a later one may have the page, too: it goes with that one. */
        if (page_index_find(index, &digests[i]) < preblock)
            put_number(index, page_key(key, &digests[i]), preblock);
    }
    index->first_list = u64_min(index->first_list, preblock);
    *ret_before = count_list(index, list_key(key, preblock));
    db_put(index->db, DB_DEFAULT, list_key(key, preblock), writer_view(&writer));
    free(list);
    return db_commit(index->db);
}

uint64_t page_index_find(struct page_index *index, const struct digest *digest)
{
    uint8_t key[KEY_BYTES_MAX];

    return get_number(index, page_key(key, digest));
}

uint64_t page_index_last(struct page_index *index)
{
    return get_number(index, (struct bytes){(const uint8_t[]){LAST_KEY}, 1});
}

void page_index_set_last(struct page_index *index, uint64_t preblock)
{
    retry(index);
    put_number(index, (struct bytes){(const uint8_t[]){LAST_KEY}, 1}, preblock);
    (void)db_commit(index->db);
}

static bool read_list(struct page_list *ret, struct bytes key, struct bytes value)
{
    struct reader keys = reader_make(key.data, key.len);
    struct reader values = reader_make(value.data, value.len);

    if (reader_u8(&keys) != LIST_KEY) return false;
    *ret = (struct page_list){.preblock = reader_u64_be(&keys), .written_ms = reader_u64(&values)};
    if (!reader_done(&keys) || values.failed) return false;
    ret->count = (uint32_t)(values.left / sizeof *ret->digests);
    ret->digests = malloc(values.left + 1);
    CHECK(ret->digests != NULL);
    for (uint32_t i = 0; i < ret->count; i++)
        reader_copy(&values, ret->digests[i].bytes, sizeof ret->digests[i].bytes);
    return true;
}

bool page_list_is_whole(const struct page_list *list, struct preimages *pages)
{
    uint8_t page[TEZOS_PAGE_BYTES_MAX];

    for (uint32_t i = 0; i < list->count; i++)
        if (preimages_get(pages, page, &list->digests[i]) == 0) return false;
    return true;
}

bool page_index_next(struct page_index *index, struct page_list *ret_list, uint64_t preblock)
{
    uint8_t key[KEY_BYTES_MAX];
    struct db_scan scan = {.from = list_key(key, u64_max(preblock + 1, index->first_list))};
    const bool found = db_next(index->db, &scan) && read_list(ret_list, scan.key, scan.value);

    db_end(index->db, &scan);
    if (found && preblock < u64_max(index->first_list, 1)) index->first_list = ret_list->preblock;
    return found;
}

bool page_index_drop(struct page_index *index, uint64_t preblock)
{
    uint8_t key[KEY_BYTES_MAX];

    retry(index);
    db_delete(index->db, DB_DEFAULT, list_key(key, preblock));
    return db_commit(index->db);
}
