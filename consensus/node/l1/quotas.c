#include "consensus/node/l1/quotas.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "common/log.h"
#include "consensus/node/preblocks/retention.h"

/* A smaller --retain-bytes is below any store's size. It asks to prune all that may go, and says nothing about the disk. */
#define RETAIN_BYTES_MIN (1024u * 1024u)

/* With several namespaces, pruning keeps so many times a rollup's held bytes free. Twice is what disk_limit_bytes asks. */
#define FREE_PER_HELD 3u

/* A rollup that keeps up can have this much under way. */
#define LOCAL_LIMIT_BYTES_MIN (4u * 1024u * 1024u)

static const struct runtime *runtime_of(const struct quotas *quotas)
{
    return quotas->history->runtime;
}

static const struct epoch_list *epochs_of(const struct quotas *quotas)
{
    return quotas->history->stores.epochs;
}

static const struct quota *quota_of(const struct quotas *quotas, namespace_t ns)
{
    return &runtime_of(quotas)->network->newest.quotas[ns];
}

/* ---- admission ------------------------------------------------------------------------------- */

static void tell(struct quotas *quotas, namespace_t ns)
{
    const struct epoch *epoch = epochs_present(epochs_of(quotas));
    struct held *held = &quotas->of[ns];

    if (epoch == NULL || epoch->core == NULL || ns > epoch->file.last_namespace) return;
    const struct core_quota own = core_own_quota(epoch->core, ns);
    const struct quota *quota =
        &(struct quota){.daily_bytes = own.daily_bytes, .burst_bytes = own.burst_bytes};
    if (epoch->is_closing && held->next.daily_bytes > 0 &&
        (quota->daily_bytes == 0 || quota_burst_bytes(&held->next) < quota_burst_bytes(quota)))
        quota = &held->next;
    struct quota_view view = {
        .state = held->state,
        .daily_bytes = quota->daily_bytes,
        .burst_bytes = quota_burst_bytes(quota),
        .used_bytes = core_used_bytes(epoch->core, ns),
        .at_us = clock_now_us(),
    };

    if (view.state == QUOTA_OPEN && (quotas->refused >> ns & 1u) != 0) view.state = QUOTA_CLOSED;
    if (view.state == held->told.state && view.daily_bytes == 0 && held->told.daily_bytes == 0)
        return;
    held->told = view;
    api_set_quota(runtime_of(quotas)->api, &view, ns);
}

void quotas_follow_core(struct quotas *quotas, const struct epoch *epoch)
{
    const uint32_t changed = quotas->refused ^ core_refused_namespaces(epoch->core);

    if (changed == 0 || epoch != epochs_present(epochs_of(quotas))) return;
    quotas->refused ^= changed;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        if ((changed >> ns & 1u) != 0) tell(quotas, ns);
}

/* Leaves `ret` alone if this member is not in the next committee, or the change cannot be read. */
static void find_next_quotas(struct quota ret[NAMESPACES_MAX],
                             const struct epoch *epoch,
                             const struct change *change)
{
    struct committee_file *next = malloc(sizeof *next);
    struct election_terms terms = {0};
    struct error_line unused;
    authority_t self;

    CHECK(next != NULL);
    if (terms_decode(&terms, &change->upgrade, &unused) != OK)
        (void)terms_of_epoch(&terms, epoch->runtime->network->lineage, epoch->number, &unused);
    if (committee_file_of_change(next, change, &unused) == OK &&
        committee_file_named(&self, next, epoch->file.entries[epoch->seat.self].name) == OK) {
        const struct seat_quotas seats = seat_quotas_of_terms(&terms, next);

        for (namespace_t ns = 0; ns <= next->last_namespace; ns++)
            ret[ns] = seat_quotas_pick(&seats, next, self, ns);
    }
    free(next);
}

void quotas_expect(struct quotas *quotas, const struct epoch *epoch, const struct change *change)
{
    struct quota next[NAMESPACES_MAX] = {0};

    if (change != NULL) find_next_quotas(next, epoch, change);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        quotas->of[ns].next = next[ns];
        tell(quotas, ns);
    }
}

/* ---- held bytes ------------------------------------------------------------------------------ */

