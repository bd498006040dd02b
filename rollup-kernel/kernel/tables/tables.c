#include "rollup-kernel/kernel/tables/tables.h"

#include "rollup-kernel/kernel/blake2b.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/storage.h"

/* Parsing a declaration, in instructions. */
#define WORK_DECLARATION 100000u

static struct known_table known[CACHE_TABLES_MAX];
static uint32_t known_count;
static struct known_table *known_accounts;

/* The changes of the current item, which reach the digest of results when it is committed. */
static struct blake2b changes;
static bool has_changes;
static bool is_in_item;

/* ---- declarations ---------------------------------------------------------------------------- */

static struct bytes view_of(const char *text)
{
    return text_view(text == NULL ? "" : text);
}

/* Only as many bytes count as a name can have, so that a longer one still finds its table, and that table's problem. */
static bool has_name(const struct known_table *table, const char *name)
{
    for (uint32_t i = 0; i < TABLE_NAME_BYTES_MAX; i++) {
        if (table->tree.table.name[i] != name[i]) return false;
        if (name[i] == '\0') break;
    }
    return true;
}

struct known_table *tables_find(const char *name)
{
    for (struct known_table *table = known; table < known + known_count; table++)
        if (has_name(table, name == NULL ? "" : name)) return table;
    return NULL;
}

const struct known_table *tables_at(uint32_t index)
{
    return index < known_count ? &known[index] : NULL;
}

static struct known_table *add(const struct dsn_table *declared)
{
    const struct bytes name = view_of(declared->name);
    struct known_table *table = &known[known_count];

    CHECK(known_count < CACHE_TABLES_MAX);
    dsn_charge(WORK_DECLARATION);
    table->problem =
        table_schema_parse(&table->schema, name, view_of(declared->key), view_of(declared->value));
    table->declared = *declared;
    memset(table->moved_from, 0, sizeof table->moved_from);
    table->had_old_values = table->is_written = false;
    table->tree = (struct tree){.table.index = known_count++,
                                .key_bytes = (uint8_t)table->schema.key.bytes,
                                .value_bytes = (uint8_t)table->schema.value.bytes};
    memcpy(table->tree.table.name, name.data, (size_t)u64_min(name.len, TABLE_NAME_BYTES_MAX));
    return table;
}

static const char *declare_moved_from(struct known_table *table, struct bytes name)
{
    if (!table_is_old_name(name)) return "moved_from has 1 to 24 letters, digits, ., _ and -";
    memcpy(table->moved_from, name.data, name.len);
    for (struct known_table *other = known; other < table; other++)
        if (memcmp(other->moved_from, table->moved_from, sizeof table->moved_from) == 0)
            return other->problem = "two tables have this moved_from";
    return NULL;
}

/* A declaration with a name of the kernel's is left out. */
static void declare(const struct dsn_table *declared)
{
    if (declared->name != NULL && declared->name[0] == '.') return;
    struct known_table *table = tables_find(declared->name);

    if (table != NULL) {
        table->problem = "two tables have this name";
        return;
    }
    table = add(declared);
    if (!table_is_name(table->schema.name))
        table->problem = "a name has 1 to 24 letters, digits, _ and -";
    if (table->problem == NULL && declared->moved_from != NULL)
        table->problem = declare_moved_from(table, text_view(declared->moved_from));
}

static struct known_table *declare_accounts(const struct dsn_table *accounts)
{
    if (tables_find(accounts->name) == NULL && known_count < TABLE_LIST_MAX) declare(accounts);
    struct known_table *table = tables_find(accounts->name);

    if (table != NULL && table->problem == NULL &&
        (table->schema.key.count != 1 || table->schema.key.items[0].type != TABLE_TYPE_ADDRESS))
        table->problem = "the key of application.accounts must be one address";
    return table;
}

