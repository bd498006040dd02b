/* Decodes the reply of the route `value`, a JSON string of hex or null, as its bytes arrive. Octez' route takes no offset or
 * length, so one reply can have 4 GiB of text. */
#ifndef SEQUENCER_ROLLUP_HEX_STREAM_H
#define SEQUENCER_ROLLUP_HEX_STREAM_H

#include "common/format/format.h"

/* Starts as zeros, apart from the first field. */
struct hex_stream {
    size_t len_max;
    uint8_t *data;
    size_t len;
    size_t capacity;
    bool in_string;
    bool failed;
    char pair[2];
    uint8_t pair_len;
    char frame[32]; /* the reply without its digits */
    uint8_t frame_len;
};

/* False once the input is malformed or too long. */
bool hex_stream_add(struct hex_stream *stream, struct bytes chunk);

/* False unless the input was complete. `data` is NULL for null, and otherwise valid until the stream is cleared. */
bool hex_stream_value(struct bytes *ret_value, const struct hex_stream *stream);

void hex_stream_clear(struct hex_stream *stream);

#endif
