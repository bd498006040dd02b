#include "tests/kernel/upgrades/tezos.h"

#include <inttypes.h>
#include <stdio.h>

#include "rollup-kernel/kernel/withdrawals.h"

#define CEMENTING  (2 * WEEK)
#define EXECUTABLE (10 * DAY + 12 * HOUR)
#define COPIES     (sizeof tezos.withdrawals[0].copies / sizeof(int64_t))

struct tezos tezos;

void tezos_begin(bool acknowledges)
{
    memset(&tezos, 0, sizeof tezos);
    tezos.acknowledges = acknowledges;
}

bool tezos_has_paid(uint8_t user)
{
    for (uint64_t number = 1; number <= tezos.sent; number++)
        if (tezos.withdrawals[number].user == user) return tezos.withdrawals[number].is_paid;
    return false;
}

static struct bytes read_withdrawal(uint64_t number, const char *key)
{
    char path[64];

    (void)snprintf(path, sizeof path, "/withdrawals/%" PRIu64 "%s", number, key);
    return value_at(path);
}

void tezos_take_outbox(void)
{
    struct withdrawals_message message;
    struct withdrawal_record record;
    const struct bytes *outbox;
    size_t messages = 0;

    while (tezos.sent < number_at("/withdrawals")) {
        assert_true(++tezos.sent <= TEZOS_WITHDRAWALS_MAX);
        assert_true(withdrawal_record_decode(&record, read_withdrawal(tezos.sent, "")));
        tezos.withdrawals[tezos.sent] =
            (struct tezos_withdrawal){.user = record.to.bytes[2],
                                      .mutez = (uint64_t)record.funds.amount,
                                      .is_refused = record.to.bytes[1] != 0};
    }
    for (uint64_t first = 1; first <= tezos.sent; first += message.count) {
        int64_t *copies = tezos.withdrawals[first].copies;

        memcpy(&message, read_withdrawal(first, "/message").data, sizeof message);
        if (message.level != rig.level - 1) continue;
        tezos.withdrawals[first].count = message.count;
        memmove(copies + 1, copies, (COPIES - 1) * sizeof *copies);
        copies[0] = rig.time;
        messages++;
    }
    assert_int_equal(pvm_outbox(&outbox, rig.pvm), messages);
}

static void pay(uint64_t first)
{
    struct blob micheline = {0};

    for (uint32_t i = 0; i < tezos.withdrawals[first].count; i++)
        tezos.withdrawals[first + i].is_paid = true;
    if (!tezos.acknowledges) return;
    blob_add(&micheline, (uint8_t[]){5, 8, 5, 8, 0}, 5);
    blob_u8(&micheline, (uint8_t)(first % 64 + (first < 64 ? 0 : 128)));
    if (first >= 64) blob_u8(&micheline, (uint8_t)(first / 64));
    from_bridge(&micheline);
}

static bool is_executable(int64_t *copies)
{
    bool has_copy = false;

    for (size_t i = 0; i < COPIES; i++) {
        if (copies[i] == 0 || copies[i] > tezos.cemented) continue;
        if (copies[i] + EXECUTABLE > tezos.cemented) {
            has_copy = true;
        } else {
            copies[i] = 0;
            tezos.expired++;
        }
    }
    return has_copy;
}

static void ask_again(uint64_t first)
{
    struct blob again;

    message_frame(&again, &chain, BRIDGE_TAG_AGAIN);
    blob_little(&again, first, 8);
    rig_junk(&rig, &again);
}

static bool is_delayed(const struct tezos_withdrawal *message)
{
    for (uint32_t i = 0; i < message->count; i++)
        if (tezos.delays[message[i].user]) return true;
    return false;
}

void tezos_act(uint64_t *random, int64_t now)
{
    if (!tezos.is_stalled && now - CEMENTING - tezos.lateness > tezos.cemented)
        tezos.cemented = now - CEMENTING - tezos.lateness;
    for (uint64_t first = 1; first <= tezos.sent; first += tezos.withdrawals[first].count) {
        struct tezos_withdrawal *message = &tezos.withdrawals[first];

        if (message->is_paid) continue;
        const bool acts =
            !is_delayed(message) && (tezos.is_diligent || random_below(random, 2) == 0);
        if (!tezos.acknowledges) {
            if (now >= message->copies[0] + CEMENTING + (acts ? 0 : 10 * DAY)) pay(first);
        } else if (is_executable(message->copies)) {
            if (acts && !message->is_refused) pay(first);
        } else if (acts) {
            ask_again(first);
        }
    }
}
