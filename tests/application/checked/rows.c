#include "tests/application/checked/rows.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "rollup-kernel/kernel/tables/requests.h"
#include "rollup-kernel/kernel/tables/tables.h"

/* Above any struct that a declaration can describe, with its padding. */
#define VARIABLE_BYTES_MAX 512u

enum use {
    KEY_IN,
    KEY_OUT, /* the variable is only written, so its content does not count */
    VALUE_IN,
    VALUE_OUT,
};

/* One variable against the fields of its table. */
struct comparison {
    const struct known_table *table;
    bool is_key;
    const struct table_fields *fields;
    uint32_t offsets[TABLE_FIELDS_MAX];
    const struct table_field *field_at[VARIABLE_BYTES_MAX]; /* NULL: the byte is not stored */
    const struct dsn_test_type *type;
};

/* ---- messages -------------------------------------------------------------------------------- */

/* Each table warns once of its key and once of its value. */
static bool is_first_warning(const struct comparison *comparison)
{
    static bool has_warned[CACHE_TABLES_MAX][2];
    bool *flag = &has_warned[comparison->table->tree.table.index][comparison->is_key];
    const bool is_first = !*flag;

    *flag = true;
    return is_first;
}

/* A loss ends the program and not only the callback, which the test may expect to fail. */
__attribute__((format(printf, 3, 4))) static void report(const struct comparison *comparison,
                                                         bool is_loss,
                                                         const char *format,
                                                         ...)
{
    const struct dsn_table *declared = &comparison->table->declared;
    const struct dsn_test_place place = dsn_test_here();
    va_list arguments;

    if (!is_loss && !is_first_warning(comparison)) return;
    (void)fflush(stdout);
    fprintf(stderr, "%s:%d: %s: table \"%s\": ", place.file, place.line,
            is_loss ? "error" : "warning", declared->name);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fprintf(stderr, "; the %s is declared as \"%s\"\n", comparison->is_key ? "key" : "value",
            comparison->is_key ? declared->key : declared->value);
    if (is_loss) exit(EXIT_FAILURE);
}

static const char *name_of(const struct dsn_test_member *member)
{
    return member->name[0] != '\0' ? member->name : "the variable";
}

/* ---- losses ---------------------------------------------------------------------------------- */

/* NULL in the struct's padding. */
static const struct dsn_test_member *member_at(const struct dsn_test_type *type, uint32_t offset)
{
    for (const struct dsn_test_member *member = type->members; member < type->members + type->count;
         member++)
        if (offset >= member->offset && offset - member->offset < member->size) return member;
    return NULL;
}

static void check_words(const struct comparison *comparison)
{
    const struct dsn_test_type *type = comparison->type;

    for (const struct dsn_test_member *member = type->members; member < type->members + type->count;
         member++)
        if (member->kind == DSN_TEST_WORD &&
            comparison->field_at[member->offset + member->size] != NULL &&
            member_at(type, member->offset + member->size) == NULL)
            report(comparison, true,
                   "%s has only 4 bytes in a kernel; expected a type such as uint64_t",
                   name_of(member));
}

/* A field of `bytes` can be meant to hold a whole struct. In a key, the application must then keep the padding at zero. `key` is
 * NULL unless the table is about to read one. */
static void check_padding(const struct comparison *comparison, const uint8_t *key, uint32_t size)
{
    for (uint32_t offset = 0; offset < size; offset++) {
        const struct table_field *field = comparison->field_at[offset];

        if (field == NULL || member_at(comparison->type, offset) != NULL) continue;
        const uint32_t start = comparison->offsets[field - comparison->fields->items];
        const bool may_hold_struct =
            field->type == TABLE_TYPE_BYTES && member_at(comparison->type, start) != NULL;

        report(comparison, !may_hold_struct || (key != NULL && key[offset] != 0),
               "the field %.*s covers padding of the struct", (int)field->name.len,
               field->name.data);
    }
}

static void check_content(const struct comparison *comparison,
                          const uint8_t *variable,
                          uint32_t size)
{
    for (uint32_t offset = 0; offset < size; offset++) {
        const struct table_field *field = comparison->field_at[offset];

        if (field != NULL && field->type != TABLE_TYPE_BOOL) continue;
        const struct dsn_test_member *member = member_at(comparison->type, offset);

        if (member == NULL || member->kind == DSN_TEST_SPARE) continue;
        if (field == NULL && variable[offset] != 0)
            report(comparison, true, "%s would be lost, because no field stores all of it",
                   name_of(member));
        if (field != NULL && variable[offset] > 1)
            report(comparison, true, "%s would be lost, because it is stored as a bool",
                   name_of(member));
    }
}

/* ---- differences that lose nothing ----------------------------------------------------------- */

static bool has_type_of(const struct dsn_test_member *member,
                        const struct table_field *field,
                        uint32_t offset)
{
    const bool is_whole = member->offset == offset && member->size == field->bytes;

    if (field->type == TABLE_TYPE_BYTES) return true;
    switch (member->kind) {
    case DSN_TEST_SHARED:
    case DSN_TEST_SPARE:
        return true;
    case DSN_TEST_BITS:
        return field->type != TABLE_TYPE_BOOL;
    case DSN_TEST_BYTES:
        return table_type_is_number(field->type) ? field->bytes == 1 : is_whole;
    case DSN_TEST_BOOL:
        return field->type == TABLE_TYPE_BOOL;
    case DSN_TEST_ADDRESS:
        return is_whole && field->type == TABLE_TYPE_ADDRESS;
    case DSN_TEST_TOKEN:
        return is_whole && field->type == TABLE_TYPE_TOKEN;
    case DSN_TEST_UNSIGNED:
    case DSN_TEST_SIGNED:
    case DSN_TEST_WORD:
        break;
    }
    /* Only numbers of 64 bits have a signed type to choose. */
    return is_whole && table_type_is_number(field->type) &&
           (field->bytes != 8 ||
            (member->kind == DSN_TEST_SIGNED) == (field->type == TABLE_TYPE_SIGNED));
}

