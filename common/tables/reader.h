/* Finds the rows of one stored table. The pages can come from anywhere: a corrupt one gives ERR_CORRUPT or a wrong row, and no search
 * reads more than two pages on each level of the tree. */
#ifndef COMMON_TABLES_READER_H
#define COMMON_TABLES_READER_H

#include "common/tables/page.h"

/* `read` gives the bytes that table_locate names, or none if the value is missing. They must stay valid until the reader's function
 * returns, and while its result is used. */
struct table_source {
    struct bytes (*read)(void *context, struct table_place place);
    void *context;
};

struct table_reader {
    struct table_source source;
    struct table_head head; /* `rows` is the count */
};

struct table_row {
    uint8_t key[TABLE_KEY_BYTES_MAX]; /* head.key_bytes of it */
    struct bytes value;               /* a view of a page */
};

struct table_search {
    const uint8_t *key; /* head.key_bytes. NULL: from the table's end */
    bool is_backward;
    bool is_inclusive;
};

/* The way from the root to the leaf that covers a key. Level 0 is the leaf. */
struct table_descent {
    struct table_step {
        uint32_t number;
        struct bytes page;
        uint32_t index; /* in a branch: the entry that leads on, and its value */
        struct table_child child;
    } steps[TABLE_HEIGHT_MAX + 1];
};

/* A table that was never written is empty. ERR_VERSION or ERR_CORRUPT. */
enum status table_reader_open(struct table_reader *ret_reader, struct table_source source);

/* ERR_MISSING or ERR_CORRUPT, here and below. */
enum status table_reader_descend(struct table_descent *ret_descent,
                                 const struct table_reader *reader,
                                 struct bytes key);

/* The value of a row or of an id. */
enum status table_reader_get(struct bytes *ret_value,
                             const struct table_reader *reader,
                             struct bytes key);

/* The nearest row in that direction. A range is a sequence of these. */
enum status table_reader_seek(struct table_row *ret_row,
                              const struct table_reader *reader,
                              struct table_search search);

#endif
