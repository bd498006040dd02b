/* `dsn call --action`, `--signed` and `--status`: signs a wallet call once, and sends those bytes until it has their outcome. */
#include <stdlib.h>

#include "cli/call/call_settings.h"
#include "cli/call/outcome_text.h"
#include "cli/call/sequencer_api.h"
#include "cli/call/tz1_key.h"
#include "cli/dsn.h"
#include "cli/escaped.h"

#define COMMAND "dsn call"

/* What the default maximum fee pays for. The clients use the same number. */
#define DEFAULT_MILLION_STEPS 10u

static const struct bytes no_body;

/* Of the call that is being sent. */
static const struct outcome_flags *sent_with;

/* Ends a printed command with the flags that lead it to the same rollup. error_line_set hides a URL's password. */
static void print_server_flags(void)
{
    const char *const flags[][3] = {
        {"--sequencer-url", sent_with->sequencer_url, OUTCOME_DEFAULT_URL},
        {"--rollup", sent_with->rollup, ""},
        {"--tls-ca", sent_with->tls_ca, ""},
        {"--token-file", sent_with->token_file, ""}};
    struct error_line value;

    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (strcmp(flags[i][1], flags[i][2]) == 0) continue;
        (void)error_line_set(&value, OK, "%s", flags[i][1]);
        (void)fprintf(stderr, " %s %s", flags[i][0], escaped_for_shell(value.text).text);
    }
    (void)fputc('\n', stderr);
}

/* Tells on stderr how to send these bytes again, once. */
static void explain_resend(const char *hex)
{
    static bool is_explained;

    if (is_explained) return;
    is_explained = true;
    fprintf(stderr,
            COMMAND ": the call may still run, and signing it again could run it twice. To retry, "
                    "send the same bytes:\n    dsn call --signed %s",
            hex);
    print_server_flags();
}

/* After anything but a success or a final failure. */
static void explain_status(struct bytes transaction)
{
    static char hex[2 * TRANSACTION_BYTES_MAX + 1];

    if (!wallet_is_call(transaction)) return;
    hex_encode(hex, transaction.data, transaction.len);
    (void)fflush(stdout);
    (void)fprintf(stderr,
                  COMMAND ": a copy of this call may be applied. Sign it again only when this "
                          "exits with %d:\n    dsn call --status %s",
                  EXIT_MAY_SIGN_AGAIN, hex);
    print_server_flags();
}

static void on_resend(struct bytes transaction)
{
    static char hex[2 * TRANSACTION_BYTES_MAX + 1];

    hex_encode(hex, transaction.data, transaction.len);
    fprintf(stderr, COMMAND ": no outcome yet; sending the same bytes again\n");
    explain_resend(hex);
}

/* Adds `count` times a price. False if the price is no decimal text, or the sum is too large. */
static bool add_price(uint64_t *sum, const json_t *prices, const char *name, uint64_t count)
{
    const char *text = json_string_value(json_object_get(prices, name));
    uint64_t price;

    return text != NULL && text_read_decimal(&price, text_view(text), 0) &&
           !__builtin_mul_overflow(price, count, &price) &&
           !__builtin_add_overflow(*sum, price, sum);
}

static bool accepts_tz1(const json_t *rollup)
{
    const json_t *scheme;
    size_t i;

    json_array_foreach(json_object_get(rollup, "wallets"), i, scheme)
    {
        if (json_is_string(scheme) && strcmp(json_string_value(scheme), "tz1") == 0) return true;
    }
    return false;
}

static enum wallet_version choose_version(const json_t *rollup)
{
    const json_t *version;
    size_t i;

    json_array_foreach(json_object_get(rollup, "call_versions"), i, version)
    {
        if (json_integer_value(version) == 2) return WALLET_V2;
    }
    return WALLET_V1;
}

static enum status sign_for(char ret_hex[TZ1_CALL_HEX_BYTES],
                            const struct call_settings *settings,
                            const json_t *rollup,
                            struct error_line *error)
{
    const json_int_t time_ms = json_integer_value(json_object_get(rollup, "time_ms"));
    struct tz1_order order = {
        .key_file = settings->sign_key,
        .rollup = json_string_value(json_object_get(rollup, "address")),
        .action = settings->action,
        .now_ms = (uint64_t)time_ms,
        .lifetime_us = settings->lifetime,
        .version = choose_version(rollup),
        .is_unsigned = settings->dry_run,
    };
    const json_t *fees = json_object_get(rollup, "fees");
    const json_t *surcharges = json_object_get(rollup, "surcharges");
    uint8_t address[L1_HASH_BYTES];

