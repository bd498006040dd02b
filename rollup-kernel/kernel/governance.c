#include "rollup-kernel/kernel/governance.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/inbox.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/successor.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

bool governance_is_set;
static uint8_t contract[L1_HASH_BYTES];

void governance_open(void)
{
    governance_is_set = storage_read(GOVERNANCE_PATH, contract, sizeof contract) > 0;
    if (governance_is_set && !HAS_BRIDGE) bridge_load_header(chain_namespace.number);
    successor_open();
}

/* Whoever decided until now may have announced a kernel, a notice or a committee after this kernel was chosen. */
void governance_adopt(void)
{
    struct config_settings settings;
    struct config_view config;

    if (config_parse(&config, kernel_packed_config()) != OK || config.governance.len == 0) return;
    if (governance_is_set && memcmp(contract, config.governance.data, sizeof contract) == 0) return;
    memcpy(contract, config.governance.data, sizeof contract);
    upgrade_cancel();
    storage_delete_at("/settings/next");
    storage_delete_at(SUCCESSOR_PATH);
    settings_read(&settings);
    if (!IS_WRAPPER && settings.mode == CONFIG_MODE_REVEAL) settings_return_to_inbox();
    successor_note_chain();
    storage_write(GOVERNANCE_PATH, contract, sizeof contract);
    governance_is_set = true;
}

bool governance_take(struct bytes transfer, int32_t level)
{
    struct bytes value, body;

    if (!governance_is_set || !transfer_read(&value, transfer, contract, inbox_address()))
        return false;
    const uint8_t tag = governance_decode(&body, value);
    if (tag == GOVERNANCE_KERNEL && body.len == sizeof(struct digest))
        upgrade_announce(body.data, level);
    if (tag == GOVERNANCE_COMMITTEE) successor_take(body, level);
    return tag != GOVERNANCE_NONE;
}
