#include "rollup-kernel/host/durable_node.h"

#include <stdlib.h>

#include "common/format/format.h"

/* Entries of one node. A full one splits in halves, so HEIGHT_MAX takes 2^64 insertions. */
#define ENTRIES_MAX 32u
#define HEIGHT_MAX  16u

void *node_allocate(void *old, size_t size)
{
    void *memory = realloc(old, size);

    CHECK(memory != NULL);
    return memory;
}

void value_unref(struct value *value)
{
    if (value != NULL && --value->refs == 0) free(value);
}

static struct name *name_new(struct bytes step)
{
    struct name *name = node_allocate(NULL, offsetof(struct name, text) + step.len);

    name->refs = 1;
    name->len = (uint32_t)step.len;
    memcpy(name->text, step.data, step.len);
    return name;
}

static void name_unref(struct name *name)
{
    if (--name->refs == 0) free(name);
}

struct node *node_new(void)
{
    struct node *node = node_allocate(NULL, sizeof *node);

    *node = (struct node){.refs = 1};
    return node;
}

/* Depth of the recursion is the depth of paths, DURABLE_REACH_BYTES_MAX / 2, and their groups. */
void node_unref(struct node *node)
{
    if (node == NULL || --node->refs > 0) return;
    value_unref(node->value);
    for (size_t i = 0; i < node->used; i++) {
        name_unref(node->entries[i].name);
        node_unref(node->entries[i].node);
    }
    free(node->entries);
    free(node);
}

static struct child *entries_copy(const struct child *entries, size_t count)
{
    if (count == 0) return NULL;
    return memcpy(node_allocate(NULL, count * sizeof *entries), entries, count * sizeof *entries);
}

struct node *node_own(struct node **slot)
{
    struct node *node = *slot;

    if (node->refs > 1) {
        struct node *copy = node_new();
        *copy = *node;
        copy->refs = 1;
        copy->capacity = node->used;
        copy->entries = entries_copy(node->entries, node->used);
        for (size_t i = 0; i < copy->used; i++) {
            copy->entries[i].name->refs++;
            copy->entries[i].node->refs++;
        }
        if (copy->value != NULL) copy->value->refs++;
        node->refs--;
        *slot = node = copy;
    }
    node->hashed = false;
    node->measured = false;
    return node;
}

/* Most names differ in their first bytes, and those take less time to compare than a call of memcmp. */
static int name_compare(const struct name *name, struct bytes step)
{
    const size_t len = name->len < step.len ? name->len : step.len;
    const size_t head = len < 8 ? len : 8;

    for (size_t i = 0; i < head; i++)
        if (name->text[i] != step.data[i]) return name->text[i] - step.data[i];
    const int order = len > head ? memcmp(name->text + head, step.data + head, len - head) : 0;
    if (order != 0) return order;
    return name->len < step.len ? -1 : name->len > step.len;
}

/* At height 0, the position of `step` or where it would go. Above it, the group for `step`. The last entry is tried first, because
 * a tree is loaded in ascending order. */
