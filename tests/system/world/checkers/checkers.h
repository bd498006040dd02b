/* The product's promises. A checker sees only what a user or an operator can see, and calls sim_fail with its name and a
 * colon first. A new checker needs a row in checkers.c. */
#ifndef TESTS_SYSTEM_WORLD_CHECKERS_CHECKERS_H
#define TESTS_SYSTEM_WORLD_CHECKERS_CHECKERS_H

#include <stdio.h>

#include "tests/system/world/clients.h"
#include "tests/system/world/record.h"

/* Any function may be NULL. Only `at_pause` and `at_rest` may block. */
struct checker {
    /* A pre-block was added to the record. */
    void (*on_recorded)(const struct recorded *item);
    /* A member has served one, which the record has by now. */
    void (*on_preblock)(const struct machine *machine, namespace_t ns, const struct subdag *subdag);
    /* A member says that it does not keep `index`, and that `next` is the next one that it has. */
    void (*on_pruned)(const struct machine *machine, namespace_t ns, uint64_t index, uint64_t next);
    void (*on_receipt)(const struct transaction *transaction);
    void (*on_log)(const struct machine *machine, const char *line);
    /* A node has answered /metrics. */
    void (*on_metrics)(const struct machine *machine, const char *metrics);
    void (*on_exit)(const struct machine *machine, const struct service *service);
    /* Twice a second, and always before the machine's `status`, `follows`, `retention` or full disk changes. */
    void (*on_status)(const struct machine *machine);
    /* The faults have ended and the traffic has stopped, but rollups may still be halted. */
    void (*at_pause)(void);
    /* After that, the rollups run again, and the checkers above this one are satisfied. */
    void (*at_rest)(void);
    /* Prints what it has checked, as "NAME COUNT, ". */
    void (*report)(FILE *out);
};

extern const struct checker health_checker, progress_checker, agreement_checker, receipts_checker,
    retention_checker, disk_checker;

/* ../../rollups/ */
extern const struct checker wallets_checker, ledger_checker, sequencers_checker, lies_checker;

/* ../../elections/ */
extern const struct checker election_checker;

/* ../../seats/ */
extern const struct checker seats_checker, users_checker, cost_checker;

void checkers_on_preblock(const struct machine *machine,
                          namespace_t ns,
                          const struct subdag *subdag);
void checkers_on_pruned(const struct machine *machine,
                        namespace_t ns,
                        uint64_t index,
                        uint64_t next);
void checkers_on_receipt(const struct transaction *transaction);
void checkers_on_log(const struct machine *machine, const char *line);
void checkers_on_metrics(const struct machine *machine, const char *metrics);
void checkers_on_exit(const struct machine *machine, const struct service *service);
void checkers_on_status(const struct machine *machine);
void checkers_at_pause(void);
void checkers_at_rest(void);
void checkers_report(FILE *out);

/* ---- retention.c ---- */

/* The first pre-block that the machine's flags, and its rollup, make it keep now. */
uint64_t retention_first_kept(const struct machine *machine, namespace_t ns);

/* Whether the machine has served this pre-block since it last lost its disk. */
bool retention_has_served(const struct machine *machine, namespace_t ns, uint64_t index);

#endif
