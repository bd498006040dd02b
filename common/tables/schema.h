/* Parses what an application declares: "price: u64.6, owner: address". rollup-kernel/application/tables.h lists the types. */
#ifndef COMMON_TABLES_SCHEMA_H
#define COMMON_TABLES_SCHEMA_H

#include "common/format/format.h"

/* The value that lists the application's tables: TABLE_LIST_HEAD, then a line "NAME|KEY|VALUE" or "NAME|KEY|VALUE|OLD" for each. */
#define TABLE_LIST_PATH "/tables"
#define TABLE_LIST_HEAD "dsn-tables 1\n"

/* Ends the line of a table whose `moved_from` has no values, for readers that cannot list a directory. */
#define TABLE_LIST_MOVED "moved"

/* Rows that have not moved yet are the values OLD/HEX below this directory (docs/spec/tables.md#rows-that-move). */
#define TABLE_OLD_ROOT_PATH  "/state/app"

#define TABLE_LIST_MAX       32u
#define TABLE_NAME_BYTES_MAX 24u
#define TABLE_FIELDS_MAX     16u
#define TABLE_KEY_BYTES_MAX  64u

/* So that a leaf has room for two rows. */
#define TABLE_VALUE_BYTES_MAX 160u

enum table_type {
    TABLE_TYPE_UNSIGNED, /* these four are big-endian numbers */
    TABLE_TYPE_SIGNED,   /* with its top bit inverted, so that bytes sort as numbers do */
    TABLE_TYPE_TEZ,
    TABLE_TYPE_TIME,
    TABLE_TYPE_BOOL,
    TABLE_TYPE_ADDRESS,
    TABLE_TYPE_TOKEN,
    TABLE_TYPE_TEXT,
    TABLE_TYPE_BYTES,
};

struct table_field {
    struct bytes name; /* a view of the declaration */
    uint8_t type;      /* enum table_type */
    uint8_t bytes;
    uint8_t decimals;
};

/* A key or a value. Its fields are stored in this order, without padding. */
struct table_fields {
    uint32_t count;
    uint32_t bytes;
    struct table_field items[TABLE_FIELDS_MAX];
};

struct table_schema {
    struct bytes name; /* a view, as the fields' names are */
    struct table_fields key;
    struct table_fields value;
    struct bytes moved_from; /* OLD of a list's line, or empty */
};

static inline bool table_type_is_number(uint8_t type)
{
    return type <= TABLE_TYPE_TIME;
}

/* NULL, or what is wrong with the declaration. The name can be any text; table_is_name checks an application's. */
const char *table_schema_parse(struct table_schema *ret_schema,
                               struct bytes name,
                               struct bytes key,
                               struct bytes value);
bool table_is_name(struct bytes name);

/* One part of a name of state_put. Unlike a table's name, it can have dots. */
bool table_is_old_name(struct bytes name);

/* Finds a table in the value of TABLE_LIST_PATH, which must outlive the schema. ERR_MISSING, ERR_VERSION or ERR_CORRUPT. */
enum status table_list_find(struct table_schema *ret_schema, struct bytes list, struct bytes name);

/* The same for the table at a position, from 0. */
enum status table_list_at(struct table_schema *ret_schema, struct bytes list, uint32_t index);

#endif
