#include "consensus/core/batch_table_internal.h"

void batch_table_place(struct batch_table *table,
                       struct region *region,
                       const struct committee *committee,
                       authority_t self,
                       uint64_t seed)
{
    CHECK(committee->count >= 1);
    CHECK(self < committee->count);
    table->committee = committee;
    table->self = self;
    table->capped = (struct authority_set){{0}};
    table->capacity = BATCH_ENTRIES_PER_AUTHOR * (committee->count < 2 ? 2 : committee->count);
    table->used_max = 0;
    table->missing_pinned = 0;
    table->urgent = BATCH_NONE;
    table->acked_bytes = 0;
    table->lowest_sealed = 0;
    table->fetched_bytes = BATCH_BYTES_MAX;
    table->entries = region_take(region, sizeof *table->entries * (size_t)table->capacity);
    digest_map_place(&table->map, region, table->capacity, seed);
    table->unnamed_bytes = region_take(region, sizeof *table->unnamed_bytes * committee->count);
    table->owed_bytes = region_take(region, sizeof *table->owed_bytes * committee->count);
    table->streams = region_take(region, sizeof *table->streams * committee->count);
    table->counted =
        region_take(region, sizeof *table->counted * NAMESPACES_MAX * committee->count);
    for (unsigned i = 0; i < BATCH_LISTS; i++) {
        table->lists[i] = (struct batch_queue){.first = BATCH_NONE, .last = BATCH_NONE, .count = 0};
    }
}

uint32_t batch_table_find(const struct batch_table *table, const struct digest *digest)
{
    return digest_map_get(&table->map, digest);
}

struct batch_entry *batch_table_entry(const struct batch_table *table, uint32_t entry)
{
    CHECK(entry < table->used_max);
    CHECK(table->entries[entry].list != BATCH_LIST_FREE);
    return &table->entries[entry];
}

bool batch_entry_is_proven(const struct batch_entry *entry)
{
    return (entry->sealed && entry->was_named) || entry->proof.round > 0;
}

/* ---- lists ----------------------------------------------------------------------------------- */

static void list_remove(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = &table->entries[number];
    struct batch_queue *queue = &table->lists[entry->list];

    CHECK(queue->count > 0);
    if (entry->previous == BATCH_NONE) {
        queue->first = entry->next;
    } else {
        table->entries[entry->previous].next = entry->next;
    }
    if (entry->next == BATCH_NONE) {
        queue->last = entry->previous;
    } else {
        table->entries[entry->next].previous = entry->previous;
    }
    queue->count--;
}

/* The entry that `number` comes behind at the end of `list`. Own batches are named in the order of their numbers: one that
 * came late would wait for ever behind those that may not begin before it is ordered. Others' come behind
 * each other, not behind ours: a header adopts few, and newer ones would keep an old one back for ever. */
static uint32_t list_end(const struct batch_table *table, uint32_t number, enum batch_list list)
{
    const struct batch_entry *entry = &table->entries[number];
    uint32_t at = table->lists[list].last;

    if (list != BATCH_LIST_NAMEABLE) return at;
    if (!entry->sealed) {
        while (at != BATCH_NONE && table->entries[at].sealed)
            at = table->entries[at].previous;
        return at;
    }
    while (at != BATCH_NONE &&
           (!table->entries[at].sealed || table->entries[at].id.number > entry->id.number))
        at = table->entries[at].previous;
    return at;
}

static void list_insert(struct batch_table *table,
                        uint32_t number,
                        enum batch_list list,
                        bool in_front)
{
    struct batch_entry *entry = &table->entries[number];
    struct batch_queue *queue = &table->lists[list];

    entry->list = (uint8_t)list;
    entry->previous = in_front ? BATCH_NONE : list_end(table, number, list);
    entry->next =
        entry->previous == BATCH_NONE ? queue->first : table->entries[entry->previous].next;
    if (entry->previous == BATCH_NONE)
        queue->first = number;
    else
        table->entries[entry->previous].next = number;
    if (entry->next == BATCH_NONE)
        queue->last = number;
    else
        table->entries[entry->next].previous = number;
    queue->count++;
}

