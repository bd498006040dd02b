/* test_verified VECTORS KERNEL. Goal: native code gives each call the verdict of the WebAssembly kernel, and a kernel hears only of
 * calls that it would find valid itself. Method: the wallets' vectors, which have the edge cases of each curve, and changed copies. */
#include "tests/unit/unit.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/ahead/query.h"
#include "sequencer/ahead/reports.h"
#include "tests/kernel/rig.h"

#define VECTORS_MAX 256u
#define ALL_SCHEMES ((1u << WALLET_SCHEMES) - 1)

static struct vector {
    char name[64];
    bool is_valid;
    struct wallet_call call;
    struct bytes bytes;
    uint8_t memory[WALLET_CALL_BYTES_MAX];
} vectors[VECTORS_MAX];
static uint32_t count;

static char **arguments;
static uint8_t address[DA_ADDRESS_BYTES]; /* of the vectors' rollup */
static struct chain chain;
static struct rig rig;
static struct rig_kernel
    kernel; /* without code: the rig only packs it, and each query installs it */
static struct engine *engine;
static struct event_base *base;
static struct runner *runner;
static struct verified *verified;
static const struct durable *state;

static void read_vectors(void)
{
    static char hex[8192];
    char sender[64], rollup[64];
    FILE *file = fopen(arguments[1], "r");

    assert_true(file != NULL && fgets(hex, sizeof hex, file) != NULL);
    for (struct vector *vector = vectors;
         fscanf(file, "%63s %63s %63s %8191s", vector->name, sender, rollup, hex) == 4;) {
        vector->is_valid = strcmp(sender, "refused") != 0;
        vector->bytes = (struct bytes){vector->memory, strlen(hex) / 2};
        assert_true(hex_decode(vector->memory, vector->bytes.len, hex, strlen(hex)));
        assert_true(wallet_call_decode(&vector->call, vector->bytes));
        assert_int_equal(base58_decode(address, BASE58_ROLLUP, rollup), OK);
        /* Only in a forced one does the kernel come as far as the signature. */
        if (vector->call.expires != WALLET_NEVER_EXPIRES) vector = &vectors[++count];
        assert_true(count < VECTORS_MAX);
    }
    assert_int_equal(fclose(file), 0);
    assert_true(count >= 100);
}

static int set_up(void **unused)
{
    struct error_line error;

    (void)unused;
    read_vectors();
    engine = engine_new(NULL);
    engine_compile_in_memory(engine);
    assert_int_equal(kernel_file_read(&kernel.wasm.data, &kernel.wasm.len, arguments[2], &error),
                     OK);
    chain_open(&chain, 1, 1);
    rig_open_own(&rig, &chain, NULL, &(uint8_t){MODEL_OWN}, 1, &kernel);
    state = pvm_durable(rig.pvm);
    base = event_base_new();
    runner = runner_open(base, "worker", 3);
    verified = verified_new(runner);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    runner_close(runner);
    verified_free(verified);
    event_base_free(base);
    rig_close(&rig);
    chain_close(&chain);
    engine_close(engine);
    free(kernel.wasm.data);
    return 0;
}

static struct pvm *open_model(const uint8_t rollup[DA_ADDRESS_BYTES])
{
    struct pvm_options options = {0};

    memcpy(options.address, rollup, sizeof options.address);
    return pvm_new(&options, engine, durable_new());
}

static void note(const struct durable *of, uint8_t flags, uint8_t schemes)
{
    const struct digest digest = verified_kernel_of(of);

    verified_note_kernel(verified, &digest,
                         &(struct outcome_features){.flags = flags, .schemes = schemes}, address);
}

static void on_done(void *context, bool is_cancelled)
{
    (void)context;
    assert_false(is_cancelled);
}

/* Whether the kernel gets past the signature, with what the sequencer tells it. */
static bool passes(struct pvm *model, struct bytes call)
{
    struct query *query = query_open(&(struct query_options){.runner = runner,
                                                             .verified = verified,
                                                             .model = model,
                                                             .state = state,
                                                             .transaction = call});
    struct call_probe probe;

    query_probe(query, &probe, on_done, NULL);
    event_base_dispatch(base);
    query_close(query);
    assert_int_equal(probe.has_id, probe.invalid == OUTCOME_CAUSE_NONE);
    return probe.has_id;
}

static void test_native_verdicts_are_the_kernels(void **unused)
{
    struct pvm *model = open_model(address);
    uint64_t random = 1;

    (void)unused;
    note(state, OUTCOME_HAS_STANDARD_VERDICTS, ALL_SCHEMES);
    const struct verified_rules rules = verified_rules_for(verified, state);
    note(state, 0, ALL_SCHEMES);
    for (const struct vector *vector = vectors; vector < vectors + count; vector++) {
        const struct bytes parts[] = {vector->call.signer, vector->call.signature};
        uint8_t memory[WALLET_CALL_BYTES_MAX];
        const struct bytes changed = {memory, vector->bytes.len};

        if (passes(model, vector->bytes) != vector->is_valid ||
            verified_natively(&rules, vector->bytes) != vector->is_valid)
            fail_msg("%s", vector->name);
        for (const struct bytes *part = parts; part < parts + 2; part++) {
            const size_t at = (size_t)(part->data - vector->memory);

            memcpy(memory, vector->memory, changed.len);
            memory[at + random_below(&random, (uint32_t)part->len)] ^=
                (uint8_t)(1u << random_below(&random, 8));
            if (passes(model, changed) != verified_natively(&rules, changed))
                fail_msg("%s, changed", vector->name);
        }
    }
    pvm_close(model);
}

