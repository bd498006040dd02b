#include "rollup-kernel/kernel/wrapper/pointers.h"

#include "rollup-kernel/kernel/wrapper/run_limits.h"

#define WASM_PAGE_BYTES UINT64_C(65536)
#define GUEST_BASE      (WRAPPED_MEMORY_PAGES * WASM_PAGE_BYTES)

#ifdef __wasm__
#define MEMORY_PAGES() __builtin_wasm_memory_size(0)
#else
#define MEMORY_PAGES() 0 /* for static analysis, which compiles natively */
#endif

uint8_t *guest_memory(uint32_t at, uint32_t len)
{
    const uint64_t address = GUEST_BASE + at;

    if (address + len > MEMORY_PAGES() * WASM_PAGE_BYTES) return NULL;
    return (uint8_t *)(uintptr_t)address;
}

int32_t guest_put(uint32_t to, uint32_t capacity, const void *answer, uint32_t len)
{
    const uint32_t taken = len < capacity ? len : capacity;
    uint8_t *target = guest_memory(to, taken);

    if (capacity > INT32_MAX) {
        limits_refuse_call();
        return GUEST_STOPPED;
    }
    if (taken == 0) return 0;
    if (target == NULL) return GUEST_MEMORY_ACCESS;
    memcpy(target, answer, taken);
    return (int32_t)taken;
}
