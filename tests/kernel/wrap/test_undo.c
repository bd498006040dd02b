/* Goal: under the wrapper a transaction runs as on Tezos or not at all, and costs no other one.
 *
 * Method: each seed chooses a guest of ledger.h, and sends it payments that meet each limit between any two of their actions. The
 * guest records what it reads. A second machine gives exactly those levels to the bare guest, which has none of the wrapper's limits,
 * and must end with the same storage and outbox. No model of the wrapper takes part.
 *
 *   test_wrap_undo BARE.wasm FIRST_SEED COUNT [WRAPPED.wasm]      the last one replaces today's wrapper */
#include "tests/kernel/wrap/difference.h"
#include "tests/kernel/wrap/ledger.h"
#include "tests/kernel/wrap/twin.h"
#include "tests/unit/unit.h"

#define STEPS 3000000u

/* Beyond STEPS and the wrapper's usual stack, and within the stack of the bare guest's engine. */
#define HEAVY_ROUNDS 1000000u
#define HEAVY_DEPTH  12000u

/* A host call takes at least 10,000 steps, so the limit then falls into each. */
#define SWEEP_STEPS   4000u

#define PAYMENTS_MAX  4096u
#define PREBLOCKS_MAX 1024u

/* A payment that was sent. Its id is its index plus one. */
struct sent {
    uint64_t preblock; /* 0: it came from L1 */
    uint32_t transaction;
    uint32_t first; /* the index of its transaction's first payment */
    uint8_t hazard;
    bool is_transfer;

    bool is_read, is_applied, is_dropped;
};

static struct blob guest, given;
static uint64_t first_seed, seeds;

static struct {
    uint64_t seed, random;
    struct poster committee;
    struct pvm *bare;
    struct blobs outbox, bare_outbox;
    struct blob shown; /* the guest's record of its reads, in the last L1 block */
    struct sent sent[PAYMENTS_MAX];
    uint32_t count, checked;
    uint32_t transactions; /* of the next pre-block */
} run;

static size_t dropped_by[HAZARDS];

#define EXPECT(condition, ...)                           \
    do {                                                 \
        if (!(condition)) {                              \
            print_error("seed %zu: ", (size_t)run.seed); \
            fail_msg(__VA_ARGS__);                       \
        }                                                \
    } while (0)

static uint32_t below(uint32_t bound)
{
    return random_below(&run.random, bound);
}

/* ---- the machines ---------------------------------------------------------------------------- */

static struct ledger_shape choose_shape(void)
{
    struct ledger_shape shape = {.timing = (uint8_t)(run.seed % TIMINGS),
                                 .moment = (uint8_t)(run.seed % MOMENTS)};

    for (uint8_t i = 0; i < ACTIONS; i++) {
        const uint32_t other = below(i + 1u);

        shape.actions[i] = shape.actions[other];
        shape.actions[other] = i;
    }
    return shape;
}

static struct blob make_kernel(void)
{
    const struct wrap_request request = {.steps = STEPS};
    struct wrapped_options options;
    struct error_line error;
    struct blob kernel = {0};

    if (given.len > 0) {
        blob_add(&kernel, given.data, given.len);
    } else {
        CHECK(wrap_kernel(&kernel.data, &kernel.len, blob_view(&guest), &request, &error) == OK);
        kernel.capacity = kernel.len;
    }
    CHECK(wrapped_read_options(&options, blob_view(&kernel)));
    options.steps = STEPS;
    options.level_seconds = below(2) * WRAPPED_LEVEL_SECONDS;
    memcpy(kernel.data + WRAPPED_OPTIONS_AT, &options, sizeof options);
    poster_pack(&run.committee, &kernel);
    return kernel;
}

