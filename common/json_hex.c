#include "common/json_hex.h"

#include <stdlib.h>

#include "common/format/format.h"

json_t *json_hex(const void *data, size_t len)
{
    char *hex = malloc(2 * len + 1);

    CHECK(hex != NULL);
    hex_encode(hex, data, len);
    json_t *json = json_string(hex);
    free(hex);
    return json;
}
