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

static void a_further_volume_stops_the_node_and_costs_no_history(void **state)
{
    const uint64_t free_bytes[] = {101 * MB, 100 * MB, 26 * MB, 25 * MB};
    const enum space_level levels[] = {SPACE_ENOUGH, SPACE_LOW, SPACE_LOW, SPACE_GONE};
    struct space space = {0};

    (void)state;
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        space_update(&space, 100 * GB, 900 * GB, 0);
        space_note_other(&space, free_bytes[i]);
        assert_int_equal(space.level, levels[i]);
        assert_int_equal(space.limit_bytes, 900 * GB);
        assert_false(space.is_short);
        assert_int_equal(space.open_bytes > 0, levels[i] == SPACE_ENOUGH);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_marks_are_those_of_the_manual),
        cmocka_unit_test(space_that_is_freed_late_costs_no_more_history),
        cmocka_unit_test(history_makes_room_for_what_is_wanted),
        cmocka_unit_test(a_further_volume_stops_the_node_and_costs_no_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
