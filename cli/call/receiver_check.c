#include "cli/call/receiver_check.h"

#define HEX_DIGITS     "0123456789abcdefABCDEF"
#define WORD_LETTERS   "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NODE_WAIT_US   15000000u
#define TEZOS_TEXT_LEN 36u

/* A receiver of this length with the prefix of an address is meant as one. Others may be names that the application knows. */
#define NEAR_LEN_MIN 30u
#define NEAR_LEN_MAX 50u

/* The code of an account with a key that has delegated to a contract (EIP-7702): this prefix and an address. */
#define DELEGATION     "0xef0100"
#define DELEGATION_LEN 48u

struct receiver_check receiver_check_make(const struct receiver_flags *flags,
                                          const char *tls_ca,
                                          const json_t *rollup)
{
    const json_t *wallets = json_object_get(rollup, "wallets");
    const json_t *bridge = json_object_get(json_object_get(rollup, "bridge"), "contract");
    struct receiver_check check = {.flags = flags,
                                   .tls_ca = tls_ca,
                                   .bridge = json_string_value(bridge),
                                   .is_simulated = json_object_get(rollup, "rewinds") != NULL};

    for (size_t i = 0; i < json_array_size(wallets); i++) {
        const char *name = json_string_value(json_array_get(wallets, i));

        for (unsigned scheme = 0; name != NULL && scheme < WALLET_SCHEMES; scheme++)
            if (strcmp(name, wallet_scheme_name(scheme)) == 0)
                check.schemes |= (uint8_t)(1u << scheme);
    }
    return check;
}

static enum status refuse(struct error_line *error, struct bytes text, const char *problem)
{
    if (problem == NULL) return OK;
    /* A longer text could be a secret key. */
    if (text.len > NEAR_LEN_MAX) return error_line_set(error, ERR_CONFIG, "RECEIVER: %s", problem);
    return error_line_set(error, ERR_CONFIG, "%.*s: %s", (int)text.len, (const char *)text.data,
                          problem);
}

static bool begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool has_tezos_prefix(const char *text)
{
    return begins(text, "KT1") || (begins(text, "tz") && strspn(text + 2, "123457a") > 0);
}

/* ---- what only another chain knows ----------------------------------------------------------- */

static enum status check_code(const struct receiver_check *check,
                              const char *address,
                              struct error_line *error)
{
    const struct server node = {"--ethereum-url", check->flags->ethereum_url, check->tls_ca, "",
                                NODE_WAIT_US};
    json_t *answer = ask(&node, "",
                         json_pack("{s:s, s:i, s:s, s:[s, s]}", "jsonrpc", "2.0", "id", 1, "method",
                                   "eth_getCode", "params", address, "latest"),
                         error);
    const char *code = json_string_value(json_object_get(answer, "result"));
    enum status status = answer == NULL ? ERR_IO : OK;

    if (status == OK && (code == NULL || !begins(code, "0x")))
        status = error_line_set(error, ERR_IO, "--ethereum-url: no result for eth_getCode");
    else if (status == OK && code[2] != '\0' &&
             !(begins(code, DELEGATION) && strlen(code) == DELEGATION_LEN))
        status = refuse(error, text_view(address),
                        "the receiver cannot sign calls: it is an Ethereum contract, such as a "
                        "smart-contract wallet");
    json_decref(answer);
    return status;
}

/* The bridge pays tez and tickets to the default entrypoint. `type` is NULL for an FA2 token, which calls no receiver. */
static enum status check_entrypoint(const struct receiver_check *check,
                                    const char *contract,
                                    const char *type,
                                    struct error_line *error)
{
    const struct server node = {"--l1-node-url", check->flags->l1_node_url, check->tls_ca, "",
                                NODE_WAIT_US};
    char path[128];
    int code;

    if (node.url[0] == '\0' && check->is_simulated) return OK;
    if (node.url[0] == '\0')
        return refuse(error, text_view(contract),
                      "could not check that this contract can receive: that needs --l1-node-url");
    (void)snprintf(path, sizeof path,
                   "/chains/main/blocks/head/context/contracts/%.36s/entrypoints/default",
                   contract);
    json_t *answer = ask_with_code(&code, &node, path, NULL, error);
    const char *found = json_string_value(json_object_get(answer, "prim"));
    enum status status = answer == NULL ? ERR_IO : OK;

    if (code == 404)
        status = refuse(error, text_view(contract), "the receiver does not exist on L1");
    else if (status == OK && type != NULL && (found == NULL || strcmp(found, type) != 0))
        status = error_line_set(
            error, ERR_CONFIG, "%s: the receiver's default entrypoint takes no %s", contract, type);
    json_decref(answer);
    return status;
}

/* ---- receivers ------------------------------------------------------------------------------- */

/* `is_raw`: the application gets only the 20 bytes, and may have an account such as 0xeeee.... Zeros are a mistake there too. */
static enum status check_account(const struct receiver_check *check,
                                 const struct dsn_address *address,
                                 bool is_raw,
                                 struct error_line *error)
{
    char text[WALLET_ADDRESS_TEXT_MAX];
    const bool is_burn = wallet_is_burn_address(address) && (!is_raw || address->bytes[2] == 0);
    const char *problem = is_burn ? "the receiver is a burn address" : NULL;

