/* Certifier and voter: certificates from headers and votes, one vote for ever. */
#include "consensus/core/certifier.h"

#include <stdlib.h>

#include "common/format/codec.h"
#include "common/format/crypto.h"
#include "consensus/core/voter.h"
#include "tests/unit/unit.h"

#define NODES 4u

struct fixture {
    struct committee committee;
    struct secret_key keys[NODES];
    struct certifier certifier;
    struct voter voter;
    struct batch_table batches;
    struct dag *dag;
    struct orderer *orderer;
    struct authority_set implied[DAG_ROUNDS];
    void *memory;
    void *dag_memory;
    void *orderer_memory;
};

static void place(struct fixture *fixture, struct region *region)
{
    certifier_place(&fixture->certifier, region, &fixture->committee);
    voter_place(&fixture->voter, region, &fixture->committee);
    batch_table_place(&fixture->batches, region, &fixture->committee, 0, 1);
}

static int fixture_open(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    struct region region = region_make(NULL, 0);

    assert_non_null(fixture);
    fixture->committee.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        uint8_t seed[32] = {(uint8_t)(i + 1)};
        struct secret_key secret;

        crypto_key_pair(&fixture->committee.members[i].key, &fixture->keys[i], seed);
        seed[1] = 1;
        crypto_key_pair(&fixture->committee.members[i].network_key, &secret, seed);
        fixture->committee.members[i].stake = 1;
    }
    assert_int_equal(committee_finish(&fixture->committee), OK);
    place(fixture, &region);
    fixture->memory = aligned_alloc(64, region.used);
    assert_non_null(fixture->memory);
    memset(fixture->memory, 0, region.used);
    region = region_make(fixture->memory, region.used);
    place(fixture, &region);
    fixture->dag_memory = aligned_alloc(64, (dag_bytes(NODES, DAG_ROUNDS) + 63) / 64 * 64);
    assert_non_null(fixture->dag_memory);
    memset(fixture->dag_memory, 0, dag_bytes(NODES, DAG_ROUNDS));
    dag_init(&fixture->dag, fixture->dag_memory, &fixture->committee, DAG_ROUNDS);
    struct orderer_options options =
        orderer_options_default(&fixture->committee, &(struct commit_parameters){.stride = 1});
    fixture->orderer_memory = aligned_alloc(64, (orderer_bytes(&options) + 63) / 64 * 64);
    assert_non_null(fixture->orderer_memory);
    memset(fixture->orderer_memory, 0, orderer_bytes(&options));
    orderer_init(&fixture->orderer, fixture->orderer_memory, &options);
    *state = fixture;
    return 0;
}

static int fixture_close(void **state)
{
    struct fixture *fixture = *state;

    certifier_check(&fixture->certifier);
    voter_check(&fixture->voter);
    free(fixture->memory);
    free(fixture->dag_memory);
    free(fixture->orderer_memory);
    free(fixture);
    return 0;
}

static int digest_order(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct digest));
}

/* A header of round 1; `salt` tells twins apart. */
static void header_make(const struct fixture *fixture,
                        struct header *ret_header,
                        struct digest *ret_digest,
                        authority_t author,
                        uint64_t salt)
{
    memset(ret_header, 0, sizeof *ret_header);
    ret_header->author = author;
    ret_header->round = 1;
    ret_header->epoch = fixture->committee.epoch;
    ret_header->created_at = 1000 + salt;
    ret_header->parents_count = NODES;
    for (authority_t i = 0; i < NODES; i++) {
        committee_genesis(&ret_header->parents[i], &fixture->committee, i);
    }
    qsort(ret_header->parents, NODES, sizeof(struct digest), digest_order);
    header_digest(ret_digest, ret_header);
}

static struct signature sign(const struct fixture *fixture,
                             uint32_t by,
                             const struct digest *digest)
{
    struct signature signature;

    crypto_sign(&signature, SCOPE_HEADER, digest, &fixture->keys[by]);
    return signature;
}

/* A list of round 1 for the digests of all authors, signed with the key of `signer`. */
static enum status add_list(struct fixture *fixture,
                            authority_t voter,
                            authority_t signer,
                            const struct digest *digests)
{
    struct vote_list list = {.round = 1, .voter = voter};
    struct digest root;

    memcpy(list.headers, digests, NODES * sizeof *digests);
    vote_list_digest(&root, &list, &fixture->committee);
    crypto_sign(&list.signature, SCOPE_VOTES, &root, &fixture->keys[signer]);
    return certifier_add_list(&fixture->certifier, &list);
}

static enum status add_header(struct fixture *fixture,
                              const struct header *header,
                              const struct digest *digest)
{
    struct signature signature = sign(fixture, header->author, digest);

    return certifier_add_header(&fixture->certifier, header, digest, &signature, false);
}

