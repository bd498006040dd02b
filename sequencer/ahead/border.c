#include "sequencer/ahead/border.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/format/upgrade_records.h"
#include "sequencer/ahead/optimistic.h"

struct target {
    struct durable *state;
    char pages[ROLLUP_PATH_BYTES];
};

static struct bytes path_of(char ret_text[ROLLUP_PATH_BYTES], const char *prefix, const char *name)
{
    CHECK(snprintf(ret_text, ROLLUP_PATH_BYTES, "%s%s", prefix, name) > 0);
    return durable_path(ret_text);
}

static struct bytes pages_path(char ret_text[ROLLUP_PATH_BYTES], const char *prefix)
{
    (void)snprintf(ret_text, ROLLUP_PATH_BYTES, "%s/pages/%" PRIu64, prefix, UPGRADE_INDEX);
    return durable_path(ret_text);
}

static struct bytes skipped_path(char ret_text[ROLLUP_PATH_BYTES],
                                 const char *prefix,
                                 uint64_t index)
{
    (void)snprintf(ret_text, ROLLUP_PATH_BYTES, "%s" UPGRADE_SKIPPED_PATH "/%" PRIu64, prefix,
                   index);
    return durable_path(ret_text);
}

void border_add_paths(struct durable *paths, const char *prefix, uint64_t index)
{
    char path[ROLLUP_PATH_BYTES];

    if (index > 0) durable_set(paths, skipped_path(path, prefix, index), durable_path(""));
    durable_set(paths, durable_path(OPTIMISTIC_KERNEL_PATH), durable_path(""));
    durable_set(paths, durable_path(OPTIMISTIC_FALLBACK_PATH), durable_path(""));
    durable_set(paths, path_of(path, prefix, UPGRADE_FAILURE_PATH), durable_path(""));
}

static void store_page(void *context,
                       enum page_kind kind,
                       const struct digest *digest,
                       const uint8_t *page,
                       size_t len)
{
    const struct target *target = context;
    char name[2 + 2 * sizeof *digest] = "/", path[ROLLUP_PATH_BYTES];

    (void)kind;
    hex_encode(name + 1, digest->bytes, sizeof digest->bytes);
    durable_set(target->state, path_of(path, target->pages, name), (struct bytes){page, len});
}

bool border_open(struct durable *state,
                 const char *prefix,
                 uint64_t index,
                 const struct digest *root,
                 const struct durable *later)
{
    struct target target = {.state = state};
    struct announcement announced = {0};
    struct upgrade_failure failure;
    char path[ROLLUP_PATH_BYTES];
    struct bytes record, wasm;

    if (durable_has(state, path_of(path, prefix, "/upgrade")) > 0) return false;
    (void)durable_value(&record, later, path_of(path, prefix, UPGRADE_FAILURE_PATH));
    if (upgrade_failure_decode(&failure, record) && failure.id.index == index) {
        durable_set(state, durable_path(path), record);
        announced.number = u64_max(failure.id.number, 1); /* a cancellation */
    } else if (durable_has(later, skipped_path(path, prefix, index)) > 0) {
        announced.number = 1; /* a later upgrade has replaced the record */
    } else {
        (void)durable_value(&wasm, later, durable_path(OPTIMISTIC_KERNEL_PATH));
        if (wasm.len == 0 || wasm.len > UPGRADE_BYTES_MAX) return false;
        (void)pages_path(target.pages, prefix);
        page_tree(&announced.root, wasm.data, wasm.len, store_page, &target);
        if (!digest_equal(&announced.root, root)) return false;
    }
    durable_set(state, path_of(path, prefix, "/upgrade"),
                (struct bytes){(const uint8_t *)&announced, sizeof announced});
    return true;
}

bool border_is_undecided(const struct durable *later)
{
    return durable_has(later, durable_path(OPTIMISTIC_FALLBACK_PATH)) > 0;
}

void border_forget(struct durable *state, const char *prefix)
{
    char path[ROLLUP_PATH_BYTES];

    durable_delete(state, path_of(path, prefix, "/upgrade"));
    durable_delete(state, pages_path(path, prefix));
}
