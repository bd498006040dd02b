#include "proto/verify.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/crypto/hash_pages.h"
#include "common/digest_index.h"
#include "common/format/format.h"
#include "common/legacy/legacy.h"
#include "common/membership/membership.h"
#include "proto/pb.h"
#include "proto/subdag.h"

/* Vertices of one sub-DAG that may be open: one per authority and round of the window. */
#define OPEN_MAX ((2u * GC_DEPTH + 2u) * AUTHORITIES_MAX)

/* One vertex of the sub-DAG whose last piece has not come yet. */
struct open_vertex {
    struct digest digest;
    round_t round;
    authority_t author;
    uint32_t parents_count;
    struct digest *parents;
};

/* How far the batches of a vertex have come. */
struct progress {
    struct digest vertex;
    uint32_t named; /* entries of its header */
};

struct verify {
    struct lineage *lineage;
    struct lineage *own;               /* the same, unless it is borrowed */
    const struct committee *committee; /* of the item being checked */
    bool contents_only;
    bool items_apart;
    bool is_legacy;      /* the item being checked has the formats of release 5b4c319 */
    bool is_past_legacy; /* an earlier one had today's */
    bool begun;
    bool skipped; /* the next item need not follow the last one */
    struct preblock last;
    struct digest last_digest;
    struct progress last_progress; /* at the end of the last item */
    struct progress progress;      /* in the item being checked */

    struct open_vertex *open; /* pieces of the sub-DAG in progress, in order */
    size_t open_count;
    size_t open_kept; /* of earlier pieces; the rest belong to the item being checked */

    struct digest_index *seen; /* vertices of finished and open sub-DAGs */
    struct digest *seen_ring;
    size_t seen_next;
    size_t seen_count;

    char *text;
    struct certificate certificate; /* being checked */
    struct certificate leader;
    struct vote_memo memo;
    struct digest *batches; /* manifest of the item, PREBLOCK_BATCHES_MAX */
    uint32_t batches_count;
    uint64_t transactions;
    uint64_t bytes;
};

static uint8_t seen_marker;

struct verify *verify_open(const struct committee *committee)
{
    struct verify *verify = calloc(1, sizeof *verify);
    CHECK(verify != NULL);
    verify->lineage = verify->own = lineage_new(committee);
    verify->open = calloc(OPEN_MAX, sizeof *verify->open);
    verify->seen = digest_index_new();
    verify->seen_ring = calloc(VERIFY_VERTICES_MAX, sizeof *verify->seen_ring);
    verify->batches = calloc(PREBLOCK_BATCHES_MAX, sizeof *verify->batches);
    CHECK(verify->open != NULL);
    CHECK(verify->seen_ring != NULL);
    CHECK(verify->batches != NULL);
    return verify;
}

void verify_use_lineage(struct verify *verify, struct lineage *lineage)
{
    verify->lineage = lineage;
}

void verify_contents_only(struct verify *verify)
{
    verify->contents_only = verify->items_apart = true;
}

void verify_items_apart(struct verify *verify)
{
    verify->items_apart = true;
}

/* Forgets the open vertices behind the first `keep`. */
static void forget_open(struct verify *verify, size_t keep)
{
    while (verify->open_count > keep)
        free(verify->open[--verify->open_count].parents);
    verify->open_kept = keep < verify->open_kept ? keep : verify->open_kept;
}

void verify_close(struct verify *verify)
{
    if (verify == NULL) return;
    forget_open(verify, 0);
    lineage_free(verify->own);
    free(verify->open);
    digest_index_free(verify->seen);
    free(verify->seen_ring);
    free(verify->batches);
    free(verify);
}

/* Writes what is wrong and returns `status`. */
__attribute__((format(printf, 3, 4))) static enum status wrong(struct verify *verify,
                                                               enum status status,
                                                               const char *format,
                                                               ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(verify->text, VERIFY_TEXT_BYTES, format, arguments);
    va_end(arguments);
    return status;
}

/* ---- certificates ---------------------------------------------------------------------------- */