static void judge(struct quotas *quotas, namespace_t ns)
{
    struct held *held = &quotas->of[ns];
    const bool is_spent = quotas->rollups->backlogs[ns].view.budget_wait_us > 0;
    const bool is_full = quotas->history->space.level >= SPACE_LOW ||
                         (held->bytes > 0 && held->bytes >= held->limit_bytes);

    held->state = is_full ? QUOTA_FULL : is_spent ? QUOTA_SPENT : QUOTA_OPEN;
    quotas->full = (quotas->full & ~(1u << ns)) | (uint32_t)(held->state != QUOTA_OPEN) << ns;
    tell(quotas, ns);
}

/* A namespace without a rollup node may still have a rollup, or get one, unless a setting says otherwise. */
static bool is_held(const struct quotas *quotas, namespace_t ns)
{
    const struct node_options *options = &runtime_of(quotas)->options;

    if (quotas->rollups->holds.of[ns] != NULL) return true;
    if (ns == 0) return !options->has_no_rollup;
    return options->retain_early_bytes >= RETAIN_EARLY_ALL || quota_of(quotas, ns)->held_bytes > 0;
}

void quotas_add(struct quotas *quotas, const struct preblock_record *record)
{
    const namespace_t ns = record->header.namespace;

    if (is_held(quotas, ns)) {
        ledger_add(&quotas->of[ns].ledger, preblock_tagged_index(&record->header),
                   storage_log_bytes(record));
        quotas->of[ns].bytes += storage_log_bytes(record);
    }
    judge(quotas, ns);
}

/* The next one to be made if there is none. */
static uint64_t first_stored(const struct quotas *quotas, namespace_t ns)
{
    const struct ranges stored = stores_held(&quotas->history->stores, ns);

    return stored.count > 0 ? stored.items[0].begin : stores_oldest(&quotas->history->stores, ns);
}

static uint64_t measure(struct quotas *quotas, namespace_t ns, uint64_t retained_bytes)
{
    const struct holds *holds = &quotas->rollups->holds;
    const uint64_t last_free = holds->of[ns] != NULL ? hold_last_free(holds, ns) : tagged(ns, 0);
    struct ledger *ledger = &quotas->of[ns].ledger;

    if (!is_held(quotas, ns)) return 0;
    ledger_release(ledger, last_free);
    return ledger_bytes_above(ledger, last_free, u64_min(first_stored(quotas, ns), last_free + 1),
                              epochs_of(quotas)->newest->preblocks[ns].made, retained_bytes);
}

/* One of several namespaces gets half of the free space, because compaction copies what is held, and the others must go on. */
static uint64_t disk_limit_bytes(const struct quotas *quotas, uint64_t held_bytes)
{
    const struct space *space = &quotas->history->space;

    if (space->limit_bytes == 0) return UINT64_MAX; /* disk_open has required --retain-bytes */
    if (epochs_last_namespace(epochs_of(quotas)) == 0) return held_bytes + space->open_bytes;
    return u64_min(held_bytes + space->open_bytes, space->free_bytes / 2);
}

/* What the others leave of --retain-bytes, and at least an equal share. */
static uint64_t local_limit_bytes(const struct quotas *quotas, uint64_t others_bytes)
{
    const uint64_t limit = runtime_of(quotas)->options.retain_bytes;
    const uint64_t share = limit / (epochs_last_namespace(epochs_of(quotas)) + 1u);

    if (limit < RETAIN_BYTES_MIN) return UINT64_MAX;
    return u64_max(share, u64_minus(limit, others_bytes));
}

/* A member that is late in a handover gets the next epoch's pre-blocks before the last ones of the ended epoch. So pre-block 1
 * can still be to come. It can also be in a hole that the node is still to fetch. */
static bool has_beginning(const struct quotas *quotas, namespace_t ns)
{
    if (past_view(quotas->history->stores.past)->floors.of[ns] <= tagged(ns, 1)) return true;
    for (const struct epoch *epoch = epochs_of(quotas)->oldest; epoch != NULL; epoch = epoch->next)
        if (ns <= epoch->file.last_namespace && epoch->preblocks[ns].first <= tagged(ns, 1))
            return true;
    return first_stored(quotas, ns) <= tagged(ns, 1);
}

