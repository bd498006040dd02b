/* dsn verify-receipt: what a member promised, as `dsn submit` prints it, and whether it broke its word (proto/receipt.h). */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/config/config.h"
#include "consensus/tools/dsn.h"
#include "proto/proto.h"

struct receipt_settings {
    char *committee;
};

static const struct config_field fields[] = {
    {"committee", CONFIG_STRING, offsetof(struct receipt_settings, committee), NULL, 0, 0, NULL,
     "committee.json of the network", 0},
};

static const struct config_program program = {
    .name = "dsn verify-receipt",
    .arguments = "FILE [FILE]",
    .arguments_max = 2,
    .about = "Checks the signature of a receipt that dsn submit printed, and says what was "
             "promised. Two "
             "receipts are evidence against a member when it signed both and they cannot both be "
             "true: exit "
             "code 0 then, else 1.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static bool read_hex(void *ret, size_t len, const json_t *json, const char *name)
{
    const json_t *text = json_object_get(json, name);

    return json_is_string(text) &&
           hex_decode(ret, len, json_string_value(text), json_string_length(text));
}

static uint64_t read_number(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

static bool read_level(uint32_t *ret, const json_t *json)
{
    static const char *const levels[] = {"accepted", "certified", "committed"};
    const char *text = json_string_value(json_object_get(json, "level"));

    for (uint32_t i = 0; text != NULL && i < 3; i++)
        if (strcmp(text, levels[i]) == 0) *ret = i + 1;
    return *ret != 0;
}

static enum status load(struct receipt *ret, const char *path, struct error_line *error)
{
    json_error_t where;
    json_t *json = strcmp(path, "-") == 0 ? json_loadf(stdin, JSON_DISABLE_EOF_CHECK, &where)
                                          : json_load_file(path, 0, &where);

    if (json == NULL)
        return error_line_set(error, ERR_CONFIG, "%s:%d: %s", path, where.line, where.text);
    *ret = (struct receipt){
        .index = read_number(json, "index"),
        .position = (uint32_t)read_number(json, "position"),
        .offset = (uint32_t)read_number(json, "offset"),
        .epoch = read_number(json, "epoch"),
        .signer = (uint32_t)read_number(json, "signer"),
    };
    const bool good =
        read_hex(ret->hash.bytes, sizeof ret->hash.bytes, json, "hash") &&
        read_hex(ret->digest.bytes, sizeof ret->digest.bytes, json, "batch") &&
        read_hex(ret->signature.bytes, sizeof ret->signature.bytes, json, "signature") &&
        read_level(&ret->level, json);
    json_decref(json);
    return good ? OK
                : error_line_set(error, ERR_CONFIG, "%s: expected what dsn submit prints", path);
}

static void print_promise(const struct receipt *receipt, const struct network *network)
{
    static struct committee_file file; /* large */
    static const char *const levels[] = {"accepted", "certified"};
    char hex[2 * sizeof receipt->hash + 1];
    struct error_line error;
    const bool is_named = network_file(&file, network, receipt->epoch, &error) == OK;

    hex_encode(hex, receipt->hash.bytes, sizeof receipt->hash.bytes);
    printf("%s promised: transaction %s is ",
           is_named ? file.entries[receipt->signer].name : "a member", hex);
    if (receipt->index > 0)
        printf("in pre-block %" PRIu64 " at position %" PRIu32 "\n", receipt->index,
               receipt->position);
    else
        printf("%s\n", levels[receipt->level == 2]);
}

/* Members are asked only for an epoch that is not known here. */
static enum status learn_epoch(struct network *network, uint64_t epoch, struct error_line *error)
{
    if (epoch > lineage_newest(network->lineage)->epoch) (void)network_ask(network, error);
    if (lineage_committee(network->lineage, epoch) != NULL) return OK;
    return error_line_set(
        error, ERR_EPOCH,
        "epoch %" PRIu64 ": no member tells of it, and no committee.json" HANDOVERS_SUFFIX, epoch);
}

/* Exit codes: 0 as promised by `about`, 1 not, 2 no receipts. */
static int check(const struct config_arguments *files,
                 struct network *network,
                 struct error_line *error)
{
    struct receipt receipts[2];

    if (files->count == 0) {
        (void)error_line_set(error, ERR_CONFIG, "expected one FILE or two; see --help");
        return EXIT_USAGE;
    }
    for (size_t i = 0; i < files->count; i++)
        if (load(&receipts[i], files->items[i], error) != OK) return EXIT_USAGE;
    for (size_t i = 0; i < files->count; i++) {
        if (learn_epoch(network, receipts[i].epoch, error) != OK) return EXIT_FAILURE;
        if (!receipt_is_signed(&receipts[i], network->lineage)) {
            (void)error_line_set(error, ERR_SIGNATURE, "%s: no member of this committee signed it",
                                 files->items[i]);
            return EXIT_FAILURE;
        }
        print_promise(&receipts[i], network);
    }
    if (files->count == 1) return EXIT_SUCCESS;
    const char *why = receipt_contradiction(&receipts[0], &receipts[1], network->lineage);
    if (why != NULL) {
        printf("both cannot be true: %s\n", why);
        return EXIT_SUCCESS;
    }
    (void)error_line_set(error, ERR_NOT_FOUND, "no evidence: both can be true");
    return EXIT_FAILURE;
}

int dsn_verify_receipt(int argc, char **argv)
{
    static struct network network; /* large */
    struct receipt_settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    code = EXIT_USAGE;
    if (network_load(&network, settings.committee, &error) == OK)
        code = check(&arguments, &network, &error);
    if (code != EXIT_SUCCESS) fprintf(stderr, "dsn verify-receipt: %s\n", error.text);
    network_close(&network);
    config_free(&settings, &program);
    return code;
}
