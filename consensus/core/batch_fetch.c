/* The batch table: which missing batches to ask for, when, and whom. */
#include "consensus/core/batch_table_internal.h"

/* When a missing batch should be asked for, if nothing waits for it. */
static uint64_t named_due(const struct batch_stream *stream, const struct batch_entry *entry)
{
    if (entry->gave_way) return entry->due_us;
    if (stream->number > entry->id.number) return 0;
    return u64_max(entry->due_us, u64_min(stream->moving_us, entry->due_us + BATCH_PATIENCE_US));
}

/* When a missing batch should be asked for. */
static uint64_t entry_due(const struct batch_table *table, uint32_t number, uint64_t now_us)
{
    const struct batch_entry *entry = &table->entries[number];
    const struct batch_stream *stream = &table->streams[entry->author];
    uint64_t ordered_us = number == table->urgent ? table->urgent_due_us : UINT64_MAX;

    if (entry->pins > 0 && stream->lacking_us > now_us) ordered_us = 0;
    if (table->has_lossy_links) ordered_us = u64_max(ordered_us, stream->moving_us);
    return u64_min(named_due(stream, entry), u64_max(ordered_us, stream->late_us));
}

/* It may be that nobody has it. */
static bool entry_is_uncertain(const struct batch_entry *entry)
{
    return entry->pins == 0 && entry->certified == 0;
}

/* A due entry of FETCHING, or BATCH_NONE; those that give way go back to MISSING. */
static uint32_t fetching_due(struct batch_table *table, uint64_t *deadline_us, uint64_t now_us)
{
    uint32_t number = table->lists[BATCH_LIST_FETCHING].first;

    while (number != BATCH_NONE) {
        struct batch_entry *entry = &table->entries[number];
        uint32_t next = entry->next;

        if (entry->due_us > now_us) {
            *deadline_us = u64_min(*deadline_us, entry->due_us);
        } else if (entry->asked >= BATCH_ASKED_MAX && entry_is_uncertain(entry)) {
            entry->due_us = now_us + BATCH_GIVE_WAY_US;
            entry->asked = 0;
            entry->gave_way = true;
            batch_entry_move(table, number, BATCH_LIST_MISSING, false);
        } else {
            return number;
        }
        number = next;
    }
    return BATCH_NONE;
}

uint32_t batch_table_fetches(const struct batch_table *table)
{
    uint64_t fitting = BATCH_FETCH_BYTES / u64_max(1, table->fetched_bytes);

    return (uint32_t)u64_max(BATCH_FETCHES_MIN, u64_min(fitting, BATCH_FETCHES_MAX));
}

/* Per author: fetches under way of batches that may not exist. */
static void count_uncertain(const struct batch_table *table, uint16_t *ret_counts)
{
    uint32_t number = table->lists[BATCH_LIST_FETCHING].first;

    memset(ret_counts, 0, AUTHORITIES_MAX * sizeof *ret_counts);
    for (; number != BATCH_NONE; number = table->entries[number].next) {
        const struct batch_entry *entry = &table->entries[number];

        if (entry_is_uncertain(entry)) ret_counts[entry->author]++;
    }
}

void batch_table_urge(struct batch_table *table, uint32_t number, uint64_t now_us)
{
    CHECK(batch_table_entry(table, number)->pins > 0);
    CHECK(!batch_entry_is_held(&table->entries[number]));
    if (table->urgent != number) table->urgent_due_us = now_us + BATCH_URGENT_US;
    table->urgent = number;
}

void batch_table_note_late(struct batch_table *table, authority_t author, uint64_t until_us)
{
    CHECK(author < table->committee->count);
    table->streams[author].late_us = until_us;
    if (table->has_lossy_links) table->streams[author].moving_us = until_us;
}

/* UINT64_MAX when none is urgent, or it is asked for already. */
static uint64_t urgent_due(const struct batch_table *table, uint64_t now_us)
{
    if (table->urgent == BATCH_NONE || table->entries[table->urgent].list != BATCH_LIST_MISSING)
        return UINT64_MAX;
    return entry_due(table, table->urgent, now_us);
}

/* A due entry of MISSING, or BATCH_NONE. Those whose author has its share under way go to the end, so that
 * they hide nobody's. */
