/* Whatever a guest does costs it at most its level, and leaves DSN intact. */
#include "tests/kernel/wrap/story.h"

/* Added to the guest's memory, this address would wrap around to the start of the wrapper's. */
#define WRAPS (0u - WRAPPED_MEMORY_PAGES * 65536u)

static struct digest hash_dsn(void)
{
    static const char *const paths[] = {
        "/kernel/boot.wasm", "/dsn/authorities", "/dsn/settings", "/dsn/bridge",
        "/dsn/epoch",        "/dsn/fault",       "/dsn/chains",   "/readonly/wasm_version"};
    struct digest parts[sizeof paths / sizeof paths[0]], hash;

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        durable_hash(&parts[i], pvm_durable(twin.rollup), durable_path(paths[i]));
    crypto_hash_one(&hash, parts, sizeof parts);
    return hash;
}

/* Ends the pre-block. Then a level must run that shows the flags, and a deposit must arrive. */
static void expect_no_harm(void)
{
    const struct digest before = hash_dsn();
    const uint32_t transfers = guest_state().transfers;

    certify();
    submit(command(COMMAND_PROBE, 0, 0, 0));
    certify();
    send_deposit();
    twin_level();
    certify();
    expect_same();
    const struct digest after = hash_dsn();
    assert_true(digest_equal(&before, &after));
    assert_int_equal(guest_state().transfers, transfers + 1);
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
}

enum fate { KEPT, DROPPED };

/* The blow is in a list, between other transactions. Returns how often the machine itself trapped. */
static uint64_t strike(struct command blow, bool asks_reboot, enum fate fate)
{
    const uint64_t traps = pvm_traps(twin.rollup), dropped = twin_progress().dropped;
    const uint32_t externals = guest_state().externals;
    const struct command list[] = {asks_reboot ? command(COMMAND_ASK_REBOOT, 0, 0, 0)
                                               : call_write("/kernel/other"),
                                   command(COMMAND_SEND, 2, 0, 0), blow};

    submit(command(COMMAND_PROBE, 0, 0, 0));
    submit_commands(list, 3);
    submit(command(COMMAND_PROBE, 0, 0, 0));
    submit(command(COMMAND_SEND, 1, 0, 0));
    expect_no_harm();
    assert_int_equal(guest_state().externals, externals + (fate == KEPT ? 7 : 4));
    assert_int_equal(twin_progress().dropped, dropped + (fate == DROPPED));
    return pvm_traps(twin.rollup) - traps;
}

/* It does so in the shared level, and again in the transaction's own. */
static void only_an_access_out_of_bounds_traps_the_machine(void **state)
{
    const struct wrap_request request = {.steps = 10 * FEW_STEPS,
                                         .level_seconds = WRAPPED_LEVEL_SECONDS};
    struct command metadata = command(COMMAND_CALL, 0, UINT32_MAX, 0);

    (void)state;
    metadata.call = CALL_METADATA;
    begin_with(twin_wrap(guest_file(1), &request, &committee));
    for (uint32_t again = 0; again <= 1; again++) {
        assert_int_equal(strike(command(COMMAND_TRAP, 0, 0, 0), again, KEPT), 0);
        assert_int_equal(strike(command(COMMAND_DIVIDE, 1, 0, 0), again, KEPT), 0);
        assert_int_equal(strike(command(COMMAND_DIVIDE, 0x80000000, UINT32_MAX, 0), again, KEPT),
                         0);
        assert_int_equal(strike(command(COMMAND_RECURSE, 0, 0, 0), again, DROPPED), 0);
        assert_int_equal(strike(command(COMMAND_LOOP, 0, 0, 0), again, DROPPED), 0);
        assert_int_equal(strike(metadata, again, DROPPED), 0);
        assert_int_equal(strike(command(COMMAND_STORE, 0x1000000, 0, 0), again, KEPT), 2);
        assert_int_equal(strike(command(COMMAND_STORE, WRAPS + 70000, 0, 0), again, KEPT), 2);
        assert_int_equal(strike(command(COMMAND_FILL, WRAPS, 200000, 0), again, KEPT), 0);
        assert_int_equal(strike(command(COMMAND_FILL, 0, UINT32_MAX, 0), false, KEPT), 0);
        assert_int_equal(strike(command(COMMAND_COPY, WRAPS + 65536, 0, 60000), again, KEPT), 0);
        assert_int_equal(strike(command(COMMAND_COPY, 0, WRAPS + 65536, 16), again, KEPT), 0);
    }
}

/* Each L1 level has at most two runs of the guest, so a trap also comes last in one. */
static void a_trap_at_the_end_of_an_l1_level_loses_nothing(void **state)
{
    (void)state;
    begin();
    for (twin.reboots = 2; twin.reboots <= 4; twin.reboots++)
        assert_int_equal(strike(command(COMMAND_STORE, 0x1000000, 0, 0), true, KEPT), 2);
}

