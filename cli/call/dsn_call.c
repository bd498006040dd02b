/* dsn call: the flags of the command, which wallet_call.c carries out. */
#include "cli/call/call_settings.h"
#include "cli/connect.h"
#include "cli/dsn.h"

#define FIELD(name) offsetof(struct call_settings, name)
static const struct config_field fields[] = {
    {"sign_key", CONFIG_STRING, FIELD(sign_key), "", 0, 0, NULL,
     "key file of the sender, from dsn keygen or with an unencrypted edsk key", 0},
    {"action", CONFIG_STRING, FIELD(action), "", 0, 0, NULL,
     "words to sign as a wallet call of the key's tz1 account", 0},
    {"max_fee", CONFIG_STRING, FIELD(max_fee), "", 0, 0, NULL,
     "the most that --action may cost, in the application's unit; empty: the price of its bytes "
     "and 10 million steps",
     0},
    {"lifetime", CONFIG_DURATION, FIELD(lifetime), "10m", 0, 31536000000000, NULL,
     "--action expires after this time; 0 means never; more than 24h or 0 is valid only through "
     "dsn bridge force",
     0},
    {"dry_run", CONFIG_BOOL, FIELD(dry_run), "false", 0, 0, NULL,
     "print the outcome that the call would have, and order nothing", 0},
    {"sign_only", CONFIG_BOOL, FIELD(sign_only), "false", 0, 0, NULL,
     "print the signed --action in hex, for --signed or dsn bridge force, and send nothing", 0},
    {"signed", CONFIG_STRING, FIELD(signed_hex), "", 0, 0, NULL,
     "send this signed call (hex); it runs at most once, however often you send it", 0},
    {"status", CONFIG_STRING, FIELD(status_hex), "", 0, 0, NULL,
     "tell whether this signed call (hex) ran, can still run or can never run, and order no copy "
     "of it",
     0},
    RECEIVER_FIELDS(struct call_settings),
    OUTCOME_FIELDS("sequencer of the rollup; with --action or --signed, an observer works too",
                   600000000,
                   "give up after this time"),
};

static const struct config_program program = {
    .name = "dsn call",
    .about =
        "Signs --action as a wallet call, sends it, and prints its outcome. Without an answer it "
        "sends the same bytes again. Exits with 0 if the call was applied, 1 if it failed or was "
        "refused, and 3 if its outcome is unknown. Signing again makes a second call, and both can "
        "run. "
        "So retry with --signed, and repeat --action only after a final failure, or when --status "
        "exits with 4.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* NULL, or what is wrong with the command line. */
static const char *check_flags(const struct call_settings *settings)
{
    const bool has_action = settings->action[0] != '\0',
               is_signed = settings->signed_hex[0] != '\0';
    const bool asks = settings->status_hex[0] != '\0';

    if (has_action + is_signed + asks != 1)
        return "expected one of --action, --signed and --status; see --help";
    if (asks && settings->dry_run) return "--dry-run: only with --action or --signed";
    if (!is_signed && !asks && settings->sign_key[0] == '\0') return "--sign-key: required";
    if (!has_action && (settings->sign_only || settings->max_fee[0] != '\0'))
        return "--sign-only and --max-fee: only with --action";
    if (settings->dry_run + settings->sign_only + settings->outcome.is_final > 1)
        return "expected at most one of --dry-run, --sign-only and --final";
    return NULL;
}

static int run(const struct call_settings *settings)
{
    const char *problem = check_flags(settings);
    struct error_line error = {""};

    if (problem != NULL)
        return dsn_fail(program.name, &error, error_line_set(&error, ERR_CONFIG, "%s", problem));
    if (ask_expect_rollup(settings->outcome.rollup, &error) != OK)
        return dsn_fail(program.name, &error, ERR_CONFIG);
    return wallet_call_run(settings);
}

int dsn_call(int argc, char **argv)
{
    struct call_settings settings;
    struct config_arguments arguments;
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    code = run(&settings);
    config_free(&settings, &program);
    return code;
}
