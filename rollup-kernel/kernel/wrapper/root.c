#include "rollup-kernel/kernel/wrapper/root.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/pointers.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/run_limits.h"

#define COPY WRAPPED_PREFIX "/root"
#define TOP(text)                                 \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }

/* The names that environment.h moves. */
static const struct bytes tops[] = {TOP(WRAPPED_PREFIX), TOP("/kernel"), TOP("/readonly")};
#define TOPS (sizeof tops / sizeof tops[0])

/* Of root_copy. */
#define COPY_CALLS (2 + 2 * (uint32_t)TOPS)

static bool is_missing(struct bytes top)
{
    struct environment_path memory;
    const struct bytes mapped = environment_map(&memory, top, false);

    (void)limits_charge_calls(1);
    return store_has((const char *)mapped.data, (uint32_t)mapped.len) == 0;
}

static bool is_hidden(const char *name, uint32_t len)
{
    for (size_t i = 0; i < TOPS; i++)
        if (tops[i].len == 1 + len && memcmp(tops[i].data + 1, name, len) == 0)
            return is_missing(tops[i]);
    return false;
}

int64_t root_list_size(void)
{
    int64_t size = store_list_size("", 0);

    for (size_t i = 0; i < TOPS; i++)
        size -= is_missing(tops[i]);
    return size;
}

/* Octez does not sort the names, so only reading all earlier ones shows whether a hidden one is among them. */
int32_t root_get_nth_key(char ret_name[PATH_BYTES_MAX], uint64_t index)
{
    for (uint64_t next = 0; limits_charge_calls(1); next++) {
        const int32_t len = store_get_nth_key("", 0, next, ret_name, PATH_BYTES_MAX);

        if (len < 0 || (!is_hidden(ret_name, (uint32_t)len) && index-- == 0)) return len;
    }
    return GUEST_STOPPED;
}

int32_t root_copy(const char *to, uint32_t to_len)
{
    struct environment_path memory;
    struct path target;

    if (!limits_charge_calls(COPY_CALLS)) return GUEST_STOPPED;
    int32_t result = store_copy("", 0, LITERAL(COPY));

    for (size_t i = 0; i < TOPS && result == 0; i++) {
        const struct bytes mapped = environment_map(&memory, tops[i], false);

        path_set(&target, "/root");
        path_add(&target, (const char *)tops[i].data);
        storage_delete(&target);
        store_copy((const char *)mapped.data, (uint32_t)mapped.len, target.text, target.len);
    }
    if (result == 0) result = store_move(LITERAL(COPY), to, to_len);
    store_delete(LITERAL(COPY));
    return result;
}
