/* The state of an application: storage below /stage/app, which is a copy of /state/app while a step runs (apply.h). */
#include "rollup-kernel/application/application.h"
#include "rollup-kernel/kernel/byte_order.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/requests.h"

#define STATE_ROOT "/stage/app/"
_Static_assert(sizeof STATE_ROOT + STATE_NAME_BYTES_MAX + 2 * STATE_KEY_BYTES_MAX <= PATH_BYTES_MAX,
               "every name and key is a path");

static void state_path(struct path *ret_path, const char *name, struct bytes key)
{
    char digits[1 + 2 * STATE_KEY_BYTES_MAX + 1];

    path_set(ret_path, STATE_ROOT);
    path_add(ret_path, name);
    if (key.len == 0) return;
    CHECK(key.len <= STATE_KEY_BYTES_MAX);
    digits[0] = '/';
    hex_encode(digits + 1, key.data, key.len);
    path_add(ret_path, digits);
}

/* A row would hide the value. The plain kernel has no tables. */
static void require_not_moved(const struct path *path)
{
#if defined(APPLICATION_SANDBOX) || defined(APPLICATION_TESTING)
    dsn_require(!dsn_tables_have_taken(path),
                "a table has this name as its moved_from: write with table_put");
#else
    (void)path;
#endif
}

uint32_t state_size(const char *name, struct bytes key)
{
    struct path path;

    state_path(&path, name, key);
    return storage_size(&path);
}

uint32_t state_get_at(const char *name,
                      struct bytes key,
                      uint32_t offset,
                      void *ret_value,
                      uint32_t capacity)
{
    struct path path;

    state_path(&path, name, key);
#ifdef APPLICATION_SANDBOX
    const uint32_t len = dsn_journal_read(&path, offset, ret_value, capacity);
    if (len != JOURNAL_MISS) return len;
#endif
    return storage_read_at(&path, offset, ret_value, capacity);
}

uint32_t state_get(const char *name, struct bytes key, void *ret_value, uint32_t capacity)
{
    return state_get_at(name, key, 0, ret_value, capacity);
}

void state_put(const char *name, struct bytes key, const void *value, uint32_t len)
{
    struct path path;

    state_path(&path, name, key);
    require_not_moved(&path);
#ifdef APPLICATION_SANDBOX
    if (dsn_journal_write(&path, value, len)) return;
#endif
    if (storage_size(&path) > len) storage_delete(&path); /* writing never shortens */
    storage_write_at(&path, 0, value, len);
}

void state_append(const char *name, struct bytes key, const void *value, uint32_t len)
{
    struct path path;

    state_path(&path, name, key);
    require_not_moved(&path);
    storage_write_at(&path, storage_size(&path), value, len);
}

void state_delete(const char *name, struct bytes key)
{
    struct path path;

    state_path(&path, name, key);
    storage_delete(&path);
}

uint64_t state_get_u64(const char *name, struct bytes key)
{
    uint64_t value = 0;

    state_get(name, key, &value, sizeof value);
    return swap_bytes(value);
}

void state_put_u64(const char *name, struct bytes key, uint64_t value)
{
    value = swap_bytes(value);
    state_put(name, key, &value, sizeof value);
}