    if (time_ms <= 0 || order.rollup == NULL ||
        base58_decode(address, BASE58_ROLLUP, order.rollup) != OK)
        return error_line_set(error, ERR_IO, "the sequencer does not know its rollup yet");
    if (!accepts_tz1(rollup))
        return error_line_set(error, ERR_IO, "--action: this rollup takes no calls of tz1 wallets");
    if (settings->max_fee[0] != '\0') {
        if (tz1_read_max_fee(&order.max_fee, settings->max_fee, error) != OK) return ERR_CONFIG;
    } else if (!add_price(&order.max_fee, fees, "call", 1) ||
               !add_price(&order.max_fee, surcharges, "tz1", 1) ||
               !add_price(&order.max_fee, fees, "byte",
                          TZ1_CALL_OVERHEAD_BYTES + strlen(order.action)) ||
               !add_price(&order.max_fee, fees, "million_steps", DEFAULT_MILLION_STEPS)) {
        return error_line_set(error, ERR_IO, "the rollup's fees give no default; pass --max-fee");
    }
    const struct receiver_check check =
        receiver_check_make(&settings->receivers, settings->outcome.tls_ca, rollup);
    const enum status status = receiver_check_action(&check, order.action, error);
    return status == OK ? tz1_key_sign(ret_hex, &order, error) : status;
}

static enum status sign(char ret_hex[TZ1_CALL_HEX_BYTES],
                        const struct call_settings *settings,
                        struct error_line *error)
{
    const struct sequencer_api api = sequencer_api_make(outcome_server(&settings->outcome));
    struct answer answer;
    enum status status = sequencer_api_read(&answer, &api, "/v1/rollup", no_body, error);

    if (answer.code == 404 || answer.code == 405)
        status = error_line_set(error, ERR_IO, "--sequencer-url: this URL has no rollup API");
    else if (answer.code == 200 && answer.json != NULL)
        status = sign_for(ret_hex, settings, answer.json, error);
    else if (status == OK)
        status = ERR_IO;
    json_decref(answer.json);
    return status;
}

