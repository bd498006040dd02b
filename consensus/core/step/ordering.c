#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* ---- ordering -------------------------------------------------------------------------------- */

void core_pend(struct core *core, const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;

    pending_push(&core->pending, record->round, record->bytes);
    while (ordering_record_next(&cursor, &vertex)) {
        while (ordering_record_next_batch(&cursor, &batch)) {
            uint32_t entry;

            CHECK(batch_table_name(&core->batches, &entry, &batch, vertex.ref.author,
                                   vertex.ref.round, core->now_us) == OK);
            batch_table_pin(&core->batches, entry);
            const struct batch_entry *ordered = batch_table_entry(&core->batches, entry);
            if (ordered->pins == 1 && batch_entry_is_held(ordered))
                accounts_refund_ordered(&core->accounts, ordered);
            core_look_up(core, entry);
        }
    }
}

static void note_decision(struct core *core, const struct commit_decision *decision)
{
    static const enum core_trace_kind kinds[] = {
        [COMMIT_DIRECT] = TRACE_SLOT_DIRECT,
        [COMMIT_FAST] = TRACE_SLOT_FAST,
        [COMMIT_INDIRECT] = TRACE_SLOT_INDIRECT,
        [COMMIT_SKIPPED] = TRACE_SLOT_SKIPPED,
    };

    for (uint32_t i = 0; i < decision->count; i++) {
        const struct commit_slot *slot = &decision->slots[i];

        core_note(core, kinds[slot->how], slot->author, decision->round, 0, NULL);
        core->counts.slots[slot->how]++;
    }
    proposer_note_ordered(
        &core->proposer, decision->decider > decision->round + commit_rule_decider_step(core->dag));
}

/* Orders one round: everything that changes with it is in this step's persists. */
static void order_one(struct core *core, const struct commit_decision *decision)
{
    struct ordering_record record;
    round_t old_gc_round = dag_gc_round(core->dag);
    struct bytes stored;

    note_decision(core, decision);
    orderer_order(core->orderer, &record, core->dag, decision);
    CHECK(record.round == orderer_round(core->orderer));
    core_pend(core, &record);
    stored = pending_get(&core->pending, record.round);
    core_persist_number(core, TABLE_ORDERING, record.round, stored);
    core_persist_meta(core, META_ORDERING, record.round);
    core_note(core, TRACE_ORDERED, record.leader.author, record.round, record.vertices_count,
              &record.leader.digest);
    core_collect(core, old_gc_round);
    core_adopt_passed_by(core);
}

