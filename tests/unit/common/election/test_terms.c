/* Goal: terms keep their bytes, the newest ones hold, and a committee gets only terms that meet the conditions. */
#include "tests/unit/common/election/golden.h"

#define DAY_S UINT64_C(86400)

static struct committee_file file;
static struct election_terms terms;
static struct error_line error;

static void assert_refused(enum status status, const char *words)
{
    assert_int_equal(status, ERR_CONFIG);
    if (strstr(error.text, words) == NULL) fail_msg("%s", error.text);
}

static void the_golden_terms_are_read(void **state)
{
    struct reader reader = golden_read("terms");
    struct upgrade upgrade;

    (void)state;
    reader_copy(&reader, &upgrade, sizeof upgrade);
    assert_true(reader_done(&reader));
    assert_int_equal(terms_decode(&terms, &upgrade, &error), OK);
    assert_string_equal((char *)terms.contract, "the seats' contract");
    assert_true(terms.seats == 3 && terms.wrapped == 2 && !terms.is_local && terms.stake == 1);
    assert_true(terms.minimum_tez == 100 && terms.period_s == DAY_S && terms.period == 20819);
}

static void the_golden_terms_with_a_quota_are_read_and_written(void **state)
{
    struct upgrade golden;
    FILE *stream = fopen(GOLDEN "/election_terms_v3.bin", "rb");

    (void)state;
    assert_non_null(stream);
    assert_int_equal(fread(&golden, sizeof golden, 1, stream), 1);
    fclose(stream);
    assert_int_equal(terms_decode(&terms, &golden, &error), OK);
    assert_string_equal((char *)terms.contract, "the seats' contract");
    assert_true(terms.seats == 3 && terms.period == 20819 && terms.quota_kb == 7825);
    const struct upgrade written = terms_encode(&terms);
    assert_memory_equal(&written, &golden, sizeof golden);
}

/* That rollup would take the terms for an upgrade, and wait for a kernel that does not exist. */
static void terms_cannot_name_the_address_of_a_rollup(void **state)
{
    static const uint8_t rollup[20] = "a rollup's address";

    (void)state;
    terms = sample_terms(3);
    memcpy(terms.contract, rollup, sizeof rollup);
    struct upgrade upgrade = terms_encode(&terms);
    assert_memory_not_equal(upgrade.rollup, rollup, sizeof rollup);
    memcpy(upgrade.rollup, rollup, sizeof rollup);
    assert_int_equal(terms_decode(&terms, &upgrade, &error), ERR_NOT_FOUND);
}

static enum status decode_with(size_t at, uint8_t byte)
{
    struct upgrade upgrade = terms_encode(&terms);
    struct election_terms read;

    ((uint8_t *)&upgrade)[at] = byte;
    return terms_decode(&read, &upgrade, &error);
}

static void values_out_of_range_are_refused(void **state)
{
    (void)state;
    terms = sample_terms(3);
    assert_int_equal(decode_with(7, 's'), ERR_NOT_FOUND);
    assert_int_equal(decode_with(8, 1), ERR_VERSION);
    assert_int_equal(decode_with(8, 4), ERR_VERSION);
    assert_refused(decode_with(8, 3), "quota in kB: expected 1..");
    assert_int_equal(decode_with(9, 32), OK);
    assert_refused(decode_with(9, 33), "seats: expected 0..32");
    assert_refused(decode_with(10, 33), "wrapped");
    assert_refused(decode_with(11, 2), "local");
    assert_refused(decode_with(12, 0), "stake");
    assert_refused(decode_with(16, 0), "minimum bond");
    assert_refused(decode_with(20, 0x7f), "period in seconds: expected 86400..");
    terms.is_local = true;
    terms.period_s = 1;
    assert_int_equal(decode_with(20, 1), OK);
    assert_refused(decode_with(20, 0), "period in seconds: expected 1..");
}

static enum status newest_after(struct upgrade upgrade)
{
    file = sample_network.newest;
    sample_hand_over(sample_change(&file, upgrade));
    return terms_newest(&terms, sample_network.lineage, &error);
}

static void the_newest_terms_hold(void **state)
{
    const struct election_terms first = sample_terms(1), second = sample_terms(2);
    struct upgrade later_version = terms_encode(&first);

    (void)state;
    sample_begin(7, 0, &first);
    struct lineage *unopened = lineage_new(&sample_network.first.committee);
    assert_int_equal(terms_newest(&terms, unopened, &error), ERR_NOT_FOUND);
    lineage_free(unopened);

    assert_int_equal(newest_after((struct upgrade){{0}, {{0}}}), OK);
    assert_int_equal(terms.seats, 1);
    assert_int_equal(newest_after(terms_encode(&second)), OK);
    assert_int_equal(newest_after((struct upgrade){{1}, {{2}}}), OK);
    assert_int_equal(terms.seats, 2);
    assert_int_equal(terms_of_epoch(&terms, sample_network.lineage,
                                    sample_network.newest.committee.epoch - 2, &error),
                     OK);
    assert_int_equal(terms.seats, 1);
    later_version.rollup[8] = TERMS_VERSION + 1;
    assert_int_equal(newest_after(later_version), ERR_VERSION);
}

