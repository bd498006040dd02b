#include "sequencer/rows/fields.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/config/pasted.h"
#include "common/json_hex.h"
#include "common/json_parse.h"
#include "common/wallet/wallet.h"
#include "sequencer/outcomes/outcomes.h"

#define SIGN_BIT ((dsn_amount)1 << 63)

/* JavaScript's numbers are exact up to here. */
#define JSON_NUMBER_MAX ((dsn_amount)1 << 53)

/* A sign, a point, and the digits of an amount or a zero with 38 decimals. */
#define NUMBER_TEXT_MAX (AMOUNT_TEXT_MAX + 2)

#define TYPE_TEXT_MAX   sizeof "bytes255.255"

/* Amounts of tez are in mutez throughout the API. */
static uint32_t decimals_of(const struct table_field *field)
{
    return field->type == TABLE_TYPE_TEZ ? 0 : field->decimals;
}

static const char *type_text(char ret[TYPE_TEXT_MAX], const struct table_field *field)
{
    static const char *const names[] = {
        [TABLE_TYPE_UNSIGNED] = "u",  [TABLE_TYPE_SIGNED] = "i",  [TABLE_TYPE_TEZ] = "tez",
        [TABLE_TYPE_TIME] = "time",   [TABLE_TYPE_BOOL] = "bool", [TABLE_TYPE_ADDRESS] = "address",
        [TABLE_TYPE_TOKEN] = "token", [TABLE_TYPE_TEXT] = "text", [TABLE_TYPE_BYTES] = "bytes"};
    const char *name = names[field->type];

    if (field->type >= TABLE_TYPE_TEXT)
        (void)snprintf(ret, TYPE_TEXT_MAX, "%s%u", name, field->bytes);
    else if (field->type > TABLE_TYPE_SIGNED)
        return name;
    else if (field->decimals == 0)
        (void)snprintf(ret, TYPE_TEXT_MAX, "%s%u", name, 8u * field->bytes);
    else
        (void)snprintf(ret, TYPE_TEXT_MAX, "%s%u.%u", name, 8u * field->bytes, field->decimals);
    return ret;
}

json_t *rows_types_json(const struct table_fields *fields)
{
    json_t *list = json_array();
    char type[TYPE_TEXT_MAX];

    for (const struct table_field *field = fields->items; field < fields->items + fields->count;
         field++)
        json_array_append_new(list, json_pack("{s:s%, s:s}", "name", field->name.data,
                                              field->name.len, "type", type_text(type, field)));
    return list;
}

/* ---- from stored bytes ----------------------------------------------------------------------- */

static const char *number_text(char ret[NUMBER_TEXT_MAX],
                               const struct table_field *field,
                               dsn_amount stored)
{
    const dsn_amount zero = field->type == TABLE_TYPE_SIGNED ? SIGN_BIT : 0;
    const size_t decimals = decimals_of(field);
    struct writer writer = writer_make(ret, NUMBER_TEXT_MAX);
    char digits[AMOUNT_TEXT_MAX];

    amount_text(digits, stored < zero ? zero - stored : stored - zero);
    const size_t count = strlen(digits);
    if (stored < zero) writer_u8(&writer, '-');
    for (size_t left = (size_t)u64_max(count, decimals + 1); left > 0; left--) {
        if (left == decimals) writer_u8(&writer, '.');
        writer_u8(&writer, left > count ? '0' : (uint8_t)digits[count - left]);
    }
    writer_u8(&writer, 0);
    CHECK(!writer.failed);
    return ret;
}

static json_t *number_json(const struct table_field *field, const uint8_t *bytes)
{
    char text[NUMBER_TEXT_MAX];
    dsn_amount stored = 0;

    for (uint32_t i = 0; i < field->bytes; i++)
        stored = stored << 8 | bytes[i];
    if (field->type == TABLE_TYPE_TIME ? stored <= JSON_NUMBER_MAX
                                       : field->bytes <= sizeof(uint32_t) && field->decimals == 0)
        return json_integer((json_int_t)stored);
    return json_string(number_text(text, field, stored));
}

