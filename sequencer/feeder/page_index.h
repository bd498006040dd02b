/* Which pre-block has a page, by the page's hash, for all pages of the last 30 days; and which pages are on disk. Small
 * beside what it stands for: some 30 bytes for each page of 4,096. A RocksDB with a time to live, so that nothing has to be
 * deleted for its age.
 *
 *   50 | first 16 bytes of the digest  ->  pre-block u64
 *   4C | pre-block u64 BE              ->  written at u64 ms | digests 32 each, of the pages on disk
 *   42                                 ->  pre-block up to which all pages were seen and are safe, u64
 *
 * After a failed write it can still be read, and each later write first tries to open the files again.
 *
 * The directory's label (common/config/directory_label.h) names the network and PAGE_INDEX_VERSION. */
#ifndef SEQUENCER_FEEDER_PAGE_INDEX_H
#define SEQUENCER_FEEDER_PAGE_INDEX_H

#include "common/config/config.h"
#include "common/format/format.h"

#define PAGE_INDEX_DAYS    30
#define PAGE_INDEX_VERSION 1u

struct lineage;
struct page_index;
struct preimages;

/* `directory` is made when missing. `lineage` is of the network; NULL: the label is neither checked nor written. An index
 * without a label gets one. ERR_IO, ERR_CORRUPT or ERR_CONFIG (of another network) with a line. */
enum status page_index_open(struct page_index **ret,
                            const char *directory,
                            const struct lineage *lineage,
                            struct error_line *error);
void page_index_close(struct page_index *index); /* NULL is fine */

/* A read that fails is logged, and returns what a missing row does. So clear the error before a group of reads, and trust
 * their results only if none failed. */
void page_index_clear_read_error(struct page_index *index);
bool page_index_read_failed(const struct page_index *index);

/* The pages of a pre-block are on disk since `now_ms`. `ret_before`: how many of it were already. False: not written. */
bool page_index_add(struct page_index *index,
                    uint32_t *ret_before,
                    uint64_t preblock,
                    const struct digest *digests,
                    uint32_t count,
                    uint64_t now_ms);

/* The pre-block that has the page, the last one if several have; 0: none that is known. */
uint64_t page_index_find(struct page_index *index, const struct digest *digest);

/* The pre-block up to which all pages were seen, and their files are safe; 0: none. */
uint64_t page_index_last(struct page_index *index);
void page_index_set_last(struct page_index *index, uint64_t preblock);

/* What of a pre-block is on disk. */
struct page_list {
    uint64_t preblock;
    uint64_t written_ms;
    uint32_t count;
    struct digest *digests; /* the caller frees it */
};

/* Reads each of its pages. False: one is gone or damaged. */
bool page_list_is_whole(const struct page_list *list, struct preimages *pages);

/* The first pre-block after `preblock` of which pages are on disk; false when there is none. */
bool page_index_next(struct page_index *index, struct page_list *ret_list, uint64_t preblock);

/* They are gone from there. False: not written. */
bool page_index_drop(struct page_index *index, uint64_t preblock);

#endif
