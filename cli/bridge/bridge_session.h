/* What the commands of `dsn bridge` share: their flags, the rollup's bridge, and requests to the rollup node. */
#ifndef CLI_BRIDGE_BRIDGE_SESSION_H
#define CLI_BRIDGE_BRIDGE_SESSION_H

#include "cli/ask.h"
#include "cli/bridge/origination.h"
#include "cli/call/receiver_check.h"
#include "rollup-kernel/host/host.h"

struct bridge_settings {
    char *rollup_node_url;
    char *rollup;
    char *bridge;
    char *source;
    char *octez_client;
    char *sign_key;
    char *action;
    char *max_fee;
    uint64_t timeout;
    char *prefix;
    uint32_t outbox_levels;
    bool allow_foreign_bridge;
    bool allow_foreign_setup;
    bool allow_whitelist;
    bool allow_halted;
    bool allow_pending_upgrade;
    struct receiver_flags receivers;
    char *tls_ca;
    char *token_file;
};

/* After the first failure nothing more is asked or done, and what is read is empty. */
struct session {
    struct bridge_settings settings;
    enum status status;
    bool is_sent; /* so a failure is no reason to repeat the command */
    struct error_line error;
    uint8_t address[L1_HASH_BYTES];
    char rollup[BASE58_TEXT_MAX];
    bool is_wrapped;
    char contract[BASE58_TEXT_MAX]; /* "": the rollup has none */
    struct config_bridge bridge;
};

/* Records the failure unless the condition holds. False if the session has failed, now or earlier. */
bool session_require(struct session *session, bool condition, enum status status, const char *text);

struct server session_node(const struct bridge_settings *settings);

/* As `ask`. */
json_t *session_ask(struct session *session, const char *path, json_t *body);

/* A value of the kernel at the head, in hex. */
json_t *session_ask_value(struct session *session, const char *key);

/* False when the kernel has no value of this length there. */
bool session_read_value(struct session *session, void *ret, size_t len, const char *key);

/* Of a JSON object; 0 or "" if it has no such member. */
json_int_t member_number(const json_t *object, const char *name);

/* True if operations go to a dsn-rollup. */
bool session_is_local(const struct session *session);

bool session_has_source(struct session *session);

/* False if --source is neither an account nor the alias of one. */
bool session_read_source(uint8_t ret_source[L1_ACCOUNT_BYTES], const struct session *session);

/* True if the kernel pays no account of a kind above tz5. */
bool session_lacks_new_kinds(struct session *session);

/* `words` begin with the program and end with NULL. It says for itself what it does. */
void session_run_client(struct session *session, const char *const *words);

/* Calls the session's contract through octez-client. It takes `argument`, a string of Michelson. */
void session_call_contract(struct session *session,
                           const char *entrypoint,
                           uint64_t mutez,
                           json_t *argument);

/* Puts an external message into L1's inbox. */
void session_send_message(struct session *session, struct bytes message);

/* A big-endian number of the kernel; 0 if it has none there. */
uint64_t session_read_number(struct session *session, const char *key);

/* How many of L1's levels a period takes that is configured in levels of 6 s (docs/spec/upgrades.md#shorter-blocks). */
uint64_t session_stretch(struct session *session, uint64_t levels);

/* Within which the kernel takes an item that the committee censors. */
uint64_t session_forcing_levels(struct session *session);

/* Before a deposit: fails for a rollup that could keep it, unless a flag allows that (deposit_guard.c). */
void bridge_guard_deposit(struct session *session);

/* The parts of that for any rollup on a real L1. */
void bridge_guard_contract(struct session *session, enum contract_kind expected);
void bridge_guard_whitelist(struct session *session);

/* Fails with the line and the flag that allows the deposit. If that is allowed, it only warns. */
void bridge_refuse_deposit(struct session *session,
                           const struct error_line *line,
                           bool is_allowed,
                           const char *flag);

/* The same for an announcement. `is_too_late`: no new exit would come before it. */
void bridge_refuse_pending(struct session *session,
                           const struct error_line *line,
                           bool is_too_late);

/* Before a forced transaction: fails unless its fee goes to DSN's bridge, of any version. */
void bridge_guard_fee(struct session *session);

/* Withdrawals that are listed at once. */
#define BRIDGE_LISTED_MAX 100u

/* The first of `count` withdrawals to list. `argument` may be NULL. */
uint64_t bridge_first_listed(struct session *session, const char *argument, uint64_t count);

/* Warns of executable messages that expire soon. */
void bridge_warn_of_expiry(struct session *session);

/* The commands of bridge_withdrawals.c. */
void bridge_withdrawals(struct session *session, const char *const *arguments);
void bridge_resend(struct session *session, const char *const *arguments);

/* The commands of bridge_guest.c, for a wrapped kernel. */
void bridge_guest_force(struct session *session, const char *const *arguments);
void bridge_guest_outbox(struct session *session, const char *const *arguments);

/* After the frame and the tag. */
#define BRIDGE_DIRECT_BYTES_MAX (WRAPPED_MESSAGE_BYTES_MAX - INBOX_FRAME_BYTES - 1)

/* The two steps of bridge_guest_force. The first returns the length of DATA, or 0 after a failure. */
size_t bridge_guest_read(struct session *session,
                         uint8_t ret_data[BRIDGE_DIRECT_BYTES_MAX],
                         const char *argument);
void bridge_guest_send(struct session *session, struct bytes data);

#endif
