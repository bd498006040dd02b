/* The queue of slices of a member that catches up, with answers that the test writes. tests/sim/scenario_catch_up.c has real cores. */
#include "consensus/core/prefetch.h"

#include <stdlib.h>

#include "tests/unit/unit.h"

#define MEMBERS   40u
#define TARGET    1000u
#define POSITIONS 96u /* of a slice, after a cut answer of 128 certificates */

static struct committee committee = {.count = MEMBERS};
static struct sync_peer peers[MEMBERS];
static struct synchronizer synchronizer = {.committee = &committee, .peers = peers};
static struct prefetch prefetch;
static void *memory;

/* Member 0 has round 9, and has requested a full queue at time 0. */
static int start(void **state)
{
    struct region region = region_make(NULL, 0);

    (void)state;
    prefetch_place(&prefetch, &region, &synchronizer);
    memory = calloc(1, region.used + REGION_ALIGN);
    region =
        region_make((void *)(((uintptr_t)memory / REGION_ALIGN + 1) * REGION_ALIGN), region.used);
    prefetch_place(&prefetch, &region, &synchronizer);
    for (authority_t a = 1; a < MEMBERS; a++)
        peers[a] = (struct sync_peer){.up = true, .claimed = TARGET};
    prefetch_start(&prefetch, 9, WIRE_ANSWER_BYTES_MAX, 128);
    prefetch_update(&prefetch, 9, TARGET, 0);
    for (authority_t a = 1; a <= PREFETCH_SLICES_MAX; a++) {
        const struct slice *slice = prefetch_request(&prefetch, 0);

        assert_non_null(slice);
        assert_int_equal(slice->peer, a);
        assert_int_equal(slice->begin, 10 * MEMBERS + (a - 1u) * POSITIONS);
        assert_int_equal(slice->end, slice->begin + POSITIONS);
    }
    assert_null(prefetch_request(&prefetch, 0));
    return 0;
}

static int stop(void **state)
{
    (void)state;
    free(memory);
    return 0;
}

static uint64_t begin_of(uint32_t slice)
{
    return 10 * MEMBERS + slice * POSITIONS;
}

/* `count` certificates from position `begin`, each with so many parents. */
static struct bytes answer_of(uint64_t begin, uint32_t count, uint32_t parents, bool is_complete)
{
    static uint8_t body[WIRE_ANSWER_BYTES_MAX];
    static struct certificate certificate;
    struct writer writer = writer_make(body, sizeof body);

    writer_u8(&writer, is_complete);
    bcs_write_length(&writer, count);
    certificate.header.parents_count = parents;
    for (uint32_t i = 0; i < parents; i++)
        certificate.header.parents[i].bytes[0] = (uint8_t)i;
    certificate.quorum.count = parents;
    for (uint32_t i = 0; i < parents; i++)
        certificate.quorum.signers[i] = (uint8_t)i;
    for (uint64_t position = begin; position < begin + count; position++) {
        certificate.header.round = position / MEMBERS;
        certificate.header.author = (authority_t)(position % MEMBERS);
        certificate_encode(&writer, &certificate);
    }
    assert_false(writer.failed);
    return writer_view(&writer);
}

static void answer(authority_t peer, uint32_t slice, uint64_t now_us)
{
    assert_true(
        prefetch_take(&prefetch, peer, answer_of(begin_of(slice), POSITIONS, 40, true), now_us));
}

static const struct slice *next_request(uint64_t now_us)
{
    prefetch_update(&prefetch, 9, TARGET, now_us);
    return prefetch_request(&prefetch, now_us);
}

static void answers_enter_in_the_order_of_their_slices(void **state)
{
    (void)state;
    answer(2, 1, 1000);
    assert_null(prefetch_enter(&prefetch));
    answer(1, 0, 2000);
    for (uint32_t slice = 0; slice < 2; slice++) {
        assert_int_equal(prefetch_enter(&prefetch)->begin, begin_of(slice));
        prefetch_entered(&prefetch, true);
    }
    assert_null(prefetch_enter(&prefetch));
    assert_int_equal(prefetch_lowest_round(&prefetch), begin_of(2) / MEMBERS);
}

static void other_answers_are_not_taken(void **state)
{
    (void)state;
    assert_false(prefetch_take(&prefetch, 2, answer_of(begin_of(0), POSITIONS, 1, true), 0));
    assert_false(prefetch_take(&prefetch, 1, answer_of(begin_of(0), POSITIONS + 1, 1, true), 0));
    assert_false(prefetch_take(&prefetch, 30, answer_of(0, 0, 1, true), 0));
    assert_false(prefetch_take(&prefetch, 1, (struct bytes){(const uint8_t *)"\1\1junk", 6}, 0));
    assert_null(prefetch_enter(&prefetch));
}

