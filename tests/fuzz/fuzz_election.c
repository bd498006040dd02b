#include "tests/fuzz/fuzz.h"

#include "tests/unit/common/election/sample.h"

/* Terms, entries, ballots and steps. What is read is canonical, an entry that passes makes a readable committee file,
 * and whatever file a quorum casts its ballots for, only one elected seat changes. */
static struct election_terms terms;
static struct election_entry entry;
static struct ballot ballot;
static struct motion motion;
static struct committee_file next;
static struct error_line error;

static void decode_terms(struct reader *reader)
{
    struct upgrade upgrade;

    reader_copy(reader, &upgrade, sizeof upgrade);
    if (terms_decode(&terms, &upgrade, &error) != OK) reader_fail(reader);
}

static void encode_terms(struct writer *writer)
{
    const struct upgrade upgrade = terms_encode(&terms);

    (void)terms_check(&terms, &sample_network.newest, &error);
    (void)terms_check_notice(&terms, terms_period_at(&terms, UINT64_MAX), &error);
    writer_copy(writer, &upgrade, sizeof upgrade);
}

static void decode_entry(struct reader *reader)
{
    entry_decode(&entry, reader, &sample_entry(8)->key);
}

static void check_step(const struct change *change)
{
    const struct committee_file *now = &sample_network.newest;
    authority_t kept = 0;

    CHECK(committee_file_of_change(&next, change, &error) == OK);
    CHECK(next.lanes == now->lanes);
    CHECK(memcmp(next.quotas, now->quotas, sizeof now->quotas) == 0);
    for (authority_t i = 0; i < now->committee.count; i++) {
        const bool stays = kept < next.committee.count && committee_file_same(now, i, &next, kept);

        CHECK(stays || !now->entries[i].has_offline_key);
        kept = (authority_t)(kept + stays);
    }
    CHECK(kept + 1u >= now->committee.count);
    CHECK(kept + 1u >= next.committee.count);
}

static void encode_entry(struct writer *writer)
{
    const struct election_terms opened = sample_terms(3);

    entry_encode(writer, &entry);
    if (entry_is_signed(&entry, &opened)) CHECK(memcmp(&entry, sample_entry(8), sizeof entry) == 0);
    if (step_check_newcomer(&entry, &sample_network, &opened, &error) == OK)
        check_step(sample_step(STEP_NOBODY, &entry, 1));
}

static void decode_ballot(struct reader *reader)
{
    ballot_decode(&ballot, reader);
}

static void encode_ballot(struct writer *writer)
{
    ballot_encode(writer, &ballot);
}

static void judge(const struct motion *judged)
{
    if (ballot_judge(judged, &sample_network, &error) == OK) check_step(&judged->change);
}

/* Each line is an L1 node's next answer, and one that is no JSON is a 404. No answer can lead to another route. */
static void read_l1(const char *text, size_t size)
{
    static struct l1_reading reading;
    const struct election_terms opened = sample_terms(3);
    enum status status = OK;

    l1_reading_begin(&reading, &sample_network, &opened, 1);
    for (const char *end; status == OK && reading.stage != READING_DONE && size > 0 &&
                          (end = memchr(text, '\n', size)) != NULL;
         text = end + 1) {
        json_t *json = json_loadb(text, (size_t)(end - text), 0, NULL);

        status = l1_reading_take(
            &reading, &(struct tezos_reply){.json = json, .code = json != NULL ? 200 : 404},
            &error);
        json_decref(json);
        size -= (size_t)(end + 1 - text);
        CHECK(strpbrk(reading.path, " .?#%\r\n") == NULL);
        CHECK(reading.snapshot.count <= LINE_BIDS_MAX);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reader reader = reader_make(data, size);

    if (sample_network.lineage == NULL) (void)sample_bytes("step");
    fuzz_round_trip(data, size, sizeof(struct upgrade), decode_terms, encode_terms);
    fuzz_round_trip(data, size, ENTRY_BYTES, decode_entry, encode_entry);
    fuzz_round_trip(data, size, BALLOT_BYTES, decode_ballot, encode_ballot);
    read_l1((const char *)data, size);
    motion_decode(&motion, &reader);
    if (reader_done(&reader)) judge(&motion);

    if (committee_file_parse(&next, "input", (const char *)data, size, &error) != OK) return 0;
    terms = sample_terms(3);
    terms.period = 1;
    judge(sample_motion(sample_change(&next, terms_encode(&terms)), UINT64_MAX, SCOPE_BALLOT));
    return 0;
}
