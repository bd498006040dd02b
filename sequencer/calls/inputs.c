#include "sequencer/calls/inputs.h"

#include <inttypes.h>
#include <stdio.h>

/* Before the transaction in /log/N: the level, the source, and Micheline's Left and head of bytes. */
#define FORCED_HEAD_BYTES (4u + L1_ACCOUNT_BYTES + 2u + 5u)

static bool read_batch(struct inputs *inputs, const struct da_preblock *preblock)
{
    struct writer writer = writer_make(inputs->batch, sizeof inputs->batch);

    if (inputs->place == preblock->places_count) return false;
    do {
        const struct bytes page =
            da_page_bytes(preblock, &preblock->pages[preblock->places[inputs->place++].page]);
        struct bytes content;
        enum page_kind kind;

        CHECK(page_parse(&kind, &content, page.data, page.len) == OK);
        writer_copy(&writer, content.data, content.len);
    } while (inputs->place < preblock->places_count &&
             preblock->places[inputs->place].batch_bytes == 0);
    inputs->reader = reader_make(inputs->batch, writer.len);
    return true;
}

bool inputs_find_at(struct bytes *ret_transaction,
                    struct inputs *inputs,
                    const struct da_preblock *preblock,
                    uint32_t position)
{
    if (!digest_equal(&inputs->preblock, &preblock->digest) || position < inputs->position) {
        inputs->preblock = preblock->digest;
        inputs->place = inputs->position = 0;
        inputs->reader = reader_make(NULL, 0);
    }
    while (inputs->position <= position) {
        if (inputs->reader.left > 0 && batch_next(ret_transaction, &inputs->reader)) {
            inputs->position++;
            continue;
        }
        inputs->reader = reader_make(NULL, 0);
        if (!read_batch(inputs, preblock)) return false;
    }
    return true;
}

static bool find_forced(struct bytes *ret_transaction, const struct durable *state, uint64_t item)
{
    struct bytes value;
    char path[32];

    (void)snprintf(path, sizeof path, "/log/%" PRIu64, item);
    if (!durable_value(&value, state, durable_path(path)) || value.len < FORCED_HEAD_BYTES)
        return false;
    *ret_transaction =
        (struct bytes){value.data + FORCED_HEAD_BYTES, value.len - FORCED_HEAD_BYTES};
    return true;
}

bool inputs_find(struct bytes *ret_transaction,
                 struct inputs *inputs,
                 const struct outcome *outcome,
                 const struct da_preblock *preblock,
                 const struct durable *state)
{
    struct digest hash;
    const bool is_found =
        outcome->kind == OUTCOME_FORCED
            ? find_forced(ret_transaction, state, outcome->item)
            : preblock != NULL && preblock->header.index == outcome->preblock &&
                  inputs_find_at(ret_transaction, inputs, preblock, outcome->position);

    if (!is_found) return false;
    crypto_hash(&hash, ret_transaction, 1);
    return digest_equal(&hash, &outcome->hash);
}
