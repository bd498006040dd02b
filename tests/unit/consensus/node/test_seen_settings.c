/* Goal: a member never rules out mode reveal wrongly, and rules it out when it has seen all settings since the cemented block.
 * Method: every history of five settings, with every choice of those that the member sees and of the cemented one. */
#include "tests/unit/unit.h"

#include "consensus/node/l1/seen_settings.h"

#define SETTINGS 5u

/* `reveals` has a bit for each number. */
static struct rollup_values values_of(uint32_t reveals, uint32_t number)
{
    const uint8_t mode = (reveals >> number & 1u) != 0 ? CONFIG_MODE_REVEAL : CONFIG_MODE_DAL;

    return (struct rollup_values){.present = ROLLUP_SETTINGS,
                                  .settings = {.mode = mode, .number = number}};
}

static void check_history(uint32_t reveals, uint32_t shown)
{
    const uint32_t all = (1u << SETTINGS) - 1;
    struct seen_settings seen = {0};

    for (uint32_t number = 0; number < SETTINGS; number++) {
        const struct rollup_read finalized = {.values = values_of(reveals, number)};

        for (int poll = 0; poll < 2 && (shown >> number & 1u) != 0; poll++)
            seen_settings_note(&seen, &finalized);
    }
    assert_int_equal(seen_settings_may_reveal(&seen, &(struct rollup_values){0}),
                     reveals != 0 || shown != all);
    for (uint32_t number = 0; number < SETTINGS; number++) {
        const struct rollup_values cemented = values_of(reveals, number);
        const uint32_t missed = (all & ~shown) >> (number + 1);

        assert_int_equal(seen_settings_may_reveal(&seen, &cemented),
                         reveals >> number != 0 || missed != 0);
    }
}

static void reveal_is_ruled_out_only_by_settings_that_were_seen(void **state)
{
    const uint32_t newest = 1u << (SETTINGS - 1);

    (void)state;
    for (uint32_t reveals = 0; reveals < 1u << SETTINGS; reveals++)
        for (uint32_t earlier = 0; earlier < newest; earlier++)
            check_history(reveals, newest | earlier);
}

static void a_bridge_rules_it_out(void **state)
{
    struct rollup_read finalized = {.values = values_of(0, 4)};
    struct seen_settings seen = {0};

    (void)state;
    finalized.values.present |= ROLLUP_BRIDGE;
    seen_settings_note(&seen, &finalized);
    assert_false(seen_settings_may_reveal(&seen, &(struct rollup_values){0}));
}

static void a_wrapped_kernel_rules_it_out_unless_it_was_packed_for_it(void **state)
{
    struct rollup_read finalized = {.values = values_of(0, 4), .is_wrapped = true};

    (void)state;
    finalized.values.present |= ROLLUP_BRIDGE;
    for (int allows = 0; allows < 2; allows++) {
        struct seen_settings seen = {0};

        finalized.progress.flags = allows ? WRAPPED_ALLOWS_REVEAL : 0;
        seen_settings_note(&seen, &finalized);
        assert_int_equal(seen_settings_may_reveal(&seen, &(struct rollup_values){0}), allows);
    }
}

static void keys_from_before_adoption_or_after_leaving_free_nothing(void **state)
{
    enum { UNKNOWN = -1 };
    static const struct {
        bool is_wrapped_now, was_wrapped;
        enum status status;
        int applied;
    } cases[] = {
        {true, true, OK, 9},
        {false, false, OK, 9},
        {true, false, OK, 0},            /* the bare guest had written DSN's keys */
        {true, false, ERR_MALFORMED, 0}, /* or others at their paths */
        {true, true, ERR_CONFIG, 0},     /* an earlier committee */
        {false, true, OK, UNKNOWN},      /* the guest has left */
        {true, false, ERR_IO, UNKNOWN},
        {true, true, ERR_MALFORMED, UNKNOWN},
        {false, false, ERR_CONFIG, UNKNOWN},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct rollup_read cemented = {
            .status = cases[i].status, .is_wrapped = cases[i].was_wrapped, .values.applied = 9};
        struct seen_settings seen = {0};

        seen_settings_note(&seen, &(struct rollup_read){.is_wrapped = cases[i].is_wrapped_now});
        const struct rollup_values *values = seen_settings_cemented(&seen, &cemented);
        assert_int_equal(values == NULL ? UNKNOWN : (int)values->applied, cases[i].applied);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reveal_is_ruled_out_only_by_settings_that_were_seen),
        cmocka_unit_test(a_bridge_rules_it_out),
        cmocka_unit_test(a_wrapped_kernel_rules_it_out_unless_it_was_packed_for_it),
        cmocka_unit_test(keys_from_before_adoption_or_after_leaving_free_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
