#include "consensus/order/orderer.h"

#include "common/format/lanes.h"
#include "consensus/order/executed.h"

#define ORDERER_ALIGN 64u

/* Two rounds of each lane. */
#define SLOTS_ROUNDS (2u * LANES_MAX)

/* Invariants (orderer_check): the records up to `round` make up the schedule. */
struct orderer {
    struct orderer_options options;
    round_t round;                            /* of the last record */
    struct digest digest;                     /* of the last record */
    struct authority_set slots[SLOTS_ROUNDS]; /* ordered in the last rounds, by round */
    struct authority_set recorded_exclusions; /* what the last replayed record says */
    struct executed *executed;                /* one for each member */
    bool knows_executed; /* false while records are replayed before the first that tells */
    uint8_t *record;     /* bytes of the last record made */
    size_t record_capacity;
    struct schedule schedule;
    struct fault_history fault_history;
    struct reports reports[NAMESPACES_MAX];
    uint8_t reports_list[REPORTS_LIST_BYTES_MAX(AUTHORITIES_MAX)];
    struct closing closing;
    bool is_drained; /* before the record that is being made */
};

struct orderer_options orderer_options_default(const struct committee *committee,
                                               const struct commit_parameters *rule)
{
    struct orderer_options options = {
        .committee = committee,
        .rule = *rule,
        .gc_depth = GC_DEPTH,
        .window = SCHEDULE_WINDOW,
        .window_scale = 1,
        .dag_rounds = DAG_ROUNDS,
    };
    return options;
}

static size_t orderer_round_up(size_t bytes)
{
    return (bytes + ORDERER_ALIGN - 1) / ORDERER_ALIGN * ORDERER_ALIGN;
}

static size_t orderer_executed_bytes(const struct orderer_options *options)
{
    return orderer_round_up(options->committee->count * sizeof(struct executed));
}

static size_t orderer_record_capacity(const struct orderer_options *options)
{
    return ORDERING_RECORD_BYTES_MAX(options->committee->count, options->gc_depth + 1);
}

size_t orderer_bytes(const struct orderer_options *options)
{
    return orderer_round_up(sizeof(struct orderer)) + orderer_executed_bytes(options) +
           orderer_round_up(orderer_record_capacity(options));
}

void orderer_init(struct orderer **ret_orderer, void *memory, const struct orderer_options *options)
{
    CHECK(memory != NULL);
    CHECK((uintptr_t)memory % ORDERER_ALIGN == 0);
    CHECK(options->gc_depth >= 2); /* the last two rounds are looked at */
    CHECK(options->window >= 2 * options->gc_depth);
    CHECK(options->genesis_round % options->window == 0);
    CHECK(options->dag_rounds <= DAG_ROUNDS);
    CHECK(options->rule.stride == 1 || options->rule.stride == 2);

    uint8_t *base = memory;
    struct orderer *orderer = memory;
    size_t at = orderer_round_up(sizeof *orderer);
    orderer->options = *options;
    orderer->round = options->genesis_round;
    orderer->digest = options->committee->digest;
    orderer->executed = (void *)(base + at);
    orderer->knows_executed = true;
    orderer->record = base + at + orderer_executed_bytes(options);
    orderer->record_capacity = orderer_record_capacity(options);
    schedule_init(&orderer->schedule, options->committee, options->window);
    if (options->window_scale > 1) schedule_enable_demotion(&orderer->schedule);
    fault_history_init(&orderer->fault_history, options->window, options->window_scale);
    *ret_orderer = orderer;
}

/* ---- ordering -------------------------------------------------------------------------------- */

bool orderer_decide(const struct orderer *orderer,
                    struct commit_decision *ret_decision,
                    const struct dag *dag)
{
    CHECK(commit_rule_decider_step(dag) <= orderer->options.gc_depth);
    return dag_has_ordered(dag, dag_parents_round(dag, orderer->round + 1)) &&
           commit_rule_decide(ret_decision, &orderer->options.rule, dag, &orderer->schedule,
                              orderer->round + 1);
}

/* The state behind a record, which has just been ordered or replayed. */
static void orderer_advance(struct orderer *orderer, const struct ordering_record *record)
{
    CHECK(record->round == orderer->round + 1);

    orderer->round = record->round;
    orderer->slots[record->round % SLOTS_ROUNDS] = record->slots;
    ordering_record_digest(&orderer->digest, record);
}

