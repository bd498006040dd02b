/* Goal: time is unpaid exactly if stake F + 1 have it in a lapse, whatever lists the others send. Method: seeded lists, and a
 * count of each millisecond. */
#include <stdlib.h>

#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

#define MEMBERS 7u
#define END_MS  200u
#define DAY_MS  UINT64_C(86400000)

static struct lapses lists[MEMBERS];
static struct error_line error;

static bool covers(const struct lapses *list, const struct public_key *key, uint64_t ms)
{
    for (const struct lapse *at = list->items; at < list->items + list->count; at++)
        if (at->key.bytes[0] == key->bytes[0] && at->from_ms <= ms && ms < at->to_ms) return true;
    return false;
}

static struct lapse random_lapse(unsigned *seed)
{
    const uint8_t key = (uint8_t)(rand_r(seed) % 2);
    const uint64_t a = (uint64_t)rand_r(seed) % END_MS, b = (uint64_t)rand_r(seed) % END_MS;

    return (struct lapse){{{key}}, u64_min(a, b), u64_max(a, b)};
}

/* Members 0 and 1 are faulty, and send many lapses that overlap. */
static void stake_f_plus_one_decides(void **state)
{
    const struct election_terms terms = sample_terms(3);
    uint64_t total_ms = 0;

    (void)state;
    sample_begin(4, 3, &terms);
    struct committee committee = sample_network.newest.committee;
    for (unsigned run = 1; run <= 1000; run++) {
        unsigned seed = run;
        const struct lapse span = random_lapse(&seed);
        uint64_t expected_ms = 0;

        committee.members[2].stake = 1 + run % 3;
        assert_int_equal(committee_finish(&committee), OK);
        for (uint32_t i = 0; i < MEMBERS; i++) {
            lists[i].count = (uint32_t)rand_r(&seed) % (i < 2 ? 20 : 3);
            for (uint32_t k = 0; k < lists[i].count; k++)
                lists[i].items[k] = random_lapse(&seed);
        }
        for (uint64_t ms = span.from_ms; ms < span.to_ms; ms++) {
            stake_t stake = 0;

            for (uint32_t i = 0; i < MEMBERS; i++)
                stake += covers(&lists[i], &span.key, ms) ? committee.members[i].stake : 0;
            expected_ms += stake >= committee.validity;
        }
        assert_int_equal(lapses_agreed_ms(lists, &committee, &span), expected_ms);
        total_ms += expected_ms;
    }
    assert_true(total_ms > 0);
}

static void a_lapse_grows_and_short_ones_push_out_no_long_one(void **state)
{
    const uint64_t now_ms = 5000 * DAY_MS;
    struct lapses *list = &lists[0];

    (void)state;
    list->count = 0;
    lapses_add(list, &(struct lapse){{{1}}, 0, 9 * DAY_MS});
    lapses_add(list, &(struct lapse){{{1}}, now_ms - DAY_MS, now_ms - 5});
    lapses_add(list, &(struct lapse){{{1}}, now_ms - DAY_MS + 1, now_ms});
    assert_int_equal(list->count, 2);
    for (uint64_t i = 0; i < 2 * LAPSES_MAX; i++)
        lapses_add(list, &(struct lapse){{{2}}, now_ms + 9000 * i, now_ms + 9000 * i + 1 + i});
    assert_int_equal(list->count, LAPSES_MAX);
    assert_int_equal(list->items[0].key.bytes[0], 2);
    assert_int_equal(list->items[1].from_ms, now_ms - DAY_MS);
    assert_int_equal(list->items[1].to_ms, now_ms);

    char *text = lapses_text(list);
    assert_in_range(strlen(text), 1, KNOCK_BYTES_MAX);
    assert_int_equal(lapses_parse(&lists[1], text_view(text), "list", &error), OK);
    assert_memory_equal(lists[1].items, list->items, sizeof list->items);
    free(text);
}

static void the_golden_file_is_read_and_written(void **state)
{
    struct text_file file;

    (void)state;
    assert_int_equal(
        text_file_read(&file, GOLDEN "/election_lapses_v1.json", KNOCK_BYTES_MAX, false, &error),
        OK);
    assert_int_equal(lapses_parse(lists, text_view(file.text), "golden", &error), OK);
    assert_int_equal(lists->items[0].key.bytes[1], 2);
    assert_int_equal(lists->items[0].to_ms - lists->items[0].from_ms, DAY_MS);
    char *text = lapses_text(lists);
    assert_string_equal(text, file.text);
    free(text);
    text_file_free(&file);
}

static void a_malformed_list_is_empty(void **state)
{
#define KEY "\"0000000000000000000000000000000000000000000000000000000000000000\""
#define ONE(key, from, to) \
    "{\"version\":1,\"lapses\":[{\"key\":" key ",\"from_ms\":" from ",\"to_ms\":" to "}]}"
    static const char *const texts[] = {"",
                                        "{\"epoch\":3}",
                                        "{\"version\":1,\"lapses\":[7]}",
                                        ONE("\"00\"", "1", "2"),
                                        ONE(KEY, "2", "1"),
                                        ONE(KEY, "-1", "1"),
                                        ONE(KEY, "1", "2.5")};

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(lapses_parse(lists, text_view(ONE(KEY, "1", "2")), "list", &error), OK);
        assert_int_equal(lapses_parse(lists, text_view(texts[i]), "list", &error), ERR_CONFIG);
        assert_int_equal(lists->count, 0);
    }
    assert_int_equal(
        lapses_parse(lists, text_view("{\"version\":2,\"lapses\":[]}"), "list", &error),
        ERR_VERSION);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stake_f_plus_one_decides),
        cmocka_unit_test(a_lapse_grows_and_short_ones_push_out_no_long_one),
        cmocka_unit_test(the_golden_file_is_read_and_written),
        cmocka_unit_test(a_malformed_list_is_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
