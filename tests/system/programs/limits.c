/* Limits that the product fixes too high for rare paths to run in a short simulation. The world sets them. */
#include "tests/system/programs/limits.h"

#include "consensus/node/disk.h"
#include "tests/system/machine/machine.h"

uint64_t limits_segment_bytes = 2u * 1024u * 1024u;

static uint64_t segment_bytes(const struct node_options *options)
{
    (void)options;
    return limits_segment_bytes;
}

SIM_SEAM(disk_segment_bytes, segment_bytes);
