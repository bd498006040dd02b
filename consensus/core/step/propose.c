#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* Authors of round R that may be parents: in the DAG with checked signatures. */
static struct authority_set parent_authors(const struct core *core, round_t round)
{
    struct authority_set authors = dag_round_authors(core->dag, round);

    for (authority_t a = 0; a < core->committee->count; a++) {
        if (synchronizer_is_implied(&core->synchronizer, round, a))
            authority_set_remove(&authors, a);
    }
    return authors;
}

/* Ascending by insertion: a header has few parents. */
static void insert_parent(struct header *header, const struct digest *digest)
{
    uint32_t i = header->parents_count++;

    CHECK(i < AUTHORITIES_MAX);
    while (i > 0 && memcmp(header->parents[i - 1].bytes, digest->bytes, sizeof digest->bytes) > 0) {
        header->parents[i] = header->parents[i - 1];
        i--;
    }
    header->parents[i] = *digest;
}

static void fill_parents(const struct core *core, struct header *header)
{
    round_t round = dag_parents_round(core->dag, header->round);
    struct authority_set authors = parent_authors(core, round);

    header->parents_count = 0;
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct dag_vertex *parent = dag_get(core->dag, round, a);
        struct digest genesis;

        if (round == core->options.genesis_round) {
            committee_genesis(&genesis, core->committee, a);
            insert_parent(header, &genesis);
        } else if (authority_set_has(&authors, a)) {
            CHECK(parent != NULL);
            header->created_at = u64_max(header->created_at, parent->created_at);
            insert_parent(header, &parent->digest);
        }
    }
}

/* The header becomes durable, then it goes to everyone; at home it is the first of its slot. Without a
 * `signature` it is signed here. */
static void publish(struct core *core,
                    const struct header *header,
                    const struct signature *signature)
{
    uint8_t *key = core_take(core, CORE_KEY_BYTES_MAX);
    struct writer writer;

    CHECK(header->round == core->proposer.highest);
    CHECK(core_may_sign(core, header->round));
    core->own_header = *header;
    header_digest(&core->own_digest, header);
    if (signature != NULL)
        core->own_signature = *signature;
    else
        crypto_sign(&core->own_signature, SCOPE_HEADER, &core->own_digest, &core->options.key);
    writer = core_writer(core, HEADER_ROW_BYTES_MAX);
    header_row_write(&writer, header, &core->own_signature);
    core_persist(core, TABLE_OWN_HEADERS, (struct bytes){key, key_of_number(key, header->round)},
                 core_written(core, &writer));
    writer = core_writer(core, HEADER_ROW_BYTES_MAX + 1);
    wire_write_header(&writer, header, &core->own_signature);
    core_broadcast(core, core_written(core, &writer));
    core_restart_retry(core);
    core_note(core, TRACE_PROPOSED, core->self, header->round, header->payload_count,
              &core->own_digest);
    CHECK(core_take_header(core, header, &core->own_digest, &core->own_signature, true) == OK);
}

/* One that is refused, or too late for the certifier, is as if it were lost on its way. */
void core_header_signed(struct core *core, const struct signature *signature)
{
    const round_t round = core->proposal.round;

    CHECK(round > 0);
    if (signature != NULL && core_may_sign(core, round) &&
        round + CERTIFIER_ROUNDS > core_highest_useful(core))
        publish(core, &core->proposal, signature);
    core->proposal.round = 0;
}

static void propose(struct core *core, const struct header *header, bool work)
{
    CHECK(header->round > core->proposer.highest);
    core->check.may_rejoin = false;
    proposer_note_proposed(&core->proposer, header->round, work, core->now_us);
    if (core->options.has_signer) {
        core->proposal = *header;
        core_ask_for_proposal(core);
    } else {
        publish(core, header, NULL);
    }
}

/* Whether somebody went on to `round`, so that nobody votes for it before others have. */
static void find_begun(const struct core *core, round_t round, struct proposer_facts *facts)
{
    const uint64_t latest_ms = core->wall_ms + core->options.parameters.clock_tolerance_ms;
    stake_t stake = 0;

    facts->ahead = false;
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct certifier_slot *slot = certifier_slot(&core->certifier, round, a);

        if (slot == NULL || slot->headers_count == 0) continue;
        if (slot->headers[0].header->created_at > latest_ms)
            facts->ahead = true;
        else
            stake += core->committee->members[a].stake;
    }
    facts->begun = stake > 0;
    facts->joined = stake >= core->committee->validity;
}

/* How far our clock is ahead shows when nobody took our header of the quorum round in time: the certificates of that round
 * were made when it was. What was learned too much shows in the same way. */
