/* Byte order of stored numbers and of SHA-512's words. */
#ifndef KERNEL_BYTE_ORDER_H
#define KERNEL_BYTE_ORDER_H

#include <stdint.h>

/* Converts to or from big-endian. WebAssembly has no such instruction, and each inlined copy takes
 * 90 bytes; wasm-opt merges the copies of this function into one. */
__attribute__((noinline, unused)) static uint64_t swap_bytes(uint64_t value)
{
#ifdef APPLICATION_OWN
    return __builtin_bswap64(value);
#else /* the plain kernel needs the room */
    uint64_t swapped = 0;

    for (int i = 0; i < 8; i++, value >>= 8)
        swapped = swapped << 8 | (value & 0xff);
    return swapped;
#endif
}

#endif
