/* What `dsn state` and `dsn table` share: their flags, their requests to the rollup API, and their exit codes.
 *
 * A script must be able to tell "there is no such value" from "the server did not say". So a command exits with 1 only
 * for the first, and with EXIT_UNKNOWN for the second. */
#ifndef CLI_STATE_READING_H
#define CLI_STATE_READING_H

#include "cli/ask.h"
#include "common/access/access.h"

#define READING_TARGET_BYTES_MAX 4096u

struct reading_flags {
    bool is_final;
    uint64_t after;
    bool json;
    char *sequencer_url;
    char *rollup;
    uint64_t timeout;
    char *tls_ca;
    char *token_file;
};

/* For the table of a program whose settings begin with a struct reading_flags. */
/* clang-format off */
#define READING_FIELD(name_, kind_, member, initial_, ...)                                         \
    {.name = (name_), .kind = (kind_), .offset = offsetof(struct reading_flags, member),           \
     .initial = (initial_), __VA_ARGS__}
#define READING_FIELDS                                                                             \
    READING_FIELD("final", CONFIG_BOOL, is_final, "false",                                         \
                  .help = "read the state that L1 has finalized, instead of the optimistic one"),  \
    READING_FIELD("after", CONFIG_U64, after, "0",                                                 \
                  .help = "wait until the state has this pre-block"),                              \
    READING_FIELD("json", CONFIG_BOOL, json, "false", .help = "print the answer as JSON"),         \
    READING_FIELD("sequencer_url", CONFIG_STRING, sequencer_url, "http://127.0.0.1:8080",          \
                  .help = "sequencer or observer of the rollup"),                                  \
    READING_FIELD("rollup", CONFIG_STRING, rollup, "", .help = ASK_ROLLUP_HELP),                   \
    READING_FIELD("timeout", CONFIG_DURATION, timeout, "30s", .min = 1000, .max = 86400000000,     \
                  .help = "give up after this time"),                                              \
    CLIENT_ACCESS_FIELDS(struct reading_flags)
/* clang-format on */

#define READING_EXIT_HELP \
    "Exits with 1 if there is no such entry, and with 3 if it could not get or print the answer."

/* The requests of one command. */
struct reading {
    const struct reading_flags *flags;
    uint64_t deadline_us; /* monotonic */
    char target[READING_TARGET_BYTES_MAX];
    size_t len; /* of the target, also if it does not fit */
    struct error_line error;
};

/* ERR_CONFIG with a line. */
enum status reading_init(struct reading *reading, const struct reading_flags *flags);

/* Begins a request for `route` followed by `name`, with the parameters of --final and --after. */
void reading_begin(struct reading *reading, const char *route, const char *name);

/* Adds a parameter, unless its value is NULL. */
void reading_add(struct reading *reading, const char *name, const char *value);

/* Sends the request, and repeats it while the server is loading its state or is behind. The answer is the caller's.
 * ERR_CONFIG if the server refuses the request as wrong, and ERR_IO if it gives no answer; both with a line. */
enum status reading_ask(json_t **ret_answer, struct reading *reading);

/* Prints the JSON on one line. */
void reading_print_json(const json_t *json);

/* Prints the line of a failure, and returns the exit code. ERR_NOT_FOUND means that there is no such entry. */
int reading_finish(const struct reading *reading, const char *command, enum status status);

#endif
