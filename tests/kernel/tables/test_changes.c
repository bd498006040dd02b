/* Goal: each outcome has exactly the rows that its transaction changed, and tracing them changes no result. Method: seeded scripts, in
 * pre-blocks of several batches, on tables that still have old values. A second machine runs each transaction in a pre-block of its
 * own, and its tables are scanned after each. A third one is L1. */
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/ahead/reports.h"
#include "sequencer/ahead/tracing.h"
#include "sequencer/rows/rows.h"
#include "tests/kernel/rig.h"
#include "tests/unit/unit.h"

#define PREBLOCKS  8u
#define OLD_VALUES 2048u

static uint64_t seeds = 1;
static struct rig_kernel kernel;
static struct chain batched, single;
static struct rig traced, reference, l1;
static struct outcomes *outcomes;
static json_t *mirror; /* values by the text of their table and key */
static uint32_t further_parts, deletions;

static void add_report(void *context, const struct outcome_report *report)
{
    (void)context;
    outcomes_add(outcomes, report);
}

static void run_level(struct rig *rig)
{
    enum pvm_result result;

    rig_begin(rig);
    if (rig == &traced) assert_true(reports_ask(pvm_durable(rig->pvm)));
    do
        result = rig == &traced ? tracing_step(rig->pvm) : pvm_step(rig->pvm);
    while (result == PVM_AGAIN);
    assert_int_equal(result, PVM_LEVEL_DONE);
    if (rig == &traced) assert_int_equal(reports_drain(pvm_durable(rig->pvm), add_report, NULL), 0);
    while (rig->count > 0)
        blob_free(&rig->blobs[--rig->count]);
}

static void apply_last(struct rig *rig)
{
    rig_headers(rig, rig->chain->count, rig->chain->count);
    rig_pages(rig, rig->chain->count);
    run_level(rig);
    assert_int_equal(reports_index(pvm_durable(rig->pvm)), rig->chain->count);
}

static void open_rig(struct rig *rig, struct chain *chain)
{
    char path[64];

    rig_open_own(rig, chain, NULL, &(uint8_t){MODEL_OWN}, 1, &kernel);
    for (uint32_t number = 0; number < OLD_VALUES; number += 8) {
        (void)snprintf(path, sizeof path, "/state/app/old.set/%08x", number);
        durable_set(pvm_durable(rig->pvm), durable_path(path), text_view(""));
    }
    run_level(rig);
}

/* The caller frees it. */
static char *name_of(struct bytes table, const json_t *key)
{
    json_t *pair = json_pack("[s%, O]", table.data, table.len, key);
    char *name = json_dumps(pair, JSON_COMPACT);

    json_decref(pair);
    return name;
}

static json_t *scan_tables(void)
{
    struct rows_range range = {.limit = UINT32_MAX};
    struct rows_storage storage;
    struct table_schema schema;
    struct rows_table table;
    json_t *all = json_object();

    memset(range.high, UINT8_MAX, sizeof range.high);
    rows_storage_open(&storage, pvm_durable(reference.pvm), "");
    for (uint32_t i = 0; table_list_at(&schema, rows_list(&storage), i) == OK; i++) {
        struct rows_page page = {.rows = json_array()};

        assert_true(rows_table_open(&table, &storage, &schema) == OK &&
                    rows_scan(&page, &table, &range) == OK);
        for (size_t at = 0; at < json_array_size(page.rows); at++) {
            const json_t *row = json_array_get(page.rows, at);
            char *name = name_of(schema.name, json_object_get(row, "key"));

            json_object_set(all, name, json_object_get(row, "value"));
            free(name);
        }
        json_decref(page.rows);
    }
    return all;
}

static void apply_change(const json_t *change)
{
    char *name = name_of(text_view(json_string_value(json_object_get(change, "table"))),
                         json_object_get(change, "key"));
    json_t *value = json_object_get(change, "value");

    assert_false(json_equal(value, json_object_get(mirror, name)));
    deletions += json_is_null(value);
    assert_int_equal(json_is_null(value) ? json_object_del(mirror, name)
                                         : json_object_set(mirror, name, value),
                     0);
    free(name);
}

