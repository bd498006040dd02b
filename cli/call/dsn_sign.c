/* dsn sign: one transaction in a signed envelope, as hex, for whoever hands it on: a sequencer's POST
 * /broadcast, a client of another language. Nothing is sent. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/dsn.h"
#include "cli/load/signer.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/format/format.h"

struct sign_settings {
    char *sign_key;
    char *committee;
    uint32_t namespace;
    char *text;
};

static const struct config_field fields[] = {
    {"sign_key", CONFIG_STRING, offsetof(struct sign_settings, sign_key), NULL, 0, 0, NULL,
     "key file from dsn keygen", 0},
    COMMITTEE_FIELD(struct sign_settings, committee),
    {"text", CONFIG_STRING, offsetof(struct sign_settings, text), NULL, 0, 0, NULL,
     "the transaction's bytes", 't'},
    NAMESPACE_FIELD(struct sign_settings),
};

static const struct config_program program = {
    .name = "dsn sign",
    .about = "Wraps a transaction in a signed envelope, valid for 30 s and one use, and prints it "
             "as hex.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static enum status print_envelope(const struct sign_settings *settings, struct error_line *error)
{
    static uint8_t envelope[ENVELOPE_BYTES_MAX];
    static char hex[2 * sizeof envelope + 1];
    struct bytes payload = {(const uint8_t *)settings->text, strlen(settings->text)};
    struct signer signer;

    if (payload.len == 0 || payload.len > SIGNER_PAYLOAD_BYTES_MAX)
        return error_line_set(error, ERR_CONFIG, "--text: %zu bytes, expected 1 to %u", payload.len,
                              SIGNER_PAYLOAD_BYTES_MAX);
    enum status status = signer_open(&signer, settings->sign_key, settings->committee, error);
    if (status != OK) return status;
    signer_set_namespace(&signer, (namespace_t)settings->namespace);
    hex_encode(hex, envelope, signer_wrap(&signer, envelope, payload));
    printf("%s\n", hex);
    return OK;
}

int dsn_sign(int argc, char **argv)
{
    struct sign_settings settings;
    struct error_line error = {""};
    int code = config_start(&settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = print_envelope(&settings, &error);
    config_free(&settings, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &error, ERR_CONFIG);
}
