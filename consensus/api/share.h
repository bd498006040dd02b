/* A limit that namespaces share. Half of it is reserved for them in equal parts, and the rest goes to whoever asks first.
 * A single namespace gets all of it. */
#ifndef CONSENSUS_API_SHARE_H
#define CONSENSUS_API_SHARE_H

#include "common/format/format.h"

/* Inclusive. */
struct namespace_range {
    namespace_t first;
    namespace_t last;
};

struct share {
    uint64_t used[NAMESPACES_MAX];
};

/* Whether `ns` may use `amount` more. */
bool share_allows(const struct share *share,
                  struct namespace_range served,
                  namespace_t ns,
                  uint64_t amount,
                  uint64_t limit);

#endif
