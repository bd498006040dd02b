#include "proto/bond/detector.h"

#include <stdlib.h>

#include "common/digest_index.h"

struct entry {
    struct digest id;           /* of key and subject */
    struct statement statement; /* len 0: unused */
};

struct detector {
    struct detector_options options;
    struct digest_index *by_id;
    uint32_t oldest;
    struct entry entries[DETECTOR_ENTRIES];
};

struct detector *detector_open(const struct detector_options *options)
{
    struct detector *detector = calloc(1, sizeof *detector);

    CHECK(detector != NULL);
    detector->options = *options;
    detector->by_id = digest_index_new();
    return detector;
}

void detector_close(struct detector *detector)
{
    if (detector == NULL) return;
    digest_index_free(detector->by_id);
    free(detector);
}

static void remember(struct detector *detector,
                     const struct digest *id,
                     const struct statement *statement)
{
    struct entry *entry = &detector->entries[detector->oldest];

    detector->oldest = (detector->oldest + 1) % DETECTOR_ENTRIES;
    if (entry->statement.len > 0) (void)digest_index_remove(detector->by_id, &entry->id);
    *entry = (struct entry){*id, *statement};
    digest_index_add(detector->by_id, id, entry);
}

static bool add(struct detector *detector,
                const struct statement *statement,
                uint8_t namespace,
                uint64_t epoch,
                uint32_t signer)
{
    const struct committee *committee = lineage_committee(detector->options.lineage, epoch);
    struct digest subjects[STATEMENT_SUBJECTS_MAX], id;

    if (committee == NULL || signer >= committee->count) return false;
    const struct public_key *key = &committee->members[signer].key;
    if (!statement_is_signed(statement, key)) return false;
    const size_t count = statement_subjects(subjects, statement);
    for (size_t i = 0; i < count; i++) {
        crypto_hash(&id,
                    (struct bytes[]){{key->bytes, sizeof *key}, {subjects[i].bytes, sizeof id}}, 2);
        struct entry *known = digest_index_get(detector->by_id, &id);

        if (known == NULL)
            remember(detector, &id, statement);
        else if (statements_conflict(&known->statement, statement))
            detector->options.on_conflict(
                detector->options.context,
                &(struct conflict){*key, namespace, {known->statement, *statement}});
        else
            known->statement = *statement;
    }
    return true;
}

uint32_t detector_add_receipt(struct detector *detector, const struct receipt *receipt)
{
    const struct statement statement =
        statement_of_receipt(receipt, &lineage_first(detector->options.lineage)->digest);

    return receipt->level == STATEMENT_COMMITTED &&
           add(detector, &statement, receipt->namespace, receipt->epoch, receipt->signer);
}

uint32_t detector_add_certificate(struct detector *detector,
                                  struct bytes header,
                                  struct bytes certificate)
{
    struct reader of_header = reader_make(header.data, header.len);
    struct reader of_quorum = reader_make(certificate.data, certificate.len);
    struct preblock preblock;
    struct quorum quorum;
    uint32_t valid = 0;

    preblock_decode(&preblock, &of_header);
    quorum_decode(&quorum, &of_quorum);
    if (!reader_done(&of_header) || !reader_done(&of_quorum)) return 0;
    struct statement statement = statement_of_header(&preblock);
    for (uint32_t i = 0; i < quorum.count; i++) {
        statement.signature = quorum.signatures[i];
        valid += add(detector, &statement, preblock.namespace, preblock.epoch, quorum.signers[i]);
    }
    if (valid > 0 && detector->options.on_header != NULL)
        detector->options.on_header(detector->options.context, &preblock);
    return valid;
}
