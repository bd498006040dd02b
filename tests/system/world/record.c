#include "tests/system/world/record.h"

#include <stdlib.h>

#include "common/buffer.h"

struct chain {
    struct recorded **items; /* by index */
    uint64_t capacity;
    uint64_t tip;
};

static struct chain chains[NAMESPACES_MAX];

const struct recorded *record_at(namespace_t ns, uint64_t index)
{
    return index < chains[ns].capacity ? chains[ns].items[index] : NULL;
}

uint64_t record_tip(namespace_t ns)
{
    return chains[ns].tip;
}

uint64_t record_log_bytes(namespace_t ns, uint64_t first, uint64_t last)
{
    uint64_t bytes = 0;

    for (uint64_t index = first; index <= u64_min(last, chains[ns].tip); index++)
        if (record_at(ns, index) != NULL) bytes += record_at(ns, index)->log_bytes;
    return bytes;
}

struct batches batches_of(const struct subdag *subdag)
{
    return (struct batches){.payloads = reader_make(subdag->bytes.data, subdag->bytes.len)};
}

bool batches_next(struct bytes *ret_batch, struct batches *batches)
{
    struct bytes payload;

    while (!subdag_next_batch(ret_batch, &batches->payload)) {
        if (!subdag_next_payload(&payload, &batches->payloads)) return false;
        batches->payload = reader_make(payload.data, payload.len);
    }
    return true;
}

static void make_room(struct chain *chain, uint64_t index)
{
    if (index < chain->capacity) return;
    struct recorded **items = sim_allocate(2 * (index + 1) * sizeof(struct recorded *));

    for (uint64_t i = 0; i < chain->capacity; i++)
        items[i] = chain->items[i];
    free(chain->items);
    chain->items = items;
    chain->capacity = 2 * (index + 1);
}

bool record_add(const struct machine *source, namespace_t ns, const struct subdag *subdag)
{
    if (record_at(ns, subdag->id) != NULL) return false;
    struct recorded *item = sim_allocate(sizeof *item + subdag->bytes.len);
    const struct bytes copy = {memcpy(item + 1, subdag->bytes.data, subdag->bytes.len),
                               subdag->bytes.len};
    struct reader header = reader_make(subdag->preblock_header.data, subdag->preblock_header.len);
    struct batches batches = batches_of(subdag);

    preblock_decode(&item->header, &header);
    CHECK(reader_done(&header) && subdag_open(&item->subdag, copy) == OK);
    preblock_digest(&item->digest, &item->header);
    item->source = source;
    item->seen = sim_now();
    for (struct bytes batch; batches_next(&batch, &batches);)
        item->log_bytes +=
            (BUFFER_BATCH + batch.len + BUFFER_ALIGN - 1) / BUFFER_ALIGN * BUFFER_ALIGN;
    make_room(&chains[ns], subdag->id);
    chains[ns].items[subdag->id] = item;
    chains[ns].tip = u64_max(chains[ns].tip, subdag->id);
    return true;
}
