/* Goal: a read gives values only for the expected rollup, at one block, and names what else it found. Method: answer its
 * requests from a table of paths. */
#include "tests/unit/unit.h"

#include "common/format/governance.h"
#include "common/json_hex.h"
#include "common/rollup/rollup.h"
#include "tests/unit/proto/verify_world.h"

#define BLOCK "BLockGenesisGenesisGenesisGenesisGenesisf79b5d1CoW2"
#define NINE  "0000000000000009"

static json_t *record_of(const struct committee *committee)
{
    uint8_t record[COMMITTEE_RECORD_BYTES_MAX];
    struct writer writer = writer_make(record, sizeof record);

    committee_encode(&writer, committee);
    return json_hex(record, writer.len);
}

static json_t *namespace_value(namespace_t ns)
{
    const struct digest id = namespace_chain_id(&verify_world_committee()->digest, ns);
    uint8_t value[sizeof id + 1] = {[sizeof id] = ns};

    memcpy(value, id.bytes, sizeof id);
    return json_hex(value, sizeof value);
}

static struct rollup_source source_of(namespace_t ns, const char *prefix)
{
    return (struct rollup_source){.committee = verify_world_committee(),
                                  .namespace = ns,
                                  .prefix = {(const uint8_t *)prefix, strlen(prefix)}};
}

/* Takes `storage`, in which false stands for a request that fails. Sends all requests at once, and answers the last first. */
static struct rollup_read read_from(json_t *storage, struct rollup_source source, uint32_t keys)
{
    struct rollup_request open[ROLLUP_KEYS];
    struct rollup_read read;
    json_t *hash = json_string(BLOCK);
    size_t count = 0;

    assert_non_null(storage);
    rollup_read_start(&read, &source, "finalized", keys);
    for (;;) {
        while (rollup_read_next(&read, &open[count]))
            count++;
        if (count == 0) break;
        const struct rollup_request *request = &open[--count];
        const json_t *answer = hash;

        if (strcmp(request->path, "/global/block/finalized/hash") != 0) {
            assert_non_null(strstr(request->path, source.committee != NULL ? BLOCK : "finalized"));
            answer = json_object_get(storage, strchr(request->path, '=') + 1);
            if (answer == NULL) answer = json_null();
        }
        rollup_read_take(&read, request, json_is_false(answer) ? NULL : answer, "no answer");
    }
    assert_int_equal(read.open, 0);
    json_decref(hash);
    json_decref(storage);
    return read;
}

static json_t *ours(const char *key, json_t *value)
{
    return json_pack("{s:o, s:s, s:o}", "/authorities/3", record_of(verify_world_committee()),
                     "/index", NINE, key, value);
}

static void assert_fails(struct rollup_read read, enum status status, const char *text)
{
    assert_int_equal(read.status, status);
    assert_non_null(strstr(read.error.text, text));
    assert_int_equal(read.values.present, 0);
    assert_int_equal(read.values.applied, 0);
}

static void values_of_our_rollup_are_read_at_one_block(void **state)
{
    const struct rollup_read read =
        read_from(ours("/head", json_string("00000102")), source_of(0, ""),
                  ROLLUP_APPLIED | ROLLUP_HEAD | ROLLUP_ITEMS);

    (void)state;
    assert_int_equal(read.status, OK);
    assert_int_equal(read.values.present, ROLLUP_APPLIED | ROLLUP_HEAD);
    assert_int_equal(read.values.applied, 9);
    assert_int_equal(read.values.head, 258);
    assert_int_equal(read.values.items, 0);
}

