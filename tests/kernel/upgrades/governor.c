/* The governance of the rollup of world.h, and the chains that it names. */
#include "tests/kernel/upgrades/world.h"

struct chain successor, former;

void govern_as(uint8_t sender, struct blob *decision)
{
    struct blob micheline = {0};

    blob_add(&micheline, "\5\5\12", 3);
    blob_big(&micheline, decision->len, 4);
    blob_add(&micheline, decision->data, decision->len);
    from_contract(sender, &micheline);
    blob_free(decision);
}

static void govern_root(const uint8_t root[32])
{
    struct blob decision = {0};

    blob_add(&decision, "DSNGOV\1", 7);
    blob_add(&decision, root, 32);
    govern_as(CHAIN_GOVERNANCE, &decision);
}

void govern_file(struct bytes file)
{
    use_file(file.data, file.len);
    govern_root(next_root);
    post_pages(0);
}

void govern_kernel(enum version version)
{
    govern_file(file_of(version));
}

void govern_no_kernel(void)
{
    govern_root((uint8_t[32]){0});
}

static void forget(struct chain *old)
{
    chain_close(old);
    *old = (struct chain){0};
}

void govern_chain(const struct chain *named)
{
    struct blob decision;

    chain_decision(&decision, named);
    govern_as(CHAIN_GOVERNANCE, &decision);
}

void govern_successor(uint64_t seed, uint8_t ns)
{
    forget(&successor);
    chain_open(&successor, seed, 4);
    chain_set_namespace(&successor, ns);
    memcpy(successor.address, chain.address, sizeof chain.address);
    successor.timeout = chain.timeout;
    govern_chain(&successor);
}

void govern_no_successor(void)
{
    struct blob decision = {0};

    blob_add(&decision, "DSNGOV\2", 7);
    govern_as(CHAIN_GOVERNANCE, &decision);
}

bool take_successor(void)
{
    if (successor.members == 0 || !holds("/digest", successor.genesis, 32)) return false;
    forget(&former);
    former = chain;
    chain = successor;
    successor = (struct chain){0};
    return true;
}

void close_chains(void)
{
    forget(&successor);
    forget(&former);
}
