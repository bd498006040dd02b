#include "sequencer/plan/da_plan.h"

#include "rollup-kernel/host/host.h"
#include "sequencer/plan/da_bundle.h"

/* An operation has a length before each message, and the message a frame and a tag. */
#define LENGTH_BYTES     4u
#define MESSAGE_OVERHEAD (LENGTH_BYTES + INBOX_FRAME_BYTES + 1u)
#define PAGE_OVERHEAD    (MESSAGE_OVERHEAD + 9u)
#define BUNDLE_OVERHEAD  (MESSAGE_OVERHEAD + DA_BUNDLE_HEAD_BYTES_MAX)
#define BODY_BYTES_MAX   (INBOX_MESSAGE_BYTES_MAX - INBOX_FRAME_BYTES - 1u)

/* Room for records and signers in one message. */
#define RECORDS_BYTES_MAX   (BODY_BYTES_MAX - DA_BUNDLE_HEAD_BYTES_MAX)

#define SEGMENT_HEADERS_MAX 26u

_Static_assert(QUORUM_BYTES_MAX + DA_BUNDLE_HEAD_BYTES_MAX + DA_RECORD_HEADER_BYTES_MAX <=
                   2 * BODY_BYTES_MAX,
               "any certificate fits two messages");

struct plan {
    const struct da_window *window;
    struct da_post *post;
    uint64_t turn_from;
    uint64_t last;       /* pre-block that may be posted */
    uint32_t operations; /* that may follow the present one */
    size_t room;         /* in the present one */
    size_t operation_bytes;
    bool full;
};

static const struct da_preblock *preblock_at(const struct da_window *window, uint64_t index)
{
    const struct da_entry *entry = da_window_at(window, index);

    CHECK(entry != NULL);
    return entry->preblock;
}

/* ---- messages -------------------------------------------------------------------------------- */

/* A small pre-block travels inside a bundle, and any other one as pages. */
static bool is_small(const struct da_preblock *preblock)
{
    return da_bundle_takes_payload(preblock) &&
           da_record_bytes(NULL, preblock, true) <= RECORDS_BYTES_MAX;
}

bool da_plan_has_payload(const struct da_message *message, const struct da_preblock *preblock)
{
    return preblock->header.index <= message->payload_last && is_small(preblock);
}

static size_t record_bytes(const struct da_window *window,
                           const struct da_message *message,
                           uint64_t index)
{
    const struct da_entry *before = da_window_at(window, index - 1);
    const struct da_preblock *preblock = preblock_at(window, index);

    return da_record_bytes(before != NULL ? &before->preblock->header : NULL, preblock,
                           da_plan_has_payload(message, preblock));
}

/* The result is valid until the next call. */
static struct bytes write_bundle(const struct da_window *window, const struct da_message *message)
{
    static uint8_t body[2 * BODY_BYTES_MAX];
    struct writer writer = writer_make(body, sizeof body);
    const uint64_t first = message->is_revealed ? message->index : message->first;
    const struct preblock *before = NULL;

    da_bundle_begin(&writer,
                    message->has_certificate ? &preblock_at(window, message->index)->quorum : NULL,
                    &preblock_at(window, first)->header);
    for (uint64_t index = first; index <= message->index; index++) {
        const struct da_preblock *preblock = preblock_at(window, index);

        da_bundle_add(&writer, before, preblock, da_plan_has_payload(message, preblock));
        before = &preblock->header;
    }
    CHECK(!writer.failed);
    return writer_view(&writer);
}

static size_t write_segment(uint8_t *ret,
                            const struct da_window *window,
                            const uint8_t *address,
                            const struct da_message *message)
{
    const struct da_preblock *preblocks[SEGMENT_HEADERS_MAX];
    const uint32_t count = (uint32_t)(message->index - message->first + 1);

    CHECK(count <= SEGMENT_HEADERS_MAX);
    for (uint32_t i = 0; i < count; i++)
        preblocks[i] = preblock_at(window, message->first + i);
    return da_segment_message(ret, address, preblocks, count);
}

