/* dsn bridge: into a rollup and out of it, by L1 alone (docs/spec/kernel.md#the-bridge). A rollup node is asked what there is;
 * operations go to Tezos through octez-client, or to dsn-rollup, which is its own L1. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/ask.h"
#include "cli/bridge/bridge_evm.h"
#include "cli/bridge/bridge_execute.h"
#include "cli/bridge/bridge_item.h"
#include "cli/bridge/bridge_session.h"
#include "cli/bridge/bridge_token.h"
#include "cli/bridge/forced_exit.h"
#include "cli/bridge/octez_client.h"
#include "cli/bridge/signed_data.h"
#include "cli/bridge/tez_text.h"
#include "cli/call/outcome_text.h"
#include "cli/call/tz1_key.h"
#include "cli/connect.h"
#include "cli/dsn.h"
#include "common/access/access.h"
#include "common/clock.h"
#include "common/config/fields.h"
#include "common/json_fields.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define FIELD(name) offsetof(struct bridge_settings, name)
static const struct config_field fields[] = {
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "http://127.0.0.1:8932", 0, 0, NULL,
     "URL of a rollup node", 0},
    {"rollup", CONFIG_STRING, FIELD(rollup), "", 0, 0, NULL, ASK_ROLLUP_HELP, 0},
    {"bridge", CONFIG_STRING, FIELD(bridge), "", 0, 0, NULL,
     "address KT1... that the rollup's bridge must have; empty: believe the rollup node", 0},
    {"source", CONFIG_STRING, FIELD(source), "", 0, 0, NULL,
     "L1 account that pays; execute accepts several, separated by commas, and sends one message a "
     "block from each",
     0},
    {"octez_client", CONFIG_STRING, FIELD(octez_client), "", 0, 0, NULL,
     "octez-client program that sends the operations; empty: send them to a dsn-rollup at "
     "--rollup-node-url",
     0},
    {"sign_key", CONFIG_STRING, FIELD(sign_key), "", 0, 0, NULL,
     "force: key file that signs DATA or --action as a call; empty: DATA is the whole transaction",
     0},
    {"action", CONFIG_STRING, FIELD(action), "", 0, 0, NULL,
     "force: words to sign as a wallet call that never expires, in place of DATA", 0},
    {"max_fee", CONFIG_STRING, FIELD(max_fee), "", 0, 0, NULL,
     "force: the most that --action may cost, in the application's unit; the account must hold "
     "that much",
     0},
    {"timeout", CONFIG_DURATION, FIELD(timeout), "5m", 1000, 86400000000, NULL,
     "how long to wait for the id of a deposit to an address, or of a forced wallet call, or for "
     "the outcome of a forced withdrawal or EVM transaction",
     0},
    PREFIX_FIELD(struct bridge_settings, prefix),
    {"outbox_levels", CONFIG_U32, FIELD(outbox_levels), "151200", 1, 0, NULL,
     "levels for which a cemented outbox message stays executable, unless L1 tells it "
     "through --l1-node-url or --octez-client",
     0},
    {"allow_foreign_bridge", CONFIG_BOOL, FIELD(allow_foreign_bridge), "false", 0, 0, NULL,
     "deposit or force although the bridge's contract does not have DSN's code", 0},
    {"allow_foreign_setup", CONFIG_BOOL, FIELD(allow_foreign_setup), "false", 0, 0, NULL,
     "deposit although an EVM rollup's setup has first balances or a short notice", 0},
    {"allow_whitelist", CONFIG_BOOL, FIELD(allow_whitelist), "false", 0, 0, NULL,
     "deposit although only listed stakers can defend the rollup", 0},
    {"allow_halted", CONFIG_BOOL, FIELD(allow_halted), "false", 0, 0, NULL,
     "deposit although the rollup is halted", 0},
    {"allow_pending_upgrade", CONFIG_BOOL, FIELD(allow_pending_upgrade), "false", 0, 0, NULL,
     "deposit although a new kernel or new settings are announced", 0},
    RECEIVER_FIELDS(struct bridge_settings),
    CLIENT_ACCESS_FIELDS(struct bridge_settings),
};

static const struct config_program program = {
    .name = "dsn bridge",
    .arguments = "COMMAND",
    .arguments_max = 4,
    .about =
        "Moves tez, tokens and transactions between L1 and a rollup, without the committee. "
        "COMMAND "
        "is one of:\n\n"
        "    deposit TEZ RECEIVER   deposit tez for a tz or 0x address, or for an account in hex\n"
        "    deposit AMOUNT RECEIVER TOKEN\n"
        "                           deposit a token, counted in its smallest unit, for 0.1 tez\n"
        "    force [DATA]           send a transaction (hex) or --action through L1, for 1 tez\n"
        "    outcome HASH           print the outcome of a transaction forced on an EVM rollup\n"
        "    withdrawals [FIRST]    list the withdrawals, from number FIRST\n"
        "    execute [LEVEL]        execute the cemented outbox messages, of one level or all\n"
        "    claim [ADDRESS]        pay out an address's executed withdrawals (default: --source)\n"
        "    claim [ADDRESS] TOKEN  the same for a token\n"
        "    resend NUMBER          send a withdrawal again after its message has expired\n"
        "    address ADDRESS        print a tz, KT1 or 0x address in hex, as the state has it\n\n"
        "TOKEN is KT1...:ID for FA2. A ticket is KT1...:ticket:NUMBER:none or "
        "KT1...:ticket:NUMBER:0xBYTES by its contents, or KT1...:ticket:HASH as the rollup names "
        "it.\n\n"
        "With --octez-client, deposit and force need --rollup. With a rollup node on another "
        "machine, they also need --bridge.\n\n"
        "A wrapped kernel has no contract of DSN. For it, force sends DATA as a direct message, "
        "and withdrawals and execute take its guest's outbox messages. For the EVM example, "
        "deposit takes tez for a 0x address, and force pays 1 tez for a signed transaction and "
        "waits for its outcome. Exit code 1 then means that it did not succeed.\n\n"
        "A deposit to an address and a forced wallet call wait until their L1 block is final, and "
        "print an id for dsn outcome. A forced withdrawal then waits until it is in the outbox, "
        "and exits with 1 if it has failed. Exit code 3 means that the operation was sent, and no "
        "id or outcome was found in time.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static void find_wrapper(struct session *session)
{
    const struct server node = session_node(&session->settings);
    struct rollup_read read;

    if (session->status != OK) return;
    if (ask_values(&read, &node, &(struct rollup_source){.committee = NULL}, "head", 0) != OK) {
        session->error = read.error;
        session->status = connect_failure(&node);
    }
    session->is_wrapped = read.is_wrapped;
}

static void find_bridge(struct session *session, bool is_required)
{
    session->status = ask_expect_rollup(session->settings.rollup, &session->error);
    json_t *name = session_ask(session, "/global/smart_rollup_address", NULL);

    snprintf(session->rollup, sizeof session->rollup, "%s",
             json_is_string(name) ? json_string_value(name) : "");
    json_decref(name);
    session_require(session, base58_decode(session->address, BASE58_ROLLUP, session->rollup) == OK,
                    ERR_IO, "--rollup-node-url: no rollup node");
    find_wrapper(session);
    const bool has_bridge =
        session_read_value(session, &session->bridge, sizeof session->bridge, "/bridge");
    session_require(
        session, has_bridge || session->is_wrapped || !is_required, ERR_CONFIG,
        "the rollup has no bridge (dsn kernel pack --bridge), or has it under a --prefix");
    if (has_bridge && !session->is_wrapped)
        base58_encode(session->contract, BASE58_CONTRACT, session->bridge.contract);
}

/* ---- operations ------------------------------------------------------------------------------ */

