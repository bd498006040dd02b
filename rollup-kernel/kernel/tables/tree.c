#include "rollup-kernel/kernel/tables/tree.h"

#include "rollup-kernel/kernel/dsn_kernel.h"

/* In instructions: searching a page, and building one anew. */
#define WORK_LEAF_SEARCH   2000u
#define WORK_BRANCH_SEARCH 8000u
#define WORK_BUILT_ENTRY   400u

#define SPARE_LEAVES       8u

/* A sender that stops calling can leave whole leaves of ids, which no later change touches. So each new leaf of that kind pays for a
 * look at this many others, in turn. Such leaves then cannot outnumber the rest for long. */
#define SWEPT_LEAVES 2u

/* The second entry of a new right branch gets its whole key, and perhaps a longer head. */
#define BRANCH_GROWTH_BYTES_MAX (TABLE_KEY_BYTES_MAX + TABLE_ENTRY_HEAD_BYTES_MAX)

/* One change on its way from a leaf to the root. */
struct tree_change {
    struct table_reader *reader;
    struct table_descent descent;
    uint32_t level;

    struct table_builder *content; /* the new entries on this level */
    struct table_builder *spare;
    bool has_shrunk;

    /* The one or two pages that had these entries: their first entry in the parent, and how many. */
    uint32_t index;
    uint32_t replaced;

    /* The one or two pages that have them now, and the lowest key that the second can have. */
    struct table_child pages[2];
    uint32_t count;
    uint32_t separator_len;
    uint8_t separator[TABLE_KEY_BYTES_MAX];

    bool made_leaf_of_ids;
};

static struct table_builder builders[2];
static uint32_t forgotten;

void tree_forget(uint32_t minute)
{
    forgotten = minute;
}

static struct bytes read_page(void *context, struct table_place place)
{
    const struct tree *tree = context;

    dsn_charge(place.part == TABLE_BRANCH ? WORK_BRANCH_SEARCH : WORK_LEAF_SEARCH);
    return cache_read(&tree->table, place);
}

enum status tree_open(struct table_reader *ret_reader, struct tree *tree)
{
    cache_make_room();
    return table_reader_open(ret_reader, (struct table_source){read_page, tree});
}

bool tree_is_full(const struct table_head *head)
{
    return head->pages[TABLE_LEAF] - head->free_leaves + SPARE_LEAVES >= TABLE_PAGES_MAX;
}

/* ---- pages ----------------------------------------------------------------------------------- */

static const struct cache_table *table_of(const struct table_reader *reader)
{
    const struct tree *tree = reader->source.context;

    return &tree->table;
}

static uint32_t capacity_of(enum table_part part)
{
    return part == TABLE_LEAF ? TABLE_LEAF_BYTES : TABLE_BRANCH_BYTES;
}

static void write_page(const struct table_reader *reader,
                       struct table_place place,
                       struct bytes page)
{
    cache_write(table_of(reader), place, page);
}

static void write_head(const struct table_reader *reader)
{
    const struct table_place place = {TABLE_HEAD, 0};
    const struct bytes old = cache_read(table_of(reader), place);

    if (old.len == 0 || memcmp(old.data, &reader->head, old.len) != 0)
        write_page(reader, place,
                   (struct bytes){(const uint8_t *)&reader->head, sizeof reader->head});
}

static uint32_t allocate(struct table_reader *reader, enum table_part part)
{
    struct table_head *head = &reader->head;

    if (head->first_free[part] == 0) return head->pages[part]++;
    const struct table_place place = {part, head->first_free[part] - 1};
    memcpy(&head->first_free[part],
           cache_read(table_of(reader), place).data + TABLE_PAGE_HEAD_BYTES,
           sizeof head->first_free[part]);
    head->free_leaves -= part == TABLE_LEAF;
    return place.number;
}

/* A free page has no entries, and then the link to the next. */
static void release(struct table_reader *reader, struct table_place place)
{
    struct table_head *head = &reader->head;
    uint8_t page[TABLE_PAGE_HEAD_BYTES + sizeof(uint32_t)] = {0};

    memcpy(page + TABLE_PAGE_HEAD_BYTES, &head->first_free[place.part], sizeof(uint32_t));
    write_page(reader, place, (struct bytes){page, sizeof page});
    head->first_free[place.part] = place.number + 1;
    head->free_leaves += place.part == TABLE_LEAF;
}

