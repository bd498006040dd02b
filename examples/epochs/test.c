#include "tests/application/calls.h"

#define ADMINISTRATOR 1
#define SECONDS       60u

static uint64_t epoch; /* at hand */

static bool allow(uint8_t by, uint8_t user, bool is_allowed)
{
    return test_wallet_callf(by, "%s %s", is_allowed ? "allow" : "forbid", test_address_text(user));
}

static bool submit(uint8_t user, uint64_t of, unsigned project, uint8_t value)
{
    return test_wallet_callf(user, "submit %02x%062d for project %u in epoch %llu", value, 0,
                             project, (unsigned long long)of);
}

static void begin(void)
{
    const struct {
        struct dsn_address administrator;
        uint8_t seconds[4];
    } parameters = {test_address(ADMINISTRATOR), {0, 0, 0, SECONDS}};

    test_begin(KEY(parameters));
    epoch = test_preblock.timestamp / 1000 / SECONDS;
    for (uint8_t user = 2; user <= 6; user++)
        CHECK(allow(ADMINISTRATOR, user, true));
}

/* `value` is the first byte of what most signers said, and `count` of them did. */
static void expect(uint64_t project, uint8_t value, uint8_t count)
{
    const uint64_t place[] = {big_endian(epoch), big_endian(project)};
    uint8_t best[40] = {0};

    state_get("value", KEY(place), best, sizeof best);
    CHECK(best[0] == value);
    CHECK(best[39] == count);
}

static uint32_t count_leaves(uint64_t of)
{
    const uint64_t key = big_endian(of);

    return state_size("leaves", KEY(key)) / 32;
}

static void the_most_frequent_value_wins(void)
{
    begin();
    CHECK(submit(2, epoch, 7, 'a'));
    CHECK(submit(3, epoch, 7, 'b'));
    expect(7, 'a', 1);
    CHECK(submit(4, epoch, 7, 'b'));
    CHECK(submit(5, epoch, 8, 'c'));
    expect(7, 'b', 2);
    expect(8, 'c', 1);
}

static void only_signers_submit_and_only_once(void)
{
    begin();
    CHECK(!allow(9, 9, true));
    CHECK(!submit(9, epoch, 7, 'a'));
    CHECK(allow(ADMINISTRATOR, 6, false));
    CHECK(!submit(6, epoch, 7, 'a'));
    CHECK(!submit(2, epoch - 1, 7, 'a'));
    CHECK(!submit(2, epoch + 1, 7, 'a'));
    CHECK(count_leaves(epoch) == 0);
    CHECK(submit(2, epoch, 7, 'a'));
    CHECK(!submit(2, epoch, 7, 'b'));
    CHECK(count_leaves(epoch) == 1);
}

static void whatever_comes_first_after_an_epoch_closes_it(void)
{
    begin();
    const uint64_t first = big_endian(epoch), second = big_endian(epoch + 1);
    CHECK(submit(2, epoch, 7, 'a'));
    CHECK(test_end_block());
    CHECK(state_size("root", KEY(first)) == 0);
    test_preblock.timestamp += SECONDS * 1000;
    CHECK(!submit(3, epoch, 7, 'a')); /* too late */
    CHECK(submit(3, epoch + 1, 7, 'a'));
    CHECK(state_size("root", KEY(first)) == 32);
    CHECK(count_leaves(epoch) == 1);
    CHECK(count_leaves(epoch + 1) == 1);
    test_preblock.timestamp += SECONDS * 1000;
    CHECK(test_end_block());
    CHECK(state_size("root", KEY(second)) == 32);
}

int main(void)
{
    the_most_frequent_value_wins();
    only_signers_submit_and_only_once();
    whatever_comes_first_after_an_epoch_closes_it();
    return 0;
}
