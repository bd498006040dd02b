/* A tag is something that an outcome is found by: the first 16 bytes of the BLAKE2b-256 of its type u8 and its value. */
#ifndef SEQUENCER_OUTCOMES_TAGS_H
#define SEQUENCER_OUTCOMES_TAGS_H

#include "common/wallet/wallet.h"

/* The numbers are stored. */
enum tag_type {
    /* A transaction's hash, by its status. Lookups try them in this order. */
    TAG_RAN = 1,
    TAG_DUPLICATE,
    TAG_REFUSED,

    TAG_ITEM,       /* u64 LE */
    TAG_WITHDRAWAL, /* u64 LE */
    TAG_KIND,       /* u64 LE; not for OUTCOME_TRANSACTION, which nearly all outcomes are */
    TAG_ACCOUNT,    /* address 22 */
    TAG_EVENT,      /* its name */
    TAG_TOKEN,      /* token 41 */
};

struct tag {
    uint8_t bytes[16];
};

struct tag tag_make(enum tag_type type, struct bytes value);
struct tag tag_of_number(enum tag_type type, uint64_t number);
struct tag tag_of_token(const struct dsn_token *token);

/* An entry that has a tag takes at least four bytes. */
#define TAGS_MAX (OUTCOME_BYTES_MAX / 4u)

/* Sorted and distinct. */
struct tags {
    uint32_t count;
    struct tag items[TAGS_MAX];
};

/* All tags of an outcome; or only its accounts, events and tokens. */
void tags_of_outcome(struct tags *ret_tags, const struct outcome *outcome);
void tags_of_subjects(struct tags *ret_tags, const struct outcome *outcome);

/* Adds as many as fit. `more` and `list` are tags, one after the other. */
void tags_merge(struct tags *tags, struct bytes more);
struct bytes tags_view(const struct tags *tags);
bool tags_have(struct bytes list, const struct tag *tag);

/* The parts of a field of an event. False if the entry is none. */
bool outcome_read_field(struct bytes *ret_name,
                        struct bytes *ret_value,
                        const struct outcome_entry *entry);

/* What a deposit or a withdrawal moves, and its receiver. False if the entry is neither. */
bool outcome_read_transfer(struct funds *ret_funds,
                           struct bytes *ret_receiver,
                           const struct outcome_entry *entry);

#endif
