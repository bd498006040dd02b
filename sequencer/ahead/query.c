#include "sequencer/ahead/query.h"

#include <stdlib.h>

#include "sequencer/ahead/reports.h"

struct query {
    struct job job;
    struct runner *runner;
    uint32_t client;
    struct verified *verified;
    struct verified_rules rules;
    struct pvm *pvm; /* its tree is the snapshot, on which no run takes place */
    uint64_t index;
    uint64_t timestamp_ms;
    struct bytes transaction;

    /* Of the job. */
    enum outcome_mode mode; /* 0: it is no query_run */
    void *result;
    query_done *done;
    void *context;

    struct outcome outcome;
    uint8_t *entries; /* of the outcome; NULL: there is none */
};

/* ---- on the runner's thread ------------------------------------------------------------------ */

struct asking {
    const struct query *query;
    struct report report;
};

/* Leaves the request and the answer in `state`. */
static const struct outcome *ask(struct asking *asking,
                                 struct durable *state,
                                 struct report_query request)
{
    const struct query *query = asking->query;
    const struct digest kernel = verified_kernel_of(state);

    /* The other transactions, those of a fee test, have no signature. */
    request.is_verified = request.transaction.data == query->transaction.data &&
                          digest_equal(&kernel, &query->rules.kernel) &&
                          verified_natively(&query->rules, request.transaction);
    return reports_run(&asking->report, query->pvm, state, &request) ? &asking->report.outcome
                                                                     : NULL;
}

static const struct outcome *run_call(void *asking,
                                      struct durable *state,
                                      enum outcome_mode mode,
                                      uint64_t timestamp_ms,
                                      struct bytes transaction)
{
    const struct outcome *outcome =
        ask(asking, state, (struct report_query){mode, timestamp_ms, transaction, false});

    (void)reports_drain(state, NULL, NULL);
    return outcome;
}

static void run_once(void *context)
{
    struct query *query = context;
    struct durable *state = durable_snapshot(pvm_durable(query->pvm));
    struct asking asking;

    asking.query = query;
    const struct outcome *outcome =
        ask(&asking, state,
            (struct report_query){query->mode, query->timestamp_ms, query->transaction, false});
    durable_close(state);
    if (outcome == NULL) return;
    query->entries = malloc(outcome->entries.len + 1);
    CHECK(query->entries != NULL);
    query->outcome = *outcome;
    query->outcome.entries.data =
        memcpy(query->entries, outcome->entries.data, outcome->entries.len);
}

static void run_fee_test(void *context)
{
    struct query *query = context;
    struct asking asking;

    asking.query = query;
    fee_test_run(query->result, pvm_durable(query->pvm), query->timestamp_ms,
                 (struct call_runner){run_call, &asking});
}

static void run_probe(void *context)
{
    struct query *query = context;
    struct asking asking;

    asking.query = query;
    *(struct call_probe *)query->result = call_tracker_probe(
        query->transaction, pvm_durable(query->pvm), (struct call_runner){run_call, &asking});
}

/* ---- on the loop ----------------------------------------------------------------------------- */

struct query *query_open(const struct query_options *options)
{
    struct pvm *pvm = pvm_branch(options->model, options->state);

    if (pvm == NULL) return NULL;
    struct query *query = malloc(sizeof *query);
    CHECK(query != NULL);
    *query = (struct query){.client = options->client,
                            .runner = options->runner,
                            .verified = options->verified,
                            .rules = verified_rules_for(options->verified, options->state),
                            .pvm = pvm,
                            .index = options->index,
                            .timestamp_ms = options->timestamp_ms,
                            .transaction = options->transaction};
    return query;
}

void query_close(struct query *query)
{
    if (query == NULL) return;
    CHECK(query->done == NULL);
    pvm_close(query->pvm);
    free(query->entries);
    free(query);
}

uint64_t query_index(const struct query *query)
{
    return query->index;
}

const struct outcome *query_outcome(const struct query *query)
{
    return query->entries == NULL ? NULL : &query->outcome;
}

static void on_done(void *context, bool is_cancelled)
{
    struct query *query = context;
    const struct outcome *outcome = query_outcome(query);
    query_done *done = query->done;

    /* A dry run takes a signature of zeros. */
    if (query->mode == OUTCOME_MODE_ADMIT && outcome != NULL &&
        outcome->status == OUTCOME_APPLIED && wallet_is_call(query->transaction))
        verified_add(query->verified, &query->rules.kernel, &outcome->hash);
    query->mode = 0;
    query->done = NULL;
    done(query->context, is_cancelled);
}

static void start(struct query *query, void (*run)(void *query), query_done *done, void *context)
{
    CHECK(query->done == NULL);
    query->done = done;
    query->context = context;
    query->job =
        (struct job){.run = run, .done = on_done, .context = query, .client = query->client};
    runner_add(query->runner, &query->job);
}

void query_run(struct query *query, enum outcome_mode mode, query_done *done, void *context)
{
    CHECK(query->entries == NULL);
    query->mode = mode;
    start(query, run_once, done, context);
}

void query_try(struct query *query, struct fee_test *fee_test, query_done *done, void *context)
{
    query->result = fee_test;
    start(query, run_fee_test, done, context);
}

void query_probe(struct query *query, struct call_probe *ret_probe, query_done *done, void *context)
{
    query->result = ret_probe;
    start(query, run_probe, done, context);
}
