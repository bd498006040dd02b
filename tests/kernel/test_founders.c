/* Goal: settings and announcements need a quorum of all stake, or of the appointed stake if the kernel has seen guarded terms
 * of version 3 and every handover since. Nothing less is accepted, and a pre-block always needs a quorum of all stake.
 * Method: a seeded adversary changes members, stakes and terms, and tries sets of signers against the rule as it is written here. */
#include <stdio.h>
#include <stdlib.h>

#include "rollup-kernel/host/host.h"
#include "tests/kernel/changes.h"
#include "tests/unit/unit.h"

#define EPOCHS 24
#define TRIES  6

enum news { NO_TERMS, TERMS, FORGED_TERMS };

static struct world {
    uint32_t appointed, elected;
    uint32_t stakes[CHAIN_MEMBERS_MAX];
    uint8_t version, seats, local;
    uint32_t seat_stake;
    bool is_seen; /* by the kernel: the terms, and every handover since */
    uint64_t settings, announcements;
} world;

static uint64_t seeds = 12;

static const char *terms_path(void)
{
    static char path[64];

    snprintf(path, sizeof path, "/authorities/%llu/seat_terms", (unsigned long long)chain.epoch);
    return path;
}

static uint64_t stake_of(uint32_t signers, uint32_t count)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < count; i++)
        if ((signers >> i & 1) != 0) sum += world.stakes[i];
    return sum;
}

static bool is_quorum_of_first(uint32_t signers, uint32_t count)
{
    return 3 * stake_of(signers, count) > 2 * stake_of(UINT32_MAX, count);
}

static bool may_decide(uint32_t signers)
{
    const bool is_guarded =
        2 * (uint64_t)world.seats * world.seat_stake < stake_of(UINT32_MAX, world.appointed);

    return is_quorum_of_first(signers, chain.members) ||
           (world.is_seen && world.version == 3 && is_guarded &&
            is_quorum_of_first(signers, world.appointed));
}

static uint32_t list_of(uint8_t ret_signers[CHAIN_MEMBERS_MAX], uint32_t signers)
{
    uint32_t count = 0;

    for (uint8_t i = 0; i < chain.members; i++)
        if ((signers >> i & 1) != 0) ret_signers[count++] = i;
    return count;
}

/* Posts the handover to the committee of `world`. It has new keys, and the kernel `next_root` if `upgrades`. */
static void post_handover(enum news news, bool upgrades)
{
    struct blob body = {0};
    struct chain next;

    chain_open(&next, chain.epoch, world.appointed + world.elected);
    if (news == NO_TERMS) {
        blob_add(&body, upgrades ? chain.address : (uint8_t[20]){0}, 20);
    } else {
        blob_add(&body, "DSNSEATS", 8);
        if (news == TERMS)
            blob_add(
                &body,
                (uint8_t[]){world.version, world.seats, 1,
                            (uint8_t)((world.version > 2 ? 2 * world.elected : 0) + world.local)},
                4);
        else /* as if only the first member were appointed */
            blob_add(&body, (uint8_t[]){3, 0, 1, (uint8_t)(2 * (next.members - 1))}, 4);
        blob_little(&body, world.seat_stake, 4);
        blob_little(&body, 100, 4);
    }
    blob_add(&body, upgrades ? next_root : (uint8_t[32]){news == TERMS}, 32);
    blob_add(&body, (uint8_t[32]){0}, 32);
    blob_add(&body, chain.network, 32);
    blob_little(&body, chain.epoch + 1, 8);
    blob_length(&body, next.members);
    for (uint32_t i = 0; i < next.members; i++) {
        blob_add(&body, next.public_keys[i], 32);
        blob_add(&body, next.network_keys[i], 32);
        blob_little(&body, world.stakes[i], 4);
    }
    post(chain_append_handover(&chain, &body)->index);
    memcpy(chain.secret_keys, next.secret_keys, sizeof chain.secret_keys);
    chain.members = chain.quorum = next.members;
    chain.epoch++;
    world.is_seen |= news == TERMS;
    chain_close(&next);
    blob_free(&body);
}

