#include "common/membership/namespace_start.h"

#include <inttypes.h>

enum status namespace_start(const struct committee **ret_committee,
                            struct network *network,
                            namespace_t ns,
                            struct error_line *error)
{
    const struct committee_file *newest = &network->newest;
    struct error_line reason;

    if (ns == 0) {
        *ret_committee = &network->first.committee;
        return OK;
    }
    if (ns > newest->last_namespace && network_ask(network, &reason) != OK)
        return error_line_set(
            error, ERR_IO, "--namespace: no handover beside --committee adds namespace %u, and %s",
            ns, reason.text);
    if (ns > newest->last_namespace)
        return error_line_set(error, ERR_CONFIG,
                              "--namespace: unknown namespace %u; the last one in epoch %" PRIu64
                              " is %u (dsn committee next --namespaces adds more)",
                              ns, newest->committee.epoch, newest->last_namespace);

    uint64_t epoch = network->first.committee.epoch;
    while (committee_file_last_namespace(&lineage_end(network->lineage, epoch)->change) < ns)
        epoch++;
    *ret_committee = lineage_committee(network->lineage, epoch + 1);
    return OK;
}
