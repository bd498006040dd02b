#include "consensus/core/core.h"

#include "common/format/format.h"
#include "consensus/core/step/state.h"

struct core_parameters core_parameters_default(void)
{
    return (struct core_parameters){.rule = {.stride = 1, .fast = true, .every = true},
                                    .lanes = 1,
                                    .window_scale = 1,
                                    .header_bytes = HEADER_PAYLOAD_BYTES_MAX,
                                    .header_delay_us_min = 6000,
                                    .beat_us = 16000,
                                    .header_delay_us_max = 150000,
                                    .anchor_wait_us_min = 1000,
                                    .idle_delay_us = 1000000,
                                    .retry_delay_us = 250000,
                                    .batch_fetch_us = 1000000,
                                    .clock_tolerance_ms = 1000};
}

/* ---- life ------------------------------------------------------------------------------------ */

/* A number peers do not know, for the positions in hash maps. */
static uint64_t secret_seed(const struct core_options *options)
{
    struct digest digest;
    struct reader reader;

    crypto_hash_one(&digest, options->key.bytes, sizeof options->key.bytes);
    reader = reader_make(digest.bytes, sizeof digest.bytes);
    return reader_u64(&reader);
}

static struct orderer_options order_options(const struct core_options *options)
{
    struct orderer_options order =
        orderer_options_default(options->committee, &options->parameters.rule);

    order.window_scale = options->parameters.window_scale;
    order.genesis_round = options->genesis_round;
    order.last_namespace = options->last_namespace;
    return order;
}

static void place_chains(struct core *core,
                         struct region *region,
                         const struct core_options *options)
{
    const size_t count = options->last_namespace + 1u;
    const bool measures = region->base == NULL;
    struct attestor unused;

    CHECK(count <= NAMESPACES_MAX);
    core->chains = region_take(region, sizeof *core->chains * count);
    core->chains_end = measures ? NULL : core->chains + count;
    for (size_t i = 0; i < count; i++)
        attestor_place(measures ? &unused : &core->chains[i].attestor, region, options->committee,
                       options->self);
}

static void place_modules(struct core *core,
                          struct region *region,
                          const struct core_options *options)
{
    const struct committee *committee = options->committee;
    uint64_t seed = secret_seed(options);
    struct orderer_options order = order_options(options);
    void *dag = region_take(region, dag_bytes(committee->count, DAG_ROUNDS));
    void *orderer = region_take(region, orderer_bytes(&order));

    batch_table_place(&core->batches, region, committee, options->self, seed);
    core->batches.capped = options->parameters.seats.capped;
    accounts_place(&core->accounts, region, committee, &core->options.parameters, options->self,
                   options->last_namespace);
    certifier_place(&core->certifier, region, committee);
    voter_place(&core->voter, region, committee);
    proposer_place(&core->proposer, region, committee, &core->options.parameters, options->self);
    synchronizer_place(&core->synchronizer, region, committee, options->self, seed);
    prefetch_place(&core->prefetch, region, &core->synchronizer);
    place_chains(core, region, options);
    checkpointer_place(&core->checkpointer, region, committee, options->self);
    if (region->base == NULL) return;
    dag_init(&core->dag, dag, committee, DAG_ROUNDS);
    dag_set_genesis_round(core->dag, options->genesis_round);
    dag_set_lanes(core->dag, options->parameters.lanes);
    core->synchronizer.ahead_rounds *= options->parameters.lanes;
    orderer_init(&core->orderer, orderer, &order);
}

static void place_buffers(struct core *core,
                          struct region *region,
                          const struct core_options *options)
{
    const size_t count = options->committee->count;

    core->candidates =
        region_take(region, sizeof *core->candidates * (CERTIFIER_ROUNDS * count + 1));
    pending_place(&core->pending, region, ORDERING_RECORD_BYTES_MAX(count, ORDERING_ROUNDS_MAX));
    core->sizes =
        region_take(region, sizeof *core->sizes * ORDERING_ROUNDS_MAX * count * HEADER_BATCHES_MAX);
    core->read_us = region_take(region, sizeof *core->read_us * count);
    core->read_refusals = region_take(region, sizeof *core->read_refusals * count);
    core->proved_us = region_take(region, sizeof *core->proved_us * count);
    core->proofs_due = region_take(region, sizeof *core->proofs_due * count);
    core->restore.capacity = ORDERING_RECORD_BYTES_MAX(count, ORDERING_ROUNDS_MAX);
    core->restore.record = region_take(region, core->restore.capacity);
    action_list_place(&core->actions, region, count, options->last_namespace);
}

