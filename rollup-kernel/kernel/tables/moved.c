#include "rollup-kernel/kernel/tables/moved.h"

#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"

/* Up to two host calls; and comparing a path with one table's. */
#define STEPS_OF_LOOKUP     20000u
#define STEPS_OF_COMPARISON 1000u

static void locate_all(struct path *ret_path, const struct known_table *table)
{
    path_set(ret_path, "/stage/app/");
    path_add(ret_path, table->moved_from);
}

/* Pays for a lookup. False if it needs none. `key` NULL: the directory. */
static bool locate(struct path *ret_path, const struct known_table *table, const uint8_t *key)
{
    char digits[1 + 2 * TABLE_KEY_BYTES_MAX + 1] = "/";

    if (table->moved_from[0] == '\0') return false;
    sandbox_spend(STEPS_OF_LOOKUP);
    if (!table->had_old_values) return false;
    locate_all(ret_path, table);
    if (key == NULL) return true;
    hex_encode(digits + 1, key, table->tree.key_bytes);
    path_add(ret_path, digits);
    return true;
}

enum moved_value moved_get(uint8_t ret_value[TABLE_VALUE_BYTES_MAX + 1],
                           const struct known_table *table,
                           const uint8_t *key)
{
    const uint32_t expected = table->tree.value_bytes;
    struct path path;

    if (!locate(&path, table, key)) return MOVED_NONE;
    const uint32_t len = storage_read_at(&path, 0, ret_value, expected + 1);
    if (len == 0 && !storage_has(&path)) return MOVED_NONE;
    return len == expected ? MOVED_FOUND : MOVED_WRONG_SIZE;
}

bool moved_delete(const struct known_table *table, const uint8_t *key)
{
    struct path path;

    if (!locate(&path, table, key) || !storage_has(&path)) return false;
    dsn_journal_host_call(JOURNAL_WRITES);
    storage_delete(&path);
    return true;
}

bool moved_has_any(const struct known_table *table)
{
    struct path path;

    return locate(&path, table, NULL) && storage_has(&path);
}

bool moved_is_old_path(const struct path *path)
{
    const struct known_table *table;
    struct path old;

    for (uint32_t i = 0; (table = tables_at(i)) != NULL; i++) {
        if (table->moved_from[0] == '\0') continue;
        sandbox_spend(STEPS_OF_COMPARISON);
        locate_all(&old, table);
        if (path->len >= old.len && memcmp(path->text, old.text, old.len) == 0 &&
            (path->len == old.len || path->text[old.len] == '/'))
            return true;
    }
    return false;
}