static uint64_t little_at(const char *path, size_t at)
{
    struct bytes value;
    uint64_t number = 0;

    if (durable_value(&value, pvm_durable(rig.pvm), durable_path(path)))
        memcpy(&number, value.data + at, sizeof number);
    return number;
}

/* Runs a level with the next settings or announcement. `forger` is a member whose signature is false, or -1. */
static bool is_accepted(bool is_settings, uint32_t signers, int forger)
{
    const uint8_t tag = is_settings ? 5 : 4;
    uint64_t *number = is_settings ? &world.settings : &world.announcements;
    uint8_t list[CHAIN_MEMBERS_MAX];
    struct blob body = {0}, message;
    struct digest digest;

    if (!is_settings) blob_little(&body, *number + 1, 8);
    blob_little(&body, (uint64_t)rig.level, 4);
    if (is_settings) {
        blob_add(&body, (uint8_t[42]){0}, 42);
        blob_little(&body, CHAIN_NOTICE, 4);
        blob_little(&body, *number + 1, 8);
    } else {
        blob_add(&body, next_root, sizeof next_root);
    }
    crypto_hash(&digest, (struct bytes[]){{&tag, 1}, {chain.address, 20}, {body.data, body.len}},
                3);
    message_frame(&message, &chain, tag);
    blob_add(&message, body.data, body.len);
    if (forger >= 0) chain.secret_keys[forger][0] ^= 1;
    blob_quorum(&message, &chain, is_settings ? 15 : 13, digest.bytes, list,
                list_of(list, signers));
    if (forger >= 0) chain.secret_keys[forger][0] ^= 1;
    rig_junk(&rig, &message);
    blob_free(&body);
    levels(1);

    const uint64_t before = *number;
    *number = is_settings ? little_at("/settings", 46) : little_at("/upgrade", 0);
    return *number > before;
}

static bool certifies(uint32_t signers)
{
    uint8_t list[CHAIN_MEMBERS_MAX];
    struct blob message;

    append();
    message_headers_by(&message, &chain, chain.count, chain.count, list, list_of(list, signers));
    rig_junk(&rig, &message);
    levels(1);
    const bool is_taken = number_at("/accepted") == chain.count;
    post(chain.count);
    levels(1);
    return is_taken;
}

/* As nodes allow it: without new terms, the number of elected members stays. */
static enum news change_world(uint64_t *random)
{
    const uint32_t choice = random_below(random, 8);
    const enum news news = choice < 4 ? TERMS : choice < 7 ? NO_TERMS : FORGED_TERMS;
    const uint32_t unit = random_below(random, 8) == 0 ? 100000000 : 1;
    const uint32_t spread = 1 + random_below(random, 3);

    if (news == TERMS) {
        world.version = (uint8_t[]){2, 3, 3, 3, 3, 3, 3, 4}[random_below(random, 8)];
        world.elected = random_below(random, 4);
        world.seats = (uint8_t)(world.elected + (random_below(random, 3) == 0));
        world.seat_stake = unit * (random_below(random, 4) == 0 ? 2 : 1);
        if (world.elected == 0 && random_below(random, 4) == 0) world.seat_stake = 1u << 31;
        world.local = (uint8_t)random_below(random, 2);
    }
    world.appointed = 2 + random_below(random, CHAIN_MEMBERS_MAX - world.elected - 1);
    for (uint32_t i = 0; i < world.appointed + world.elected; i++)
        world.stakes[i] =
            i < world.appointed ? unit * (1 + random_below(random, spread)) : world.seat_stake;
    return news;
}

/* Adds members in a random order until a rule is about to hold, or just holds. */
static uint32_t borderline_signers(uint64_t *random)
{
    const uint32_t count = random_below(random, 3) == 0 ? chain.members : world.appointed;
    const uint32_t seats = ((1u << chain.members) - 1) & ~((1u << count) - 1);
    uint32_t signers = 0, before = 0;

    while (!is_quorum_of_first(signers, count)) {
        before = signers;
        signers |= 1u << random_below(random, count);
    }
    if (random_below(random, 2) == 0) signers = before;
    return random_below(random, 2) == 0 ? signers
                                        : signers | (seats & (uint32_t)random_next(random));
}

