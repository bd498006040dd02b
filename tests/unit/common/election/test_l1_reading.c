/* Goal: a node reads the right block, and takes no failed request for a missing bond. Method: a function answers each path
 * as a rolling Tezos node would. Members 4 and 5 are elected, and 8 is a candidate. */
#include <stdlib.h>

#include "tests/unit/common/election/golden.h"

#define PERIOD   20819u /* 1 January 2027 */
#define SNAPSHOT 9000000
#define BONDS    "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"

static struct node {
    int oldest, final;
    const char *seats_ticketer, *bonds_ticketer, *notice;
    struct digest network;
    bool lacks_state, lacks_seats; /* in the snapshot's block */
    unsigned requests, failing_from, failing_count;
    struct tezos_reply failure;
} node;

static struct election_terms terms;
static struct l1_reading reading;
static struct error_line error;

static json_t *bytes_json(const void *data, size_t len)
{
    char hex[2 * ENTRY_BYTES + 1];

    hex_encode(hex, data, len);
    return json_pack("{s:s}", "bytes", hex);
}

static json_t *pair(json_t *left, json_t *right)
{
    return json_pack("{s:s, s:[o, o]}", "prim", "Pair", "args", left, right);
}

static json_t *atom(const char *kind, const char *text)
{
    return json_pack("{s:s}", kind, text);
}

static json_t *some(json_t *value)
{
    return json_pack("{s:s, s:[o]}", "prim", "Some", "args", value);
}

static json_t *ticket(const char *ticketer)
{
    return some(pair(atom("string", ticketer), pair(atom("prim", "Unit"), atom("int", "1"))));
}

static json_t *header(int level)
{
    const char *time = level < SNAPSHOT    ? "2026-12-31T23:59:54Z"
                       : level == SNAPSHOT ? "2027-01-01T00:00:00Z"
                                           : "2027-01-01T00:00:06Z";

    if (level < node.oldest) return NULL;
    return json_pack("{s:s, s:i, s:s}", "hash", level == SNAPSHOT ? "BRight" : "BWrong", "level",
                     level, "timestamp", time);
}

static json_t *element(uint32_t id, size_t len)
{
    uint8_t entry[ENTRY_BYTES];
    struct writer writer = writer_make(entry, sizeof entry);

    entry_encode(&writer, sample_entry(id));
    return json_pack("{s:s, s:[o, o]}", "prim", "Elt", "args",
                     bytes_json(&sample_entry(id)->key, sizeof(struct public_key)),
                     pair(atom("int", "1"), bytes_json(entry, len)));
}

static bool names_bond(const char *path, uint32_t id)
{
    uint8_t packed[38] = {5, 10, 0, 0, 0, 32};
    char expression[BASE58_TEXT_MAX];
    struct digest digest;

    memcpy(packed + 6, &sample_entry(id)->key, sizeof(struct public_key));
    crypto_hash_one(&digest, packed, sizeof packed);
    base58_encode(expression, BASE58_EXPRESSION, digest.bytes);
    return strstr(path, "/big_maps/80/") != NULL && strstr(path, expression) != NULL;
}

static json_t *bond(const char *mutez, json_t *free_at)
{
    return json_pack("{s:s, s:[o, o, o]}", "prim", "Pair", "args", atom("string", BONDS),
                     atom("int", mutez), free_at);
}

/* Each of the three records has another of Michelson's notations. */
static json_t *answer(const char *path)
{
    const char *block = path + strlen("/chains/main/blocks/");

    if (strstr(path, "/header") != NULL)
        return header(block[0] == 'h' ? node.final : (int)strtol(block, NULL, 10));
    assert_non_null(strstr(path, "/BRight/context/"));
    if (node.lacks_state) return NULL;
    if (strstr(path, "/context/constants") != NULL) return json_object();
    if (strstr(path, reading.seats) != NULL && node.lacks_seats) return NULL;
    if (strstr(path, reading.seats) != NULL)
        return pair(atom("string", BONDS), pair(json_pack("[o, o, o]", element(8, ENTRY_BYTES),
                                                          element(9, 3), element(10, ENTRY_BYTES)),
                                                ticket(node.seats_ticketer)));
    if (strstr(path, BONDS) != NULL)
        return json_pack("[o, o, o, o]", bytes_json(&node.network, sizeof node.network),
                         atom("int", node.notice), atom("int", "80"), ticket(node.bonds_ticketer));
    if (names_bond(path, 4)) return bond("400", some(atom("string", "2027-02-01T00:00:00Z")));
    if (names_bond(path, 5)) return bond("500", atom("prim", "None"));
    return names_bond(path, 8) ? bond("800", atom("prim", "None")) : NULL;
}

static enum status read_period(uint64_t period)
{
    enum status status = OK;

    l1_reading_begin(&reading, &sample_network, &terms, period);
    for (node.requests = 0; status == OK && reading.stage != READING_DONE; node.requests++) {
        json_t *json = answer(reading.path);
        const struct tezos_reply reply = {.json = json, .code = json != NULL ? 200 : 404};
        const bool fails = node.requests >= node.failing_from &&
                           node.requests < node.failing_from + node.failing_count;

        status = l1_reading_take(&reading, fails ? &node.failure : &reply, &error);
        json_decref(json);
    }
    return status;
}

