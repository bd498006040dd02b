#include "rollup-kernel/kernel/tables/cache.h"

#include "rollup-kernel/kernel/storage.h"

#define STAGE_PATH "/stage/tables"
#define UNDO_PATH  "/undo-tables"

/* The branches of a million accounts fit, so a run reads each of them once. A sequencer clears a kernel's memory after each run, so
 * scripts/build_kernel.sh chooses the small sizes for an application without tables. */
#ifdef TABLES_SMALL_CACHE
#define LEAVES_MAX   32u
#define BRANCHES_MAX 48u
#else
#define LEAVES_MAX   512u
#define BRANCHES_MAX 768u
#endif
#define FRAMES_MAX (LEAVES_MAX + BRANCHES_MAX + CACHE_TABLES_MAX)

/* On each level, an operation uses at most two neighbours and a new page. */
#define OPERATION_LEAVES_MAX   3u
#define OPERATION_BRANCHES_MAX (3u * TABLE_HEIGHT_MAX)

/* Of each kind. An item that needs no more never spills for lack of room. */
#define ITEM_PAGES    8u

#define LOG_PAGES_MAX 32u
#define LOG_BYTES_MAX 16384u

/* Of the hash table, which is at most half full. */
#define SLOT_BITS 11u
_Static_assert(2 * BRANCHES_MAX <= 1u << SLOT_BITS && LEAVES_MAX <= BRANCHES_MAX, "free slots");

struct frame {
    const struct cache_table *table;
    struct table_place place;
    uint8_t *bytes;
    uint16_t len;
    uint16_t stored_len;
    uint16_t changed_from; /* of a dirty page: other bytes are as in storage */
    uint16_t changed_end;
    bool is_dirty;
    uint8_t logged; /* its position in the log plus one; 0: the item has not changed it */
};

/* The frames of one kind of page. */
struct pool {
    struct frame *frames;
    uint8_t *memory;
    uint32_t frame_bytes;
    uint32_t count;
    uint16_t slots[1u << SLOT_BITS]; /* a frame's position plus one */
};

static struct frame frames[FRAMES_MAX];
static uint8_t leaf_memory[LEAVES_MAX * TABLE_LEAF_BYTES];
static uint8_t branch_memory[BRANCHES_MAX * TABLE_BRANCH_BYTES];
static uint8_t head_memory[CACHE_TABLES_MAX * sizeof(struct table_head)];
static struct pool pools[TABLE_PARTS];

/* In the order of their first change, which is the order that new leaves need. */
static struct frame *dirty[FRAMES_MAX];
static uint32_t dirty_count;

static struct {
    bool is_open;
    bool is_spilled;
    bool had_tables; /* when it spilled */
    uint32_t dirty_before;
    uint32_t count;
    uint32_t bytes;
    struct logged {
        struct frame *frame;
        struct bytes before; /* in `memory` */
    } pages[LOG_PAGES_MAX];
    uint8_t memory[LOG_BYTES_MAX];
} item;

static bool is_used;

static void drop(enum table_part part)
{
    struct pool *pool = &pools[part];

    if (pool->count > 0) memset(pool->slots, 0, sizeof pool->slots);
    pool->count = 0;
}

static void drop_all(void)
{
    for (enum table_part part = TABLE_LEAF; part < TABLE_PARTS; part++)
        drop(part);
    dirty_count = 0;
}

static void open_pool(enum table_part part, uint32_t first, uint8_t *memory, uint32_t frame_bytes)
{
    pools[part].frames = frames + first;
    pools[part].memory = memory;
    pools[part].frame_bytes = frame_bytes;
}

void cache_open(void)
{
    open_pool(TABLE_LEAF, 0, leaf_memory, TABLE_LEAF_BYTES);
    open_pool(TABLE_BRANCH, LEAVES_MAX, branch_memory, TABLE_BRANCH_BYTES);
    open_pool(TABLE_HEAD, LEAVES_MAX + BRANCHES_MAX, head_memory, sizeof(struct table_head));
    drop_all();
    item.is_open = item.is_spilled = is_used = false;
    item.count = item.bytes = 0;
}