static void endless_reboots_end_as_on_tezos(void **state)
{
    (void)state;
    begin();
    submit(command(COMMAND_REBOOT_IDLE, 0, 0, 0));
    expect_no_harm();
    assert_int_equal(twin_progress().runs, 2 + 2);
    submit(command(COMMAND_REBOOT_BUSY, 0, 0, 0));
    expect_no_harm();
    assert_int_equal(twin_progress().runs, 4 + 1001 + 2);
}

/* The steps of such a run are unknown. */
static void an_access_out_of_bounds_ends_the_l1_level(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 6; i++) {
        submit(i % 3 == 1 ? command(COMMAND_STORE, 0x1000000, 0, 0) : call_write("/a"));
        certify();
    }
    twin_level();
    assert_int_equal(twin_progress().levels, 2);
    twin_level();
    assert_int_equal(twin_progress().levels, 5);
    expect_same();
    assert_int_equal(twin_progress().levels, 6);
}

/* Each call fails, but takes almost 5e9 steps of the 6.4e10 of an L1 level. */
static void an_l1_level_limits_the_guests_work(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 20; i++) {
        submit(call_with_path(CALL_CREATE, STATE_PATH, 620000000, 0, 0));
        certify();
    }
    twin_level();
    assert_int_equal(guest_state().levels, 13);
    expect_same();
    assert_int_equal(guest_state().levels, 20);
}

static void wild_arguments_get_the_errors_of_tezos(void **state)
{
    static const uint32_t values[] = {WRAPS,      WRAPS + 70000, UINT32_MAX,
                                      0x80000000, INT32_MAX,     0x1000000};
    static const struct {
        enum command_call call;
        uint8_t arguments, in_text;
    } calls[] = {{CALL_READ_INPUT, 2, 1 | 4}, {CALL_WRITE_OUTPUT, 2, 1}, {CALL_HAS, 2, 1},
                 {CALL_LIST_SIZE, 2, 1},      {CALL_WRITE, 5, 1 | 8},    {CALL_READ, 5, 1 | 8},
                 {CALL_CREATE, 2, 1},         {CALL_COPY, 4, 1 | 4},     {CALL_MOVE, 4, 1 | 4},
                 {CALL_DELETE, 2, 1},         {CALL_METADATA, 1, 1}};
    static const char *const paths[] = {"/a", "/dsn/a", "/readonly/wasm_version", "/a//"};

    (void)state;
    begin();
    for (size_t p = 0; p < sizeof paths / sizeof paths[0]; p++) {
        for (size_t c = 0; c < sizeof calls / sizeof calls[0]; c++) {
            submit(call_write(paths[p]));
            for (size_t i = 0; i < calls[c].arguments * (sizeof values / sizeof values[0]); i++) {
                const size_t argument = i % calls[c].arguments;
                struct command call = call_with_path(calls[c].call, paths[p], 0, 2, 2);

                call.arguments[argument] = values[i / calls[c].arguments];
                call.in_text = (uint8_t)(calls[c].in_text & ~(1u << argument));
                submit(call);
            }
        }
        for (uint8_t in_text = 0; in_text <= 8;
             in_text += 8) { /* revision 7 has other codes here */
            struct command call = call_with_path(CALL_WRITE, paths[p], 0, 0, 2049);

            call.arguments[3] = in_text != 0 ? 0 : 0x1000000;
            call.in_text = 1 | in_text;
            submit(call);
        }
        expect_no_harm();
    }
    assert_int_equal(twin_progress().traps, 0);
}

static void the_guest_has_its_own_dsn_and_kernel(void **state)
{
    static const char *const paths[] = {"/dsn",
                                        "/dsn/wrapper",
                                        "/dsn/state/cursor",
                                        "/dsn/authorities/7",
                                        "/dsn/guest/kernel/env/reboot",
                                        "/dsn/boot/1",
                                        "/dsnx",
                                        "/kernel/other",
                                        "/kernel/env/other",
                                        "/readonly/x",
                                        "/readonly/wasm_version",
                                        "/readonlyx",
                                        "/dsn/",
                                        "/"};

    (void)state;
    begin();
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        submit(call_with_path(CALL_HAS, paths[i], 0, 0, 0));
        submit(call_with_path(CALL_DELETE, paths[i], 0, 0, 0));
        submit(call_with_path(CALL_CREATE, paths[i], 3, 0, 0));
        submit(call_with_paths(CALL_COPY, STATE_PATH, paths[i]));
        submit(call_with_paths(CALL_MOVE, paths[i], "/moved"));
        submit(call_write(paths[i]));
        submit(call_with_path(CALL_LIST_SIZE, paths[i], 0, 0, 0));
    }
    submit(call_write(""));
    submit(call_with_path(CALL_DELETE, "", 0, 0, 0));
    submit(call_with_paths(CALL_COPY, STATE_PATH, ""));
    submit(call_with_paths(CALL_MOVE, "", "/moved"));
    expect_no_harm();
    assert_true(rollup_has("/dsn/guest/dsn/wrapper") && rollup_has("/dsn/guest/kernel/other"));
}