static bool next_entry(struct table_cursor *cursor)
{
    const bool has_entry = table_cursor_next(cursor);

    CHECK(!cursor->failed);
    return has_entry;
}

static void add_entry(struct table_builder *builder, const struct table_cursor *cursor)
{
    table_builder_add(builder, table_cursor_key(cursor), cursor->value);
}

static void add_child(struct table_builder *builder, struct bytes key, struct table_child child)
{
    uint8_t value[TABLE_CHILD_BYTES];

    table_child_encode(value, child);
    table_builder_add(builder, key, (struct bytes){value, sizeof value});
}

static bool has_rows(const struct table_builder *builder, const struct table_head *head)
{
    struct table_cursor cursor;

    table_cursor_open(&cursor, table_builder_page(builder), builder->part);
    while (next_entry(&cursor))
        if (cursor.is_leaf ? cursor.key_len == head->key_bytes
                           : table_child_decode(cursor.value).has_rows)
            return true;
    return false;
}

static bool is_expired_id(const struct table_cursor *cursor, const struct table_head *head)
{
    uint32_t minute;

    return table_cursor_id(&minute, cursor, head) && minute <= forgotten;
}

/* ---- one level ------------------------------------------------------------------------------- */

/* Appends a page. A branch gets `first_key` for the key that it has left out. */
static void add_page(struct table_builder *builder, struct bytes page, struct bytes first_key)
{
    struct table_cursor cursor;

    table_cursor_open(&cursor, page, builder->part);
    while (next_entry(&cursor))
        table_builder_add(builder, cursor.key_len == 0 ? first_key : table_cursor_key(&cursor),
                          cursor.value);
}

/* Adds the entries of the page before it to the content, or for the first child those of the page after it. */
static void join_neighbour(struct tree_change *change)
{
    const struct table_step *parent = &change->descent.steps[change->level + 1];
    struct table_builder *joined = change->spare;
    const enum table_part part = change->content->part;
    const uint32_t other = parent->index == 0; /* the neighbour's position in the pair */
    struct table_cursor cursor;

    change->index = parent->index + other - 1;
    change->replaced = 2;
    table_cursor_open(&cursor, parent->page, TABLE_BRANCH);
    for (uint32_t i = 0; i < change->index + 2; i++) {
        CHECK(next_entry(&cursor));
        if (i >= change->index) change->pages[i - change->index] = table_child_decode(cursor.value);
    }
    const struct bytes own = table_builder_page(change->content);
    const struct bytes neighbour = cache_read(
        table_of(change->reader), (struct table_place){part, change->pages[other].number});

    table_builder_open(joined, part);
    add_page(joined, other == 0 ? neighbour : own, (struct bytes){0});
    add_page(joined, other == 0 ? own : neighbour, table_cursor_key(&cursor));
    change->spare = change->content;
    change->content = joined;
}

/* The entry with which the second page begins. Near the middle it prefers a short separator, which keeps the branches small and a
 * sender's ids beside its row. */
static uint32_t choose_split(const struct table_builder *content)
{
    const uint32_t total = content->len, capacity = capacity_of(content->part);
    uint32_t best = 0, best_cost = UINT32_MAX, left = 0;
    struct table_cursor cursor;

    table_cursor_open(&cursor, table_builder_page(content), content->part);
    for (uint32_t i = 0; next_entry(&cursor); i++) {
        const uint32_t right = TABLE_PAGE_HEAD_BYTES + total - left +
                               (cursor.is_leaf ? cursor.shared : BRANCH_GROWTH_BYTES_MAX);
        const uint32_t imbalance = 2 * left > total ? 2 * left - total : total - 2 * left;
        const uint32_t separator_len = cursor.is_leaf ? cursor.shared + 1 : cursor.key_len;
        const bool is_near = 5 * imbalance <= 2 * total; /* each side has 30 % */
        const uint32_t cost =
            (is_near ? separator_len : TABLE_KEY_BYTES_MAX + 1) * total + imbalance;

        if (i > 0 && left <= capacity && right <= capacity && cost < best_cost) {
            best = i;
            best_cost = cost;
        }
        left = (uint32_t)(cursor.next - content->bytes);
    }
    CHECK(best > 0);
    return best;
}

