#include "common/config/value.h"

#include <stdlib.h>

#include "common/config/pasted.h"
#include "common/config/quantity.h"

static const char blanks[] = " \t\r\n";

void config_flag_name(char *ret, const struct config_field *field)
{
    snprintf(ret, CONFIG_NAME_BYTES_MAX, "%s", field->name);
    for (char *c = ret; *c != '\0'; c++) {
        if (*c == '_') *c = '-';
    }
}

void config_variable_name(char *ret, const struct config_field *field)
{
    snprintf(ret, CONFIG_NAME_BYTES_MAX, "DSN_%s", field->name);
    for (char *c = ret; *c != '\0'; c++) {
        if (*c >= 'a' && *c <= 'z') *c = (char)(*c - 'a' + 'A');
    }
}

bool config_is_hidden(const struct config_field *field)
{
    return strncmp(field->name, "test_", strlen("test_")) == 0;
}

static uint64_t field_max(const struct config_field *field)
{
    if (field->max != 0) return field->max;
    return field->kind == CONFIG_U32 ? UINT32_MAX : UINT64_MAX;
}

static bool store_number(const struct config_field *field, void *at, uint64_t value)
{
    if (value < field->min || value > field_max(field)) return false;
    if (field->kind == CONFIG_U32) {
        uint32_t narrow = (uint32_t)value;
        if (narrow != value) return false;
        memcpy(at, &narrow, sizeof narrow);
    } else {
        memcpy(at, &value, sizeof value);
    }
    return true;
}

static bool defaults_to_auto(const struct config_field *field)
{
    return field->initial != NULL && strcmp(field->initial, "auto") == 0;
}

static bool store_bool(const struct config_field *field, void *at, const char *text)
{
    const struct config_switch setting = {strcmp(text, "true") == 0,
                                          defaults_to_auto(field) && strcmp(text, "auto") == 0};

    if (!setting.value && !setting.is_auto && strcmp(text, "false") != 0) return false;
    memcpy(at, &setting, defaults_to_auto(field) ? sizeof setting : sizeof setting.value);
    return true;
}

static bool store_choice(const struct config_field *field, void *at, const char *text)
{
    for (uint32_t i = 0; field->choices[i] != NULL; i++) {
        if (strcmp(field->choices[i], text) == 0) {
            memcpy(at, &i, sizeof i);
            return true;
        }
    }
    return false;
}

static char *copy_text(const char *text, size_t len)
{
    char *copy = malloc(len + 1);
    CHECK(copy != NULL);
    memcpy(copy, text, len);
    copy[len] = '\0';
    return copy;
}

/* Appends the parts of a comma-separated text; an empty text is an empty list. */
static bool store_items(struct config_list *list, const char *text)
{
    while (*text != '\0') {
        size_t len = strcspn(text, ",");
        if (strspn(text, blanks) >= len || list->count == CONFIG_LIST_MAX) return false;
        list->items[list->count++] = pasted_trim(text, len);
        text += len;
        if (*text == ',' && *++text == '\0') return false;
    }
    return true;
}

static bool store_string(char **at, const char *text)
{
    free(*at);
    *at = copy_text(text, strlen(text));
    return true;
}

static bool store_port(struct address *address, uint64_t port)
{
    if (port > UINT16_MAX) return false;
    address->port = (uint16_t)port;
    return true;
}

static const char *read_quantity(uint64_t *ret, enum config_kind kind, const char *text)
{
    if (kind == CONFIG_SIZE) return quantity_size(ret, text);
    if (kind == CONFIG_DURATION) return quantity_duration(ret, text);
    return kind == CONFIG_U32 || kind == CONFIG_U64 ? quantity_number(ret, text) : "";
}

static bool store_text(const struct config_field *field, void *at, const char *text)
{
    uint64_t number = 0;

    /* A number whose default is "auto" leaves the choice to the program, which finds UINT32_MAX. */
    if (field->kind == CONFIG_U32 && defaults_to_auto(field) && strcmp(text, "auto") == 0) {
        memset(at, 0xff, sizeof(uint32_t));
        return true;
    }
    switch (field->kind) {
    case CONFIG_BOOL:
        return store_bool(field, at, text);
    case CONFIG_U32:
    case CONFIG_U64:
    case CONFIG_SIZE:
    case CONFIG_DURATION:
        return read_quantity(&number, field->kind, text) == NULL && store_number(field, at, number);
    case CONFIG_STRING:
        return store_string(at, text);
    case CONFIG_ADDRESS:
        if (*text == '\0' && field->initial != NULL && *field->initial == '\0') {
            memset(at, 0, sizeof(struct address));
            return true;
        }
        return address_parse(at, text) == OK;
    case CONFIG_HOST:
        return *text == '\0' || address_of_host(at, text, ((struct address *)at)->port);
    case CONFIG_PORT:
        return *text == '\0' || (quantity_number(&number, text) == NULL && store_port(at, number));
    case CONFIG_CHOICE:
        return store_choice(field, at, text);
    case CONFIG_LIST:
        return store_items(at, text);
    }
    return false;
}