static enum status check_certificate(struct verify *verify,
                                     struct certificate *certificate,
                                     struct digest *ret_digest,
                                     struct bytes bytes,
                                     const char *what,
                                     uint32_t number)
{
    enum status status = subdag_read_certificate(certificate, bytes);

    if (status == OK && verify->is_legacy && !subdag_is_legacy(bytes)) status = ERR_MALFORMED;
    if (status != OK) return wrong(verify, status, "%s %u: malformed certificate", what, number);
    status = (verify->is_legacy ? legacy_header_validate : header_validate)(&certificate->header,
                                                                            verify->committee);
    if (status != OK)
        return wrong(verify, status, "%s %u: header is not well-formed (%s)", what, number,
                     status_text(status));
    header_digest(ret_digest, &certificate->header);
    if (verify->contents_only) return OK;
    status = verify->is_legacy
                 ? legacy_certificate_verify(certificate, ret_digest, verify->committee)
                 : certificate_verify(certificate, &verify->memo, ret_digest, verify->committee);
    if (status != OK)
        return wrong(verify, status, "%s %u (member %u, round %llu): certificate: %s", what, number,
                     certificate->header.author + 1u, (unsigned long long)certificate->header.round,
                     status_text(status));
    return OK;
}

/* In a sub-DAG of `round` a vertex of that round ends a group, and the next one begins anew. */
static bool is_after(const struct open_vertex *previous, const struct header *header, round_t round)
{
    if (previous->round == round) return true;
    if (previous->round != header->round) return previous->round < header->round;
    return previous->author < header->author;
}

/* Adds the certificate just checked to the sub-DAG in progress. */
static enum status open_vertex(struct verify *verify,
                               const struct digest *digest,
                               round_t round,
                               uint32_t number)
{
    const struct header *header = &verify->certificate.header;
    struct open_vertex *vertex;
    size_t parents_bytes = header->parents_count * sizeof(struct digest);

    if (header->round > round)
        return wrong(verify, ERR_CONFLICT, "certificate %u: of a later round than the pre-block",
                     number);
    if (verify->open_count > 0 && !is_after(&verify->open[verify->open_count - 1], header, round))
        return wrong(verify, ERR_CONFLICT, "certificate %u: out of (round, author) order", number);
    if (digest_index_get(verify->seen, digest) != NULL)
        return wrong(verify, ERR_DUPLICATE, "certificate %u: this vertex was exported before",
                     number);
    if (verify->open_count == OPEN_MAX)
        return wrong(verify, ERR_TOO_LARGE, "certificate %u: more vertices than a sub-DAG has",
                     number);
    digest_index_add(verify->seen, digest, &seen_marker);
    vertex = &verify->open[verify->open_count++];
    *vertex = (struct open_vertex){.digest = *digest,
                                   .round = header->round,
                                   .author = header->author,
                                   .parents_count = header->parents_count,
                                   .parents = malloc(parents_bytes + 1)};
    CHECK(vertex->parents != NULL);
    memcpy(vertex->parents, header->parents, parents_bytes);
    return OK;
}

/* ---- batches --------------------------------------------------------------------------------- */

/* The batches of one payload against the header that must name them, in its order. */
static enum status check_payload(struct verify *verify, struct bytes payload, uint32_t number)
{
    const struct header *header = &verify->certificate.header;
    struct reader cursor = reader_make(payload.data, payload.len);
    struct bytes batch;
    const namespace_t ns = lineage_namespace(verify->lineage);
    uint32_t named = verify->progress.named;
    size_t bytes = 0;

