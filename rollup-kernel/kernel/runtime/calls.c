#include "rollup-kernel/kernel/runtime/calls.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/runtime/fees.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/report.h"
#include "rollup-kernel/kernel/runtime/spent.h"
#include "rollup-kernel/kernel/wallets/wallets.h"
#include "rollup-kernel/kernel/work.h"

/* Nobody pays for these, and a call can charge three times. */
#define CHARGE_STEPS_MAX 10000000u

/* A call on its way through the checks. */
struct pending {
    const struct runtime_item *item;
    struct wallet_call signed_call;
    struct dsn_call call;
    struct digest digest;
    struct spent_id id;
    struct dsn_fees fees;

    uint8_t reason[OUTCOME_REASON_BYTES_MAX]; /* of the last callback that failed */
    size_t reason_len;
};

static char rollup[BASE58_TEXT_MAX];
static bool has_verified; /* never on L1 */

void calls_open(void)
{
    uint8_t metadata[HOST_ADDRESS_BYTES + sizeof(uint32_t)]; /* the address comes first */
    struct path path;

    path_set(&path, OUTCOME_VERIFIED_PATH);
    has_verified = storage_has(&path);
    dsn_charge(WORK_HOST_CALL);
    reveal_metadata(metadata, sizeof metadata);
    base58_encode(rollup, BASE58_ROLLUP, metadata);
    spent_open();
}

static bool has_fees(void)
{
    return application.fees != NULL && application.charge != NULL;
}

struct dsn_fees calls_fees(void)
{
    return has_fees() ? *application.fees : (struct dsn_fees){0};
}

struct dsn_surcharges calls_surcharges(void)
{
    return has_fees() && application.call != NULL && application.surcharges != NULL
               ? *application.surcharges
               : (struct dsn_surcharges){0};
}

struct dsn_fees calls_fees_of(enum wallet_scheme scheme)
{
    const struct dsn_surcharges surcharges = calls_surcharges();
    struct dsn_fees fees = calls_fees();

    _Static_assert(sizeof surcharges.scheme == WALLET_SCHEMES * sizeof(uint64_t), "one for each");
    fees.call += u64_min(surcharges.scheme[scheme], UINT64_MAX - fees.call);
    return fees;
}

const char *dsn_signer_problem(const struct dsn_address *address)
{
    return wallet_signer_problem(address, wallets_schemes());
}

bool dsn_can_sign(const struct dsn_address *address)
{
    return dsn_signer_problem(address) == NULL;
}

/* ---- the checks that spend nothing ----------------------------------------------------------- */

static bool refuse(enum outcome_cause cause, const char *reason)
{
    report_end(OUTCOME_REFUSED, cause, text_view(reason));
    return false;
}

static bool check_format(struct pending *pending)
{
    if (!wallet_call_decode(&pending->signed_call, pending->item->data))
        return refuse(OUTCOME_CAUSE_MALFORMED, "the bytes are no wallet call");
    if ((wallets_schemes() >> pending->signed_call.scheme & 1) == 0)
        return refuse(OUTCOME_CAUSE_MALFORMED, "this rollup does not accept this kind of account");
    return true;
}

static bool check_expiry(const struct pending *pending)
{
    const uint64_t clock = spent_advance_clock(pending->item->context.preblock->timestamp);
    const uint32_t expires = pending->signed_call.expires;
    const bool never = expires == WALLET_NEVER_EXPIRES;

    if (!never && (expires <= clock || spent_may_have_forgotten(expires)))
        return refuse(OUTCOME_CAUSE_EXPIRED, "the call has expired");
    if (pending->item->kind != OUTCOME_FORCED &&
        (never || expires - clock > SPENT_LIFETIME_SECONDS_MAX))
        return refuse(OUTCOME_CAUSE_LIFETIME,
                      "the call must expire within 24 hours, unless it is forced through L1");
    return true;
}

static bool is_zeros(struct bytes bytes)
{
    for (size_t i = 0; i < bytes.len; i++)
        if (bytes.data[i] != 0) return false;
    return true;
}

/* By a sequencer: sequencer/ahead/README.md#signatures. */
static bool was_verified(struct bytes call)
{
    struct digest hash;
    struct path path;

    if (!has_verified) return false;
    crypto_hash_one(&hash, call.data, call.len);
    path_set(&path, OUTCOME_VERIFIED_PATH);
    path_add_digest(&path, &hash);
    return storage_has(&path);
}

static bool check_signature(struct pending *pending)
{
    const struct wallet_call *call = &pending->signed_call;
    const bool is_assumed = pending->item->mode == RUNTIME_DRY_RUN && is_zeros(call->signature);

    wallets_digest(&pending->digest, call, rollup);
    if (!is_assumed && !was_verified(pending->item->data) &&
        !wallets_verify(call, &pending->digest))
        return refuse(OUTCOME_CAUSE_SIGNATURE, "the signature is not valid for this rollup");
    memset(&pending->call, 0, sizeof pending->call); /* the application can read the padding */
    wallets_sender(&pending->call.sender, call);
    pending->call.action = call->action;
    report_add(OUTCOME_SENDER, KEY(pending->call.sender), NO_KEY);
    report_add(OUTCOME_ACTION, call->action, NO_KEY);
    return true;
}

