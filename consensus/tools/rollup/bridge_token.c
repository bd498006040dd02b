#include "consensus/tools/rollup/bridge_token.h"

#include <stdlib.h>

#include "consensus/tools/rollup/octez_client.h"
#include "consensus/tools/rollup/tez_text.h"
#include "rollup-kernel/host/host.h"

#define TICKET_MARK ":ticket:"

/* Begins what PACK makes. */
#define PACKED 5u

/* NUMBER:none or NUMBER:0xBYTES. Sets the contents, and the id that the contract derives from them. */
static bool read_contents(struct bridge_token *token, const char *text)
{
    uint8_t bytes[BRIDGE_TOKEN_CONTENTS_BYTES_MAX], memory[sizeof bytes + 64];
    struct writer packed = writer_make(memory, sizeof memory);
    const char *option = strchr(text, ':');
    char number_text[AMOUNT_TEXT_MAX];
    struct digest hash;
    dsn_amount number;

    if (option == NULL ||
        !amount_parse(&number, (struct bytes){(const uint8_t *)text, (size_t)(option - text)}))
        return false;
    amount_text(number_text, number);
    writer_u8(&packed, PACKED);
    writer_u16(&packed, MICHELINE_PAIR);
    bridge_write_amount(&packed, number);
    if (strcmp(option, ":none") == 0) {
        writer_u16(&packed, MICHELINE_NONE);
        (void)snprintf(token->contents, sizeof token->contents, "Pair %s None", number_text);
    } else {
        if (strncmp(option, ":0x", 3) != 0) return false;
        const char *hex = option + 3;
        const size_t len = strlen(hex) / 2;
        if (len > sizeof bytes || !hex_decode(bytes, len, hex, strlen(hex))) return false;
        writer_u16(&packed, BRIDGE_SOME);
        micheline_write_list(&packed, MICHELINE_BYTES, bytes, len);
        (void)snprintf(token->contents, sizeof token->contents, "Pair %s (Some 0x%s)", number_text,
                       hex);
    }
    CHECK(!packed.failed);
    crypto_hash_one(&hash, packed.data, packed.len);
    memcpy(token->token.id, hash.bytes, sizeof token->token.id);
    return true;
}

static bool read_ticket(struct bridge_token *token, const char *text)
{
    const char *mark = strstr(text, TICKET_MARK);
    struct dsn_address ticketer;

    if (mark == NULL ||
        !wallet_address_parse(&ticketer,
                              (struct bytes){(const uint8_t *)text, (size_t)(mark - text)}) ||
        ticketer.bytes[0] != 1)
        return false;
    token->token.kind = TOKEN_TICKET;
    memcpy(token->token.contract, ticketer.bytes + 1, sizeof token->token.contract);
    return read_contents(token, mark + strlen(TICKET_MARK));
}

enum status bridge_token_read(struct bridge_token *ret_token,
                              const char *text,
                              struct error_line *error)
{
    struct bridge_token token = {.contents = ""};

    if (!token_parse(&token.token, text_view(text)) && !read_ticket(&token, text))
        return error_line_set(error, ERR_CONFIG,
                              "TOKEN: expected KT1...:ID, KT1...:ticket:NUMBER:none, "
                              "KT1...:ticket:NUMBER:0xBYTES (at most %u) or KT1...:ticket:HASH",
                              BRIDGE_TOKEN_CONTENTS_BYTES_MAX);
    CHECK(token_text(token.text, &token.token));
    *ret_token = token;
    return OK;
}

struct funds_text funds_text(const struct funds *funds)
{
    char amount[AMOUNT_TEXT_MAX], token[TOKEN_TEXT_MAX];
    struct funds_text line;

    amount_text(amount, funds->amount);
    if (funds->is_token)
        (void)snprintf(line.text, sizeof line.text, "%s of %s", amount,
                       token_text(token, &funds->token) ? token : "an unknown token");
    else
        (void)snprintf(line.text, sizeof line.text, "%s tez", tez_of((uint64_t)funds->amount).text);
    return line;
}

/* An item for `octez-client multiple transfers`. Takes the argument. */
static json_t *call(const char *contract, const char *entrypoint, uint64_t mutez, json_t *argument)
{
    return json_pack("{s:s, s:s, s:s, s:o}", "destination", contract, "amount", tez_of(mutez).text,
                     "entrypoint", entrypoint, "arg", argument);
}

static json_t *list_calls(const struct bridge_token_deposit *deposit, const char *owner)
{
    const struct bridge_token *token = deposit->token;
    char issuer[BASE58_TEXT_MAX];

    base58_encode(issuer, BASE58_CONTRACT, token->token.contract);
    if (token->token.kind == TOKEN_TICKET)
        return json_pack("[o]",
                         call(deposit->contract, "deposit_ticket", BRIDGE_TOKEN_FEE_MUTEZ,
                              json_sprintf("Pair \"%s\" 0x%s \"%s\" "
                                           "(Ticket \"%s\" (pair nat (option bytes)) (%s) %s)",
                                           deposit->rollup, deposit->receiver, owner, issuer,
                                           token->contents, deposit->amount)));

    /* The bridge is the owner's operator only within this operation. */
    const char *id = token->text + strlen(issuer) + 1;
    json_t *add = json_sprintf("{ Left (Pair \"%s\" \"%s\" %s) }", owner, deposit->contract, id);
    json_t *end = json_sprintf("{ Right (Pair \"%s\" \"%s\" %s) }", owner, deposit->contract, id);
    json_t *move = json_sprintf("Pair \"%s\" 0x%s \"%s\" \"%s\" %s %s", deposit->rollup,
                                deposit->receiver, owner, issuer, id, deposit->amount);
    return json_pack("[o, o, o]", call(issuer, "update_operators", 0, add),
                     call(deposit->contract, "deposit_fa2", BRIDGE_TOKEN_FEE_MUTEZ, move),
                     call(issuer, "update_operators", 0, end));
}

enum status bridge_token_deposit(const struct bridge_token_deposit *deposit,
                                 struct error_line *error)
{
    const char *client = deposit->octez_client;
    char owner[WALLET_ADDRESS_TEXT_MAX];
    struct bridge_storage storage;

    if (deposit->token->token.kind == TOKEN_TICKET && deposit->token->contents[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "TOKEN: Tezos needs the ticket's contents: expected "
                              "KT1...:ticket:NUMBER:none or KT1...:ticket:NUMBER:0xBYTES");
    enum status status = octez_client_bridge_storage(&storage, client, deposit->contract, error);
    if (status != OK) return status;
    if (!storage.has_tokens)
        return error_line_set(
            error, ERR_IO, "the bridge %s carries only tez: tokens need version 3 of the contract",
            deposit->contract);
    status = octez_client_address(owner, client, deposit->source, error);
    if (status != OK) return status;

    json_t *calls = list_calls(deposit, owner);
    char *text = json_dumps(calls, JSON_COMPACT);
    CHECK(text != NULL);
    status = octez_client_run(NULL, (const char *[]){client, "multiple", "transfers", "from",
                                                     deposit->source, "using", text, "--burn-cap",
                                                     "1", NULL});
    free(text);
    json_decref(calls);
    return status == OK ? OK : error_line_set(error, ERR_IO, "--octez-client has failed");
}
