#include "consensus/core/short_refs.h"

#include "consensus/core/wire.h"

#define SIGNATURE_BYTES sizeof(struct signature)
#define NOBODY          ((authority_t)AUTHORITIES_MAX)

_Static_assert(1u + VOTE_LIST_BYTES_MAX <= SHORT_REFS_FULL_BYTES_MAX, "a vote list fits as well");

/* A HEADER or a VOTES body. */
struct message {
    uint8_t kind;
    round_t round;
    union {
        struct {
            struct header header;
            struct signature signature;
        };
        struct vote_list list;
    };
};

/* False for any other body, and for one that `member` did not make. */
static bool read_message(struct message *ret_message, struct reader *reader, authority_t member)
{
    ret_message->kind = reader_u8(reader);
    if (ret_message->kind == WIRE_VOTES) {
        vote_list_decode(&ret_message->list, reader);
        ret_message->round = ret_message->list.round;
        return reader_done(reader) && ret_message->list.voter == member;
    }
    if (ret_message->kind != WIRE_HEADER) return false;
    header_decode(&ret_message->header, reader);
    reader_copy(reader, &ret_message->signature, SIGNATURE_BYTES);
    ret_message->round = ret_message->header.round;
    return reader_done(reader) && ret_message->header.author == member;
}

static void write_message(struct writer *writer, const struct message *message)
{
    if (message->kind == WIRE_VOTES)
        wire_write_votes(writer, &message->list);
    else
        wire_write_header(writer, &message->header, &message->signature);
    CHECK(!writer->failed);
}

/* For a header, this is header_digest. */
static struct digest digest_of(struct bytes body)
{
    struct digest digest;

    CHECK(body.len > 1 + SIGNATURE_BYTES);
    crypto_hash_one(&digest, body.data + 1, body.len - 1 - SIGNATURE_BYTES);
    return digest;
}

static void write_authors(struct writer *writer, const struct authority_set *set, uint32_t members)
{
    for (uint32_t at = 0; at < members; at += 8)
        writer_u8(writer, (uint8_t)(set->words[at / 64] >> at % 64));
}

static struct authority_set read_authors(struct reader *reader, uint32_t members)
{
    struct authority_set set = {{0}};

    for (uint32_t at = 0; at < members; at += 8) {
        const uint64_t bits = reader_u8(reader);

        if (members - at < 8 && bits >> (members - at) != 0) reader_fail(reader);
        set.words[at / 64] |= bits << at % 64;
    }
    return set;
}

/* The first header of the round that came on the author's link, or NULL. */
static const struct digest *find_header(const struct short_refs *refs,
                                        round_t round,
                                        authority_t author)
{
    const struct short_refs_header *known = &refs->headers[round % SHORT_REFS_ROUNDS][author];

    return round > 0 && known->round == round ? &known->digest : NULL;
}

static bool knows_header(const struct short_refs *refs,
                         round_t round,
                         authority_t author,
                         const struct digest *digest)
{
    const struct digest *known = find_header(refs, round, author);

    return known != NULL && digest_equal(known, digest);
}

static void note_header(struct short_refs *refs,
                        round_t round,
                        authority_t author,
                        const struct digest *digest)
{
    struct short_refs_header *known = &refs->headers[round % SHORT_REFS_ROUNDS][author];

    if (round > known->round) *known = (struct short_refs_header){round, *digest};
}

void short_refs_init(struct short_refs *ret_refs,
                     uint32_t members,
                     authority_t self,
                     uint32_t lanes)
{
    CHECK(members <= AUTHORITIES_MAX);
    CHECK(self < members);
    memset(ret_refs, 0, sizeof *ret_refs);
    ret_refs->members = members;
    ret_refs->self = self;
    ret_refs->lanes = lanes;
}

void short_refs_reset(struct short_refs *refs, authority_t peer)
{
    CHECK(peer < refs->members);
    refs->links[peer] = (struct short_refs_link){0};
}

void short_refs_support(struct short_refs *refs, authority_t peer)
{
    CHECK(peer < refs->members);
    refs->links[peer].is_supported = true;
}

/* ---- sending --------------------------------------------------------------------------------- */

static struct short_refs_sent *sent_of(struct short_refs *refs, uint8_t kind, round_t round)
{
    CHECK(kind == WIRE_HEADER || kind == WIRE_VOTES);
    return &refs->sent[kind == WIRE_VOTES][round % SHORT_REFS_ROUNDS];
}

static authority_t author_of(const struct short_refs *refs,
                             round_t round,
                             const struct digest *digest)
{
    for (authority_t author = 0; author < refs->members; author++)
        if (knows_header(refs, round, author, digest)) return author;
    return NOBODY;
}

