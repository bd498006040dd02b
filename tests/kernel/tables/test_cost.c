/* Goal: a transfer reads two leaves and writes two, and makes few other host calls. Method: application.c natively, with the cache of
 * a real kernel, and with random pairs among as many accounts as the first argument says. The second has the number of transfers,
 * and the third the bytes that one may write: a larger table has more branches to write. */
#include <stdlib.h>

#include "common/tables/tables.h"
#include "tests/kernel/tables/model.h"
#include "tests/kernel/tables/native.h"
#include "tests/unit/unit.h"

/* WORK_RUN_MAX ends a run after about so many. */
#define RUN_TRANSFERS  1250u
#define STEP_TRANSFERS 125u

#define OPENED_AT_ONCE 1000u

static uint32_t accounts, transfers, written_max;

static double each(uint64_t count)
{
    return (double)count / transfers;
}

static void open_accounts(void)
{
    char action[64];

    native_begin();
    for (uint32_t first = 1; first <= accounts; first += OPENED_AT_ONCE) {
        (void)snprintf(action, sizeof action, "open %u %u", first, OPENED_AT_ONCE);
        assert_int_equal(native_apply(action)->status, OUTCOME_APPLIED);
    }
    native_next_run("");
}

static void a_transfer_uses_two_leaves(void **state)
{
    const struct native_counts *counts = &native_counts;
    uint64_t random = 1;
    char action[64];

    (void)state;
    open_accounts();
    native_counts = (struct native_counts){0};
    for (uint32_t i = 1; i <= transfers; i++) {
        const struct native_call call = {action,
                                         script_account(1 + unit_random_below(&random, accounts)),
                                         i, NATIVE_START + i / 1000 + 600, false};

        test_preblock.timestamp++;
        (void)snprintf(action, sizeof action, "pay %u",
                       1 + (unsigned)unit_random_below(&random, accounts));
        assert_int_equal(native_call(call)->status, OUTCOME_APPLIED);
        if (i % RUN_TRANSFERS == 0)
            native_next_run("");
        else if (i % STEP_TRANSFERS == 0)
            native_next_step();
    }
    native_next_step();
    const struct table_shape shape = model_check_table(test_storage(), "balance");
    print_message(
        "%u accounts, %u ids, %u leaves, %u branches, height %u\n"
        "for each transfer: leaves %.3f read, %.3f written; branches %.3f read, %.3f written; "
        "heads %.3f; other calls %.3f; %.0f bytes read, %.0f written\n",
        accounts, shape.ids, shape.leaves, shape.branches, shape.height,
        each(counts->reads[TABLE_LEAF]), each(counts->writes[TABLE_LEAF]),
        each(counts->reads[TABLE_BRANCH]), each(counts->writes[TABLE_BRANCH]),
        each(counts->reads[TABLE_HEAD] + counts->writes[TABLE_HEAD]), each(counts->others),
        each(counts->bytes_read), each(counts->bytes_written));

    assert_true(each(counts->reads[TABLE_LEAF]) < 2.05);
    assert_true(each(counts->writes[TABLE_LEAF]) < 2.15);
    assert_true(each(counts->bytes_written) < written_max);
    assert_true(counts->reads[TABLE_BRANCH] <=
                (uint64_t)shape.branches * (transfers / RUN_TRANSFERS + 1));
    assert_true(shape.branches <= 4 + accounts / 2000);
    assert_true(each(counts->writes[TABLE_BRANCH]) < 0.1);
    assert_true(each(counts->reads[TABLE_HEAD] + counts->writes[TABLE_HEAD] + counts->others) <
                0.05);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_transfer_uses_two_leaves)};

    if (argc != 4) return EXIT_FAILURE;
    accounts = (uint32_t)strtoul(argv[1], NULL, 10);
    transfers = (uint32_t)strtoul(argv[2], NULL, 10);
    written_max = (uint32_t)strtoul(argv[3], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