size_t core_bytes(const struct core_options *options)
{
    struct region region = region_make(NULL, 0);
    struct core measure; /* written by the placing code, read by nobody */

    (void)region_take(&region, sizeof(struct core));
    place_modules(&measure, &region, options);
    place_buffers(&measure, &region, options);
    return region.used;
}

static bool key_belongs(const struct core_options *options)
{
    const struct public_key *key;

    if (options->self >= options->committee->count) return false;
    key = &options->committee->members[options->self].key;
    return memcmp(options->key.bytes + 32, key->bytes, sizeof key->bytes) == 0;
}

/* Memory that is not zero-filled would be taken for live state: samples tell early. */
static void check_zeroed(const uint8_t *memory, size_t bytes)
{
    for (size_t i = 0; i < bytes; i += 1024u * 1024u)
        CHECK(memory[i] == 0);
    CHECK(memory[bytes - 1] == 0);
}

enum status core_init(struct core **ret_core, void *memory, const struct core_options *options)
{
    struct region region;
    struct core *core;

    if (!key_belongs(options)) return ERR_CONFIG;
    CHECK(options->parameters.header_bytes <= HEADER_RAISED_BYTES_MAX);
    CHECK(options->parameters.lanes == 1 || options->parameters.rule.stride == 1);
    CHECK((uintptr_t)memory % REGION_ALIGN == 0);
    region = region_make(memory, core_bytes(options));
    check_zeroed(memory, region.capacity);
    core = region_take(&region, sizeof *core);
    core->options = *options;
    core->committee = options->committee;
    core->self = options->self;
    place_modules(core, &region, &core->options);
    place_buffers(core, &region, options);
    CHECK(region.used == region.capacity);
    core_begin_epoch(core);
    core->retry_at_us = UINT64_MAX;
    core->header_ask_at_us = UINT64_MAX;
    core->release_round = UINT64_MAX;
    core->deadline_us = UINT64_MAX;
    *ret_core = core;
    return OK;
}

/* ---- the step -------------------------------------------------------------------------------- */

typedef void receiver(struct core *core, authority_t peer, struct reader *reader);

static void recv_message(struct core *core, authority_t peer, struct bytes message)
{
    static receiver *const receivers[] = {
        [WIRE_HEADER] = core_recv_header,
        [WIRE_VOTES] = core_recv_votes,
        [WIRE_CERTIFICATES] = core_recv_certificates,
        [WIRE_ATTESTATION] = core_recv_attestation,
        [WIRE_WANT] = core_recv_want,
        [WIRE_WANT_RANGE] = core_recv_want_range,
        [WIRE_WANT_HEADER] = core_recv_want_header,
        [WIRE_POSITION] = core_recv_position,
        [WIRE_PREBLOCK_CERTIFICATE] = core_recv_preblock_certificate,
        [WIRE_WANT_PREBLOCK_CERTIFICATE] = core_recv_want_preblock_certificate,
        [WIRE_REJOIN_QUERY] = core_recv_query,
        [WIRE_REJOIN_ANSWER] = core_recv_answer,
        [WIRE_BATCH_ACK] = core_recv_batch_ack,
        [WIRE_NO_BATCH] = core_recv_no_batch,
        [WIRE_CHECKPOINT_SIGNATURE] = core_recv_checkpoint_signature,
        [WIRE_CHECKPOINT] = core_recv_checkpoint,
        [WIRE_WANT_CHECKPOINT] = core_recv_want_checkpoint,
        [WIRE_WANT_RECORDS] = core_recv_want_records,
        [WIRE_RECORD] = core_recv_record,
        [WIRE_WANT_PROOF] = core_recv_want_proof,
        [WIRE_PROOF] = core_recv_proof,
        [WIRE_FULLNESS] = core_recv_fullness,
    };
    struct reader reader = reader_make(message.data, message.len);
    uint8_t kind = reader_u8(&reader);

    if (kind < sizeof receivers / sizeof receivers[0] && receivers[kind] != NULL)
        receivers[kind](core, peer, &reader);
    else if (kind < WIRE_RETIRED_FIRST || kind > WIRE_RETIRED_LAST)
        core_refuse(core, REFUSED_UNKNOWN_KIND, peer);
}

