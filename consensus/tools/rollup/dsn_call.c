/* dsn call: says something to the application of a rollup (common/format/signed_call.h), through a sequencer. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/access/access.h"
#include "common/clock.h"
#include "consensus/tools/dsn.h"
#include "consensus/tools/rollup/ask.h"

#define DATA_BYTES_MAX (TRANSACTION_BYTES_MAX - SIGNED_CALL_OVERHEAD_BYTES)

struct call_settings {
    char *sign_key;
    char *sequencer_url;
    uint64_t timeout;
    char *tls_ca;
    char *token_file;
};

static const struct config_field fields[] = {
    {"sign_key", CONFIG_STRING, offsetof(struct call_settings, sign_key), NULL, 0, 0, NULL,
     "key file of the sender (dsn keygen)", 0},
    {"sequencer_url", CONFIG_STRING, offsetof(struct call_settings, sequencer_url),
     "http://127.0.0.1:8080", 0, 0, NULL, "sequencer of the rollup", 0},
    {"timeout", CONFIG_DURATION, offsetof(struct call_settings, timeout), "30s", 1000, 600000000,
     NULL, "give up after this time", 0},
    CLIENT_ACCESS_FIELDS(struct call_settings),
};

static const struct config_program program = {
    .name = "dsn call",
    .arguments = "DATA",
    .arguments_max = 1,
    .about =
        "Signs DATA (hex) as a call to a rollup's application, sends it, and prints its pre-block. "
        "Success means that the call was ordered; the application may still reject it.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* One JSON-RPC request; takes `params`. NULL: `error` says why. */
static json_t *request(const struct call_settings *settings,
                       const char *method,
                       json_t *params,
                       struct error_line *error)
{
    const struct server server = {"--sequencer-url", settings->sequencer_url, settings->tls_ca,
                                  settings->token_file, settings->timeout};
    int code;
    json_t *answer = ask_with_code(&code, &server, "/",
                                   json_pack("{s:s, s:i, s:s, s:o}", "jsonrpc", "2.0", "id", 1,
                                             "method", method, "params", params),
                                   error);
    json_t *result = json_incref(json_object_get(answer, "result"));
    const char *refusal =
        json_string_value(json_object_get(json_object_get(answer, "error"), "message"));

    if (code == 404 || code == 405 || (code == 200 && result == NULL))
        (void)error_line_set(error, ERR_IO, "--sequencer-url: %s",
                             refusal != NULL ? refusal : "this URL is not a sequencer");
    json_decref(answer);
    return result;
}

/* Its nonce is the time, which rises. */
enum status dsn_sign_call(const char **ret_hex,
                          const char *key_file,
                          const uint8_t rollup[SIGNED_CALL_ROLLUP_BYTES],
                          const char *text,
                          struct error_line *error)
{
    static uint8_t data[DATA_BYTES_MAX], transaction[TRANSACTION_BYTES_MAX];
    static char hex[2 * TRANSACTION_BYTES_MAX + 1];
    const char *digits = text_hex_digits(text);
    struct signed_call call = {.nonce = clock_wall_us(), .data = {data, strlen(digits) / 2}};
    struct writer writer = writer_make(transaction, sizeof transaction);
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct digest digest;

    if (call.data.len > sizeof data || !hex_decode(data, call.data.len, digits, strlen(digits)))
        return error_line_set(error, ERR_CONFIG, "DATA: expected hex of at most %u bytes",
                              DATA_BYTES_MAX);
    const enum status status = key_file_read(seed, key_file, error);
    if (status != OK) return status;
    crypto_key_pair(&call.sender, &secret, seed);
    signed_call_digest(&digest, &call, rollup);
    crypto_sign(&call.signature, SCOPE_CALL, &digest, &secret);
    signed_call_encode(&writer, &call);
    CHECK(!writer.failed);
    hex_encode(hex, transaction, writer.len);
    *ret_hex = hex;
    return OK;
}

static enum status send_call(const struct call_settings *settings,
                             const char *text,
                             struct error_line *error)
{
    uint8_t rollup[SIGNED_CALL_ROLLUP_BYTES];
    const char *hex = NULL;

    json_t *info = request(settings, "sequencer_info", json_array(), error);
    if (info == NULL) return ERR_IO;
    const char *address = json_string_value(json_object_get(info, "rollup"));
    enum status status =
        address == NULL ? ERR_MALFORMED : base58_decode(rollup, BASE58_ROLLUP, address);
    json_decref(info);
    if (status != OK)
        return error_line_set(error, ERR_IO, "the sequencer does not know its rollup yet");
    status = dsn_sign_call(&hex, settings->sign_key, rollup, text, error);
    if (status != OK) return status;
    json_t *index = request(settings, "sequencer_append", json_pack("[s]", hex), error);
    if (index == NULL) return ERR_IO;
    printf("pre-block %" PRIu64 "\n", (uint64_t)json_integer_value(index));
    json_decref(index);
    return OK;
}

int dsn_call(int argc, char **argv)
{
    struct call_settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status =
        arguments.count == 1 ? send_call(&settings, arguments.items[0], &error)
                             : error_line_set(&error, ERR_CONFIG, "expected one DATA; see --help");
    config_free(&settings, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn call", &error, status);
}
