#include "tests/unit/unit.h"

#include "common/membership/loop_load.h"

static void each_number_of_lanes_has_its_largest_committee(void **state)
{
    static const uint32_t largest[] = {[1] = 94, 65, 50, 42};
    struct error_line line;

    (void)state;
    for (uint32_t lanes = 1; lanes <= 4; lanes++)
        for (uint32_t members = 1; members <= 100; members++) {
            assert_int_equal(loop_load_warning(&line, members, lanes), members > largest[lanes]);
            assert_int_equal(loop_load_lanes_max(members) < lanes, members > largest[lanes]);
        }
}

static void the_warning_says_what_fits(void **state)
{
    struct error_line line;

    (void)state;
    assert_true(loop_load_warning(&line, 60, 4));
    assert_non_null(strstr(line.text, "at most 42 members, or dsn committee next --lanes 2"));
    assert_true(loop_load_warning(&line, 100, 1));
    assert_non_null(strstr(line.text, "at most 94 members with 1 lane"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_number_of_lanes_has_its_largest_committee),
        cmocka_unit_test(the_warning_says_what_fits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
