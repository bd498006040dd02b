/* The marks of a filling disk, as docs/operate/node.md gives them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "consensus/node/preblocks/space.h"

#define MB UINT64_C(1000000)
#define GB (1000 * MB)

static struct space measured(uint64_t room, uint64_t free_bytes)
{
    struct space space = {0};

    space_update(&space, room - free_bytes, free_bytes, 0);
    return space;
}

static void the_marks_are_those_of_the_manual(void **state)
{
    static const struct {
        uint64_t room, prunes, refuses, stops;
    } rows[] = {{1000 * GB, 100 * GB, 50 * GB, GB},
                {50 * GB, 8 * GB, 4 * GB, GB},
                {4 * GB, 2 * GB, GB, 250 * MB}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const uint64_t room = rows[i].room;

        assert_int_equal(measured(room, room).limit_bytes, room - rows[i].prunes);
        assert_int_equal(measured(room, room).open_bytes, room - rows[i].refuses);
        assert_int_equal(measured(room, rows[i].prunes - 1).level, SPACE_ENOUGH);
        assert_int_equal(measured(room, rows[i].refuses).level, SPACE_SHORT);
        assert_int_equal(measured(room, rows[i].refuses - 1).level, SPACE_LOW);
        assert_int_equal(measured(room, rows[i].stops).level, SPACE_LOW);
        assert_int_equal(measured(room, rows[i].stops - 1).level, SPACE_GONE);
    }
    assert_int_not_equal(measured(0, 0).limit_bytes, 0);
}

static void space_that_is_freed_late_costs_no_more_history(void **state)
{
    struct space space = measured(100 * GB, 10 * GB);

    (void)state;
    for (int second = 0; second < 50; second++) {
        space_update(&space, 85 * GB, 9 * GB, 0);
        assert_true(space.limit_bytes > 85 * GB);
    }
    space_update(&space, 85 * GB, 5 * GB, 0);
    assert_int_equal(space.limit_bytes, 81 * GB);
}

static void history_makes_room_for_what_is_wanted(void **state)
{
    struct space space = measured(100 * GB, 10 * GB);

    (void)state;
    for (int second = 0; second < 300; second++)
        space_update(&space, space.limit_bytes, 100 * GB - space.limit_bytes, 30 * GB);
    assert_int_equal(space.limit_bytes, 70 * GB);
}

static void a_volume_counts_by_its_part_of_the_history(void **state)
{
    struct space_volume volumes[] = {{100 * GB, 500 * GB}, {1 * GB, 9 * GB}};

    (void)state;
    assert_int_equal(space_growth(volumes, 1, 300 * GB), 500 * GB); /* it compresses */
    assert_int_equal(space_growth(volumes, 2, 101 * GB), 500 * GB);
    volumes[1].free_bytes = 1 * GB;
    assert_in_range(space_growth(volumes, 2, 101 * GB), 95 * GB, 100 * GB);
    volumes[1].free_bytes = 10 * MB;
    assert_int_equal(space_growth(volumes, 2, 101 * GB), 10 * MB);
    assert_int_equal(space_growth(volumes, 0, 101 * GB), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_marks_are_those_of_the_manual),
        cmocka_unit_test(space_that_is_freed_late_costs_no_more_history),
        cmocka_unit_test(history_makes_room_for_what_is_wanted),
        cmocka_unit_test(a_volume_counts_by_its_part_of_the_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
