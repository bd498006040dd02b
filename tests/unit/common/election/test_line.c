/* Goal: the line has the right candidates and steps in the right order, and the guard admits exactly the safe steps.
 * Method: a line is written as text. "4>10" is the step in which member 4 leaves and the candidate with id 10 joins, a
 * comma separates the steps of a slot, and "." is a slot without any. */
#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

static struct election_terms terms;
static struct election_snapshot snapshot;
static struct election_line line;
static struct committee_file file;
static struct error_line error;

/* Every elected member has a bond of 200 tez. */
static void begin(uint32_t appointed, uint32_t elected, uint8_t seats)
{
    terms = sample_terms(seats);
    sample_begin(appointed, elected, &terms);
    snapshot.count = 0;
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
        snapshot.bonds[i] = 200 * SAMPLE_TEZ;
}

static struct election_bid *bid(uint32_t id, uint64_t tez)
{
    snapshot.bids[snapshot.count] = (struct election_bid){*sample_entry(id), tez * SAMPLE_TEZ};
    return &snapshot.bids[snapshot.count++];
}

static void assert_line(uint64_t silent, const char *expected)
{
    struct election_step steps[TERMS_SEATS_MAX];
    char text[256] = "";
    FILE *stream = fmemopen(text, sizeof text, "w");

    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), OK);
    for (uint32_t slot = 0; slot < line.count; slot++) {
        const uint32_t count = line_steps(steps, &line, slot, &(struct authority_set){{silent}});

        fprintf(stream, "%s%s", slot > 0 ? " " : "", count == 0 ? "." : "");
        for (uint32_t i = 0; i < count; i++) {
            if (i > 0) fputc(',', stream);
            if (steps[i].leaver != STEP_NOBODY) fprintf(stream, "%u", steps[i].leaver);
            fputc('>', stream);
            if (steps[i].newcomer != NULL)
                fprintf(stream, "%u", sample_id(&steps[i].newcomer->key));
        }
    }
    fclose(stream);
    assert_string_equal(text, expected);
}

static void departures_come_first_then_silence_then_bids(void **state)
{
    (void)state;
    begin(4, 5, 6);
    bid(10, 150);
    bid(11, 300);
    snapshot.bonds[5] = snapshot.bonds[7] = 0;
    assert_line(1 << 0 | 1 << 4 | 1 << 8, "5>11 5>10 5> 7> 4>11,8>11 4>10,8>10 4> . 8> >11 >10");
}

static void a_bid_must_exceed_the_newest_lowest_bond_by_a_tenth(void **state)
{
    (void)state;
    begin(4, 3, 3);
    snapshot.bonds[6] = 500 * SAMPLE_TEZ;
    bid(10, 220);
    bid(11, 220)->mutez--;
    assert_line(0, ". . . . . 5>10 .");
    assert_int_equal(line.price_mutez, 220 * SAMPLE_TEZ);
    snapshot.bonds[4] = snapshot.bonds[5] = 200 * SAMPLE_TEZ + 1;
    snapshot.bids[0].mutez++;
    assert_line(0, ". . . . . . .");
    snapshot.bonds[4] = snapshot.bonds[5] = snapshot.bonds[6] = UINT64_MAX;
    snapshot.bids[0].mutez = INT64_MAX;
    assert_line(0, ". . . . . . .");
}

static void a_committee_of_four_replaces_but_never_removes(void **state)
{
    (void)state;
    begin(2, 2, 2);
    bid(10, 100);
    snapshot.bonds[2] = 0;
    assert_line(1 << 3, "2>10 . 3>10 . 2>10");
}

static void equal_bonds_rank_by_key(void **state)
{
    (void)state;
    begin(4, 0, 1);
    for (uint32_t id = 10; id < 20; id++)
        bid(id, 100);
    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), OK);
    assert_int_equal(line.candidates_count, 10);
    for (uint32_t i = 1; i < 10; i++)
        assert_true(memcmp(&line.candidates[i - 1].entry.key, &line.candidates[i].entry.key, 32) <
                    0);
}

