#include "tests/unit/unit.h"

#include "cli/committee/lane_advice.h"

#define MEMBERS 4u

/* A round trip of 0 stands for a member that does not answer. */
static struct error_line advise(uint32_t lanes, int interval_ms, const int trips_ms[MEMBERS])
{
    static struct committee_file file = {.committee.count = MEMBERS};
    struct answer answers[MEMBERS] = {0};

    file.lanes = lanes;
    file.has_scaled_windows = lanes > 1;
    for (uint32_t i = 0; i < MEMBERS; i++)
        if (trips_ms[i] != 0)
            answers[i].json = json_pack("{s:i, s:i}", "round_trip_ms", trips_ms[i],
                                        "batch_interval_ms", interval_ms);
    const struct error_line line = lane_advice(answers, &file);
    for (uint32_t i = 0; i < MEMBERS; i++)
        json_decref(answers[i].json);
    return line;
}

#define ADVISE(lanes, interval_ms, ...) \
    advise(lanes, interval_ms, (const int[MEMBERS]){__VA_ARGS__}).text

static void long_round_trips_pay_for_more_lanes(void **state)
{
    (void)state;
    assert_non_null(strstr(ADVISE(0, 16, 190, 200, 200, 260),
                           "--lanes 4, transactions would commit about 75 ms"));
    assert_non_null(strstr(ADVISE(2, 16, 200, 200, 200, 0),
                           "--lanes 4, transactions would commit about 25 ms"));
    assert_non_null(strstr(ADVISE(0, 16, 84, 84, 84, 84), "--lanes 2,"));
    assert_string_equal(ADVISE(4, 16, 900, 900, 900, 900), "");
}

static void short_round_trips_need_one_lane(void **state)
{
    (void)state;
    assert_string_equal(ADVISE(0, 16, 3, 3, 3, 3), "");
    assert_non_null(strstr(ADVISE(4, 16, 3, 3, 3, 3),
                           "too short for 4 lanes. Use dsn committee next --lanes 1."));
    assert_string_equal(ADVISE(4, 16, 100, 100, 100, 100), "");
    assert_string_equal(ADVISE(4, 64, 236, 236, 236, 236), "");
}

static void a_lack_of_cpu_or_a_few_members_give_no_advice(void **state)
{
    (void)state;
    assert_string_equal(ADVISE(0, 64, 200, 200, 200, 200), "");
    assert_string_equal(ADVISE(0, 16, 3, 3, 3, 9000), "");
    assert_string_equal(ADVISE(0, 16, 200, 200, 0, -1), "");
}

static struct error_line advise_distant(uint32_t members, uint32_t lanes)
{
    static struct committee_file file;
    static struct answer answers[AUTHORITIES_MAX];
    json_t *json = json_pack("{s:i, s:i}", "round_trip_ms", 240, "batch_interval_ms", 16);

    file.committee.count = members;
    file.lanes = lanes;
    for (uint32_t i = 0; i < members; i++)
        answers[i].json = json;
    const struct error_line line = lane_advice(answers, &file);
    json_decref(json);
    return line;
}

static void no_more_lanes_are_advised_than_the_event_loop_carries(void **state)
{
    (void)state;
    assert_non_null(strstr(advise_distant(40, 0).text, "next --lanes 4,"));
    assert_non_null(strstr(advise_distant(60, 0).text, "--lanes 2,"));
    assert_string_equal(advise_distant(89, 0).text, "");
}

static void lanes_are_told_to_scale_their_windows(void **state)
{
    (void)state;
    assert_non_null(strstr(advise_distant(7, 4).text, "next --lanes 4, which scales"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_round_trips_pay_for_more_lanes),
        cmocka_unit_test(short_round_trips_need_one_lane),
        cmocka_unit_test(a_lack_of_cpu_or_a_few_members_give_no_advice),
        cmocka_unit_test(no_more_lanes_are_advised_than_the_event_loop_carries),
        cmocka_unit_test(lanes_are_told_to_scale_their_windows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
