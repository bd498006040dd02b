#include "common/tables/page.h"

#include "common/wallet/wallet.h"

/* A branch's entry begins with one byte for both lengths, or with this byte and then one for each. */
#define LONG_HEAD        0xffu
#define SUFFIX_BITS      3u
#define SHORT_SUFFIX_MAX ((1u << SUFFIX_BITS) - 1)
#define SHORT_SHARED_MAX ((LONG_HEAD >> SUFFIX_BITS) - 1)

_Static_assert(sizeof(struct table_head) == 40, "the head has no padding");
_Static_assert(TABLE_ENTRY_HEAD_BYTES_MAX + TABLE_KEY_BYTES_MAX + TABLE_VALUE_BYTES_MAX <=
                   TABLE_ENTRY_BYTES_MAX,
               "every row is an entry");
_Static_assert(TABLE_PAGE_HEAD_BYTES + 2 * TABLE_ENTRY_BYTES_MAX <= TABLE_LEAF_BYTES,
               "a leaf takes two entries");

struct table_location table_locate(struct table_place place)
{
    struct table_location location = {.len = TABLE_BRANCH_BYTES};
    struct writer name = writer_make(location.name, sizeof location.name - 1);

    if (place.part == TABLE_HEAD)
        return (struct table_location){"head", 0, sizeof(struct table_head)};
    if (place.part == TABLE_LEAF) {
        location.offset = place.number % TABLE_LEAVES_IN_VALUE * TABLE_LEAF_BYTES;
        location.len = TABLE_LEAF_BYTES;
        place.number /= TABLE_LEAVES_IN_VALUE;
    }
    writer_u8(&name, place.part == TABLE_LEAF ? 'l' : 'b');
    text_write_number(&name, place.number, 1);
    return location;
}

enum status table_head_decode(struct table_head *ret_head, struct bytes value)
{
    *ret_head = (struct table_head){0};
    if (value.len == 0) return OK;
    if (value.data[0] != TABLE_VERSION) return ERR_VERSION;
    if (value.len != sizeof *ret_head) return ERR_CORRUPT;
    memcpy(ret_head, value.data, value.len);
    return ret_head->key_bytes > 0 && ret_head->key_bytes <= TABLE_KEY_BYTES_MAX &&
                   ret_head->value_bytes <= TABLE_VALUE_BYTES_MAX &&
                   ret_head->height <= TABLE_HEIGHT_MAX &&
                   ret_head->pages[TABLE_LEAF] <= TABLE_PAGES_MAX
               ? OK
               : ERR_CORRUPT;
}

static uint32_t count_shared(struct bytes a, struct bytes b)
{
    uint32_t count = 0;

    while (count < a.len && count < b.len && a.data[count] == b.data[count])
        count++;
    return count;
}

/* Of two keys that have `shared` bytes in common, and no more. */
static int compare_at(struct bytes a, struct bytes b, uint32_t shared)
{
    if (shared == a.len || shared == b.len) return (a.len > b.len) - (a.len < b.len);
    return a.data[shared] < b.data[shared] ? -1 : 1;
}

int table_key_compare(struct bytes a, struct bytes b)
{
    return compare_at(a, b, count_shared(a, b));
}

struct table_child table_child_decode(struct bytes value)
{
    const uint32_t bits =
        value.data[0] | (uint32_t)value.data[1] << 8 | (uint32_t)value.data[2] << 16;

    return (struct table_child){bits >> 1, (bits & 1) != 0};
}

void table_child_encode(uint8_t ret_value[TABLE_CHILD_BYTES], struct table_child child)
{
    const uint32_t bits = child.number << 1 | child.has_rows;

    CHECK(child.number < TABLE_PAGES_MAX);
    for (uint32_t i = 0; i < TABLE_CHILD_BYTES; i++)
        ret_value[i] = (uint8_t)(bits >> 8 * i);
}

/* ---- reading --------------------------------------------------------------------------------- */

struct entry {
    uint32_t shared;
    struct bytes suffix;
    struct bytes value;
};

/* Returns where the entry at `at` ends, or NULL if that is beyond `end`. Every lookup does this for hundreds of entries, so it uses
 * no struct reader. */
__attribute__((always_inline)) static inline const uint8_t *decode_entry(struct entry *ret_entry,
                                                                         const uint8_t *at,
                                                                         const uint8_t *end,
                                                                         bool is_leaf)
{
    size_t suffix_len = at[0] & SHORT_SUFFIX_MAX, value_len = TABLE_CHILD_BYTES;

    if (end - at < (ptrdiff_t)TABLE_ENTRY_HEAD_BYTES_MAX) return NULL;
    if (!is_leaf && at[0] != LONG_HEAD) {
        ret_entry->shared = at[0] >> SUFFIX_BITS;
        at++;
    } else {
        if (is_leaf) value_len = at[0];
        ret_entry->shared = at[1];
        suffix_len = at[2];
        at += TABLE_ENTRY_HEAD_BYTES_MAX;
    }
    if (suffix_len + value_len > (size_t)(end - at)) return NULL;
    ret_entry->suffix = (struct bytes){at, suffix_len};
    ret_entry->value = (struct bytes){at + suffix_len, value_len};
    return at + suffix_len + value_len;
}