/* False unless the text is hex that may be sent. */
static bool can_send(struct session *session, const char *hex)
{
    uint8_t data[BRIDGE_TRANSACTION_BYTES_MAX];

    session_require(session,
                    strlen(hex) <= 2 * sizeof data &&
                        hex_decode(data, strlen(hex) / 2, hex, strlen(hex)),
                    ERR_CONFIG, "expected hex of at most 4000 bytes");
    return session_has_source(session);
}

static void send_in(struct session *session,
                    const char *entrypoint,
                    uint64_t mutez,
                    const char *text)
{
    const char *hex = text_hex_digits(text);
    char path[32];

    if (!can_send(session, hex)) return;
    snprintf(path, sizeof path, "/l1/%s", entrypoint);
    if (session_is_local(session))
        json_decref(session_ask(session, path,
                                json_pack("{s:s, s:s, s:I}", "source", session->settings.source,
                                          "data", hex, "mutez", (json_int_t)mutez)));
    else
        session_call_contract(session, entrypoint, mutez,
                              json_sprintf("Pair \"%s\" 0x%s", session->rollup, hex));
}

static void send_token(struct session *session,
                       const struct bridge_token *token,
                       dsn_amount amount,
                       const char *hex)
{
    const struct bridge_settings *settings = &session->settings;
    char digits[AMOUNT_TEXT_MAX];
    const struct bridge_token_deposit deposit = {settings->octez_client,
                                                 settings->source,
                                                 session->contract,
                                                 session->rollup,
                                                 hex,
                                                 digits,
                                                 token};

    if (!can_send(session, hex)) return;
    amount_text(digits, amount);
    if (session_is_local(session))
        json_decref(session_ask(session, "/l1/deposit",
                                json_pack("{s:s, s:s, s:s, s:s}", "source", settings->source,
                                          "data", hex, "token", token->text, "amount", digits)));
    else
        session->status = bridge_token_deposit(&deposit, &session->error);
}