static void learn_time(struct core *core, round_t round)
{
    const struct certifier_header *known = core_own_header(core, round);
    uint64_t others = 0;

    if (known == NULL || round <= core->clock_round) return;
    const uint64_t own = known->header->created_at;
    core->clock_round = core->proposer.highest;
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct dag_vertex *vertex = dag_get(core->dag, round, a);
        if (vertex != NULL && a != core->self) others = u64_max(others, vertex->created_at);
    }
    if (others == 0) return;
    if (own < others)
        core->clock_fast_ms = u64_minus(core->clock_fast_ms, others - own);
    else if (dag_get(core->dag, round, core->self) == NULL &&
             own - others > core->options.parameters.clock_tolerance_ms)
        core->clock_fast_ms += own - others;
}

/* Ordering is ahead of the batches, here or at so many others that pre-blocks are not certified. */
static bool execution_lags(const struct core *core)
{
    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++)
        if (chain->attestor.made > chain->attestor.certified + UNCERTIFIED_PREBLOCKS_MAX)
            return true;
    return batch_table_missing(&core->batches) > MISSING_BATCHES_MAX;
}

static bool may_name_payload(const struct core *core)
{
    if (proposer_is_stuck(&core->proposer, orderer_round(core->orderer))) return false;
    if (core_closing(core)->ended > 0) return false;
    if (execution_lags(core)) return false;
    return proposer_unordered_bytes(&core->proposer, core->dag, &core->batches) <=
           proposer_unordered_bytes_max(&core->proposer);
}

static bool has_payload(const struct core *core)
{
    return proposer_has_payload(&core->batches, &core->accounts) && may_name_payload(core);
}

/* Somebody's header of the round has payload, so that ours costs no round more. */
static bool round_has_payload(const struct core *core, round_t round)
{
    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct certifier_slot *slot = certifier_slot(&core->certifier, round, a);

        if (slot != NULL && slot->headers_count > 0 && slot->headers[0].header->payload_count > 0)
            return true;
    }
    return false;
}

static void fill_payload(struct core *core, struct header *header)
{
    header->payload_count = 0;
    if (beat_payload_wait_us(&core->beat, core->wall_ms) > 0 &&
        !round_has_payload(core, header->round))
        return;
    if (!may_name_payload(core)) return;
    proposer_fill(&core->proposer, header, &core->batches, core->orderer, &core->accounts,
                  core->now_us);
    if ((header->payload_count > 0 || round_has_payload(core, header->round)) && !has_payload(core))
        beat_note_named(&core->beat, core->wall_ms);
}

/* A header has room for one report, so the namespaces take turns. 0: none has news. */
static uint64_t next_report(const struct core *core)
{
    const struct reports *ordered = orderer_reports(core->orderer);
    const uint32_t count = core->options.last_namespace + 1u;

    for (uint32_t i = 0; i < count; i++) {
        const namespace_t ns =
            (namespace_t)((proposer_next_round(&core->proposer) - 1 + i) % count);
        const uint64_t report = core->chains[ns].report;

        if (reports_is_news(&ordered[ns], core->self, report)) return tagged(ns, report);
    }
    return 0;
}

/* Only executed rounds make room under the round limit. */
static bool waits_for_rounds(const struct core *core)
{
    return core->batches.lists[BATCH_LIST_NAMEABLE].first != BATCH_NONE &&
           accounts_is_at_own_limit(&core->accounts, &core->batches) && may_name_payload(core);
}

/* A header with payload in another lane is not certified yet. The rounds up to its children must not wait for that. */
static bool open_rounds_have_payload(const struct core *core)
{
    for (round_t round = core_quorum_round(core) + 1; round <= core->proposer.highest; round++)
        if (round_has_payload(core, round)) return true;
    return false;
}

/* Something here that only further rounds can finish. */
static bool has_work(const struct core *core)
{
    if (dag_unordered_payload(core->dag) > 0 || next_report(core) > 0) return true;
    if (core_ending_due_us(core) <= core->now_us) return true;
    if (batch_table_passed_by(&core->batches, core_quorum_round(core), 0) != BATCH_NONE)
        return true;
    if (waits_for_rounds(core) || open_rounds_have_payload(core)) return true;
    return beat_payload_wait_us(&core->beat, core->wall_ms) == 0 && has_payload(core);
}

/* Such an author has fallen silent, or omits this lane and is punctual in the others. No late certificate shows either. */
static bool has_left_lane(const struct core *core, round_t round, authority_t author)
{
    const round_t before = dag_parents_round(core->dag, round);

    return author != core->self && before > dag_gc_round(core->dag) &&
           dag_get(core->dag, before, author) == NULL;
}

