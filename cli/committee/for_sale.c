#include "cli/committee/for_sale.h"

#include <inttypes.h>

#include "common/election/election.h"
#include "rollup-kernel/host/host.h"

static struct sale unknown(const struct error_line *why)
{
    struct sale sale = {.verdict = SALE_UNKNOWN};

    (void)error_line_set(&sale.line, OK, "not checked whether the committee is for sale: %.300s",
                         why->text);
    return sale;
}

struct sale sale_of_network(const struct network *network, namespace_t ns)
{
    struct sale sale = {.verdict = SALE_NO_SEATS};
    struct election_terms terms;
    const enum status status = terms_newest(&terms, network->lineage, &sale.line);

    if (status != OK) return status == ERR_NOT_FOUND ? sale : unknown(&sale.line);
    sale.is_declared_wrapped = ns < terms.wrapped;
    if (terms.seats == 0) return sale;
    sale.verdict = terms_are_guarded(&terms, &network->newest) ? SALE_GUARDED : SALE_OPEN;
    (void)error_line_set(
        &sale.line, OK, "the committee of epoch %" PRIu64 " is %s", network->newest.committee.epoch,
        sale.verdict == SALE_GUARDED ? "guarded: its seats have less than a third of the stake"
                                     : "for sale: its seats have a third of the stake or more");
    return sale;
}

struct sale sale_of_file(const char *path, namespace_t ns)
{
    static struct network network; /* large */
    struct error_line error;
    const struct sale sale = network_load(&network, path, &error) == OK
                                 ? sale_of_network(&network, ns)
                                 : unknown(&error);

    network_close(&network);
    return sale;
}

enum replacement replacement_of_kernel(struct bytes wasm, bool is_governed)
{
    /* Kernels of release 5b4c319 have no upgrades. */
    if (pack_is_wrapped(wasm) || pack_is_foreign(wasm) || pack_takes_first_layout(wasm) ||
        (is_governed && pack_obeys_governance(wasm)))
        return REPLACEMENT_NEVER;
    if (pack_is_stock_kernel(wasm) || kernel_has(wasm, KERNEL_APPLICATION))
        return REPLACEMENT_ALWAYS;
    return REPLACEMENT_IF_ALLOWED;
}
