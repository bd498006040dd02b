#include "consensus/succession/succession.h"

bool retirement_is_due(struct retirement *retirement,
                       const struct ended_epoch *epoch,
                       uint64_t now_us)
{
    if (epoch->progress != retirement->progress || !epoch->is_present_ready)
        *retirement = (struct retirement){epoch->progress, now_us};

    const bool is_stuck =
        !epoch->is_whole && now_us - retirement->progress_us > RETIREMENT_STUCK_US;
    const bool is_old = epoch->number + EPOCHS_RUNNING < epoch->newest;

    return epoch->has_alarm || is_stuck || (is_old && !epoch->can_carry);
}
