/* The recent pre-blocks that a sequencer has seen on its two streams. Checks that the streams and the rollup have the same
 * chain, and measures how fast it grows. */
#ifndef SEQUENCER_CHAIN_CHAIN_H
#define SEQUENCER_CHAIN_CHAIN_H

#include "sequencer/plan/plan.h"
#include "sequencer/rollup/rollup.h"

/* Pre-blocks whose digest and size are kept. */
#define CHAIN_KEPT 16384u

struct chain;

/* The pointers outlive the chain. */
struct chain_options {
    const struct committee *committee; /* the network's first */
    namespace_t namespace;
    const struct rollup_view *rollup;
    void (*on_preblock)(void *context, const struct da_preblock *preblock); /* once per stream */
    void (*on_fork)(void *context, const char *text);
    void *context;
};

struct chain *chain_new(const struct chain_options *options); /* never NULL */
void chain_free(struct chain *chain);

/* Both report a fork and return false if the rollup contradicts what consensus certified. */
bool chain_check_preblock(const struct chain *chain, const struct da_preblock *preblock);
bool chain_check_state(const struct chain *chain, const struct rollup_state *state);

/* Reports a fork if another pre-block had this index. */
void chain_add(struct chain *chain, const struct da_preblock *preblock);

/* NULL if the pre-block was not seen or is no longer kept, unless the rollup has it as its last. */
const struct digest *chain_digest(const struct chain *chain, uint64_t index);

uint64_t chain_tip(const struct chain *chain);

/* The highest timestamp of the pre-blocks that were seen. */
uint64_t chain_latest_time_ms(const struct chain *chain);

/* True while the rollup waits for the date of its next pre-block. It drops the pages that are posted meanwhile. */
bool chain_is_held(const struct chain *chain);

/* True if the pre-block that the rollup applies next is a handover that would change its kernel. */
bool chain_next_names_kernel(const struct chain *chain);

/* 0 if the pre-block was not seen, or is no longer kept. */
uint64_t chain_payload_bytes(const struct chain *chain, uint64_t index);

/* For how long the pre-block has been known: 0 if it is not yet, and UINT64_MAX if it is no longer kept. */
uint64_t chain_age_us(const struct chain *chain, uint64_t index);

struct chain_figures {
    uint64_t epoch;              /* of the pre-block after the tip */
    uint64_t bytes_per_preblock; /* on L1, since the start */
    double bytes_per_second;     /* on L1, recently */
};
struct chain_figures chain_figures(const struct chain *chain);

#endif
