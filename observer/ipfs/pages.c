#include "observer/ipfs/pages.h"

struct manifest {
    struct car *car;
    uint32_t count;
    struct digest batches[PREBLOCK_BATCHES_MAX];
};

static void on_page(void *car,
                    enum page_kind kind,
                    const struct digest *digest,
                    const uint8_t *page,
                    size_t len)
{
    (void)kind;
    car_add(car, digest, (struct bytes){page, len});
}

static void on_batch(void *context, struct bytes batch)
{
    struct manifest *manifest = context;

    if (manifest->count < PREBLOCK_BATCHES_MAX && batch.len > 0)
        page_tree(&manifest->batches[manifest->count++], batch.data, batch.len, on_page,
                  manifest->car);
}

static bool add_payload(struct car *car, const struct preblock *header, struct bytes content)
{
    struct digest root = {{0}};

    if (content.len > 0) page_tree(&root, content.data, content.len, on_page, car);
    return digest_equal(&root, &header->payload);
}

static bool add_batches(struct car *car, struct archive *archive, const struct preblock *header)
{
    struct manifest manifest = {.car = car};
    struct buffer *subdag = archive_get(archive, header->index);

    if (subdag == NULL) return false;
    content_read((struct bytes){subdag->data, subdag->len},
                 &(struct content_reader){.on_batch = on_batch, .context = &manifest});
    buffer_unref(subdag);
    const struct bytes digests = {(const uint8_t *)manifest.batches,
                                  manifest.count * sizeof manifest.batches[0]};
    return add_payload(car, header, digests);
}

bool pages_collect(struct car *car,
                   struct archive *archive,
                   const struct lineage *lineage,
                   uint64_t index)
{
    uint8_t header[PREBLOCK_HEADER_BYTES];
    struct writer writer = writer_make(header, sizeof header);
    struct archive_block block;

    if (!archive_block(archive, &block, index)) return false;
    preblock_encode(&writer, &block.header);
    car_add(car, &block.digest, writer_view(&writer));
    if (!preblock_is_handover(&block.header)) return add_batches(car, archive, &block.header);
    const struct handover *handover = lineage_end(lineage, block.header.epoch);
    return handover != NULL && add_payload(car, &block.header, handover->change.body);
}
