#include "common/json_parse.h"

#include <stdio.h>

/* What jansson takes from glibc's malloc on a 64-bit machine. */
#define OBJECT_BYTES 224u
#define ARRAY_BYTES  128u
#define STRING_BYTES 80u /* also a key */
#define NUMBER_BYTES 32u
#define PLACE_BYTES  16u /* of a value in its array, or of a key in its table */

/* Of the quote that ends the string at `at`, or the text's length. */
static size_t string_end(struct bytes text, size_t at)
{
    for (at++; at < text.len && text.data[at] != '"'; at++)
        at += text.data[at] == '\\';
    return u64_min(at, text.len);
}

/* Stops where the parser does at the latest: after the first value. */
static bool has_too_many_values(struct bytes text, uint64_t bytes_max)
{
    uint64_t bytes = 0, depth = 0;
    bool expects_value = true;

    for (size_t at = 0; at < text.len && bytes <= bytes_max; at++) {
        const uint8_t byte = text.data[at];

        if (byte <= ' ') continue;
        if (byte == '{' || byte == '[') {
            bytes += PLACE_BYTES + (byte == '{' ? OBJECT_BYTES : ARRAY_BYTES);
            depth++;
        } else if (depth == 0 || ((byte == '}' || byte == ']') && --depth == 0)) {
            break;
        } else if (byte == '"') {
            bytes += PLACE_BYTES + STRING_BYTES;
            at = string_end(text, at);
        } else if (expects_value && byte != '}' && byte != ']') {
            bytes += PLACE_BYTES + (byte <= '9' ? NUMBER_BYTES : 0);
        }
        expects_value = byte == '[' || byte == ',' || byte == ':';
    }
    return bytes > bytes_max;
}

json_t *json_parse(json_error_t *ret_error, struct bytes text, size_t flags)
{
    const uint64_t bytes_max = (flags & JSON_DENSE) != 0
                                   ? JSON_DENSE_SPARE_BYTES + (uint64_t)JSON_DENSE_FACTOR * text.len
                                   : JSON_SPARE_BYTES + (uint64_t)JSON_FACTOR * text.len;

    if (!has_too_many_values(text, bytes_max))
        return json_loadb(text.len > 0 ? (const char *)text.data : "", text.len,
                          flags & ~JSON_DENSE, ret_error);
    if (ret_error == NULL) return NULL;
    *ret_error = (json_error_t){.line = 1};
    (void)snprintf(ret_error->text, sizeof ret_error->text, "too many values for %zu bytes of JSON",
                   text.len);
    return NULL;
}
