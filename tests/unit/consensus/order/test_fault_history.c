/* Goal: with scaled windows, the schedule counts each fault for exactly scale x W records, also at a node that starts
 * from the last W. Without them, records are those of release 0.4.0. Method: seeded DAGs in which two of seven members
 * withhold headers or are referenced by too few. The expected exclusions come from all records' own faults. */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "common/config/config.h"
#include "consensus/order/orderer.h"
#include "tests/lib/dag_build.h"

#define MEMBERS    7u
#define FAULTY     2u
#define ROUNDS     1000u
#define FAULTS_MAX 5u
#define RING       128u

struct run {
    struct prng prng;
    struct committee committee;
    struct orderer_options options;
    uint32_t lanes;
    struct dag *dag;
    struct orderer *orderer;
    struct ordering_record records[ROUNDS + 1]; /* by round */
    uint8_t *bytes[ROUNDS + 1];
    round_t last;
};

static struct dag *new_dag(const struct run *run)
{
    struct dag *dag;

    dag_init(&dag, test_memory(dag_bytes(MEMBERS, RING)), &run->committee, RING);
    dag_set_lanes(dag, run->lanes);
    return dag;
}

static void new_orderer(struct run *run)
{
    free(run->orderer);
    orderer_init(&run->orderer, test_memory(orderer_bytes(&run->options)), &run->options);
}

/* Replaces the orderer by one that has only replayed the records from `first` to `last`. */
static enum status restart(struct run *run, round_t first, round_t last)
{
    struct dag *dag = new_dag(run);
    enum status status = OK;

    new_orderer(run);
    for (round_t round = first; round <= last && status == OK; round++)
        status = orderer_replay(run->orderer, dag, run->records[round].bytes);
    free(dag);
    return status == OK ? orderer_replay_end(run->orderer) : status;
}

/* The faulty members are the first. Each fails in one round of `period`, on average, in each of the two ways. */
static void insert_round(struct run *run, round_t round, uint32_t period)
{
    const round_t below = dag_parents_round(run->dag, round);
    const struct authority_set all = below > 0 ? dag_round_authors(run->dag, below)
                                               : (struct authority_set){{(1u << MEMBERS) - 1, 0}};
    struct authority_set most = all;
    struct header header;
    struct digest digest;

    for (authority_t a = 0; a < FAULTY; a++)
        if (prng_below(&run->prng, period) == 0 && below > 0) authority_set_remove(&most, a);
    for (authority_t a = 0; a < MEMBERS; a++) {
        if (a < FAULTY && prng_below(&run->prng, period) == 0) continue;
        test_header_make(&header, &digest, run->dag, round, a, a == MEMBERS - 1 ? &all : &most, 0,
                         0);
        assert_int_equal(dag_insert(run->dag, &header, &digest), OK);
    }
}

static void order(struct run *run)
{
    struct commit_decision decision;
    struct ordering_record record;

    while (orderer_decide(run->orderer, &decision, run->dag)) {
        orderer_order(run->orderer, &record, run->dag, &decision);
        dag_collect(run->dag, orderer_gc_round(run->orderer));
        run->last = record.round;
        uint8_t *copy = run->bytes[run->last] = test_memory(record.bytes.len);
        memcpy(copy, record.bytes.data, record.bytes.len);
        assert_int_equal(
            ordering_record_open(&run->records[run->last], (struct bytes){copy, record.bytes.len}),
            OK);
    }
}

static struct run *run_seed(uint64_t seed, uint32_t lanes, uint32_t scale)
{
    struct run *run = calloc(1, sizeof *run);

    run->prng = (struct prng){seed};
    run->lanes = lanes;
    test_committee_make(&run->committee, MEMBERS, NULL, 1);
    run->options = orderer_options_default(&run->committee,
                                           &(struct commit_parameters){.stride = 1, .every = true});
    run->options.window_scale = scale;
    run->options.dag_rounds = RING;
    run->dag = new_dag(run);
    new_orderer(run);
    const uint32_t period = 20 + prng_below(&run->prng, 100);
    for (round_t round = 1; round <= ROUNDS; round++) {
        insert_round(run, round, period);
        order(run);
        if (prng_below(&run->prng, 60) == 0)
            assert_int_equal(restart(run, u64_minus(run->last, SCHEDULE_WINDOW) + 1, run->last),
                             OK);
    }
    assert_true(run->last > ROUNDS - GC_DEPTH);
    return run;
}

static void run_free(struct run *run)
{
    for (round_t round = 1; round <= run->last; round++)
        free(run->bytes[round]);
    free(run->orderer);
    free(run->dag);
    free(run);
}

