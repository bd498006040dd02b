#include "proto/proof.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"
#include "common/membership/membership.h"

/* A tree that is longer than this is none of ours. */
#define CONTENT_BYTES_MAX BATCH_BYTES_MAX

static enum status wrong(char *ret_text, enum status status, const char *text)
{
    snprintf(ret_text, PROOF_TEXT_BYTES, "%s", text);
    return status;
}

/* ---- signatures ------------------------------------------------------------------------------ */

static enum status check_headers(struct preblock *ret_preblock,
                                 struct preblock *ret_last,
                                 char *ret_text,
                                 const struct proof *proof)
{
    struct preblock preblock;
    struct digest before;

    if (proof->headers_count == 0)
        return wrong(ret_text, ERR_MALFORMED, "headers: expected at least one");
    for (uint32_t i = 0; i < proof->headers_count; i++) {
        struct reader reader = reader_make(proof->headers[i].data, proof->headers[i].len);
        preblock_decode(&preblock, &reader);
        if (!reader_done(&reader)) return wrong(ret_text, ERR_MALFORMED, "headers: one is none");
        if (i == 0)
            *ret_preblock = preblock;
        else if (!digest_equal(&preblock.previous, &before) ||
                 preblock.index != ret_preblock->index + i)
            return wrong(ret_text, ERR_CHAIN, "headers: one does not name the one before");
        preblock_digest(&before, &preblock);
        *ret_last = preblock;
    }
    /* The payload of a handover is a page tree, too, but no manifest. */
    if (ret_preblock->batches == 0)
        return wrong(ret_text, ERR_MISSING, "headers: the first has no batches");
    return OK;
}

/* Each header, and not only the certified one: the first is what the proof is about. */
static enum status check_epochs(char *ret_text, const struct proof *proof, struct lineage *lineage)
{
    const enum status status = handovers_add_of_proof(lineage, proof->handovers);
    uint64_t checked = UINT64_MAX; /* the namespace exists from this epoch on */
    struct preblock preblock;

    if (status != OK) return wrong(ret_text, status, "handovers: not those of this network");
    for (uint32_t i = 0; i < proof->headers_count; i++) {
        struct reader reader = reader_make(proof->headers[i].data, proof->headers[i].len);

        preblock_decode(&preblock, &reader);
        if (preblock.namespace != lineage_namespace(lineage)) {
            snprintf(ret_text, PROOF_TEXT_BYTES, "headers: of namespace %u; expected namespace %u",
                     preblock.namespace, lineage_namespace(lineage));
            return ERR_CONFLICT;
        }
        if (lineage_signers(lineage, &preblock) == NULL ||
            (preblock.epoch < checked && !handovers_epoch_has_own(lineage, preblock.epoch)))
            return wrong(ret_text, ERR_EPOCH,
                         "headers: an index or timestamp is outside of the epochs that are known");
        checked = u64_min(checked, preblock.epoch);
    }
    return OK;
}

static enum status check_certificate(struct proven *proven,
                                     char *ret_text,
                                     const struct proof *proof,
                                     const struct lineage *lineage)
{
    const struct preblock *last = &proven->last;
    const struct committee *committee = lineage_signers(lineage, last);
    static _Thread_local struct quorum quorum; /* large */
    struct reader reader = reader_make(proof->certificate.data, proof->certificate.len);
    struct digest digest;

    preblock_digest(&digest, last);
    quorum_decode(&quorum, &reader);
    if (!reader_done(&reader)) return wrong(ret_text, ERR_MALFORMED, "certificate: it is none");
    const enum status status = committee_verify_quorum(committee, SCOPE_PREBLOCK, &digest, &quorum);
    if (status != OK)
        snprintf(ret_text, PROOF_TEXT_BYTES, "certificate: not of a quorum of this committee: %s",
                 status_text(status));
    else
        proven->is_forgeable = lineage_is_forgeable(lineage, last, &quorum);
    return status;
}

/* ---- pages ----------------------------------------------------------------------------------- */

struct tree {
    const struct proof *proof;
    struct digest *digests; /* of its pages */
    uint8_t *content;       /* CONTENT_BYTES_MAX of room */
    size_t len;
};

/* The page of a digest; empty: it is not there. */
static struct bytes find(const struct tree *tree, const uint8_t *digest)
{
    for (uint32_t i = 0; i < tree->proof->pages_count; i++)
        if (memcmp(tree->digests[i].bytes, digest, sizeof tree->digests[i]) == 0)
            return tree->proof->pages[i];
    return (struct bytes){NULL, 0};
}

