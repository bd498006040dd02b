/* Goal: what a node keeps to show to others (proofs of batches, evidence, certificates of pre-blocks) is there, holds, and
 * does it no harm. Method: hostile.h. */
#include "tests/unit/consensus/core/hostile.h"

/* Votes are given on the word of the link. What is owed for them is named again with the header as its proof: one whose
 * signature is none would cost who shows it its links. Returns how often the batch was executed. */
static uint32_t vote_and_collect(uint32_t signer)
{
    struct world *world = open_world();
    struct batch_info batch = world_batch(world, HOSTILE);
    struct seen seen = {.cuts = 0};

    struct header header = header_in_time(world, &seen, &batch);
    world_store(world, 0, &batch);
    seen.header = send_header(world, 0, &header, signer);
    for (uint32_t i = 0; i < 120; i++) {
        (void)world_submit(world, 0, 500);
        world_run(world, 50000);
    }
    assert_true(seen.voted[0]);
    assert_int_equal(seen.cuts, signer != HOSTILE);
    const uint32_t executed = world_executed(world, 1, &batch.digest);
    world_close(world);
    return executed;
}

static void a_header_proves_its_batches_only_with_its_signature(void **state)
{
    (void)state;
    assert_int_equal(vote_and_collect(HOSTILE), 1);
    assert_int_equal(vote_and_collect(2), 0);
}

static void a_proof_from_the_far_future_stops_nobody_at_his_next_start(void **state)
{
    struct world *world = open_world();
    struct batch_info unproven = world_batch(world, 2);
    struct seen seen = {.cuts = 0};
    struct header header = header_in_time(world, &seen, &unproven);
    struct digest digest;

    (void)state;
    world_store(world, 0, &unproven);
    (void)send_header(world, 0, &header, HOSTILE);
    world_run(world, 200000); /* it asks for the proof */
    header = header_make(world, ((round_t)1 << 40) + quorum_round(world, 0) + 5);
    send_proof(world, &header);
    world_stop(world, 0);
    world_start(world, 0, false);
    for (uint32_t i = 0; i < 10; i++) {
        digest = world_submit(world, 1, 500);
        world_run(world, 500000);
    }
    assert_everywhere(world, &digest);
    world_close(world);
}

static void run_rounds(struct world *world, round_t until)
{
    while (quorum_round(world, 0) < until) {
        (void)world_submit(world, 1, 500);
        world_run(world, 10000);
    }
}

/* Here the stopped member is honest, and node 0 alone has voted for its batch. A header of round 1, signed by member 2,
 * proves a batch of that member and also names the honest batch under another number. */
static void lie_and_restart(round_t rounds_before_vote, round_t rounds_before_restart)
{
    struct world *world = open_world();
    struct batch_info honest = world_batch(world, HOSTILE), own = world_batch(world, 2);
    struct header lie = header_make(world, 1);
    uint8_t memory[2 + HEADER_ROW_BYTES_MAX] = {WIRE_PROOF, 0};
    struct writer writer = writer_make(memory + 2, HEADER_ROW_BYTES_MAX);
    struct seen seen = {.cuts = 0};
    struct signature signature;
    struct digest digest;

    run_rounds(world, rounds_before_vote);
    struct header header = header_in_time(world, &seen, &honest);
    const round_t round = header.round;
    world_store(world, 0, &honest);
    seen.header = send_header(world, 0, &header, HOSTILE);
    run_rounds(world, round + 4);
    assert_true(seen.voted[0]);

    own.id.number += 1000;
    world_store(world, 0, &own);
    header = seen.newest;
    header.author = HOSTILE;
    header.payload_count = 0;
    header_name(&header, &own);
    (void)send_header(world, 0, &header, HOSTILE);
    world_run(world, 100000); /* it asks for the proof */
    lie.author = 2;
    header_name(&lie, &own);
    header_name(&lie, &(struct batch_info){honest.digest, {own.id.author, own.id.number + 1}});
    header_digest(&digest, &lie);
    crypto_sign(&signature, SCOPE_HEADER, &digest, world_key(world, 2));
    header_row_write(&writer, &lie, &signature);
    world_inject(world, 0, HOSTILE, (struct bytes){memory, 2 + writer.len});

    run_rounds(world, round + rounds_before_restart);
    assert_int_equal(world_executed(world, 0, &honest.digest), 0);
    world_stop(world, 0);
    world_start(world, 0, false);
    for (uint32_t i = 0; i < 200; i++) {
        (void)world_submit(world, 1, 500);
        world_run(world, 50000);
    }
    assert_everywhere(world, &honest.digest);
    world_close(world);
}

static void a_lie_in_a_proof_of_a_live_round_cancels_no_debt(void **state)
{
    (void)state;
    lie_and_restart(0, GC_DEPTH + 5);
}

static void a_lie_in_a_proof_of_a_collected_round_cancels_no_debt(void **state)
{
    (void)state;
    lie_and_restart(GC_DEPTH + 5, 0);
}

/* What node 0 asks of others. */
struct questions {
    uint32_t proofs;
    uint32_t parents;
    uint32_t authors; /* of those parents: so many come with their author */
};

