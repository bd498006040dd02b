#include "consensus/core/accounts.h"

#include "common/format/bucket.h"
#include "common/format/lanes.h"

#define DAY_US UINT64_C(86400000000)

/* ---- buckets --------------------------------------------------------------------------------- */

/* The time in which a bucket regains so many bytes. Saturates where the product would overflow. */
static uint64_t time_of(uint64_t bytes, uint64_t daily_bytes)
{
    return bucket_cost(u64_min(bytes, UINT64_MAX / 2 / DAY_US), daily_bytes, DAY_US);
}

static uint64_t ordered_level_us(const struct accounts *accounts, const struct account *account)
{
    return bucket_used(account->ordered_us, accounts->now_us);
}

static uint64_t load_bytes(struct batch_load load, uint64_t overhead_bytes)
{
    return load.bytes + load.batches * overhead_bytes;
}

static struct batch_load load_with(struct batch_load load, uint32_t bytes)
{
    return (struct batch_load){load.bytes + bytes, load.batches + 1};
}

static uint64_t page_bytes(uint32_t bytes)
{
    return (uint64_t)bytes + ACCOUNT_PAGE_BYTES;
}

/* What an honest member can have admitted and not ordered. Also the size of `recent`. */
static uint64_t window_bytes(const struct accounts *accounts)
{
    const struct core_parameters *parameters = accounts->parameters;

    return 3 * (uint64_t)lanes_trip_bytes(parameters->header_bytes, parameters->window_scale) +
           ACCOUNT_WINDOW_EXTRA_BYTES;
}

/* It is regained in a day. */
static uint64_t overdraft_bytes(const struct accounts *accounts)
{
    return 2 * window_bytes(accounts);
}

static uint64_t stored_bytes_max(const struct accounts *accounts)
{
    const uint64_t disk_bytes = accounts->parameters->disk_bytes;

    if (disk_bytes == 0) return ACCOUNT_STORED_BYTES_MAX;
    return u64_min(u64_max(disk_bytes / 8, 4 * window_bytes(accounts)), ACCOUNT_STORED_BYTES_MAX);
}

/* The size of `stored`: four times what an honest member may admit at once in all namespaces. It is regained in a day. */
static uint64_t stored_bytes(const struct accounts *accounts)
{
    uint64_t bursts = 0;

    for (namespace_t ns = 0; ns <= accounts->last_namespace; ns++) {
        if (accounts->parameters->quotas[ns].daily_bytes == 0) return stored_bytes_max(accounts);
        bursts += accounts->parameters->quotas[ns].burst_bytes;
    }
    return u64_min(u64_max(2 * bursts, ACCOUNT_STORED_BYTES_MIN), stored_bytes_max(accounts));
}

static bool is_locked(const struct accounts *accounts, namespace_t ns)
{
    return (accounts->locked >> ns & 1u) != 0;
}

/* ---- life ------------------------------------------------------------------------------------ */

void accounts_place(struct accounts *accounts,
                    struct region *region,
                    const struct committee *committee,
                    const struct core_parameters *parameters,
                    authority_t self,
                    namespace_t last_namespace)
{
    *accounts = (struct accounts){.committee = committee,
                                  .parameters = parameters,
                                  .self = self,
                                  .last_namespace = last_namespace};
    accounts->of = region_take(region, sizeof *accounts->of * NAMESPACES_MAX * committee->count);
    accounts->stored_us = region_take(region, sizeof *accounts->stored_us * committee->count);
    accounts->adopted_us = region_take(region, sizeof *accounts->adopted_us * committee->count);
    accounts->recent_bytes = region_take(region, sizeof *accounts->recent_bytes * committee->count);
}

void accounts_set_clock(struct accounts *accounts, uint64_t wall_ms, uint64_t steady_us)
{
    accounts->steady_us = steady_us;
    accounts->now_us = u64_max(1000 * wall_ms, accounts->record_us);
}

