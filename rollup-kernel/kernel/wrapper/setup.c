#include "rollup-kernel/kernel/wrapper/setup.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

static void read_file(void *ret_data, uint32_t at, uint32_t len)
{
    CHECK(len == 0 || store_read(LITERAL(HOST_KERNEL_PATH), at, ret_data, len) == (int32_t)len);
}

/* Writes over the start of the value. */
static bool write_from_file(const char *path, uint32_t path_len, uint32_t at, uint32_t len)
{
    uint32_t done = 0;

    do {
        const uint32_t slice = (uint32_t)u64_min(len - done, HOST_STORE_BYTES_MAX);

        read_file(kernel_arena, at + done, slice);
        if (store_write(path, path_len, done, kernel_arena, slice) != 0) return false;
        done += slice;
    } while (done < len);
    return true;
}

void setup_copy_out(const char *path, uint32_t path_len, uint32_t at, uint32_t len)
{
    store_delete_value(path, path_len);
    CHECK(write_from_file(path, path_len, at, len));
}

void setup_read_options(void)
{
    read_file(&progress.options, WRAPPED_OPTIONS_AT, sizeof progress.options);
}

struct setup_path {
    uint8_t own[UINT8_MAX];
    struct environment_path memory;
    const char *text; /* for the host */
    uint32_t len;
};

static void read_path(struct setup_path *ret_path, uint32_t *at)
{
    uint8_t len;

    read_file(&len, *at, sizeof len);
    read_file(ret_path->own, *at + 1, len);
    *at += 1u + len;
    /* A setup names no path whose change the machine must notice. */
    const struct bytes mapped =
        environment_map(&ret_path->memory, (struct bytes){ret_path->own, len}, false);

    ret_path->text = (const char *)mapped.data;
    ret_path->len = (uint32_t)mapped.len;
}

static bool apply_instruction(uint32_t *at, uint32_t number)
{
    struct setup_path from, to;
    uint32_t len;

    read_path(&to, at);
    if (to.len == 0) {
        read_path(&from, at);
        read_path(&to, at);
        return store_move(from.text, from.len, to.text, to.len) == 0;
    }
    read_file(&len, *at, sizeof len);
    *at += (uint32_t)sizeof len + len;
    if (store_value_size(to.text, to.len) > (int32_t)len)
        debug_number("the setup keeps the end of a longer value at instruction", number);
    return write_from_file(to.text, to.len, *at - len, len);
}

void setup_apply(void)
{
    const uint32_t end = progress.options.setup_at + progress.options.setup_len;

    for (uint32_t at = progress.options.setup_at, number = 1; at < end; number++) {
        if (apply_instruction(&at, number)) continue;
        debug_number("the setup failed and ended at instruction", number);
        return;
    }
}
