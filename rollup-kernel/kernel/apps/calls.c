#include "rollup-kernel/kernel/apps/calls.h"

#include "rollup-kernel/application/application.h"
#include "rollup-kernel/kernel/host.h"

#define NONCES "nonce"

static size_t whole_len;
static struct public_key sender;
static uint64_t nonce; /* 0: no call is open */

void signed_call_begin(struct bytes transaction)
{
    whole_len = transaction.len;
    nonce = 0;
}

bool signed_call_is_open(void)
{
    return nonce != 0;
}

void signed_call_spend(void)
{
    state_put_u64(NONCES, KEY(sender), nonce);
}

bool call_open(struct signed_call *ret_call, struct bytes transaction)
{
    uint8_t metadata[HOST_ADDRESS_BYTES + sizeof(uint32_t)]; /* the address comes first */
    struct digest digest;

    if (!signed_call_decode(ret_call, transaction)) return false;
    if (ret_call->nonce <= state_get_u64(NONCES, KEY(ret_call->sender))) return false;
    reveal_metadata(metadata, sizeof metadata);
    signed_call_digest(&digest, ret_call, metadata);
    if (!crypto_verify(SCOPE_CALL, &digest, &ret_call->sender, &ret_call->signature)) return false;
    if (transaction.len == whole_len && nonce == 0) {
        sender = ret_call->sender;
        __asm__ volatile("" ::: "memory"); /* the step limit can stop this function anywhere */
        nonce = ret_call->nonce;
    }
    state_put_u64(NONCES, KEY(ret_call->sender), ret_call->nonce);
    return true;
}