/* Returns how many exclusions the faults of the last W records alone would not explain. */
static uint32_t check_member(const struct run *run, authority_t a)
{
    const round_t window = run->options.window_scale * SCHEDULE_WINDOW;
    uint32_t longer = 0;

    for (round_t round = 1; round <= run->last; round++) {
        uint32_t skipped = 0, weak = 0, recent = 0;

        for (round_t r = u64_minus(round, window) + 1; r <= round; r++) {
            const uint32_t is_skipped = authority_set_has(&run->records[r].skipped, a);
            const uint32_t is_weak = authority_set_has(&run->records[r].weak, a);

            skipped += is_skipped;
            weak += is_weak;
            if (r + SCHEDULE_WINDOW > round) recent += is_skipped + is_weak;
        }
        const bool is_excluded = authority_set_has(&run->records[round].excluded, a);
        assert_int_equal(is_excluded, skipped + weak >= FAULTS_MAX);
        assert_in_range(skipped, 0, FAULTS_MAX);
        longer += is_excluded && recent < FAULTS_MAX;
    }
    return longer;
}

static void a_fault_counts_for_one_window_in_each_lane(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 9; seed++) {
        const uint32_t lanes = 2 + (uint32_t)(seed % 3);
        struct run *run = run_seed(seed, lanes, lanes);
        uint32_t longer = 0;

        for (authority_t a = 0; a < MEMBERS; a++)
            longer += check_member(run, a);
        assert_true(longer > 0);
        run_free(run);
    }
}

/* The digest is what this run gave with the orderer of release 0.4.0. */
static void fixed_windows_give_the_records_of_release_0_4_0(void **state)
{
    struct run *run = run_seed(3, 4, 1);
    const struct digest digest = orderer_digest(run->orderer);
    char hex[2 * sizeof digest + 1];
    uint32_t exclusions = 0;

    (void)state;
    for (round_t round = 1; round <= run->last; round++)
        exclusions += !authority_set_is_empty(&run->records[round].excluded);
    assert_in_range(exclusions, 1, run->last - 1);
    hex_encode(hex, &digest, sizeof digest);
    assert_string_equal(hex, "fd34f8b34a097a0ecb9c0626bed30583d44eb81fdf425ad0eed3a805087c59a6");
    run_free(run);
}

static void records_of_another_scale_are_refused(void **state)
{
    struct run *run = run_seed(1, 4, 3);

    (void)state;
    for (uint32_t scale = 1; scale <= LANES_MAX; scale++) {
        run->options.window_scale = scale;
        assert_int_equal(restart(run, 1, run->last), scale == 3 ? OK : ERR_CORRUPT);
        assert_int_equal(restart(run, run->last - SCHEDULE_WINDOW + 1, run->last),
                         scale >= 3 ? OK : ERR_CORRUPT);
    }
    run_free(run);
}

static void check_golden(const struct ordering_record *head, const char *path)
{
    uint8_t memory[512];
    struct ordering_encoder encoder;
    struct ordering_record record;
    struct text_file golden;
    struct error_line error;

    ordering_encoder_begin(&encoder, memory, sizeof memory);
    const struct bytes bytes = ordering_encoder_finish(&encoder, head, NULL, 0);
    assert_int_equal(text_file_read(&golden, path, sizeof memory, false, &error), OK);
    assert_int_equal(bytes.len, golden.len);
    assert_memory_equal(bytes.data, golden.text, golden.len);
    text_file_free(&golden);
    assert_int_equal(ordering_record_open(&record, bytes), OK);
    assert_true(earlier_faults_equal(&record.earlier, &head->earlier));
    assert_int_equal(record.reports_list.len, head->reports_list.len);
    for (size_t len = 0; len < bytes.len; len++)
        assert_int_equal(ordering_record_open(&record, (struct bytes){memory, len}), ERR_CORRUPT);
}

static void earlier_faults_have_one_encoding(void **state)
{
    const struct reports all[4] = {[2] = {.delayed = 5, .members = 4, .highest = {5, 9}}};
    uint8_t list[REPORTS_LIST_BYTES_MAX(4)], memory[512];
    struct writer writer = writer_make(list, sizeof list);
    struct ordering_record head = {.round = 207}, record;
    struct ordering_encoder encoder;

    (void)state;
    head.earlier.count = 2;
    head.earlier.of[1] = (struct slot_faults){{{8, 0}}, {{1, 2}}};
    check_golden(&head, GOLDEN "/ordering_record_v5.bin");
    reports_encode_list(&writer, all, 3);
    head.reports_list = writer_view(&writer);
    check_golden(&head, GOLDEN "/ordering_record_v6.bin");

    head.earlier.count = 3;
    ordering_encoder_begin(&encoder, memory, sizeof memory);
    const struct bytes bytes = ordering_encoder_finish(&encoder, &head, NULL, 0);
    assert_int_equal(ordering_record_open(&record, bytes), ERR_CORRUPT);
    for (uint8_t count = 0; count <= LANES_MAX; count += LANES_MAX) {
        memory[ORDERING_HEAD_BYTES + 1] = count;
        assert_int_equal(ordering_record_open(&record, bytes), ERR_CORRUPT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fault_counts_for_one_window_in_each_lane),
        cmocka_unit_test(fixed_windows_give_the_records_of_release_0_4_0),
        cmocka_unit_test(records_of_another_scale_are_refused),
        cmocka_unit_test(earlier_faults_have_one_encoding),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