static void a_bad_entry_is_no_candidate(void **state)
{
    struct election_entry *entry;

    (void)state;
    begin(4, 1, 2);
    bid(10, 100);
    bid(11, 100)->mutez--;
    bid(12, 900)->entry.signature.bytes[0] ^= 1;
    bid(0, 900);
    bid(4, 900);

    /* A rival's network key. */
    entry = &bid(13, 900)->entry;
    entry->network_key = sample_entry(10)->network_key;
    entry_sign(entry, &terms, sample_network_key(13));

    /* A member's network key or signing key, with that member's help. */
    entry = &bid(14, 900)->entry;
    entry->network_key = sample_entry(4)->network_key;
    entry_sign(entry, &terms, sample_network_key(4));
    entry = &bid(15, 900)->entry;
    entry->network_key = sample_entry(4)->key;
    entry_sign(entry, &terms, sample_key(4));

    entry = &bid(16, 900)->entry;
    assert_true(entry_set_address(entry, &(struct address){"127.0.0.1", 2000}));
    entry_sign(entry, &terms, sample_network_key(16));

    /* An appointed member has the key of one as its offline key, and the name of another. */
    file = sample_network.newest;
    file.entries[1].offline_key = bid(17, 900)->entry.key;
    terms_seat_name(file.entries[1].name, &bid(18, 900)->entry.key);
    sample_hand_over(sample_change(&file, (struct upgrade){{0}, {{0}}}));

    assert_line(0, ". . >10");
    assert_int_equal(line.candidates_count, 1);
}

static void a_key_is_elected_once(void **state)
{
    (void)state;
    begin(4, 0, 1);
    bid(10, 100);
    assert_line(0, ". >10");
    sample_hand_over(sample_step(STEP_NOBODY, sample_entry(10), 1));
    sample_hand_over(sample_step(4, NULL, 2));
    assert_line(0, "");
}

static void an_appointed_member_cannot_use_up_a_key(void **state)
{
    (void)state;
    begin(4, 1, 1);
    file = sample_network.newest;
    file.committee.members[3].key = bid(10, 100)->entry.key;
    sample_hand_over(sample_change(&file, (struct upgrade){{0}, {{0}}}));
    sample_hand_over(sample_step(4, NULL, 1)); /* the key is now the last of a step's committee */
    assert_line(0, "");
    file = sample_network.newest;
    file.committee.members[3].key = sample_entry(3)->key;
    sample_hand_over(sample_change(&file, (struct upgrade){{0}, {{0}}}));
    assert_line(0, ". >10");
}

static void there_is_no_line_without_valid_terms(void **state)
{
    (void)state;
    begin(4, 0, 0);
    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), ERR_NOT_FOUND);
    terms.seats = 2;
    terms.wrapped = 0;
    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), ERR_CONFIG);
}

static void the_longest_line_opens_within_its_period(void **state)
{
    const uint64_t begin_ms = 20819 * UINT64_C(86400000), part_ms = 337500;

    (void)state;
    begin(0, TERMS_SEATS_MAX, TERMS_SEATS_MAX);
    for (uint32_t i = 0; i < LINE_BIDS_MAX; i++)
        bid(TERMS_SEATS_MAX + i, 100 + i);
    snapshot.bonds[0] = 0;
    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), OK);
    assert_int_equal(line.count, LINE_SLOTS_MAX);
    assert_int_equal(line_open_count(&line, &terms, begin_ms + part_ms - 1), 0);
    assert_int_equal(line_open_count(&line, &terms, begin_ms + part_ms), 1);
    assert_int_equal(line_open_count(&line, &terms, begin_ms + 224 * part_ms - 1), 223);
    assert_int_equal(line_open_count(&line, &terms, begin_ms + 256 * part_ms - 1), 224);
}

