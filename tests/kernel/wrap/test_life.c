/* A rollup adopts DSN, upgrades, replaces its committee and leaves, and no deposit or withdrawal is lost or doubled. */
#include "tests/kernel/wrap/difference.h"
#include "tests/kernel/wrap/story.h"

#define KERNEL_PATH "/kernel/boot.wasm"
#define ERROR_PATH  "/readonly/kernel/env/upgrade_error"

static struct poster successor;
static uint32_t deposits; /* sent to the rollup */

static int life_open(void **state)
{
    deposits = 0;
    story_open(state);
    poster_open(&successor, 2, twin.address, STORY_TIMEOUT + 1, 256);
    return 0;
}

static int life_close(void **state)
{
    poster_close(&successor);
    return story_close(state);
}

static void deposit(void)
{
    send_deposit();
    deposits++;
}

static void put_file(struct pvm *pvm, const char *path, struct bytes file)
{
    durable_set(pvm_durable(pvm), durable_path(path), file);
}

/* Gives each machine its side of a kernel, and returns the command that installs it. */
static struct command install(const struct twin_kernel *kernel)
{
    char path[32];

    (void)snprintf(path, sizeof path, TWIN_OWN "/%d", (int)(kernel - twin.kernels));
    put_file(twin.rollup, path, blob_view(&kernel->wrapped));
    if (twin.bare != NULL) put_file(twin.bare, path, blob_view(&kernel->bare));
    return own(call_with_paths(CALL_COPY, path, KERNEL_PATH));
}

/* The bare machine lacks this file, so its guest keeps its kernel. */
static struct command install_bad(struct bytes file)
{
    put_file(twin.rollup, TWIN_OWN "/bad", file);
    return own(call_with_paths(CALL_COPY, TWIN_OWN "/bad", KERNEL_PATH));
}

static void expect_kernel(const struct twin_kernel *kernel)
{
    assert_true(blob_equals(&kernel->wrapped, machine_value(twin.rollup, KERNEL_PATH)));
}

/* The committee orders what is still in the log. */
static void expect_nothing_lost(void)
{
    twin_settle();
    certify();
    expect_same();
    assert_int_equal(guest_state().transfers, deposits);
    assert_int_equal(guest_state().sent, twin.outbox.count);
}

/* ---- adopting -------------------------------------------------------------------------------- */

/* To a guest that is still bare. */
static void send_plain(struct command message)
{
    blob_add(blobs_add(&twin.next.messages, "\1", 1), &message, sizeof message);
}

static void begin_bare(void)
{
    twin_originate(guest_file(1));
    send_plain(call_write("/dsn/wrapper"));
    send_plain(call_write("/dsn/guest/dsn"));
    send_plain(call_write("/kernel/other"));
    send_plain(call_write("/kernel/env/other"));
    deposit();
    twin_level();
}

enum moment { AT_START, IN_THE_MIDDLE, AFTER_READING, AT_THE_END, MOMENTS };

static void adopt(const struct twin_kernel *kernel, enum moment moment)
{
    begin_bare();
    deposit();
    if (moment == AT_START)
        put_file(twin.rollup, AT_START_PATH, blob_view(&kernel->wrapped));
    else
        send_plain(install(kernel));
    if (moment == IN_THE_MIDDLE || moment == AFTER_READING)
        send_plain(command(COMMAND_ASK_REBOOT, 0, 0, 0));
    if (moment == IN_THE_MIDDLE) send_plain(command(COMMAND_RETURN, 0, 0, 0));
    deposit();
    twin_level();
    deposit();
    twin_level();
    expect_kernel(kernel);
    assert_int_equal(twin.model.items_count, moment == AT_START        ? 3
                                             : moment == IN_THE_MIDDLE ? 2
                                                                       : 1);
}

static void a_rollup_adopts_dsn_at_any_moment(void **state)
{
    for (enum moment moment = 0; moment < MOMENTS; moment++) {
        adopt(wrap_guest(1, 0, &committee), moment);
        submit(call_with_path(CALL_LIST_SIZE, "/dsn", 0, 0, 0));
        submit(command(COMMAND_PROBE, 0, 0, 0));
        expect_nothing_lost();
        assert_int_equal(twin_number("/dsn/index"), 1);
        assert_int_equal(twin.keys, 5);
        life_close(state);
        life_open(state);
    }
}

