/* An outcome's changed rows in the API (docs/reference/http.md#changed-rows). Each function returns a new reference. */
#ifndef SEQUENCER_ROWS_CHANGED_H
#define SEQUENCER_ROWS_CHANGED_H

#include "sequencer/outcomes/outcomes.h"

/* outcome_json, and with `has_rows` the first part of its changes. */
json_t *rows_outcome_json(const struct outcome_row *row,
                          const struct outcomes_view *view,
                          bool has_rows);

/* The part that a `more_rows` names. ERR_MALFORMED, or ERR_MISSING if the store has no outcome with those changes. */
enum status rows_part_json(json_t **ret_json, const struct outcomes_view *view, const char *name);

#endif
