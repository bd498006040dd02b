#include "consensus/core/step/state.h"

void core_look_up(struct core *core, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(&core->batches, number);

    if (batch_entry_is_held(entry) || entry->looked_up || !core->started) return;
    if (!core_has_room(core)) return; /* the fetch that follows does without */
    entry->looked_up = true;
    core_act(core, CORE_ACTION_LOOK_UP_BATCH)->digest = entry->digest;
}

/* A batch that was sealed here is in a certified header: the availability proof that clients wait for. */
static void note_certified(struct core *core,
                           uint32_t number,
                           round_t round,
                           const struct quorum *quorum)
{
    struct batch_entry *entry = batch_table_entry(&core->batches, number);
    bool was_certified = entry->certified > 0;

    for (uint32_t i = 0; i < quorum->count; i++) {
        if (quorum->signers[i] == core->self) continue;
        if (entry->sealed) {
            (void)batch_table_acknowledge(&core->batches, number, quorum->signers[i]);
        } else {
            authority_set_add(&entry->holders, quorum->signers[i]);
        }
    }
    entry->certified = u64_max(entry->certified, round);
    if (!was_certified && entry->sealed && core_may_promise(core, round))
        core_act(core, CORE_ACTION_BATCH_CERTIFIED)->digest = entry->digest;
}

uint64_t core_fetch_at(const struct core *core, authority_t author)
{
    uint64_t wait_us = core->options.parameters.batch_fetch_us;

    return core->now_us + (author == core->self ? u64_min(wait_us, CORE_LOOK_UP_US) : wait_us);
}

void core_name_batches(struct core *core, const struct header *header, const struct quorum *quorum)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_info *info = &header->payload[i];
        uint32_t number;

        /* What was executed is needed by nobody: a second name of it is skipped when it is ordered. */
        if (!orderer_is_open(core->orderer, &info->id)) continue;
        if (batch_table_name(&core->batches, &number, info, header->author, header->round,
                             core_fetch_at(core, batch_member(&info->id))) != OK) {
            core_refuse(core, REFUSED_FULL, header->author);
            continue;
        }
        if (quorum != NULL) note_certified(core, number, header->round, quorum);
        core_look_up(core, number);
    }
}

static void acknowledge_soon(struct core *core, const struct core_event *event)
{
    CHECK(core->acks_count < CORE_ACKS_MAX);
    if (core->acks_count == 0) core->acks_due_us = core->now_us + CORE_ACK_US;
    core->acks[core->acks_count++] = event->batch.info;
    if (core->acks_count == CORE_ACKS_MAX) core->acks_due_us = 0;
    if (event->batch.bytes >= CORE_ACK_BYTES && event->slower == 0) core->acks_due_us = 0;
}

uint64_t core_acknowledge(struct core *core)
{
    if (core->acks_count == 0) return UINT64_MAX;
    if (!core->broadcasts && core->now_us < core->acks_due_us) return core->acks_due_us;
    /* Without room they are lost, as they can be with a link. */
    for (uint32_t i = 0; i < core->acks_count && core_has_room(core); i++) {
        struct core_action *action = core_act(core, CORE_ACTION_ACKNOWLEDGE_BATCH);

        action->peer = batch_member(&core->acks[i].id);
        action->digest = core->acks[i].digest;
    }
    core->acks_count = 0;
    return UINT64_MAX;
}

static void drop(struct core *core, const struct digest *digest)
{
    core_act(core, CORE_ACTION_BATCH_DROPPED)->digest = *digest;
}

/* When it is our turn to name another's batch again. */
static uint64_t rename_at(const struct core *core, authority_t author)
{
    uint32_t count = core->committee->count;
    uint32_t turn = (core->self + count - author - 1u) % count;

    return core->now_us + BATCH_RENAME_US + (uint64_t)turn * BATCH_RENAME_TURN_US;
}

/* A batch whose headers are all at or below gc_round, and which nothing ordered. */
static void settle_collected(struct core *core, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(&core->batches, number);

    if (!batch_entry_is_held(entry) || !orderer_is_open(core->orderer, &entry->id)) {
        batch_table_forget(&core->batches, number);
    } else if (!entry->sealed &&
               (!batch_entry_is_proven(entry) || !core_take_on_batch(core, number))) {
        drop(core, &entry->digest);
        batch_table_forget(&core->batches, number);
    } else if (entry->author == core->self) {
        batch_table_make_nameable(&core->batches, number);
    } else {
        batch_table_rename_later(&core->batches, number, rename_at(core, entry->author));
    }
}

