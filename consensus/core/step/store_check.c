/* The check of the store at a start (docs/spec/recovery.md). The store may be empty after a loss, or an old copy. So the
 * node gives no new vote and makes no header until a quorum, with itself, has shown what it holds of the node's
 * signatures. If the store lacks one of them, the node rejoins. Only its own key can cause that, and no peer's word.
 *
 * The question is a REJOIN_QUERY with the nonce 0. A member of release 0.5.0 answers it with the certificate alone. */
#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* A peer holds lists up to 2K rounds above its certificate, and the asker signs nothing from 2K rounds below it. */
#define LISTS_PER_LANE 4u
#define LISTS_MAX      (LISTS_PER_LANE * LANES_MAX)

#define ANSWER_BYTES_MAX                                  \
    (16u + CERTIFICATE_BYTES_MAX + HEADER_ROW_BYTES_MAX + \
     LISTS_MAX * (HEADER_BYTES_MAX + VOTE_LIST_BYTES_MAX))
_Static_assert(ANSWER_BYTES_MAX <= WIRE_ANSWER_BYTES_MAX, "an answer fits into a frame");

static void settle(struct core *core)
{
    if (committee_stake(core->committee, &core->check.answered) < core->committee->quorum) return;
    core->check.is_open = false;
    core->candidates_dirty = true;
}

void core_check_store(struct core *core)
{
    if (!core->options.checks_store || core->rejoin.active) return;
    core->check.is_open = true;
    core->check.may_rejoin = true;
    authority_set_add(&core->check.answered, core->self);
    settle(core);
}

void core_ask_about_store(struct core *core, authority_t peer)
{
    if (!core->check.is_open) return;
    struct writer writer = core_writer(core, 9);

    wire_write_rejoin_query(&writer, WIRE_STORE_CHECK_NONCE);
    core_send_or_broadcast(core, peer, core_written(core, &writer));
}

/* ---- answering ------------------------------------------------------------------------------- */

static round_t lowest_kept(const struct core *core)
{
    return u64_minus(core_highest_useful(core), CERTIFIER_ROUNDS) + 1;
}

static void write_newest_header(const struct core *core, struct writer *writer, authority_t author)
{
    for (round_t round = core_highest_useful(core); round >= lowest_kept(core); round--) {
        const struct certifier_slot *slot = certifier_slot(&core->certifier, round, author);

        if (slot == NULL || slot->headers_count == 0) continue;
        bcs_write_length(writer, 1);
        header_row_write(writer, slot->headers[0].header, &slot->headers[0].signature);
        return;
    }
    bcs_write_length(writer, 0);
}

/* Any header that the voter's list of this round names, or NULL. A list does not sign its epoch, but that header does. */
static const struct header *find_list(const struct core *core,
                                      struct vote_list *ret_list,
                                      round_t round,
                                      authority_t voter)
{
    if (!certifier_get_list(&core->certifier, ret_list, round, voter)) return NULL;
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct header *header =
            core_get_header(core, &(struct vertex_ref){round, a, ret_list->headers[a]});

        if (header != NULL) return header;
    }
    return NULL;
}

static void write_newest_lists(const struct core *core, struct writer *writer, authority_t voter)
{
    round_t rounds[LISTS_MAX];
    struct vote_list list;
    uint32_t count = 0;

    for (round_t round = core_highest_useful(core);
         round >= lowest_kept(core) && count < LISTS_PER_LANE * core_lanes(core); round--) {
        if (find_list(core, &list, round, voter) != NULL) rounds[count++] = round;
    }
    bcs_write_length(writer, count);
    for (uint32_t i = 0; i < count; i++) {
        header_encode(writer, find_list(core, &list, rounds[i], voter));
        vote_list_encode(writer, &list);
    }
}

/* Consumes the nonce only if it is that of a check. */
static bool take_nonce(struct reader *reader)
{
    struct reader rest = *reader;

    if (reader_u64(&rest) != WIRE_STORE_CHECK_NONCE || rest.failed) return false;
    *reader = rest;
    return true;
}

void core_recv_query(struct core *core, authority_t peer, struct reader *reader)
{
    if (!take_nonce(reader)) {
        core_recv_rejoin_query(core, peer, reader);
    } else if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
    } else if (core_may_answer(core) && core_may_read(core, peer, CORE_RANGE_US)) {
        struct writer writer = core_writer(core, ANSWER_BYTES_MAX);

        wire_write_rejoin_answer(&writer, WIRE_STORE_CHECK_NONCE,
                                 core->proof.header.round == 0 ? NULL : &core->proof);
        write_newest_header(core, &writer, peer);
        write_newest_lists(core, &writer, peer);
        core_send(core, peer, core_written(core, &writer));
    }
}

