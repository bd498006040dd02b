/* Goal: an epoch ends where its committee said, and the next committee is the one that it named, or none. Method: stories by
 * hand, records that break one rule each, and a trap at every host call. */
#include "tests/kernel/border.h"
#include "tests/kernel/slots.h"
#include "tests/unit/unit.h"

static struct blob body;

/* Pre-block 1 is ordinary, 2 the handover. */
static void append_epoch(uint32_t members)
{
    blob_free(&body);
    body = body_make(members);
    append();
    chain_append_handover(&chain, &body);
}

static void expect_handed_over(void)
{
    assert_int_equal(number_at("/index"), 2);
    assert_int_equal(number_at("/epoch"), 8);
    assert_true(holds("/authorities/8", body.data + 84, body.len - 84));
    assert_true(holds("/authorities/7", chain.record.data, chain.record.len));
    assert_true(holds("/fault/faulty", (uint8_t[4]){0}, 4));
    assert_false(has("/pages") || has("/pending") || has("/fault/handover") || has("/fault/fork"));
}

static void the_body_comes_in_each_mode(void **state)
{
    static struct slots slots;

    (void)state;
    for (unsigned mode = 0; mode < 3; mode++) {
        begin(mode);
        slots_attach(&slots, &rig);
        append_epoch(100);
        rig_headers(&rig, 1, 2);
        rig_pages(&rig, 1);
        if (mode == 2) slot_add(slots_publish(&slots, 1, 0, 2, 2), &chain, 2, 0, 3);
        levels(3);
        assert_int_equal(number_at("/epoch"), mode == 1 ? 8 : 7);
        if (mode == 0) rig_pages(&rig, 2);
        if (mode == 2) slots_name(&slots, (uint32_t[]){0}, 1);
        levels(1);
        expect_handed_over();
        slots_detach(&slots);
        end();
    }
}

static void only_the_next_committee_goes_on_and_not_before_its_time(void **state)
{
    struct blob message;

    (void)state;
    begin(0);
    append_epoch(4);
    post(1);
    post(2);
    const struct chain old = chain;
    change_committee();
    append();
    post(3);
    levels(1);
    expect_handed_over();

    message_headers(&message, &old, 1, 2);
    rig_junk(&rig, &message);
    for (uint8_t epoch = 7; epoch <= 8; epoch++) {
        chain.preblocks[2].header[1] = epoch;
        message_header(&message, &old, chain.preblocks[2].header);
        rig_junk(&rig, &message);
    }
    rig_headers(&rig, 2, 3);
    levels(1);
    expect_handed_over();
    post(3);
    levels(1);
    assert_int_equal(number_at("/counter"), 2);
    end();
}

/* In the handover's bundle, in one of its own, or in one that repeats the handover. */
static void what_the_old_epoch_signs_behind_its_end_is_a_fork(void **state)
{
    (void)state;
    for (uint64_t first = 1; first <= 3; first++) {
        begin(0);
        append_epoch(4);
        append();
        if (first > 1) rig_headers(&rig, 1, 2);
        rig_headers(&rig, first, 3);
        levels(1);
        assert_int_equal(number_at("/accepted"), 2);
        assert_true(holds("/fault/fork", chain.preblocks[2].header, 153));
        end();
    }
}

enum flaw {
    NETWORK,
    SAME_EPOCH,
    LATER_EPOCH,
    NOBODY,
    TOO_MANY,
    KEY_TWICE,
    NETWORK_KEY_TWICE,
    NO_STAKE,
    HUGE_STAKE,
    LARGE_QUORUM,
    SHORT,
    TINY,
    LONG,
    ENDLESS,
    FLAWS
};

static void make_flawed(enum flaw flaw)
{
    blob_free(&body);
    body = body_make(flaw == NOBODY ? 0 : flaw == TOO_MANY ? 101 : flaw == ENDLESS ? 200 : 91);
    uint8_t *first = body.data + BODY_MEMBER_AT(0);

    if (flaw == NETWORK) body.data[84 + 31] ^= 1;
    if (flaw == SAME_EPOCH) body.data[84 + 32]--;
    if (flaw == LATER_EPOCH) body.data[84 + 32]++;
    if (flaw == KEY_TWICE) memcpy(first + 68 * 90, first, 32);
    if (flaw == NETWORK_KEY_TWICE) memcpy(first + 68 * 90 + 32, first + 32, 32);
    if (flaw == NO_STAKE) first[64] = 0;
    if (flaw == HUGE_STAKE) memset(first + 64, 255, 4);
    for (int i = 0; flaw == LARGE_QUORUM && i < 4; i++)
        first[68 * i + 64] = 1; /* 61 of 91 */
    if (flaw == SHORT) body.len--;
    if (flaw == TINY) body.len = 1;
    if (flaw == LONG) blob_u8(&body, 0);
}

static void a_bad_record_ends_the_chain_and_not_the_bridge(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * FLAWS; i++) {
        if (i < FLAWS) begin(0);
        if (i >= FLAWS) begin_bridge(3);
        make_flawed((enum flaw)(i % FLAWS));
        chain_append_handover(&chain, &body);
        post(1);
        levels(1);
        append();
        post(2);
        levels(1);
        if (i >= FLAWS) expect_way_out();
        assert_int_equal(number_at("/fault/handover"), 1);
        assert_int_equal(number_at("/accepted"), 1);
        assert_int_equal(number_at("/epoch"), 7);
        assert_false(has("/authorities/8"));
        end();
    }
}

static void a_tree_that_breaks_behind_a_good_body_is_bad(void **state)
{
    struct blob message, root = {0};
    struct digest digest;

    (void)state;
    begin(0);
    append_epoch(100);
    struct chain_preblock *last = &chain.preblocks[1];
    blob_u8(&root, 1);
    blob_big(&root, 3 * 33, 4);
    for (int i = 0; i < 3; i++) { /* both pages of content, and one of hashes where none may be */
        blob_u8(&root, 0);
        blob_add(&root, last->pages[i].digest, 32);
    }
    crypto_hash_one(&digest, root.data, root.len);
    memcpy(last->header + 97, digest.bytes, 32);
    post(1);
    message_header(&message, &chain, last->header);
    rig_junk(&rig, &message);
    message_page(&message, &chain, 2, 0, &root);
    rig_junk(&rig, &message);
    rig_pages(&rig, 2);
    levels(1);
    assert_int_equal(number_at("/fault/handover"), 2);
    blob_free(&root);
    end();
}

static void a_trap_anywhere_changes_nothing(void **state)
{
    (void)state;
    begin(0);
    append_epoch(100);
    rig_headers(&rig, 1, 2);
    rig_pages(&rig, 1);
    rig_pages(&rig, 2);
    trap_everywhere(expect_handed_over);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_body_comes_in_each_mode),
        cmocka_unit_test(only_the_next_committee_goes_on_and_not_before_its_time),
        cmocka_unit_test(what_the_old_epoch_signs_behind_its_end_is_a_fork),
        cmocka_unit_test(a_bad_record_ends_the_chain_and_not_the_bridge),
        cmocka_unit_test(a_tree_that_breaks_behind_a_good_body_is_bad),
        cmocka_unit_test(a_trap_anywhere_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
