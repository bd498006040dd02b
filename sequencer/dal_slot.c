#include "sequencer/dal_slot.h"

#include <stdlib.h>

#include "common/format/format.h"

#define MAGIC       "DSN1"
#define RANGE_AT    (4u + 32u)
#define GROUP_BYTES (8u + 2u)

/* A slot being filled. */
struct filler {
    struct writer writer;
    struct dal_slot slot;
};

static size_t cost(const struct da_page *page)
{
    return 2u + page->len;
}

static size_t room(const struct filler *filler)
{
    return filler->writer.capacity - filler->writer.len;
}

/* A group being filled. Pages that several batches have are in it once. */
struct group {
    const struct da_preblock *preblock;
    bool *has; /* by page */
    uint16_t pages;
};

static size_t cost_once(const struct group *group, uint32_t page)
{
    return page == DA_NO_PARENT || group->has[page] ? 0 : cost(&group->preblock->pages[page]);
}

static void put_once(struct filler *filler, struct group *group, uint32_t page)
{
    if (page == DA_NO_PARENT || group->has[page]) return;
    const struct da_page *bytes = &group->preblock->pages[page];
    writer_u16(&filler->writer, (uint16_t)bytes->len);
    writer_copy(&filler->writer, group->preblock->memory + bytes->offset, bytes->len);
    group->has[page] = true;
    group->pages++;
}

/* Manifest first, then content with the page above it, from `place` on; returns the place after the last one. */
static uint32_t fill_group(struct filler *filler, struct group *group, uint32_t place)
{
    const struct da_preblock *preblock = group->preblock;
    size_t manifest = GROUP_BYTES;

    for (uint32_t i = 0; i < preblock->pages_count; i++)
        if (preblock->pages[i].manifest) manifest += cost(&preblock->pages[i]);
    if (manifest > room(filler)) return place;
    writer_u64(&filler->writer, preblock->header.index);
    writer_u16(&filler->writer, 0); /* put_group */
    for (uint32_t i = 0; i < preblock->pages_count; i++)
        if (preblock->pages[i].manifest) put_once(filler, group, i);
    for (; place < preblock->places_count; place++) {
        const struct da_place *at = &preblock->places[place];
        if (cost_once(group, at->page) + cost_once(group, at->parent) > room(filler)) break;
        put_once(filler, group, at->parent);
        put_once(filler, group, at->page);
    }
    return place;
}

/* The group of one pre-block from `place` on. True when the pre-block ends in this slot. */
static bool put_group(struct filler *filler, const struct da_preblock *preblock, uint32_t place)
{
    struct group group = {.preblock = preblock,
                          .has = calloc(preblock->pages_count, sizeof *group.has)};
    const size_t begin = filler->writer.len;

    CHECK(group.has != NULL);
    const uint32_t end = fill_group(filler, &group, place);
    free(group.has);
    if (end == place) { /* no content: all of it in the next slot */
        memset(filler->writer.data + begin, 0, filler->writer.len - begin);
        filler->writer.len = begin;
        return false;
    }
    struct writer count = writer_make(filler->writer.data + begin + 8, 2);
    writer_u16(&count, group.pages);
    if (filler->slot.first == 0) filler->slot.first = preblock->header.index;
    filler->slot.last = preblock->header.index;
    filler->slot.end = (struct dal_cursor){preblock->header.index, end};
    return end == preblock->places_count;
}

bool dal_slot_write(uint8_t *ret,
                    struct dal_slot *ret_slot,
                    const struct digest *network,
                    const struct dal_cursor *begin,
                    uint64_t last,
                    dal_preblock_get *get,
                    const void *context)
{
    struct filler filler = {.writer = writer_make(ret, DAL_SLOT_CAPACITY), .slot.begin = *begin};
    const struct da_preblock *preblock;

    memset(ret, 0, DAL_SLOT_CAPACITY);
    writer_copy(&filler.writer, MAGIC, 4);
    writer_copy(&filler.writer, network->bytes, sizeof network->bytes);
    writer_u64(&filler.writer, 0);
    writer_u64(&filler.writer, 0);
    for (uint64_t index = begin->index; index <= last; index++) {
        preblock = get(context, index);
        if (preblock == NULL) break;
        if (preblock->places_count > 0 &&
            !put_group(&filler, preblock, index == begin->index ? begin->place : 0))
            break;
        filler.slot.end = (struct dal_cursor){index + 1, 0};
        /* A slot is read when all its headers are accepted, and later ones wait for this one's pages. */
        if (preblock_is_handover(&preblock->header)) break;
    }
    CHECK(!filler.writer.failed);
    if (filler.slot.first == 0) return false;
    struct writer range = writer_make(ret + RANGE_AT, 16);
    writer_u64(&range, filler.slot.first);
    writer_u64(&range, filler.slot.last);
    *ret_slot = filler.slot;
    return true;
}
