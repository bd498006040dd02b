#include "rollup-kernel/kernel/wrapper/life.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/successor.h"
#include "rollup-kernel/kernel/wrapper/clock.h"
#include "rollup-kernel/kernel/wrapper/environment.h"
#include "rollup-kernel/kernel/wrapper/level.h"
#include "rollup-kernel/kernel/wrapper/offer.h"
#include "rollup-kernel/kernel/wrapper/outbox.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/queue.h"
#include "rollup-kernel/kernel/wrapper/setup.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define GUEST_KERNEL ENVIRONMENT_ROOT "/kernel"
#define GUEST_PREFIX ENVIRONMENT_ROOT WRAPPED_PREFIX

/* Where the chains that the rollup has followed are, while its guest is bare again. */
#define LEFT_CHAINS "/kernel/dsn_chains"

/* ---- committees ------------------------------------------------------------------------------ */

/* A committee without members. Without it an upgrade to a kernel that was not packed would stop the rollup for ever. With it,
 * L1's messages still arrive, and the guest can upgrade again. */
static void install_no_committee(void)
{
    static const uint8_t zeros[sizeof(struct digest) + sizeof(uint64_t)];
    struct writer writer = writer_make(kernel_arena, CONFIG_BYTES_MAX);

    writer_u8(&writer, CONFIG_VERSION);
    writer_copy(&writer, zeros, sizeof zeros); /* the network and the epoch */
    writer_u8(&writer, 0);                     /* members */
    writer_u8(&writer, false);                 /* governance */
    writer_u8(&writer, true);
    writer_copy(&writer, &(struct config_bridge){.timeout = 1}, sizeof(struct config_bridge));
    config_settings_encode(&writer, &(struct config_settings){.mode = CONFIG_MODE_INBOX});
    writer_u8(&writer, 1);
    writer_u8(&writer, CONFIG_APPLICATION_OWN);
    CHECK(kernel_install(writer_view(&writer)));
    level_start_chain();
}

void wrapper_start_chain(void)
{
    queue_drop_open();
    progress.retired = queue_end();
    progress_set(WRAPPED_HAS_DEFERRED, false);
    progress_set(WRAPPED_HAS_COMMITTEE, true);
    level_start_chain();
}

bool wrapper_is_leaving(void)
{
    return progress_is_leaving();
}

/* Follows the chain that the kernel was packed for, from its first pre-block. No chain is taken twice, because the guest would
 * get its transactions again. That matters when a guest goes back to an earlier kernel, also after it has left. */
static bool install_committee(void)
{
    const struct bytes body = kernel_packed_config();
    struct config_view config;
    struct digest chain;

    if (config_parse(&config, body) != OK || config.bridge.len == 0 ||
        config.application.data[0] != CONFIG_APPLICATION_OWN)
        return false;
    crypto_hash(&chain, config.namespace.len > 0 ? &config.namespace : &config.record, 1);
    if (successor_has_followed(&chain)) {
        debug_number("refused a chain that it has followed before, of epoch", config.epoch);
        return false;
    }

    successor_forget_chain();
    storage_delete_at("/settings");
    storage_delete_at("/application");
    storage_delete_at("/fault");
    CHECK(kernel_install(body));
    progress_set(WRAPPED_ALLOWS_REVEAL, config.settings.data[0] == CONFIG_MODE_REVEAL);
    chain_load();
    successor_note_chain();
    wrapper_start_chain();
    debug_number("committee of epoch", config.epoch);
    return true;
}

/* For good, even if the guest installs another kernel before it has left: the chain cannot go on without the dropped entries. */
static void dismiss_committee(void)
{
    progress.retired = UINT64_MAX;
    progress_set(WRAPPED_HAS_COMMITTEE, false);
}

bool life_is_closed(void)
{
    return progress_is_leaving() || !progress_has(WRAPPED_HAS_COMMITTEE);
}

/* The time of a pre-block comes from the committee, which must not be able to skip the guest's timelocks. A sequencer has no L1
 * time. Waiting changes no result, so its state is the same.
 *
 * Nor may the guest see a late time before it has the items of 2T levels earlier. Only a new L1 level begins a forcing, so those
 * can be left when a long one ends. */
