/* Goal: a call that ran never gets the status "never", through restarts, copies, missed runs, pruning and a lost log; and one that
 * did not run gets it. Method: a model of the kernel's storage, fixed cases, random histories, and the golden records. */
#include "tests/unit/unit.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/db/db.h"
#include "sequencer/calls/calls.h"
#include "sequencer/calls/spent_log.h"

#define LARGE ((uint64_t)1 << 30)
#define START 6000u /* seconds */

static const char *golden_path;
static char directory[] = "spent-log-XXXXXX";
static const struct digest identity = {{1}};
static const uint8_t sender_entry[3 + 22] = {OUTCOME_SENDER, 22};
static struct call_tracker *tracker;
static struct durable *state;
static uint64_t last_index;

struct call {
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    size_t len;
};

static struct bytes bytes_of(const struct call *call)
{
    return (struct bytes){call->memory, call->len};
}

static struct call make_call_of(enum wallet_scheme scheme,
                                uint64_t nonce,
                                uint32_t expires,
                                uint8_t signature_byte)
{
    const uint8_t signer[33] = {0}, signature[64] = {signature_byte};
    struct call call;
    struct writer writer = writer_make(call.memory, sizeof call.memory);

    wallet_call_encode(&writer,
                       &(struct wallet_call){.scheme = scheme,
                                             .signer = {signer, scheme == WALLET_TZ1 ? 32u : 33u},
                                             .nonce = nonce,
                                             .expires = expires,
                                             .signature = {signature, sizeof signature},
                                             .action = text_view("pay")});
    call.len = writer.len;
    return call;
}

static struct call make_call(uint64_t nonce, uint32_t expires, uint8_t signature_byte)
{
    return make_call_of(WALLET_TZ1, nonce, expires, signature_byte);
}

/* ---- the model ------------------------------------------------------------------------------- */

static void set_clock(struct durable *durable, uint64_t seconds)
{
    uint8_t summary[24] = {0};
    struct writer writer = writer_make(summary, sizeof summary);
    struct bytes name;
    uint64_t minute;
    char path[64];

    writer_u64(&writer, u64_max(seconds, call_kernel_clock(durable)));
    durable_set(durable, durable_path("/state/calls"), (struct bytes){summary, sizeof summary});
    for (size_t i = durable_list_size(durable, durable_path("/state/spent")); i-- > 0;) {
        assert_true(durable_nth_key(&name, durable, durable_path("/state/spent"), i) &&
                    text_read_decimal(&minute, name, 0));
        (void)snprintf(path, sizeof path, "/state/spent/%u", (unsigned)minute);
        if (minute < seconds / 60) durable_delete(durable, durable_path(path));
    }
}

/* A signature that begins with 0xff is invalid. The id is the nonce. */
static struct outcome apply(struct durable *durable, uint64_t seconds, struct bytes transaction)
{
    struct outcome outcome = {.status = OUTCOME_REFUSED, .entries = text_view("")};
    struct wallet_call call;
    char path[96];

    assert_true(wallet_call_decode(&call, transaction));
    crypto_hash(&outcome.hash, &transaction, 1);
    set_clock(durable, seconds);
    if (call.expires <= call_kernel_clock(durable))
        outcome.cause = OUTCOME_CAUSE_EXPIRED;
    else if (call.signature.data[0] == 0xff)
        outcome.cause = OUTCOME_CAUSE_SIGNATURE;
    if (outcome.cause != OUTCOME_CAUSE_NONE) return outcome;
    (void)snprintf(path, sizeof path, "/state/spent/%u/%040x", call.expires / 60,
                   (unsigned)call.nonce);
    outcome.status = durable_has(durable, durable_path(path)) ? OUTCOME_DUPLICATE : OUTCOME_APPLIED;
    outcome.entries = (struct bytes){sender_entry, sizeof sender_entry};
    durable_set(durable, durable_path(path), text_view(""));
    return outcome;
}