static void a_kernel_that_is_not_packed_forces_at_once(void **state)
{
    for (enum moment moment = 0; moment < MOMENTS; moment++) {
        adopt(wrap_guest(1, 0, NULL), moment);
        assert_int_equal(guest_state().transfers, deposits);
        send_direct(install(wrap_guest(1, 0, &committee)));
        twin_level();
        deposit();
        twin_level();
        assert_int_equal(guest_state().transfers, deposits - 1);
        submit_text("the first of the committee");
        expect_nothing_lost();
        assert_int_equal(twin_number("/dsn/index"), 1);
        life_close(state);
        life_open(state);
    }
}

static void the_setup_gives_the_first_values(void **state)
{
    static const char *const paths[] = {"/a", "/a/b", "/dsnx", "/empty"};
    static const uint8_t value[5000] = {1, [4999] = 2};
    struct blob setup = {0};

    (void)state;
    for (size_t i = 0; i < 4; i++) {
        blob_u8(&setup, (unsigned)strlen(paths[i]));
        blob_add(&setup, paths[i], strlen(paths[i]));
        blob_little(&setup, i < 3 ? sizeof value - i : 0, 4);
        blob_add(&setup, value, i < 3 ? sizeof value - i : 0);
    }
    begin_with(twin_wrap(guest_file(1),
                         &(struct wrap_request){.steps = STORY_STEPS, .setup = blob_view(&setup)},
                         &committee));
    blob_free(&setup);
    expect_same();
    assert_int_equal(twin.keys, 4);
}

/* ---- upgrading ------------------------------------------------------------------------------- */

/* With those of a level that is under way. */
static uint32_t count_externals(void)
{
    const struct bytes value = machine_value(twin.rollup, "/dsn/redo" STATE_PATH);
    struct guest_state state = guest_state();

    memcpy(&state, value.data, u64_min(value.len, sizeof state));
    return state.externals;
}

/* The guest gets `change` while deposits are in the log and in the queue, and pre-blocks and outbox messages wait. A deposit
 * comes in each further L1 level, until the guest has obeyed. */
static void change_under_load(struct command change, bool reboots)
{
    const uint32_t externals = guest_state().externals;

    twin.reboots = 4;
    deposit();
    deposit();
    twin_level();
    for (uint32_t i = 0; i < 8; i++) {
        submit(command(COMMAND_SEND, 100, 0, 0));
        if (i == 3) submit(change);
        if (i == 3 && reboots) submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
        if (i == 3) submit(command(COMMAND_RETURN, 0, 0, 0));
        submit_text("behind it");
        poster_certify(twin.poster, twin.time * 1000, twin.model.items_count - (i < 6 ? 2 : 1));
    }
    while (count_externals() < externals + 3 * 2 + 2) {
        deposit();
        assert_true(twin_level());
    }
    assert_true(rollup_has("/dsn/state/app/queue"));
    assert_true(twin.outbox.count < guest_state().sent && guest_state().transfers < deposits);
    deposit();
    twin_level();
    twin.reboots = PVM_REBOOTS_MAX;
}

static void upgrade_twice(void)
{
    const struct wrap_request counting = {.steps = STORY_STEPS};
    const struct twin_kernel *second = twin_wrap(guest_file(2), &counting, NULL),
                             *third = wrap_guest(1, 0, &successor);

    change_under_load(install(second), true);
    expect_nothing_lost();
    expect_kernel(second);
    assert_int_equal(guest_state().version, 2);

    change_under_load(install(third),
                      false); /* without --new-committee, its packing does not count */
    expect_nothing_lost();
    expect_kernel(third);
    assert_int_equal(guest_state().version, 1);
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
}

static void fail_to_upgrade(struct bytes file)
{
    struct digest before, after;

    durable_hash(&before, pvm_durable(twin.rollup), durable_path(KERNEL_PATH));
    change_under_load(install_bad(file), true);
    expect_nothing_lost();
    submit(install_bad(file));
    certify();
    submit(own(call_with_path(CALL_HAS, ERROR_PATH, 0, 0, 0)));
    certify();
    expect_nothing_lost();
    assert_int_equal(own_result(), 1);
    durable_hash(&after, pvm_durable(twin.rollup), durable_path(KERNEL_PATH));
    assert_true(digest_equal(&before, &after));
}

static void replace_committee(const struct twin_kernel *kernel, bool reboots)
{
    const uint32_t sent = guest_state().sent;

    change_under_load(install(kernel), reboots);
    submit_text("too late");
    certify();
    twin_settle();
    assert_int_equal(guest_state().sent, sent + 400);
    twin.poster = &successor;
    submit_text("the first of the next committee");
    expect_nothing_lost();
    assert_int_equal(twin_number("/dsn/index"), successor.chain.count);
    assert_int_equal(machine_value(twin.rollup, "/dsn/bridge").data[20], STORY_TIMEOUT + 1);
}