static json_t *field_json(const struct table_field *field, const uint8_t *bytes)
{
    struct dsn_token token;

    if (table_type_is_number(field->type)) return number_json(field, bytes);
    if (field->type == TABLE_TYPE_BOOL) return json_boolean(bytes[0] != 0);
    if (field->type == TABLE_TYPE_ADDRESS) return json_address((struct bytes){bytes, field->bytes});
    if (field->type == TABLE_TYPE_TEXT)
        return json_text((struct bytes){bytes, strnlen((const char *)bytes, field->bytes)});
    if (field->type == TABLE_TYPE_BYTES) return json_hex(bytes, field->bytes);
    memcpy(&token, bytes, sizeof token);
    return json_token(&token);
}

json_t *rows_fields_json(const struct table_fields *fields, const uint8_t *stored)
{
    json_t *object = json_object();

    for (const struct table_field *field = fields->items; field < fields->items + fields->count;
         field++) {
        json_object_setn_new(object, (const char *)field->name.data, field->name.len,
                             field_json(field, stored));
        stored += field->bytes;
    }
    return object;
}

/* ---- from text ------------------------------------------------------------------------------- */

static dsn_amount stored_max(const struct table_field *field)
{
    return ~(dsn_amount)0 >> 8 * (sizeof(dsn_amount) - field->bytes);
}

/* As text_read_decimal, but up to 2^128. */
static bool parse_magnitude(dsn_amount *ret_units, struct bytes text, size_t decimals)
{
    const uint8_t *point = memchr(text.data, '.', text.len);
    const size_t whole = point == NULL ? text.len : (size_t)(point - text.data);
    const size_t fraction = point == NULL ? 0 : text.len - whole - 1;
    char digits[2 * AMOUNT_TEXT_MAX];
    struct writer writer = writer_make(digits, sizeof digits);

    if (whole == 0 || (point != NULL && fraction == 0) || fraction > decimals) return false;
    writer_copy(&writer, text.data, whole);
    writer_copy(&writer, text.data + text.len - fraction, fraction);
    for (size_t i = fraction; i < decimals; i++)
        writer_u8(&writer, '0');
    return !writer.failed && amount_parse(ret_units, writer_view(&writer));
}

static bool parse_number(uint8_t *ret_bytes, const struct table_field *field, struct bytes text)
{
    const dsn_amount zero = field->type == TABLE_TYPE_SIGNED ? SIGN_BIT : 0;
    const bool is_negative = zero > 0 && text.len > 0 && text.data[0] == '-';
    dsn_amount units;

    if (!parse_magnitude(&units, (struct bytes){text.data + is_negative, text.len - is_negative},
                         decimals_of(field)) ||
        units > (is_negative ? zero : stored_max(field) - zero))
        return false;
    dsn_amount stored = is_negative ? zero - units : zero + units;
    for (uint32_t i = field->bytes; i > 0; i--, stored >>= 8)
        ret_bytes[i - 1] = (uint8_t)stored;
    return true;
}

/* Bytes that are no address or token are shown as hex, so they can be asked for as hex. */
static bool parse_field(uint8_t *ret_bytes, const struct table_field *field, struct bytes text)
{
    struct dsn_address address;
    struct dsn_token token;

    if (table_type_is_number(field->type)) return parse_number(ret_bytes, field, text);
    if (field->type == TABLE_TYPE_BOOL) {
        ret_bytes[0] = table_key_compare(text, text_view("true")) == 0;
        return ret_bytes[0] == 1 || table_key_compare(text, text_view("false")) == 0;
    }
    if (field->type == TABLE_TYPE_TEXT) {
        if (text.len > field->bytes) return false;
        memset(ret_bytes, 0, field->bytes);
        memcpy(ret_bytes, text.data, text.len);
    } else if (field->type == TABLE_TYPE_ADDRESS && wallet_address_parse(&address, text)) {
        memcpy(ret_bytes, &address, sizeof address);
    } else if (field->type == TABLE_TYPE_TOKEN && token_parse(&token, text)) {
        memcpy(ret_bytes, &token, sizeof token);
    } else {
        return hex_decode(ret_bytes, field->bytes, (const char *)text.data, text.len);
    }
    return true;
}

static bool has_padding(const char *text)
{
    char *meant = pasted_trim(text, strlen(text));
    const bool differs = strcmp(meant, text) != 0;

    free(meant);
    return differs;
}

