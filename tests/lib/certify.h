/* Certificates for tests that have everybody's keys. */
#ifndef TESTS_LIB_CERTIFY_H
#define TESTS_LIB_CERTIFY_H

#include "common/format/format.h"

/* Signs the certificate's header with `keys` of all members but `without`, or but the next one when that is its author:
 * the author the header itself, the others lists that name it alone. */
static inline void certify_header(struct certificate *certificate,
                                  const struct committee *committee,
                                  const struct secret_key *keys,
                                  uint32_t without)
{
    const authority_t author = certificate->header.author;
    struct digest tree[VOTE_TREE_NODES(VOTE_DEPTH_MAX)] = {0};
    struct vote_list list = {.round = certificate->header.round};
    struct signature signature;

    if (without == author) without = (without + 1) % committee->count;
    header_digest(&list.headers[author], &certificate->header);
    vote_tree_fill(tree, vote_tree_depth(committee), &list);
    vote_tree_hash(tree, vote_tree_depth(committee), list.round);
    certificate_begin(certificate, committee);
    for (authority_t a = 0; a < committee->count; a++) {
        if (a == without) continue;
        if (a == author)
            crypto_sign(&signature, SCOPE_HEADER, &list.headers[author], &keys[a]);
        else
            crypto_sign(&signature, SCOPE_VOTES, &tree[VOTE_TREE_DIGEST], &keys[a]);
        certificate_add(certificate, a, &signature, a == author ? NULL : tree);
    }
}

#endif
