/* Pages: the payload of pre-blocks as it arrives, in the inbox or in slots, and as it lies in storage.
 *
 * Pages that have arrived are kept in memory, in a table by (pre-block index, digest). The tree of a pre-block is walked
 * from the root in its certified header, and the pages found in the table are stored as /pages/<index>/<digest>. Nobody
 * else's bytes reach storage: every page in it is reached by hashes from a certified header, or from
 * the root of an announced kernel.
 *
 *   header.payload -> manifest tree (<= 3 levels) -> batch digests -> batch trees (<= 2 levels)
 *   of a handover  -> the tree of its body, which is like that of a batch
 *
 * When pre-blocks are applied, trees are read back in content order, from the table or from storage. A page that does not
 * parse although it was certified ends its content there, the same in every kernel. */
#ifndef KERNEL_PAGES_H
#define KERNEL_PAGES_H

#include "common/format/format.h"

/* Levels of pages over a manifest and over a batch. */
#define MANIFEST_DEPTH 3u
#define BATCH_DEPTH    2u

/* A page in memory, and where it is. */
struct page_entry {
    struct page_entry *next; /* of the same bucket */
    uint64_t index;          /* of its pre-block */
    const uint8_t *page;     /* raw; stays where it is until the table is emptied */
    uint32_t len;
    struct digest digest;
};

/* How far ahead of the last applied pre-block pages are looked at. */
#define PAGES_AHEAD_MAX 65536u

/* Pages that are looked at. Four that name each other over and over make a tree of 200 million, and a quorum that wants to stop
 * the rollup can sign it. An honest pre-block has 1,300 at the most. A run that has looked at so many applies no more, and at
 * twice as many it stores no more: the lowest indexes come first. */
#define PAGES_PER_PREBLOCK_MAX 2048u
#define PAGES_PER_RUN_MAX      32768u
extern uint32_t pages_visits; /* of this run */

/* Empties the table. Pages up to `applied` are not wanted. */
void pages_reset(uint64_t applied);

/* Adds an entry whose index, page and length are set: hashes its page. False when its pre-block is applied or too far
 * ahead (then nothing is hashed), or when it is there already. */
bool pages_add(struct page_entry *entry);

/* Stores what the table has for the trees of the certified pre-blocks after `applied`. */
void pages_store(uint64_t applied);

/* The same for the tree of an announced kernel (upgrade.h). */
void pages_store_kernel(const struct digest *root);

/* Computes the root of the page tree over 1 to BATCH_BYTES_MAX bytes. Unless `index` is 0, it
 * stores the pages for that pre-block: the caller knows that the root is certified. */
void tree_build(struct digest *ret_root, uint64_t index, const void *data, uint32_t len);

enum tree_result {
    TREE_MISSING, /* a page is not there yet */
    TREE_READ,
    TREE_BROKEN, /* read up to a page that does not parse, or up to `capacity` */
};

/* Reads the content of a tree of pre-block `index` into `ret_data`. With `reveal`, a page that is neither in the table nor
 * in storage is fetched from the host by its digest, which a checked certificate vouches for. */
enum tree_result tree_read(uint8_t *ret_data,
                           uint32_t *ret_len,
                           uint32_t capacity,
                           uint64_t index,
                           const struct digest *root,
                           uint32_t depth,
                           bool reveal);

#endif