const struct core_quota *accounts_quota(const struct accounts *accounts,
                                        authority_t author,
                                        namespace_t ns)
{
    const struct core_parameters *parameters = accounts->parameters;

    return authority_set_has(&parameters->seats.members, author) ? &parameters->seats.quotas[ns]
                                                                 : &parameters->quotas[ns];
}

struct account *accounts_of(const struct accounts *accounts, authority_t author, namespace_t ns)
{
    CHECK(author < accounts->committee->count);
    CHECK(ns < NAMESPACES_MAX);
    return &accounts->of[author * NAMESPACES_MAX + ns];
}

/* ---- round limits ---------------------------------------------------------------------------- */

/* The kept rounds of all members get a quarter of the disk. A batch must not wait for more than the kept rounds, or voters
 * would write it twice. So the limit is at least that part of the window, after it is rounded down. */
uint64_t accounts_needed_limits(const struct accounts *accounts)
{
    const uint64_t disk_bytes = accounts->parameters->disk_bytes;
    const uint64_t bytes = disk_bytes / 4 / FULLNESS_KEPT_ROUNDS / accounts->committee->count;

    if (disk_bytes == 0 || bytes >= accounts->parameters->header_bytes) return 0;
    return fullness_limits(u64_max(bytes, 2 * window_bytes(accounts) / FULLNESS_KEPT_ROUNDS));
}

/* The rest of the bucket covers a batch, and what was proposed before the author knew the limit. */
static uint64_t own_recent_bytes_max(const struct accounts *accounts)
{
    return window_bytes(accounts) / 3;
}

void accounts_set_own_limit(struct accounts *accounts, uint64_t bytes)
{
    /* Voters may have counted batches that this member has not, as before its restart. */
    if (accounts->own_limit_bytes == 0 && bytes > 0)
        accounts->recent_bytes[accounts->self] = own_recent_bytes_max(accounts);
    accounts->own_limit_bytes = bytes;
}

static uint64_t locked_limit_bytes(const struct accounts *accounts, round_t round)
{
    uint64_t limits = 0;

    for (uint32_t bit = NAMESPACES_MAX; bit < FULLNESS_BITS; bit++)
        if (round > accounts->locked_round[bit]) limits |= UINT64_C(1) << bit;
    return fullness_limit_bytes(accounts->locked & limits);
}

void accounts_pass_round(struct accounts *accounts, round_t round)
{
    const uint64_t locked_bytes = locked_limit_bytes(accounts, round);
    uint64_t *own_bytes = &accounts->recent_bytes[accounts->self];

    accounts->round = round;
    /* A member that catches up executes own batches from before the limit. No voter has more than the bucket's size. */
    *own_bytes = u64_min(*own_bytes, window_bytes(accounts));
    for (authority_t a = 0; a < accounts->committee->count; a++) {
        const uint64_t limit = a == accounts->self ? accounts->own_limit_bytes : locked_bytes;

        accounts->recent_bytes[a] = limit == 0 ? 0 : u64_minus(accounts->recent_bytes[a], limit);
    }
}

static uint64_t recent_level_bytes(const struct accounts *accounts,
                                   const struct batch_table *batches,
                                   authority_t author)
{
    uint64_t bytes = accounts->recent_bytes[author];

    for (namespace_t ns = 0; ns <= accounts->last_namespace; ns++)
        bytes += load_bytes(batch_table_counted(batches, author, ns), ACCOUNT_PAGE_BYTES);
    return bytes;
}

bool accounts_is_at_own_limit(const struct accounts *accounts, const struct batch_table *batches)
{
    return accounts->own_limit_bytes > 0 &&
           recent_level_bytes(accounts, batches, accounts->self) >= own_recent_bytes_max(accounts);
}

/* The author may have executed more rounds than this node, so those up to `round` drain the bucket too. */
static bool fits_round_limit(const struct accounts *accounts,
                             const struct batch_table *batches,
                             authority_t author,
                             uint64_t bytes,
                             round_t round,
                             uint64_t times)
{
    const uint64_t limit = locked_limit_bytes(accounts, round);

    return limit == 0 ||
           recent_level_bytes(accounts, batches, author) + bytes <=
               times * window_bytes(accounts) + limit * u64_minus(round, accounts->round);
}

