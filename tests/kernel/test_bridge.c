/* Goal: deposits, forced transactions and withdrawals are applied and sent as docs/spec/kernel.md says, whatever committee, posters
 * and strangers do. Method: stories next to a model (bridge_model.h), in a flood of forgeries; each again as a state ahead of L1
 * gets it; a trap at every host call. With a file as argument, one story is written there for run_kernel.mjs. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/kernel/bridge_model.h"
#include "tests/kernel/native.h"
#include "tests/kernel/rig.h"
#include "tests/kernel/trap.h"
#include "tests/lib/short.h"
#include "tests/unit/unit.h"

#define TIMEOUT 3 /* as it is configured */
#define T       chain_stretch(TIMEOUT)

/* Sender, source and destination. */
#define ROUTE_BYTES 61u

static struct rig rig;
static struct chain chain;
static struct bridge_model model;
static struct rig_kernel compiled;
static struct durable *installed;
static uint64_t seed, sent;
static FILE *fixture;

static uint32_t below(uint32_t bound)
{
    return random_below(&seed, bound);
}

/* C leaves the order of operands open, so an expression draws at most one number. */
static uint64_t shifted(uint64_t number, uint32_t bits)
{
    return number << below(bits);
}

static void change_byte(uint8_t *byte)
{
    *byte ^= (uint8_t)(1 + below(255));
}

static uint64_t number_at(const char *path)
{
    return durable_number(pvm_durable(rig.pvm), durable_path(path));
}

static void print_hex(const char *before, struct bytes bytes)
{
    fputs(before, fixture);
    for (size_t i = 0; i < bytes.len; i++)
        fprintf(fixture, "%02x", bytes.data[i]);
    fputc('"', fixture);
}

/* ---- levels ---------------------------------------------------------------------------------- */

static void run(void)
{
    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    for (size_t i = 0; i < rig.count; i++) {
        if (fixture != NULL)
            print_hex(rig.internal[i] ? ", \"internal " : ", \"",
                      (struct bytes){rig.blobs[i].data, rig.blobs[i].len});
        blob_free(&rig.blobs[i]);
    }
    if (fixture != NULL) fputs("], [\"\"", fixture);
    rig.count = 0;
}

static void expect_message(struct bytes found, uint64_t first, uint64_t count)
{
    struct blob message;

    bridge_model_message(&message, &model, first, count);
    assert_int_equal(found.len, message.len);
    assert_memory_equal(found.data, message.data, message.len);
    blob_free(&message);
}

/* In kernel and model. What was withdrawn in the level before leaves. */
static void level(void)
{
    const struct bytes *outbox;

    run();
    const size_t count = pvm_outbox(&outbox, rig.pvm);
    assert_int_equal(count, u64_min((model.withdrawn - sent + 15) / 16, 100));
    for (size_t i = 0; i < count; i++) {
        expect_message(outbox[i], sent + 1, u64_min(model.withdrawn - sent, 16));
        sent = u64_min(sent + 16, model.withdrawn);
    }
    bridge_model_level(&model, rig.level - 1);
    assert_true(bridge_model_agrees(&model, pvm_durable(rig.pvm)));
}

static void levels(int count)
{
    while (count-- > 0)
        level();
}

static void begin(uint64_t story)
{
    static const uint8_t own = MODEL_OWN;

    seed = story;
    sent = 0;
    chain_open(&chain, story, 1);
    chain.timeout = TIMEOUT;
    memset(&model, 0, sizeof model);
    model.chain = &chain;
    rig_open_own(&rig, &chain, NULL, &own, 1, rig_entry == NULL ? &compiled : NULL);
    level();
    installed = durable_snapshot(pvm_durable(rig.pvm));
}

static void end(void)
{
    durable_close(installed);
    bridge_model_close(&model);
    rig_close(&rig);
    chain_close(&chain);
}

/* ---- what comes ------------------------------------------------------------------------------ */

/* For bank.c: a withdrawal that is good, or with 0 anything. */
static struct blob order_of(char kind)
{
    const bool wild = kind == 0;
    struct blob order = {0};