/* A kernel must start at pre-block 1, and its rollup can only be originated after the namespace has begun. */
static void keep_beginning(struct quotas *quotas,
                           namespace_t ns,
                           uint64_t retained_bytes,
                           uint64_t limit_bytes)
{
    struct holds *holds = &quotas->rollups->holds;
    const bool was_kept = (holds->awaited >> ns & 1u) != 0;
    const bool is_small =
        ns > 0 &&
        retained_bytes < u64_min(limit_bytes, runtime_of(quotas)->options.retain_early_bytes);
    const bool keeps =
        holds->of[ns] == NULL && (is_held(quotas, ns) || (is_small && has_beginning(quotas, ns)));

    holds->awaited = (holds->awaited & ~(1u << ns)) | (uint32_t)keeps << ns;
    if (was_kept && !keeps && holds->of[ns] == NULL && !is_small)
        log_warn("retention: namespace %u has %" PRIu64 " bytes and no rollup node, so its first "
                 "pre-blocks may be pruned now, as --retain-early allows",
                 ns, retained_bytes);
}

static void log_state(const struct held *held, namespace_t ns, enum quota_state before)
{
    if (held->state == QUOTA_FULL && before != QUOTA_FULL)
        log_warn("quota: namespace %u is full: %" PRIu64 " bytes are held for its rollup, and "
                 "the limit is %" PRIu64,
                 ns, held->bytes, held->limit_bytes);
    if (held->state != QUOTA_FULL && before == QUOTA_FULL)
        log_info("quota: namespace %u has room again", ns);
}

static void log_round_limit(struct quotas *quotas)
{
    const struct epoch *epoch = epochs_present(epochs_of(quotas));

    if (epoch == NULL || epoch->core == NULL) return;
    const uint64_t bytes = core_round_limit_bytes(epoch->core);
    if (bytes == quotas->logged_round_bytes) return;
    quotas->logged_round_bytes = bytes;
    if (bytes > 0)
        log_warn("quota: this member orders at most %" PRIu64
                 " KiB in an average round, because its "
                 "disk or those of other members are too small for 400 rounds of full headers",
                 bytes / 1024);
    else
        log_info("quota: no round limit applies any more");
}

static void note_refusals(struct quotas *quotas, namespace_t last)
{
    struct api_counters counters;

    api_get_counters(runtime_of(quotas)->api, &counters);
    for (namespace_t ns = 0; ns <= last; ns++)
        quota_refusals_note(&quotas->of[ns].refusals, ns, counters.refused_quota_of[ns],
                            &quotas->of[ns].told, clock_now_us());
}

bool quotas_turn(struct quotas *quotas)
{
    if (quotas->history == NULL || epochs_of(quotas)->newest == NULL) return false;
    const struct catalog_bytes retained = retention_bytes(quotas->history);
    const namespace_t last = epochs_last_namespace(epochs_of(quotas));
    const uint32_t before = quotas->full;
    uint64_t all_held = 0, all_retained = 0;

    note_refusals(quotas, last);
    quotas->wanted_bytes = 0;
    for (namespace_t ns = 0; ns <= last; ns++) {
        quotas->of[ns].bytes = measure(quotas, ns, retained.of[ns]);
        all_held += quotas->of[ns].bytes;
        all_retained += retained.of[ns];
        if (last > 0 && hold_first_reported(&quotas->rollups->holds, ns) != UINT64_MAX)
            quotas->wanted_bytes =
                u64_max(quotas->wanted_bytes, FREE_PER_HELD * quotas->of[ns].bytes);
    }
    for (namespace_t ns = 0; ns <= last; ns++) {
        struct held *held = &quotas->of[ns];
        const uint64_t disk_bytes = disk_limit_bytes(quotas, held->bytes);
        const uint64_t agreed = quota_of(quotas, ns)->held_bytes;
        const uint64_t local =
            u64_max(local_limit_bytes(quotas, all_held - held->bytes), LOCAL_LIMIT_BYTES_MIN);

        held->limit_bytes = u64_min(disk_bytes, agreed > 0 ? agreed : local);
        judge(quotas, ns);
        log_state(held, ns, held->logged);
        held->logged = held->state;
        keep_beginning(
            quotas, ns, retained.of[ns],
            u64_min(disk_bytes, local_limit_bytes(quotas, all_retained - retained.of[ns])));
    }
    log_round_limit(quotas);
    return quotas->full != before;
}

static void recover(void *context, const struct preblock_record *record)
{
    ledger_add(context, preblock_tagged_index(&record->header), storage_log_bytes(record));
}

void quotas_open(struct quotas *quotas, const struct node_history *history, struct rollups *rollups)
{
    quotas->history = history;
    quotas->rollups = rollups;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        quotas->of[ns].limit_bytes = UINT64_MAX;
        if (rollups->holds.of[ns] != NULL)
            epochs_read_recent(epochs_of(quotas), ns, recover, &quotas->of[ns].ledger);
    }
    (void)quotas_turn(quotas);
}