static void write_side(struct tree_change *change,
                       uint32_t side,
                       const struct table_builder *builder)
{
    struct table_child *page = &change->pages[side];

    dsn_charge(builder->count * WORK_BUILT_ENTRY);
    page->has_rows = has_rows(builder, &change->reader->head);
    write_page(change->reader, (struct table_place){builder->part, page->number},
               table_builder_page(builder));
}

static void split(struct tree_change *change)
{
    const struct table_builder *content = change->content;
    struct table_builder *side = change->spare;
    const uint32_t middle = choose_split(content);
    struct table_cursor cursor;

    if (change->replaced == 1) change->pages[1].number = allocate(change->reader, content->part);
    table_builder_open(side, content->part);
    table_cursor_open(&cursor, table_builder_page(content), content->part);
    for (uint32_t i = 0; next_entry(&cursor); i++) {
        if (i == middle) {
            write_side(change, 0, side);
            table_builder_open(side, content->part);
            change->separator_len = cursor.is_leaf ? cursor.shared + 1 : cursor.key_len;
            memcpy(change->separator, cursor.key, change->separator_len);
        }
        add_entry(side, &cursor);
    }
    write_side(change, 1, side);
    if (cursor.is_leaf && change->replaced == 1)
        change->made_leaf_of_ids = !change->pages[0].has_rows || !change->pages[1].has_rows;
}

/* Puts the content into one or two pages. */
static void write_level(struct tree_change *change)
{
    const enum table_part part = change->content->part;

    change->pages[0].number = change->descent.steps[change->level].number;
    change->replaced = 1;
    if (change->level < change->reader->head.height) {
        change->index = change->descent.steps[change->level + 1].index;
        if (change->has_shrunk && change->content->len < capacity_of(part) / 4)
            join_neighbour(change);
    }
    change->count = change->content->len > capacity_of(part) ? 2 : 1;
    if (change->count == 2) {
        split(change);
        return;
    }
    write_side(change, 0, change->content);
    if (change->replaced == 2)
        release(change->reader, (struct table_place){part, change->pages[1].number});
}

static void add_written_pages(struct tree_change *change, struct bytes first_key)
{
    add_child(change->content, first_key, change->pages[0]);
    if (change->count == 2)
        add_child(change->content, (struct bytes){change->separator, change->separator_len},
                  change->pages[1]);
}

/* Goes up one level, whose content is then the parent with the pages just written. */
static void build_parent(struct tree_change *change)
{
    const struct bytes parent = change->descent.steps[++change->level].page;
    struct table_cursor cursor;

    table_builder_open(change->content, TABLE_BRANCH);
    table_cursor_open(&cursor, parent, TABLE_BRANCH);
    for (uint32_t i = 0; next_entry(&cursor); i++) {
        if (i == change->index)
            add_written_pages(change, table_cursor_key(&cursor));
        else if (i < change->index || i >= change->index + change->replaced)
            add_entry(change->content, &cursor);
    }
    change->has_shrunk = change->content->len < parent.len;
}

static void add_root(struct tree_change *change)
{
    struct table_head *head = &change->reader->head;

    CHECK(head->height < TABLE_HEIGHT_MAX);
    table_builder_open(change->content, TABLE_BRANCH);
    add_written_pages(change, (struct bytes){0});
    head->root = change->pages[0].number = allocate(change->reader, TABLE_BRANCH);
    head->height++;
    write_side(change, 0, change->content);
}

/* Writes the leaf's content, and what that changes above it. */
static void write_levels(struct tree_change *change)
{
    struct table_head *head = &change->reader->head;

    for (;;) {
        write_level(change);
        if (change->level == head->height) {
            if (change->count == 2) add_root(change);
            return;
        }
        const struct table_step *parent = &change->descent.steps[change->level + 1];
        if (change->replaced == 1 && change->count == 1 &&
            change->pages[0].has_rows == parent->child.has_rows)
            return;
        build_parent(change);
        if (change->level == head->height && change->content->count == 1) {
            release(change->reader, (struct table_place){TABLE_BRANCH, head->root});
            head->root = change->pages[0].number;
            head->height--;
            return;
        }
    }
}