static void open_run(uint64_t seed)
{
    memset(&run, 0, sizeof run);
    run.seed = run.random = seed;
    twin_open();
    twin.has_fallback = true;
    poster_open(&run.committee, 1, twin.address, 100, PREBLOCKS_MAX);
    twin.poster = &run.committee;
    struct blob kernel = make_kernel();
    const struct ledger_shape shape = choose_shape();
    const struct bytes value = {(const uint8_t *)&shape, sizeof shape};

    twin_originate(blob_view(&kernel));
    blob_free(&kernel);
    twin_level();
    run.bare = pvm_new(&(struct pvm_options){.slow_vm_fallback = true}, twin.engine,
                       pvm_originate(blob_view(&guest)));
    durable_set(pvm_durable(twin.rollup), durable_path(LEDGER_SHAPE_PATH), value);
    durable_set(pvm_durable(run.bare), durable_path(LEDGER_SHAPE_PATH), value);
}

static void close_run(void)
{
    pvm_close(run.bare);
    blobs_free(&run.outbox);
    blobs_free(&run.bare_outbox);
    twin_close();
    poster_close(&run.committee);
}

/* An L1 block shows nothing that a later one takes back. The guest's record only grows, until settle deletes it. */
static void expect_final_block(void)
{
    const struct bytes reads = machine_value(twin.rollup, LEDGER_READS_PATH);

    EXPECT(reads.len >= run.shown.len &&
               blob_equals(&run.shown, (struct bytes){reads.data, run.shown.len}),
           "an L1 block has shown a level that was undone");
    blob_add(&run.shown, reads.data + run.shown.len, reads.len - run.shown.len);
}

static bool run_l1_level(void)
{
    const size_t before = run.outbox.count;
    const bool is_busy = twin_level();

    machine_add_outbox(&run.outbox, twin.rollup);
    expect_final_block();
    return is_busy || run.outbox.count > before;
}

static void give_bare(struct level *level)
{
    double seconds = 0;
    enum pvm_result result;

    machine_begin(run.bare, level);
    while ((result = machine_step(run.bare, &seconds, false)) == PVM_AGAIN) {
    }
    assert_int_equal(result, PVM_LEVEL_DONE);
    machine_add_outbox(&run.bare_outbox, run.bare);
    blobs_free(&level->messages);
}

/* ---- checks ---------------------------------------------------------------------------------- */

static struct sent *find_sent(const uint8_t *id_bytes)
{
    uint32_t id;

    memcpy(&id, id_bytes, sizeof id);
    EXPECT(id > run.checked && id <= run.count, "payment %u comes out of time", id);
    return &run.sent[id - 1];
}

/* The committee's payments keep their order, and so do those of L1. */
static void expect_order(const struct sent *last[2], const struct sent *next)
{
    const struct sent **before = &last[next->preblock > 0];

    EXPECT(*before == NULL || *before < next, "payment %td comes again or late",
           next - run.sent + 1);
    *before = next;
}

static void replay_reads(void)
{
    enum { TRANSFER, START, END, INFO };
    const struct bytes log = machine_value(twin.rollup, LEDGER_READS_PATH);
    const struct sent *last[2] = {NULL, NULL};
    struct level level = {0};
    struct ledger_read read;

    for (size_t at = 0; at < log.len; at += sizeof read) {
        memcpy(&read, log.data + at, sizeof read);
        const bool is_external = read.message[0] == 1;
        struct reader info = reader_make(read.message + 2, read.len - 2);

        if (is_external || read.message[1] == TRANSFER) {
            struct sent *sent = find_sent(read.message + 2 - is_external);

            expect_order(last, sent);
            sent->is_read = true;
            blobs_add(&level.messages, read.message, read.len);
        } else if (read.message[1] == START) {
            if (at > 0) give_bare(&level);
            level = (struct level){.number = (int32_t)read.level, .first_id = read.id};
        } else if (read.message[1] == INFO) {
            level.time = reader_u64_be(&info);
            reader_copy(&info, level.predecessor, sizeof level.predecessor);
        }
    }
    if (log.len > 0) give_bare(&level);
}