/* Adds what a record says against its authors, and takes the record into the schedule. */
static void orderer_update_schedule(struct orderer *orderer,
                                    struct schedule_delta *delta,
                                    const struct ordering_record *record)
{
    const struct slot_faults own = {record->skipped, record->weak};

    for (authority_t a = 0; a < orderer->options.committee->count; a++) {
        uint32_t faults = slot_faults_count(&own, a);

        for (uint32_t i = 0; i < record->earlier.count; i++)
            faults += slot_faults_count(&record->earlier.of[i], a);
        delta->faults[a] = (uint16_t)faults;
    }
    fault_history_take(&orderer->fault_history, record->round, &own, &record->earlier);
    schedule_record(&orderer->schedule, delta);
}

/* Who is weak when the slots of `round` are ordered. */
static struct authority_set orderer_find_weak(const struct orderer *orderer,
                                              const struct dag *dag,
                                              round_t round)
{
    const struct committee *committee = orderer->options.committee;
    struct authority_set weak =
        orderer->slots[(round + SLOTS_ROUNDS - commit_rule_decider_step(dag)) % SLOTS_ROUNDS];
    stake_t named[AUTHORITIES_MAX] = {0};

    for (uint32_t child = 0; child < committee->count; child++) {
        const struct dag_vertex *vertex =
            dag_get(dag, dag_parents_round(dag, round), (authority_t)child);
        if (vertex == NULL || !vertex->ordered) continue;
        for (uint32_t a = 0; a < committee->count; a++) {
            if (authority_set_has(&vertex->parents, (authority_t)a))
                named[a] += committee->members[child].stake;
        }
    }
    for (uint32_t a = 0; a < committee->count; a++) {
        if (named[a] >= committee->validity) authority_set_remove(&weak, (authority_t)a);
    }
    return weak;
}

/* The payload that this vertex executes first; it counts as executed from now on. */
static uint32_t orderer_take_batches(struct orderer *orderer,
                                     struct batch_info *ret_batches,
                                     const struct dag_vertex *vertex)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < vertex->payload_count; i++) {
        const struct batch_info *info = &vertex->payload[i];
        if (!orderer_is_open(orderer, &info->id)) continue;
        executed_add(&orderer->executed[batch_member(&info->id)], info->id.number);
        ret_batches[count++] = *info;
    }
    return count;
}

/* A report is a tagged number only in an epoch with namespaces: release 74df9e1 counts all 64 bits. */
static void orderer_add_report(struct orderer *orderer, authority_t author, uint64_t report)
{
    const namespace_t last = orderer->options.last_namespace;
    const namespace_t ns = last > 0 ? tagged_namespace(report) : 0;

    if (ns <= last)
        reports_add(&orderer->reports[ns], orderer->options.committee, author,
                    report - tagged(ns, 0));
}

static void orderer_finish_reports(struct orderer *orderer, struct ordering_record *head)
{
    struct writer list = writer_make(orderer->reports_list, sizeof orderer->reports_list);

    for (namespace_t ns = 0; ns <= orderer->options.last_namespace; ns++)
        if (head->round % orderer->options.window == 0) reports_forget(&orderer->reports[ns]);
    reports_encode_list(&list, orderer->reports, orderer->options.last_namespace);
    head->reports_list = writer_view(&list);
    head->reports = orderer->reports[0];
}

/* Orders the group of one slot, whose vertex is the last of it. */
static void orderer_take_group(struct orderer *orderer,
                               struct ordering_encoder *encoder,
                               struct schedule_delta *delta,
                               struct dag *dag,
                               const struct dag_vertex *last)
{
    struct batch_info batches[HEADER_BATCHES_MAX];
    const struct dag_vertex *vertex;
    struct dag_walk walk;

    dag_walk_begin(&walk, dag, last, orderer_gc_round(orderer));
    while ((vertex = dag_walk_next(&walk, dag)) != NULL) {
        struct vertex_ref ref = {vertex->round, vertex->author, vertex->digest};
        uint32_t count = orderer->is_drained ? 0 : orderer_take_batches(orderer, batches, vertex);
        ordering_encoder_vertex(encoder, &ref, batches, count);
        delta->ordered[ref.author]++;
        orderer_add_report(orderer, ref.author, vertex->report);
        closing_count_drained(&orderer->closing, vertex);
        enum status status = dag_mark_ordered(dag, &ref);
        CHECK(status == OK);
    }
    CHECK(last->ordered);
}