/* This machine has another address, so its kernel finds no vector valid unless it is told so. */
static void test_only_a_kernel_with_standard_verdicts_is_told(void **unused)
{
    struct durable *other = pvm_originate(text_view("other"));
    struct pvm *model = open_model((const uint8_t[DA_ADDRESS_BYTES]){7});
    struct report report;

    (void)unused;
    assert_true(reports_query(&report, model, state,
                              &(struct report_query){OUTCOME_MODE_ADMIT, 0, text_view(""), false}));
    note(state, report.features.flags, report.features.schemes);
    for (const struct vector *vector = vectors; vector < vectors + count; vector++)
        if (passes(model, vector->bytes) != vector->is_valid) fail_msg("%s", vector->name);

    assert_true(vectors[0].is_valid && vectors[0].call.scheme == WALLET_TZ1);
    note(state, (uint8_t)(report.features.flags & ~OUTCOME_HAS_STANDARD_VERDICTS), ALL_SCHEMES);
    assert_false(passes(model, vectors[0].bytes));
    note(state, OUTCOME_HAS_STANDARD_VERDICTS, ALL_SCHEMES - 1);
    assert_false(passes(model, vectors[0].bytes));
    note(other, OUTCOME_HAS_STANDARD_VERDICTS, ALL_SCHEMES);
    assert_false(passes(model, vectors[0].bytes));
    pvm_close(model);
    durable_close(other);
}

static void on_ready(void *times)
{
    ++*(uint32_t *)times;
}

static struct verified_list *open_list(uint32_t *times)
{
    struct chain_batch batch = {0};
    struct da_preblock *preblock;
    struct preblock header;

    batch_add(&batch, "no call", 7);
    for (uint32_t i = 0; i < count; i++)
        batch_add(&batch, vectors[i].memory, vectors[i].bytes.len);
    const struct chain_preblock *source = chain_append(&chain, &batch, 1, 0);
    struct reader reader = reader_make(source->header, sizeof source->header);
    preblock_decode(&header, &reader);
    assert_int_equal(da_preblock_make(&preblock, &header, &(struct quorum){0},
                                      &(struct bytes){source->batches[0].bytes.data,
                                                      source->batches[0].bytes.len},
                                      1),
                     OK);
    struct verified_list *list = verified_list_open(verified, preblock, on_ready, times);
    da_preblock_free(preblock);
    return list;
}

static struct digest hash_of(const struct vector *vector)
{
    struct digest hash;

    crypto_hash(&hash, &vector->bytes, 1);
    return hash;
}

/* A run on `to` hears of the valid vectors of these schemes, and of the first one if that was admitted. */
static void expect_offer(const struct durable *to, uint8_t schemes, bool is_admitted)
{
    struct durable *run = durable_snapshot(to), *expected = durable_new();
    struct digest offered, wanted;
    uint32_t times = 0;
    struct verified_list *list = open_list(&times);
    const bool was_ready = verified_list_is_ready(list);

    event_base_dispatch(base);
    assert_true(verified_list_is_ready(list) && times == !was_ready);
    for (uint32_t i = 0; i < count; i++) {
        const struct digest hash = hash_of(&vectors[i]);

        if ((vectors[i].is_valid && (schemes >> vectors[i].call.scheme & 1) != 0) ||
            (i == 0 && is_admitted))
            reports_list_call(expected, &hash);
    }
    verified_list_offer(list, run);
    durable_hash(&offered, run, durable_path(OUTCOME_VERIFIED_PATH));
    durable_hash(&wanted, expected, durable_path(""));
    if (schemes == 0 && !is_admitted) wanted = (struct digest){0};
    assert_memory_equal(&offered, &wanted, sizeof wanted);
    verified_list_close(list);
    durable_close(expected);
    durable_close(run);
}

static void test_the_list_of_a_preblock(void **unused)
{
    struct durable *other = pvm_originate(text_view("other"));
    const struct digest own_kernel = verified_kernel_of(state), first = hash_of(&vectors[0]);
    uint32_t times = 0;

    (void)unused;
    note(state, OUTCOME_HAS_STANDARD_VERDICTS, 1u << WALLET_TZ1 | 1u << WALLET_ETHEREUM);
    expect_offer(state, 1u << WALLET_TZ1 | 1u << WALLET_ETHEREUM, false);
    expect_offer(other, 0, false);
    verified_list_close(open_list(&times)); /* during its jobs */
    event_base_dispatch(base);
    assert_int_equal(times, 0);

    note(state, 0, ALL_SCHEMES); /* as a kernel of release 0.2.0 */
    expect_offer(state, 0, false);
    verified_add(verified, &own_kernel, &first);
    expect_offer(state, 0, true);
    note(other, 0, ALL_SCHEMES);
    verified_add(verified, &own_kernel, &first); /* by a check that began before the upgrade */
    expect_offer(other, 0, false);
    durable_close(other);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_native_verdicts_are_the_kernels),
        cmocka_unit_test(test_only_a_kernel_with_standard_verdicts_is_told),
        cmocka_unit_test(test_the_list_of_a_preblock),
    };

    arguments = argv;
    return argc == 3 ? cmocka_run_group_tests(tests, set_up, tear_down) : 2;
}
