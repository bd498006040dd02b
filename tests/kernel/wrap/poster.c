#include "tests/kernel/wrap/poster.h"

#include "tests/kernel/wrap/machine.h"

#define TIME_AT    89u
#define SLOT_INDEX 1u
#define SLOT_PAGES 90u /* of the chain, which fit into a slot */

void poster_open(struct poster *ret_poster,
                 uint64_t seed,
                 const uint8_t *address,
                 uint32_t timeout,
                 uint32_t preblocks)
{
    *ret_poster = (struct poster){.pages_posted = -1};
    chain_open(&ret_poster->chain, seed, 4);
    chain_reserve(&ret_poster->chain, preblocks);
    memcpy(ret_poster->chain.address, address, CHAIN_ADDRESS_BYTES);
    ret_poster->chain.timeout = timeout;
}

void poster_close(struct poster *poster)
{
    blobs_free(&poster->bundles);
    chain_close(&poster->chain);
}

void poster_pack(const struct poster *poster, struct blob *wasm)
{
    static const uint8_t own = MODEL_OWN;
    struct blob body;

    chain_config(&body, &poster->chain, poster->mode, &own, 1);
    blob_little(&body, body.len, 4);
    machine_add_section(wasm, "config", blob_view(&body));
    blob_free(&body);
}

void poster_end_batch(struct poster *poster)
{
    if (poster->batches[poster->batches_count].transactions > 0) poster->batches_count++;
    CHECK(poster->batches_count < CHAIN_BATCHES_MAX);
}

void poster_add(struct poster *poster, const void *transaction, size_t len)
{
    if (poster->batches[poster->batches_count].bytes.len + len + 32 > BATCH_BYTES_MAX)
        poster_end_batch(poster);
    batch_add(&poster->batches[poster->batches_count], transaction, len);
}

static void sign(struct poster *poster, struct chain_preblock *preblock, uint64_t time_ms)
{
    struct writer writer = writer_make(preblock->header + TIME_AT, sizeof time_ms);
    struct digest digest;

    writer_u64(&writer, time_ms);
    crypto_hash_one(&digest, preblock->header, sizeof preblock->header);
    memcpy(preblock->digest, digest.bytes, sizeof digest.bytes);
    message_headers(blobs_add(&poster->bundles, "", 0), &poster->chain, preblock->index,
                    preblock->index);
}

void poster_certify(struct poster *poster, uint64_t time_ms, uint64_t items)
{
    poster_end_batch(poster);
    poster->chain.delayed = items;
    sign(poster, chain_append(&poster->chain, poster->batches, poster->batches_count, 0), time_ms);
    memset(poster->batches, 0, sizeof poster->batches);
    poster->batches_count = 0;
}

void poster_hand_over(struct poster *poster, uint64_t time_ms, const uint8_t *kernel_root)
{
    static const uint8_t zeros[32];
    struct chain *chain = &poster->chain;
    struct blob body = {0};
    struct chain next;

    chain_open(&next, 1000 + chain->epoch, 4);
    blob_add(&body, kernel_root != NULL ? chain->address : zeros, CHAIN_ADDRESS_BYTES);
    blob_add(&body, kernel_root != NULL ? kernel_root : zeros, 32);
    blob_add(&body, zeros, 32);
    blob_add(&body, chain->network, 32);
    blob_little(&body, chain->epoch + 1, 8);
    blob_add(&body, next.record.data + 40, next.record.len - 40);
    sign(poster, chain_append_handover(chain, &body), time_ms);

    chain->epoch++;
    memcpy(chain->secret_keys, next.secret_keys, sizeof chain->secret_keys);
    chain_close(&next);
    blob_free(&body);
}

static uint64_t epoch_of(const struct chain *chain, const struct chain_preblock *preblock)
{
    return preblock->header[chain->namespace > 0 ? 2 : 1]; /* it stays below 256 */
}

/* A slot that was published long enough ago, with the pages of the pre-blocks from `first` on. */
static struct slots_slot *begin_slot(struct slots *slots, uint64_t first)
{
    struct slots_slot *slot = slots_publish(slots, SLOT_INDEX, 0, first, first);

    slot->published -= 3;
    return slot;
}

static void end_slot(struct slots *slots, struct slots_slot *slot, uint64_t last)
{
    struct writer writer = writer_make(slot->content.data + 4 + 32 + 8, sizeof last);

    writer_u64(&writer, last);
    slots_name(slots, (uint32_t[]){slots->count - 1}, 1);
    slots->rig->model.slots_count = 0; /* model.h does not follow this rollup */
}

bool poster_post(struct poster *poster, struct slots *slots, uint64_t epoch, uint32_t count)
{
    const struct chain *chain = &poster->chain;
    struct slots_slot *slot = NULL;
    uint64_t last = 0;
    uint32_t added = 0;

    if (poster->mode == POSTER_DAL && count > SLOT_PAGES) count = SLOT_PAGES;
    for (; added < count && poster->posted < chain->count; added++) {
        const struct chain_preblock *preblock = &chain->preblocks[poster->posted];
        const int page = preblock->pages_count - 1 - poster->pages_posted; /* the roots first */
        struct blob bundle = {0};

        if (epoch_of(chain, preblock) > epoch) break;
        if (poster->pages_posted < 0) {
            const struct blob *kept = &poster->bundles.items[poster->posted];

            blob_add(&bundle, kept->data, kept->len);
            rig_junk(slots->rig, &bundle);
        } else if (poster->mode == POSTER_INBOX) {
            rig_page(slots->rig, preblock->index, page, 0);
        } else {
            if (slot == NULL) slot = begin_slot(slots, preblock->index);
            slot_add(slot, chain, preblock->index, page, 1);
            last = preblock->index;
        }
        if (++poster->pages_posted == preblock->pages_count || poster->mode == POSTER_REVEAL) {
            poster->posted++;
            poster->pages_posted = -1;
        }
    }
    if (slot != NULL) end_slot(slots, slot, last);
    return added > 0;
}

size_t poster_reveal(const struct poster *poster, uint8_t *ret_page, const struct digest *digest)
{
    for (uint32_t i = 0; i < poster->chain.count; i++) {
        const struct chain_preblock *preblock = &poster->chain.preblocks[i];

        if (memcmp(preblock->digest, digest->bytes, sizeof preblock->digest) == 0) {
            memcpy(ret_page, preblock->header, sizeof preblock->header);
            return sizeof preblock->header;
        }
        for (int p = 0; p < preblock->pages_count; p++) {
            const struct chain_page *page = &preblock->pages[p];

            if (memcmp(page->digest, digest->bytes, sizeof page->digest) != 0) continue;
            memcpy(ret_page, page->bytes.data, page->bytes.len);
            return page->bytes.len;
        }
    }
    return 0;
}
