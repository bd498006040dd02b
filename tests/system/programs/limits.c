#include "tests/system/programs/limits.h"

#include "consensus/core/short_refs.h"
#include "consensus/history/fetch.h"
#include "consensus/history/ranges.h"
#include "consensus/node/disk.h"
#include "consensus/node/ports.h"
#include "tests/system/machine/machine.h"

uint64_t limits_segment_bytes = 2u * 1024u * 1024u;
uint32_t limits_gc_depth = GC_DEPTH;
uint32_t limits_ranges = RANGES_MAX;
uint32_t limits_fetch_us = FETCH_TIMEOUT_US;
uint32_t limits_short_refs_members = SHORT_REFS_MEMBERS_MIN;

static uint64_t segment_bytes(const struct node_options *options, uint64_t room_bytes)
{
    (void)room_bytes;
    (void)options;
    return limits_segment_bytes;
}

/* Members may lack a rollup node, as on loopback, so that plans also cover a node that keeps everything. */
static bool is_local(const struct settings *settings, const struct authority_entry *self)
{
    (void)settings;
    (void)self;
    return true;
}

SIM_SEAM(disk_segment_bytes, segment_bytes);
SIM_SEAM(ports_are_local, is_local);