/* The work that all receivers of a broadcast share. */
static void remember(struct short_refs *refs,
                     struct short_refs_sent *sent,
                     const struct message *message,
                     struct bytes body)
{
    CHECK(body.len <= sizeof sent->body);
    if (sent->round != message->round) sent->may_miss = (struct authority_set){{0}};
    sent->round = message->round;
    sent->digest = digest_of(body);
    sent->known = (struct authority_set){{0}};
    sent->len = body.len;
    memcpy(sent->body, body.data, body.len);
    if (message->kind == WIRE_VOTES) {
        for (authority_t author = 0; author < refs->members; author++)
            if (knows_header(refs, message->round, author, &message->list.headers[author]))
                authority_set_add(&sent->known, author);
        return;
    }
    note_header(refs, message->round, refs->self, &sent->digest);
    for (uint32_t i = 0; i < message->header.parents_count; i++) {
        sent->parents[i] =
            author_of(refs, message->round - refs->lanes, &message->header.parents[i]);
        if (sent->parents[i] != NOBODY) authority_set_add(&sent->known, sent->parents[i]);
    }
}

static void omit(struct message *message,
                 const struct short_refs_sent *sent,
                 const struct authority_set *authors)
{
    uint32_t kept = 0;

    if (message->kind == WIRE_VOTES) {
        for (authority_t author = 0; author < AUTHORITIES_MAX; author++)
            if (authority_set_has(authors, author))
                message->list.headers[author] = (struct digest){{0}};
        return;
    }
    for (uint32_t i = 0; i < message->header.parents_count; i++)
        if (sent->parents[i] == NOBODY || !authority_set_has(authors, sent->parents[i]))
            message->header.parents[kept++] = message->header.parents[i];
    message->header.parents_count = kept;
}

struct bytes short_refs_send(struct short_refs *refs, authority_t peer, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct writer writer = writer_make(refs->sending, sizeof refs->sending);
    struct message message;

    CHECK(peer < refs->members);
    if (!read_message(&message, &reader, refs->self)) return body;
    struct short_refs_sent *sent = sent_of(refs, message.kind, message.round);
    if (message.round < sent->round) return body;
    if (sent->len != body.len || memcmp(sent->body, body.data, body.len) != 0)
        remember(refs, sent, &message, body);

    const uint64_t *may_omit = refs->links[peer].may_omit.words;
    const struct authority_set authors = {
        {sent->known.words[0] & may_omit[0], sent->known.words[1] & may_omit[1]}};
    if (authority_set_is_empty(&authors)) return body;
    omit(&message, sent, &authors);
    writer_u8(&writer, WIRE_SHORT);
    writer_copy(&writer, &sent->digest, sizeof sent->digest);
    write_authors(&writer, &authors, refs->members);
    write_message(&writer, &message);
    if (writer.len >= body.len) return body;
    authority_set_add(&sent->may_miss, peer);
    return writer_view(&writer);
}

/* ---- receiving ------------------------------------------------------------------------------- */

static void pause_author(struct short_refs_link *link, authority_t author)
{
    link->until[author] = link->lists + SHORT_REFS_PAUSE_LISTS;
    authority_set_remove(&link->allowed, author);
}

static struct bytes write_allow(struct short_refs *refs,
                                authority_t peer,
                                uint8_t missed,
                                round_t round)
{
    struct writer writer = writer_make(refs->reply, sizeof refs->reply);

    writer_u8(&writer, WIRE_ALLOW);
    write_authors(&writer, &refs->links[peer].allowed, refs->members);
    writer_u8(&writer, missed);
    writer_u64(&writer, round);
    CHECK(!writer.failed);
    return writer_view(&writer);
}

/* Learns from a complete list whose headers come in time. Returns an ALLOW if that has changed. */
static struct bytes observe_list(struct short_refs *refs,
                                 authority_t peer,
                                 const struct vote_list *list)
{
    struct short_refs_link *link = &refs->links[peer];
    const struct authority_set before = link->allowed;

    if (!link->is_supported) return (struct bytes){0};
    /* A late vote comes in a list of a round that both sides have forgotten. */
    if (refs->headers[list->round % SHORT_REFS_ROUNDS][peer].round > list->round)
        return (struct bytes){0};
    link->lists++;
    for (authority_t author = 0; author < refs->members; author++) {
        const struct digest *vote = &list->headers[author];

        if (!knows_header(refs, list->round, author, vote) && vote_is_given(vote))
            pause_author(link, author);
        if (link->lists % SHORT_REFS_ALLOW_LISTS == 0 && link->lists >= link->until[author])
            authority_set_add(&link->allowed, author);
    }
    if (memcmp(&before, &link->allowed, sizeof before) == 0) return (struct bytes){0};
    return write_allow(refs, peer, 0, 0);
}

