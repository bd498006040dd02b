#include "consensus/core/certifier.h"

#include "common/format/format.h"

void certifier_place(struct certifier *certifier,
                     struct region *region,
                     const struct committee *committee)
{
    const size_t slots = CERTIFIER_ROUNDS * (size_t)committee->count;
    const size_t nodes = VOTE_TREE_NODES(vote_tree_depth(committee));
    struct header *headers;
    struct digest *trees;

    CHECK(committee->count >= 1);
    certifier->committee = committee;
    certifier->depth = vote_tree_depth(committee);
    certifier->verified = 0;
    certifier->slots = region_take(region, sizeof *certifier->slots * slots);
    trees = region_take(region, sizeof *trees * slots * 2 * nodes);
    headers = region_take(region, sizeof *headers * slots * CERTIFIER_HEADERS);
    if (region->base == NULL) return;
    for (size_t i = 0; i < slots; i++) {
        certifier->slots[i].checked.tree = trees + 2 * i * nodes;
        certifier->slots[i].unchecked.tree = trees + (2 * i + 1) * nodes;
        for (size_t j = 0; j < CERTIFIER_HEADERS; j++) {
            certifier->slots[i].headers[j].header = headers + i * CERTIFIER_HEADERS + j;
        }
    }
}

static struct certifier_slot *slot_place(const struct certifier *certifier,
                                         round_t round,
                                         authority_t author)
{
    CHECK(author < certifier->committee->count);
    return &certifier
                ->slots[(size_t)(round % CERTIFIER_ROUNDS) * certifier->committee->count + author];
}

struct certifier_slot *certifier_slot(const struct certifier *certifier,
                                      round_t round,
                                      authority_t author)
{
    struct certifier_slot *slot = slot_place(certifier, round, author);

    return round > 0 && slot->round == round ? slot : NULL;
}

/* The slot for writing: a lower round in its place gives way, with all its slots. NULL when a higher one is there. */
static struct certifier_slot *slot_claim(struct certifier *certifier,
                                         round_t round,
                                         authority_t author)
{
    const round_t before = slot_place(certifier, round, author)->round;

    CHECK(round > 0);
    for (authority_t a = 0; a < certifier->committee->count && before < round; a++) {
        struct certifier_slot *slot = slot_place(certifier, round, a);

        slot->round = round;
        slot->author = a;
        slot->headers_count = 0;
        slot->certified = false;
        slot->evidence = false;
        slot->named = false;
        slot->checked.count = 0;
        slot->unchecked.count = 0;
    }
    return certifier_slot(certifier, round, author);
}

/* ---- headers --------------------------------------------------------------------------------- */

struct certifier_header *certifier_find(struct certifier_slot *slot, const struct digest *digest)
{
    for (uint32_t i = 0; i < slot->headers_count; i++) {
        if (digest_equal(&slot->headers[i].digest, digest)) return &slot->headers[i];
    }
    return NULL;
}

enum status certifier_add_header(struct certifier *certifier,
                                 const struct header *header,
                                 const struct digest *digest,
                                 const struct signature *signature,
                                 bool verified)
{
    struct certifier_slot *slot = slot_claim(certifier, header->round, header->author);
    struct certifier_header *place;

    if (slot == NULL) return ERR_STALE;
    if (certifier_find(slot, digest) != NULL) return ERR_DUPLICATE;
    if (slot->headers_count > 0 &&
        certifier_named_stake(certifier, slot, digest) < certifier->committee->validity) {
        return ERR_CONFLICT;
    }
    if (slot->headers_count == CERTIFIER_HEADERS) return ERR_CONFLICT;
    place = &slot->headers[slot->headers_count++];
    place->digest = *digest;
    place->signature = *signature;
    place->state = verified ? SIGNATURE_VALID : SIGNATURE_UNCHECKED;
    *place->header = *header;
    CHECK(slot->headers_count <= CERTIFIER_HEADERS);
    return OK;
}

static bool verify(struct certifier *certifier,
                   enum crypto_scope scope,
                   const struct digest *digest,
                   authority_t signer,
                   const struct signature *signature)
{
    certifier->verified++;
    return crypto_verify(scope, digest, &certifier->committee->members[signer].key, signature);
}

bool certifier_is_signed(struct certifier *certifier, struct certifier_header *known)
{
    if (known->state == SIGNATURE_UNCHECKED) {
        const bool valid = verify(certifier, SCOPE_HEADER, &known->digest, known->header->author,
                                  &known->signature);

        known->state = valid ? SIGNATURE_VALID : SIGNATURE_BAD;
    }
    return known->state == SIGNATURE_VALID;
}

/* ---- lists ----------------------------------------------------------------------------------- */

static const struct certifier_list *longest_list(const struct certifier_slot *voter)
{
    return voter->unchecked.count > 0 ? &voter->unchecked : &voter->checked;
}

