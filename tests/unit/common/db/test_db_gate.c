/* Goal: the files of a database with a gate have exactly the commits that the gate has let pass, and reads see all commits.
 * Method: a real directory, which is opened again to see what a restart would find. */
#include "common/db/db.h"
#include "common/wallet/text.h"
#include "tests/unit/consensus/store/storage_world.h"

static struct world *world;
static struct db_gate gate;
static struct db *db;

static void open_db(void)
{
    db_free(db);
    db = db_new(&(struct db_options){.directory = world_path(world, "db"), .gate = &gate});
    assert_int_equal(db_open(db, &(struct error_line){0}), OK);
}

static int set_up(void **unused)
{
    (void)unused;
    world = world_open();
    gate = (struct db_gate){0};
    open_db();
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    db_free(db);
    db = NULL;
    world_close(world);
    return 0;
}

/* `put` and `deleted` are keys of one letter, or "". */
static void commit(uint64_t needed, const char *put, const char *deleted)
{
    gate.needed = needed;
    if (put[0] != '\0') db_put(db, DB_DEFAULT, text_view(put), text_view("value"));
    if (deleted[0] != '\0') db_delete(db, DB_DEFAULT, text_view(deleted));
    (void)db_commit(db);
}

static void reach(uint64_t reached)
{
    gate.reached = reached;
    db_release(db);
}

static void expect_keys(const char *expected)
{
    struct db_scan scan = {0};
    char keys[8] = "";

    for (size_t i = 0; db_next(db, &scan); i++)
        keys[i] = (char)scan.key.data[0];
    db_end(db, &scan);
    assert_string_equal(keys, expected);
    for (char key[] = "a"; key[0] <= 'e'; key[0]++)
        assert_int_equal(db_get(db, DB_DEFAULT, text_view(key)).data != NULL,
                         strchr(expected, key[0]) != NULL);
}

static void a_restart_finds_only_what_has_passed(void **unused)
{
    (void)unused;
    commit(0, "a", "");
    commit(1, "b", "");
    commit(2, "c", "a");
    expect_keys("bc");
    assert_int_equal(db_held_bytes(db), 0);
    reach(1);
    expect_keys("bc");
    open_db();
    expect_keys("ab");
}

static void a_commit_does_not_overtake_one_that_waits(void **unused)
{
    (void)unused;
    commit(1, "a", "");
    gate.reached = 1;
    commit(1, "", "a");
    reach(1);
    expect_keys("");
    open_db();
    expect_keys("");
}

static void a_discard_forgets_what_waits(void **unused)
{
    (void)unused;
    commit(0, "a", "");
    commit(1, "b", "a");
    db_put(db, DB_DEFAULT, text_view("c"), text_view("value"));
    db_discard(db);
    reach(1);
    expect_keys("a");
    commit(2, "d", "");
    reach(2);
    open_db();
    expect_keys("ad");
}

static void a_retry_after_a_failure_respects_the_gate(void **unused)
{
    (void)unused;
    db_fail(db, "the disk is full");
    commit(0, "a", "");
    commit(1, "b", "");
    commit(2, "c", "");
    reach(1);
    assert_true(db_held_bytes(db) > 0);
    assert_true(db_retry(db));
    expect_keys("abc");
    open_db();
    expect_keys("ab");
}

static void a_discard_keeps_what_waits_only_for_the_disk(void **unused)
{
    (void)unused;
    db_fail(db, "the disk is full");
    commit(0, "a", "");
    commit(1, "b", "");
    db_discard(db);
    reach(1);
    assert_true(db_retry(db));
    open_db();
    expect_keys("a");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_restart_finds_only_what_has_passed),
        TEST(a_commit_does_not_overtake_one_that_waits),
        TEST(a_discard_forgets_what_waits),
        TEST(a_retry_after_a_failure_respects_the_gate),
        TEST(a_discard_keeps_what_waits_only_for_the_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
