/* JSON-RPC ids beyond jansson's integers, which end at 2^63 - 1. Inside, such a number is a string of a mark and its digits. */
#ifndef SEQUENCER_API_LONG_IDS_H
#define SEQUENCER_API_LONG_IDS_H

#include <jansson.h>

#include "common/config/config.h"

/* For a body that text_json_parse has refused with `error`. NULL, with the line of its first other fault, if it is not JSON. */
json_t *long_ids_parse(struct bytes body, struct error_line *error);

/* The text of a reply, whose ids are numbers again. From malloc. */
char *long_ids_dump(const json_t *reply);

#endif
