/* Goal: tokens and amounts have one text each, and text that the bridge cannot carry is refused. */
#include <openssl/bn.h>

#include "common/wallet/wallet.h"
#include "tests/unit/unit.h"

#define CONTRACT "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o"
#define HASH     "00112233445566778899aabbccddeeff00112233"

/* Release 0.3.0 left these names to applications, so this must compile. */
enum amount_rounding { AMOUNT_ROUND_DOWN, AMOUNT_ROUND_UP };
enum amount_result { AMOUNT_OK, AMOUNT_DIVISION_BY_ZERO, AMOUNT_TOO_LARGE };
uint64_t amount_mul_div(uint64_t a, uint64_t b, uint64_t divisor);

static void amounts_convert_both_ways(void **state)
{
    static const struct {
        const char *text;
        dsn_amount amount;
    } cases[] = {{"0", 0},
                 {"4294967296", (dsn_amount)1 << 32},
                 {"18446744073709551617", ((dsn_amount)1 << 64) + 1},
                 {"340282366920938463463374607431768211455", ~(dsn_amount)0}};
    static const char *const refused[] = {"",   "-1",  "1.0",
                                          "1 ", "0x1", "340282366920938463463374607431768211456"};
    char text[AMOUNT_TEXT_MAX];
    dsn_amount amount;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_true(amount_parse(&amount, text_view(cases[i].text)) && amount == cases[i].amount);
        amount_text(text, amount);
        assert_string_equal(text, cases[i].text);
    }
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        assert_false(amount_parse(&amount, text_view(refused[i])));
}

static void tokens_convert_both_ways(void **state)
{
    static const char *const cases[] = {CONTRACT ":0", CONTRACT ":ticket:" HASH,
                                        CONTRACT ":1329227995784915872903807060280344575",
                                        CONTRACT ":258"};
    char text[TOKEN_TEXT_MAX];
    struct dsn_token token;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_true(token_parse(&token, text_view(cases[i])) && token_text(text, &token));
        assert_string_equal(text, cases[i]);
    }
    assert_memory_equal(token.id, ((uint8_t[20]){[18] = 1, [19] = 2}), sizeof token.id);
    token.id[4] = 1;
    assert_false(token_text(text, &token));
    assert_false(token_text(text, &(struct dsn_token){.kind = 2}));
}

static void other_text_is_no_token(void **state)
{
    static const char *const cases[] = {CONTRACT,
                                        CONTRACT ":",
                                        CONTRACT ":01",
                                        CONTRACT "/1",
                                        CONTRACT ":1329227995784915872903807060280344576",
                                        CONTRACT ":ticket:",
                                        CONTRACT ":ticket:" HASH "00",
                                        "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8p:0",
                                        "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx:0",
                                        "0x0011223344556677889900112233445566:0"};
    struct dsn_token token;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_false(token_parse(&token, text_view(cases[i])));
}

static void a_withdrawal_of_another_length_is_refused(void **state)
{
    struct withdrawal_record record = {.to = {{1, 2}}, .funds.amount = 5}, found;
    uint8_t bytes[WITHDRAWAL_BYTES_MAX + 1] = {0};

    (void)state;
    for (int is_token = 0; is_token <= 1; is_token++) {
        struct writer writer = writer_make(bytes, sizeof bytes);

        record.funds.is_token = is_token;
        withdrawal_record_encode(&writer, &record);
        assert_int_equal(writer.len, is_token ? 87 : 30);
        for (size_t len = 0; len <= sizeof bytes; len++)
            assert_int_equal(withdrawal_record_decode(&found, (struct bytes){bytes, len}),
                             len == writer.len);
        assert_true(found.funds.is_token == is_token && found.funds.amount == 5);
    }
}

static BIGNUM *big(dsn_amount amount)
{
    return BN_lebin2bn((const uint8_t *)&amount, sizeof amount, NULL);
}

static enum dsn_amount_result big_mul_div(dsn_amount *ret, const dsn_amount x[3], bool is_up)
{
    BIGNUM *a = big(x[0]), *b = big(x[1]), *divisor = big(x[2]), *rest = BN_new();
    BN_CTX *context = BN_CTX_new();
    enum dsn_amount_result result = DSN_AMOUNT_DIVISION_BY_ZERO;

    *ret = 0;
    if (x[2] != 0) {
        assert_true(BN_mul(a, a, b, context) && BN_div(b, rest, a, divisor, context));
        assert_true(BN_add_word(b, is_up && !BN_is_zero(rest)));
        result = BN_bn2lebinpad(b, (uint8_t *)ret, sizeof *ret) < 0 ? DSN_AMOUNT_TOO_LARGE
                                                                    : DSN_AMOUNT_OK;
    }
    BN_free(a), BN_free(b), BN_free(divisor), BN_free(rest);
    BN_CTX_free(context);
    return result;
}

static enum dsn_amount_result check_mul_div(const dsn_amount x[3],
                                            enum dsn_amount_rounding rounding)
{
    dsn_amount expected, found = x[2];
    const enum dsn_amount_result result =
        big_mul_div(&expected, x, rounding == DSN_AMOUNT_ROUND_UP);

    assert_int_equal(dsn_amount_mul_div(&found, &x[0], &x[1], &found, rounding), result);
    assert_memory_equal(&found, &expected, sizeof found);
    return result;
}

/* Of any length, and often next to a power of two. */
static dsn_amount draw_amount(uint64_t *random)
{
    dsn_amount amount = 0;

    if (unit_random_below(random, 2) == 0) {
        const uint64_t bits = unit_random_below(random, 140);

        return (bits < 128 ? (dsn_amount)1 << bits : 0) + unit_random_below(random, 5) - 2;
    }
    for (int i = 0; i < 8; i++)
        amount = amount << 16 | unit_random_below(random, 1u << 16);
    return amount >> unit_random_below(random, 128);
}

static void mul_div_agrees_with_big_integers(void **state)
{
    uint64_t random = 1, seen[3] = {0};

    (void)state;
    for (int i = 0; i < 50000; i++) {
        dsn_amount x[3];

        for (int k = 0; k < 3; k++)
            x[k] = draw_amount(&random);
        seen[check_mul_div(x, DSN_AMOUNT_ROUND_DOWN)]++;
        seen[check_mul_div(x, DSN_AMOUNT_ROUND_UP)]++;
    }
    assert_true(seen[DSN_AMOUNT_OK] > 0 && seen[DSN_AMOUNT_DIVISION_BY_ZERO] > 0 &&
                seen[DSN_AMOUNT_TOO_LARGE] > 0);
}

/* The product is 2^129 - 1. */
static void rounding_up_can_make_a_quotient_too_large(void **state)
{
    const dsn_amount part = (dsn_amount)1 << 43, x[3] = {part - 1, (part << 43) + part + 1, 2};

    (void)state;
    assert_int_equal(check_mul_div(x, DSN_AMOUNT_ROUND_DOWN), DSN_AMOUNT_OK);
    assert_int_equal(check_mul_div(x, DSN_AMOUNT_ROUND_UP), DSN_AMOUNT_TOO_LARGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(amounts_convert_both_ways),
        cmocka_unit_test(mul_div_agrees_with_big_integers),
        cmocka_unit_test(rounding_up_can_make_a_quotient_too_large),
        cmocka_unit_test(tokens_convert_both_ways),
        cmocka_unit_test(other_text_is_no_token),
        cmocka_unit_test(a_withdrawal_of_another_length_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
