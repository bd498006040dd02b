/* Forgetting: pre-blocks below a mark, and what only they need. */
#include <stdlib.h>

#include "consensus/core/core.h"
#include "consensus/store/internal.h"

/* Batches whose rows are deleted in one slice; a pre-block has at most PREBLOCK_BATCHES_MAX. */
#define SLICE_BATCHES PREBLOCK_BATCHES_MAX

/* Slices of the sweep for one request, so that requests that prune do not wait behind a long sweep. */
#define SWEEP_SLICES_MAX 16u

/* Pre-blocks of so many newest rounds stay: sub-DAGs to come reach back gc_depth rounds. */
#define RETAIN_ROUNDS_MIN (4u * GC_DEPTH)

static struct bytes number_key(uint8_t *memory, uint64_t number)
{
    return (struct bytes){memory, key_of_number(memory, number)};
}

/* A stored pre-block record; `ret_bytes` is to be freed and keeps the record alive. */
static enum status read_record(struct storage *storage,
                               struct preblock_record *ret_record,
                               uint8_t **ret_bytes,
                               uint64_t index)
{
    uint8_t key[CORE_KEY_BYTES_MAX];
    uint8_t *bytes = NULL;
    size_t len = 0;

    enum status status =
        store_get(storage->store, &bytes, &len, TABLE_PREBLOCKS, number_key(key, index));
    if (status != OK) return status;
    status = preblock_record_open(ret_record, (struct bytes){bytes, len});
    if (status != OK) {
        free(bytes);
        return status;
    }
    *ret_bytes = bytes;
    return OK;
}

/* ---- what is there --------------------------------------------------------------------------- */

/* The lowest round whose certificates the oldest kept pre-block or a later one needs. */
static round_t lowest_round(const struct preblock_record *record)
{
    round_t lowest = u64_minus(record->header.round, GC_DEPTH);

    for (uint32_t i = 0; i < record->vertices_count; i++) {
        lowest = u64_min(lowest, preblock_record_vertex(record, i).ref.round);
    }
    return lowest;
}

uint64_t storage_log_bytes(const struct preblock_record *record)
{
    uint64_t pages = 0;

    for (uint32_t i = 0; i < record->batches_count; i++)
        pages += (BUFFER_BATCH + preblock_record_batch(record, i).bytes + BUFFER_ALIGN - 1) /
                 BUFFER_ALIGN;
    return pages * BUFFER_ALIGN;
}

/* Computed, because the size of RocksDB's files follows a deletion only much later. Pruning by that size would go on
 * until nothing is left. */
static uint64_t meta_bytes(const struct storage *storage, const struct preblock_record *record)
{
    const uint64_t certificate = storage_certificate_bytes(storage->committee);

    return PREBLOCK_HEADER_BYTES + certificate +
           record->vertices_count * (PREBLOCK_RECORD_VERTEX_BYTES + certificate) +
           (uint64_t)record->batches_count * 2 * PREBLOCK_RECORD_BATCH_BYTES;
}

static void set_oldest(struct stored_chain *chain, const struct preblock_record *record)
{
    chain->oldest = preblock_tagged_index(&record->header);
    chain->oldest_round = record->header.round;
    chain->lowest_round = lowest_round(record);
}

static void note_record(struct storage *storage, const struct preblock_record *record)
{
    struct stored_chain *chain = &storage->now.chains[record->header.namespace];

    if (stored_chain_is_empty(chain)) set_oldest(chain, record);
    chain->newest = u64_max(chain->newest, preblock_tagged_index(&record->header));
    chain->count++;
    chain->bytes += storage_log_bytes(record);
    chain->meta_bytes += meta_bytes(storage, record);
    storage->newest_round = u64_max(storage->newest_round, record->header.round);
}

static void note_executed(struct batch_log *log, const struct preblock_record *record)
{
    for (uint32_t i = 0; i < record->batches_count; i++) {
        const struct preblock_batch batch = preblock_record_batch(record, i);
        batch_log_note_executed(log, &batch.digest, record->header.round, record->header.round);
    }
}