bool config_set_text(const struct config_field *field, void *values, const char *text)
{
    void *at = (char *)values + field->offset;

    if (field->kind == CONFIG_STRING) return store_text(field, at, text);
    char *trimmed = pasted_trim(text, strlen(text));
    const bool stored = store_text(field, at, trimmed);
    free(trimmed);
    return stored;
}

static enum pasted_kind pasted_kind_of(const char *value_name)
{
    if (strcmp(value_name, "TEXT") == 0) return PASTED_TEXT;
    if (strcmp(value_name, "KEY") == 0) return PASTED_LINE;
    return strcmp(value_name, "FILE") == 0 || strcmp(value_name, "DIR") == 0 ? PASTED_PATH
                                                                             : PASTED_WORD;
}

const char *config_clean(const char *value_name, const struct config_field *field, void *values)
{
    void *at = (char *)values + field->offset;
    const enum pasted_kind kind = pasted_kind_of(value_name);
    const char *problem = field->kind == CONFIG_STRING ? pasted_clean(at, kind) : NULL;
    struct config_list *list = at;

    for (size_t i = 0; field->kind == CONFIG_LIST && problem == NULL && i < list->count; i++)
        problem = pasted_clean(&list->items[i], kind);
    return problem;
}

const char *config_cause(const struct config_field *field, const char *text)
{
    char *trimmed = pasted_trim(text, strlen(text));
    uint64_t number;
    const char *cause = read_quantity(&number, field->kind, trimmed);

    free(trimmed);
    return cause == NULL ? "" : cause;
}

const char *config_json_cause(const struct config_field *field, const json_t *json)
{
    if (field->kind == CONFIG_DURATION && json_is_number(json))
        return "write a string with a unit: us, ms, s, m, h, d or w";
    if (json_is_real(json) &&
        (field->kind == CONFIG_U32 || field->kind == CONFIG_U64 || field->kind == CONFIG_SIZE))
        return "write it without a decimal point or exponent";
    if (!json_is_string(json)) return "";
    if (field->kind == CONFIG_BOOL || field->kind == CONFIG_U32 || field->kind == CONFIG_U64 ||
        field->kind == CONFIG_PORT)
        return "write it without quotes";
    if (field->kind == CONFIG_LIST) return "write it as a JSON array";
    return config_cause(field, json_string_value(json));
}

static bool set_json_list(const struct config_field *field, void *values, const json_t *json)
{
    struct config_list *list = (struct config_list *)((char *)values + field->offset);
    if (!json_is_array(json)) return false;
    for (size_t i = 0; i < json_array_size(json); i++) {
        const json_t *item = json_array_get(json, i);
        if (!json_is_string(item) || list->count == CONFIG_LIST_MAX) return false;
        list->items[list->count++] = copy_text(json_string_value(item), json_string_length(item));
    }
    return true;
}

bool config_set_json(const struct config_field *field, void *values, const json_t *json)
{
    void *at = (char *)values + field->offset;

    switch (field->kind) {
    case CONFIG_BOOL:
        return json_is_boolean(json) &&
               store_bool(field, at, json_is_true(json) ? "true" : "false");
    case CONFIG_U32:
    case CONFIG_U64:
        return json_is_integer(json) && json_integer_value(json) >= 0 &&
               store_number(field, at, (uint64_t)json_integer_value(json));
    case CONFIG_PORT:
        return json_is_integer(json) && store_port(at, (uint64_t)json_integer_value(json));
    case CONFIG_SIZE:
        if (json_is_integer(json) && json_integer_value(json) >= 0) {
            return store_number(field, at, (uint64_t)json_integer_value(json));
        }
        break;
    case CONFIG_LIST:
        return set_json_list(field, values, json);
    case CONFIG_DURATION:
    case CONFIG_STRING:
    case CONFIG_ADDRESS:
    case CONFIG_HOST:
    case CONFIG_CHOICE:
        break;
    }
    return json_is_string(json) && config_set_text(field, values, json_string_value(json));
}

void config_clear(const struct config_field *field, void *values, bool free_old)
{
    char *at = (char *)values + field->offset;

    if (field->kind == CONFIG_STRING) {
        char **text = (char **)(void *)at;
        if (free_old) free(*text);
        *text = NULL;
    }
    if (field->kind == CONFIG_ADDRESS) memset(at, 0, sizeof(struct address));
    if (field->kind == CONFIG_LIST) {
        struct config_list *list = (struct config_list *)(void *)at;
        for (size_t i = 0; free_old && i < list->count; i++) {
            free(list->items[i]);
        }
        list->count = 0;
    }
}
