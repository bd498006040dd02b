#include "tests/kernel/wrap/traffic.h"

#include "tests/kernel/wrap/generate.h"
#include "tests/kernel/wrap/twin.h"
#include "tests/unit/unit.h"

#define PREBLOCKS 60u

/* As the guest reads it. An honest one has its route and its number in that route as arguments. */
struct message {
    uint8_t bytes[10];
};

static struct {
    uint64_t random;
    struct inbox_rules *rules;
    uint32_t sent[INBOX_ROUTES], read[INBOX_ROUTES];
    uint32_t transfers_sent, transfers_read;
} traffic;

static uint32_t below(uint32_t bound)
{
    return random_below(&traffic.random, bound);
}

static struct message make_message(uint32_t program, uint32_t first, uint32_t second)
{
    struct message message = {{1, (uint8_t)program}};

    memcpy(message.bytes + 2, (uint32_t[]){first, second}, 8);
    return message;
}

static struct message next_message(enum inbox_route route, bool is_honest)
{
    if (is_honest) return make_message(GENERATE_NOTHING, route, traffic.sent[route]++);
    const uint32_t program =
        below(3) == 0 ? GENERATE_TRAP + below(3) : below(GENERATE_FIRST_READER);
    const uint32_t first = (uint32_t)random_next(&traffic.random);

    return make_message(program, first, below(5));
}

/* The wrapper drops such a message, with its list. */
static bool is_endless(const struct message *message)
{
    return message->bytes[1] == GENERATE_LOOP || message->bytes[1] == GENERATE_RECURSE;
}

static void send_one(enum inbox_route route, bool is_honest)
{
    const struct message message = next_message(route, is_honest);
    const struct bytes payload = {message.bytes + 1, sizeof message - 1};

    if (!is_endless(&message)) {
        inbox_rules_operation(traffic.rules, route);
        inbox_rules_sent(traffic.rules, &message, sizeof message);
    }
    if (route == INBOX_FROM_L1)
        twin_add_direct(payload);
    else
        poster_add(twin.poster, payload.data, payload.len);
}

/* An earlier message might trap, so only the first one may be endless. */
static void send_list(uint32_t count, bool is_honest)
{
    struct message message = next_message(INBOX_FROM_COMMITTEE, is_honest);
    const bool is_kept = !is_endless(&message);
    struct blob list = {0};

    blob_add(&list, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    if (is_kept) inbox_rules_operation(traffic.rules, INBOX_FROM_COMMITTEE);
    for (;;) {
        if (is_kept) inbox_rules_sent(traffic.rules, &message, sizeof message);
        blob_little(&list, sizeof message - 1, 2);
        blob_add(&list, message.bytes + 1, sizeof message - 1);
        if (--count == 0) break;
        do
            message = next_message(INBOX_FROM_COMMITTEE, is_honest);
        while (is_endless(&message));
    }
    poster_add(twin.poster, list.data, list.len);
    blob_free(&list);
}

/* All are equal: Unit, a sender and a source. */
static void send_transfer(void)
{
    static const uint8_t body[2 + 20 + 21] = {3, 11};

    twin_add_transfer((struct bytes){body, sizeof body});
    const struct blob *message = &twin.next.messages.items[twin.next.messages.count - 1];
    inbox_rules_operation(traffic.rules, INBOX_FROM_L1);
    inbox_rules_sent(traffic.rules, message->data, message->len);
    traffic.transfers_sent++;
}

static void send_any(void)
{
    const enum inbox_route route = below(3) == 0 ? INBOX_FROM_L1 : INBOX_FROM_COMMITTEE;
    const bool is_honest = below(2) == 0;
    const uint32_t kind = below(100);

    if (kind < 2) {
        for (uint32_t left = 200 + below(200); left > 0; left--)
            send_one(route, below(20) > 0);
    } else if (kind < 5) {
        send_list(254 + below(4), true);
    } else if (kind < 15) {
        send_list(2 + below(5), is_honest);
    } else if (kind < 30) {
        send_transfer();
    } else {
        send_one(route, is_honest);
    }
}

/* From the storage of the wrapped guest, so the model has no part in it. */
static void take_reads(void)
{
    const struct bytes log = machine_value(twin.rollup, GENERATE_READS);
    struct generate_read read;
    uint32_t arguments[2];

    for (size_t at = 0; at < log.len; at += sizeof read) {
        memcpy(&read, log.data + at, sizeof read);
        inbox_rules_read(traffic.rules, read.level, read.id, read.message, read.len);
        traffic.transfers_read += read.message[0] == 0 && read.message[1] == 0;
        if (read.message[0] != 1 || read.message[1] != GENERATE_NOTHING) continue;
        memcpy(arguments, read.message + 2, sizeof arguments);
        assert_true(arguments[0] < INBOX_ROUTES);
        assert_int_equal(arguments[1], traffic.read[arguments[0]]);
        traffic.read[arguments[0]]++;
    }
    durable_delete(pvm_durable(twin.rollup), durable_path(GENERATE_READS));
    durable_delete(pvm_durable(twin.bare), durable_path(GENERATE_READS));
}

size_t traffic_run(uint64_t seed, enum inbox_profile profile)
{
    size_t differences = 0;

    memset(&traffic, 0, sizeof traffic);
    traffic.random = seed;
    traffic.rules = inbox_rules_open(profile, (uint32_t)twin.rig.level - 1);
    twin_level();
    for (uint32_t i = 1; i <= PREBLOCKS; i++) {
        for (uint32_t left = below(12); left > 0; left--)
            send_any();
        if (i % 2 == 0) twin_level();
        poster_certify(twin.poster, twin.time * 1000, twin.model.items_count);
        if (i % 10 != 0) continue;
        twin_settle();
        if (differences == 0) differences = twin_compare();
        take_reads();
    }
    if (inbox_rules_check(traffic.rules, stdout) != 0)
        fail_msg("seed %zu breaks a rule", (size_t)seed);
    if (differences > 0) fail_msg("seed %zu differs", (size_t)seed);
    assert_memory_equal(traffic.read, traffic.sent, sizeof traffic.sent);
    assert_int_equal(traffic.transfers_read, traffic.transfers_sent);
    inbox_rules_close(traffic.rules);
    return traffic.sent[INBOX_FROM_L1] + traffic.sent[INBOX_FROM_COMMITTEE];
}