/* Once for each batch: one that few hold would else hold up header after header of ours. */
static void adopt(struct core *core, const struct dag_vertex *vertex)
{
    for (uint32_t i = 0; i < vertex->payload_count; i++) {
        const uint32_t number = batch_table_find(&core->batches, &vertex->payload[i].digest);

        if (number == BATCH_NONE) continue;
        const struct batch_entry *entry = batch_table_entry(&core->batches, number);
        if (entry->list != BATCH_LIST_NAMED || entry->was_named || entry->author == core->self)
            continue;
        if (batch_entry_is_proven(entry) && orderer_is_open(core->orderer, &entry->id) &&
            core_take_on_batch(core, number))
            batch_table_make_nameable(&core->batches, number);
    }
}

/* Vertices up to this round that came in time are ordered. With fewer anchors it takes some rounds more to reach them. */
static round_t reached_round(const struct core *core)
{
    const struct commit_parameters *rule = &core->options.parameters.rule;

    return u64_minus(orderer_round(core->orderer),
                     (rule->every && rule->stride == 1 ? 1 : PROPOSER_LOST_ROUNDS) *
                         core_lanes(core));
}

void core_adopt_passed_by(struct core *core)
{
    const round_t reached = reached_round(core);

    if (dag_unordered_payload(core->dag) == 0) return;
    for (round_t round = dag_gc_round(core->dag) + 1; round <= reached; round++) {
        for (authority_t a = 0; a < core->committee->count; a++) {
            const struct dag_vertex *vertex = dag_get(core->dag, round, a);

            if (vertex == NULL || vertex->ordered || vertex->payload_count == 0) continue;
            if (schedule_leader(orderer_schedule(core->orderer), round) != core->self) break;
            adopt(core, vertex);
        }
    }
}

void core_batch_stored(struct core *core, const struct core_event *event)
{
    struct batch_stored stored = {.info = event->batch.info,
                                  .bytes = event->batch.bytes,
                                  .transactions = event->batch.transactions,
                                  .namespace = event->batch.namespace,
                                  .streamed = event->batch.streamed,
                                  .sealed = event->batch.sealed};
    uint32_t number = batch_table_find(&core->batches, &stored.info.digest);
    const bool is_open = orderer_is_open(core->orderer, &stored.info.id);
    const uint64_t due_us = core->now_us + core->options.parameters.batch_fetch_us;
    struct batch_entry *entry;
    enum status status;

    if (stored.streamed) acknowledge_soon(core, event);
    if (stored.streamed && !is_open)
        batch_table_note_late(&core->batches, batch_member(&stored.info.id), due_us);
    entry = number == BATCH_NONE ? NULL : batch_table_entry(&core->batches, number);
    if (event->batch.written && !stored.sealed && (entry == NULL || !batch_entry_is_held(entry)))
        accounts_store(&core->accounts, entry, &stored);
    if (number == BATCH_NONE && !is_open) return;
    if (number == BATCH_NONE && !stored.streamed && !stored.sealed) return;
    status = batch_table_store(&core->batches, &number, &stored, core_quorum_round(core), due_us);
    if (status == ERR_FULL) {
        core_refuse(core, REFUSED_FULL, batch_member(&stored.info.id));
        drop(core, &stored.info.digest);
    }
    if (status != OK) return;
    core->candidates_dirty = true;
    entry = batch_table_entry(&core->batches, number);
    if (entry->pins > 0) accounts_refund_ordered(&core->accounts, entry);
    /* Found in the log at a start, for a header that was collected before it. */
    if (entry->list == BATCH_LIST_NAMED && entry->round <= dag_gc_round(core->dag))
        settle_collected(core, number);
    if (stored.sealed && !accounts_may_ever_propose(&core->accounts, &stored))
        core_batch_lost(core, &stored.info.digest);
}

/* A header that names it is never certified, because nobody can vote for it: an own batch must not be in the next
 * one, and the next, or this member is silent for ever. What is certified or ordered somebody has. */