static void apply_outcome(struct place place)
{
    const struct outcomes_view view = outcomes_view(outcomes);
    struct outcome_row row;

    assert_true(outcome_store_get(&row, view.store, place));
    for (json_t *part = rows_outcome_json(&row, &view, true), *next; part != NULL; part = next) {
        const json_t *rows = json_object_get(part, "rows");
        const char *more = json_string_value(json_object_get(part, "more_rows"));

        for (size_t i = 0; i < json_array_size(rows); i++)
            apply_change(json_array_get(rows, i));
        next = NULL;
        if (more != NULL) {
            assert_true(json_array_size(rows) == CHANGES_PART_MAX &&
                        rows_part_json(&next, &view, more) == OK);
            further_parts++;
        }
        json_decref(part);
    }
}

static void run_preblock(uint64_t *random, uint64_t index)
{
    static const char *const endings[] = {" fail", " check", " wild 4000000000"};
    struct chain_batch batches[3] = {0};
    char actions[3 * 3][80];
    uint32_t count = 0;

    for (uint32_t i = 0; i < 3; i++) {
        for (uint64_t left = 1 + unit_random_below(random, 3); left > 0; left--, count++) {
            const uint64_t ending = unit_random_below(random, 12);
            const uint32_t seed = (uint32_t)unit_random_below(random, 1000000000);

            (void)snprintf(actions[count], sizeof actions[0], "run %u %u %u keys%s", seed,
                           index % 4 == 2 && count < 2 ? 600
                                                       : (uint32_t)unit_random_below(random, 40),
                           index <= PREBLOCKS / 2 ? 90 : 10, ending < 3 ? endings[ending] : "");
            batch_add(&batches[i], actions[count], strlen(actions[count]));
        }
    }
    chain_append(&batched, batches, 3, 0);
    apply_last(&traced);
    apply_last(&l1);
    outcomes_end_run(outcomes, index);
    for (uint32_t position = 0; position < count; position++) {
        struct chain_batch alone = {0};

        batch_add(&alone, actions[position], strlen(actions[position]));
        chain_append(&single, &alone, 1, 0);
        apply_last(&reference);
        apply_outcome((struct place){index, position, PLACE_NO_ITEM});
        json_t *scanned = scan_tables();
        assert_true(json_equal(scanned, mirror));
        json_decref(scanned);
    }
}

static void each_outcome_has_its_own_rows(void **unused)
{
    struct digest ours, theirs;

    (void)unused;
    rig_kernel_load(&kernel, KERNEL_TABLES, KERNEL_TABLES_LIBRARY);
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        uint64_t random = seed;

        outcomes = outcomes_new(NULL, UINT32_MAX);
        (void)outcomes_start(outcomes, &(struct outcomes_start){.identity = {{1}}});
        chain_open(&batched, 1, 1);
        chain_open(&single, 1, 1);
        open_rig(&traced, &batched);
        open_rig(&l1, &batched);
        open_rig(&reference, &single);
        mirror = scan_tables();
        for (uint64_t index = 1; index <= PREBLOCKS; index++)
            run_preblock(&random, index);

        durable_hash(&ours, pvm_durable(traced.pvm), durable_path("/state"));
        durable_hash(&theirs, pvm_durable(l1.pvm), durable_path("/state"));
        assert_memory_equal(&ours, &theirs, sizeof ours);
        assert_int_equal(durable_has(pvm_durable(traced.pvm), durable_path("/run")), 0);
        assert_true(pvm_traps(l1.pvm) > 0);
        json_decref(mirror);
        outcomes_close(outcomes);
        rig_close(&traced);
        rig_close(&l1);
        rig_close(&reference);
        chain_close(&batched);
        chain_close(&single);
    }
    assert_true(further_parts > 0 && deletions > 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_outcome_has_its_own_rows)};

    if (argc > 1) seeds = strtoull(argv[1], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