size_t da_plan_write(uint8_t *ret,
                     const struct da_window *window,
                     const uint8_t address[DA_ADDRESS_BYTES],
                     const struct da_message *message)
{
    const struct da_preblock *preblock = preblock_at(window, message->index);
    struct writer writer = writer_make(ret, INBOX_MESSAGE_BYTES_MAX);

    if (message->tag == DA_TAG_SEGMENT) return write_segment(ret, window, address, message);
    if (message->tag == DA_TAG_PAGE)
        return da_page_message(ret, address, preblock, &preblock->pages[message->page],
                               message->attempt);

    struct bytes body = write_bundle(window, message);
    if (message->tag == DA_TAG_BUNDLE_END)
        body = (struct bytes){body.data + body.len - BODY_BYTES_MAX, BODY_BYTES_MAX};
    if (message->tag == DA_TAG_BUNDLE_START) body.len -= BODY_BYTES_MAX;
    da_write_frame(&writer, address, message->tag);
    writer_copy(&writer, body.data, body.len);
    CHECK(!writer.failed);
    return writer.len;
}

/* Adds a message as the batcher packs it: into the present operation, or else into the next. */
static void add(struct plan *plan, struct da_message message)
{
    static const uint8_t address[DA_ADDRESS_BYTES];
    uint8_t scratch[INBOX_MESSAGE_BYTES_MAX];

    message.bytes =
        LENGTH_BYTES + (uint32_t)da_plan_write(scratch, plan->window, address, &message);
    if (message.bytes > plan->room && plan->operations > 0) {
        plan->operations--;
        plan->room = plan->operation_bytes;
    }
    plan->full |= message.bytes > plan->room || plan->post->count == DA_POST_MESSAGES_MAX;
    if (plan->full) return;
    plan->room -= message.bytes;
    plan->post->messages[plan->post->count++] = message;
}

/* A certificate of more than 60 signers takes two messages, which must be in one operation. */
static void add_bundle(struct plan *plan, struct da_message message)
{
    const size_t len = write_bundle(plan->window, &message).len;

    message.tag = DA_TAG_BUNDLE;
    if (len > BODY_BYTES_MAX) {
        plan->full |= plan->post->count + 2 > DA_POST_MESSAGES_MAX ||
                      (plan->room >= MESSAGE_OVERHEAD + BODY_BYTES_MAX &&
                       plan->room < len + MESSAGE_OVERHEAD + MESSAGE_OVERHEAD);
        message.tag = DA_TAG_BUNDLE_END;
        add(plan, message);
        message.tag = DA_TAG_BUNDLE_START;
    }
    add(plan, message);
}

/* ---- what is missing ------------------------------------------------------------------------- */

static bool travels_in_bundle(const struct da_window *window, uint64_t index)
{
    return window->headers != DA_HEADERS_SEGMENTS && is_small(preblock_at(window, index));
}

static bool is_header_posted(const struct da_window *window, uint64_t index)
{
    const struct da_entry *entry = da_window_at(window, index);

    return da_window_has_header(window, index) || (entry != NULL && entry->header_posted);
}

static bool sends_payload(const struct plan *plan, uint64_t index)
{
    const struct da_window *window = plan->window;

    return !window->has_slid && (index >= plan->turn_from ? da_window_uses_inbox(window, index)
                                                          : da_window_at(window, index)->is_routed);
}

/* The pages of a header that somebody else posted count as present until they were read. */
static size_t unposted_page_bytes(const struct plan *plan, uint64_t index)
{
    const struct da_entry *entry = da_window_at(plan->window, index);
    size_t bytes = 0;

    if (!sends_payload(plan, index)) return 0;
    if (entry->read_level == 0 && !entry->header_posted &&
        da_window_has_header(plan->window, index))
        return 0;
    for (uint32_t p = 0; p < entry->preblock->pages_count; p++)
        if (!entry->pages[p].stored && !entry->pages[p].posted)
            bytes += PAGE_OVERHEAD + entry->preblock->pages[p].len;
    return bytes;
}

