/* Fields of JSON from another program. Each function takes NULL, and a value of any type. */
#ifndef COMMON_JSON_FIELDS_H
#define COMMON_JSON_FIELDS_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

/* "" if it is missing or no string. */
static inline const char *json_text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

static inline bool json_has_text(const json_t *object, const char *name, const char *text)
{
    const char *found = json_string_value(json_object_get(object, name));

    return found != NULL && strcmp(found, text) == 0;
}

/* Of a Micheline primitive, or of a sequence, which is how L1 writes a long pair. NULL if it is missing. */
static inline json_t *json_argument(const json_t *node, size_t index)
{
    return json_array_get(json_is_array(node) ? node : json_object_get(node, "args"), index);
}

#endif
