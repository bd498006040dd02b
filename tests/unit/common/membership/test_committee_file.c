/* Goal: committee.json survives a round trip, and every mistake in it is answered with a line that
 * names the file and the field. Method: a good file is made, then changed in one place at a time
 * through its JSON. */
#include "tests/unit/unit.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/format/crypto.h"
#include "common/membership/committee_file.h"

static struct committee_file file;
static struct committee_file back;

static void make_file(uint32_t count)
{
    memset(&file, 0, sizeof file);
    memset(file.committee.network, 0x5a, sizeof file.committee.network);
    file.committee.epoch = 3;
    file.committee.count = count;
    for (uint32_t i = 0; i < count; i++) {
        struct member *member = &file.committee.members[i];
        struct authority_entry *entry = &file.entries[i];
        struct secret_key secret;
        uint8_t seed[32] = {(uint8_t)i, 1};
        char text[64];

        crypto_key_pair(&member->key, &secret, seed);
        seed[1] = 2;
        crypto_key_pair(&member->network_key, &secret, seed);
        member->stake = 1;
        snprintf(entry->name, sizeof entry->name, "node-%u", i + 1);
        struct address *addresses[] = {&entry->primary, &entry->exporter, &entry->transactions,
                                       &entry->worker, &entry->http};
        for (uint32_t k = 0; k < 5; k++) {
            snprintf(text, sizeof text, "127.0.0.1:%u", 64000 + 10 * (i + 1) + k);
            assert_int_equal(address_parse(addresses[k], text), OK);
        }
    }
    assert_int_equal(committee_finish(&file.committee), OK);
}

static void a_file_survives_the_round_trip(void **state)
{
    (void)state;
    struct error_line error = {""};
    make_file(7);
    char *text = committee_file_text(&file);

    assert_int_equal(committee_file_parse(&back, "c", text, strlen(text), &error), OK);
    assert_memory_equal(&back.committee, &file.committee, sizeof file.committee);
    for (uint32_t i = 0; i < 7; i++) {
        assert_string_equal(back.entries[i].name, file.entries[i].name);
        assert_int_equal(back.entries[i].http.port, 64000 + 10 * (i + 1) + 4);
        assert_int_equal(back.entries[i].exporter.port, 64000 + 10 * (i + 1) + 1);
    }
    char *again = committee_file_text(&back);
    assert_string_equal(text, again);
    free(again);
    free(text);

    authority_t index;
    assert_int_equal(committee_file_find(&index, &file, &file.committee.members[4].key), OK);
    assert_int_equal(index, 4);
    assert_int_equal(committee_file_find(&index, &file, &file.committee.members[4].network_key),
                     ERR_NOT_FOUND);
}

static void a_saved_file_loads(void **state)
{
    (void)state;
    char directory[] = "/tmp/dsn-committee-XXXXXX";
    char path[64];
    struct error_line error = {""};

    make_file(4);
    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/committee.json", directory);
    assert_int_equal(committee_file_load(&back, path, &error), ERR_IO);
    assert_int_equal(committee_file_save(&file, path, &error), OK);
    assert_int_equal(committee_file_save(&file, path, &error), OK);
    assert_int_equal(committee_file_load(&back, path, &error), OK);
    assert_memory_equal(&back.committee, &file.committee, sizeof file.committee);
    unlink(path);
    assert_int_equal(rmdir(directory), 0); /* no temporary file is left */
}

/* Parses the file with authority `index` (or the top level, -1) changed in one field; NULL removes
 * it. */
static enum status parse_with(int index, const char *field, json_t *value, struct error_line *error)
{
    make_file(4);
    char *text = committee_file_text(&file);
    json_t *root = json_loads(text, 0, NULL);
    free(text);
    json_t *object = root;
    if (index >= 0) object = json_array_get(json_object_get(root, "authorities"), (size_t)index);
    if (value == NULL) {
        json_object_del(object, field);
    } else {
        json_object_set_new(object, field, value);
    }
    text = json_dumps(root, 0);
    json_decref(root);
    enum status status = committee_file_parse(&back, "committee.json", text, strlen(text), error);
    free(text);
    return status;
}