/* Without text, the funds are tez. */
static bool read_token(struct session *session,
                       struct bridge_token *ret_token,
                       struct funds *ret_funds,
                       const char *text)
{
    *ret_funds = (struct funds){.is_token = text != NULL};
    if (text == NULL) return true;
    session->status = bridge_token_read(ret_token, text, &session->error);
    if (session->status == OK) ret_funds->token = ret_token->token;
    return session->status == OK;
}

static bool read_address(struct session *session, uint8_t ret[L1_ADDRESS_BYTES], const char *text)
{
    return session_require(session, pack_read_address(ret, text) == OK, ERR_CONFIG,
                           "ADDRESS: expected a tz or KT1 address, with a valid checksum");
}

/* Before the operation is sent. */
static struct bridge_item_search begin_search(struct session *session,
                                              struct bytes data,
                                              struct funds funds)
{
    struct bridge_item_search search = {.node = session_node(&session->settings),
                                        .prefix = session->settings.prefix,
                                        .contract = session->bridge.contract,
                                        .data = data,
                                        .funds = funds,
                                        .timeout_us = session->settings.timeout};

    if (session->status != OK) return search;
    search.has_source = funds.amount > 0 && session_read_source(search.source, session);
    session->status = bridge_item_begin(&search, &session->error);
    return search;
}

/* Returns the item's number, unless the session fails. */
static uint64_t print_id(struct session *session, struct bridge_item_search *search)
{
    struct error_line reason;
    uint64_t number = 0;

    if (session->status != OK) return 0;
    session->is_sent = true;
    fflush(stdout);
    /* Another rollup's node may have taken over the URL during the wait. */
    json_t *rollup = bridge_item_find(&number, search, &reason) == OK
                         ? ask(&search->node, "/global/smart_rollup_address", NULL, &reason)
                         : NULL;
    if (rollup != NULL)
        printf("id item-%" PRIu64 "\n", number);
    else
        session->status = error_line_set(
            &session->error, ERR_IO,
            "sent, but no id within --timeout (%s); check L1 before you repeat it", reason.text);
    json_decref(rollup);
    return number;
}