enum status certifier_add_list(struct certifier *certifier, const struct vote_list *list)
{
    struct certifier_slot *voter = slot_claim(certifier, list->round, list->voter);
    const uint32_t count = vote_list_count(list, certifier->committee->count);

    if (voter == NULL) return ERR_STALE;
    if (count <= longest_list(voter)->count) return ERR_DUPLICATE;
    voter->unchecked.count = count;
    voter->unchecked.signature = list->signature;
    vote_tree_fill(voter->unchecked.tree, certifier->depth, list);
    return OK;
}

static void note_checked(struct certifier_slot *voter)
{
    struct digest *unused = voter->checked.tree;

    CHECK(voter->unchecked.count > voter->checked.count);
    voter->checked = voter->unchecked;
    voter->unchecked = (struct certifier_list){.tree = unused};
}

/* Most members vote for the same headers, so a checked list of the round usually has the tree already. */
static void hash_unchecked(const struct certifier *certifier, struct certifier_slot *voter)
{
    struct digest *tree = voter->unchecked.tree;
    const size_t inner = VOTE_TREE_LEAF(certifier->depth, 0); /* as many as there are leaves */

    CHECK(voter->unchecked.count > 0);
    for (authority_t a = 0; a < certifier->committee->count; a++) {
        const struct certifier_slot *other = certifier_slot(certifier, voter->round, a);

        if (other == NULL || other->checked.count != voter->unchecked.count) continue;
        if (memcmp(other->checked.tree + inner, tree + inner, inner * sizeof *tree) != 0) continue;
        memcpy(tree, other->checked.tree, inner * sizeof *tree);
        return;
    }
    vote_tree_hash(tree, certifier->depth, voter->round);
}

enum status certifier_sign_list(struct certifier *certifier,
                                const struct vote_list *list,
                                const struct secret_key *key)
{
    struct certifier_slot *voter = slot_place(certifier, list->round, list->voter);
    const enum status status = certifier_add_list(certifier, list);

    if (status != OK) return status;
    hash_unchecked(certifier, voter);
    if (key != NULL)
        crypto_sign(&voter->unchecked.signature, SCOPE_VOTES,
                    &voter->unchecked.tree[VOTE_TREE_DIGEST], key);
    note_checked(voter);
    return OK;
}

/* The unchecked list becomes the checked one, or goes. */
static void check_list(struct certifier *certifier,
                       struct authority_set *bad,
                       struct certifier_slot *voter)
{
    struct certifier_list *list = &voter->unchecked;

    hash_unchecked(certifier, voter);
    if (verify(certifier, SCOPE_VOTES, &list->tree[VOTE_TREE_DIGEST], voter->author,
               &list->signature)) {
        note_checked(voter);
    } else {
        list->count = 0;
        authority_set_add(bad, voter->author);
    }
}

bool certifier_get_list(const struct certifier *certifier,
                        struct vote_list *ret_list,
                        round_t round,
                        authority_t voter)
{
    const struct certifier_slot *slot = certifier_slot(certifier, round, voter);
    const struct certifier_list *list = slot == NULL ? NULL : longest_list(slot);

    if (list == NULL || list->count == 0) return false;
    *ret_list = (struct vote_list){.round = round, .voter = voter, .signature = list->signature};
    memcpy(ret_list->headers, &list->tree[VOTE_TREE_LEAF(certifier->depth, 0)],
           sizeof *list->tree * certifier->committee->count);
    return true;
}

const struct digest *certifier_vote(const struct certifier *certifier,
                                    const struct certifier_slot *slot,
                                    authority_t voter)
{
    const struct certifier_list *list = longest_list(slot_place(certifier, slot->round, voter));
    const struct digest *leaf = &list->tree[VOTE_TREE_LEAF(certifier->depth, slot->author)];

    return list->count > 0 && vote_is_given(leaf) ? leaf : NULL;
}

stake_t certifier_named_stake(const struct certifier *certifier,
                              const struct certifier_slot *slot,
                              const struct digest *digest)
{
    stake_t stake = 0;

    for (authority_t a = 0; a < certifier->committee->count; a++) {
        const struct digest *vote = certifier_vote(certifier, slot, a);

        if (vote != NULL && digest_equal(vote, digest))
            stake += certifier->committee->members[a].stake;
    }
    CHECK(stake <= certifier->committee->total);
    return stake;
}

bool certifier_unknown(const struct certifier *certifier,
                       struct digest *ret_digest,
                       struct certifier_slot *slot)
{
    if (slot->certified) return false;
    for (authority_t a = 0; a < certifier->committee->count; a++) {
        const struct digest *vote = certifier_vote(certifier, slot, a);

        if (vote == NULL || certifier_find(slot, vote) != NULL) continue;
        if (certifier_named_stake(certifier, slot, vote) >= certifier->committee->validity) {
            *ret_digest = *vote;
            return true;
        }
    }
    return false;
}

