/* One read of a rollup's state: checks that the rollup is the expected one, and then reads the chosen keys at the same block.
 *
 * It first asks whether the kernel is wrapped, and then reads only below WRAPPED_PREFIX, whatever the source says. The rest of
 * that storage belongs to the guest, which may write keys that look like DSN's. Each read asks again, because a rollup can
 * adopt DSN and leave it.
 *
 * It does no I/O, because members, sequencers and commands each send requests in their own way. The caller sends every request
 * that rollup_read_next gives, at once or in turn, and hands each answer to rollup_read_take. The read has ended when no request
 * is open and there is no next one. */
#ifndef COMMON_ROLLUP_READ_H
#define COMMON_ROLLUP_READ_H

#include "common/config/config.h"
#include "common/rollup/values.h"
#include "common/wrapped/wrapped.h"

/* The pointers outlive the read. */
struct rollup_source {
    /* The network's first. NULL: the caller has checked the rollup, or takes any; "head" and "finalized" can then move between
     * two keys. */
    const struct committee *committee;
    namespace_t namespace;
    struct bytes prefix;   /* of the kernel's paths */
    bool or_no_prefix;     /* if no kernel has run under the prefix, look at the root */
    const char *log;       /* the whole path of ROLLUP_ITEMS; NULL: the usual one */
    bool asks_if_replaced; /* see `has_replaced` */
};

struct rollup_request {
    uint32_t
        key; /* enum rollup_key; 0: the block's hash, the wrapper's progress, or a chain's name */
    char path[TEZOS_PATH_BYTES];
};

struct rollup_read {
    /* The result. All but OK come with a line, and without values:
     *
     *   ERR_IO          a request got no answer
     *   ERR_MALFORMED   no kernel writes that value
     *   ERR_NOT_FOUND   no DSN kernel has run, or a wrapped one has no committee
     *   ERR_CONFIG      the rollup is of another network or namespace */
    enum status status;
    struct error_line error;
    struct rollup_values values;
    bool
        has_replaced; /* with ERR_CONFIG, if the source asks: it has followed our chain, and never will again */

    /* These three also hold after a later failure. */
    bool is_wrapped;
    struct wrapped_progress progress; /* zero unless it is wrapped */
    struct rollup_source source;      /* with the prefix that was used */

    char block[ROLLUP_HASH_BYTES];
    enum {
        READ_HASH,
        READ_WRAPPER,
        READ_IDENTITY,
        READ_OWNER,
        READ_CHAINS,
        READ_VALUES,
        READ_ENDED
    } stage;
    uint32_t keys;   /* that the caller chose */
    uint32_t unsent; /* keys of this stage; before the keys, 1 for the one request */
    uint32_t open;   /* requests */
};

/* `block` is a hash, a level, "head" or "finalized". `keys` are of enum rollup_key. */
void rollup_read_start(struct rollup_read *read,
                       const struct rollup_source *source,
                       const char *block,
                       uint32_t keys);

/* False if there is nothing to send until an open request is answered. */
bool rollup_read_next(struct rollup_read *read, struct rollup_request *ret_request);

/* `json` is NULL if no answer came, and `failure` then says why. */
void rollup_read_take(struct rollup_read *read,
                      const struct rollup_request *request,
                      const json_t *json,
                      const char *failure);

#endif
