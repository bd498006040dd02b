/* The page tree root of a batch (common/format/page.h), fast. Content pages are independent, so several
 * are hashed at once, one in each 64-bit lane of a vector register: 8 with AVX-512, 4 with AVX2,
 * chosen when the program runs, and 2 with NEON; elsewhere this is page_tree itself. The last, shorter
 * page takes part as a lane that stops early. One core, batch of 480 KB: 0.7 GB/s with page_tree, 2.3
 * with AVX2, about 5 with AVX-512. */
#ifndef COMMON_CRYPTO_HASH_PAGES_H
#define COMMON_CRYPTO_HASH_PAGES_H

#include "common/format/format.h"

/* Root of the page tree over `len` >= 1 bytes; equal to page_tree's for every length. */
void hash_pages_root(struct digest *ret_root, const uint8_t *data, size_t len);

/* Ways to do it, for tests and measurements. */
enum hash_pages_way { HASH_PAGES_SCALAR, HASH_PAGES_NEON, HASH_PAGES_AVX2, HASH_PAGES_AVX512 };

/* What this machine can do best. */
enum hash_pages_way hash_pages_best(void);

/* The same root by a given way, which the machine must support (checked). */
void hash_pages_root_by(enum hash_pages_way way,
                        struct digest *ret_root,
                        const uint8_t *data,
                        size_t len);

#endif