/* The old committee posts its whole chain again. */
static void roll_back(const struct twin_kernel *kernel)
{
    change_under_load(install(kernel), true);
    expect_nothing_lost();
    const uint32_t externals = guest_state().externals;
    twin.poster = &committee;
    committee.posted = 0;
    twin_settle();
    twin.poster = &successor;
    submit_text("goes on");
    expect_nothing_lost();
    expect_kernel(kernel);
    assert_int_equal(guest_state().externals, externals + 1);
}

static void leave(bool reboots)
{
    change_under_load(install(wrap_guest(2, WRAPPED_LEAVE, NULL)), reboots);
    for (int i = 0; i < 8; i++) {
        deposit();
        twin_level();
    }
    assert_true(twin.has_left);
    assert_int_equal(machine_value(twin.rollup, KERNEL_PATH).len, guest_file(2).len);
    assert_memory_equal(machine_value(twin.rollup, KERNEL_PATH).data, guest_file(2).data,
                        guest_file(2).len);
    /* Without the wrapper, the guest sees the rollup's own revision. */
    durable_set(pvm_durable(twin.bare), durable_path(PVM_VERSION_PATH),
                machine_value(twin.rollup, PVM_VERSION_PATH));
    send_plain(command(COMMAND_PROBE, 0, 0, 0));
    send_plain(command(COMMAND_SEND, 3, 0, 0));
    twin_level();
    assert_int_equal(twin_compare(), 0);
    assert_int_equal(guest_state().transfers, deposits);
    assert_int_equal(guest_state().sent, twin.outbox.count);
}

static void a_whole_life_loses_and_doubles_nothing(void **state)
{
    const struct twin_kernel *first = wrap_guest(1, WRAPPED_NEW_COMMITTEE, &committee);

    (void)state;
    twin.has_fallback = true;
    adopt(first, IN_THE_MIDDLE);
    expect_nothing_lost();
    upgrade_twice();
    fail_to_upgrade(guest_file(2));
    fail_to_upgrade((struct bytes){first->wrapped.data, 200});
    replace_committee(wrap_guest(2, WRAPPED_NEW_COMMITTEE, &successor), true);
    roll_back(first);
    leave(true);
    assert_int_equal(twin.keys, 5);
    assert_int_equal(pvm_traps(twin.rollup), 0);
}

static void so_does_one_without_reboots_or_a_dsn_of_its_own(void **state)
{
    (void)state;
    begin();
    replace_committee(wrap_guest(1, WRAPPED_NEW_COMMITTEE, &successor), false);
    leave(false);
    assert_false(rollup_has("/dsn"));
}

/* Tezos drops the inbox of a level whose first run finds that the kernel does not load. The guest installs it in each run of an L1
 * level in turn, also when nothing else waits, and also when it traps afterwards. */
static void a_kernel_that_does_not_load_costs_no_deposit(void **state)
{
    const struct twin_kernel *kernel = wrap_guest(1, 0, &committee);

    (void)state;
    twin.has_fallback = true;
    begin_with(kernel);
    for (uint32_t i = 0; i < 8; i++) {
        twin.reboots = 2 + i / 2;
        submit(install_bad((struct bytes){kernel->wrapped.data, 200}));
        if (i % 2 == 1) submit(command(COMMAND_STORE, 0x1000000, 0, 0));
        certify();
        for (int level = 0; level < 5; level++) {
            deposit();
            twin_level();
        }
        assert_int_equal(twin_number("/dsn/log"), deposits);
        twin.reboots = PVM_REBOOTS_MAX;
        expect_nothing_lost();
        expect_kernel(kernel);
    }
}

/* The new kernel has begun to run, in an earlier L1 level too, when its level reaches a limit. */
static void an_undo_takes_back_an_upgrade(void **state)
{
    const struct twin_kernel *first = wrap_guest(1, 0, &committee);
    const struct twin_kernel *others[] = {wrap_guest(2, WRAPPED_NEW_COMMITTEE, &successor),
                                          wrap_guest(2, WRAPPED_LEAVE, NULL)};

    (void)state;
    begin_with(first);
    for (size_t i = 0; i < 2; i++) {
        const struct command list[] = {install(others[i]),
                                       command(COMMAND_STORE_JOB, 6, 0, JOB_REBOOTS),
                                       command(COMMAND_RECURSE, 0, 0, 0)};

        twin.reboots = 4;
        submit_commands(list, 3);
        submit_text("for the first committee");
        deposit();
        certify();
        expect_nothing_lost();
        expect_kernel(first);
        assert_int_equal(guest_state().externals, i + 1);
        assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
    }
}

