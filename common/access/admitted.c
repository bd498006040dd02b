#include "common/access/admitted.h"

#include <sodium/crypto_scalarmult.h>
#include <sodium/crypto_sign_ed25519.h>
#include <sodium/utils.h>

#define DOMAIN "DSN admitted client 1"

static bool agree(char ret[ADMITTED_TOKEN_BYTES],
                  const uint8_t own_seed[KEY_SEED_BYTES],
                  const struct public_key *other,
                  bool is_client)
{
    struct {
        char domain[sizeof DOMAIN - 1];
        struct public_key client;
        struct public_key member;
        uint8_t shared[crypto_scalarmult_BYTES];
    } input;
    uint8_t scalar[crypto_scalarmult_SCALARBYTES], point[crypto_scalarmult_BYTES];
    struct secret_key secret;
    struct digest token;

    memcpy(input.domain, DOMAIN, sizeof input.domain);
    crypto_key_pair(is_client ? &input.client : &input.member, &secret, own_seed);
    *(is_client ? &input.member : &input.client) = *other;
    const bool is_valid = crypto_sign_ed25519_sk_to_curve25519(scalar, secret.bytes) == 0 &&
                          crypto_sign_ed25519_pk_to_curve25519(point, other->bytes) == 0 &&
                          crypto_scalarmult(input.shared, scalar, point) == 0;
    if (is_valid) {
        crypto_hash_one(&token, &input, sizeof input);
        hex_encode(ret, &token, sizeof token);
    }
    sodium_memzero(&input, sizeof input);
    sodium_memzero(scalar, sizeof scalar);
    sodium_memzero(&secret, sizeof secret);
    return is_valid;
}

bool admitted_token(char ret[ADMITTED_TOKEN_BYTES],
                    const uint8_t client_seed[KEY_SEED_BYTES],
                    const struct public_key *network_key)
{
    return agree(ret, client_seed, network_key, true);
}

static struct bytes word_of(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

/* NULL, or what is wrong with the line. */
static const char *add_line(struct token_table *table,
                            const uint8_t network_seed[KEY_SEED_BYTES],
                            struct text_line line)
{
    char token[ADMITTED_TOKEN_BYTES];
    struct public_key key;

    if (line.count < 2 || !text_hex_decode(&key, sizeof key, line.words[1]) ||
        !agree(token, network_seed, &key, false))
        return "expected a name, and the public key that dsn keygen printed";
    line.words[1] = word_of(token);
    return token_table_add(table, &line);
}

enum status admitted_add(struct token_table *table,
                         const uint8_t network_seed[KEY_SEED_BYTES],
                         const char *path,
                         struct bytes text,
                         struct error_line *error)
{
    struct text_lines lines = {.rest = text};
    struct text_line line;
    const char *wrong = NULL;
    enum status status;

    while (wrong == NULL && (status = text_lines_next(&line, &lines)) != ERR_NOT_FOUND)
        wrong = status == OK ? add_line(table, network_seed, line) : lines.problem;
    return wrong == NULL ? OK : text_lines_error(error, path, &lines, wrong);
}

void admitted_add_reader(struct token_table *table,
                         const uint8_t network_seed[KEY_SEED_BYTES],
                         const struct public_key *key)
{
    char hex[2 * sizeof *key + 1];

    hex_encode(hex, key, sizeof *key);
    const struct bytes name = {(const uint8_t *)hex, TOKEN_NAME_BYTES_MAX};
    (void)add_line(table, network_seed,
                   (struct text_line){{name, word_of(hex), word_of("read")}, 3});
}

enum status admitted_check(const char *path, struct bytes text, struct error_line *error)
{
    static const uint8_t any_seed[KEY_SEED_BYTES];
    struct token_table *table = token_table_new();
    const enum status status = admitted_add(table, any_seed, path, text, error);

    token_table_free(table);
    return status;
}

enum status admitted_read(struct text_file *ret, const char *path, struct error_line *error)
{
    enum status status = text_file_read(ret, path, TOKEN_FILE_BYTES_MAX, false, error);

    if (status != OK) return status;
    if (strspn(ret->text, " \t\r\n") < ret->len) status = text_file_normalize(ret, path, error);
    if (status == OK)
        status = admitted_check(path, (struct bytes){(uint8_t *)ret->text, ret->len}, error);
    if (status != OK) text_file_free(ret);
    return status;
}