/* NULL if the page is shorter than it says. */
static const uint8_t *find_end(struct bytes page)
{
    if (page.len < TABLE_PAGE_HEAD_BYTES) return NULL;
    const size_t len = TABLE_PAGE_HEAD_BYTES + (page.data[0] | (size_t)page.data[1] << 8);

    return len <= page.len ? page.data + len : NULL;
}

void table_cursor_open(struct table_cursor *ret_cursor, struct bytes page, enum table_part part)
{
    ret_cursor->end = find_end(page);
    ret_cursor->failed = ret_cursor->end == NULL;
    ret_cursor->next = ret_cursor->failed ? NULL : page.data + TABLE_PAGE_HEAD_BYTES;
    ret_cursor->is_leaf = part == TABLE_LEAF;
    ret_cursor->key_len = 0;
}

bool table_cursor_next(struct table_cursor *cursor)
{
    struct entry entry;

    if (cursor->failed || cursor->next == cursor->end) return false;
    cursor->next = decode_entry(&entry, cursor->next, cursor->end, cursor->is_leaf);
    cursor->failed = cursor->next == NULL || entry.shared > cursor->key_len ||
                     entry.shared + entry.suffix.len > sizeof cursor->key;
    if (cursor->failed) return false;
    memcpy(cursor->key + entry.shared, entry.suffix.data, entry.suffix.len);
    cursor->shared = entry.shared;
    cursor->key_len = entry.shared + (uint32_t)entry.suffix.len;
    cursor->value = entry.value;
    return true;
}

/* `matched` bytes of `key` are those of the entry before, which is below `key`. So an entry that shares more with that one is below
 * `key` too, and one that shares less is above it. */
enum status table_page_find(struct table_match *ret_match,
                            struct bytes page,
                            enum table_part part,
                            struct bytes key)
{
    const uint8_t *end = find_end(page);
    struct bytes value = {0};
    uint32_t count = 0, matched = 0;
    int order = -1;

    if (end == NULL) return ERR_CORRUPT;
    for (const uint8_t *at = page.data + TABLE_PAGE_HEAD_BYTES; at != end && order < 0; count++) {
        struct entry entry;

        at = decode_entry(&entry, at, end, part == TABLE_LEAF);
        if (at == NULL) return ERR_CORRUPT;
        if (entry.shared < matched) break;
        if (entry.shared == matched) {
            const struct bytes rest = {key.data + matched, key.len - matched};
            const uint32_t shared = count_shared(entry.suffix, rest);

            order = compare_at(entry.suffix, rest, shared);
            if (order > 0) break;
            matched += shared;
        }
        value = entry.value;
    }
    if (count == 0) return ERR_MISSING;
    *ret_match = (struct table_match){count - 1, value, order == 0};
    return OK;
}

/* ---- writing --------------------------------------------------------------------------------- */

void table_builder_open(struct table_builder *ret_builder, enum table_part part)
{
    ret_builder->part = part;
    ret_builder->count = ret_builder->key_len = 0;
    ret_builder->len = TABLE_PAGE_HEAD_BYTES;
    ret_builder->bytes[0] = ret_builder->bytes[1] = 0;
}

void table_builder_add(struct table_builder *builder, struct bytes key, struct bytes value)
{
    const bool is_leaf = builder->part == TABLE_LEAF;
    uint8_t *at = builder->bytes + builder->len;

    if (!is_leaf && builder->count == 0) key.len = 0;
    CHECK(key.len <= TABLE_KEY_BYTES_MAX);
    CHECK(TABLE_ENTRY_HEAD_BYTES_MAX + key.len + value.len <= TABLE_ENTRY_BYTES_MAX);
    CHECK(builder->len + TABLE_ENTRY_BYTES_MAX <= sizeof builder->bytes);

    const uint32_t shared = count_shared((struct bytes){builder->key, builder->key_len}, key);
    const uint32_t suffix_len = (uint32_t)key.len - shared;
    if (!is_leaf && shared <= SHORT_SHARED_MAX && suffix_len <= SHORT_SUFFIX_MAX) {
        *at++ = (uint8_t)(shared << SUFFIX_BITS | suffix_len);
    } else {
        *at++ = is_leaf ? (uint8_t)value.len : LONG_HEAD;
        *at++ = (uint8_t)shared;
        *at++ = (uint8_t)suffix_len;
    }
    for (uint32_t i = shared; i < key.len; i++)
        *at++ = builder->key[i] = key.data[i];
    if (value.len > 0) memcpy(at, value.data, value.len);

    builder->key_len = (uint32_t)key.len;
    builder->count++;
    builder->len = (uint32_t)(at + value.len - builder->bytes);
    builder->bytes[0] = (uint8_t)(builder->len - TABLE_PAGE_HEAD_BYTES);
    builder->bytes[1] = (uint8_t)((builder->len - TABLE_PAGE_HEAD_BYTES) >> 8);
}