/* A guest may migrate its storage right after it has installed a kernel. */
static void a_new_step_limit_holds_at_once(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    const struct twin_kernel *second = wrap_guest(2, 0, NULL);
    struct command list[] = {install(second),
                             command(COMMAND_STORE_JOB, 10 * MOST_ROUNDS, 0, JOB_AT_START),
                             command(COMMAND_RECURSE, 0, 0, 0)};

    submit_commands(list, 3);
    expect_nothing_lost();
    assert_int_equal(twin_progress().options.steps, FEW_STEPS);
    submit_commands(list, 2);
    expect_nothing_lost();
    expect_kernel(second);
}

/* The records name pre-blocks by their index, which begins again. */
static void a_new_chain_has_no_dropped_transactions(void **state)
{
    (void)state;
    begin();
    submit(command(COMMAND_RECURSE, 0, 0, 0));
    settle_preblock();
    assert_true(rollup_has(WRAPPED_DROPPED_PATH));
    submit(install(wrap_guest(1, WRAPPED_NEW_COMMITTEE, &successor)));
    certify();
    twin_settle();
    assert_false(rollup_has(WRAPPED_DROPPED_PATH) || rollup_has(WRAPPED_UNREAD_PATH));
    assert_int_equal(twin_progress().dropped, 0);
}

/* The guest installs the kernel at the start of a level, so the empty level after the undo ends the transaction's chain. */
static void the_probe_of_an_ended_chain_drops_no_deposit(void **state)
{
    (void)state;
    begin();
    const struct twin_kernel *next = wrap_guest(1, WRAPPED_NEW_COMMITTEE, &successor);

    put_file(twin.rollup, AT_START_PATH, blob_view(&next->wrapped));
    put_file(twin.bare, AT_START_PATH, blob_view(&next->bare));
    submit(command(COMMAND_RECURSE, 0, 0, 0));
    certify();
    twin_settle();
    expect_kernel(next);
    twin.poster = &successor;
    deposit();
    twin_settle();
    certify();
    twin_settle();
    assert_int_equal(twin_progress().dropped_items, 0);
    expect_nothing_lost();
}

static void a_dead_committee_is_replaced_through_l1(void **state)
{
    (void)state;
    begin();
    deposit();
    send_direct(install(wrap_guest(1, WRAPPED_NEW_COMMITTEE, &successor)));
    twin_level();
    for (int i = 0; i < 200; i++) /* the queue has no room for the whole forcing */
        deposit();
    run_levels(TIMEOUT + 1);
    assert_int_equal(durable_list_size(pvm_durable(twin.rollup), durable_path("/dsn/chains")), 2);
    assert_true(guest_state().transfers < deposits);
    run_levels((uint32_t)chain_stretch(STORY_TIMEOUT + 1) + 1);
    assert_int_equal(guest_state().transfers, deposits);
    twin.poster = &successor;
    submit_text("the first of the next committee");
    expect_nothing_lost();
    assert_int_equal(twin_number("/dsn/index"), 1);
}

/* The transactions that the leaving kernel dropped depend on L1's queue, so their chain must not go on. */
static void a_rollup_that_stops_leaving_has_no_committee(void **state)
{
    const struct twin_kernel *first = wrap_guest(1, 0, &committee);

    (void)state;
    begin_with(first);
    submit(install(wrap_guest(1, WRAPPED_LEAVE, NULL)));
    certify();
    submit_text("dropped");
    certify();
    send_direct(install(first));
    twin_level();
    submit_text("dropped as well");
    certify();
    twin_level();
    deposit();
    expect_same();
    expect_kernel(first);
    assert_int_equal(guest_state().externals, 2);
    assert_int_equal(guest_state().transfers, 1);
    assert_int_equal(twin_number("/dsn/index"), 1);
}