static void gather_facts(const struct core *core, struct proposer_facts *ret_facts)
{
    round_t round = core_parents_round(core);
    const struct schedule *schedule = orderer_schedule(core->orderer);
    const struct authority_set awaited = core_awaited(core);
    bool decides = core->options.parameters.rule.stride == 1 || round % 2 == 0;

    ret_facts->now_us = core->now_us;
    ret_facts->anchor_round = orderer_round(core->orderer);
    ret_facts->work = has_work(core);
    find_begun(core, proposer_next_round(&core->proposer), ret_facts);
    ret_facts->leader_in = round == core->options.genesis_round || !decides ||
                           dag_get(core->dag, round, schedule_leader(schedule, round)) != NULL;
    ret_facts->slot = decides && round > ret_facts->anchor_round &&
                      (round - ret_facts->anchor_round) % commit_rule_decider_step(core->dag) == 1;
    ret_facts->all_in = ret_facts->leader_in;
    for (authority_t a = 0; a < core->committee->count && round > core->options.genesis_round;
         a++) {
        if (authority_set_has(&awaited, a) && dag_get(core->dag, round, a) == NULL &&
            !has_left_lane(core, round, a))
            ret_facts->all_in = false;
    }
}

/* Own batches are named again when the network passed their header by without a certificate, or when
 * rounds above its vertex were ordered and did not reach it: most likely nobody named it in time. To
 * wait until it falls to gc_round would cost gc_depth rounds; a batch named twice is executed once. */
static void recover_lost(struct core *core)
{
    const round_t lost = PROPOSER_LOST_ROUNDS * core_lanes(core);
    round_t round = u64_minus(core_quorum_round(core), lost);
    round_t ordered = u64_minus(orderer_round(core->orderer), lost);

    for (;;) {
        uint32_t number = batch_table_passed_by(&core->batches, round, ordered);

        if (number == BATCH_NONE) return;
        if (orderer_is_open(core->orderer, &batch_table_entry(&core->batches, number)->id))
            batch_table_make_nameable(&core->batches, number);
        else
            batch_table_forget(&core->batches, number);
    }
}

/* Then there is no round for payload to meet in. With lanes, this is about a round trip, and not the time between headers. */
static bool rounds_outlast_beats(const struct core *core)
{
    return core->proposer.shortest_us > 1000 * core->beat.length_ms;
}

uint64_t core_header_expected_us(const struct core *core)
{
    const struct proposer *proposer = &core->proposer;

    if (proposer->highest <= proposer->round || !rounds_outlast_beats(core)) return UINT64_MAX;
    return proposer->expected_us;
}

uint64_t core_propose(struct core *core)
{
    const round_t next = proposer_next_round(&core->proposer), round = core_parents_round(core);
    struct authority_set parents = parent_authors(core, round);
    struct proposer_facts facts;
    struct header header;
    uint64_t deadline;

    if (core->halted || !core_may_sign(core, next)) return UINT64_MAX;
    if (core_abstains(core) || core->proposal.round > 0) return UINT64_MAX;
    if (!proposer_has_free_lane(&core->proposer) || core_is_over(core)) return UINT64_MAX;
    if (round > core->options.genesis_round &&
        committee_stake(core->committee, &parents) < core->committee->quorum) {
        return UINT64_MAX;
    }
    if (!core_has_room(core)) {
        core->more_work = true;
        return UINT64_MAX;
    }
    deadline = core->proposer.wait_since_us + core_straggler_wait_us(core);
    if (core->now_us < deadline) return deadline;
    gather_facts(core, &facts);
    if (!proposer_is_due(&core->proposer, &deadline, &facts)) {
        const uint64_t wait_us = beat_payload_wait_us(&core->beat, core->wall_ms);

        if (!facts.work) deadline = u64_min(deadline, core_ending_due_us(core));
        if (core->batches.lists[BATCH_LIST_NAMEABLE].first != BATCH_NONE &&
            !proposer_has_payload(&core->batches, &core->accounts))
            deadline = u64_min(deadline, core->now_us + CORE_QUOTA_RECHECK_US);
        return wait_us > 0 && has_payload(core) ? u64_min(deadline, core->now_us + wait_us)
                                                : deadline;
    }
    if (core->now_us < core->batch_due_us) return core->batch_due_us;
    recover_lost(core);
    learn_time(core, round);
    header.author = core->self;
    header.round = next;
    header.epoch = core->committee->epoch;
    header.created_at = u64_minus(core->wall_ms, core->clock_fast_ms);
    header.report = next_report(core);
    core_speak_of_end(core, &header);
    fill_parents(core, &header);
    fill_payload(core, &header);
    propose(core, &header, facts.work);
    core->more_work = core->more_work || core->committee->count == 1 || core->proposer.waiting;
    return UINT64_MAX;
}
