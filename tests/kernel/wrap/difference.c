#include "tests/kernel/wrap/difference.h"

#include <stdio.h>

#define PRINTED_MAX       20u
#define PRINTED_BYTES_MAX 64u

struct comparison {
    const struct durable *bare;
    size_t count;
};

/* `value` NULL: there is none. The bytes are shown from the first multiple of 32 before `at`. */
static void print_value(const char *side, const struct bytes *value, size_t at)
{
    char hex[2 * PRINTED_BYTES_MAX + 1];

    if (value == NULL) {
        printf("  %-7s none\n", side);
        return;
    }
    at -= at % 32;
    hex_encode(hex, value->data + at, u64_min(value->len - at, PRINTED_BYTES_MAX));
    printf("  %-7s %zu bytes, from %zu: %s\n", side, value->len, at, hex);
}

static void print_both(const struct bytes *bare, const struct bytes *wrapped)
{
    size_t at = 0;

    while (bare != NULL && wrapped != NULL && at < bare->len && at < wrapped->len &&
           bare->data[at] == wrapped->data[at])
        at++;
    print_value("bare", bare, at);
    print_value("wrapped", wrapped, at);
}

static void report(struct comparison *comparison, struct bytes path, const struct bytes *wrapped)
{
    struct bytes bare;

    if (comparison->count++ >= PRINTED_MAX) return;
    printf("%.*s differs\n", (int)path.len, (const char *)path.data);
    print_both(durable_value(&bare, comparison->bare, path) ? &bare : NULL, wrapped);
}

static void on_other(void *context, struct bytes path, struct bytes value)
{
    report(context, path, &value);
}

static void on_missing(void *context, struct bytes path)
{
    report(context, path, NULL);
}

static void on_key(void *context, struct bytes path, struct bytes value)
{
    (void)path;
    (void)value;
    ++*(size_t *)context;
}

/* Anything else that the wrapper leaves below /dsn/guest stays below /left-over, and so differs. */
static void unwrap(struct durable *tree)
{
    durable_move(tree, durable_path("/dsn/guest"), durable_path("/left-over"));
    durable_delete(tree, durable_path("/dsn"));
    durable_delete(tree, durable_path("/kernel"));
    durable_move(tree, durable_path("/left-over/dsn"), durable_path("/dsn"));
    durable_move(tree, durable_path("/left-over/kernel"), durable_path("/kernel"));
}

static struct durable *guests_part(const struct durable *whole, bool is_wrapped)
{
    struct durable *tree = durable_snapshot(whole);

    durable_delete(tree, durable_path("/readonly"));
    durable_delete(tree, durable_path("/own"));
    durable_delete_value(tree, durable_path("/kernel/boot.wasm"));
    durable_delete_value(tree, durable_path("/kernel/env/reboot"));
    durable_delete(tree, durable_path(LEFT_CHAINS_PATH));
    if (is_wrapped) unwrap(tree);
    return tree;
}

size_t difference_of_storage(size_t *ret_keys,
                             const struct durable *bare,
                             const struct durable *rollup,
                             bool is_wrapped)
{
    struct durable *expected = guests_part(bare, false), *found = guests_part(rollup, is_wrapped);
    struct comparison comparison = {.bare = expected};

    *ret_keys = 0;
    durable_compare(NULL, expected, &(struct durable_diff){.set = on_key, .context = ret_keys});
    durable_compare(expected, found,
                    &(struct durable_diff){
                        .set = on_other, .delete_value = on_missing, .context = &comparison});
    durable_close(expected);
    durable_close(found);
    return comparison.count;
}

size_t difference_of_outboxes(const struct blobs *bare, const struct blobs *rollup)
{
    size_t count = 0;

    for (size_t i = 0; i < bare->count || i < rollup->count; i++) {
        const struct bytes none = {NULL, 0};
        const struct bytes expected = i < bare->count ? blob_view(&bare->items[i]) : none;
        const struct bytes found = i < rollup->count ? blob_view(&rollup->items[i]) : none;

        if (i < bare->count && i < rollup->count && blob_equals(&bare->items[i], found)) continue;
        if (count++ >= PRINTED_MAX) continue;
        printf("outbox message %zu differs\n", i + 1);
        print_both(i < bare->count ? &expected : NULL, i < rollup->count ? &found : NULL);
    }
    return count;
}
