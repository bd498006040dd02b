#include "tests/system/disk/rocksdb/rows.h"

#include <stdlib.h>

#include "tests/system/machine/machine.h"

/* A node's priority is at least that of its children. A node with several references is constant. */
struct rows {
    uint32_t references;
    uint32_t priority;
    struct row *row;
    struct rows *lower;
    struct rows *higher;
};

int rows_compare(struct bytes a, struct bytes b)
{
    const size_t len = u64_min(a.len, b.len);
    const int order = len > 0 ? memcmp(a.data, b.data, len) : 0;

    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

struct rows *rows_copy(struct rows *rows)
{
    if (rows != NULL) rows->references++;
    return rows;
}

void rows_free(struct rows *rows)
{
    if (rows == NULL || --rows->references > 0) return;
    rows_free(rows->lower);
    rows_free(rows->higher);
    if (--rows->row->references == 0) free(rows->row);
    free(rows);
}

/* Trades a reference to a node for a node that may be changed. */
static struct rows *unshare(struct rows *node)
{
    if (node->references == 1) return node;
    struct rows *copy = sim_allocate(sizeof *copy);
    *copy = (struct rows){1, node->priority, node->row, rows_copy(node->lower),
                          rows_copy(node->higher)};
    node->references--;
    node->row->references++;
    return copy;
}

/* A row with exactly that key goes to the higher part. */
static void split(struct rows **ret_lower,
                  struct rows **ret_higher,
                  struct rows *rows,
                  struct bytes key)
{
    while (rows != NULL) {
        struct rows *node = unshare(rows);

        if (rows_compare(node->row->key, key) < 0) {
            *ret_lower = node;
            ret_lower = &node->higher;
            rows = node->higher;
        } else {
            *ret_higher = node;
            ret_higher = &node->lower;
            rows = node->lower;
        }
    }
    *ret_lower = *ret_higher = NULL;
}

static struct rows *join(struct rows *lower, struct rows *higher)
{
    if (lower == NULL || higher == NULL) return lower != NULL ? lower : higher;
    if (lower->priority >= higher->priority) {
        lower = unshare(lower);
        lower->higher = join(lower->higher, higher);
        return lower;
    }
    higher = unshare(higher);
    higher->lower = join(lower, higher->lower);
    return higher;
}

/* The link to the row with this key, or to the first node on the way to it whose priority is below
 * `priority`. The nodes above it may be changed. */
static struct rows **descend(struct rows **link, struct bytes key, uint32_t priority)
{
    while (*link != NULL && (*link)->priority >= priority) {
        const int order = rows_compare((*link)->row->key, key);

        if (order == 0) break;
        *link = unshare(*link);
        link = order < 0 ? &(*link)->higher : &(*link)->lower;
    }
    return link;
}

static void remove_node(struct rows **link)
{
    struct rows *node = unshare(*link);

    *link = join(node->lower, node->higher);
    node->lower = node->higher = NULL;
    rows_free(node);
}

void rows_put(struct rows **rows, struct bytes key, struct bytes value)
{
    static uint64_t priorities;
    struct row *row = malloc(sizeof *row + key.len + value.len);
    struct rows *node = sim_allocate(sizeof *node);

    CHECK(row != NULL);
    *row = (struct row){1, {row->data, key.len}, {row->data + key.len, value.len}};
    if (key.len > 0) memcpy(row->data, key.data, key.len);
    if (value.len > 0) memcpy(row->data + key.len, value.data, value.len);
    priorities = priorities * UINT64_C(6364136223846793005) + 1; /* Knuth's generator for MMIX */
    *node = (struct rows){.references = 1, .priority = (uint32_t)(priorities >> 32), .row = row};
    struct rows **link = descend(rows, key, node->priority);
    if (*link != NULL && (*link)->priority >= node->priority) node->priority = (*link)->priority;
    rows_delete(link, key);
    split(&node->lower, &node->higher, *link, key);
    *link = node;
}

void rows_delete(struct rows **rows, struct bytes key)
{
    struct rows **link = descend(rows, key, 0);

    if (*link != NULL) remove_node(link);
}

void rows_delete_range(struct rows **rows, struct bytes from, struct bytes before)
{
    const struct row *first = rows_search(*rows, ROW_FROM, from);
    struct rows *lower, *rest, *deleted, *higher;

    if (first == NULL || rows_compare(first->key, before) >= 0) return;
    split(&lower, &rest, *rows, from);
    split(&deleted, &higher, rest, before);
    rows_free(deleted);
    *rows = join(lower, higher);
}

const struct row *rows_search(const struct rows *rows, enum row_search search, struct bytes key)
{
    const bool wants_higher = search == ROW_FROM || search == ROW_AFTER;
    const struct row *found = NULL;

    while (rows != NULL) {
        const int order = rows_compare(rows->row->key, key);

        if (order == 0 && (search == ROW_FROM || search == ROW_UP_TO)) return rows->row;
        const bool fits = wants_higher ? order > 0 : order < 0;
        if (fits) found = rows->row;
        rows = fits == wants_higher ? rows->lower : rows->higher;
    }
    return found;
}

const struct row *rows_get(const struct rows *rows, struct bytes key)
{
    const struct row *row = rows_search(rows, ROW_FROM, key);

    return row != NULL && rows_compare(row->key, key) == 0 ? row : NULL;
}

const struct row *rows_last(const struct rows *rows)
{
    while (rows != NULL && rows->higher != NULL)
        rows = rows->higher;
    return rows != NULL ? rows->row : NULL;
}
