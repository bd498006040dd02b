/* Guests in the text format for the merger's tests, and a rollup that runs one of them, wrapped or bare. */
#ifndef TESTS_KERNEL_MERGER_GUESTS_H
#define TESTS_KERNEL_MERGER_GUESTS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rollup-kernel/host/host.h"

#define COUNT(array)       (sizeof(array) / sizeof(array)[0])

#define IMPORT(name, type) "(import \"smart_rollup_core\" \"" name "\" (func $" name " " type "))"

extern const struct wrap_request default_request;

/* These three return memory from malloc. */
char *format(const char *pattern, ...) __attribute__((format(printf, 1, 2)));
struct bytes assemble(const char *text);
struct bytes wrap_or_fail(struct bytes guest, const struct wrap_request *request);
void release(struct bytes bytes);

/* `piece`, so many times. Valid until the eighth next call. */
const char *repeat(const char *piece, size_t count);

/* A guest that runs case N for the message N, and stores its i64. `declarations` has its memory. */
struct bytes assemble_cases(const char *declarations, const char *const *cases, size_t count);

struct rollup {
    struct engine *engine;
    struct pvm *pvm;
    bool is_wrapped;
    int32_t level;
    char debug[256]; /* of the last case */
    size_t debug_len;
};

struct ending {
    enum wrapped_stop stop;
    int64_t value;   /* 0 unless the case has returned */
    bool has_failed; /* the engine itself has trapped */
    uint64_t steps;  /* wrapped only */
};

void rollup_open(struct rollup *ret_rollup, struct bytes kernel);
void rollup_close(struct rollup *rollup);
struct ending rollup_run(struct rollup *rollup, size_t number);

#endif
