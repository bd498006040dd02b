#include "tests/kernel/slots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void refuse(const char *what, int32_t published, uint8_t slot, uint32_t page)
{
    fprintf(stderr, "slots: page %u of slot %u of level %d is asked for, which %s\n", page, slot,
            published, what);
    abort();
}

static bool is_ours(const struct slots_slot *slot)
{
    return slot->publisher < CHAIN_PUBLISHERS && (CHAIN_SLOTS >> slot->index % 8 & 1) == 1;
}

/* Pages of the slot that the kernel may ask for. */
static uint32_t pages_read(const struct slots_slot *slot)
{
    if (slot->shape.page_bytes > 4096) return 0;
    return slot->shape.pages < 96 ? slot->shape.pages : 96;
}

static int32_t answer(void *context,
                      uint8_t *ret_page,
                      int32_t published,
                      uint8_t index,
                      uint32_t page)
{
    struct slots *slots = context;
    const int32_t age = slots->rig->level - 1 - published;

    slots->asked++;
    if (age < 3 || age > 120) refuse("is too young or too old", published, index, page);
    for (uint32_t i = 0; i < slots->count; i++) {
        const struct slots_slot *slot = &slots->slots[i];
        const size_t each = slot->shape.page_bytes, at = page * each;
        if (slot->published != published || slot->index != index) continue;
        if (!slot->named) refuse("nobody attested to", published, index, page);
        if (!is_ours(slot)) refuse("is somebody else's", published, index, page);
        if (page >= pages_read(slot)) refuse("is beyond the limit", published, index, page);
        if (slot->lost == (int)page) return 0;
        memset(ret_page, 0, each);
        if (at < slot->content.len) {
            const size_t left = slot->content.len - at;
            memcpy(ret_page, slot->content.data + at, left < each ? left : each);
        }
        return (int32_t)each;
    }
    refuse("nobody published", published, index, page);
    return 0;
}

void slots_attach(struct slots *slots, struct rig *rig)
{
    memset(slots, 0, sizeof *slots);
    slots->rig = rig;
    slots->shape = (struct slots_shape){SLOT_BYTES / SLOT_PAGE_BYTES, SLOT_PAGE_BYTES};
    rig->slot_page = answer;
    rig->slots = slots;
}

void slots_detach(struct slots *slots)
{
    for (uint32_t i = 0; i < slots->count; i++)
        blob_free(&slots->slots[i].content);
}

struct slots_slot *slots_publish(struct slots *slots,
                                 uint8_t index,
                                 uint32_t publisher,
                                 uint64_t first,
                                 uint64_t last)
{
    struct slots_slot *slot = &slots->slots[slots->count++];

    if (slots->count == SLOTS_MAX) abort();
    slot->shape = slots->shape;
    slot->published = slots->rig->level;
    slot->index = index;
    slot->publisher = publisher;
    slot->first = first;
    slot->last = last;
    slot->lost = -1;
    blob_add(&slot->content, "DSN2", 4);
    blob_add(&slot->content, slots->rig->chain->network, 32);
    blob_little(&slot->content, first, 8);
    blob_little(&slot->content, last, 8);
    blob_little(&slot->content, 0, 4); /* no bundle */
    return slot;
}

void slot_set_bundle(struct slots_slot *slot, const struct blob *bundle)
{
    slot->content.len -= 4;
    blob_little(&slot->content, bundle->len, 4);
    blob_add(&slot->content, bundle->data, bundle->len);
}

void slot_add(struct slots_slot *slot,
              const struct chain *chain,
              uint64_t index,
              int page,
              int count)
{
    blob_little(&slot->content, index, 8);
    blob_little(&slot->content, (uint64_t)count, 2);
    for (int i = page; i < page + count; i++) {
        const struct blob *bytes = &chain->preblocks[index - 1].pages[i].bytes;
        if (slot->pages_count == SLOT_PAGES_KEPT) abort();
        blob_little(&slot->content, bytes->len, 2);
        blob_add(&slot->content, bytes->data, bytes->len);
        if (slot->content.len > (size_t)pages_read(slot) * slot->shape.page_bytes) continue;
        slot->pages[slot->pages_count++] =
            (struct model_message){MODEL_PAGE, index, (uint64_t)i, NULL};
    }
}

static void tell_model(struct rig *rig, const struct slots_slot *slot)
{
    struct model *model = &rig->model;

    if (!is_ours(slot) || pages_read(slot) == 0) return;
    if (model->slots_count == MODEL_SLOTS_MAX) abort();
    model->slots[model->slots_count++] = (struct model_slot){
        .published = slot->published,
        .index = slot->index,
        .first = slot->first,
        .last = slot->last,
        .broken = slot->lost >= 0 && slot->lost < (int)pages_read(slot),
        .content = slot->pages,
        .count = slot->pages_count,
    };
}

/* A number of any size with a bit for each slot of the publisher: 6 bits in its first byte, 7 in the others, the
 * highest bit while others follow. */
static void add_bits(struct blob *blob, const bool set[256])
{
    int last = 255;
    int bit = 0;

    while (last > 0 && !set[last])
        last--;
    for (int width = 6; bit <= last || bit == 0; width = 7) {
        unsigned byte = 0;
        for (int i = 0; i < width && bit + i < 256; i++)
            byte |= (unsigned)set[bit + i] << i;
        bit += width;
        blob_u8(blob, byte | (bit <= last ? 128 : 0));
    }
}

/* The entry of a publisher, for those chosen that are his. */
static void add_publisher(struct blob *blob,
                          const struct slots *slots,
                          uint32_t publisher,
                          const uint32_t *chosen,
                          uint32_t count)
{
    bool set[256] = {false};
    bool any = false;
    uint8_t address[21];

    for (uint32_t i = 0; i < count; i++) {
        if (slots->slots[chosen[i]].publisher != publisher) continue;
        set[slots->slots[chosen[i]].index] = true;
        any = true;
    }
    if (!any) return;
    chain_publisher(address, publisher);
    blob_add(blob, address, sizeof address);
    add_bits(blob, set);
}

void slots_name(struct slots *slots, const uint32_t *chosen, uint32_t count)
{
    const struct slots_shape shape = slots->slots[chosen[0]].shape;
    struct blob entries = {0};
    struct blob message = {0};

    for (uint32_t publisher = 0; publisher <= SLOT_STRANGER; publisher++)
        add_publisher(&entries, slots, publisher, chosen, count);
    blob_u8(&message, 0);
    blob_u8(&message, 5);
    blob_big(&message, (uint64_t)slots->slots[chosen[0]].published, 4);
    blob_big(&message, 160, 2);
    blob_big(&message, (uint64_t)shape.pages * shape.page_bytes, 4);
    blob_big(&message, shape.page_bytes, 2);
    blob_big(&message, entries.len, 4);
    blob_add(&message, entries.data, entries.len);
    rig_internal(slots->rig, &message);
    blob_free(&entries);
    for (uint32_t i = 0; i < count; i++) {
        slots->slots[chosen[i]].named = true;
        tell_model(slots->rig, &slots->slots[chosen[i]]);
    }
}