static const struct outcome *query(void *context,
                                   struct durable *durable,
                                   enum outcome_mode mode,
                                   uint64_t timestamp_ms,
                                   struct bytes transaction)
{
    static struct outcome outcome;

    (void)context;
    (void)mode;
    outcome = apply(durable, timestamp_ms / 1000, transaction);
    return &outcome;
}

enum witness { SEEN, WITHOUT_BYTES, UNSEEN, REPLAYED };

/* A pre-block whose second batch has the call, after other transactions. True if the call ran. */
static bool order(const struct call *call, uint64_t seconds, enum witness witness)
{
    static uint8_t memory[2][3 * 4096];
    static const uint8_t filler[5000] = {1};
    uint8_t cursor[60] = {0};
    struct bytes batches[2];
    struct digest roots[2];
    struct preblock header = {.index = ++last_index};
    struct da_preblock *preblock;
    struct call_key key;

    for (size_t i = 0; i < 2; i++) {
        struct writer writer = writer_make(memory[i], sizeof memory[i]);
        batch_append(&writer, filler, sizeof filler);
        if (i == 1) batch_append(&writer, call->memory, call->len);
        batch_finish(&writer, &(struct batch_id){0});
        batches[i] = writer_view(&writer);
        page_tree(&roots[i], batches[i].data, batches[i].len, NULL, NULL);
    }
    preblock_manifest(&header.payload, roots, 2);
    assert_int_equal(da_preblock_make(&preblock, &header, &(struct quorum){0}, batches, 2), OK);
    struct outcome outcome = apply(state, seconds, bytes_of(call));
    outcome.preblock = last_index;
    outcome.position = 2;
    struct writer writer = writer_make(cursor, sizeof cursor);
    writer_u64_be(&writer, last_index);
    durable_set(state, durable_path("/state/cursor"), (struct bytes){cursor, sizeof cursor});
    durable_set_number(state, durable_path("/accepted"), last_index);
    if (witness == REPLAYED) {
        call_tracker_add_replayed(tracker, &outcome, preblock, state);
    } else if (witness != UNSEEN) {
        assert_int_equal(
            call_tracker_add(&key, tracker, &outcome, witness == SEEN ? preblock : NULL, state),
            witness == SEEN);
        call_tracker_end_run(tracker, state);
    }
    da_preblock_free(preblock);
    return outcome.status == OUTCOME_APPLIED;
}

static void pass_time(uint64_t seconds, enum witness witness)
{
    const struct call expired = make_call(0, 1, 0);

    assert_false(order(&expired, seconds, witness));
}

static void restart(uint64_t bytes_max, bool is_resumed)
{
    if (tracker != NULL) call_tracker_close(tracker);
    tracker = call_tracker_new(directory, bytes_max);
    call_tracker_start(tracker, &identity, state, is_resumed);
}

static const char *aside(const char *suffix)
{
    static char path[sizeof directory + 8];

    (void)snprintf(path, sizeof path, "%s.old%s", directory, suffix);
    return path;
}

static void lose_old_logs(void)
{
    (void)db_destroy(aside(""), &(struct error_line){0});
    (void)db_destroy(aside(".2"), &(struct error_line){0});
}

static void lose_log(void)
{
    if (tracker != NULL) call_tracker_close(tracker);
    tracker = NULL;
    (void)db_destroy(directory, &(struct error_line){0});
}

static enum call_fate judge_at(const struct call *call, uint64_t finalized, uint64_t wall_seconds)
{
    const struct call_question question = {
        bytes_of(call),
        call_tracker_probe(bytes_of(call), state, (struct call_runner){query, NULL}), finalized,
        wall_seconds};

    return call_tracker_judge(tracker, &question);
}

static enum call_fate judge(const struct call *call)
{
    return judge_at(call, last_index, UINT64_MAX);
}

static int set_up(void **unused)
{
    (void)unused;
    lose_log();
    lose_old_logs();
    durable_close(state);
    state = durable_new();
    last_index = 0;
    restart(LARGE, false);
    return 0;
}