/* ---- ordered bytes --------------------------------------------------------------------------- */

void accounts_lock(struct accounts *accounts, uint32_t bit, round_t round)
{
    CHECK(bit < FULLNESS_BITS);
    accounts->locked |= UINT64_C(1) << bit;
    accounts->locked_round[bit] = round;
    if (bit >= NAMESPACES_MAX) return;
    for (authority_t author = 0; author < accounts->committee->count; author++)
        accounts_of(accounts, author, (namespace_t)bit)->overdraft_us = 0;
}

void accounts_execute(struct accounts *accounts,
                      const struct batch_entry *entry,
                      const struct ordering_record *record)
{
    const namespace_t ns = entry->namespace;
    const uint64_t daily_bytes = accounts_quota(accounts, entry->author, ns)->daily_bytes;
    const uint64_t bytes = page_bytes(entry->bytes);
    struct account *account = accounts_of(accounts, entry->author, ns);

    accounts->record_us = u64_max(accounts->record_us, 1000 * record->created_at);
    accounts->now_us = u64_max(accounts->now_us, accounts->record_us);
    accounts->recent_bytes[entry->author] += bytes;
    if (daily_bytes > 0)
        bucket_take(&account->ordered_us, time_of(entry->bytes + ACCOUNT_POSTED_BYTES, daily_bytes),
                    accounts->record_us);
    if (is_locked(accounts, ns) && record->round > accounts->locked_round[ns])
        bucket_take(&account->overdraft_us, time_of(bytes, overdraft_bytes(accounts)),
                    accounts->steady_us);
}

uint64_t accounts_used_bytes(const struct accounts *accounts, authority_t author, namespace_t ns)
{
    const uint64_t daily_bytes = accounts_quota(accounts, author, ns)->daily_bytes;
    const uint64_t used_us = ordered_level_us(accounts, accounts_of(accounts, author, ns));

    return daily_bytes == 0 ? 0 : u64_min(used_us, UINT64_MAX / daily_bytes) * daily_bytes / DAY_US;
}

void accounts_assume_used(struct accounts *accounts, authority_t author)
{
    for (namespace_t ns = 0; ns <= accounts->last_namespace; ns++) {
        const struct core_quota *quota = accounts_quota(accounts, author, ns);

        if (quota->daily_bytes == 0) continue;
        accounts_of(accounts, author, ns)->ordered_us =
            accounts->now_us + time_of(quota->burst_bytes / 2, quota->daily_bytes);
    }
}

static bool fits_burst(const struct accounts *accounts,
                       const struct batch_entry *entry,
                       struct batch_load load,
                       uint64_t quarters)
{
    const struct core_quota *quota = accounts_quota(accounts, entry->author, entry->namespace);

    if (quota->daily_bytes == 0) return true;
    const struct account *account = accounts_of(accounts, entry->author, entry->namespace);
    return ordered_level_us(accounts, account) +
               time_of(load_bytes(load, ACCOUNT_POSTED_BYTES), quota->daily_bytes) <=
           quarters * time_of(quota->burst_bytes / 4, quota->daily_bytes);
}

static bool fits_overdraft(const struct accounts *accounts,
                           const struct batch_entry *entry,
                           struct batch_load load,
                           uint64_t times)
{
    if (!is_locked(accounts, entry->namespace)) return true;
    const struct account *account = accounts_of(accounts, entry->author, entry->namespace);
    return bucket_used(account->overdraft_us, accounts->steady_us) +
               time_of(load_bytes(load, ACCOUNT_PAGE_BYTES), overdraft_bytes(accounts)) <=
           times * DAY_US;
}

/* `entry->certified` is also set by a header that gives the batch a false number. */
static bool is_certified(const struct batch_entry *entry)
{
    return entry->pins > 0 || (entry->proof.round > 0 && entry->proof_table == TABLE_CERTIFICATES);
}

