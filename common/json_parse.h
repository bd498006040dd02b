/* Every program parses JSON here. A tree of jansson takes up to 80 times the bytes of its text, as for [{},{},...]. So a pass over
 * the text first adds up what its values would take, and the parser starts only if that is within a limit. The limits do not
 * count the characters of strings, which take at most four times their bytes while they are parsed. */
#ifndef COMMON_JSON_PARSE_H
#define COMMON_JSON_PARSE_H

#include <jansson.h>

#include "common/format/format.h"

/* The values may take so many bytes, plus so many for each byte of the text. */
#define JSON_SPARE_BYTES ((size_t)1 << 20)
#define JSON_FACTOR      4u

/* A flag for the larger limit, where an honest text can be a long list of small values: names in storage, outcomes, Micheline. */
#define JSON_DENSE             ((size_t)1 << 30)
#define JSON_DENSE_SPARE_BYTES ((size_t)16 << 20)
#define JSON_DENSE_FACTOR      12u

/* As json_loadb, with its flags and JSON_DENSE. `ret_error` may be NULL. */
json_t *json_parse(json_error_t *ret_error, struct bytes text, size_t flags);

#endif