static void each_mistake_is_named(void **state)
{
    (void)state;
    char other_key[65];
    char small_order[65];
    const uint8_t identity[32] = {1};
    make_file(4);
    hex_encode(other_key, file.committee.members[1].key.bytes, 32);
    hex_encode(small_order, identity, 32);

    const struct {
        int index;
        const char *field;
        json_t *value;
        const char *line;
    } cases[] = {
        {-1, "network", json_string("12"), "committee.json: network: expected 64 hex digits"},
        {-1, "epoch", json_integer(-1), "committee.json: epoch: expected 0..9223372036854775807"},
        {-1, "epoch", NULL, "committee.json: epoch: missing"},
        {-1, "epoch", json_string("1"),
         "committee.json: epoch: expected 0..9223372036854775807, as a number without quotes"},
        {-1, "extra", json_true(), "committee.json: extra: unknown field"},
        {-1, "authorities", json_array(),
         "committee.json: authorities: expected a list of 1..100 authorities"},
        {2, "stake", json_integer(0),
         "committee.json: authorities[2].stake: expected 1..4294967295"},
        {2, "stake", json_integer(4294967296),
         "committee.json: authorities[2].stake: expected 1..4294967295"},
        {2, "stake", json_real(1.0),
         "committee.json: authorities[2].stake: expected 1..4294967295, without a decimal point or "
         "exponent"},
        {2, "stake", json_string("1"),
         "committee.json: authorities[2].stake: expected 1..4294967295, as a number without "
         "quotes"},
        {1, "name", json_string(""),
         "committee.json: authorities[1].name: expected 1..63 letters, digits, '-', '_' or '.'"},
        {1, "name", json_string("a b"),
         "committee.json: authorities[1].name: expected 1..63 letters, digits, '-', '_' or '.'"},
        {1, "name", json_string("node-1"),
         "committee.json: authorities[1].name: same as authorities[0].name"},
        {3, "key", json_string(other_key),
         "committee.json: authorities[3].key: same as authorities[1].key"},
        {3, "network_key", json_string(other_key),
         "committee.json: authorities[3].network_key: same as authorities[1].key"},
        {1, "network_key", json_string(other_key),
         "committee.json: authorities[1].network_key: same as authorities[1].key"},
        {3, "key", json_string(small_order),
         "committee.json: authorities[3].key: not an Ed25519 public key"},
        {3, "network_key", json_integer(1),
         "committee.json: authorities[3].network_key: expected 64 hex digits"},
        {0, "http_address", json_string("localhost"),
         "committee.json: authorities[0].http_address: expected \"host:port\""},
        {0, "worker_address", NULL, "committee.json: authorities[0].worker_address: missing"},
        {0, "worker", json_null(), "committee.json: authorities[0].worker: unknown field"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct error_line error = {""};
        enum status status = parse_with(cases[i].index, cases[i].field, cases[i].value, &error);
        assert_int_equal(status, ERR_CONFIG);
        assert_string_equal(error.text, cases[i].line);
    }
}

static void text_that_is_not_json_is_malformed(void **state)
{
    (void)state;
    const char *const texts[] = {"", "{", "{\"epoch\":1,\"epoch\":2}", "{} x", "nul"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct error_line error = {""};
        assert_int_equal(committee_file_parse(&back, "c.json", texts[i], strlen(texts[i]), &error),
                         ERR_MALFORMED);
        assert_memory_equal(error.text, "c.json:", 7);
    }
}

static void a_stake_above_f_is_warned_of(void **state)
{
    (void)state;
    struct error_line warning;
    make_file(4);
    assert_false(committee_file_warning(&warning, &file));
    file.committee.members[2].stake = 2;
    assert_int_equal(committee_finish(&file.committee), OK);
    assert_true(committee_file_warning(&warning, &file));
    assert_non_null(strstr(warning.text, "authorities[2] (node-3): stake 2 exceeds F = 1"));
}

static enum status load_text(struct committee_file *ret,
                             const char *prefix,
                             const char *text,
                             struct error_line *problem)
{
    char name[] = "/tmp/dsn-committee-XXXXXX";
    FILE *stream = fdopen(mkstemp(name), "w");

    assert_non_null(stream);
    fprintf(stream, "%s%s \r\n", prefix, text);
    fclose(stream);
    const enum status status = committee_file_load(ret, name, problem);
    unlink(name);
    return status;
}

static void files_of_editors_and_of_the_predecessor_are_recognized(void **state)
{
    static struct committee_file plain, marked;
    struct error_line problem;

    (void)state;
    make_file(4);
    char *text = committee_file_text(&file);
    assert_int_equal(load_text(&plain, "", text, &problem), OK);
    assert_int_equal(load_text(&marked, "\xef\xbb\xbf", text, &problem), OK);
    assert_true(digest_equal(&plain.committee.digest, &marked.committee.digest));
    assert_int_equal(load_text(&marked, "\xff\xfe", text, &problem), ERR_MALFORMED);
    assert_non_null(strstr(problem.text, "UTF-16"));
    free(text);
    assert_int_equal(load_text(&marked, "",
                               "{\"authorities\": {\"q83v\": {\"stake\": 1}}, \"epoch\": 0}",
                               &problem),
                     ERR_CONFIG);
    assert_non_null(strstr(problem.text, "Narwhal-based"));
}

static void lanes_need_all_anchors(void **state)
{
    struct error_line problem;
    struct text_file golden;

    (void)state;
    assert_int_equal(text_file_read(&golden, GOLDEN "/committee_v6.json", 4096, false, &problem),
                     OK);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &problem), OK);
    assert_int_equal(committee_file_lanes(&file), 4);
    assert_int_equal(committee_file_window_scale(&file), 1);
    char *text = committee_file_text(&file);
    assert_int_equal(strlen(text), golden.len);
    assert_memory_equal(text, golden.text, golden.len);
    for (const char *digit = "015"; *digit != '\0'; digit++) {
        strstr(text, "\"lanes\": ")[strlen("\"lanes\": ")] = *digit;
        assert_int_equal(committee_file_parse(&file, "edited", text, golden.len, &problem),
                         ERR_CONFIG);
        assert_non_null(strstr(problem.text, "expected 2..4"));
    }
    free(text);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &problem), OK);
    file.commit_rule = NULL;
    text = committee_file_text(&file);
    assert_int_equal(committee_file_parse(&file, "edited", text, strlen(text), &problem),
                     ERR_CONFIG);
    assert_non_null(strstr(problem.text, "commit_rule: expected all-anchors"));
    free(text);
    text_file_free(&golden);
}

