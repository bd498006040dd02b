/* The head of a table and the pages of its B+ tree: where they are stored, and their bytes (docs/spec/tables.md).
 *
 * A page is a sorted list of entries, each of which stores only the part of its key that differs from the key before. The functions
 * that read take any bytes, and never look beyond them. */
#ifndef COMMON_TABLES_PAGE_H
#define COMMON_TABLES_PAGE_H

#include "common/tables/schema.h"

#define TABLE_VERSION 1u

/* A table's values are in the directory of its name below this one. */
#define TABLE_ROOT_PATH "/state/tables"

/* Octez stores a value in chunks of 512 bytes, and one host call moves at most 2,048. */
#define TABLE_LEAF_BYTES   512u
#define TABLE_BRANCH_BYTES 2048u

/* More would save Octez little, while a sequencer copies a whole value to change it. */
#define TABLE_LEAVES_IN_VALUE 32u

/* A branch has 23 bits for a page's number. So a table has at most 4 GiB. */
#define TABLE_PAGES_MAX (1u << 23)

/* Levels of branches. Every branch except the root has at least 6 children. */
#define TABLE_HEIGHT_MAX 10u

/* The length of a page's entries comes first. */
#define TABLE_PAGE_HEAD_BYTES 2u

/* Of a leaf's entry, with its whole key. One more entry then always lets a full leaf split in two. */
#define TABLE_ENTRY_BYTES_MAX      250u
#define TABLE_ENTRY_HEAD_BYTES_MAX 3u

#define TABLE_CHILD_BYTES          3u

/* As stored, little-endian. A table that was never written has none. */
struct table_head {
    uint8_t version;
    uint8_t key_bytes;
    uint8_t value_bytes;
    uint8_t height; /* 0: the root is a leaf */
    uint32_t root;
    uint64_t rows;

    /* Only the kernel needs the rest. The arrays have leaves, then branches. */
    uint32_t pages[2];      /* that exist, free ones included */
    uint32_t first_free[2]; /* its number plus one; 0: none */
    uint32_t free_leaves;
    uint32_t swept; /* the last leaf that was searched for expired ids */
};

enum table_part { TABLE_LEAF, TABLE_BRANCH, TABLE_HEAD, TABLE_PARTS };

struct table_place {
    enum table_part part;
    uint32_t number; /* 0 for the head */
};

/* At most `len` bytes from `offset` on, of the value `name` in the table's directory. */
struct table_location {
    char name[sizeof "b4294967295"];
    uint32_t offset;
    uint32_t len;
};

struct table_location table_locate(struct table_place place);

/* No bytes give a head of zeros. ERR_VERSION or ERR_CORRUPT. */
enum status table_head_decode(struct table_head *ret_head, struct bytes value);

/* As memcmp does. A key sorts before the longer ones that begin with it. */
int table_key_compare(struct bytes a, struct bytes b);

/* The value of a branch's entry. Seeks pass over children without rows, which hold only ids of calls. */
struct table_child {
    uint32_t number;
    bool has_rows;
};

struct table_child table_child_decode(struct bytes value);
void table_child_encode(uint8_t ret_value[TABLE_CHILD_BYTES], struct table_child child);

/* ---- reading --------------------------------------------------------------------------------- */

/* Walks the entries of a page, which must outlive it. */
struct table_cursor {
    const uint8_t *next;
    const uint8_t *end;
    bool is_leaf;
    bool failed;

    /* The current entry. `shared` bytes of its key are those of the one before. */
    uint32_t shared;
    uint32_t key_len;
    uint8_t key[TABLE_KEY_BYTES_MAX];
    struct bytes value;
};

/* The cursor is before the first entry. */
void table_cursor_open(struct table_cursor *ret_cursor, struct bytes page, enum table_part part);

/* False at the end, and where the page is corrupt: `failed` tells which. */
bool table_cursor_next(struct table_cursor *cursor);

static inline struct bytes table_cursor_key(const struct table_cursor *cursor)
{
    return (struct bytes){cursor->key, cursor->key_len};
}

struct table_match {
    uint32_t index;
    struct bytes value; /* a view of the page */
    bool is_equal;
};

/* The last entry whose key is not above `key`: in a branch, the child that covers it. ERR_MISSING or ERR_CORRUPT. */
enum status table_page_find(struct table_match *ret_match,
                            struct bytes page,
                            enum table_part part,
                            struct bytes key);

/* ---- writing --------------------------------------------------------------------------------- */

/* Makes a page, or the content of two pages before it is split. */
struct table_builder {
    enum table_part part;
    uint32_t count;
    uint32_t len;
    uint32_t key_len; /* of the last entry */
    uint8_t key[TABLE_KEY_BYTES_MAX];
    uint8_t bytes[2 * TABLE_BRANCH_BYTES];
};

void table_builder_open(struct table_builder *ret_builder, enum table_part part);

/* Keys must rise. The first key of a branch is left out, because the branch's parent has it. */
void table_builder_add(struct table_builder *builder, struct bytes key, struct bytes value);

static inline struct bytes table_builder_page(const struct table_builder *builder)
{
    return (struct bytes){builder->bytes, builder->len};
}

#endif