static void handle(struct core *core, const struct core_event *event)
{
    switch (event->kind) {
    case CORE_EVENT_START:
        core_start(core);
        break;
    case CORE_EVENT_TIMER:
        core->candidates_dirty = true;
        break;
    case CORE_EVENT_MESSAGE:
        CHECK(event->peer < core->committee->count);
        CHECK(event->peer != core->self);
        recv_message(core, event->peer, event->message);
        break;
    case CORE_EVENT_PEER_UP:
        core_peer_up(core, event->peer);
        break;
    case CORE_EVENT_PEER_DOWN:
        core_peer_down(core, event->peer);
        break;
    case CORE_EVENT_BATCH_STORED:
        core_batch_stored(core, event);
        break;
    case CORE_EVENT_SIGNED:
        core_signed(core, event->message, event->signature);
        break;
    case CORE_EVENT_BATCH_LOST:
        core_batch_lost(core, &event->batch.info.digest);
        break;
    }
}

/* The first time the node is in step with its peers. */
static void note_ready(struct core *core)
{
    struct authority_set heard = {{0, 0}};

    if (core->ready || core->rejoin.active || core_abstains(core) || core->halted) return;
    if (core_quorum_round(core) < core->floor) return;
    if (core_quorum_round(core) < core_passed_round(core)) return;
    authority_set_add(&heard, core->self);
    for (authority_t a = 0; a < core->committee->count; a++) {
        if (core->synchronizer.peers[a].heard) authority_set_add(&heard, a);
    }
    if (committee_stake(core->committee, &heard) < core->committee->quorum) return;
    if (synchronizer_target(&core->synchronizer) >
        core_quorum_round(core) + core->synchronizer.ahead_rounds)
        return;
    core->ready = true;
    core->check.may_rejoin = false;
    (void)core_act(core, CORE_ACTION_READY);
}

/* When the earliest header that waits for the clock or a quota may be voted for. */
static uint64_t clock_deadline(const struct core *core)
{
    uint64_t deadline = UINT64_MAX;

    for (uint32_t i = 0; i < core->candidates_count; i++) {
        const struct core_candidate *candidate = &core->candidates[i];
        const struct certifier_slot *slot =
            certifier_slot(&core->certifier, candidate->round, candidate->author);
        uint64_t ahead_ms;

        if (slot != NULL && candidate->verdict == VOTE_WAIT_QUOTA &&
            core_is_current(core, candidate->round))
            deadline = u64_min(deadline, core->now_us + CORE_QUOTA_RECHECK_US);
        if (slot == NULL || candidate->verdict != VOTE_WAIT_CLOCK) continue;
        ahead_ms = u64_minus(slot->headers[0].header->created_at,
                             core->wall_ms + core->options.parameters.clock_tolerance_ms);
        deadline = u64_min(deadline, core->now_us + 1000 * u64_min(ahead_ms, 1000) + 1000);
    }
    return deadline;
}

static void flush_meta(struct core *core)
{
    for (struct chain *chain = core->chains; chain < core->chains_end; chain++) {
        if (core->meta_preblock_dirty && chain->stored_made < chain->attestor.made) {
            chain->stored_made = chain->attestor.made;
            core_persist_chain_meta(core, chain, META_PREBLOCK, chain->stored_made);
        }
        if (chain->meta_certified_dirty)
            core_persist_chain_meta(core, chain, META_CERTIFIED, chain->attestor.certified);
        chain->meta_certified_dirty = false;
    }
    if (core->meta_preblock_dirty) core_persist_meta(core, META_CUT, core->cut);
    core->meta_preblock_dirty = false;
    core_persist_accounts(core);
}

/* Everything that became possible. Long work waits for a step of its own: messages come many at a time, and behind them
 * the driver has links to keep alive. */
