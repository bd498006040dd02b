/* The outcome object of docs/reference/http.md. */
#ifndef SEQUENCER_OUTCOMES_JSON_H
#define SEQUENCER_OUTCOMES_JSON_H

#include <jansson.h>

#include "sequencer/outcomes/history.h"

/* Each returns a new reference. */
json_t *outcome_json(const struct outcome_row *row, const struct outcomes_view *view);

/* Of a query on the state after `preblock`. */
json_t *outcome_query_json(const struct outcome *outcome, uint64_t preblock);

/* In decimal, as a string. */
json_t *json_amount(dsn_amount amount);

/* Its text, or hex if the bytes are no token. */
json_t *json_token(const struct dsn_token *token);
json_t *json_address(struct bytes bytes); /* likewise */

/* Each byte that is zero or not part of valid UTF-8 becomes U+FFFD. */
json_t *json_text(struct bytes text);

#endif