static struct certificate certificate; /* made last */
static struct authority_set bad;       /* found on the way */

/* Whatever is made must hold before anybody. */
static bool certify(struct fixture *fixture, authority_t author, const struct digest *digests)
{
    struct certifier_slot *slot = certifier_slot(&fixture->certifier, 1, author);

    assert_non_null(slot);
    if (!certifier_certify(&fixture->certifier, &certificate, &bad, slot, &digests[author]))
        return false;
    assert_int_equal(certificate_verify(&certificate, NULL, &digests[author], &fixture->committee),
                     OK);
    return true;
}

static void add_round(struct fixture *fixture, struct digest *ret_digests)
{
    struct header header;

    for (authority_t a = 0; a < NODES; a++) {
        header_make(fixture, &header, &ret_digests[a], a, 0);
        assert_int_equal(add_header(fixture, &header, &ret_digests[a]), OK);
        assert_int_equal(add_header(fixture, &header, &ret_digests[a]), ERR_DUPLICATE);
    }
}

static void a_round_costs_one_check_for_each_member(void **state)
{
    struct fixture *fixture = *state;
    struct digest digests[NODES];

    add_round(fixture, digests);
    assert_int_equal(add_list(fixture, 1, 1, digests), OK);
    assert_int_equal(add_list(fixture, 1, 1, digests), ERR_DUPLICATE);
    assert_int_equal(add_list(fixture, 3, 3, digests), OK);
    assert_false(certify(fixture, 2, digests));
    assert_int_equal(fixture->certifier.verified, 0); /* not before it could be enough */
    assert_int_equal(add_list(fixture, 0, 0, digests), OK);
    for (authority_t a = 0; a < NODES; a++) {
        assert_true(certify(fixture, a, digests));
        assert_true(authority_set_is_empty(&bad));
        assert_int_equal(certificate.paths.count, 1);
    }
    assert_int_equal(add_list(fixture, 2, 2, digests), OK);
    assert_false(certify(fixture, 2, digests));
    assert_int_equal(fixture->certifier.verified, NODES);
}

static void bad_vote_is_reported_and_makes_room_for_the_real_one(void **state)
{
    struct fixture *fixture = *state;
    struct digest digests[NODES];

    add_round(fixture, digests);
    assert_int_equal(add_list(fixture, 1, 0, digests), OK);
    assert_int_equal(add_list(fixture, 2, 2, digests), OK);
    assert_int_equal(add_list(fixture, 3, 3, digests), OK);
    assert_false(certify(fixture, 2, digests));
    assert_true(authority_set_has(&bad, 1));
    assert_false(authority_set_has(&bad, 3));
    digests[0] = (struct digest){{0}};
    assert_int_equal(add_list(fixture, 1, 1, digests), OK);
    assert_true(certify(fixture, 2, digests));
    assert_int_equal(certificate.paths.count, 2);
}

/* Member 3 sends as many votes as a checked list has, but other ones, with its signature on that list. */
static void only_an_equal_list_shares_a_checked_tree(void **state)
{
    struct fixture *fixture = *state;
    struct digest digests[NODES], root;
    struct vote_list list = {.round = 1, .voter = 3};

    add_round(fixture, digests);
    assert_int_equal(add_list(fixture, 0, 0, digests), OK);
    assert_int_equal(add_list(fixture, 1, 1, digests), OK);
    memcpy(list.headers, digests, sizeof digests);
    vote_list_digest(&root, &list, &fixture->committee);
    crypto_sign(&list.signature, SCOPE_VOTES, &root, &fixture->keys[3]);
    list.headers[NODES - 1].bytes[31] ^= 1;
    assert_int_equal(certifier_add_list(&fixture->certifier, &list), OK);
    assert_false(certify(fixture, 0, digests));
    assert_true(authority_set_has(&bad, 3));
    assert_int_equal(add_list(fixture, 3, 3, list.headers), OK);
    assert_true(certify(fixture, 0, digests));
    assert_int_equal(certificate.paths.count, 2);
}

