#include "consensus/node/l1/seen_settings.h"

static bool forbids_reveal(const struct rollup_read *read)
{
    return (read->values.present & ROLLUP_BRIDGE) != 0 &&
           (read->progress.flags & WRAPPED_ALLOWS_REVEAL) == 0;
}

void seen_settings_note(struct seen_settings *seen, const struct rollup_read *finalized)
{
    const uint64_t number = finalized->values.settings.number;

    CHECK(finalized->status == OK);
    seen->is_wrapped = finalized->is_wrapped;
    if (finalized->values.settings.mode == CONFIG_MODE_REVEAL)
        seen->first = number + 1;
    else if (forbids_reveal(finalized))
        seen->first = 0;
    else if (number > seen->end || number < seen->first)
        seen->first = number;
    seen->end = number + 1;
}

const struct rollup_values *seen_settings_cemented(const struct seen_settings *seen,
                                                   const struct rollup_read *cemented)
{
    static const struct rollup_values not_begun;
    const enum status status = cemented->status;

    if (status == ERR_IO || (cemented->is_wrapped && !seen->is_wrapped)) return NULL;
    if (seen->is_wrapped && (!cemented->is_wrapped || status == ERR_CONFIG)) return &not_begun;
    return status == OK || status == ERR_NOT_FOUND ? &cemented->values : NULL;
}

bool seen_settings_may_reveal(const struct seen_settings *seen,
                              const struct rollup_values *cemented)
{
    const bool has_settings = (cemented->present & ROLLUP_SETTINGS) != 0;

    return seen->first >= seen->end || cemented->settings.mode == CONFIG_MODE_REVEAL ||
           seen->first > (has_settings ? cemented->settings.number + 1 : 0);
}
