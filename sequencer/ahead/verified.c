#include "sequencer/ahead/verified.h"

#include <stdlib.h>

#include "sequencer/ahead/reports.h"
#include "sequencer/calls/calls.h"

#define KERNEL_PATH "/kernel/boot.wasm"

/* Enough that the change of threads costs little, and few enough that a small pre-block uses several cores. */
#define JOB_CALLS 8u

struct verified {
    struct runner *runner;
    struct verified_rules rules;
    bool takes_calls;
    struct digest admitted[VERIFIED_SLOTS];
    struct inputs inputs;
};

struct verified_list {
    struct verified_rules rules;
    struct durable *calls; /* for OUTCOME_VERIFIED_PATH; NULL: the list is closed */
    uint32_t jobs;
    void (*on_ready)(void *context);
    void *context;
};

struct verification {
    struct job job;
    struct verified_list *list;
    uint32_t count;
    struct candidate {
        struct digest hash;
        uint8_t *bytes;
        size_t len;
        bool is_valid;
    } calls[JOB_CALLS];
};

static bool has_scheme(const struct verified_rules *rules, const struct wallet_call *call)
{
    return (rules->schemes >> call->scheme & 1) != 0;
}

bool verified_natively(const struct verified_rules *rules, struct bytes transaction)
{
    struct wallet_call call;

    return wallet_call_decode(&call, transaction) && has_scheme(rules, &call) &&
           signature_is_valid(&call, rules->rollup);
}

struct verified *verified_new(struct runner *runner)
{
    struct verified *verified = calloc(1, sizeof *verified);

    CHECK(verified != NULL);
    verified->runner = runner;
    return verified;
}

void verified_free(struct verified *verified)
{
    free(verified);
}

struct digest verified_kernel_of(const struct durable *state)
{
    struct digest kernel;

    durable_hash(&kernel, state, durable_path(KERNEL_PATH));
    return kernel;
}

void verified_note_kernel(struct verified *verified,
                          const struct digest *kernel,
                          const struct outcome_features *features,
                          const uint8_t rollup[DA_ADDRESS_BYTES])
{
    struct verified_rules *rules = &verified->rules;

    if (!digest_equal(kernel, &rules->kernel)) {
        if (!digest_is_zero(&rules->kernel))
            memset(verified->admitted, 0, sizeof verified->admitted);
        rules->kernel = *kernel;
        base58_encode(rules->rollup, BASE58_ROLLUP, rollup);
    }
    verified->takes_calls = features != NULL && features->schemes != 0;
    rules->schemes = verified->takes_calls && (features->flags & OUTCOME_HAS_STANDARD_VERDICTS) != 0
                         ? features->schemes
                         : 0;
}

struct verified_rules verified_rules_for(const struct verified *verified,
                                         const struct durable *state)
{
    const struct digest kernel = verified_kernel_of(state);

    return digest_equal(&kernel, &verified->rules.kernel)
               ? verified->rules
               : (struct verified_rules){.kernel = kernel};
}

static struct digest *slot_of(struct verified *verified, const struct digest *hash)
{
    struct reader reader = reader_make(hash->bytes, sizeof hash->bytes);

    return &verified->admitted[reader_u32(&reader) % VERIFIED_SLOTS];
}

void verified_add(struct verified *verified, const struct digest *kernel, const struct digest *hash)
{
    if (digest_equal(kernel, &verified->rules.kernel)) *slot_of(verified, hash) = *hash;
}

/* ---- the calls of a pre-block ---------------------------------------------------------------- */

static void verify_calls(void *context)
{
    struct verification *job = context;

    for (struct candidate *call = job->calls; call < job->calls + job->count; call++)
        call->is_valid =
            verified_natively(&job->list->rules, (struct bytes){call->bytes, call->len});
}

static void on_verified(void *context, bool is_cancelled)
{
    struct verification *job = context;
    struct verified_list *list = job->list;

    (void)is_cancelled; /* the kernel verifies what is not in the list */
    for (struct candidate *call = job->calls; call < job->calls + job->count; call++) {
        if (call->is_valid && list->calls != NULL) reports_list_call(list->calls, &call->hash);
        free(call->bytes);
    }
    free(job);
    if (--list->jobs > 0) return;
    if (list->calls == NULL)
        free(list);
    else
        list->on_ready(list->context);
}

static struct verification *add_job(struct verified_list *list)
{
    struct verification *job = calloc(1, sizeof *job);

    CHECK(job != NULL);
    job->job =
        (struct job){.run = verify_calls, .done = on_verified, .context = job, .is_urgent = true};
    job->list = list;
    list->jobs++;
    return job;
}

static void add_candidate(struct verification *job, struct bytes call, const struct digest *hash)
{
    uint8_t *bytes = malloc(call.len);

    CHECK(bytes != NULL && job->count < JOB_CALLS);
    memcpy(bytes, call.data, call.len);
    job->calls[job->count++] = (struct candidate){.hash = *hash, .bytes = bytes, .len = call.len};
}

/* The kernel refuses these without a look at the signature, so they cost it next to nothing. */
static bool is_junk(const struct verified_rules *rules,
                    const struct wallet_call *call,
                    const struct preblock *header)
{
    return !has_scheme(rules, call) || call->expires <= header->timestamp / 1000;
}

struct verified_list *verified_list_open(struct verified *verified,
                                         const struct da_preblock *preblock,
                                         void (*on_ready)(void *context),
                                         void *context)
{
    struct verified_list *list = malloc(sizeof *list);
    struct verification *job = NULL;
    struct bytes transaction;
    struct wallet_call call;
    struct digest hash;

    CHECK(list != NULL);
    *list = (struct verified_list){verified->rules, durable_new(), 0, on_ready, context};
    for (uint32_t position = 0; verified->takes_calls &&
                                inputs_find_at(&transaction, &verified->inputs, preblock, position);
         position++) {
        if (!wallet_call_decode(&call, transaction)) continue;
        crypto_hash(&hash, &transaction, 1);
        if (digest_equal(slot_of(verified, &hash), &hash)) {
            reports_list_call(list->calls, &hash);
        } else if (!is_junk(&list->rules, &call, &preblock->header)) {
            if (job == NULL) job = add_job(list);
            add_candidate(job, transaction, &hash);
            if (job->count < JOB_CALLS) continue;
            runner_add(verified->runner, &job->job);
            job = NULL;
        }
    }
    if (job != NULL) runner_add(verified->runner, &job->job);
    return list;
}

bool verified_list_is_ready(const struct verified_list *list)
{
    return list->jobs == 0;
}

void verified_list_close(struct verified_list *list)
{
    if (list == NULL) return;
    durable_close(list->calls);
    list->calls = NULL;
    if (list->jobs == 0) free(list);
}

void verified_list_offer(const struct verified_list *list, struct durable *state)
{
    const struct digest kernel = verified_kernel_of(state);

    if (digest_equal(&kernel, &list->rules.kernel))
        durable_set_tree(state, durable_path(OUTCOME_VERIFIED_PATH), list->calls);
}
