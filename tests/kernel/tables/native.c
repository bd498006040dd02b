#include "tests/kernel/tables/native.h"

#include "common/tables/tables.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/runtime/runtime.h"
#include "rollup-kernel/kernel/storage.h"

struct native_counts native_counts;

static const char *parameters;

/* ---- the linker puts these before the host's functions --------------------------------------- */

#define REAL(name)    __typeof__(name) real_##name __asm__("__real_" #name)
#define WRAPPED(name) __typeof__(name) counted_##name __asm__("__wrap_" #name)

REAL(store_read);
REAL(store_write);
REAL(store_has);
REAL(store_create);
WRAPPED(store_read);
WRAPPED(store_write);
WRAPPED(store_has);
WRAPPED(store_create);

static uint64_t *counter(uint64_t by_part[TABLE_PARTS], const char *path, uint32_t len)
{
    static const char root[] = "/stage/tables/";

    if (len < sizeof root || memcmp(path, root, sizeof root - 1) != 0) return &native_counts.others;
    while (path[len - 1] != '/')
        len--;
    return &by_part[path[len] == 'l' ? TABLE_LEAF : path[len] == 'b' ? TABLE_BRANCH : TABLE_HEAD];
}

int32_t counted_store_read(const char *path,
                           uint32_t len,
                           uint32_t offset,
                           void *ret_data,
                           uint32_t capacity)
{
    const int32_t got = real_store_read(path, len, offset, ret_data, capacity);

    ++*counter(native_counts.reads, path, len);
    native_counts.bytes_read += got > 0 ? (uint32_t)got : 0;
    return got;
}

int32_t counted_store_write(const char *path,
                            uint32_t len,
                            uint32_t offset,
                            const void *data,
                            uint32_t data_len)
{
    ++*counter(native_counts.writes, path, len);
    native_counts.bytes_written += data_len;
    return real_store_write(path, len, offset, data, data_len);
}

int32_t counted_store_has(const char *path, uint32_t len)
{
    native_counts.others++;
    return real_store_has(path, len);
}

int32_t counted_store_create(const char *path, uint32_t len, uint32_t size)
{
    native_counts.others++;
    return real_store_create(path, len, size);
}

/* ---- steps and runs -------------------------------------------------------------------------- */

void native_abandon_step(void)
{
    storage_copy("/state", "/stage");
    results_reset();
    dsn_keep_results();
    results_open();
    application.init(text_view(parameters)); /* as in a kernel, before the tables are declared */
    runtime_open(text_view(parameters));
}

void native_begin(void)
{
    test_begin(NO_KEY);
    test_preblock.timestamp = NATIVE_START * UINT64_C(1000);
    parameters = "";
    native_abandon_step();
}

void native_next_step(void)
{
    runtime_save();
    results_save(0);
    storage_copy("/stage", "/state");
}

void native_next_run(const char *given)
{
    native_next_step();
    runtime_close();
    parameters = given;
    native_abandon_step();
}

static const struct outcome *run_item(enum outcome_kind kind, struct bytes data)
{
    const struct outcome *outcome = runtime_apply(
        &(struct runtime_item){.kind = kind, .data = data, .context.preblock = &test_preblock});

    results_end_item();
    return outcome;
}

const struct outcome *native_call(struct native_call call)
{
    static const uint8_t signature[64];
    uint8_t signer[32] = {0}, bytes[WALLET_CALL_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);

    memcpy(signer, call.sender.bytes + 2, L1_HASH_BYTES);
    wallet_call_encode(&writer, &(struct wallet_call){.scheme = WALLET_TZ1,
                                                      .signer = KEY(signer),
                                                      .nonce = call.nonce,
                                                      .expires = call.expires,
                                                      .max_fee = 100000,
                                                      .signature = KEY(signature),
                                                      .action = text_view(call.action)});
    return run_item(call.is_forced ? OUTCOME_FORCED : OUTCOME_TRANSACTION, writer_view(&writer));
}

const struct outcome *native_apply(const char *action)
{
    return run_item(OUTCOME_TRANSACTION, text_view(action));
}
