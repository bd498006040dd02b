/* dsn outcome: what a transaction, a deposit or a forced transaction did (docs/build/calls.md#outcomes). */
#include <stdlib.h>

#include "cli/call/outcome_flags.h"
#include "cli/call/outcome_text.h"
#include "cli/call/sequencer_api.h"
#include "cli/dsn.h"
#include "common/rollup/rollup.h"

static const struct config_field fields[] = {
    OUTCOME_FIELDS("sequencer or observer of the rollup",
                   172800000000,
                   "how long to wait for the outcome"),
};

static const struct config_program program = {
    .name = "dsn outcome",
    .arguments = "ID",
    .arguments_max = 1,
    .about = "Waits for an outcome and prints it. ID is a transaction's hash, item-N for a deposit "
             "or a forced transaction, withdrawal-N, timer-N-K for a timer that ran in pre-block "
             "N, where K counts from 0, or end-N for the end_block of that pre-block. Exits with 0 "
             "if it was applied, 1 if it "
             "failed or was refused, and 3 if it is unknown.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static int show(const struct outcome_flags *settings, const char *id)
{
    const struct sequencer_api api = sequencer_api_make(outcome_server(settings));
    struct error_line error;
    struct outcome_id parsed;
    json_t *outcome = NULL;
    enum status status = error_line_set(&error, ERR_CONFIG,
                                        "ID: expected " OUTCOME_ID_FORMS
                                        "; on the EVM example, use dsn bridge outcome");

    if (outcome_id_parse(&parsed, id) && ask_expect_rollup(settings->rollup, &error) == OK)
        status = sequencer_api_outcome(&outcome, &api, id, settings->is_final, &error);
    if (outcome != NULL) outcome_text_print(outcome, NULL, settings);
    const bool is_success = outcome_text_is_success(outcome);
    if (!is_success && !outcome_text_is_settled(outcome) &&
        json_is_string(json_object_get(outcome, "hash"))) {
        (void)fflush(stdout);
        (void)fprintf(stderr,
                      "dsn outcome: a copy of this transaction may run; before you sign a call "
                      "again, ask dsn call --status\n");
    }
    json_decref(outcome);
    if (status == OK) return is_success ? EXIT_SUCCESS : EXIT_FAILURE;
    fflush(stdout);
    (void)dsn_fail(program.name, &error, status);
    return status == ERR_CONFIG ? EXIT_USAGE : EXIT_UNKNOWN;
}

int dsn_outcome(int argc, char **argv)
{
    struct outcome_flags settings;
    struct config_arguments arguments;
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    code = show(&settings, arguments.count == 1 ? text_hex_digits(arguments.items[0]) : "");
    config_free(&settings, &program);
    return code;
}
