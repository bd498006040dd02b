/* The guest's addresses, in the host functions that the wrapper provides.
 *
 * The wrapper checks every address and size itself, and gives the host only valid ones. An invalid one could otherwise wrap
 * around into the wrapper's memory, or stop a rollup node, and the engines do not agree on the error. */
#ifndef KERNEL_WRAPPER_POINTERS_H
#define KERNEL_WRAPPER_POINTERS_H

#include "rollup-kernel/kernel/wrapper/guest.h"

/* The codes of Tezos' machine. */
enum guest_error {
    GUEST_KEY_TOO_LARGE = -1,
    GUEST_INVALID_KEY = -2,
    GUEST_INVALID_ACCESS = -4,
    GUEST_VALUE_TOO_LARGE = -5,
    GUEST_MEMORY_ACCESS = -6,
    GUEST_IO_TOO_LARGE = -7,
    GUEST_NEGATIVE = -8, /* a size or an offset from 2^31 on */
    GUEST_STOPPED = -8,  /* the guest does not see it */
    GUEST_READONLY = -9,
    GUEST_NOT_A_NODE = -10,
    GUEST_OUTBOX_FULL = -11,
    GUEST_BAD_INDEX = -12,
};

/* NULL unless all the bytes are in the guest's memory. */
uint8_t *guest_memory(uint32_t at, uint32_t len);

/* Writes at most `capacity` bytes of an answer, and returns how many, or an error. The rest of `capacity` may lie outside.
 * Tezos' machine fails for good at a capacity from 2^31 on; here that undoes the level. */
int32_t guest_put(uint32_t to, uint32_t capacity, const void *answer, uint32_t len);

#endif
