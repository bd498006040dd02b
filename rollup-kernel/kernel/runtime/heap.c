#include "rollup-kernel/kernel/runtime/heap.h"

#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"

#define PAGE_BYTES 65536u

/* Upper bounds on instructions. */
#define STEPS_OF_CALL       100u
#define STEPS_OF_NEW_PAGE   40000u
#define WORK_OF_COPIED_PAGE 80000u

/* A small copy stays here until the heap reaches it, so that most runs need little memory. */
#define NEAR_COPY_PAGE 8u

/* The linter reads this file as native code, which lacks these two. */
#ifdef __wasm__
#define MEMORY_SIZE()      __builtin_wasm_memory_size(0)
#define MEMORY_GROW(pages) __builtin_wasm_memory_grow(0, pages)
#endif

struct line {
    uint64_t words[8];
};

static uint32_t first_page;
static uint32_t pages;
static uint32_t saved_pages;
static uint32_t copy_page; /* where those are saved */

/* Volatile, so that the compiler does not call memset or memcpy, which take several times the instructions. */
static volatile struct line *page_at(uint32_t page)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
    return (volatile struct line *)(uintptr_t)((first_page + page) * PAGE_BYTES);
}

/* The application must not see that the machine is out of memory. */
static void reserve(uint32_t end)
{
    const size_t missing = (size_t)u64_minus(first_page + end, MEMORY_SIZE());

    if (missing > 0) CHECK(MEMORY_GROW(missing) != SIZE_MAX);
}

static void copy_saved(uint32_t to_page, uint32_t from_page)
{
    volatile struct line *to = page_at(to_page), *from = page_at(from_page);

    dsn_charge(saved_pages * WORK_OF_COPIED_PAGE);
    for (; to != page_at(to_page + saved_pages); to++, from++) {
#pragma clang loop unroll(full)
        for (size_t i = 0; i < 8; i++)
            to->words[i] = from->words[i];
    }
}

void heap_open(void)
{
    first_page = (uint32_t)MEMORY_SIZE();
}

static void save_at(uint32_t to_page, uint32_t from_page)
{
    reserve(to_page + saved_pages);
    copy_saved(to_page, from_page);
    copy_page = to_page;
}

void heap_save(void)
{
    saved_pages = pages;
    if (saved_pages > 0) save_at(2 * pages <= NEAR_COPY_PAGE ? NEAR_COPY_PAGE : HEAP_PAGES_MAX, 0);
}

void heap_restore(void)
{
    pages = saved_pages;
    if (saved_pages > 0) copy_saved(0, copy_page);
}

uint32_t dsn_heap_grow(uint32_t more)
{
    const uint32_t before = pages;

    _Static_assert(HEAP_PAGES_MAX * PAGE_BYTES == 16u << 20, "the message names the limit");
    sandbox_spend(STEPS_OF_CALL);
    if (more > HEAP_PAGES_MAX - pages) {
        sandbox_spend(20 * STEPS_OF_CALL);
        fault_set("the heap is full: a callback has 16 MiB"); /* if the application gives up */
        return UINT32_MAX;
    }
    sandbox_spend(more * STEPS_OF_NEW_PAGE);
    dsn_charge(more * STEPS_OF_NEW_PAGE); /* also beyond the step limit */
    pages += more;
    if (saved_pages > 0 && pages > copy_page) save_at(HEAP_PAGES_MAX, copy_page);
    reserve(pages);
    for (volatile struct line *line = page_at(before), *end = page_at(pages); line != end; line++) {
#pragma clang loop unroll(full)
        for (size_t i = 0; i < 8; i++)
            line->words[i] = 0;
    }
    return first_page + before;
}

uint32_t dsn_heap_size(void)
{
    sandbox_spend(STEPS_OF_CALL);
    return first_page + pages;
}
