/* Prints what the cores decide, and from what, as calls of model/ordering_trace.qnt. The linker puts these functions
 * around those of the core, so any program of the simulator can be traced. It must run one seed, under `all-anchors`. */
#include "consensus/core/step/state.h"
#include "tests/sim/itf.h"

/* A core looks at an undecided round after most events. The trace has one of so many of these looks. */
#define UNDECIDED_SAMPLE 29u

ITF_TRACED(orderer_decide);
ITF_TRACED(orderer_order);
ITF_TRACED(core_may_promise);
ITF_TRACED(core_speak_of_end);
ITF_TRACED(preblock_cutter_next);

/* The first line has the values of the model's parameters. */
static void begin_trace(const struct orderer *orderer, const struct dag *dag)
{
    const struct committee *committee = dag_committee(dag);
    static bool has_begun;

    if (has_begun) return;
    has_begun = true;
    itf_call("parameters");
    itf_result();
    itf_open(ITF_RECORD);
    itf_field("GC_DEPTH");
    itf_number(GC_DEPTH);
    itf_field("WINDOW");
    itf_number(SCHEDULE_WINDOW);
    itf_field("SCALE");
    itf_number(orderer_schedule(orderer)->demotes ? dag_lanes(dag) : 1);
    itf_field("LANES");
    itf_number(dag_lanes(dag));
    itf_field("STAKES");
    itf_open(ITF_LIST);
    for (uint32_t a = 0; a < committee->count; a++)
        itf_number(committee->members[a].stake);
    itf_close();
    itf_close();
    itf_end();
}

static void print_vertex(round_t round, authority_t author)
{
    itf_open(ITF_TUPLE);
    itf_number(round);
    itf_number(author);
    itf_close();
}

/* The simulator's changes differ in their first byte. */
static void print_change(const struct digest *change)
{
    CHECK(change->bytes[0] != 0 || digest_is_zero(change));
    itf_number(change->bytes[0]);
}

/* ---- a node's view --------------------------------------------------------------------------- */

enum column { IN_DAG, DRAINED, PARENTS, CERTIFIED_CHILDREN, FIRST_CHILDREN, WISH };

static void print_parents(const struct dag *dag, const struct dag_vertex *vertex)
{
    itf_open(ITF_SET);
    for (uint32_t a = 0; a < AUTHORITIES_MAX; a++)
        if (authority_set_has(&vertex->parents, (authority_t)a))
            print_vertex(dag_parents_round(dag, vertex->round), (authority_t)a);
    itf_close();
}

static void print_cell(const struct dag *dag, const struct dag_vertex *vertex, enum column column)
{
    if (column == DRAINED && !vertex->drained) return;
    if (column == WISH && digest_is_zero(&vertex->wish)) return;
    if (column >= PARENTS) itf_open(ITF_LIST);
    print_vertex(vertex->round, vertex->author);
    if (column == PARENTS) print_parents(dag, vertex);
    if (column == CERTIFIED_CHILDREN) itf_members(&vertex->certified_children);
    if (column == FIRST_CHILDREN) itf_members(&vertex->first_children);
    if (column == WISH) print_change(&vertex->wish);
    if (column >= PARENTS) itf_close();
}

/* A set of vertices, or from PARENTS on a map from them. */
static void print_column(const char *name, const struct dag *dag, enum column column, round_t low)
{
    itf_field(name);
    itf_open(column >= PARENTS ? ITF_MAP : ITF_SET);
    for (round_t round = low; round <= dag_highest_round(dag); round++) {
        for (authority_t a = 0; a < dag_committee(dag)->count; a++)
            if (dag_get(dag, round, a) != NULL) print_cell(dag, dag_get(dag, round, a), column);
    }
    itf_close();
}

/* By the formula of docs/spec/ordering.md#leader-schedule, not by the code under test. */
static uint64_t draw_of(const struct committee *committee, round_t round)
{
    uint8_t bytes[sizeof committee->digest.bytes + 8];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct digest hash;

    writer_copy(&writer, committee->digest.bytes, sizeof committee->digest.bytes);
    writer_u64(&writer, round);
    crypto_hash_one(&hash, bytes, sizeof bytes);
    struct reader reader = reader_make(hash.bytes, sizeof hash.bytes);
    return reader_u64(&reader);
}

/* The arguments `view, draws, r`. */
static void print_view(const struct dag *dag, round_t round)
{
    const round_t top = u64_max(round, dag_highest_round(dag));

    CHECK(dag_genesis_round(dag) == 0);
    itf_open(ITF_RECORD);
    print_column("dag", dag, IN_DAG, dag_gc_round(dag) + 1);
    print_column("parents", dag, PARENTS, dag_gc_round(dag) + 1);
    print_column("certifiedChildren", dag, CERTIFIED_CHILDREN, round);
    print_column("firstChildren", dag, FIRST_CHILDREN, round);
    itf_field("top");
    itf_number(top);
    itf_close();
    itf_open(ITF_MAP);
    for (round_t at = round; at <= top; at++) {
        itf_open(ITF_LIST);
        itf_number(at);
        itf_number(draw_of(dag_committee(dag), at));
        itf_close();
    }
    itf_close();
    itf_number(round);
}

