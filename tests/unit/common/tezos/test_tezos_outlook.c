/* Goal: a coming protocol is named with its exact first level, and an answer that cannot be read is never taken for "none".
 * Method: change some answers of a quiet L1 node at level 1000, whose voting periods have 100 levels. */
#include "tests/unit/unit.h"

#include "common/tezos/tezos.h"

#define USHUAIA      "PtUSHuaiA2pg9vB3Lruk6qkuvu55J41qxECxUuNRXj3HDFmykQy"
#define VIENNA       "PtViennaBpBo7SqMhW2PbXBeBDnKS4QyyaBb3pQNkAx86WL8Ezc"
#define ALPHA        "ProtoALphaALphaALphaALphaALphaALphaALphaALphaDdp3zK"

#define QUOTED(text) "\"" text "\""

/* Level 1001 is the 31st of its period, which ends with 1070. */
#define IN_PERIOD(kind) \
    "{\"voting_period\": {\"kind\": \"" kind "\"}, \"position\": 30, \"remaining\": 69}"
#define UPGRADE(level, protocol) \
    "{\"level\": " #level ", \"replacement_protocol\": \"" protocol "\"}"
#define OVERRIDE(old, new) \
    "[{\"replaced_protocol\": \"" old "\", \"replacement_protocol\": \"" new "\"}]"

enum request {
    HEADER,
    RUNNING,
    CONSTANTS,
    PROPOSAL,
    PERIOD,
    UPGRADES,
    OVERRIDES,
    BUILT_IN,
    REQUESTS
};

struct answers {
    const char *to[REQUESTS]; /* NULL: the quiet one */
};

static const char *const quiet[REQUESTS][2] = {
    {"/chains/main/blocks/head/header", "{\"hash\": \"BL1\", \"level\": 1000}"},
    {"/chains/main/blocks/BL1/protocols", "{\"next_protocol\": " QUOTED(USHUAIA) "}"},
    {"/chains/main/blocks/BL1/context/constants", "{\"minimal_block_delay\": \"6\"}"},
    {"/chains/main/blocks/BL1/votes/current_proposal", "null"},
    {"/chains/main/blocks/BL1/votes/successor_period", IN_PERIOD("proposal")},
    {"/config/network/user_activated_upgrades", "[]"},
    {"/config/network/user_activated_protocol_overrides", "[]"},
    {"/protocols", "[" QUOTED(USHUAIA) "," QUOTED(VIENNA) "]"},
};

static enum status look(struct tezos_outlook *ret, struct answers answers, struct error_line *error)
{
    enum status status = OK;

    tezos_outlook_begin(ret);
    for (size_t i = 0; i < REQUESTS && status == OK; i++) {
        const char *text = answers.to[i] != NULL ? answers.to[i] : quiet[i][1];
        const struct tezos_reply reply = {.json = json_loads(text, JSON_DECODE_ANY, NULL),
                                          .code = 200};

        assert_string_equal(ret->path, quiet[i][0]);
        status = tezos_outlook_take(ret, &reply, error);
        json_decref(reply.json);
    }
    return status;
}

static struct tezos_outlook outlook_of(struct answers answers, uint32_t count)
{
    struct tezos_outlook outlook;
    struct error_line error;

    assert_int_equal(look(&outlook, answers, &error), OK);
    assert_string_equal(outlook.path, "");
    assert_int_equal(outlook.count, count);
    return outlook;
}

static void assert_first(struct answers answers, const char *text)
{
    const struct tezos_outlook outlook = outlook_of(answers, 1);
    char found[TEZOS_CHANGE_TEXT_BYTES];

    assert_string_equal(tezos_change_text(found, &outlook.changes[0], 0), text);
}

static void past_upgrades_and_overrides_announce_nothing(void **state)
{
    const struct tezos_outlook outlook = outlook_of(
        (struct answers){{[UPGRADES] = "[" UPGRADE(20, ALPHA) "," UPGRADE(1000, VIENNA) "]",
                          [OVERRIDES] = OVERRIDE(ALPHA, VIENNA)}},
        0);

    (void)state;
    assert_string_equal(outlook.running, USHUAIA);
    assert_true(tezos_is_tested(USHUAIA) && tezos_is_tested(VIENNA) && !tezos_is_tested(ALPHA));
}