static uint64_t entry_charge(const struct batch_entry *entry)
{
    return u64_max(entry->bytes, BATCH_CHARGE_BYTES_MIN);
}

/* True when the entry counts as unnamed of its author. */
static bool entry_is_unnamed(const struct batch_entry *entry)
{
    return entry->list == BATCH_LIST_UNNAMED ||
           (entry->list == BATCH_LIST_NAMEABLE && !entry->was_named);
}

/* True when the entry waits to be named again for somebody else's clients. */
static bool entry_is_owed(const struct batch_entry *entry)
{
    if (entry->sealed) return false;
    return entry->list == BATCH_LIST_RENAME || entry->list == BATCH_LIST_NAMEABLE;
}

/* Takes the entry into its author's sums, or out of them. */
static void count_bytes(struct batch_table *table, const struct batch_entry *entry, bool in)
{
    uint64_t charge = entry_charge(entry);
    uint64_t *sums[] = {entry_is_unnamed(entry) ? &table->unnamed_bytes[entry->author] : NULL,
                        entry_is_owed(entry) ? &table->owed_bytes[entry->author] : NULL};

    for (size_t i = 0; i < sizeof sums / sizeof *sums; i++) {
        if (sums[i] == NULL) continue;
        CHECK(in || *sums[i] >= charge);
        *sums[i] = in ? *sums[i] + charge : *sums[i] - charge;
    }
}

void batch_entry_move(struct batch_table *table,
                      uint32_t number,
                      enum batch_list list,
                      bool in_front)
{
    struct batch_entry *entry = &table->entries[number];

    count_bytes(table, entry, false);
    list_remove(table, number);
    list_insert(table, number, list, in_front);
    count_bytes(table, entry, true);
}

/* ---- quotas ---------------------------------------------------------------------------------- */

static struct batch_load *load_of(const struct batch_table *table,
                                  authority_t author,
                                  namespace_t ns)
{
    CHECK(author < table->committee->count);
    CHECK(ns < NAMESPACES_MAX);
    return &table->counted[author * NAMESPACES_MAX + ns];
}

void batch_table_count(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    if (entry->is_counted || !batch_entry_is_held(entry)) return;
    struct batch_load *load = load_of(table, entry->author, entry->namespace);
    entry->is_counted = true;
    load->bytes += entry->bytes;
    load->batches++;
}

static void entry_uncount(struct batch_table *table, struct batch_entry *entry)
{
    if (!entry->is_counted) return;
    struct batch_load *load = load_of(table, entry->author, entry->namespace);
    CHECK(load->bytes >= entry->bytes);
    entry->is_counted = false;
    load->bytes -= entry->bytes;
    load->batches--;
}

struct batch_load batch_table_counted(const struct batch_table *table,
                                      authority_t author,
                                      namespace_t ns)
{
    return *load_of(table, author, ns);
}

/* ---- making and forgetting ------------------------------------------------------------------- */

/* An entry that may be given up to make room, or BATCH_NONE. */
static uint32_t entry_evictable(const struct batch_table *table)
{
    static const enum batch_list order[] = {BATCH_LIST_UNNAMED, BATCH_LIST_MISSING,
                                            BATCH_LIST_NAMED};

    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        uint32_t number = table->lists[order[i]].first;

        for (uint32_t scanned = 0; number != BATCH_NONE && scanned < BATCH_SCAN_MAX; scanned++) {
            const struct batch_entry *entry = &table->entries[number];

            if (entry->pins == 0 && !entry->sealed) return number;
            number = entry->next;
        }
    }
    return BATCH_NONE;
}

static uint32_t entry_new(struct batch_table *table, const struct digest *digest)
{
    struct batch_queue *free_list = &table->lists[BATCH_LIST_FREE];
    uint32_t number;

    if (free_list->count == 0 && table->used_max == table->capacity) {
        uint32_t victim = entry_evictable(table);

        if (victim == BATCH_NONE) return BATCH_NONE;
        batch_table_forget(table, victim);
    }
    if (free_list->count > 0) {
        number = free_list->first;
        list_remove(table, number);
    } else {
        number = table->used_max++;
    }
    CHECK(number < table->capacity);
    memset(&table->entries[number], 0, sizeof table->entries[number]);
    table->entries[number].digest = *digest;
    digest_map_put(&table->map, digest, number);
    return number;
}