    while (subdag_next_batch(&batch, &cursor)) {
        struct digest digest;
        uint32_t transactions;

        if (verify->batches_count == PREBLOCK_BATCHES_MAX)
            return wrong(verify, ERR_TOO_LARGE, "payload %u: too many batches", number);
        if ((verify->is_legacy ? legacy_batch_validate : batch_validate)(&transactions, batch.data,
                                                                         batch.len) != OK)
            return wrong(verify, ERR_MALFORMED, "payload %u: batch %u is not canonical", number,
                         verify->batches_count);
        if (!verify->is_legacy && batch_get_namespace(batch.data, batch.len) != ns)
            return wrong(verify, ERR_CONFLICT, "payload %u: batch %u is of another namespace",
                         number, verify->batches_count);
        hash_pages_root(&digest, batch.data, batch.len);
        while (ns == 0 && named < header->payload_count &&
               !digest_equal(&header->payload[named].digest, &digest))
            named++;
        if (ns == 0 && named == header->payload_count)
            return wrong(verify, ERR_MISSING,
                         "payload %u: batch %u is not named by its certificate's header", number,
                         verify->batches_count);
        named++;
        bytes += pb_bytes_bytes(batch.len);
        verify->batches[verify->batches_count++] = digest;
        verify->transactions += transactions;
        verify->bytes += batch.len;
    }
    if (!reader_done(&cursor)) return wrong(verify, ERR_MALFORMED, "payload %u: malformed", number);
    if (bytes != payload.len)
        return wrong(verify, ERR_MALFORMED, "payload %u: holds more than batches", number);
    verify->progress.named = named;
    return OK;
}

/* Without a pre-block certificate each vertex counts: the leader does not reach those of other groups. */
static void judge_signers(const struct verify *verify,
                          struct verify_item *item,
                          const struct certificate *vertex)
{
    item->is_forgeable |= verify->contents_only ||
                          lineage_is_forgeable(verify->lineage, &item->preblock, &vertex->quorum);
}

/* A vertex that exceeds a pre-block ends one item and begins the next, which has further batches of it. */
static bool is_continued(const struct verify *verify,
                         const struct preblock *preblock,
                         const struct digest *vertex,
                         struct bytes payload)
{
    return !verify->items_apart && !verify->is_legacy && verify->last_progress.named > 0 &&
           payload.len > 0 && digest_equal(vertex, &verify->last_progress.vertex) &&
           digest_equal(&preblock->leader, &verify->last.leader);
}

static enum status check_vertices(struct verify *verify,
                                  struct verify_item *item,
                                  const struct subdag *subdag)
{
    struct reader certificates = reader_make(subdag->bytes.data, subdag->bytes.len);
    struct reader payloads = certificates;
    struct bytes bytes;
    struct bytes payload;
    uint32_t number = 0;

    if (subdag->certificates_count == 0) return wrong(verify, ERR_MISSING, "no certificates");
    if (subdag->payloads_count != subdag->certificates_count)
        return wrong(verify, ERR_MALFORMED, "%u payloads for %u certificates",
                     subdag->payloads_count, subdag->certificates_count);
    while (subdag_next_certificate(&bytes, &certificates)) {
        struct digest digest;
        enum status status =
            check_certificate(verify, &verify->certificate, &digest, bytes, "certificate", number);
        if (status != OK) return status;
        if (!item->certified) judge_signers(verify, item, &verify->certificate);
        if (!subdag_next_payload(&payload, &payloads))
            return wrong(verify, ERR_MALFORMED, "payload %u: malformed", number);
        if (number == 0 && is_continued(verify, &item->preblock, &digest, payload)) {
            verify->progress = verify->last_progress;
        } else {
            verify->progress = (struct progress){.vertex = digest};
            status = open_vertex(verify, &digest, item->preblock.round, number);
        }
        if (status == OK) status = check_payload(verify, payload, number);
        if (status != OK) return status;
        number++;
    }
    return OK;
}

/* ---- the pre-block --------------------------------------------------------------------------- */

/* The item is the one after the last. */
static enum status check_link(struct verify *verify, const struct preblock *preblock)
{
    const struct preblock *last = &verify->last;

    if (verify->skipped && preblock->index > last->index + 1) return OK;
    if (preblock->index != last->index + 1)
        return wrong(verify, ERR_CHAIN, "pre-block: index %llu after %llu",
                     (unsigned long long)preblock->index, (unsigned long long)last->index);
    if (!digest_equal(&preblock->previous, &verify->last_digest))
        return wrong(verify, ERR_CHAIN, "pre-block: previous is not the digest of the one before");
    return OK;
}

static bool is_genesis(const struct verify *verify, const struct preblock *first)
{
    const struct digest id =
        first->namespace == 0 ? verify->committee->digest : lineage_chain_id(verify->lineage);

    return digest_equal(&first->previous, &id);
}