void core_batch_lost(struct core *core, const struct digest *digest)
{
    uint32_t number = batch_table_find(&core->batches, digest);
    const struct batch_entry *entry;

    if (number == BATCH_NONE) return;
    entry = batch_table_entry(&core->batches, number);
    if (!batch_entry_is_held(entry) || entry->pins > 0 || entry->certified > 0) return;
    if (entry->sealed) drop(core, digest);
    batch_table_forget(&core->batches, number);
}

/* The batch whose digest is all that the frame holds; BATCH_NONE: not known (any more), or malformed. */
static uint32_t read_named(struct core *core, authority_t peer, struct reader *reader)
{
    struct digest digest;

    reader_copy(reader, digest.bytes, sizeof digest.bytes);
    if (reader_done(reader)) return batch_table_find(&core->batches, &digest);
    core_refuse(core, REFUSED_MALFORMED, peer);
    return BATCH_NONE;
}

void core_recv_batch_ack(struct core *core, authority_t peer, struct reader *reader)
{
    uint32_t number = read_named(core, peer, reader);

    /* One that is not known was executed before its last acknowledgement. */
    if (number != BATCH_NONE) (void)batch_table_acknowledge(&core->batches, number, peer);
}

void core_recv_no_batch(struct core *core, authority_t peer, struct reader *reader)
{
    uint32_t number = read_named(core, peer, reader);

    if (number == BATCH_NONE) return;
    /* Only who was asked for it: two that lie and one that lacks it would send us to a checkpoint. */
    if (batch_table_note_absent(&core->batches, number, peer, core->now_us))
        core_restore_note_absent(core, peer, &batch_table_entry(&core->batches, number)->digest);
}

static void ask_for_batch(struct core *core, authority_t peer, const struct batch_entry *entry)
{
    struct core_action *action = core_act(core, CORE_ACTION_FETCH_BATCH);

    action->peer = peer;
    action->digest = entry->digest;
    core_note(core, TRACE_FETCH, peer, entry->round, entry->asked, &entry->digest);
}

void core_want_adopted(struct core *core, const struct header *header)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const uint32_t number = batch_table_find(&core->batches, &header->payload[i].digest);

        if (number == BATCH_NONE || batch_member(&header->payload[i].id) == header->author)
            continue;
        const struct batch_entry *entry = batch_table_entry(&core->batches, number);
        if (!batch_entry_is_held(entry)) ask_for_batch(core, header->author, entry);
    }
}

uint64_t core_fetch_batches(struct core *core)
{
    uint64_t deadline = UINT64_MAX;
    uint32_t number;

    if (core->committee->count == 1) return UINT64_MAX;
    const uint64_t pause_end_us = core_restore_pause_end(core);
    if (pause_end_us > 0) return pause_end_us;
    while (core_has_room(core)) {
        const struct batch_entry *entry;

        number = batch_table_fetch_due(&core->batches, &deadline, core->now_us);
        if (number == BATCH_NONE) return deadline;
        entry = batch_table_entry(&core->batches, number);
        for (uint32_t i = 0; i < batch_table_fetch_peers(&core->batches, number); i++)
            ask_for_batch(core, batch_table_fetch_peer(&core->batches, number), entry);
    }
    core->more_work = true;
    return UINT64_MAX;
}

void core_sweep_batches(struct core *core)
{
    static const enum batch_list lists[] = {BATCH_LIST_NAMED, BATCH_LIST_MISSING,
                                            BATCH_LIST_FETCHING};
    round_t gc_round = dag_gc_round(core->dag);
    round_t stale_round = u64_minus(core_quorum_round(core), GC_DEPTH);
    uint32_t number;

    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        for (;;) {
            number = batch_table_stale_named(&core->batches, lists[i], gc_round, core->now_us);
            if (number == BATCH_NONE) break;
            if (!core_has_room(core)) {
                core->more_work = true;
                return;
            }
            settle_collected(core, number);
        }
    }
    if (stale_round == 0) return;
    for (;;) {
        number = batch_table_stale_unnamed(&core->batches, stale_round);
        if (number == BATCH_NONE) return;
        if (!core_has_room(core)) {
            core->more_work = true;
            return;
        }
        drop(core, &batch_table_entry(&core->batches, number)->digest);
        batch_table_forget(&core->batches, number);
    }
}
