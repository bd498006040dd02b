/* Goal: whatever kinds of accounts L1 adds or abolishes,
 *   - each failed deposit becomes a withdrawal to its refund address,
 *   - a user withdraws only to a kind that L1 has shown, and never to tz5,
 *   - each withdrawal whose own receiver L1 accepts is paid exactly once, and the storage says where and whether.
 * Method: seeded users of bank.c, against an L1 that reads the outbox and refuses a whole message for one address. */
#include <inttypes.h>
#include <stdio.h>

#include "common/format/micheline.h"
#include "rollup-kernel/kernel/config.h"
#include "tests/kernel/bridge_model.h"
#include "tests/kernel/changes.h"
#include "tests/kernel/trap.h"
#include "tests/lib/short.h"
#include "tests/unit/unit.h"

#define TIMEOUT         2
#define EXPIRY          (20 * TIMEOUT)
#define WITHDRAWALS_MAX 2000u
#define MESSAGES_MAX    1000u

enum kind { TZ1, TZ4 = 3, TZ5, TZ7 = 7, UNHEARD_OF = 77, TZA = 255 };

static const uint8_t kinds[] = {TZ1, TZ4, TZ5, TZ7, UNHEARD_OF, TZA};

/* A withdrawal's amount is its number, and so is the hash of its receiver. */
struct message {
    uint32_t place[2]; /* level and index */
    uint32_t calls, receivers;
    uint64_t firsts[16], numbers[16];
};

static struct {
    bool accepts[256], has_shown[256];
    uint64_t made;
    struct {
        uint8_t kind;
        bool is_first_paid;
        uint32_t payments;
    } withdrawals[WITHDRAWALS_MAX + 1];
    struct message messages[MESSAGES_MAX];
    uint32_t count;
} l1;

static void add_address(struct blob *blob, uint8_t kind, uint64_t number)
{
    blob_add(blob, (uint8_t[]){0, kind}, 2);
    blob_little(blob, number, 8);
    blob_add(blob, (uint8_t[12]){[11] = 1}, 12);
}

/* Of the next withdrawal's amount, by version 2 of the contract. It takes the receiver. */
static void deposit(uint8_t signer, uint8_t refund, struct blob receiver)
{
    struct blob message = {0}, source = {0};

    blob_add(&message, "\0\0\5\10\5\5\7\7\12\0\0\0\26", 13);
    add_address(&message, refund, l1.made + 1);
    blob_add(&message, "\7\7\12", 3);
    blob_big(&message, receiver.len, 4);
    blob_add(&message, receiver.data, receiver.len);
    bridge_model_ticket(&message, l1.made + 1);
    for (int i = 0; i < 20; i++)
        blob_u8(&message, CHAIN_BRIDGE);
    add_address(&source, signer, 0);
    blob_add(&message, source.data + 1, L1_ACCOUNT_BYTES);
    blob_add(&message, chain.address, 20);
    rig_internal(&rig, &message);
    blob_free(&source);
    blob_free(&receiver);
    l1.has_shown[signer] = l1.has_shown[refund] = true;
}

/* The application traps, so the kernel refunds. */
static void fail_deposit(uint8_t signer, uint8_t refund)
{
    struct blob receiver = {0};

    blob_u8(&receiver, 't');
    deposit(signer, refund, receiver);
    l1.withdrawals[++l1.made].kind = refund;
}

static void withdraw_to(uint8_t kind)
{
    struct blob order = {0};

    blob_u8(&order, 'w');
    add_address(&order, kind, l1.made + 1);
    blob_little(&order, l1.made + 1, 8);
    deposit(TZ1, TZ1, order);
    if (kind <= TZ4 || (kind != TZ5 && l1.has_shown[kind])) l1.withdrawals[++l1.made].kind = kind;
}

static void read_call(struct message *message, struct reader *reader)
{
    reader_view(reader, 4); /* Pair (Ticket */
    reader_view(reader, reader_u32_be(reader) + 4);
    micheline_expect(reader, MICHELINE_PAIR);
    message->firsts[message->calls++] = micheline_read_nat(reader);
    const struct bytes list = micheline_read_list(reader, MICHELINE_SEQUENCE);

    for (struct reader each = reader_make(list.data, list.len); each.left > 0;) {
        struct blob expected = {0};

        micheline_expect(&each, MICHELINE_PAIR);
        const struct bytes address = micheline_read_list(&each, MICHELINE_BYTES);
        const uint64_t number = micheline_read_nat(&each);
        assert_in_range(number, 1, l1.made);
        add_address(&expected, l1.withdrawals[number].kind, number);
        assert_memory_equal(address.data, expected.data, L1_ADDRESS_BYTES);
        blob_free(&expected);
        message->numbers[message->receivers++] = number;
    }
    reader_view(reader, L1_ADDRESS_BYTES + 4 + strlen("withdraw"));
    assert_false(reader->failed);
}

static struct bytes value_of(uint64_t number, const char *key)
{
    struct bytes value = {0};
    char path[64];

