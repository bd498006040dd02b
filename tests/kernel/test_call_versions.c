/* Goal: a signature runs once, whichever version of the call carries it (docs/spec/wallets.md). Method: the compiled kernel of
 * calls_application.c gets each call under both version bytes, from the committee and through L1. */
#include "tests/kernel/calls_rig.h"
#include "tests/unit/unit.h"

#define VERSION_AT 3u

static void assert_outcome(size_t number, enum outcome_status status, enum outcome_cause cause)
{
    assert_int_equal(calls_outcome(number)->status, status);
    assert_int_equal(calls_outcome(number)->cause, cause);
}

static void order(const struct blob *call, bool is_forced)
{
    if (is_forced)
        calls_bridge(call->data, call->len, 0);
    else
        calls_order(call);
}

/* The call under the other version's byte, the call itself twice, and the first again. */
static void run_copies(enum wallet_version version, bool is_forced)
{
    struct blob call =
        calls_sign((struct call_fields){.action = "keep 1", .nonce = 7, .version = version});

    for (unsigned copy = 0; copy < 4; copy++) {
        const bool is_relabelled = copy == 0 || copy == 3;

        call.data[VERSION_AT] = (version == WALLET_V1) == is_relabelled ? 2 : 1;
        order(&call, is_forced);
    }
    blob_free(&call);
    assert_int_equal(calls_apply(CALLS_START), 4);
    assert_outcome(0, OUTCOME_REFUSED, OUTCOME_CAUSE_SIGNATURE);
    assert_outcome(1, OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
    assert_outcome(2, OUTCOME_DUPLICATE, OUTCOME_CAUSE_NONE);
    assert_outcome(3, OUTCOME_REFUSED, OUTCOME_CAUSE_SIGNATURE);
}

/* Equal fields that were signed in both versions are two calls. */
static void each_signature_runs_once(void **state)
{
    (void)state;
    for (unsigned is_forced = 0; is_forced < 2; is_forced++) {
        calls_begin();
        run_copies(WALLET_V1, is_forced);
        run_copies(WALLET_V2, is_forced);
        calls_end();
    }
}

/* Release 0.2.0 promised `apply` every transaction that does not begin like a call of version 1. */
static void apply_gets_bytes_that_only_begin_like_version_2(void **state)
{
    (void)state;
    for (unsigned is_forced = 0; is_forced < 2; is_forced++) {
        calls_begin();
        struct blob cut = calls_sign((struct call_fields){.action = "x"});

        cut.len--; /* a call needs an action */
        order(&cut, is_forced);
        cut.data[VERSION_AT] = 2;
        order(&cut, is_forced);
        assert_int_equal(calls_apply(CALLS_START), 2);
        assert_outcome(0, OUTCOME_REFUSED, OUTCOME_CAUSE_MALFORMED);
        assert_outcome(1, OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
        assert_int_equal(calls_number("/state/app/others"), cut.len);
        blob_free(&cut);
        calls_end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_signature_runs_once),
        cmocka_unit_test(apply_gets_bytes_that_only_begin_like_version_2),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
