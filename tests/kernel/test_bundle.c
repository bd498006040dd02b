/* Bundles against a poster that forges, reorders, withholds and floods. The kernel must store only
 * certified bytes, and must reach the state that the model predicts for headers and pages. */
#include "rollup-kernel/kernel/inbox.h"
#include "tests/kernel/border.h"
#include "tests/kernel/slots.h"
#include "tests/unit/unit.h"

enum { INBOX, REVEAL, DAL };
enum { HEADERS = 0, PAYLOAD = BUNDLE_PAYLOAD, SIGNED = BUNDLE_SIGNED };

#define FRAME 22u

static void append_many(int count)
{
    while (count-- > 0)
        append();
}

static void add_bundle(uint64_t first, uint64_t last, unsigned flags)
{
    struct blob message;

    message_frame(&message, &chain, 3);
    blob_bundle(&message, &chain, first, last, flags);
    rig_junk(&rig, &message);
}

static void expect_nothing_stored(void)
{
    assert_false(has("/certified") || has("/pending") || has("/pages") || has("/deferred"));
}

/* The whole storage equals the model's after the same chain came as headers and pages. */
static void expect_all_applied(void)
{
    rig.model.accepted = rig.model.applied = chain.count;
    rig.model.level = rig.level - 1;
    assert_true(model_agrees(&rig.model, pvm_durable(rig.pvm)));
}

static void the_order_in_a_level_does_not_matter(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        uint64_t random = seed;
        begin(INBOX);
        append_many(60);
        add_bundle(60, 60, SIGNED);
        for (uint64_t last = 60, count; last > 0; last -= count) {
            count = u64_min(last, 1 + random_below(&random, 9));
            const unsigned flags = random_below(&random, 3) > 0 ? PAYLOAD : HEADERS;
            add_bundle(last - count + 1, last, flags);
            for (uint64_t i = 0; flags == HEADERS && i < count; i++)
                rig_pages(&rig, last - i);
        }
        rig_shuffle(&rig, &random);
        levels(1);
        expect_all_applied();
        end();
    }
}

static void one_certificate_covers_headers_of_later_levels(void **state)
{
    (void)state;
    begin(INBOX);
    append_many(60);
    add_bundle(1, 59, PAYLOAD);
    levels(1);
    expect_nothing_stored();
    add_bundle(41, 60, SIGNED | PAYLOAD);
    add_bundle(1, 39, PAYLOAD); /* header 40 is missing */
    levels(1);
    assert_true(has("/certified/41") && has("/pages/60"));
    assert_false(has("/certified/39") || has("/pages/1"));
    add_bundle(40, 40, HEADERS);
    levels(1);
    rig_pages(&rig, 40);
    add_bundle(2, 39, PAYLOAD);
    levels(1);
    assert_int_equal(number_at("/accepted"), 0);
    post(1);
    levels(1);
    expect_all_applied();
    end();
}

/* Against a certificate, against the next header, and against the bundle's own last header. */
static void a_changed_or_cut_bundle_stores_nothing(void **state)
{
    (void)state;
    for (uint64_t anchor = 2; anchor <= 4; anchor++) {
        const unsigned flags = anchor == 2 ? SIGNED | PAYLOAD : PAYLOAD;
        begin(INBOX);
        append_many(4);
        if (anchor > 2) add_bundle(anchor, anchor, SIGNED);
        levels(1);
        for (size_t at = FRAME, len = FRAME + 1; at < len; at++) {
            add_bundle(1, 3, flags);
            add_bundle(1, 3, flags);
            len = rig.blobs[0].len;
            rig.blobs[0].data[at] ^= (uint8_t)(1u << at % 8);
            rig.blobs[1].len = anchor == 3 ? FRAME : at; /* header 3 certifies a cut after 2 */
            levels(1);
            assert_false(has("/pages") || has("/pending") || has("/certified/2") ||
                         has("/fault/fork"));
            assert_int_equal(number_at("/accepted"), 0);
        }
        add_bundle(1, 3, flags);
        levels(1);
        assert_int_equal(number_at("/index"), 3);
        end();
    }
}

static void less_than_a_quorum_certifies_nothing(void **state)
{
    (void)state;
    begin(INBOX);
    append_many(3);
    chain.quorum--;
    add_bundle(2, 3, SIGNED | PAYLOAD);
    levels(1);
    expect_nothing_stored();
    end();
}

static void a_certified_fork_is_recorded_and_not_accepted(void **state)
{
    (void)state;
    for (uint64_t last = 2; last <= 4; last++) {
        begin(INBOX);
        append_many(2);
        add_bundle(1, 2, SIGNED);
        levels(1);
        chain_close(&chain);
        chain_open(&chain, 1, 4);
        chain.interval_ms++;
        append_many(4);
        add_bundle(1, last, SIGNED);
        levels(1);
        assert_true(holds("/fault/fork", chain.preblocks[last == 2 ? 1 : 2].header, 153));
        assert_int_equal(number_at("/accepted"), 2);
        assert_false(has("/certified"));
        end();
    }
}

/* The old keys sign beyond their handover: before it is accepted, before it is applied, and after. */
static void an_epoch_leaves_no_header_behind_its_handover(void **state)
{
    (void)state;
    for (uint64_t first = 3; first <= 4; first++) {
        begin(INBOX);
        struct blob body = body_make(4);
        append();
        chain_append_handover(&chain, &body);
        append_many(3);
        for (int step = 0; step < 3; step++) {
            add_bundle(first, 5, SIGNED);
            if (step == 0) add_bundle(1, 2, SIGNED | PAYLOAD);
            if (step == 1) rig_pages(&rig, 2);
            levels(1);
            assert_int_equal(number_at("/accepted"), 2);
            assert_false(has("/certified"));
        }
        assert_int_equal(number_at("/epoch"), 8);
        assert_true(has("/fault/fork"));
        blob_free(&body);
        end();
    }
}