/* ---- cases ----------------------------------------------------------------------------------- */

static void test_never_needs_the_final_clock(void **unused)
{
    const struct call call = make_call(1, START, 0), forged = make_call(1, START, 0xff);
    const struct call lasting = make_call(1, WALLET_NEVER_EXPIRES, 0);

    (void)unused;
    pass_time(START - 1, SEEN);
    assert_int_equal(judge(&call), CALL_PENDING);
    pass_time(START, SEEN);
    assert_int_equal(judge_at(&call, 1, UINT64_MAX), CALL_PENDING);
    assert_int_equal(judge_at(&call, 2, START - 1), CALL_PENDING);
    assert_int_equal(judge(&call), CALL_NEVER);
    assert_int_equal(judge(&forged), CALL_INVALID);
    assert_int_equal(judge(&lasting), CALL_PENDING);
}

static void test_a_restart_keeps_what_the_kernel_has_deleted(void **unused)
{
    const struct call ran = make_call(1, START, 1), copy = make_call(1, START, 2);
    const struct call other = make_call(2, START, 1);

    (void)unused;
    assert_true(order(&ran, 60, SEEN));
    pass_time(START + 600, SEEN);
    restart(LARGE, true);
    assert_int_equal(judge(&copy), CALL_SPENT);
    assert_int_equal(judge(&other), CALL_NEVER);
    pass_time(START + 660, UNSEEN); /* as by a release without the log */
    restart(LARGE, true);
    assert_int_equal(judge(&other), CALL_UNKNOWN);
}

static void test_the_ids_of_a_state_stand_in_for_missing_runs(void **unused)
{
    const struct call ran = make_call(1, START, 1), other = make_call(2, START, 1);

    (void)unused;
    assert_true(order(&ran, START - 60, UNSEEN));
    restart(LARGE, false);
    pass_time(START + 600, SEEN);
    assert_int_equal(judge(&ran), CALL_SPENT);
    assert_int_equal(judge(&other), CALL_NEVER);
}

static void test_a_full_disk_keeps_the_log_and_withholds_never(void **unused)
{
    const struct call before = make_call(1, START + 900, 1), during = make_call(2, START, 1);
    const struct call other = make_call(3, START + 900, 1);
    struct rlimit limit;

    (void)unused;
    assert_true(order(&before, 60, SEEN));
    assert_true(getrlimit(RLIMIT_FSIZE, &limit) == 0 && signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, limit.rlim_max}), 0);
    const bool has_run = order(&during, 120, SEEN);
    pass_time(START + 600, SEEN);
    const enum call_fate fate = judge(&during);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_true(has_run && fate == CALL_UNKNOWN);
    restart(LARGE, true);
    pass_time(START + 1200, SEEN);
    assert_int_equal(judge(&during), CALL_UNKNOWN);
    assert_int_equal(judge(&before), CALL_SPENT);
    assert_int_equal(judge(&other), CALL_NEVER);
}

static void store_failure(struct outcomes *outcomes, const struct call *call, bool has_sender)
{
    struct outcome outcome = {.status = OUTCOME_FAILED,
                              .cause = OUTCOME_CAUSE_APPLICATION,
                              .preblock = last_index,
                              .entries = {sender_entry, has_sender ? sizeof sender_entry : 0}};

    crypto_hash(&outcome.hash, (struct bytes[]){bytes_of(call)}, 1);
    outcomes_begin_run(outcomes, 0, last_index - 1);
    outcomes_add(outcomes, &(struct outcome_report){.outcome = outcome});
    outcomes_end_run(outcomes, last_index);
}

static bool is_found_by_negated_hash(const struct outcomes *outcomes, const struct call *call)
{
    const struct outcomes_view view = outcomes_view(outcomes);
    struct outcome_id id = {.type = OUTCOME_ID_HASH};
    struct wallet_call decoded;
    struct outcome_row row;

    assert_true(wallet_call_decode(&decoded, bytes_of(call)) &&
                call_negated_hash(&id.hash, &decoded));
    return call_tracker_find_id(&row, tracker, &view, &id);
}