void batch_table_forget(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    CHECK(entry->pins == 0);
    entry_uncount(table, entry);
    digest_map_remove(&table->map, &entry->digest);
    batch_entry_move(table, number, BATCH_LIST_FREE, true);
    CHECK(entry->list == BATCH_LIST_FREE);
}

/* What a header said of it may have been a lie, and with it what proved that. */
static void entry_fill(struct batch_entry *entry, const struct batch_stored *stored)
{
    if (!batch_id_equal(&entry->id, &stored->info.id)) entry->proof.round = 0;
    entry->id = stored->info.id;
    entry->author = batch_member(&entry->id);
    entry->bytes = stored->bytes;
    entry->transactions = stored->transactions;
    entry->namespace = stored->namespace;
    entry->sealed = stored->sealed;
}

/* Where a missing batch goes when it has come. One that was sealed here is ours to name, unless an own
 * header did already (before a restart), or somebody's certified one, or it was executed. */
static enum batch_list arrival_list(const struct batch_entry *entry)
{
    if (entry->pins > 0) return BATCH_LIST_PINNED;
    if (!entry->sealed || entry->was_named || entry->certified > 0) return BATCH_LIST_NAMED;
    return BATCH_LIST_NAMEABLE;
}

/* A missing batch has come. */
static void entry_arrive(struct batch_table *table,
                         uint32_t number,
                         const struct batch_stored *stored,
                         uint64_t name_at_us)
{
    struct batch_entry *entry = &table->entries[number];

    entry_fill(entry, stored);
    entry->due_us = name_at_us;
    if (entry->pins > 0) {
        CHECK(table->missing_pinned > 0);
        table->missing_pinned--;
    }
    if (table->urgent == number) table->urgent = BATCH_NONE;
    batch_entry_move(table, number, arrival_list(entry), false);
    CHECK(batch_entry_is_held(entry));
}

static void own_note_quorum(struct batch_table *table, struct batch_entry *entry)
{
    entry->acknowledged = true;
    table->acked_bytes += entry->bytes;
    table->acked_number = u64_max(table->acked_number, entry->id.number);
}

/* Stake Q may be ourselves alone. */
static void own_note_stored(struct batch_table *table, struct batch_entry *entry)
{
    if (entry->acknowledged) return;
    if (table->committee->members[table->self].stake < table->committee->quorum) return;
    own_note_quorum(table, entry);
}

/* What a peer gave us was sealed here, and is stored only now: it is ours from now on. A peer can guess the next
 * batch and make it itself. */
static void entry_adopt(struct batch_table *table,
                        uint32_t number,
                        const struct batch_stored *stored,
                        uint64_t name_at_us)
{
    struct batch_entry *entry = &table->entries[number];

    CHECK(!entry->sealed);
    CHECK(stored->sealed);
    entry->due_us = name_at_us;
    batch_entry_move(table, number, BATCH_LIST_PINNED, false);
    entry_fill(entry, stored);
    batch_entry_move(table, number, arrival_list(entry), false);
    own_note_stored(table, entry);
    CHECK(batch_entry_is_held(entry));
}

