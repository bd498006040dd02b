/* Users pay through the sequencers and through libdsn. Like the manual says, they send the same call again until they have
 * a receipt. The checkers `refusal`, `receipts` and `once` judge what they are told. */
#include <signal.h>

#include "clients/c/dsn.h"
#include "common/crypto/hash_pages.h"
#include "proto/json/receipt.h"
#include "tests/system/programs/hostile/conduct.h"
#include "tests/system/rollups/checks.h"
#include "tests/system/seats/seats.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/operator.h"

#define PAYMENTS_MAX       2048u
#define OPEN_MAX           12u
#define LIBRARY_TIMEOUT_MS 15000u

/* A client may take so long to dial a member again that is back. */
#define AFTERMATH (6 * SIM_SECOND)

struct payment {
    const struct call *call;
    uint32_t doubts;  /* answers that left open whether a member has it */
    uint32_t copies;  /* in the batches of honest members */
    bool is_repeated; /* the sequencer has answered with an earlier run, without a receipt */
    struct receipt receipt;
};

/* libdsn's results get the status that a sequencer would give. */
struct answer {
    const char *source;
    int code;
    const char *text;
    uint64_t retry_ms;
};

static struct payment payments[PAYMENTS_MAX];
static uint32_t payments_count, open_count, busy_count, doubts_count;
static struct wallet *wallet;
static struct dsn *library;
static struct dsn_options library_options = {.committee_file = OPERATOR_COMMITTEE};
static uint64_t interval;
static struct random choices;

struct bytes users_any_transaction(void)
{
    return payments_count > 0 ? payments[conduct_draw(payments_count)].call->bytes
                              : (struct bytes){0};
}

/* ---- submitting ------------------------------------------------------------------------------ */

static struct answer ask_sequencer(struct payment *payment)
{
    const struct server *sequencer =
        &rollups[0].sequencers[random_below(&choices, rollup_settings.sequencers)];
    const struct reply reply = request_post(sequencer, "/v1/transactions", payment->call->bytes);
    const struct answer answer = {sim_host_name(sequencer->host), reply.code,
                                  text("%s", field_text(reply.json, "message")),
                                  field_number(reply.json, "retry_after_ms")};
    const json_t *receipt = json_object_get(reply.json, "receipt");
    struct error_line error;

    payment->receipt = (struct receipt){.index = field_number(reply.json, "preblock")};
    payment->is_repeated = !json_is_object(receipt);
    if (!payment->is_repeated && receipt_from_json(&payment->receipt, receipt, &error) != OK)
        sim_fail("receipts: %s gives a malformed one: %s", answer.source, error.text);
    json_decref(reply.json);
    return answer;
}

static struct answer ask_library(struct payment *payment)
{
    const struct bytes bytes = payment->call->bytes;
    struct dsn_error error = {""};
    struct dsn_receipt receipt = {0};

    /* A new client has not learnt yet whom to avoid. */
    if (library == NULL || random_below(&choices, 3) == 0) {
        dsn_close(library);
        CHECK(dsn_open_with_key(&library, &library_options, 0, OPERATOR_KEY, &error) == DSN_OK);
    }
    const enum dsn_result result = dsn_submit(library, &receipt, bytes.data, bytes.len,
                                              DSN_COMMITTED, LIBRARY_TIMEOUT_MS, &error);
    const int code = result == DSN_OK            ? 200
                     : result == DSN_BUSY        ? 429
                     : result == DSN_UNREACHABLE ? 503
                     : result == DSN_UNCERTAIN   ? 504
                                                 : 400;

    payment->receipt = (struct receipt){
        .index = receipt.preblock, .position = receipt.position, .offset = receipt.offset};
    memcpy(&payment->receipt.digest, receipt.batch, sizeof receipt.batch);
    memcpy(&payment->receipt.hash, receipt.hash, sizeof receipt.hash);
    return (struct answer){"libdsn", code, text("%s", error.text), dsn_retry_after_ms(library)};
}

