/* Goal: addresses, calls and outcomes have the bytes and the text that wallets and released kernels use.
 * Method: known vectors, the C library's calendar, and every truncation of a record. */
#include <time.h>

#include "tests/unit/unit.h"

#include "common/wallet/wallet.h"

static uint8_t memory[WALLET_PAYLOAD_BYTES_MAX];

static void assert_text(struct bytes found, const char *expected)
{
    assert_int_equal(found.len, strlen(expected));
    assert_memory_equal(found.data, expected, found.len);
}

static void assert_hex(struct bytes found, const char *expected)
{
    static char hex[2 * sizeof memory + 1];

    hex_encode(hex, found.data, found.len);
    assert_string_equal(hex, expected);
}

static void addresses_have_one_text(void **state)
{
    static const char *const vectors[][2] = {
        {"tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx", "000002298c03ed7d454a101eb7022bc95f7e5f41ac78"},
        {"tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU", "00000000000000000000000000000000000000000000"},
        {"KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT", "01000000000000000000000000000000000000000000"},
        {"0x00112233445566778899aabbccddeeff00112233",
         "ff0000112233445566778899aabbccddeeff00112233"},
    };
    char text[WALLET_ADDRESS_TEXT_MAX];
    struct dsn_address address;

    (void)state;
    for (size_t i = 0; i < sizeof vectors / sizeof vectors[0]; i++) {
        const struct bytes whole = text_view(vectors[i][0]);

        assert_true(wallet_address_parse(&address, whole));
        assert_hex((struct bytes){address.bytes, sizeof address}, vectors[i][1]);
        assert_true(wallet_address_text(text, &address));
        assert_string_equal(text, vectors[i][0]);
        for (size_t len = 0; len < whole.len; len++) {
            assert_false(wallet_address_parse(&address, (struct bytes){whole.data, len}));
            memcpy(text, whole.data, whole.len);
            text[len] = text[len] == 'z' ? 'y' : 'z';
            assert_false(wallet_address_parse(&address, text_view(text)));
        }
    }
    assert_false(wallet_address_text(text, &(struct dsn_address){{0, 5}}));
    assert_false(wallet_address_text(text, &(struct dsn_address){{1, [21] = 1}}));
}

static void times_are_those_of_the_c_library(void **state)
{
    (void)state;
    for (uint64_t seconds = 0; seconds <= UINT32_MAX; seconds += 86400 - 7) {
        struct writer writer = writer_make(memory, sizeof memory);
        const time_t time = (time_t)seconds;
        char expected[32];
        struct tm parts;

        text_write_time(&writer, (uint32_t)seconds);
        assert_true(strftime(expected, sizeof expected, "%FT%TZ", gmtime_r(&time, &parts)) > 0);
        assert_text(writer_view(&writer), expected);
    }
}

static void decimals_are_exact_or_refused(void **state)
{
    static const char *const refused[] = {"",
                                          ".",
                                          "1.",
                                          ".5",
                                          "1.2.3",
                                          "-1",
                                          "1e3",
                                          "1,5",
                                          "1 ",
                                          "0.0000001",
                                          "18446744073709.551616"};
    uint64_t number;

    (void)state;
    assert_true(text_read_decimal(&number, text_view("1.5"), 6));
    assert_int_equal(number, 1500000);
    assert_true(text_read_decimal(&number, text_view("007"), 0));
    assert_int_equal(number, 7);
    assert_true(text_read_decimal(&number, text_view("18446744073709.551615"), 6));
    assert_int_equal(number, UINT64_MAX);
    assert_false(text_read_decimal(&number, text_view("1.0"), 0));
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        assert_false(text_read_decimal(&number, text_view(refused[i]), 6));
}

static void a_call_has_the_documented_bytes_and_message(void **state)
{
    static const uint8_t zeros[64];
    struct wallet_call call = {WALLET_TZ1,  {zeros, 32},      42,       1798481400, 300,
                               {zeros, 64}, text_view("pay"), WALLET_V1};
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    wallet_call_write_payload(&writer, &call, "sr1X");
    assert_hex((struct bytes){memory, 6}, "05010000005b");
    assert_text((struct bytes){memory + 6, writer.len - 6},
                "Tezos Signed Message: rollup sr1X, expires 2026-12-28T18:10:00Z, max fee 300, "
                "nonce 42: pay");

    writer.len = 0;
    wallet_call_encode(&writer, &call);
    assert_hex((struct bytes){memory, 5}, "4453430100");
    assert_hex((struct bytes){memory + 37, 20}, "000000000000002a6b32a5f8000000000000012c");
    assert_true(wallet_call_decode(&call, writer_view(&writer)));
    assert_text(call.action, "pay");
    for (size_t len = 0; len <= writer.len - 3; len++)
        assert_false(wallet_call_decode(&call, (struct bytes){memory, len}));
    memory[writer.len - 1] = '\n';
    assert_false(wallet_call_decode(&call, writer_view(&writer)));
}