static void another_rollup_gives_no_values(void **state)
{
    struct committee other = *verify_world_committee();

    (void)state;
    other.network[0] ^= 1;
    assert_fails(
        read_from(ours("/authorities/3", record_of(&other)), source_of(0, ""), ROLLUP_APPLIED),
        ERR_CONFIG, "belongs to network");
    assert_fails(read_from(ours("/accepted", json_string(NINE)), source_of(2, ""), ROLLUP_APPLIED),
                 ERR_CONFIG, "belongs to namespace 0; expected namespace 2");
    assert_fails(read_from(json_pack("{s:o}", "/namespace", namespace_value(3)), source_of(0, ""),
                           ROLLUP_APPLIED),
                 ERR_CONFIG, "belongs to namespace 3; expected namespace 0");
    assert_fails(read_from(json_pack("{s:s}", "/accepted", NINE), source_of(0, ""), ROLLUP_APPLIED),
                 ERR_CONFIG, "packed for another committee");
    assert_fails(read_from(json_pack("{s:s}", "/index", NINE), source_of(0, ""), ROLLUP_APPLIED),
                 ERR_NOT_FOUND, "names no committee");
}

static void only_a_chain_that_was_followed_counts_as_replaced(void **state)
{
    (void)state;
    for (namespace_t ns = 0; ns < 2; ns++) {
        const struct digest id = namespace_chain_id(&verify_world_committee()->digest, ns);
        const struct digest name = successor_chain_key(&id, ns);
        char key[80] = "/chains/";
        struct rollup_source source = source_of(ns, "");

        hex_encode(key + strlen(key), &name, sizeof name);
        source.asks_if_replaced = true;
        struct rollup_read read =
            read_from(json_pack("{s:s, s:s}", "/accepted", NINE, key, ""), source, ROLLUP_APPLIED);
        assert_fails(read, ERR_CONFIG, ns == 0 ? "another committee" : "expected namespace 1");
        assert_true(read.has_replaced);
        read = read_from(json_pack("{s:s}", "/accepted", NINE), source, ROLLUP_APPLIED);
        assert_true(read.status == ERR_CONFIG && !read.has_replaced);
        read = read_from(json_pack("{s:s, s:b}", "/accepted", NINE, key, false), source,
                         ROLLUP_APPLIED);
        assert_true(read.status == ERR_IO && !read.has_replaced);
    }
}

static void a_prefix_applies_to_the_identity_and_the_values(void **state)
{
    struct rollup_source source = source_of(3, "/dsn");
    struct rollup_read read =
        read_from(json_pack("{s:o, s:s, s:s}", "/dsn/namespace", namespace_value(3), "/dsn/index",
                            "0000000000000004", "/index", NINE),
                  source, ROLLUP_APPLIED);

    (void)state;
    assert_int_equal(read.values.applied, 4);
    source.namespace = 0;
    assert_fails(read_from(ours("/log", json_null()), source, ROLLUP_APPLIED), ERR_NOT_FOUND, "");
    source.or_no_prefix = true;
    read = read_from(ours("/log", json_null()), source, ROLLUP_APPLIED);
    assert_int_equal(read.values.applied, 9);
    assert_string_equal(read.error.text, "");
}

static void the_mode_stands_in_for_settings_only_without_a_prefix(void **state)
{
    struct rollup_read read =
        read_from(ours("/mode", json_string("01")), source_of(0, ""), ROLLUP_SETTINGS);

    (void)state;
    assert_int_equal(read.values.present, ROLLUP_SETTINGS);
    assert_int_equal(read.values.settings.mode, CONFIG_MODE_REVEAL);
    read =
        read_from(json_pack("{s:s}", "/dsn/mode", "01"),
                  (struct rollup_source){.prefix = source_of(0, "/dsn").prefix}, ROLLUP_SETTINGS);
    assert_int_equal(read.status, OK);
    assert_int_equal(read.values.present, 0);
}

static void one_bad_answer_voids_the_read(void **state)
{
    static const char *const settings[] = {"", "01", "zz",
                                           "0300" NINE NINE NINE NINE NINE NINE "00000000"};

    (void)state;
    assert_fails(read_from(ours("/accepted", json_false()), source_of(0, ""),
                           ROLLUP_ACCEPTED | ROLLUP_APPLIED),
                 ERR_IO, "no answer");
    assert_fails(read_from(ours("/log", json_string(NINE "00")), source_of(0, ""),
                           ROLLUP_ITEMS | ROLLUP_APPLIED),
                 ERR_MALFORMED, "/log");
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        assert_fails(read_from(ours("/settings", json_string(settings[i])), source_of(0, ""),
                               ROLLUP_SETTINGS),
                     ERR_MALFORMED, "/settings");
}