static void take_results(void)
{
    const struct bytes applied = machine_value(twin.rollup, LEDGER_APPLIED_PATH);
    const struct bytes dropped = machine_value(twin.rollup, "/dsn/dropped");
    const struct sent *last[2] = {NULL, NULL};
    struct wrapped_unread place;

    for (size_t at = 0; at < applied.len; at += sizeof(uint32_t)) {
        struct sent *sent = find_sent(applied.data + at);

        expect_order(last, sent);
        sent->is_applied = true;
    }
    for (size_t at = 0; at < dropped.len; at += sizeof place) {
        memcpy(&place, dropped.data + at, sizeof place);
        for (struct sent *sent = run.sent + run.checked; sent < run.sent + run.count; sent++)
            sent->is_dropped = sent->is_dropped || (sent->preblock == place.index &&
                                                    sent->transaction == place.transaction);
    }
}

/* The worst of its transaction. */
static uint8_t find_hazard(const struct sent *sent)
{
    uint8_t hazard = HAZARD_NONE;

    for (uint32_t i = sent->first; i < run.count && run.sent[i].first == sent->first; i++)
        hazard = (uint8_t)u64_max(hazard, run.sent[i].hazard);
    return hazard;
}

/* No record names a message from L1. */
static void check_fate(const struct sent *sent, uint32_t id)
{
    const uint8_t hazard = find_hazard(sent);
    const bool is_dropped = sent->preblock > 0 ? sent->is_dropped : !sent->is_read;

    if (hazard == HAZARD_NONE || (sent->is_transfer && hazard <= HAZARD_STACK))
        EXPECT(sent->is_applied && !is_dropped, "payment %u is lost by no fault of its own", id);
    if (is_dropped)
        EXPECT(!sent->is_read && !sent->is_applied, "payment %u is dropped and took effect", id);
    else if (hazard < HAZARD_TRAP)
        EXPECT(sent->is_applied, "payment %u is neither applied nor reported", id);
    dropped_by[sent->hazard] += is_dropped;
}

static void expect_sum(void)
{
    static const char *const paths[] = LEDGER_ACCOUNT_PATHS;
    int32_t sum = 0;

    for (uint32_t i = 0; i < LEDGER_ACCOUNTS; i++) {
        const struct bytes value = machine_value(run.bare, paths[i]);
        struct reader reader = reader_make(value.data, value.len);

        sum += (int32_t)reader_u32(&reader);
    }
    EXPECT(sum == 0, "the balances add up to %d", sum);
}

/* Ends the pre-block, and compares once the rollup is idle. */
static void settle(void)
{
    static const char *const logs[] = {LEDGER_READS_PATH, LEDGER_APPLIED_PATH};
    size_t keys;

    twin.reboots = below(2) == 0 ? PVM_REBOOTS_MAX : 3 + below(10); /* of an L1 level */
    run_l1_level();
    poster_certify(twin.poster, twin.time * 1000, twin_number("/dsn/log"));
    run.transactions = 0;
    for (int levels = 0; run_l1_level(); levels++)
        EXPECT(levels < 1000, "the rollup does not become idle");
    replay_reads();
    EXPECT(difference_of_storage(&keys, pvm_durable(run.bare), pvm_durable(twin.rollup), true) +
                   difference_of_outboxes(&run.bare_outbox, &run.outbox) ==
               0,
           "the wrapped guest has a state that Tezos does not reach");
    expect_sum();
    take_results();
    for (uint32_t i = run.checked; i < run.count; i++)
        check_fate(&run.sent[i], i + 1);
    run.checked = run.count;
    blob_free(&run.shown);
    for (size_t i = 0; i < 2; i++) {
        durable_delete(pvm_durable(twin.rollup), durable_path(logs[i]));
        durable_delete(pvm_durable(run.bare), durable_path(logs[i]));
    }
}

/* ---- traffic --------------------------------------------------------------------------------- */

static const struct ledger_strain no_strain;

/* Tezos keeps the writes before a trap, so the guest traps only before its first. */
static struct ledger_strain make_strain(uint32_t hazard, uint32_t before)
{
    return (struct ledger_strain){.hazard = (uint8_t)hazard,
                                  .before = hazard >= HAZARD_TRAP ? 0 : (uint8_t)before,
                                  .size = hazard == HAZARD_STACK ? HEAVY_DEPTH : HEAVY_ROUNDS};
}

