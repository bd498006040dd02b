#include "consensus/signer/request.h"

#include "common/election/election.h"
#include "consensus/core/core.h"
#include "proto/proto.h"

void request_begin(struct writer *writer, uint8_t scope, const struct public_key *key)
{
    writer_u32(writer, 0);
    writer_u8(writer, scope);
    writer_copy(writer, key->bytes, sizeof key->bytes);
}

struct bytes request_end(struct writer *writer)
{
    struct writer length = writer_make(writer->data, 4);

    CHECK(!writer->failed);
    writer_u32(&length, (uint32_t)writer->len - 4);
    return writer_view(writer);
}

static void claim(struct request *request, uint32_t subject, uint64_t epoch, uint64_t number)
{
    CHECK(request->claims_count < AUTHORITIES_MAX);
    request->claims[request->claims_count++] =
        (struct claim){subject, epoch, number, request->digest, 0};
}

/* In a certificate anybody's signature on the header counts as a vote for it. */
static void read_header(struct request *request, struct reader *reader)
{
    struct header header;

    header_decode(&header, reader);
    if (reader->failed) return;
    header_digest(&request->digest, &header);
    claim(request, CLAIM_HEADER, header.epoch, header.round);
    claim(request, header.author, header.epoch, header.round);
}

static bool may_follow(const struct request *request, const struct header *header)
{
    if (request->claims_count == 0) return true;
    const struct claim *last = &request->claims[request->claims_count - 1];

    return header->author > last->subject && header->epoch == last->epoch &&
           header->round == last->number;
}

static void read_votes(struct request *request, struct reader *reader)
{
    struct digest tree[VOTE_TREE_NODES(VOTE_DEPTH_MAX)] = {0};
    const uint8_t depth = reader_u8(reader);
    struct header header;

    do {
        header_decode(&header, reader);
        if (reader->failed || depth > VOTE_DEPTH_MAX || header.author >> depth != 0 ||
            !may_follow(request, &header)) {
            reader_fail(reader);
            return;
        }
        header_digest(&request->digest, &header);
        claim(request, header.author, header.epoch, header.round);
        tree[VOTE_TREE_LEAF(depth, header.author)] = request->digest;
    } while (!reader_done(reader));
    vote_tree_hash(tree, depth, header.round);
    request->digest = tree[VOTE_TREE_DIGEST];
}

/* Indexes go on from epoch to epoch. */
static void claim_preblock(struct request *request, const struct preblock *preblock)
{
    preblock_digest(&request->digest, preblock);
    claim(request, CLAIM_PREBLOCK, 0, preblock->index);
    request->claims[request->claims_count - 1].namespace = preblock->namespace;
}

static void read_preblock(struct request *request, struct reader *reader)
{
    struct preblock preblock;

    preblock_decode(&preblock, reader);
    if (reader->failed) return;
    claim_preblock(request, &preblock);
}

/* Among members it stands in for the certificates of its pre-blocks. */
static void read_checkpoint(struct request *request, struct reader *reader)
{
    struct checkpoint checkpoint;

    checkpoint_decode(&checkpoint, reader);
    if (reader->failed) return;
    _Static_assert(NAMESPACES_MAX < AUTHORITIES_MAX, "a request has a claim for each head");
    for (namespace_t ns = 0; ns <= checkpoint.last_namespace; ns++)
        if (checkpoint.heads[ns].index > 0) claim_preblock(request, &checkpoint.heads[ns]);
    checkpoint_digest(&request->digest, &checkpoint);
    claim(request, CLAIM_CHECKPOINT, checkpoint.epoch, checkpoint.round);
}

static void read_receipt(struct request *request, struct reader *reader)
{
    struct receipt *receipt = &request->receipt;

    reader_copy(reader, request->first_committee.bytes, sizeof request->first_committee);
    /* Only a level's low byte is signed, so a larger one could pass the guard as not committed. */
    if (!reader->failed && receipt_read(receipt, reader_view(reader, reader->left)) == OK &&
        receipt->level <= UINT8_MAX &&
        (receipt->namespace > 0) == (request->scope == REQUEST_RECEIPT))
        receipt_digest(&request->digest, receipt, &request->first_committee);
    else
        reader_fail(reader);
    request->scope = SCOPE_RECEIPT;
}

static void read_ballot(struct request *request, struct reader *reader)
{
    reader_copy(reader, &request->digest, sizeof request->digest);
}

static void read_network(struct request *request, struct reader *reader)
{
    network_name_decode(&request->network, reader);
}

enum status request_read(struct request *ret_request, struct bytes bytes)
{
    static void (*const readers[UINT8_MAX + 1])(struct request *, struct reader *) = {
        [SCOPE_HEADER] = read_header,     [SCOPE_VOTES] = read_votes,
        [SCOPE_PREBLOCK] = read_preblock, [SCOPE_CHECKPOINT] = read_checkpoint,
        [SCOPE_RECEIPT] = read_receipt,   [REQUEST_NETWORK] = read_network,
        [REQUEST_RECEIPT] = read_receipt, [SCOPE_BALLOT] = read_ballot,
    };
    struct reader reader = reader_make(bytes.data, bytes.len);

    ret_request->claims_count = 0;
    ret_request->scope = reader_u8(&reader);
    reader_copy(&reader, ret_request->key.bytes, sizeof ret_request->key.bytes);
    if (readers[ret_request->scope] != NULL)
        readers[ret_request->scope](ret_request, &reader);
    else if (ret_request->scope != REQUEST_FIRST_KEY && ret_request->scope != REQUEST_HAS_KEY)
        return ERR_MALFORMED;
    return reader_done(&reader) ? OK : ERR_MALFORMED;
}
