/* Goal: a quorum may ask for anything, a member alone for its own keys and addresses, not too often, and nobody with a key
 * that is on a node. Method: a committee of four whose keys the test has; one field after the other is changed. */
#include <stdio.h>
#include <stdlib.h>

#include "common/membership/membership.h"
#include "tests/unit/unit.h"

#define MEMBERS 4u

static struct network network;
static struct committee_file next;
static struct upgrade upgrade;
static struct motion motion;
static struct secret_key keys[MEMBERS], offline_keys[MEMBERS], unused;
static struct error_line error;
static uint64_t now_ms;
static size_t padding; /* spaces behind the file */

static struct public_key make_key(struct secret_key *ret_secret)
{
    static uint8_t seed[KEY_SEED_BYTES];
    struct public_key key;

    seed[0]++;
    crypto_key_pair(&key, ret_secret, seed);
    return key;
}

static void begin(void)
{
    const struct address address = {"host", 1};

    network_close(&network);
    next = (struct committee_file){.committee.count = MEMBERS,
                                   .commit_rule = commit_rule_named(LANES_COMMIT_RULE)};
    for (uint32_t i = 0; i < MEMBERS; i++) {
        next.committee.members[i] = (struct member){make_key(&keys[i]), make_key(&unused), 1};
        next.entries[i] = (struct authority_entry){
            {(char)('a' + i)}, i < 3,  make_key(&offline_keys[i]), address, address, address,
            address,           address};
    }
    assert_int_equal(committee_finish(&next.committee), OK);
    network.first = network.newest = next;
    network.lineage = lineage_new(&next.committee);
}

