#include "tests/application/calls.h"

#include <stdarg.h>
#include <stdio.h>

#include "rollup-kernel/kernel/runtime/calls.h"
#include "rollup-kernel/kernel/runtime/fees.h"
#include "rollup-kernel/kernel/runtime/report.h"
#include "rollup-kernel/kernel/wallets/wallets.h"

bool dsn_test_signs_version_1;

/* Without a nonce, an expiry, a fee and an action. */
static struct wallet_call call_of(uint8_t user)
{
    static const size_t signer_bytes[WALLET_SCHEMES] = {32, 33, 33, 20};
    static uint8_t signer[33], signature[65];
    const enum wallet_scheme scheme = (enum wallet_scheme)__builtin_ctz(wallets_schemes());

    memset(signer, user, sizeof signer);
    signer[0] |= user == 0; /* all zeros would be a burn address */
    return (struct wallet_call){
        .scheme = scheme,
        .signer = {signer, signer_bytes[scheme]},
        .signature = {signature, scheme == WALLET_ETHEREUM ? 65 : 64},
        .version = dsn_test_signs_version_1 ? WALLET_V1 : WALLET_V2,
    };
}

struct dsn_address test_address(uint8_t user)
{
    const struct wallet_call call = call_of(user);
    struct dsn_address address;

    wallets_sender(&address, &call);
    return address;
}

const char *test_address_text(uint8_t user)
{
    static char texts[UINT8_MAX + 1][WALLET_ADDRESS_TEXT_MAX];
    const struct dsn_address address = test_address(user);

    CHECK(wallet_address_text(texts[user], &address));
    return texts[user];
}

static struct bytes encode(const struct wallet_call *call)
{
    static uint8_t transaction[WALLET_CALL_BYTES_MAX];
    struct writer writer = writer_make(transaction, sizeof transaction);

    wallet_call_encode(&writer, call);
    CHECK(!writer.failed);
    return writer_view(&writer);
}

static struct bytes sign(uint8_t user, const char *action)
{
    static uint64_t nonce;
    struct wallet_call call = call_of(user);
    const struct dsn_fees fees = calls_fees_of(call.scheme);

    call.nonce = ++nonce;
    call.expires = (uint32_t)(test_preblock.timestamp / 1000 + 600);
    call.action = text_view(action);
    CHECK(fees_compute(&call.max_fee, &fees, (uint32_t)encode(&call).len, 0, UINT64_MAX));
    return encode(&call);
}

bool test_wallet_call(uint8_t user, const char *action)
{
    const struct bytes transaction = sign(user, action);

    return test_apply(transaction.data, transaction.len);
}

bool dsn_test_forced_call(uint8_t user, const char *action)
{
    const struct bytes transaction = sign(user, action);

    return dsn_test_force(transaction.data, transaction.len);
}

bool test_wallet_callf(uint8_t user, const char *format, ...)
{
    char action[WALLET_ACTION_BYTES_MAX + 1];
    va_list arguments;

    va_start(arguments, format);
    const int len = vsnprintf(action, sizeof action, format, arguments);
    va_end(arguments);
    CHECK(len > 0 && (size_t)len < sizeof action);
    return test_wallet_call(user, action);
}

const struct outcome *test_outcome(void)
{
    return report_outcome();
}

const char *test_reason(void)
{
    static char reason[OUTCOME_REASON_BYTES_MAX + 1];
    struct bytes entries = test_outcome()->entries;
    struct outcome_entry entry;

    memset(reason, 0, sizeof reason);
    while (outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_REASON) memcpy(reason, entry.bytes.data, entry.bytes.len);
    return reason;
}

bool test_emitted(const char *event)
{
    const struct bytes name = text_view(event);
    struct bytes entries = test_outcome()->entries;
    struct outcome_entry entry;

    while (outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_EVENT && entry.bytes.len == name.len &&
            memcmp(entry.bytes.data, name.data, name.len) == 0)
            return true;
    return false;
}
