#include "rollup-kernel/kernel/inbox.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/bundle.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/handover.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/pages.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/slots.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/successor.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/verify.h"
#include "rollup-kernel/kernel/withdrawals.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define MESSAGE_INTERNAL   0u
#define MESSAGE_EXTERNAL   1u
#define INTERNAL_TRANSFER  0u
#define INTERNAL_START     1u
#define INTERNAL_INFO      3u
#define INTERNAL_MIGRATION 4u
#define INTERNAL_SLOTS     5u
#define FRAME_TARGETTED    0u
#define TAG_PAGE           2u
#define TAG_BUNDLE         3u
#define TAG_SETTINGS       5u
#define TAG_BUNDLE_END     7u
#define TAG_BUNDLE_START   8u
#define TAG_LAST           8u

/* Kind, frame and address: what comes before the tag. */
#define FRAME_BYTES (2u + HOST_ADDRESS_BYTES)

/* Of a bundle that came in two messages. */
#define MESSAGE_BYTES_MAX (2u * HOST_MESSAGE_BYTES_MAX)

/* Messages and entries begin on multiples of this. */
#define ARENA_ALIGN 16u

/* An own message in the arena. The entry lies behind it. */
struct entry {
    struct entry *next; /* in inbox order */
    const uint8_t *message;
    uint32_t len;
    bool done;
    union {
        struct page_entry page;
        struct {
            struct bundle bundle;
            struct entry *lower; /* the next bundle by rank */
        };
    };
};

/* /deferred, as it is stored: the messages /deferred/N with next <= N < end wait. */
struct deferred {
    uint32_t next;
    uint32_t end;
    int32_t level;
};

/* Room that any one message and its entry may take. */
#define ENTRY_BYTES_MAX (MESSAGE_BYTES_MAX + 2u * ARENA_ALIGN + sizeof(struct entry))

/* One run. */
struct inbox {
    uint8_t *arena;
    uint32_t used;
    bool any; /* message */
    uint64_t applied;
    struct entry *first;
    struct entry **tail;
    struct entry *bundles; /* by descending rank */
    struct deferred deferred;
    uint32_t end_len; /* of the last message 07 */
    struct committee committee;
    uint8_t address[HOST_ADDRESS_BYTES];
    uint8_t end[HOST_MESSAGE_BYTES_MAX];
};

static struct inbox inbox;

static uint32_t arena_align(uint32_t offset)
{
    return (offset + ARENA_ALIGN - 1) & ~(ARENA_ALIGN - 1);
}

static void inbox_reset(void)
{
    inbox.used = 0;
    inbox.first = NULL;
    inbox.tail = &inbox.first;
    inbox.bundles = NULL;
    pages_reset(inbox.applied);
}

void inbox_open(uint8_t *arena)
{
    struct {
        uint8_t address[HOST_ADDRESS_BYTES];
        uint8_t origination_level[4];
    } metadata;

    inbox.arena = arena;
    inbox.any = false;
    verify_signatures = inbox.end_len = inbox.deferred.next = inbox.deferred.end = 0;
    storage_read("/deferred", &inbox.deferred, sizeof inbox.deferred);
    inbox.applied = apply_index();
    inbox.committee.count = 0; /* loaded when the first bundle comes */
    reveal_metadata(&metadata, sizeof metadata);
    memcpy(inbox.address, metadata.address, sizeof inbox.address);
    storage_delete_at("/incoming"); /* of a run that trapped */
    inbox_reset();
}

const uint8_t *inbox_address(void)
{
    return inbox.address;
}

static bool may_verify(void)
{
    return verify_signatures < INBOX_SIGNATURES_MAX;
}

/* A bundle can only be certified by one of a higher rank. */
static uint64_t rank_of(const struct entry *entry)
{
    return 2 * entry->bundle.last + bundle_is_signed(&entry->bundle);
}

static bool parse_bundle(struct entry *entry, struct bytes body)
{
    struct entry **at = &inbox.bundles;

    if (!bundle_parse(&entry->bundle, body, inbox.committee.epoch)) return false;
    const uint64_t rank = rank_of(entry);
    while (*at != NULL && rank_of(*at) >= rank)
        at = &(*at)->lower;
    entry->lower = *at;
    *at = entry;
    return true;
}

static bool parse_page(struct page_entry *page, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);

    page->index = reader_u64(&reader);
    reader_u8(&reader); /* attempt */
    page->page = reader.next;
    page->len = (uint32_t)reader.left;
    return !reader.failed && page->len > 0 && pages_add(page);
}

/* True when the message has to stay until the next flush. */
static bool parse(struct entry *entry)
{
    const uint8_t tag = entry->message[FRAME_BYTES];
    const struct bytes body = {entry->message + FRAME_BYTES + 1, entry->len - FRAME_BYTES - 1};

    if (tag == TAG_PAGE) return parse_page(&entry->page, body);
    if (HAS_BRIDGE && tag == BRIDGE_TAG_AGAIN) withdrawals_send_again(body);
    if (tag == TAG_BUNDLE_END) {
        inbox.end_len = (uint32_t)body.len;
        memcpy(inbox.end, body.data, body.len);
    }
    if (tag < TAG_BUNDLE || tag > TAG_SETTINGS) return false;
    if (inbox.committee.count == 0) handover_read_committee(&inbox.committee);
    if (tag == TAG_BUNDLE) return parse_bundle(entry, body);
    if (!may_verify()) return true;
    if (tag == UPGRADE_TAG) upgrade_take(body, &inbox.committee, inbox.deferred.level);
    if (tag == TAG_SETTINGS) {
        settings_take(body, &inbox.committee, inbox.deferred.level);
        slots_begin_level(inbox.deferred.level);
    }
    return false;
}

