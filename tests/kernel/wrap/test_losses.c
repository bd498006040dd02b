/* Goal: the wrapper loses no deposit, transaction or value of its guest. Method: stories on tests/lib/wrapped_guest.c, which is the
 * argument. The twin has no bare guest here. */
#include "tests/kernel/wrap/twin.h"
#include "tests/unit/unit.h"

#define KERNEL_PATH "/kernel/boot.wasm"
#define TIMEOUT     100

static struct blob guest, wrapped;
static struct poster committee;

/* As `dsn kernel wrap --setup` writes it. */
static void add_setup(struct blob *file, struct bytes setup)
{
    struct wrapped_options options;

    machine_add_section(file, "setup", setup);
    assert_true(wrapped_read_options(&options, blob_view(file)));
    options.setup_at = (uint32_t)(file->len - setup.len);
    options.setup_len = (uint32_t)setup.len;
    memcpy(file->data + WRAPPED_OPTIONS_AT, &options, sizeof options);
}

/* The state is a setup, or NULL. */
static int open_rollup(void **state)
{
    const struct bytes *setup = *state;
    struct blob packed = {0};

    twin_open();
    poster_open(&committee, 1, twin.address, TIMEOUT, 16);
    twin.poster = &committee;
    blob_add(&packed, wrapped.data, wrapped.len);
    if (setup != NULL) add_setup(&packed, *setup);
    poster_pack(&committee, &packed);
    twin_originate(blob_view(&packed));
    blob_free(&packed);
    twin_level();
    return 0;
}

static int close_rollup(void **state)
{
    (void)state;
    twin_close();
    poster_close(&committee);
    return 0;
}

/* A u32 of the guest. */
static uint32_t stored(const char *path)
{
    const struct bytes value = machine_value(twin.rollup, path);
    struct reader reader = reader_make(value.data, value.len);

    return reader_u32(&reader);
}

static void submit(const char *text)
{
    poster_add(&committee, text, strlen(text));
}

/* The pre-block orders the log up to `items`. */
static void run_preblock(uint64_t items)
{
    poster_certify(&committee, twin.time * 1000, items);
    twin_settle();
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
}

/* Each has a guest level of its own, so the id after that level tells its id. */
static void two_deposits_of_a_block_have_the_same_level_and_other_ids(void **state)
{
    const uint64_t time = twin.time;
    uint32_t levels[2], ids[2];

    (void)state;
    for (uint64_t item = 1; item <= 2; item++)
        twin_add_transfer((struct bytes){(const uint8_t *)(uint64_t[8]){item}, 64});
    twin_level();
    for (uint32_t i = 0; i < 2; i++) {
        poster_certify(&committee, time * 1000, i + 1);
        twin_settle();
        assert_int_equal(stored("/count"), i + 1);
        levels[i] = stored("/level");
        ids[i] = twin_progress().next_id;
    }
    assert_int_equal(levels[0], levels[1]);
    assert_int_not_equal(ids[0], ids[1]);

    /* A new level number begins with id 0. */
    submit("next");
    run_preblock(2);
    assert_true(stored("/level") > levels[1]);
    assert_int_equal(twin_progress().next_id, ids[0]);
}

static void a_trap_loses_no_transaction_behind_it(void **state)
{
    (void)state;
    submit("first");
    submit("second");
    run_preblock(0);
    assert_int_equal(stored("/count"), 2);

    submit("trap");
    submit("another user's");
    run_preblock(0);
    assert_int_equal(stored("/count"), 4);
}

/* As `dsn kernel wrap --leave` writes it. */
static void store_leaving_kernel(const char *path)
{
    struct wrapped_options options;
    struct blob file = {0};

    blob_add(&file, wrapped.data, wrapped.len);
    machine_add_section(&file, "guest", blob_view(&guest));
    assert_true(wrapped_read_options(&options, blob_view(&file)));
    options.flags |= WRAPPED_LEAVE;
    options.guest_at = (uint32_t)(file.len - guest.len);
    options.guest_len = (uint32_t)guest.len;
    memcpy(file.data + WRAPPED_OPTIONS_AT, &options, sizeof options);
    durable_set(pvm_durable(twin.rollup), durable_path(path), blob_view(&file));
    blob_free(&file);
}

