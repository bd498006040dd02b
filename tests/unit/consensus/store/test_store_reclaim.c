/* Goal: pruned history leaves the disk, also if nothing is written afterwards, and the other rows stay. Method: a real store. */
#include <unistd.h>

#include "consensus/store/meta.h"
#include "tests/unit/consensus/store/storage_world.h"

#define ROWS      4000u
#define ROW_BYTES 4096u
#define KEPT_ROWS 100u

static void commit(struct store *store, struct store_batch *batch)
{
    assert_int_equal(store_commit(store, &batch, 1), OK);
    store_batch_clear(batch);
}

static void write_and_prune(struct store *store, enum core_table table, namespace_t ns)
{
    static const uint8_t value[ROW_BYTES];
    struct store_batch *batch = store_batch_new();
    uint8_t key[CORE_KEY_BYTES_MAX];

    for (uint64_t row = 0; row < ROWS; row++) {
        store_batch_put(batch, table, (struct bytes){key, key_of_number(key, tagged(ns, row))},
                        (struct bytes){value, sizeof value});
        commit(store, batch);
    }
    const size_t len = key_of_number(key, tagged(ns, ROWS - KEPT_ROWS));
    store_batch_delete_below(batch, table, (struct bytes){key, len});
    commit(store, batch);
    store_batch_free(batch);
}

static uint64_t count_rows(struct store *store, enum core_table table)
{
    struct store_cursor *cursor = store_cursor_open(store, table, (struct bytes){NULL, 0});
    struct bytes key, value;
    uint64_t count = 0;

    while (store_cursor_next(cursor, &key, &value))
        count++;
    assert_int_equal(store_cursor_close(cursor), OK);
    return count;
}

static void prune_and_wait(bool restarts)
{
    struct world *world = world_open();
    struct store_options options = world_store_options(world, STORE_INIT);
    struct store *store;

    options.sync = SYNC_PROCESS;
    assert_int_equal(store_open(&store, world->error, &options), OK);
    write_and_prune(store, TABLE_CERTIFICATES, 0);
    write_and_prune(store, TABLE_PREBLOCKS, 5);
    write_and_prune(store, TABLE_PREBLOCKS, 0);
    if (restarts) {
        store_close(store);
        options.mode = STORE_EXISTING;
        assert_int_equal(store_open(&store, world->error, &options), OK);
    }

    for (int turn = 0; store_bytes(store) > ROWS * ROW_BYTES * 3 / 4; turn++) {
        assert_true(turn < 1200);
        store_reclaim(store);
        usleep(50000);
    }
    assert_int_equal(count_rows(store, TABLE_CERTIFICATES), KEPT_ROWS);
    assert_int_equal(count_rows(store, TABLE_PREBLOCKS), 2 * KEPT_ROWS);
    store_close(store);
    world_close(world);
}

static void pruned_rows_leave_the_disk_of_an_idle_store(void **state)
{
    (void)state;
    prune_and_wait(false);
}

static void rows_that_were_pruned_before_a_restart_leave_too(void **state)
{
    (void)state;
    prune_and_wait(true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pruned_rows_leave_the_disk_of_an_idle_store),
        cmocka_unit_test(rows_that_were_pruned_before_a_restart_leave_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