static uint64_t advance(struct core *core, bool is_message)
{
    const uint64_t fullness_us = core_settle_fullness(core);
    uint64_t deadline;

    core_refund_overdue(core);
    core_resume_release(core);
    if (is_message) {
        core->more_work = core->more_work || core->synchronizer.chunk.state != CHUNK_EMPTY;
    } else {
        core_work_chunk(core);
    }
    if (core->candidates_dirty) core_vote_candidates(core);
    core_cast_lists(core);
    core_order(core);
    core_make_preblocks(core);
    for (struct chain *chain = core->chains; chain < core->chains_end; chain++)
        core_attest_newest(core, chain);
    core_order(core);
    core_sweep_batches(core);
    deadline = batch_table_rename_due(&core->batches, core->now_us);
    deadline = u64_min(deadline, core_propose(core));
    deadline = u64_min(deadline, core_acknowledge(core));
    deadline = u64_min(deadline, core_fetch_batches(core));
    deadline = u64_min(deadline, core_synchronize(core));
    deadline = u64_min(deadline, clock_deadline(core));
    deadline = u64_min(deadline, core->lists_due_us);
    deadline = u64_min(deadline, fullness_us);
    /* A certificate out of our own list may be the parent that a header waits for. */
    if (core->candidates_dirty && core->candidates_count > 0) core->more_work = true;
    note_ready(core);
    flush_meta(core);
    return deadline;
}

static void begin(struct core *core, const struct core_event *event)
{
    CHECK(event->now_us >= core->now_us);
    CHECK(core->started || event->kind == CORE_EVENT_START);
    core->now_us = event->now_us;
    core->wall_ms = event->wall_ms;
    for (namespace_t ns = 0; ns <= core->options.last_namespace; ns++)
        core->chains[ns].report =
            event->reports != NULL ? u64_min(event->reports[ns], TAGGED_NUMBER_MAX) : 0;
    core->full = event->full | accounts_needed_limits(&core->accounts);
    accounts_set_clock(&core->accounts, event->wall_ms, event->now_us);
    core->restore.may_skip = event->may_skip;
    if (core->is_paused && !event->is_paused) core->candidates_dirty = true;
    core->is_paused = event->is_paused;
    core->wish = event->wish;
    core->approved = event->approved;
    core->batch_due_us = event->batch_due_us;
    beat_set_length(&core->beat, core->options.parameters.beat_us, event->slower);
    proposer_set_slower(&core->proposer, event->slower);
    core->batches.has_lossy_links = event->has_lossy_links;
    action_list_clear(&core->actions);
    pending_begin_step(&core->pending);
    core->more_work = false;
    core->broadcasts = false;
}

struct core_actions core_step(struct core *core, const struct core_event *event)
{
    begin(core, event);
    if (core->replaced) return action_list_finish(&core->actions);
    handle(core, event);
    core->deadline_us = core->replaced ? UINT64_MAX
                                       : advance(core, event->kind == CORE_EVENT_MESSAGE ||
                                                           event->kind == CORE_EVENT_SIGNED);
    if (core->more_work && !core->replaced) core->deadline_us = 0;
    return action_list_finish(&core->actions);
}

uint64_t core_deadline_us(const struct core *core)
{
    return core->deadline_us;
}

/* ---- looking in ------------------------------------------------------------------------------ */

struct chain_status core_chain_status(const struct core *core, namespace_t ns)
{
    const struct chain *chain = core_find_chain(core, ns);
    const round_t ended = core_closing(core)->ended;

    CHECK(chain != NULL);
    return (struct chain_status){
        .made = chain->attestor.made,
        .certified = chain->attestor.certified,
        .handover = ended > 0 && core->cut >= ended ? chain->attestor.made : 0,
        .network = attestor_network(&chain->attestor),
        .delayed = u64_max(orderer_reports(core->orderer)[ns].delayed, chain->head.delayed),
    };
}

