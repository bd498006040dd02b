#include "sequencer/outcomes/json.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/json_hex.h"

json_t *json_amount(dsn_amount amount)
{
    char text[AMOUNT_TEXT_MAX];

    amount_text(text, amount);
    return json_string(text);
}

json_t *json_token(const struct dsn_token *token)
{
    char text[TOKEN_TEXT_MAX];

    return token_text(text, token) ? json_string(text)
                                   : json_hex((const uint8_t *)token, sizeof *token);
}

/* The length of the UTF-8 character that the text begins with (RFC 3629, section 4); 0 if it is invalid or zero. */
static size_t character_len(struct bytes text)
{
    const uint8_t first = text.data[0];
    const size_t len = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    const uint8_t low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    const uint8_t high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;

    if (first < 0x80) return first != 0;
    if (first < 0xc2 || first > 0xf4 || text.len < len || text.data[1] < low || text.data[1] > high)
        return 0;
    for (size_t i = 2; i < len; i++)
        if ((text.data[i] & 0xc0) != 0x80) return 0;
    return len;
}

json_t *json_text(struct bytes text)
{
    static const char replacement[3] = {'\xef', '\xbf', '\xbd'};
    const size_t capacity = sizeof replacement * text.len + 1;
    char *valid = malloc(capacity);

    CHECK(valid != NULL);
    struct writer writer = writer_make(valid, capacity);
    for (size_t at = 0; at < text.len;) {
        const size_t len = character_len((struct bytes){text.data + at, text.len - at});

        if (len == 0)
            writer_copy(&writer, replacement, sizeof replacement);
        else
            writer_copy(&writer, text.data + at, len);
        at += len == 0 ? 1 : len;
    }
    json_t *json = json_stringn(valid, writer.len);
    CHECK(json != NULL);
    free(valid);
    return json;
}

json_t *json_address(struct bytes bytes)
{
    char text[WALLET_ADDRESS_TEXT_MAX];
    struct dsn_address address;

    if (bytes.len == sizeof address.bytes) {
        memcpy(address.bytes, bytes.data, bytes.len);
        if (wallet_address_text(text, &address)) return json_string(text);
    }
    return json_hex(bytes.data, bytes.len);
}

static json_t *field_json(uint8_t tag, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    struct dsn_token token;

    if (tag == OUTCOME_NUMBER) return json_amount(reader_u64(&reader));
    if (tag == OUTCOME_AMOUNT) return json_amount(amount_read(&reader));
    if (tag == OUTCOME_ADDRESS) return json_address(value);
    if (tag != OUTCOME_TOKEN) return json_text(value);
    reader_copy(&reader, &token, sizeof token);
    return json_token(&token);
}

/* An object holds one value for each name, so the outcome says when it loses one. */
static void add_field(json_t *json, const struct outcome_entry *entry)
{
    json_t *events = json_object_get(json, "events");
    json_t *fields = json_object_get(json_array_get(events, json_array_size(events) - 1), "fields");
    struct bytes name, value;

    if (fields == NULL || !outcome_read_field(&name, &value, entry)) return;
    json_t *key = json_text(name);
    if (json_object_get(fields, json_string_value(key)) != NULL) {
        json_object_set_new(json, "truncated", json_true());
        json_array_append_new(
            json_object_get(json, "debug"),
            json_sprintf("an event has the field %s twice, and shows the last value",
                         json_string_value(key)));
    }
    json_object_set_new(fields, json_string_value(key), field_json(entry->tag, value));
    json_decref(key);
}

static void add_transfer(json_t *json, const struct outcome_entry *entry)
{
    struct reader number = reader_make(entry->bytes.data, entry->bytes.len);
    struct bytes receiver;
    struct funds funds;

    if (!outcome_read_transfer(&funds, &receiver, entry)) return;
    json_t *amount = json_amount(funds.amount), *to = json_address(receiver);
    json_t *token = funds.is_token ? json_token(&funds.token) : json_null();
    if (entry->tag == OUTCOME_WITHDRAWAL)
        json_array_append_new(json_object_get(json, "withdrawals"),
                              json_pack("{s:o, s:o, s:o, s:o}", "id",
                                        json_sprintf("withdrawal-%" PRIu64, reader_u64(&number)),
                                        "amount", amount, "token", token, "to", to));
    else
        json_object_set_new(
            json, "deposit",
            json_pack("{s:o, s:o, s:o}", "amount", amount, "token", token, "receiver", to));
}