static void a_slice_is_overdue_after_twice_the_usual_delay(void **state)
{
    (void)state;
    assert_int_equal(prefetch_deadline(&prefetch, 0), SYNC_TIMEOUT_US);
    for (uint32_t slice = 1; slice < PREFETCH_SLICES_MAX; slice++)
        answer((authority_t)(slice + 1), slice, 800000);
    assert_int_equal(prefetch_deadline(&prefetch, 800000), 1600000);
    assert_null(next_request(1599999));
    const struct slice *again = next_request(1600000);

    assert_int_equal(again->begin, begin_of(0));
    assert_int_equal(again->peer, PREFETCH_SLICES_MAX + 1);
}

/* Else two peers could pass the lowest slice between them for ever, by reconnecting before it is overdue. */
static void a_supplier_that_disconnects_is_not_asked_again(void **state)
{
    (void)state;
    peers[1].up = false;
    assert_int_equal(next_request(PREFETCH_SPACING_US)->peer, PREFETCH_SLICES_MAX + 1);
    peers[1].up = true;
    peers[PREFETCH_SLICES_MAX + 1].up = false;
    assert_int_equal(next_request(2 * PREFETCH_SPACING_US)->peer, PREFETCH_SLICES_MAX + 2);
}

/* Else a member behind a slow link would request the same slices for ever. */
static void a_late_answer_is_used(void **state)
{
    (void)state;
    assert_int_equal(next_request(SYNC_TIMEOUT_US)->peer, PREFETCH_SLICES_MAX + 1);
    answer(1, 0, SYNC_TIMEOUT_US + 1);
    answer(PREFETCH_SLICES_MAX + 1, 0, SYNC_TIMEOUT_US + 2);
    assert_int_equal(prefetch_enter(&prefetch)->peer, 1);
}

static void the_rest_of_a_full_answer_is_requested_again(void **state)
{
    (void)state;
    assert_true(prefetch_take(&prefetch, 1, answer_of(begin_of(0), 56, 89, true), 1000));
    assert_non_null(prefetch_enter(&prefetch));
    prefetch_entered(&prefetch, true);
    const struct slice *rest = next_request(PREFETCH_SPACING_US);

    assert_int_equal(rest->begin, begin_of(0) + 56);
    assert_int_equal(rest->end, begin_of(1));
    assert_false(prefetch.suppliers[1].has_failed);
}

static void the_fastest_supplier_that_omitted_nothing_is_asked(void **state)
{
    (void)state;
    for (authority_t a = PREFETCH_SLICES_MAX + 1; a < MEMBERS; a++)
        peers[a].up = false;
    answer(2, 1, 1000);
    answer(3, 2, 2000);
    answer(1, 0, 3000);
    while (prefetch_enter(&prefetch) != NULL)
        prefetch_entered(&prefetch, true);
    prefetch_note_added(&prefetch, (begin_of(2) - 1) / MEMBERS,
                        (authority_t)((begin_of(2) - 1) % MEMBERS));
    assert_null(next_request(PREFETCH_SPACING_US - 1));
    assert_int_equal(next_request(PREFETCH_SPACING_US)->peer, 3);
    assert_int_equal(next_request(PREFETCH_SPACING_US)->peer, 1);
    assert_null(next_request(PREFETCH_SPACING_US));
}

static void only_a_slow_supplier_is_replaced(void **state)
{
    (void)state;
    for (uint32_t slice = 0; slice < PREFETCH_SLICES_MAX; slice++)
        answer((authority_t)(slice + 1), slice, slice + 1 < PREFETCH_SLICES_MAX ? 200000 : 900000);
    while (prefetch_enter(&prefetch) != NULL)
        prefetch_entered(&prefetch, true);
    for (authority_t a = 1; a < PREFETCH_SLICES_MAX; a++)
        assert_int_equal(next_request(900000)->peer, a);
    assert_int_equal(next_request(900000)->peer, PREFETCH_SLICES_MAX + 1);
}

static void it_ends_when_nobody_can_supply_the_lowest_slice(void **state)
{
    (void)state;
    for (uint64_t now_us = 0; now_us <= 3 * SYNC_TIMEOUT_US; now_us += SYNC_TIMEOUT_US) {
        assert_true(prefetch.active);
        while (prefetch.active && next_request(now_us) != NULL) {
        }
    }
    assert_false(prefetch.active);
    assert_int_equal(prefetch_lowest_round(&prefetch), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(answers_enter_in_the_order_of_their_slices, start, stop),
        cmocka_unit_test_setup_teardown(other_answers_are_not_taken, start, stop),
        cmocka_unit_test_setup_teardown(a_slice_is_overdue_after_twice_the_usual_delay, start,
                                        stop),
        cmocka_unit_test_setup_teardown(a_supplier_that_disconnects_is_not_asked_again, start,
                                        stop),
        cmocka_unit_test_setup_teardown(a_late_answer_is_used, start, stop),
        cmocka_unit_test_setup_teardown(the_rest_of_a_full_answer_is_requested_again, start, stop),
        cmocka_unit_test_setup_teardown(the_fastest_supplier_that_omitted_nothing_is_asked, start,
                                        stop),
        cmocka_unit_test_setup_teardown(only_a_slow_supplier_is_replaced, start, stop),
        cmocka_unit_test_setup_teardown(it_ends_when_nobody_can_supply_the_lowest_slice, start,
                                        stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