/* NULL when the batch at this place of the payload needs no room. */
static const struct batch_entry *new_entry(const struct batch_table *batches,
                                           const struct header *header,
                                           uint32_t place)
{
    const uint32_t number = batch_table_find(batches, &header->payload[place].digest);
    const struct batch_entry *entry =
        number == BATCH_NONE ? NULL : batch_table_entry(batches, number);

    return entry != NULL && batch_entry_is_held(entry) && !entry->is_counted && !is_certified(entry)
               ? entry
               : NULL;
}

static bool one_is_honest(const struct committee *committee, authority_t a, authority_t b)
{
    return committee->members[a].stake + committee->members[b].stake >= committee->validity;
}

bool accounts_may_vote(const struct accounts *accounts,
                       const struct batch_table *batches,
                       const struct header *header,
                       bool is_overdue)
{
    const struct batch_entry *entries[HEADER_BATCHES_MAX];

    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_entry *entry = entries[i] = new_entry(batches, header, i);

        if (entry == NULL) continue;
        if (entry->author != header->author &&
            (is_overdue || one_is_honest(accounts->committee, entry->author, header->author)))
            continue;
        /* Each honest member may have voted for another burst of the author, and must propose it again. */
        const uint64_t times = entry->author == header->author ? 1 : accounts->committee->count;
        struct batch_load load = batch_table_counted(batches, entry->author, entry->namespace);
        uint64_t new_bytes = 0;

        for (uint32_t j = 0; j <= i; j++) {
            if (entries[j] == NULL || entries[j]->author != entry->author) continue;
            new_bytes += page_bytes(entries[j]->bytes);
            if (entries[j]->namespace == entry->namespace)
                load = load_with(load, entries[j]->bytes);
        }
        if (!fits_burst(accounts, entry, load, 4 * times) ||
            !fits_overdraft(accounts, entry, load, times) ||
            !fits_round_limit(accounts, batches, entry->author, new_bytes, header->round, times))
            return false;
    }
    return true;
}

bool accounts_fits_caps(const struct accounts *accounts,
                        const struct batch_table *batches,
                        const struct header *header)
{
    const struct batch_entry *entries[HEADER_BATCHES_MAX];
    uint32_t count = 0;

    if (authority_set_is_empty(&batches->capped)) return true;
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_entry *entry = new_entry(batches, header, i);

        if (entry == NULL || !batch_table_is_capped(batches, entry->author)) continue;
        struct batch_load load = batch_table_counted(batches, entry->author, entry->namespace);

        entries[count++] = entry;
        for (uint32_t j = 0; j < count; j++)
            if (entries[j]->author == entry->author && entries[j]->namespace == entry->namespace)
                load = load_with(load, entries[j]->bytes);
        if (!fits_burst(accounts, entry, load, 4)) return false;
    }
    return true;
}

bool accounts_may_ever_propose(const struct accounts *accounts, const struct batch_stored *batch)
{
    const struct core_quota *quota = accounts_quota(accounts, accounts->self, batch->namespace);

    return !authority_set_has(&accounts->parameters->seats.capped, accounts->self) ||
           time_of(batch->bytes + ACCOUNT_POSTED_BYTES, quota->daily_bytes) <=
               3 * time_of(quota->burst_bytes / 4, quota->daily_bytes);
}

bool accounts_may_count(const struct accounts *accounts,
                        const struct batch_table *batches,
                        const struct batch_entry *entry)
{
    const struct batch_load load =
        load_with(batch_table_counted(batches, entry->author, entry->namespace), entry->bytes);

    return fits_burst(accounts, entry, load, 4) && fits_overdraft(accounts, entry, load, 1) &&
           fits_round_limit(accounts, batches, entry->author, page_bytes(entry->bytes),
                            accounts->round, 1);
}

bool accounts_may_propose(const struct accounts *accounts,
                          const struct batch_table *batches,
                          const struct batch_entry *entry)
{
    if (!entry->sealed || entry->was_named || entry->is_counted) return true;
    const struct batch_load load = batch_table_counted(batches, entry->author, entry->namespace);
    return !accounts_is_at_own_limit(accounts, batches) &&
           fits_burst(accounts, entry, load_with(load, entry->bytes), 3);
}