void core_order(struct core *core)
{
    struct commit_decision decision;

    if (!core->dag_dirty || core->halted) return;
    while (orderer_decide(core->orderer, &decision, core->dag)) {
        /* A ring that was freed in this step is written over at the earliest in the next. */
        if (!pending_has_room(&core->pending) || core->pending.has_popped) {
            core->more_work = core->more_work || core->pending.has_popped;
            return;
        }
        if (!core_has_room(core)) {
            core->more_work = true;
            return;
        }
        order_one(core, &decision);
    }
    core->dag_dirty = false;
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

/* Fills in the sizes of the record's batches; false when one is not here. */
static bool record_sizes(struct core *core, const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;
    uint32_t count = 0;

    while (ordering_record_next(&cursor, &vertex)) {
        while (ordering_record_next_batch(&cursor, &batch)) {
            uint32_t number = batch_table_find(&core->batches, &batch.digest);
            const struct batch_entry *entry;

            CHECK(number != BATCH_NONE);
            entry = batch_table_entry(&core->batches, number);
            CHECK(entry->pins > 0);
            if (!batch_entry_is_held(entry)) {
                pending_note_missing(&core->pending, &batch.digest);
                batch_table_urge(&core->batches, number, core->now_us);
                return false;
            }
            CHECK(entry->namespace <= core->options.last_namespace);
            core->sizes[count++] = (struct batch_size){.bytes = entry->bytes,
                                                       .transactions = entry->transactions,
                                                       .namespace = entry->namespace};
        }
    }
    CHECK(count == record->batches_count);
    return true;
}

/* Bytes of the record of one cut. */
static size_t cut_bytes_max(const struct preblock_cut *cut)
{
    return PREBLOCK_HEADER_BYTES + 42 + 10 + (size_t)cut->vertices * PREBLOCK_RECORD_VERTEX_BYTES +
           (size_t)cut->header.batches * PREBLOCK_RECORD_BATCH_BYTES;
}

/* Encodes the record of one cut, and persists it. */
static struct bytes persist_preblock(struct core *core,
                                     const struct ordering_record *ordering,
                                     const struct preblock_cut *cut)
{
    struct writer writer = core_writer(core, cut_bytes_max(cut));
    struct preblock_cut rest = *cut;
    struct ordering_vertex vertex;
    struct bytes record;

    if (cut->header.namespace > 0) rest.vertices = 0;
    preblock_record_write_begin(&writer, &cut->header, &ordering->leader, rest.vertices);
    while (preblock_cut_pop(&rest, &vertex))
        preblock_record_write_vertex(&writer, &vertex.ref, vertex.batches);
    preblock_record_write_batches_count(&writer, cut->header.batches);
    for (uint32_t i = 0, at = cut->first_batch; i < cut->header.batches; at++) {
        const struct batch_size *size = &core->sizes[at];

        if (size->namespace != cut->header.namespace) continue;
        struct preblock_batch row = {.digest = core->cutter.manifest[i++],
                                     .bytes = size->bytes,
                                     .transactions = size->transactions};

        preblock_record_write_batch(&writer, &row);
    }
    record = core_written(core, &writer);
    core_persist_number(core, TABLE_PREBLOCKS, preblock_tagged_index(&cut->header), record);
    return record;
}

static void make_one(struct core *core,
                     struct chain *chain,
                     const struct ordering_record *ordering,
                     const struct preblock_cut *cut)
{
    struct preblock *header = core_take(core, sizeof *header);
    struct bytes record = persist_preblock(core, ordering, cut);
    struct core_action *action;
    struct digest digest;

    *header = cut->header;
    preblock_digest(&digest, header);
    core_note(core, TRACE_PREBLOCK, ordering->leader.author, header->round, header->index, &digest);
    action = core_act(core, CORE_ACTION_DELIVER);
    action->index = preblock_tagged_index(header);
    action->preblock = header;
    action->record = record;
    action->digest = digest;
    core_settle_preblock(core, chain, cut);
}

static void unpin_all(struct core *core, const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;

    while (ordering_record_next(&cursor, &vertex)) {
        while (ordering_record_next_batch(&cursor, &batch)) {
            uint32_t number = batch_table_find(&core->batches, &batch.digest);

            CHECK(number != BATCH_NONE);
            core_account_batch(core, number, record);
            batch_table_unpin(&core->batches, number);
        }
    }
}

/* A round limit begins with a used bucket, so it is lifted only now and then. Otherwise a faulty member could withdraw and renew
 * its claim in each round, and this member would never propose a batch. */
static void pass_round(struct core *core, round_t round)
{
    accounts_pass_round(&core->accounts, round);
    if (round % GC_DEPTH == 0 && fullness_limit_bytes(core->fullness.refused) == 0)
        accounts_set_own_limit(&core->accounts, 0);
}

/* Room for all pre-blocks of a record: they are one atomic write. */
static bool has_room_for_record(const struct core *core, const struct ordering_record *record)
{
    size_t batches = record->batches_count;
    size_t cuts =
        u64_min(u64_max(batches, 1),
                preblock_cuts_per_vertex(core->options.last_namespace) * record->vertices_count) +
        core->options.last_namespace;
    size_t bytes = batches * PREBLOCK_RECORD_BATCH_BYTES +
                   record->vertices_count * PREBLOCK_RECORD_VERTEX_BYTES +
                   cuts * (1024 + QUORUM_BYTES_MAX);

    if (!core_has_room(core)) return false;
    return action_list_fits(&core->actions, 4 * cuts + ACTION_LIST_RESERVE, 3 * cuts,
                            bytes + ACTION_LIST_RESERVE_BYTES);
}

void core_make_preblocks(struct core *core)
{
    while (core->pending.count > 0 && !core->halted) {
        struct digest missing;
        struct ordering_record record;
        struct preblock_cut cut;

        if (pending_waits(&core->pending, &missing)) {
            uint32_t number = batch_table_find(&core->batches, &missing);

            CHECK(number != BATCH_NONE);
            if (!batch_entry_is_held(batch_table_entry(&core->batches, number))) return;
        }
        CHECK(ordering_record_open(&record, pending_oldest(&core->pending)) == OK);
        if (!record_sizes(core, &record)) return;
        if (!has_room_for_record(core, &record)) {
            CHECK(!action_list_is_empty(&core->actions));
            core->more_work = true;
            return;
        }
        for (struct chain *chain = core->chains; chain < core->chains_end; chain++) {
            preblock_cutter_begin(&core->cutter, &record, core->sizes);
            while (preblock_cutter_next(&core->cutter, &cut, &chain->head))
                make_one(core, chain, &record, &cut);
        }
        unpin_all(core, &record);
        pass_round(core, record.round);
        core_make_checkpoint(core, &record);
        core->cut = pending_pop(&core->pending);
        core->meta_preblock_dirty = true;
        core->dag_dirty = true; /* room for more records */
    }
}
