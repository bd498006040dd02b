/* At rest, each sequencer is ready and serves L1's state. Its outcomes are final, name each ordered transaction once and in
 * its place, and add up to L1's balances. A stream has delivered the same, whichever sequencers have lost their folders. */
#include <stdlib.h>

#include "tests/system/rollups/checks.h"
#include "tests/system/world/checkers/checkers.h"

#define NEWEST_COUNT 50u

static uint64_t outcomes_count;

/* Repeats the request until it succeeds. */
static json_t *insist(const struct server *sequencer, const char *path)
{
    for (struct patience patience = l1_patience(sequencer->rollup);; sim_sleep(SIM_SECOND)) {
        const struct reply reply = request_get(sequencer, path);

        if (reply.code == 200) return reply.json;
        world_keep_waiting(l1_last_progress(&patience), "%s answers %d to %s: %s%s",
                           sim_host_name(sequencer->host), reply.code, path,
                           field_text(reply.json, "message"), field_text(reply.json, "reason"));
        json_decref(reply.json);
    }
}

/* ---- the state ------------------------------------------------------------------------------- */

static void wait_until_final(const struct server *sequencer)
{
    json_decref(insist(sequencer, "/readyz"));
    for (const uint64_t since = sim_now();; sim_sleep(SIM_SECOND)) {
        json_t *info = insist(sequencer, "/v1/rollup");
        const uint64_t optimistic = field_number(info, "preblock");
        const uint64_t finalized = field_number(info, "finalized");
        const uint64_t index = l1_number(sequencer->rollup, "/index");

        json_decref(info);
        if (optimistic == index && finalized == index) return;
        world_keep_waiting(
            since, "%s is at pre-block %" PRIu64 ", final at %" PRIu64 ", and L1 at %" PRIu64,
            sim_host_name(sequencer->host), optimistic, finalized, index);
    }
}

static void expect_value(const struct server *sequencer, const char *path, struct bytes value)
{
    json_t *answer = insist(sequencer, text("/v1/state?path=%s", path));

    if (!field_is(answer, "value", hex_text(value.data, value.len)))
        sim_fail("state: %s has `%s` at %s, and L1 has `%s`", sim_host_name(sequencer->host),
                 field_text(answer, "value"), path, hex_text(value.data, value.len));
    json_decref(answer);
}

static void compare_value(const struct server *sequencer, const char *path)
{
    struct bytes value;

    (void)durable_value(&value, sequencer->rollup->chain.final, durable_path(path));
    expect_value(sequencer, path, value);
}

static void compare_state(const struct server *sequencer)
{
    compare_value(sequencer, "/state/calls");
    compare_value(sequencer, "/state/locked");
    compare_value(sequencer, "/state/withdrawals");
    for (struct balance_row row = {0}; ledger_next_balance(&row, sequencer->rollup);) {
        char path[sizeof BALANCES_PATH "/" + 2 * sizeof row.address];
        uint8_t stored[sizeof row.mutez];
        struct writer value = writer_make(stored, sizeof stored);

        (void)snprintf(path, sizeof path, BALANCES_PATH "/%s",
                       hex_text(row.address, sizeof row.address));
        writer_u64_be(&value, row.mutez);
        expect_value(sequencer, path, writer_view(&value));
    }
}

/* ---- the outcomes ---------------------------------------------------------------------------- */

/* Those from the pre-block on from which the sequencer claims to have all. */
static json_t *list_outcomes(uint64_t *ret_from, const struct server *sequencer)
{
    json_t *all = json_array();
    const char *after = "";

    for (bool has_more = true; has_more;) {
        json_t *page = insist(sequencer, text("/v1/outcomes?rows=true&limit=1000%s", after));

        CHECK(json_array_extend(all, json_object_get(page, "outcomes")) == 0);
        *ret_from = field_number(page, "complete_from");
        has_more = json_is_true(json_object_get(page, "more"));
        after = text("&after=%s", field_text(page, "cursor"));
        json_decref(page);
    }
    return all;
}

/* Moves `*next` behind the next outcome of an ordered transaction from this pre-block on. NULL at the end. */
static const json_t *next_ordered(size_t *next, const json_t *outcomes, uint64_t index)
{
    const json_t *outcome;

    while ((outcome = json_array_get(outcomes, (*next)++)) != NULL)
        if (field_is(outcome, "kind", "transaction") && field_number(outcome, "preblock") >= index)
            break;
    return outcome;
}

