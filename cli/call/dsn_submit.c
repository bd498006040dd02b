/* dsn submit: one transaction, and how far it came when.
 *
 * A submission is answered at one level. To see the levels of one transaction without submitting it three
 * times, --probes sends two small companions just before it, which are answered at the lower levels: what
 * shares a batch reaches every level together, and the receipts name the batch. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/call/submit_check.h"
#include "cli/connect.h"
#include "cli/dsn.h"
#include "cli/load/signer.h"
#include "cli/load/stamp.h"
#include "clients/grpc/client.h"
#include "clients/grpc/recover.h"
#include "common/access/access.h"
#include "common/clock.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/format/format.h"
#include "proto/json/json.h"

struct submit_settings {
    char *endpoint;
    char *text;
    uint32_t level;
    uint64_t timeout;
    bool probes;
    char *tls_ca;
    char *token_file;
    char *client_key;
    char *sign_key;
    char *committee;
    uint32_t namespace;
};

static const char *const levels[] = {"default", "accepted", "certified", "committed", NULL};

static const struct config_field fields[] = {
    {"transactions_url", CONFIG_STRING, offsetof(struct submit_settings, endpoint),
     "http://127.0.0.1:64012", 0, 0, NULL, "transaction port of a node", 'e'},
    {"text", CONFIG_STRING, offsetof(struct submit_settings, text), NULL, 0, 0, NULL,
     "the transaction's bytes", 't'},
    {"level", CONFIG_CHOICE, offsetof(struct submit_settings, level), "committed", 0, 0, levels,
     "acknowledgement level to wait for; default: the node's setting", 'l'},
    {"timeout", CONFIG_DURATION, offsetof(struct submit_settings, timeout), "30s", 1000, 600000000,
     NULL, "give up after this time", 0},
    {"probes", CONFIG_BOOL, offsetof(struct submit_settings, probes), "false", 0, 0, NULL,
     "also report when its batch was accepted and certified; sends up to two more transactions, "
     "probe1 and probe2",
     0},
    CLIENT_ACCESS_FIELDS(struct submit_settings),
    CLIENT_KEY_FIELD(struct submit_settings),
    {"sign_key", CONFIG_STRING, offsetof(struct submit_settings, sign_key), "", 0, 0, NULL,
     "key file from dsn keygen that signs the transaction's envelope; needs --committee", 0},
    COMMITTEE_FIELD_WITH(struct submit_settings,
                         committee,
                         "",
                         "committee.json; a node of another network then refuses the call"),
    NAMESPACE_FIELD(struct submit_settings),
};

static const struct config_program program = {
    .name = "dsn submit",
    .about = "Submits one transaction and prints its receipt as one JSON object. Exits with code 1 "
             "if it was not acknowledged.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* The transaction's own submission is the last; before it, perhaps, one probe for each lower level. */
struct submit {
    const struct submit_settings *settings;
    struct signer *signer; /* NULL: bare */
    struct client *client;
    struct client_channel *channel;
    uint32_t first; /* level of the first submission */
    uint64_t sent_ms;
    uint64_t deadline_us;
    struct recoverable recoverable;                            /* of the last submission */
    struct bytes transaction;                                  /* the last that was sent */
    struct client_event *receipts[CLIENT_LEVEL_COMMITTED + 1]; /* by level */
};

static enum status submit_one(struct submit *submit, uint32_t level)
{
    const struct submit_settings *settings = submit->settings;
    uint8_t probe[] = {'p', 'r', 'o', 'b', 'e', (uint8_t)('0' + level)};
    bool own = level == settings->level;
    const uint8_t *data = own ? (const uint8_t *)settings->text : probe;
    size_t len = own ? strlen(settings->text) : sizeof probe;
    static uint8_t envelope[ENVELOPE_BYTES_MAX];

    if (submit->signer != NULL && len > 0 && len <= SIGNER_PAYLOAD_BYTES_MAX) {
        len = signer_wrap(submit->signer, envelope, (struct bytes){data, len});
        data = envelope;
    }
    submit->transaction = (struct bytes){data, len};
    submit->recoverable = recoverable_new();
    return client_submit_with_id(
        submit->channel, (enum client_level)level, submit->transaction, &submit->recoverable,
        (uint32_t)u64_max(u64_minus(submit->deadline_us, clock_now_us()) / 1000, 1),
        (void *)(uintptr_t)level);
}

static void take_answer(struct submit *submit)
{
    struct client_event *event;

    while ((event = client_wait(submit->client, -1)) == NULL)
        continue;
    client_event_free(submit->client, submit->receipts[(uintptr_t)event->user]);
    submit->receipts[(uintptr_t)event->user] = event;
}

/* Asks the member what became of a transaction whose answer was lost, and submits it again if it never arrived. */
static enum status recover(struct submit *submit)
{
    const uint32_t level = submit->settings->level;

    while (retry_classify(submit->receipts[level]) == RETRY_UNCERTAIN) {
        struct client_event *answer;
        const enum recovery recovery =
            recover_submission(&answer, submit->client, submit->channel, (enum client_level)level,
                               &submit->recoverable, submit->deadline_us);

        if (recovery == RECOVERY_RECEIPT) {
            client_event_free(submit->client, submit->receipts[level]);
            submit->receipts[level] = answer;
        }
        if (recovery != RECOVERY_UNTAKEN) break;
        const enum status status = submit_one(submit, level);
        if (status != OK) return status;
        take_answer(submit);
    }
    return OK;
}

