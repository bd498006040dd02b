#include "proto/content.h"

#include "proto/subdag.h"

struct walk {
    const struct content_reader *reader;
    uint32_t position;
    bool ended;
};

struct sums {
    uint32_t batches;
    uint32_t transactions;
    uint64_t bytes;
};

static void read_batch(struct walk *walk, struct sums *sums, struct bytes batch)
{
    const struct content_reader *reader = walk->reader;
    struct reader entries = reader_make(batch.data, batch.len);
    struct bytes transaction;

    sums->batches++;
    sums->bytes += batch.len;
    if (reader->on_batch != NULL) reader->on_batch(reader->context, batch);
    while (!walk->ended && batch_next(&transaction, &entries)) {
        sums->transactions++;
        const uint32_t position = walk->position++;
        if (reader->on_transaction != NULL)
            walk->ended = !reader->on_transaction(reader->context, position, transaction);
    }
}

void content_read(struct bytes subdag, const struct content_reader *reader)
{
    static _Thread_local struct certificate certificate; /* large */
    struct reader certificates = reader_make(subdag.data, subdag.len);
    struct reader payloads = certificates;
    struct walk walk = {.reader = reader};
    struct bytes vertex, payload;

    while (!walk.ended) {
        const bool has_vertex =
            subdag_next_certificate(&vertex, &certificates); /* only in namespace 0 */
        const bool has_payload = subdag_next_payload(&payload, &payloads);
        struct sums sums = {0, 0, 0};
        struct bytes batch;
        if (!has_vertex && !has_payload) break;
        if (has_payload) {
            struct reader batches = reader_make(payload.data, payload.len);
            while (!walk.ended && subdag_next_batch(&batch, &batches))
                read_batch(&walk, &sums, batch);
        }
        if (has_vertex && reader->on_vertex != NULL &&
            subdag_read_certificate(&certificate, vertex) == OK)
            reader->on_vertex(reader->context, &certificate, sums.batches, sums.transactions,
                              sums.bytes);
    }
}