enum status batch_table_store(struct batch_table *table,
                              uint32_t *ret_entry,
                              const struct batch_stored *stored,
                              round_t round,
                              uint64_t due_us)
{
    uint32_t number = batch_table_find(table, &stored->info.digest);
    authority_t author = batch_member(&stored->info.id);
    struct batch_entry *entry;

    CHECK(author < table->committee->count);
    CHECK(stored->bytes >= 1);
    CHECK(!stored->sealed || author == table->self);
    struct batch_stream *stream = &table->streams[author];
    if (stored->sealed)
        table->lowest_sealed = u64_min(table->lowest_sealed, stored->info.id.number);
    if (stored->streamed) {
        stream->number = u64_max(stream->number, stored->info.id.number);
        stream->moving_us = due_us;
    }
    if (number != BATCH_NONE) {
        entry = &table->entries[number];
        if (batch_entry_is_held(entry)) {
            if (!stored->sealed || entry->sealed) return ERR_DUPLICATE;
            entry_adopt(table, number, stored, due_us);
            *ret_entry = number;
            return OK;
        }
        if (entry->list == BATCH_LIST_FETCHING) {
            table->fetched_bytes = (7 * table->fetched_bytes + stored->bytes) / 8;
            if (entry->pins > 0 && !stored->streamed) stream->lacking_us = due_us;
        }
        entry->stored = round;
        entry_arrive(table, number, stored, due_us);
        *ret_entry = number;
        return OK;
    }
    if (!stored->sealed && batch_table_is_full(table, author)) return ERR_FULL;
    number = entry_new(table, &stored->info.digest);
    if (number == BATCH_NONE) return ERR_FULL;
    entry = &table->entries[number];
    entry_fill(entry, stored);
    entry->round = round;
    entry->stored = round;
    entry->due_us = due_us;
    list_insert(table, number, stored->sealed ? BATCH_LIST_NAMEABLE : BATCH_LIST_UNNAMED, false);
    count_bytes(table, entry, true);
    if (stored->sealed) own_note_stored(table, entry);
    *ret_entry = number;
    return OK;
}

/* Somebody may have been told that it will be executed. */
static bool is_promised(const struct batch_table *table, const struct batch_entry *entry)
{
    if (batch_table_is_capped(table, entry->author)) return entry->sealed;
    return entry->sealed || entry->certified > 0 || entry->proof.round > 0 || entry->debt;
}

/* The log may not hold it any more. */
static void entry_doubt(struct batch_table *table, uint32_t number, uint64_t fetch_at_us)
{
    struct batch_entry *entry = &table->entries[number];

    entry->looked_up = false;
    entry->asked = 0;
    entry->due_us = fetch_at_us;
    batch_entry_move(table, number, BATCH_LIST_MISSING, false);
}

enum status batch_table_name(struct batch_table *table,
                             uint32_t *ret_entry,
                             const struct batch_info *info,
                             authority_t author,
                             round_t round,
                             uint64_t fetch_at_us)
{
    uint32_t number = batch_table_find(table, &info->digest);
    bool ours = author == table->self;
    struct batch_entry *entry;

    if (number == BATCH_NONE) {
        number = entry_new(table, &info->digest);
        if (number == BATCH_NONE) return ERR_FULL;
        entry = &table->entries[number];
        entry->id = info->id;
        entry->author = batch_member(&info->id);
        entry->due_us = fetch_at_us;
        list_insert(table, number, BATCH_LIST_MISSING, false);
    }
    entry = &table->entries[number];
    switch ((enum batch_list)entry->list) {
    case BATCH_LIST_UNNAMED:
        entry->round = round;
        batch_entry_move(table, number, BATCH_LIST_NAMED, false);
        break;
    case BATCH_LIST_NAMEABLE:
    case BATCH_LIST_RENAME:
        if (!ours) break;
        entry->round = u64_max(entry->round, round);
        batch_entry_move(table, number, BATCH_LIST_NAMED, false);
        break;
    case BATCH_LIST_NAMED:
        if (!ours && is_promised(table, entry)) break;
        entry->round = u64_max(entry->round, round);
        if (!ours && round > entry->stored + GC_DEPTH)
            entry_doubt(table, number, fetch_at_us);
        else
            batch_entry_move(table, number, BATCH_LIST_NAMED, false);
        break;
    case BATCH_LIST_PINNED:
    case BATCH_LIST_MISSING:
    case BATCH_LIST_FETCHING:
        if (ours || !is_promised(table, entry)) entry->round = u64_max(entry->round, round);
        break;
    case BATCH_LIST_FREE:
    case BATCH_LISTS:
        CHECK(false);
    }
    if (ours) entry->was_named = true;
    authority_set_add(&entry->namers, author);
    *ret_entry = number;
    return OK;
}

void batch_table_prove(struct batch_table *table,
                       uint32_t number,
                       const struct vertex_ref *ref,
                       enum core_table rows)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    CHECK(ref->round > 0);
    if (batch_table_is_capped(table, entry->author)) return;
    if (ref->round < entry->proof.round || (rows == TABLE_PROOFS && entry->proof.round > 0)) return;
    entry->proof = *ref;
    entry->proof_table = (uint8_t)rows;
}