/* Of `next`, which is the newest again afterwards; signed by the members of these bits. */
static enum status judge(unsigned signers, const struct secret_key *with)
{
    static uint8_t memory[MOTION_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    uint32_t mover;

    next.committee.epoch++;
    char *text = committee_file_text(&next);
    const size_t len = strlen(text);
    assert_non_null(text = realloc(text, len + padding));
    memset(text + len, ' ', padding);
    change_encode(&writer, &next.committee, &upgrade,
                  (struct bytes){(uint8_t *)text, len + padding});
    free(text);
    change_decode(&motion.change, &(struct reader){memory, writer.len, false});
    motion.signatures.count = 0;
    for (authority_t i = MEMBERS; i-- > 0;)
        if (signers >> i & 1) motion_sign(&motion, i, &with[i]);
    next = network.newest;
    upgrade = (struct upgrade){0};
    return motion_judge(&mover, &motion, &network, now_ms, &error);
}

static void hand_over(void)
{
    const uint64_t epoch = network.newest.committee.epoch;
    const struct preblock last = {.epoch = epoch,
                                  .index = 10 * epoch + 10,
                                  .timestamp = now_ms,
                                  .payload = motion.change.root};
    struct quorum quorum = {.count = 3, .signers = {0, 1, 2}};
    struct digest digest;

    preblock_digest(&digest, &last);
    for (uint32_t i = 0; i < quorum.count; i++)
        crypto_sign(&quorum.signatures[i], SCOPE_PREBLOCK, &digest, &keys[i]);
    assert_int_equal(lineage_add_parts(network.lineage, &last, &quorum, motion.change.bytes), OK);
    assert_int_equal(network_refresh(&network, &error), OK);
    next = network.newest;
}

/* What is not the business of member 0. False: there is no more. */
static bool overreach(unsigned way)
{
    if (way == 0) next.committee.members[0].stake++;
    if (way == 1) next.entries[0].name[0] = 'z';
    if (way == 2) next.committee.members[1].key = make_key(&unused);
    if (way == 3) next.entries[1].offline_key = make_key(&unused);
    if (way == 4) next.entries[1].worker.port++;
    if (way == 5) next.committee.count--;
    if (way == 6) next.commit_rule = commit_rule_names[0];
    if (way == 7) upgrade.kernel.bytes[0] = 1;
    if (way == 8) next.header_bytes = HEADER_RAISED_BYTES_MAX;
    if (way == 9) next.quotas[0].daily_bytes = QUOTA_BYTES_MIN;
    if (way == 10) next.lanes = 2;
    return way <= 10;
}

static void motion_beyond_a_members_own_needs_a_quorum(void **state)
{
    (void)state;
    begin();
    for (unsigned way = 0; overreach(way); way++) {
        assert_int_equal(judge(1, offline_keys), ERR_QUORUM);
        overreach(way);
        assert_int_equal(judge(3, offline_keys), ERR_QUORUM);
        overreach(way);
        assert_int_equal(judge(7, offline_keys), OK);
    }
}

static void a_member_alone_cannot_scale_the_windows(void **state)
{
    (void)state;
    begin();
    next.lanes = 4;
    assert_int_equal(judge(7, offline_keys), OK);
    hand_over();
    for (int scales = 0; scales <= 1; scales++) {
        next.entries[0].worker.port++;
        next.has_scaled_windows = scales;
        assert_int_equal(judge(1, offline_keys), scales ? ERR_QUORUM : OK);
    }
}

static void motion_is_for_one_epoch_and_by_offline_keys(void **state)
{
    (void)state;
    begin();
    assert_int_equal(judge(0, keys), ERR_QUORUM);
    assert_int_equal(judge(1, keys), ERR_SIGNATURE);
    assert_int_equal(judge(15, keys), ERR_SIGNATURE);
    assert_int_equal(judge(8, keys), ERR_QUORUM); /* who has no offline key */
    next.entries[0].offline_key = next.entries[1].offline_key;
    assert_int_equal(judge(1, offline_keys), ERR_CONFIG);
    next.committee.epoch++;
    assert_int_equal(judge(7, offline_keys), ERR_EPOCH);
    next.committee.network[0]++;
    assert_int_equal(judge(7, offline_keys), ERR_EPOCH);
}

static void motion_of_one_member_comes_only_so_often(void **state)
{
    (void)state;
    begin();
    for (unsigned i = 0; i < MOTION_OWN_MAX; i++) { /* for kernels: these are nobody's */
        assert_int_equal(judge(7, offline_keys), OK);
        hand_over();
    }
    for (unsigned i = 0; i <= MOTION_OWN_MAX; i++) {
        next.committee.members[0].network_key = make_key(&unused);
        assert_int_equal(judge(1, offline_keys), i < MOTION_OWN_MAX ? OK : ERR_QUORUM);
        if (i < MOTION_OWN_MAX) hand_over();
    }
    assert_int_equal(judge(2, offline_keys), ERR_QUORUM); /* nothing changes */
    next.entries[1].primary.port++;
    assert_int_equal(judge(2, offline_keys), OK);
    now_ms += MOTION_OWN_MS + 1;
    next.entries[0].primary.port++;
    assert_int_equal(judge(1, offline_keys), OK);
}

static void motion_has_no_more_bytes_than_it_needs(void **state)
{
    (void)state;
    begin();
    for (padding = 2; padding-- > 0;) {
        next.entries[0].primary.port++;
        assert_int_equal(judge(1, offline_keys), padding > 0 ? ERR_TOO_LARGE : OK);
        assert_int_equal(judge(7, offline_keys), padding > 0 ? ERR_TOO_LARGE : OK);
    }
    padding = 0;
}

static void only_a_quorum_adds_namespaces_and_nobody_removes_one(void **state)
{
    (void)state;
    begin();
    for (unsigned signers = 1; signers <= 7; signers += 6) {
        next.entries[0].primary.port++;
        next.last_namespace = 2;
        assert_int_equal(judge(signers, offline_keys), signers == 1 ? ERR_QUORUM : OK);
    }
    hand_over();
    for (namespace_t last = 0; last < 4; last++) {
        next.last_namespace = last;
        assert_int_equal(judge(7, offline_keys), last < 2 ? ERR_CONFIG : OK);
        if (last < 2) assert_non_null(strstr(error.text, "namespaces: expected at least 3"));
    }
    next.entries[0].primary.port++;
    assert_int_equal(judge(1, offline_keys), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(motion_beyond_a_members_own_needs_a_quorum),
        cmocka_unit_test(a_member_alone_cannot_scale_the_windows),
        cmocka_unit_test(motion_is_for_one_epoch_and_by_offline_keys),
        cmocka_unit_test(motion_of_one_member_comes_only_so_often),
        cmocka_unit_test(motion_has_no_more_bytes_than_it_needs),
        cmocka_unit_test(only_a_quorum_adds_namespaces_and_nobody_removes_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