    blob_u8(&order, (uint8_t)(wild ? "wwwtox"[below(6)] : kind));
    blob_u8(&order, wild ? below(3) : 0);
    for (int i = 0; i < 21; i++)
        blob_u8(&order, below(wild ? 5 : 4));
    blob_little(&order, wild ? shifted(below(100), 50) : 1 + below(1000), 8);
    return order;
}

/* Into the level and the model; the message may still be changed. */
static struct blob *add_item(struct blob data, uint64_t mutez)
{
    struct blob message;

    model.items[model.count] = (struct bridge_item){data, mutez, false, rig.level};
    bridge_model_transfer(&message, &chain, &model.items[model.count++]);
    rig_internal(&rig, &message);
    return &rig.blobs[rig.count - 1];
}

/* Batches of so many transactions each. */
static void add_preblock(uint64_t delayed, uint32_t count, uint32_t transactions, char kind)
{
    struct chain_batch batches[3] = {0};

    for (uint32_t i = 0; i < count * transactions; i++) {
        struct blob order = order_of(kind);
        batch_add(&batches[i / transactions], order.data, order.len);
        blob_free(&order);
    }
    chain.delayed = delayed;
    chain_append(&chain, batches, count, 0);
}

static void post_header(void)
{
    model.accepted++;
    rig_headers(&rig, model.accepted, model.accepted);
}

/* The manifest, and the first batches. */
static void post_batches(uint64_t index, uint32_t count)
{
    const struct chain_preblock *preblock = &chain.preblocks[index - 1];

    for (int page = 0; count > 0 && page < preblock->pages_count; page++)
        if (page <= preblock->batches[count - 1].root_page || page == preblock->pages_count - 1)
            rig_page(&rig, index, page, 0);
    model.whole[index - 1] = (uint32_t)u64_max(model.whole[index - 1], count);
}

static void ask_again(uint64_t first, unsigned width)
{
    struct blob message;

    message_frame(&message, &chain, 6);
    blob_little(&message, first, width);
    rig_junk(&rig, &message);
}

/* Of another contract, to another rollup, cut short, of another kind, or posted by anybody. */
static void add_forgery(void)
{
    struct bridge_item item = {.data = order_of(0), .mutez = below(2) * 5000000};
    const uint32_t kind = below(6);
    struct blob message;

    bridge_model_transfer(&message, &chain, &item);
    if (kind == 0) change_byte(&message.data[message.len - ROUTE_BYTES + below(20)]);
    if (kind == 1) change_byte(&message.data[message.len - 1 - below(20)]);
    if (kind == 2) message.len = 1 + below((uint32_t)message.len - 1);
    if (kind == 3) message.data[1] = (uint8_t)(1 + below(255));
    (kind < 4 ? rig_internal : rig_junk)(&rig, &message);
    const uint32_t first = below(20);
    if (kind == 5) ask_again(first, below(9));
    blob_free(&item.data);
}

/* ---- ahead of L1 ----------------------------------------------------------------------------- */

static void take_lists(void *tree, struct bytes path, struct bytes value)
{
    if (memcmp(path.data, "/log", 4) == 0 || memcmp(path.data, "/for", 4) == 0)
        durable_set(tree, path, value);
}

/* The rollup again from its start, with both lists as they are now, and every pre-block whole as soon as it comes. */
static void redo_ahead(void)
{
    struct durable *tree = durable_snapshot(installed);

    durable_compare(NULL, pvm_durable(rig.pvm),
                    &(struct durable_diff){.set = take_lists, .context = tree});
    durable_write(tree, durable_path("/bridge"), 20, (struct bytes){(const uint8_t *)"\0\0\0", 4});
    pvm_reset(rig.pvm, tree);
    for (uint64_t index = 1; index <= chain.count + 20u; index++) {
        if (index <= chain.count) rig_headers(&rig, index, index);
        if (index <= chain.count) rig_pages(&rig, index);
        run();
    }
}

