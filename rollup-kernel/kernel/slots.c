#include "rollup-kernel/kernel/slots.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/bundle.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/handover.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/work.h"

#define REVEAL_SLOT_PAGE 2u

#define MAGIC            "DSN2"
#define HEADER_BYTES     (4u + 32u + 8u + 8u)

/* The slots of one publisher, as they are stored. */
static struct slot slots_list[SLOTS_KEPT];
_Static_assert(sizeof slots_list <= HOST_STORE_BYTES_MAX, "one store call has them all");

static const struct slot free_slot;

static void list_path(struct path *ret_path, uint32_t publisher)
{
    path_set_item(ret_path, "/slots", publisher);
}

static void list_read(uint32_t publisher)
{
    struct path path;

    list_path(&path, publisher);
    if (storage_read_at(&path, 0, slots_list, sizeof slots_list) == 0)
        memset(slots_list, 0, sizeof slots_list);
}

static void list_write(uint32_t publisher)
{
    struct path path;

    list_path(&path, publisher);
    storage_write_at(&path, 0, slots_list, sizeof slots_list);
}

/* Without publishers unless payload comes by slots. */
static void read_settings(struct config_settings *ret_settings)
{
    settings_read(ret_settings);
    if (ret_settings->mode != CONFIG_MODE_DAL) ret_settings->publishers_count = 0;
}

void slots_begin_level(int32_t level)
{
    uint8_t mode = CONFIG_MODE_INBOX;

    storage_read("/settings", &mode, sizeof mode);
    if (mode == CONFIG_MODE_DAL) storage_write_u64("/slots", (uint64_t)level);
}

bool slots_may_wait(void)
{
    struct path path;

    path_set(&path, "/slots");
    return store_has(path.text, path.len) > 1; /* it has a subtree */
}

/* ---- what became available ------------------------------------------------------------------- */

static uint32_t publisher_number(const struct config_settings *settings, struct bytes publisher)
{
    uint32_t number = 0;

    while (number < settings->publishers_count &&
           memcmp(settings->publishers[number], publisher.data, PUBLISHER_BYTES) != 0)
        number++;
    return number;
}

/* Takes the place of a free slot, or of one that is too old. */
static void list_add(const struct slot *slot)
{
    for (uint32_t i = 0; i < SLOTS_KEPT; i++) {
        const int32_t published = slots_list[i].published;
        if (published > 0 && published + SLOT_AGE_MAX >= slot->published) continue;
        slots_list[i] = *slot;
        return;
    }
}

/* A bit set: a signed number of any size, 6 bits in its first byte and 7 in the others. */
static void take_bits(const struct config_settings *settings,
                      struct slot *slot,
                      struct reader *reader)
{
    uint32_t index = 0;
    uint32_t bits = 6;
    uint8_t byte;

    do {
        byte = reader_u8(reader);
        for (uint32_t bit = 0; bit < bits; bit++, index++) {
            slot->index = (uint8_t)index;
            if (byte >> bit & 1 && index < SLOT_INDEXES_MAX &&
                config_has_slot(settings, slot->index))
                list_add(slot);
        }
        bits = 7;
    } while (byte >> 7);
}

void slots_take(struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    struct config_settings settings;
    struct slot slot = {.published = (int32_t)reader_u32_be(&reader)};

    reader_view(&reader, 2);
    uint32_t slot_bytes = reader_u32_be(&reader);
    uint32_t page_bytes = (uint32_t)reader_u8(&reader) << 8;
    page_bytes |= reader_u8(&reader);
    reader_view(&reader, 4);
    if (page_bytes == 0 || page_bytes > HOST_MESSAGE_BYTES_MAX) return;
    const uint32_t pages = slot_bytes / page_bytes;
    slot.pages = (uint8_t)(pages < SLOT_PAGES_MAX ? pages : SLOT_PAGES_MAX);
    read_settings(&settings);
    while (!reader.failed && reader.left > PUBLISHER_BYTES) {
        uint32_t publisher = publisher_number(&settings, reader_view(&reader, PUBLISHER_BYTES));
        list_read(publisher);
        take_bits(&settings, &slot, &reader);
        if (publisher < settings.publishers_count) list_write(publisher);
    }
}

/* ---- reading --------------------------------------------------------------------------------- */

void slots_open(struct slots *ret_slots, uint8_t *arena)
{
    struct path path;

    read_settings(&ret_slots->settings);
    ret_slots->arena = arena;
    ret_slots->level = (int32_t)storage_read_u64("/slots");
    ret_slots->left = SLOTS_PER_RUN;
    ret_slots->at = SLOTS_KEPT;
    path_set_item(&path, "/authorities", storage_read_u64("/epoch"));
    storage_read_at(&path, 0, ret_slots->network.bytes, sizeof ret_slots->network.bytes);
}

/* What is in the list at the place of the slot at hand. */
static void replace(const struct slots *slots, const struct slot *slot)
{
    list_read(slots->publisher);
    slots_list[slots->at] = *slot;
    list_write(slots->publisher);
}

static bool is_before(const struct slot *slot, const struct slot *other)
{
    if (slot->published != other->published) return slot->published < other->published;
    return slot->index < other->index;
}

