#include "rollup-kernel/kernel/upgrade.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/exits.h"
#include "rollup-kernel/kernel/governance.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/inbox.h"
#include "rollup-kernel/kernel/module.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/pages.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/trial.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade_failure.h"
#include "rollup-kernel/kernel/verify.h"

/* The plain kernel has no room for the texts. */
#ifdef APPLICATION_OWN
#define HAS_REASONS true
#else
#define HAS_REASONS false
#endif

static struct announcement announced;
static bool allowed;

void upgrade_open(bool is_allowed)
{
    allowed = is_allowed;
    memset(&announced, 0, sizeof announced);
    if (allowed) storage_read("/upgrade", &announced, sizeof announced);
}

/* Also deletes what belongs to the announcement before: its pages, and the values below /upgrade. */
static void replace(void)
{
    struct path path;

    storage_delete_item("/pages", UPGRADE_INDEX);
    path_set(&path, "/upgrade");
    storage_replace(&path, &announced, sizeof announced);
}

void upgrade_cancel(void)
{
    if (HAS_GOVERNANCE && digest_is_zero(&announced.root)) return;
    announced = (struct announcement){.number = announced.number};
    replace();
}

static void note_fault(void)
{
    storage_write_u64("/fault/upgrade", announced.number);
}

/* Only a new kernel can end a halt, so a halt cannot pause its notice. */
static void postpone(void)
{
    const bool is_paused = HAS_LAYOUT && announced.from > 0 && layout_status() == LAYOUT_MIGRATING;
    const uint64_t from = pace_postpone(announced.from, is_paused);
    const uint64_t lapsed = storage_read_u64(UPGRADE_LAPSE_PATH);
    const uint64_t lapses = pace_postpone(lapsed, is_paused);

    if (lapses != lapsed) storage_write_u64(UPGRADE_LAPSE_PATH, lapses);
    if (from == announced.from) return;
    announced.from = from;
    storage_write("/upgrade", &announced, sizeof announced);
}

/* A week from the earliest level at which the kernel can be ripe. */
static uint64_t find_lapse(uint64_t now)
{
    const uint64_t lapses = u64_max(announced.from, now + 1) + pace_levels(UPGRADE_LAPSE_LEVELS);

    return HAS_BRIDGE && announced.from > 0 ? u64_min(lapses, exits_stale_level(announced.from))
                                            : lapses;
}

void upgrade_begin_level(int32_t level)
{
    if (allowed && store_has(HOST_UPGRADE_ERROR_PATH, sizeof HOST_UPGRADE_ERROR_PATH - 1) > 0)
        note_fault();
    if (digest_is_zero(&announced.root)) return;
    if (HAS_PACE) postpone();

    const uint64_t now = (uint32_t)level;
    const bool is_due = announced.from > 0 && announced.from <= now;
    const enum exits_progress exits =
        HAS_BRIDGE && is_due ? exits_advance("/upgrade/exits", true, level) : EXITS_DONE;
    uint64_t lapses = storage_read_u64(UPGRADE_LAPSE_PATH);

    if (lapses == 0 || exits == EXITS_PENDING) {
        lapses = find_lapse(now);
        storage_write_u64(UPGRADE_LAPSE_PATH, lapses);
    }
    if (lapses <= now) {
        upgrade_cancel();
        return;
    }
    if (!is_due || exits != EXITS_DONE) return;
    announced.from = 0;
    storage_write("/upgrade", &announced, sizeof announced);
}

static uint64_t notice_levels(void)
{
    struct config_settings settings;

    settings_read(&settings);
    return settings_notice(&settings);
}

void upgrade_announce(const uint8_t *root, int32_t level)
{
    if (HAS_GOVERNANCE && !allowed) return;
    announced.number++;
    announced.from = (uint32_t)level + notice_levels();
    memcpy(announced.root.bytes, root, sizeof announced.root);
    replace();
}

void upgrade_take(struct bytes body, const struct committee *committee, int32_t level)
{
    struct reader reader = reader_make(body.data, body.len);

    if (!allowed || IS_GOVERNED || reader_u64(&reader) != announced.number + 1) return;
    if (reader_u32(&reader) < (uint32_t)level) return;
    const struct bytes root = reader_view(&reader, sizeof announced.root);
    if (!decision_is_signed(&reader, body.data, committee, UPGRADE_TAG, SCOPE_UPGRADE)) return;
    upgrade_announce(root.data, level);
}

void upgrade_store_pages(void)
{
    pages_store_kernel(&announced.root);
}

/* The handover changes only the committee. */
static bool leave_out(uint64_t index, const struct upgrade *named, struct bytes reason)
{
    if (HAS_REASONS)
        upgrade_failure_note(&(struct upgrade_id){announced.number, index, named->kernel}, reason);
    else
        note_fault();
    return true;
}

#define REASON(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})

/* A halted rollup has nothing to return to, and may need the kernel of the earlier release again. */
static bool may_follow(struct bytes wasm)
{
    struct upgrade_declaration declaration;

    return !HAS_LAYOUT || layout_status() == LAYOUT_FAILED ||
           upgrade_read_declaration(&declaration, wasm);
}

bool upgrade_stage(uint8_t *memory, uint64_t index, const struct upgrade *named)
{
    struct path path;
    uint32_t len;

    if (!allowed || digest_is_zero(&named->kernel)) return true;
    if (memcmp(named->rollup, inbox_address(), sizeof named->rollup) != 0) return true;
    if (upgrade_is_due(index)) return true; /* by a run that trapped later */
    if (announced.number > 0 && digest_is_zero(&announced.root))
        return leave_out(index, named, REASON("its announcement had lapsed or was cancelled"));
    if (!digest_equal(&named->kernel, &announced.root) || announced.from > 0) return false;

    const enum tree_result result = tree_read(memory, &len, UPGRADE_BYTES_MAX, UPGRADE_INDEX,
                                              &announced.root, BATCH_DEPTH, false);
    if (result == TREE_MISSING) return false;
    if (result != TREE_READ || !module_is_kernel((struct bytes){memory, len}))
        return leave_out(index, named, REASON("the file is no kernel"));
    if (!may_follow((struct bytes){memory, len}))
        return leave_out(index, named, REASON("the kernel could not undo a failed upgrade"));
    path_set_item(&path, "/boot", index);
    storage_replace(&path, memory, len);
    return true;
}

bool upgrade_is_due(uint64_t applied)
{
    struct path path;

    path_set_item(&path, "/boot", applied);
    return storage_has(&path);
}

void upgrade_activate(uint64_t applied)
{
    struct path path;

    path_set_item(&path, "/boot", applied);
    if (HAS_REASONS) storage_delete_at(UPGRADE_FAILURE_PATH);
    if (HAS_LAYOUT && layout_status() == LAYOUT_CURRENT)
        trial_prepare(&(struct upgrade_id){announced.number, applied, announced.root});
    if (HAS_LAYOUT) layout_forget_failure();
    storage_delete_at("/format"); /* the next kernel states its own */
    store_move(path.text, path.len, HOST_KERNEL_PATH, sizeof HOST_KERNEL_PATH - 1);
}
