/* malloc for small blocks, with a list of free blocks for each size. All simulated processes share one heap, and glibc's
 * allocator and its page faults took a fifth of a run. Builds with a sanitizer leave this file out, and find misuse. */
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/format/base.h"

#define GRAIN_BYTES     16u
#define SMALL_BYTES_MAX 8192u

/* Above this size, blocks are rounded up to multiples of it, so that few sizes remain. */
#define COARSE_BYTES 512u

/* A slab has blocks of one size. Slabs that are never touched cost nothing. */
#define SLAB_BYTES ((size_t)64 << 10)
#define SLABS_MAX  ((size_t)1 << 17)

void *libc_malloc(size_t size) __asm__("__libc_malloc");
void *libc_calloc(size_t count, size_t size) __asm__("__libc_calloc");
void *libc_realloc(void *block, size_t size) __asm__("__libc_realloc");
void libc_free(void *block) __asm__("__libc_free");

struct free_block {
    struct free_block *next;
};

static uint8_t *slabs;
static atomic_size_t slabs_count;
static uint16_t block_bytes[SLABS_MAX];

/* For each real thread, because the WebAssembly engine may start some. */
static _Thread_local struct free_block *free_blocks[SMALL_BYTES_MAX / GRAIN_BYTES + 1];

static void give_back(void *block, size_t size)
{
    struct free_block **list = &free_blocks[size / GRAIN_BYTES];

    CHECK(*list != block);
    ((struct free_block *)block)->next = *list;
    *list = block;
}

/* The first call comes before a second thread exists. */
static void add_slab(size_t size)
{
    const size_t index = slabs_count++;

    if (slabs == NULL) {
        slabs = mmap(NULL, SLABS_MAX * SLAB_BYTES, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        CHECK(slabs != MAP_FAILED);
        (void)madvise(slabs, SLABS_MAX * SLAB_BYTES, MADV_HUGEPAGE);
    }
    CHECK(index < SLABS_MAX);
    block_bytes[index] = (uint16_t)size;
    for (size_t i = SLAB_BYTES / size; i > 0; i--)
        give_back(slabs + index * SLAB_BYTES + (i - 1) * size, size);
}

static void *take(size_t wanted)
{
    const size_t grain = wanted > COARSE_BYTES ? COARSE_BYTES : GRAIN_BYTES;
    const size_t size = (u64_max(wanted, 1) + grain - 1) & ~(grain - 1);
    struct free_block **list = &free_blocks[size / GRAIN_BYTES];

    if (*list == NULL) add_slab(size);
    struct free_block *block = *list;
    *list = block->next;
    return block;
}

/* 0 for NULL and for a block of glibc. */
static size_t size_of(const void *block)
{
    const size_t index = ((uintptr_t)block - (uintptr_t)slabs) / SLAB_BYTES;

    return index < SLABS_MAX ? block_bytes[index] : 0;
}

void *malloc(size_t size)
{
    return size <= SMALL_BYTES_MAX ? take(size) : libc_malloc(size);
}

void *calloc(size_t nmemb, size_t size)
{
    if (nmemb > SMALL_BYTES_MAX || size > SMALL_BYTES_MAX || nmemb * size > SMALL_BYTES_MAX)
        return libc_calloc(nmemb, size);
    return memset(take(nmemb * size), 0, nmemb * size);
}

void free(void *ptr)
{
    const size_t size = size_of(ptr);

    if (size > 0)
        give_back(ptr, size);
    else
        libc_free(ptr);
}

void *realloc(void *ptr, size_t size)
{
    const size_t before = size_of(ptr);

    if (ptr == NULL) return malloc(size);
    if (before == 0) return libc_realloc(ptr, size);
    if (size <= before) return ptr;
    void *larger = malloc(size);
    if (larger == NULL) return NULL;
    memcpy(larger, ptr, before);
    give_back(ptr, before);
    return larger;
}
