/* `dsn bridge force` and `dsn bridge withdrawals` for a wrapped kernel (docs/spec/wrapper.md). */
#include <inttypes.h>

#include "cli/bridge/bridge_execute.h"
#include "cli/bridge/bridge_session.h"
#include "common/json_fields.h"

size_t bridge_guest_read(struct session *session,
                         uint8_t ret_data[BRIDGE_DIRECT_BYTES_MAX],
                         const char *argument)
{
    const struct bridge_settings *settings = &session->settings;
    const char *hex = text_hex_digits(argument != NULL ? argument : "");
    const size_t len = strlen(hex) / 2;

    if (!session_require(session, settings->action[0] == '\0' && settings->sign_key[0] == '\0',
                         ERR_CONFIG,
                         "--action, --sign-key: a wrapped kernel takes no wallet calls; give the "
                         "guest's own message as DATA"))
        return 0;
    if (len > 0 && len <= BRIDGE_DIRECT_BYTES_MAX && hex_decode(ret_data, len, hex, strlen(hex)))
        return len;
    session->status =
        error_line_set(&session->error, ERR_CONFIG, "DATA: expected hex of 1 to %zu bytes",
                       (size_t)BRIDGE_DIRECT_BYTES_MAX);
    return 0;
}

void bridge_guest_send(struct session *session, struct bytes data)
{
    uint8_t message[WRAPPED_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(message, sizeof message);

    writer_u8(&writer, 0);
    writer_copy(&writer, session->address, sizeof session->address);
    writer_u8(&writer, WRAPPED_TAG_DIRECT);
    writer_copy(&writer, data.data, data.len);
    const uint64_t levels = session_forcing_levels(session);
    session_send_message(session, writer_view(&writer));
    if (session->status == OK)
        printf("submitted; usually takes a few L1 blocks, and reaches the guest's queue within "
               "%" PRIu64 " levels if the committee censors it\n",
               levels);
}

void bridge_guest_force(struct session *session, const char *const *arguments)
{
    uint8_t data[BRIDGE_DIRECT_BYTES_MAX];
    const size_t len = bridge_guest_read(session, data, arguments[0]);

    if (len > 0) bridge_guest_send(session, (struct bytes){data, len});
}

/* What the rollup node says about one level. Octez checks out a state for each answer. */
struct outbox {
    uint32_t level;
    json_t *pending; /* not executed yet */
    json_t *valid;   /* NULL: not known */
};

static void outbox_close(struct outbox *outbox)
{
    json_decref(outbox->pending);
    json_decref(outbox->valid);
}

static void outbox_ask(struct outbox *outbox, struct session *session, uint32_t level)
{
    const struct server node = session_node(&session->settings);
    struct error_line ignored;
    char path[64];

    outbox_close(outbox);
    snprintf(path, sizeof path, "/local/outbox/pending?outbox_level=%" PRIu32, level);
    outbox->level = level;
    outbox->pending = session_ask(session, path, NULL);
    outbox->valid = bridge_list_outbox(&node, level, &ignored);
}

/* Octez lists no message that it cannot decode, and drops a level when it has expired. */
static const char *fate_of(const struct outbox *outbox, uint32_t index)
{
    const json_t *entry = json_array_get(outbox->pending, 0);
    const char *status = json_text_of(entry, "status");

    if (bridge_outbox_place(json_object_get(entry, "messages"), index) < 0)
        return bridge_outbox_place(outbox->valid, index) >= 0 ? "executed"
                                                              : "invalid, or too old to know";
    if (strcmp(status, "pending") == 0) return "not cemented yet";
    return strcmp(status, "lost") == 0 ? "expired" : "executable";
}

void bridge_guest_outbox(struct session *session, const char *const *arguments)
{
    const uint64_t count = session_read_number(session, "/state/out");
    const uint64_t first = bridge_first_listed(session, arguments[0], count);
    const uint64_t forgotten = session_read_number(session, "/sent");
    json_t *head = session_ask(session, "/global/block/head/level", NULL);
    struct outbox outbox = {0};

    for (uint64_t number = first; number <= count && number - first < BRIDGE_LISTED_MAX; number++) {
        struct wrapped_sent sent;
        char key[32];

        snprintf(key, sizeof key, "/sent/%" PRIu64, number);
        /* The node's lists may lack a level that it is still processing. */
        const bool has_left = session_read_value(session, &sent, sizeof sent, key) &&
                              sent.level <= json_integer_value(head);
        if (has_left && sent.level != outbox.level) outbox_ask(&outbox, session, sent.level);
        if (session->status != OK) break;
        if (has_left)
            printf("%" PRIu64 ": level %" PRIu32 ", index %" PRIu32 ", %s\n", number, sent.level,
                   sent.index, fate_of(&outbox, sent.index));
        else
            printf("%" PRIu64 ": %s\n", number,
                   number <= forgotten ? "executed or expired" : "waits for the outbox");
    }
    if (count == 0 && session->status == OK) printf("none so far\n");
    if (session->status == OK) bridge_warn_of_expiry(session);
    outbox_close(&outbox);
    json_decref(head);
}