    (void)snprintf(path, sizeof path, "/withdrawals/%" PRIu64 "/%s", number, key);
    (void)durable_value(&value, pvm_durable(rig.pvm), durable_path(path));
    return value;
}

/* The kernel of release 0.5.0 may take over at any level. It would fill a gap with 16 withdrawals, and pay those behind it twice. */
static void expect_no_gap_between_parts(void)
{
    uint64_t first = 1;

    while (value_of(first, "message").len > 0)
        first += value_of(first, "message").data[0];
    for (uint64_t number = first; number <= l1.made; number++)
        assert_int_equal(value_of(number, "message").len, 0);
}

static void level(void)
{
    const struct bytes *outbox;

    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
    const size_t count = pvm_outbox(&outbox, rig.pvm);
    expect_no_gap_between_parts();
    for (uint32_t i = 0; i < count; i++) {
        if (outbox[i].len == strlen("message")) continue; /* the application's own */
        struct reader reader = reader_make(outbox[i].data + 5, outbox[i].len - 5);

        assert_true(l1.count < MESSAGES_MAX);
        struct message *message = &l1.messages[l1.count++];
        *message = (struct message){.place = {(uint32_t)rig.level - 1, i}};
        while (reader.left > 0)
            read_call(message, &reader);
    }
}

static void run_levels(int count)
{
    while (count-- > 0)
        level();
}

static void execute(const struct message *message)
{
    for (uint32_t i = 0; i < message->receivers; i++)
        if (!l1.accepts[l1.withdrawals[message->numbers[i]].kind]) return;
    for (uint32_t i = 0; i < message->calls; i++)
        if (l1.withdrawals[message->firsts[i]].is_first_paid) return;
    for (uint32_t i = 0; i < message->receivers; i++)
        l1.withdrawals[message->numbers[i]].payments++;
    for (uint32_t i = 0; i < message->calls; i++) {
        uint8_t memory[16];
        struct writer writer = writer_make(memory, sizeof memory);
        struct blob acknowledgement = {0};

        l1.withdrawals[message->firsts[i]].is_first_paid = true;
        writer_u16(&writer, MICHELINE_RIGHT);
        writer_u16(&writer, MICHELINE_RIGHT);
        micheline_write_nat(&writer, message->firsts[i]);
        blob_add(&acknowledgement, writer.data, writer.len);
        from_bridge(&acknowledgement);
    }
}

/* As the clients find it. */
static uint64_t first_of(uint64_t number)
{
    uint64_t first = number;

    while (value_of(first, "message").len == 0)
        assert_true(--first > 0);
    assert_true(number - first < value_of(first, "message").data[0]);
    return first;
}

static bool is_where_the_storage_says(uint64_t number)
{
    const uint8_t *place = value_of(first_of(number), "message").data + 4;

    for (const struct message *each = l1.messages; each < l1.messages + l1.count; each++)
        for (uint32_t i = 0; i < each->receivers; i++)
            if (each->numbers[i] == number && memcmp(place, each->place, sizeof each->place) == 0)
                return true;
    return false;
}

static void open_l1(void)
{
    memset(&l1, 0, sizeof l1);
    l1.accepts[TZ1] = l1.accepts[TZ4] = true;
    begin_bridge(TIMEOUT);
}

static uint8_t any_kind(uint64_t *random)
{
    return kinds[random_below(random, sizeof kinds)];
}

static uint8_t accepted_kind(uint64_t *random)
{
    for (;;) {
        const uint8_t kind = any_kind(random);

        if (l1.accepts[kind]) return kind;
    }
}

/* L1 changes its kinds, users act, and the level that sends their withdrawals may trap. */
static void play_round(uint64_t *random)
{
    const uint8_t changed = any_kind(random);

    l1.accepts[changed] = changed <= TZ4 || !l1.accepts[changed];
    for (uint64_t left = random_below(random, 30); left > 0; left--) {
        if (random_below(random, 3) > 0) {
            withdraw_to(any_kind(random));
        } else {
            const uint8_t signer = accepted_kind(random);

            fail_deposit(signer, accepted_kind(random));
        }
    }
    run_levels(TIMEOUT + 2);
    assert_int_equal(number_at("/state/withdrawals"), l1.made);
    trap_arm(0, (uint64_t[]){random_below(random, 150)}, 1);
    level();
    trap_arm(0, NULL, 0);
    run_levels(2);
    assert_int_equal(number_at("/withdrawals"), l1.made);
}

/* Anybody may ask for any number, and a late cementing leaves both copies executable. */
static void ask_again(uint64_t *random)
{
    run_levels(EXPIRY);
    for (int i = 0; i < 20; i++) {
        struct blob again;

        message_frame(&again, &chain, BRIDGE_TAG_AGAIN);
        blob_little(&again, random_below(random, (uint32_t)l1.made + 2), 8);
        rig_junk(&rig, &again);
    }
    level();
}

