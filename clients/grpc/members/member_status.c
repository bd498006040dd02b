/* Reads what members say about their own state. */
#include <jansson.h>

#include "clients/grpc/members/members.h"

bool member_claims_backed(uint64_t *ret_index,
                          const struct member_claim *claims,
                          uint32_t count,
                          stake_t needed)
{
    bool is_backed = false;

    for (uint32_t i = 0; i < count; i++) {
        stake_t stake = 0;

        for (uint32_t other = 0; other < count; other++)
            if (claims[other].index >= claims[i].index) stake += claims[other].stake;
        if (stake < needed || (is_backed && claims[i].index <= *ret_index)) continue;
        is_backed = true;
        *ret_index = claims[i].index;
    }
    return is_backed;
}

const json_t *member_status_chain(const json_t *status, namespace_t ns)
{
    const json_t *chains = json_object_get(status, "namespaces");

    if (ns == 0) return status;
    for (size_t i = 0; i < json_array_size(chains); i++) {
        const json_t *chain = json_array_get(chains, i);

        if (json_integer_value(json_object_get(chain, "namespace")) == ns) return chain;
    }
    return NULL;
}
