#include "rollup-kernel/host/engine.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/format/format.h"
#include "common/log.h"
#include "rollup-kernel/host/embedded.h"
#include "rollup-kernel/host/kernel_compile.h"

/* Kernels loaded in one process: upgrades are rare, and tests load a few. */
#define ENGINE_KERNELS_MAX 32u

#define CUSTOM_SECTION     0u

struct loaded {
    struct digest digest;
    struct kernel_module *module;
};

/* What happens to a kernel that is not built in and has no file in the cache. */
enum unknown_kernel { UNKNOWN_REFUSED, UNKNOWN_IN_MEMORY, UNKNOWN_CACHED };

struct engine {
    char *cache;
    enum unknown_kernel unknown;
    struct loaded kernels[ENGINE_KERNELS_MAX];
    size_t count;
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

void engine_close(struct engine *engine)
{
    if (engine == NULL) return;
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

static enum status load_without_file(struct loaded *ret_loaded,
                                     struct engine *engine,
                                     struct bytes wasm,
                                     const char *hex)
{
    if (engine->unknown == UNKNOWN_REFUSED) {
        snprintf(engine->error, sizeof engine->error,
                 "the rollup runs another kernel than this program was given");
        return ERR_MALFORMED;
    }
    log_info("kernel: compiling %.12s... in memory, %zu bytes", hex, wasm.len);
    return kernel_module_new(&ret_loaded->module, wasm, engine->error, sizeof engine->error);
}

static enum status compile_and_load(struct loaded *ret_loaded,
                                    struct engine *engine,
                                    struct bytes wasm)
{
    char path[4096];
    char hex[2 * sizeof(struct digest) + 1];

    hex_encode(hex, ret_loaded->digest.bytes, sizeof ret_loaded->digest.bytes);
    if (engine->cache == NULL) return load_without_file(ret_loaded, engine, wasm, hex);
    snprintf(path, sizeof path, "%s/%s.cwasm", engine->cache, hex);
    if (engine->unknown != UNKNOWN_CACHED && access(path, R_OK) != 0)
        return load_without_file(ret_loaded, engine, wasm, hex);
    if (mkdir(engine->cache, 0755) != 0 && errno != EEXIST) {
        snprintf(engine->error, sizeof engine->error, "cannot make %s", engine->cache);
        return ERR_IO;
    }
    ret_loaded->module = kernel_compile_load(path, wasm);
    if (ret_loaded->module != NULL) return OK;

    log_info("kernel: compiling %.12s..., %zu bytes", hex, wasm.len);
    enum status status = kernel_compile(path, wasm, engine->error, sizeof engine->error);
    if (status != OK) return status;
    ret_loaded->module = kernel_compile_load(path, wasm);
    if (ret_loaded->module != NULL) return OK;
    snprintf(engine->error, sizeof engine->error, "cannot load %s", path);
    return ERR_IO;
}

enum status engine_find(engine_entry **ret_entry,
                        const char **ret_error,
                        struct engine *engine,
                        struct bytes wasm)
{
    struct loaded kernel;

    *ret_error = engine->error;
    if (is_builtin(wasm)) return find_builtin(ret_entry, engine);
    crypto_hash(&kernel.digest, &wasm, 1);
    for (size_t i = 0; i < engine->count; i++) {
        if (digest_equal(&engine->kernels[i].digest, &kernel.digest)) {
            *ret_entry = kernel_module_entry(engine->kernels[i].module);
            return OK;
        }
    }
    if (engine->count == ENGINE_KERNELS_MAX) {
        snprintf(engine->error, sizeof engine->error, "more than %u kernels", ENGINE_KERNELS_MAX);
        return ERR_IO;
    }
    enum status status = compile_and_load(&kernel, engine, wasm);
    if (status != OK) return status;
    engine->kernels[engine->count++] = kernel;
    *ret_entry = kernel_module_entry(kernel.module);
    return OK;
}
