#include "rollup-kernel/host/kernel_memory.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/format/format.h"

/* Beyond this size a memory is given back to the system. */
#define KEPT_BYTES_MAX ((size_t)16 << 20)

#define BLOCK_BYTES    ((size_t)65536) /* a page of WebAssembly */
#define CHUNK_BYTES    4096u

/* In so many runs, two look at every block, because a level has two kinds of runs. */
#define SURVEY_PERIOD 512u

/* Further threads share these. */
#define SPARES_MAX 32u

/* Invariants: size <= accessible <= capacity, and all bytes from `size` on are zero. */
struct memory {
    uint8_t *data;
    size_t size;
    size_t accessible;
    size_t capacity;
    bool has_moved;
    uint32_t runs;
    bool is_used[KEPT_BYTES_MAX / BLOCK_BYTES]; /* a survey has found the block changed */
};

static _Atomic(struct memory *) spares[SPARES_MAX];
static _Thread_local int failure;

static _Atomic(struct memory *) *spare_of_thread(void)
{
    static atomic_uint threads;
    static _Thread_local _Atomic(struct memory *) *spare;

    if (spare == NULL) spare = &spares[atomic_fetch_add(&threads, 1) % SPARES_MAX];
    return spare;
}

static void memory_free(struct memory *memory)
{
    if (memory != NULL) CHECK(munmap(memory->data, memory->capacity) == 0);
    free(memory);
}

static uint8_t *reserve(size_t capacity)
{
    void *data = mmap(NULL, capacity, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    return data == MAP_FAILED ? NULL : data;
}

static bool move(struct memory *memory, size_t capacity)
{
    uint8_t *data = reserve(capacity);

    if (data == NULL) return false;
    if (mprotect(data, memory->size, PROT_READ | PROT_WRITE) != 0) {
        CHECK(munmap(data, capacity) == 0);
        return false;
    }
    memcpy(data, memory->data, memory->size);
    CHECK(munmap(memory->data, memory->capacity) == 0);
    *memory = (struct memory){.data = data,
                              .size = memory->size,
                              .accessible = memory->size,
                              .capacity = capacity,
                              .has_moved = true};
    return true;
}

static wasmtime_error_t *on_grow(void *context, size_t size)
{
    struct memory *memory = context;

    if ((size > memory->capacity && !move(memory, size + memory->capacity)) ||
        (size > memory->accessible && mprotect(memory->data, size, PROT_READ | PROT_WRITE) != 0)) {
        failure = errno;
        return wasmtime_error_new(strerror(failure));
    }
    memory->size = size;
    memory->accessible = u64_max(memory->accessible, size);
    return NULL;
}

static uint8_t *on_get(void *context, size_t *ret_size, size_t *ret_capacity)
{
    const struct memory *memory = context;

    *ret_size = memory->size;
    *ret_capacity = memory->capacity;
    return memory->data;
}

/* False if all was zero. A page that was only read is the system's page of zeros, and takes no memory. */
static bool clear_block(uint8_t *block)
{
    static const uint8_t zeros[CHUNK_BYTES];
    bool was_changed = false;

    for (uint8_t *chunk = block; chunk < block + BLOCK_BYTES; chunk += CHUNK_BYTES) {
        if (memcmp(chunk, zeros, CHUNK_BYTES) == 0) continue;
        memset(chunk, 0, CHUNK_BYTES);
        was_changed = true;
    }
    return was_changed;
}

/* A short run touches a small part of the memory, and reading the rest would take longer than the run. So the system drops the blocks
 * that runs do not usually change. That costs little if they were not touched, and is right in any case. */
static void clear(struct memory *memory)
{
    const bool is_survey = memory->runs++ % SURVEY_PERIOD < 2;
    const size_t blocks = memory->size / BLOCK_BYTES;

    CHECK(memory->size % BLOCK_BYTES == 0 && memory->size <= KEPT_BYTES_MAX);
    for (size_t block = 0, end; block < blocks; block = end) {
        for (end = block + 1; end < blocks && memory->is_used[end] == memory->is_used[block];)
            end++;
        if (!is_survey && !memory->is_used[block] &&
            madvise(memory->data + block * BLOCK_BYTES, (end - block) * BLOCK_BYTES,
                    MADV_DONTNEED) == 0)
            continue;
        for (size_t i = block; i < end; i++)
            memory->is_used[i] |= clear_block(memory->data + i * BLOCK_BYTES);
    }
    memory->size = 0;
}

static bool trim(struct memory *memory)
{
    if (memory->accessible <= KEPT_BYTES_MAX) return true;
    const void *rest = mmap(memory->data + KEPT_BYTES_MAX, memory->accessible - KEPT_BYTES_MAX,
                            PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);

    memory->size = u64_min(memory->size, KEPT_BYTES_MAX);
    memory->accessible = KEPT_BYTES_MAX;
    return rest != MAP_FAILED;
}

static void on_release(void *context)
{
    struct memory *memory = context;

    if (!memory->has_moved && trim(memory)) {
        clear(memory);
        memory = atomic_exchange(spare_of_thread(), memory);
    }
    memory_free(memory);
}

/* Compiled code may rely on the memory not moving within `reserved` bytes. */
static wasmtime_error_t *on_new(void *context,
                                const wasmtime_memory_request_t *request,
                                wasmtime_linear_memory_t *ret_memory)
{
    const size_t reserved = request->reserved_size_in_bytes;
    struct memory *memory = atomic_exchange(spare_of_thread(), NULL);

    (void)context;
    CHECK(request->guard_size_in_bytes == 0);
    if (memory == NULL) {
        uint8_t *data = reserve(reserved);

        if (data == NULL) return wasmtime_error_new(strerror(errno));
        memory = malloc(sizeof *memory);
        CHECK(memory != NULL);
        *memory = (struct memory){.data = data, .capacity = reserved};
    }
    CHECK(memory->capacity >= reserved);
    wasmtime_error_t *error = on_grow(memory, request->minimum);
    if (error == NULL)
        *ret_memory = (wasmtime_linear_memory_t){memory, on_get, on_grow, on_release};
    else
        memory_free(memory);
    return error;
}

void kernel_memory_configure(wasm_config_t *config)
{
    wasmtime_config_host_memory_creator_set(config,
                                            &(wasmtime_memory_creator_t){.new_memory = on_new});
}

int kernel_memory_take_failure(void)
{
    const int taken = failure;

    failure = 0;
    return taken;
}
