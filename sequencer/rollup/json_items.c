#include "sequencer/rollup/json_items.h"

#include <stdlib.h>

#include "common/json_parse.h"

static bool end_item(struct json_items *items, bool is_last)
{
    if (is_last) items->stage = JSON_ITEMS_AFTER;
    if (items->len == 0) return is_last && !items->any;
    json_t *item = items->is_skipping
                       ? NULL
                       : json_parse(NULL, (struct bytes){(const uint8_t *)items->text, items->len},
                                    JSON_DECODE_ANY);
    const bool taken = items->is_skipping || (item != NULL && items->take(items->context, item));

    json_decref(item);
    items->is_skipping = false;
    items->len = 0;
    items->any = true;
    return taken;
}

static bool skip_byte(struct json_items *items)
{
    const uint64_t cost = items->is_skipping ? 1 : items->len + 1;

    if (cost > items->skip_bytes) return false;
    items->skip_bytes -= cost;
    items->is_skipping = true;
    return true;
}

static bool add_byte(struct json_items *items, char byte)
{
    if (items->len == 0 && (byte == ' ' || byte == '\n' || byte == '\r' || byte == '\t'))
        return true;
    if (items->stage == JSON_ITEMS_BEFORE) {
        items->stage = JSON_ITEMS_INSIDE;
        return byte == '[';
    }
    if (items->stage == JSON_ITEMS_AFTER) return false;
    if (items->in_string) {
        items->in_string = items->escaped || byte != '"';
        items->escaped = !items->escaped && byte == '\\';
    } else if (items->depth == 0 && (byte == ',' || byte == ']')) {
        return end_item(items, byte == ']');
    } else {
        items->in_string = byte == '"';
        if (byte == '[' || byte == '{') items->depth++;
        if ((byte == ']' || byte == '}') && items->depth > 0) items->depth--;
    }
    if (items->len == JSON_ITEM_BYTES_MAX) return skip_byte(items);
    if (items->len == items->capacity) {
        items->capacity = 2 * items->capacity + 256;
        char *text = realloc(items->text, items->capacity);
        CHECK(text != NULL);
        items->text = text;
    }
    items->text[items->len++] = byte;
    return true;
}

bool json_items_add(struct json_items *items, struct bytes chunk)
{
    for (size_t i = 0; i < chunk.len && items->stage != JSON_ITEMS_FAILED; i++)
        if (!add_byte(items, (char)chunk.data[i])) items->stage = JSON_ITEMS_FAILED;
    return items->stage != JSON_ITEMS_FAILED;
}

bool json_items_end(struct json_items *items)
{
    free(items->text);
    items->text = NULL;
    return items->stage == JSON_ITEMS_AFTER;
}