    if (check->flags->any_receiver) return OK;
    if (!wallet_address_text(text, address))
        return error_line_set(error, ERR_CONFIG, "RECEIVER: these 22 bytes are no address");
    if (check->schemes != 0) problem = wallet_signer_problem(address, check->schemes);
    if (problem != NULL) return refuse(error, text_view(text), problem);
    if (address->bytes[0] != WALLET_ADDRESS_ETHEREUM || check->flags->ethereum_url[0] == '\0')
        return OK;
    return check_code(check, text, error);
}

static enum status check_payout(const struct receiver_check *check,
                                const struct dsn_address *address,
                                const char *action,
                                struct error_line *error)
{
    const char *of = strstr(action, " of ");
    char text[WALLET_ADDRESS_TEXT_MAX];
    struct dsn_token token;
    const bool is_token = of != NULL && token_parse(&token, (struct bytes){(const uint8_t *)of + 4,
                                                                           strcspn(of + 4, " ")});
    const char *problem = wallet_payout_problem(address, is_token ? &token : NULL);

    CHECK(wallet_address_text(text, address));
    if (check->bridge != NULL && strcmp(text, check->bridge) == 0)
        problem = "the receiver is the bridge, which cannot claim";
    if (problem != NULL || address->bytes[0] == 0) return refuse(error, text_view(text), problem);
    if (is_token && token.kind == TOKEN_FA2) return check_entrypoint(check, text, NULL, error);
    return check_entrypoint(check, text, is_token ? "ticket" : "unit", error);
}

/* A rollup with wallets names its accounts by 22 bytes, so a text that is nearly an address is a mistake there. Other hex
 * is for the application to judge, which refunds what it cannot read. */
static enum status check_hex(const struct receiver_check *check,
                             const char *text,
                             struct error_line *error)
{
    const char *hex = text_hex_digits(text);
    const size_t digits = strlen(hex);
    struct dsn_address address;

    if (check->schemes == 0 || check->flags->any_receiver) return OK;
    if (text[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "RECEIVER is empty; --any-receiver deposits anyway");
    if (hex_decode(address.bytes, sizeof address.bytes, hex, digits))
        return check_account(check, &address, false, error);
    if (hex != text || digits == 2 * L1_HASH_BYTES)
        return refuse(error, text_view(text), "expected an address with 40 hex digits after 0x");
    return OK;
}

enum status receiver_check_deposit(struct dsn_address *ret_address,
                                   bool *ret_is_address,
                                   const struct receiver_check *check,
                                   const char *text,
                                   struct error_line *error)
{
    const struct bytes word = text_view(text);
    const char *hex = text_hex_digits(text);
    const bool is_hex = hex[strspn(hex, HEX_DIGITS)] == '\0';

    *ret_is_address = false;
    if (wallet_address_parse(ret_address, word)) {
        /* 0x with 40 digits is also 20 bytes in hex. It keeps that meaning for a rollup without Ethereum accounts. */
        *ret_is_address = !is_hex || (check->schemes >> WALLET_ETHEREUM & 1) != 0;
        return check_account(check, ret_address, !*ret_is_address, error);
    }
    if (!is_hex || (begins(text, "0x") && strlen(hex) == 2 * L1_HASH_BYTES))
        return refuse(error, word, wallet_address_problem(word));
    return check_hex(check, text, error);
}

static enum status check_checksums(const char *text, struct error_line *error)
{
    struct dsn_address address;

    while (*text != '\0') {
        const struct bytes word = {(const uint8_t *)text, strspn(text, WORD_LETTERS)};
        const bool is_ethereum = begins(text, "0x") && word.len == 2 + 2 * L1_HASH_BYTES &&
                                 strspn(text + 2, HEX_DIGITS) == 2 * L1_HASH_BYTES;
        const bool is_tezos = has_tezos_prefix(text) && word.len == TEZOS_TEXT_LEN;

        if ((is_ethereum || is_tezos) && !wallet_address_parse(&address, word))
            return refuse(error, word, wallet_address_problem(word));
        text += word.len > 0 ? word.len : 1;
    }
    return OK;
}

enum status receiver_check_action(const struct receiver_check *check,
                                  const char *action,
                                  struct error_line *error)
{
    const bool is_payment = begins(action, "pay ");
    const char *to = strstr(action, " to ");
    struct dsn_address address;

    if (check_checksums(action, error) != OK) return ERR_CONFIG;
    if (check->flags->any_receiver || to == NULL || !(is_payment || begins(action, "withdraw ")))
        return OK;
    to += strlen(" to ");
    const struct bytes word = {(const uint8_t *)to, strspn(to, WORD_LETTERS)};
    if (word.len < NEAR_LEN_MIN || word.len > NEAR_LEN_MAX ||
        !(has_tezos_prefix(to) || begins(to, "0x") || begins(to, "sr1")))
        return OK;
    if (!wallet_address_parse(&address, word))
        return refuse(error, word, wallet_address_problem(word));
    return is_payment ? check_account(check, &address, false, error)
                      : check_payout(check, &address, action, error);
}
