#include "cli/kernel/deciders.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/format/seat_terms.h"
#include "rollup-kernel/host/host.h"

enum status deciders_ask_kernel(bool *ret_has_rule,
                                const struct server *node,
                                struct error_line *error)
{
    return ask_kernel(ret_has_rule, pack_counts_appointed, node, "head", error);
}

/* A value at or below /authorities/E. `ret_len` is 0 if there is none. */
static enum status ask_of_epoch(void *ret_data,
                                size_t *ret_len,
                                size_t capacity,
                                const struct server *node,
                                const struct rollup_read *rollup,
                                const char *key,
                                struct error_line *error)
{
    const struct bytes prefix = rollup->source.prefix;
    char path[TEZOS_PATH_BYTES];

    tezos_durable_path(path, TEZOS_VALUE, "head", "%.*s/authorities/%" PRIu64 "%s",
                       (int)u64_min(prefix.len, 100), (const char *)prefix.data,
                       rollup->values.epoch, key);
    json_t *json = ask(node, path, NULL, error);
    if (json == NULL) return ERR_IO;
    if (!rollup_read_hex(ret_data, ret_len, capacity, json)) *ret_len = 0;
    json_decref(json);
    return OK;
}

static enum status ask_epoch(struct rollup_read *ret_rollup,
                             const struct server *node,
                             const char *prefix,
                             struct error_line *error)
{
    const struct rollup_source source = {.prefix = text_view(prefix)};

    if (ask_values(ret_rollup, node, &source, "head", ROLLUP_EPOCH) != OK)
        *error = ret_rollup->error;
    return ret_rollup->status;
}

/* The terms stay stored if a kernel of an earlier release takes over, so they do not show which kernel runs. */
static enum status ask_terms(struct seat_terms *ret_terms,
                             const struct server *node,
                             const struct rollup_read *rollup,
                             struct error_line *error)
{
    bool has_rule;
    size_t len;
    enum status status =
        ask_of_epoch(ret_terms, &len, sizeof *ret_terms, node, rollup, SEAT_TERMS_KEY, error);

    if (status == OK) status = deciders_ask_kernel(&has_rule, node, error);
    if (status != OK) return status;
    if (!has_rule)
        return error_line_set(error, ERR_MISSING,
                              "the rollup's kernel is of a release before 0.5.0, and counts the "
                              "elected members too");
    if (len == sizeof *ret_terms) return OK;
    return error_line_set(error, ERR_MISSING,
                          "the rollup's kernel has not seen the election's terms; it learns them "
                          "from the next step, or when the members repeat dsn election open");
}

enum status deciders_check(const struct server *node,
                           const char *prefix,
                           uint64_t epoch,
                           struct error_line *error)
{
    struct rollup_read rollup;
    const enum status status = ask_epoch(&rollup, node, prefix, error);

    if (status != OK) return status;
    if ((rollup.values.present & ROLLUP_EPOCH) == 0)
        return error_line_set(error, ERR_MISSING,
                              "no kernel of DSN has run at this prefix of the rollup's storage; a "
                              "custom kernel needs --prefix");
    if (rollup.values.epoch == epoch)
        return ask_terms(&(struct seat_terms){0}, node, &rollup, error);
    return error_line_set(error, ERR_MISSING,
                          "the rollup is in epoch %" PRIu64
                          ", and the signers are those of epoch %" PRIu64,
                          rollup.values.epoch, epoch);
}

void deciders_print(const struct server *node, const char *prefix)
{
    static uint8_t record[COMMITTEE_RECORD_BYTES_MAX];
    static struct committee committee;
    struct rollup_read rollup;
    struct error_line unused;
    struct seat_terms terms;
    size_t len;

    if (ask_epoch(&rollup, node, prefix, &unused) != OK ||
        ask_of_epoch(record, &len, sizeof record, node, &rollup, "", &unused) != OK)
        return;
    struct reader reader = reader_make(record, len);
    if (committee_decode(&committee, &reader) != OK) return;
    const enum status status = ask_terms(&terms, node, &rollup, &unused);
    if (status != OK && status != ERR_MISSING) return;

    const stake_t quorum = committee.quorum;
    printf("signers needed in epoch %" PRIu64 ": members of stake %" PRIu64, committee.epoch,
           quorum);
    if (status == OK && seat_terms_appoint(&committee, &terms) && committee.quorum < quorum)
        printf(", or appointed members of stake %" PRIu64, committee.quorum);
    printf("\n");
}
