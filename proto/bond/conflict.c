#include "proto/bond/conflict.h"

#include "common/json_hex.h"

static json_t *statement_json(const struct statement *statement)
{
    return json_pack("{s:o, s:o}", "bytes", json_hex(statement->bytes, statement->len), "signature",
                     json_hex(&statement->signature, sizeof statement->signature));
}

json_t *conflict_json(const struct conflict *conflict)
{
    return json_pack("{s:i, s:o, s:i, s:[o, o]}", "version", CONFLICT_VERSION, "key",
                     json_hex(&conflict->key, sizeof conflict->key), "namespace",
                     conflict->namespace, "statements", statement_json(&conflict->statements[0]),
                     statement_json(&conflict->statements[1]));
}

static bool read_statement(struct statement *ret, json_t *json)
{
    const char *bytes, *signature;

    if (json_unpack(json, "{s:s, s:s}", "bytes", &bytes, "signature", &signature) != 0)
        return false;
    ret->len = strlen(bytes) / 2 == PREBLOCK_HEADER_BYTES ? PREBLOCK_HEADER_BYTES
                                                          : STATEMENT_RECEIPT_BYTES;
    return hex_decode(ret->bytes, ret->len, bytes, strlen(bytes)) &&
           hex_decode(ret->signature.bytes, sizeof ret->signature, signature, strlen(signature));
}

enum status conflict_read(struct conflict *ret,
                          json_t *json,
                          const struct digest *network,
                          struct error_line *error)
{
    struct statement *pair = ret->statements;
    json_int_t namespace;
    json_t *first, *second;
    const char *key;

    if (json_integer_value(json_object_get(json, "version")) != CONFLICT_VERSION)
        return error_line_set(error, ERR_MALFORMED, "version: expected %u", CONFLICT_VERSION);
    if (json_unpack(json, "{s:s, s:I, s:[o, o!]}", "key", &key, "namespace", &namespace,
                    "statements", &first, &second) != 0 ||
        !hex_decode(ret->key.bytes, sizeof ret->key, key, strlen(key)) ||
        (uint64_t) namespace > UINT8_MAX || !read_statement(&pair[0], first) ||
        !read_statement(&pair[1], second))
        return error_line_set(
            error, ERR_MALFORMED,
            "expected a key, a namespace, and two statements with bytes and signature");
    ret->namespace = (uint8_t) namespace;
    const struct digest chain = namespace_chain_id(network, ret->namespace);
    if (!statements_conflict(&pair[0], &pair[1]))
        return error_line_set(error, ERR_MALFORMED, "the statements do not conflict");
    if (pair[0].len == STATEMENT_RECEIPT_BYTES && memcmp(pair[0].bytes, &chain, sizeof chain) != 0)
        return error_line_set(error, ERR_MALFORMED,
                              "the receipts are of another network or namespace");
    if (!statement_is_signed(&pair[0], &ret->key) || !statement_is_signed(&pair[1], &ret->key))
        return error_line_set(error, ERR_SIGNATURE, "a signature is not the key's");
    return OK;
}
