/* Preloaded into a program that compiles kernels: a compiler that takes as long as the test wants. It waits while the file
 * named by HELD_COMPILER exists and the kernel contains that file's bytes. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rollup-kernel/host/wasmtime_api.h"

static bool is_held(const uint8_t *wasm, size_t len)
{
    const char *path = getenv("HELD_COMPILER");
    const int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    char mark[64];

    if (fd < 0) return false;
    const ssize_t mark_len = read(fd, mark, sizeof mark);
    (void)close(fd);
    return mark_len >= 0 && memmem(wasm, len, mark, (size_t)mark_len) != NULL;
}

wasmtime_error_t *wasmtime_module_new(wasm_engine_t *engine,
                                      const uint8_t *wasm,
                                      size_t len,
                                      wasmtime_module_t **ret_module)
{
    __typeof__(&wasmtime_module_new) next;

    *(void **)&next = dlsym(RTLD_NEXT, __func__);
    while (is_held(wasm, len))
        (void)usleep(10000);
    return next(engine, wasm, len, ret_module);
}