void core_get_status(const struct core *core, struct core_status *ret_status)
{
    struct core_status *status = ret_status;
    const struct chain_status chain = core_chain_status(core, 0);

    memset(status, 0, sizeof *status);
    status->round = core->proposer.highest;
    status->quorum_round = core_quorum_round(core);
    status->anchor_round = orderer_round(core->orderer);
    status->gc_round = dag_gc_round(core->dag);
    status->floor = core->floor;
    status->report = core->chains[0].report;
    status->delayed = chain.delayed;
    status->peer_round = synchronizer_target(&core->synchronizer);
    status->preblock_index = chain.made;
    status->certified_index = chain.certified;
    status->handover_index = chain.handover;
    status->network_index = chain.network;
    for (const struct chain *other = core->chains + 1; other < core->chains_end; other++)
        status->others_lag =
            u64_max(status->others_lag, attestor_network(&other->attestor) - other->attestor.made);
    status->checkpoint = core->checkpointer.newest.checkpoint.round;
    memcpy(status->slots, core->counts.slots, sizeof status->slots);
    status->certificates = core->counts.certificates;
    status->vote_checks = core->certifier.verified;
    status->vote_lists = core->counts.lists;
    status->suspended = core->synchronizer.suspended_count;
    status->missing_batches = batch_table_missing(&core->batches);
    status->wanted_batches = batch_table_wanted(&core->batches);
    status->unnamed_bytes = core->batches.unnamed_bytes[core->self];
    status->unordered_bytes = proposer_unordered_bytes(&core->proposer, core->dag, &core->batches);
    memcpy(status->refusals, core->counts.refusals, sizeof status->refusals);
    status->quota_waits = core->counts.quota_waits;
    status->clock_waits = core->counts.clock_waits;
    status->clock_ahead_ms = core->counts.clock_ahead_ms;
    status->clock_author = core->counts.clock_author;
    status->clock_fast_ms = core->clock_fast_ms;
    status->lanes = core->options.parameters.lanes;
    status->schedule_window = core->options.parameters.window_scale * SCHEDULE_WINDOW;
    status->trip_us = core->proposer.shortest_us;
    status->beat_ms = core->beat.length_ms;
    status->ready = core->ready;
    status->syncing = status->peer_round > status->quorum_round + core->synchronizer.ahead_rounds;
}

bool core_is_open(const struct core *core, const struct batch_id *id)
{
    return orderer_is_open(core->orderer, id);
}

const struct preblock_chain *core_chain(const struct core *core, namespace_t ns)
{
    CHECK(ns <= core->options.last_namespace);
    return &core->chains[ns].head;
}

const struct executed *core_executed(const struct core *core)
{
    return orderer_executed(core->orderer);
}

bool core_is_useless(const struct core *core, const struct batch_info *batch)
{
    const uint32_t number = batch_table_find(&core->batches, &batch->digest);

    if (number == BATCH_NONE) return !core_is_open(core, &batch->id) || core_is_over(core);
    return batch_entry_is_held(batch_table_entry(&core->batches, number));
}

/* What the store does not know of, because it was lost, a header of ours named, of a round at or below the floor: no
 * header names more for the first time than its round allows (PROPOSER_NUMBERS_PER_ROUND). */
uint64_t core_last_number(const struct core *core)
{
    uint64_t number = u64_max(core->own_number, orderer_last_number(core->orderer, core->self));

    return u64_max(number, core->floor * PROPOSER_NUMBERS_PER_ROUND);
}

bool core_is_full(const struct core *core, authority_t author)
{
    return batch_table_is_full(&core->batches, author);
}

void core_check(const struct core *core)
{
    dag_check(core->dag);
    orderer_check(core->orderer);
    batch_table_check(&core->batches);
    certifier_check(&core->certifier);
    voter_check(&core->voter);
    synchronizer_check(&core->synchronizer);
    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++) {
        attestor_check(&chain->attestor);
        CHECK(chain->attestor.made == chain->head.index);
    }
    checkpointer_check(&core->checkpointer);
    pending_check(&core->pending);
    if (core->started) proposer_check(&core->proposer);
    CHECK(dag_gc_round(core->dag) == orderer_gc_round(core->orderer));
    CHECK(core->proposer.round == dag_quorum_round(core->dag) || !core->started);
    CHECK(core->cut <= orderer_round(core->orderer));
    CHECK(core->cut + core->pending.count == orderer_round(core->orderer));
    CHECK(core->own_header.round <= core->proposer.highest || !core->started);
    CHECK(core->candidates_count <= CERTIFIER_ROUNDS * core->committee->count);
}
