/* Reads and iterators. Each read and each seek counts as one read of the disk. */
#include <stdlib.h>

#include "tests/system/disk/calls.h"
#include "tests/system/disk/rocksdb/internal.h"
#include "tests/system/machine/process.h"

struct rocksdb_pinnableslice_t {
    char *data;
    size_t len;
};

struct rocksdb_iterator_t {
    const rocksdb_t *db;
    rocksdb_readoptions_t options;
    struct rows *rows;
    const struct row *row; /* NULL: not valid */
    char *error;
};

static uint32_t id_of(const rocksdb_column_family_handle_t *family)
{
    return family != NULL ? family->id : 0;
}

static char *read_disk(const rocksdb_t *db)
{
    if (db->options.is_in_memory || !disk_read_fails(process_self()->host->disk)) return NULL;
    return storage_error("IO error: While pread: %s: %s", db->path, strerror(EIO));
}

static struct bytes value_of(const rocksdb_t *db, const struct row *row)
{
    return (struct bytes){row->value.data,
                          row->value.len - (db->has_time_suffix ? TIME_SUFFIX_BYTES : 0)};
}

/* ---- single rows ----------------------------------------------------------------------------- */

static char *copy_of(size_t *ret_len, struct bytes value)
{
    char *copy = sim_allocate(value.len);

    if (value.len > 0) memcpy(copy, value.data, value.len);
    *ret_len = value.len;
    return copy;
}

char *rocksdb_get_cf(rocksdb_t *db,
                     const rocksdb_readoptions_t *options,
                     rocksdb_column_family_handle_t *family,
                     const char *key,
                     size_t keylen,
                     size_t *vallen,
                     char **errptr)
{
    char *error = read_disk(db);
    const struct row *row = rows_get(db->rows[id_of(family)], bytes_of_chars(key, keylen));

    CHECK(!options->reads_only_memtable);
    *vallen = 0;
    if (error != NULL) *errptr = error;
    return error == NULL && row != NULL ? copy_of(vallen, value_of(db, row)) : NULL;
}

rocksdb_pinnableslice_t *rocksdb_get_pinned_cf(rocksdb_t *db,
                                               const rocksdb_readoptions_t *options,
                                               rocksdb_column_family_handle_t *family,
                                               const char *key,
                                               size_t keylen,
                                               char **errptr)
{
    size_t len;
    char *data = rocksdb_get_cf(db, options, family, key, keylen, &len, errptr);

    if (data == NULL) return NULL;
    rocksdb_pinnableslice_t *value = sim_allocate(sizeof *value);
    *value = (rocksdb_pinnableslice_t){data, len};
    return value;
}

rocksdb_pinnableslice_t *rocksdb_get_pinned(rocksdb_t *db,
                                            const rocksdb_readoptions_t *options,
                                            const char *key,
                                            size_t keylen,
                                            char **errptr)
{
    return rocksdb_get_pinned_cf(db, options, NULL, key, keylen, errptr);
}

const char *rocksdb_pinnableslice_value(const rocksdb_pinnableslice_t *t, size_t *vlen)
{
    *vlen = t->len;
    return t->data;
}

void rocksdb_pinnableslice_destroy(rocksdb_pinnableslice_t *value)
{
    free(value->data);
    free(value);
}

char *rocksdb_writebatch_wi_get_from_batch_and_db_cf(rocksdb_writebatch_wi_t *wbwi,
                                                     rocksdb_t *db,
                                                     const rocksdb_readoptions_t *options,
                                                     rocksdb_column_family_handle_t *family,
                                                     const char *key,
                                                     size_t keylen,
                                                     size_t *vallen,
                                                     char **errptr)
{
    struct bytes rest = batch_operations(wbwi->batch);
    struct operation last = {0};

    for (struct operation next; batch_decode(&next, &rest);) {
        if (next.family == id_of(family) &&
            rows_compare(next.key, bytes_of_chars(key, keylen)) == 0)
            last = next;
    }
    if (last.key.data == NULL)
        return rocksdb_get_cf(db, options, family, key, keylen, vallen, errptr);
    *vallen = 0;
    return last.kind == OPERATION_PUT ? copy_of(vallen, last.value) : NULL;
}

char *rocksdb_writebatch_wi_get_from_batch_and_db(rocksdb_writebatch_wi_t *wbwi,
                                                  rocksdb_t *db,
                                                  const rocksdb_readoptions_t *options,
                                                  const char *key,
                                                  size_t keylen,
                                                  size_t *vallen,
                                                  char **errptr)
{
    return rocksdb_writebatch_wi_get_from_batch_and_db_cf(wbwi, db, options, NULL, key, keylen,
                                                          vallen, errptr);
}

/* ---- iterators ------------------------------------------------------------------------------- */

rocksdb_iterator_t *rocksdb_create_iterator_cf(rocksdb_t *db,
                                               const rocksdb_readoptions_t *options,
                                               rocksdb_column_family_handle_t *family)
{
    rocksdb_iterator_t *iterator = sim_allocate(sizeof *iterator);

    iterator->db = db;
    iterator->options = *options;
    if (options->reads_only_memtable)
        batch_apply_to_family(&iterator->rows, id_of(family), pile_bytes(&db->memtable));
    else
        iterator->rows = rows_copy(db->rows[id_of(family)]);
    return iterator;
}