static struct receiver_check begin_check(struct session *session)
{
    struct receiver_check check = {.flags = &session->settings.receivers,
                                   .tls_ca = session->settings.tls_ca,
                                   .bridge = session->contract,
                                   .is_simulated = session_is_local(session)};

    (void)session_read_value(session, &check.schemes, sizeof check.schemes, "/wallets");
    return check;
}

/* True for an address; other receivers are hex. */
static bool read_receiver(struct session *session, struct dsn_address *ret, const char *text)
{
    const struct receiver_check check = begin_check(session);
    bool is_address = false;

    if (session->status == OK)
        session->status = receiver_check_deposit(ret, &is_address, &check, text, &session->error);
    return is_address;
}

static dsn_amount read_amount(struct session *session, const char *text, bool is_token)
{
    dsn_amount amount = is_token ? 0 : mutez_of(text);

    if (is_token)
        session_require(
            session,
            amount_parse(&amount, text_view(text)) && amount > 0 && amount < TOKEN_AMOUNT_LIMIT,
            ERR_CONFIG,
            "AMOUNT: expected a whole number of the token's smallest unit, from 1 to 2^120 - 1");
    else
        session_require(session, amount >= BRIDGE_MUTEZ_MIN, ERR_CONFIG,
                        "TEZ: expected 1 or more, with at most six places, as in 2.5");
    return amount;
}

static void deposit(struct session *session, const char *const *arguments)
{
    const char *hex = text_hex_digits(arguments[1]);
    struct dsn_address receiver;
    char address_hex[2 * sizeof receiver + 1];
    struct bridge_item_search search;
    struct bridge_token token;
    struct funds funds;

    if (!read_token(session, &token, &funds, arguments[2])) return;
    funds.amount = read_amount(session, arguments[0], funds.is_token);
    const bool is_address = read_receiver(session, &receiver, arguments[1]);
    bridge_guard_deposit(session);
    if (is_address) {
        search = begin_search(session, (struct bytes){receiver.bytes, sizeof receiver}, funds);
        hex_encode(address_hex, receiver.bytes, sizeof receiver);
        hex = address_hex;
    }
    if (funds.is_token)
        send_token(session, &token, funds.amount, hex);
    else
        send_in(session, "deposit", (uint64_t)funds.amount, hex);
    if (session->status == OK) printf("%s deposited\n", funds_text(&funds).text);
    if (is_address) (void)print_id(session, &search);
}

/* The kernel pays a new kind of account once an item of its log has shown that kind, as this one does for its source. */
static void check_kind(struct session *session, struct bytes words)
{
    char action[WALLET_ACTION_BYTES_MAX + 1];

    (void)snprintf(action, sizeof action, "%.*s", (int)words.len, (const char *)words.data);
    const char *to = strstr(action, " to ");
    uint8_t kinds[32] = {0}, source[L1_ACCOUNT_BYTES];
    struct dsn_address receiver;

    if (session->settings.receivers.any_receiver || to == NULL ||
        strncmp(action, "withdraw ", strlen("withdraw ")) != 0)
        return;
    to += strlen(" to ");
    if (!wallet_address_parse(&receiver, (struct bytes){(const uint8_t *)to, strcspn(to, " ")}) ||
        !tezos_is_new_kind(receiver.bytes))
        return;
    const uint8_t kind = receiver.bytes[1];
    if (!session_require(session, !session_lacks_new_kinds(session), ERR_CONFIG,
                         "the rollup's kernel predates the receiver's kind of account"))
        return;
    (void)session_read_value(session, kinds, sizeof kinds, "/state/kinds");
    session_require(session,
                    (kinds[kind / 8] >> kind % 8 & 1) != 0 ||
                        (session_read_source(source, session) && source[0] == kind),
                    ERR_CONFIG,
                    "the kernel has not seen the receiver's kind of account on L1 yet, and "
                    "would refuse the withdrawal; use a --source of that kind");
}

