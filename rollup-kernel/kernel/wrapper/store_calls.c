/* The guest's host functions for durable storage. Checks are in the order of Tezos' host_funcs.ml. */
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/pointers.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/root.h"
#include "rollup-kernel/kernel/wrapper/run_limits.h"
#include "rollup-kernel/kernel/wrapper/undo.h"

enum use {
    USE_READ,
    USE_WRITE,
};

struct key {
    int32_t error; /* if it is not 0, the rest is not set */
    struct bytes own;
    const char *text; /* for the host */
    uint32_t len;
    struct environment_path memory;
};

/* False if the guest is stopped. */
static bool prepare_write(struct bytes path, struct bytes mapped)
{
    const struct bytes top = environment_find_top(path, mapped);
    uint32_t calls = 0;

    if (top.len > 0 && !undo_save(&calls, top)) limits_refuse_call();
    return limits_charge_undo(calls);
}

/* `bytes`: what else the call moves. */
static bool find_key(struct key *key, uint32_t at, uint32_t len, enum use use, uint32_t bytes)
{
    key->own = (struct bytes){guest_memory(at, len), len};
    key->error = 0;
    if (!limits_charge_call(bytes + (len <= PATH_BYTES_MAX ? len : 0))) {
        key->error = GUEST_STOPPED;
        return false;
    }
    if (len > INT32_MAX)
        key->error = GUEST_NEGATIVE;
    else if (len > PATH_BYTES_MAX)
        key->error = GUEST_KEY_TOO_LARGE;
    else if (key->own.data == NULL)
        key->error = GUEST_MEMORY_ACCESS;
    if (key->error != 0) return false;

    const struct bytes mapped = environment_map(&key->memory, key->own, use == USE_WRITE);
    key->text = (const char *)mapped.data;
    key->len = (uint32_t)mapped.len;
    if (mapped.len > PATH_BYTES_MAX)
        limits_refuse_call();
    else if (use == USE_READ || prepare_write(key->own, mapped))
        return true;
    key->error = GUEST_STOPPED;
    return false;
}

/* The error of an invalid path comes before `error`. */
static int32_t refuse(const struct key *key, int32_t error)
{
    const int32_t found = store_has(key->text, key->len);

    return found < 0 ? found : error;
}

/* ---- reading --------------------------------------------------------------------------------- */

int32_t guest_store_has(uint32_t path, uint32_t len)
{
    struct key key;

    return find_key(&key, path, len, USE_READ, 0) ? store_has(key.text, key.len) : key.error;
}

int32_t guest_store_exists(uint32_t path, uint32_t len)
{
    const int32_t found = guest_store_has(path, len);

    return found > 0 ? 1 : found;
}

int32_t guest_store_value_size(uint32_t path, uint32_t len)
{
    struct key key;

    return find_key(&key, path, len, USE_READ, 0) ? store_value_size(key.text, key.len) : key.error;
}

int64_t guest_store_list_size(uint32_t path, uint32_t len)
{
    struct key key;

    if (!find_key(&key, path, len, USE_READ, 0)) return key.error;
    return len == 0 ? root_list_size() : store_list_size(key.text, key.len);
}

int32_t guest_store_get_nth_key(uint32_t path,
                                uint32_t len,
                                uint64_t index,
                                uint32_t to,
                                uint32_t capacity)
{
    char name[PATH_BYTES_MAX];
    struct key key;

    if (!find_key(&key, path, len, USE_READ, 0)) return key.error;
    const int32_t got = len == 0 ? root_get_nth_key(name, index)
                                 : store_get_nth_key(key.text, key.len, u64_min(index, INT32_MAX),
                                                     name, sizeof name);
    return got < 0 ? got : guest_put(to, capacity, name, (uint32_t)got);
}

/* Octez and a sequencer hash their trees differently. This hash changes whenever the subtree does, and with every other write. */
int32_t guest_store_get_hash(uint32_t path, uint32_t len, uint32_t to, uint32_t capacity)
{
    struct digest hash;
    struct key key;

    if (!find_key(&key, path, len, USE_READ, 2 * sizeof hash)) return key.error;
    const int32_t found = store_has(key.text, key.len);
    if (found <= 0) return found < 0 ? found : GUEST_NOT_A_NODE;
    progress_fold();
    crypto_hash(&hash, (struct bytes[]){{progress.writes.bytes, sizeof hash}, key.own}, 2);
    return guest_put(to, capacity, &hash, sizeof hash);
}

