#include "rollup-kernel/kernel/apps/calls.h"

#include "rollup-kernel/application/application.h"
#include "rollup-kernel/kernel/host.h"

#define NONCES     "nonce"
#define OPENED_MAX 16u

static struct {
    struct public_key sender;
    uint64_t nonce;
} opened[OPENED_MAX];
static uint32_t opened_count;

void signed_calls_forget(void)
{
    opened_count = 0;
}

bool signed_calls_any(void)
{
    return opened_count > 0;
}

void signed_calls_spend(void)
{
    for (uint32_t i = 0; i < opened_count; i++)
        state_put_u64(NONCES, KEY(opened[i].sender), opened[i].nonce);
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
    if (opened_count < OPENED_MAX) {
        opened[opened_count].sender = ret_call->sender;
        opened[opened_count].nonce = ret_call->nonce;
        __asm__ volatile("" ::: "memory"); /* the step limit can stop this function anywhere */
        opened_count++;
    }
    state_put_u64(NONCES, KEY(ret_call->sender), ret_call->nonce);
    return true;
}