static int report(const struct call_settings *settings, const json_t *outcome, const char *note)
{
    outcome_text_print(outcome, note, &settings->outcome);
    return outcome_text_is_success(outcome) ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int dry_run(const struct call_settings *settings, struct bytes transaction)
{
    const struct sequencer_api api = sequencer_api_make(outcome_server(&settings->outcome));
    struct error_line error = {"--sequencer-url: the answer has no outcome"};
    struct answer answer;
    const enum status status =
        sequencer_api_read(&answer, &api, "/v1/dry-run", transaction, &error);
    const json_t *outcome = json_object_get(answer.json, "outcome");
    const int code = json_is_object(outcome)
                         ? report(settings, outcome, "dry run")
                         : dsn_fail(COMMAND, &error, status == OK ? ERR_IO : status);

    json_decref(answer.json);
    return code;
}

/* The transaction is ordered. `answer` has its outcome, unless that is late or the kernel reports none. */
static int report_ordered(bool *ret_is_settled,
                          const struct call_settings *settings,
                          const struct sequencer_api *api,
                          struct bytes transaction,
                          const json_t *answer)
{
    json_t *outcome = json_object_get(answer, "outcome");
    struct error_line error;
    struct digest hash;
    char id[2 * sizeof hash + 1];

    *ret_is_settled = outcome_text_is_settled(outcome);
    if (json_is_object(outcome) && !settings->outcome.is_final)
        return report(settings, outcome, NULL);
    /* The copy that ran can have another signature. */
    const json_t *ran = json_object_get(outcome, "hash");
    if (!json_is_string(ran) ||
        !hex_decode(hash.bytes, sizeof hash, json_string_value(ran), json_string_length(ran)))
        crypto_hash_one(&hash, transaction.data, transaction.len);
    hex_encode(id, hash.bytes, sizeof hash);
    const enum status status =
        sequencer_api_outcome(&outcome, api, id, settings->outcome.is_final, &error);
    *ret_is_settled = outcome_text_is_settled(outcome);
    int code = outcome == NULL ? EXIT_SUCCESS : report(settings, outcome, NULL);
    if (outcome == NULL)
        printf(settings->outcome.json ? "{\"preblock\":%lld}\n" : "pre-block %lld\n",
               json_integer_value(json_object_get(answer, "preblock")));
    json_decref(outcome);
    fflush(stdout);
    /* As with DATA, a transaction for a kernel without outcomes succeeds when it is ordered. */
    if (status == ERR_IO && !wallet_is_call(transaction) && !settings->outcome.is_final)
        return code;
    if (status != OK) {
        fprintf(stderr, COMMAND ": %s\n" COMMAND ": the call is ordered; see dsn outcome %s",
                error.text, id);
        print_server_flags();
        code = EXIT_UNKNOWN;
    }
    return code;
}

static void report_refusal(const struct error_line *error, const json_t *answer)
{
    const json_int_t retry_ms = json_integer_value(json_object_get(answer, "retry_after_ms"));

    (void)dsn_fail(COMMAND, error, ERR_IO);
    if (retry_ms > 0)
        (void)fprintf(stderr,
                      COMMAND ": this copy was not taken; the server asks for a pause of %lld s, "
                              "which ends after --timeout\n",
                      (retry_ms - 1) / 1000 + 1);
}

static int submit(const struct call_settings *settings, struct bytes transaction, const char *hex)
{
    const struct sequencer_api api = sequencer_api_make(outcome_server(&settings->outcome));
    struct error_line error;
    json_t *answer;
    bool is_settled = false;
    int code = EXIT_FAILURE;

    sent_with = &settings->outcome;
    switch (sequencer_api_submit(&answer, &api, transaction, on_resend, &error)) {
    case SUBMISSION_ORDERED:
        code = report_ordered(&is_settled, settings, &api, transaction, answer);
        break;
    case SUBMISSION_REFUSED:
        if (json_is_object(json_object_get(answer, "outcome")))
            (void)report(settings, json_object_get(answer, "outcome"), "not ordered");
        else
            report_refusal(&error, answer);
        break;
    case SUBMISSION_UNKNOWN:
        (void)dsn_fail(COMMAND, &error, ERR_IO);
        explain_resend(hex);
        code = EXIT_UNKNOWN;
        break;
    }
    if (code != EXIT_SUCCESS && !is_settled) explain_status(transaction);
    json_decref(answer);
    return code;
}

static int show_status(const struct call_settings *settings, struct bytes transaction)
{
    const struct sequencer_api api = sequencer_api_make(outcome_server(&settings->outcome));
    struct error_line error;
    json_t *outcome;
    const enum call_status status = sequencer_api_call_status(&outcome, &api, transaction, &error);

    if (status == CALL_STATUS_UNDECIDED) {
        (void)fprintf(stderr, COMMAND ": %s; do not sign the call again\n", error.text);
        return EXIT_UNKNOWN;
    }
    if (outcome != NULL)
        outcome_text_print(outcome, NULL, &settings->outcome);
    else
        (void)puts(settings->outcome.json ? "{\"status\":\"never\"}"
                                          : "never: the call did not run, and can never run");
    json_decref(outcome);
    return status == CALL_STATUS_APPLIED ? EXIT_SUCCESS : EXIT_MAY_SIGN_AGAIN;
}

int wallet_call_run(const struct call_settings *settings)
{
    static uint8_t memory[TRANSACTION_BYTES_MAX];
    char signed_now[TZ1_CALL_HEX_BYTES] = "";
    const bool signs = settings->action[0] != '\0';
    const bool asks = settings->status_hex[0] != '\0';
    const char *hex =
        signs ? signed_now : text_hex_digits(asks ? settings->status_hex : settings->signed_hex);
    struct error_line error;
    enum status status = signs ? sign(signed_now, settings, &error) : OK;
    const struct bytes transaction = {memory, strlen(hex) / 2};

    if (status == OK && (transaction.len == 0 || transaction.len > sizeof memory ||
                         !hex_decode(memory, transaction.len, hex, strlen(hex))))
        status = error_line_set(&error, ERR_CONFIG, "%s: expected hex of 1 to %u bytes",
                                asks ? "--status" : "--signed", TRANSACTION_BYTES_MAX);
    if (status != OK) return dsn_fail(COMMAND, &error, status);
    if (asks) return show_status(settings, transaction);
    if (settings->sign_only) {
        puts(hex);
        return EXIT_SUCCESS;
    }
    return settings->dry_run ? dry_run(settings, transaction) : submit(settings, transaction, hex);
}