/* All at once, because a callback could change a declaration that is not constant. */
static void declare_all(void)
{
    known_count = 0;
    for (uint32_t i = 0; application.tables != NULL && i < TABLE_LIST_MAX; i++) {
        if (application.tables[i] == NULL) break;
        declare(application.tables[i]);
    }
    known_accounts = application.accounts == NULL ? NULL : declare_accounts(application.accounts);
}

struct known_table *tables_accounts(void)
{
    return known_accounts;
}

struct known_table *tables_find_stored(const char *name)
{
    struct known_table *table = tables_find(name);

    if (table != NULL) return table;
    table = add(&(struct dsn_table){.name = name});
    table->problem = TABLES_UNDECLARED;
    return table;
}

/* The list on its way to /incoming, in as few host calls as it needs. */
struct list {
    struct path path;
    uint32_t written;
    uint32_t len;
    uint8_t bytes[HOST_STORE_BYTES_MAX];
};

static void write_piece(struct list *list)
{
    storage_write_at(&list->path, list->written, list->bytes, list->len);
    list->written += list->len;
    list->len = 0;
}

static void append(struct list *list, const char *text)
{
    for (; text != NULL && *text != '\0'; text++) {
        if (list->len == sizeof list->bytes) write_piece(list);
        list->bytes[list->len++] = (uint8_t)*text;
    }
}

/* Readers keep the old list for as long as the state has the old layout. */
static void write_list(void)
{
    struct list list;
    struct path path;

    if (layout_status() != LAYOUT_CURRENT) return;
    list.written = list.len = 0;
    path_set(&list.path, "/incoming");
    storage_delete(&list.path);
    append(&list, TABLE_LIST_HEAD);
    for (const struct known_table *table = known; table < known + known_count; table++) {
        const struct dsn_table *declared = &table->declared;
        const bool has_old_name = table->moved_from[0] != '\0';
        const char *const before_old = has_old_name ? "|" : "";
        const char *const end =
            has_old_name && !table->had_old_values ? "|" TABLE_LIST_MOVED "\n" : "\n";
        const char *const line[] = {declared->name,  "|",        declared->key,     "|",
                                    declared->value, before_old, table->moved_from, end};

        for (size_t i = 0; table->problem == NULL && i < sizeof line / sizeof line[0]; i++)
            append(&list, line[i]);
    }
    write_piece(&list);
    path_set(&path, TABLE_LIST_PATH);
    storage_move("/incoming", &path);
}

/* True if any table has some. */
static bool find_old_values(void)
{
    bool has_any = false;
    struct path path;

    for (struct known_table *table = known; table < known + known_count; table++) {
        if (table->moved_from[0] == '\0') continue;
        path_set(&path, TABLE_OLD_ROOT_PATH "/");
        path_add(&path, table->moved_from);
        table->had_old_values = storage_has(&path);
        has_any = has_any || table->had_old_values;
    }
    return has_any;
}

void tables_publish(void)
{
    if (application.tables == NULL && application.accounts == NULL) return;
    declare_all();
    (void)find_old_values();
    write_list();
}

/* ---- items ----------------------------------------------------------------------------------- */

void tables_open(void)
{
    cache_open();
    declare_all();
    /* A new kernel can take over inside a level. Readers must find its tables before it deletes an old value. */
    if (find_old_values()) write_list();
    is_in_item = has_changes = false;
}

void tables_begin(void)
{
    tables_commit();
    cache_begin();
    is_in_item = true;
}

void tables_undo(void)
{
    cache_undo();
    has_changes = false;
}

void tables_commit(void)
{
    struct digest digest;

    cache_commit();
    is_in_item = false;
    if (!has_changes) return;
    blake2b_final(&digest, &changes);
    dsn_add_result(&digest, sizeof digest);
    has_changes = false;
}

void tables_save(void)
{
    tables_commit();
    cache_save();
}

void tables_close(void)
{
    cache_close();
}

/* ---- rows ------------------------------------------------------------------------------------ */