static enum status submit_all(struct submit *submit)
{
    uint32_t waiting = 0;

    submit->sent_ms = clock_wall_ms();
    submit->deadline_us = clock_now_us() + submit->settings->timeout;
    for (uint32_t level = submit->first; level <= submit->settings->level; level++) {
        enum status status = submit_one(submit, level);
        if (status != OK) return status;
        waiting++;
    }
    for (; waiting > 0; waiting--)
        take_answer(submit);
    return recover(submit);
}

/* Time of a level, when its probe came into the same batch. */
static void add_time(json_t *json,
                     const struct submit *submit,
                     uint32_t level,
                     const struct client_event *own)
{
    const struct client_event *receipt = submit->receipts[level];
    char name[32];

    snprintf(name, sizeof name, "%s_us", levels[level]);
    if (receipt != NULL && receipt->code == CLIENT_OK &&
        digest_equal(&receipt->receipt.digest, &own->receipt.digest))
        json_object_set_new(json, name, json_integer((json_int_t)receipt->elapsed_us));
}

static struct connect_flags flags_of(const struct submit_settings *settings)
{
    return (struct connect_flags){.tls_ca = settings->tls_ca,
                                  .token_file = settings->token_file,
                                  .client_key = settings->client_key,
                                  .tls = strncmp(settings->endpoint, "https://", 8) == 0,
                                  .committee = settings->committee,
                                  .namespace = (namespace_t)settings->namespace};
}

static enum status check_receipt(const struct submit *submit,
                                 const struct receipt *receipt,
                                 struct error_line *error)
{
    const struct submit_settings *settings = submit->settings;
    const struct submit_check check = {.client = submit->client,
                                       .url = settings->endpoint,
                                       .flags = flags_of(settings),
                                       .transaction = submit->transaction,
                                       .receipt = *receipt,
                                       .timeout_us = settings->timeout};

    return settings->level == CLIENT_LEVEL_COMMITTED ? submit_check_receipt(&check, error) : OK;
}

static int print_receipt(const struct submit *submit)
{
    const struct client_event *own = submit->receipts[submit->settings->level];
    struct receipt receipt = own->receipt;
    struct error_line error;

    if (own->code != CLIENT_OK)
        return dsn_failf(program.name, ERR_IO, "%s: %s: %s", submit->settings->endpoint,
                         client_code_text(own->code), own->text);
    if (check_receipt(submit, &receipt, &error) != OK)
        return dsn_failf(program.name, ERR_IO, "%s", error.text);
    receipt.level = (uint32_t)own->level;
    json_t *json = receipt_to_json(&receipt);
    json_object_set_new(json, "sent_ms", json_integer((json_int_t)submit->sent_ms));
    for (uint32_t level = CLIENT_LEVEL_ACCEPTED; level <= CLIENT_LEVEL_COMMITTED; level++)
        add_time(json, submit, level, own);
    json_dumpf(json, stdout, 0);
    printf("\n");
    json_decref(json);
    return EXIT_SUCCESS;
}

static enum status open_client(struct submit *submit, char **url, struct error_line *error)
{
    static struct signer signer;
    const struct submit_settings *settings = submit->settings;
    const struct connect_flags flags = flags_of(settings);
    struct config_list urls = {{*url}, 1};
    enum status status = connect_client(&submit->client, &flags, error);

    if (status == OK) status = connect_find_members(&urls, 1, submit->client, error);
    *url = urls.items[0];
    if (status != OK) return status;
    if (settings->sign_key[0] != '\0') {
        if (signer_open(&signer, settings->sign_key, settings->committee, error) != OK)
            return ERR_CONFIG;
        signer_set_namespace(&signer, (namespace_t)settings->namespace);
        submit->signer = &signer;
    }
    return connect_channel(&submit->channel, submit->client, settings->endpoint, error);
}

int dsn_submit(int argc, char **argv)
{
    struct submit_settings settings;
    struct submit submit = {.settings = &settings};
    struct error_line error = {""};
    int code = config_start(&settings, NULL, &program, argc, argv);
    enum status status;

    if (code != CONFIG_RUN) return code;
    submit.first = settings.probes && settings.level > CLIENT_LEVEL_ACCEPTED ? CLIENT_LEVEL_ACCEPTED
                                                                             : settings.level;
    status = open_client(&submit, &settings.endpoint, &error);
    if (status != OK) {
        code = dsn_fail(program.name, &error, status);
    } else {
        status = submit_all(&submit);
        code = status == OK
                   ? print_receipt(&submit)
                   : dsn_failf(program.name, ERR_CONFIG, "--text: %s", status_text(status));
    }
    for (uint32_t i = 0; i <= CLIENT_LEVEL_COMMITTED; i++)
        client_event_free(submit.client, submit.receipts[i]);
    client_channel_close(submit.channel);
    client_close(submit.client);
    config_free(&settings, &program);
    return code;
}