/* The record of `round` has ordered vertices. */
static void orderer_update_closing(struct orderer *orderer, const struct dag *dag, round_t round)
{
    struct closing *closing = &orderer->closing;

    closing_count_wishes(closing, orderer->options.committee, dag, round);
    if (orderer->is_drained && closing->ended == 0) closing->ended = round;
    if (closing->decided > 0)
        orderer->reports[0].members =
            orderer->options.committee->count; /* in a record it stands behind them */
}

void orderer_order(struct orderer *orderer,
                   struct ordering_record *ret_record,
                   struct dag *dag,
                   const struct commit_decision *decision)
{
    struct ordering_record head = {.round = orderer->round + 1, .previous = orderer->digest};
    struct schedule_delta delta = {0};
    struct ordering_encoder encoder;

    CHECK(decision->round == head.round);
    CHECK(dag_gc_round(dag) == orderer_gc_round(orderer));

    orderer->is_drained = closing_is_drained(&orderer->closing, orderer->options.committee);
    ordering_encoder_begin(&encoder, orderer->record, orderer->record_capacity);
    for (uint32_t i = 0; i < decision->count; i++) {
        const struct commit_slot *slot = &decision->slots[i];
        if (slot->how == COMMIT_SKIPPED) {
            authority_set_add(&head.skipped, slot->author);
            continue;
        }
        const struct dag_vertex *vertex = dag_get(dag, head.round, slot->author);
        CHECK(vertex != NULL);
        orderer_take_group(orderer, &encoder, &delta, dag, vertex);
        head.created_at = vertex->created_at;
    }
    /* What is ordered names a quorum of the round before. */
    if (encoder.vertices > 0) head.weak = orderer_find_weak(orderer, dag, head.round);
    head.earlier = *fault_history_earlier(&orderer->fault_history, head.round);
    orderer_update_schedule(orderer, &delta, &head);
    if (encoder.vertices != 0) orderer_update_closing(orderer, dag, head.round);
    head.closing = orderer->closing;
    orderer_finish_reports(orderer, &head);
    head.excluded = orderer->schedule.excluded;

    const uint32_t members =
        head.round % orderer->options.window == 0 ? orderer->options.committee->count : 0;
    struct bytes bytes = ordering_encoder_finish(&encoder, &head, orderer->executed, members);
    enum status status = ordering_record_open(ret_record, bytes);
    CHECK(status == OK);
    orderer_advance(orderer, ret_record);
}

/* ---- recovery -------------------------------------------------------------------------------- */

/* A fresh orderer takes its place before the first record that is replayed. */
static void orderer_resume(struct orderer *orderer,
                           struct dag *dag,
                           const struct ordering_record *record)
{
    if (record->round <= orderer->options.genesis_round + 1) return;
    orderer->round = record->round - 1;
    orderer->digest = record->previous;
    schedule_resume(&orderer->schedule, orderer->round - orderer->options.genesis_round);
    orderer->knows_executed = false;
    dag_collect(dag, orderer_gc_round(orderer));
}

/* Takes vertices and new batches of a record: marks, executed set, and the schedule's counts. */
static enum status orderer_replay_vertices(struct orderer *orderer,
                                           struct schedule_delta *delta,
                                           struct dag *dag,
                                           const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;

    while (ordering_record_next(&cursor, &vertex)) {
        if (vertex.ref.author >= orderer->options.committee->count) return ERR_CORRUPT;
        if (vertex.ref.round <= orderer_gc_round(orderer)) return ERR_CORRUPT;
        if (dag_mark_ordered(dag, &vertex.ref) != OK) return ERR_CORRUPT;
        delta->ordered[vertex.ref.author]++;
        while (ordering_record_next_batch(&cursor, &batch)) {
            if (batch_member(&batch.id) >= orderer->options.committee->count ||
                batch.id.number == 0)
                return ERR_CORRUPT;
            if (!orderer->knows_executed) continue;
            if (!orderer_is_open(orderer, &batch.id)) return ERR_CORRUPT;
            executed_add(&orderer->executed[batch_member(&batch.id)], batch.id.number);
        }
    }
    return OK;
}

/* The structure has padding, which an assignment need not copy. A run has none. */
static bool is_same_executed(const struct executed *a, const struct executed *b)
{
    return a->runs_count == b->runs_count &&
           memcmp(a->runs, b->runs, a->runs_count * sizeof a->runs[0]) == 0;
}