int32_t guest_store_read(uint32_t path,
                         uint32_t len,
                         uint32_t offset,
                         uint32_t to,
                         uint32_t capacity)
{
    uint8_t *target = guest_memory(to, capacity);
    uint8_t value[HOST_STORE_BYTES_MAX];
    struct key key;

    if (!find_key(&key, path, len, USE_READ, 0)) return key.error;
    if (capacity > INT32_MAX) {
        const int32_t error = store_read(key.text, key.len, offset, value, 0);

        return error < 0 ? error : GUEST_NEGATIVE;
    }
    if (capacity > sizeof value) return refuse(&key, GUEST_IO_TOO_LARGE);
    if (target != NULL) return store_read(key.text, key.len, offset, target, capacity);
    const int32_t got = store_read(key.text, key.len, offset, value, capacity);
    return got < 0 ? got : guest_put(to, capacity, value, (uint32_t)got);
}

/* ---- writing --------------------------------------------------------------------------------- */

static const struct bytes nothing;

/* Adds a call that has succeeded to the digest, and passes its result on. The reboot flag lasts only until the end of the run. */
static int32_t record(int32_t result,
                      char call,
                      const struct key *key,
                      uint32_t number,
                      struct bytes data)
{
    const uint32_t head[] = {(uint32_t)call, number};

    if (result != 0 || (environment_is_reboot(key->own) && call != 'm')) return result;
    progress_add_write(head, sizeof head);
    progress_add_write(key->own.data, (uint32_t)key->own.len);
    progress_add_write(data.data, (uint32_t)data.len);
    progress_note(WRAPPED_RUN_CHANGED);
    return 0;
}

/* Tezos adds the count to the value's size, whatever the offset. */
static bool is_value_too_large(uint32_t path, uint32_t len, uint32_t count)
{
    const int32_t size = guest_store_value_size(path, len);

    return (uint64_t)(size > 0 ? size : 0) + count > INT32_MAX;
}

int32_t guest_store_write(uint32_t path,
                          uint32_t len,
                          uint32_t offset,
                          uint32_t from,
                          uint32_t count)
{
    const struct bytes data = {guest_memory(from, count), count};
    const uint32_t passed =
        (uint32_t)u64_min(count, HOST_STORE_BYTES_MAX + 1); /* refused as well */
    struct key key;

    if (!find_key(&key, path, len, USE_WRITE, passed)) return key.error;
    if (count > HOST_STORE_BYTES_MAX && is_value_too_large(path, len, count))
        return refuse(&key, GUEST_VALUE_TOO_LARGE);
    if (data.data == NULL) return refuse(&key, GUEST_MEMORY_ACCESS);
    const int32_t result =
        store_write(key.text, key.len, (uint32_t)u64_min(offset, INT32_MAX), data.data, passed);
    if (result == GUEST_INVALID_ACCESS && offset > INT32_MAX) return GUEST_NEGATIVE;
    /* The host's revision 7 checks the size first, and the guest keeps revision 6. */
    if (result == GUEST_IO_TOO_LARGE && environment_is_readonly(key.own)) return GUEST_READONLY;
    return record(result, 'w', &key, offset, data);
}

int32_t guest_store_create(uint32_t path, uint32_t len, uint32_t size)
{
    struct key key;

    /* Octez allocates the value when it is used, but a sequencer at once. */
    if (!find_key(&key, path, len, USE_WRITE, size <= INT32_MAX ? size / 8 : 0)) return key.error;
    return record(store_create(key.text, key.len, size), 'n', &key, size, nothing);
}

int32_t guest_store_delete(uint32_t path, uint32_t len)
{
    struct key key;

    if (!find_key(&key, path, len, USE_WRITE, 0)) return key.error;
    return record(store_delete(key.text, key.len), 'd', &key, 0, nothing);
}

int32_t guest_store_delete_value(uint32_t path, uint32_t len)
{
    struct key key;

    if (!find_key(&key, path, len, USE_WRITE, 0)) return key.error;
    return record(store_delete_value(key.text, key.len), 'v', &key, 0, nothing);
}

int32_t guest_store_copy(uint32_t from, uint32_t from_len, uint32_t to, uint32_t to_len)
{
    struct key source, target;

    if (!find_key(&source, from, from_len, USE_READ, 0)) return source.error;
    if (!find_key(&target, to, to_len, USE_WRITE, 0)) return refuse(&source, target.error);
    const int32_t result = from_len == 0
                               ? root_copy(target.text, target.len)
                               : store_copy(source.text, source.len, target.text, target.len);
    return record(result, 'c', &target, 0, source.own);
}

int32_t guest_store_move(uint32_t from, uint32_t from_len, uint32_t to, uint32_t to_len)
{
    struct key source, target;

    if (!find_key(&source, from, from_len, USE_WRITE, 0)) return source.error;
    if (!find_key(&target, to, to_len, USE_WRITE, 0)) return refuse(&source, target.error);
    return record(store_move(source.text, source.len, target.text, target.len), 'm', &target, 0,
                  source.own);
}