static void compare_preblock(size_t *next,
                             const char *source,
                             const json_t *outcomes,
                             const struct recorded *item,
                             uint64_t from)
{
    struct batches batches = batches_of(&item->subdag);
    struct bytes batch, content;
    struct digest hash;
    char hex[2 * sizeof hash + 1];

    while (batches_next(&batch, &batches)) {
        for (struct reader reader = reader_make(batch.data, batch.len);
             batch_next(&content, &reader); outcomes_count++) {
            const json_t *outcome = next_ordered(next, outcomes, from);

            crypto_hash(&hash, &content, 1);
            hex_encode(hex, &hash, sizeof hash);
            if (!field_is(outcome, "hash", hex) || !field_is(outcome, "finality", "final") ||
                field_number(outcome, "preblock") != item->header.index)
                sim_fail("once: pre-block %" PRIu64 " has transaction %.8s, where %s lists the "
                         "%s outcome of %.8s in pre-block %" PRIu64,
                         item->header.index, hex, source, field_text(outcome, "finality"),
                         field_text(outcome, "hash"), field_number(outcome, "preblock"));
        }
    }
}

static void compare_with_record(const char *source,
                                namespace_t ns,
                                const json_t *outcomes,
                                uint64_t from)
{
    size_t next = 0;

    for (uint64_t index = from; index <= record_tip(ns); index++) {
        if (record_at(ns, index) == NULL)
            from = index + 1;
        else
            compare_preblock(&next, source, outcomes, record_at(ns, index), from);
    }
    if (next_ordered(&next, outcomes, from) != NULL)
        sim_fail("once: %s lists more outcomes than were ordered", source);
}

static void compare_descending(const struct server *sequencer, const json_t *outcomes)
{
    const size_t count = json_array_size(outcomes);
    json_t *page =
        insist(sequencer, text("/v1/outcomes?rows=true&order=desc&limit=%u", NEWEST_COUNT));

    for (size_t i = 0; i < u64_min(count, NEWEST_COUNT); i++)
        if (!json_equal(json_array_get(json_object_get(page, "outcomes"), i),
                        json_array_get(outcomes, count - 1 - i)))
            sim_fail("once: %s lists other outcomes in descending order",
                     sim_host_name(sequencer->host));
    json_decref(page);
}

static void add(json_t *balances, const char *account, uint64_t mutez)
{
    json_object_set_new(
        balances, account,
        json_integer((json_int_t)field_number(balances, account) + (json_int_t)mutez));
}

static void book(json_t *balances, const json_t *outcome)
{
    const json_t *event = json_array_get(json_object_get(outcome, "events"), 0);
    const json_t *fields = json_object_get(event, "fields");
    const uint64_t mutez = field_number(fields, "amount");

    if (!field_is(outcome, "sender", ""))
        add(balances, field_text(outcome, "sender"), -field_number(outcome, "fee"));
    if (field_is(event, "name", "withdrawal"))
        add(balances, field_text(fields, "from"), -(mutez + field_number(fields, "fee")));
    if (field_is(event, "name", "payment")) add(balances, field_text(fields, "from"), -mutez);
    if (field_is(event, "name", "payment") || field_is(event, "name", "deposit"))
        add(balances, field_text(fields, "to"), mutez);
}

/* The whole history of events and fees gives L1's balances. */
static void compare_balances(const struct server *sequencer, const json_t *outcomes)
{
    json_t *balances = json_object();

    for (size_t i = 0; i < json_array_size(outcomes); i++)
        book(balances, json_array_get(outcomes, i));
    for (void *at = json_object_iter(balances); at != NULL;
         at = json_object_iter_next(balances, at)) {
        const char *account = json_object_iter_key(at);
        struct dsn_address address;

        CHECK(wallet_address_parse(&address, text_view(account)));
        const uint64_t mutez = ledger_balance(sequencer->rollup, &address);
        if (field_number(balances, account) != mutez)
            sim_fail("funds: the outcomes of %s give %s %" PRIu64 " mutez, and L1 %" PRIu64,
                     sim_host_name(sequencer->host), account, field_number(balances, account),
                     mutez);
    }
    json_decref(balances);
}

