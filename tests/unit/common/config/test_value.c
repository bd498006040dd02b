/* Goal: sizes and durations are read as people write them, ambiguous ones are refused with the cause, and the example
 * in a message is a value that the field takes. Method: tables of texts, through a command line. */
#include "tests/unit/unit.h"

#include "common/config/value.h"

#define SECOND UINT64_C(1000000)

static uint64_t value;
static struct error_line error;

static enum status load(enum config_kind kind, const char *text)
{
    const struct config_field field = {.name = "v", .kind = kind, .initial = "0"};
    const struct config_program program = {.name = "test", .fields = &field, .fields_count = 1};
    char flag[128];
    char *argv[] = {flag, flag};

    snprintf(flag, sizeof flag, "--v=%s", text);
    return config_load(&value, NULL, &program, 2, argv, &error);
}

static void ordinary_values_are_read(void **state)
{
    (void)state;
    const struct {
        enum config_kind kind;
        const char *text;
        uint64_t value;
    } cases[] = {
        {CONFIG_SIZE, "10 GB", 10000000000},
        {CONFIG_SIZE, "10gb", 10000000000},
        {CONFIG_SIZE, "10 GiB", UINT64_C(10) << 30},
        {CONFIG_SIZE, "1.5GiB", UINT64_C(3) << 29},
        {CONFIG_SIZE, "1TiB", UINT64_C(1) << 40},
        {CONFIG_SIZE, "512Mi", UINT64_C(512) << 20},
        {CONFIG_SIZE, "1.1KiB", 1126},
        {CONFIG_SIZE, "100 B", 100},
        {CONFIG_SIZE, "18446744073709551615", UINT64_MAX},
        {CONFIG_DURATION, "30d", SECOND * 30 * 86400},
        {CONFIG_DURATION, "2 weeks", SECOND * 14 * 86400},
        {CONFIG_DURATION, "1m30s", SECOND * 90},
        {CONFIG_DURATION, "1h 30min", SECOND * 5400},
        {CONFIG_DURATION, "1.5s", 1500000},
        {CONFIG_DURATION, ".25s\r", 250000},
        {CONFIG_DURATION, "250\xc2\xb5s", 250},
        {CONFIG_DURATION, "0", 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (load(cases[i].kind, cases[i].text) != OK) fail_msg("%s: %s", cases[i].text, error.text);
        assert_int_equal(value, cases[i].value);
    }
}

static void ambiguous_values_get_their_cause(void **state)
{
    (void)state;
    const struct {
        enum config_kind kind;
        const char *text;
        const char *cause;
    } cases[] = {
        {CONFIG_SIZE, "10G", "one letter is ambiguous"},
        {CONFIG_SIZE, "10Gb", "bits"},
        {CONFIG_SIZE, "1,500MB", "comma"},
        {CONFIG_SIZE, "1 000", "thousands"},
        {CONFIG_SIZE, "1.000", "fraction"},
        {CONFIG_SIZE, "0.0001kB", "rounded to 0"},
        {CONFIG_SIZE, "1GB 2MB", "the units are"},
        {CONFIG_SIZE, "16777216TiB", "expected a size"},
        {CONFIG_DURATION, "30", "unit is missing"},
        {CONFIG_DURATION, "1m30", "unit is missing"},
        {CONFIG_DURATION, "1M", "minutes or months"},
        {CONFIG_DURATION, "1y", "number of days"},
        {CONFIG_DURATION, "1s1m", "largest first"},
        {CONFIG_DURATION, "1:30", "the units are"},
        {CONFIG_DURATION, "-1s", "expected a duration"},
        {CONFIG_DURATION, "", "expected a duration"},
        {CONFIG_DURATION, "1s18446744073709551615us", "expected a duration"},
        {CONFIG_U64, "10,000", "comma"},
        {CONFIG_U64, "1.5", "expected a number"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(load(cases[i].kind, cases[i].text), ERR_CONFIG);
        if (strstr(error.text, cases[i].cause) == NULL)
            fail_msg("%s: %s", cases[i].text, error.text);
    }
}

static void examples_lie_within_the_bounds(void **state)
{
    (void)state;
    const struct config_field fields[] = {
        {.kind = CONFIG_DURATION, .min = SECOND},
        {.kind = CONFIG_DURATION, .max = 5000},
        {.kind = CONFIG_SIZE, .min = 1 << 20},
        {.kind = CONFIG_SIZE, .min = 1, .max = 100},
    };
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        char expected[CONFIG_EXPECTED_BYTES_MAX], example[32];

        config_expected(expected, &fields[i]);
        assert_int_equal(sscanf(expected, "%*[^(](such as %31[^)]", example), 1);
        if (!config_set_text(&fields[i], &value, example)) fail_msg("%s", expected);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ordinary_values_are_read),
        cmocka_unit_test(ambiguous_values_get_their_cause),
        cmocka_unit_test(examples_lie_within_the_bounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
