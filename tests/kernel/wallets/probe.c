/* A kernel that only exports wallets.h, for probe.mjs. */
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/wallets/wallets.h"
#include "rollup-kernel/kernel/work.h"

/* build_kernel.sh compiles these only for an application. */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "common/wallet/call.c"
#include "common/wallet/text.c"
/* NOLINTEND(bugprone-suspicious-include) */

static struct {
    char rollup[WALLET_ADDRESS_TEXT_MAX];
    struct dsn_address sender;
    uint8_t transaction[WALLET_CALL_BYTES_MAX];
} exchange;

HOST_EXPORT(exchange) void *probe_exchange(void);
void *probe_exchange(void)
{
    return &exchange;
}

HOST_EXPORT(schemes) uint32_t probe_schemes(void);
uint32_t probe_schemes(void)
{
    return wallets_schemes();
}

HOST_EXPORT(verify) bool probe_verify(uint32_t len);
bool probe_verify(uint32_t len)
{
    struct wallet_call call;
    struct digest digest;

    if (!wallet_call_decode(&call, (struct bytes){exchange.transaction, len})) return false;
    wallets_sender(&exchange.sender, &call);
    wallets_digest(&digest, &call, exchange.rollup);
    return wallets_verify(&call, &digest);
}

HOST_EXPORT(work) uint64_t probe_work(void);
uint64_t probe_work(void)
{
    return work_used();
}