bool accounts_may_propose_again(const struct accounts *accounts,
                                const struct batch_table *batches,
                                const struct batch_entry *entry)
{
    if (entry->is_counted || !batch_table_is_capped(batches, entry->author)) return true;
    const struct batch_load load = batch_table_counted(batches, entry->author, entry->namespace);
    return fits_burst(accounts, entry, load_with(load, entry->bytes), 4);
}

/* ---- stored bytes ---------------------------------------------------------------------------- */

static bool has_room(const struct accounts *accounts,
                     uint64_t bucket_us,
                     const struct batch_stored *batch,
                     uint64_t limit_us)
{
    return bucket_used(bucket_us, accounts->steady_us) +
               time_of(page_bytes(batch->bytes), stored_bytes(accounts)) <=
           limit_us;
}

/* Anybody can make up a batch in another's name, so the author pays only if it has sent or named it, or if it is ordered. A
 * certificate is not enough: voters do not look at a batch whose number is executed. */
static bool is_authors(const struct batch_entry *entry, const struct batch_stored *batch)
{
    return batch->streamed ||
           (entry != NULL &&
            (entry->pins > 0 || authority_set_has(&entry->namers, batch_member(&batch->info.id))));
}

static bool author_has_room(const struct accounts *accounts,
                            const struct batch_entry *entry,
                            const struct batch_stored *batch)
{
    if (entry != NULL && entry->pins > 0) return true;
    return is_authors(entry, batch) &&
           has_room(accounts, accounts->stored_us[batch_member(&batch->info.id)], batch, DAY_US);
}

/* Another member that names the batch and has room, or the committee's size. An honest one may have to propose all that each
 * faulty member has made it store. */
static authority_t find_adopter(const struct accounts *accounts,
                                const struct batch_entry *entry,
                                const struct batch_stored *batch)
{
    const uint32_t count = accounts->committee->count;
    const uint64_t limit_us = (count - 1) / 3 * DAY_US + DAY_US / 4;

    for (authority_t namer = 0; entry != NULL && namer < count; namer++)
        if (namer != batch_member(&batch->info.id) && authority_set_has(&entry->namers, namer) &&
            has_room(accounts, accounts->adopted_us[namer], batch, limit_us))
            return namer;
    return (authority_t)count;
}

bool accounts_may_store(const struct accounts *accounts,
                        const struct batch_entry *entry,
                        const struct batch_stored *batch)
{
    return author_has_room(accounts, entry, batch) ||
           find_adopter(accounts, entry, batch) < accounts->committee->count;
}

void accounts_store(struct accounts *accounts,
                    struct batch_entry *entry,
                    const struct batch_stored *batch)
{
    const uint64_t cost_us = time_of(page_bytes(batch->bytes), stored_bytes(accounts));
    const authority_t adopter = find_adopter(accounts, entry, batch);

    if (adopter < accounts->committee->count && !author_has_room(accounts, entry, batch)) {
        entry->is_adopted = true;
        entry->adopter = adopter;
        bucket_take(&accounts->adopted_us[adopter], cost_us, accounts->steady_us);
    } else if (is_authors(entry, batch)) {
        bucket_take(&accounts->stored_us[batch_member(&batch->info.id)], cost_us,
                    accounts->steady_us);
    }
}

void accounts_refund_ordered(struct accounts *accounts, const struct batch_entry *entry)
{
    const uint64_t bytes = page_bytes(entry->bytes);
    uint64_t *stored_us = entry->is_adopted ? &accounts->adopted_us[entry->adopter]
                                            : &accounts->stored_us[entry->author];

    /* An eighth more, so that an honest member's batches that came twice or were lost do not add up. */
    bucket_give_back(stored_us, time_of(bytes + bytes / 8, stored_bytes(accounts)));
}

void accounts_refund_adopted(struct accounts *accounts, uint64_t bytes)
{
    for (authority_t a = 0; a < accounts->committee->count; a++)
        bucket_give_back(&accounts->adopted_us[a], time_of(bytes, stored_bytes(accounts)));
}
