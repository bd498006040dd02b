/* The configuration that kernels of release 5b4c319 take. Its version byte is 1, like that of the
 * current layout (rollup-kernel/kernel/config.h), so the kernel's code decides which one applies.
 *
 *   body   version u8 (1) | network 32 | mode u8 | epoch u64 | vec<key 32, network key 32, stake u32>
 *          | governance option<20> | delayed inbox option<20> | application vec<u8>
 *
 * These kernels ignore both options, and have neither mode dal, a bridge nor an own application. */
#ifndef HOST_FIRST_LAYOUT_H
#define HOST_FIRST_LAYOUT_H

#include "rollup-kernel/kernel/config.h"

/* Errors as for config_decode. */
enum status first_layout_decode(struct config *ret_config, struct bytes body);

#endif