/* Needs no sequencer, so it works when the committee is hostile or gone. The call has version 1, which every kernel takes. */
static void sign_action(char ret_hex[TZ1_CALL_HEX_BYTES], struct session *session)
{
    const struct bridge_settings *settings = &session->settings;
    struct tz1_order order = {
        .key_file = settings->sign_key, .rollup = session->rollup, .action = settings->action};

    if (session_require(session, settings->sign_key[0] != '\0' && settings->max_fee[0] != '\0',
                        ERR_CONFIG, "--action: needs --sign-key and --max-fee"))
        session->status = tz1_read_max_fee(&order.max_fee, settings->max_fee, &session->error);
    const struct receiver_check check = begin_check(session);
    if (session->status == OK)
        session->status = receiver_check_action(&check, order.action, &session->error);
    if (session->status == OK) check_kind(session, text_view(order.action));
    if (session->status == OK) session->status = tz1_key_sign(ret_hex, &order, &session->error);
    if (session_has_source(session))
        fprintf(stderr, "dsn bridge: to repeat this call safely, force these bytes: %s\n", ret_hex);
}

/* The kernel would not run a wallet call that a key had signed again, such as the one in DSN_SIGN_KEY. Without wallets, the
 * same bytes are the application's own data. */
static bool is_signed_already(struct session *session, const char *hex)
{
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    const struct bytes data = {memory, strlen(text_hex_digits(hex)) / 2};
    struct wallet_call call;

    return data.len <= sizeof memory && text_hex_decode(memory, data.len, text_view(hex)) &&
           wallet_call_decode(&call, data) && begin_check(session).schemes != 0;
}

static void force(struct session *session, const char *const *arguments)
{
    const struct bridge_settings *settings = &session->settings;
    const char *hex = arguments[0];
    char signed_hex[TZ1_CALL_HEX_BYTES] = "";
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    struct bridge_item_search search;
    struct wallet_call decoded;

    if (!session_require(session, (hex == NULL) != (settings->action[0] == '\0'), ERR_CONFIG,
                         "force: expected either DATA or --action"))
        return;
    if (hex == NULL) {
        sign_action(signed_hex, session);
        hex = signed_hex;
    } else if (settings->sign_key[0] != '\0' && !is_signed_already(session, hex) &&
               session->status == OK) {
        session->status =
            signed_data_make(&hex, settings->sign_key, session->address, hex, &session->error);
    }
    const struct bytes call = {memory, strlen(text_hex_digits(hex)) / 2};
    const bool is_call = call.len <= sizeof memory &&
                         text_hex_decode(memory, call.len, text_view(hex)) && wallet_is_call(call);
    const bool is_decoded = is_call && wallet_call_decode(&decoded, call);
    if (is_decoded && arguments[0] != NULL) check_kind(session, decoded.action);
    const bool is_exit =
        is_decoded && forced_exit_is_one(&decoded) && begin_check(session).schemes != 0;
    bridge_guard_fee(session);
    if (is_call) search = begin_search(session, call, (struct funds){0});
    const uint64_t levels = session_forcing_levels(session);
    send_in(session, "force", BRIDGE_MUTEZ_MIN, hex);
    if (session->status == OK)
        printf("submitted; usually takes a few L1 blocks, and is applied within %" PRIu64
               " levels if the committee censors it\n",
               levels);
    if (!is_call) return;
    const uint64_t deadline_us = clock_now_us() + settings->timeout;
    const uint64_t item = print_id(session, &search);
    if (is_exit) forced_exit_await(session, &decoded, item, deadline_us);
}