/* ---- operations ------------------------------------------------------------------------------ */

/* The entry's value, or NULL. */
static struct bytes begin_change(struct tree_change *ret_change,
                                 struct table_reader *reader,
                                 struct bytes key)
{
    struct table_match match;

    ret_change->reader = reader;
    ret_change->level = 0;
    ret_change->content = &builders[0];
    ret_change->spare = &builders[1];
    ret_change->made_leaf_of_ids = false;
    CHECK(table_reader_descend(&ret_change->descent, reader, key) == OK);
    const enum status status =
        table_page_find(&match, ret_change->descent.steps[0].page, TABLE_LEAF, key);
    CHECK(status != ERR_CORRUPT);
    return status == OK && match.is_equal ? match.value : (struct bytes){0};
}

/* `value` NULL: the key is to have no entry. */
static void rewrite_leaf(struct tree_change *change, struct bytes key, const struct bytes *value)
{
    const struct bytes leaf = change->descent.steps[0].page;
    struct table_cursor cursor;

    table_builder_open(change->content, TABLE_LEAF);
    table_cursor_open(&cursor, leaf, TABLE_LEAF);
    while (next_entry(&cursor)) {
        const int order = table_key_compare(table_cursor_key(&cursor), key);

        if (order >= 0 && value != NULL) {
            table_builder_add(change->content, key, *value);
            value = NULL;
        }
        if (order != 0 && !is_expired_id(&cursor, &change->reader->head))
            add_entry(change->content, &cursor);
    }
    if (value != NULL) table_builder_add(change->content, key, *value);
    change->has_shrunk = change->content->len < (size_t)(cursor.end - leaf.data);
    write_levels(change);
    write_head(change->reader);
}

/* An operation of its own, on the next leaf by number. */
static void sweep(struct table_reader *reader)
{
    struct table_head *head = &reader->head;
    struct table_cursor cursor;
    struct tree_change change;

    cache_make_room();
    head->swept = (head->swept + 1) % head->pages[TABLE_LEAF];
    write_head(reader);
    table_cursor_open(&cursor,
                      cache_read(table_of(reader), (struct table_place){TABLE_LEAF, head->swept}),
                      TABLE_LEAF);
    while (next_entry(&cursor)) {
        if (!is_expired_id(&cursor, head)) continue;
        (void)begin_change(&change, reader, table_cursor_key(&cursor));
        rewrite_leaf(&change, table_cursor_key(&cursor), NULL);
        return;
    }
}

static void create(struct table_reader *reader)
{
    static const uint8_t empty[TABLE_PAGE_HEAD_BYTES];
    const struct tree *tree = reader->source.context;

    reader->head.version = TABLE_VERSION;
    reader->head.key_bytes = tree->key_bytes;
    reader->head.value_bytes = tree->value_bytes;
    reader->head.root = allocate(reader, TABLE_LEAF);
    write_page(reader, (struct table_place){TABLE_LEAF, reader->head.root},
               (struct bytes){empty, sizeof empty});
}

bool tree_put(struct table_reader *reader, struct bytes key, struct bytes value)
{
    struct tree_change change;

    if (reader->head.version == 0) create(reader);
    const struct bytes old = begin_change(&change, reader, key);
    const struct table_step *leaf = &change.descent.steps[0];

    if (old.data != NULL && old.len == value.len) {
        if (old.len == 0 || memcmp(old.data, value.data, old.len) == 0) return true;
        cache_patch(table_of(reader), leaf->number, (uint32_t)(old.data - leaf->page.data), value);
        return true;
    }
    const bool is_row = key.len == reader->head.key_bytes;
    reader->head.rows += is_row;
    rewrite_leaf(&change, key, &value);
    for (uint32_t i = 0; !is_row && change.made_leaf_of_ids && i < SWEPT_LEAVES; i++)
        sweep(reader);
    return old.data != NULL;
}

bool tree_delete(struct table_reader *reader, struct bytes key)
{
    struct tree_change change;

    if (reader->head.version == 0 || begin_change(&change, reader, key).data == NULL) return false;
    reader->head.rows -= key.len == reader->head.key_bytes;
    rewrite_leaf(&change, key, NULL);
    return true;
}
