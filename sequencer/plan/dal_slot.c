#include "sequencer/plan/dal_slot.h"

#include <stdlib.h>

#include "common/format/format.h"
#include "sequencer/plan/da_bundle.h"

#define HEADER_BYTES (4u + 32u + 8u + 8u)
#define GROUP_BYTES  (8u + 2u)

/* Pages that the kernel reads from the groups of one slot. */
#define PAGES_MAX 2048u

/* The kernel applies pages from memory, but stores the batches of a bundle first. So batches go
 * into the bundle only if that saves 1 / this of their bytes. */
#define BUNDLE_SAVING 50u

/* Eight pages are more than the largest manifest and one page of content with its parent. */
_Static_assert(HEADER_BYTES + 4u + DA_BUNDLE_HEAD_BYTES_MAX + DA_SIGNER_BYTES * AUTHORITIES_MAX +
                       DA_CHAIN_MAX * DA_RECORD_HEADER_BYTES_MAX + GROUP_BYTES +
                       8u * (2u + PAGE_BYTES_MAX) <=
                   DAL_SLOT_CAPACITY_MIN,
               "a page fits beside the headers up to the most distant certificate");

/* A slot being filled. */
struct filler {
    const struct dal_source *source;
    struct writer writer; /* the groups */
    uint32_t pages;       /* in them */
    struct writer records;
    const struct preblock *before; /* of the last record */
    uint64_t anchor;               /* at which the bundle can end */
    size_t reserved;               /* for all that is neither group nor record yet */
    struct dal_slot slot;
};

static size_t cost(const struct da_page *page)
{
    return 2u + page->len;
}

static size_t room(const struct filler *filler)
{
    return u64_minus(filler->source->capacity,
                     filler->writer.len + filler->records.len + filler->reserved);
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
        if (cost_once(group, at->page) + cost_once(group, at->parent) > room(filler) ||
            filler->pages + group->pages + 2 > PAGES_MAX)
            break;
        put_once(filler, group, at->parent);
        put_once(filler, group, at->page);
    }
    return place;
}

static void extend_range(struct filler *filler, uint64_t index)
{
    if (filler->slot.first == 0) filler->slot.first = index;
    filler->slot.last = index;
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
        filler->writer.len = begin;
        return false;
    }
    struct writer count = writer_make(filler->writer.data + begin + 8, 2);
    writer_u16(&count, group.pages);
    filler->pages += group.pages;
    extend_range(filler, preblock->header.index);
    filler->slot.end = (struct dal_cursor){preblock->header.index, end};
    return end == preblock->places_count;
}

/* The first pre-block from `index` on at which a bundle may end; NULL when none is near. */
static const struct da_preblock *find_anchor(const struct dal_source *source, uint64_t index)
{
    for (uint64_t at = index; at < index + DA_CHAIN_MAX; at++) {
        const struct da_preblock *preblock = source->get(source->context, at);

        if (preblock == NULL || preblock->quorum.count > 0 ||
            source->has_header(source->context, at) || source->has_header(source->context, at + 1))
            return preblock;
    }
    return NULL;
}

static void put_record(struct filler *filler, const struct da_preblock *preblock, bool with_payload)
{
    da_bundle_add(&filler->records, filler->before, preblock, with_payload);
    filler->before = &preblock->header;
}

static bool goes_into_bundle(const struct filler *filler, const struct da_preblock *preblock)
{
    if (!da_bundle_takes_payload(preblock)) return false;
    const size_t record = da_record_bytes(filler->before, preblock, true);
    const size_t paged = da_record_bytes(filler->before, preblock, false) + GROUP_BYTES +
                         preblock->memory_len + 2u * preblock->pages_count;

    return record <= room(filler) && record + record / BUNDLE_SAVING < paged;
}

/* put_group for a DSN2 slot: the pre-block also gets a record. */
static bool put_with_header(struct filler *filler,
                            const struct da_preblock *preblock,
                            uint32_t place)
{
    const uint64_t index = preblock->header.index;
    const struct da_preblock *anchor = find_anchor(filler->source, u64_max(index, filler->anchor));
    bool is_whole = true;

    if (anchor == NULL) return false;
    filler->reserved = HEADER_BYTES + 4u + DA_BUNDLE_HEAD_BYTES_MAX +
                       DA_SIGNER_BYTES * anchor->quorum.count +
                       (anchor->header.index - index + 1) * DA_RECORD_HEADER_BYTES_MAX;
    if (room(filler) == 0) return false;
    const bool with_payload = place == 0 && goes_into_bundle(filler, preblock);
    if (with_payload || preblock->places_count == 0)
        extend_range(filler, index);
    else
        is_whole = put_group(filler, preblock, place);
    if (filler->slot.last != index) return false;
    put_record(filler, preblock, with_payload);
    filler->anchor = anchor->header.index;
    return is_whole;
}

static void write_bundle(struct writer *writer, struct filler *filler)
{
    const struct dal_source *source = filler->source;
    struct writer length = writer_make(writer->data + writer->len, 4);

    for (uint64_t index = filler->slot.last + 1; index <= filler->anchor; index++)
        put_record(filler, source->get(source->context, index), false);
    writer_u32(writer, 0);
    const size_t begin = writer->len;
    da_bundle_begin(writer, &source->get(source->context, filler->anchor)->quorum,
                    &source->get(source->context, filler->slot.first)->header);
    writer_copy(writer, filler->records.data, filler->records.len);
    writer_u32(&length, (uint32_t)(writer->len - begin));
}

bool dal_slot_write(uint8_t *ret,
                    struct dal_slot *ret_slot,
                    const struct dal_source *source,
                    const struct dal_cursor *begin,
                    uint64_t last)
{
    static uint8_t groups[DAL_SLOT_CAPACITY], records[DAL_SLOT_CAPACITY];
    const bool has_bundle = source->has_header != NULL;
    struct writer writer = writer_make(ret, source->capacity);
    struct filler filler = {
        .source = source,
        .writer = writer_make(groups, sizeof groups),
        .records = writer_make(records, sizeof records),
        .reserved = HEADER_BYTES,
        .slot.begin = *begin,
    };

    CHECK(source->capacity >= DAL_SLOT_CAPACITY_MIN);
    CHECK(source->capacity <= DAL_SLOT_CAPACITY);
    for (uint64_t index = begin->index; index <= last; index++) {
        const struct da_preblock *preblock = source->get(source->context, index);
        const uint32_t place = index == begin->index ? begin->place : 0;

        if (preblock == NULL) break;
        if (has_bundle ? !put_with_header(&filler, preblock, place)
                       : preblock->places_count > 0 && !put_group(&filler, preblock, place))
            break;
        filler.slot.end = (struct dal_cursor){index + 1, 0};
        /* The kernel takes no header of the next epoch until it has applied this pre-block. */
        if (preblock_is_handover(&preblock->header)) break;
    }
    if (filler.slot.first == 0) return false;
    writer_copy(&writer, has_bundle ? "DSN2" : "DSN1", 4);
    writer_copy(&writer, &source->network, sizeof source->network);
    writer_u64(&writer, filler.slot.first);
    writer_u64(&writer, filler.slot.last);
    if (has_bundle) write_bundle(&writer, &filler);
    writer_copy(&writer, groups, filler.writer.len);
    CHECK(!writer.failed && !filler.writer.failed && !filler.records.failed);
    memset(ret + writer.len, 0, DAL_SLOT_CAPACITY - writer.len);
    *ret_slot = filler.slot;
    ret_slot->bytes = writer.len;
    return true;
}
