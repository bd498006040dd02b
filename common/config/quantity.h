/* Numbers, sizes and durations as people write them.
 *
 *     sizes      4096, 64KiB, 1.5GiB, 10 GB   kB, MB, GB, TB: powers of 1000; KiB to TiB, Ki to Ti: of 1024
 *     durations  250us, 1.5s, 1m30s, 30 days  us, ms, s, m, h, d, w, the largest first; 0 needs no unit
 *
 * A fraction is rounded down to bytes or microseconds, but never to 0. Each function returns NULL, or why the text is
 * refused; that is "" when there is no more to say than what was expected. */
#ifndef COMMON_CONFIG_QUANTITY_H
#define COMMON_CONFIG_QUANTITY_H

#include <stdint.h>

const char *quantity_number(uint64_t *ret, const char *text);
const char *quantity_size(uint64_t *ret_bytes, const char *text);
const char *quantity_duration(uint64_t *ret_us, const char *text);

#endif