/* `given` is NULL unless the field was given as text. */
static bool refuse_field(const struct table_field *field,
                         const char *given,
                         struct error_line *error)
{
    static const char *const forms[] = {[TABLE_TYPE_UNSIGNED] = "a number",
                                        [TABLE_TYPE_SIGNED] = "a number",
                                        [TABLE_TYPE_TEZ] = "mutez",
                                        [TABLE_TYPE_TIME] = "milliseconds",
                                        [TABLE_TYPE_BOOL] = "true or false",
                                        [TABLE_TYPE_ADDRESS] =
                                            "tz1..., KT1... or 0x..., with a valid checksum",
                                        [TABLE_TYPE_TOKEN] = "KT1...:ID or KT1...:ticket:HEX"};
    char type[TYPE_TEXT_MAX], low[NUMBER_TEXT_MAX], high[NUMBER_TEXT_MAX], expected[160];

    if (table_type_is_number(field->type))
        (void)snprintf(expected, sizeof expected, "%s from %s to %s", forms[field->type],
                       number_text(low, field, 0), number_text(high, field, stored_max(field)));
    else if (field->type == TABLE_TYPE_TEXT)
        (void)snprintf(expected, sizeof expected, "at most %u bytes of UTF-8", field->bytes);
    else if (field->type == TABLE_TYPE_BYTES)
        (void)snprintf(expected, sizeof expected, "%u hex digits", 2u * field->bytes);
    else
        (void)snprintf(expected, sizeof expected, "%s", forms[field->type]);
    (void)error_line_set(
        error, ERR_MALFORMED, "field %.*s (%s): expected %s%s", (int)field->name.len,
        field->name.data, type_text(type, field), expected,
        given != NULL && has_padding(given) ? "; remove the blanks or quotes around it" : "");
    return false;
}

/* A new reference to the list of a key's fields; NULL if the text begins as JSON and is none. */
static json_t *split_key(const char *text)
{
    if (text[0] == '[') return json_parse(NULL, text_view(text), 0);
    json_t *items = json_array();
    /* One item too many is enough to refuse the key. */
    while (json_array_size(items) <= TABLE_FIELDS_MAX) {
        const size_t len = strcspn(text, ",");
        json_t *item = json_stringn(text, len); /* NULL unless it is UTF-8 */

        json_array_append_new(items, item != NULL ? item : json_null());
        if (text[len] == '\0') break;
        text += len + 1;
    }
    return items;
}

/* An array can hold a key's values as rows_fields_json gives them. */
static bool parse_item(uint8_t *ret_bytes, const struct table_field *field, const json_t *item)
{
    char digits[NUMBER_TEXT_MAX];
    const char *text = json_string_value(item);

    if (json_is_boolean(item) && field->type == TABLE_TYPE_BOOL) {
        text = json_is_true(item) ? "true" : "false";
    } else if (json_is_integer(item) && table_type_is_number(field->type)) {
        (void)snprintf(digits, sizeof digits, "%" JSON_INTEGER_FORMAT, json_integer_value(item));
        text = digits;
    }
    return text != NULL && parse_field(ret_bytes, field, text_view(text));
}

static bool parse_items(uint8_t *key,
                        const struct table_fields *fields,
                        const json_t *items,
                        bool is_whole,
                        struct error_line *error)
{
    const size_t count = json_array_size(items);

    if (count > fields->count) {
        const struct bytes last = fields->items[fields->count - 1].name;

        (void)error_line_set(error, ERR_MALFORMED, "expected nothing after the field %.*s",
                             (int)last.len, last.data);
        return false;
    }
    for (size_t i = 0; i < (is_whole ? fields->count : count); i++) {
        const struct table_field *field = &fields->items[i];
        const json_t *item = json_array_get(items, i);

        if (!parse_item(key, field, item))
            return refuse_field(field, json_string_value(item), error);
        key += field->bytes;
    }
    return true;
}

bool rows_key_parse(uint8_t key[TABLE_KEY_BYTES_MAX],
                    const struct table_fields *fields,
                    const char *text,
                    bool is_whole,
                    struct error_line *error)
{
    json_t *items = split_key(text);

    if (items == NULL) {
        (void)error_line_set(error, ERR_MALFORMED,
                             "begins with [, so expected a JSON array of the key's fields");
        return false;
    }
    const bool is_valid = parse_items(key, fields, items, is_whole, error);
    json_decref(items);
    return is_valid;
}
