/* The flags of a command that waits for an outcome and prints it: `dsn call` and `dsn outcome`. */
#ifndef CLI_CALL_OUTCOME_FLAGS_H
#define CLI_CALL_OUTCOME_FLAGS_H

#include "cli/ask.h"
#include "common/access/access.h"

#define OUTCOME_DEFAULT_URL "http://127.0.0.1:8080"

struct outcome_flags {
    bool is_final;
    bool json;
    char *sequencer_url;
    char *rollup;
    uint64_t timeout;
    char *tls_ca;
    char *token_file;
};

/* For the table of a program whose settings begin with a struct outcome_flags. */
/* clang-format off */
#define OUTCOME_FLAG(name) offsetof(struct outcome_flags, name)
#define OUTCOME_FIELDS(url_help, timeout_us_max, timeout_help)                                     \
    {"final", CONFIG_BOOL, OUTCOME_FLAG(is_final), "false", 0, 0, NULL,                            \
     "wait until the outcome is final", 0},                                                        \
    {"json", CONFIG_BOOL, OUTCOME_FLAG(json), "false", 0, 0, NULL,                                 \
     "print the outcome as one JSON object", 0},                                                   \
    {"sequencer_url", CONFIG_STRING, OUTCOME_FLAG(sequencer_url), OUTCOME_DEFAULT_URL, 0, 0,       \
     NULL, url_help, 0},                                                                           \
    {"rollup", CONFIG_STRING, OUTCOME_FLAG(rollup), "", 0, 0, NULL, ASK_ROLLUP_HELP, 0},           \
    {"timeout", CONFIG_DURATION, OUTCOME_FLAG(timeout), "30s", 1000, timeout_us_max, NULL,         \
     timeout_help, 0},                                                                             \
    CLIENT_ACCESS_FIELDS(struct outcome_flags)
/* clang-format on */

static inline struct server outcome_server(const struct outcome_flags *flags)
{
    return (struct server){"--sequencer-url", flags->sequencer_url, flags->tls_ca,
                           flags->token_file, flags->timeout};
}

#endif
