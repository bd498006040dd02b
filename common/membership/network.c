#include "common/membership/network.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/config/config.h"
#include "common/membership/knock.h"
#include "common/membership/network_id.h"

enum status network_load(struct network *ret, const char *path, struct error_line *error)
{
    enum status status = committee_file_load(&ret->first, path, error);
    char beside[PATH_MAX];

    ret->lineage = NULL;
    if (status == OK) status = network_id_check(&ret->first, path, error);
    if (status != OK) return status;
    ret->newest = ret->first;
    ret->lineage = lineage_new(&ret->first.committee);
    snprintf(beside, sizeof beside, "%s" HANDOVERS_SUFFIX, path);
    return network_read(ret, beside, error);
}

void network_close(struct network *network)
{
    lineage_free(network->lineage);
    network->lineage = NULL;
}

enum status network_read(struct network *network, const char *path, struct error_line *error)
{
    struct text_file file;
    struct stat found;

    if (stat(path, &found) != 0) return OK;
    enum status status = text_file_read(
        &file, path,
        u64_min((uint64_t)found.st_size, (uint64_t)LINEAGE_HANDOVERS_MAX * HANDOVER_BYTES_MAX),
        false, error);
    if (status != OK) return status;
    status = lineage_add(network->lineage, (struct bytes){(uint8_t *)file.text, file.len});
    text_file_free(&file);
    if (status == OK) return network_refresh(network, error);
    return error_line_set(error, ERR_CONFIG, "%s: expected handovers of this network: %s", path,
                          status_text(status));
}

enum status network_write(const struct network *network, const char *path, struct error_line *error)
{
    const size_t bytes = lineage_bytes(network->lineage);
    struct writer writer = writer_make(malloc(bytes + 1), bytes);

    CHECK(writer.data != NULL);
    lineage_encode_whole(&writer, network->lineage, network->first.committee.epoch);
    const enum status status = file_replace(path, writer_view(&writer), error);
    free(writer.data);
    return status;
}

enum status network_file(struct committee_file *ret,
                         const struct network *network,
                         uint64_t epoch,
                         struct error_line *error)
{
    const struct handover *begin = lineage_end(network->lineage, epoch - 1);

    if (begin != NULL) return committee_file_of_change(ret, &begin->change, error);
    CHECK(epoch == network->first.committee.epoch);
    *ret = network->first;
    return OK;
}

enum status network_refresh(struct network *network, struct error_line *error)
{
    const uint64_t epoch = lineage_newest(network->lineage)->epoch;

    if (epoch == network->newest.committee.epoch) return OK;
    return network_file(&network->newest, network, epoch, error);
}

enum status network_check_whole(const struct network *network, struct error_line *error)
{
    if (network->newest.last_namespace == 0) return OK;
    for (uint64_t epoch = network->first.committee.epoch + 1;
         epoch < network->newest.committee.epoch; epoch++) {
        const namespace_t last =
            committee_file_last_namespace(&lineage_end(network->lineage, epoch - 1)->change);

        for (namespace_t ns = 0; ns <= last; ns++)
            if (lineage_end_of(network->lineage, epoch, ns) == NULL)
                return error_line_set(
                    error, ERR_CONFIG,
                    "the handovers of epoch %llu lack namespace %u; delete the " HANDOVERS_SUFFIX
                    " file beside the committee file, and run dsn committee update",
                    (unsigned long long)epoch, ns);
    }
    return OK;
}

/* One member after the other, until one has news. Returns the stake that answered. */
static stake_t ask_members(struct network *network)
{
    const struct committee *committee = lineage_newest(network->lineage);
    const struct knock knock = {.kind = KNOCK_HANDOVERS, .committee = committee->digest};
    stake_t answered = 0;

    for (uint32_t i = 0; i < committee->count && answered < committee->validity; i++) {
        struct text_file answer;

        if (knock_ask(&answer, &network->newest.entries[i].primary, &knock) != OK) continue;
        (void)lineage_add_whole(network->lineage,
                                (struct bytes){(uint8_t *)answer.text, answer.len},
                                committee_file_last_namespace);
        text_file_free(&answer);
        answered += committee->members[i].stake;
        if (lineage_newest(network->lineage) != committee) break;
    }
    return answered;
}

enum status network_ask(struct network *network, struct error_line *error)
{
    for (bool reached = false;; reached = true) {
        const struct committee *before = lineage_newest(network->lineage);
        const enum status status = network_refresh(network, error);

        if (status != OK) return status;
        if (ask_members(network) == 0 && !reached)
            return error_line_set(error, ERR_IO,
                                  "no member of epoch %llu answers at its primary_address",
                                  (unsigned long long)before->epoch);
        if (lineage_newest(network->lineage) == before) return OK;
    }
}