static void a_header_cannot_order_a_bridge_item_that_l1_lacks(void **state)
{
    (void)state;
    begin_bridge(5);
    append();
    chain.delayed = 1;
    append();
    add_bundle(1, 2, SIGNED);
    levels(2);
    assert_int_equal(number_at("/accepted"), 1);
    durable_set_number(pvm_durable(rig.pvm), durable_path("/log"), 1);
    levels(1);
    assert_int_equal(number_at("/accepted"), 2);
    end();
}

static void headers_are_revealed_from_one_certificate(void **state)
{
    (void)state;
    begin(REVEAL);
    append_many(60);
    add_bundle(60, 60, HEADERS);
    levels(1);
    assert_int_equal(rig.reveals, 0);
    add_bundle(60, 60, SIGNED);
    levels(1);
    expect_all_applied();
    end();
}

static void a_slot_brings_its_own_headers(void **state)
{
    static struct slots slots;
    struct chain_batch batches[CHAIN_BATCHES_MAX];
    uint64_t random = 1;

    (void)state;
    begin(DAL);
    slots_attach(&slots, &rig);
    for (uint32_t i = 0; i < CHAIN_BATCHES_MAX; i++) /* trees of two levels for both */
        batch_random(&batches[i], &random, i == 0 ? 100 : 1, 300);
    chain_append(&chain, batches, CHAIN_BATCHES_MAX, 0);
    append();
    for (uint32_t is_signed = 0; is_signed < 2; is_signed++) {
        struct slots_slot *slot = slots_publish(&slots, 1, 0, 1, 2);
        struct blob bundle = {0};
        blob_bundle(&bundle, &chain, 1, 2, is_signed ? SIGNED | PAYLOAD : PAYLOAD);
        slot_set_bundle(slot, &bundle);
        blob_free(&bundle);
        levels(3);
        slots_name(&slots, &is_signed, 1);
        levels(1);
        assert_int_equal(number_at("/index"), 2 * is_signed);
        expect_nothing_stored();
    }
    expect_all_applied();
    slots_detach(&slots);
    end();
}

/* Each forgery has three signatures. The real pages come first, and their bundle last, in two messages. */
static void forged_certificates_cost_runs_and_keep_nothing_out(void **state)
{
    struct blob part;

    (void)state;
    begin(INBOX);
    append_many(2);
    rig_pages(&rig, 1);
    rig_pages(&rig, 2);
    for (uint32_t i = 0; i < INBOX_SIGNATURES_MAX - 10; i++) {
        add_bundle(2, 2, SIGNED);
        rig.blobs[rig.count - 1].data[FRAME + 60] ^= 1;
    }
    add_bundle(1, 2, SIGNED);
    struct blob whole = rig.blobs[--rig.count];
    message_frame(&part, &chain, 7);
    blob_add(&part, whole.data + 100, whole.len - 100);
    rig_junk(&rig, &part);
    whole.data[FRAME - 1] = 8;
    whole.len = 100;
    rig_junk(&rig, &whole);
    const uint64_t runs = pvm_runs(rig.pvm);
    levels(1);
    assert_int_equal(pvm_runs(rig.pvm) - runs, 3 + 1);
    expect_all_applied();
    end();
}

/* The item came at level 0, and the inbox of this level ends in a deferred run. */
static void a_flood_does_not_delay_forced_items(void **state)
{
    (void)state;
    begin_bridge(1);
    append();
    durable_set_number(pvm_durable(rig.pvm), durable_path("/log"), 1);
    durable_set_number(pvm_durable(rig.pvm), durable_path("/log/1"), 0);
    for (uint32_t i = 0; i < INBOX_SIGNATURES_MAX / 2; i++) {
        add_bundle(1, 1, SIGNED);
        rig.blobs[i].data[FRAME + 60] ^= 1;
    }
    levels(1);
    assert_int_equal(number_at("/forced"), 1);
    expect_nothing_stored();
    end();
}

static void expect_three_applied(void)
{
    assert_int_equal(number_at("/index"), 3);
    assert_true(holds("/digest", chain.preblocks[2].digest, 32));
    assert_false(has("/fault/fork"));
    expect_nothing_stored();
}

static void a_trap_at_any_host_call_loses_no_pre_block(void **state)
{
    (void)state;
    begin(INBOX);
    append_many(3);
    add_bundle(3, 3, SIGNED | PAYLOAD);
    add_bundle(1, 2, PAYLOAD);
    trap_everywhere(expect_three_applied);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_order_in_a_level_does_not_matter),
        cmocka_unit_test(one_certificate_covers_headers_of_later_levels),
        cmocka_unit_test(a_changed_or_cut_bundle_stores_nothing),
        cmocka_unit_test(less_than_a_quorum_certifies_nothing),
        cmocka_unit_test(a_certified_fork_is_recorded_and_not_accepted),
        cmocka_unit_test(an_epoch_leaves_no_header_behind_its_handover),
        cmocka_unit_test(a_header_cannot_order_a_bridge_item_that_l1_lacks),
        cmocka_unit_test(headers_are_revealed_from_one_certificate),
        cmocka_unit_test(a_slot_brings_its_own_headers),
        cmocka_unit_test(forged_certificates_cost_runs_and_keep_nothing_out),
        cmocka_unit_test(a_flood_does_not_delay_forced_items),
        cmocka_unit_test(a_trap_at_any_host_call_loses_no_pre_block),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
