/* Goal: a header waits for its round's batch, and for nothing else. Method: plain calls with made-up times. */
#include "consensus/node/pacing/sealing.h"

#include "tests/unit/unit.h"

#define HEADER_US 1000000u
#define STORE_US  1500u
#define SEAL_US   (HEADER_US - STORE_US - SEALING_LEAD_US)

static struct sealing_batches batches(uint64_t sealed, uint64_t stored)
{
    return (struct sealing_batches){sealed, stored};
}

static void a_plan_stands_until_another_header_is_expected(void **state)
{
    struct sealing sealing = {0};

    (void)state;
    assert_false(sealing_plan(&sealing, batches(0, 0), UINT64_MAX, STORE_US));
    assert_true(sealing_plan(&sealing, batches(0, 0), HEADER_US, STORE_US));
    assert_false(sealing_plan(&sealing, batches(0, 0), HEADER_US, 2 * STORE_US));
    assert_false(sealing_plan(&sealing, batches(0, 0), UINT64_MAX, STORE_US));
    assert_int_equal(sealing.seal_us, SEAL_US);
}

static void a_header_waits_for_the_batch_that_was_asked_for(void **state)
{
    const uint64_t due_us = SEAL_US + SEALING_PATIENCE_US;
    struct sealing sealing = {0};

    (void)state;
    assert_true(sealing_plan(&sealing, batches(3, 3), HEADER_US, STORE_US));
    assert_int_equal(sealing_batch_due_us(&sealing, batches(3, 3), SEAL_US - 1), due_us);
    assert_int_equal(
        sealing_batch_due_us(&sealing, batches(3, 3), SEAL_US - SEALING_PATIENCE_US - 1), 0);
    assert_int_equal(sealing_batch_due_us(&sealing, batches(3, 3), sealing_end_us(&sealing)), 0);
    sealing_note_asked(&sealing, batches(5, 4)); /* full ones are under way, too */
    assert_int_equal(sealing_batch_due_us(&sealing, batches(6, 5), SEAL_US + 900), due_us);
    assert_int_equal(sealing_batch_due_us(&sealing, batches(7, 6), SEAL_US + 1000), 0);
}

/* Else its headers would be late for ever. */
static void a_member_that_catches_up_does_not_wait(void **state)
{
    struct sealing sealing = {0};

    (void)state;
    assert_true(sealing_plan(&sealing, batches(3, 3), HEADER_US, STORE_US));
    assert_int_equal(sealing_batch_due_us(&sealing, batches(3, 3), HEADER_US - 50000), 0);
}

static void a_member_without_clients_does_not_wait(void **state)
{
    struct sealing sealing = {0};

    (void)state;
    assert_true(sealing_plan(&sealing, batches(3, 3), HEADER_US - 100000, STORE_US));
    assert_true(sealing_plan(&sealing, batches(3, 3), HEADER_US, STORE_US));
    assert_int_equal(sealing_batch_due_us(&sealing, batches(3, 3), SEAL_US), 0);
}

/* One round that took long, as the first does when others start later, must not hold batches as long again. */
static void a_round_that_ends_early_has_its_batch_sealed_at_once(void **state)
{
    const uint64_t next_headers_us[] = {UINT64_MAX, 2 * HEADER_US};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct sealing sealing = {0};

        assert_false(sealing_is_overtaken(&sealing, HEADER_US, 1000));
        assert_true(sealing_plan(&sealing, batches(3, 3), HEADER_US, STORE_US));
        assert_false(sealing_is_overtaken(&sealing, HEADER_US, 2000));
        assert_true(sealing_is_overtaken(&sealing, next_headers_us[i], 3000));
        assert_int_equal(sealing_end_us(&sealing), 3000 + 2 * SEALING_PATIENCE_US);
        sealing_note_asked(&sealing, batches(3, 3));
        assert_false(sealing_is_overtaken(&sealing, next_headers_us[i], 4000));
    }
}

/* Before that it may need the records that would wait for it: votes, where disks are slow. */
static void a_header_is_not_waited_for_until_its_round_has_ended(void **state)
{
    struct sealing sealing = {0};

    (void)state;
    assert_true(sealing_plan(&sealing, batches(3, 3), HEADER_US, STORE_US));
    sealing_note_asked(&sealing, batches(3, 3));
    assert_false(sealing_is_overtaken(&sealing, HEADER_US, SEAL_US + 1000));
    assert_false(sealing.is_over);
    assert_false(sealing_is_overtaken(&sealing, UINT64_MAX, SEAL_US + 2000));
    assert_true(sealing.is_over);
    assert_true(sealing_plan(&sealing, batches(4, 4), 2 * HEADER_US, STORE_US));
    assert_false(sealing.is_over);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plan_stands_until_another_header_is_expected),
        cmocka_unit_test(a_header_waits_for_the_batch_that_was_asked_for),
        cmocka_unit_test(a_member_that_catches_up_does_not_wait),
        cmocka_unit_test(a_member_without_clients_does_not_wait),
        cmocka_unit_test(a_round_that_ends_early_has_its_batch_sealed_at_once),
        cmocka_unit_test(a_header_is_not_waited_for_until_its_round_has_ended),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
