/* Whether the state has the layout that the application declares (common/wallet/layout.h). migration.h converts it. */
#ifndef KERNEL_RUNTIME_LAYOUT_H
#define KERNEL_RUNTIME_LAYOUT_H

#include "common/wallet/wallet.h"

#ifdef APPLICATION_SANDBOX
#define HAS_LAYOUT true
#else
#define HAS_LAYOUT false
#endif

enum layout_status {
    LAYOUT_CURRENT,
    LAYOUT_MIGRATING, /* or on trial (trial.h): no item may be applied */
    LAYOUT_FAILED,    /* items are applied, but without the application */
};

/* For a new rollup. */
void layout_install(void);

/* First in each run, and after a migration has ended. */
void layout_open(void);

enum layout_status layout_status(void);

/* Unless the state is current: why no callback may see it, in at most OUTCOME_REASON_BYTES_MAX bytes. */
struct bytes layout_obstacle(void);

/* Before another kernel is activated, so that it tries its own migration. */
void layout_forget_failure(void);

#endif
