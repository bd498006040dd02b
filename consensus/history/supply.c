#include "consensus/history/supply.h"

#include <stdlib.h>

#include "consensus/core/core.h"

#define PART_HEAD_BYTES (1u + 8u + 4u + 4u)
#define PART_BYTES      (256u << 10)

bool supply_receive(struct supply *supply, authority_t peer, struct bytes body)
{
    struct reader reader = reader_make(body.data + 1, body.len - 1);
    struct range range;

    CHECK(peer < AUTHORITIES_MAX);
    range.begin = reader_u64(&reader);
    range.end = reader_u64(&reader);
    if (!reader_done(&reader) || range.begin == 0 || range_size(range) == 0) return false;
    supply->wanted[peer] = range;
    return true;
}

static void send_none(const struct supply *supply, bool is_unreadable)
{
    uint8_t body[1 + 8 + 1];
    struct writer writer = writer_make(body, sizeof body);

    writer_u8(&writer, WIRE_NO_HISTORY);
    writer_u64(&writer, supply->asked.end);
    writer_u8(&writer, is_unreadable);
    supply->options.send(supply->options.context, supply->peer, writer_view(&writer));
}

static void send_run(const struct supply *supply)
{
    uint8_t *body = malloc(PART_HEAD_BYTES + PART_BYTES);

    CHECK(body != NULL);
    for (size_t offset = 0; offset < supply->len; offset += PART_BYTES) {
        struct writer writer = writer_make(body, PART_HEAD_BYTES + PART_BYTES);

        writer_u8(&writer, WIRE_HISTORY);
        writer_u64(&writer, supply->asked.end);
        writer_u32(&writer, (uint32_t)offset);
        writer_u32(&writer, (uint32_t)supply->len);
        writer_copy(&writer, supply->run + offset, u64_min(supply->len - offset, PART_BYTES));
        supply->options.send(supply->options.context, supply->peer, writer_view(&writer));
    }
    free(body);
}

static void drop_run(struct supply *supply)
{
    free(supply->run);
    supply->run = NULL;
    supply->len = supply->count = 0;
    supply->asked = (struct range){0};
}

static void answer(struct supply *supply, bool is_unreadable, uint64_t now_us)
{
    if (supply->count > 0)
        send_run(supply);
    else
        send_none(supply, is_unreadable);
    const uint64_t size_us =
        supply->len / SUPPLY_BYTES_PER_US + (supply->count + 1) * SUPPLY_ITEM_US;
    supply->resume_us = now_us + u64_max(size_us, now_us - supply->begun_us);
    drop_run(supply);
}

void supply_add(struct supply *supply, const struct rope *subdag, uint64_t now_us)
{
    CHECK(supply->is_reading);
    supply->is_reading = false;
    if (range_size(supply->asked) == 0) return; /* it was reset meanwhile */
    if (subdag == NULL || supply->len + 4 + subdag->len > RUN_BYTES_MAX) {
        answer(supply, true, now_us);
        return;
    }
    supply->run = reallocarray(supply->run, supply->len + 4 + subdag->len, 1);
    CHECK(supply->run != NULL);
    struct writer writer = writer_make(supply->run + supply->len, 4 + subdag->len);
    writer_u32(&writer, (uint32_t)subdag->len);
    rope_write(&writer, subdag);
    supply->len += writer.len;
    if (supply->count++ == 0) supply->first_read_us = now_us;
    if (supply->len >= RUN_BYTES || now_us - supply->first_read_us >= SUPPLY_RUN_US ||
        supply->count == u64_min(range_size(supply->asked), RUN_ITEMS_MAX))
        answer(supply, false, now_us);
}

static bool take_question(struct supply *supply)
{
    for (uint32_t i = 0; i < AUTHORITIES_MAX && range_size(supply->asked) == 0; i++) {
        supply->peer = (authority_t)((supply->peer + 1u) % AUTHORITIES_MAX);
        supply->asked = supply->wanted[supply->peer];
        supply->wanted[supply->peer] = (struct range){0};
    }
    return range_size(supply->asked) > 0;
}

uint64_t supply_step(struct supply *supply, uint64_t now_us)
{
    if (now_us < supply->resume_us) return supply->resume_us;
    if (supply->is_reading || !take_question(supply)) return UINT64_MAX;
    if (supply->count == 0) supply->begun_us = now_us;
    const enum supply_read read =
        supply->options.read(supply->options.context, supply->asked.end - 1 - supply->count);

    supply->is_reading = read == SUPPLY_READING;
    if (supply->is_reading) return UINT64_MAX;
    answer(supply, read == SUPPLY_UNREADABLE, now_us);
    return supply->resume_us;
}

void supply_reset(struct supply *supply)
{
    memset(supply->wanted, 0, sizeof supply->wanted);
    drop_run(supply);
}