static void claim_locally(struct session *session,
                          const char *owner,
                          const char *token,
                          struct funds funds)
{
    json_t *answer = session_ask(session, "/l1/claim",
                                 json_pack("{s:s, s:s*}", "source", owner, "token", token));

    if (amount_parse(&funds.amount, text_view(json_text_of(answer, "amount"))))
        printf("%s claimed\n", funds_text(&funds).text);
    json_decref(answer);
}

static void claim(struct session *session, const char *const *arguments)
{
    const bool has_owner =
        arguments[0] != NULL && (arguments[1] != NULL || strchr(arguments[0], ':') == NULL);
    const struct bridge_settings *settings = &session->settings;
    const char *owner = has_owner ? arguments[0] : settings->source;
    char source[WALLET_ADDRESS_TEXT_MAX];
    uint8_t bytes[L1_ADDRESS_BYTES];
    char hex[2 * TOKEN_BYTES + 1];
    struct bridge_token token;
    struct funds funds;

    if (!has_owner && !session_is_local(session) &&
        octez_client_address(source, settings->octez_client, owner, &(struct error_line){""}) == OK)
        owner = source;
    if (!read_token(session, &token, &funds, arguments[has_owner]) ||
        !read_address(session, bytes, owner))
        return;
    hex_encode(hex, (const uint8_t *)&funds.token, sizeof funds.token);
    if (session_is_local(session))
        claim_locally(session, owner, funds.is_token ? token.text : NULL, funds);
    else if (funds.is_token)
        session_call_contract(session, "claim_token", 0,
                              json_sprintf("Pair \"%s\" 0x%s", owner, hex));
    else
        session_call_contract(session, "claim", 0, json_sprintf("\"%s\"", owner));
    if (session->status != OK && strstr(session->error.text, "no credit") != NULL)
        (void)error_line_set(
            &session->error, session->status,
            "nothing to claim for %s: it has no credit from an executed withdrawal", owner);
}

static void execute(struct session *session, const char *const *arguments)
{
    const struct bridge_settings *settings = &session->settings;
    char *end = NULL;
    const uint64_t level = arguments[0] == NULL ? 0 : strtoull(arguments[0], &end, 10);
    const struct bridge_execution execution = {session_node(settings), settings->octez_client,
                                               settings->source,       session->rollup,
                                               session->contract,      level};

    if (session_require(session, end == NULL || (*end == '\0' && level > 0 && level <= INT32_MAX),
                        ERR_CONFIG, "LEVEL: expected the level of an outbox, from 1 on"))
        session->status = bridge_execute(&execution, &session->error);
}

static void address(struct session *session, const char *const *arguments)
{
    struct dsn_address parsed;
    char hex[2 * sizeof parsed + 1];

    if (!wallet_address_parse(&parsed, text_view(arguments[0]))) {
        session->status = error_line_set(&session->error, ERR_CONFIG, "ADDRESS (tz, KT1 or 0x): %s",
                                         wallet_address_problem(text_view(arguments[0])));
        return;
    }
    hex_encode(hex, parsed.bytes, sizeof parsed);
    puts(hex);
}

static void lacks_outcome(struct session *session, const char *const *arguments)
{
    (void)arguments;
    session_require(
        session, false, ERR_CONFIG,
        "outcome needs an EVM rollup with a bridge; for a wallet call, use dsn outcome");
}

static const struct command {
    const char *name;
    size_t arguments_min, arguments_max;
    void (*run)(struct session *session, const char *const *arguments);
    void (*run_wrapped)(struct session *session, const char *const *arguments);
    const char *instead; /* without `run_wrapped` */
    void (*run_evm)(struct session *session, const char *const *arguments);
} commands[] = {
    {"deposit", 2, 3, deposit, NULL, "deposit through the guest's own contract",
     bridge_evm_deposit},
    {"force", 0, 1, force, bridge_guest_force, NULL, bridge_evm_force},
    {"outcome", 1, 1, lacks_outcome, lacks_outcome, NULL, bridge_evm_outcome},
    {"withdrawals", 0, 1, bridge_withdrawals, bridge_guest_outbox, NULL, NULL},
    {"execute", 0, 1, execute, execute, NULL, NULL},
    {"claim", 0, 2, claim, NULL, "execute calls the guest's contracts directly", NULL},
    {"resend", 1, 1, bridge_resend, NULL, "only the guest can send a message again", NULL},
    {"address", 1, 1, address, NULL, NULL, NULL},
};

