/* Nodes and values of the durable tree, counted and copied on write. */
#ifndef HOST_DURABLE_NODE_H
#define HOST_DURABLE_NODE_H

#include "rollup-kernel/host/durable.h"

struct value {
    uint32_t refs;
    uint32_t len;
    uint32_t capacity;
    uint8_t data[];
};

struct name {
    uint32_t refs;
    uint32_t len;
    uint8_t text[];
};

struct node;
struct child {
    struct name *name;
    struct node *node;
};

/* How far a subtree reaches. */
struct extent {
    uint32_t path_bytes; /* of the longest path in it */
    uint32_t nodes;
};

/* The children of a node are a B+ tree, so a write to a shared table of a million keys copies a few short arrays. At height 0 the
 * entries are the children. Above it they are groups: nodes without a value, one lower, that no path names. The name of a
 * group's entry is a lower bound of the names in it, except in the first entry, where it is not used.
 *
 * Invariants: children sorted by name, names distinct, no child without value and children, no empty group. */
struct node {
    uint32_t refs;
    uint32_t count; /* of children, in all groups */
    struct value *value;
    struct child *entries;
    uint8_t used;
    uint8_t capacity;
    uint8_t height;
    bool hashed;
    struct digest hash;
    bool measured;
    struct extent extent;
};

/* Memory: storage is bounded by what the kernel writes, and a rollup node that runs out stops. Never NULL. */
void *node_allocate(void *old, size_t size);

struct node *node_new(void);
void node_unref(struct node *node);    /* NULL is fine */
void value_unref(struct value *value); /* NULL is fine */

/* The node in `slot`, for writing: a copy when others hold it too. Its hash is no longer known. */
struct node *node_own(struct node **slot);

/* The node's value for writing, with room for `len` bytes. The node is owned. */
struct value *node_own_value(struct node *node, size_t len);

/* The child named `step`, or NULL; and the child at a position below `count`. */
const struct node *child_find(const struct node *node, struct bytes step);
const struct child *child_at(const struct node *node, size_t position);

/* These take an owned node. child_slot adds an empty child when there is none; child_remove needs one. */
struct node **child_slot(struct node *node, struct bytes step);
void child_remove(struct node *node, struct bytes step);

/* Both are remembered in the nodes until they change. */
const struct digest *node_hash(struct node *node);
struct extent node_extent(struct node *node);

/* How `to` differs from `from` (NULL: nothing), skipping what they share. */
void node_compare(const struct node *from, const struct node *to, const struct durable_diff *diff);

#endif
