/* dsn verify-proof: an observer's answer to GET /v1/transactions/HASH/proof, checked with the committee's file alone
 * (proto/proof.h). */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/ask.h"
#include "cli/connect.h"
#include "cli/dsn.h"
#include "cli/verify/evidence_file.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "proto/proto.h"

#define OBSERVER_TIMEOUT_US 30000000u

struct proof_settings {
    char *committee;
    uint32_t namespace;
    bool strict;
    bool trust_retired_keys;
    struct server observer;
};

static const struct config_field fields[] = {
    COMMITTEE_FIELD(struct proof_settings, committee),
    {"namespace", CONFIG_U32, offsetof(struct proof_settings, namespace), "0", 0,
     NAMESPACES_MAX - 1, NULL, "namespace that the proof must belong to", 0},
    {"strict", CONFIG_BOOL, offsetof(struct proof_settings, strict), "false", 0, 0, NULL,
     "refuse a proof of an ended epoch unless it is linked to the handover, even if current keys "
     "signed it",
     0},
    {"trust_retired_keys", CONFIG_BOOL, offsetof(struct proof_settings, trust_retired_keys),
     "false", 0, 0, NULL,
     "accept a proof that retired keys could have forged; only for one that you saved before they "
     "were retired",
     0},
    {"observer_url", CONFIG_STRING, offsetof(struct proof_settings, observer.url), "", 0, 0, NULL,
     "observer to ask for the headers that link the proof to the handover of its epoch", 0},
    TLS_CA_FIELD(struct proof_settings, observer.tls_ca),
    {"token_file", CONFIG_STRING, offsetof(struct proof_settings, observer.token_file), "", 0, 0,
     NULL, "file with a bearer token for the observer", 0},
};

static const struct config_program program = {
    .name = "dsn verify-proof",
    .arguments = "[FILE]",
    .arguments_max = 1,
    .about = "Verifies a proof that a transaction was ordered, and prints its position. FILE, or "
             "stdin, holds an observer's response to GET /v1/transactions/HASH/proof.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static uint64_t number_of(const json_t *item, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(item, name));
}

static struct digest digest_of(const json_t *item, const char *name)
{
    const json_t *text = json_object_get(item, name);
    struct digest digest = {{0}};

    if (json_is_string(text))
        (void)hex_decode(digest.bytes, sizeof digest.bytes, json_string_value(text),
                         json_string_length(text));
    return digest;
}

/* Of an item of GET /v1/preblocks. A wrong field needs no check here: it breaks the hash chain. */
static struct preblock header_of(const json_t *item)
{
    return (struct preblock){
        .epoch = number_of(item, "epoch"),
        .index = number_of(item, "index"),
        .previous = digest_of(item, "previous"),
        .leader = digest_of(item, "leader"),
        .round = number_of(item, "round"),
        .timestamp = number_of(item, "timestamp"),
        .payload = digest_of(item, "payload"),
        .batches = (uint32_t)number_of(item, "batches"),
        .transactions = (uint32_t)number_of(item, "transactions"),
        .bytes = number_of(item, "bytes"),
        .delayed = number_of(item, "delayed"),
        .namespace = (namespace_t)number_of(item, "namespace"),
    };
}

static enum status fetch_link(struct proven *proven,
                              const struct server *observer,
                              const struct lineage *lineage,
                              struct error_line *error)
{
    while (proven->is_retired) {
        char path[64];

        snprintf(path, sizeof path, "/v1/preblocks?limit=100&after=%" PRIu64, proven->last.index);
        json_t *page = ask(observer, path, NULL, error);
        if (page == NULL) return connect_failure(observer);
        const json_t *items = json_object_get(page, "items");
        bool follows = json_array_size(items) > 0;
        for (size_t i = 0; follows && proven->is_retired && i < json_array_size(items); i++) {
            const struct preblock next = header_of(json_array_get(items, i));

            follows = proof_link(proven, &next, lineage);
        }
        json_decref(page);
        if (!follows)
            return error_line_set(
                error, ERR_CHAIN,
                "not proven: link: the observer has no header that leads from pre-block %" PRIu64
                " to the known handover",
                proven->last.index);
    }
    return OK;
}

static enum status check_proof(struct proven *ret,
                               const struct proof *proof,
                               const struct proof_settings *settings,
                               struct lineage *lineage,
                               struct error_line *error)
{
    char text[PROOF_TEXT_BYTES];
    const enum status status = proof_check(ret, text, proof, lineage);

    if (status != OK) return error_line_set(error, status, "not proven: %s", text);
    const bool needs_link =
        settings->strict ? ret->is_retired : ret->is_forgeable && !settings->trust_retired_keys;
    if (!needs_link) return OK;
    if (lineage_end_of(lineage, ret->last.epoch, ret->last.namespace) == NULL)
        return error_line_set(error, ERR_CHAIN,
                              "not proven: a retired committee signed it, and no known handover of "
                              "namespace %u ends its epoch",
                              ret->last.namespace);
    if (settings->observer.url[0] != '\0')
        return fetch_link(ret, &settings->observer, lineage, error);
    return error_line_set(
        error, ERR_CHAIN,
        "not proven: a retired committee signed it, and its headers do not reach the handover; add "
        "--observer-url, or get the proof with ?linked=1%s",
        settings->strict ? "" : "; if you saved it before the handover, add --trust-retired-keys");
}

static void print_proven(const struct proof *proof,
                         const struct preblock *preblock,
                         bool is_retired)
{
    const time_t seconds = (time_t)(preblock->timestamp / 1000);
    char hex[2 * sizeof(struct digest) + 1], when[32];
    struct digest hash;
    struct tm utc;

    crypto_hash_one(&hash, proof->transaction.data, proof->transaction.len);
    hex_encode(hex, hash.bytes, sizeof hash.bytes);
    strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &utc));
    printf("transaction %s: pre-block %" PRIu64 ", batch %u, offset %u, %s.%03uZ%s\n", hex,
           preblock->index, proof->batch, proof->offset, when,
           (unsigned)(preblock->timestamp % 1000),
           is_retired ? "; signed by a retired committee" : "");
}

/* Exit codes: 0 it holds, 1 it does not, 2 it is no proof, or a flag is wrong. */
static int check(const char *path,
                 const struct proof_settings *settings,
                 struct lineage *lineage,
                 struct error_line *error)
{
    struct proof_document file;
    struct proven proven;

    if (proof_file_read(&file, path, error) != OK) return EXIT_USAGE;
    const enum status status = check_proof(&proven, &file.proof, settings, lineage, error);
    if (status == OK) print_proven(&file.proof, &proven.preblock, proven.is_retired);
    proof_document_free(&file);
    return status == OK ? EXIT_SUCCESS : status == ERR_CONFIG ? EXIT_USAGE : EXIT_FAILURE;
}

int dsn_verify_proof(int argc, char **argv)
{
    static struct network network; /* large */
    struct proof_settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const char *path = arguments.count == 0 ? "-" : arguments.items[0];
    settings.observer.flag = "--observer-url";
    settings.observer.timeout_us = OBSERVER_TIMEOUT_US;
    code = EXIT_USAGE;
    if (network_load(&network, settings.committee, &error) == OK) {
        lineage_set_namespace(network.lineage, (namespace_t)settings.namespace);
        code = check(path, &settings, network.lineage, &error);
    }
    if (code != EXIT_SUCCESS) (void)dsn_fail(program.name, &error, ERR_IO);
    network_close(&network);
    config_free(&settings, &program);
    return code;
}