static enum status check_chain(struct verify *verify, const struct preblock *preblock)
{
    const struct preblock *last = &verify->last;
    enum status status;

    if (preblock->index == 0) return wrong(verify, ERR_CHAIN, "pre-block: index 0");
    if (preblock->index == 1 && !is_genesis(verify, preblock))
        return wrong(verify, ERR_CHAIN, "pre-block 1: previous is not the committee digest");
    if (!verify->begun) return OK;
    status = check_link(verify, preblock);
    if (status != OK) return status;
    if (preblock->timestamp <= last->timestamp)
        return wrong(verify, ERR_CHAIN, "pre-block: timestamp does not ascend");
    if (preblock->epoch == last->epoch && preblock->round < last->round)
        return wrong(verify, ERR_CHAIN, "pre-block: round goes back");
    if (preblock->delayed < last->delayed)
        return wrong(verify, ERR_CHAIN, "pre-block: delayed goes back");
    return OK;
}

static enum status check_contents(struct verify *verify, const struct preblock *preblock)
{
    struct digest manifest;

    if (preblock->batches != verify->batches_count ||
        (digest_is_zero(&preblock->payload) && preblock->delayed == 0))
        return wrong(verify, ERR_CONFLICT, "pre-block: %u batches, but %u came", preblock->batches,
                     verify->batches_count);
    if (preblock->transactions != verify->transactions)
        return wrong(verify, ERR_CONFLICT, "pre-block: %u transactions, but %llu came",
                     preblock->transactions, (unsigned long long)verify->transactions);
    if (preblock->bytes != verify->bytes)
        return wrong(verify, ERR_CONFLICT, "pre-block: %llu bytes, but %llu came",
                     (unsigned long long)preblock->bytes, (unsigned long long)verify->bytes);
    preblock_manifest(&manifest, verify->batches, verify->batches_count);
    if (!preblock_is_handover(preblock) && !digest_equal(&manifest, &preblock->payload))
        return wrong(verify, ERR_CONFLICT, "pre-block: payload is not the root of its batches");
    return OK;
}

/* True when one of the open vertices [first, last] names it. */
static bool is_named(const struct verify *verify,
                     size_t first,
                     size_t last,
                     const struct digest *digest)
{
    for (size_t i = first; i <= last; i++)
        for (uint32_t j = 0; j < verify->open[i].parents_count; j++)
            if (digest_equal(&verify->open[i].parents[j], digest)) return true;
    return false;
}

/* The sub-DAG is complete: going down from the last vertex of each group, which is of its round, each must be a parent
 * of one above it. As all above it were reached in the same way, it is reached too. */
static enum status check_reach(struct verify *verify, round_t round)
{
    size_t last = verify->open_count - 1;

    for (size_t i = last; i-- > 0;) {
        const struct open_vertex *vertex = &verify->open[i];
        if (vertex->round == round) {
            last = i;
        } else if (!is_named(verify, i + 1, last, &vertex->digest)) {
            return wrong(verify, ERR_MISSING,
                         "vertex (member %u, round %llu): the end of its group does not reach it",
                         vertex->author + 1u, (unsigned long long)vertex->round);
        }
    }
    return OK;
}

static enum status check_leader(struct verify *verify,
                                const struct subdag *subdag,
                                const struct preblock *preblock,
                                bool *ret_is_last)
{
    struct digest digest;
    enum status status =
        check_certificate(verify, &verify->leader, &digest, subdag->leader, "leader", 0);
    if (status != OK) return status;
    if (!digest_equal(&digest, &preblock->leader))
        return wrong(verify, ERR_CONFLICT, "leader: is not the pre-block's leader");
    if (verify->leader.header.round != preblock->round)
        return wrong(verify, ERR_CONFLICT, "pre-block: round is not its leader's");
    for (size_t i = verify->open_kept; i + 1 < verify->open_count; i++)
        if (digest_equal(&verify->open[i].digest, &digest))
            return wrong(verify, ERR_CONFLICT, "leader: is not the last certificate");
    *ret_is_last = digest_equal(&verify->progress.vertex, &digest);
    if (!*ret_is_last && !verify->items_apart &&
        digest_equal(&verify->last_progress.vertex, &digest))
        return wrong(verify, ERR_CONFLICT, "leader: is not the last certificate");
    /* Nothing is open in an item that only continues the leader. */
    return *ret_is_last && verify->open_count > 0 ? check_reach(verify, preblock->round) : OK;
}