/* ---- ordering -------------------------------------------------------------------------------- */

static void print_slots(const char *name, const struct commit_decision *decision, uint32_t hows)
{
    itf_field(name);
    itf_open(ITF_SET);
    for (uint32_t i = 0; i < decision->count; i++)
        if (hows >> decision->slots[i].how & 1) itf_number(decision->slots[i].author);
    itf_close();
}

static void print_decision(const struct commit_decision *decision)
{
    itf_field("decision");
    itf_open(ITF_RECORD);
    itf_field("isDecided");
    itf_bool(true);
    print_slots("direct", decision, 1u << COMMIT_DIRECT | 1u << COMMIT_FAST);
    print_slots("indirect", decision, 1u << COMMIT_INDIRECT);
    print_slots("skipped", decision, 1u << COMMIT_SKIPPED);
    itf_close();
}

static void print_record(const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;

    itf_field("output");
    itf_open(ITF_LIST);
    while (ordering_record_next(&cursor, &vertex))
        print_vertex(vertex.ref.round, vertex.ref.author);
    itf_close();
    itf_field("skipped");
    itf_members(&record->skipped);
    itf_field("weak");
    itf_members(&record->weak);
    itf_field("excluded");
    itf_members(&record->excluded);
    itf_field("closing");
    itf_open(ITF_RECORD);
    itf_field("decided");
    itf_number(record->closing.decided);
    itf_field("change");
    print_change(&record->closing.change);
    itf_field("drained");
    itf_members(&record->closing.drained);
    itf_field("ended");
    itf_number(record->closing.ended);
    itf_close();
}

static void end_with(bool result)
{
    itf_result();
    itf_bool(result);
    itf_end();
}

bool traced_orderer_decide(const struct orderer *orderer,
                           struct commit_decision *ret_decision,
                           const struct dag *dag)
{
    static uint64_t looks;
    const bool is_decided = real_orderer_decide(orderer, ret_decision, dag);

    begin_trace(orderer, dag);
    if (is_decided || ++looks % UNDECIDED_SAMPLE != 0) return is_decided;
    itf_call("isDecided");
    print_view(dag, orderer_round(orderer) + 1);
    end_with(false);
    return false;
}

void traced_orderer_order(struct orderer *orderer,
                          struct ordering_record *ret_record,
                          struct dag *dag,
                          const struct commit_decision *decision)
{
    real_orderer_order(orderer, ret_record, dag, decision);
    itf_call("order");
    print_view(dag, decision->round);
    itf_open(ITF_RECORD);
    print_column("wishes", dag, WISH, u64_max(dag_parents_round(dag, decision->round), 1));
    print_column("drained", dag, DRAINED, dag_gc_round(dag) + 1);
    itf_close();
    itf_result();
    itf_open(ITF_RECORD);
    print_decision(decision);
    print_record(ret_record);
    itf_close();
    itf_end();
    if (ret_record->batches_count == 0) return;
    itf_call("executesIn");
    itf_number(decision->round);
    end_with(true);
}

/* ---- the end of an epoch --------------------------------------------------------------------- */

bool traced_core_may_promise(const struct core *core, round_t round)
{
    const bool may = real_core_may_promise(core, round);

    begin_trace(core->orderer, core->dag);
    itf_call("promises");
    itf_number(orderer_round(core->orderer));
    itf_number(round);
    end_with(may);
    return may;
}

void traced_core_speak_of_end(struct core *core, struct header *header)
{
    real_core_speak_of_end(core, header);
    begin_trace(core->orderer, core->dag);
    itf_call("saysDrained");
    itf_number(orderer_round(core->orderer));
    itf_bool(batch_table_has_debts(&core->batches, core->orderer));
    itf_bool(digest_equal(&core->approved, &core_closing(core)->change));
    end_with(header->drained);
}

/* Only a record's first pre-block in each chain is traced. */
bool traced_preblock_cutter_next(struct preblock_cutter *cutter,
                                 struct preblock_cut *ret_cut,
                                 struct preblock_chain *chain)
{
    const struct ordering_record *record = cutter->record;
    const bool is_first =
        cutter->next_batch == 0 && cutter->vertices_left == record->vertices_count;
    bool has_news = record->vertices_count > 0 &&
                    ordering_record_reports(record, chain->namespace).delayed > chain->delayed;

    for (uint32_t i = 0; i < record->batches_count; i++)
        has_news = has_news || cutter->sizes[i].namespace == chain->namespace;
    const bool is_made = real_preblock_cutter_next(cutter, ret_cut, chain);
    if (!is_first) return is_made;
    itf_call("preblockOf");
    itf_number(record->round);
    itf_bool(has_news);
    itf_result();
    itf_text(!is_made ? "none" : preblock_is_handover(&ret_cut->header) ? "handover" : "ordinary");
    itf_end();
    return is_made;
}
