/* The outcome object of docs/reference/rollup-api.md. */
#ifndef SEQUENCER_OUTCOMES_JSON_H
#define SEQUENCER_OUTCOMES_JSON_H

#include <jansson.h>

#include "sequencer/outcomes/store.h"

/* Each returns a new reference. `finalized` is the last pre-block whose outcomes are final. */
json_t *outcome_json(const struct outcome_row *row, uint64_t finalized);

/* Of a query on the state after `preblock`. */
json_t *outcome_query_json(const struct outcome *outcome, uint64_t preblock);

/* In decimal, as a string. */
json_t *json_amount(dsn_amount amount);

/* Its text, or hex if the bytes are no token. */
json_t *json_token(const struct dsn_token *token);

#endif