/* Whose pre-block it is. */
static enum status check_epoch(struct verify *verify, struct verify_item *item)
{
    const struct committee *committee = lineage_signers(verify->lineage, &item->preblock);
    const bool hands_over = preblock_is_handover(&item->preblock);

    item->handover =
        hands_over ? lineage_end_of(verify->lineage, item->preblock.epoch, item->preblock.namespace)
                   : NULL;
    if (committee == NULL || (committee != verify->committee &&
                              !handovers_epoch_has_own(verify->lineage, committee->epoch)))
        return wrong(verify, ERR_EPOCH, "pre-block: epoch %llu",
                     (unsigned long long)item->preblock.epoch);
    if (hands_over && item->handover == NULL)
        return wrong(verify, ERR_CONFLICT,
                     "pre-block: 0 batches, and its payload is no handover that came");
    if (committee != verify->committee) memset(&verify->memo, 0, sizeof verify->memo);
    verify->committee = item->committee = committee;
    return OK;
}

static enum status check_preblock(struct verify *verify,
                                  struct verify_item *item,
                                  const struct subdag *subdag,
                                  bool require_certificate)
{
    struct reader header = reader_make(subdag->preblock_header.data, subdag->preblock_header.len);
    struct reader certificate =
        reader_make(subdag->preblock_certificate.data, subdag->preblock_certificate.len);
    struct quorum *quorum = &verify->certificate.quorum;
    enum status status;

    preblock_decode(&item->preblock, &header);
    if (!reader_done(&header)) return wrong(verify, ERR_MALFORMED, "pre-block: malformed header");
    if (item->preblock.namespace != lineage_namespace(verify->lineage))
        return wrong(verify, ERR_CONFLICT, "pre-block: of namespace %u; expected namespace %u",
                     item->preblock.namespace, lineage_namespace(verify->lineage));
    status = verify_learn(verify->lineage, subdag->bytes);
    if (status != OK) return wrong(verify, status, "handover: %s", status_text(status));
    preblock_digest(&item->digest, &item->preblock);
    if (subdag->id != item->preblock.index)
        return wrong(verify, ERR_CONFLICT, "id: %llu, but the pre-block's index is %llu",
                     (unsigned long long)subdag->id, (unsigned long long)item->preblock.index);
    if ((status = check_epoch(verify, item)) != OK) return status;
    item->certified = subdag->preblock_certificate.len > 0;
    if (!item->certified)
        return require_certificate ? wrong(verify, ERR_QUORUM, "pre-block certificate: missing")
                                   : OK;
    quorum_decode(quorum, &certificate);
    if (!reader_done(&certificate))
        return wrong(verify, ERR_MALFORMED, "pre-block certificate: malformed");
    status = committee_verify_quorum(verify->committee, SCOPE_PREBLOCK, &item->digest, quorum);
    if (status != OK)
        return wrong(verify, status, "pre-block certificate: %s", status_text(status));
    item->is_forgeable = lineage_is_forgeable(verify->lineage, &item->preblock, quorum);
    return OK;
}

/* ---- one item -------------------------------------------------------------------------------- */

/* The vertex, which is in the index, stays there until so many others have come. */
static void remember(struct verify *verify, const struct digest *digest)
{
    struct digest *slot = &verify->seen_ring[verify->seen_next];

    if (verify->seen_count == VERIFY_VERTICES_MAX)
        (void)digest_index_remove(verify->seen, slot);
    else
        verify->seen_count++;
    *slot = *digest;
    verify->seen_next = (verify->seen_next + 1) % VERIFY_VERTICES_MAX;
}

/* A new leader closes what an earlier one left open: only possible when the stream began in the
 * middle of a cut sub-DAG, as otherwise its last piece was judged. */
static enum status check_continues(struct verify *verify, const struct preblock *preblock)
{
    if (verify->open_kept == 0) return OK;
    if (!digest_equal(&preblock->leader, &verify->last.leader))
        return wrong(verify, ERR_MISSING, "pre-block: the sub-DAG before it never ended");
    return OK;
}