/* The thief speaks on member 2's link, and all the others vote for what he says. */
static void a_stolen_network_key_gets_nothing_certified(void **state)
{
    struct fixture *fixture = *state;
    struct digest digests[NODES] = {0};
    struct header header;

    header_make(fixture, &header, &digests[2], 2, 0);
    const struct signature forged = sign(fixture, 0, &digests[2]);
    assert_int_equal(
        certifier_add_header(&fixture->certifier, &header, &digests[2], &forged, false), OK);
    for (authority_t a = 0; a < NODES; a++)
        assert_int_equal(add_list(fixture, a, a == 2 ? 0 : a, digests), OK);
    assert_false(certify(fixture, 2, digests));
    assert_true(authority_set_has(&bad, 2));
    /* Nor can he make a certificate of their lists himself. */
    certificate.header = header;
    certificate_begin(&certificate, &fixture->committee);
    for (authority_t a = 0; a < NODES; a++) {
        struct certifier_list *list = &certifier_slot(&fixture->certifier, 1, a)->unchecked;

        vote_tree_hash(list->tree, fixture->certifier.depth, 1);
        if (a != 2) certificate_add(&certificate, a, &list->signature, list->tree);
    }
    assert_int_equal(committee_verify_signers(&fixture->committee, &certificate.quorum), OK);
    assert_int_equal(certificate_verify(&certificate, NULL, &digests[2], &fixture->committee),
                     ERR_QUORUM);
}

/* Also for who remembers the lists as good. */
static void no_byte_of_a_certificate_can_be_changed(void **state)
{
    static uint8_t memory[CERTIFICATE_BYTES_MAX];
    static struct vote_memo memo;
    struct writer writer = writer_make(memory, sizeof memory);
    struct fixture *fixture = *state;
    struct digest digests[NODES];

    add_round(fixture, digests);
    for (authority_t a = 0; a < 3; a++)
        assert_int_equal(add_list(fixture, a, a, digests), OK);
    assert_true(certify(fixture, 3, digests));
    assert_int_equal(certificate_verify(&certificate, &memo, &digests[3], &fixture->committee), OK);
    certificate_encode(&writer, &certificate);
    for (size_t i = 0; i < writer.len; i++) {
        struct reader reader = reader_make(memory, writer.len);

        memory[i] ^= 1;
        certificate_decode(&certificate, &reader);
        memory[i] ^= 1;
        if (!reader_done(&reader)) continue;
        header_digest(&digests[3], &certificate.header);
        assert_int_not_equal(
            certificate_verify(&certificate, &memo, &digests[3], &fixture->committee), OK);
    }
}

static void second_header_enters_only_when_honest_votes_name_it(void **state)
{
    struct fixture *fixture = *state;
    struct digest digests[NODES];
    struct digest unknown;
    struct header second;

    add_round(fixture, digests);
    struct certifier_slot *slot = certifier_slot(&fixture->certifier, 1, 2);
    header_make(fixture, &second, &digests[2], 2, 1);
    assert_int_equal(add_header(fixture, &second, &digests[2]), ERR_CONFLICT);
    assert_int_equal(add_list(fixture, 1, 1, digests), OK);
    assert_false(certifier_unknown(&fixture->certifier, &unknown, slot));
    assert_int_equal(add_list(fixture, 3, 3, digests), OK);
    assert_true(certifier_unknown(&fixture->certifier, &unknown, slot));
    assert_memory_equal(unknown.bytes, digests[2].bytes, 32);
    assert_int_equal(add_header(fixture, &second, &digests[2]), OK);
    assert_int_equal(add_list(fixture, 2, 2, digests), OK);
    assert_true(certify(fixture, 2, digests));
}

static void voter_never_votes_for_two_headers(void **state)
{
    struct fixture *fixture = *state;
    struct vote_context context = {.dag = fixture->dag,
                                   .header_bytes = HEADER_PAYLOAD_BYTES_MAX,
                                   .batches = &fixture->batches,
                                   .orderer = fixture->orderer,
                                   .implied = fixture->implied,
                                   .wall_ms = 1000,
                                   .tolerance_ms = 1000};
    struct header first;
    struct header second;
    struct vertex_ref ref = {.round = 1, .author = 2};
    struct digest two;

    header_make(fixture, &first, &ref.digest, 2, 0);
    header_make(fixture, &second, &two, 2, 1);
    assert_int_equal(voter_judge(&fixture->voter, &context, &first, &ref.digest), VOTE_GIVE);
    voter_record(&fixture->voter, &ref); /* as recovery does */
    assert_int_equal(voter_judge(&fixture->voter, &context, &first, &ref.digest), VOTE_REPEAT);
    assert_int_equal(voter_judge(&fixture->voter, &context, &second, &two), VOTE_NEVER_OTHER);
    /* Rounds whose records left the memory are not voted for, whatever was forgotten. */
    ref.round = 1 + VOTER_ROUNDS;
    voter_record(&fixture->voter, &ref);
    assert_int_equal(voter_judge(&fixture->voter, &context, &second, &two), VOTE_NEVER_STALE);
}

