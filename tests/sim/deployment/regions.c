/* Median round-trip times between ten Azure regions, in ms, for the 30 days up to 2 July 2026.
 *
 * Source: Microsoft, "Azure network round-trip latency statistics", articles/networking/azure-network-latency.md in
 * github.com/MicrosoftDocs/azure-docs at commit 0185e938. Licensed under CC BY 4.0. This is an excerpt of its tables. */
#include "tests/sim/deployment/deployment.h"

/* A row is a destination and a column a source, both in the same order. */
static const uint16_t round_trip_ms[REGIONS][REGIONS] = {
    {0, 87, 171, 79, 237, 95, 120, 203, 202, 19},     /* East US */
    {85, 0, 232, 147, 171, 11, 187, 265, 138, 91},    /* West Europe */
    {172, 238, 0, 103, 74, 235, 265, 105, 127, 157},  /* Japan East */
    {76, 147, 100, 0, 166, 156, 179, 167, 216, 60},   /* West US 2 */
    {235, 174, 72, 167, 0, 167, 338, 96, 59, 221},    /* Southeast Asia */
    {95, 17, 235, 159, 169, 0, 198, 268, 143, 99},    /* Germany West Central */
    {121, 191, 264, 180, 338, 197, 0, 298, 306, 132}, /* Brazil South */
    {199, 270, 103, 165, 96, 265, 297, 0, 151, 199},  /* Australia East */
    {205, 142, 124, 219, 60, 141, 307, 154, 0, 201},  /* Central India */
    {23, 93, 156, 64, 226, 99, 133, 203, 202, 0},     /* Canada Central */
};

uint64_t regions_delay_us(const struct settings *settings, authority_t from, authority_t to)
{
    const uint64_t count = settings->regions;

    if (count == 0 || from % count == to % count) return 1000 * settings->link_delay;
    return 500 * (uint64_t)round_trip_ms[to % count][from % count];
}