static void expect_the_same_ahead(void)
{
    struct digest on_l1, ahead;

    durable_hash(&on_l1, pvm_durable(rig.pvm), durable_path("/state"));
    redo_ahead();
    durable_hash(&ahead, pvm_durable(rig.pvm), durable_path("/state"));
    assert_memory_equal(&on_l1, &ahead, sizeof ahead);
    assert_int_equal(number_at("/withdrawals"), 0);
}

/* ---- stories --------------------------------------------------------------------------------- */

/* Users come; committee and posters do their work in some seasons only. */
static void play(uint32_t forgeries)
{
    uint32_t season = 0;

    for (int i = 0; i < 45; i++) {
        if (i % 9 == 0) season = below(8);
        for (uint32_t left = below(3); left > 0; left--) {
            for (uint32_t f = 0; f < forgeries; f++)
                add_forgery();
            const uint64_t mutez = below(2) == 0 ? 0 : shifted(1 + below(100), 45);
            add_item(order_of(0), mutez);
        }
        const uint32_t more = season & 1 ? 0 : below((uint32_t)(model.count - chain.delayed) + 1);
        const uint32_t batches = below(4);
        if (below(3) > 0) add_preblock(chain.delayed + more, batches, 1 + below(3), 0);
        while (season != 2 && model.accepted < chain.count && below(5) > 0)
            post_header();
        for (uint64_t index = model.applied + 1; index <= model.accepted; index++) {
            const uint32_t count = chain.preblocks[index - 1].batches_count;
            post_batches(index, season & 4 ? count / 2 : count);
        }
        level();
    }
    while (model.accepted < chain.count)
        post_header();
    for (uint64_t index = model.applied + 1; index <= chain.count; index++)
        post_batches(index, chain.preblocks[index - 1].batches_count);
    levels(T + 3);
    assert_int_equal(model.done, model.count);
}

static void any_story_is_the_models_on_l1_and_ahead_of_it(void **state)
{
    const uint64_t stories = short_or_full(10, 40);
    uint64_t forcings = 0, withdrawn = 0;

    (void)state;
    for (uint64_t story = 1; story <= stories; story++) {
        begin(story);
        play(story % 10 == 0 ? 1000 : 5);
        forcings += model.forcings;
        withdrawn += model.withdrawn;
        expect_the_same_ahead();
        end();
    }
    assert_true(2 * forcings > 5 * stories && 2 * withdrawn > 5 * stories);
}

static void a_censor_delays_by_t_and_who_withholds_by_2t(void **state)
{
    (void)state;
    for (int withholds = 0; withholds <= 1; withholds++) {
        begin(1);
        add_item(order_of('x'), 0);
        add_preblock(0, 1, 1, 'x');
        add_preblock((uint64_t)withholds, 0, 0, 'x');
        post_header();
        post_header();
        levels(1 + (T << withholds));
        assert_int_equal(number_at("/state/app/count"), 0);
        level();
        assert_int_equal(number_at("/state/app/count"), 1);
        end();
    }
}

static void a_quorum_cannot_order_what_l1_never_had(void **state)
{
    (void)state;
    begin(1);
    add_item(order_of('x'), 7);
    add_preblock(2, 0, 0, 'x');
    add_preblock(0, 0, 0, 'x');
    rig_headers(&rig, 1, 1);
    rig_headers(&rig, 1, 2); /* nor behind a header that looks harmless */
    levels(T + 2);
    assert_int_equal(number_at("/accepted"), 0);
    assert_int_equal(number_at("/state/locked"), 7);
    end();
}

static void change_settings(unsigned mode, uint32_t notice, uint64_t number)
{
    struct blob all = {0}, message;
    struct digest digest;

    blob_u8(&all, 5);
    blob_add(&all, chain.address, 20);
    blob_little(&all, 1000000, 4);
    chain_settings(&all, mode);
    all.len -= 12;
    blob_little(&all, notice, 4);
    blob_little(&all, number, 8);
    crypto_hash_one(&digest, all.data, all.len);
    message_frame(&message, &chain, 5);
    blob_add(&message, all.data + 21, all.len - 21);
    blob_quorum(&message, &chain, 15, digest.bytes, (const uint8_t[]){0}, 1);
    rig_junk(&rig, &message);
    blob_free(&all);
    level();
}

