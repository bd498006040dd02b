#include "rollup-kernel/kernel/settings.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/exits.h"
#include "rollup-kernel/kernel/governance.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/verify.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define TAG_SETTINGS 5u

/* /settings/next: the level from which on they hold, u32, and settings. */
#define NEXT_BYTES_MAX (4u + SETTINGS_BYTES_MAX)

void settings_read(struct config_settings *ret_settings)
{
    uint8_t bytes[SETTINGS_BYTES_MAX];
    struct reader reader = reader_make(bytes, storage_read("/settings", bytes, sizeof bytes));

    config_settings_decode(ret_settings, &reader);
}

uint64_t settings_notice(const struct config_settings *settings)
{
    return pace_levels(u64_max(settings->notice, HAS_BRIDGE ? config_upgrade_levels(&bridge) : 0));
}

uint64_t settings_replacement_levels(void)
{
    struct config_settings settings;

    settings_read(&settings);
    return pace_levels(HAS_BRIDGE ? 2 * (uint64_t)bridge.timeout
                                  : u64_min(settings.notice, SETTINGS_NOTICE));
}

/* A value in one piece: whoever writes a shorter one would leave the end of the one before. */
static void replace(const char *text, struct bytes value)
{
    struct path path;

    path_set(&path, text);
    storage_replace(&path, value.data, (uint32_t)value.len);
}

/* With them goes what waited, and the lists of slots, which are by the publishers' numbers: posters see that. */
static void install(struct bytes settings)
{
    replace("/settings", settings);
    storage_delete_at("/slots");
    storage_write("/mode", settings.data, 1);
    debug_number("settings", settings.data[0]);
}

static void encode_and_install(const struct config_settings *settings)
{
    uint8_t bytes[SETTINGS_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);

    config_settings_encode(&writer, settings);
    install(writer_view(&writer));
}

static void install_inbox(uint32_t notice, uint64_t number)
{
    encode_and_install(
        &(struct config_settings){.mode = CONFIG_MODE_INBOX, .notice = notice, .number = number});
}

void settings_return_to_inbox(void)
{
    struct config_settings now;

    settings_read(&now);
    install_inbox(now.notice, now.number);
}

/* It counts as a change, because members tell by the numbers whether a level that is not cemented needs their pages. */
static void leave_reveal(void)
{
    struct config_settings now;

    settings_read(&now);
    if (now.mode == CONFIG_MODE_REVEAL) install_inbox(now.notice, now.number + 1);
}

/* Returns the level at which the notice ends now. */
static uint32_t postpone(uint32_t stored)
{
    if (!HAS_PACE) return stored;
    const bool is_paused = HAS_LAYOUT && layout_status() != LAYOUT_CURRENT;
    const uint32_t ends = (uint32_t)u64_min(pace_postpone(stored, is_paused), UINT32_MAX);

    if (ends != stored) storage_write("/settings/next", &ends, sizeof ends);
    return ends;
}

/* The settings in force take the number of those that lapse, so that nobody can post their certificate again. */
static void lapse(struct reader *waiting)
{
    struct config_settings now, next;

    settings_read(&now);
    config_settings_decode(&next, waiting);
    now.number = next.number;
    encode_and_install(&now);
}

static void install_due(int32_t level)
{
    uint8_t bytes[NEXT_BYTES_MAX];
    const uint32_t len = storage_read("/settings/next", bytes, sizeof bytes);
    struct reader reader = reader_make(bytes, len);

    if (len == 0) return;
    const uint32_t notice_ends = postpone(reader_u32(&reader));
    if (notice_ends > (uint32_t)level) return;
    if (HAS_BRIDGE && exits_stale_level(notice_ends) <= (uint32_t)level) {
        lapse(&reader);
        return;
    }
    /* Not for pre-blocks: their payload may need these settings. */
    if (HAS_BRIDGE && exits_advance("/settings/next/exits", false, level) != EXITS_DONE) return;
    install((struct bytes){reader.next, reader.left});
}

void settings_begin_level(int32_t level)
{
    install_due(level);
    if (IS_GOVERNED) leave_reveal();
}

static bool has_publisher(const struct config_settings *settings, const uint8_t *publisher)
{
    for (uint32_t i = 0; i < settings->publishers_count; i++)
        if (memcmp(settings->publishers[i], publisher, PUBLISHER_BYTES) == 0) return true;
    return false;
}

/* True when a rollup node that has what `now` needs may lack something. */
static bool needs_more(const struct config_settings *next, const struct config_settings *now)
{
    if (next->notice != now->notice) return true;
    if (next->mode == CONFIG_MODE_INBOX) return false;
    if (next->mode != now->mode || next->from < now->from) return true;
    for (uint32_t i = 0; i < sizeof next->slots; i++)
        if ((next->slots[i] & ~now->slots[i]) != 0) return true;
    for (uint32_t i = 0; i < next->publishers_count; i++)
        if (!has_publisher(now, next->publishers[i])) return true;
    return false;
}

/* The number of the last change, also of one that waits. */
static uint64_t last_number(const struct config_settings *now)
{
    uint8_t bytes[NEXT_BYTES_MAX];
    const uint32_t len = storage_read("/settings/next", bytes, sizeof bytes);
    struct reader reader = reader_make(bytes, len);
    struct config_settings next;

    if (len == 0) return now->number;
    reader_u32(&reader);
    config_settings_decode(&next, &reader);
    return next.number;
}

void settings_take(struct bytes body, const struct committee *committee, int32_t level)
{
    struct reader reader = reader_make(body.data, body.len);
    struct config_settings next, now;
    uint8_t waiting[NEXT_BYTES_MAX];
    struct writer writer = writer_make(waiting, sizeof waiting);

    settings_read(&now);
    const uint32_t until = reader_u32(&reader);
    const uint8_t *begin = reader.next;
    config_settings_decode(&next, &reader);
    const struct bytes settings = {begin, (size_t)(reader.next - begin)};
    if (reader.failed || next.mode > CONFIG_MODE_DAL || until < (uint32_t)level) return;
    if (next.mode == CONFIG_MODE_REVEAL &&
        (IS_GOVERNED || (HAS_BRIDGE && !(IS_WRAPPER && wrapper_allows_reveal()))))
        return; /* one page withheld would lock every deposit in, and stop every replacement */
    if (IS_GOVERNED && next.notice != now.notice) return;
    if (next.number != last_number(&now) + 1) return;
    if (!decision_is_signed(&reader, body.data, committee, TAG_SETTINGS, SCOPE_SETTINGS)) return;
    if (!needs_more(&next, &now)) {
        install(settings);
        return;
    }
    writer_u32(&writer, (uint32_t)u64_min((uint32_t)level + settings_notice(&now), UINT32_MAX));
    writer_copy(&writer, settings.data, settings.len);
    replace("/settings/next", writer_view(&writer));
}