static bool has_name_of(const struct dsn_test_member *member, const struct table_field *field)
{
    return strlen(member->name) == field->name.len &&
           memcmp(member->name, field->name.data, field->name.len) == 0;
}

static void check_members(const struct comparison *comparison)
{
    const struct dsn_test_type *type = comparison->type;

    for (const struct dsn_test_member *member = type->members; member < type->members + type->count;
         member++) {
        for (uint32_t i = 0; member->kind != DSN_TEST_SPARE && i < member->size; i++)
            if (comparison->field_at[member->offset + i] == NULL)
                report(comparison, false, "no field stores all of %s", name_of(member));
        if (member->kind == DSN_TEST_BITS && comparison->is_key)
            report(comparison, false,
                   "the spare bits beside %s count too, so clear the key with memset",
                   name_of(member));
    }
}

static void check_fields(const struct comparison *comparison)
{
    const struct table_fields *fields = comparison->fields;

    for (uint32_t i = 0; i < fields->count; i++) {
        const struct table_field *field = &fields->items[i];
        const struct dsn_test_member *member = member_at(comparison->type, comparison->offsets[i]);
        bool is_misplaced = false;

        if (member == NULL) continue;
        for (uint32_t other = 0; other < fields->count; other++)
            is_misplaced |= other != i && member->kind != DSN_TEST_SHARED &&
                            member->kind != DSN_TEST_BITS && member->kind != DSN_TEST_SPARE &&
                            has_name_of(member, &fields->items[other]);
        if (is_misplaced || !has_type_of(member, field, comparison->offsets[i]))
            report(comparison, false, "%s is stored as the field %.*s%s", name_of(member),
                   (int)field->name.len, field->name.data,
                   is_misplaced ? "" : ", which has another type");
    }
}

/* ---- the functions of tables.h --------------------------------------------------------------- */

/* What has a wrong table or a wrong size is left to the kernel, which fails the callback. */
static void check(const struct dsn_table *declared, struct dsn_test_variable variable, enum use use)
{
    const struct known_table *table = tables_find(declared->name);

    if (variable.address == NULL || variable.type == NULL || table == NULL ||
        table->problem != NULL)
        return;
    struct comparison comparison = {
        .table = table, .is_key = use == KEY_IN || use == KEY_OUT, .type = variable.type};
    const struct table_fields *fields =
        comparison.is_key ? &table->schema.key : &table->schema.value;
    const bool is_packed = table->declared.is_packed;
    uint32_t size = 0;

    comparison.fields = fields;
    for (uint32_t i = 0; i < fields->count; i++) {
        size = comparison.offsets[i] =
            is_packed ? size : table_field_align(size, &fields->items[i]);
        CHECK(size + fields->items[i].bytes <= VARIABLE_BYTES_MAX);
        for (uint32_t byte = 0; byte < fields->items[i].bytes; byte++)
            comparison.field_at[size++] = &fields->items[i];
    }
    for (uint32_t i = 0; !is_packed && i < fields->count; i++)
        size = table_field_align(size, &fields->items[i]);
    if (size != variable.size) return;

    check_words(&comparison);
    check_padding(&comparison, use == KEY_IN ? variable.address : NULL, size);
    if (is_packed) return; /* every byte is stored as it is */
    if (use == KEY_IN || use == VALUE_IN) check_content(&comparison, variable.address, size);
    check_members(&comparison);
    check_fields(&comparison);
}

/* The application has passed a pointer that is not const. */
static void *output(struct dsn_test_variable variable)
{
    return (void *)(uintptr_t)variable.address; /* NOLINT(performance-no-int-to-ptr) */
}

bool dsn_test_table_get(const struct dsn_table *table,
                        struct dsn_test_variable key,
                        struct dsn_test_variable ret_value)
{
    check(table, key, KEY_IN);
    check(table, ret_value, VALUE_OUT);
    return dsn_table_get(table, key.address, key.size, output(ret_value), ret_value.size);
}

void dsn_test_table_put(const struct dsn_table *table,
                        struct dsn_test_variable key,
                        struct dsn_test_variable value)
{
    check(table, key, KEY_IN);
    check(table, value, VALUE_IN);
    dsn_table_put(table, key.address, key.size, value.address, value.size);
}

bool dsn_test_table_delete(const struct dsn_table *table, struct dsn_test_variable key)
{
    check(table, key, KEY_IN);
    return dsn_table_delete(table, key.address, key.size);
}

bool dsn_test_table_seek(const struct dsn_table *table,
                         enum table_seek where,
                         struct dsn_test_variable key,
                         struct dsn_test_variable ret_value)
{
    check(table, key, where == TABLE_FIRST || where == TABLE_LAST ? KEY_OUT : KEY_IN);
    check(table, ret_value, VALUE_OUT);
    return dsn_table_seek(table, where, output(key), key.size, output(ret_value), ret_value.size);
}

uint32_t dsn_test_table_range(const struct dsn_table *table,
                              struct dsn_test_variable first,
                              struct dsn_test_variable last,
                              struct dsn_test_variable ret_keys,
                              struct dsn_test_variable ret_values,
                              uint32_t capacity)
{
    check(table, first, KEY_IN);
    check(table, last, KEY_IN);
    check(table, ret_keys, KEY_OUT);
    check(table, ret_values, VALUE_OUT);
    return dsn_table_range(table, first.address, first.size, last.address, last.size,
                           output(ret_keys), ret_keys.size, output(ret_values), ret_values.size,
                           capacity);
}