/* ---- storage --------------------------------------------------------------------------------- */

static struct table_location locate(struct path *ret_path, const struct frame *frame)
{
    const struct table_location location = table_locate(frame->place);

    path_set(ret_path, STAGE_PATH "/");
    path_add(ret_path, frame->table->name);
    path_add(ret_path, "/");
    path_add(ret_path, location.name);
    return location;
}

static void write_page(struct frame *frame, struct bytes page)
{
    struct path path;
    const struct table_location location = locate(&path, frame);

    if (page.len < frame->stored_len) storage_delete(&path); /* a branch: writing never shortens */
    const bool is_patch = frame->place.part == TABLE_LEAF && frame->stored_len > 0;
    const uint32_t from = is_patch ? frame->changed_from : 0;
    const uint32_t end = is_patch ? frame->changed_end : (uint32_t)page.len;
    storage_write_at(&path, location.offset + from, page.data + from, end - from);
    frame->stored_len = (uint16_t)page.len;
}

static void write_dirty(void)
{
    for (uint32_t i = 0; i < dirty_count; i++) {
        if (dirty[i]->is_dirty)
            write_page(dirty[i], (struct bytes){dirty[i]->bytes, dirty[i]->len});
        dirty[i]->is_dirty = false;
    }
    dirty_count = 0;
}

/* ---- items ----------------------------------------------------------------------------------- */

static void clear_log(void)
{
    for (uint32_t i = 0; i < item.count; i++)
        item.pages[i].frame->logged = 0;
    item.count = item.bytes = 0;
}

static void spill(void)
{
    for (uint32_t i = 0; i < item.dirty_before; i++) {
        struct frame *frame = dirty[i];

        frame->is_dirty = frame->logged > 0;
        write_page(frame, frame->is_dirty ? item.pages[frame->logged - 1].before
                                          : (struct bytes){frame->bytes, frame->len});
    }
    item.had_tables = storage_has_at(STAGE_PATH);
    if (item.had_tables) storage_copy(STAGE_PATH, UNDO_PATH);
    item.is_spilled = true;
    clear_log();
    write_dirty();
}

static void make_room(uint32_t leaves, uint32_t branches)
{
    const bool lacks_leaves = pools[TABLE_LEAF].count + leaves > LEAVES_MAX;
    const bool lacks_branches = pools[TABLE_BRANCH].count + branches > BRANCHES_MAX;

    if (!lacks_leaves && !lacks_branches) return;
    if (item.is_open && !item.is_spilled && dirty_count > 0) spill();
    write_dirty();
    if (lacks_leaves) drop(TABLE_LEAF);
    if (lacks_branches) drop(TABLE_BRANCH);
}

void cache_begin(void)
{
    cache_commit();
    make_room(OPERATION_LEAVES_MAX + ITEM_PAGES, OPERATION_BRANCHES_MAX + ITEM_PAGES);
    item.is_open = true;
    item.dirty_before = dirty_count;
}

static void undo_spill(void)
{
    struct path stage;

    path_set(&stage, STAGE_PATH);
    if (item.had_tables)
        storage_move(UNDO_PATH, &stage);
    else
        storage_delete(&stage);
    drop_all();
    item.is_spilled = false;
    item.dirty_before = 0;
}

void cache_undo(void)
{
    if (!item.is_open) return;
    if (item.is_spilled) undo_spill();
    for (uint32_t i = 0; i < item.count; i++) {
        const struct logged *page = &item.pages[i];

        memcpy(page->frame->bytes, page->before.data, page->before.len);
        page->frame->len = (uint16_t)page->before.len;
    }
    while (dirty_count > item.dirty_before)
        dirty[--dirty_count]->is_dirty = false;
    clear_log();
}

void cache_commit(void)
{
    clear_log();
    item.is_open = item.is_spilled = false;
}

void cache_save(void)
{
    cache_commit();
    write_dirty();
}

/* Also what a run that trapped has left. */
void cache_close(void)
{
    if (is_used) storage_delete_at(UNDO_PATH);
}

