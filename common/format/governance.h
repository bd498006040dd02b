/* The decisions of a rollup's governance, and what the kernel stores about them. docs/spec/governance.md has the rules.
 *
 *   "DSNGOV" 01 | root 32                                          announces a kernel; zeros cancel
 *   "DSNGOV" 02 | chain id 32 | namespace u8 | committee record    replaces the committee; nothing after 02 cancels */
#ifndef COMMON_FORMAT_GOVERNANCE_H
#define COMMON_FORMAT_GOVERNANCE_H

#include "common/format/format.h"
#include "common/format/micheline.h"

#define GOVERNANCE_MAGIC "DSNGOV"

enum governance_tag { GOVERNANCE_NONE, GOVERNANCE_KERNEL, GOVERNANCE_COMMITTEE };

/* The hash of the contract's KT1 address. */
#define GOVERNANCE_PATH "/governance"

/* While a replacement waits: the level from which it is due, u64 LE, and the body of decision 02. */
#define SUCCESSOR_PATH "/successor"

/* After a replacement. It begins with what the kernel adds to a pre-block's index for the application, u64 LE. */
#define SUCCESSOR_BASE_PATH "/state/base"

/* Has an empty value for each chain that the rollup has followed, named by successor_chain_key. */
#define CHAINS_PATH "/chains"

/* `value` is the Micheline of a transfer: bytes inside any Left and Right, so that it fits every rollup's type. The tag may be
 * one that no release defines. */
static inline uint8_t governance_decode(struct bytes *ret_body, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len), ahead = reader;

    for (uint16_t side; (side = reader_u16(&ahead)) == MICHELINE_LEFT || side == MICHELINE_RIGHT;)
        reader = ahead;
    const struct bytes bytes = micheline_read_list(&reader, MICHELINE_BYTES);
    const size_t at = sizeof GOVERNANCE_MAGIC - 1;

    if (!reader_done(&reader) || bytes.len <= at || memcmp(bytes.data, GOVERNANCE_MAGIC, at) != 0)
        return GOVERNANCE_NONE;
    *ret_body = (struct bytes){bytes.data + at + 1, bytes.len - at - 1};
    return bytes.data[at];
}

struct successor {
    struct digest chain_id;
    namespace_t ns;
    struct committee committee; /* of the chain's first epoch */
};

/* The body of decision 02. In namespace 0 a chain's id is the digest of its first committee. */
static inline bool successor_decode(struct successor *ret_successor, struct reader *reader)
{
    reader_copy(reader, &ret_successor->chain_id, sizeof ret_successor->chain_id);
    ret_successor->ns = reader_u8(reader);
    return committee_decode(&ret_successor->committee, reader) == OK && reader_done(reader) &&
           ret_successor->ns < NAMESPACES_MAX &&
           (ret_successor->ns > 0 ||
            digest_equal(&ret_successor->chain_id, &ret_successor->committee.digest));
}

static inline struct digest successor_chain_key(const struct digest *chain_id, namespace_t ns)
{
    const struct bytes parts[] = {{chain_id->bytes, sizeof chain_id->bytes}, {&ns, sizeof ns}};
    struct digest key = *chain_id;

    if (ns > 0) crypto_hash(&key, parts, 2);
    return key;
}

#endif