/* The last change of each row gives L1's balance. */
static void compare_rows(const struct server *sequencer, const json_t *outcomes)
{
    json_t *mirror = json_object();
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(outcomes); i++) {
        const json_t *rows = json_object_get(json_array_get(outcomes, i), "rows");

        for (size_t at = 0; at < json_array_size(rows); at++)
            json_object_set(mirror,
                            field_text(json_object_get(json_array_get(rows, at), "key"), "account"),
                            json_object_get(json_array_get(rows, at), "value"));
    }
    for (struct balance_row row = {0}; ledger_next_balance(&row, sequencer->rollup); count++) {
        struct dsn_address address;

        memcpy(address.bytes, row.address, sizeof address.bytes);
        const json_t *value = json_object_get(mirror, address_text(&address));
        if (value == NULL || field_number(value, "balance") != row.mutez)
            sim_fail("funds: the changed rows of %s do not give %s L1's %" PRIu64 " mutez",
                     sim_host_name(sequencer->host), address_text(&address), row.mutez);
    }
    if (count != json_object_size(mirror))
        sim_fail("funds: %s has changed rows that L1 lacks", sim_host_name(sequencer->host));
    json_decref(mirror);
}

static void expect_complete(const char *source, const struct payments *rollup, uint64_t from)
{
    if (from <= 1 || rollup_settings.outcome_bytes > 0) return;
    /* The logs, which tell of lost pre-blocks, are read with a delay. */
    if (!rollup->has_lost_preblocks) sim_sleep(SIM_SECOND);
    if (!rollup->has_lost_preblocks)
        sim_fail("rebuilt: %s lacks the outcomes before pre-block %" PRIu64
                 ", which the members keep",
                 source, from);
}

/* The stream got most outcomes as their sequencer first computed them. Both lists end with the last one. */
static void compare_with_stream(const struct server *sequencer,
                                const json_t *outcomes,
                                uint64_t from)
{
    const struct subscription *seen = subscriber_catch_up(sequencer->rollup);
    const uint64_t both = u64_max(from, seen->from);

    for (size_t back = 1;
         back <= u64_max(json_array_size(outcomes), json_array_size(seen->outcomes)); back++) {
        const json_t *own = json_array_get(outcomes, json_array_size(outcomes) - back);
        const json_t *first =
            json_array_get(seen->outcomes, json_array_size(seen->outcomes) - back);

        if (both > 1 && field_number(own, "preblock") < both &&
            field_number(first, "preblock") < both)
            return;
        if (json_equal(own, first)) continue;
        world_note("%s", json_dumps(json_pack("[O?, O?]", own, first), JSON_COMPACT));
        sim_fail("rebuilt: %s and the stream differ in outcome %zu from the end",
                 sim_host_name(sequencer->host), back);
    }
}

static void look_up_calls(const struct server *sequencer)
{
    struct call *call;

    for (uint64_t number = 0; (call = wallets_call(number)) != NULL; number++) {
        if (call->order->wallet->rollup != sequencer->rollup) continue;
        const struct reply reply = request_get(sequencer, text("/v1/outcomes/%s", call->hash));

        if (reply.code == 200) answers_check_lookup(sequencer, call, reply.json);
        json_decref(reply.json);
    }
}

static void check_sequencer(const struct server *sequencer)
{
    uint64_t from;

    wait_until_final(sequencer);
    compare_state(sequencer);
    json_t *outcomes = list_outcomes(&from, sequencer);
    compare_with_record(sim_host_name(sequencer->host), sequencer->rollup->ns, outcomes, from);
    compare_descending(sequencer, outcomes);
    if (from <= 1) compare_balances(sequencer, outcomes);
    if (from <= 1) compare_rows(sequencer, outcomes);
    expect_complete(sim_host_name(sequencer->host), sequencer->rollup, from);
    compare_with_stream(sequencer, outcomes, from);
    json_decref(outcomes);
    look_up_calls(sequencer);
}

static void at_rest(void)
{
    for (const struct payments *rollup = rollups; rollup < rollups + rollups_count; rollup++) {
        for (uint32_t i = 0; i < rollup_settings.sequencers; i++)
            check_sequencer(&rollup->sequencers[i]);
        const struct subscription *seen = subscriber_catch_up(rollup);
        compare_with_record("the stream", rollup->ns, seen->outcomes, seen->from);
        expect_complete("the stream", rollup, seen->from);
    }
}

static void report(FILE *out)
{
    if (rollups_count > 0) fprintf(out, "outcomes %" PRIu64 ", ", outcomes_count);
}

const struct checker sequencers_checker = {.at_rest = at_rest, .report = report};
