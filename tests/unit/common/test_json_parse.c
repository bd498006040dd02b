/* Goal: no text makes the parser take more memory than json_parse.h says, and a text within the limits parses as with jansson.
 * Method: lists of each kind of value, ever more sparse, under an allocator that counts as glibc's does. */
#include "tests/unit/unit.h"

#include <malloc.h>
#include <stdlib.h>

#include "common/json_parse.h"
#include "common/wallet/wallet.h"

#define TEXT_BYTES ((size_t)1 << 18)

static size_t taken, taken_max;

static void *take(size_t len)
{
    void *memory = malloc(len);

    taken += malloc_usable_size(memory) + sizeof(size_t);
    taken_max = u64_max(taken_max, taken);
    return memory;
}

static void give_back(void *memory)
{
    taken -= malloc_usable_size(memory) + sizeof(size_t);
    free(memory);
}

/* A list of the item, each followed by so many spaces. False if it is refused, which must cost nothing. */
static bool parse_list(const char *item, int spaces, size_t text_bytes, size_t flags)
{
    char *text = malloc(text_bytes + 1024);
    json_error_t error;
    size_t len = 0;

    while (len < text_bytes)
        len +=
            (size_t)snprintf(text + len, 1024, "%c%s%*s", len == 0 ? '[' : ',', item, spaces, "");
    text[len++] = ']';
    taken_max = 0;
    json_t *json = json_parse(&error, (struct bytes){(const uint8_t *)text, len}, flags);
    const bool is_parsed = json != NULL;

    json_decref(json);
    free(text);
    if (!is_parsed) assert_true(taken_max == 0 && strstr(error.text, "too many values") != NULL);
    return is_parsed;
}

static void the_densest_list_that_parses_is_within_the_limit(void **state)
{
    static const char *const items[] = {
        "{}", "[]", "0", "-1.5", "\"\"", "\"\\\\\"", "{\"\":null}", "[[[[0]]]]", "{\"\\\"\":{}}"};

    (void)state;
    for (size_t i = 0; i < sizeof items / sizeof *items; i++) {
        int spaces = 0;

        while (!parse_list(items[i], spaces, TEXT_BYTES, 0))
            spaces += 1 + spaces / 8;
        assert_true(spaces > 0);
        assert_in_range(taken_max, TEXT_BYTES, JSON_SPARE_BYTES + (JSON_FACTOR + 1) * TEXT_BYTES);
    }
}

static void a_dense_answer_has_a_limit_too(void **state)
{
    (void)state;
    assert_false(parse_list("\"12345\"", 0, TEXT_BYTES, 0));
    assert_true(parse_list("\"12345\"", 0, TEXT_BYTES, JSON_DENSE));
    assert_false(parse_list("{}", 0, TEXT_BYTES, JSON_DENSE));
}

static void brackets_in_strings_are_text(void **state)
{
    (void)state;
    assert_true(parse_list("\"{}{}{}\\\"[][][][],0,0,0,0,{}{}{}\"", 0, TEXT_BYTES, 0));
}

static void other_faults_are_the_parsers(void **state)
{
    static const char *const texts[] = {"", "[", "]", "[\"", "[\"\\", "{} {}", "7"};
    json_error_t error, expected;

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_null(json_parse(&error, text_view(texts[i]), JSON_DENSE));
        assert_null(json_loadb(texts[i], strlen(texts[i]), 0, &expected));
        assert_string_equal(error.text, expected.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_densest_list_that_parses_is_within_the_limit),
        cmocka_unit_test(a_dense_answer_has_a_limit_too),
        cmocka_unit_test(brackets_in_strings_are_text),
        cmocka_unit_test(other_faults_are_the_parsers),
    };

    json_set_alloc_funcs(take, give_back);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