static void windows_scale_only_with_lanes(void **state)
{
    struct error_line problem;
    struct text_file golden;

    (void)state;
    assert_int_equal(text_file_read(&golden, GOLDEN "/committee_v7.json", 4096, false, &problem),
                     OK);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &problem), OK);
    assert_int_equal(committee_file_window_scale(&file), 4);
    assert_string_equal(committee_file_later_field(&file), "lane_windows");
    char *text = committee_file_text(&file);
    assert_string_equal(text, golden.text);
    for (const char *const *value = (const char *[]){"\"fixed\" ", "true    ", NULL};
         *value != NULL; value++) {
        memcpy(text + (strstr(golden.text, "\"scaled\"") - golden.text), *value, strlen(*value));
        assert_int_equal(committee_file_parse(&file, "edited", text, golden.len, &problem),
                         ERR_CONFIG);
        assert_non_null(strstr(problem.text, "lane_windows: expected \"scaled\""));
    }
    free(text);
    file.lanes = 0;
    text = committee_file_text(&file);
    assert_int_equal(committee_file_parse(&file, "edited", text, strlen(text), &problem),
                     ERR_CONFIG);
    assert_non_null(strstr(problem.text, "lane_windows: needs lanes"));
    free(text);
    text_file_free(&golden);
}

