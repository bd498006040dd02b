/* Linked into dsn-rollup, which charges no fees. */
#include "tests/system/programs/l1_meter.h"

#include "devnet/l1/batcher.h"
#include "tests/system/machine/machine.h"

extern __typeof__(batcher_next_block) real_next_block __asm__("__real_batcher_next_block");

static size_t next_block(const struct bytes **ret_messages, struct batcher *batcher)
{
    const size_t count = real_next_block(ret_messages, batcher);

    l1_meter.levels++;
    l1_meter.busy_levels += count > 0;
    for (size_t i = 0; i < count; i++)
        l1_meter.bytes += sizeof(uint32_t) + (*ret_messages)[i].len;
    return count;
}

SIM_SEAM(batcher_next_block, next_block);