static void see_question(void *context, uint32_t node, const struct core_action *action)
{
    struct questions *questions = context;
    struct reader reader = reader_make(action->message.data, action->message.len);
    struct vertex_ref ref;

    if (node != 0 || action->kind != CORE_ACTION_SEND) return;
    const uint8_t kind = reader_u8(&reader);
    questions->proofs += kind == WIRE_WANT_PROOF;
    if (kind != WIRE_WANT) return;
    for (uint32_t left = bcs_read_length(&reader, WIRE_WANT_REFS_MAX); left > 0; left--) {
        vertex_decode(&ref, &reader);
        questions->parents++;
        questions->authors += ref.author < NODES;
    }
}

/* A member serves only so many reads at a time, and drops the rest. */
static void a_proof_is_asked_for_again_soon_after_its_batch_came(void **state)
{
    struct world *world = open_world();
    struct batch_info adopted = world_batch(world, 2);
    struct seen seen = {.cuts = 0};
    struct header header = header_in_time(world, &seen, &adopted);
    struct questions questions = {0};

    (void)state;
    world_lose(world, WIRE_VOTES); /* the round waits, as it would for this header */
    world_watch(world, see_question, &questions);
    (void)send_header(world, 0, &header, HOSTILE);
    world_run(world, 100000);
    assert_int_equal(questions.proofs, 1);
    world_store(world, 0, &adopted);
    world_run(world, 50000);
    assert_int_equal(questions.proofs, 2);
    world_close(world);
}

/* With its author a name costs the one who is asked a read, and us of our budget there. */
static void parents_without_a_certificate_are_asked_for_by_their_digests_alone(void **state)
{
    struct world *world = open_world();
    struct batch_info never = world_batch(world, HOSTILE);
    struct seen seen = {.cuts = 0};
    struct header header = header_in_time(world, &seen, &never);
    struct questions questions = {0};

    (void)state;
    world_watch(world, see_question, &questions);
    const struct digest parent = send_header(world, 0, &header, HOSTILE);
    header.round++;
    header.payload_count = 0;
    for (uint32_t i = 0; i < header.parents_count; i++)
        header.parents[i] = i == 0 ? parent : (struct digest){{255, 255, 255, 255, (uint8_t)i}};
    (void)send_header(world, 0, &header, HOSTILE);
    world_run(world, 200000);
    assert_true(questions.parents >= header.parents_count);
    assert_int_equal(questions.authors, 0);
    world_close(world);
}

static void lost_attestations_leave_no_preblock_without_its_certificate(void **state)
{
    struct world *world = open_world();

    (void)state;
    world_lose(world, WIRE_ATTESTATION);
    while (world_delivered(world, 0) < 30) {
        (void)world_submit(world, 1, 500);
        world_run(world, 200000);
    }
    world_lose(world, 0);
    world_run(world, 6000000);
    assert_int_equal(world_rows(world, 0, TABLE_PREBLOCK_CERTIFICATES), world_delivered(world, 0));
    world_close(world);
}

static void two_votes_for_one_slot_are_evidence(void **state)
{
    struct world *world = open_world();
    struct vote_list list = {.round = quorum_round(world, 0) + 1, .voter = HOSTILE};

    (void)state;
    for (uint8_t i = 1; i <= 40; i++) {
        uint8_t memory[1 + VOTE_LIST_BYTES_MAX];
        struct writer writer = writer_make(memory, sizeof memory);
        struct digest root;

        list.headers[1].bytes[0] = i;
        vote_list_digest(&root, &list, world_committee(world));
        crypto_sign(&list.signature, SCOPE_VOTES, &root, world_key(world, HOSTILE));
        wire_write_votes(&writer, &list);
        world_inject(world, 0, HOSTILE, writer_view(&writer));
        assert_int_equal(world_rows(world, 0, TABLE_EVIDENCE), u64_min(i - 1u, 16));
    }
    world_close(world);
}

static void a_batch_under_an_executed_number_is_not_stored(void **state)
{
    struct world *world = open_world();
    struct batch_info batch = world_batch(world, 1);

    (void)state;
    assert_false(core_is_useless(world_core(world, 0), &batch));
    for (uint32_t i = 0; i < HOSTILE; i++)
        world_store(world, i, &batch);
    world_run(world, 1000000);
    assert_everywhere(world, &batch.digest);
    batch.digest.bytes[0]++;
    assert_true(core_is_useless(world_core(world, 0), &batch));
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_batch_under_an_executed_number_is_not_stored),
        cmocka_unit_test(a_header_proves_its_batches_only_with_its_signature),
        cmocka_unit_test(a_proof_from_the_far_future_stops_nobody_at_his_next_start),
        cmocka_unit_test(a_lie_in_a_proof_of_a_live_round_cancels_no_debt),
        cmocka_unit_test(a_lie_in_a_proof_of_a_collected_round_cancels_no_debt),
        cmocka_unit_test(a_proof_is_asked_for_again_soon_after_its_batch_came),
        cmocka_unit_test(parents_without_a_certificate_are_asked_for_by_their_digests_alone),
        cmocka_unit_test(lost_attestations_leave_no_preblock_without_its_certificate),
        cmocka_unit_test(two_votes_for_one_slot_are_evidence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