static void test_other_signatures_find_only_a_spent_call(void **unused)
{
    const struct call seen = make_call_of(WALLET_TZ3, 1, START, 1),
                      unspent = make_call(2, START, 1);
    const struct call replayed = make_call_of(WALLET_TZ3, 3, START + 60, 1);
    const struct call copy = make_call_of(WALLET_TZ3, 3, START + 60, 2);
    struct outcomes *outcomes = outcomes_new(NULL, LARGE);
    struct outcome_row row;

    (void)unused;
    (void)outcomes_start(outcomes, &(struct outcomes_start){.identity = identity});
    assert_true(order(&seen, 60, SEEN));
    store_failure(outcomes, &seen, true);
    assert_true(order(&replayed, 60, REPLAYED));
    store_failure(outcomes, &replayed, true);
    pass_time(120, SEEN);
    store_failure(outcomes, &unspent, false); /* by a kernel that took no calls */
    const struct outcomes_view view = outcomes_view(outcomes);
    assert_false(call_tracker_find(&row, tracker, &view, bytes_of(&unspent)));
    assert_true(call_tracker_find(&row, tracker, &view, bytes_of(&copy)));
    assert_true(is_found_by_negated_hash(outcomes, &seen));
    restart(400, true); /* room for one call */
    assert_false(is_found_by_negated_hash(outcomes, &seen));
    assert_true(is_found_by_negated_hash(outcomes, &replayed));
    outcomes_close(outcomes);
}

static uint32_t draw(uint32_t bound)
{
    static uint64_t seed = 1;

    return (uint32_t)unit_random_below(&seed, bound);
}

static void test_random_histories(void **unused)
{
    enum { CALLS = 400 };
    static uint32_t expiries[CALLS];
    static bool has_run[CALLS];
    uint32_t counts[CALL_INVALID + 1] = {0}, now = START;
    const uint64_t small = 30 * 400;

    (void)unused;
    restart(small, true);
    for (uint32_t i = 0; i < CALLS; i++) {
        const uint32_t event = draw(60);

        now += draw(20);
        expiries[i] = now + 1 + draw(event == 0 ? 100000 : 200);
        const uint32_t chosen = i - draw((uint32_t)u64_min(i + 1, 8));
        const struct call call = make_call(chosen + 1, expiries[chosen], (uint8_t)draw(3));
        const enum witness witness = event == 2 || event == 3 ? UNSEEN : SEEN;
        has_run[chosen] |= order(&call, now, event == 1 ? WITHOUT_BYTES : witness);
        if (event == 4) lose_log();
        if (event >= 2 && event <= 6) restart(small, event != 3);
        for (uint32_t j = (uint32_t)u64_minus(i, 50); j <= i; j += 1 + draw(4)) {
            const struct call asked = make_call(j + 1, expiries[j], 3);
            const enum call_fate fate = judge(&asked);

            counts[fate]++;
            assert_int_equal(fate == CALL_PENDING, expiries[j] > now);
            assert_int_not_equal(fate, has_run[j] ? CALL_NEVER : CALL_SPENT);
        }
    }
    assert_true(counts[CALL_NEVER] > 100 && counts[CALL_SPENT] > 100 && counts[CALL_UNKNOWN] > 100);
}