/* ---- pages ----------------------------------------------------------------------------------- */

void cache_make_room(void)
{
    is_used = true;
    make_room(OPERATION_LEAVES_MAX, OPERATION_BRANCHES_MAX);
}

/* Adds an empty frame if the page has none. */
static struct frame *find(bool *ret_is_new,
                          const struct cache_table *table,
                          struct table_place place)
{
    struct pool *pool = &pools[place.part];
    const uint32_t golden_ratio = 0x9e3779b1;
    uint32_t slot =
        (place.number * CACHE_TABLES_MAX + table->index) * golden_ratio >> (32 - SLOT_BITS);

    *ret_is_new = false;
    for (; pool->slots[slot] != 0; slot = (slot + 1) % (1u << SLOT_BITS)) {
        struct frame *frame = &pool->frames[pool->slots[slot] - 1];

        if (frame->table == table && frame->place.number == place.number) return frame;
    }
    struct frame *frame = &pool->frames[pool->count];
    CHECK(frame < (place.part == TABLE_HEAD ? frames + FRAMES_MAX : pool[1].frames));
    *frame = (struct frame){.table = table,
                            .place = place,
                            .bytes = pool->memory + (size_t)pool->count * pool->frame_bytes};
    pool->slots[slot] = (uint16_t)++pool->count;
    *ret_is_new = true;
    return frame;
}

struct bytes cache_read(const struct cache_table *table, struct table_place place)
{
    bool is_new;
    struct frame *frame = find(&is_new, table, place);

    if (is_new) {
        struct path path;
        const struct table_location location = locate(&path, frame);

        frame->len = (uint16_t)storage_read_at(&path, location.offset, frame->bytes, location.len);
        frame->stored_len = frame->len;
        CHECK(frame->len > 0 || storage_has_at("/stage")); /* between steps all tables seem empty */
    }
    return (struct bytes){frame->bytes, frame->len};
}

static void add_to_log(struct frame *frame)
{
    if (item.count == LOG_PAGES_MAX || item.bytes + frame->len > LOG_BYTES_MAX) {
        spill();
        return;
    }
    memcpy(item.memory + item.bytes, frame->bytes, frame->len);
    item.pages[item.count++] = (struct logged){frame, {item.memory + item.bytes, frame->len}};
    item.bytes += frame->len;
    frame->logged = (uint8_t)item.count;
}

/* Before the bytes from `from` to before `end` change. */
static void begin_edit(struct frame *frame, size_t from, size_t end)
{
    CHECK(end <= pools[frame->place.part].frame_bytes);
    if (item.is_open && !item.is_spilled && frame->logged == 0) add_to_log(frame);
    if (frame->is_dirty) {
        from = (size_t)u64_min(from, frame->changed_from);
        end = (size_t)u64_max(end, frame->changed_end);
    } else {
        dirty[dirty_count++] = frame;
    }
    frame->is_dirty = true;
    frame->changed_from = (uint16_t)from;
    frame->changed_end = (uint16_t)end;
}

void cache_write(const struct cache_table *table, struct table_place place, struct bytes page)
{
    bool is_new;
    struct frame *frame = find(&is_new, table, place);
    const size_t len = place.part == TABLE_LEAF ? TABLE_LEAF_BYTES : page.len;
    size_t end = len;

    while (frame->len > 0 && end > page.len && frame->bytes[end - 1] == 0)
        end--;
    CHECK(page.len <= end);
    begin_edit(frame, 0, end);
    memcpy(frame->bytes, page.data, page.len);
    memset(frame->bytes + page.len, 0, end - page.len);
    frame->len = (uint16_t)len;
}

void cache_patch(const struct cache_table *table, uint32_t leaf, uint32_t offset, struct bytes data)
{
    bool is_new;
    struct frame *frame = find(&is_new, table, (struct table_place){TABLE_LEAF, leaf});

    CHECK(frame->len == TABLE_LEAF_BYTES);
    begin_edit(frame, offset, offset + data.len);
    memcpy(frame->bytes + offset, data.data, data.len);
}
