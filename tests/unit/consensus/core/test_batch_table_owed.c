/* Goal: what is owed is kept as long as it must be, and nobody can make that for ever. Method: one table, by hand. */
#include "tests/unit/consensus/core/batch_table_fixture.h"

/* Its author can prove what it never gives out, and name it in every round: the epoch would never end. */
static void no_header_of_another_keeps_a_missing_debt(void **state)
{
    struct fixture fixture;
    const struct batch_stored never = stored_make(1, 3, 100);

    (void)state;
    fixture_open(&fixture, 4);
    const uint32_t entry = name(&fixture, &never, 3, 5);
    batch_table_prove(&fixture.table, entry, &(struct vertex_ref){.round = 5, .author = 3},
                      TABLE_HEADERS);
    batch_table_mark_debts(&fixture.table);
    (void)name(&fixture, &never, 3, 40);
    assert_int_equal(batch_table_stale_named(&fixture.table, BATCH_LIST_MISSING, 5, 5000), entry);
    fixture_close(&fixture);
}

/* Its bytes gave the lie to the header that proved it. */
static void no_header_of_another_keeps_a_debt_that_lost_its_proof(void **state)
{
    struct fixture fixture;
    const struct batch_stored real = stored_make(1, 3, 100);
    struct batch_stored said = real;

    (void)state;
    fixture_open(&fixture, 4);
    said.info.id.number = 77;
    const uint32_t entry = name(&fixture, &said, 3, 5);
    batch_table_prove(&fixture.table, entry, &(struct vertex_ref){.round = 5, .author = 3},
                      TABLE_HEADERS);
    batch_table_mark_debts(&fixture.table);
    (void)store(&fixture, &real, 6);
    (void)name(&fixture, &real, 3, 40);
    assert_int_equal(batch_table_stale_named(&fixture.table, BATCH_LIST_NAMED, 5, 5000), entry);
    fixture_close(&fixture);
}

/* As at a start, when a collected row is read before a live one. */
static void a_missing_batch_is_wanted_while_its_proof_is_live(void **state)
{
    struct fixture fixture;
    const struct batch_stored missing = stored_make(1, 3, 100);

    (void)state;
    fixture_open(&fixture, 4);
    for (round_t round = 5; round <= 65; round += 60) {
        batch_table_prove(&fixture.table, name(&fixture, &missing, 3, round),
                          &(struct vertex_ref){.round = round, .author = 3}, TABLE_HEADERS);
    }
    assert_int_equal(batch_table_stale_named(&fixture.table, BATCH_LIST_MISSING, 64, 5000),
                     BATCH_NONE);
    assert_int_not_equal(batch_table_stale_named(&fixture.table, BATCH_LIST_MISSING, 65, 5000),
                         BATCH_NONE);
    fixture_close(&fixture);
}

/* A header adopts few: else a bad member's ever new batches would keep an older one back for ever. */
static void batches_of_others_are_named_again_in_turn(void **state)
{
    struct fixture fixture;
    const struct batch_stored own = stored_make(9, 0, 100);
    uint32_t entries[3];

    (void)state;
    fixture_open(&fixture, 4);
    entries[2] = store(&fixture, &own, 3);
    for (uint32_t i = 0; i < 2; i++) {
        const struct batch_stored stored = stored_make(1 + i, 2, 10);

        entries[i] = store(&fixture, &stored, 3);
        batch_table_rename_later(&fixture.table, name(&fixture, &stored, 2, 3), 9000);
        (void)batch_table_rename_due(&fixture.table, 9000);
    }
    uint32_t at = fixture.table.lists[BATCH_LIST_NAMEABLE].first;
    for (uint32_t i = 0; i < 3; i++, at = batch_table_entry(&fixture.table, at)->next)
        assert_int_equal(at, entries[i]);
    fixture_close(&fixture);
}

static void what_is_owed_keeps_history_from_when_it_was_stored(void **state)
{
    struct fixture fixture;
    const struct batch_stored stored = stored_make(1, 2, 10);

    (void)state;
    fixture_open(&fixture, 4);
    const uint32_t entry = store(&fixture, &stored, 3);
    (void)name(&fixture, &stored, 2, 4);
    assert_int_equal(batch_table_owed(&fixture.table, 500), 500);
    batch_table_prove(&fixture.table, entry, &(struct vertex_ref){.round = 400, .author = 2},
                      TABLE_HEADERS);
    assert_int_equal(batch_table_owed(&fixture.table, 500), 3);
    fixture_close(&fixture);
}

static void renamed_batches_wait_their_time(void **state)
{
    struct fixture fixture;
    struct batch_stored stored = stored_make(1, 2, 10);
    uint32_t entry;

    (void)state;
    fixture_open(&fixture, 4);
    (void)store(&fixture, &stored, 3);
    entry = name(&fixture, &stored, 2, 3);
    batch_table_rename_later(&fixture.table, entry, 9000);
    assert_int_equal(batch_table_rename_due(&fixture.table, 8999), 9000);
    assert_int_equal(batch_table_entry(&fixture.table, entry)->list, BATCH_LIST_RENAME);
    assert_int_equal(batch_table_rename_due(&fixture.table, 9000), UINT64_MAX);
    assert_int_equal(batch_table_entry(&fixture.table, entry)->list, BATCH_LIST_NAMEABLE);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_header_of_another_keeps_a_missing_debt),
        cmocka_unit_test(no_header_of_another_keeps_a_debt_that_lost_its_proof),
        cmocka_unit_test(a_missing_batch_is_wanted_while_its_proof_is_live),
        cmocka_unit_test(batches_of_others_are_named_again_in_turn),
        cmocka_unit_test(what_is_owed_keeps_history_from_when_it_was_stored),
        cmocka_unit_test(renamed_batches_wait_their_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
