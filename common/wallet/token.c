#include "common/wallet/token.h"

#include "common/wallet/text.h"

#define CONTRACT_TEXT_LEN 36u
#define TICKET_MARK       "ticket:"
#define TICKET_MARK_LEN   (sizeof TICKET_MARK - 1)

/* A token_id is below 2^120, so its 20 bytes begin with this many zeros. */
#define FA2_ID_ZEROS 5u

_Static_assert(sizeof(struct dsn_token) == TOKEN_BYTES, "a token is stored as it is");
_Static_assert(CONTRACT_TEXT_LEN + 1 + TICKET_MARK_LEN + 2 * TOKEN_ID_BYTES < TOKEN_TEXT_MAX,
               "the longest text fits");

/* WebAssembly has no 128-bit multiplication or division, so decimal conversion works on 32-bit words, the lowest first. */
#define WORDS 4u

bool amount_parse(dsn_amount *ret_amount, struct bytes text)
{
    uint32_t words[WORDS] = {0};

    for (size_t at = 0; at < text.len; at++) {
        uint64_t carry = (uint8_t)(text.data[at] - '0');

        if (carry > 9) return false;
        for (size_t i = 0; i < WORDS; i++, carry >>= 32) {
            carry += (uint64_t)words[i] * 10;
            words[i] = (uint32_t)carry;
        }
        if (carry > 0) return false;
    }
    *ret_amount = 0;
    for (size_t i = WORDS; i > 0; i--)
        *ret_amount = *ret_amount << 32 | words[i - 1];
    return text.len > 0;
}

void amount_text(char ret_text[AMOUNT_TEXT_MAX], dsn_amount amount)
{
    char digits[AMOUNT_TEXT_MAX] = "";
    size_t at = sizeof digits - 1;

    do {
        dsn_amount quotient = 0;
        uint64_t rest = 0;

        for (size_t i = 0; i < WORDS; i++, amount <<= 32) {
            rest = rest << 32 | (uint32_t)(amount >> 96);
            quotient = quotient << 32 | rest / 10;
            rest %= 10;
        }
        digits[--at] = (char)('0' + rest);
        amount = quotient;
    } while (amount > 0);
    memcpy(ret_text, digits + at, sizeof digits - at);
}

static bool parse_id(struct dsn_token *token, struct bytes text)
{
    dsn_amount id;

    if (text.len > TICKET_MARK_LEN && memcmp(text.data, TICKET_MARK, TICKET_MARK_LEN) == 0) {
        token->kind = TOKEN_TICKET;
        return hex_decode(token->id, sizeof token->id, (const char *)text.data + TICKET_MARK_LEN,
                          text.len - TICKET_MARK_LEN);
    }
    if (!amount_parse(&id, text) || id >= TOKEN_AMOUNT_LIMIT) return false;
    for (size_t i = TOKEN_ID_BYTES; i > FA2_ID_ZEROS; i--, id >>= 8)
        token->id[i - 1] = (uint8_t)id;
    return text.len == 1 || text.data[0] != '0';
}

bool token_parse(struct dsn_token *ret_token, struct bytes text)
{
    struct dsn_token token = {.kind = TOKEN_FA2};
    struct dsn_address contract;

    if (text.len <= CONTRACT_TEXT_LEN || text.data[CONTRACT_TEXT_LEN] != ':') return false;
    const struct bytes id = {text.data + CONTRACT_TEXT_LEN + 1, text.len - CONTRACT_TEXT_LEN - 1};
    if (!wallet_address_parse(&contract, (struct bytes){text.data, CONTRACT_TEXT_LEN}) ||
        contract.bytes[0] != 1 || !parse_id(&token, id))
        return false;
    memcpy(token.contract, contract.bytes + 1, sizeof token.contract);
    *ret_token = token;
    return true;
}