static void test_golden(void **unused)
{
    const struct call ran = make_call(1, START, 1), imported = make_call(2, START, 1);
    const struct call p256 = make_call_of(WALLET_TZ3, 3, START, 1);
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_readoptions_t *reads = rocksdb_readoptions_create();
    char *reason = NULL, hex[2][256], line[600], expected[600];
    FILE *file = fopen(golden_path, "r");
    size_t key_len, len;

    (void)unused;
    assert_true(order(&imported, 60, WITHOUT_BYTES) && order(&ran, 120, SEEN));
    assert_true(order(&p256, 120, SEEN));
    call_tracker_close(tracker);
    tracker = NULL;
    rocksdb_t *db = rocksdb_open(options, directory, &reason);
    assert_true(file != NULL && db != NULL);
    rocksdb_iterator_t *keys = rocksdb_create_iterator(db, reads);
    for (rocksdb_iter_seek_to_first(keys); rocksdb_iter_valid(keys); rocksdb_iter_next(keys)) {
        const char *key = rocksdb_iter_key(keys, &key_len), *value = rocksdb_iter_value(keys, &len);

        hex_encode(hex[0], (const uint8_t *)key, key_len);
        hex_encode(hex[1], (const uint8_t *)value, len);
        (void)snprintf(line, sizeof line, "0x%s 0x%s\n", hex[0], hex[1]);
        assert_non_null(fgets(expected, sizeof expected, file));
        assert_string_equal(line, expected);
    }
    assert_null(fgets(expected, sizeof expected, file));
    (void)fclose(file);
    rocksdb_iter_destroy(keys);
    rocksdb_close(db);
    rocksdb_readoptions_destroy(reads);
    rocksdb_options_destroy(options);
}

/* A governance has replaced the committee, and the new network's sequencer has the old one's data directory. */
static void test_a_dropped_call_of_another_chain_did_not_run(void **unused)
{
    const struct call kept = make_call(1, START + 600, 0), dropped = make_call(2, START + 600, 0);

    (void)unused;
    assert_true(order(&kept, START, SEEN));
    struct durable *applied = durable_snapshot(state);
    assert_true(order(&dropped, START, SEEN));
    durable_close(state);
    state = applied;
    call_tracker_close(tracker);
    tracker = call_tracker_new(directory, LARGE);
    call_tracker_start(tracker, &(struct digest){{2}}, state, false);
    pass_time(START + 900, SEEN);
    assert_int_equal(judge_at(&kept, last_index, START + 900), CALL_SPENT);
    assert_int_equal(judge_at(&dropped, last_index, START + 900), CALL_NEVER);
}

/* The sequencer ran once with the node of another rollup, and the operator then moves the folder back. */
static void test_a_wrong_setting_deletes_no_log(void **unused)
{
    const struct call ran = make_call(1, START, 0), other = make_call(2, START, 0);

    (void)unused;
    assert_true(order(&ran, 60, SEEN));
    pass_time(START + 600, SEEN);
    call_tracker_close(tracker);
    tracker = call_tracker_new(directory, LARGE);
    call_tracker_start(tracker, &(struct digest){{2}}, state, false);
    restart(LARGE, true);
    assert_int_equal(judge(&ran), CALL_UNKNOWN);
    lose_log();
    assert_int_equal(rename(aside(""), directory), 0);
    restart(LARGE, true);
    assert_int_equal(judge(&ran), CALL_SPENT);
    assert_int_equal(judge(&other), CALL_NEVER);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_never_needs_the_final_clock, set_up),
        cmocka_unit_test_setup(test_a_restart_keeps_what_the_kernel_has_deleted, set_up),
        cmocka_unit_test_setup(test_the_ids_of_a_state_stand_in_for_missing_runs, set_up),
        cmocka_unit_test_setup(test_a_full_disk_keeps_the_log_and_withholds_never, set_up),
        cmocka_unit_test_setup(test_other_signatures_find_only_a_spent_call, set_up),
        cmocka_unit_test_setup(test_a_dropped_call_of_another_chain_did_not_run, set_up),
        cmocka_unit_test_setup(test_a_wrong_setting_deletes_no_log, set_up),
        cmocka_unit_test_setup(test_random_histories, set_up),
        cmocka_unit_test_setup(test_golden, set_up),
    };

    CHECK(argc == 2 && mkdtemp(directory) != NULL);
    golden_path = argv[1];
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    lose_log();
    lose_old_logs();
    durable_close(state);
    (void)rmdir(directory);
    return failures;
}
