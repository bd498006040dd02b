#include "common/rollup/values.h"

#include <stdlib.h>

#include "common/config/config.h"
#include "common/format/governance.h"
#include "common/wallet/wallet.h"

/* The longest value is that of /successor, which came in one message. */
#define VALUE_BYTES_MAX INBOX_MESSAGE_BYTES_MAX

/* A kernel that uses the library of an earlier release may have values of its own there. */
#define LATER_KEYS (ROLLUP_TIME | ROLLUP_HALT | ROLLUP_GOVERNANCE | ROLLUP_SUCCESSOR)

enum encoding {
    BYTES,    /* as the field has them */
    U64_BE,   /* big-endian */
    U32_BE,   /* big-endian */
    LEADING,  /* the field's bytes, and more that nobody reads */
    TEXT,     /* a line that an application has written a part of */
    SETTINGS, /* and the next three have decoders of their own */
    MODE,
    CURSOR,
    NAMESPACE,
};

#define FIELD(member) \
    offsetof(struct rollup_values, member), sizeof(((struct rollup_values *)NULL)->member)

static const struct row {
    enum rollup_key key;
    enum encoding encoding;
    const char *path;
    size_t offset;
    size_t size;
} rows[ROLLUP_KEYS] = {
    {ROLLUP_ACCEPTED, U64_BE, "/accepted", FIELD(accepted)},
    {ROLLUP_ACCEPTED_DIGEST, BYTES, "/accepted/digest", FIELD(accepted_digest)},
    {ROLLUP_APPLIED, U64_BE, "/index", FIELD(applied)},
    {ROLLUP_APPLIED_DIGEST, BYTES, "/digest", FIELD(applied_digest)},
    {ROLLUP_FORMAT, BYTES, "/format", FIELD(format)},
    {ROLLUP_HEAD, U32_BE, "/head", FIELD(head)},
    {ROLLUP_SETTINGS, SETTINGS, "/settings", 0, 0},
    {ROLLUP_CURSOR, CURSOR, "/state/cursor", 0, 0},
    {ROLLUP_EPOCH, U64_BE, "/epoch", FIELD(epoch)},
    {ROLLUP_ITEMS, U64_BE, "/log", FIELD(items)},
    {ROLLUP_FORCINGS, U64_BE, "/forced", FIELD(forcings)},
    {ROLLUP_BRIDGE, LEADING, "/bridge", FIELD(bridge)},
    {ROLLUP_NEXT_SETTINGS, LEADING, "/settings/next", FIELD(settings_from)},
    {ROLLUP_UPGRADE, BYTES, "/upgrade", FIELD(upgrade)},
    {ROLLUP_UPGRADE_LAPSES, U64_BE, UPGRADE_LAPSE_PATH, FIELD(upgrade_lapses)},
    {ROLLUP_UPGRADE_EXITS, LEADING, "/upgrade/exits", 0, 0},
    {ROLLUP_NAMESPACE, NAMESPACE, ROLLUP_NAMESPACE_KEY, 0, 0},
    {ROLLUP_MODE, MODE, "/mode", 0, 0},
    {ROLLUP_TIME, BYTES, L1_TIME_PATH, FIELD(time)},
    {ROLLUP_HALT, TEXT, MIGRATION_FAULT_PATH, FIELD(halt)},
    {ROLLUP_GOVERNANCE, BYTES, GOVERNANCE_PATH, FIELD(governance)},
    {ROLLUP_SUCCESSOR, LEADING, SUCCESSOR_PATH, FIELD(successor)},
    {ROLLUP_BRIDGE_TERMS, LEADING, "/bridge", FIELD(bridge_terms)},
};

static const struct row *row_of(enum rollup_key key)
{
    for (size_t i = 0; i < ROLLUP_KEYS; i++)
        if (rows[i].key == key) return &rows[i];
    CHECK(false);
}

const char *rollup_key_path(enum rollup_key key)
{
    return row_of(key)->path;
}

static void decode_cursor(struct rollup_values *values, struct reader *reader)
{
    struct reader fields = *reader;

    reader_copy(reader, values->cursor, sizeof values->cursor);
    (void)reader_view(&fields, sizeof(uint64_t) + 3 * sizeof(uint32_t));
    values->skipped = reader_u32_be(&fields);
    values->faulty = reader_u32_be(&fields);
}

static void decode(struct rollup_values *values,
                   const struct row *row,
                   struct reader *reader,
                   size_t len)
{
    void *field = (uint8_t *)values + row->offset;

    switch (row->encoding) {
    case BYTES:
        reader_copy(reader, field, row->size);
        return;
    case U64_BE:
        *(uint64_t *)field = reader_u64_be(reader);
        return;
    case U32_BE:
        *(uint32_t *)field = reader_u32_be(reader);
        return;
    case LEADING:
        reader_copy(reader, field, row->size);
        (void)reader_view(reader, u64_minus(len, row->size));
        return;
    case TEXT:
        upgrade_reason_decode(field, reader_view(reader, len));
        return;
    case SETTINGS:
        rollup_settings_decode(&values->settings, reader);
        if (values->settings.mode > CONFIG_MODE_DAL) reader_fail(reader);
        return;
    case MODE:
        values->settings.mode = reader_u8(reader);
        if (values->settings.mode > CONFIG_MODE_REVEAL) reader_fail(reader);
        return;
    case CURSOR:
        decode_cursor(values, reader);
        return;
    case NAMESPACE:
        (void)reader_view(reader, sizeof(struct digest));
        values->namespace = reader_u8(reader);
        return;
    }
}

bool rollup_values_take(struct rollup_values *values, enum rollup_key key, const json_t *json)
{
    uint8_t data[VALUE_BYTES_MAX];
    struct rollup_values taken = *values;
    size_t len = 0;

    if (json_is_null(json)) return true;
    if (!rollup_read_hex(data, &len, sizeof data, json)) return (key & LATER_KEYS) != 0;
    struct reader reader = reader_make(data, len);
    decode(&taken, row_of(key), &reader, len);
    if (!reader_done(&reader)) return (key & LATER_KEYS) != 0;
    *values = taken;
    values->present |= key == ROLLUP_MODE ? ROLLUP_SETTINGS : key;
    return true;
}

bool rollup_is_kernel(const json_t *json, const struct digest *root)
{
    uint8_t *kernel = malloc(UPGRADE_BYTES_MAX);
    struct digest found = {{0}};
    size_t len = 0;

    CHECK(kernel != NULL);
    if (rollup_read_hex(kernel, &len, UPGRADE_BYTES_MAX, json) && len > 0)
        page_tree(&found, kernel, len, NULL, NULL);
    free(kernel);
    return digest_equal(&found, root);
}