static bool has(const char *path)
{
    return durable_has(pvm_durable(rig.pvm), durable_path(path));
}

static void a_quorum_cannot_shorten_the_notice_of_settings(void **state)
{
    (void)state;
    for (int wraps = 0; wraps <= 1; wraps++) {
        const uint32_t notice = wraps ? UINT32_MAX : 1;

        begin(1);
        change_settings(0, notice, 1);
        levels(14 * T);
        assert_false(has("/settings/next"));
        change_settings(2, notice, 2);
        levels(14 * T - 1);
        assert_true(has("/settings/next"));
        level();
        assert_int_equal(has("/settings/next"), wraps);
        end();
    }
}

static void a_quorum_cannot_go_over_to_reveal(void **state)
{
    (void)state;
    begin(1);
    for (unsigned mode = 1; mode <= 2; mode++) {
        change_settings(mode, CHAIN_NOTICE, 1);
        assert_int_equal(durable_has(pvm_durable(rig.pvm), durable_path("/settings/next")),
                         mode == 2);
    }
    end();
}

static void spoil(struct blob *message, size_t at, uint8_t bits, size_t cut)
{
    uint8_t *route = message->data + message->len - ROUTE_BYTES;

    message->data[at] ^= bits;
    memmove(route - cut, route, ROUTE_BYTES);
    message->len -= cut;
    model.items[model.count - 1].malformed = true;
}

/* Every bit of a deposit but those of its amount, the ticketer's too; every length. */
static void what_the_bridge_would_not_send_is_kept_and_gives_nothing(void **state)
{
    const struct blob nobody = {0};
    struct blob longest = {0};

    (void)state;
    begin(1);
    const size_t len = add_item(nobody, 5)->len - ROUTE_BYTES;
    for (size_t at = 2; at < len; at++) {
        for (unsigned bit = at == len - 1 ? 6 : 0; bit < 8; bit++)
            spoil(add_item(nobody, 5), at, (uint8_t)(1u << bit), 0);
        spoil(add_item(nobody, 5), 0, 0, at - 1);
    }
    spoil(add_item(nobody, 0), 0, 0, 0);
    spoil(add_item(nobody, 1ull << 62), 0, 0, 0);
    while (longest.len < 4096 - ROUTE_BYTES - 9)
        blob_u8(&longest, 'x');
    add_item(longest, 0);
    levels(T + 2);
    assert_int_equal(number_at("/state/locked"), 5);
    assert_int_equal(number_at("/state/app/count"), 2);
    end();
}

static void a_full_outbox_loses_nothing_and_old_items_go(void **state)
{
    const struct bytes *outbox;

    (void)state;
    begin(1);
    add_item(order_of('x'), 1000000000);
    while (model.count < 4500) {
        add_item(order_of('w'), 0);
        if (rig.count == 2000) level();
    }
    levels(20 * T);
    assert_int_equal(sent, 4499);
    assert_int_equal(durable_list_size(pvm_durable(rig.pvm), durable_path("/log")), 1 + 4096);
    ask_again(1, 8); /* too early */
    levels(10);
    for (uint64_t first = 0; first < 1000; first++)
        ask_again(first / 2, 8);
    run();
    assert_int_equal(pvm_outbox(&outbox, rig.pvm), 10);
    for (uint64_t i = 0; i < 10; i++)
        expect_message(outbox[i], 1 + 16 * i, 16);
    end();
}

/* Traps use up the runs of a level, so it ends between two transactions, the second marked as one that traps. After the
 * forced item it does not. */
static void items_are_forced_into_the_middle_of_a_batch(void **state)
{
    struct bytes forcing;

    (void)state;
    begin(1);
    add_item(order_of('x'), 0);
    levels(T);
    add_preblock(0, 1, 1010, 'o');
    post_header();
    post_batches(1, 1);
    run();
    assert_int_equal(number_at("/index"), 0);
    run();
    assert_int_equal(number_at("/state/app/count"), 3);
    assert_true(durable_value(&forcing, pvm_durable(rig.pvm), durable_path("/forced/1")));
    assert_true(forcing.data[13] > 0); /* transaction */
    expect_the_same_ahead();
    end();
}

