#include "tests/kernel/scenario.h"

#include <stdlib.h>
#include <string.h>

#define PREBLOCKS 12

void scenario_chain(struct chain *ret_chain, uint64_t seed, uint32_t members)
{
    uint64_t random = seed;

    chain_open(ret_chain, seed, members);
    for (uint32_t i = 0; i < PREBLOCKS; i++) {
        struct chain_batch batches[CHAIN_BATCHES_MAX];
        uint32_t count = i % 5 == 3 ? 140 : 1 + random_below(&random, 4);
        for (uint32_t b = 0; b < count; b++) {
            uint32_t transactions = i % 4 == 2 && b == 0 ? 60 : 1 + random_below(&random, 5);
            batch_random(&batches[b], &random, transactions, i % 4 == 2 ? 600 : 40);
        }
        chain_append(ret_chain, batches, count, 0);
    }
}

/* A certified bundle of one header, with something wrong in it. */
static void junk_bundle(struct blob *blob, const struct chain *chain, uint64_t *random)
{
    const uint32_t flaw = random_below(random, 6);
    uint8_t signers[CHAIN_MEMBERS_MAX] = {0, 1, 2, 3, 4, 5, 6, 7};
    uint8_t header[153];

    chain_other_header(header, chain, 1 + random_below(random, chain->count));
    if (flaw == 1) signers[2] = signers[1];               /* one twice */
    if (flaw == 2) memcpy(signers, (uint8_t[]){1, 0}, 2); /* not ascending */
    if (flaw == 3) signers[4] = (uint8_t)(chain->members + random_below(random, 100)); /* unknown */
    message_header_by(blob, chain, header, signers, chain->quorum - (flaw == 0));
    if (flaw == 4)
        blob->data[21 + random_below(random, (uint32_t)blob->len - 21)] ^=
            (uint8_t)(1u << random_below(random, 8));
    if (flaw == 5) blob->len = random_below(random, (uint32_t)blob->len);
}

static void junk_page(struct blob *blob, const struct chain *chain, uint64_t *random)
{
    const struct chain_preblock *preblock = &chain->preblocks[random_below(random, chain->count)];
    const struct chain_page *page =
        &preblock->pages[random_below(random, (uint32_t)preblock->pages_count)];

    message_page(blob, chain, preblock->index, random_below(random, 4), &page->bytes);
    if (random_below(random, 2) == 0) { /* another content */
        blob->data[blob->len - 1] ^= 1;
    } else { /* for a pre-block that never comes, or that is 2^63 ahead */
        blob->data[22 + 7] ^= (uint8_t)(1u << random_below(random, 8));
    }
}

void scenario_junk(struct rig *rig, uint64_t *random)
{
    struct blob blob = {0};
    uint32_t kind = random_below(random, 6);

    if (kind == 0 || kind == 4) {
        junk_bundle(&blob, rig->chain, random);
    } else if (kind == 1) {
        junk_page(&blob, rig->chain, random);
    } else if (kind == 2) { /* another rollup's frame */
        message_headers(&blob, rig->chain, 1, 1);
        blob.data[1 + random_below(random, 20)] ^= 1;
    } else if (kind == 3) { /* an unknown tag */
        message_frame(&blob, rig->chain, 3 + random_below(random, 253));
        for (uint32_t left = random_below(random, 200); left > 0; left--) {
            blob_u8(&blob, random_below(random, 256));
        }
    } else { /* noise of any length, empty included */
        for (uint32_t left = random_below(random, 600); left > 0; left--) {
            blob_u8(&blob, random_below(random, 256));
        }
    }
    rig_junk(rig, &blob);
}

bool scenario_level(struct rig *rig, int level, uint64_t *random)
{
    const uint64_t count = rig->chain->count;

    if (level >= 2 * PREBLOCKS + 4) return false;
    for (uint32_t left = random_below(random, 12); left > 0; left--) {
        scenario_junk(rig, random);
    }
    /* Bundles of any range, and pages of pre-blocks around the one being applied: some come before
     * their bundle does and are lost, some twice, in any order. */
    for (uint32_t left = 1 + random_below(random, 3); left > 0; left--) {
        uint64_t first = 1 + random_below(random, (uint32_t)count);
        uint64_t last = first + random_below(random, 4);
        rig_headers(rig, first, last < count ? last : count);
    }
    for (uint32_t left = random_below(random, 60); left > 0; left--) {
        uint64_t index = rig->model.applied + 1 + random_below(random, 3);
        if (index > count) index = count;
        uint32_t pages = (uint32_t)rig->chain->preblocks[index - 1].pages_count;
        rig_page(rig, index, (int)random_below(random, pages), random_below(random, 3));
    }
    if (level % 2 == 1 || level > 2 * PREBLOCKS) { /* one pre-block whole, so that it goes on */
        uint64_t index = rig->model.applied + 1;
        if (index <= count) {
            rig_headers(rig, index, index);
            rig_pages(rig, index);
        }
    }
    if (level == 2 * PREBLOCKS + 3) {
        rig_headers(rig, rig->model.applied < count ? rig->model.applied + 1 : count, count);
        for (uint64_t index = rig->model.applied + 1; index <= count; index++) {
            rig_pages(rig, index);
        }
    }
    rig_shuffle(rig, random);
    return true;
}
