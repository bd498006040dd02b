#include "common/format/votes.h"

#include "common/format/crypto.h"

uint32_t vote_list_count(const struct vote_list *list, uint32_t members)
{
    uint32_t count = 0;

    CHECK(members <= AUTHORITIES_MAX);
    for (uint32_t author = 0; author < members; author++)
        count += vote_is_given(&list->headers[author]);
    return count;
}

/* ---- the tree -------------------------------------------------------------------------------- */

uint8_t vote_tree_depth(const struct committee *committee)
{
    uint8_t depth = 0;

    while (1u << depth < committee->count)
        depth++;
    CHECK(depth <= VOTE_DEPTH_MAX);
    return depth;
}

void vote_tree_fill(struct digest *ret_tree, uint8_t depth, const struct vote_list *list)
{
    for (uint32_t author = 0; author < 1u << depth; author++)
        ret_tree[VOTE_TREE_LEAF(depth, author)] =
            author < AUTHORITIES_MAX ? list->headers[author] : (struct digest){{0}};
}

static struct digest with_round(round_t round, const struct digest *root)
{
    uint8_t memory[8 + sizeof *root];
    struct writer writer = writer_make(memory, sizeof memory);
    struct digest digest;

    writer_u64(&writer, round);
    writer_copy(&writer, root, sizeof *root);
    crypto_hash_one(&digest, memory, sizeof memory);
    return digest;
}

void vote_tree_hash(struct digest *tree, uint8_t depth, round_t round)
{
    for (size_t node = VOTE_TREE_LEAF(depth, 0) - 1; node > 0; node--)
        crypto_hash_one(&tree[node], &tree[2 * node], 2 * sizeof *tree);
    tree[VOTE_TREE_DIGEST] = with_round(round, &tree[1]);
}

void vote_list_digest(struct digest *ret_digest,
                      const struct vote_list *list,
                      const struct committee *committee)
{
    struct digest tree[VOTE_TREE_NODES(VOTE_DEPTH_MAX)];
    const uint8_t depth = vote_tree_depth(committee);

    vote_tree_fill(tree, depth, list);
    vote_tree_hash(tree, depth, list->round);
    *ret_digest = tree[VOTE_TREE_DIGEST];
}

/* ---- making certificates --------------------------------------------------------------------- */

void certificate_begin(struct certificate *certificate, const struct committee *committee)
{
    certificate->quorum.count = 0;
    certificate->paths.count = 0;
    certificate->paths.depth = vote_tree_depth(committee);
}

/* The number of the path to the author's leaf: of an equal one, or a new one. */
static uint8_t add_path(struct vote_paths *paths, const struct digest *tree, authority_t author)
{
    struct digest *path = &paths->siblings[paths->count * paths->depth];

    for (uint32_t level = 0; level < paths->depth; level++)
        path[level] = tree[VOTE_TREE_LEAF(paths->depth, author) >> level ^ 1];
    for (uint8_t i = 0; i < paths->count; i++)
        if (memcmp(&paths->siblings[i * paths->depth], path, paths->depth * sizeof *path) == 0)
            return i + 1;
    return ++paths->count;
}

void certificate_add(struct certificate *certificate,
                     authority_t signer,
                     const struct signature *signature,
                     const struct digest *tree)
{
    struct quorum *quorum = &certificate->quorum;
    const uint32_t at = quorum->count++;

    CHECK(signer < AUTHORITIES_MAX);
    CHECK(at == 0 || quorum->signers[at - 1] < signer);
    quorum->signers[at] = (uint8_t)signer;
    quorum->signatures[at] = *signature;
    certificate->paths.numbers[at] =
        tree == NULL ? 0 : add_path(&certificate->paths, tree, certificate->header.author);
}

/* ---- checking them --------------------------------------------------------------------------- */

static struct digest follow_path(const struct certificate *certificate,
                                 uint32_t index,
                                 const struct digest *leaf)
{
    const struct vote_paths *paths = &certificate->paths;
    struct digest node = *leaf;

    for (uint32_t level = 0; level < paths->depth; level++) {
        const uint32_t side = (uint32_t)certificate->header.author >> level & 1;
        struct digest children[2];

        children[side] = node;
        children[side ^ 1] = paths->siblings[index * paths->depth + level];
        crypto_hash_one(&node, children, sizeof children);
    }
    return with_round(certificate->header.round, &node);
}

static bool list_is_signed(struct vote_memo *memo,
                           const struct digest *digest,
                           authority_t signer,
                           const struct public_key *key,
                           const struct signature *signature)
{
    if (memo != NULL && authority_set_has(&memo->known, signer) &&
        digest_equal(&memo->digests[signer], digest) &&
        memcmp(&memo->signatures[signer], signature, sizeof *signature) == 0)
        return true;
    if (!crypto_verify(SCOPE_VOTES, digest, key, signature)) return false;
    if (memo == NULL) return true;
    authority_set_add(&memo->known, signer);
    memo->digests[signer] = *digest;
    memo->signatures[signer] = *signature;
    return true;
}

static bool author_signs(const struct certificate *certificate)
{
    for (uint32_t i = 0; i < certificate->quorum.count; i++)
        if (certificate->quorum.signers[i] == certificate->header.author) return true;
    return false;
}

enum status certificate_verify(const struct certificate *certificate,
                               struct vote_memo *memo,
                               const struct digest *digest,
                               const struct committee *committee)
{
    const struct quorum *quorum = &certificate->quorum;
    const struct vote_paths *paths = &certificate->paths;
    const enum status status = committee_verify_signers(committee, quorum);
    struct digest digests[AUTHORITIES_MAX];

    if (status != OK) return status;
    if (!author_signs(certificate)) return ERR_QUORUM;
    if (paths->depth != vote_tree_depth(committee)) return ERR_MALFORMED;
    for (uint32_t i = 0; i < paths->count; i++)
        digests[i] = follow_path(certificate, i, digest);
    for (uint32_t i = 0; i < quorum->count; i++) {
        const struct public_key *key = &committee->members[quorum->signers[i]].key;
        const uint8_t number = paths->numbers[i];

        CHECK(number <= paths->count);
        const bool valid = number == 0
                               ? crypto_verify(SCOPE_HEADER, digest, key, &quorum->signatures[i])
                               : list_is_signed(memo, &digests[number - 1], quorum->signers[i], key,
                                                &quorum->signatures[i]);
        if (!valid) return ERR_SIGNATURE;
    }
    return OK;
}