/* True when the pre-block has to be in a segment or a bundle of this plan. */
static bool needs_record(const struct plan *plan, uint64_t index)
{
    const struct da_window *window = plan->window;

    if (is_header_posted(window, index))
        return unposted_page_bytes(plan, index) > 0 && travels_in_bundle(window, index);
    if (window->headers != DA_HEADERS_IN_SLOTS) return index >= plan->turn_from;
    return sends_payload(plan, index) ||
           (index >= plan->turn_from && (window->has_slid || da_window_at(window, index)->is_far));
}

uint64_t da_plan_missing_bytes(const struct da_window *window, uint64_t index)
{
    const struct da_entry *entry = da_window_at(window, index);
    const bool uses_inbox = da_window_uses_inbox(window, index);
    uint64_t pages = 0;

    for (uint32_t p = 0; uses_inbox && p < entry->preblock->pages_count; p++)
        if (!entry->pages[p].stored) pages += PAGE_OVERHEAD + entry->preblock->pages[p].len;
    if (pages > 0 && travels_in_bundle(window, index))
        return record_bytes(window, &(struct da_message){.payload_last = index}, index);
    if (da_window_has_header(window, index)) return pages;
    if (window->headers == DA_HEADERS_SEGMENTS) return pages + PREBLOCK_HEADER_BYTES;
    return uses_inbox ? pages + record_bytes(window, &(struct da_message){0}, index) : 0;
}

/* ---- headers --------------------------------------------------------------------------------- */

uint64_t da_plan_segment_end(const struct da_window *window, uint64_t first, uint64_t last)
{
    const struct da_entry *entry;
    uint64_t end = 0;

    last = u64_min(last, first + SEGMENT_HEADERS_MAX - 1);
    for (uint64_t index = first; index <= last && (entry = da_window_at(window, index)) != NULL;
         index++) {
        const uint32_t signers = entry->preblock->quorum.count;

        if (signers > 0 && signers <= QUORUM_SIGNERS_MAX &&
            index - first < da_segment_headers_max(signers))
            end = index;
    }
    return end;
}

static uint64_t plan_segment(struct plan *plan, uint64_t first)
{
    const uint64_t end = da_plan_segment_end(plan->window, first, plan->last);

    if (end > 0)
        add(plan, (struct da_message){.tag = DA_TAG_SEGMENT, .first = first, .index = end});
    return end;
}

/* True when a bundle may end at this pre-block. */
static bool is_anchor(const struct da_window *window, uint64_t index)
{
    return preblock_at(window, index)->quorum.count > 0 || is_header_posted(window, index) ||
           is_header_posted(window, index + 1);
}

/* 0 when a bundle that ends here goes without a certificate. */
static size_t certificate_bytes(const struct da_window *window, uint64_t index)
{
    if (da_window_has_header(window, index) || da_window_has_header(window, index + 1)) return 0;
    return (size_t)DA_SIGNER_BYTES * preblock_at(window, index)->quorum.count;
}

/* One certified header, from which the kernel reveals those before it. */
static uint64_t plan_revealed(struct plan *plan, uint64_t first, uint64_t last)
{
    struct da_message message = {.first = first, .is_revealed = true};

    for (uint64_t index = first; index <= last && needs_record(plan, index); index++)
        if (is_anchor(plan->window, index)) message.index = index;
    if (message.index == 0) return 0;
    message.has_certificate = certificate_bytes(plan->window, message.index) > 0;
    add_bundle(plan, message);
    return message.index;
}

/* The pre-blocks that go under one certificate: up to the last anchor that fits the operation, or
 * up to the first one if none fits. `index` of the result is 0 when there is no anchor. */
static struct da_message find_group(const struct plan *plan, uint64_t first)
{
    const struct da_window *window = plan->window;
    struct da_message group = {.first = first, .payload_last = first - 1};
    size_t room = plan->room, bytes = BUNDLE_OVERHEAD, in_message = 0;