static struct ledger_payment make_payment(struct ledger_strain strain, uint32_t first)
{
    CHECK(run.count < PAYMENTS_MAX);
    run.sent[run.count] = (struct sent){.first = first, .hazard = strain.hazard};
    struct ledger_payment payment = {.id = ++run.count, .strain = strain};

    payment.from = (uint8_t)below(LEDGER_ACCOUNTS);
    payment.to = (uint8_t)below(LEDGER_ACCOUNTS);
    payment.amount = (uint8_t)(1 + below(2));
    return payment;
}

/* One of the payments has the strain. With `work`, each stores work that has that one. */
static void submit(uint32_t count, struct ledger_strain strain, const struct ledger_strain *work)
{
    const uint32_t first = run.count, strained = below(count);
    struct blob bytes = {0};

    if (count > 1) blob_add(&bytes, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    for (uint32_t i = 0; i < count; i++) {
        struct ledger_payment payment = make_payment(i == strained ? strain : no_strain, first);

        payment.has_work = work != NULL;
        if (work != NULL) payment.work_strain = *work;
        run.sent[first + i].preblock = run.committee.chain.count + 1;
        run.sent[first + i].transaction = run.transactions;
        if (count > 1) blob_little(&bytes, sizeof payment, 2);
        blob_add(&bytes, &payment, sizeof payment);
    }
    poster_add(twin.poster, bytes.data, bytes.len);
    run.transactions++;
    blob_free(&bytes);
}

static void send_from_l1(struct ledger_strain strain, bool is_transfer)
{
    const struct ledger_payment payment = make_payment(strain, run.count);

    run.sent[run.count - 1].is_transfer = is_transfer;
    (is_transfer ? twin_add_transfer
                 : twin_add_direct)((struct bytes){(const uint8_t *)&payment, sizeof payment});
}

static void submit_honest(uint32_t most)
{
    for (uint32_t left = below(most + 1); left > 0; left--)
        submit(below(4) == 0 ? 2 : 1, no_strain, below(4) == 0 ? &no_strain : NULL);
}

static void meet_each_limit_at_each_point(void)
{
    for (uint32_t hazard = HAZARD_STEPS; hazard < HAZARDS; hazard++) {
        for (uint32_t before = 0; before <= ACTIONS; before++) {
            submit_honest(3);
            submit(1 + below(3), make_strain(hazard, before), &no_strain);
            submit_honest(3);
            send_from_l1(make_strain(hazard, before), false);
            send_from_l1(no_strain, false);
            send_from_l1(make_strain(hazard, before), true);
            settle();
        }
    }
}

static void store_heavy_work_for_each_point(void)
{
    for (uint32_t hazard = HAZARD_STEPS; hazard <= HAZARD_STACK; hazard++) {
        for (uint32_t before = 0; before <= ACTIONS; before++) {
            const struct ledger_strain work = make_strain(hazard, before);

            submit(1, no_strain, &work);
            settle();
            if (below(2) == 0)
                submit(1, make_strain(HAZARD_STEPS + below(HAZARDS - 1), before), NULL);
            submit(1, no_strain, NULL);
            submit_honest(3);
            settle();
        }
    }
}

/* Of the same payment each time. */
static uint64_t measure_work(uint32_t rounds)
{
    const uint64_t before = twin_progress().work, random = run.random;

    submit(1, (struct ledger_strain){.hazard = HAZARD_STEPS, .size = rounds}, NULL);
    settle();
    run.random = random;
    return twin_progress().work - before;
}

/* A drop moves on to the next factor, and every second one is 1. */
static void leave_no_factor(void)
{
    if (twin_progress().exceeded % 2 == 0) return;
    submit(1, make_strain(HAZARD_PATH, 0), NULL);
    settle();
}

/* As an attacker would: padding before the first action moves the limit through the payment, until all of it fits. */
static void move_the_step_limit_through_a_payment(void)
{
    (void)measure_work(0); /* finishes the stored work */
    const uint64_t without = measure_work(0);
    const uint32_t round_steps = (uint32_t)((measure_work(100000) - without + 50000) / 100000);
    uint32_t tries = 0;

    CHECK(round_steps > 0);
    for (uint32_t rounds = STEPS / round_steps;; rounds -= SWEEP_STEPS / round_steps, tries++) {
        leave_no_factor();
        (void)measure_work(0); /* the wrapper takes a level's fixed cost from the last such one */
        const struct sent *padded = &run.sent[run.count];

        submit(1, (struct ledger_strain){.hazard = HAZARD_STEPS, .size = rounds}, &no_strain);
        submit(1, no_strain, NULL);
        submit(1, no_strain, NULL);
        settle();
        if (padded->is_applied) break;
    }
    EXPECT(tries > 2 * ACTIONS, "the limit met the payment only %u times", tries);
}

static void send_a_crowd(void)
{
    for (uint32_t i = 0; i < 300; i++) {
        const uint32_t hazard = below(25) == 0 ? below(HAZARDS) : HAZARD_NONE;

        submit(1, make_strain(hazard, below(ACTIONS + 1)), NULL);
    }
    settle();
}

static void a_transaction_runs_as_on_tezos_or_not_at_all(void **state)
{
    (void)state;
    for (uint64_t seed = first_seed; seed < first_seed + seeds; seed++) {
        open_run(seed);
        meet_each_limit_at_each_point();
        store_heavy_work_for_each_point();
        move_the_step_limit_through_a_payment();
        send_a_crowd();
        close_run();
    }
    print_message("dropped for steps, stack, memory and a path: %zu, %zu, %zu, %zu\n",
                  dropped_by[HAZARD_STEPS], dropped_by[HAZARD_STACK], dropped_by[HAZARD_MEMORY],
                  dropped_by[HAZARD_PATH]);
    for (uint32_t hazard = HAZARD_STEPS; hazard < HAZARD_TRAP; hazard++)
        assert_true(dropped_by[hazard] >= seeds * ACTIONS);
    assert_int_equal(dropped_by[HAZARD_TRAP], 0);
}

/* Version 2 gave the guest that one level. */
static void a_trap_loses_the_other_payment_only_in_one_level(void **state)
{
    struct level level = {.number = 1};

    (void)state;
    open_run(TIMING_END);
    struct durable *before = durable_snapshot(pvm_durable(run.bare));
    const struct ledger_payment payments[] = {{.id = 1, .strain = make_strain(HAZARD_TRAP, 0)},
                                              {.id = 2, .to = 1, .amount = 1}};

    for (size_t i = 0; i < 2; i++)
        blob_add(blobs_add(&level.messages, "\1", 1), &payments[i], sizeof payments[i]);
    give_bare(&level);
    assert_int_equal(machine_value(run.bare, LEDGER_READS_PATH).len,
                     5 * sizeof(struct ledger_read));
    assert_int_equal(machine_value(run.bare, LEDGER_APPLIED_PATH).len, 0);

    pvm_close(run.bare);
    run.bare = pvm_new(&(struct pvm_options){.slow_vm_fallback = true}, twin.engine, before);
    submit(1, make_strain(HAZARD_TRAP, 0), NULL);
    submit(1, no_strain, NULL);
    settle();
    assert_true(run.sent[1].is_applied);
    close_run();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_transaction_runs_as_on_tezos_or_not_at_all),
        cmocka_unit_test(a_trap_loses_the_other_payment_only_in_one_level)};
    struct error_line error;

    CHECK(argc >= 4);
    CHECK(kernel_file_read(&guest.data, &guest.len, argv[1], &error) == OK);
    CHECK(argc == 4 || kernel_file_read(&given.data, &given.len, argv[4], &error) == OK);
    first_seed = strtoull(argv[2], NULL, 10);
    seeds = strtoull(argv[3], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