static uint32_t missing_due(struct batch_table *table, uint64_t *deadline_us, uint64_t now_us)
{
    uint32_t fetches = batch_table_fetches(table);
    uint32_t share = (uint32_t)u64_max(1, fetches / table->committee->count);
    uint32_t number = table->lists[BATCH_LIST_MISSING].first;
    uint64_t urgent_us = urgent_due(table, now_us);
    uint16_t uncertain[AUTHORITIES_MAX];

    if (urgent_us <= now_us) return table->urgent;
    *deadline_us = u64_min(*deadline_us, urgent_us);
    if (table->lists[BATCH_LIST_FETCHING].count >= fetches) return BATCH_NONE;
    count_uncertain(table, uncertain);
    for (uint32_t scanned = 0; number != BATCH_NONE && scanned < BATCH_SCAN_MAX; scanned++) {
        const struct batch_entry *entry = &table->entries[number];
        uint32_t next = entry->next;

        if (entry_is_uncertain(entry) && uncertain[entry->author] >= share) {
            batch_entry_move(table, number, BATCH_LIST_MISSING, false);
        } else {
            uint64_t due = entry_due(table, number, now_us);

            if (due <= now_us) return number;
            *deadline_us = u64_min(*deadline_us, due);
        }
        number = next;
    }
    return BATCH_NONE;
}

uint32_t batch_table_fetch_due(struct batch_table *table,
                               uint64_t *ret_deadline_us,
                               uint64_t now_us)
{
    uint64_t deadline = UINT64_MAX;
    uint32_t number = fetching_due(table, &deadline, now_us);
    struct batch_entry *entry;

    if (number == BATCH_NONE) {
        number = missing_due(table, &deadline, now_us);
        if (number == BATCH_NONE) {
            *ret_deadline_us = deadline;
            return BATCH_NONE;
        }
        entry = &table->entries[number];
        entry->next_peer = entry->author;
        entry->asked = 0;
        entry->owing = (struct authority_set){{0, 0}};
        batch_entry_move(table, number, BATCH_LIST_FETCHING, false);
    }
    entry = &table->entries[number];
    entry->due_us =
        now_us + ((uint64_t)BATCH_FETCH_RETRY_US << u64_min(entry->asked, BATCH_FETCH_DOUBLINGS));
    if (table->has_lossy_links) entry->due_us += BATCH_LOSSY_RETRY_US;
    entry->asked++;
    return number;
}

uint32_t batch_table_fetch_peers(const struct batch_table *table, uint32_t number)
{
    return table->entries[number].asked <= 2 ? 1 : 2;
}

authority_t batch_table_fetch_peer(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(table, number);
    uint32_t count = table->committee->count;
    bool holders_only =
        entry->asked <= BATCH_ASKED_HOLDERS && !authority_set_is_empty(&entry->holders);
    authority_t peer = entry->next_peer;

    CHECK(entry->list == BATCH_LIST_FETCHING);
    /* Where the round robin begins differs from batch to batch, so that the load spreads. */
    if (holders_only && entry->asked == 1)
        peer = (authority_t)(((uint32_t)peer + 1u + entry->digest.bytes[0]) % count);
    /* Later everybody in turn: who is known to hold it may be gone. */
    for (uint32_t tries = 0; tries < 2 * count; tries++) {
        bool holder = authority_set_has(&entry->holders, peer);

        if (peer != table->self && (!holders_only || holder || tries >= count)) break;
        peer = (authority_t)((peer + 1) % count);
    }
    entry->next_peer = (authority_t)((peer + 1) % count);
    authority_set_add(&entry->owing, peer);
    return peer;
}

bool batch_table_note_absent(struct batch_table *table,
                             uint32_t number,
                             authority_t peer,
                             uint64_t now_us)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    CHECK(peer < table->committee->count);
    if (entry->list != BATCH_LIST_FETCHING || !authority_set_has(&entry->owing, peer)) return false;
    authority_set_remove(&entry->owing, peer);
    authority_set_remove(&entry->holders, peer);
    if (entry->asked <= table->committee->count) entry->due_us = u64_min(entry->due_us, now_us);
    return true;
}

bool batch_table_lacks_own(const struct batch_table *table)
{
    static const enum batch_list lists[] = {BATCH_LIST_FETCHING, BATCH_LIST_MISSING};

    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        for (uint32_t at = table->lists[lists[i]].first; at != BATCH_NONE;
             at = table->entries[at].next)
            if (table->entries[at].was_named) return true;
    }
    return false;
}