/* The pre-blocks between a chain's newest one and the index `next` are not in this store. */
static void note_hole(struct storage *storage, uint64_t next)
{
    const struct stored_chain *chain = &storage->now.chains[tagged_namespace(next)];

    if (!stored_chain_is_empty(chain)) stored_holes_add(&storage->holes, chain->newest + 1, next);
}

static void note_found(struct storage *storage, const struct preblock_record *record)
{
    note_hole(storage, preblock_tagged_index(&record->header));
    note_record(storage, record);
    note_executed(storage->log, record);
    if (record->header.namespace == 0 && record->header.round < storage->swept_round)
        storage->swept_index = record->header.index + 1;
}

/* After a start from a checkpoint, a chain goes on above the checkpoint's pre-block. */
static void note_ends(struct storage *storage)
{
    uint8_t key[CORE_KEY_BYTES_MAX];
    round_t oldest = UINT64_MAX;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct stored_chain *chain = &storage->now.chains[ns];
        const uint64_t made = store_number(storage->store, meta_key_of(key, META_PREBLOCK, ns));

        if (!stored_chain_is_empty(chain)) oldest = u64_min(oldest, chain->oldest_round);
        note_hole(storage, tagged(ns, made + 1));
    }
    batch_log_note_round(storage->log, store_number(storage->store, META_ORDERING));
    batch_log_note_start(storage->log, oldest == UINT64_MAX ? 0 : oldest);
}

static round_t prunable_round(struct store *store, round_t newest, bool owes_nothing);

static uint32_t count_lost(struct batch_log *log, const struct preblock_record *record)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < record->batches_count; i++) {
        const struct preblock_batch batch = preblock_record_batch(record, i);

        count += !batch_log_has(log, &batch.digest);
    }
    return count;
}

enum status storage_read_preblocks(struct store *store,
                                   struct batch_log *log,
                                   struct storage *storage,
                                   struct lost_batches **lost,
                                   char *ret_error)
{
    const round_t recent = prunable_round(store, store_number(store, META_CUT), false);
    struct store_cursor *cursor =
        store_cursor_open(store, TABLE_PREBLOCKS, (struct bytes){NULL, 0});
    struct bytes key;
    struct bytes value;
    uint64_t last = 0;
    enum status status = OK;

    while (status == OK && store_cursor_next(cursor, &key, &value)) {
        struct preblock_record record;
        status = preblock_record_open(&record, value);
        if (status != OK) break;
        if (storage != NULL) note_found(storage, &record);
        const uint32_t count = count_lost(log, &record);
        if (count > 0)
            lost_add(lost, preblock_tagged_index(&record.header), count,
                     record.header.round >= recent);
        last = record.header.index;
    }
    const enum status cursor_status = store_cursor_close(cursor);
    if (status == OK) status = cursor_status;
    if (status == OK) return OK;
    return store_refuse(ret_error, status, "pre-block %llu: %s%s", (unsigned long long)last + 1,
                        status_text(status),
                        status == ERR_IO ? ": the reason is in the log" : ", start with --rejoin");
}

enum status storage_retain_start(struct storage *storage, char *ret_error)
{
    storage->swept_round = store_number(storage->store, META_SWEPT);
    const enum status status =
        storage_read_preblocks(storage->store, storage->log, storage, &storage->lost, ret_error);

    if (status == OK) note_ends(storage);
    return status;
}

/* The next pre-block that the batch makes; false: no more. */
static bool next_made(struct preblock_record *ret_record,
                      const struct store_batch *batch,
                      size_t *offset)
{
    struct store_change change;

    while (store_batch_next(batch, &change, offset)) {
        if (change.kind != STORE_PUT || change.table != TABLE_PREBLOCKS) continue;
        if (preblock_record_open(ret_record, change.value) == OK) return true;
    }
    return false;
}

bool storage_retain_note(struct storage *storage, const struct store_batch *batch)
{
    struct preblock_record record;
    size_t offset = 0;
    bool any = false;

    while (next_made(&record, batch, &offset)) {
        note_record(storage, &record);
        any = true;
    }
    return any;
}

void storage_note_executed(struct batch_log *log, const struct store_batch *batch)
{
    struct preblock_record record;
    size_t offset = 0;

    while (next_made(&record, batch, &offset))
        note_executed(log, &record);
}

