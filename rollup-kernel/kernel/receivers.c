#include "rollup-kernel/kernel/receivers.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/storage.h"

#define KINDS_PATH  "/stage/kinds"
#define KINDS_BYTES 32u

static uint8_t refund_address[L1_ADDRESS_BYTES];

static bool is_newer_account(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 0 && !micheline_is_address(address);
}

/* Protocol 027 abolishes tz5, so having seen one proves nothing about a later level. */
static void note_kind(const uint8_t address[L1_ADDRESS_BYTES])
{
    uint8_t kinds[KINDS_BYTES] = {0};
    const uint8_t kind = address[1];

    if (!is_newer_account(address) || kind == DSN_ACCOUNT_KIND_TZ5) return;
    storage_read(KINDS_PATH, kinds, sizeof kinds);
    kinds[kind / 8] |= (uint8_t)(1u << kind % 8);
    storage_write(KINDS_PATH, kinds, sizeof kinds);
}

static bool has_seen(uint8_t kind)
{
    uint8_t kinds[KINDS_BYTES] = {0};

    storage_read(KINDS_PATH, kinds, sizeof kinds);
    return (kinds[kind / 8] >> kind % 8 & 1) != 0;
}

void receivers_begin_item(const uint8_t signer[L1_ADDRESS_BYTES],
                          const uint8_t refund[L1_ADDRESS_BYTES])
{
    memcpy(refund_address, refund, sizeof refund_address);
    note_kind(signer);
    note_kind(refund);
}

void receivers_end_item(void)
{
    memset(refund_address, 0xff, sizeof refund_address);
}

const uint8_t *dsn_refund_address(void)
{
    return refund_address;
}

/* The bridge can never claim a credit of its own. */
static bool is_bridge(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 1 && memcmp(address + 1, bridge.contract, L1_HASH_BYTES) == 0;
}

bool receivers_allow(const uint8_t address[L1_ADDRESS_BYTES])
{
    if (!is_newer_account(address)) return micheline_is_address(address) && !is_bridge(address);
    return memcmp(address, refund_address, sizeof refund_address) == 0 || has_seen(address[1]);
}
