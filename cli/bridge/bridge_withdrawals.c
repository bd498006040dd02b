/* `dsn bridge withdrawals` and `dsn bridge resend`. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/bridge/bridge_execute.h"
#include "cli/bridge/bridge_session.h"
#include "cli/bridge/bridge_token.h"
#include "cli/bridge/origination.h"
#include "common/json_fields.h"
#include "common/tezos/tezos.h"

/* Three days before a message expires. */
#define WARNING_LEVELS 43200

/* Withdrawals of a message (rollup-kernel/kernel/withdrawals.h). */
#define MESSAGE_MAX 16u

static void follow_outbox_levels(struct bridge_settings *settings)
{
    const struct server server = {"--l1-node-url", settings->receivers.l1_node_url,
                                  settings->tls_ca, "", session_node(settings).timeout_us};
    const struct l1_node l1 = {
        .octez_client = server.url[0] == '\0' ? settings->octez_client : NULL, .server = &server};
    struct tezos_constants constants = tezos_constants_assumed();

    if (server.url[0] == '\0' && settings->octez_client[0] == '\0') return;
    json_t *json = l1_node_get(&l1, "head/context/constants");
    (void)tezos_constants_read_l1(&constants, json);
    json_decref(json);
    if (constants.origins[TEZOS_OUTBOX_LEVELS] == TEZOS_REPORTED)
        settings->outbox_levels =
            (uint32_t)u64_min(constants.values[TEZOS_OUTBOX_LEVELS], UINT32_MAX);
}

/* The oldest outbox level that has not expired. */
static json_int_t oldest_outbox(struct session *session)
{
    json_t *json = session_ask(session, "/global/last_cemented_commitment", NULL);
    const json_int_t level = json_integer_value(json_object_get(json, "level"));

    json_decref(json);
    follow_outbox_levels(&session->settings);
    return level - session->settings.outbox_levels + 1;
}

struct message {
    uint32_t count; /* these three as the kernel has them */
    int32_t level;
    uint32_t index;
    uint64_t first;
};

/* The one that has this withdrawal, unless `message` is it already. False: it has not left. */
static bool find_message(struct session *session, struct message *message, uint64_t number)
{
    char key[64];

    for (uint64_t first = number; number - message->first >= message->count; first--) {
        if (first == 0 || number - first == MESSAGE_MAX) return false;
        snprintf(key, sizeof key, "/withdrawals/%" PRIu64 "/message", first);
        if (session_read_value(session, message, 3 * sizeof(uint32_t), key)) message->first = first;
    }
    return true;
}

static const char *fate_of(const struct message *message, const json_t *pending, json_int_t oldest)
{
    const json_t *outbox, *waiting;
    size_t i, j;

    json_array_foreach(pending, i, outbox)
    {
        if (member_number(outbox, "outbox_level") != message->level) continue;
        json_array_foreach(json_object_get(outbox, "messages"), j, waiting)
        {
            const char *status = json_text_of(outbox, "status");

            if (member_number(waiting, "message_index") != message->index) continue;
            if (strcmp(status, "pending") == 0) return "not cemented yet";
            return strcmp(status, "lost") == 0 ? "expired: resend it" : "executable";
        }
    }
    return message->level < oldest ? "executed, or expired: resending cannot pay twice"
                                   : "executed";
}

/* Asks for one level: Octez checks out a state for each level that it lists. */
static const char *ask_fate(struct session *session,
                            const struct message *message,
                            json_int_t oldest)
{
    char path[64];
    int32_t paid_at;

    snprintf(path, sizeof path, "/withdrawals/%" PRIu64 "/paid", message->first);
    if (session_read_value(session, &paid_at, sizeof paid_at, path)) return "executed";
    snprintf(path, sizeof path, "/local/outbox/pending?outbox_level=%d", message->level);
    json_t *pending = session_ask(session, path, NULL);
    const char *fate = fate_of(message, pending, oldest);
    json_decref(pending);
    return fate;
}

/* With very short blocks, three days are all the time that a message has, and a new one needs no warning. */
static uint64_t warning_period(struct session *session)
{
    return u64_min(session_stretch(session, WARNING_LEVELS),
                   u64_max(WARNING_LEVELS, session->settings.outbox_levels / 2));
}

static void warn_of_expiry(struct session *session, json_int_t oldest)
{
    const struct server node = session_node(&session->settings);
    const json_int_t warning_levels = (json_int_t)warning_period(session);
    json_t *pending = bridge_list_executable(&node, 0, &session->error);
    const json_t *outbox;
    size_t i;

    json_array_foreach(pending, i, outbox)
    {
        const json_int_t level = member_number(outbox, "outbox_level");

        if (level - oldest < warning_levels)
            fprintf(stderr,
                    "dsn bridge: the messages of level %lld expire in about %lld levels: execute "
                    "them\n",
                    level, level - oldest);
    }
    if (pending == NULL) session->status = ERR_IO;
    json_decref(pending);
}

