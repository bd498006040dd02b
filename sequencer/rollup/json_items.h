/* Parses a JSON array of any length as its bytes arrive, one element at a time. Jansson parses the elements; this only finds their
 * ends. */
#ifndef SEQUENCER_ROLLUP_JSON_ITEMS_H
#define SEQUENCER_ROLLUP_JSON_ITEMS_H

#include <jansson.h>

#include "common/format/format.h"

/* Of one element. Jansson holds it twice more. */
#define JSON_ITEM_BYTES_MAX ((size_t)8 << 20)

/* Starts as zeros, apart from the first three fields. */
struct json_items {
    bool (*take)(void *context, const json_t *item); /* false refuses the array */
    void *context;
    uint64_t skip_bytes; /* longer elements are left out, until they have used this up */
    enum { JSON_ITEMS_BEFORE, JSON_ITEMS_INSIDE, JSON_ITEMS_AFTER, JSON_ITEMS_FAILED } stage;
    bool any;
    bool is_skipping;
    bool in_string;
    bool escaped;
    size_t depth;
    char *text; /* of the unfinished element */
    size_t len;
    size_t capacity;
};

/* False once the input is malformed or refused. */
bool json_items_add(struct json_items *items, struct bytes chunk);

/* Frees the buffer. True when the input was one complete array. */
bool json_items_end(struct json_items *items);

#endif
