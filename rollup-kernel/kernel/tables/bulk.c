#include "rollup-kernel/kernel/tables/bulk.h"

#include "rollup-kernel/application/migration.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/moved.h"

/* For about ten host calls. */
#define STEPS_OF_MOVE 1000000u

static bool may_move;

void bulk_allow(bool is_allowed)
{
    may_move = is_allowed;
}

/* Its text ends with a zero. */
static struct path path_of(const char *name)
{
    struct path path = {0};

    path_set(&path, "/stage/tables/");
    path_add(&path, name);
    return path;
}

/* A call whose id was lost could run again. So the kernel goes on looking for ids in a copy of their table. */
static void keep_ids(const char *name)
{
    static const char kept[sizeof(struct calls_paged){0}.table] = BULK_IDS_TABLE;
    uint8_t bytes[sizeof(struct calls_summary)];
    struct path path;

    path_set(&path, "/stage/calls");
    const struct calls_summary summary =
        calls_summary_decode((struct bytes){bytes, storage_read_at(&path, 0, bytes, sizeof bytes)});
    if (memcmp(summary.paged.table, name, TABLE_NAME_BYTES_MAX) != 0) return;
    storage_copy(path_of(name).text, path_of(kept).text);
    storage_write_at(&path, offsetof(struct calls_summary, paged.table), kept, sizeof kept);
}

/* `to` NULL: drops it. */
static void move(const char *from, const char *to)
{
    const struct path source = path_of(from);

    tables_save();
    cache_close();
    cache_open();
    dsn_add_result(source.text, source.len);
    keep_ids(from);
    if (to == NULL) {
        storage_delete(&source);
        return;
    }
    const struct path target = path_of(to);
    dsn_add_result(target.text, target.len);
    keep_ids(to);
    storage_delete(&target);
    if (storage_has(&source)) storage_move(source.text, &target);
}

static struct known_table *find(const struct dsn_table *declared)
{
    struct known_table *table = tables_find(declared->name);

    return table != NULL && table->problem == NULL && table->tree.table.name[0] != '.' ? table
                                                                                       : NULL;
}

static bool has_rows(struct known_table *table)
{
    struct table_reader reader;

    return tree_open(&reader, &table->tree) != OK || reader.head.rows > 0;
}

/* For the Rust SDK's checks of a move or a drop. Unlike a count, it takes rows of any size. */
SANDBOX_BOUNDARY(table_has_rows) bool dsn_tables_has_rows(const struct dsn_table *declared);
bool dsn_tables_has_rows(const struct dsn_table *declared)
{
    sandbox_spend(STEPS_OF_MOVE / 10);
    struct known_table *table = may_move ? find(declared) : NULL;

    return table != NULL && has_rows(table);
}

/* NULL, or why the callback must fail. */
SANDBOX_BOUNDARY(table_move)
const char *dsn_tables_move(const struct dsn_table *from, const struct dsn_table *to);
const char *dsn_tables_move(const struct dsn_table *from, const struct dsn_table *to)
{
    sandbox_spend(STEPS_OF_MOVE);
    if (!may_move) return "only the callback migrate may move or drop a table";
    struct known_table *source = find(from), *target = to == NULL ? NULL : find(to);

    if (source == NULL || (to != NULL && target == NULL))
        return "a table to move or drop needs a valid declaration in application.tables";
    if (moved_has_any(source) || (target != NULL && moved_has_any(target)))
        return "a table cannot be moved or dropped while values remain under its moved_from";
    if (source == target || (target != NULL && has_rows(target)))
        return "a table can only be moved to another one that has no rows";
    if (target != NULL) target->is_written = true;
    move(source->tree.table.name, target == NULL ? NULL : target->tree.table.name);
    return NULL;
}

void dsn_table_move(const struct dsn_table *from, const struct dsn_table *to)
{
    CHECK(to != NULL);
    const char *problem = dsn_tables_move(from, to);

    dsn_require(problem == NULL, problem);
}

void dsn_table_drop(const struct dsn_table *table)
{
    const char *problem = dsn_tables_move(table, NULL);

    dsn_require(problem == NULL, problem);
}