const char *tables_read(struct table_reader *ret_reader, struct known_table *table)
{
    const struct table_head *head = &ret_reader->head;

    if (table->problem != NULL) return table->problem;
    if (tree_open(ret_reader, &table->tree) != OK) return "it is stored in an unknown format";
    if (head->version != 0 &&
        (head->key_bytes != table->tree.key_bytes || head->value_bytes != table->tree.value_bytes))
        return "it is stored with another size of key or value";
    return NULL;
}

/* The table's name gives the sizes. */
static void add_change(const struct tree *tree, bool is_put, struct bytes key, struct bytes value)
{
    if (!has_changes) blake2b_init(&changes);
    has_changes = true;
    blake2b_update(&changes, tree->table.name, text_view(tree->table.name).len + 1);
    blake2b_update(&changes, &(uint8_t){is_put}, 1);
    blake2b_update(&changes, key.data, key.len);
    if (value.len > 0) blake2b_update(&changes, value.data, value.len);
    if (!is_in_item) tables_commit();
}

bool tables_put_row(struct table_reader *reader, const void *key, const void *value)
{
    const struct tree *tree = reader->source.context;
    const struct bytes stored_key = {key, tree->key_bytes};
    const struct bytes stored_value = {value, tree->value_bytes};

    add_change(tree, true, stored_key, stored_value);
    return tree_put(reader, stored_key, stored_value);
}

bool tables_delete_row(struct table_reader *reader, const void *key)
{
    const struct tree *tree = reader->source.context;
    const struct bytes stored_key = {key, tree->key_bytes};

    add_change(tree, false, stored_key, NO_KEY);
    return tree_delete(reader, stored_key);
}

struct table_search tables_search(enum table_seek where, const void *key)
{
    return (struct table_search){
        .key = where == TABLE_FIRST || where == TABLE_LAST ? NULL : key,
        .is_backward = where == TABLE_LAST || where == TABLE_AT_MOST || where == TABLE_BELOW,
        .is_inclusive = where == TABLE_AT_LEAST || where == TABLE_AT_MOST,
    };
}

/* ---- the kernel's own tables ----------------------------------------------------------------- */

static const struct tree *read_own(struct table_reader *ret_reader,
                                   const struct dsn_table *declared)
{
    struct known_table *table = tables_find(declared->name);

    CHECK(declared->name[0] == '.');
    if (table == NULL) table = add(declared);
    CHECK(tables_read(ret_reader, table) == NULL);
    return &table->tree;
}

bool tables_get(const struct dsn_table *table, const void *key, void *ret_value)
{
    struct table_reader reader;
    struct bytes value;
    const struct tree *tree = read_own(&reader, table);
    const enum status status =
        table_reader_get(&value, &reader, (struct bytes){key, tree->key_bytes});

    CHECK(status != ERR_CORRUPT);
    if (ret_value != NULL) memset(ret_value, 0, tree->value_bytes);
    if (ret_value != NULL && status == OK) memcpy(ret_value, value.data, value.len);
    return status == OK;
}

void tables_put(const struct dsn_table *table, const void *key, const void *value)
{
    struct table_reader reader;

    (void)read_own(&reader, table);
    (void)tables_put_row(&reader, key, value);
}

bool tables_delete(const struct dsn_table *table, const void *key)
{
    struct table_reader reader;

    (void)read_own(&reader, table);
    return tables_delete_row(&reader, key);
}

bool tables_seek(const struct dsn_table *table, enum table_seek where, void *key, void *ret_value)
{
    struct table_reader reader;
    struct table_row row;
    const struct tree *tree = read_own(&reader, table);
    const enum status status = table_reader_seek(&row, &reader, tables_search(where, key));

    CHECK(status != ERR_CORRUPT);
    if (status != OK) return false;
    memcpy(key, row.key, tree->key_bytes);
    if (ret_value != NULL) memcpy(ret_value, row.value.data, row.value.len);
    return true;
}

uint64_t tables_count(const struct dsn_table *table)
{
    struct table_reader reader;

    (void)read_own(&reader, table);
    return reader.head.rows;
}