/* Appends the content below a page, from the left, as far as it is there. False: it ends here. At most `depth` levels. */
static bool read_below(struct tree *tree, const uint8_t *digest, uint32_t depth)
{
    const struct bytes page = find(tree, digest);
    enum page_kind kind;
    struct bytes payload;

    if (page.data == NULL || depth == 0) return false;
    if (page_parse(&kind, &payload, page.data, page.len) != OK) return false;
    if (kind == PAGE_CONTENT) {
        if (payload.len > CONTENT_BYTES_MAX - tree->len) return false;
        memcpy(tree->content + tree->len, payload.data, payload.len);
        tree->len += payload.len;
        return true;
    }
    for (size_t at = 0; at < payload.len; at += PAGE_HASH_BYTES)
        if (!read_below(tree, payload.data + at + 1, depth - 1)) return false;
    return true;
}

static struct bytes read_tree(struct tree *tree, const uint8_t *root)
{
    tree->len = 0;
    (void)read_below(tree, root, PAGE_DEPTH_MAX);
    return (struct bytes){tree->content, tree->len};
}

/* The batch's digest is at its place of the manifest, and the transaction at its place of the batch. */
static enum status check_content(char *ret_text, struct tree *tree, const struct digest *manifest)
{
    const struct proof *proof = tree->proof;
    const uint64_t at = (uint64_t)proof->batch * sizeof(struct digest);
    struct bytes transaction;
    struct digest batch;

    if (read_tree(tree, manifest->bytes).len < at + sizeof batch)
        return wrong(ret_text, ERR_MISSING, "pages: none leads from the header to this batch");
    memcpy(batch.bytes, tree->content + at, sizeof batch);
    const struct bytes content = read_tree(tree, batch.bytes);
    /* Only a prefix of the batch: it need not end with the batch's identity. */
    struct reader reader = reader_make(content.data, content.len);
    for (uint32_t i = 0; i <= proof->offset; i++)
        if (!batch_next_entry(&transaction, &reader))
            return wrong(ret_text, ERR_MISSING, "pages: none leads from the batch to this offset");
    if (transaction.len != proof->transaction.len ||
        memcmp(transaction.data, proof->transaction.data, transaction.len) != 0)
        return wrong(ret_text, ERR_CONFLICT, "transaction: another one is at this place");
    return OK;
}

/* Of a header that lineage_signers accepts. */
static bool is_known_end(const struct preblock *header, const struct lineage *lineage)
{
    return preblock_is_handover(header) &&
           lineage_end_of(lineage, header->epoch, header->namespace) != NULL;
}

enum status proof_check(struct proven *ret,
                        char *ret_text,
                        const struct proof *proof,
                        struct lineage *lineage)
{
    enum status status = check_headers(&ret->preblock, &ret->last, ret_text, proof);

    if (status == OK) status = check_epochs(ret_text, proof, lineage);
    if (status == OK) status = check_certificate(ret, ret_text, proof, lineage);
    if (status != OK) return status;
    ret->is_retired =
        lineage_end(lineage, ret->last.epoch) != NULL && !is_known_end(&ret->last, lineage);
    if (proof->pages_count > PROOF_PAGES_MAX)
        return wrong(ret_text, ERR_MALFORMED, "pages: more than 1000");
    struct tree tree = {.proof = proof,
                        .digests = malloc((proof->pages_count + 1) * sizeof tree.digests[0]),
                        .content = malloc(CONTENT_BYTES_MAX)};
    CHECK(tree.digests != NULL && tree.content != NULL);
    for (uint32_t i = 0; i < proof->pages_count; i++)
        crypto_hash_one(&tree.digests[i], proof->pages[i].data, proof->pages[i].len);
    status = check_content(ret_text, &tree, &ret->preblock.payload);
    free(tree.digests);
    free(tree.content);
    return status;
}

bool proof_link(struct proven *proven, const struct preblock *next, const struct lineage *lineage)
{
    struct digest before;

    CHECK(proven->is_retired);
    preblock_digest(&before, &proven->last);
    if (!digest_equal(&next->previous, &before) || next->index != proven->last.index + 1 ||
        next->epoch != proven->last.epoch || next->namespace != proven->last.namespace ||
        lineage_signers(lineage, next) == NULL)
        return false;
    proven->last = *next;
    if (is_known_end(next, lineage)) proven->is_retired = proven->is_forgeable = false;
    return true;
}
