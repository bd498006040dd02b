#include "rollup-kernel/host/durable.h"

#include <pthread.h>
#include <stdlib.h>

#include "rollup-kernel/host/durable_node.h"

struct durable {
    struct node *root; /* never NULL */
};

/* Guards what changes in a shared node: its references, and the hash and extent that it remembers. Readers look at none of
 * these. One lock for each call costs less than an atomic count in each of the 32 entries that a write copies per node. */
static pthread_mutex_t sharing = PTHREAD_MUTEX_INITIALIZER;

static void lock(void)
{
    CHECK(pthread_mutex_lock(&sharing) == 0);
}

static void unlock(void)
{
    CHECK(pthread_mutex_unlock(&sharing) == 0);
}

/* Takes the first step off a path; false at its end. */
static bool path_next(struct bytes *ret_step, struct bytes *path)
{
    if (path->len == 0) return false;
    const uint8_t *end = memchr(path->data + 1, '/', path->len - 1);
    const size_t len = end == NULL ? path->len : (size_t)(end - path->data);
    *ret_step = (struct bytes){path->data + 1, len - 1};
    *path = (struct bytes){path->data + len, path->len - len};
    return true;
}

static const struct node *find(const struct durable *durable, struct bytes path)
{
    const struct node *node = durable->root;
    struct bytes step;

    while (node != NULL && path_next(&step, &path))
        node = child_find(node, step);
    return node;
}

/* The slot of the node at `path`, all above it owned; made when missing. */
static struct node **find_slot(struct durable *durable, struct bytes path)
{
    struct node **slot = &durable->root;
    struct bytes step;

    while (path_next(&step, &path))
        slot = child_slot(node_own(slot), step);
    return slot;
}

/* Removes the node at `path`, or only its value, and every node that is left without content. */
static void prune(struct node **slot, struct bytes path, bool value_only)
{
    struct bytes step;

    if (path_next(&step, &path)) {
        struct node *node = node_own(slot);
        struct node **child = child_slot(node, step);
        prune(child, path, value_only);
        if ((*child)->value == NULL && (*child)->count == 0) child_remove(node, step);
    } else if (value_only) {
        struct node *node = node_own(slot);
        value_unref(node->value);
        node->value = NULL;
    } else {
        node_unref(*slot);
        *slot = node_new();
    }
}

struct durable *durable_new(void)
{
    struct durable *durable = node_allocate(NULL, sizeof *durable);

    durable->root = node_new();
    return durable;
}

void durable_close(struct durable *durable)
{
    if (durable == NULL) return;
    lock();
    node_unref(durable->root);
    unlock();
    free(durable);
}

struct durable *durable_snapshot(const struct durable *durable)
{
    struct durable *copy = node_allocate(NULL, sizeof *copy);

    copy->root = durable->root;
    lock();
    copy->root->refs++;
    unlock();
    return copy;
}

struct durable *durable_subtree(const struct durable *durable, struct bytes path)
{
    const struct node *found = find(durable, path);

    return found == NULL ? durable_new()
                         : durable_snapshot(&(struct durable){(struct node *)(uintptr_t)found});
}

/* A bit for each of - . 0-9, and of A-Z _ a-z. Comparisons would be mispredicted on hex keys. */
static bool is_step_byte(uint8_t byte)
{
    static const uint64_t allowed[4] = {0x03ff600000000000u, 0x07fffffe87fffffeu};

    return (allowed[byte / 64] >> byte % 64) & 1;
}

int32_t durable_check_deep_path(struct bytes path)
{
    if (path.len > DURABLE_REACH_BYTES_MAX) return DURABLE_KEY_TOO_LARGE;
    if (path.len < 2 || path.data[0] != '/' || path.data[path.len - 1] == '/') {
        return DURABLE_INVALID_KEY;
    }
    for (size_t i = 1; i < path.len; i++) {
        bool separator = path.data[i] == '/' && path.data[i - 1] != '/';
        if (!separator && !is_step_byte(path.data[i])) return DURABLE_INVALID_KEY;
    }
    return 0;
}

int32_t durable_check_path(struct bytes path)
{
    return path.len > DURABLE_PATH_BYTES_MAX ? DURABLE_KEY_TOO_LARGE
                                             : durable_check_deep_path(path);
}

int32_t durable_check_writable(struct bytes path)
{
    static const char readonly[] = "/readonly";
    const size_t len = sizeof readonly - 1;
    int32_t code = durable_check_path(path);

    if (code != 0) return code;
    bool inside = path.len >= len && memcmp(path.data, readonly, len) == 0 &&
                  (path.len == len || path.data[len] == '/');
    return inside ? DURABLE_READONLY : 0;
}

int32_t durable_has(const struct durable *durable, struct bytes path)
{
    const struct node *node = find(durable, path);

    if (node == NULL) return 0;
    return (node->value != NULL ? 1 : 0) + (node->count > 0 ? 2 : 0);
}

bool durable_value(struct bytes *ret_value, const struct durable *durable, struct bytes path)
{
    const struct node *node = find(durable, path);

    if (node == NULL || node->value == NULL) {
        *ret_value = (struct bytes){NULL, 0};
        return false;
    }
    *ret_value = (struct bytes){node->value->data, node->value->len};
    return true;
}

