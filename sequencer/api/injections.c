#include "sequencer/api/injections.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/digest_index.h"

TAILQ_HEAD(injection_list, injection); /* oldest first */

struct injections {
    struct digest_index *ids;
    struct injection_list open, kept;
    size_t bytes, bytes_max; /* of the kept ones */
    struct {
        uint64_t started_ms; /* so that ids do not repeat after a restart */
        uint64_t count;
    } counter;
};

struct injections *injections_new(size_t bytes_max)
{
    struct injections *table = calloc(1, sizeof *table);

    CHECK(table != NULL);
    table->ids = digest_index_new();
    table->bytes_max = bytes_max;
    table->counter.started_ms = clock_wall_ms();
    TAILQ_INIT(&table->open);
    TAILQ_INIT(&table->kept);
    return table;
}

static void forget_ids(struct injections *table, const struct injection *injection)
{
    for (uint32_t i = 0; i < injection->count; i++)
        if (injections_find(table, &injection->messages[i].id) == injection)
            (void)digest_index_remove(table->ids, &injection->messages[i].id);
}

static void shrink(struct injections *table, size_t bytes)
{
    for (struct injection *oldest = TAILQ_FIRST(&table->kept), *next;
         oldest != NULL && table->bytes > bytes; oldest = next) {
        next = TAILQ_NEXT(oldest, link);
        TAILQ_REMOVE(&table->kept, oldest, link);
        table->bytes -= oldest->bytes;
        forget_ids(table, oldest);
        free(oldest);
    }
}

void injections_close(struct injections *table)
{
    for (struct injection *each = TAILQ_FIRST(&table->open); each != NULL;
         each = TAILQ_NEXT(each, link))
        each->table = NULL;
    shrink(table, 0);
    digest_index_free(table->ids);
    free(table);
}

/* Octez hashes: 00, or ff and a counter | length u32 BE | content. */
struct digest injections_make_id(struct injections *table, struct bytes content, bool is_unique)
{
    uint8_t head[1 + sizeof table->counter + sizeof(uint32_t)];
    struct writer writer = writer_make(head, sizeof head);
    struct digest id;

    table->counter.count++;
    writer_u8(&writer, is_unique ? 0xff : 0);
    if (is_unique) writer_copy(&writer, &table->counter, sizeof table->counter);
    writer_u32_be(&writer, (uint32_t)content.len);
    crypto_hash(&id, (struct bytes[]){writer_view(&writer), content}, 2);
    return id;
}

void injections_add(struct injections *table, struct injection *injection)
{
    injection->table = table;
    TAILQ_INSERT_TAIL(&table->open, injection, link);
    for (uint32_t i = 0; i < injection->count; i++) {
        (void)digest_index_remove(table->ids, &injection->messages[i].id);
        digest_index_add(table->ids, &injection->messages[i].id, injection);
    }
}

void injection_keep(struct injection *injection)
{
    struct injections *table = injection->table;

    TAILQ_REMOVE(&table->open, injection, link);
    TAILQ_INSERT_TAIL(&table->kept, injection, link);
    table->bytes += injection->bytes;
    shrink(table, table->bytes_max);
}

void injection_free(struct injection *injection)
{
    if (injection != NULL && injection->table != NULL) {
        TAILQ_REMOVE(&injection->table->open, injection, link);
        forget_ids(injection->table, injection);
    }
    free(injection);
}

struct injection *injections_find(const struct injections *table, const struct digest *id)
{
    return digest_index_get(table->ids, id);
}

void injection_check(struct injection *injection, struct sequencer *sequencer)
{
    const struct ahead *ahead = sequencer_ahead(sequencer);
    const char *reason;

    if (injection->receipt.index == 0 || !ahead_has_applied(ahead, injection->receipt.index))
        return;
    const struct wrapped_progress progress = guest_progress(ahead_state(ahead, &reason));
    const struct guest_fate fate =
        sequencer_guest_fate(sequencer, &injection->receipt, injection->wrapper);

    if (!injection->has_run) injection->level = progress.level;
    injection->has_run = true;
    if (fate.has_read != GUEST_UNKNOWN) injection->fate.has_read = fate.has_read;
    if (fate.is_dropped != GUEST_UNKNOWN) injection->fate.is_dropped = fate.is_dropped;
    /* Version 1 does not record what the guest has read, and any trap can drop other messages. */
    if (injection->wrapper == 1 && progress.traps == injection->traps)
        injection->fate.has_read = GUEST_YES;
}

enum injection_stage injection_stage(const struct injection *injection,
                                     uint32_t place,
                                     bool is_closed)
{
    CHECK(place < injection->count);
    if (injection->receipt.index == 0) return INJECTION_SUBMITTED;
    if (!injection->has_run) return is_closed ? INJECTION_UNKNOWN : INJECTION_ORDERED;
    if (injection->fate.is_dropped == GUEST_YES) return INJECTION_UNKNOWN;
    return place + 1 < injection->count || injection->fate.has_read == GUEST_YES
               ? INJECTION_INCLUDED
               : INJECTION_UNKNOWN;
}
