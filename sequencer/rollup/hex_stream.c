#include "sequencer/rollup/hex_stream.h"

#include <jansson.h>
#include <stdlib.h>

#include "common/json_parse.h"

static bool add_digit(struct hex_stream *stream, char digit)
{
    stream->pair[stream->pair_len++] = digit;
    if (stream->pair_len < sizeof stream->pair) return true;
    stream->pair_len = 0;
    if (stream->len == stream->len_max) return false;
    if (stream->len == stream->capacity) {
        stream->capacity = (size_t)u64_min(2 * stream->capacity + 256, stream->len_max);
        uint8_t *data = realloc(stream->data, stream->capacity);
        CHECK(data != NULL);
        stream->data = data;
    }
    return hex_decode(stream->data + stream->len++, 1, stream->pair, sizeof stream->pair);
}

static bool add_byte(struct hex_stream *stream, char byte)
{
    if (stream->in_string && byte != '"') return add_digit(stream, byte);
    if (stream->frame_len == sizeof stream->frame || stream->pair_len > 0) return false;
    stream->frame[stream->frame_len++] = byte;
    if (byte == '"') stream->in_string = !stream->in_string;
    return true;
}

bool hex_stream_add(struct hex_stream *stream, struct bytes chunk)
{
    for (size_t i = 0; i < chunk.len && !stream->failed; i++)
        stream->failed = !add_byte(stream, (char)chunk.data[i]);
    return !stream->failed;
}

bool hex_stream_value(struct bytes *ret_value, const struct hex_stream *stream)
{
    json_t *frame = json_parse(
        NULL, (struct bytes){(const uint8_t *)stream->frame, stream->frame_len}, JSON_DECODE_ANY);
    const bool is_string = json_is_string(frame), is_null = json_is_null(frame);

    json_decref(frame);
    if (stream->failed || (!is_string && !is_null)) return false;
    *ret_value = is_string && stream->len == 0 ? (struct bytes){(const uint8_t *)"", 0}
                                               : (struct bytes){stream->data, stream->len};
    return true;
}

void hex_stream_clear(struct hex_stream *stream)
{
    free(stream->data);
    *stream = (struct hex_stream){.len_max = stream->len_max};
}
