/* Goal: of all first files with one bound id, only that with the network's own rules passes, and a random id passes as before.
 * Method: every pair of a grid of rules, under seeded ids. */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "common/membership/network_id.h"

#define GRID (5u * 7u * 2u * 4u)

static struct committee_file file;
static struct error_line error;

/* Way 0 sets no rule. */
static void set_rules(uint32_t way)
{
    static const struct quota quotas[] = {
        {0, 0, 0}, {1u << 20, 0, 0}, {0, 1u << 20, 0}, {0, 1u << 20, 1u << 20}};
    const uint32_t rule = way % 5, lanes = way / 5 % 7;

    file.commit_rule = rule > 0 ? commit_rule_names[rule - 1] : NULL;
    file.lanes = lanes > 0 ? 2 + lanes % 3 : 0;
    file.has_scaled_windows = lanes > 3;
    file.header_bytes = way / 35 % 2 * HEADER_RAISED_BYTES_MAX;
    file.quotas[0] = quotas[way / 70];
}

static struct digest begin(uint32_t seed)
{
    struct digest id;

    memset(&file, 0, sizeof file);
    crypto_hash_one(&id, &seed, sizeof seed);
    memcpy(file.committee.network, &id, sizeof id);
    return id;
}

static void a_bound_id_passes_only_with_its_own_rules(void **state)
{
    (void)state;
    for (uint32_t made = 1; made < GRID; made++) {
        (void)begin(made);
        set_rules(made);
        network_id_bind(&file);
        for (uint32_t read = 0; read < GRID; read++) {
            set_rules(read);
            assert_int_equal(network_id_check(&file, "file", &error),
                             read == made ? OK : ERR_CONFIG);
        }
    }
}

static void a_random_id_stays_and_allows_only_a_commit_rule(void **state)
{
    (void)state;
    for (uint32_t way = 0; way < GRID; way++) {
        const struct digest id = begin(way);

        network_id_bind(&file);
        assert_memory_equal(file.committee.network, &id, sizeof id);
        set_rules(way);
        assert_int_equal(network_id_check(&file, "file", &error), way < 5 ? OK : ERR_CONFIG);
    }
}

static void the_id_covers_neither_namespaces_nor_later_epochs(void **state)
{
    (void)state;
    (void)begin(1);
    set_rules(GRID - 1);
    network_id_bind(&file);
    file.last_namespace = 1;
    assert_int_equal(network_id_check(&file, "file", &error), ERR_CONFIG);
    assert_non_null(strstr(error.text, "namespaces: not allowed"));
    file.last_namespace = 0;
    file.committee.epoch = 1;
    assert_int_equal(network_id_check(&file, "file", &error), ERR_CONFIG);
    set_rules(0);
    assert_int_equal(network_id_check(&file, "file", &error), OK);
}

static void the_golden_file_has_its_id(void **state)
{
    struct text_file golden;

    (void)state;
    assert_int_equal(text_file_read(&golden, GOLDEN "/committee_v8.json", 4096, false, &error), OK);
    assert_int_equal(committee_file_parse(&file, "golden", golden.text, golden.len, &error), OK);
    assert_int_equal(network_id_check(&file, "golden", &error), OK);
    memset(file.committee.network + 8, 0, 24);
    network_id_bind(&file);
    char *text = committee_file_text(&file);
    assert_string_equal(text, golden.text);
    free(text);
    text_file_free(&golden);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bound_id_passes_only_with_its_own_rules),
        cmocka_unit_test(a_random_id_stays_and_allows_only_a_commit_rule),
        cmocka_unit_test(the_id_covers_neither_namespaces_nor_later_epochs),
        cmocka_unit_test(the_golden_file_has_its_id),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
