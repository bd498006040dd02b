#include "tests/fuzz/fuzz.h"

#include "consensus/signer/request.h"

/* What a node asks its signer. Nothing but a receipt passes without a claim, and what is signed follows from the claims. */
static void check_votes(const struct request *request, uint8_t depth)
{
    struct digest tree[VOTE_TREE_NODES(VOTE_DEPTH_MAX)];
    struct vote_list list = {.round = request->claims[0].number};

    for (size_t i = 0; i < request->claims_count; i++) {
        const struct claim *claim = &request->claims[i];

        CHECK(claim->subject < AUTHORITIES_MAX && !vote_is_given(&list.headers[claim->subject]));
        CHECK(claim->epoch == request->claims[0].epoch && claim->number == list.round);
        list.headers[claim->subject] = claim->digest;
    }
    vote_tree_fill(tree, depth, &list);
    vote_tree_hash(tree, depth, list.round);
    CHECK(digest_equal(&tree[VOTE_TREE_DIGEST], &request->digest));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const size_t body = REQUEST_HEAD_BYTES - 4;
    struct request request;
    struct digest digest;

    if (request_read(&request, (struct bytes){data, size}) != OK) return 0;
    if (request.scope == REQUEST_FIRST_KEY || request.scope == REQUEST_HAS_KEY ||
        request.scope == REQUEST_NETWORK || request.scope == SCOPE_RECEIPT)
        return 0;
    CHECK(request.claims_count > 0);
    if (request.scope == SCOPE_VOTES) {
        check_votes(&request, data[body]);
        return 0;
    }
    CHECK(size - body != 2 * sizeof digest); /* it could pose as a node of a tree */
    crypto_hash_one(&digest, data + body, size - body);
    CHECK(digest_equal(&digest, &request.digest));
    CHECK(digest_equal(&digest, &request.claims[request.claims_count - 1].digest));
    return 0;
}
