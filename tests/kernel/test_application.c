/* A kernel that was built for an application of its own, next to the same application natively (tests/application/testing.h):
 * random transactions, good calls and forged ones, runs that end after some of them, and a trap at every host call. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/application/testing.h"
#include "tests/kernel/native.h"
#include "tests/kernel/rig.h"
#include "tests/kernel/trap.h"
#include "tests/lib/short.h"

#define PREBLOCKS    3u
#define BATCHES      2u
#define OPERATIONS   10u /* of application.c; the last one traps */
#define INVALID_NAME 3u
#define OVERLONG_KEY (STATE_KEY_BYTES_MAX + 1)

static struct rig rig;
static struct chain chain;
static struct rig_kernel kernel;

/* ---- what must come out ---------------------------------------------------------------------- */

static void begin(void)
{
    test_begin(NO_PARAMETERS);
}

static void read_header(const uint8_t *header)
{
    struct reader reader = reader_make(header, PREBLOCK_HEADER_BYTES);

    preblock_decode(&test_preblock, &reader);
}

static void apply(const uint8_t *header, const uint8_t *transaction, uint32_t len)
{
    read_header(header);
    assert_true(test_apply(transaction, len));
}

static void end(const uint8_t *header)
{
    read_header(header);
    assert_true(test_end_block());
}

static void set(void *context, struct bytes path, struct bytes value)
{
    static const char state[] = "/state/app/";

    if (path.len >= sizeof state && memcmp(path.data, state, sizeof state - 1) == 0)
        durable_set(context, path, value);
}

static void nothing(void *context, struct bytes path)
{
    (void)context;
    (void)path;
}

static void put_number(struct durable *tree, const char *path, uint64_t number)
{
    const uint64_t value = big_endian(number);

    if (number > 0) durable_set(tree, durable_path(path), KEY(value));
}

/* Messages to L1, in all and those that have left. */
static uint64_t messages, messages_sent;

static void put(struct durable *tree)
{
    const struct durable_diff diff = {set, nothing, nothing, tree};
    uint8_t message[OUTBOX_MESSAGE_BYTES_MAX];
    char path[32];

    durable_compare(NULL, test_storage(), &diff);
    messages_sent = messages; /* of the level before this one */
    while (test_message(messages + 1, message, sizeof message) > 0)
        messages++;
    put_number(tree, "/state/out", messages);
    put_number(tree, "/out/sent", messages_sent);
    for (uint64_t number = messages_sent + 1; number <= messages; number++) {
        snprintf(path, sizeof path, "/out/%llu", (unsigned long long)number);
        const size_t len = test_message(number, message, sizeof message);
        durable_set(tree, durable_path(path), (struct bytes){message, len});
    }
}

/* What left in this level is what left natively, in its order. */
static void check_outbox(uint64_t before)
{
    uint8_t message[OUTBOX_MESSAGE_BYTES_MAX];
    const struct bytes *left;
    const size_t count = pvm_outbox(&left, rig.pvm);

    assert_int_equal(count, messages_sent - before);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(test_message(before + i + 1, message, sizeof message), left[i].len);
        assert_memory_equal(message, left[i].data, left[i].len);
    }
}

static const struct model_own natively = {begin, apply, end, put};

/* ---- the story ------------------------------------------------------------------------------- */

/* Few keys, so that transactions meet, and values of up to two slices. */
static size_t make_operation(uint8_t *ret, uint64_t *random, bool traps)
{
    struct writer writer = writer_make(ret, 4096);
    uint8_t data[3000];
    const uint8_t operation = (uint8_t)random_below(random, traps ? OPERATIONS : OPERATIONS - 1);
    uint32_t key = random_below(random, 3) * STATE_KEY_BYTES_MAX / 2;

    if (traps && random_below(random, 20) == 0) key = OVERLONG_KEY;
    memset(data, (int)random_below(random, 2), sizeof data);
    writer_u8(&writer, operation);
    const bool misnames = traps && random_below(random, 20) == 0;
    writer_u8(&writer, (uint8_t)(misnames ? INVALID_NAME : random_below(random, 3)));
    writer_u8(&writer, (uint8_t)key);
    writer_copy(&writer, data, key);
    const uint32_t len = random_below(random, random_below(random, 5) == 0 ? sizeof data : 50);
    writer_copy(&writer, data, len);
    return writer.len;
}

