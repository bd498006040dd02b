/* Goal: what the thread has checked is not checked again, and crypto_verify says what it would have said without it.
 * Method: real keys of seven members, of which we are the first. */
#include "consensus/node/pacing/precheck.h"

#include <sched.h>

#include "consensus/core/core.h"
#include "tests/unit/unit.h"

#define MEMBERS 7u

static struct committee committee = {.count = MEMBERS, .total = MEMBERS, .quorum = 5};
static struct secret_key keys[MEMBERS];
static uint64_t now_us;

static int open_precheck(void **state)
{
    for (authority_t a = 0; a < MEMBERS; a++) {
        crypto_key_pair(&committee.members[a].key, &keys[a], (uint8_t[32]){(uint8_t)a});
        committee.members[a].stake = 1;
    }
    *state = precheck_open();
    return 0;
}

static int close_precheck(void **state)
{
    precheck_close(*state);
    return 0;
}

static bool verify(struct crypto_claim claim)
{
    return crypto_verify(claim.scope, &claim.digest, &claim.key, &claim.signature);
}

/* `peer` sends a list in the name of `voter`, signed by `signer`. Returns what the core would ask of it. */
static struct crypto_claim send_list(struct precheck *precheck,
                                     authority_t peer,
                                     authority_t voter,
                                     authority_t signer,
                                     round_t round)
{
    struct vote_list list = {.round = round, .voter = voter, .headers = {{{1}}, {{2}}}};
    struct crypto_claim claim = {.scope = SCOPE_VOTES, .key = committee.members[voter].key};
    uint8_t memory[256];
    struct writer writer = writer_make(memory, sizeof memory);

    vote_list_digest(&claim.digest, &list, &committee);
    crypto_sign(&list.signature, SCOPE_VOTES, &claim.digest, &keys[signer]);
    claim.signature = list.signature;
    wire_write_votes(&writer, &list);
    precheck_message(precheck, &committee, 0, peer, writer_view(&writer), now_us);
    return claim;
}

static struct crypto_claim send_attestation(struct precheck *precheck,
                                            authority_t peer,
                                            uint8_t index)
{
    struct wire_attestation attestation = {.index = index, .digest = {{index}}, .authority = peer};
    uint8_t memory[256];
    struct writer writer = writer_make(memory, sizeof memory);

    crypto_sign(&attestation.signature, SCOPE_PREBLOCK, &attestation.digest, &keys[peer]);
    wire_write_attestation(&writer, &attestation);
    precheck_message(precheck, &committee, 0, peer, writer_view(&writer), now_us);
    return (struct crypto_claim){SCOPE_PREBLOCK, attestation.digest, committee.members[peer].key,
                                 attestation.signature};
}

static void await_checks(struct precheck *precheck, uint64_t count)
{
    while (precheck_get_counters(precheck).checked < count)
        (void)sched_yield();
}

static void good_and_bad_verdicts_are_recalled(void **state)
{
    const struct crypto_claim good = send_list(*state, 1, 1, 1, 5);
    const struct crypto_claim forged = send_list(*state, 2, 2, 3, 5);
    const struct crypto_claim attested = send_attestation(*state, 1, 9);

    await_checks(*state, 3);
    assert_true(verify(good));
    assert_false(verify(forged));
    assert_true(verify(attested));
    assert_int_equal(precheck_get_counters(*state).recalled, 3);
}

static void a_verdict_holds_for_the_very_claim_only(void **state)
{
    const struct crypto_claim good = send_list(*state, 1, 1, 1, 5);
    struct crypto_claim others[4] = {good, good, good, good};

    others[0].scope = SCOPE_HEADER;
    others[1].digest.bytes[31] ^= 1;
    others[2].key = committee.members[2].key;
    others[3].signature.bytes[63] ^= 1;
    await_checks(*state, 1);
    for (size_t i = 0; i < 4; i++)
        assert_false(verify(others[i]));
    assert_int_equal(precheck_get_counters(*state).recalled, 0);
}

static void what_the_core_will_not_ask_for_is_not_checked(void **state)
{
    struct crypto_claim attested[MEMBERS];

    for (authority_t a = MEMBERS - 1; a > 0; a--)
        attested[a] = send_attestation(*state, a, 9);
    (void)send_list(*state, 2, 3, 3, 5);
    precheck_message(*state, &committee, 0, 3, (struct bytes){(uint8_t[]){WIRE_VOTES, 1}, 2},
                     now_us);
    (void)send_list(*state, 1, 1, 1, 5); /* in the place that the thread looks at last */
    await_checks(*state, 5);
    for (authority_t a = 1; a < MEMBERS; a++)
        assert_true(verify(attested[a]));
    assert_int_equal(precheck_get_counters(*state).checked, 5);
    assert_int_equal(precheck_get_counters(*state).recalled, 4);
}

/* As after a change of epoch, or from members that lie. Where the last list is not checked, this does not end. */
static void higher_rounds_of_others_are_no_quorum_for_this_one(void **state)
{
    for (authority_t a = 3; a < MEMBERS; a++)
        (void)send_list(*state, a, a, a, 1000);
    const struct crypto_claim low = send_list(*state, 2, 2, 2, 1);
    await_checks(*state, 5);
    assert_true(verify(low));
    assert_int_equal(precheck_get_counters(*state).recalled, 1);
}

static void a_flood_costs_the_thread_little(void **state)
{
    const struct crypto_claim first = send_list(*state, 6, 6, 6, 1);

    await_checks(*state, 1);
    for (round_t round = 2; round <= 50; round++)
        (void)send_list(*state, 6, 6, 6, round);
    assert_true(verify(first));
    assert_int_equal(precheck_get_counters(*state).recalled, 1);

    (void)send_list(*state, 6, 6, 6, 51); /* never asked for */
    await_checks(*state, 2);
    now_us += PRECHECK_KEEP_US;
    const struct crypto_claim later = send_list(*state, 6, 6, 6, 52);
    await_checks(*state, 3);
    assert_true(verify(later));
    assert_int_equal(precheck_get_counters(*state).recalled, 2);
}

/* Each place is asked for while it waits, is begun or is done, and filled again meanwhile, as the threads happen to meet. */
static void verdicts_are_right_in_a_race(void **state)
{
    for (round_t round = 1; round <= 300; round++) {
        const authority_t forger = (authority_t)(round % MEMBERS);
        struct crypto_claim claims[MEMBERS];

        for (authority_t a = 1; a < MEMBERS; a++) {
            (void)send_list(*state, a, a, a == forger ? a : 0, round);
            now_us += PRECHECK_KEEP_US;
            claims[a] = send_list(*state, a, a, a == forger ? 0 : a, round);
        }
        for (authority_t a = MEMBERS - 1; a > 0; a--)
            assert_int_equal(verify(claims[a]), a != forger);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_precheck, close_precheck)
    const struct CMUnitTest tests[] = {
        TEST(good_and_bad_verdicts_are_recalled),
        TEST(a_verdict_holds_for_the_very_claim_only),
        TEST(what_the_core_will_not_ask_for_is_not_checked),
        TEST(higher_rounds_of_others_are_no_quorum_for_this_one),
        TEST(a_flood_costs_the_thread_little),
        TEST(verdicts_are_right_in_a_race),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
