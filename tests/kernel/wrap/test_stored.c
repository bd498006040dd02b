/* The wrapper writes its golden storage, and goes on from that of every version. */
#include "tests/kernel/wrap/story.h"

static void add_line(void *context, struct bytes path, struct bytes value)
{
    struct wrapped_progress progress;
    char hex[2 * 1024 + 1];

    if (path.len == strlen(WRAPPED_PROGRESS_PATH) &&
        memcmp(path.data, WRAPPED_PROGRESS_PATH, path.len) == 0) {
        progress = twin_progress();
        progress.work = progress.l1_work = progress.options.setup_at = progress.options.guest_at =
            0; /* they depend on the compiler */
        progress.used.steps = progress.base_steps = 0;
        value.data = (const uint8_t *)&progress;
    }
    CHECK(2 * value.len < sizeof hex);
    hex_encode(hex, value.data, value.len);
    blob_add(context, path.data, path.len);
    blob_u8(context, '=');
    blob_add(context, hex, 2 * value.len);
    blob_u8(context, '\n');
}

static struct blob describe_storage(void)
{
    static const char *const others[] = {"/kernel", "/readonly", "/dsn/runs"};
    struct durable *tree = durable_snapshot(pvm_durable(twin.rollup));
    struct blob text = {0};

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        durable_delete(tree, durable_path(others[i]));
    durable_compare(NULL, tree, &(struct durable_diff){.set = add_line, .context = &text});
    durable_close(tree);
    return text;
}

static void load_storage(const char *text)
{
    uint8_t value[1024];

    durable_delete(pvm_durable(twin.rollup), durable_path("/dsn"));
    while (*text != '\0') {
        const char *hex = strchr(text, '=') + 1;
        const size_t len = strcspn(hex, "\n");

        assert_true(len / 2 <= sizeof value && hex_decode(value, len / 2, hex, len));
        durable_set(pvm_durable(twin.rollup),
                    (struct bytes){(const uint8_t *)text, (size_t)(hex - 1 - text)},
                    (struct bytes){value, len / 2});
        text = hex + len + 1;
    }
}

static struct blob read_golden(const char *file)
{
    struct error_line error;
    struct blob golden = {0};

    assert_int_equal(kernel_file_read(&golden.data, &golden.len, file, &error), OK);
    golden.capacity = golden.len;
    blob_u8(&golden, 0);
    return golden;
}

/* The golden files have the storage of a rollup whose guest is inside a level, while entries, items and outbox messages wait. A later
 * wrapper may write another, but must go on from these. */
static void stop_inside_a_level(void)
{
    begin();
    submit(command(COMMAND_SEND, 1, 0, 0));
    certify();
    send_deposit();
    send_direct(command(COMMAND_SEND, 1, 0, 0));
    twin_level();
    submit(call_write("/kernel/other"));
    submit(command(COMMAND_SEND, 1, 0, 0));
    submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
    submit(command(COMMAND_RETURN, 0, 0, 0));
    submit_text("unread");
    certify_censored();
    submit_text("queued");
    certify();
    send_deposit();
    twin.reboots = 3;
    twin_level();
}

static void expect_nothing_lost(void)
{
    twin_settle();
    certify();
    expect_same();
    assert_int_equal(guest_state().transfers, 2);
}

static void the_wrapper_writes_and_continues_the_golden_storage(void **state)
{
    struct blob golden = read_golden(GOLDEN "/wrapper_v4.txt");

    (void)state;
    stop_inside_a_level();
    struct blob text = describe_storage();
    blob_u8(&text, 0);
    if (!blob_equals(&golden, blob_view(&text))) {
        printf("%.*s", (int)text.len, (const char *)text.data);
        fail_msg("the storage is not that of " GOLDEN "/wrapper_v4.txt");
    }
    load_storage((const char *)golden.data);
    expect_nothing_lost();
    assert_int_equal(twin.outbox.count, 3);
    blob_free(&text);
    blob_free(&golden);
}

/* The flags are what an earlier version sets when its guest installs a kernel. Returns that version's progress. */
static struct wrapped_progress take_over(const char *file)
{
    struct blob golden = read_golden(file);

    stop_inside_a_level();
    load_storage((const char *)golden.data);
    blob_free(&golden);
    struct wrapped_progress old = twin_progress();
    old.flags |= WRAPPED_IS_NEW_KERNEL | (old.options.version >= 3 ? WRAPPED_HAS_INSTALLED : 0);
    durable_set(pvm_durable(twin.rollup), durable_path(WRAPPED_PROGRESS_PATH),
                (struct bytes){(const uint8_t *)&old,
                               machine_value(twin.rollup, WRAPPED_PROGRESS_PATH).len});
    twin_level();
    return old;
}

/* The model does not know the gap in the ids. */
static void the_wrapper_continues_the_storage_of_version_1(void **state)
{
    (void)state;
    const struct wrapped_progress old = take_over(GOLDEN "/wrapper_v1.txt");
    assert_int_equal(twin_progress().level, old.level);
    assert_true(twin_progress().first_id > 2 + WRAPPED_LEVEL_MESSAGES_MAX);
    certify();
    twin_settle();
    assert_int_equal(twin_progress().options.version, WRAPPED_VERSION);
    assert_int_equal(guest_state().externals, 8);
    assert_int_equal(guest_state().transfers, 2);
    assert_int_equal(twin.outbox.count, 3);
}

/* The level that version 2 has begun takes no further transaction, so its last one gets another. */
static void the_wrapper_continues_the_storage_of_version_2(void **state)
{
    (void)state;
    (void)take_over(GOLDEN "/wrapper_v2.txt");
    expect_nothing_lost();
    assert_int_equal(twin.model.cuts, 1);
    assert_int_equal(twin_progress().options.version, WRAPPED_VERSION);
    assert_int_equal(twin.outbox.count, 3);
}

static void the_wrapper_continues_the_storage_of_version_3(void **state)
{
    (void)state;
    assert_int_equal(take_over(GOLDEN "/wrapper_v3.txt").options.version, 3);
    expect_nothing_lost();
    assert_int_equal(twin_progress().options.version, WRAPPED_VERSION);
    assert_int_equal(twin.outbox.count, 3);
}

/* The files were recorded with blocks of 6 s. */
int run_stored_tests(void)
{
    const struct CMUnitTest tests[] = {
        STORY(the_wrapper_writes_and_continues_the_golden_storage),
        STORY(the_wrapper_continues_the_storage_of_version_1),
        STORY(the_wrapper_continues_the_storage_of_version_2),
        STORY(the_wrapper_continues_the_storage_of_version_3),
    };

    return chain_block_seconds() == 6 ? cmocka_run_group_tests_name("stored", tests, NULL, NULL)
                                      : 0;
}
