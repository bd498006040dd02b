#include "sequencer/rows/storage.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/tables/tables.h"
#include "common/tezos/tezos.h"

void rows_storage_open(struct rows_storage *ret_storage,
                       const struct durable *whole,
                       const char *prefix)
{
    *ret_storage = (struct rows_storage){.prefix = prefix, .whole = whole};
    if (whole != NULL) return;
    ret_storage->values = durable_new();
    ret_storage->absent = durable_new();
    ret_storage->names = durable_new();
}

void rows_storage_close(struct rows_storage *storage)
{
    durable_close(storage->values);
    durable_close(storage->absent);
    durable_close(storage->names);
}

bool rows_storage_path(char ret_path[ROWS_PATH_BYTES],
                       const struct rows_storage *storage,
                       const char *format,
                       ...)
{
    char rest[ROWS_PATH_BYTES + 1]; /* what is cut off here is too long below */
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(rest, sizeof rest, format, arguments);
    va_end(arguments);
    return snprintf(ret_path, ROWS_PATH_BYTES, "%s%s", storage->prefix, rest) <
               (int)ROWS_PATH_BYTES &&
           durable_check_path(durable_path(ret_path)) == 0;
}

static bool has_mark(const struct durable *tree, const char *path)
{
    struct bytes mark;

    return durable_value(&mark, tree, durable_path(path));
}

static void set_mark(struct durable *tree, const char *path)
{
    durable_set(tree, durable_path(path), durable_path(""));
}

/* Only the first need is real: the caller's later steps rest on what it lacked. */
static void note_need(struct rows_storage *storage, enum rows_need need, const char *path)
{
    if (storage->need != ROWS_NEED_NOTHING) return;
    storage->need = need;
    (void)snprintf(storage->needed, sizeof storage->needed, "%s", path);
}

bool rows_storage_value(struct bytes *ret_value, struct rows_storage *storage, const char *path)
{
    if (storage->whole != NULL) return durable_value(ret_value, storage->whole, durable_path(path));
    if (durable_value(ret_value, storage->values, durable_path(path))) return true;
    if (!has_mark(storage->absent, path)) note_need(storage, ROWS_NEED_VALUE, path);
    return false;
}

const struct durable *rows_storage_names(struct rows_storage *storage,
                                         const char *path,
                                         enum rows_need need)
{
    if (storage->whole != NULL) return storage->whole;
    if (!has_mark(storage->names, path)) note_need(storage, need, path);
    return storage->names;
}

static bool give_value(struct rows_storage *storage, const json_t *answer)
{
    const size_t capacity = json_string_length(answer) / 2;
    size_t len;

    storage->given++;
    if (json_is_null(answer)) {
        set_mark(storage->absent, storage->needed);
        return true;
    }
    uint8_t *value = malloc(capacity + 1);
    CHECK(value != NULL);
    const bool is_hex = rollup_read_hex(value, &len, capacity, answer);
    if (is_hex)
        durable_set(storage->values, durable_path(storage->needed), (struct bytes){value, len});
    free(value);
    storage->given_bytes += capacity;
    return is_hex;
}

static bool give_names(struct rows_storage *storage, const json_t *answer)
{
    char path[ROWS_PATH_BYTES];

    set_mark(storage->names, storage->needed);
    for (size_t i = 0; i < json_array_size(answer); i++) {
        const char *name = json_string_value(json_array_get(answer, i));

        if (name != NULL && name[0] == '\0') continue;
        if (name == NULL ||
            snprintf(path, sizeof path, "%s/%s", storage->needed, name) >= (int)sizeof path ||
            strchr(name, '/') != NULL || durable_check_path(durable_path(path)) != 0)
            return false;
        set_mark(storage->names, path);
    }
    return json_is_array(answer);
}

bool rows_storage_give(struct rows_storage *storage, const json_t *answer)
{
    const enum rows_need need = storage->need;

    CHECK(need != ROWS_NEED_NOTHING);
    storage->need = ROWS_NEED_NOTHING;
    return need == ROWS_NEED_VALUE ? give_value(storage, answer) : give_names(storage, answer);
}

bool rows_storage_give_name(struct rows_storage *storage, const struct durable *later)
{
    const struct bytes path = durable_path(storage->needed);
    const size_t count = durable_list_size(later, path);
    struct bytes name;

    CHECK(storage->need == ROWS_NEED_ANY_NAME);
    if (count == 0 || !durable_nth_key(&name, later, path, count - 1) || name.len == 0)
        return false;
    json_t *names = json_pack("[s%]", name.data, name.len);
    const bool is_given = give_names(storage, names);
    json_decref(names);
    if (is_given) storage->need = ROWS_NEED_NOTHING;
    return is_given;
}

size_t rows_names_until(const struct durable *tree, struct bytes path, struct bytes last)
{
    size_t low = 0, high = durable_list_size(tree, path);
    struct bytes name;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        CHECK(durable_nth_key(&name, tree, path, middle));
        if (table_key_compare(name, last) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}
