/* Bytes as a JSON string. */
#ifndef COMMON_JSON_HEX_H
#define COMMON_JSON_HEX_H

#include <jansson.h>

/* A new reference to a string of lowercase hex, without 0x. */
json_t *json_hex(const void *data, size_t len);

#endif
