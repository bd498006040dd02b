/* Whether strangers can buy the power to replace a rollup's kernel (docs/spec/elections.md#terms).
 *
 * Terms that are not guarded only declare that every rollup is wrapped or governed, and nodes cannot check that. So each command
 * that has both a network and a kernel checks it here. All of this is as of the newest known handover, and asks no member. */
#ifndef CLI_COMMITTEE_FOR_SALE_H
#define CLI_COMMITTEE_FOR_SALE_H

#include "common/membership/membership.h"

enum sale_verdict {
    SALE_NO_SEATS,
    SALE_GUARDED,
    SALE_OPEN,    /* the seats have a third of the stake or more */
    SALE_UNKNOWN, /* the handovers or the terms cannot be read */
};

struct sale {
    enum sale_verdict verdict;
    bool
        is_declared_wrapped; /* the namespace; members can then make the terms open without checking it again */
    struct error_line line; /* the verdict in words */
};

struct sale sale_of_network(const struct network *network, namespace_t ns);

/* The same for committee.json and the handovers beside it. */
struct sale sale_of_file(const char *path, namespace_t ns);

/* Whether a quorum can replace a kernel. */
enum replacement {
    REPLACEMENT_NEVER,
    REPLACEMENT_IF_ALLOWED, /* a custom kernel: its file does not show whether it calls dsn_allow_upgrades */
    REPLACEMENT_ALWAYS,
};

enum replacement replacement_of_kernel(struct bytes wasm, bool is_governed);

#define SALE_DANGER            "the buyers could replace the kernel and take all deposits"
#define SALE_DANGER_IF_ALLOWED "if this custom kernel calls dsn_allow_upgrades, " SALE_DANGER
#define SALE_DECLARED                                                                           \
    "the election's terms declare this namespace's rollup as wrapped, so the members can sell " \
    "more seats without checking its kernel"

#endif