rocksdb_iterator_t *rocksdb_create_iterator(rocksdb_t *db, const rocksdb_readoptions_t *options)
{
    return rocksdb_create_iterator_cf(db, options, NULL);
}

/* As in RocksDB, the bounds apply to the database's rows, but not to those of the batch. */
rocksdb_iterator_t *rocksdb_writebatch_wi_create_iterator_with_base_cf(
    rocksdb_writebatch_wi_t *wbwi,
    rocksdb_iterator_t *base,
    rocksdb_column_family_handle_t *cf)
{
    const struct bytes before = base->options.before;
    const struct row *last = rows_last(base->rows);

    CHECK(!base->db->has_time_suffix);
    if (before.data != NULL && last != NULL && rows_compare(last->key, before) >= 0) {
        rows_delete_range(&base->rows, before, last->key);
        rows_delete(&base->rows, last->key);
    }
    rows_delete_range(&base->rows, (struct bytes){0}, base->options.from);
    base->options = (rocksdb_readoptions_t){0};
    batch_apply_to_family(&base->rows, id_of(cf), batch_operations(wbwi->batch));
    return base;
}

rocksdb_iterator_t *rocksdb_writebatch_wi_create_iterator_with_base(rocksdb_writebatch_wi_t *wbwi,
                                                                    rocksdb_iterator_t *base)
{
    return rocksdb_writebatch_wi_create_iterator_with_base_cf(wbwi, base, NULL);
}

void rocksdb_iter_destroy(rocksdb_iterator_t *iterator)
{
    rows_free(iterator->rows);
    free(iterator->error);
    free(iterator);
}

static bool is_too_high(const rocksdb_iterator_t *iterator, struct bytes key)
{
    return iterator->options.before.data != NULL &&
           rows_compare(key, iterator->options.before) >= 0;
}

static bool is_too_low(const rocksdb_iterator_t *iterator, struct bytes key)
{
    return rows_compare(key, iterator->options.from) < 0;
}

static void step(rocksdb_iterator_t *iterator, enum row_search search, struct bytes key)
{
    const struct row *row = rows_search(iterator->rows, search, key);

    if (row != NULL && (is_too_low(iterator, row->key) || is_too_high(iterator, row->key)))
        row = NULL;
    iterator->row = iterator->error == NULL ? row : NULL;
}

static void seek(rocksdb_iterator_t *iterator, enum row_search search, struct bytes key)
{
    free(iterator->error);
    iterator->error = iterator->options.reads_only_memtable ? NULL : read_disk(iterator->db);
    if (search == ROW_FROM && is_too_low(iterator, key))
        step(iterator, ROW_FROM, iterator->options.from);
    else if (search == ROW_UP_TO && is_too_high(iterator, key))
        step(iterator, ROW_BEFORE, iterator->options.before);
    else
        step(iterator, search, key);
}

void rocksdb_iter_seek(rocksdb_iterator_t *iterator, const char *key, size_t len)
{
    seek(iterator, ROW_FROM, bytes_of_chars(key, len));
}

void rocksdb_iter_seek_for_prev(rocksdb_iterator_t *iterator, const char *key, size_t len)
{
    seek(iterator, ROW_UP_TO, bytes_of_chars(key, len));
}

void rocksdb_iter_seek_to_first(rocksdb_iterator_t *iterator)
{
    seek(iterator, ROW_FROM, (struct bytes){0});
}

void rocksdb_iter_seek_to_last(rocksdb_iterator_t *iterator)
{
    const struct row *last = rows_last(iterator->rows);

    seek(iterator, ROW_UP_TO, last != NULL ? last->key : (struct bytes){0});
}

/* RocksDB's behaviour is undefined on an iterator that is not valid. */
static const struct row *row_of(const rocksdb_iterator_t *iterator)
{
    if (iterator->row == NULL)
        sim_fail("%s uses an iterator that is not valid", process_self()->name);
    return iterator->row;
}

void rocksdb_iter_next(rocksdb_iterator_t *iterator)
{
    step(iterator, ROW_AFTER, row_of(iterator)->key);
}

void rocksdb_iter_prev(rocksdb_iterator_t *iterator)
{
    step(iterator, ROW_BEFORE, row_of(iterator)->key);
}

unsigned char rocksdb_iter_valid(const rocksdb_iterator_t *iterator)
{
    return iterator->row != NULL;
}

const char *rocksdb_iter_key(const rocksdb_iterator_t *iterator, size_t *klen)
{
    *klen = row_of(iterator)->key.len;
    return (const char *)iterator->row->key.data;
}

const char *rocksdb_iter_value(const rocksdb_iterator_t *iterator, size_t *vlen)
{
    *vlen = value_of(iterator->db, row_of(iterator)).len;
    return (const char *)iterator->row->value.data;
}

void rocksdb_iter_get_error(const rocksdb_iterator_t *iterator, char **errptr)
{
    if (iterator->error != NULL) *errptr = strdup(iterator->error);
}