    for (uint64_t index = first; index <= plan->last; index++) {
        const bool is_needed = needs_record(plan, index);

        if (group.index > 0 && (bytes > room || (!is_needed && group.index == index - 1))) break;
        if (is_needed && group.payload_last == index - 1 && sends_payload(plan, index))
            group.payload_last = index;
        const size_t record = record_bytes(window, &group, index);
        if (in_message + record > RECORDS_BYTES_MAX) {
            bytes += BUNDLE_OVERHEAD;
            in_message = 0;
        }
        in_message += record;
        bytes += record;
        if (is_anchor(window, index)) {
            const size_t certificate = certificate_bytes(window, index);
            const bool is_alone = in_message + certificate > RECORDS_BYTES_MAX;
            const size_t total =
                bytes + certificate + (is_alone ? BUNDLE_OVERHEAD + DA_RECORD_HEADER_BYTES_MAX : 0);

            if (group.index == 0 && total > room && plan->operations > 0)
                room = plan->operation_bytes;
            if (group.index == 0 || total <= room) group.index = index;
        }
        if (!travels_in_bundle(window, index)) bytes += unposted_page_bytes(plan, index);
    }
    return group;
}

static uint64_t plan_group(struct plan *plan, uint64_t first)
{
    const struct da_window *window = plan->window;
    const struct da_message group = find_group(plan, first);
    struct da_message message = group;

    if (group.index == 0) return 0;
    size_t bytes = certificate_bytes(window, group.index);
    if (bytes > 0 && bytes + record_bytes(window, &group, group.index) > RECORDS_BYTES_MAX) {
        add_bundle(plan, (struct da_message){
                             .first = group.index, .index = group.index, .has_certificate = true});
        bytes = 0;
        if (!da_plan_has_payload(&group, preblock_at(window, group.index))) message.index--;
    }
    while (message.index >= first && !plan->full) {
        message.has_certificate = bytes > 0;
        message.first = message.index;
        bytes += record_bytes(window, &group, message.first);
        for (; message.first > first; message.first--) {
            bytes += record_bytes(window, &group, message.first - 1);
            if (bytes > RECORDS_BYTES_MAX) break;
        }
        add_bundle(plan, message);
        message.index = message.first - 1;
        bytes = 0;
    }
    return group.index;
}

/* Returns the last index whose header is planned; 0 when the header `first` has to wait. */
static uint64_t plan_headers(struct plan *plan, uint64_t first)
{
    const struct da_window *window = plan->window;
    const uint64_t applied = window->head.applied;

    if (window->headers == DA_HEADERS_SEGMENTS) return plan_segment(plan, first);
    if (window->headers == DA_HEADERS_REVEALED && !da_window_uses_inbox(window, first)) {
        const uint64_t end =
            plan_revealed(plan, first, u64_min(plan->last, applied + REVEAL_HEADERS_MAX));

        /* Headers go through the inbox only if waiting brings no certificate into reach. */
        if (end > 0 || (first > applied + 1 && !window->has_slid)) return end;
    }
    return plan_group(plan, first);
}

/* ---- the plan -------------------------------------------------------------------------------- */

static void plan_pages(struct plan *plan, uint64_t index)
{
    const struct da_entry *entry = da_window_at(plan->window, index);

    if (unposted_page_bytes(plan, index) == 0 || travels_in_bundle(plan->window, index)) return;
    for (uint32_t p = 0; p < entry->preblock->pages_count && !plan->full; p++) {
        if (entry->pages[p].stored || entry->pages[p].posted) continue;
        add(plan, (struct da_message){.tag = DA_TAG_PAGE,
                                      .first = index,
                                      .index = index,
                                      .page = p,
                                      .attempt = entry->pages[p].attempt});
    }
}

void da_plan_make(struct da_post *ret_post,
                  const struct da_window *window,
                  struct tezos_inbox inbox,
                  uint64_t turn_from)
{
    struct plan plan = {.window = window,
                        .post = ret_post,
                        .turn_from = turn_from,
                        .operations = inbox.operations,
                        .operation_bytes = inbox.operation_bytes};
    uint64_t planned = 0;

    ret_post->count = 0;
    if (window->count == 0) return;
    plan.last = u64_min(window->first + window->count - 1,
                        u64_min(window->headers_last, da_window_border(window)));
    for (uint64_t index = da_window_start(window); index <= plan.last && !plan.full; index++) {
        if (index > planned && needs_record(&plan, index)) {
            planned = plan_headers(&plan, index);
            if (planned == 0) return;
        }
        if (index <= planned || is_header_posted(window, index)) plan_pages(&plan, index);
    }
}
