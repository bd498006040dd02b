#include "rollup-kernel/kernel/dsn_kernel.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/governance.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/inbox.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/trial.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

/* Messages of a level in the first run, a batch and a slot in the others. */
_Alignas(16) uint8_t kernel_arena[APPLY_ARENA_BYTES];
_Static_assert(APPLY_ARENA_BYTES >= INBOX_ARENA_BYTES, "the arena takes a level");
_Static_assert(APPLY_ARENA_BYTES >= CONFIG_BYTES_MAX, "the arena takes the configuration");

static bool is_applying;

_Noreturn void check_failed(const char *file, int line, const char *condition)
{
#ifdef APPLICATION_SANDBOX
    fault_set_at(file, line, condition);
#else
    (void)file;
    (void)line;
    (void)condition;
#endif
    __builtin_trap();
}

/* The configuration's body from the tail of the kernel into the arena; its length, 0 when there is
 * none. */
static uint32_t config_read(void)
{
    struct path path;
    uint32_t len;

    path.len = 0; /* not below the prefix */
    path_add(&path, HOST_KERNEL_PATH);
    uint32_t size = storage_size(&path);
    if (size < sizeof len) return 0;
    storage_read_at(&path, size - (uint32_t)sizeof len, &len, sizeof len);
    if (len > CONFIG_BYTES_MAX || len > size - sizeof len) return 0;
    return storage_read_at(&path, size - (uint32_t)sizeof len - len, kernel_arena, len);
}

/* Whether the kernel was built for what the configuration names. */
static bool has_application(uint8_t number)
{
#ifdef APPLICATION_OWN
    return number == CONFIG_APPLICATION_OWN;
#else
    return number != CONFIG_APPLICATION_OWN;
#endif
}

void kernel_start_chain(const struct config_view *config)
{
    struct accepted accepted = {0};
    struct path path;

    path_set_item(&path, "/authorities", config->epoch);
    storage_write_at(&path, 0, config->record.data, (uint32_t)config->record.len);
    storage_write_u64("/epoch", config->epoch);
    crypto_hash_one(&accepted.digest, config->record.data, config->record.len);
    if (config->namespace.len > 0) {
        storage_write("/namespace", config->namespace.data, CONFIG_NAMESPACE_BYTES);
        memcpy(&accepted.digest, config->namespace.data, sizeof accepted.digest);
    }
    apply_install(&accepted.digest);
    accepted_write(&accepted);
}

/* First run of all: the packed configuration becomes the state. */
static bool install(uint32_t len)
{
    struct config_view config;

    if (config_parse(&config, (struct bytes){kernel_arena, len}) != OK) return false;
    if (!has_application(config.application.data[0])) return false;
    storage_write("/settings", config.settings.data, (uint32_t)config.settings.len);
    storage_write("/mode", config.settings.data, 1);
    if (config.bridge.len > 0)
        storage_write("/bridge", config.bridge.data, (uint32_t)config.bridge.len);
    storage_write("/application", config.application.data, (uint32_t)config.application.len);
#ifdef APPLICATION_SANDBOX
    layout_install();
#endif
    kernel_start_chain(&config); /* last: /accepted says that all is there */
    return true;
}

struct bytes kernel_packed_config(void)
{
    return (struct bytes){kernel_arena, config_read()};
}

#ifdef WRAPPER
bool kernel_install(struct bytes body)
{
    CHECK(body.data == kernel_arena);
    return install((uint32_t)body.len);
}
#endif

/* Every release deletes /format when it activates a kernel, or never had it. So a kernel knows its first run by that. */
static void state_format(void)
{
    uint8_t stated = 0;

    if (HAS_LAYOUT) storage_read("/format", &stated, sizeof stated);
    if (stated == POSTING_FORMAT_LARGE_SLOTS) return;
    if (HAS_LAYOUT && chain_accepted.index > 0) trial_adopt(apply_index());
    storage_write("/format", &(uint8_t){POSTING_FORMAT_LARGE_SLOTS}, 1);
}

bool dsn_open(const char *prefix)
{
    storage_prefix = prefix;
    pages_visits = 0;
    work_reset();
    if (HAS_RESULTS) results_reset();
    if (!storage_has_at("/accepted") && !install(config_read())) {
        debug_number("no config", 0);
        return false;
    }
    chain_load();
    if (has_application(CONFIG_APPLICATION_OWN)) bridge_open(chain_namespace.number);
    if (HAS_PACE) pace_open();
    if (HAS_GOVERNANCE) governance_open();
    state_format();
    upgrade_open(false);
    inbox_open(kernel_arena);
    is_applying = false;
    return true;
}

void dsn_allow_upgrades(void)
{
    upgrade_open(true);
}

bool dsn_message(int32_t level, const void *message, uint32_t len)
{
    return inbox_take(level, message, len);
}

enum dsn_event dsn_next(struct dsn_item *ret_item)
{
    if (inbox_end()) return inbox_has_deferred() || apply_wanted() ? DSN_AGAIN : DSN_IDLE;
    if (!is_applying) apply_open(kernel_arena);
    is_applying = true;
    return apply_next(ret_item);
}

void dsn_stop(void)
{
    apply_stop();
}