static size_t entry_position(const struct node *node, struct bytes step, bool *ret_found)
{
    const size_t first = node->height > 0;
    size_t low = first;
    size_t high = node->used;

    *ret_found = false;
    while (low < high) {
        size_t middle = high == node->used ? high - 1 : low + (high - low) / 2;
        int order = name_compare(node->entries[middle].name, step);
        if (order == 0) {
            *ret_found = true;
            return middle;
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low - first;
}

static void entry_insert(struct node *node, size_t position, struct child entry)
{
    CHECK(node->used < ENTRIES_MAX);
    if (node->used == node->capacity) {
        node->capacity = (uint8_t)u64_min(2u * node->capacity + 2u, ENTRIES_MAX);
        node->entries = node_allocate(node->entries, node->capacity * sizeof entry);
    }
    memmove(node->entries + position + 1, node->entries + position,
            (node->used - position) * sizeof entry);
    node->entries[position] = entry;
    node->used++;
}

/* Moves the entries from `first` on into a new group of the node's height. The caller corrects the node's count. */
static struct child split_off(struct node *node, uint8_t first)
{
    struct node *group = node_new();

    group->height = node->height;
    group->used = group->capacity = (uint8_t)(node->used - first);
    group->entries = entries_copy(node->entries + first, group->used);
    for (size_t i = 0; i < group->used; i++)
        group->count += group->height == 0 ? 1 : group->entries[i].node->count;
    node->used = first;
    group->entries[0].name->refs++;
    return (struct child){group->entries[0].name, group};
}

const struct node *child_find(const struct node *node, struct bytes step)
{
    bool found;

    while (node->height > 0)
        node = node->entries[entry_position(node, step, &found)].node;
    const size_t position = entry_position(node, step, &found);
    return found ? node->entries[position].node : NULL;
}

const struct child *child_at(const struct node *node, size_t position)
{
    CHECK(position < node->count);
    while (node->height > 0) {
        const struct child *entry = node->entries;
        for (; position >= entry->node->count; entry++)
            position -= entry->node->count;
        node = entry->node;
    }
    return &node->entries[position];
}

/* Full groups are split on the way down, so the node above always has room. */
struct node **child_slot(struct node *node, struct bytes step)
{
    struct node *above[HEIGHT_MAX];
    size_t depth = 0;
    bool found;

    if (node->used == ENTRIES_MAX) {
        entry_insert(node, 0, split_off(node, 0));
        node->height++;
        CHECK(node->height < HEIGHT_MAX);
    }
    while (node->height > 0) {
        const size_t position = entry_position(node, step, &found);
        struct node *group = node_own(&node->entries[position].node);
        if (group->used == ENTRIES_MAX) {
            const struct child half = split_off(group, ENTRIES_MAX / 2);
            group->count -= half.node->count;
            entry_insert(node, position + 1, half);
            if (name_compare(half.name, step) <= 0) group = half.node;
        }
        above[depth++] = node;
        node = group;
    }
    const size_t position = entry_position(node, step, &found);
    if (!found) {
        entry_insert(node, position, (struct child){name_new(step), node_new()});
        node->count++;
        while (depth > 0)
            above[--depth]->count++;
    }
    return &node->entries[position].node;
}

/* Groups are removed when they are empty, and never merged. */
void child_remove(struct node *node, struct bytes step)
{
    bool found;
    const size_t position = entry_position(node, step, &found);
    struct child *entry = &node->entries[position];

    CHECK(found || node->height > 0);
    node->count--;
    if (node->height > 0) {
        child_remove(node_own(&entry->node), step);
        if (entry->node->count > 0) return;
    }
    name_unref(entry->name);
    node_unref(entry->node);
    node->used--;
    memmove(entry, entry + 1, (node->used - position) * sizeof *entry);
    if (node->used == 0) node->height = 0;
}

struct value *node_own_value(struct node *node, size_t len)
{
    struct value *value = node->value;

    CHECK(len <= DURABLE_VALUE_BYTES_MAX);
    if (value == NULL || value->refs > 1) {
        node->value = node_allocate(NULL, sizeof *value + len);
        *node->value = (struct value){.refs = 1, .capacity = (uint32_t)len};
        if (value != NULL) {
            node->value->len = (uint32_t)u64_min(value->len, len);
            memcpy(node->value->data, value->data, node->value->len);
            value_unref(value);
        }
    } else if (value->capacity < len) {
        value->capacity = (uint32_t)u64_max(len, 2 * value->capacity);
        node->value = node_allocate(value, sizeof *value + value->capacity);
    }
    return node->value;
}

const struct digest *node_hash(struct node *node)
{
    if (node->hashed) return &node->hash;

    /* Three parts for each child and two for the value. */
    size_t count = 0;
    struct digest value;
    struct bytes *parts = node_allocate(NULL, (2 + 3 * (size_t)node->count) * sizeof *parts);
    uint8_t *lengths = node_allocate(NULL, 1 + node->count);
    lengths[0] = node->value != NULL;
    parts[count++] = (struct bytes){lengths, 1};
    if (node->value != NULL) {
        crypto_hash_one(&value, node->value->data, node->value->len);
        parts[count++] = (struct bytes){value.bytes, sizeof value};
    }
    for (size_t i = 0; i < node->count; i++) {
        const struct child *child = child_at(node, i);
        lengths[1 + i] = (uint8_t)child->name->len;
        parts[count++] = (struct bytes){lengths + 1 + i, 1};
        parts[count++] = (struct bytes){child->name->text, child->name->len};
        parts[count++] = (struct bytes){node_hash(child->node)->bytes, sizeof(struct digest)};
    }
    crypto_hash(&node->hash, parts, count);
    node->hashed = true;
    free(lengths);
    free(parts);
    return &node->hash;
}

struct extent node_extent(struct node *node)
{
    struct extent extent = {0, 1};

    for (size_t i = 0; !node->measured && i < node->used; i++) {
        const struct child *entry = &node->entries[i];
        const struct extent its = node_extent(entry->node);
        const bool is_group = node->height > 0;
        const uint32_t step = is_group ? 0 : 1 + entry->name->len;
        extent.path_bytes = (uint32_t)u64_max(extent.path_bytes, step + its.path_bytes);
        extent.nodes += its.nodes - is_group;
    }
    if (!node->measured) node->extent = extent;
    node->measured = true;
    return node->extent;
}

/* A path under construction, for the comparison. */
struct trail {
    size_t len;
    uint8_t text[DURABLE_REACH_BYTES_MAX];
};

static struct bytes trail_view(const struct trail *trail)
{
    return (struct bytes){trail->text, trail->len};
}

static void trail_push(struct trail *trail, const struct name *name)
{
    CHECK(trail->len + 1 + name->len <= sizeof trail->text);
    trail->text[trail->len] = '/';
    memcpy(trail->text + trail->len + 1, name->text, name->len);
    trail->len += 1 + name->len;
}

static bool same_value(const struct value *a, const struct value *b)
{
    if (a == b) return true;
    return a != NULL && b != NULL && a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}

/* A position among the entries of a node and of its groups. */
struct walk {
    size_t depth; /* 0: at the end */
    const struct node *nodes[HEIGHT_MAX];
    uint8_t positions[HEIGHT_MAX];
};

static void walk_enter(struct walk *walk, const struct node *node)
{
    if (node->used == 0) return;
    walk->nodes[walk->depth] = node;
    walk->positions[walk->depth++] = 0;
}

static void walk_skip(struct walk *walk)
{
    while (walk->depth > 0 &&
           ++walk->positions[walk->depth - 1] == walk->nodes[walk->depth - 1]->used)
        walk->depth--;
}

static struct child walk_entry(const struct walk *walk)
{
    if (walk->depth == 0) return (struct child){NULL, NULL};
    return walk->nodes[walk->depth - 1]->entries[walk->positions[walk->depth - 1]];
}

static uint8_t walk_height(const struct walk *walk)
{
    return walk->depth == 0 ? 0 : walk->nodes[walk->depth - 1]->height;
}

/* Two walks side by side, and the next name at which they differ. A node is NULL on the side that lacks the name. */
struct merge {
    struct walk from;
    struct walk to;
    const struct name *name;
    const struct node *before;
    const struct node *after;
};

/* Skips shared groups without entering them. False at the end. */
static bool merge_next(struct merge *merge)
{
    while (merge->from.depth > 0 || merge->to.depth > 0) {
        const struct child a = walk_entry(&merge->from), b = walk_entry(&merge->to);
        const uint8_t height = walk_height(&merge->from);

        if (a.node == b.node && (height > 0 || a.name == b.name)) {
            walk_skip(&merge->from);
            walk_skip(&merge->to);
        } else if (walk_height(&merge->to) > height) {
            walk_enter(&merge->to, b.node);
        } else if (height > 0) {
            walk_enter(&merge->from, a.node);
        } else {
            int order = a.node == NULL ? 1 : -1;
            if (a.node != NULL && b.node != NULL)
                order = name_compare(a.name, (struct bytes){b.name->text, b.name->len});
            merge->name = order <= 0 ? a.name : b.name;
            merge->before = order <= 0 ? a.node : NULL;
            merge->after = order >= 0 ? b.node : NULL;
            if (order <= 0) walk_skip(&merge->from);
            if (order >= 0) walk_skip(&merge->to);
            return true;
        }
    }
    return false;
}

static void compare(const struct node *from,
                    const struct node *to,
                    struct trail *trail,
                    const struct durable_diff *diff)
{
    static const struct node empty;
    const size_t len = trail->len;

    if (from == to) return;
    if (to == NULL && diff->delete != NULL) {
        diff->delete (diff->context, trail_view(trail));
        return;
    }
    if (from == NULL) from = &empty;
    if (to == NULL) to = &empty;
    if (!same_value(from->value, to->value)) {
        if (to->value == NULL) {
            diff->delete_value(diff->context, trail_view(trail));
        } else {
            diff->set(diff->context, trail_view(trail),
                      (struct bytes){to->value->data, to->value->len});
        }
    }
    if (from->used == 0 && to->used == 0) return;

    struct merge *merge = node_allocate(NULL, sizeof *merge); /* the recursion may be deep */
    merge->from.depth = merge->to.depth = 0;
    walk_enter(&merge->from, from);
    walk_enter(&merge->to, to);
    while (merge_next(merge)) {
        trail_push(trail, merge->name);
        compare(merge->before, merge->after, trail, diff);
        trail->len = len;
    }
    free(merge);
}

void node_compare(const struct node *from, const struct node *to, const struct durable_diff *diff)
{
    struct trail trail = {.len = 0};

    compare(from, to, &trail, diff);
}
