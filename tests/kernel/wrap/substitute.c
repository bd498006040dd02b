#include "tests/kernel/wrap/substitute.h"

#include "rollup-kernel/host/pvm_state.h"
#include "tests/kernel/wrap/blobs.h"

#define REBOOT_PATH "/kernel/env/reboot"

static engine_entry *inner;
static struct digest writes;
static struct blob unfolded;

void substitute_reset(void)
{
    writes = (struct digest){{0}};
    blob_free(&unfolded);
}

static void add(const void *data, uint32_t len)
{
    blob_little(&unfolded, len, 4);
    blob_add(&unfolded, data, len);
}

static void fold(void)
{
    const struct digest before = writes;

    if (unfolded.len > 0)
        crypto_hash(&writes, (struct bytes[]){{before.bytes, sizeof before}, blob_view(&unfolded)},
                    2);
    unfolded.len = 0;
}

struct write {
    char kind;
    uint32_t path, path_len;
    uint32_t number;
    uint32_t data, data_len;
};

static uint32_t record(const struct engine_call *call, uint32_t result, struct write write)
{
    if (result != 0) return result;
    if (write.kind != 'm' && write.path_len == strlen(REBOOT_PATH) &&
        memcmp(call->memory + write.path, REBOOT_PATH, write.path_len) == 0)
        return 0;
    add((uint32_t[]){(uint32_t)write.kind, write.number}, 8);
    add(call->memory + write.path, write.path_len);
    add(call->memory + write.data, write.data_len);
    return 0;
}

static uint32_t on_write(struct engine_call *call,
                         uint32_t path,
                         uint32_t len,
                         uint32_t at,
                         uint32_t from,
                         uint32_t count)
{
    return record(call, host_calls.store_write(call, path, len, at, from, count),
                  (struct write){'w', path, len, at, from, count});
}

static uint32_t on_create(struct engine_call *call, uint32_t path, uint32_t len, uint32_t size)
{
    return record(call, host_calls.store_create(call, path, len, size),
                  (struct write){'n', path, len, size, 0, 0});
}

static uint32_t on_delete(struct engine_call *call, uint32_t path, uint32_t len)
{
    return record(call, host_calls.store_delete(call, path, len),
                  (struct write){'d', path, len, 0, 0, 0});
}

static uint32_t on_delete_value(struct engine_call *call, uint32_t path, uint32_t len)
{
    return record(call, host_calls.store_delete_value(call, path, len),
                  (struct write){'v', path, len, 0, 0, 0});
}

static uint32_t on_copy(struct engine_call *call,
                        uint32_t from,
                        uint32_t from_len,
                        uint32_t to,
                        uint32_t to_len)
{
    return record(call, host_calls.store_copy(call, from, from_len, to, to_len),
                  (struct write){'c', to, to_len, 0, from, from_len});
}

static uint32_t on_move(struct engine_call *call,
                        uint32_t from,
                        uint32_t from_len,
                        uint32_t to,
                        uint32_t to_len)
{
    return record(call, host_calls.store_move(call, from, from_len, to, to_len),
                  (struct write){'m', to, to_len, 0, from, from_len});
}

static uint32_t on_output(struct engine_call *call, uint32_t from, uint32_t len)
{
    const uint32_t result = host_calls.write_output(call, from, len);

    if (result != 0) return result;
    add("o", 1);
    add(call->memory + from, len);
    return 0;
}

static uint32_t on_hash(struct engine_call *call,
                        uint32_t path,
                        uint32_t len,
                        uint32_t to,
                        uint32_t capacity)
{
    struct digest hash;

    const uint32_t error = host_calls.store_get_hash(call, path, len, to, 0);
    if (error != 0) return error;
    fold();
    crypto_hash(&hash, (struct bytes[]){{writes.bytes, sizeof writes}, {call->memory + path, len}},
                2);
    const uint32_t result = host_calls.store_get_hash(call, path, len, to, capacity);
    if ((int32_t)result > 0) memcpy(call->memory + to, hash.bytes, result);
    return result;
}

static int run(engine_entry *entry, struct engine_call *call)
{
    struct engine_host host = host_calls;

    (void)entry;
    host.store_write = on_write;
    host.store_create = on_create;
    host.store_delete = on_delete;
    host.store_delete_value = on_delete_value;
    host.store_copy = on_copy;
    host.store_move = on_move;
    host.write_output = on_output;
    host.store_get_hash = on_hash;
    call->host = &host;
    const int end = inner->run(inner, call);
    call->host = &host_calls;
    if (end != ENGINE_RETURNED) add("t", 1);
    fold();
    return end;
}

engine_entry *substitute_hash(engine_entry *entry)
{
    static engine_entry outer = {run};

    inner = entry;
    return &outer;
}
