#include "sequencer/feeder/page_index.h"

#include <rocksdb/c.h>
#include <stdlib.h>

#include "common/directory.h"
#include "common/lineage.h"
#include "common/log.h"

#define PAGE_KEY      'P'
#define LIST_KEY      'L'
#define LAST_KEY      'B'
#define KEY_BYTES_MAX 17u

struct page_index {
    rocksdb_options_t *options;
    rocksdb_readoptions_t *reads;
    rocksdb_writeoptions_t *writes; /* not synced: what is lost is seen again */
    rocksdb_t *db;
    bool read_failed; /* since page_index_clear_read_error */
    uint64_t read_errors;
};

static bool is_good(char *error)
{
    if (error == NULL) return true;
    log_error("page index: %s", error);
    rocksdb_free(error);
    return false;
}

static void note_read(struct page_index *index, char *error)
{
    if (error == NULL) return;
    index->read_failed = true;
    /* Reads are repeated with every tick: only errors 1, 2, 4, 8, ... are logged. */
    if (__builtin_popcountll(++index->read_errors) == 1)
        log_error("page index: read error %llu: %s", (unsigned long long)index->read_errors, error);
    rocksdb_free(error);
}

void page_index_clear_read_error(struct page_index *index)
{
    index->read_failed = false;
}

bool page_index_read_failed(const struct page_index *index)
{
    return index->read_failed;
}

static enum status open_database(struct page_index **ret,
                                 const char *directory,
                                 struct error_line *error)
{
    struct page_index *index = calloc(1, sizeof *index);
    char *reason = NULL;

    CHECK(index != NULL);
    index->options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(index->options, 1);
    rocksdb_options_set_keep_log_file_num(index->options, 2);
    rocksdb_options_set_compression(index->options, rocksdb_no_compression);
    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_filter_policy(table, rocksdb_filterpolicy_create_bloom(10));
    rocksdb_options_set_block_based_table_factory(index->options, table);
    rocksdb_block_based_options_destroy(table);
    index->reads = rocksdb_readoptions_create();
    index->writes = rocksdb_writeoptions_create();
    (void)directory_make(directory, 0755); /* RocksDB reports a failure */
    index->db =
        rocksdb_open_with_ttl(index->options, directory, PAGE_INDEX_DAYS * 24 * 3600, &reason);
    if (reason != NULL) {
        (void)error_line_set(error, ERR_IO, "%s: %s", directory, reason);
        rocksdb_free(reason);
        page_index_close(index);
        return ERR_IO;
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
    if (status == OK || lacks_label) status = open_database(&index, directory, error);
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
    if (index->db != NULL) rocksdb_close(index->db);
    rocksdb_readoptions_destroy(index->reads);
    rocksdb_writeoptions_destroy(index->writes);
    rocksdb_options_destroy(index->options);
    free(index);
}

/* ---- keys ------------------------------------------------------------------------------------ */

static size_t page_key(char ret[KEY_BYTES_MAX], const struct digest *digest)
{
    ret[0] = PAGE_KEY;
    memcpy(ret + 1, digest->bytes, KEY_BYTES_MAX - 1);
    return KEY_BYTES_MAX;
}

static size_t list_key(char ret[KEY_BYTES_MAX], uint64_t preblock)
{
    struct writer writer = writer_make((uint8_t *)ret, KEY_BYTES_MAX);

    writer_u8(&writer, LIST_KEY);
    writer_u64_be(&writer, preblock);
    return writer_view(&writer).len;
}

static uint64_t get_number(struct page_index *index, const char *key, size_t key_len)
{
    char *reason = NULL;
    size_t len = 0;
    char *value = rocksdb_get(index->db, index->reads, key, key_len, &len, &reason);
    struct reader reader = reader_make((const uint8_t *)value, value == NULL ? 0 : len);
    const uint64_t number = reader_u64(&reader);

    note_read(index, reason);
    rocksdb_free(value);
    return reader.failed ? 0 : number;
}

/* ---- use ------------------------------------------------------------------------------------- */

static void put_number(rocksdb_writebatch_t *batch, const char *key, size_t key_len, uint64_t value)
{
    uint8_t bytes[8];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_u64(&writer, value);
    rocksdb_writebatch_put(batch, key, key_len, (const char *)bytes, sizeof bytes);
}

/* Pages that a list has, 0 when there is none. */
static uint32_t count_list(struct page_index *index, const char *key, size_t key_len)
{
    char *reason = NULL;
    size_t len = 0;
    char *value = rocksdb_get(index->db, index->reads, key, key_len, &len, &reason);

    note_read(index, reason);
    if (value == NULL || len < 8) len = 8;
    rocksdb_free(value);
    return (uint32_t)((len - 8) / sizeof(struct digest));
}

bool page_index_add(struct page_index *index,
                    uint32_t *ret_before,
                    uint64_t preblock,
                    const struct digest *digests,
                    uint32_t count,
                    uint64_t now_ms)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    const size_t len = 8 + count * sizeof *digests;
    uint8_t *list = malloc(len);
    struct writer writer = writer_make(list, len);
    char key[KEY_BYTES_MAX], *reason = NULL;

    CHECK(list != NULL);
    writer_u64(&writer, now_ms);
    for (uint32_t i = 0; i < count; i++) {
        writer_copy(&writer, digests[i].bytes, sizeof digests[i].bytes);
        /* When an old pre-block is read again, a later one may have the page, too: it goes with that one. */
        if (page_index_find(index, &digests[i]) < preblock)
            put_number(batch, key, page_key(key, &digests[i]), preblock);
    }
    *ret_before = count_list(index, key, list_key(key, preblock));
    rocksdb_writebatch_put(batch, key, list_key(key, preblock), (const char *)list, len);
    rocksdb_write(index->db, index->writes, batch, &reason);
    rocksdb_writebatch_destroy(batch);
    free(list);
    return is_good(reason);
}

uint64_t page_index_find(struct page_index *index, const struct digest *digest)
{
    char key[KEY_BYTES_MAX];

    return get_number(index, key, page_key(key, digest));
}

uint64_t page_index_last(struct page_index *index)
{
    return get_number(index, (const char[]){LAST_KEY}, 1);
}

void page_index_set_last(struct page_index *index, uint64_t preblock)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    char *reason = NULL;

    put_number(batch, (const char[]){LAST_KEY}, 1, preblock);
    rocksdb_write(index->db, index->writes, batch, &reason);
    rocksdb_writebatch_destroy(batch);
    (void)is_good(reason);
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

bool page_index_next(struct page_index *index, struct page_list *ret_list, uint64_t preblock)
{
    rocksdb_iterator_t *iterator = rocksdb_create_iterator(index->db, index->reads);
    char key[KEY_BYTES_MAX], *reason = NULL;
    bool found = false;

    rocksdb_iter_seek(iterator, key, list_key(key, preblock + 1));
    if (rocksdb_iter_valid(iterator)) {
        struct bytes parts[2];
        parts[0].data = (const uint8_t *)rocksdb_iter_key(iterator, &parts[0].len);
        parts[1].data = (const uint8_t *)rocksdb_iter_value(iterator, &parts[1].len);
        found = read_list(ret_list, parts[0], parts[1]);
    }
    rocksdb_iter_get_error(iterator, &reason);
    note_read(index, reason);
    rocksdb_iter_destroy(iterator);
    return found;
}

void page_index_drop(struct page_index *index, uint64_t preblock)
{
    char key[KEY_BYTES_MAX], *reason = NULL;

    rocksdb_delete(index->db, index->writes, key, list_key(key, preblock), &reason);
    (void)is_good(reason);
}
