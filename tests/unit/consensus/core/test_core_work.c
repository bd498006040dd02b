/* Goal: the core shows which pre-blocks each member attests, and no peer can keep an honest member from attesting. */
#include <stdlib.h>

#include "consensus/core/attestor.h"
#include "tests/unit/consensus/core/hostile.h"

static void send_attestation(struct world *world, uint64_t index, struct digest digest)
{
    struct wire_attestation attestation = {.index = index, .digest = digest, .authority = HOSTILE};
    uint8_t memory[128];
    struct writer writer = writer_make(memory, sizeof memory);

    crypto_sign(&attestation.signature, SCOPE_PREBLOCK, &digest, world_key(world, HOSTILE));
    wire_write_attestation(&writer, &attestation);
    world_inject(world, 0, HOSTILE, writer_view(&writer));
}

static uint64_t make_preblock(struct world *world)
{
    (void)world_submit(world, 1, 500);
    world_run(world, 2000000);
    return world_certified(world, 0);
}

static void an_attestation_after_the_certificate_counts_if_its_digest_is_ours(void **state)
{
    struct world *world = open_world();
    const struct core *core = world_core(world, 0);
    const uint64_t older = make_preblock(world), index = make_preblock(world);

    (void)state;
    assert_true(older > 0 && index > older);
    assert_int_equal(core_agreement(core, 1)->round, core_made_round(core));
    send_attestation(world, index, world_preblock(world, 0, older));
    send_attestation(world, index + 1, world_preblock(world, 0, index));
    assert_int_equal(core_agreement(core, HOSTILE)->round, 0);
    send_attestation(world, older, world_preblock(world, 0, older));
    assert_in_range(core_agreement(core, HOSTILE)->round, 1, core_made_round(core) - 1);
    send_attestation(world, index, world_preblock(world, 0, index));
    send_attestation(world, older, world_preblock(world, 0, older));
    assert_int_equal(core_agreement(core, HOSTILE)->round, core_made_round(core));
    const round_t attested = core_made_round(core);
    (void)make_preblock(world);
    assert_int_equal(core_agreement(core, HOSTILE)->round, attested);
    world_close(world);
}

/* Also: an attestation that comes before the pre-block, and one of the last epoch's handover, whose round is far higher. */
static void only_preblocks_of_this_epoch_count(void **state)
{
    struct world *world = open_world();
    struct committee committee = *world_committee(world);
    struct region region = {0};
    struct attestor attestor;

    (void)state;
    committee.epoch = 1;
    attestor_place(&attestor, &region, &committee, 0);
    void *memory = calloc(1, region.used);
    region = region_make(memory, region.used);
    attestor_place(&attestor, &region, &committee, 0);
    const struct preblock headers[] = {{.epoch = 0, .index = 5, .round = 900},
                                       {.epoch = 1, .index = 6, .round = 3}};
    for (size_t i = 0; i < 2; i++) {
        struct wire_attestation attestation = {.index = headers[i].index, .authority = 1};

        preblock_digest(&attestation.digest, &headers[i]);
        assert_int_equal(attestor_add(&attestor, &attestation, false), OK);
        assert_int_equal(attestor.agreements[1].round, 0);
        attestor_note_made(&attestor, &headers[i]);
    }
    assert_int_equal(attestor.agreements[1].round, 3);
    free(memory);
    world_close(world);
}

/* Node 3 gets the certificate before it has made the pre-block. Returns whether node 0 then has its attestation. */
static bool attests_what_is_covered(uint64_t interval_us)
{
    struct world_options options = world_options_default(NODES);

    options.parameters.covered_attestation_us = interval_us;
    options.parameters.idle_delay_us_max = 2000000;
    struct world *world = world_open(&options);
    world_start_all(world);
    world_run(world, 100000);
    world_stop(world, 3);
    for (uint32_t i = 0; i < 3; i++)
        (void)make_preblock(world);
    world_start(world, 3, false);
    world_run(world, 10000000);
    assert_null(world_alarm(world, 3));
    assert_int_equal(world_delivered(world, 3), world_delivered(world, 0));
    const struct core *core = world_core(world, 0);
    const bool attests = core_agreement(core, 3)->round == core_made_round(core);
    world_stop(world, 3);
    world_start(world, 3, false);
    const uint64_t last = make_preblock(world);
    assert_int_equal(world_certified(world, 3), last);
    world_close(world);
    return attests;
}

static void in_an_election_a_certificate_prevents_no_attestation(void **state)
{
    (void)state;
    assert_false(attests_what_is_covered(0));
    assert_true(attests_what_is_covered(1000000));
}

/* The others are neighbours, and make about 85 rounds in its round trip. */
static void a_distant_member_is_heard_under_load(void **state)
{
    struct world_options options = world_options_default(NODES);

    (void)state;
    options.delay_us = 250;
    options.far_delay_us = 350000;
    options.parameters.covered_attestation_us = 6000000;
    struct world *world = world_open(&options);
    round_t heard = 0, attested = 0;

    world_start_all(world);
    const struct core *core = world_core(world, 0);
    world_run(world, 2000000);
    for (uint32_t second = 0; second < 4; second++) {
        for (uint32_t i = 0; i < 100; i++) {
            (void)world_submit(world, 1, 100);
            world_run(world, 10000);
        }
        assert_in_range(core_heard_round(core, NODES - 1), heard + 1, core_quorum_round(core) - 60);
        assert_true(core_agreement(core, NODES - 1)->round > attested);
        heard = core_heard_round(core, NODES - 1);
        attested = core_agreement(core, NODES - 1)->round;
    }
    world_close(world);
}

/* A member that cannot catch up repeats its last header, and a restarted node does not remember that it has had it. */
static void a_restart_does_not_make_an_old_header_count(void **state)
{
    struct world *world = open_world();
    const struct header old = header_make(world, 2);

    (void)state;
    while (quorum_round(world, 0) < 60)
        (void)make_preblock(world);
    world_stop(world, 0);
    world_start(world, 0, false);
    (void)send_header(world, 0, &old, HOSTILE);
    assert_int_equal(core_heard_round(world_core(world, 0), HOSTILE), 0);

    const struct header recent = header_make(world, quorum_round(world, 0) - 1);
    (void)send_header(world, 0, &recent, HOSTILE);
    assert_int_equal(core_heard_round(world_core(world, 0), HOSTILE), recent.round);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_attestation_after_the_certificate_counts_if_its_digest_is_ours),
        cmocka_unit_test(only_preblocks_of_this_epoch_count),
        cmocka_unit_test(in_an_election_a_certificate_prevents_no_attestation),
        cmocka_unit_test(a_distant_member_is_heard_under_load),
        cmocka_unit_test(a_restart_does_not_make_an_old_header_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