bool batch_table_owes_enough(const struct batch_table *table, uint32_t number)
{
    authority_t author = batch_table_entry(table, number)->author;

    return author != table->self && table->owed_bytes[author] >= BATCH_OWED_BYTES_MAX;
}

bool batch_table_may_begin(struct batch_table *table, uint64_t number)
{
    uint64_t lowest = number;

    if (number - table->lowest_sealed < EXECUTED_WINDOW) return true;
    for (uint32_t i = 0; i < table->used_max; i++) {
        const struct batch_entry *entry = &table->entries[i];

        if (entry->list == BATCH_LIST_FREE || !entry->sealed || entry->pins > 0) continue;
        lowest = u64_min(lowest, entry->id.number);
    }
    table->lowest_sealed = lowest;
    return number - lowest < EXECUTED_WINDOW;
}

void batch_table_pin(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    if (entry->pins == 0 && !batch_entry_is_held(entry)) table->missing_pinned++;
    entry->pins++;
    CHECK(entry->pins != 0);
    if (batch_entry_is_held(entry)) batch_entry_move(table, number, BATCH_LIST_PINNED, false);
}

void batch_table_unpin(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    CHECK(entry->pins > 0);
    CHECK(batch_entry_is_held(entry));
    entry->pins--;
    if (entry->pins == 0) batch_table_forget(table, number);
}

/* ---- acknowledgements ------------------------------------------------------------------------ */

bool batch_table_acknowledge(struct batch_table *table, uint32_t number, authority_t peer)
{
    struct batch_entry *entry = batch_table_entry(table, number);
    struct authority_set with_self;

    CHECK(peer < table->committee->count);
    if (authority_set_has(&entry->holders, peer)) return false;
    authority_set_add(&entry->holders, peer);
    if (!entry->sealed) return false;
    with_self = entry->holders;
    authority_set_add(&with_self, table->self);
    if (entry->acknowledged) return false;
    if (committee_stake(table->committee, &with_self) < table->committee->quorum) return false;
    own_note_quorum(table, entry);
    return true;
}

uint64_t batch_table_take_acked(struct batch_table *table)
{
    uint64_t bytes = table->acked_bytes;

    table->acked_bytes = 0;
    return bytes;
}

/* ---- naming again ---------------------------------------------------------------------------- */

void batch_table_make_nameable(struct batch_table *table, uint32_t number)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    CHECK(entry->pins == 0);
    CHECK(batch_entry_is_held(entry));
    entry->was_named = true;
    batch_entry_move(table, number, BATCH_LIST_NAMEABLE, entry->author == table->self);
}

void batch_table_rename_later(struct batch_table *table, uint32_t number, uint64_t due_us)
{
    struct batch_entry *entry = batch_table_entry(table, number);

    CHECK(entry->pins == 0);
    CHECK(batch_entry_is_held(entry));
    entry->due_us = due_us;
    batch_entry_move(table, number, BATCH_LIST_RENAME, false);
}

uint64_t batch_table_rename_due(struct batch_table *table, uint64_t now_us)
{
    uint32_t number = table->lists[BATCH_LIST_RENAME].first;
    uint64_t next_us = UINT64_MAX;

    for (uint32_t scanned = 0; number != BATCH_NONE && scanned < BATCH_SCAN_MAX; scanned++) {
        uint32_t next = table->entries[number].next;

        if (table->entries[number].due_us <= now_us)
            batch_table_make_nameable(table, number);
        else
            next_us = u64_min(next_us, table->entries[number].due_us);
        number = next;
    }
    return next_us;
}

/* ---- what nothing needs any more ------------------------------------------------------------- */

uint32_t batch_table_stale_unnamed(const struct batch_table *table, round_t round)
{
    uint32_t number = table->lists[BATCH_LIST_UNNAMED].first;

    if (number == BATCH_NONE) return BATCH_NONE;
    return table->entries[number].round <= round ? number : BATCH_NONE;
}

