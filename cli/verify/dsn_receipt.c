/* dsn verify-receipt: what a member promised, as `dsn submit` prints it, and whether it broke its word (proto/receipt.h). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/dsn.h"
#include "cli/verify/evidence_file.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "proto/proto.h"

struct receipt_settings {
    char *committee;
    uint32_t namespace;
    char *proof;
};

static const struct config_field fields[] = {
    COMMITTEE_FIELD(struct receipt_settings, committee),
    {"namespace", CONFIG_U32, offsetof(struct receipt_settings, namespace), "0", 0,
     NAMESPACES_MAX - 1, NULL, "namespace that the receipts must belong to", 0},
    {"proof", CONFIG_STRING, offsetof(struct receipt_settings, proof), "", 0, 0, NULL,
     "proof of a transaction that contains both receipts; keeps them evidence after their key is "
     "retired",
     0},
};

static const struct config_program program = {
    .name = "dsn verify-receipt",
    .arguments = "FILE [FILE]",
    .arguments_max = 2,
    .about = "Verifies a receipt from dsn submit or POST /v1/transactions, and prints what it "
             "promises. With two receipts, exits with code 0 only if they are evidence against a "
             "member: they contradict each other, and its current key signed both.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static void print_promise(const struct receipt *receipt,
                          const struct network *network,
                          const struct handover *retirement)
{
    static struct committee_file file; /* large */
    static const char *const levels[] = {"accepted", "certified"};
    char hex[2 * sizeof receipt->hash + 1];
    struct error_line error;
    const bool is_named = network_file(&file, network, receipt->epoch, &error) == OK;

    hex_encode(hex, receipt->hash.bytes, sizeof receipt->hash.bytes);
    printf("%s%s promised: transaction %s is ", retirement != NULL ? "a retired key of " : "",
           is_named ? file.entries[receipt->signer].name : "a member", hex);
    if (receipt->index > 0)
        printf("in pre-block %" PRIu64 " at position %" PRIu32 "\n", receipt->index,
               receipt->position);
    else
        printf("%s\n", levels[receipt->level == 2]);
}

/* Members are asked for an epoch that is not known here. */
static enum status learn_epoch(struct network *network, uint64_t epoch, struct error_line *error)
{
    if (epoch > lineage_newest(network->lineage)->epoch) (void)network_ask(network, error);
    if (lineage_committee(network->lineage, epoch) != NULL) return OK;
    return error_line_set(
        error, ERR_EPOCH,
        "epoch %" PRIu64 ": no member tells of it, and no committee.json" HANDOVERS_SUFFIX, epoch);
}

/* Says what was promised, if a member's key signed it and could know it. A lie that `is_dated` may name any index. */
static enum status check_promise(const struct receipt *receipt,
                                 const char *path,
                                 bool is_dated,
                                 struct network *network,
                                 struct error_line *error)
{
    const namespace_t ns = lineage_namespace(network->lineage);

    if (receipt->namespace != ns)
        return error_line_set(error, ERR_CONFLICT,
                              "%s: a receipt of namespace %u; expected namespace %u", path,
                              receipt->namespace, ns);
    const enum status status = learn_epoch(network, receipt->epoch, error);
    if (status != OK) return status;
    if (!receipt_is_signed(receipt, network->lineage))
        return error_line_set(error, ERR_SIGNATURE, "%s: no member of this committee signed it",
                              path);
    const struct handover *retirement = receipt_key_retirement(receipt, network->lineage);
    if (retirement != NULL && retirement->last.namespace != ns)
        return error_line_set(error, ERR_EPOCH,
                              "%s: its key was retired with epoch %" PRIu64
                              ", and no known handover of namespace %u ends that epoch",
                              path, retirement->last.epoch, ns);
    if (!is_dated && retirement != NULL && receipt->index >= retirement->last.index)
        return error_line_set(error, ERR_EPOCH,
                              "%s: its key was retired at pre-block %" PRIu64
                              ", so it promises nothing about pre-block %" PRIu64,
                              path, retirement->last.index, receipt->index);
    print_promise(receipt, network, retirement);
    return OK;
}

