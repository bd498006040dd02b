#include "rollup-kernel/kernel/inbox.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/handover.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/pages.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/slots.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/verify.h"
#include "rollup-kernel/kernel/withdrawals.h"

#define MESSAGE_INTERNAL  0u
#define MESSAGE_EXTERNAL  1u
#define INTERNAL_TRANSFER 0u
#define INTERNAL_SLOTS    5u
#define FRAME_TARGETTED   0u
#define TAG_SEGMENT       1u
#define TAG_PAGE          2u
#define TAG_SETTINGS      5u
#define TAG_LAST          8u /* of those that are reserved */

/* Kind, frame and address: what comes before the tag. */
#define FRAME_BYTES (2u + HOST_ADDRESS_BYTES)

/* What comes before the raw page: frame, tag, index and attempt. */
#define PAGE_PREFIX_BYTES (FRAME_BYTES + 1u + 9u)

/* Messages and entries begin on multiples of this. */
#define ARENA_ALIGN 16u

/* A segment, placed in the arena behind the message it views; so is a page's entry. */
struct segment_entry {
    struct segment segment;
    struct segment_entry *next;
    bool done;
};

/* Room that any one message and its entry may take. */
#define ENTRY_BYTES_MAX (HOST_MESSAGE_BYTES_MAX + 2u * ARENA_ALIGN + 128u)
_Static_assert(sizeof(struct segment_entry) <= 128 && sizeof(struct page_entry) <= 128,
               "an entry fits behind its message");

/* One run. */
struct inbox {
    uint8_t *arena;
    uint32_t used;
    bool any; /* message */
    uint64_t applied;
    int32_t level;
    struct segment_entry *first;
    struct segment_entry *last;
    struct committee committee;
    uint8_t address[HOST_ADDRESS_BYTES];
};

static struct inbox inbox;

static uint32_t arena_align(uint32_t offset)
{
    return (offset + ARENA_ALIGN - 1) & ~(ARENA_ALIGN - 1);
}

/* Room for the entry of the message of `len` bytes that was copied last. */
static void *entry_behind(uint32_t len)
{
    return inbox.arena + arena_align(inbox.used + len);
}

/* The message stays, and its entry, which ends at `end`. */
static void keep_up_to(const void *end)
{
    inbox.used = arena_align((uint32_t)((const uint8_t *)end - inbox.arena));
}

static void inbox_reset(void)
{
    inbox.used = 0;
    inbox.first = NULL;
    inbox.last = NULL;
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
    inbox.applied = apply_index();
    inbox.committee.count = 0; /* loaded when the first segment comes */
    reveal_metadata(&metadata, sizeof metadata);
    memcpy(inbox.address, metadata.address, sizeof inbox.address);
    storage_delete_at("/incoming"); /* of a run that trapped */
    inbox_reset();
}

const uint8_t *inbox_address(void)
{
    return inbox.address;
}

static void keep_segment(const uint8_t *message, uint32_t len)
{
    const struct bytes body = {message + FRAME_BYTES + 1, len - FRAME_BYTES - 1};
    struct segment segment;

    if (!segment_parse(&segment, body, inbox.committee.epoch)) return;

    struct segment_entry *entry = entry_behind(len);
    *entry = (struct segment_entry){.segment = segment};
    if (inbox.last == NULL) {
        inbox.first = entry;
    } else {
        inbox.last->next = entry;
    }
    inbox.last = entry;
    keep_up_to(entry + 1);
}

static void keep_page(const uint8_t *message, uint32_t len)
{
    struct page_entry *entry = entry_behind(len);
    struct reader reader = reader_make(message + FRAME_BYTES + 1, sizeof entry->index);

    if (len <= PAGE_PREFIX_BYTES) return;
    entry->index = reader_u64(&reader);
    entry->page = message + PAGE_PREFIX_BYTES;
    entry->len = len - PAGE_PREFIX_BYTES;
    if (pages_add(entry)) keep_up_to(entry + 1);
}

/* Keeps an own message, in the arena, by moving `used` over it; another one leaves it where it is. */
static void keep(const uint8_t *message, uint32_t len)
{
    const uint8_t tag = message[FRAME_BYTES];
    const struct bytes body = {message + FRAME_BYTES + 1, len - FRAME_BYTES - 1};

    if (tag == TAG_PAGE) keep_page(message, len);
    if (HAS_BRIDGE && tag == BRIDGE_TAG_AGAIN) withdrawals_send_again(body);
    if (tag != TAG_SEGMENT && tag != UPGRADE_TAG && tag != TAG_SETTINGS) return;
    if (inbox.committee.count == 0) handover_read_committee(&inbox.committee);
    if (tag == TAG_SEGMENT) keep_segment(message, len);
    if (tag == UPGRADE_TAG) upgrade_take(body, &inbox.committee, inbox.level);
    if (tag == TAG_SETTINGS) {
        settings_take(body, &inbox.committee, inbox.level);
        slots_begin_level(inbox.level);
    }
}

/* Takes segments in inbox order until none connects any more. */
static void take_segments(struct accepted *accepted)
{
    bool again = true;

    while (again) {
        again = false;
        for (struct segment_entry *entry = inbox.first; entry != NULL; entry = entry->next) {
            if (entry->done) continue;
            enum segment_verdict verdict =
                segment_take(&entry->segment, &inbox.committee, accepted);
            entry->done = verdict != SEGMENT_UNCONNECTED;
            again = again || verdict == SEGMENT_ACCEPTED;
        }
    }
}

/* Works off what is in memory. */
static void flush(void)
{
    struct accepted accepted = {.index = storage_read_u64("/accepted")};

    storage_read("/accepted/digest", accepted.digest.bytes, sizeof accepted.digest.bytes);
    take_segments(&accepted);
    pages_store(inbox.applied, accepted.index);
    upgrade_store_pages();
    inbox_reset();
}

static void begin_level(int32_t level)
{
    inbox.any = true;
    inbox.level = level;
    storage_delete_at("/runs");
    settings_begin_level(level);
    upgrade_begin_level(level);
    slots_begin_level(level);
    if (HAS_BRIDGE) withdrawals_begin_level(level);
}

bool inbox_take(int32_t level, const uint8_t *message, uint32_t len)
{
    if (!inbox.any) begin_level(level);
    if (len > 2 && message[0] == MESSAGE_INTERNAL && message[1] == INTERNAL_SLOTS)
        slots_take((struct bytes){message + 2, len - 2});
    if (HAS_BRIDGE && len > 2 && message[0] == MESSAGE_INTERNAL && message[1] == INTERNAL_TRANSFER)
        return bridge_take((struct bytes){message + 2, len - 2}, inbox.address, level);
    if (len <= FRAME_BYTES || message[0] != MESSAGE_EXTERNAL || message[1] != FRAME_TARGETTED)
        return false;
    if (memcmp(message + 2, inbox.address, sizeof inbox.address) != 0) return false;
    if (message[FRAME_BYTES] == 0 || message[FRAME_BYTES] > TAG_LAST) return false;

    CHECK(len <= HOST_MESSAGE_BYTES_MAX);
    if (inbox.used > INBOX_ARENA_BYTES - ENTRY_BYTES_MAX) flush();
    keep(memcpy(inbox.arena + inbox.used, message, len), len);
    return true;
}

bool inbox_end(void)
{
    if (!inbox.any) return false;
    flush();
    if (HAS_BRIDGE) {
        apply_force(inbox.level);
        withdrawals_send();
    }
    return true;
}