/* The copy has the kernel's file, which differs, so the guest only looks into it. */
static void the_root_has_only_the_names_of_the_guest(void **state)
{
    static const char *const copied[] = {"/all", "/all/dsn", "/all/dsn/own", "/all/kernel",
                                         "/all/z"};

    (void)state;
    begin();
    submit(call_write("/a"));
    submit(call_write("/z"));
    for (int has_dsn = 0; has_dsn <= 1; has_dsn++) {
        submit(call_with_path(CALL_LIST_SIZE, "", 0, 0, 0));
        for (uint32_t i = 0; i < 8; i++) {
            struct command name = call_with_path(CALL_NTH_KEY, "", i, 0, 16);

            name.in_text |= 1 << 3;
            submit(name);
        }
        submit(call_with_paths(CALL_COPY, "", "/readonly/all"));
        submit(call_with_paths(CALL_COPY, "", "/all"));
        for (size_t i = 0; i < sizeof copied / sizeof copied[0]; i++)
            submit(call_with_path(CALL_LIST_SIZE, copied[i], 0, 0, 0));
        submit(call_with_path(CALL_DELETE, "/all", 0, 0, 0));
        submit(call_write("/dsn/own"));
        expect_no_harm();
    }
    assert_false(rollup_has("/dsn/root"));
}

static int32_t result_of(struct command call)
{
    submit(own(call));
    certify();
    twin_settle();
    return own_result();
}

/* The bare guest would differ, so nothing is compared. */
static void the_guest_cannot_remove_the_wrapper(void **state)
{
    const struct command blows[] = {call_with_path(CALL_DELETE, "/kernel", 0, 0, 0),
                                    call_write("/kernel/boot.wasm"),
                                    call_with_paths(CALL_MOVE, "/kernel", "/moved"),
                                    call_with_paths(CALL_COPY, STATE_PATH, "/kernel")};

    (void)state;
    begin();
    const struct digest before = hash_dsn();
    for (size_t i = 0; i < sizeof blows / sizeof blows[0]; i++) {
        assert_int_equal(result_of(blows[i]), 0);
        assert_int_equal(
            result_of(call_with_path(CALL_HAS, "/readonly/kernel/env/upgrade_error", 0, 0, 0)), 1);
        assert_int_equal(
            result_of(call_with_path(CALL_HAS, "/readonly/kernel/env/upgrade_error", 0, 0, 0)), 0);
    }
    const struct digest after = hash_dsn();
    assert_true(digest_equal(&before, &after));
}

/* The hash comes from the digest of the marks, so this also shows that no kind of write is missing from those. */
static void the_hash_of_storage_follows_every_write(void **state)
{
    const struct command writes[] = {call_write("/a"),
                                     call_with_path(CALL_CREATE, "/b", 5, 0, 0),
                                     call_with_paths(CALL_COPY, "/a", "/dsn/c"),
                                     call_with_paths(CALL_MOVE, "/b", "/d"),
                                     call_with_path(CALL_DELETE, "/a", 0, 0, 0),
                                     command(COMMAND_SEND, 1, 0, 0),
                                     command(COMMAND_ASK_REBOOT, 0, 0, 0),
                                     command(COMMAND_TRAP, 0, 0, 0)};
    struct command hash = call_with_path(CALL_HASH, "/dsn", 32, 32, 0);

    (void)state;
    hash.in_text |= 1 << 2;
    twin.has_same_hash = true;
    begin();
    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        submit(writes[i]);
        submit(hash);
    }
    expect_no_harm();
    assert_int_equal(result_of(hash), 32);
}

int run_hostile_tests(void)
{
    const struct CMUnitTest tests[] = {
        STORY(only_an_access_out_of_bounds_traps_the_machine),
        STORY(a_trap_at_the_end_of_an_l1_level_loses_nothing),
        STORY(endless_reboots_end_as_on_tezos),
        STORY(an_access_out_of_bounds_ends_the_l1_level),
        STORY(an_l1_level_limits_the_guests_work),
        STORY(wild_arguments_get_the_errors_of_tezos),
        STORY(the_guest_has_its_own_dsn_and_kernel),
        STORY(the_root_has_only_the_names_of_the_guest),
        STORY(the_guest_cannot_remove_the_wrapper),
        STORY(the_hash_of_storage_follows_every_write),
    };

    return cmocka_run_group_tests_name("hostile", tests, NULL, NULL);
}