static void each_withdrawal_depends_only_on_its_own_receiver(void **state)
{
    uint32_t paid = 0, refused = 0, shared = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= short_or_full(30, 600); seed++) {
        uint64_t random = seed;

        open_l1();
        trap_attach(rig.pvm, rig.entry);
        for (int round = 0; round < 8; round++)
            play_round(&random);
        ask_again(&random);
        for (uint32_t i = 0; i < l1.count; i++) {
            execute(&l1.messages[i]);
            shared += l1.messages[i].calls > 1;
        }
        level();
        for (uint64_t number = 1; number <= l1.made; number++) {
            const bool is_payable = l1.accepts[l1.withdrawals[number].kind];

            if (l1.withdrawals[number].payments != is_payable ||
                (value_of(first_of(number), "paid").len > 0) != is_payable ||
                !is_where_the_storage_says(number))
                fail_msg("seed %" PRIu64 ": withdrawal %" PRIu64, seed, number);
            paid += is_payable;
            refused += !is_payable;
        }
        end();
    }
    assert_true(paid > 500 && refused > 100 && shared > 100);
}

static void alternating_kinds_only_halve_a_message(void **state)
{
    (void)state;
    open_l1();
    fail_deposit(TZA, TZA);
    while (l1.made < 900)
        withdraw_to(l1.made % 2 == 0 ? TZA : TZ1);
    while (l1.count == 0)
        level();
    assert_int_equal(l1.count, 100);
    assert_int_equal(number_at("/withdrawals"), 800);
    end();
}

enum story { LATER_IS_PAID, EARLIER_IS_PAID, HAS_OWN_MESSAGE };

static bool is_ripe(void)
{
    struct bytes value;

    assert_true(durable_value(&value, pvm_durable(rig.pvm), durable_path("/upgrade")));
    return memcmp(value.data + 8, (uint8_t[8]){0}, 8) == 0;
}

/* Nobody executes a refund to this kind. Returns the levels from another withdrawal's payment to the end of the wait, or -1. */
static int levels_until_ripe(uint8_t kind, enum story story)
{
    struct blob own = {0};
    int levels = 0;

    open_l1();
    if (story == HAS_OWN_MESSAGE) {
        blob_add(&own, "message", strlen("message"));
        deposit(TZ1, TZ1, own);
    }
    fail_deposit(TZ1, kind);
    run_levels(TIMEOUT + 4);
    if (story == EARLIER_IS_PAID) fail_deposit(TZ1, TZ1);
    run_levels(TIMEOUT + 4);
    use_kernel(60000);
    make_ready(1);
    while (!has("/upgrade/exits"))
        level();
    if (story != EARLIER_IS_PAID) fail_deposit(TZ1, TZ1);
    run_levels(TIMEOUT + 4);
    execute(&l1.messages[1]);
    for (; levels < 5 * EXPIRY && !is_ripe(); levels++)
        level();
    if (!is_ripe()) levels = -1;
    end();
    return levels;
}

static void only_a_kind_that_mainnet_lacks_is_left_unpaid_by_an_upgrade(void **state)
{
    (void)state;
    assert_in_range(levels_until_ripe(TZ5, LATER_IS_PAID), EXPIRY, EXPIRY + 3);
    assert_in_range(levels_until_ripe(UNHEARD_OF, HAS_OWN_MESSAGE), EXPIRY, EXPIRY + 3);
    assert_int_equal(levels_until_ripe(TZ5, EARLIER_IS_PAID), -1);
    assert_int_equal(levels_until_ripe(TZ1, LATER_IS_PAID), -1);
    assert_int_equal(levels_until_ripe(TZA, LATER_IS_PAID), -1);
}

/* tests/golden/account_kinds_v1.bin: /state/kinds after a tz7 and a tza account, and /withdrawals/paid after withdrawal 2. */
static void the_storage_has_its_recorded_form(void **state)
{
    uint8_t golden[41];
    FILE *file = fopen(GOLDEN_KINDS, "rb");

    (void)state;
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof golden, file), 40);
    assert_int_equal(fclose(file), 0);
    open_l1();
    l1.accepts[TZA] = true;
    fail_deposit(TZ7, TZ5);
    fail_deposit(TZ1, TZA);
    run_levels(TIMEOUT + 3);
    execute(&l1.messages[1]);
    level();
    assert_true(holds("/state/kinds", golden, 32) && holds("/withdrawals/paid", golden + 32, 8));
    end();
}

static void a_deposit_without_a_possible_refund_is_kept_as_a_fault(void **state)
{
    (void)state;
    open_l1();
    fail_deposit(TZ1, TZ1);
    rig.blobs[0].data[13] = 3; /* the refund address is a rollup */
    run_levels(TIMEOUT + 3);
    assert_true(number_at("/state/withdrawals") == 0 && has("/fault/log/1"));
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_withdrawal_depends_only_on_its_own_receiver),
        cmocka_unit_test(alternating_kinds_only_halve_a_message),
        cmocka_unit_test(only_a_kind_that_mainnet_lacks_is_left_unpaid_by_an_upgrade),
        cmocka_unit_test(the_storage_has_its_recorded_form),
        cmocka_unit_test(a_deposit_without_a_possible_refund_is_kept_as_a_fault),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
