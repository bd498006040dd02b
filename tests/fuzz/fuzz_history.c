/* A peer's WANT_HISTORY, HISTORY and NO_HISTORY, given to a member that has asked it for pre-blocks 1 and 2. */
#include "tests/fuzz/fuzz.h"

#include "consensus/core/core.h"
#include "consensus/history/history.h"
#include "tests/unit/proto/epoch_world.h"

static struct lineage *lineage;

static void take_run(void *context,
                     struct buffer *bytes,
                     struct range asked,
                     const struct digest *anchor)
{
    static struct run run;
    struct error_line error;

    (void)context;
    if (run_check(&run, (struct bytes){bytes->data, bytes->len}, asked, anchor, lineage, &error) ==
        OK) {
        CHECK(run.range.end == asked.end);
        CHECK(range_has(asked, run.range.begin));
    }
    buffer_unref(bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes body = {data, size};
    struct fetch fetch = {.options.take_run = take_run, .phase = FETCH_WAITING, .hole = {1, 3}};
    struct supply supply = {0};

    if (size == 0) return 0;
    if (lineage == NULL) lineage = epoch_lineage(1);
    fetch.anchor = lineage_end(lineage, 0)->digest;
    if (supply_receive(&supply, 0, body)) CHECK(!range_has(supply.wanted[0], 0));
    CHECK(!fetch_receive(&fetch, 1, body, 0));
    (void)fetch_receive(&fetch, 0, body, 0);
    CHECK(!fetch_receive(&fetch, 0, body, 0));
    CHECK(fetch.denials <= (data[0] == WIRE_NO_HISTORY));
    fetch_reset(&fetch);
    return 0;
}