/* A kernel that ends runs itself may be anywhere. Ahead of L1 the batch is one step, and what it gathered must not go with an
 * item that traps. */
static void a_forced_place_divides_a_step(void **state)
{
    (void)state;
    for (uint64_t at = 0; at <= 4; at++) {
        const uint64_t forcing[4] = {0, at << 32, 0, 2};

        begin(1);
        add_item(order_of('t'), 0);
        add_item(order_of('o'), 0);
        add_preblock(0, 1, 4, 'x');
        level();
        durable_set(pvm_durable(rig.pvm), durable_path("/forced/1"),
                    (struct bytes){(const uint8_t *)forcing, sizeof forcing});
        durable_set_number(pvm_durable(rig.pvm), durable_path("/forced"), 1);
        redo_ahead();
        assert_int_equal(number_at("/state/app/count"), 5 - at % 2);
        end();
    }
}

/* ---- traps ----------------------------------------------------------------------------------- */

/* A message that comes again must be the same, or the bridge's memory of first numbers would not do. */
static void collect_outbox(struct digest *known, size_t *count)
{
    const struct bytes *outbox;

    for (size_t i = 0; i < pvm_outbox(&outbox, rig.pvm); i++) {
        struct digest digest;
        size_t at = 0;

        crypto_hash_one(&digest, outbox[i].data, outbox[i].len);
        while (at < *count && !digest_equal(&known[at], &digest))
            at++;
        if (at < *count) continue;
        known[(*count)++] = digest;
        const uint64_t receivers = (outbox[i].len - 102) / 31;
        expect_message(outbox[i], sent + 1, receivers);
        sent += receivers;
    }
}

static void a_trap_anywhere_loses_and_doubles_nothing(void **state)
{
    uint64_t gap = 0;

    (void)state;
    begin(1);
    add_item(order_of('x'), 1000000);
    for (int i = 0; i < 4; i++)
        add_item(order_of('w'), 0);
    add_preblock(2, 2, 9, 'w');
    level();
    struct durable *before = durable_snapshot(pvm_durable(rig.pvm));
    const int32_t first = rig.level;
    post_header();
    post_batches(1, 2);
    levels(T + 3);
    trap_attach(rig.pvm, rig.entry);
    do {
        struct digest known[32];
        size_t count = 0;

        pvm_reset(rig.pvm, durable_snapshot(before));
        trap_arm(0, &gap, 1);
        for (rig.level = first, sent = 0; rig.level < first + T + 4;) {
            rig_headers(&rig, 1, 1);
            post_batches(1, rig.level < first + 2 ? 1 + (rig.level > first) : 2);
            run();
            collect_outbox(known, &count);
        }
        if (!bridge_model_agrees(&model, pvm_durable(rig.pvm)) || sent != 22)
            fail_msg("gap %d", (int)gap);
        gap++;
    } while (trap_done()->count > 0);
    assert_true(gap > 500);
    durable_close(before);
    end();
}

/* The machine gives a message once. Nothing in the first run depends on what is in one, so this cannot be brought about. */
static void a_trap_in_the_log_costs_the_item_at_hand_alone(void **state)
{
    uint64_t gap = 1; /* the flag for another run is set */
    struct bytes item;

    (void)state;
    begin(1);
    trap_attach(rig.pvm, rig.entry);
    do {
        pvm_reset(rig.pvm, durable_snapshot(installed));
        trap_arm(0, &gap, 1);
        add_item(order_of('x'), 5);
        add_item(order_of('x'), 0);
        run();
        assert_true(number_at("/log") >= 1);
        assert_true(durable_value(&item, pvm_durable(rig.pvm), durable_path("/log/1")));
        assert_int_equal(item.len, item.data[26] == 5 ? 63 : 104);
        gap++;
    } while (trap_done()->count > 0);
    end();
}