/* In a fully open network, junk can fill the backlog. A seat that gets a transaction can keep it without an answer. A named
 * one's refusal stands if no other member takes the transaction, and it delays the state of the sequencer that restarts to name it. */
static bool is_excused(const struct answer *answer, uint64_t asked)
{
    const int code = answer->code;
    const bool has_fault = asked < world.faults_end + AFTERMATH;
    const bool is_named = library_options.transaction_urls != NULL;

    if (has_fault && is_named) return true;
    if (code == 429) return !seats.is_guarded && seats.has_junk;
    if (code == 503) return has_fault || (is_named && strstr(answer->text, "has no state") != NULL);
    return (code == 504 || code == 0) && (has_fault || is_named || !seats.is_guarded);
}

/* ---- receipts -------------------------------------------------------------------------------- */

static bool is_equal(struct bytes one, struct bytes other)
{
    return one.len == other.len && memcmp(one.data, other.data, one.len) == 0;
}

static bool is_true(const struct payment *payment, const struct recorded *item)
{
    const struct receipt *receipt = &payment->receipt;
    struct batches batches = batches_of(&item->subdag);
    struct bytes batch, content;
    struct digest digest, hash;

    crypto_hash(&hash, &payment->call->bytes, 1);
    for (uint32_t position = 0; batches_next(&batch, &batches);) {
        struct reader reader = reader_make(batch.data, batch.len);

        for (uint32_t offset = 0; batch_next(&content, &reader); offset++, position++) {
            if (!is_equal(content, payment->call->bytes)) continue;
            hash_pages_root(&digest, batch.data, batch.len);
            if (payment->is_repeated ||
                (position == receipt->position && offset == receipt->offset &&
                 digest_equal(&digest, &receipt->digest) && digest_equal(&hash, &receipt->hash)))
                return true;
        }
    }
    return false;
}

static void check_receipt(const struct payment *payment, const char *source)
{
    const uint64_t index = payment->receipt.index, end = sim_now() + PATIENCE;

    while (record_at(0, index) == NULL && sim_now() < u64_max(end, world.faults_end + PATIENCE))
        sim_sleep(100 * SIM_MS);
    if (record_at(0, index) == NULL || !is_true(payment, record_at(0, index)))
        sim_fail("receipts: %s gives a false one for call %u, with pre-block %" PRIu64, source,
                 payment->call->number, index);
}

/* ---- one user -------------------------------------------------------------------------------- */

static void pay(struct answer (*ask)(struct payment *payment))
{
    struct payment *payment = &payments[payments_count++];

    open_count++;
    payment->call = wallets_sign_payment(wallet);
    for (uint64_t since = sim_now();;) {
        const uint64_t asked = sim_now();
        const struct answer answer = ask(payment);

        if (answer.code == 200) {
            check_receipt(payment, answer.source);
            break;
        }
        world_note("  %s answers %d for call %u: %s", answer.source, answer.code,
                   payment->call->number, answer.text);
        if (!is_excused(&answer, asked))
            sim_fail("refusal: %s answers %d for call %u: %s", answer.source, answer.code,
                     payment->call->number, answer.text);
        busy_count += answer.code == 429;
        doubts_count += answer.code == 504 || answer.code == 0;
        payment->doubts += answer.code == 504 || answer.code == 0;
        sim_sleep(u64_max(answer.retry_ms * SIM_MS, SIM_SECOND));
        if (answer.code == 429) since = cost_last_posting(since);
        world_keep_waiting(since, "%s still answers %d for call %u: %s", answer.source, answer.code,
                           payment->call->number, answer.text);
    }
    open_count--;
}

static void pay_through_sequencer(void *unused)
{
    (void)unused;
    pay(ask_sequencer);
}

