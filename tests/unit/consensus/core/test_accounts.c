/* The accounts, in cases that the simulated committee of four does not reach. */
#include "consensus/core/accounts.h"

#include "tests/unit/consensus/core/batch_table_fixture.h"

#define MEMBERS 7u
#define AUTHOR  1u
#define DAY_MS  UINT64_C(86400000)

static struct fixture fixture;
static struct core_parameters parameters;
static struct accounts accounts;

static void open_accounts(uint32_t members)
{
    static _Alignas(64) uint8_t memory[16384];
    struct region region = region_make(memset(memory, 0, sizeof memory), sizeof memory);

    fixture_open(&fixture, members);
    accounts_place(&accounts, &region, &fixture.committee, &parameters, 0, 0);
}

static void a_clock_that_is_set_back_fills_no_bucket(void **state)
{
    struct batch_stored batch = stored_make(1, AUTHOR, 100);

    (void)state;
    batch.streamed = true;
    open_accounts(MEMBERS);
    accounts_set_clock(&accounts, 1000 * DAY_MS, 1);
    accounts_store(&accounts, NULL, &batch);
    accounts_set_clock(&accounts, 998 * DAY_MS, 2);
    assert_true(accounts_may_store(&accounts, NULL, &batch));
    fixture_close(&fixture);
}

/* For a batch of an author whose overdraft is exceeded many times. */
static bool may_vote(uint32_t members, authority_t proposer, bool is_overdue)
{
    static struct header header;
    const struct batch_stored batch = stored_make(1, AUTHOR, 100);

    open_accounts(members);
    accounts_lock(&accounts, 0, 1);
    accounts_of(&accounts, AUTHOR, 0)->overdraft_us = 2 * MEMBERS * 1000 * DAY_MS;
    (void)store(&fixture, &batch, 1);
    header = (struct header){.author = proposer, .payload_count = 1, .payload = {batch.info}};
    const bool may = accounts_may_vote(&accounts, &fixture.table, &header, is_overdue);
    fixture_close(&fixture);
    return may;
}

static void a_proposer_that_may_be_faulty_too_waits_until_the_round_is_overdue(void **state)
{
    (void)state;
    assert_true(may_vote(6, 2, false));
    assert_false(may_vote(7, 2, false));
    assert_true(may_vote(7, 2, true));
    assert_false(may_vote(4, AUTHOR, true));
    assert_false(may_vote(7, AUTHOR, true));
}

/* How many MiB of one author a voter accepts after a namespace was locked. */
static uint32_t overdraft_mib(uint32_t header_bytes, uint32_t window_scale)
{
    const struct batch_entry entry = {.author = AUTHOR, .bytes = (256u << 10) - ACCOUNT_PAGE_BYTES};
    uint32_t batches = 0;

    parameters =
        (struct core_parameters){.header_bytes = header_bytes, .window_scale = window_scale};
    open_accounts(MEMBERS);
    accounts_lock(&accounts, 0, 1);
    for (; accounts_may_count(&accounts, &fixture.table, &entry); batches++)
        accounts_execute(&accounts, &entry, &(struct ordering_record){.round = 2});
    fixture_close(&fixture);
    return (batches + 1) / 4;
}

static void the_overdraft_grows_with_the_admission_window(void **state)
{
    (void)state;
    assert_int_equal(overdraft_mib(HEADER_PAYLOAD_BYTES_MAX, 1), 24);
    assert_int_equal(overdraft_mib(HEADER_PAYLOAD_BYTES_MAX, 2), 36);
    assert_int_equal(overdraft_mib(HEADER_PAYLOAD_BYTES_MAX, 4), 60);
    assert_int_equal(overdraft_mib(HEADER_RAISED_BYTES_MAX, 4), 60);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_clock_that_is_set_back_fills_no_bucket),
        cmocka_unit_test(a_proposer_that_may_be_faulty_too_waits_until_the_round_is_overdue),
        cmocka_unit_test(the_overdraft_grows_with_the_admission_window),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