bool token_text(char ret_text[TOKEN_TEXT_MAX], const struct dsn_token *token)
{
    static const uint8_t zeros[FA2_ID_ZEROS];
    char *id_text = ret_text + CONTRACT_TEXT_LEN + 1;
    struct dsn_address contract;
    dsn_amount id = 0;

    micheline_contract(contract.bytes, token->contract);
    wallet_address_text(ret_text, &contract);
    ret_text[CONTRACT_TEXT_LEN] = ':';
    if (token->kind == TOKEN_TICKET) {
        memcpy(id_text, TICKET_MARK, TICKET_MARK_LEN);
        hex_encode(id_text + TICKET_MARK_LEN, token->id, sizeof token->id);
        return true;
    }
    for (size_t i = FA2_ID_ZEROS; i < TOKEN_ID_BYTES; i++)
        id = id << 8 | token->id[i];
    amount_text(id_text, id);
    return token->kind == TOKEN_FA2 && memcmp(token->id, zeros, sizeof zeros) == 0;
}

struct wide_amount {
    dsn_amount high, low;
};

static void shift_left(struct wide_amount *number)
{
    number->high = number->high << 1 | number->low >> 127;
    number->low <<= 1;
}

/* Bit by bit, because a kernel has no library for products and quotients of 128 bits. */
static struct wide_amount multiply(dsn_amount a, dsn_amount b)
{
    struct wide_amount product = {0, 0};

    for (int bit = 0; bit < 128; bit++, b <<= 1) {
        shift_left(&product);
        if (b >> 127 == 0) continue;
        product.low += a;
        product.high += product.low < a;
    }
    return product;
}

/* Leaves the quotient in `low` and the remainder in `high`, which must be below the divisor. */
static void divide(struct wide_amount *number, dsn_amount divisor)
{
    for (int bit = 0; bit < 128; bit++) {
        const bool has_carry = number->high >> 127 != 0;

        shift_left(number);
        if (!has_carry && number->high < divisor) continue;
        number->high -= divisor;
        number->low |= 1;
    }
}

enum dsn_amount_result dsn_amount_mul_div(dsn_amount *ret_quotient,
                                          const dsn_amount *a,
                                          const dsn_amount *b,
                                          const dsn_amount *divisor,
                                          enum dsn_amount_rounding rounding)
{
    const dsn_amount by = *divisor;
    struct wide_amount number = multiply(*a, *b);

    *ret_quotient = 0;
    if (by == 0) return DSN_AMOUNT_DIVISION_BY_ZERO;
    if (number.high >= by) return DSN_AMOUNT_TOO_LARGE;
    divide(&number, by);
    if (rounding == DSN_AMOUNT_ROUND_UP && number.high > 0 && ++number.low == 0)
        return DSN_AMOUNT_TOO_LARGE;
    *ret_quotient = number.low;
    return DSN_AMOUNT_OK;
}

void amount_write(struct writer *writer, dsn_amount amount)
{
    writer_u64(writer, (uint64_t)amount);
    writer_u64(writer, (uint64_t)(amount >> 64));
}

dsn_amount amount_read(struct reader *reader)
{
    const uint64_t low = reader_u64(reader);

    return (dsn_amount)reader_u64(reader) << 64 | low;
}

void withdrawal_record_encode(struct writer *writer, const struct withdrawal_record *record)
{
    const struct funds *funds = &record->funds;

    writer_copy(writer, record->to.bytes, sizeof record->to.bytes);
    writer_u64(writer, funds->is_token ? 0 : (uint64_t)funds->amount);
    if (!funds->is_token) return;
    writer_copy(writer, &funds->token, sizeof funds->token);
    amount_write(writer, funds->amount);
}

bool withdrawal_record_decode(struct withdrawal_record *ret_record, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    struct withdrawal_record record = {0};
    struct funds *funds = &record.funds;

    reader_copy(&reader, record.to.bytes, sizeof record.to.bytes);
    funds->amount = reader_u64(&reader);
    funds->is_token = funds->amount == 0;
    if (funds->is_token) {
        reader_copy(&reader, &funds->token, sizeof funds->token);
        funds->amount = amount_read(&reader);
    }
    if (!reader_done(&reader) || funds->amount == 0) return false;
    *ret_record = record;
    return true;
}