/* ---- forgetting ------------------------------------------------------------------------------ */

bool storage_has_retain(const struct storage *storage)
{
    return storage->retains.first != NULL;
}

/* Sets the round below which no namespace needs the log, and returns the same for the certificates of vertices. */
static round_t update_oldest_round(struct storage *storage)
{
    round_t oldest = storage->now.prunable_round;
    round_t lowest = u64_minus(oldest, GC_DEPTH);

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct stored_chain *chain = &storage->now.chains[ns];

        if (stored_chain_is_empty(chain)) continue;
        oldest = u64_min(oldest, chain->oldest_round);
        /* Other namespaces list no vertices. They keep their rounds only for peers that catch up. */
        lowest = u64_min(lowest, u64_max(chain->lowest_round, ns > 0 ? storage->swept_round : 0));
    }
    storage->oldest_round = oldest;
    return lowest;
}

/* Deletes the pre-blocks below `index`, and the certificates of vertices below `round`. */
static void forget_below(struct storage *storage, uint64_t index, round_t round)
{
    static const enum core_table by_index[] = {TABLE_PREBLOCKS, TABLE_PREBLOCK_CERTIFICATES,
                                               TABLE_ATTESTATIONS};
    uint8_t memory[CORE_KEY_BYTES_MAX];
    const struct bytes key = number_key(memory, index);

    for (size_t i = 0; i < sizeof by_index / sizeof by_index[0]; i++) {
        store_batch_delete_below(storage->retain_batch, by_index[i], key);
    }
    const size_t len = key_of_slot(memory, round, 0);
    store_batch_delete_below(storage->retain_batch, TABLE_CERTIFICATES,
                             (struct bytes){memory, len});
    storage->swept_round = u64_max(storage->swept_round, round);
}

/* Rounds of the oldest and the newest final checkpoint; 0 when there is none. A node that starts from it needs
 * what came after. */
static round_t checkpoint_round(struct store *store, round_t *ret_newest)
{
    struct store_cursor *cursor =
        store_cursor_open(store, TABLE_CHECKPOINTS, (struct bytes){NULL, 0});
    struct checkpoint_proof proof;
    struct bytes key;
    struct bytes value;
    round_t round = 0;

    *ret_newest = 0;
    while (store_cursor_next(cursor, &key, &value) && checkpoint_row_read(&proof, value) == OK) {
        if (proof.quorum.count == 0 && round == 0) break;
        if (round == 0) round = proof.checkpoint.round;
        if (proof.quorum.count > 0) *ret_newest = proof.checkpoint.round;
    }
    return store_cursor_close(cursor) == OK ? round : 0;
}

uint32_t storage_read_executed(struct storage *storage, struct executed *ret_executed)
{
    uint8_t key[CORE_KEY_BYTES_MAX];
    struct ordering_record record;
    uint8_t *bytes = NULL;
    size_t len = 0;
    uint32_t count = 0;
    round_t unused;

    if (store_get(storage->store, &bytes, &len, TABLE_ORDERING,
                  number_key(key, checkpoint_round(storage->store, &unused))) == OK &&
        ordering_record_open(&record, (struct bytes){bytes, len}) == OK &&
        record.executed_count == storage->committee->count) {
        struct reader reader = reader_make(record.executed.data, record.executed.len);

        while (count < record.executed_count)
            executed_decode(&ret_executed[count++], &reader);
    }
    free(bytes);
    return count;
}

/* Pre-blocks from here on stay, and with them certificates and batches of their time: for who starts from a
 * checkpoint, and for what is owed. */
static round_t needed_round(struct store *store, bool owes_nothing)
{
    round_t newest;
    const round_t oldest = checkpoint_round(store, &newest);
    const round_t owed = owes_nothing ? UINT64_MAX : store_number(store, META_OWED);

    /* A node that was away has missed checkpoints. Its older one is then of no use to a peer. */
    return u64_min(u64_max(oldest, u64_minus(newest, CHECKPOINT_INTERVAL)), owed);
}

