/* What a kernel that is built for an application does with each item.
 *
 *   runtime.c   transactions, deposits and ends of pre-blocks     sandbox.h  runs a callback, and counts its steps
 *   calls.h     checks and runs a wallet call                      journal.h  undoes the writes of a failed item
 *   spent.h     the ids of calls that ran, and the clock           report.h   collects the item's outcome
 *   fees.h      the price of a call                                records.h  gives outcomes to a sequencer
 *   timers.h    the application's timers                          layout.h, migration.h  convert an older state */
#ifndef KERNEL_RUNTIME_RUNTIME_H
#define KERNEL_RUNTIME_RUNTIME_H

#include "rollup-kernel/kernel/runtime/sandbox.h"

enum runtime_mode {
    RUNTIME_APPLY,

    /* The engine trapped in this item, when it was alone in its step. It fails without any code of the application. */
    RUNTIME_TRAPPED,

    /* For a sequencer, which discards the state: common/wallet/outcome.h. */
    RUNTIME_ADMIT,
    RUNTIME_DRY_RUN,
};

struct runtime_item {
    enum outcome_kind kind;
    enum runtime_mode mode;
    struct bytes
        data; /* transaction or receiver; OUTCOME_TIMER runs the first timer, which is due */
    const struct funds *funds; /* of a deposit */
    struct application_context context;
    struct runtime_migration
        *migration; /* not NULL: the item is a call of `migrate`, whatever its kind */
};

/* First in each run that has items. The parameters must stay valid. */
void runtime_open(struct bytes parameters);

/* In a step. The outcome is valid until the next item; its place, number and hash are not set. */
struct outcome *runtime_apply(const struct runtime_item *item);

/* Before each step is committed. */
void runtime_save(void);

/* Last in a run that had runtime_open. */
void runtime_close(void);

/* True if the outcome shows a fault of the application, and not only of its user. */
bool runtime_is_fault(const struct outcome *outcome);

#endif
