/* The end of an epoch: the pre-block whose payload is the body of a change (common/format/change.h).
 *
 *   accepted --> its epoch is closed (verify.h) --> the cursor comes, the body is there --> /authorities/E --> /epoch
 *
 * All that is done before the application sees the end of the pre-block, and may be done twice: so no trap, its own or the
 * application's, changes the outcome. A record that no node would take leaves the pre-block unapplied for good, and its index
 * in /fault/handover. There is no committee then, and the bridge goes on as it does without one. */
#ifndef KERNEL_HANDOVER_H
#define KERNEL_HANDOVER_H

#include "common/format/format.h"

/* The committee of /epoch. */
void handover_read_committee(struct committee *ret_committee);

/* The present committee as seat_terms_appoint makes it, until the next call. It is unchanged unless the kernel knows guarded
 * terms of this epoch. */
const struct committee *handover_appointed(const struct committee *committee);

/* Makes the next committee the present one. False when the pre-block must stay unapplied, also while the kernel that it
 * names is not ready; `memory` is for that one (upgrade.h). */
bool handover_apply(uint8_t *memory,
                    const struct preblock *preblock,
                    struct bytes body,
                    const struct digest *network);

#endif