/* Parents are in ascending order. One that does not fit is left out, and then the digest is wrong. */
static void add_parent(struct header *header, const struct digest *parent)
{
    uint32_t low = 0;

    if (header->parents_count == AUTHORITIES_MAX) return;
    for (uint32_t high = header->parents_count; low < high;) {
        const uint32_t middle = (low + high) / 2;

        if (memcmp(&header->parents[middle], parent, sizeof *parent) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    memmove(&header->parents[low + 1], &header->parents[low],
            (header->parents_count++ - low) * sizeof *parent);
    header->parents[low] = *parent;
}

/* The full body, or an empty one after a miss. */
static struct bytes expand(struct short_refs *refs,
                           struct message *message,
                           const struct authority_set *authors,
                           const struct digest *expected)
{
    const round_t round =
        message->kind == WIRE_VOTES ? message->round : message->round - refs->lanes;
    struct writer writer = writer_make(refs->expanded, sizeof refs->expanded);

    for (authority_t author = 0; author < refs->members; author++) {
        if (!authority_set_has(authors, author)) continue;
        const struct digest *known = find_header(refs, round, author);

        if (known == NULL) return (struct bytes){0};
        if (message->kind == WIRE_VOTES)
            message->list.headers[author] = *known;
        else
            add_parent(&message->header, known);
    }
    write_message(&writer, message);
    const struct digest digest = digest_of(writer_view(&writer));
    return digest_equal(&digest, expected) ? writer_view(&writer) : (struct bytes){0};
}

static struct short_refs_received receive_short(struct short_refs *refs,
                                                authority_t peer,
                                                struct bytes body)
{
    struct reader reader = reader_make(body.data + 1, body.len - 1);
    struct short_refs_received received = {.message = body};
    struct message message;
    struct digest digest;

    reader_copy(&reader, &digest, sizeof digest);
    const struct authority_set authors = read_authors(&reader, refs->members);
    if (!read_message(&message, &reader, peer)) return received;
    /* Also after a miss, or the references to this header would miss as well. */
    if (message.kind == WIRE_HEADER) note_header(refs, message.round, peer, &digest);
    received.message = expand(refs, &message, &authors, &digest);
    if (received.message.len == 0) {
        for (authority_t author = 0; author < refs->members; author++)
            pause_author(&refs->links[peer], author);
        received.reply = write_allow(refs, peer, message.kind, message.round);
    } else if (message.kind == WIRE_VOTES) {
        received.reply = observe_list(refs, peer, &message.list);
    }
    return received;
}

/* A message is repeated at most once for each time that it was sent short. */
static struct short_refs_received receive_allow(struct short_refs *refs,
                                                authority_t peer,
                                                struct bytes body)
{
    struct reader reader = reader_make(body.data + 1, body.len - 1);
    const struct authority_set authors = read_authors(&reader, refs->members);
    const uint8_t missed = reader_u8(&reader);
    const round_t round = reader_u64(&reader);

    if (!reader_done(&reader) || (missed != 0 && missed != WIRE_HEADER && missed != WIRE_VOTES))
        return (struct short_refs_received){.message = body};
    refs->links[peer].may_omit = authors;
    if (missed == 0) return (struct short_refs_received){0};
    struct short_refs_sent *sent = sent_of(refs, missed, round);
    if (sent->round != round || !authority_set_has(&sent->may_miss, peer))
        return (struct short_refs_received){0};
    authority_set_remove(&sent->may_miss, peer);
    return (struct short_refs_received){.reply = {sent->body, sent->len}};
}

struct short_refs_received short_refs_receive(struct short_refs *refs,
                                              authority_t peer,
                                              struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct short_refs_received received = {.message = body};
    struct message message;

    CHECK(peer < refs->members);
    CHECK(peer != refs->self);
    if (body.len == 0) return received;
    if (body.data[0] == WIRE_SHORT) return receive_short(refs, peer, body);
    if (body.data[0] == WIRE_ALLOW) return receive_allow(refs, peer, body);
    if (!read_message(&message, &reader, peer)) return received;
    if (message.kind == WIRE_VOTES) {
        received.reply = observe_list(refs, peer, &message.list);
    } else {
        const struct digest digest = digest_of(body);
        note_header(refs, message.round, peer, &digest);
    }
    return received;
}