static void a_rollup_leaves_when_l1_has_reached_its_level(void **state)
{
    (void)state;
    begin();
    submit(install(wrap_guest(1, WRAPPED_LEAVE, NULL)));
    poster_certify(&committee, (twin.time + 60) * 1000, 0);
    twin_level();
    const uint32_t level = guest_state().level;
    send_plain(command(COMMAND_SEND, 1, 0, 0));
    twin.address[0]++;
    twin_add_direct(durable_path("for another rollup"));
    twin.address[0]--;
    run_levels((uint32_t)chain_stretch(10) - 1);
    assert_int_equal(guest_state().externals, 2);
    assert_false(twin.has_left);
    assert_int_equal(twin.outbox.count, 1);
    run_levels(2);
    assert_true(twin.has_left);
    assert_int_equal(guest_state().level, twin.rig.level - 1);
    assert_true(chain_block_seconds() < 6 ? guest_state().level > level
                                          : guest_state().level == level + 1);
    assert_int_equal(twin_compare(), 0);
}

static void held_items_arrive_before_a_rollup_leaves(void **state)
{
    (void)state;
    begin();
    send_direct(command(COMMAND_STORE_JOB, (uint32_t)twin.time + 600, 0, JOB_PAUSE));
    send_direct(install(wrap_guest(1, WRAPPED_LEAVE, NULL)));
    deposit();
    run_levels((uint32_t)chain_stretch(100));
    submit_text("brings the time");
    certify();
    run_levels(2);
    assert_true(twin.has_left);
    assert_int_equal(guest_state().transfers, 1);
    assert_int_equal(twin_compare(), 0);
}

/* The model knows one adoption, so this test reads the rollup alone. */
static void a_rollup_that_has_left_does_not_follow_its_chain_again(void **state)
{
    const struct twin_kernel *first = wrap_guest(1, 0, &committee);

    (void)state;
    begin_with(first);
    submit_text("once");
    certify();
    twin_settle();
    for (int round = 0; round < 2; round++) {
        send_direct(install(wrap_guest(1, WRAPPED_LEAVE, NULL)));
        run_levels(TIMEOUT + 3);
        assert_false(rollup_has("/dsn"));
        send_plain(install(first));
        run_levels(2);
        expect_kernel(first);
        assert_false(rollup_has(LEFT_CHAINS_PATH) || rollup_has("/dsn/guest" LEFT_CHAINS_PATH));

        const uint32_t externals = guest_state().externals;
        committee.posted = 0;
        twin_settle();
        assert_int_equal(guest_state().externals, externals);
    }
    send_direct(install(wrap_guest(1, 0, &successor)));
    twin_settle();
    twin.poster = &successor;
    submit_text("the first of the next committee");
    poster_certify(&successor, twin.time * 1000, 0);
    twin_settle();
    assert_int_equal(twin_number("/dsn/index"), 1);
}

/* They would misread the queue, and could not undo the level that installs them. */
static void earlier_versions_cannot_come_back(void **state)
{
    const struct twin_kernel *kernel = wrap_guest(1, 0, &committee);
    struct blob old = {0};

    (void)state;
    begin_with(kernel);
    blob_add(&old, kernel->wrapped.data, kernel->wrapped.len);
    for (uint8_t version = 1; version < WRAPPED_VERSION; version++) {
        old.data[WRAPPED_OPTIONS_AT] = version;
        fail_to_upgrade(blob_view(&old));
    }
    blob_free(&old);
}

#define LIFE(test) cmocka_unit_test_setup_teardown(test, life_open, life_close)

int run_life_tests(void)
{
    const struct CMUnitTest tests[] = {
        LIFE(a_rollup_adopts_dsn_at_any_moment),
        LIFE(a_kernel_that_is_not_packed_forces_at_once),
        LIFE(the_setup_gives_the_first_values),
        LIFE(a_whole_life_loses_and_doubles_nothing),
        LIFE(so_does_one_without_reboots_or_a_dsn_of_its_own),
        LIFE(a_kernel_that_does_not_load_costs_no_deposit),
        LIFE(a_dead_committee_is_replaced_through_l1),
        LIFE(a_rollup_that_stops_leaving_has_no_committee),
        LIFE(a_rollup_that_has_left_does_not_follow_its_chain_again),
        LIFE(earlier_versions_cannot_come_back),
        LIFE(an_undo_takes_back_an_upgrade),
        LIFE(a_new_step_limit_holds_at_once),
        LIFE(a_new_chain_has_no_dropped_transactions),
        LIFE(the_probe_of_an_ended_chain_drops_no_deposit),
        LIFE(held_items_arrive_before_a_rollup_leaves),
        LIFE(a_rollup_leaves_when_l1_has_reached_its_level),
    };

    return cmocka_run_group_tests_name("life", tests, NULL, NULL);
}
