/* The forms of a row's fields, against the vectors that the clients' tests read too. The argument is that file. */
#include "common/json_hex.h"
#include "common/wallet/wallet.h"
#include "sequencer/rows/rows.h"
#include "tests/unit/unit.h"

#define UNTOUCHED 0xa5u

static const json_t *cases;

static const char *text_at(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static struct table_fields fields_of(const json_t *test)
{
    struct table_schema schema;

    assert_null(table_schema_parse(&schema, text_view("t"), text_view(text_at(test, "fields")),
                                   text_view("")));
    return schema.key;
}

/* Takes `found` over. */
static void assert_json(json_t *found, const json_t *expected)
{
    if (!json_equal(found, expected))
        fail_msg("%s, expected %s", json_dumps(found, JSON_ENCODE_ANY),
                 json_dumps(expected, JSON_ENCODE_ANY));
    json_decref(found);
}

static void assert_parses(const struct table_fields *fields, const json_t *vector)
{
    const char *text = text_at(vector, "text");
    const size_t len = strlen(text_at(vector, "stored")) / 2;
    uint8_t key[TABLE_KEY_BYTES_MAX];
    struct error_line error;

    memset(key, UNTOUCHED, sizeof key);
    if (!rows_key_parse(key, fields, text, false, &error)) fail_msg("%s: %s", text, error.text);
    assert_json(json_hex(key, len), json_object_get(vector, "stored"));
    assert_int_equal(key[len], UNTOUCHED);
    assert_int_equal(rows_key_parse(key, fields, text, true, &error), len == fields->bytes);
}

static void rows_have_their_json_and_text(void **state)
{
    uint8_t stored[TABLE_KEY_BYTES_MAX];
    const json_t *test, *row;
    size_t i, j;

    (void)state;
    json_array_foreach(cases, i, test)
    {
        const struct table_fields fields = fields_of(test);

        assert_json(rows_types_json(&fields), json_object_get(test, "types"));
        json_array_foreach(json_object_get(test, "rows"), j, row)
        {
            const char *hex = text_at(row, "stored");

            assert_true(hex_decode(stored, fields.bytes, hex, strlen(hex)));
            assert_json(rows_fields_json(&fields, stored), json_object_get(row, "json"));
            if (text_at(row, "text") != NULL) assert_parses(&fields, row);
        }
        json_array_foreach(json_object_get(test, "prefixes"), j, row) assert_parses(&fields, row);
    }
}

static void a_refusal_names_its_field(void **state)
{
    uint8_t key[TABLE_KEY_BYTES_MAX];
    const json_t *test, *refused;
    struct error_line error;
    char named[64];
    size_t i, j;

    (void)state;
    json_array_foreach(cases, i, test)
    {
        const struct table_fields fields = fields_of(test);

        json_array_foreach(json_object_get(test, "refused"), j, refused)
        {
            const char *text = text_at(refused, "text"), *field = text_at(refused, "field");

            if (rows_key_parse(key, &fields, text, false, &error)) fail_msg("%s is taken", text);
            (void)snprintf(named, sizeof named, "field %s", field != NULL ? field : "");
            assert_non_null(strstr(error.text, field != NULL ? named : "JSON array"));
            if (text[0] == ' ') assert_non_null(strstr(error.text, "remove the blanks"));
        }
    }
}

int main(int count, char **arguments)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_have_their_json_and_text),
        cmocka_unit_test(a_refusal_names_its_field),
    };

    CHECK(count == 2);
    json_t *file = json_load_file(arguments[1], 0, NULL);
    cases = json_object_get(file, "cases");
    CHECK(json_array_size(cases) > 0);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    json_decref(file);
    return failed;
}