static void voter_keeps_every_rule(void **state)
{
    struct fixture *fixture = *state;
    struct vote_context context = {.dag = fixture->dag,
                                   .header_bytes = HEADER_PAYLOAD_BYTES_MAX,
                                   .batches = &fixture->batches,
                                   .orderer = fixture->orderer,
                                   .implied = fixture->implied,
                                   .wall_ms = 1000,
                                   .tolerance_ms = 1000};
    struct batch_stored stored = {.info.id = {2, 1}, .bytes = 10, .transactions = 1};
    struct header header;
    struct header changed;
    struct digest digest;
    uint32_t entry;

    header_make(fixture, &header, &digest, 2, 0);
    changed = header;
    changed.created_at = 2001;
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_WAIT_CLOCK);
    changed = header;
    changed.parents_count--;
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_NEVER_PARENTS);
    changed = header;
    changed.round = 2;
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_WAIT_PARENTS);
    changed = header;
    changed.payload_count = 1;
    changed.payload[0] = (struct batch_info){digest, {2, 1}};
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_WAIT_BATCHES);
    stored.info.digest = digest;
    assert_int_equal(batch_table_store(&fixture->batches, &entry, &stored, 1, 0), OK);
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_GIVE);
    context.header_bytes = stored.bytes;
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_GIVE);
    context.header_bytes--;
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_NEVER_SIZE);
    changed.payload[0].id.number = 2; /* its bytes say otherwise */
    assert_int_equal(voter_judge(&fixture->voter, &context, &changed, &digest), VOTE_NEVER_BATCHES);
    context.floor = 1;
    assert_int_equal(voter_judge(&fixture->voter, &context, &header, &digest), VOTE_NEVER_STALE);
}

/* Puts the headers of round 1 of `count` authors into the DAG; fills in a header of round 2. */
static void second_round(struct fixture *fixture,
                         struct header *ret_header,
                         struct digest *ret_digest,
                         authority_t count)
{
    struct digest parents[NODES];
    struct header header;

    for (authority_t i = 0; i < count; i++) {
        header_make(fixture, &header, &parents[i], i, 5);
        assert_int_equal(dag_insert(fixture->dag, &header, &parents[i]), OK);
    }
    header_make(fixture, ret_header, ret_digest, 3, 9);
    ret_header->round = 2;
    ret_header->parents_count = count;
    qsort(parents, count, sizeof(struct digest), digest_order);
    memcpy(ret_header->parents, parents, sizeof(struct digest) * count);
    header_digest(ret_digest, ret_header);
}

static void voter_wants_a_quorum_of_checked_parents(void **state)
{
    struct fixture *fixture = *state;
    struct vote_context context = {.dag = fixture->dag,
                                   .header_bytes = HEADER_PAYLOAD_BYTES_MAX,
                                   .batches = &fixture->batches,
                                   .orderer = fixture->orderer,
                                   .implied = fixture->implied,
                                   .wall_ms = 1000,
                                   .tolerance_ms = 1000};
    struct header header;
    struct digest digest;

    second_round(fixture, &header, &digest, 3);
    assert_int_equal(voter_judge(&fixture->voter, &context, &header, &digest), VOTE_GIVE);
    authority_set_add(&fixture->implied[1], 1);
    assert_int_equal(voter_judge(&fixture->voter, &context, &header, &digest), VOTE_WAIT_PARENTS);
    authority_set_remove(&fixture->implied[1], 1);
    header.created_at = 1004; /* its parents were created at 1005 */
    assert_int_equal(voter_judge(&fixture->voter, &context, &header, &digest), VOTE_NEVER_TIME);
    header.created_at = 1009;
    header.parents_count = 2;
    assert_int_equal(voter_judge(&fixture->voter, &context, &header, &digest), VOTE_NEVER_PARENTS);
    dag_collect(fixture->dag, 1);
    assert_int_equal(voter_judge(&fixture->voter, &context, &header, &digest), VOTE_NEVER_STALE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_stolen_network_key_gets_nothing_certified, fixture_open,
                                        fixture_close),
        cmocka_unit_test_setup_teardown(no_byte_of_a_certificate_can_be_changed, fixture_open,
                                        fixture_close),
        cmocka_unit_test_setup_teardown(a_round_costs_one_check_for_each_member, fixture_open,
                                        fixture_close),
        cmocka_unit_test_setup_teardown(bad_vote_is_reported_and_makes_room_for_the_real_one,
                                        fixture_open, fixture_close),
        cmocka_unit_test_setup_teardown(only_an_equal_list_shares_a_checked_tree, fixture_open,
                                        fixture_close),
        cmocka_unit_test_setup_teardown(second_header_enters_only_when_honest_votes_name_it,
                                        fixture_open, fixture_close),
        cmocka_unit_test_setup_teardown(voter_never_votes_for_two_headers, fixture_open,
                                        fixture_close),
        cmocka_unit_test_setup_teardown(voter_keeps_every_rule, fixture_open, fixture_close),
        cmocka_unit_test_setup_teardown(voter_wants_a_quorum_of_checked_parents, fixture_open,
                                        fixture_close),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
