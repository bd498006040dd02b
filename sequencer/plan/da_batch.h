/* Pre-blocks as inbox messages: what a poster puts into L1 so that the kernel can take and apply them.
 *
 *   segment   frame | 01 | vec<pre-block header> | quorum       as many headers as fit one message
 *   page      frame | 02 | index u64 | attempt u8 | raw page    each page of the manifest's and the batches' trees
 *
 * frame = 00 | 20-byte rollup address. Bundles: da_bundle.h. Pure; no I/O.
 * docs/spec/posting.md#messages. */
#ifndef SEQUENCER_PLAN_DA_BATCH_H
#define SEQUENCER_PLAN_DA_BATCH_H

#include "common/format/format.h"

#define DA_ADDRESS_BYTES 20u

enum da_tag {
    DA_TAG_SEGMENT = 1,
    DA_TAG_PAGE = 2,
    DA_TAG_BUNDLE = 3,
    DA_TAG_BUNDLE_END = 7, /* of a bundle that takes two messages; it comes first */
    DA_TAG_BUNDLE_START = 8,
};

/* Headers that a slot carries to reach a certificate. A longer chain goes through the inbox. */
#define DA_CHAIN_MAX 1024u

/* Publishers of slots share the pre-blocks by their offset in a period of time (dal_poster.h). */
#define DA_PERIOD_MS      30000u
#define DA_OFFSET_UNKNOWN UINT64_MAX

/* One page of a pre-block, in posting order. */
struct da_page {
    struct digest digest;
    enum page_kind kind;
    bool manifest;   /* of the manifest's tree: posted with the headers, as hash pages are */
    uint32_t offset; /* of its bytes in `memory` */
    uint32_t len;
};

/* A content page where a batch has it, and the hash page that names it there; DA_NO_PARENT when the batch's digest is the
 * page's own. A page that several batches have is there for each. */
struct da_place {
    uint32_t page;
    uint32_t parent;
    uint32_t batch_bytes; /* at the first place of a batch; else 0 */
};
#define DA_NO_PARENT UINT32_MAX

/* A pre-block with everything that has to be posted for it. Owns its memory. */
struct da_preblock {
    struct preblock header;
    struct digest digest;
    struct quorum quorum;   /* of this pre-block, not of a later one */
    struct upgrade upgrade; /* of a handover; else zeros */
    struct da_page *pages;
    uint32_t pages_count;
    struct da_place *places; /* of the batches' contents, in execution order */
    uint32_t places_count;
    uint8_t *memory;
    size_t memory_len;
    uint64_t period_offset; /* set by da_poster_add */
};

/* True for a handover that names a kernel for this rollup. */
static inline bool da_preblock_names_kernel(const struct da_preblock *preblock,
                                            const uint8_t rollup[DA_ADDRESS_BYTES])
{
    return !digest_is_zero(&preblock->upgrade.kernel) &&
           memcmp(preblock->upgrade.rollup, rollup, sizeof preblock->upgrade.rollup) == 0;
}

/* Builds the pages of a pre-block from its batches, in execution order. Pages that occur twice (batches may
 * share pages) are kept once. The manifest must have the header's payload root: ERR_CONFLICT otherwise, or when
 * a batch's root is not `digests[i]`. Order of pages: manifest (root first), then for each batch its hash page
 * and its content pages. Never NULL on OK; close with da_preblock_free. */
enum status da_preblock_make(struct da_preblock **ret_preblock,
                             const struct preblock *header,
                             const struct quorum *quorum,
                             const struct bytes *batches,
                             uint32_t batches_count);

/* The same for a handover, from the body of its change. Its pages are posted like those of a manifest, and have places like
 * those of a batch. */
enum status da_handover_make(struct da_preblock **ret_preblock,
                             const struct preblock *header,
                             const struct quorum *quorum,
                             struct bytes body);
void da_preblock_free(struct da_preblock *preblock); /* NULL is fine */

struct bytes da_page_bytes(const struct da_preblock *preblock, const struct da_page *page);

/* Reads the content of the page tree under `root` (header.payload, or a batch digest of the manifest) into
 * `ret_data`. ERR_MISSING when a page is not among the pre-block's, ERR_MALFORMED when one does not parse or the tree is
 * deeper than PAGE_DEPTH_MAX, ERR_TOO_LARGE when the content exceeds `capacity`. */
enum status da_tree_read(uint8_t *ret_data,
                         size_t *ret_len,
                         size_t capacity,
                         const struct da_preblock *preblock,
                         const struct digest *root);

void da_write_frame(struct writer *writer, const uint8_t *address, enum da_tag tag);

/* Headers that fit one segment whose certificate has `signers` signers; at least 1. */
uint32_t da_segment_headers_max(uint32_t signers);

/* Writes the segment of `count` consecutive headers ending with `preblocks[count - 1]`, whose quorum it
 * carries. `ret` takes INBOX_MESSAGE_BYTES_MAX bytes. Returns the length. */
size_t da_segment_message(uint8_t *ret,
                          const uint8_t address[DA_ADDRESS_BYTES],
                          const struct da_preblock *const *preblocks,
                          uint32_t count);

/* Writes a page message; same buffer size. Returns the length. */
size_t da_page_message(uint8_t *ret,
                       const uint8_t address[DA_ADDRESS_BYTES],
                       const struct da_preblock *preblock,
                       const struct da_page *page,
                       uint8_t attempt);

#endif
