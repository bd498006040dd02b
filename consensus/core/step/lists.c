#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* ---- certificates out of lists --------------------------------------------------------------- */

static void refuse_bad_votes(struct core *core, const struct authority_set *bad)
{
    for (authority_t voter = 0; voter < core->committee->count; voter++) {
        if (!authority_set_has(bad, voter)) continue;
        core_refuse_signature(core, voter);
    }
}

void core_try_certify(struct core *core, struct certifier_slot *slot, const struct digest *digest)
{
    struct certificate certificate;
    struct authority_set bad;
    struct digest name = *digest;

    if (certifier_certify(&core->certifier, &certificate, &bad, slot, &name)) {
        (void)core_accept_certificate(core, &certificate, &name, true);
    }
    refuse_bad_votes(core, &bad);
}

static void note_unknown(struct core *core, struct certifier_slot *slot)
{
    struct digest unknown;

    if (slot->named || !certifier_unknown(&core->certifier, &unknown, slot)) return;
    slot->named = true;
    core->header_ask_at_us = u64_min(core->header_ask_at_us, core->now_us + CORE_HEADER_ASK_US);
}

/* What follows from a list that the certifier has taken. */
static void count_votes(struct core *core, const struct vote_list *list)
{
    for (authority_t author = 0; author < core->committee->count; author++) {
        struct certifier_slot *slot = certifier_slot(&core->certifier, list->round, author);
        const struct digest *vote = &list->headers[author];

        CHECK(slot != NULL);
        if (!vote_is_given(vote) || dag_certified(core->dag, list->round, author) != NULL) continue;
        if (certifier_find(slot, vote) == NULL)
            note_unknown(core, slot);
        else if (
            core_has_room(
                core)) /* else as if the list were lost: who names the vertex is asked for it */
            core_try_certify(core, slot, vote);
    }
}

/* ---- our lists ------------------------------------------------------------------------------- */

/* The header of (round, author) that we made or have a vote record for, or NULL. */
static const struct digest *own_vote(const struct core *core, round_t round, authority_t author)
{
    const struct certifier_slot *slot = certifier_slot(&core->certifier, round, author);
    const struct vote_record *record = voter_find(&core->voter, round, author);

    if (author != core->self) return record == NULL ? NULL : &record->header;
    return slot == NULL || slot->headers_count == 0 ? NULL : &slot->headers[0].digest;
}

/* How long our votes of the round may wait for others to share a signature with. */
static uint64_t company_us(const struct core *core, round_t round)
{
    const struct authority_set awaited = core_awaited(core);
    struct authority_set given = {{0, 0}};
    bool complete = true;

    for (authority_t a = 0; a < core->committee->count; a++) {
        if (own_vote(core, round, a) != NULL)
            authority_set_add(&given, a);
        else if (authority_set_has(&awaited, a))
            complete = false;
    }
    if (complete) return 0;
    return proposer_company_us(&core->proposer,
                               committee_stake(core->committee, &given) >= core->committee->quorum);
}

void core_list_vote(struct core *core, round_t round)
{
    struct core_list *list = &core->lists[round % CERTIFIER_ROUNDS];
    const uint64_t due_us = core->now_us + company_us(core, round);

    if (list->round != round || due_us < list->due_us) *list = (struct core_list){round, due_us};
    core->lists_due_us = u64_min(core->lists_due_us, due_us);
}

void core_send_list(struct core *core, authority_t peer, round_t round)
{
    struct vote_list list;
    struct writer writer;

    if (!core_may_sign(core, round) ||
        !certifier_get_list(&core->certifier, &list, round, core->self))
        return;
    writer = core_writer(core, VOTE_LIST_BYTES_MAX + 1);
    wire_write_votes(&writer, &list);
    core_send_or_broadcast(core, peer, core_written(core, &writer));
}

static void publish_list(struct core *core,
                         const struct vote_list *list,
                         const struct secret_key *key)
{
    if (certifier_sign_list(&core->certifier, list, key) != OK) return;
    core->counts.lists++;
    core_send_list(core, core->self, list->round);
    count_votes(core, list);
}

void core_list_signed(struct core *core, const struct vote_list *list)
{
    CHECK(list->voter == core->self);
    if (core_may_sign(core, list->round)) publish_list(core, list, NULL);
}

/* All our votes of the round go to everyone, and count here. */
static void cast_list(struct core *core, round_t round)
{
    struct vote_list list = {.round = round, .voter = core->self};

    if (!core_may_sign(core, round)) return;
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct digest *vote = own_vote(core, round, a);

        if (vote != NULL) list.headers[a] = *vote;
    }
    if (core->options.has_signer)
        core_ask_for_list(core, &list);
    else
        publish_list(core, &list, &core->options.key);
}

void core_cast_lists(struct core *core)
{
    if (core->now_us < core->lists_due_us) return;
    core->lists_due_us = UINT64_MAX;
    for (size_t i = 0; i < CERTIFIER_ROUNDS; i++) {
        struct core_list *list = &core->lists[i];

        if (list->round == 0) continue;
        if (list->due_us <= core->now_us && core_has_room(core)) {
            cast_list(core, list->round);
            list->round = 0;
        } else {
            core->lists_due_us = u64_min(core->lists_due_us, list->due_us);
        }
    }
}

/* ---- lists in -------------------------------------------------------------------------------- */

/* Checks a list apart from any certificate; a bad one cuts the link that it came on. */
static bool list_is_signed(struct core *core, authority_t peer, const struct vote_list *list)
{
    struct digest digest;

    vote_list_digest(&digest, list, core->committee);
    if (crypto_verify(SCOPE_VOTES, &digest, &core->committee->members[list->voter].key,
                      &list->signature))
        return true;
    core_refuse_signature(core, peer);
    return false;
}

