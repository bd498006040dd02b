/* Goal: only elected members get the quota of the terms, it never exceeds the namespace's, and guarded seats are capped. */
#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

#define QUOTA_KB 48000u

static struct committee_file file;
static struct election_terms terms;

static struct seat_quotas begin(uint32_t appointed, uint32_t quota_kb)
{
    terms = sample_terms(2);
    terms.quota_kb = quota_kb;
    sample_begin(appointed, 2, &terms);
    file = sample_network.newest;
    file.quotas[0] = (struct quota){0};
    file.quotas[1] = (struct quota){.daily_bytes = 4800000};
    return seat_quotas_of_epoch(&file, sample_network.lineage);
}

static void assert_quota(struct quota quota, uint64_t daily_bytes, uint64_t burst_bytes)
{
    assert_int_equal(quota.daily_bytes, daily_bytes);
    assert_int_equal(quota_burst_bytes(&quota), burst_bytes);
}

static void guarded_seats_are_capped_at_three_minutes(void **state)
{
    const struct seat_quotas seats = begin(5, QUOTA_KB);

    (void)state;
    assert_true(seats.are_capped);
    assert_quota(seat_quotas_pick(&seats, &file, 4, 0), 0, 0);
    assert_quota(seat_quotas_pick(&seats, &file, 5, 0), 48000000, 100000);
    assert_quota(seat_quotas_pick(&seats, &file, 4, 1), 4800000, QUOTA_BURST_BYTES_MIN);
    assert_quota(seat_quotas_pick(&seats, &file, 6, 1), 4800000, 10000);
    assert_int_equal(seat_quotas_burst_bytes_max(&terms, &file, 0), 400000);
    assert_int_equal(seat_quotas_daily_bytes_max(&terms, &file, 0), 97200000);
}

static void other_seats_have_room_for_the_largest_batch(void **state)
{
    const struct seat_quotas seats = begin(4, QUOTA_KB);

    (void)state;
    assert_false(seats.are_capped);
    assert_quota(seat_quotas_pick(&seats, &file, 4, 0), 48000000, 2000000);
    assert_quota(seat_quotas_pick(&seats, &file, 4, 1), 4800000, QUOTA_BURST_BYTES_MIN);
    assert_int_equal(seat_quotas_burst_bytes_max(&terms, &file, 0), 2 * 6 * 2000000);
}

static void terms_of_version_2_change_no_quota(void **state)
{
    const struct seat_quotas seats = begin(5, 0);

    (void)state;
    assert_false(seats.are_capped);
    assert_true(authority_set_is_empty(&seats.members));
}

static void a_step_keeps_the_quota_and_gives_it_to_the_newcomer(void **state)
{
    (void)state;
    (void)begin(5, QUOTA_KB);
    sample_hand_over(sample_step(5, sample_entry(9), 20819));
    const struct seat_quotas seats =
        seat_quotas_of_epoch(&sample_network.newest, sample_network.lineage);
    assert_true(seats.are_capped);
    assert_int_equal(seats.members.words[0], 0x60);
    assert_false(seat_quotas_of_epoch(&sample_network.first, sample_network.lineage).are_capped);
}

static void the_least_quota_admits_nothing(void **state)
{
    const struct quota quota = begin(5, 1).of[0];

    (void)state;
    assert_int_equal(quota_largest_bytes(&(struct quota_view){.daily_bytes = quota.daily_bytes,
                                                              .burst_bytes = quota.burst_bytes}),
                     0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(guarded_seats_are_capped_at_three_minutes),
        cmocka_unit_test(other_seats_have_room_for_the_largest_batch),
        cmocka_unit_test(terms_of_version_2_change_no_quota),
        cmocka_unit_test(a_step_keeps_the_quota_and_gives_it_to_the_newcomer),
        cmocka_unit_test(the_least_quota_admits_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