/* No other tree has the result, so its bytes can be written without the lock. */
static struct value *own_value(struct durable *durable, struct bytes path, size_t len)
{
    lock();
    struct value *value = node_own_value(node_own(find_slot(durable, path)), len);
    unlock();
    return value;
}

int32_t durable_write(struct durable *durable, struct bytes path, size_t offset, struct bytes data)
{
    const struct node *node = find(durable, path);
    size_t len = node == NULL || node->value == NULL ? 0 : node->value->len;

    if (offset > len) return DURABLE_INVALID_ACCESS;
    if (data.len > DURABLE_VALUE_BYTES_MAX - offset) return DURABLE_VALUE_TOO_LARGE;
    if (offset + data.len > len) len = offset + data.len;
    struct value *value = own_value(durable, path, len);
    if (data.len > 0) memcpy(value->data + offset, data.data, data.len);
    value->len = (uint32_t)len;
    return 0;
}

void durable_set(struct durable *durable, struct bytes path, struct bytes data)
{
    struct value *value = own_value(durable, path, data.len);

    if (data.len > 0) memcpy(value->data, data.data, data.len);
    value->len = (uint32_t)data.len;
}

void durable_delete(struct durable *durable, struct bytes path)
{
    if (find(durable, path) == NULL) return;
    lock();
    prune(&durable->root, path, false);
    unlock();
}

void durable_delete_value(struct durable *durable, struct bytes path)
{
    const struct node *node = find(durable, path);

    if (node == NULL || node->value == NULL) return;
    lock();
    prune(&durable->root, path, true);
    unlock();
}

static int32_t place(struct durable *durable, struct bytes from, struct bytes to, bool move)
{
    const struct node *found = find(durable, from);

    if (found == NULL) return DURABLE_NOT_A_NODE;
    /* Extents are remembered in the nodes, which changes nothing that anyone can see. */
    const struct extent extent = node_extent((struct node *)(uintptr_t)found);
    if (to.len + extent.path_bytes > DURABLE_REACH_BYTES_MAX ||
        (!move && node_extent(durable->root).nodes + extent.nodes > DURABLE_NODES_MAX))
        return DURABLE_GENERIC;
    struct node *node =
        *find_slot(durable, from); /* the same, its parents ours: it can be shared */
    node->refs++;
    if (move) prune(&durable->root, from, false);
    struct node **slot = find_slot(durable, to);
    node_unref(*slot);
    *slot = node;
    return 0;
}

int32_t durable_copy(struct durable *durable, struct bytes from, struct bytes to)
{
    lock();
    const int32_t code = place(durable, from, to, false);
    unlock();
    return code;
}

int32_t durable_move(struct durable *durable, struct bytes from, struct bytes to)
{
    lock();
    const int32_t code = place(durable, from, to, true);
    unlock();
    return code;
}

void durable_set_tree(struct durable *durable, struct bytes path, const struct durable *tree)
{
    CHECK(durable != tree);
    if (tree->root->value == NULL && tree->root->count == 0) {
        durable_delete(durable, path);
        return;
    }
    lock();
    struct node **slot = find_slot(durable, path);
    tree->root->refs++;
    node_unref(*slot);
    *slot = tree->root;
    unlock();
}

size_t durable_list_size(const struct durable *durable, struct bytes path)
{
    const struct node *node = find(durable, path);

    return node == NULL ? 0 : node->count + (node->value != NULL);
}

bool durable_nth_key(struct bytes *ret_name,
                     const struct durable *durable,
                     struct bytes path,
                     size_t n)
{
    const struct node *node = find(durable, path);

    if (node == NULL || n >= node->count + (node->value != NULL)) return false;
    if (node->value != NULL && n == 0) {
        *ret_name = (struct bytes){NULL, 0};
        return true;
    }
    const struct name *name = child_at(node, n - (node->value != NULL))->name;
    *ret_name = (struct bytes){name->text, name->len};
    return true;
}

void durable_hash(struct digest *ret_digest, const struct durable *durable, struct bytes path)
{
    const struct node *found = find(durable, path);

    memset(ret_digest, 0, sizeof *ret_digest);
    if (found == NULL) return;
    /* Hashes are remembered in the nodes, which changes nothing that anyone can see. */
    struct node *node = (struct node *)(uintptr_t)found;
    lock();
    *ret_digest = *node_hash(node);
    unlock();
}

void durable_compare(const struct durable *from,
                     const struct durable *to,
                     const struct durable_diff *diff)
{
    node_compare(from == NULL ? NULL : from->root, to->root, diff);
}

struct bytes durable_path(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

uint64_t durable_number(const struct durable *durable, struct bytes path)
{
    struct bytes value;

    if (!durable_value(&value, durable, path) || value.len != sizeof(uint64_t)) return 0;
    struct reader reader = reader_make(value.data, value.len);
    return reader_u64_be(&reader);
}

void durable_set_number(struct durable *durable, struct bytes path, uint64_t number)
{
    uint8_t bytes[sizeof number];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_u64_be(&writer, number);
    durable_set(durable, path, writer_view(&writer));
}
