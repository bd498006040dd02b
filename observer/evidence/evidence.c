#include "observer/evidence/evidence.h"

#include <stdlib.h>

#include "observer/evidence/probe.h"
#include "observer/evidence/store.h"

struct evidence {
    struct evidence_options options;
    struct conflict_store store;
    struct detector *detector;
    struct probe *probe;
};

static void on_conflict(void *context, const struct conflict *conflict)
{
    struct evidence *evidence = context;

    conflict_store_add(&evidence->store, conflict);
}

/* Adding the archive's certificate calls this once more, with the archive's own header. */
static void on_header(void *context, const struct preblock *header)
{
    const struct evidence *evidence = context;
    struct archive_block block;
    struct subdag subdag;

    if (!archive_block(evidence->options.archive, &block, header->index)) return;
    const struct statement theirs = statement_of_header(header),
                           ours = statement_of_header(&block.header);
    if (!statements_conflict(&theirs, &ours)) return;
    struct buffer *stored = archive_get(evidence->options.archive, header->index);
    if (stored == NULL) return;
    if (subdag_open(&subdag, (struct bytes){stored->data + stored->begin, stored->len}) == OK)
        (void)detector_add_certificate(evidence->detector, (struct bytes){ours.bytes, ours.len},
                                       subdag.preblock_certificate);
    buffer_unref(stored);
}

static void on_receipt(void *detector, const struct receipt *receipt)
{
    (void)detector_add_receipt(detector, receipt);
}

enum status evidence_open(struct evidence **ret,
                          const struct evidence_options *options,
                          struct error_line *error)
{
    const struct lineage *lineage = options->servers.network->lineage;
    struct evidence *evidence = calloc(1, sizeof *evidence);

    CHECK(evidence != NULL);
    evidence->options = *options;
    evidence->detector =
        detector_open(&(struct detector_options){lineage, on_conflict, on_header, evidence});
    enum status status = conflict_store_open(&evidence->store, archive_directory(options->archive),
                                             &lineage_first(lineage)->digest, error);
    if (status == OK && options->is_active)
        status = probe_open(&evidence->probe, options, evidence->detector, error);
    if (status != OK) {
        evidence_close(evidence);
        return status;
    }
    if (options->is_active)
        members_watch_receipts(options->members, on_receipt, evidence->detector);
    *ret = evidence;
    return OK;
}

void evidence_close(struct evidence *evidence)
{
    if (evidence == NULL) return;
    members_watch_receipts(evidence->options.members, NULL, NULL);
    probe_close(evidence->probe);
    detector_close(evidence->detector);
    conflict_store_close(&evidence->store);
    free(evidence);
}

uint32_t evidence_add(struct evidence *evidence, json_t *document)
{
    return document_add(evidence->detector, document);
}

bool evidence_is_active(const struct evidence *evidence)
{
    return evidence->options.is_active;
}

const json_t *evidence_list(const struct evidence *evidence)
{
    return evidence->store.list;
}