uint32_t batch_table_stale_named(const struct batch_table *table,
                                 enum batch_list list,
                                 round_t round,
                                 uint64_t now_us)
{
    uint32_t number = table->lists[list].first;

    CHECK(list == BATCH_LIST_NAMED || list == BATCH_LIST_MISSING || list == BATCH_LIST_FETCHING);
    for (uint32_t scanned = 0; number != BATCH_NONE && scanned < BATCH_SCAN_MAX; scanned++) {
        const struct batch_entry *entry = &table->entries[number];
        bool awaited = list == BATCH_LIST_MISSING &&
                       (entry->certified > 0 || entry->proof.round > 0) && entry->due_us > now_us;

        if (list != BATCH_LIST_NAMED && u64_max(entry->certified, entry->proof.round) > round)
            awaited = true;
        if (entry->pins == 0 && entry->round <= round && !awaited) return number;
        if (entry->pins == 0 && list == BATCH_LIST_NAMED) return BATCH_NONE;
        number = entry->next;
    }
    return BATCH_NONE;
}

uint32_t batch_table_passed_by(const struct batch_table *table,
                               round_t round,
                               round_t ordered_round)
{
    uint32_t number = table->lists[BATCH_LIST_NAMED].first;

    for (uint32_t scanned = 0; number != BATCH_NONE && scanned < BATCH_SCAN_MAX; scanned++) {
        const struct batch_entry *entry = &table->entries[number];

        if (entry->round > round && entry->round > ordered_round) return BATCH_NONE;
        if (entry->sealed &&
            (entry->round <= ordered_round || (entry->round <= round && entry->certified == 0))) {
            return number;
        }
        number = entry->next;
    }
    return BATCH_NONE;
}

round_t batch_table_owed(const struct batch_table *table, round_t round)
{
    for (uint32_t i = 0; i < table->used_max; i++) {
        const struct batch_entry *entry = &table->entries[i];

        if (entry->list == BATCH_LIST_FREE || entry->pins > 0) continue;
        if (entry->proof.round > 0) round = u64_min(round, entry->proof.round);
        if (entry->sealed) round = u64_min(round, entry->round);
        if (is_promised(table, entry) && batch_entry_is_held(entry))
            round = u64_min(round, entry->stored);
    }
    return round;
}

void batch_table_mark_debts(struct batch_table *table)
{
    for (uint32_t i = 0; i < table->used_max; i++) {
        struct batch_entry *entry = &table->entries[i];

        entry->debt = is_promised(table, entry) && !batch_table_is_capped(table, entry->author);
    }
}

bool batch_table_has_debts(const struct batch_table *table, const struct orderer *orderer)
{
    for (uint32_t i = 0; i < table->used_max; i++) {
        const struct batch_entry *entry = &table->entries[i];

        if (entry->list != BATCH_LIST_FREE && entry->debt && orderer_is_open(orderer, &entry->id))
            return true;
    }
    return false;
}

bool batch_table_is_full(const struct batch_table *table, authority_t author)
{
    CHECK(author < table->committee->count);
    return table->unnamed_bytes[author] >= UNNAMED_BATCH_BYTES_MAX;
}

uint64_t batch_table_missing(const struct batch_table *table)
{
    return table->missing_pinned;
}

uint64_t batch_table_wanted(const struct batch_table *table)
{
    return table->lists[BATCH_LIST_MISSING].count + table->lists[BATCH_LIST_FETCHING].count;
}

void batch_table_check(const struct batch_table *table)
{
    uint32_t counted = 0;

    for (unsigned i = 0; i < BATCH_LISTS; i++) {
        const struct batch_queue *queue = &table->lists[i];

        CHECK((queue->first == BATCH_NONE) == (queue->count == 0));
        CHECK((queue->last == BATCH_NONE) == (queue->count == 0));
        if (queue->count > 0) {
            CHECK(table->entries[queue->first].previous == BATCH_NONE);
            CHECK(table->entries[queue->last].next == BATCH_NONE);
            CHECK(table->entries[queue->first].list == i);
        }
        counted += queue->count;
    }
    CHECK(counted == table->used_max);
    CHECK(counted - table->lists[BATCH_LIST_FREE].count == table->map.used);
    CHECK(table->lists[BATCH_LIST_FETCHING].count <= BATCH_FETCHES_MAX + 1);
}