static bool spend(struct pending *pending)
{
    const enum runtime_mode mode = pending->item->mode;
    const struct spent_call call = {&pending->call.sender, &pending->digest,
                                    pending->signed_call.expires,
                                    .is_query = mode == RUNTIME_ADMIT || mode == RUNTIME_DRY_RUN};
    struct spent_result earlier;

    if (spent_add(&pending->id, &earlier, &call)) return true;
    report_end(OUTCOME_DUPLICATE, earlier.len == 0 ? OUTCOME_CAUSE_NONE : earlier.bytes[0],
               (struct bytes){earlier.bytes + 1, (size_t)u64_minus(earlier.len, 1)});
    return false;
}

/* ---- the callbacks --------------------------------------------------------------------------- */

static void set_reason(struct pending *pending, struct bytes reason)
{
    memcpy(pending->reason, reason.data, reason.len);
    pending->reason_len = reason.len;
}

static void undo(void)
{
    journal_undo();
    report_drop_events();
}

static bool charge(struct pending *pending, uint64_t fee)
{
    const struct callback callback = {
        .kind = CALLBACK_CHARGE, .amount = fee, .call = &pending->call};

    if (fee == 0 || report_run(&callback, CHARGE_STEPS_MAX).cause == OUTCOME_CAUSE_NONE)
        return true;
    set_reason(pending, report_reason());
    undo();
    return false;
}

static bool is_exit(const struct pending *pending)
{
    struct bytes action = pending->call.action;

    return application.has_exit && dsn_take(&action, "withdraw all");
}

/* The sender of a forced exit has paid the bridge, and may have no funds of the kind that fees are paid in. */
static struct dsn_fees prices_of(const struct pending *pending)
{
    if (pending->item->kind == OUTCOME_FORCED && is_exit(pending)) return (struct dsn_fees){0};
    return calls_fees_of(pending->signed_call.scheme);
}

static bool check_fee(struct pending *pending)
{
    const struct dsn_fees *fees = &pending->fees;
    const uint64_t max_fee = pending->signed_call.max_fee;
    uint64_t least;

    if (!fees_compute(&least, fees, (uint32_t)pending->item->data.len, 0, max_fee)) {
        set_reason(pending, text_view("the maximum fee does not cover the call's bytes"));
        return false;
    }
    if (least == 0 && fees->million_steps == 0) return true;
    if (!charge(pending, max_fee)) return false;
    journal_undo();
    report_drop_all();
    return true;
}

/* Leaves in the journal what must be committed: the call and its fee, the fee alone, or nothing. */
static enum outcome_cause run(struct pending *pending)
{
    const struct callback callback = {
        .kind = CALLBACK_CALL, .call = &pending->call, .context = &pending->item->context};
    const uint32_t bytes = (uint32_t)pending->item->data.len;
    const uint64_t max_fee = pending->signed_call.max_fee;
    const uint32_t steps_max = fees_steps(&pending->fees, bytes, SANDBOX_STEPS_MAX, max_fee);
    /* The engine's trap has lost the count of steps, so the call pays for all that it was allowed. */
    struct sandbox_result result =
        pending->item->mode == RUNTIME_TRAPPED
            ? (struct sandbox_result){.cause = OUTCOME_CAUSE_TRAP, .steps = steps_max}
            : report_run(&callback, steps_max);
    uint64_t fee;

    CHECK(fees_compute(&fee, &pending->fees, bytes, result.steps, max_fee));
    set_reason(pending, report_reason());
    if (result.cause == OUTCOME_CAUSE_STEP_LIMIT && steps_max < SANDBOX_STEPS_MAX) {
        result.cause = OUTCOME_CAUSE_FEE;
        set_reason(pending, text_view("the maximum fee does not cover the call's steps"));
    }
    if (result.cause != OUTCOME_CAUSE_NONE)
        undo();
    else if (is_exit(pending))
        fee = 0;
    else if (!charge(pending, fee))
        result.cause = OUTCOME_CAUSE_FEE;
    if (result.cause != OUTCOME_CAUSE_NONE && !charge(pending, fee)) fee = 0;

    spent_add_fee(fee);
    report_outcome()->fee = fee;
    report_outcome()->steps = result.steps;
    return result.cause;
}

static enum outcome_cause execute(struct pending *pending)
{
    journal_begin();
    if (!check_fee(pending)) return OUTCOME_CAUSE_FEE;
    if (pending->item->mode == RUNTIME_ADMIT) return OUTCOME_CAUSE_NONE;
    const enum outcome_cause cause = run(pending);
    journal_commit();
    return cause;
}

void calls_apply(const struct runtime_item *item)
{
    struct pending pending;

    pending.item = item;
    pending.reason_len = 0;
    if (!check_format(&pending) || !check_expiry(&pending) || !check_signature(&pending) ||
        !spend(&pending))
        return;

    pending.fees = prices_of(&pending);
    const enum outcome_cause cause = execute(&pending);
    const struct bytes reason = {pending.reason, pending.reason_len};
    if (cause == OUTCOME_CAUSE_NONE) return;
    spent_write_failure(&pending.id, cause, reason);
    report_end(OUTCOME_FAILED, cause, reason);
}
