/* dsn outcome: what a transaction, a deposit or a forced transaction did (docs/rollup/outcomes.md). */
#include <stdlib.h>

#include "common/access/access.h"
#include "consensus/tools/dsn.h"
#include "consensus/tools/rollup/outcome_text.h"
#include "consensus/tools/rollup/sequencer_api.h"

#define ID_BYTES_MAX 64u

struct outcome_settings {
    bool is_final;
    bool json;
    char *sequencer_url;
    uint64_t timeout;
    char *tls_ca;
    char *token_file;
};

#define FIELD(name) offsetof(struct outcome_settings, name)
static const struct config_field fields[] = {
    {"final", CONFIG_BOOL, FIELD(is_final), "false", 0, 0, NULL, "wait until the outcome is final",
     0},
    {"json", CONFIG_BOOL, FIELD(json), "false", 0, 0, NULL, "print the outcome as one JSON object",
     0},
    {"sequencer_url", CONFIG_STRING, FIELD(sequencer_url), "http://127.0.0.1:8080", 0, 0, NULL,
     "sequencer or observer of the rollup", 0},
    {"timeout", CONFIG_DURATION, FIELD(timeout), "30s", 1000, 172800000000, NULL,
     "how long to wait for the outcome", 0},
    CLIENT_ACCESS_FIELDS(struct outcome_settings),
};

static const struct config_program program = {
    .name = "dsn outcome",
    .arguments = "ID",
    .arguments_max = 1,
    .about = "Waits for an outcome and prints it. ID is a transaction's hash, item-N for a deposit "
             "or a forced transaction, or withdrawal-N. Exits with 0 if it was applied, 1 if it "
             "failed or was refused, and 3 if it is unknown.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static int show(const struct outcome_settings *settings, const char *id)
{
    const struct sequencer_api api = sequencer_api_make(
        (struct server){"--sequencer-url", settings->sequencer_url, settings->tls_ca,
                        settings->token_file, settings->timeout});
    struct error_line error;
    json_t *outcome = NULL;
    enum status status = error_line_set(
        &error, ERR_CONFIG, "ID: expected a hash of 64 hex digits, item-N or withdrawal-N");

    if (text_is_name(text_view(id), ID_BYTES_MAX))
        status = sequencer_api_outcome(&outcome, &api, id, settings->is_final, &error);
    if (outcome != NULL) outcome_text_print(outcome, NULL, settings->json);
    const bool is_success = outcome_text_is_success(outcome);
    json_decref(outcome);
    if (status == OK) return is_success ? EXIT_SUCCESS : EXIT_FAILURE;
    fflush(stdout);
    (void)dsn_fail(program.name, &error, status);
    return status == ERR_CONFIG ? EXIT_USAGE : EXIT_UNKNOWN;
}

int dsn_outcome(int argc, char **argv)
{
    struct outcome_settings settings;
    struct config_arguments arguments;
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    code = show(&settings, arguments.count == 1 ? text_hex_digits(arguments.items[0]) : "");
    config_free(&settings, &program);
    return code;
}
