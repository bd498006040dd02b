/* dsn verify-proof: an observer's answer to GET /v1/transactions/HASH/proof, checked with the committee's file alone
 * (proto/proof.h). */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/config/config.h"
#include "consensus/tools/dsn.h"
#include "proto/proto.h"

/* An observer's longest proof has 31 MB of headers. */
#define FILE_BYTES_MAX (64u << 20)

struct proof_settings {
    char *committee;
    bool strict;
};

static const struct config_field fields[] = {
    {"committee", CONFIG_STRING, offsetof(struct proof_settings, committee), NULL, 0, 0, NULL,
     "committee.json of the network", 0},
    {"strict", CONFIG_BOOL, offsetof(struct proof_settings, strict), "false", 0, 0, NULL,
     "refuse a proof of an ended epoch unless its headers reach the handover", 0},
};

static const struct config_program program = {
    .name = "dsn verify-proof",
    .arguments = "[FILE]",
    .arguments_max = 1,
    .about =
        "Checks that a transaction was ordered: reads what GET /v1/transactions/HASH/proof of an "
        "observer answers from FILE, or from stdin, and says what is proven.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* A proof as it was read, and the memory behind it. */
struct document {
    struct proof proof;
    struct bytes *lists; /* headers, then pages */
    uint8_t *memory;
    size_t len;
};

/* Text that is no hex is no bytes: the check refuses what is empty. */
static struct bytes read_hex(struct document *document, const json_t *json)
{
    const size_t text_len = json_string_length(json);
    const struct bytes bytes = {document->memory + document->len, text_len / 2};

    if (text_len == 0 || !hex_decode(document->memory + document->len, text_len / 2,
                                     json_string_value(json), text_len))
        return (struct bytes){NULL, 0};
    document->len += bytes.len;
    return bytes;
}

static uint32_t read_list(struct document *document,
                          struct bytes *ret,
                          const json_t *list,
                          uint32_t max)
{
    const size_t count = json_array_size(list);

    for (size_t i = 0; i < count && i < max; i++)
        ret[i] = read_hex(document, json_array_get(list, i));
    return (uint32_t)(count > max ? max + 1 : count);
}

static enum status read_document(struct document *ret,
                                 const char *path,
                                 FILE *file,
                                 struct error_line *error)
{
    json_t *json = NULL;
    json_int_t batch, offset;
    const enum status status = text_json_read(&json, path, file, FILE_BYTES_MAX, error);

    if (status != OK) return status;
    if (json_unpack(json, "{s:I, s:I}", "batch", &batch, "offset", &offset) != 0 || batch < 0 ||
        batch > UINT32_MAX || offset < 0 || offset > UINT32_MAX) {
        json_decref(json);
        return error_line_set(error, ERR_MALFORMED, "batch and offset: expected numbers");
    }
    /* No string of it is longer than the whole. */
    char *text = json_dumps(json, JSON_COMPACT);
    CHECK(text != NULL);
    ret->memory = malloc(strlen(text));
    CHECK(ret->memory != NULL);
    free(text);
    const uint32_t headers =
        (uint32_t)u64_min(json_array_size(json_object_get(json, "headers")), UINT32_MAX);
    ret->lists = calloc((size_t)headers + PROOF_PAGES_MAX, sizeof *ret->lists);
    CHECK(ret->lists != NULL);
    struct bytes *pages = ret->lists + headers;
    ret->proof = (struct proof){
        .transaction = read_hex(ret, json_object_get(json, "transaction")),
        .batch = (uint32_t)batch,
        .offset = (uint32_t)offset,
        .headers = ret->lists,
        .headers_count = read_list(ret, ret->lists, json_object_get(json, "headers"), headers),
        .certificate = read_hex(ret, json_object_get(json, "certificate")),
        .handovers = read_hex(ret, json_object_get(json, "handovers")),
        .pages = pages,
        .pages_count = read_list(ret, pages, json_object_get(json, "pages"), PROOF_PAGES_MAX),
    };
    json_decref(json);
    return OK;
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

/* Exit codes: 0 it holds, 1 it does not, 2 it is no proof. */
static int check(const char *path,
                 FILE *file,
                 struct lineage *lineage,
                 bool is_strict,
                 struct error_line *error)
{
    struct document document = {0};
    char text[PROOF_TEXT_BYTES];
    struct preblock preblock;
    bool is_retired = false;

    if (read_document(&document, path, file, error) != OK) return EXIT_USAGE;
    enum status status = proof_check(&preblock, &is_retired, text, &document.proof, lineage);
    if (status == OK && is_strict && is_retired) {
        status = ERR_CHAIN;
        snprintf(text, sizeof text,
                 "headers: they do not reach the handover that ended their epoch; get the proof "
                 "with ?linked=1");
    }
    if (status == OK)
        print_proven(&document.proof, &preblock, is_retired);
    else
        (void)error_line_set(error, status, "not proven: %s", text);
    free(document.lists);
    free(document.memory);
    return status == OK ? EXIT_SUCCESS : EXIT_FAILURE;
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
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");
    if (file == NULL) (void)error_line_set(&error, ERR_IO, "%s: %s", path, strerror(errno));
    code = EXIT_USAGE;
    if (file != NULL && network_load(&network, settings.committee, &error) == OK)
        code = check(path, file, network.lineage, settings.strict, &error);
    if (code != EXIT_SUCCESS) fprintf(stderr, "dsn verify-proof: %s\n", error.text);
    if (file != NULL && file != stdin) fclose(file);
    network_close(&network);
    config_free(&settings, &program);
    return code;
}
