#include "common/key_tables/key_tables.h"

#include "common/key_tables/multiples.h"

struct entry {
    struct public_key key;
    uint64_t used_at; /* in `checks`; 0: the entry is free */
    uint64_t uses;
    struct multiples *table; /* NULL before KEY_TABLES_USES, and for a key that libsodium refuses */
};

static struct entry entries[KEY_TABLES_MAX];
static uint64_t checks;

static bool is_of_members(enum crypto_scope scope)
{
    return scope == SCOPE_HEADER || scope == SCOPE_VOTES || scope == SCOPE_PREBLOCK ||
           scope == SCOPE_CHECKPOINT;
}

static struct entry *find_or_evict(const struct public_key *key)
{
    struct entry *oldest = entries;

    for (struct entry *entry = entries; entry < entries + KEY_TABLES_MAX; entry++) {
        if (entry->used_at > 0 && memcmp(&entry->key, key, sizeof *key) == 0) return entry;
        if (entry->used_at < oldest->used_at) oldest = entry;
    }
    multiples_free(oldest->table);
    *oldest = (struct entry){.key = *key};
    return oldest;
}

bool key_tables_recall(bool *ret_valid, const struct crypto_claim *claim, void *context)
{
    (void)context;
    if (!is_of_members(claim->scope)) return false;
    struct entry *entry = find_or_evict(&claim->key);

    entry->used_at = ++checks;
    if (entry->uses++ == KEY_TABLES_USES) entry->table = multiples_new(&claim->key);
    if (entry->table == NULL) return false;

    uint8_t message[INTENT_BYTES + sizeof claim->digest] = {(uint8_t)claim->scope, 0, 1};
    memcpy(message + INTENT_BYTES, &claim->digest, sizeof claim->digest);
    *ret_valid =
        multiples_verify(entry->table, &claim->signature, (struct bytes){message, sizeof message});
    return true;
}
