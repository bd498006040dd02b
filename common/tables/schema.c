#include "common/tables/schema.h"

#include "common/wallet/wallet.h"

/* 10^38 is the largest power of ten below 2^128. */
#define DECIMALS_MAX 38u

/* A type of 0 bytes is followed by its size. */
static const struct {
    char name[sizeof "address"];
    uint8_t type;
    uint8_t bytes;
} types[] = {
    {"u8", TABLE_TYPE_UNSIGNED, 1},
    {"u16", TABLE_TYPE_UNSIGNED, 2},
    {"u32", TABLE_TYPE_UNSIGNED, 4},
    {"u64", TABLE_TYPE_UNSIGNED, 8},
    {"u128", TABLE_TYPE_UNSIGNED, 16},
    {"i64", TABLE_TYPE_SIGNED, 8},
    {"tez", TABLE_TYPE_TEZ, 8},
    {"time", TABLE_TYPE_TIME, 8},
    {"bool", TABLE_TYPE_BOOL, 1},
    {"address", TABLE_TYPE_ADDRESS, L1_ADDRESS_BYTES},
    {"token", TABLE_TYPE_TOKEN, TOKEN_BYTES},
    {"text", TABLE_TYPE_TEXT, 0},
    {"bytes", TABLE_TYPE_BYTES, 0},
};

static bool is_equal(struct bytes a, struct bytes b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static bool take_prefix(struct bytes *text, const char *prefix)
{
    const struct bytes wanted = text_view(prefix);

    if (text->len < wanted.len || memcmp(text->data, wanted.data, wanted.len) != 0) return false;
    *text = (struct bytes){text->data + wanted.len, text->len - wanted.len};
    return true;
}

/* Takes the text up to the next separator, and that separator. The result has no spaces at its ends. */
static struct bytes take_until(struct bytes *text, char separator)
{
    struct bytes part = {text->data, 0};

    while (part.len < text->len && part.data[part.len] != (uint8_t)separator)
        part.len++;
    const size_t taken = part.len + (part.len < text->len);
    if (taken > 0) *text = (struct bytes){text->data + taken, text->len - taken};
    while (part.len > 0 && part.data[part.len - 1] == ' ')
        part.len--;
    while (take_prefix(&part, " ")) {
    }
    return part;
}

static bool is_name(struct bytes name, bool allows_dots)
{
    for (size_t i = 0; i < name.len; i++) {
        const uint8_t c = name.data[i];
        const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');

        if (allows_dots && c == '.') continue;
        if (!is_letter && (c < '0' || c > '9') && c != '_' && c != '-') return false;
    }
    return name.len > 0 && name.len <= TABLE_NAME_BYTES_MAX;
}

bool table_is_name(struct bytes name)
{
    return is_name(name, false);
}

bool table_is_old_name(struct bytes name)
{
    return is_name(name, true);
}

static bool read_count(uint8_t *ret_count, struct bytes text, uint32_t count_max)
{
    uint32_t count = 0;

    for (size_t i = 0; i < text.len && count <= count_max; i++) {
        if (text.data[i] < '0' || text.data[i] > '9') return false;
        count = count * 10 + (uint32_t)(text.data[i] - '0');
    }
    *ret_count = (uint8_t)count;
    return text.len > 0 && count <= count_max;
}

static bool parse_type(struct table_field *field, struct bytes text)
{
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (!take_prefix(&text, types[i].name)) continue;
        field->type = types[i].type;
        field->bytes = types[i].bytes;
        field->decimals = field->type == TABLE_TYPE_TEZ ? 6 : 0;
        if (field->bytes == 0)
            return read_count(&field->bytes, text, UINT8_MAX) && field->bytes > 0;
        return text.len == 0 || (field->type <= TABLE_TYPE_SIGNED && take_prefix(&text, ".") &&
                                 read_count(&field->decimals, text, DECIMALS_MAX));
    }
    return false;
}

static const char *parse_fields(struct table_fields *ret_fields, struct bytes text)
{
    ret_fields->count = ret_fields->bytes = 0;
    while (text.len > 0) {
        struct bytes rest = take_until(&text, ',');
        struct table_field field = {.name = take_until(&rest, ':')};
        const struct bytes type = take_until(&rest, ':');

        if (!table_is_name(field.name) || type.len == 0 || rest.len > 0)
            return "expected fields such as \"owner: address, price: u64\"";
        if (!parse_type(&field, type))
            return "expected one of the types u8, u16, u32, u64, u128, i64, u64.DECIMALS, tez, "
                   "time, bool, address, token, textSIZE and bytesSIZE";
        for (uint32_t i = 0; i < ret_fields->count; i++)
            if (is_equal(ret_fields->items[i].name, field.name)) return "two fields have one name";
        if (ret_fields->count == TABLE_FIELDS_MAX) return "a key or value has at most 16 fields";
        ret_fields->items[ret_fields->count++] = field;
        ret_fields->bytes += field.bytes;
    }
    return NULL;
}

const char *table_schema_parse(struct table_schema *ret_schema,
                               struct bytes name,
                               struct bytes key,
                               struct bytes value)
{
    const char *problem = parse_fields(&ret_schema->key, key);

    ret_schema->name = name;
    ret_schema->moved_from = (struct bytes){0};
    if (problem == NULL) problem = parse_fields(&ret_schema->value, value);
    if (problem != NULL) return problem;
    if (ret_schema->key.bytes == 0 || ret_schema->key.bytes > TABLE_KEY_BYTES_MAX)
        return "a key has 1 to 64 bytes";
    return ret_schema->value.bytes > TABLE_VALUE_BYTES_MAX ? "a value has at most 160 bytes" : NULL;
}

enum status table_list_at(struct table_schema *ret_schema, struct bytes list, uint32_t index)
{
    if (list.len > 0 && !take_prefix(&list, TABLE_LIST_HEAD)) return ERR_VERSION;
    for (uint32_t i = 0; i < index && list.len > 0; i++)
        (void)take_until(&list, '\n');
    if (list.len == 0) return ERR_MISSING;
    if (index >= TABLE_LIST_MAX) return ERR_CORRUPT;

    struct bytes line = take_until(&list, '\n');
    const struct bytes name = take_until(&line, '|');
    const struct bytes key = take_until(&line, '|');
    const struct bytes value = take_until(&line, '|');
    const struct bytes old = take_until(&line, '|');
    if (!table_is_name(name) || table_schema_parse(ret_schema, name, key, value) != NULL ||
        (old.len + line.len > 0 && !table_is_old_name(old)) ||
        (line.len > 0 && !is_equal(line, text_view(TABLE_LIST_MOVED))))
        return ERR_CORRUPT;
    ret_schema->moved_from = old;
    return OK;
}

enum status table_list_find(struct table_schema *ret_schema, struct bytes list, struct bytes name)
{
    for (uint32_t index = 0;; index++) {
        const enum status status = table_list_at(ret_schema, list, index);

        if (status != OK || is_equal(ret_schema->name, name)) return status;
    }
}
