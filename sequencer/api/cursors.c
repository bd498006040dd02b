#include "sequencer/api/cursors.h"

#include <stdio.h>

/* A cursor that has passed a false pre-block names that one, so it is refused once the true one is known. */
static struct cursor_history history_of(const struct sequencer *sequencer,
                                        const struct outcome_cursor *cursor)
{
    const struct chain *chain = sequencer_chain(sequencer);
    const uint64_t index = cursor->seen.preblock;
    const struct digest *early = sequencer_early_digest(sequencer, index);

    CHECK(sequencer_address(sequencer) != NULL);
    return (struct cursor_history){.chain = chain_digest(chain, 0),
                                   .rollup = {sequencer_address(sequencer), DA_ADDRESS_BYTES},
                                   .last = early != NULL ? early : chain_digest(chain, index),
                                   .replays = sequencer_replays(sequencer)};
}

void cursor_text(char ret_text[CURSOR_TEXT_MAX],
                 const struct sequencer *sequencer,
                 const struct outcome_cursor *cursor)
{
    const struct cursor_history history = history_of(sequencer, cursor);

    cursor_name_write(ret_text, &history, cursor);
}

enum cursor_origin cursor_parse(struct outcome_cursor *ret_cursor,
                                const struct sequencer *sequencer,
                                const char *text)
{
    if (!outcome_cursor_parse(ret_cursor, text)) return CURSOR_MALFORMED;
    const struct cursor_history history = history_of(sequencer, ret_cursor);
    return cursor_name_check(&history, ret_cursor, text);
}

bool cursor_is_ahead(struct sequencer *sequencer, const struct outcome_cursor *cursor)
{
    const struct ahead *ahead = sequencer_ahead(sequencer);
    const struct outcomes_view view = ahead_outcomes(ahead);
    const char *reason;
    const struct durable *state = ahead_state(ahead, &reason);
    char path[ROLLUP_PATH_BYTES];

    CHECK(state != NULL);
    (void)snprintf(path, sizeof path, "%s/forced", sequencer_prefix(sequencer));
    /* The store can have more than the state after a restart, and less after a copy. */
    return cursor->seen.preblock >
               u64_max(ahead_figures(ahead).optimistic, outcomes_cursor_now(&view).seen.preblock) ||
           cursor->forcings > u64_max(view.forcings, durable_number(state, durable_path(path)));
}

bool cursor_is_unknown(struct sequencer *sequencer, const struct outcome_cursor *cursor)
{
    struct sequencer_status status;

    sequencer_get_status(sequencer, &status);
    return status.unready == NULL && (cursor->seen.preblock > status.tip ||
                                      cursor->forcings > sequencer_state(sequencer)->forcings);
}
