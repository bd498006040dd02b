/* Goal: a node stops counting a hole as missing only while it has no way to fill it and no rollup needs it. Method: the real
 * transfer and fetch, with one peer; the linker puts stand-ins in the place of the stores, the lineage and the mesh. */
#include "tests/unit/unit.h"

#include "consensus/core/core.h"
#include "consensus/node/preblocks/transfer.h"

/* Epochs 0 and 1 have ended. The node has made all of epoch 2 itself. */
static const struct handover ends[] = {{.last.index = 100}, {.last.index = 200}};
static const struct committee first = {.epoch = 0}, newest = {.epoch = 2};
#define PEER 1u

static struct past_view view;
static uint64_t last_free, first_with_room, now_us;
static uint64_t asked_end; /* of the open question; 0: there is none */

#define STAND_IN(type, name, ...)                               \
    type stand_in_##name(__VA_ARGS__) __asm__("__wrap_" #name); \
    type stand_in_##name(__VA_ARGS__)
#pragma GCC diagnostic ignored "-Wunused-parameter"

/* clang-format off */
STAND_IN(const struct past_view *, past_view, const struct past *past) { return &view; }
STAND_IN(uint64_t, clock_now_us, void) { return now_us; }
STAND_IN(uint64_t, hold_last_free, const struct holds *holds, namespace_t ns) { return last_free; }
STAND_IN(uint64_t, hold_first_reported, const struct holds *holds, namespace_t ns) { return UINT64_MAX; }
STAND_IN(bool, migrator_is_waiting, const struct migrator *migrator) { return false; }
STAND_IN(uint64_t, migrator_target, const struct migrator *migrator, const struct digest **ret) { return 0; }
STAND_IN(const struct committee *, lineage_first, const struct lineage *lineage) { return &first; }
STAND_IN(const struct committee *, lineage_newest, const struct lineage *lineage) { return &newest; }
STAND_IN(const struct handover *, lineage_end_of, const struct lineage *lineage, uint64_t epoch, namespace_t ns) { return &ends[epoch]; }
STAND_IN(struct ranges, stores_held, const struct stores *stores, namespace_t ns) { return view.held[ns]; }
STAND_IN(bool, mesh_is_up, const struct mesh *mesh, authority_t peer, enum mesh_link link) { return true; }
/* clang-format on */

static struct transfer *transfer;
static struct epoch present;
static void *read_context; /* of the open read; NULL: there is none */

STAND_IN(bool, stores_read, void *stores, uint64_t index, bool certified, void *context)
{
    read_context = context;
    return true;
}

STAND_IN(struct preblock, run_item_header, const struct rope *subdag)
{
    return (struct preblock){0};
}

STAND_IN(const struct preblock_chain *, core_chain, const struct core *core, namespace_t ns)
{
    static const struct preblock_chain chain;

    return &chain;
}

STAND_IN(bool,
         mesh_send,
         struct mesh *mesh,
         authority_t peer,
         enum mesh_link link,
         struct buffer *frame)
{
    struct reader reader = reader_make(frame->data + frame->begin + frame->len - 8, 8);

    asked_end = reader_u64(&reader);
    return true;
}

enum answer { LACKS, CANNOT_READ };

/* The node tries each hole again, and the peer gives this answer to every question. Returns their number. */
static uint32_t try_holes(enum answer answer)
{
    static struct rope successor;
    uint32_t questions = 0;

    now_us += FETCH_RETRY_US;
    transfer_turn(transfer);
    while (read_context != NULL || asked_end > 0) {
        const struct storage_request read = {.context = read_context, .subdag = &successor};
        uint8_t body[1 + 8 + 1];
        struct writer writer = writer_make(body, sizeof body);

        if (read_context != NULL) {
            read_context = NULL;
            assert_true(transfer_take_read(transfer, &read));
            continue;
        }
        writer_u8(&writer, WIRE_NO_HISTORY);
        writer_u64(&writer, asked_end);
        writer_u8(&writer, answer == CANNOT_READ);
        asked_end = 0;
        questions++;
        transfer_receive(transfer, &present, PEER, MESH_BULK, writer_view(&writer));
    }
    return questions;
}

