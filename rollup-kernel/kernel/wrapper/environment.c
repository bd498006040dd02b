#include "rollup-kernel/kernel/wrapper/environment.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/undo.h"

#define BOOT     ENVIRONMENT_ROOT HOST_KERNEL_PATH
#define READONLY ENVIRONMENT_ROOT "/readonly"

/* L1's own changes at a time that a sequencer cannot know. */
#define WASM_VERSION "2.0.0-r6"

static bool is_below(struct bytes path, const char *top, uint32_t len)
{
    return path.len >= len && memcmp(path.data, top, len) == 0 &&
           (path.len == len || path.data[len] == '/');
}

static void show_readonly(void)
{
    const uint32_t reboots_left = ENVIRONMENT_REBOOTS - progress.reboots;

    store_write(LITERAL(READONLY "/wasm_version"), 0, LITERAL(WASM_VERSION));
    store_write(LITERAL(ENVIRONMENT_ROOT ENVIRONMENT_COUNTER), 0, &reboots_left,
                sizeof reboots_left);
    store_copy(LITERAL(HOST_KERNEL_PATH), LITERAL(READONLY HOST_KERNEL_PATH));
    if (progress_has(WRAPPED_STUCK)) store_write(LITERAL(READONLY "/kernel/env/stuck"), 0, "", 0);
    if (progress_has(WRAPPED_UPGRADE_ERROR))
        store_write(LITERAL(READONLY "/kernel/env/upgrade_error"), 0, "", 0);
    if (progress_has(WRAPPED_TOO_MANY_REBOOTS))
        store_write(LITERAL(READONLY "/kernel/env/too_many_reboot"), 0, "", 0);
    progress_note(WRAPPED_RUN_SAW_READONLY | WRAPPED_RUN_CHANGED); /* the counter changes */
}

/* The guest sees the wrapped file, so that a backup that it makes of its kernel can be installed again. */
static void prepare_kernel(struct bytes path, bool is_write)
{
    const bool has_boot =
        path.len == sizeof "/kernel" - 1 || is_below(path, LITERAL(HOST_KERNEL_PATH));
    uint32_t flags = is_write ? WRAPPED_RUN_WROTE_KERNEL : 0;

    if (has_boot && !progress_has(WRAPPED_RUN_SAW_BOOT))
        store_copy(LITERAL(HOST_KERNEL_PATH), LITERAL(BOOT));
    if (has_boot) flags |= WRAPPED_RUN_SAW_BOOT | (is_write ? WRAPPED_RUN_WROTE_BOOT : 0);
    progress_note(flags);
}

struct bytes environment_map(struct environment_path *memory, struct bytes path, bool is_write)
{
    if (path.len < 2 || (path.data[1] != 'd' && path.data[1] != 'k' && path.data[1] != 'r'))
        return path;
    if (is_below(path, LITERAL("/readonly"))) {
        if (is_write) return path; /* the host refuses it */
        if (!progress_has(WRAPPED_RUN_SAW_READONLY)) show_readonly();
    } else if (is_below(path, LITERAL("/kernel"))) {
        prepare_kernel(path, is_write);
    } else if (!is_below(path, LITERAL(WRAPPED_PREFIX))) {
        return path;
    }
    struct writer writer = writer_make(memory->text, sizeof memory->text);
    writer_copy(&writer, LITERAL(ENVIRONMENT_ROOT));
    writer_copy(&writer, path.data, path.len);
    return writer_view(&writer);
}

/* The reboot flag lasts only until the end of the run, and the host refuses writes below /readonly. */
struct bytes environment_find_top(struct bytes path, struct bytes mapped)
{
    size_t len = 1;

    while (len < path.len && path.data[len] != '/')
        len++;
    if (environment_is_reboot(path) || environment_is_readonly(path))
        return (struct bytes){mapped.data, 0};
    return (struct bytes){mapped.data, mapped.len - path.len + len};
}

bool environment_is_readonly(struct bytes path)
{
    return path.len == 0 || is_below(path, LITERAL("/readonly"));
}

bool environment_is_reboot(struct bytes path)
{
    return path.len == sizeof ENVIRONMENT_REBOOT - 1 && is_below(path, LITERAL(ENVIRONMENT_REBOOT));
}

bool environment_wants_reboot(void)
{
    return progress_has(WRAPPED_RUN_WROTE_KERNEL) &&
           store_value_size(LITERAL(ENVIRONMENT_ROOT ENVIRONMENT_REBOOT)) >= 0;
}

/* Any other kernel would lose the deposits and withdrawals that wait in the wrapper. */
void environment_upgrade(void)
{
    uint8_t header[WRAPPED_HEADER_BYTES];
    struct wrapped_options options;
    uint32_t calls = 0;

    if (!progress_has(WRAPPED_RUN_WROTE_BOOT)) return;
    if (store_read(LITERAL(BOOT), 0, header, sizeof header) == sizeof header &&
        wrapped_read_options(&options, (struct bytes){header, sizeof header}) &&
        options.version >= WRAPPED_VERSION &&
        undo_save(&calls, (struct bytes){(const uint8_t *)LITERAL(HOST_KERNEL_PATH)})) {
        CHECK(store_move(LITERAL(BOOT), LITERAL(HOST_KERNEL_PATH)) == 0);
        progress_set(WRAPPED_IS_NEW_KERNEL | WRAPPED_HAS_INSTALLED, true);
    } else {
        debug_number("refused a kernel that lacks this or a later wrapper, in guest level",
                     progress.level);
        progress_set(WRAPPED_UPGRADE_ERROR, true);
    }
}

void environment_clear(bool knows_run)
{
    if (!knows_run || progress_has(WRAPPED_RUN_WROTE_KERNEL))
        store_delete(LITERAL(ENVIRONMENT_ROOT ENVIRONMENT_REBOOT));
    if (!knows_run || progress_has(WRAPPED_RUN_SAW_BOOT)) store_delete(LITERAL(BOOT));
    if (!knows_run || progress_has(WRAPPED_RUN_SAW_READONLY)) store_delete(LITERAL(READONLY));
}