static void the_guard_agrees_with_the_next_committee(void **state)
{
    const struct committee *now = &sample_network.newest.committee;
    const struct election_step steps[] = {
        {STEP_NOBODY, sample_entry(10)}, {4, sample_entry(10)}, {4, NULL}};

    (void)state;
    for (uint32_t round = 0; round < 9; round++) {
        begin(4, 2, 3);
        file = sample_network.newest;
        file.committee.members[0].stake = 1 + round % 3;
        terms.stake = file.committee.members[4].stake = file.committee.members[5].stake =
            1 + round / 3;
        sample_hand_over(sample_change(&file, terms_encode(&terms)));

        for (const struct election_step *step = steps; step < steps + 3; step++) {
            const struct committee *next = &sample_step(step->leaver, step->newcomer, 1)->next;

            for (struct authority_set heard = {{0}}; heard.words[0] < 64; heard.words[0]++) {
                stake_t stake = 0;

                for (authority_t i = 0; i < next->count; i++) {
                    const uint32_t id = sample_id(&next->members[i].key);
                    if (authority_set_has(&heard, (authority_t)id)) stake += next->members[i].stake;
                }
                assert_int_equal(step_is_safe(step, now, &terms, &heard), stake >= next->quorum);
            }
        }
    }
}

/* Members 4 and 5 are elected, and 5 has the lower bond. */
static void assert_cause(authority_t leaver, const struct election_bid *newcomer, const char *name)
{
    struct departure departure;

    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), OK);
    const struct change *step = sample_step(leaver, newcomer != NULL ? &newcomer->entry : NULL, 7);
    assert_true(departure_of_step(&departure, step, &sample_network.newest.committee, &line,
                                  snapshot.bonds));
    assert_int_equal(sample_id(&departure.key), leaver);
    assert_string_equal(departure_cause_name(departure.cause), name);
}

static void a_step_has_the_cause_that_its_line_shows(void **state)
{
    (void)state;
    begin(4, 2, 2);
    const struct election_bid *enough = bid(10, 220), *too_little = bid(11, 219);
    assert_cause(5, enough, "outbid");
    assert_cause(5, too_little, "silent");
    assert_cause(5, NULL, "silent");
    assert_cause(4, enough, "silent");
    snapshot.bonds[5] = 0;
    assert_cause(5, enough, "bond");
    assert_cause(5, NULL, "bond");
}

static void the_handovers_list_former_elected_members(void **state)
{
    struct departure found[DEPARTURES_MAX];

    (void)state;
    begin(5, 1, 2);
    sample_hand_over(sample_step(STEP_NOBODY, sample_entry(10), 7));
    assert_int_equal(departure_list(found, &sample_network), 0);
    sample_hand_over(sample_step(5, NULL, 8));
    file = sample_network.newest;
    file.committee.count = 4; /* without the appointed member 4, and the elected member 10 */
    sample_hand_over(sample_change(&file, (struct upgrade){0}));
    assert_int_equal(departure_list(found, &sample_network), 2);
    assert_int_equal(sample_id(&found[0].key), 10);
    assert_int_equal(found[0].cause, DEPARTURE_BY_PROPOSAL);
    assert_int_equal(found[0].epoch, sample_network.newest.committee.epoch);
    assert_int_equal(sample_id(&found[1].key), 5);
    assert_int_equal(found[1].cause, DEPARTURE_BY_STEP);

    for (uint32_t id = 11; id < 12 + DEPARTURES_MAX; id++)
        sample_hand_over(sample_step(id == 11 ? STEP_NOBODY : 4, sample_entry(id), id));
    assert_int_equal(departure_list(found, &sample_network), DEPARTURES_MAX);
    assert_int_equal(sample_id(&found[DEPARTURES_MAX - 1].key), 11);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_step_has_the_cause_that_its_line_shows),
        cmocka_unit_test(the_handovers_list_former_elected_members),
        cmocka_unit_test(departures_come_first_then_silence_then_bids),
        cmocka_unit_test(a_bid_must_exceed_the_newest_lowest_bond_by_a_tenth),
        cmocka_unit_test(a_committee_of_four_replaces_but_never_removes),
        cmocka_unit_test(equal_bonds_rank_by_key),
        cmocka_unit_test(a_bad_entry_is_no_candidate),
        cmocka_unit_test(a_key_is_elected_once),
        cmocka_unit_test(an_appointed_member_cannot_use_up_a_key),
        cmocka_unit_test(there_is_no_line_without_valid_terms),
        cmocka_unit_test(the_longest_line_opens_within_its_period),
        cmocka_unit_test(the_guard_agrees_with_the_next_committee),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