/* The first slot by level and index that has pages of the next pre-block, or may have; those that nobody needs any more
 * go. */
static bool find_next(struct slots *slots, struct slot *ret_slot, uint64_t applied)
{
    bool found = false;

    for (uint32_t publisher = 0; publisher < slots->settings.publishers_count; publisher++) {
        bool changed = false;
        list_read(publisher);
        for (uint32_t i = 0; i < SLOTS_KEPT; i++) {
            struct slot *slot = &slots_list[i];
            if (slot->published == 0 || slot->published + SLOT_AGE_MIN > slots->level) continue;
            if (slot->published + SLOT_AGE_MAX < slots->level ||
                (slot->first > 0 && (slot->last <= applied || !slot->has_bundle))) {
                *slot = free_slot;
                changed = true;
                continue;
            }
            if (slot->first > applied + 1) continue;
            if (found && !is_before(slot, ret_slot)) continue;
            found = true;
            *ret_slot = *slot;
            slots->publisher = publisher;
            slots->at = i;
        }
        if (changed) list_write(publisher);
    }
    return found;
}

static uint32_t read_page(const struct slot *slot, uint32_t page, uint8_t *ret_page)
{
    uint8_t request[8] = {REVEAL_SLOT_PAGE};
    struct writer writer = writer_make(request + 1, sizeof request - 1);

    writer_u32_be(&writer, (uint32_t)slot->published);
    writer_u8(&writer, slot->index);
    writer_u8(&writer, 0);
    writer_u8(&writer, (uint8_t)page);
    int32_t len = reveal_request(request, sizeof request, ret_page, HOST_MESSAGE_BYTES_MAX);
    return len < 0 ? 0 : (uint32_t)len;
}

/* Sets the range of the slot from its first page; all 0 when it is not one of ours. */
static void look(const struct slots *slots, struct slot *slot)
{
    struct reader reader = reader_make(slots->arena, read_page(slot, 0, slots->arena));
    const struct bytes magic = reader_view(&reader, 4);

    slot->has_bundle = true;
    const struct bytes network = reader_view(&reader, sizeof slots->network);
    slot->first = reader_u64(&reader);
    slot->last = reader_u64(&reader);
    if (!reader.failed && slot->first > 0 && memcmp(magic.data, MAGIC, 4) == 0 &&
        memcmp(network.data, &slots->network, sizeof slots->network) == 0)
        return;
    *slot = free_slot;
}

/* The whole slot into memory; its bytes, 0 when a page of it is missing. */
static uint32_t read_slot(const struct slots *slots, const struct slot *slot)
{
    uint32_t each = 0;
    uint32_t len = 0;

    for (uint32_t page = 0; page < slot->pages; page++) {
        uint32_t got = read_page(slot, page, slots->arena + len);
        if (got == 0 || (page > 0 && got != each)) return 0;
        each = got;
        len += got;
    }
    return len;
}

static void take_bundle(struct bytes body, uint64_t applied)
{
    static struct committee committee;
    struct bundle bundle;

    handover_read_committee(&committee);
    if (!bundle_parse(&bundle, body, committee.epoch)) return;
    bundle_take(&bundle, &committee, applied);
    chain_advance();
}

/* The slot's bundle into storage, and its pages into the table. */
static void take_slot(const struct slots *slots, uint32_t len, uint64_t applied)
{
    struct reader reader = reader_make(slots->arena + HEADER_BYTES, len - HEADER_BYTES);
    struct page_entry *entry = (struct page_entry *)(void *)(slots->arena + SLOT_BYTES_MAX);
    const struct page_entry *end = entry + SLOT_ENTRIES_MAX;

    take_bundle(reader_view(&reader, reader_u32(&reader)), applied);
    pages_reset(applied);
    for (;;) {
        uint64_t index = reader_u64(&reader);
        uint32_t pages = reader_u16(&reader);
        if (pages == 0) return; /* also when the slot is at its end */
        for (; pages > 0 && entry < end; pages--) {
            struct bytes page = reader_view(&reader, reader_u16(&reader));
            *entry =
                (struct page_entry){.index = index, .page = page.data, .len = (uint32_t)page.len};
            if (page.len > 0 && page.len <= PAGE_BYTES_MAX && pages_add(entry)) entry++;
        }
        if (entry == end) return;
    }
}

bool slots_read(struct slots *slots, uint64_t applied)
{
    struct slot slot;

    slots_done(slots, applied);
    while (slots->left > 0 && find_next(slots, &slot, applied)) {
        slots->left--;
        dsn_charge(WORK_SLOT);
        if (slot.first == 0) {
            look(slots, &slot);
            replace(slots, &slot);
            continue;
        }
        uint32_t len = read_slot(slots, &slot);
        if (len > HEADER_BYTES) {
            take_slot(slots, len, applied);
            return true;
        }
        replace(slots, &free_slot);
    }
    slots->at = SLOTS_KEPT;
    return false;
}

void slots_done(struct slots *slots, uint64_t applied)
{
    if (slots->at == SLOTS_KEPT) return;
    pages_store(applied);
    pages_reset(applied);
    replace(slots, &free_slot);
    slots->at = SLOTS_KEPT;
}