/* The pre-block that installs the leaving kernel is dated so many seconds ahead. Returns the L1 levels until the guest is bare. */
static int leave(uint64_t ahead)
{
    static const char install[] = "m/next\0" KERNEL_PATH;
    int levels = 0;

    store_leaving_kernel("/next");
    poster_add(&committee, install, sizeof install - 1);
    poster_certify(&committee, (twin.time + ahead) * 1000, 0);
    for (; !blob_equals(&guest, machine_value(twin.rollup, KERNEL_PATH)); levels++) {
        assert_true(levels < 100);
        twin_level();
    }
    return levels;
}

/* Otherwise the guest would get the same level numbers and ids a second time. */
static void leaving_does_not_set_the_level_back(void **state)
{
    (void)state;
    (void)leave(60);
    const uint32_t level = stored("/level");
    blobs_add(&twin.next.messages, "\1bare", 5);
    twin_level();
    assert_int_equal(stored("/count"), 2);
    assert_true(stored("/level") > level);
}

static void a_guest_that_is_not_ahead_leaves_at_once(void **state)
{
    (void)state;
    assert_int_equal(leave(0), 1);
}

/* Returns the L1 levels until the guest has run the list's pre-block. */
static int run_list(char letter, uint32_t count)
{
    struct blob list = {0};
    int levels = 0;

    for (uint32_t i = 0; i < count; i++)
        blob_add(&list, (char[]){1, 0, letter}, 3);
    poster_add(&committee, list.data, list.len);
    blob_free(&list);
    poster_certify(&committee, twin.time * 1000, 0);
    for (; twin_number("/dsn/index") < committee.chain.count; levels++) {
        assert_true(levels < 100);
        twin_level();
    }
    return levels;
}

/* An L1 level has 1,000 runs, and a transaction has room for 87,381 such messages. */
static void a_list_takes_no_run_per_message(void **state)
{
    (void)state;
    assert_int_equal(run_list('x', 2000), 1);
    assert_int_equal(stored("/count"), 2000);
    assert_true(run_list('b', 6000) <= 5);
}

static const char two_sets_each[] = "\5/long\3\0\0\0old\5/long\1\0\0\0N"
                                    "\10/emptied\3\0\0\0old\10/emptied\0\0\0\0"
                                    "\6/short\1\0\0\0o\6/short\3\0\0\0new"
                                    "\5/same\3\0\0\0old\5/same\3\0\0\0new";

static void expect_text(const char *path, const char *text)
{
    const struct bytes value = machine_value(twin.rollup, path);

    assert_int_equal(value.len, strlen(text));
    assert_memory_equal(value.data, text, value.len);
}

/* `installed` was recorded on dsn-rollup, from the same instructions and the installer.wasm of the crate
 * tezos-smart-rollup-installer 0.2.2 (SHA-256 1b65fd47fdee02ff63d56e442b5ecf2dfcf28ff7ae4cb6bda93b3a82f0f61b82). Like
 * dsn-rollup, Octez never shortens a value on a write: see write_value_exn in its durable storage. */
static void a_shorter_set_gives_the_installers_storage(void **state)
{
    static const struct {
        const char *path, *installed;
    } rows[] = {{"/long", "Nld"}, {"/emptied", "old"}, {"/short", "new"}, {"/same", "new"}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        expect_text(rows[i].path, rows[i].installed);
}

#define STORY(test) cmocka_unit_test_setup_teardown(test, open_rollup, close_rollup)

static int run_stories(void)
{
    struct bytes setup = {(const uint8_t *)two_sets_each, sizeof two_sets_each - 1};
    const struct CMUnitTest tests[] = {
        STORY(two_deposits_of_a_block_have_the_same_level_and_other_ids),
        STORY(a_trap_loses_no_transaction_behind_it),
        STORY(leaving_does_not_set_the_level_back),
        STORY(a_guest_that_is_not_ahead_leaves_at_once),
        STORY(a_list_takes_no_run_per_message),
        cmocka_unit_test_prestate_setup_teardown(a_shorter_set_gives_the_installers_storage,
                                                 open_rollup, close_rollup, &setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
    const struct wrap_request request = {.steps = WRAPPED_STEPS,
                                         .level_seconds = WRAPPED_LEVEL_SECONDS};
    struct error_line error;

    CHECK(argc == 2);
    CHECK(kernel_file_read(&guest.data, &guest.len, argv[1], &error) == OK);
    CHECK(wrap_kernel(&wrapped.data, &wrapped.len, blob_view(&guest), &request, &error) == OK);
    const int failed = run_stories();
    blob_free(&wrapped);
    blob_free(&guest);
    return failed > 0;
}
