#include "tests/system/world/checkers/checkers.h"

static const struct checker *const checkers[] = {
    &health_checker,     &seats_checker,     &election_checker, &wallets_checker,
    &progress_checker,   &agreement_checker, &receipts_checker, &ledger_checker,
    &sequencers_checker, &users_checker,     &cost_checker,     &lies_checker,
    &retention_checker,  &disk_checker,
};

#define CALL_EACH(function, ...)                                      \
    for (size_t i = 0; i < sizeof checkers / sizeof checkers[0]; i++) \
        if (checkers[i]->function != NULL) checkers[i]->function(__VA_ARGS__)

void checkers_on_preblock(const struct machine *machine,
                          namespace_t ns,
                          const struct subdag *subdag)
{
    if (record_add(machine, ns, subdag)) CALL_EACH(on_recorded, record_at(ns, subdag->id));
    CALL_EACH(on_preblock, machine, ns, subdag);
}

void checkers_on_pruned(const struct machine *machine,
                        namespace_t ns,
                        uint64_t index,
                        uint64_t next)
{
    CALL_EACH(on_pruned, machine, ns, index, next);
}

void checkers_on_receipt(const struct transaction *transaction)
{
    CALL_EACH(on_receipt, transaction);
}

void checkers_on_log(const struct machine *machine, const char *line)
{
    CALL_EACH(on_log, machine, line);
}

void checkers_on_metrics(const struct machine *machine, const char *metrics)
{
    CALL_EACH(on_metrics, machine, metrics);
}

void checkers_on_exit(const struct machine *machine, const struct service *service)
{
    CALL_EACH(on_exit, machine, service);
}

void checkers_on_status(const struct machine *machine)
{
    CALL_EACH(on_status, machine);
}

void checkers_at_pause(void)
{
    CALL_EACH(at_pause, );
}

void checkers_at_rest(void)
{
    CALL_EACH(at_rest, );
}

void checkers_report(FILE *out)
{
    CALL_EACH(report, out);
}
