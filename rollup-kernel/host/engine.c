#include "rollup-kernel/host/engine.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/format/format.h"
#include "rollup-kernel/host/embedded.h"
#include "rollup-kernel/host/kernel_load.h"

/* Kernels that stay loaded. One more replaces the oldest. */
#define ENGINE_KERNELS_MAX 32u

#define CUSTOM_SECTION     0u

struct loaded {
    struct digest digest;
    size_t len; /* of its WebAssembly */
    struct kernel_module *module;
};

/* What happens to a kernel that is not built in and has no file in the cache. */
enum unknown_kernel { UNKNOWN_REFUSED, UNKNOWN_IN_MEMORY, UNKNOWN_CACHED };

struct engine {
    char *cache;
    enum unknown_kernel unknown;
    struct loaded kernels[ENGINE_KERNELS_MAX];
    size_t count;
    struct kernel_load *load; /* of kernels[count], or NULL */
    bool uses_thread;
    char error[4096 + 128];
};

struct engine *engine_new(const char *cache)
{
    struct engine *engine = calloc(1, sizeof *engine);

    CHECK(engine != NULL);
    engine->unknown = cache == NULL ? UNKNOWN_REFUSED : UNKNOWN_CACHED;
    if (cache != NULL) {
        engine->cache = strdup(cache);
        CHECK(engine->cache != NULL);
    }
    return engine;
}

void engine_stop_compiling(struct engine *engine)
{
    engine->unknown = UNKNOWN_REFUSED;
}

void engine_compile_in_memory(struct engine *engine)
{
    engine->unknown = UNKNOWN_IN_MEMORY;
}

void engine_use_thread(struct engine *engine)
{
    engine->uses_thread = true;
}

void engine_close(struct engine *engine)
{
    if (engine == NULL) return;
    kernel_load_cancel(engine->load);
    for (size_t i = 0; i < engine->count; i++) {
        kernel_module_close(engine->kernels[i].module);
    }
    free(engine->cache);
    free(engine);
}

struct bytes engine_builtin_wasm(void)
{
    return embedded_kernel_wasm();
}

static bool is_builtin(struct bytes wasm)
{
    struct bytes builtin = engine_builtin_wasm();

    if (wasm.len < builtin.len || memcmp(wasm.data, builtin.data, builtin.len) != 0) return false;
    return wasm.len == builtin.len || wasm.data[builtin.len] == CUSTOM_SECTION;
}

/* Compiled at its first use, and shared by all engines until the process ends. */
static enum status find_builtin(engine_entry **ret_entry, struct engine *engine)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct kernel_module *module;
    enum status status = OK;

    pthread_mutex_lock(&lock);
    if (module == NULL)
        status =
            kernel_module_new(&module, engine_builtin_wasm(), engine->error, sizeof engine->error);
    if (status == OK) *ret_entry = kernel_module_entry(module);
    pthread_mutex_unlock(&lock);
    return status;
}

static enum status start_load(struct engine *engine, const struct digest *digest, struct bytes wasm)
{
    char path[4096] = "";
    char hex[2 * sizeof(struct digest) + 1];

    hex_encode(hex, digest->bytes, sizeof digest->bytes);
    if (engine->cache != NULL) snprintf(path, sizeof path, "%s/%s.cwasm", engine->cache, hex);
    const bool has_file = engine->unknown == UNKNOWN_CACHED || access(path, R_OK) == 0;

    if (!has_file && engine->unknown == UNKNOWN_REFUSED) {
        snprintf(engine->error, sizeof engine->error,
                 "the rollup runs another kernel than this program was given");
        return ERR_MALFORMED;
    }
    if (has_file && engine->cache != NULL && mkdir(engine->cache, 0755) != 0 && errno != EEXIST) {
        snprintf(engine->error, sizeof engine->error, "cannot make %s", engine->cache);
        return ERR_IO;
    }
    if (engine->count == ENGINE_KERNELS_MAX) {
        kernel_module_close(engine->kernels[0].module);
        memmove(engine->kernels, engine->kernels + 1, --engine->count * sizeof engine->kernels[0]);
    }
    engine->kernels[engine->count].digest = *digest;
    engine->kernels[engine->count].len = wasm.len;
    engine->load = kernel_load_start(wasm, hex, has_file ? path : "", engine->uses_thread);
    return OK;
}

/* Takes the result of a load that is done. A failure counts only if it is that of the kernel `wanted`. */
static enum status finish_load(struct engine *engine, const struct digest *wanted)
{
    struct loaded *kernel = &engine->kernels[engine->count];
    const enum status status =
        kernel_load_finish(&kernel->module, engine->load, engine->error, sizeof engine->error);

    engine->load = NULL;
    if (status == OK) engine->count++;
    return digest_equal(&kernel->digest, wanted) ? status : OK;
}

static bool find_loaded(engine_entry **ret_entry,
                        const struct engine *engine,
                        const struct digest *digest)
{
    for (size_t i = 0; i < engine->count; i++) {
        if (digest_equal(&engine->kernels[i].digest, digest)) {
            *ret_entry = kernel_module_entry(engine->kernels[i].module);
            return true;
        }
    }
    return false;
}

/* Spares the callers that poll a hash of the whole kernel. */
static bool may_be_loaded(const struct engine *engine, struct bytes wasm)
{
    for (size_t i = 0; i < engine->count; i++)
        if (engine->kernels[i].len == wasm.len) return true;
    return false;
}

bool engine_is_compiling(const struct engine *engine)
{
    return engine->load != NULL && !kernel_load_is_done(engine->load);
}

enum status engine_find(engine_entry **ret_entry,
                        const char **ret_error,
                        struct engine *engine,
                        struct bytes wasm)
{
    struct digest digest;

    *ret_error = engine->error;
    if (is_builtin(wasm)) return find_builtin(ret_entry, engine);
    if (engine_is_compiling(engine) && !may_be_loaded(engine, wasm)) return ENGINE_COMPILING;
    crypto_hash(&digest, &wasm, 1);
    if (find_loaded(ret_entry, engine, &digest)) return OK;
    if (engine_is_compiling(engine)) return ENGINE_COMPILING;
    enum status status = engine->load != NULL ? finish_load(engine, &digest) : OK;
    if (status != OK || find_loaded(ret_entry, engine, &digest)) return status;

    status = start_load(engine, &digest, wasm);
    if (status != OK) return status;
    if (engine->uses_thread) return ENGINE_COMPILING;
    status = finish_load(engine, &digest);
    if (status == OK) CHECK(find_loaded(ret_entry, engine, &digest));
    return status;
}
