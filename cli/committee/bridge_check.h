/* What `dsn doctor` finds out about the bridge contract and the staker whitelist of one namespace's rollup. */
#ifndef CLI_COMMITTEE_BRIDGE_CHECK_H
#define CLI_COMMITTEE_BRIDGE_CHECK_H

#include "cli/committee/rollup_check.h"

#define BRIDGE_FINDINGS_MAX 2u

struct bridge_finding {
    const char *what;
    bool is_note; /* it does not change the exit code */
    struct rollup_finding finding;
};

/* Returns their number: 0 if the rollup takes no deposits, or if its node does not answer, which rollup_check reports. `l1_url`
 * may be "". */
size_t bridge_check(struct bridge_finding ret_findings[BRIDGE_FINDINGS_MAX],
                    const struct rollup_case *rollup,
                    const char *l1_url,
                    const char *tls_ca);

#endif
