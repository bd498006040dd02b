#include "sequencer/outcomes/tags.h"

#include <stdlib.h>

struct tag tag_make(enum tag_type type, struct bytes value)
{
    const uint8_t first = (uint8_t)type;
    const struct bytes parts[] = {{&first, 1}, value};
    struct digest digest;
    struct tag tag;

    crypto_hash(&digest, parts, 2);
    memcpy(tag.bytes, digest.bytes, sizeof tag.bytes);
    return tag;
}

struct tag tag_of_number(enum tag_type type, uint64_t number)
{
    uint8_t bytes[sizeof number];
    struct writer writer = writer_make(bytes, sizeof bytes);

    writer_u64(&writer, number);
    return tag_make(type, writer_view(&writer));
}

bool outcome_read_field(struct bytes *ret_name,
                        struct bytes *ret_value,
                        const struct outcome_entry *entry)
{
    struct reader reader = reader_make(entry->bytes.data, entry->bytes.len);

    *ret_name = reader_view(&reader, reader_u8(&reader));
    *ret_value = reader_view(&reader, reader.left);
    return !reader.failed &&
           (entry->tag == OUTCOME_TEXT ||
            (entry->tag == OUTCOME_NUMBER && ret_value->len == sizeof(uint64_t)) ||
            (entry->tag == OUTCOME_ADDRESS && ret_value->len == L1_ADDRESS_BYTES));
}

static void add(struct tags *tags, struct tag tag)
{
    if (tags->count < TAGS_MAX) tags->items[tags->count++] = tag;
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct tag));
}

static void make_distinct(struct tags *tags)
{
    const uint32_t count = tags->count;

    qsort(tags->items, count, sizeof(struct tag), compare);
    tags->count = 0;
    for (uint32_t i = 0; i < count; i++)
        if (i == 0 || compare(&tags->items[i], &tags->items[tags->count - 1]) != 0)
            add(tags, tags->items[i]);
}

/* The address in an entry; another length if it has none. */
static struct bytes account_of(const struct outcome_entry *entry)
{
    struct reader reader = reader_make(entry->bytes.data, entry->bytes.len);
    struct bytes name, value;

    if (entry->tag == OUTCOME_SENDER) return entry->bytes;
    if (entry->tag == OUTCOME_ADDRESS && outcome_read_field(&name, &value, entry)) return value;
    (void)reader_u64(&reader);
    if (entry->tag == OUTCOME_DEPOSITED) return reader_view(&reader, reader.left);
    return reader_view(&reader, entry->tag == OUTCOME_WITHDRAWAL ? L1_ADDRESS_BYTES : 0);
}

void tags_of_subjects(struct tags *ret_tags, const struct outcome *outcome)
{
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;

    ret_tags->count = 0;
    while (outcome_next_entry(&entry, &entries)) {
        const struct bytes account = account_of(&entry);

        if (account.len == L1_ADDRESS_BYTES) add(ret_tags, tag_make(TAG_ACCOUNT, account));
        if (entry.tag == OUTCOME_EVENT && entry.bytes.len > 0)
            add(ret_tags, tag_make(TAG_EVENT, entry.bytes));
    }
    make_distinct(ret_tags);
}

void tags_of_outcome(struct tags *ret_tags, const struct outcome *outcome)
{
    static const enum tag_type by_status[OUTCOME_STATUSES] = {TAG_RAN, TAG_RAN, TAG_REFUSED,
                                                              TAG_DUPLICATE};
    const struct bytes hash = {outcome->hash.bytes, sizeof outcome->hash.bytes};
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;

    tags_of_subjects(ret_tags, outcome);
    if (!digest_is_zero(&outcome->hash)) add(ret_tags, tag_make(by_status[outcome->status], hash));
    if (outcome->item > 0) add(ret_tags, tag_of_number(TAG_ITEM, outcome->item));
    if (outcome->kind != OUTCOME_TRANSACTION) add(ret_tags, tag_of_number(TAG_KIND, outcome->kind));
    while (outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_WITHDRAWAL && entry.bytes.len >= sizeof(uint64_t))
            add(ret_tags,
                tag_make(TAG_WITHDRAWAL, (struct bytes){entry.bytes.data, sizeof(uint64_t)}));
    make_distinct(ret_tags);
}

void tags_merge(struct tags *tags, struct bytes more)
{
    struct reader reader = reader_make(more.data, more.len);
    struct tag tag;

    while (reader.left >= sizeof tag) {
        reader_copy(&reader, &tag, sizeof tag);
        add(tags, tag);
    }
    make_distinct(tags);
}

struct bytes tags_view(const struct tags *tags)
{
    return (struct bytes){(const uint8_t *)tags->items, tags->count * sizeof(struct tag)};
}

bool tags_have(struct bytes list, const struct tag *tag)
{
    return list.len > 0 &&
           bsearch(tag, list.data, list.len / sizeof *tag, sizeof *tag, compare) != NULL;
}