static json_t *progress_value(uint32_t magic, uint32_t flags)
{
    const struct wrapped_progress progress = {.magic = magic, .flags = flags, .levels = 5};

    return json_hex((const uint8_t *)&progress, sizeof progress);
}

/* The guest has written our identity, an index and a log at the root. */
static json_t *wrapped(json_t *progress, const char *key, json_t *value)
{
    json_t *storage = ours("/log", json_string(NINE));

    json_object_update_new(storage, json_pack("{s:o, s:s, s:s, s:o}", WRAPPED_PROGRESS_PATH,
                                              progress, "/dsn/index", "0000000000000004",
                                              "/dsn/log", "0000000000000002", key, value));
    return storage;
}

static void a_wrapped_rollup_is_read_below_its_prefix_whatever_the_source_says(void **state)
{
    struct rollup_source sources[] = {source_of(0, ""), source_of(0, "/other"), {.log = "/log"}};

    (void)state;
    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        const struct rollup_read read =
            read_from(wrapped(progress_value(WRAPPED_MAGIC, WRAPPED_HAS_COMMITTEE),
                              "/dsn/authorities/3", record_of(verify_world_committee())),
                      sources[i], ROLLUP_APPLIED | ROLLUP_ITEMS);

        assert_true(read.is_wrapped);
        assert_int_equal(read.progress.levels, 5);
        assert_memory_equal(read.source.prefix.data, "/dsn", 4);
        assert_int_equal(read.values.applied, 4);
        assert_int_equal(read.values.items, 2);
    }
}

static void keys_of_a_guest_never_name_the_committee(void **state)
{
    struct rollup_source source = source_of(0, "/dsn");

    (void)state;
    source.or_no_prefix = true;
    assert_fails(read_from(wrapped(progress_value(WRAPPED_MAGIC, WRAPPED_HAS_COMMITTEE), "/dsn/x",
                                   json_null()),
                           source, ROLLUP_APPLIED),
                 ERR_NOT_FOUND, "names no committee");
    assert_fails(
        read_from(wrapped(progress_value(WRAPPED_MAGIC, 0), "/dsn/accepted", json_string(NINE)),
                  source, ROLLUP_APPLIED),
        ERR_NOT_FOUND, "has no committee");
    assert_fails(
        read_from(wrapped(json_false(), "/dsn/x", json_null()), source_of(0, ""), ROLLUP_APPLIED),
        ERR_IO, "no answer");
}

static void another_value_at_the_path_of_the_progress_means_nothing(void **state)
{
    json_t *values[] = {progress_value(WRAPPED_MAGIC + 1, WRAPPED_HAS_COMMITTEE),
                        json_string("44534e57"), json_string("")};

    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        const struct rollup_read read =
            read_from(wrapped(values[i], "/dsn/x", json_null()), source_of(0, ""), ROLLUP_APPLIED);

        assert_false(read.is_wrapped);
        assert_int_equal(read.values.applied, 9);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_of_our_rollup_are_read_at_one_block),
        cmocka_unit_test(another_rollup_gives_no_values),
        cmocka_unit_test(only_a_chain_that_was_followed_counts_as_replaced),
        cmocka_unit_test(a_prefix_applies_to_the_identity_and_the_values),
        cmocka_unit_test(the_mode_stands_in_for_settings_only_without_a_prefix),
        cmocka_unit_test(one_bad_answer_voids_the_read),
        cmocka_unit_test(a_wrapped_rollup_is_read_below_its_prefix_whatever_the_source_says),
        cmocka_unit_test(keys_of_a_guest_never_name_the_committee),
        cmocka_unit_test(another_value_at_the_path_of_the_progress_means_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