static void header_bytes_are_written_only_when_raised(void **state)
{
    struct error_line problem;
    struct text_file golden;

    (void)state;
    assert_int_equal(text_file_read(&golden, GOLDEN "/committee_v3.json", 4096, false, &problem),
                     OK);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &problem), OK);
    assert_int_equal(committee_file_header_bytes(&file), 8388608);
    char *text = committee_file_text(&file);
    assert_int_equal(strlen(text), golden.len);
    assert_memory_equal(text, golden.text, golden.len);
    free(text);
    file.header_bytes = HEADER_PAYLOAD_BYTES_MAX;
    text = committee_file_text(&file);
    assert_null(strstr(text, "header_bytes"));
    free(text);
    text_file_free(&golden);
}

static void namespaces_are_written_as_their_count(void **state)
{
    struct error_line problem;
    struct text_file golden;

    (void)state;
    assert_int_equal(text_file_read(&golden, GOLDEN "/committee_v4.json", 4096, false, &problem),
                     OK);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &problem), OK);
    assert_int_equal(file.last_namespace, 2);
    char *text = committee_file_text(&file);
    assert_string_equal(text, golden.text);
    free(text);
    text_file_free(&golden);
}

static void quotas_are_written_as_they_were_read(void **state)
{
    static const char *const mistakes[][2] = {
        {"[]", "quotas: expected a list"},
        {"[{\"namespace\": 3, \"held_bytes\": 65536}]", "quotas[0].namespace: expected 0..2"},
        {"[{\"namespace\": -1, \"held_bytes\": 65536}]", "quotas[0].namespace: expected 0..2"},
        {"[{\"namespace\": 1}]", "quotas[0].held_bytes: missing"},
        {"[{\"namespace\": 1, \"held_bytes\": \"1GiB\"}]", "without quotes"},
        {"[{\"namespace\": 1, \"daily_bytes\": -1}]", "daily_bytes: expected 65536.."},
        {"[{\"namespace\": 1, \"burst_bytes\": 1000000}]", "burst_bytes: needs daily_bytes"},
        {"[{\"namespace\": 1, \"held_bytes\": 65536}, {\"namespace\": 1}]", "quotas[1].namespace"},
    };
    struct error_line problem;
    struct text_file golden;
    char bad[4096];

    (void)state;
    assert_int_equal(text_file_read(&golden, GOLDEN "/committee_v5.json", 4096, false, &problem),
                     OK);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &problem), OK);
    assert_false(quota_is_set(&file.quotas[1]));
    assert_int_equal(file.quotas[2].held_bytes, UINT64_C(20) << 30);
    assert_string_equal(committee_file_later_field(&file), "quotas");
    char *text = committee_file_text(&file);
    assert_string_equal(text, golden.text);
    free(text);
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        snprintf(bad, sizeof bad, "%.*s\"quotas\": %s%s",
                 (int)(strstr(golden.text, "\"quotas\"") - golden.text), golden.text,
                 mistakes[i][0], strchr(golden.text, ']') + 1);
        assert_int_equal(committee_file_parse(&file, "bad", bad, strlen(bad), &problem),
                         ERR_CONFIG);
        if (strstr(problem.text, mistakes[i][1]) == NULL) fail_msg("%s", problem.text);
    }
    text_file_free(&golden);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_of_editors_and_of_the_predecessor_are_recognized),
        cmocka_unit_test(a_file_survives_the_round_trip),
        cmocka_unit_test(a_saved_file_loads),
        cmocka_unit_test(each_mistake_is_named),
        cmocka_unit_test(text_that_is_not_json_is_malformed),
        cmocka_unit_test(a_stake_above_f_is_warned_of),
        cmocka_unit_test(lanes_need_all_anchors),
        cmocka_unit_test(windows_scale_only_with_lanes),
        cmocka_unit_test(header_bytes_are_written_only_when_raised),
        cmocka_unit_test(namespaces_are_written_as_their_count),
        cmocka_unit_test(quotas_are_written_as_they_were_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