/* The text has one meaning only because an action has no line feed. */
static void version_2_begins_with_an_action_of_one_line(void **state)
{
    static const uint8_t zeros[64];
    struct wallet_call call = {WALLET_TZ1,  {zeros, 32},      42,       1798481400, 300,
                               {zeros, 64}, text_view("pay"), WALLET_V2};
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    wallet_call_write_payload(&writer, &call, "sr1X");
    assert_text((struct bytes){memory + 6, writer.len - 6},
                "Tezos Signed Message: pay\n\nExpires: 2026-12-28T18:10:00Z\nMax fee: 300\n"
                "DSN rollup: sr1X\nNonce: 42");

    writer.len = 0;
    wallet_call_encode(&writer, &call);
    assert_hex((struct bytes){memory, 5}, "4453430200");
    for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
        memory[writer.len - 2] = (uint8_t)byte;
        assert_int_equal(wallet_call_decode(&call, writer_view(&writer)),
                         byte >= ' ' && byte <= '~');
    }
    memory[writer.len - 2] = 'a';
    for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
        memory[3] = (uint8_t)byte;
        assert_int_equal(wallet_is_call(writer_view(&writer)), byte == 1 || byte == 2);
        assert_int_equal(wallet_call_decode(&call, writer_view(&writer)), byte == 1 || byte == 2);
    }
    assert_int_equal(call.version, WALLET_V2);
}

static void only_a_kernel_that_says_so_takes_version_2(void **state)
{
    const struct outcome_features none = {.flags = OUTCOME_HAS_ADMISSION};
    const struct outcome_features first = {.flags = OUTCOME_HAS_ADMISSION, .schemes = 1};
    const struct outcome_features both = {.flags = OUTCOME_HAS_CALLS_V2, .schemes = 1};

    (void)state;
    assert_false(outcome_features_take(&none, WALLET_V1));
    assert_true(outcome_features_take(&first, WALLET_V1));
    assert_false(outcome_features_take(&first, WALLET_V2));
    assert_true(outcome_features_take(&both, WALLET_V1));
    assert_true(outcome_features_take(&both, WALLET_V2));
}

static void the_longest_call_fits_its_limits(void **state)
{
    static uint8_t letters[WALLET_ACTION_BYTES_MAX + 1];
    struct wallet_call call = {WALLET_TZ3,
                               {letters, 33},
                               UINT64_MAX,
                               UINT32_MAX,
                               UINT64_MAX,
                               {letters, 64},
                               {letters, WALLET_ACTION_BYTES_MAX},
                               WALLET_V1};
    struct writer writer = writer_make(memory, WALLET_PAYLOAD_BYTES_MAX);

    (void)state;
    memset(letters, 'a', sizeof letters);
    for (enum wallet_version version = 0; version < WALLET_VERSIONS; version++) {
        call.version = version;
        writer.len = 0;
        wallet_call_write_payload(&writer, &call, "sr163Lv22CdE8QagCwf48PWDTquk6isQwv57");
        assert_false(writer.failed);
    }
    writer = writer_make(memory, WALLET_CALL_BYTES_MAX);
    wallet_call_encode(&writer, &call);
    assert_true(wallet_call_decode(&call, writer_view(&writer)));
    writer_u8(&writer, 'a');
    assert_false(wallet_call_decode(&call, writer_view(&writer)));
}

static void a_cut_outcome_is_refused(void **state)
{
    struct outcome outcome = {OUTCOME_FORCED,
                              OUTCOME_FAILED,
                              OUTCOME_CAUSE_FEE,
                              1,
                              2,
                              3,
                              {{4}},
                              5,
                              6,
                              {(const uint8_t *)"\3\2\0no", 5}};
    struct writer writer = writer_make(memory, sizeof memory);
    struct outcome_entry entry;

    (void)state;
    outcome_encode(&writer, &outcome);
    assert_int_equal(writer.len, OUTCOME_HEAD_BYTES + 5);
    for (size_t len = 0; len < writer.len; len++)
        assert_int_equal(outcome_decode(&outcome, (struct bytes){memory, len}),
                         len == OUTCOME_HEAD_BYTES);
    assert_true(outcome_decode(&outcome, writer_view(&writer)));
    assert_string_equal(outcome_cause_name(outcome.cause), "fee");
    assert_true(outcome_next_entry(&entry, &outcome.entries));
    assert_int_equal(entry.tag, OUTCOME_REASON);
    assert_text(entry.bytes, "no");
    assert_false(outcome_next_entry(&entry, &outcome.entries));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_have_one_text),
        cmocka_unit_test(times_are_those_of_the_c_library),
        cmocka_unit_test(decimals_are_exact_or_refused),
        cmocka_unit_test(a_call_has_the_documented_bytes_and_message),
        cmocka_unit_test(version_2_begins_with_an_action_of_one_line),
        cmocka_unit_test(only_a_kernel_that_says_so_takes_version_2),
        cmocka_unit_test(the_longest_call_fits_its_limits),
        cmocka_unit_test(a_cut_outcome_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
