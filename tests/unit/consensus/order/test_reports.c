/* Goal: consensus/order/reports.h: the order goes as far as an honest member has seen, no further, and never back.
 * Method: reports by hand, in committees whose stake V is 3 of 7 and 4 of 10. */
#include "tests/unit/unit.h"

#include "consensus/order/reports.h"
#include "tests/lib/dag_world.h"

static struct committee committee;

static uint64_t report(struct reports *reports, authority_t author, uint64_t count)
{
    reports_add(reports, &committee, author, count);
    return reports->delayed;
}

static void liars_alone_order_nothing(void **state)
{
    (void)state;
    struct reports reports = {0};
    test_committee_make(&committee, 7, NULL, 1);
    assert_int_equal(report(&reports, 0, UINT64_MAX), 0);
    assert_int_equal(report(&reports, 1, 900), 0);
    assert_int_equal(report(&reports, 1, 901), 0);
    assert_int_equal(report(&reports, 2, 5), 5);
    assert_int_equal(report(&reports, 2, 4), 5);
    assert_int_equal(report(&reports, 3, 7), 7);
}

static void stake_counts_not_heads(void **state)
{
    (void)state;
    struct reports reports = {0};
    uint32_t stakes[] = {1, 1, 1, 3, 4};
    test_committee_make(&committee, 5, stakes, 1);
    for (authority_t a = 0; a < 3; a++)
        assert_int_equal(report(&reports, a, 9), 0);
    assert_int_equal(report(&reports, 4, 12), 12);
}

static void errors_of_different_days_do_not_add_up(void **state)
{
    (void)state;
    struct reports reports = {.delayed = 3};
    test_committee_make(&committee, 7, NULL, 1);
    report(&reports, 0, 900);
    report(&reports, 1, 900);
    assert_false(reports_is_news(&reports, 0, 4));
    reports_forget(&reports);
    assert_true(reports_is_news(&reports, 0, 4));
    assert_false(reports_is_news(&reports, 0, 3));
    assert_int_equal(report(&reports, 2, 900), 3);
}

static void a_restart_keeps_reports_that_are_not_enough_yet(void **state)
{
    (void)state;
    struct reports before = {0}, after;
    uint8_t bytes[REPORTS_BYTES_MAX(7)];
    struct writer writer = writer_make(bytes, sizeof bytes);
    test_committee_make(&committee, 7, NULL, 1);
    report(&before, 0, 8);
    report(&before, 6, 6);
    reports_encode(&writer, &before);
    struct reader reader = reader_make(writer.data, writer.len);
    reports_decode(&after, &reader);
    assert_int_equal(report(&after, 3, 7), 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(liars_alone_order_nothing),
        cmocka_unit_test(stake_counts_not_heads),
        cmocka_unit_test(errors_of_different_days_do_not_add_up),
        cmocka_unit_test(a_restart_keeps_reports_that_are_not_enough_yet),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
