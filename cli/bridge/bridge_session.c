#include "cli/bridge/bridge_session.h"

#include "cli/bridge/octez_client.h"
#include "cli/bridge/tez_text.h"
#include "cli/connect.h"
#include "common/format/upgrade_records.h"
#include "common/tezos/tezos.h"

bool session_require(struct session *session, bool condition, enum status status, const char *text)
{
    if (session->status == OK && !condition)
        session->status = error_line_set(&session->error, status, "%s", text);
    return session->status == OK;
}

struct server session_node(const struct bridge_settings *settings)
{
    return (struct server){"--rollup-node-url", settings->rollup_node_url, settings->tls_ca,
                           settings->token_file, 60000000};
}

json_t *session_ask(struct session *session, const char *path, json_t *body)
{
    const struct server node = session_node(&session->settings);

    if (session->status != OK) {
        json_decref(body);
        return NULL;
    }
    json_t *answer = ask(&node, path, body, &session->error);
    if (answer == NULL) session->status = connect_failure(&node);
    return answer;
}

json_t *session_ask_value(struct session *session, const char *key)
{
    char path[TEZOS_PATH_BYTES];

    tezos_durable_path(path, TEZOS_VALUE, "head", "%.100s%s",
                       session->is_wrapped ? WRAPPED_PREFIX : session->settings.prefix, key);
    return session_ask(session, path, NULL);
}

bool session_read_value(struct session *session, void *ret, size_t len, const char *key)
{
    json_t *json = session_ask_value(session, key);
    const bool found = hex_decode(ret, len, json_string_value(json), json_string_length(json));
    json_decref(json);
    return found;
}

uint64_t session_read_number(struct session *session, const char *key)
{
    uint64_t number = 0;

    (void)session_read_value(session, &number, sizeof number, key);
    return __builtin_bswap64(number);
}

uint64_t session_stretch(struct session *session, uint64_t levels)
{
    struct l1_time time;

    return session_read_value(session, &time, sizeof time, L1_TIME_PATH)
               ? l1_time_scale(&time, levels)
               : levels;
}

uint64_t session_forcing_levels(struct session *session)
{
    return 2 * session_stretch(session, session->bridge.timeout) + 1;
}

json_int_t member_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

bool session_is_local(const struct session *session)
{
    return session->settings.octez_client[0] == '\0';
}

bool session_read_source(uint8_t ret_source[L1_ACCOUNT_BYTES], const struct session *session)
{
    const struct bridge_settings *settings = &session->settings;
    const bool is_local = session_is_local(session);
    char text[WALLET_ADDRESS_TEXT_MAX];
    uint8_t address[L1_ADDRESS_BYTES];
    struct error_line unused;

    if (!is_local &&
        octez_client_address(text, settings->octez_client, settings->source, &unused) != OK)
        return false;
    if (pack_read_address(address, is_local ? settings->source : text) != OK || address[0] != 0)
        return false;
    memcpy(ret_source, address + 1, L1_ACCOUNT_BYTES);
    return true;
}

bool session_lacks_new_kinds(struct session *session)
{
    const struct server node = session_node(&session->settings);
    bool lacks = false;

    if (session->status == OK)
        session->status = ask_kernel(&lacks, pack_lacks_new_kinds, &node, "head", &session->error);
    return lacks;
}

bool session_has_source(struct session *session)
{
    return session_require(session, session->settings.source[0] != '\0', ERR_CONFIG,
                           "--source: required");
}

void session_run_client(struct session *session, const char *const *words)
{
    if (!session_has_source(session)) return;
    const enum status status = octez_client_run(NULL, words);
    session_require(session, status == OK, status,
                    status == ERR_CONFIG ? "--octez-client: cannot be run"
                                         : "--octez-client has failed");
}

void session_call_contract(struct session *session,
                           const char *entrypoint,
                           uint64_t mutez,
                           json_t *argument)
{
    const struct bridge_settings *settings = &session->settings;

    session_run_client(session,
                       (const char *[]){settings->octez_client, "transfer", tez_of(mutez).text,
                                        "from", settings->source, "to", session->contract,
                                        "--entrypoint", entrypoint, "--arg",
                                        json_string_value(argument), "--burn-cap", "1", NULL});
    json_decref(argument);
}

void session_send_message(struct session *session, struct bytes message)
{
    char hex[2 * INBOX_MESSAGE_BYTES_MAX + 1], text[sizeof hex + sizeof "hex:[\"\"]"];

    CHECK(message.len <= INBOX_MESSAGE_BYTES_MAX);
    hex_encode(hex, message.data, message.len);
    snprintf(text, sizeof text, "hex:[\"%s\"]", hex);
    if (session_is_local(session))
        json_decref(session_ask(session, "/local/batcher/injection", json_pack("[s]", hex)));
    else
        session_run_client(session, (const char *[]){session->settings.octez_client, "send",
                                                     "smart", "rollup", "message", text, "from",
                                                     session->settings.source, NULL});
}