static bool is_node_on_loopback(const struct session *session)
{
    struct url url;
    struct address parsed;

    return url_parse(&url, session->settings.rollup_node_url) == OK &&
           address_of_host(&parsed, url.host, url.port) && address_is_loopback(&parsed);
}

/* Funds go only to a contract that the user, or a rollup node on the user's machine, has named. */
static void check_contract(struct session *session, bool sends_funds)
{
    const char *expected = session->settings.bridge;

    session_require(session, expected[0] == '\0' || strcmp(expected, session->contract) == 0,
                    ERR_CONFIG, "--bridge: the rollup node names another bridge, or none");
    session_require(session,
                    expected[0] != '\0' || !sends_funds || session->contract[0] == '\0' ||
                        session_is_local(session) || is_node_on_loopback(session),
                    ERR_CONFIG,
                    "--bridge: required with a rollup node on another machine, because it could "
                    "name any contract; expected the address KT1... that dsn verify-rollup has "
                    "checked");
}

/* A guest that has left DSN still has messages in the outbox, so `execute` takes any rollup. */
static void run_command(struct session *session,
                        const struct command *command,
                        const char *const *arguments)
{
    const bool sends_funds = command->run == deposit || command->run == force;

    session_require(
        session, session_is_local(session) || session->settings.rollup[0] != '\0' || !sends_funds,
        ERR_CONFIG,
        "--rollup: required with --octez-client, because a rollup node could name any "
        "rollup; expected the address sr1... that dsn verify-rollup has checked");
    if (command->run != address && session->status == OK)
        find_bridge(session, command->run != execute);
    const bool is_evm = session->status == OK && session->is_wrapped && command->run_evm != NULL &&
                        bridge_evm_find(session);
    if (command->run != address) check_contract(session, sends_funds);
    if (session->status != OK) return;
    if (is_evm)
        command->run_evm(session, arguments);
    else if (!session->is_wrapped)
        command->run(session, arguments);
    else if (command->run_wrapped != NULL)
        command->run_wrapped(session, arguments);
    else
        session->status =
            error_line_set(&session->error, ERR_CONFIG,
                           "%s needs DSN's contract, and a wrapped kernel has none: %s",
                           command->name, command->instead);
}

static void run(struct session *session, struct config_arguments *words)
{
    words->items[words->count] = NULL;
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        if (words->count <= commands[i].arguments_min ||
            words->count > 1 + commands[i].arguments_max)
            continue;
        if (strcmp(words->items[0], commands[i].name) != 0) continue;
        run_command(session, &commands[i], words->items + 1);
        return;
    }
    session_require(
        session, false, ERR_CONFIG,
        "expected deposit AMOUNT RECEIVER [TOKEN], force DATA, outcome HASH, withdrawals [FIRST], "
        "execute [LEVEL], claim "
        "[ADDRESS] [TOKEN], resend NUMBER or address ADDRESS");
}

int dsn_bridge(int argc, char **argv)
{
    struct session session = {.status = OK};
    struct config_arguments words;
    const int code = config_start(&session.settings, &words, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    run(&session, &words);
    config_free(&session.settings, &program);
    if (session.status == OK) return EXIT_SUCCESS;
    const int failure = dsn_fail(program.name, &session.error, session.status);
    return session.is_sent ? EXIT_UNKNOWN : failure;
}