static void the_adversary_gets_exactly_the_rule(void **state)
{
    uint32_t only_appointed = 0, unseen = 0;

    (void)state;
    for (uint64_t seed = 0; seed < seeds; seed++) {
        uint64_t random = seed;

        if (seed % 3 == 2)
            begin_bridge(10);
        else
            begin_in((uint8_t)(seed % 3), 0);
        world = (struct world){.seat_stake = 1};
        for (int epoch = 0; epoch < EPOCHS; epoch++) {
            post_handover(change_world(&random), false);
            levels(1);
            assert_int_equal(number_at("/epoch"), chain.epoch);
            assert_int_equal(has(terms_path()), world.is_seen && world.version == 3);
            if (random_below(&random, 6) == 0) { /* a kernel of an earlier release applied it */
                durable_delete(pvm_durable(rig.pvm), durable_path(terms_path()));
                world.is_seen = false;
            }
            for (int i = 0; i < TRIES; i++) {
                const uint32_t signers = borderline_signers(&random);
                const bool is_forged = signers != 0 && random_below(&random, 8) == 0;
                const bool is_quorum = is_quorum_of_first(signers, chain.members);

                if (is_accepted(i % 2 == 0, signers, is_forged ? __builtin_ctz(signers) : -1) !=
                    (may_decide(signers) && !is_forged))
                    fail_msg("seed %llu, epoch %d: signers %x", (unsigned long long)seed, epoch,
                             signers);
                if (i == 0) assert_int_equal(certifies(signers), is_quorum);
                only_appointed += may_decide(signers) && !is_quorum;
                unseen +=
                    !world.is_seen && !is_quorum && is_quorum_of_first(signers, world.appointed);
            }
        }
        end();
    }
    assert_true(only_appointed > seeds && unseen > seeds / 4);
}

static void seat_a_stranger(void)
{
    world = (struct world){.appointed = 4,
                           .elected = 1,
                           .stakes = {1, 1, 1, 1, 1},
                           .version = 3,
                           .seats = 1,
                           .seat_stake = 1};
    post_handover(TERMS, false);
}

static void expect_golden_terms(void)
{
    uint8_t golden[9];
    FILE *stream = fopen(GOLDEN_SEAT_TERMS, "rb");

    assert_non_null(stream);
    const size_t len = fread(golden, 1, sizeof golden, stream);
    fclose(stream);
    assert_int_equal(number_at("/epoch"), chain.epoch);
    assert_true(holds(terms_path(), golden, len));
}

static void three_founders_upgrade_the_kernel_and_keep_control(void **state)
{
    (void)state;
    begin(0);
    seat_a_stranger();
    levels(1);
    use_kernel(60000);
    assert_true(pack_counts_appointed(engine_builtin_wasm()));
    assert_false(is_accepted(false, 0x13, -1));
    assert_true(is_accepted(false, 0x07, -1));
    post_pages(0);
    levels(CHAIN_NOTICE);
    post_handover(NO_TERMS, true);
    levels(1);
    assert_true(is_upgraded());
    assert_true(is_accepted(true, 0x0e, -1));
    end();
}

static void a_trap_loses_no_terms(void **state)
{
    (void)state;
    begin(0);
    seat_a_stranger();
    trap_everywhere(expect_golden_terms);
    levels(1);
    post_handover(NO_TERMS, false);
    trap_everywhere(expect_golden_terms);
    end();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_adversary_gets_exactly_the_rule),
        cmocka_unit_test(three_founders_upgrade_the_kernel_and_keep_control),
        cmocka_unit_test(a_trap_loses_no_terms),
    };

    if (argc > 1) seeds = strtoull(argv[1], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