static enum status read_all(void)
{
    return read_period(PERIOD);
}

static void assert_true_snapshot(void)
{
    assert_int_equal(reading.level, SNAPSHOT);
    assert_int_equal(reading.snapshot.count, 2);
    assert_memory_equal(&reading.snapshot.bids[0].entry, sample_entry(8),
                        sizeof(struct election_entry));
    assert_int_equal(reading.snapshot.bids[0].mutez, 800);
    assert_int_equal(reading.snapshot.bids[1].mutez, 0);
    assert_int_equal(reading.snapshot.bonds[4], 0);
    assert_int_equal(reading.snapshot.bonds[5], 500);
}

static int begin(void **state)
{
    (void)state;
    terms = sample_terms(3);
    sample_begin(4, 2, &terms);
    node = (struct node){.oldest = SNAPSHOT - 50000,
                         .final = SNAPSHOT + 14000,
                         .seats_ticketer = reading.seats,
                         .bonds_ticketer = BONDS,
                         .notice = "2592000",
                         .network = sample_network.first.committee.digest};
    return 0;
}

static void the_snapshot_is_the_last_block_before_a_final_one_of_the_period(void **state)
{
    (void)state;
    for (node.final = SNAPSHOT + 40; node.final > SNAPSHOT; node.final--) {
        node.oldest = node.final % 2 == 0 ? 0 : SNAPSHOT;
        assert_int_equal(read_all(), OK);
        assert_true_snapshot();
    }
    assert_int_equal(read_all(), ERR_MISSING);
    node.oldest = node.final = SNAPSHOT + 1;
    assert_int_equal(read_all(), ERR_IO);
}

/* One request fails in some way, or the block is pruned from that request on. */
static void no_failed_request_changes_the_snapshot(void **state)
{
    json_t *other = json_pack("[i, {s:i}, []]", 1, "int", 2);
    const struct tezos_reply failures[] = {
        {.code = 0},  {.code = 403}, {.code = 500}, {.code = 200}, {.code = 200, .json = other},
        {.code = 404}};

    (void)state;
    assert_int_equal(read_all(), OK);
    for (const unsigned requests = node.requests; node.failing_from < requests;
         node.failing_from++) {
        for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++) {
            node.failure = failures[i];
            node.failing_count = failures[i].code == 404 ? requests : 1;
            if (read_all() == OK) assert_true_snapshot();
        }
    }
    json_decref(other);
}

static void storage_from_the_originator_counts_as_empty(void **state)
{
    (void)state;
    node.seats_ticketer = BONDS;
    assert_int_equal(read_all(), OK);
    assert_int_equal(reading.snapshot.count, 0);
    assert_int_equal(reading.snapshot.bonds[5], 500);
    node.seats_ticketer = node.bonds_ticketer = reading.seats;
    assert_int_equal(read_all(), OK);
    assert_int_equal(reading.snapshot.count, 2);
    assert_int_equal(reading.snapshot.bids[0].mutez, 0);
}

static void bonds_need_this_network_and_a_long_notice(void **state)
{
    (void)state;
    node.notice = "86400";
    assert_int_equal(read_all(), ERR_CONFIG);
    assert_non_null(strstr(error.text, "notice"));
    node.network.bytes[0] ^= 1;
    assert_int_equal(read_all(), ERR_CONFIG);
    assert_non_null(strstr(error.text, "this network"));
}

/* A node that was imported from a snapshot has the headers of earlier blocks, but not their state. */
static void missing_state_is_not_taken_for_a_missing_contract(void **state)
{
    (void)state;
    node.lacks_seats = true;
    assert_int_equal(read_all(), ERR_NOT_FOUND);
    assert_non_null(strstr(error.text, "has no contract"));
    node.lacks_state = true;
    assert_int_equal(read_all(), ERR_IO);
    assert_non_null(strstr(error.text, "lacks the state of level 9000000"));
}

/* The week began a day before the step. The newcomer had no bond yet, and would count as departed. */
static void a_longer_period_reads_no_earlier_block_than_the_last_step(void **state)
{
    static struct committee_file file;

    (void)state;
    sample_hand_over(sample_step(STEP_NOBODY, sample_entry(7), PERIOD));
    file = sample_network.newest;
    terms.period_s *= 7;
    node.notice = "7776000";
    terms_fit(&terms, &file);
    sample_hand_over(sample_change(&file, terms_encode(&terms)));
    assert_int_equal(read_period(PERIOD / 7), OK);
    assert_true_snapshot();
    assert_int_equal(read_period(PERIOD / 7 + 1), ERR_MISSING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_snapshot_is_the_last_block_before_a_final_one_of_the_period,
                               begin),
        cmocka_unit_test_setup(no_failed_request_changes_the_snapshot, begin),
        cmocka_unit_test_setup(storage_from_the_originator_counts_as_empty, begin),
        cmocka_unit_test_setup(bonds_need_this_network_and_a_long_notice, begin),
        cmocka_unit_test_setup(missing_state_is_not_taken_for_a_missing_contract, begin),
        cmocka_unit_test_setup(a_longer_period_reads_no_earlier_block_than_the_last_step, begin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