static void add_timer(json_t *json, struct bytes bytes)
{
    struct reader reader = reader_make(bytes.data, bytes.len);
    const uint64_t id = reader_u64(&reader), time = reader_u64(&reader);

    if (reader.failed) return;
    json_object_set_new(json, "timer",
                        json_pack("{s:o, s:o, s:o}", "id", json_amount(id), "time",
                                  json_amount(time), "data", json_hex(reader.next, reader.left)));
}

static void add_entry(json_t *json, const struct outcome_entry *entry)
{
    switch (entry->tag) {
    case OUTCOME_SENDER:
        json_object_set_new(json, "sender", json_address(entry->bytes));
        break;
    case OUTCOME_ACTION:
        json_object_set_new(json, "action", json_text(entry->bytes));
        break;
    case OUTCOME_REASON:
        json_object_set_new(json, "reason", json_text(entry->bytes));
        break;
    case OUTCOME_DEBUG:
        json_array_append_new(json_object_get(json, "debug"), json_text(entry->bytes));
        break;
    case OUTCOME_EVENT:
        json_array_append_new(json_object_get(json, "events"),
                              json_pack("{s:o, s:{}}", "name", json_text(entry->bytes), "fields"));
        break;
    case OUTCOME_DEPOSITED:
    case OUTCOME_DEPOSITED_TOKEN:
    case OUTCOME_WITHDRAWAL:
        add_transfer(json, entry);
        break;
    case OUTCOME_TRUNCATED:
        json_object_set_new(json, "truncated", json_true());
        break;
    default:
        add_field(json, entry);
    }
}

static json_t *id_json(const struct outcome *outcome)
{
    if (outcome->kind == OUTCOME_TRANSACTION)
        return json_hex(outcome->hash.bytes, sizeof outcome->hash.bytes);
    if (outcome->kind == OUTCOME_END_BLOCK) return json_sprintf("end-%" PRIu64, outcome->preblock);
    if (outcome->kind == OUTCOME_TIMER)
        return json_sprintf("timer-%" PRIu64 "-%" PRIu32, outcome->preblock, outcome->position);
    return json_sprintf("item-%" PRIu64, outcome->item);
}

static json_t *make_json(const struct outcome *outcome,
                         uint64_t preblock,
                         bool has_position,
                         bool is_final)
{
    const struct digest *hash = &outcome->hash;
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;
    json_t *json = json_pack(
        "{s:o, s:s, s:s, s:s, s:n, s:s, s:I, s:o, s:o, s:o, s:n, s:n, s:o, s:I, s:[], s:[], s:n, "
        "s:[], s:b}",
        "id", id_json(outcome), "kind", outcome_kind_name(outcome->kind), "status",
        outcome_status_name(outcome->status), "cause", outcome_cause_name(outcome->cause), "reason",
        "finality", is_final ? "final" : "optimistic", "preblock", (json_int_t)preblock, "position",
        has_position ? json_integer(outcome->position) : json_null(), "hash",
        digest_is_zero(hash) ? json_null() : json_hex(hash->bytes, sizeof hash->bytes), "item",
        outcome->item > 0 ? json_integer((json_int_t)outcome->item) : json_null(), "sender",
        "action", "fee", json_amount(outcome->fee), "steps", (json_int_t)outcome->steps, "events",
        "debug", "deposit", "withdrawals", "truncated", false);

    CHECK(json != NULL);
    while (outcome_next_entry(&entry, &entries)) {
        if (entry.tag == OUTCOME_TIMER_SET && outcome->kind == OUTCOME_TIMER)
            add_timer(json, entry.bytes);
        else
            add_entry(json, &entry);
    }
    return json;
}

json_t *outcome_json(const struct outcome_row *row, const struct outcomes_view *view)
{
    json_t *json =
        make_json(&row->outcome, place_preblock(row->place), row->place.position != PLACE_BETWEEN,
                  outcomes_is_final(view, row->place));

    if (!place_is_migration(row->place)) return json;
    json_object_set_new(json, "id", json_sprintf("migration-%" PRIu64, row->place.preblock));
    json_object_set_new(json, "kind", json_string("migration"));
    return json;
}

json_t *outcome_query_json(const struct outcome *outcome, uint64_t preblock)
{
    return make_json(outcome, preblock, false, false);
}