/* ---- judging an answer ----------------------------------------------------------------------- */

/* False for a header that is not of this epoch, or whose round has left the store. */
static bool is_comparable(const struct core *core, const struct header *header)
{
    return header_validate(header, core->committee) == OK &&
           header->round > u64_max(dag_gc_round(core->dag), core->options.genesis_round);
}

/* Honest members that voted for the certificate hold quorums up to 2K rounds below it, so nobody needs us there. */
static enum status take_certificate(struct core *core, struct reader *reader)
{
    struct certificate certificate;
    const struct header *header = &certificate.header;
    struct digest digest;

    if (bcs_read_length(reader, 1) == 0) return OK;
    certificate_decode(&certificate, reader);
    if (reader->failed || header_validate(header, core->committee) != OK) return ERR_MALFORMED;
    header_digest(&digest, header);
    const bool is_higher = core->check.is_open && header->round > core->check.highest;
    const char *forgotten =
        is_comparable(core, header) ? core_forgotten_in(core, &certificate, &digest) : NULL;

    if (!is_higher && forgotten == NULL) return OK;
    if (certificate_verify(&certificate, NULL, &digest, core->committee) != OK)
        return ERR_SIGNATURE;
    if (is_higher) core->check.highest = header->round;
    if (forgotten != NULL) core_note_forgotten(core, header->round, forgotten);
    return OK;
}

/* A bad signature here or on a list is not the peer's fault: it passes on what came on our link, unchecked. */
static void take_header(struct core *core, struct reader *reader)
{
    struct signature signature;
    struct header header;
    struct digest digest;

    header_decode(&header, reader);
    reader_copy(reader, signature.bytes, sizeof signature.bytes);
    if (reader->failed || !is_comparable(core, &header) || header.author != core->self) return;
    header_digest(&digest, &header);
    if (core_get_header(core, &(struct vertex_ref){header.round, core->self, digest}) == NULL &&
        crypto_verify(SCOPE_HEADER, &digest, &core->committee->members[core->self].key, &signature))
        core_check_own_header(core, &header, &digest);
}

/* Our own header is no vote with a record. take_header covers it. */
static bool has_unknown_vote(const struct core *core, round_t round, const struct vote_list *list)
{
    if (round <= core->floor || !voter_would_know(&core->voter, round, dag_gc_round(core->dag)))
        return false;
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct vote_record *record = voter_find(&core->voter, round, a);

        if (!vote_is_given(&list->headers[a])) continue;
        if (a == core->self ? round > core->proposer.highest
                            : record == NULL || !digest_equal(&record->header, &list->headers[a]))
            return true;
    }
    return false;
}

static void take_list(struct core *core, struct reader *reader)
{
    struct vote_list list;
    struct header header;
    struct digest digest;

    header_decode(&header, reader);
    vote_list_decode(&list, reader);
    if (reader->failed || !is_comparable(core, &header) || list.voter != core->self) return;
    if (vote_list_count(&list, core->committee->count) < vote_list_count(&list, AUTHORITIES_MAX))
        return;
    header_digest(&digest, &header);
    if (!digest_equal(&digest, &list.headers[header.author])) return;
    if (!has_unknown_vote(core, header.round, &list)) return;
    vote_list_digest(&digest, &list, core->committee);
    if (crypto_verify(SCOPE_VOTES, &digest, &core->committee->members[core->self].key,
                      &list.signature))
        core_note_forgotten(core, header.round, "a vote signed with our key that we did not give");
}

static enum status take_answer(struct core *core, struct reader *reader)
{
    const enum status status = take_certificate(core, reader);

    if (status != OK || reader_done(reader)) return status;
    if (bcs_read_length(reader, 1) == 1) take_header(core, reader);
    for (uint32_t left = bcs_read_length(reader, LISTS_MAX); left > 0; left--)
        take_list(core, reader);
    return reader_done(reader) ? OK : ERR_MALFORMED;
}

/* An answer that comes after the quorum's is judged too. */
void core_recv_answer(struct core *core, authority_t peer, struct reader *reader)
{
    if (!take_nonce(reader)) {
        core_recv_rejoin_answer(core, peer, reader);
        return;
    }
    if (core->rejoin.active || authority_set_has(&core->check.answered, peer)) return;
    const enum status status = take_answer(core, reader);

    if (status == ERR_SIGNATURE) core_refuse_signature(core, peer);
    if (status == ERR_MALFORMED) core_refuse(core, REFUSED_MALFORMED, peer);
    if (status != OK) return;
    authority_set_add(&core->check.answered, peer);
    settle(core);
}