static void lack(uint64_t begin, uint64_t end)
{
    ranges_remove(&view.held[0], (struct range){begin, end});
}

static void expect(uint64_t missing, uint64_t fetching_end)
{
    const struct transfer_status status = transfer_status(transfer, 0);

    assert_int_equal(status.missing, missing);
    assert_int_equal(status.fetching_end, fetching_end);
}

static uint64_t limit(void *context, namespace_t ns)
{
    return first_with_room;
}

static int open_node(void **state)
{
    static struct network network = {.newest.committee.epoch = 2};
    static struct epoch_list epochs = {.network = &network, .oldest = &present, .newest = &present};
    static struct stores stores = {.epochs = &epochs};
    static struct runtime runtime = {.network = &network};

    /* The core and the mesh are only compared with NULL. */
    present = (struct epoch){.number = 2,
                             .file.committee.count = 2,
                             .core = (struct core *)state,
                             .mesh = (struct mesh *)state,
                             .preblocks[0].oldest = 201,
                             .ready = true};
    authority_set_add(&present.rules.suppliers, PEER);
    view = (struct past_view){.floors.of[0] = 1};
    ranges_add(&view.held[0], (struct range){1, 300});
    last_free = UINT64_MAX;
    first_with_room = 0;
    *state = runtime.base = event_base_new();
    transfer = transfer_open(&runtime, &stores, NULL, NULL, limit, NULL);
    return 0;
}

static int close_node(void **state)
{
    transfer_close(transfer);
    event_base_free(*state);
    return 0;
}

static void a_hole_below_a_denied_one_does_not_count(void **state)
{
    lack(150, 160);
    lack(120, 125);
    expect(15, 160);
    assert_int_equal(try_holes(LACKS), 1);
    expect(0, 0);
    /* The node goes on asking. An attempt that ends without a denial withdraws the earlier one. */
    assert_int_equal(try_holes(CANNOT_READ), 1);
    assert_int_equal(try_holes(CANNOT_READ), 0);
    expect(15, 160);
}

static void it_counts_again_when_the_hole_above_is_filled(void **state)
{
    lack(150, 160);
    lack(120, 125);
    (void)try_holes(LACKS);
    ranges_add(&view.held[0], (struct range){150, 160});
    expect(5, 125);
    assert_int_equal(try_holes(CANNOT_READ), 1);
}

static void a_hole_waits_for_room_and_still_counts(void **state)
{
    lack(150, 160);
    first_with_room = 160;
    assert_int_equal(try_holes(CANNOT_READ), 0);
    expect(10, 160);
    first_with_room = 159;
    assert_int_equal(try_holes(CANNOT_READ), 1);
}

static void it_counts_as_far_as_a_rollup_needs_it(void **state)
{
    lack(150, 160);
    lack(120, 125);
    last_free = 122;
    (void)try_holes(LACKS);
    expect(12, 0);
}

static void a_hole_of_an_earlier_epoch_has_its_own_handover(void **state)
{
    lack(150, 160);
    (void)try_holes(LACKS);
    lack(50, 55);
    expect(5, 55);
    assert_int_equal(try_holes(LACKS), 1);
    expect(0, 0);
}

/* The middle hole has the handover of epoch 0 in it. No peer is asked for that hole, so none denies it. */
static void a_hole_across_a_handover_passes_the_denial_on(void **state)
{
    lack(150, 160);
    lack(90, 110);
    lack(50, 55);
    assert_int_equal(try_holes(LACKS), 1);
    expect(0, 0);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, open_node, close_node)
    const struct CMUnitTest tests[] = {
        CASE(a_hole_below_a_denied_one_does_not_count),
        CASE(it_counts_again_when_the_hole_above_is_filled),
        CASE(a_hole_waits_for_room_and_still_counts),
        CASE(it_counts_as_far_as_a_rollup_needs_it),
        CASE(a_hole_of_an_earlier_epoch_has_its_own_handover),
        CASE(a_hole_across_a_handover_passes_the_denial_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