/* A valid vote of ours that we have no record of: somebody has our key, or our past. A list's round is anybody's word,
 * so a vote proves something only when its header is known. */
static void check_own_list(struct core *core, authority_t peer, const struct vote_list *list)
{
    if (core->rejoin.active || list->round <= core->floor) return;
    if (!voter_would_know(&core->voter, list->round, dag_gc_round(core->dag))) return;
    for (authority_t a = 0; a < core->committee->count; a++) {
        struct certifier_slot *slot = certifier_slot(&core->certifier, list->round, a);
        const struct digest *vote = own_vote(core, list->round, a);

        if (slot == NULL || certifier_find(slot, &list->headers[a]) == NULL) continue;
        if (vote != NULL && digest_equal(vote, &list->headers[a])) continue;
        if (list_is_signed(core, peer, list))
            core_note_forgotten(core, list->round,
                                "a vote signed with our key that we did not give");
        return;
    }
}

/* Two signed lists with different headers of one slot, durable. */
static void store_evidence(struct core *core,
                           const struct vote_list *first,
                           const struct vote_list *second,
                           authority_t author)
{
    const struct vertex_ref ref = {second->round, second->voter, second->headers[author]};
    struct writer writer;
    uint8_t *key;

    if (core->evidence_rows[ref.author] == CORE_EVIDENCE_ROWS_MAX) return;
    if (!list_is_signed(core, ref.author, first) || !list_is_signed(core, ref.author, second))
        return;
    core->evidence_rows[ref.author]++;
    key = core_take(core, CORE_KEY_BYTES_MAX);
    writer = core_writer(core, 2 * VOTE_LIST_BYTES_MAX);
    vote_list_encode(&writer, first);
    vote_list_encode(&writer, second);
    core_persist(core, TABLE_EVIDENCE, (struct bytes){key, key_of_vertex(key, &ref)},
                 core_written(core, &writer));
}

static void check_equivocation(struct core *core, const struct vote_list *list)
{
    struct vote_list before;

    if (!certifier_get_list(&core->certifier, &before, list->round, list->voter)) return;
    for (authority_t a = 0; a < core->committee->count; a++) {
        if (!vote_is_given(&before.headers[a]) || !vote_is_given(&list->headers[a])) continue;
        if (digest_equal(&before.headers[a], &list->headers[a])) continue;
        core_refuse(core, REFUSED_EQUIVOCATION, list->voter);
        store_evidence(core, &before, list, a);
        return;
    }
}

/* True when the list is of use; else it is refused. */
static bool list_is_useful(struct core *core, authority_t peer, const struct vote_list *list)
{
    if (vote_list_count(list, core->committee->count) < vote_list_count(list, AUTHORITIES_MAX)) {
        core_refuse(core, REFUSED_UNKNOWN_AUTHORITY, peer);
        return false;
    }
    if (list->voter == core->self) check_own_list(core, peer, list);
    if (list->voter != peer) {
        core_refuse(core, REFUSED_UNSOLICITED, peer);
        return false;
    }
    synchronizer_note_claim(&core->synchronizer, peer, u64_minus(list->round, core_lanes(core)));
    core_note_heard(core, peer, list->round);
    return core_round_is_useful(core, peer, list->round);
}

void core_recv_votes(struct core *core, authority_t peer, struct reader *reader)
{
    struct vote_list list;
    enum status status;

    vote_list_decode(&list, reader);
    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (!list_is_useful(core, peer, &list)) return;
    check_equivocation(core, &list);
    status = certifier_add_list(&core->certifier, &list);
    if (status == OK)
        count_votes(core, &list);
    else
        core_refuse(core, status == ERR_STALE ? REFUSED_STALE : REFUSED_DUPLICATE, peer);
}

/* ---- headers that lists name and that did not come ------------------------------------------- */

/* Asks one of those who name the header; another one at each turn. */
static bool ask_voter(struct core *core,
                      const struct certifier_slot *slot,
                      const struct digest *digest)
{
    uint32_t count = core->committee->count;
    struct vertex_ref ref = {.round = slot->round, .author = slot->author, .digest = *digest};
    struct writer writer;

    for (uint32_t i = 0; i < count; i++) {
        authority_t voter = (authority_t)((core->synchronizer.want_turn + i) % count);
        const struct digest *vote = certifier_vote(&core->certifier, slot, voter);

        if (voter == core->self || vote == NULL || !digest_equal(vote, digest)) continue;
        if (!core->synchronizer.peers[voter].up) continue;
        writer = core_writer(core, WIRE_VERTEX_BYTES + 1);
        wire_write_want_header(&writer, &ref);
        core_send(core, voter, core_written(core, &writer));
        return true;
    }
    return false;
}

void core_ask_headers(struct core *core)
{
    size_t slots = (size_t)CERTIFIER_ROUNDS * core->committee->count;
    bool any = false;

    if (core->now_us < core->header_ask_at_us) return;
    core->header_ask_at_us = UINT64_MAX;
    core->synchronizer.want_turn++;
    for (size_t i = 0; i < slots && core_has_room(core); i++) {
        struct certifier_slot *slot = &core->certifier.slots[i];
        struct digest unknown;

        if (!slot->named || slot->round <= dag_gc_round(core->dag)) continue;
        if (dag_certified(core->dag, slot->round, slot->author) != NULL) slot->named = false;
        if (!slot->named || !certifier_unknown(&core->certifier, &unknown, slot)) {
            slot->named = false;
            continue;
        }
        (void)ask_voter(core, slot, &unknown);
        any = true;
    }
    if (any) core->header_ask_at_us = core->now_us + core->options.parameters.retry_delay_us;
}
