/* Proofs as JSON: proto/proof.h says what they are. */
#include <stdlib.h>

#include "observer/web/json.h"
#include "observer/web/web_internal.h"
#include "proto/json/json.h"

/* Bounds the reply, at 31 MB of headers. Verifiers have no such limit. */
#define PROOF_HEADERS_MAX 100000u

/* Bounds the headers that a client can ask for with `linked` or `link_after`, at 3 MB. */
#define LINK_HEADERS_MAX 10000u

/* Bounds the handovers of a reply to `known_epoch`, so that the longest proof stays below the clients' 36 MiB. */
#define HANDOVERS_PAGE_BYTES_MAX (2u << 20)

#define NO_EPOCH                 UINT64_MAX

struct chain {
    struct archive *archive;
    json_t *headers;
    uint64_t until;
    json_t *certificate;
};

static bool add_until_certified(void *context, const struct preblock *header, bool may_be_certified)
{
    struct chain *chain = context;
    struct subdag subdag;

    proof_json_add_header(chain->headers, header);
    if (header->index >= chain->until && may_be_certified) {
        struct buffer *bytes = archive_get(chain->archive, header->index);
        if (bytes == NULL) return false;
        if (subdag_open(&subdag, (struct bytes){bytes->data, bytes->len}) == OK) {
            const struct bytes quorum = subdag.preblock_certificate;
            if (quorum.len > 0) chain->certificate = json_hex(quorum.data, quorum.len);
        }
        buffer_unref(bytes);
    }
    return chain->certificate == NULL && json_array_size(chain->headers) < PROOF_HEADERS_MAX;
}

/* The header of pre-block `index` and those behind it, up to one from `until` on with a certificate; that, or
 * NULL. */
static json_t *make_headers(struct archive *archive,
                            json_t *headers,
                            uint64_t index,
                            uint64_t until)
{
    struct chain chain = {archive, headers, until, NULL};

    archive_headers(archive, index, add_until_certified, &chain);
    return chain.certificate;
}

/* Sets the handovers from that of `epoch` on that precede pre-block `index`. Another namespace's is from before this chain
 * began. If they exceed `bytes_max`, it sets the first of them, and `next_epoch`. */
static void set_handovers(json_t *proof,
                          const struct lineage *lineage,
                          uint64_t index,
                          uint64_t epoch,
                          size_t bytes_max)
{
    const size_t capacity = u64_min(lineage_bytes(lineage), bytes_max);
    struct writer writer = writer_make(malloc(capacity + 1), capacity);
    const struct handover *next;

    CHECK(writer.data != NULL);
    for (epoch = u64_max(epoch, lineage_first(lineage)->epoch);
         (next = lineage_end(lineage, epoch)) != NULL &&
         (next->last.namespace != lineage_namespace(lineage) || next->last.index < index);
         epoch++) {
        if (next->bytes.len > capacity - writer.len) {
            json_object_set_new(proof, "next_epoch", json_integer((json_int_t)epoch));
            break;
        }
        writer_copy(&writer, next->bytes.data, next->bytes.len);
    }
    json_object_set_new(proof, "handovers", json_hex(writer.data, writer.len));
    free(writer.data);
}

/* The index of the handover that ended the epoch of pre-block `index`; 0: none is in the archive. */
static uint64_t epoch_end(struct archive *archive, const struct lineage *lineage, uint64_t index)
{
    struct archive_block block;

    if (!archive_block(archive, &block, index)) return 0;
    const struct handover *end =
        lineage_end_of(lineage, block.header.epoch, block.header.namespace);
    return end != NULL && end->last.index <= archive_last(archive) ? end->last.index : 0;
}

static bool add_link(void *context, const struct preblock *header, bool may_be_certified)
{
    const struct chain *chain = context;

    (void)may_be_certified;
    if (header->index <= chain->until) proof_json_add_header(chain->headers, header);
    return header->index < chain->until;
}

/* One page of the headers after pre-block `after`, up to the handover that ended their epoch. */
static json_t *make_link(struct archive *archive, const struct lineage *lineage, uint64_t after)
{
    const uint64_t last = u64_min(epoch_end(archive, lineage, after + 1), after + LINK_HEADERS_MAX);
    struct chain chain = {archive, json_array(), last, NULL};

    archive_headers(archive, after + 1, add_link, &chain);
    return chain.headers;
}

/* NULL: another transaction is there, or nothing certified is behind it yet. */
static json_t *make_proof(struct archive *archive,
                          const struct lineage *lineage,
                          const struct archive_place *at,
                          const struct digest *hash,
                          bool is_linked,
                          uint64_t known_epoch)
{
    const uint64_t end = is_linked ? epoch_end(archive, lineage, at->index) : 0;
    const uint64_t until = end < at->index + LINK_HEADERS_MAX ? end : 0;
    json_t *headers = json_array(), *pages = json_array(), *proof = NULL;
    struct buffer *subdag = archive_get(archive, at->index);
    struct proof_place place;
    struct digest found;

    if (subdag != NULL && proof_make(&place, (struct bytes){subdag->data, subdag->len},
                                     at->position, proof_json_add_page, pages) == OK) {
        crypto_hash_one(&found, place.transaction.data, place.transaction.len);
        json_t *certificate =
            digest_equal(&found, hash) ? make_headers(archive, headers, at->index, until) : NULL;
        if (certificate != NULL)
            proof = proof_to_json(&place, headers, certificate, pages, json_string(""));
    }
    if (proof != NULL && known_epoch == NO_EPOCH)
        set_handovers(proof, lineage, at->index, 0, SIZE_MAX); /* its client cannot ask for pages */
    else if (proof != NULL)
        set_handovers(proof, lineage, at->index, known_epoch, HANDOVERS_PAGE_BYTES_MAX);
    buffer_unref(subdag);
    json_decref(headers);
    json_decref(pages);
    return proof;
}

/* Of the first place; with `after`, of the first one after that pre-block. */
void web_get_proof(void *context, struct http_request *request)
{
    const struct web *web = context;
    struct archive_place places[LIST_MAX];
    struct digest hash;
    json_t *proof = NULL;
    const struct lineage *lineage = observer_parts(web->observer)->network->lineage;
    uint64_t after, linked, link_after, known_epoch;

    if (!web_path_digest(&hash, request, "/v1/transactions/")) {
        http_fail(request, 400, "bad_request", "expected a BLAKE2b-256 as 64 hex digits");
        return;
    }
    if (!web_query_number(&after, request, "after", 0, INT64_MAX) ||
        !web_query_number(&linked, request, "linked", 0, 1) ||
        !web_query_number(&link_after, request, "link_after", 0, INT64_MAX) ||
        !web_query_number(&known_epoch, request, "known_epoch", NO_EPOCH, INT64_MAX))
        return;
    const uint32_t count =
        archive_find(web->archive, places, LIST_MAX, &hash, (struct archive_place){after + 1, 0});
    for (uint32_t i = 0; i < count && proof == NULL; i++)
        proof = make_proof(web->archive, lineage, &places[i], &hash, linked != 0, known_epoch);
    if (proof != NULL && link_after > 0)
        json_object_set_new(proof, "link", make_link(web->archive, lineage, link_after));
    if (web_fail_on_read_error(web, request, proof)) return;
    if (proof == NULL)
        http_fail(request, 404, "not_found", "it is in no certified pre-block that is here");
    else
        web_reply_fixed(request, proof);
}
