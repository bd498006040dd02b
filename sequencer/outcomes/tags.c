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

struct tag tag_of_token(const struct dsn_token *token)
{
    return tag_make(TAG_TOKEN, (struct bytes){(const uint8_t *)token, sizeof *token});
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
            (entry->tag == OUTCOME_AMOUNT && ret_value->len == sizeof(dsn_amount)) ||
            (entry->tag == OUTCOME_TOKEN && ret_value->len == TOKEN_BYTES) ||
            (entry->tag == OUTCOME_ADDRESS && ret_value->len == L1_ADDRESS_BYTES));
}

bool outcome_read_transfer(struct funds *ret_funds,
                           struct bytes *ret_receiver,
                           const struct outcome_entry *entry)
{
    struct reader reader = reader_make(entry->bytes.data, entry->bytes.len);
    struct withdrawal_record record;

    if (entry->tag == OUTCOME_WITHDRAWAL) {
        (void)reader_u64(&reader);
        const struct bytes value = reader_view(&reader, reader.left);
        if (reader.failed || !withdrawal_record_decode(&record, value)) return false;
        *ret_funds = record.funds;
        *ret_receiver = (struct bytes){value.data, L1_ADDRESS_BYTES};
        return true;
    }
    if (entry->tag != OUTCOME_DEPOSITED && entry->tag != OUTCOME_DEPOSITED_TOKEN) return false;
    *ret_funds = (struct funds){.is_token = entry->tag == OUTCOME_DEPOSITED_TOKEN};
    if (ret_funds->is_token) reader_copy(&reader, &ret_funds->token, TOKEN_BYTES);
    ret_funds->amount = ret_funds->is_token ? amount_read(&reader) : reader_u64(&reader);
    *ret_receiver = reader_view(&reader, reader.left);
    return !reader.failed;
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

static void add_account(struct tags *tags, struct bytes account)
{
    if (account.len == L1_ADDRESS_BYTES) add(tags, tag_make(TAG_ACCOUNT, account));
}

static void add_subjects(struct tags *tags, const struct outcome_entry *entry)
{
    struct bytes name, value;
    struct funds funds;

    if (entry->tag == OUTCOME_SENDER) {
        add_account(tags, entry->bytes);
    } else if (entry->tag == OUTCOME_EVENT) {
        if (entry->bytes.len > 0) add(tags, tag_make(TAG_EVENT, entry->bytes));
    } else if (outcome_read_field(&name, &value, entry)) {
        if (entry->tag == OUTCOME_ADDRESS) add_account(tags, value);
        if (entry->tag == OUTCOME_TOKEN) add(tags, tag_make(TAG_TOKEN, value));
    } else if (outcome_read_transfer(&funds, &value, entry)) {
        add_account(tags, value);
        if (funds.is_token) add(tags, tag_of_token(&funds.token));
    }
}

void tags_of_subjects(struct tags *ret_tags, const struct outcome *outcome)
{
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;

    ret_tags->count = 0;
    while (outcome_next_entry(&entry, &entries))
        add_subjects(ret_tags, &entry);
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
