#include <inttypes.h>
#include <stdlib.h>

#include "common/log.h"
#include "consensus/migration/internal.h"

/* Run files between two lines of progress: about 1 GB. */
#define RUNS_PER_LINE 256u

enum status runs_open(struct runs *runs,
                      const struct migration *migration,
                      struct error_line *error)
{
    *runs = (struct runs){0};
    return catalog_open(&runs->catalog, migration->directory, migration->lineage, error);
}

void runs_close(struct runs *runs)
{
    rope_unref(runs->rope);
    catalog_close(runs->catalog);
}

bool runs_have(const struct runs *runs, uint64_t index)
{
    return range_size(catalog_run_of(runs->catalog, index)) > 0;
}

enum status runs_read(struct runs *runs, uint64_t index, struct error_line *error)
{
    struct range damaged;

    if (!runs_have(runs, index))
        return error_line_set(error, ERR_MISSING, "pre-block %" PRIu64 " is not here", index);
    rope_unref(runs->rope);
    runs->rope = catalog_read(runs->catalog, index, true, &damaged, error);
    if (runs->rope == NULL) return ERR_IO;
    const struct rope_piece *piece = runs->rope->pieces;
    CHECK(runs->rope->count == 1);
    CHECK(subdag_open(&runs->subdag,
                      (struct bytes){piece->buffer->data + piece->begin, piece->len}) == OK);
    struct reader reader =
        reader_make(runs->subdag.preblock_header.data, runs->subdag.preblock_header.len);
    preblock_decode(&runs->header, &reader);
    CHECK(reader_done(&reader));
    preblock_digest(&runs->digest, &runs->header);
    return OK;
}

/* A run that grows downwards. */
struct draft {
    struct run run;
    size_t len;
    uint8_t memory[RUN_BYTES + RUN_BYTES_MAX];
};

static struct draft *draft_new(uint64_t end)
{
    struct draft *draft = malloc(sizeof *draft);

    CHECK(draft != NULL);
    draft->run.range = (struct range){end, end};
    draft->len = 0;
    return draft;
}

static struct writer draft_writer(struct draft *draft)
{
    return writer_make(draft->memory + draft->len,
                       u64_min(RUN_BYTES_MAX, sizeof draft->memory - draft->len));
}

static void draft_add(struct draft *draft, const struct writer *item)
{
    CHECK(!item->failed);
    draft->run.items[range_size(draft->run.range)] = writer_view(item);
    draft->run.range.begin--;
    draft->len += item->len;
}

/* Copies one run from `*index` downwards, and moves `*index` below it. ERR_MISSING: that pre-block cannot be read. */
static enum status copy_run(struct runs *runs,
                            struct old_store *store,
                            uint64_t *index,
                            struct error_line *error)
{
    struct draft *draft = draft_new(*index + 1);
    enum status status = OK;

    for (; *index >= store->oldest.index && !runs_have(runs, *index) && draft->len < RUN_BYTES &&
           range_size(draft->run.range) < RUN_ITEMS_MAX;
         --*index) {
        struct writer writer = draft_writer(draft);

        status = old_store_export(store, &writer, *index, error);
        if (status != OK) break;
        draft_add(draft, &writer);
    }
    if (draft->len > 0 && catalog_add_run(runs->catalog, &draft->run, error) != OK) status = ERR_IO;
    free(draft);
    return status;
}

enum status runs_fill(struct runs *runs, struct old_store *store, struct error_line *error)
{
    uint64_t index = store->report.last.index, damaged = 0, copied = 0;

    while (index > 0 && index >= store->oldest.index) {
        if (runs_have(runs, index)) {
            index = catalog_run_of(runs->catalog, index).begin - 1;
            continue;
        }
        const enum status status = copy_run(runs, store, &index, error);
        if (status == ERR_MISSING) {
            damaged++;
            index--;
        } else if (status != OK) {
            return status;
        } else if (++copied % RUNS_PER_LINE == 0) {
            log_info("migration: %" PRIu64 " pre-blocks are left to copy",
                     index + 1 - store->oldest.index);
        }
    }
    if (damaged > 0)
        log_warn("migration: %" PRIu64
                 " pre-blocks of the old store are incomplete; they will be fetched from peers",
                 damaged);
    return OK;
}

/* Rewrites the run file that has the pre-block. */
static enum status add_certificate(struct runs *runs,
                                   uint64_t index,
                                   const struct quorum *quorum,
                                   struct error_line *error)
{
    const struct range range = catalog_run_of(runs->catalog, index);
    struct draft *draft = draft_new(range.end);
    enum status status = OK;

    for (uint64_t at = range.end - 1; at >= range.begin; at--) {
        struct writer writer = draft_writer(draft);

        status = runs_read(runs, at, error);
        if (status != OK) break;
        writer_copy(&writer, runs->subdag.bytes.data, runs->subdag.bytes.len);
        if (at == index) subdag_write_quorum(&writer, quorum);
        draft_add(draft, &writer);
    }
    if (status == OK) status = catalog_add_run(runs->catalog, &draft->run, error);
    free(draft);
    return status;
}

enum status runs_certify(struct runs *runs,
                         const struct migration *migration,
                         struct error_line *error)
{
    const struct end_votes *votes = &migration->votes;
    struct quorum quorum;
    enum status status = OK;

    for (uint32_t k = 0; status == OK && k < END_ATTESTATIONS_MAX; k++) {
        const uint64_t index = u64_minus(votes->end.index, (uint64_t)k * migration->span);

        if (!runs_have(runs, index)) continue;
        status = runs_read(runs, index, error);
        if (status == OK && runs->subdag.preblock_certificate.len == 0 &&
            end_votes_certify(&quorum, votes, lineage_first(migration->lineage), k, &runs->digest))
            status = add_certificate(runs, index, &quorum, error);
    }
    return status;
}