/* What a record says about all numbers is what it led to here, or is learned from it. */
static enum status orderer_replay_executed(struct orderer *orderer,
                                           const struct ordering_record *record)
{
    struct reader reader = reader_make(record->executed.data, record->executed.len);
    const bool tells = record->round % orderer->options.window == 0;

    if (record->executed_count != (tells ? orderer->options.committee->count : 0))
        return ERR_CORRUPT;
    for (uint32_t i = 0; i < record->executed_count; i++) {
        struct executed executed;
        executed_decode(&executed, &reader);
        if (orderer->knows_executed && !is_same_executed(&executed, &orderer->executed[i]))
            return ERR_CORRUPT;
        orderer->executed[i] = executed;
    }
    orderer->knows_executed = orderer->knows_executed || tells;
    return OK;
}

/* The first W records of a recovery are the only source of the faults that they repeat. */
static bool orderer_agrees_on_earlier(const struct orderer *orderer,
                                      const struct ordering_record *record)
{
    if (!schedule_is_complete(&orderer->schedule))
        return record->earlier.count < orderer->options.window_scale;
    return earlier_faults_equal(&record->earlier,
                                fault_history_earlier(&orderer->fault_history, record->round));
}

enum status orderer_replay(struct orderer *orderer, struct dag *dag, struct bytes bytes)
{
    struct ordering_record record;
    enum status status = ordering_record_open(&record, bytes);
    if (status != OK) return status;

    if (orderer->round == orderer->options.genesis_round) orderer_resume(orderer, dag, &record);
    if (record.round != orderer->round + 1) return ERR_CORRUPT;
    if (!digest_equal(&record.previous, &orderer->digest)) return ERR_CORRUPT;
    if (!orderer_agrees_on_earlier(orderer, &record)) return ERR_CORRUPT;

    struct schedule_delta delta = {0};
    status = orderer_replay_vertices(orderer, &delta, dag, &record);
    if (status == OK) status = orderer_replay_executed(orderer, &record);
    if (status != OK) return status;

    orderer_update_schedule(orderer, &delta, &record);
    for (namespace_t ns = 0; ns <= orderer->options.last_namespace; ns++)
        orderer->reports[ns] = ordering_record_reports(&record, ns);
    orderer->closing = record.closing;
    orderer->recorded_exclusions = record.excluded;
    orderer_advance(orderer, &record);
    dag_collect(dag, orderer_gc_round(orderer));
    CHECK(dag_gc_round(dag) == orderer_gc_round(orderer));
    return OK;
}

enum status orderer_replay_end(const struct orderer *orderer)
{
    const struct authority_set *known = &orderer->schedule.excluded;

    if (orderer->round == orderer->options.genesis_round) return OK;
    if (!schedule_is_complete(&orderer->schedule) || !orderer->knows_executed) return ERR_CORRUPT;
    if (memcmp(known, &orderer->recorded_exclusions, sizeof *known) != 0) return ERR_CORRUPT;
    return OK;
}

/* ---- looking --------------------------------------------------------------------------------- */

round_t orderer_round(const struct orderer *orderer)
{
    return orderer->round;
}

round_t orderer_gc_round(const struct orderer *orderer)
{
    return u64_max(orderer->options.genesis_round,
                   u64_minus(orderer->round, orderer->options.gc_depth));
}

struct digest orderer_digest(const struct orderer *orderer)
{
    return orderer->digest;
}

const struct schedule *orderer_schedule(const struct orderer *orderer)
{
    return &orderer->schedule;
}

const struct reports *orderer_reports(const struct orderer *orderer)
{
    return orderer->reports;
}

const struct closing *orderer_closing(const struct orderer *orderer)
{
    return &orderer->closing;
}

bool orderer_is_open(const struct orderer *orderer, const struct batch_id *id)
{
    CHECK(batch_member(id) < orderer->options.committee->count);
    return executed_is_open(&orderer->executed[batch_member(id)], id->number);
}

uint64_t orderer_last_number(const struct orderer *orderer, authority_t member)
{
    CHECK(member < orderer->options.committee->count);
    return executed_top(&orderer->executed[member]);
}

const struct executed *orderer_executed(const struct orderer *orderer)
{
    return orderer->executed;
}

void orderer_check(const struct orderer *orderer)
{
    CHECK(orderer->schedule.records == orderer->round - orderer->options.genesis_round);
    CHECK(orderer->record_capacity == orderer_record_capacity(&orderer->options));
    for (uint32_t i = 0; i < orderer->options.committee->count; i++)
        executed_check(&orderer->executed[i]);
    schedule_check(&orderer->schedule);
}