bool wrapper_holds(const struct preblock *preblock)
{
    return life_is_closed() ||
           (bridge.timeout > 0 &&
            (preblock->timestamp / 1000 > progress.l1_time + WRAPPED_AHEAD_SECONDS_MAX ||
             bridge_is_overdue((int32_t)progress.l1_level, true)));
}

/* ---- adopting and upgrading ------------------------------------------------------------------ */

/* What the bare guest kept below the wrapper's paths goes where the guest finds it from now on. */
static void adopt(void)
{
    store_move(LITERAL(WRAPPED_PREFIX), LITERAL(GUEST_PREFIX));
    store_move(LITERAL(LEFT_CHAINS), LITERAL(WRAPPED_PREFIX CHAINS_PATH));
    CHECK(store_copy(LITERAL("/kernel"), LITERAL(GUEST_KERNEL)) == 0);
    store_delete(LITERAL(ENVIRONMENT_ROOT HOST_KERNEL_PATH));
    store_delete(LITERAL(ENVIRONMENT_ROOT ENVIRONMENT_REBOOT));

    progress = (struct wrapped_progress){.magic = WRAPPED_MAGIC};
    reveal_metadata(progress.metadata, sizeof progress.metadata);
    setup_read_options();
    setup_apply();
    progress_save();
}

static void adopt_governance(void)
{
    CHECK(dsn_open(WRAPPED_PREFIX));
    governance_adopt();
}

/* If Tezos could not load the new kernel, the old one runs here. An undo cannot bring a committee back, so the new kernel's options
 * wait for the end of the guest's level, except for its step limit. */
static void take_upgrade(void)
{
    const struct wrapped_options before = progress.options;
    const bool waits = progress_has(WRAPPED_CAN_UNDO);

    setup_read_options();
    if (before.version < 3) level_take_over(&before);
    if (store_has(LITERAL("/readonly/kernel/env/upgrade_error")) > 0)
        progress_set(WRAPPED_UPGRADE_ERROR, true);
    if (waits) {
        const uint64_t steps = progress.options.steps;

        progress.options = before;
        progress.options.steps = steps;
    } else if (progress_is_leaving()) {
        dismiss_committee();
    } else if ((progress.options.flags & WRAPPED_NEW_COMMITTEE) != 0 ||
               !progress_has(WRAPPED_HAS_COMMITTEE)) {
        (void)install_committee();
    }
    if (!waits && progress_has(WRAPPED_IS_STARTED)) adopt_governance();
    progress_set(WRAPPED_IS_NEW_KERNEL, false);
    progress_save();
}

void life_open(void)
{
    if (!progress_load()) adopt();
    queue_open();
    if (progress_has(WRAPPED_IS_NEW_KERNEL)) take_upgrade();
}

void life_start(uint32_t first_id)
{
    clock_start(first_id);
    if (!install_committee()) install_no_committee();
    adopt_governance();
    progress_set(WRAPPED_IS_STARTED, true);
}

/* ---- leaving --------------------------------------------------------------------------------- */

bool life_leave(void)
{
    if (!progress_is_leaving() || !progress_has(WRAPPED_IS_STARTED)) return false;
    bridge_open(0);
    if (!outbox_flush() || bridge.timeout == 0 || level_is_waiting() || offer_has_held_items() ||
        clock_is_ahead_of_l1() || bridge_done() < storage_read_u64("/log"))
        return false;

    setup_copy_out(LITERAL(ENVIRONMENT_ROOT HOST_KERNEL_PATH), progress.options.guest_at,
                   progress.options.guest_len);
    CHECK(store_move(LITERAL(GUEST_KERNEL), LITERAL("/kernel")) == 0);
    store_move(LITERAL(WRAPPED_PREFIX CHAINS_PATH), LITERAL(LEFT_CHAINS));
    if (store_move(LITERAL(GUEST_PREFIX), LITERAL(WRAPPED_PREFIX)) != 0)
        store_delete(LITERAL(WRAPPED_PREFIX));
    debug_number("left DSN in level", progress.l1_level);
    return true;
}
