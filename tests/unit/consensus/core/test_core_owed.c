/* Goal: a bad member can neither keep a node from forgetting its history, nor have it vote for a batch that it has
 * forgotten. Method: hostile.h; the member sends node 0 a header for every round, which nobody can vote for. */
#include "tests/unit/consensus/core/hostile.h"

#define ROUNDS (8u * CHECKPOINT_INTERVAL)

/* What is owed at a checkpoint was collected, and waits for its turn to be named again. */
#define LAG_ROUNDS (3u * CHECKPOINT_INTERVAL)

struct attack {
    struct world *world;
    struct seen seen;
    struct batch_info batch;
    struct batch_info never; /* of another member, and never proven: so nobody votes */
    uint32_t
        headers; /* every second one names `batch`: the others wait for nothing but the proof */
    uint32_t look_ups;                              /* of `batch` */
    uint8_t certificate[2 + CERTIFICATE_BYTES_MAX]; /* PROOF with the first one that was stored */
    size_t certificate_len;
    round_t owed; /* as written last */
};

static void watch(void *context, uint32_t node, const struct core_action *action)
{
    struct attack *attack = context;

    see(&attack->seen, node, action);
    if (node != 0) return;
    if (action->kind == CORE_ACTION_LOOK_UP_BATCH)
        attack->look_ups += digest_equal(&action->digest, &attack->batch.digest);
    if (action->kind != CORE_ACTION_PERSIST) return;
    if (action->table == TABLE_META && action->key.len == META_OWED.len &&
        memcmp(action->key.data, META_OWED.data, META_OWED.len) == 0) {
        struct reader reader = reader_make(action->value.data, action->value.len);

        attack->owed = reader_u64(&reader);
    }
    if (action->table == TABLE_CERTIFICATES && attack->certificate_len == 0) {
        attack->certificate[0] = WIRE_PROOF;
        memcpy(attack->certificate + 1, action->value.data, action->value.len);
        attack->certificate_len = 1 + action->value.len;
    }
}

/* Returns a header that names the batch and is good for the round that has just begun. */
static struct header attack_open(struct attack *attack)
{
    *attack = (struct attack){.world = open_world()};
    attack->batch = world_batch(attack->world, HOSTILE);
    attack->never = world_batch(attack->world, 2);
    attack->never.id.number += 1000;
    world_store(attack->world, 0, &attack->never);
    const struct header header = header_in_time(attack->world, &attack->seen, &attack->batch);
    world_watch(attack->world, watch, attack);
    return header;
}

static void name_in_next_round(struct attack *attack)
{
    const round_t round = attack->seen.newest.round;

    (void)world_submit(attack->world, 1, 500);
    for (uint32_t ms = 1; attack->seen.newest.round == round; ms++) {
        if (ms % 50 == 0) (void)world_submit(attack->world, 1, 500);
        world_run(attack->world, 1000);
    }
    struct header header = attack->seen.newest;
    header.author = HOSTILE;
    header.payload_count = 0;
    if (attack->headers++ % 2 == 0) header_name(&header, &attack->batch);
    header_name(&header, &attack->never);
    (void)send_header(attack->world, 0, &header, HOSTILE);
    world_run(attack->world, 50000); /* it asks for the proof of `never` */
}

static void attack_for_long(struct attack *attack, void (*also)(struct attack *attack))
{
    while (quorum_round(attack->world, 0) < ROUNDS) {
        name_in_next_round(attack);
        if (also != NULL) also(attack);
    }
    assert_int_equal(attack->seen.cuts, 0);
    assert_true(attack->owed + LAG_ROUNDS >= ROUNDS);
}

static void naming_a_proven_batch_for_ever_holds_nothing_back(void **state)
{
    struct attack attack;
    const struct header header = attack_open(&attack);

    (void)state;
    world_store(attack.world, 0, &attack.batch);
    attack.seen.header = send_header(attack.world, 0, &header, HOSTILE);
    attack_for_long(&attack, NULL);
    assert_true(attack.seen.voted[0]);
    assert_everywhere(attack.world, &attack.batch.digest);
    world_close(attack.world);
}

static void prove_in_round_one(struct attack *attack)
{
    struct header header = header_make(attack->world, 1);

    header_name(&header, &attack->batch);
    send_proof(attack->world, &header);
}

static void prove_another_in_round_one(struct attack *attack)
{
    prove_in_round_one(attack);
    attack->batch = world_batch(attack->world, HOSTILE);
    world_store(attack->world, 0, &attack->batch);
}

static void ever_new_proofs_of_an_old_round_hold_nothing_back(void **state)
{
    struct attack attack;

    (void)state;
    (void)attack_open(&attack);
    attack_for_long(&attack, prove_another_in_round_one);
    assert_true(world_rows(attack.world, 0, TABLE_HEADERS) <= NODES * LAG_ROUNDS);
    assert_in_range(world_rows(attack.world, 0, TABLE_PROOFS), 1, LAG_ROUNDS / 3);
    world_close(attack.world);
}

static void a_proven_batch_that_never_comes_holds_nothing_back(void **state)
{
    struct attack attack;

    (void)state;
    (void)attack_open(&attack);
    attack_for_long(&attack, prove_in_round_one);
    world_close(attack.world);
}

static void show_the_first_certificate(struct attack *attack)
{
    world_inject(attack->world, 0, HOSTILE,
                 (struct bytes){attack->certificate, attack->certificate_len});
}

static void an_old_certificate_holds_nothing_back(void **state)
{
    struct attack attack;

    (void)state;
    (void)attack_open(&attack);
    attack_for_long(&attack, show_the_first_certificate);
    world_close(attack.world);
}

/* The others lack the batch and its proof: they vote only when node 0 shows both. */
static void a_late_proof_outlives_a_restart(void **state)
{
    struct attack attack;

    (void)state;
    (void)attack_open(&attack);
    attack_for_long(&attack, NULL);
    world_store(attack.world, 0, &attack.batch);
    name_in_next_round(&attack);
    prove_in_round_one(&attack);
    assert_int_equal(world_rows(attack.world, 0, TABLE_PROOFS), 1);
    world_stop(attack.world, 0);
    world_start(attack.world, 0, false);
    for (uint32_t i = 0; i < 200; i++) {
        (void)world_submit(attack.world, 1, 500);
        world_run(attack.world, 50000);
    }
    assert_everywhere(attack.world, &attack.batch.digest);
    world_close(attack.world);
}

/* The log forgets what nobody has asked it about for long (batch_log_retain). */
static void the_log_is_asked_again_about_a_batch_that_is_named_for_long(void **state)
{
    struct attack attack;

    (void)state;
    (void)attack_open(&attack);
    world_store(attack.world, 0, &attack.batch);
    attack_for_long(&attack, NULL);
    assert_true(attack.look_ups >= ROUNDS / (2 * GC_DEPTH));
    world_close(attack.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(naming_a_proven_batch_for_ever_holds_nothing_back),
        cmocka_unit_test(ever_new_proofs_of_an_old_round_hold_nothing_back),
        cmocka_unit_test(a_proven_batch_that_never_comes_holds_nothing_back),
        cmocka_unit_test(an_old_certificate_holds_nothing_back),
        cmocka_unit_test(a_late_proof_outlives_a_restart),
        cmocka_unit_test(the_log_is_asked_again_about_a_batch_that_is_named_for_long),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