static round_t prunable_round(struct store *store, round_t newest, bool owes_nothing)
{
    return u64_min(needed_round(store, owes_nothing), u64_minus(newest, RETAIN_ROUNDS_MIN));
}

/* Moves past the chain's oldest pre-block, which is `record`. `next` follows it; NULL: none does. An idle chain must not
 * keep the log, so it can lose its last pre-block, whose header the checkpoint has. */
static bool pass_oldest(struct storage *storage,
                        const struct preblock_record *record,
                        const struct preblock_record *next)
{
    struct stored_chain *chain = &storage->now.chains[record->header.namespace];

    if (record->header.round >= storage->now.prunable_round) return false;
    chain->count = u64_minus(chain->count, 1);
    chain->meta_bytes = u64_minus(chain->meta_bytes, meta_bytes(storage, record));
    chain->bytes = u64_minus(chain->bytes, storage_log_bytes(record));
    chain->oldest++;
    if (next != NULL) set_oldest(chain, next);
    return true;
}

/* Goes from the oldest pre-block towards the mark for about SLICE_BATCHES batches. True when there
 * is nothing more to do for this mark. */
static bool forget_some(struct storage *storage, const struct stored_chain *chain, uint64_t mark)
{
    struct preblock_record record;
    uint8_t *bytes = NULL;
    bool done = stored_chain_is_empty(chain) || mark <= chain->oldest ||
                read_record(storage, &record, &bytes, chain->oldest) != OK;

    for (uint32_t batches = 0; !done && batches < SLICE_BATCHES;) {
        const bool is_last = chain->oldest == chain->newest;
        const uint64_t next_index = stored_holes_skip(&storage->holes, chain->oldest + 1);
        struct preblock_record next = {0};
        uint8_t *next_bytes = NULL;

        done = (!is_last && read_record(storage, &next, &next_bytes, next_index) != OK) ||
               !pass_oldest(storage, &record, is_last ? NULL : &next) || is_last ||
               chain->oldest >= mark;
        batches += record.batches_count + 1;
        free(bytes);
        bytes = next_bytes;
        record = next;
    }
    free(bytes);
    return done;
}

static const struct stored_chain *chain_of(const struct storage *storage, uint64_t index)
{
    CHECK(tagged_namespace(index) < NAMESPACES_MAX);
    return &storage->now.chains[tagged_namespace(index)];
}

/* True when the request needs no further slice. */
static bool sweep_some(struct storage *storage, uint64_t rounds)
{
    const round_t end = u64_min(u64_minus(storage->now.prunable_round, GC_DEPTH),
                                u64_minus(storage->newest_round, rounds));

    return rounds == 0 || storage_sweep_slice(storage, end) ||
           ++storage->sweep_slices >= SWEEP_SLICES_MAX;
}

void storage_retain_slice(struct storage *storage)
{
    struct storage_request *request = storage->retains.first;

    if (request == NULL || storage->failed) return;
    const struct stored_chain *chain = chain_of(storage, request->index);
    const uint64_t before = chain->oldest;

    storage->owes_nothing |= request->owes_nothing;
    storage->newest_round = u64_max(storage->newest_round, store_number(storage->store, META_CUT));
    storage->now.prunable_round =
        prunable_round(storage->store, storage->newest_round, storage->owes_nothing);
    storage->retain_done =
        forget_some(storage, chain, request->index) && sweep_some(storage, request->rounds);
    const round_t lowest = update_oldest_round(storage);
    if (chain->oldest <= before) return;
    forget_below(storage, chain->oldest, lowest);
    lost_forget(storage->lost, before, chain->oldest);
    storage_publish_commits(storage); /* before a read can fail for this deletion */
}

void storage_retain_committed(struct storage *storage)
{
    if (storage->retains.first == NULL || !(storage->retain_done || storage->failed)) return;
    struct storage_request *request = request_queue_pop(&storage->retains);
    storage->retain_done = false;
    storage->sweep_slices = 0;
    storage_tell(storage, NULL);
    request->index = chain_of(storage, request->index)->oldest;
    storage_publish_commits(storage);
    storage_complete(storage, request, storage->failed ? ERR_IO : OK);
}