static bool contains(struct bytes transaction, const struct signature *signature)
{
    struct signature found;

    for (size_t at = 0; at + 2 * sizeof found <= transaction.len; at++)
        if (hex_decode(found.bytes, sizeof found, (const char *)transaction.data + at,
                       2 * sizeof found) &&
            memcmp(&found, signature, sizeof found) == 0)
            return true;
    return false;
}

/* The index of a pre-block that has both signatures, in hex: they were made before it. */
static enum status read_date(uint64_t *ret_index,
                             const struct receipt *receipts,
                             const char *path,
                             struct lineage *lineage,
                             struct error_line *error)
{
    char text[PROOF_TEXT_BYTES];
    struct proof_document file;
    struct proven proven;
    const char *fault = NULL;
    const enum status status = proof_file_read(&file, path, error);

    if (status != OK) return status;
    if (proof_check(&proven, text, &file.proof, lineage) != OK)
        fault = text;
    else if (proven.is_forgeable)
        fault = "retired keys could have forged it; get the proof with ?linked=1";
    else if (!contains(file.proof.transaction, &receipts[0].signature) ||
             !contains(file.proof.transaction, &receipts[1].signature))
        fault = "its transaction does not contain both receipts";
    proof_document_free(&file);
    if (fault != NULL) return error_line_set(error, ERR_CHAIN, "no evidence: %s: %s", path, fault);
    *ret_index = proven.preblock.index;
    return OK;
}

/* OK: the two signed receipts are evidence against a member. */
static enum status check_evidence(const struct receipt *receipts,
                                  const char *proof,
                                  struct lineage *lineage,
                                  struct error_line *error)
{
    const char *why = receipt_contradiction(&receipts[0], &receipts[1], lineage);
    uint64_t signed_before = UINT64_MAX;

    if (why == NULL) return error_line_set(error, ERR_NOT_FOUND, "no evidence: both can be true");
    const enum status status =
        proof[0] == '\0' ? OK : read_date(&signed_before, receipts, proof, lineage, error);
    if (status != OK) return status;
    for (size_t i = 0; i < 2; i++) {
        const struct handover *retirement = receipt_key_retirement(&receipts[i], lineage);

        if (retirement != NULL && signed_before >= retirement->last.index)
            return error_line_set(
                error, ERR_EPOCH,
                "no evidence: %s, but the key was retired at pre-block %" PRIu64
                " and may have signed since; that takes a --proof of an earlier pre-block",
                why, retirement->last.index);
    }
    printf("both cannot be true: %s\n", why);
    return OK;
}

/* Exit codes: 0 as promised by `about`, 1 not, 2 no receipts. */
static int check(const struct config_arguments *files,
                 const char *proof,
                 struct network *network,
                 struct error_line *error)
{
    const bool is_dated = proof[0] != '\0';
    struct receipt receipts[2];

    if (files->count == 0) {
        (void)error_line_set(error, ERR_CONFIG, "expected one FILE or two; see --help");
        return EXIT_USAGE;
    }
    if (files->count == 1 && is_dated) {
        (void)error_line_set(error, ERR_CONFIG, "--proof: expected two receipts");
        return EXIT_USAGE;
    }
    for (size_t i = 0; i < files->count; i++)
        if (receipt_file_read(&receipts[i], files->items[i], error) != OK) return EXIT_USAGE;
    /* Before anybody is accused: the key may have been retired by a handover that is not known here. */
    const bool is_stale = files->count == 2 && network_ask(network, error) != OK;
    for (size_t i = 0; i < files->count; i++)
        if (check_promise(&receipts[i], files->items[i], is_dated, network, error) != OK)
            return EXIT_FAILURE;
    if (files->count == 1) return EXIT_SUCCESS;
    if (check_evidence(receipts, proof, network->lineage, error) != OK) return EXIT_FAILURE;
    if (is_stale)
        fprintf(stderr,
                "dsn verify-receipt: no member answers, so the key may have been retired after "
                "epoch %" PRIu64 "\n",
                lineage_newest(network->lineage)->epoch);
    return EXIT_SUCCESS;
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
    if (network_load(&network, settings.committee, &error) == OK) {
        lineage_set_namespace(network.lineage, (namespace_t)settings.namespace);
        code = check(&arguments, settings.proof, &network, &error);
    }
    if (code != EXIT_SUCCESS) (void)dsn_fail(program.name, &error, ERR_IO);
    network_close(&network);
    config_free(&settings, &program);
    return code;
}
