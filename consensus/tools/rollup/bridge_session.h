/* What the commands of `dsn bridge` share: their flags, the rollup's bridge, and requests to the rollup node. */
#ifndef CONSENSUS_TOOLS_ROLLUP_BRIDGE_SESSION_H
#define CONSENSUS_TOOLS_ROLLUP_BRIDGE_SESSION_H

#include "consensus/tools/rollup/ask.h"
#include "rollup-kernel/host/host.h"

struct bridge_settings {
    char *rollup_node_url;
    char *source;
    char *octez_client;
    char *sign_key;
    char *action;
    char *max_fee;
    uint64_t timeout;
    char *prefix;
    uint32_t outbox_levels;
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
    char contract[BASE58_TEXT_MAX];
    struct config_bridge bridge;
};

bool require(struct session *session, bool condition, enum status status, const char *text);

struct server node_of(const struct bridge_settings *settings);

json_t *ask_node(struct session *session, const char *path, json_t *body);

json_t *ask_value(struct session *session, const char *key);

/* False when the kernel has no value of this length there. */
bool read_value(struct session *session, void *ret, size_t len, const char *key);

json_int_t number_of(const json_t *object, const char *name);

const char *text_of(const json_t *object, const char *name);

bool is_local(const struct session *session);

bool has_source(struct session *session);

/* `words` begin with the program and end with NULL. It says for itself what it does. */
void run_client(struct session *session, const char *const *words);

/* The commands of bridge_withdrawals.c. */
void bridge_withdrawals(struct session *session, const char *const *arguments);
void bridge_resend(struct session *session, const char *const *arguments);

#endif
