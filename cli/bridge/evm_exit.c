#include "cli/bridge/evm_exit.h"

#include <inttypes.h>
#include <unistd.h>

#include "common/clock.h"

#define PAUSE_US 200000u

/* The guest's queue moves only with new blocks. If it stands for so many L1 levels, nobody sends ticks. */
#define STALLED_LEVELS 20

/* examples/evm/chain/src/withdrawal.rs */
struct queue {
    uint64_t first, end;
    uint64_t block; /* the last one that added some */
};

/* An absent value is empty. */
static void read_final(struct writer *value, struct session *session, const char *path)
{
    const struct server node = session_node(&session->settings);

    if (session->status != OK) return;
    const enum status status = ask_stored(value, &node, "finalized", "", path, &session->error);
    if (status == ERR_IO) session->status = ERR_IO;
    session_require(session, status != ERR_MALFORMED, ERR_IO,
                    "the kernel stores its withdrawals in a way that needs a newer dsn");
}

static uint64_t read_count(struct session *session, const char *path)
{
    uint8_t bytes[sizeof(uint64_t)] = {0};
    struct writer value = writer_make(bytes, sizeof bytes);
    struct reader reader = reader_make(bytes, sizeof bytes);

    read_final(&value, session, path);
    return reader_u64_be(&reader);
}

static uint64_t read_rlp_number(struct reader *reader)
{
    const uint8_t head = reader_u8(reader);
    uint64_t number = head < 0x80 ? head : 0;

    for (uint32_t i = 0x80; i < head; i++)
        number = number << 8 | reader_u8(reader);
    return number;
}

static struct queue read_queue(struct session *session)
{
    uint8_t bytes[32];
    struct writer value = writer_make(bytes, sizeof bytes);
    struct queue queue;

    read_final(&value, session, "/evm/outbox/queue");
    struct reader reader = reader_make(bytes, value.len);
    (void)reader_u8(&reader);
    queue.first = read_rlp_number(&reader);
    queue.end = read_rlp_number(&reader);
    queue.block = read_rlp_number(&reader);
    return queue;
}

static json_int_t read_level(struct session *session)
{
    json_t *json = session_ask(session, "/global/block/head/level", NULL);
    const json_int_t level = json_integer_value(json);

    json_decref(json);
    return level;
}

/* Each of these two returns how many messages still wait. */

static uint64_t await_guest(struct session *session, struct queue queue, uint64_t deadline_us)
{
    json_int_t moved = read_level(session);

    while (session->status == OK && queue.first < queue.end && clock_now_us() < deadline_us) {
        usleep(PAUSE_US);
        const json_int_t level = read_level(session);
        const uint64_t first = read_queue(session).first;

        if (first > queue.first) moved = level;
        if (level > moved + STALLED_LEVELS) break;
        queue.first = first;
    }
    return u64_minus(queue.end, queue.first);
}

static uint64_t await_wrapper(struct session *session, uint64_t deadline_us)
{
    const uint64_t end = read_count(session, WRAPPED_PREFIX "/state/out");

    for (;; usleep(PAUSE_US)) {
        const uint64_t left = u64_minus(end, read_count(session, WRAPPED_PREFIX "/out/sent"));

        if (left == 0 || session->status != OK || clock_now_us() >= deadline_us) return left;
    }
}

/* The outcome does not say whether its transaction has withdrawn, so this waits for all that the block can have queued. */
void evm_exit_await(struct session *session, uint64_t block)
{
    const uint64_t deadline_us = clock_now_us() + session->settings.timeout;
    const struct queue queue = read_queue(session);

    session->is_sent = true;
    (void)fflush(stdout);
    if (session->status != OK || queue.block < block) return;
    const uint64_t in_guest = await_guest(session, queue, deadline_us);
    const uint64_t left = in_guest > 0 ? in_guest : await_wrapper(session, deadline_us);
    if (left == 0 || session->status != OK) return;
    session->status = error_line_set(
        &session->error, ERR_IO,
        "if it has withdrawn, that exit is not in the outbox yet: it waits in a queue of %" PRIu64
        " withdrawals%s; ask later with dsn bridge outcome",
        left, in_guest > 0 ? ", which moves with each new block (dsn bridge force 7f)" : "");
}
