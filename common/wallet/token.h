/* What the bridge carries besides tez: FA2 tokens and tickets. docs/build/bridge.md#tokens.
 *
 *   token        kind u8 | KT1 hash 20 | id 20
 *   id           FA2: the token_id, big-endian. Ticket: the beginning of the BLAKE2b-256 of its packed contents
 *   text         KT1...:7 or KT1...:ticket:HEX
 *   withdrawal   address 22 | mutez u64 LE, or address 22 | 0 u64 | token | amount u128 LE */
#ifndef COMMON_WALLET_TOKEN_H
#define COMMON_WALLET_TOKEN_H

#include "common/wallet/address.h"

#define TOKEN_ID_BYTES 20u
#define TOKEN_BYTES    (1u + L1_HASH_BYTES + TOKEN_ID_BYTES)

/* With the final zero. */
#define TOKEN_TEXT_MAX  96u
#define AMOUNT_TEXT_MAX 40u

/* In a token's smallest unit. Kernels can add, subtract and compare amounts. To multiply or divide them, use dsn_mul_div. */
__extension__ typedef unsigned __int128 dsn_amount;

/* The contract keeps each token_id, and the total of each token in the rollup, below this. */
#define TOKEN_AMOUNT_LIMIT ((dsn_amount)1 << 120)

enum token_kind { TOKEN_FA2, TOKEN_TICKET };

struct dsn_token {
    uint8_t kind;
    uint8_t contract[L1_HASH_BYTES]; /* the FA2 contract or the ticketer */
    uint8_t id[TOKEN_ID_BYTES];
};

/* An amount of tez, in mutez, or of one token. */
struct funds {
    bool is_token;
    struct dsn_token token; /* zeros for tez */
    dsn_amount amount;
};

/* False if the text names no token that the bridge can carry. Each token has one text, except for the case of hex digits. */
bool token_parse(struct dsn_token *ret_token, struct bytes text);

/* False if the bytes are no token. */
bool token_text(char ret_text[TOKEN_TEXT_MAX], const struct dsn_token *token);

/* Decimal digits. False for anything else, and from 2^128 on. */
bool amount_parse(dsn_amount *ret_amount, struct bytes text);
void amount_text(char ret_text[AMOUNT_TEXT_MAX], dsn_amount amount);

enum dsn_amount_rounding { DSN_AMOUNT_ROUND_DOWN, DSN_AMOUNT_ROUND_UP };
enum dsn_amount_result { DSN_AMOUNT_OK, DSN_AMOUNT_DIVISION_BY_ZERO, DSN_AMOUNT_TOO_LARGE };

/* a * b / divisor. The product has 256 bits, so only the rounded quotient can be too large. After a failure the quotient is 0.
 * It takes pointers because Rust passes 128 bits differently. The quotient may be one of the operands. */
enum dsn_amount_result dsn_amount_mul_div(dsn_amount *ret_quotient,
                                          const dsn_amount *a,
                                          const dsn_amount *b,
                                          const dsn_amount *divisor,
                                          enum dsn_amount_rounding rounding);

/* Converts between a number and its big-endian bytes, as big_endian does for 64 bits. */
static inline dsn_amount amount_big_endian(dsn_amount amount)
{
    return (dsn_amount)__builtin_bswap64((uint64_t)amount) << 64 |
           __builtin_bswap64((uint64_t)(amount >> 64));
}

/* 16 bytes, little-endian. */
void amount_write(struct writer *writer, dsn_amount amount);
dsn_amount amount_read(struct reader *reader);

/* The value of /withdrawals/N. */
#define WITHDRAWAL_BYTES_MAX (L1_ADDRESS_BYTES + 8u + TOKEN_BYTES + 16u)

struct withdrawal_record {
    struct dsn_address to;
    struct funds funds; /* never 0 */
};

void withdrawal_record_encode(struct writer *writer, const struct withdrawal_record *record);
bool withdrawal_record_decode(struct withdrawal_record *ret_record, struct bytes value);

#endif
