/* A governance replaces a wrapped rollup's committee at any moment, and the guest loses no transfer and no outbox message. The
 * model knows no governance, so these tests count what the guest has read. */
#include "tests/kernel/wrap/story.h"

#define WAIT ((uint32_t)chain_stretch(2 * STORY_TIMEOUT))

static struct poster successor;

static int governed_open(void **state)
{
    story_open(state);
    poster_open(&successor, 2, twin.address, STORY_TIMEOUT + 1, 256);
    committee.chain.is_governed = true;
    return 0;
}

static int governed_close(void **state)
{
    poster_close(&successor);
    return story_close(state);
}

/* As `Right (Left BYTES)`. */
static void send_bytes(uint8_t sender, struct bytes bytes)
{
    struct blob body = {0};

    blob_add(&body, "\5\10\5\5\12", 5);
    blob_big(&body, bytes.len, 4);
    blob_add(&body, bytes.data, bytes.len);
    for (int i = 0; i < 20; i++)
        blob_u8(&body, sender);
    blob_add(&body, (uint8_t[21]){0}, 21);
    twin_add_transfer(blob_view(&body));
    blob_free(&body);
}

static void name_chain(uint8_t sender, const struct poster *named)
{
    struct blob decision;

    chain_decision(&decision, &named->chain);
    send_bytes(sender, blob_view(&decision));
    blob_free(&decision);
}

static bool is_replaced(void)
{
    return blob_equals(&successor.chain.record, machine_value(twin.rollup, "/dsn/authorities/7"));
}

static void order_log(void)
{
    poster_certify(twin.poster, twin.time * 1000, twin_number("/dsn/log"));
    twin_settle();
}

static void install_through_l1(const struct twin_kernel *kernel)
{
    durable_set(pvm_durable(twin.rollup), durable_path(TWIN_OWN "/next"),
                blob_view(&kernel->wrapped));
    send_direct(own(call_with_paths(CALL_COPY, TWIN_OWN "/next", "/kernel/boot.wasm")));
    twin_level();
}

/* With few reboots the guest is inside a level when some L1 level begins. */
static void a_busy_guest_delays_no_replacement(void **state)
{
    uint32_t inside_level = 0;

    for (uint32_t reboots = 2; reboots < 8; reboots++) {
        begin();
        twin.reboots = reboots;
        name_chain(CHAIN_GOVERNANCE, &successor);
        for (uint32_t i = 0; i < 60; i++) {
            submit(command(COMMAND_SEND, 1, 0, 0));
            submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
            submit(command(COMMAND_RETURN, 0, 0, 0));
            submit_text("behind the reboot");
            certify_censored();
        }
        for (uint32_t level = 0; level <= WAIT; level++) {
            assert_false(is_replaced());
            inside_level += level == WAIT && (twin_progress().flags & WRAPPED_IN_LEVEL) != 0;
            send_deposit();
            twin_level();
        }
        assert_true(is_replaced());
        twin.reboots = PVM_REBOOTS_MAX;
        committee.posted = 0;
        twin_settle();
        const uint32_t externals = guest_state().externals;
        assert_true(externals < 4 * 60 && externals % 4 == 0);

        twin.poster = &successor;
        submit_text("the first of the next committee");
        order_log();
        assert_int_equal(twin_number("/dsn/index"), 1);
        assert_int_equal(guest_state().externals, externals + 1);
        assert_int_equal(guest_state().transfers, WAIT + 1);
        assert_int_equal(guest_state().sent, twin.outbox.count);
        assert_int_equal(machine_value(twin.rollup, "/dsn/bridge").data[20], STORY_TIMEOUT);
        governed_close(state);
        governed_open(state);
    }
    assert_true(inside_level > 0);
}

static void the_guest_gets_every_transfer_but_the_decisions(void **state)
{
    (void)state;
    begin();
    name_chain(1, &successor);
    send_bytes(CHAIN_GOVERNANCE, text_view("for the guest"));
    send_bytes(CHAIN_GOVERNANCE, text_view("DSNGOV\1 a root, which has 32 bytes here"));
    name_chain(CHAIN_GOVERNANCE, &committee);
    twin_level();
    assert_false(rollup_has("/dsn/successor") || rollup_has("/dsn/upgrade"));
    order_log();
    assert_int_equal(guest_state().transfers, 2);
}

static void a_guest_adopts_a_governance_by_an_upgrade(void **state)
{
    (void)state;
    committee.chain.is_governed = false;
    begin();
    committee.chain.is_governed = true;
    install_through_l1(wrap_guest(2, 0, &committee));
    assert_false(rollup_has("/dsn/governance"));
    order_log();
    name_chain(CHAIN_GOVERNANCE, &successor);
    run_levels(WAIT + 1);
    assert_true(is_replaced());
}

static void a_chain_that_the_guest_has_installed_meanwhile_does_not_begin_again(void **state)
{
    (void)state;
    begin();
    name_chain(CHAIN_GOVERNANCE, &successor);
    install_through_l1(wrap_guest(1, WRAPPED_NEW_COMMITTEE, &successor));
    certify_censored();
    run_levels(TIMEOUT + 1);
    assert_true(is_replaced() && rollup_has("/dsn/successor"));
    twin.poster = &successor;
    submit_text("once");
    certify_censored();
    run_levels(WAIT);
    assert_int_equal(twin_number("/dsn/index"), 1);
    assert_true(rollup_has("/dsn/governance") && !rollup_has("/dsn/successor"));
}

#define GOVERNED(test) cmocka_unit_test_setup_teardown(test, governed_open, governed_close)

int run_governed_tests(void)
{
    const struct CMUnitTest tests[] = {
        GOVERNED(a_busy_guest_delays_no_replacement),
        GOVERNED(the_guest_gets_every_transfer_but_the_decisions),
        GOVERNED(a_guest_adopts_a_governance_by_an_upgrade),
        GOVERNED(a_chain_that_the_guest_has_installed_meanwhile_does_not_begin_again),
    };

    return cmocka_run_group_tests_name("governed", tests, NULL, NULL);
}