/* `digest` is that of the page below, and then its own. */
static void post_repeating_page(struct digest *digest, unsigned kind)
{
    const unsigned count = kind == PAGE_HASHES ? 121 : 125;
    struct blob page = {0}, message;

    blob_u8(&page, kind);
    blob_big(&page, count * (32 + kind), 4);
    for (unsigned i = 0; i < count; i++) {
        if (kind == PAGE_HASHES) blob_u8(&page, 0);
        blob_add(&page, digest->bytes, 32);
    }
    crypto_hash_one(digest, page.data, page.len);
    message_page(&message, &chain, 1, 0, &page);
    rig_junk(&rig, &message);
    blob_free(&page);
}

static void four_pages_do_not_stop_the_rollup(void **state)
{
    const uint64_t calls_max = 20000;
    struct digest root = {{1}};
    struct blob message;

    (void)state;
    begin(1);
    add_preblock(0, 0, 0, 'x');
    for (int i = 0; i < 4; i++)
        post_repeating_page(&root, i == 1 ? PAGE_CONTENT : PAGE_HASHES);
    memcpy(chain.preblocks[0].header + 97, root.bytes, 32);
    message_header(&message, &chain, chain.preblocks[0].header);
    rig_junk(&rig, &message);
    trap_attach(rig.pvm, rig.entry);
    trap_arm(0, &calls_max, 1);
    run();
    assert_int_equal(number_at("/accepted"), 1);
    assert_int_equal(trap_done()->count, 0);
    end();
}

/* ---- for another engine ---------------------------------------------------------------------- */

static void print_value(void *separator, struct bytes path, struct bytes value)
{
    if (memcmp(path.data, "/ker", 4) == 0 || memcmp(path.data, "/rea", 4) == 0) return;
    fprintf(fixture, "%c\"%.*s", *(char *)separator, (int)path.len, (const char *)path.data);
    print_hex("\": \"", value);
    *(char *)separator = ',';
}

static int write_fixture(const char *path)
{
    struct bytes kernel;
    char separator = '{';

    fixture = fopen(path, "w");
    CHECK(fixture != NULL);
    fputs("{\"levels\": [[\"\"", fixture);
    begin(5);
    play(5);
    levels(20 * T);
    ask_again(1, 8);
    run();
    rig_begin(&rig); /* the fixture ends with an empty level */
    CHECK(pvm_finish(rig.pvm) == PVM_LEVEL_DONE);
    CHECK(model.forcings > 0 && model.withdrawn > 0 && model.faults > 0);
    CHECK(durable_value(&kernel, pvm_durable(rig.pvm), durable_path("/kernel/boot.wasm")));
    print_hex("]], \"kernel\": \"", kernel);
    print_hex(", \"address\": \"", (struct bytes){chain.address, sizeof chain.address});
    fprintf(fixture, ", \"applied\": %d, \"state\": ", (int)model.applied);
    durable_compare(NULL, pvm_durable(rig.pvm),
                    &(struct durable_diff){.set = print_value, .context = &separator});
    fputs("}}\n", fixture);
    end();
    return fclose(fixture);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_story_is_the_models_on_l1_and_ahead_of_it),
        cmocka_unit_test(a_censor_delays_by_t_and_who_withholds_by_2t),
        cmocka_unit_test(a_quorum_cannot_order_what_l1_never_had),
        cmocka_unit_test(a_quorum_cannot_go_over_to_reveal),
        cmocka_unit_test(what_the_bridge_would_not_send_is_kept_and_gives_nothing),
        cmocka_unit_test(a_quorum_cannot_shorten_the_notice_of_settings),
        cmocka_unit_test(a_full_outbox_loses_nothing_and_old_items_go),
        cmocka_unit_test(items_are_forced_into_the_middle_of_a_batch),
        cmocka_unit_test(a_forced_place_divides_a_step),
        cmocka_unit_test(a_trap_anywhere_loses_and_doubles_nothing),
        cmocka_unit_test(a_trap_in_the_log_costs_the_item_at_hand_alone),
        cmocka_unit_test(four_pages_do_not_stop_the_rollup),
    };

    rig_kernel_load(&compiled, KERNEL_BANK, KERNEL_BANK_LIBRARY);
    return argc > 1 ? write_fixture(argv[1]) : cmocka_run_group_tests(tests, NULL, NULL);
}