/* ---- certificates ---------------------------------------------------------------------------- */

static bool list_names(const struct certifier *certifier,
                       const struct certifier_list *list,
                       const struct certifier_header *known)
{
    return list->count > 0 &&
           digest_equal(&list->tree[VOTE_TREE_LEAF(certifier->depth, known->header->author)],
                        &known->digest);
}

/* True when a checked signature of the author is for the header. Its list is tried first: that serves others, too. */
static bool check_author(struct certifier *certifier,
                         struct authority_set *bad,
                         struct certifier_slot *slot,
                         struct certifier_header *known)
{
    if (known->state == SIGNATURE_VALID || list_names(certifier, &slot->checked, known))
        return true;
    if (list_names(certifier, &slot->unchecked, known)) check_list(certifier, bad, slot);
    if (list_names(certifier, &slot->checked, known)) return true;
    if (known->state == SIGNATURE_UNCHECKED && !certifier_is_signed(certifier, known))
        authority_set_add(bad, slot->author);
    return known->state == SIGNATURE_VALID;
}

/* Adds to `signers` whose checked lists name the header, until they are a quorum: false when they are too few. Then
 * `ret_next` has the longest list that would help if it were checked, or NULL. */
static bool gather(const struct certifier *certifier,
                   struct certifier_slot **ret_next,
                   struct authority_set *signers,
                   const struct certifier_header *known)
{
    const struct committee *committee = certifier->committee;
    stake_t stake = committee_stake(committee, signers);

    *ret_next = NULL;
    for (authority_t a = 0; a < committee->count && stake < committee->quorum; a++) {
        struct certifier_slot *voter = slot_place(certifier, known->header->round, a);

        if (authority_set_has(signers, a)) continue;
        if (list_names(certifier, &voter->checked, known)) {
            authority_set_add(signers, a);
            stake += committee->members[a].stake;
        } else if (list_names(certifier, &voter->unchecked, known) &&
                   (*ret_next == NULL || voter->unchecked.count > (*ret_next)->unchecked.count)) {
            *ret_next = voter;
        }
    }
    return stake >= committee->quorum;
}

static void assemble(const struct certifier *certifier,
                     struct certificate *ret_certificate,
                     const struct authority_set *signers,
                     const struct certifier_header *known)
{
    ret_certificate->header = *known->header;
    certificate_begin(ret_certificate, certifier->committee);
    for (authority_t a = 0; a < certifier->committee->count; a++) {
        const struct certifier_list *list =
            &slot_place(certifier, known->header->round, a)->checked;

        if (!authority_set_has(signers, a)) continue;
        if (list_names(certifier, list, known)) {
            certificate_add(ret_certificate, a, &list->signature, list->tree);
            continue;
        }
        CHECK(a == known->header->author);
        CHECK(known->state == SIGNATURE_VALID);
        certificate_add(ret_certificate, a, &known->signature, NULL);
    }
}

bool certifier_certify(struct certifier *certifier,
                       struct certificate *ret_certificate,
                       struct authority_set *ret_bad,
                       struct certifier_slot *slot,
                       const struct digest *digest)
{
    struct certifier_header *known = certifier_find(slot, digest);
    struct authority_set signers = {{0, 0}};
    struct certifier_slot *next;

    CHECK(slot->round > 0);
    *ret_bad = (struct authority_set){{0, 0}};
    if (known == NULL || slot->certified) return false;
    if (certifier_named_stake(certifier, slot, digest) < certifier->committee->quorum) return false;
    if (!check_author(certifier, ret_bad, slot, known)) return false;
    authority_set_add(&signers, slot->author);
    while (!gather(certifier, &next, &signers, known)) {
        if (next == NULL) return false;
        check_list(certifier, ret_bad, next);
    }
    assemble(certifier, ret_certificate, &signers, known);
    slot->certified = true;
    return true;
}

void certifier_check(const struct certifier *certifier)
{
    size_t slots = CERTIFIER_ROUNDS * (size_t)certifier->committee->count;

    for (size_t i = 0; i < slots; i++) {
        const struct certifier_slot *slot = &certifier->slots[i];

        if (slot->round == 0) continue;
        CHECK(slot->headers_count <= CERTIFIER_HEADERS);
        CHECK(slot->unchecked.count == 0 || slot->unchecked.count > slot->checked.count);
        CHECK(slot->author == i % certifier->committee->count);
        CHECK(slot->round % CERTIFIER_ROUNDS == i / certifier->committee->count);
        for (uint32_t j = 0; j < slot->headers_count; j++) {
            CHECK(slot->headers[j].header->round == slot->round);
            CHECK(slot->headers[j].header->author == slot->author);
        }
    }
}
