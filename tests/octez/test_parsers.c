/* The sequencer's parsers read every answer that was recorded from Octez (exchanges.jsonl). */
#include "tests/unit/unit.h"

#include <fnmatch.h>

#include "common/tezos/health.h"
#include "sequencer/rollup/heads.h"

/* Calls `check` for each successful exchange whose path matches the pattern. There must be one. */
static void for_each(const char *pattern, void (*check)(json_t *answer, json_t *body))
{
    FILE *file = fopen(EXCHANGES, "re");
    json_t *exchange;
    unsigned count = 0;

    assert_non_null(file);
    while ((exchange = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL) {
        if (json_integer_value(json_object_get(exchange, "status")) == 200 &&
            fnmatch(pattern, json_string_value(json_object_get(exchange, "path")), 0) == 0) {
            check(json_object_get(exchange, "answer"), json_object_get(exchange, "body"));
            count++;
        }
        json_decref(exchange);
    }
    assert_true(feof(file));
    fclose(file);
    assert_true(count > 0);
}

static void check_ids(json_t *answer, json_t *body)
{
    struct digest ids[64];

    assert_in_range(json_array_size(body), 1, 64);
    assert_null(rollup_read_ids(ids, (uint32_t)json_array_size(body), answer));
}

static unsigned states_seen;

static void check_message(json_t *answer, json_t *body)
{
    const json_t *layer1 = json_object_get(answer, "layer1");
    enum rollup_message_state state;
    int32_t level;

    (void)body;
    assert_true(rollup_read_message(&state, &level, answer));
    assert_int_equal(level, json_integer_value(json_object_get(layer1, "level")));
    assert_int_equal(state == ROLLUP_MESSAGE_INCLUDED, level > 0);
    assert_int_equal(state == ROLLUP_MESSAGE_INJECTED, layer1 != NULL && level == 0);
    states_seen |= 1u << state;
}

static void batcher_answers(void **state)
{
    (void)state;
    for_each("/local/batcher/injection*", check_ids);
    for_each("/local/batcher/queue/*", check_message);
    assert_true(states_seen & 1u << ROLLUP_MESSAGE_QUEUED);
    assert_true(states_seen & 1u << ROLLUP_MESSAGE_INJECTED);
    assert_true(states_seen & 1u << ROLLUP_MESSAGE_INCLUDED);
}

static void take_head(void *context, int32_t level, const char *hash)
{
    json_array_append_new(context, json_pack("[i, s]", level, hash));
}

static void check_head(json_t *answer, json_t *body)
{
    static struct rollup_heads heads;
    char text[4096];
    const size_t len = json_dumpb(answer, text, sizeof text, JSON_COMPACT);
    json_t *taken = json_array();
    json_t *expected = json_pack("[[O, O]]", json_object_get(answer, "level"),
                                 json_object_get(answer, "block_hash"));

    (void)body;
    assert_in_range(len, 1, sizeof text);
    rollup_heads_add(&heads, (const uint8_t *)text, len, take_head, taken);
    assert_true(json_equal(taken, expected));
    json_decref(taken);
    json_decref(expected);
}

static void stream_of_heads(void **state)
{
    (void)state;
    for_each("/global/monitor_blocks", check_head);
}

static unsigned disputes_seen, late_seen;

static void check_health(json_t *answer, json_t *body)
{
    const struct rollup_health health = rollup_health_read(answer);

    (void)body;
    assert_int_equal(health.blocks_late <= 1 && !health.is_degraded,
                     json_is_true(json_object_get(answer, "healthy")));
    disputes_seen += health.disputes;
    late_seen += health.blocks_late > 1;
}

static void health_answers(void **state)
{
    (void)state;
    for_each("/health", check_health);
    assert_true(disputes_seen > 0 && late_seen > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batcher_answers),
        cmocka_unit_test(stream_of_heads),
        cmocka_unit_test(health_answers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
