#include "rollup-kernel/host/kernel_load.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "rollup-kernel/host/kernel_compile.h"

struct kernel_load {
    atomic_bool is_released; /* by the work or by kernel_load_cancel; the second of them frees it */
    struct kernel_module *module;
    enum status status;
    char error[PATH_MAX + 128];
    char path[PATH_MAX];
    char name[13];
    size_t len;
    uint8_t wasm[];
};

static enum status get_code(struct kernel_load *load)
{
    const struct bytes wasm = {load->wasm, load->len};

    if (load->path[0] == '\0') {
        log_info("kernel: compiling %s... in memory, %zu bytes", load->name, wasm.len);
        return kernel_module_new(&load->module, wasm, load->error, sizeof load->error);
    }
    load->module = kernel_compile_load(load->path, wasm);
    if (load->module != NULL) return OK;

    log_info("kernel: compiling %s..., %zu bytes", load->name, wasm.len);
    const enum status status = kernel_compile(load->path, wasm, load->error, sizeof load->error);
    if (status != OK) return status;
    load->module = kernel_compile_load(load->path, wasm);
    if (load->module != NULL) return OK;
    (void)snprintf(load->error, sizeof load->error, "cannot load %s", load->path);
    return ERR_IO;
}

static void release(struct kernel_load *load)
{
    if (!atomic_exchange(&load->is_released, true)) return;
    kernel_module_close(load->module);
    free(load);
}

static void *work(void *context)
{
    struct kernel_load *load = context;

    load->status = get_code(load);
    release(load);
    return NULL;
}

struct kernel_load *kernel_load_start(struct bytes wasm,
                                      const char *name,
                                      const char *path,
                                      bool on_thread)
{
    struct kernel_load *load = calloc(1, sizeof *load + wasm.len);
    pthread_t thread;

    CHECK(load != NULL);
    (void)snprintf(load->name, sizeof load->name, "%.12s", name);
    (void)snprintf(load->path, sizeof load->path, "%s", path);
    if (wasm.len > 0) memcpy(load->wasm, wasm.data, wasm.len);
    load->len = wasm.len;
    if (on_thread) {
        CHECK(pthread_create(&thread, NULL, work, load) == 0);
        CHECK(pthread_detach(thread) == 0);
    } else {
        load->status = get_code(load);
        atomic_store(&load->is_released, true);
    }
    return load;
}

bool kernel_load_is_done(const struct kernel_load *load)
{
    return atomic_load(&load->is_released);
}

enum status kernel_load_finish(struct kernel_module **ret_module,
                               struct kernel_load *load,
                               char *ret_error,
                               size_t error_len)
{
    CHECK(kernel_load_is_done(load));
    const enum status status = load->status;

    if (status == OK)
        *ret_module = load->module;
    else
        (void)snprintf(ret_error, error_len, "%s", load->error);
    free(load);
    return status;
}

void kernel_load_cancel(struct kernel_load *load)
{
    if (load != NULL) release(load);
}