/* That release had one epoch and no pre-block without batches. Its pre-blocks precede all others. */
static bool is_legacy(const struct verify *verify,
                      const struct preblock *preblock,
                      const struct subdag *subdag)
{
    struct reader cursor = reader_make(subdag->bytes.data, subdag->bytes.len);
    struct bytes first;

    return !verify->is_past_legacy && preblock->epoch == lineage_first(verify->lineage)->epoch &&
           preblock->batches > 0 && preblock->delayed == 0 && subdag_is_legacy(subdag->leader) &&
           subdag_next_certificate(&first, &cursor) && subdag_is_legacy(first);
}

/* Above namespace 0. Nobody has signed such an item unless it has a pre-block certificate. */
static enum status check_without_vertices(struct verify *verify,
                                          struct verify_item *item,
                                          const struct subdag *subdag)
{
    struct reader cursor = reader_make(subdag->bytes.data, subdag->bytes.len);
    struct bytes payload;

    if (subdag->leader.len > 0 || subdag->certificates_count > 0 || subdag->payloads_count != 1 ||
        !subdag_next_payload(&payload, &cursor))
        return wrong(verify, ERR_MALFORMED, "item: expected one payload and no vertices");
    item->is_forgeable |= !item->certified;
    const enum status status = check_payload(verify, payload, 0);
    return status == OK ? check_contents(verify, &item->preblock) : status;
}

static enum status check_item(struct verify *verify,
                              struct verify_item *item,
                              bool *ret_is_last,
                              struct bytes bytes,
                              bool require_certificate)
{
    struct subdag subdag;
    enum status status = subdag_open(&subdag, bytes);

    if (status != OK) return wrong(verify, status, "item: malformed");
    status = check_preblock(verify, item, &subdag, require_certificate);
    verify->is_legacy = is_legacy(verify, &item->preblock, &subdag);
    if (status == OK) status = check_chain(verify, &item->preblock);
    verify->batches_count = 0;
    verify->transactions = 0;
    verify->bytes = 0;
    if (status == OK && item->preblock.namespace > 0)
        return check_without_vertices(verify, item, &subdag);
    if (status == OK) status = check_continues(verify, &item->preblock);
    if (status == OK) status = check_vertices(verify, item, &subdag);
    if (status == OK) status = check_contents(verify, &item->preblock);
    if (status == OK) status = check_leader(verify, &subdag, &item->preblock, ret_is_last);
    if (status == OK && !item->certified) judge_signers(verify, item, &verify->leader);
    return status;
}

enum status verify_next(struct verify *verify,
                        struct verify_item *ret_item,
                        char *ret_text,
                        struct bytes subdag,
                        bool require_certificate)
{
    struct verify_item item = {0};
    bool is_last = false;
    enum status status;

    verify->text = ret_text;
    status = check_item(verify, &item, &is_last, subdag, require_certificate);
    if (status != OK || verify->items_apart) {
        for (size_t i = verify->open_kept; i < verify->open_count; i++)
            (void)digest_index_remove(verify->seen, &verify->open[i].digest);
        forget_open(verify, verify->open_kept);
    }
    if (status != OK) return status;
    for (size_t i = verify->open_kept; i < verify->open_count; i++)
        remember(verify, &verify->open[i].digest);
    verify->open_kept = verify->open_count;
    if (is_last) forget_open(verify, 0);
    verify->is_past_legacy = !verify->is_legacy;
    verify->begun = true;
    verify->skipped = false;
    verify->last = item.preblock;
    verify->last_digest = item.digest;
    verify->last_progress = verify->progress;
    *ret_item = item;
    return OK;
}

enum status verify_learn(struct lineage *lineage, struct bytes subdag)
{
    struct reader cursor = reader_make(subdag.data, subdag.len);
    struct bytes handover;
    enum status status = OK;

    while (status == OK && subdag_next_handover(&handover, &cursor))
        status = handovers_add_of_stream(lineage, handover);
    return status;
}

void verify_skip(struct verify *verify)
{
    verify->skipped = true;
    forget_open(verify, 0);
}
