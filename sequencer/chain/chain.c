#include "sequencer/chain/chain.h"

#include <stdlib.h>

#include "common/clock.h"

/* Window of the consensus rate. */
#define RATE_SECONDS 30.0

struct own_digest {
    uint64_t index; /* 0: none */
    struct digest digest;
    uint64_t bytes; /* of its payload */
    uint64_t seen_us;
    uint64_t timestamp_ms;
    bool names_kernel; /* of this rollup */
};

struct chain {
    struct chain_options options;
    struct digest id;
    struct own_digest digests[CHAIN_KEPT];
    uint64_t tip;
    uint64_t latest_time_ms;
    uint64_t epoch;      /* of the pre-block after it */
    uint64_t seen_count; /* of pre-blocks, and their bytes on L1 */
    uint64_t seen_bytes;
    double rate;
    uint64_t rate_us;
};

struct chain *chain_new(const struct chain_options *options)
{
    struct chain *chain = calloc(1, sizeof *chain);

    CHECK(chain != NULL);
    chain->options = *options;
    chain->id = namespace_chain_id(&options->committee->digest, options->namespace);
    chain->epoch = options->committee->epoch;
    chain->rate_us = clock_now_us();
    return chain;
}

void chain_free(struct chain *chain)
{
    free(chain);
}

static void report_fork(const struct chain *chain, const char *text)
{
    chain->options.on_fork(chain->options.context, text);
}

static double rate_at(const struct chain *chain, uint64_t now_us)
{
    const double gap = (double)(now_us - chain->rate_us) / 1e6;

    return chain->rate * (gap < RATE_SECONDS ? 1.0 - gap / RATE_SECONDS : 0.0);
}

void chain_add(struct chain *chain, const struct da_preblock *preblock)
{
    uint64_t index = preblock->header.index;
    struct own_digest *own = &chain->digests[index % CHAIN_KEPT];

    if (own->index == index && !digest_equal(&own->digest, &preblock->digest))
        report_fork(chain, "two certified pre-blocks of one index");
    if (own->index != index)
        *own =
            (struct own_digest){index,
                                preblock->digest,
                                preblock->header.bytes,
                                clock_now_us(),
                                preblock->header.timestamp,
                                da_preblock_names_kernel(preblock, chain->options.rollup->address)};
    chain->latest_time_ms = u64_max(chain->latest_time_ms, preblock->header.timestamp);
    chain->options.on_preblock(chain->options.context, preblock);
    if (index <= chain->tip) return;
    chain->tip = index;
    chain->epoch = preblock->header.epoch + preblock_is_handover(&preblock->header);
    chain->seen_count++;
    uint64_t bytes = PREBLOCK_HEADER_BYTES + preblock->memory_len + 35u * preblock->pages_count;
    if (chain->options.rollup->state.format >= POSTING_FORMAT_BUNDLES)
        bytes = da_record_bytes(NULL, preblock, preblock->header.batches > 0);
    chain->seen_bytes += bytes;
    uint64_t now = clock_now_us();
    chain->rate = rate_at(chain, now) + (double)bytes / RATE_SECONDS;
    chain->rate_us = now;
}

/* The first pre-block of a stream must follow what the rollup has. */
bool chain_check_preblock(const struct chain *chain, const struct da_preblock *preblock)
{
    const struct rollup_state *state = &chain->options.rollup->state;
    uint64_t before = preblock->header.index - 1;
    const struct digest *expected = NULL;

    if (before == 0) {
        expected = &chain->id;
    } else if (state->installed && state->applied == before) {
        expected = &state->applied_digest;
    } else if (state->installed && state->accepted == before) {
        expected = &state->accepted_digest;
    }
    if (expected == NULL || digest_equal(expected, &preblock->header.previous)) return true;
    report_fork(chain, "the rollup has applied a history that consensus did not certify");
    return false;
}

static bool is_own(const struct chain *chain, uint64_t index, const struct digest *digest)
{
    const struct own_digest *own = &chain->digests[index % CHAIN_KEPT];

    if (index == 0) return digest_equal(digest, &chain->id);
    return own->index != index || digest_equal(digest, &own->digest);
}

/* What the rollup has must be what consensus certified. */
bool chain_check_state(const struct chain *chain, const struct rollup_state *state)
{
    if (!state->installed) return true;
    if (is_own(chain, state->accepted, &state->accepted_digest) &&
        is_own(chain, state->applied, &state->applied_digest))
        return true;
    report_fork(chain, state->accepted == 0 || state->applied == 0
                           ? "the rollup's kernel was packed for another committee"
                           : "the rollup has accepted a pre-block that consensus did not certify");
    return false;
}

uint64_t chain_payload_bytes(const struct chain *chain, uint64_t index)
{
    const struct own_digest *own = &chain->digests[index % CHAIN_KEPT];

    return own->index == index ? own->bytes : 0;
}

uint64_t chain_age_us(const struct chain *chain, uint64_t index)
{
    const struct own_digest *own = &chain->digests[index % CHAIN_KEPT];

    if (u64_minus(chain->tip, index) >= CHAIN_KEPT) return UINT64_MAX;
    return own->index == index ? clock_now_us() - own->seen_us : 0;
}

const struct digest *chain_digest(const struct chain *chain, uint64_t index)
{
    const struct own_digest *own = &chain->digests[index % CHAIN_KEPT];
    const struct rollup_state *state = &chain->options.rollup->state;

    if (index == 0) return &chain->id;
    if (own->index == index) return &own->digest;
    return state->installed && state->applied == index ? &state->applied_digest : NULL;
}

uint64_t chain_latest_time_ms(const struct chain *chain)
{
    return chain->latest_time_ms;
}

bool chain_is_held(const struct chain *chain)
{
    const uint64_t next = rollup_state_consumed(&chain->options.rollup->state) + 1;
    const struct own_digest *own = &chain->digests[next % CHAIN_KEPT];

    return own->index == next && rollup_view_is_early(chain->options.rollup, own->timestamp_ms);
}

bool chain_next_names_kernel(const struct chain *chain)
{
    const struct rollup_state *state = &chain->options.rollup->state;
    const struct own_digest *own = &chain->digests[(state->applied + 1) % CHAIN_KEPT];

    return !state->is_wrapped && own->index == state->applied + 1 && own->names_kernel;
}

uint64_t chain_tip(const struct chain *chain)
{
    return chain->tip;
}

struct chain_figures chain_figures(const struct chain *chain)
{
    return (struct chain_figures){
        .epoch = chain->epoch,
        .bytes_per_preblock = chain->seen_count == 0 ? 0 : chain->seen_bytes / chain->seen_count,
        .bytes_per_second = rate_at(chain, clock_now_us()),
    };
}