static void an_elected_member_has_its_name_and_no_offline_key(void **state)
{
    (void)state;
    terms = sample_terms(4);
    sample_begin(2, 4, &terms);
    file = sample_network.newest;
    assert_int_equal(terms_elected(&file).words[0], 0x3c);
    assert_int_equal(strlen(file.entries[2].name), 5 + 32);
    file.entries[0].has_offline_key = false;
    file.entries[2].has_offline_key = true;
    file.entries[3].name[36] = 'x';
    assert_int_equal(terms_elected(&file).words[0], 0x30);
}

static void elected_members_are_needed_if_the_appointed_may_all_be_faulty(void **state)
{
    (void)state;
    terms = sample_terms(5);
    sample_begin(2, 4, &terms);
    assert_int_equal(terms_unneeded(&sample_network.newest).words[0], 0x3c);
    sample_begin(2, 5, &terms);
    assert_int_equal(terms_unneeded(&sample_network.newest).words[0], 0);
}

static void terms_are_guarded_exactly_if_full_seats_have_at_most_f(void **state)
{
    (void)state;
    terms = sample_terms(1);
    sample_begin(1, 1, &terms);
    file = sample_network.newest;
    for (uint32_t appointed = 1; appointed < 200; appointed++) {
        file.committee.members[0].stake = appointed;
        assert_int_equal(committee_finish(&file.committee), OK);
        for (terms.stake = 1; terms.stake <= 3; terms.stake++)
            for (terms.seats = 1; terms.seats <= TERMS_SEATS_MAX; terms.seats++) {
                const uint32_t elected = terms.seats * terms.stake;
                assert_int_equal(terms_are_guarded(&terms, &file),
                                 elected <= (appointed + elected - 1) / 3);
            }
    }
}

static void unguarded_terms_need_every_namespace_wrapped(void **state)
{
    (void)state;
    terms = sample_terms(3);
    terms.wrapped = 0;
    sample_begin(7, 1, &terms);
    file = sample_network.newest;
    assert_int_equal(terms_check(&terms, &file, &error), OK);
    terms.seats = 4;
    assert_refused(terms_check(&terms, &file, &error), "less than half of the appointed stake 7");
    terms.wrapped = 1;
    assert_refused(terms_check(&terms, &file, &error), "namespace 1 is not declared as wrapped");
    terms.wrapped = 2;
    assert_int_equal(terms_check(&terms, &file, &error), OK);
    file.quotas[++file.last_namespace] = file.quotas[0];
    assert_refused(terms_check(&terms, &file, &error), "namespace 2 is not declared as wrapped");
}

static void the_seats_need_a_daily_quota_in_every_namespace(void **state)
{
    (void)state;
    terms = sample_terms(3);
    sample_begin(7, 0, &terms);
    for (namespace_t ns = 0; ns < 2; ns++) {
        file = sample_network.newest;
        file.quotas[ns] = (struct quota){.held_bytes = QUOTA_BYTES_MIN};
        assert_refused(terms_check(&terms, &file, &error),
                       ns == 0 ? "namespace 0: expected a quota" : "namespace 1");
    }
    terms.quota_kb = 1;
    assert_int_equal(terms_check(&terms, &file, &error), OK);
    terms = sample_terms(0);
    assert_int_equal(terms_check(&terms, &file, &error), OK);
}

static void elected_members_must_fit_the_seats(void **state)
{
    (void)state;
    terms = sample_terms(2);
    sample_begin(7, 2, &terms);
    assert_int_equal(terms_check(&terms, &sample_network.newest, &error), OK);
    terms.stake = 2;
    assert_refused(terms_check(&terms, &sample_network.newest, &error), "stake: expected 2");
    for (terms = sample_terms(0); terms.seats < 2; terms.seats++)
        assert_refused(terms_check(&terms, &sample_network.newest, &error), "2 elected members");
}

static void the_notice_covers_every_seat_and_two_weeks(void **state)
{
    (void)state;
    terms = sample_terms(14);
    assert_int_equal(terms_check_notice(&terms, 30 * DAY_S, &error), OK);
    assert_refused(terms_check_notice(&terms, 30 * DAY_S - 1, &error),
                   "at least 2592000 s for 14 seats");
    terms.is_local = true;
    terms.period_s = 10;
    assert_int_equal(terms_check_notice(&terms, 160, &error), OK);
    assert_refused(terms_check_notice(&terms, 159, &error), "at least 160 s");
    terms = sample_terms(0);
    assert_int_equal(terms_check_notice(&terms, 0, &error), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_golden_terms_are_read),
        cmocka_unit_test(the_golden_terms_with_a_quota_are_read_and_written),
        cmocka_unit_test(terms_cannot_name_the_address_of_a_rollup),
        cmocka_unit_test(values_out_of_range_are_refused),
        cmocka_unit_test(the_newest_terms_hold),
        cmocka_unit_test(an_elected_member_has_its_name_and_no_offline_key),
        cmocka_unit_test(elected_members_are_needed_if_the_appointed_may_all_be_faulty),
        cmocka_unit_test(terms_are_guarded_exactly_if_full_seats_have_at_most_f),
        cmocka_unit_test(unguarded_terms_need_every_namespace_wrapped),
        cmocka_unit_test(the_seats_need_a_daily_quota_in_every_namespace),
        cmocka_unit_test(elected_members_must_fit_the_seats),
        cmocka_unit_test(the_notice_covers_every_seat_and_two_weeks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
