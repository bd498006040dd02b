#include "consensus/api/share.h"

bool share_allows(const struct share *share,
                  struct namespace_range served,
                  namespace_t ns,
                  uint64_t amount,
                  uint64_t limit)
{
    const uint64_t reserved = limit / 2 / (1u + served.last - served.first);
    uint64_t total = amount, kept_free = 0;

    for (namespace_t other = served.first; other <= served.last; other++) {
        total += share->used[other];
        if (other != ns) kept_free += u64_minus(reserved, share->used[other]);
    }
    /* Just after namespaces were added, there may not be room for all reserves. */
    return total + (share->used[ns] + amount <= reserved ? 0 : kept_free) <= limit;
}