/* A rollup that gets to hear `operations` per batch; what traps natively is expected to be skipped. */
static void make_story(uint64_t seed, uint32_t operations, bool traps)
{
    static const uint8_t own = MODEL_OWN;
    struct model_skip skips[MODEL_SKIPS_MAX];
    uint32_t skips_count = 0;

    messages = messages_sent = 0;
    chain_open(&chain, seed, 1);
    memset(chain.address, TEST_ROLLUP, sizeof chain.address);
    begin();
    for (uint32_t index = 1; index <= PREBLOCKS; index++) {
        struct chain_batch batches[BATCHES];
        memset(batches, 0, sizeof batches);
        for (uint32_t b = 0; b < BATCHES; b++) {
            for (uint32_t t = 0; t < operations; t++) {
                uint8_t transaction[4096];
                const size_t len = make_operation(transaction, &seed, traps);
                batch_add(&batches[b], transaction, len);
                if (!test_apply(transaction, len))
                    skips[skips_count++] = (struct model_skip){index, b, t};
            }
        }
        chain_append(&chain, batches, BATCHES, 0);
    }
    assert_int_equal(skips_count > 0, traps);
    rig_open_own(&rig, &chain, &natively, &own, 1, &kernel);
    for (uint32_t i = 0; i < skips_count; i++)
        model_skip(&rig.model, skips[i]);
}

static void post(uint64_t first, uint64_t last)
{
    rig_headers(&rig, first, last);
    for (uint64_t index = first; index <= last; index++)
        rig_pages(&rig, index);
}

static void finish(void)
{
    rig_close(&rig);
    chain_close(&chain);
}

static void the_kernel_comes_to_the_native_state(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= short_or_full(6, 30); seed++) {
        make_story(seed, 15, true);
        for (uint64_t index = 1; index <= PREBLOCKS + 1; index++) {
            const uint64_t before = messages_sent;
            if (index <= PREBLOCKS) post(index, index);
            if (!rig_level(&rig)) fail_msg("seed %llu", (unsigned long long)seed);
            check_outbox(before);
        }
        assert_int_equal(rig.model.applied, PREBLOCKS);
        assert_true(pvm_runs(rig.pvm) > 4 * PREBLOCKS);
        finish();
    }
}

/* A level whose messages the model has seen before. */
static void run(uint64_t first, uint64_t last)
{
    post(first, last);
    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
}

static void one_trap_anywhere_changes_nothing(void **state)
{
    struct durable *begins[PREBLOCKS];
    uint64_t points = 0;

    (void)state;
    make_story(7, 6, false);
    trap_attach(rig.pvm, rig.entry);
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        begins[index - 1] = durable_snapshot(pvm_durable(rig.pvm));
        post(index, index);
        assert_true(rig_level(&rig));
    }
    assert_true(rig_level(&rig)); /* the last messages leave */
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        size_t traps = 1;
        for (uint64_t gap = 0; traps > 0; gap++, points++) {
            pvm_reset(rig.pvm, durable_snapshot(begins[index - 1]));
            trap_arm(0, &gap, 1);
            run(index, index);
            traps = trap_done()->count;
            trap_arm(0, NULL, 0);
            run(1, PREBLOCKS); /* also what a trapped first run had read */
            run(1, 1);
            if (!model_agrees(&rig.model, pvm_durable(rig.pvm)))
                fail_msg("pre-block %llu, gap %llu", (unsigned long long)index,
                         (unsigned long long)gap);
        }
        durable_close(begins[index - 1]);
    }
    print_message("%llu points\n", (unsigned long long)points);
    assert_true(points > 100 * PREBLOCKS);
    finish();
}

/* A kernel does nothing with a configuration for an application that it does not have. */
static void a_kernel_has_only_its_own_application(void **state)
{
    static const uint8_t numbers[] = {MODEL_LOG, MODEL_OWN};

    (void)state;
    for (size_t i = 0; i < sizeof numbers; i++) {
        chain_open(&chain, 3, 1);
        rig_open_own(&rig, &chain, NULL, &numbers[i], 1, i == 0 ? &kernel : NULL);
        rig_begin(&rig);
        assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
        assert_int_equal(durable_has(pvm_durable(rig.pvm), durable_path("/accepted")), 0);
        finish();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_kernel_comes_to_the_native_state),
        cmocka_unit_test(one_trap_anywhere_changes_nothing),
        cmocka_unit_test(a_kernel_has_only_its_own_application),
    };

    rig_kernel_load(&kernel, KERNEL_OWN, KERNEL_OWN_LIBRARY);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