static void a_vote_counts_the_periods_that_are_left(void **state)
{
    static const char *const cases[][2] = {
        {IN_PERIOD("exploration"), VIENNA " begins at level 1371, in about 37 minutes (1970-01-01 "
                                          "00:37 UTC), if its vote passes (exploration period)"},
        {IN_PERIOD("cooldown"), VIENNA " begins at level 1271, in about 27 minutes (1970-01-01 "
                                       "00:27 UTC), if its vote passes (cooldown period)"},
        {IN_PERIOD("promotion"), VIENNA " begins at level 1171, in about 17 minutes (1970-01-01 "
                                        "00:17 UTC), if its vote passes (promotion period)"},
        {IN_PERIOD("adoption"), VIENNA " begins at level 1071, in about 7 minutes (1970-01-01 "
                                       "00:07 UTC), by a vote that has passed (adoption period)"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_first((struct answers){{[PROPOSAL] = (QUOTED(VIENNA)), [PERIOD] = cases[i][0]}},
                     cases[i][1]);
}

static void the_next_upgrade_begins_after_its_level(void **state)
{
    (void)state;
    assert_first(
        (struct answers){{[UPGRADES] = "[" UPGRADE(90000, ALPHA) "," UPGRADE(44199, VIENNA) "]"}},
        VIENNA " begins at level 44200, in about 3 days (1970-01-04 00:00 UTC), by the L1 node's "
               "configuration");
    assert_first((struct answers){{[OVERRIDES] = OVERRIDE(USHUAIA, VIENNA)}},
                 VIENNA " begins at level 1002, in about 12 seconds (1970-01-01 00:00 UTC), by the "
                        "L1 node's configuration");
}

static void an_upgrade_hides_no_vote_and_an_override_replaces_its_protocol(void **state)
{
    struct answers answers = {{[PROPOSAL] = QUOTED(USHUAIA),
                               [PERIOD] = IN_PERIOD("adoption"),
                               [UPGRADES] = "[" UPGRADE(1050, VIENNA) "]"}};

    (void)state;
    answers.to[RUNNING] =
        "{\"next_protocol\": \"PsUshuai9QapM5TGj1JpuVGkdxz5GykdnEvS6Rh8SUVrARvZLCY\"}";
    answers.to[OVERRIDES] = OVERRIDE(USHUAIA, ALPHA);
    struct tezos_outlook outlook = outlook_of(answers, 2);
    assert_string_equal(outlook.changes[0].protocol, VIENNA);
    assert_string_equal(outlook.changes[1].protocol, ALPHA);
    assert_true(outlook.changes[0].is_in_l1_node && !outlook.changes[1].is_in_l1_node);
    answers.to[UPGRADES] = "[" UPGRADE(1080, VIENNA) "]";
    outlook = outlook_of(answers, 2);
    assert_string_equal(outlook.changes[0].protocol, ALPHA);
}

static void an_unreadable_answer_is_an_error(void **state)
{
    struct tezos_outlook outlook;
    struct error_line error;

    (void)state;
    for (size_t i = 0; i < REQUESTS; i++) {
        struct answers answers = {{NULL}};

        answers.to[i] = "{}";
        assert_int_equal(look(&outlook, answers, &error), ERR_IO);
        assert_non_null(strstr(error.text, quiet[i][0]));
    }
    assert_int_equal(
        look(&outlook, (struct answers){{[PROPOSAL] = QUOTED(VIENNA), [PERIOD] = IN_PERIOD("new")}},
             &error),
        ERR_IO);
    tezos_outlook_begin(&outlook);
    assert_int_equal(tezos_outlook_take(&outlook, &(struct tezos_reply){.code = 401}, &error),
                     ERR_IO);
    assert_string_equal(error.text, "GET /chains/main/blocks/head/header: status 401");
}

static void only_its_own_error_says_that_a_rollup_node_lacks_a_protocol(void **state)
{
    json_t *lacks = json_pack("[{s:s}]", "msg", "Unknown protocol " ALPHA);
    json_t *other = json_pack("[{s:s}]", "msg", "Out of memory");

    (void)state;
    assert_int_equal(tezos_read_support(200, NULL), TEZOS_SUPPORT_HAS);
    assert_int_equal(tezos_read_support(500, lacks), TEZOS_SUPPORT_LACKS);
    assert_int_equal(tezos_read_support(500, other), TEZOS_SUPPORT_UNKNOWN);
    assert_int_equal(tezos_read_support(404, NULL), TEZOS_SUPPORT_UNKNOWN);
    json_decref(lacks);
    json_decref(other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(past_upgrades_and_overrides_announce_nothing),
        cmocka_unit_test(a_vote_counts_the_periods_that_are_left),
        cmocka_unit_test(the_next_upgrade_begins_after_its_level),
        cmocka_unit_test(an_upgrade_hides_no_vote_and_an_override_replaces_its_protocol),
        cmocka_unit_test(an_unreadable_answer_is_an_error),
        cmocka_unit_test(only_its_own_error_says_that_a_rollup_node_lacks_a_protocol),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
