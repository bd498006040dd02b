/* The flags that shape a guest's levels, for each program that wraps a kernel. */
#ifndef HOST_WRAP_FLAGS_H
#define HOST_WRAP_FLAGS_H

#include "rollup-kernel/host/wrap/wrap.h"

enum { WRAP_LEVEL_CLOCK, WRAP_LEVEL_COUNT };
extern const char *const wrap_levels[];

struct wrap_flags {
    uint32_t level;
    uint64_t steps;
};

/* Rows of a program's fields, for a struct wrap_flags at offset `at`. Each help text begins with `when`. */
/* clang-format off */
#define WRAP_FLAGS_FIELDS(at, when)                                                                \
    {"level", CONFIG_CHOICE, (at) + offsetof(struct wrap_flags, level), "clock", 0, 0, wrap_levels,\
     when "the guest's level number rises every 6 s, or with each of its levels", 0},              \
    {"steps", CONFIG_U64, (at) + offsetof(struct wrap_flags, steps), "30000000000", 1,             \
     WRAP_STEPS_MAX, NULL, when "instructions of a guest's run, for each transaction", 0}
/* clang-format on */

struct wrap_request wrap_flags_request(const struct wrap_flags *flags);

/* The name of a flag that differs from its default, or NULL. */
const char *wrap_flags_changed(const struct wrap_flags *flags);

#endif
