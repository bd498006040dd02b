/* swapcontext makes a system call at each switch, so it serves only to enter a new stack. */
#undef _FORTIFY_SOURCE /* NOLINT: its longjmp refuses to change stacks */
#include "tests/system/machine/context.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#include "common/format/base.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#define START_SWITCH  __sanitizer_start_switch_fiber
#define FINISH_SWITCH __sanitizer_finish_switch_fiber
#else
#define START_SWITCH(save, bottom, size)  ((void)(save), (void)(bottom))
#define FINISH_SWITCH(save, bottom, size) ((void)(save), (void)(size))
#define ASAN_UNPOISON_MEMORY_REGION(address, size)
#endif

/* As much as a real thread has. Pages that are never touched cost nothing. */
#define STACK_BYTES     (8u << 20)
#define GUARD_BYTES     (1u << 20)
#define FREE_STACKS_MAX 4096u

static jmp_buf scheduler;
static const void *scheduler_stack;
static size_t scheduler_stack_bytes;
static void (*first_entry)(void);
static void *free_stacks[FREE_STACKS_MAX];
static size_t free_stacks_count;

static void *take_stack(void)
{
    if (free_stacks_count > 0) {
        void *stack = free_stacks[--free_stacks_count];

        ASAN_UNPOISON_MEMORY_REGION(stack, STACK_BYTES);
        return stack;
    }
    uint8_t *memory = mmap(NULL, GUARD_BYTES + STACK_BYTES, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    CHECK(memory != MAP_FAILED);
    CHECK(mprotect(memory, GUARD_BYTES, PROT_NONE) == 0);
    return memory + GUARD_BYTES;
}

static void begin(void)
{
    FINISH_SWITCH(NULL, &scheduler_stack, &scheduler_stack_bytes);
    first_entry();
    abort();
}

static _Noreturn void enter(struct context *context, void **sanitizer_state)
{
    static ucontext_t start;

    if (context->stack != NULL) {
        START_SWITCH(sanitizer_state, context->stack, STACK_BYTES);
        _longjmp(context->registers, 1);
    }
    context->stack = take_stack();
    CHECK(getcontext(&start) == 0);
    start.uc_stack = (stack_t){.ss_sp = context->stack, .ss_size = STACK_BYTES};
    makecontext(&start, begin, 0);
    START_SWITCH(sanitizer_state, context->stack, STACK_BYTES);
    (void)setcontext(&start);
    abort();
}

void context_resume(struct context *context, void (*entry)(void))
{
    void *sanitizer_state = NULL;

    first_entry = entry;
    if (_setjmp(scheduler) == 0) enter(context, &sanitizer_state);
    FINISH_SWITCH(sanitizer_state, NULL, NULL);
}

void context_suspend(struct context *context)
{
    void *sanitizer_state = NULL;

    if (_setjmp(context->registers) == 0) {
        START_SWITCH(&sanitizer_state, scheduler_stack, scheduler_stack_bytes);
        _longjmp(scheduler, 1);
    }
    FINISH_SWITCH(sanitizer_state, NULL, NULL);
}

void context_release(struct context *context)
{
    if (context->stack == NULL) return;
    CHECK(free_stacks_count < FREE_STACKS_MAX);
    free_stacks[free_stacks_count++] = context->stack;
    context->stack = NULL;
}