/* Takes the message at the end of the arena, and keeps it by moving `used` over it. */
static void keep(uint8_t *message, uint32_t len)
{
    if (message[FRAME_BYTES] == TAG_BUNDLE_START) {
        message[FRAME_BYTES] = TAG_BUNDLE;
        memcpy(message + len, inbox.end, inbox.end_len);
        len += inbox.end_len;
        inbox.end_len = 0; /* else short messages could have it hashed many times */
    }
    struct entry *entry = (void *)(message + arena_align(len));
    *entry = (struct entry){.message = message, .len = len};
    if (!parse(entry)) return;
    *inbox.tail = entry;
    inbox.tail = &entry->next;
    inbox.used += arena_align(len) + arena_align(sizeof *entry);
}

static void defer(void)
{
    struct path path;

    for (const struct entry *entry = inbox.first; entry != NULL; entry = entry->next) {
        if (entry->done) continue;
        path_set_item(&path, "/deferred", inbox.deferred.end++);
        storage_replace(&path, entry->message, entry->len);
    }
}

/* Works off what is in memory. */
static void flush(void)
{
    for (struct entry *entry = inbox.bundles; entry != NULL && may_verify(); entry = entry->lower) {
        bundle_take(&entry->bundle, &inbox.committee, inbox.applied);
        entry->done = true;
    }
    chain_advance();
    if (may_verify()) {
        pages_store(inbox.applied);
        upgrade_store_pages();
    } else {
        defer();
    }
    inbox_reset();
}

/* Where the next message is copied to. */
static uint8_t *make_room(void)
{
    if (inbox.used > INBOX_ARENA_BYTES - ENTRY_BYTES_MAX) flush();
    return inbox.arena + inbox.used;
}

bool inbox_has_deferred(void)
{
    return inbox.deferred.next < inbox.deferred.end;
}

static void take_deferred(void)
{
    const uint32_t end = inbox.deferred.end;
    struct path path;

    storage_write_u64("/deferred", 0); /* a trap must not repeat this run */
    while (inbox.deferred.next < end) {
        uint8_t *message = make_room();
        path_set_item(&path, "/deferred", inbox.deferred.next++);
        keep(message, storage_read_at(&path, 0, message, MESSAGE_BYTES_MAX));
    }
}

static void begin_level(int32_t level)
{
    if (HAS_GOVERNANCE && !IS_WRAPPER && (!HAS_LAYOUT || layout_status() == LAYOUT_CURRENT))
        governance_adopt();
    if (HAS_GOVERNANCE && successor_begin_level(level)) inbox_open(inbox.arena);
    inbox.any = true;
    inbox.deferred.level = level;
    storage_delete_at("/runs");
    settings_begin_level(level);
    upgrade_begin_level(level);
    if (HAS_PACE) pace_save();
    slots_begin_level(level);
    if (HAS_BRIDGE) withdrawals_begin_level(level);
}

/* Only tests have a period below the least timeout, and their blocks are short on purpose. A bridge whose periods are stretched
 * already keeps them so. */
static bool has_real_periods(void)
{
    struct config_settings settings;

    if (HAS_BRIDGE) return bridge.timeout >= BRIDGE_TIMEOUT_MIN || pace_levels(1) > 1;
    settings_read(&settings);
    return settings.notice >= BRIDGE_TIMEOUT_MIN;
}

/* A level begins with the message that has its time. False for those that L1 can put before it. */
static bool take_time(int32_t level, const uint8_t *message, uint32_t len)
{
    struct reader reader = reader_make(message, len);

    if (reader_u8(&reader) != MESSAGE_INTERNAL) return true;
    const uint8_t kind = reader_u8(&reader);
    const uint64_t seconds = reader_u64_be(&reader);

    if (kind != INTERNAL_INFO || reader.failed)
        return kind != INTERNAL_START && kind != INTERNAL_MIGRATION;
    const bool is_stretching = has_real_periods();
    if (is_stretching || !IS_WRAPPER) pace_begin_level(level, seconds, is_stretching);
    return true;
}

bool inbox_take(int32_t level, const uint8_t *message, uint32_t len)
{
    if (HAS_PACE && !inbox.any && !take_time(level, message, len)) return false;
    if (!inbox.any) begin_level(level);
    if (len > 2 && message[0] == MESSAGE_INTERNAL && message[1] == INTERNAL_SLOTS)
        slots_take((struct bytes){message + 2, len - 2});
    if (len > 2 && message[0] == MESSAGE_INTERNAL && message[1] == INTERNAL_TRANSFER) {
        const struct bytes transfer = {message + 2, len - 2};

        /* The bridge comes first, because anybody can send bytes through it. */
        return (HAS_BRIDGE && bridge_take(transfer, inbox.address, level)) ||
               (HAS_GOVERNANCE && governance_take(transfer, level));
    }
    if (len <= FRAME_BYTES || message[0] != MESSAGE_EXTERNAL || message[1] != FRAME_TARGETTED)
        return false;
    if (memcmp(message + 2, inbox.address, sizeof inbox.address) != 0) return false;
    if (message[FRAME_BYTES] == 0 || message[FRAME_BYTES] > TAG_LAST) return false;

    CHECK(len <= HOST_MESSAGE_BYTES_MAX);
    keep(memcpy(make_room(), message, len), len);
    return true;
}

bool inbox_end(void)
{
    if (!inbox.any) {
        if (!inbox_has_deferred()) return false;
        take_deferred();
    }
    flush();
    if (inbox_has_deferred())
        storage_write("/deferred", &inbox.deferred, sizeof inbox.deferred);
    else
        storage_delete_at("/deferred");
    if (HAS_BRIDGE && !inbox_has_deferred()) apply_force(inbox.deferred.level);
    if (HAS_BRIDGE && inbox.any) withdrawals_send();
    return true;
}