void bridge_warn_of_expiry(struct session *session)
{
    const json_int_t oldest = oldest_outbox(session);

    if (session->status == OK) warn_of_expiry(session, oldest);
}

static uint64_t number_argument(struct session *session, const char *text)
{
    char *end;
    const uint64_t number = strtoull(text, &end, 10);

    session_require(session, number > 0 && *end == '\0', ERR_CONFIG,
                    "expected the number of a withdrawal, from 1 on");
    return number;
}

uint64_t bridge_first_listed(struct session *session, const char *argument, uint64_t count)
{
    return argument != NULL ? number_argument(session, argument)
                            : u64_minus(count, BRIDGE_LISTED_MAX) + 1;
}

static bool read_withdrawal(struct session *session, struct withdrawal_record *ret, uint64_t number)
{
    uint8_t value[WITHDRAWAL_BYTES_MAX];
    char key[64];
    size_t len;

    snprintf(key, sizeof key, "/withdrawals/%" PRIu64, number);
    json_t *hex = session_ask_value(session, key);
    const bool found = rollup_read_hex(value, &len, sizeof value, hex) &&
                       withdrawal_record_decode(ret, (struct bytes){value, len});
    json_decref(hex);
    return found;
}

void bridge_withdrawals(struct session *session, const char *const *arguments)
{
    const uint64_t count = session_read_number(session, "/state/withdrawals");
    const uint64_t first = bridge_first_listed(session, arguments[0], count);
    const json_int_t oldest = oldest_outbox(session);
    json_t *head = session_ask(session, "/global/block/head/level",
                               NULL); /* later messages may be missing in the list */
    const char *fate = "";
    uint64_t fate_first = 0;
    struct message message = {0};
    struct withdrawal_record record;
    char receiver[WALLET_ADDRESS_TEXT_MAX];

    for (uint64_t number = first; number <= count && number - first < BRIDGE_LISTED_MAX; number++) {
        const bool has_left =
            find_message(session, &message, number) && message.level <= json_integer_value(head);

        if (has_left && fate_first != message.first) {
            fate = ask_fate(session, &message, oldest);
            fate_first = message.first;
        }
        if (!read_withdrawal(session, &record, number)) break;
        if (!wallet_address_text(receiver, &record.to))
            hex_encode(receiver, record.to.bytes, sizeof record.to.bytes);
        const char *state = has_left ? fate : "waits for the outbox";
        const bool is_at_risk = tezos_is_tz5(record.to.bytes) && strcmp(state, "executed") != 0;
        printf("%" PRIu64 ": %s to %s, %s%s\n", number, funds_text(&record.funds).text, receiver,
               state, is_at_risk ? "; " BRIDGE_TZ5_NOTE : "");
    }
    if (count == 0 && session->status == OK) printf("none so far\n");
    if (session->status == OK) warn_of_expiry(session, oldest);
    json_decref(head);
}

void bridge_resend(struct session *session, const char *const *arguments)
{
    uint8_t bytes[INBOX_FRAME_BYTES + 9];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct message message = {0};
    char text[128];
    json_t *head = session_ask(session, "/global/block/head/level", NULL);

    session_require(session,
                    find_message(session, &message, number_argument(session, arguments[0])), ERR_IO,
                    "no such withdrawal has reached the outbox");
    int32_t paid_at;
    snprintf(text, sizeof text, "/withdrawals/%" PRIu64 "/paid", message.first);
    session_require(session, !session_read_value(session, &paid_at, sizeof paid_at, text), ERR_IO,
                    "its message is paid already");
    const json_int_t from =
        message.level + (json_int_t)session_stretch(session, config_again_levels(&session->bridge));
    snprintf(text, sizeof text, "its message can be sent again from level %lld on", from);
    session_require(session, json_integer_value(head) >= from, ERR_IO, text);
    json_decref(head);
    writer_u8(&writer, 0);
    writer_copy(&writer, session->address, sizeof session->address);
    writer_u8(&writer, BRIDGE_TAG_AGAIN);
    writer_u64(&writer, message.first);
    session_send_message(session, writer_view(&writer));
    if (session->status == OK)
        printf("asked for withdrawals %" PRIu64 " to %" PRIu64 " again\n", message.first,
               message.first + message.count - 1);
}
