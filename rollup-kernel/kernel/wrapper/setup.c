#include "rollup-kernel/kernel/wrapper/setup.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

static void read_file(void *ret_data, uint32_t at, uint32_t len)
{
    CHECK(len == 0 || store_read(LITERAL(HOST_KERNEL_PATH), at, ret_data, len) == (int32_t)len);
}

void setup_copy_out(const char *path, uint32_t path_len, uint32_t at, uint32_t len)
{
    uint32_t done = 0;

    store_delete_value(path, path_len);
    do {
        const uint32_t slice = (uint32_t)u64_min(len - done, HOST_STORE_BYTES_MAX);

        read_file(kernel_arena, at + done, slice);
        CHECK(store_write(path, path_len, done, kernel_arena, slice) == 0);
        done += slice;
    } while (done < len);
}

void setup_read_options(void)
{
    read_file(&progress.options, WRAPPED_OPTIONS_AT, sizeof progress.options);
}

void setup_apply(void)
{
    const uint32_t end = progress.options.setup_at + progress.options.setup_len;
    char path[UINT8_MAX];
    uint8_t path_len;
    uint32_t len;

    for (uint32_t at = progress.options.setup_at; at < end; at += len) {
        read_file(&path_len, at++, sizeof path_len);
        read_file(path, at, path_len);
        read_file(&len, at + path_len, sizeof len);
        at += path_len + (uint32_t)sizeof len;
        setup_copy_out(path, path_len, at, len);
    }
}
