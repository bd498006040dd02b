/* A growing list of byte strings. */
#ifndef TESTS_KERNEL_WRAP_BLOBS_H
#define TESTS_KERNEL_WRAP_BLOBS_H

#include <stdlib.h>

#include "common/format/format.h"
#include "tests/kernel/chain.h"

struct blobs {
    struct blob *items;
    size_t count;
};

static inline struct bytes blob_view(const struct blob *blob)
{
    return (struct bytes){blob->len > 0 ? blob->data : (const uint8_t *)"", blob->len};
}

static inline bool blob_equals(const struct blob *blob, struct bytes other)
{
    return blob->len == other.len &&
           (other.len == 0 || memcmp(blob->data, other.data, other.len) == 0);
}

/* Makes room for one more element in an array from malloc that has `count`. Its capacity is the next power of two. */
static inline void *array_grow(void *array, size_t count, size_t size)
{
    if ((count & (count - 1)) != 0) return array;
    array = realloc(array, (count == 0 ? 1 : 2 * count) * size);
    CHECK(array != NULL);
    return array;
}

/* Appends a copy. The result is valid until the next call. */
static inline struct blob *blobs_add(struct blobs *list, const void *data, size_t len)
{
    list->items = array_grow(list->items, list->count, sizeof *list->items);
    struct blob *blob = &list->items[list->count++];

    *blob = (struct blob){0};
    blob_add(blob, data, len);
    return blob;
}

static inline void blobs_free(struct blobs *list)
{
    while (list->count > 0)
        blob_free(&list->items[--list->count]);
    free(list->items);
    list->items = NULL;
}

#endif
