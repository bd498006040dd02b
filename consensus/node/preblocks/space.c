#include "consensus/node/preblocks/space.h"

/* The margin that pruning keeps free is a tenth of the room, and at least this, but at most half. */
#define MARGIN_BYTES_MIN UINT64_C(8000000000)

/* RocksDB frees deleted rows late. A limit that followed the free space at once would go on pruning until then. */
#define TURNS_TO_FALL 1000u

/* A store may write so much at once, however little it holds. */
#define BURST_BYTES   (24u << 20)
#define BURSTS_IF_LOW 4u

static uint64_t margin_bytes(uint64_t room)
{
    return u64_max(room / 10, u64_min(room / 2, MARGIN_BYTES_MIN));
}

static enum space_level level_of(uint64_t free_bytes, uint64_t margin)
{
    if (free_bytes < u64_min(margin, MARGIN_BYTES_MIN) / 8) return SPACE_GONE;
    if (free_bytes < margin / 2) return SPACE_LOW;
    return free_bytes < margin / 4 * 3 ? SPACE_SHORT : SPACE_ENOUGH;
}

void space_update(struct space *space,
                  uint64_t history_bytes,
                  uint64_t free_bytes,
                  uint64_t wanted_bytes)
{
    const uint64_t room = history_bytes + free_bytes, margin = margin_bytes(room);
    const enum space_level level = level_of(free_bytes, margin);
    const uint64_t before = u64_min(space->limit_bytes, history_bytes + history_bytes / 4);
    const uint64_t lowest = level == SPACE_ENOUGH ? before - before / TURNS_TO_FALL : 0;
    const uint64_t limit = u64_max(u64_minus(room, u64_max(margin, wanted_bytes)), lowest);

    *space = (struct space){.level = level,
                            .is_short = level >= SPACE_SHORT,
                            .limit_bytes = u64_max(limit, 1),
                            .free_bytes = free_bytes,
                            .open_bytes = u64_minus(free_bytes, margin / 2)};
}

void space_note_other(struct space *space, uint64_t free_bytes)
{
    const enum space_level level = free_bytes < BURST_BYTES ? SPACE_GONE : SPACE_LOW;

    if (free_bytes >= BURSTS_IF_LOW * BURST_BYTES || level < space->level) return;
    space->level = level;
    space->free_bytes = u64_min(space->free_bytes, free_bytes);
    space->open_bytes = 0;
}