static bool may_pay(void)
{
    sim_sleep(random_exponential(&choices, interval));
    return !clients_are_paused() && open_count < OPEN_MAX && payments_count + 1 < PAYMENTS_MAX;
}

static void run_sequencer_users(void *unused)
{
    for (;;)
        if (may_pay()) world_start(pay_through_sequencer, unused);
}

static void run_library_user(void *unused)
{
    (void)unused;
    for (;;)
        if (may_pay()) pay(ask_library);
}

/* The deposit arrives during the election. */
void users_prepare(const struct step *step)
{
    if (rollups_count == 0 || rollup_settings.backlog_levels == 0 || wallet != NULL) return;
    choices = sim_random("users");
    interval = step_value(step, "every_ms") * SIM_MS;
    while (rollups[0].chain.highest == 0)
        sim_sleep(SIM_SECOND);
    wallet = wallets_add(&rollups[0]);
    wallets_deposit(wallet, 2 * PAYMENTS_MAX * TEZ, sizeof wallet->address);
}

void users_start(void)
{
    if (wallet == NULL) return;
    for (const uint64_t since = sim_now(); ledger_balance(&rollups[0], &wallet->address) == 0;)
        world_keep_waiting(since, "the users' deposit does not arrive");
    seats.has_users = true;
    world_start(run_sequencer_users, NULL);
    world_start(run_library_user, NULL);
}

/* From now on, the sequencers and libdsn ask a hostile member first. */
void users_name_seat(const struct step *step)
{
    const struct machine *seat = &machines[world.settings.members];

    (void)step;
    if (!seats.are_taken) return;
    const char *host = sim_host_address(seat->host);
    library_options.transaction_urls =
        text("https://%s:%u", host, seat->port_base + PORT_TRANSACTIONS);
    library_options.preblock_urls = text("https://%s:%u", host, seat->port_base + PORT_EXPORT);
    rollup_settings.member_flags =
        text(" --transactions-url %s --export-url %s", library_options.transaction_urls,
             library_options.preblock_urls);
    for (uint32_t i = 0; i < rollup_settings.sequencers; i++)
        server_stop(&rollups[0].sequencers[i], SIGTERM, 0);
}

void users_finish(void)
{
    do
        sim_sleep(SIM_SECOND);
    while (open_count > 0);
}

/* ---- once ------------------------------------------------------------------------------------ */

static void count_copies(struct bytes batch)
{
    struct reader reader = reader_make(batch.data, batch.len);

    for (struct bytes content; batch_next(&content, &reader);)
        for (struct payment *one = payments; one < payments + payments_count; one++)
            one->copies += is_equal(content, one->call->bytes) && !seats_is_hostile_author(batch);
}

/* A hostile member can order a copy of any transaction. L1 applies a call once, which the rollups' checkers test. */
static void at_rest(void)
{
    for (uint64_t index = 1; payments_count > 0 && index <= record_tip(0); index++) {
        struct batches batches = batches_of(&record_at(0, index)->subdag);

        for (struct bytes batch; batches_next(&batch, &batches);)
            count_copies(batch);
    }
    for (struct payment *one = payments; one < payments + payments_count; one++) {
        if (one->copies == 0 && seats.is_guarded && library_options.transaction_urls == NULL)
            sim_fail("once: only a seat has ordered call %u, although no client needs one",
                     one->call->number);
        if (one->copies > 1 + one->doubts || one->call->applications != 1)
            sim_fail("once: honest members have ordered call %u %u times, after %u uncertain "
                     "answers, and L1 has applied it %" PRIu64 " times",
                     one->call->number, one->copies, one->doubts, one->call->applications);
        one->copies = 0;
    }
}

static void report(FILE *out)
{
    if (seats.are_taken)
        fprintf(out, "payments %u, busy %u, uncertain %u, ", payments_count, busy_count,
                doubts_count);
}

const struct checker users_checker = {.at_rest = at_rest, .report = report};
