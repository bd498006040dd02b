/* The record: each pre-block as the first member served it. Nothing is ever pruned from it. */
#ifndef TESTS_SYSTEM_WORLD_RECORD_H
#define TESTS_SYSTEM_WORLD_RECORD_H

#include "proto/subdag.h"
#include "tests/system/world/machines.h"

struct recorded {
    struct preblock header;
    struct digest digest;
    struct subdag subdag; /* over the record's own copy */
    const struct machine *source;
    uint64_t seen;
    uint64_t log_bytes; /* that its batches take in a node's log */
};

/* NULL if no member has served it. */
const struct recorded *record_at(namespace_t ns, uint64_t index);

/* The highest index that a member has served; 0: none. */
uint64_t record_tip(namespace_t ns);

/* The sum of `log_bytes` from `first` to `last`. */
uint64_t record_log_bytes(namespace_t ns, uint64_t first, uint64_t last);

/* Adds a pre-block unless the record has that index. Returns whether it did. */
bool record_add(const struct machine *source, namespace_t ns, const struct subdag *subdag);

/* Walks the batches of a pre-block in their order. Begin with batches_of. */
struct batches {
    struct reader payloads, payload;
};
struct batches batches_of(const struct subdag *subdag);
bool batches_next(struct bytes *ret_batch, struct batches *batches);

#endif
