/* Writes rows whose keys differ in one byte of one member, and reads them back. Padding holds other garbage each time. */
#include "tests/application/rows/cases.h"

#define VARIABLE_BYTES_MAX 512u

static uint8_t garbage;

/* The members' bytes depend only on `number`. */
static void fill(uint8_t *ret_variable, const struct row_member *members, uint32_t number)
{
    garbage = (uint8_t)(garbage % 250 + 2);
    memset(ret_variable, garbage, VARIABLE_BYTES_MAX);
    for (const struct row_member *member = members; member->size > 0; member++)
        for (uint32_t i = member->offset; i < member->offset + member->size; i++)
            ret_variable[i] = (uint8_t)((i + 1) * 37 + number * 11 + (number >> 3)) & member->mask;
}

static void write_row(const uint8_t *key, const uint8_t *value)
{
    if (is_checked)
        chosen->put(key, value);
    else
        dsn_table_put(chosen->table, key, chosen->key_size, value, chosen->value_size);
}

static void read_row(const uint8_t *key, const uint8_t *wanted)
{
    _Alignas(16) uint8_t value[VARIABLE_BYTES_MAX];

    dsn_require(
        is_checked ? chosen->get(key, value)
                   : dsn_table_get(chosen->table, key, chosen->key_size, value, chosen->value_size),
        "a row is lost");
    for (const struct row_member *member = chosen->value; member->size > 0; member++)
        dsn_require(memcmp(value + member->offset, wanted + member->offset, member->size) == 0,
                    "a member is lost");
}

/* Row 0 has the plain key. Each further one differs from it in the lowest bit of one byte, or in the next bit. */
static void visit_rows(void (*visit)(const uint8_t *key, const uint8_t *value))
{
    _Alignas(16) uint8_t key[VARIABLE_BYTES_MAX], value[VARIABLE_BYTES_MAX];
    uint32_t row = 0;

    fill(key, chosen->key, 0);
    fill(value, chosen->value, row++);
    visit(key, value);
    for (const struct row_member *member = chosen->key; member->size > 0; member++) {
        for (uint32_t i = 0; i < 2 * member->size; i++) {
            const uint8_t bit = (uint8_t)(1 + i % 2);

            if ((member->mask & bit) == 0) continue;
            fill(key, chosen->key, 0);
            key[member->offset + i / 2] ^= bit;
            fill(value, chosen->value, row++);
            visit(key, value);
        }
    }
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    (void)transaction, (void)context;
    visit_rows(write_row);
    visit_rows(read_row);
}

const struct application application = {.apply = apply, .tables = chosen_tables};
