/* For the tests' applications: opens what `dsn bridge force DATA --sign-key` signs (common/format/signed_call.h). */
#ifndef TESTS_KERNEL_SIGNED_DATA_H
#define TESTS_KERNEL_SIGNED_DATA_H

#include "rollup-kernel/application/application.h"
#include "rollup-kernel/kernel/host.h"

/* False unless its sender has signed the transaction for this rollup, with a higher nonce than before. */
static inline bool open_signed_data(struct signed_call *ret_call, struct bytes transaction)
{
    uint8_t metadata[HOST_ADDRESS_BYTES + sizeof(uint32_t)]; /* the address comes first */
    struct digest digest;

    if (!signed_call_decode(ret_call, transaction)) return false;
    if (ret_call->nonce <= state_get_u64("nonce", KEY(ret_call->sender))) return false;
    reveal_metadata(metadata, sizeof metadata);
    signed_call_digest(&digest, ret_call, metadata);
    if (!crypto_verify(SCOPE_CALL, &digest, &ret_call->sender, &ret_call->signature)) return false;
    state_put_u64("nonce", KEY(ret_call->sender), ret_call->nonce);
    return true;
}

#endif
