/* What a member checks before it votes for an end. The tail is the pre-blocks that only a peer's word vouches for. */
#include <inttypes.h>
#include <stdlib.h>

#include "common/crypto/hash_pages.h"
#include "consensus/migration/internal.h"

enum status migration_check_ancestor(const struct migration *migration,
                                     const struct preblock *last,
                                     const struct preblock *end,
                                     struct error_line *error)
{
    bool is_ancestor = last->index < end->index || end_is_same(last, end);
    struct digest digest;
    struct runs runs;
    enum status status = runs_open(&runs, migration, error);

    if (status == OK && last->index > 0 && last->index < end->index &&
        runs_have(&runs, last->index + 1)) {
        status = runs_read(&runs, last->index + 1, error);
        preblock_digest(&digest, last);
        is_ancestor = digest_equal(&digest, &runs.header.previous);
    }
    runs_close(&runs);
    if (status != OK || is_ancestor) return status;
    return error_line_set(error, ERR_CONFLICT,
                          "pre-block %" PRIu64 " is not on the chain that ends at %" PRIu64,
                          last->index, end->index);
}

struct tail {
    struct runs runs;
    uint64_t first;       /* of the tail */
    round_t lowest_round; /* of its vertices */

    struct digest_index *executed; /* batch digest -> round_t of its last pre-block */
    round_t repeated;              /* the highest of these among the present vertex's batches */
    bool has_duplicate;
    struct header last_vertex;
    struct certificate leader;
};

static void note_round(void *context,
                       const struct certificate *vertex,
                       uint32_t batches,
                       uint32_t transactions,
                       uint64_t bytes)
{
    struct tail *tail = context;

    (void)batches, (void)transactions, (void)bytes;
    tail->lowest_round = u64_min(tail->lowest_round, vertex->header.round);
}

static enum status find_tail(struct tail *tail, uint64_t own_index, struct error_line *error)
{
    for (; tail->first - 1 > own_index; tail->first--) {
        const enum status status = runs_read(&tail->runs, tail->first - 1, error);

        if (status != OK || tail->runs.subdag.preblock_certificate.len > 0) return status;
        content_read(tail->runs.subdag.bytes,
                     &(struct content_reader){.on_vertex = note_round, .context = tail});
    }
    return OK;
}

/* From where on earlier pre-blocks may have the tail's vertices or batches. */
static enum status find_start(struct tail *tail, uint64_t *ret_index, struct error_line *error)
{
    for (*ret_index = tail->first; *ret_index > 1;) {
        const enum status status = runs_read(&tail->runs, --*ret_index, error);

        if (status != OK || !legacy_is_duplicate(tail->runs.header.round, tail->lowest_round))
            return status;
    }
    return OK;
}

static void note_batch(void *context, struct bytes batch)
{
    struct tail *tail = context;
    struct digest digest;

    hash_pages_root(&digest, batch.data, batch.len);
    round_t *round = digest_index_get(tail->executed, &digest);
    if (round == NULL) {
        round = calloc(1, sizeof *round);
        CHECK(round != NULL);
        digest_index_add(tail->executed, &digest, round);
    }
    tail->repeated = u64_max(tail->repeated, *round);
    *round = tail->runs.header.round;
}

static void note_vertex(void *context,
                        const struct certificate *vertex,
                        uint32_t batches,
                        uint32_t transactions,
                        uint64_t bytes)
{
    struct tail *tail = context;

    (void)batches, (void)transactions, (void)bytes;
    tail->has_duplicate |=
        tail->repeated > 0 && legacy_is_duplicate(tail->repeated, vertex->header.round);
    tail->repeated = 0;
    tail->last_vertex = vertex->header;
}

/* What a verifier leaves to the pre-block certificate, of the pre-block just read. NULL: nothing is wrong. */
static const char *find_fault(struct tail *tail, uint64_t previous_timestamp, bool is_end)
{
    const struct runs *runs = &tail->runs;
    struct digest last;

    content_read(runs->subdag.bytes, &(struct content_reader){.on_batch = note_batch,
                                                              .on_vertex = note_vertex,
                                                              .context = tail});
    if (runs->header.index < tail->first) return NULL;
    CHECK(subdag_read_certificate(&tail->leader, runs->subdag.leader) == OK);
    header_digest(&last, &tail->last_vertex);
    if (!subdag_is_legacy(runs->subdag.leader)) return "it is not of release " LEGACY_RELEASE;
    if (tail->has_duplicate) return "it repeats a batch";
    if (runs->header.timestamp != u64_max(previous_timestamp + 1, tail->leader.header.created_at))
        return "its timestamp is not its leader's";
    return is_end && !digest_equal(&last, &runs->header.leader) ? "its sub-DAG is incomplete"
                                                                : NULL;
}

static enum status check_range(struct tail *tail,
                               const struct committee *committee,
                               struct range range,
                               struct error_line *error)
{
    struct verify *verify = verify_open(committee);
    struct verify_item item = {0};
    char text[VERIFY_TEXT_BYTES];
    enum status status = OK;

    for (uint64_t index = range.begin; status == OK && index < range.end; index++) {
        const uint64_t previous_timestamp = item.preblock.timestamp;

        status = runs_read(&tail->runs, index, error);
        if (status != OK) break;
        const char *fault = verify_next(verify, &item, text, tail->runs.subdag.bytes, false) != OK
                                ? text
                                : find_fault(tail, previous_timestamp, index + 1 == range.end);
        if (fault != NULL)
            status = error_line_set(error, ERR_CONFLICT, "pre-block %" PRIu64 ": %s", index, fault);
    }
    verify_close(verify);
    return status;
}

static void free_round(void *context, void *round)
{
    (void)context;
    free(round);
}

enum status migration_check_tail(const struct migration *migration,
                                 const struct preblock *end,
                                 struct error_line *error)
{
    struct tail *tail = calloc(1, sizeof *tail);
    struct range range = {.end = end->index + 1};

    CHECK(tail != NULL);
    tail->first = range.end;
    tail->lowest_round = UINT64_MAX;
    tail->executed = digest_index_new();
    enum status status = runs_open(&tail->runs, migration, error);
    if (status == OK) status = find_tail(tail, migration->own.last.index, error);
    if (status == OK && tail->first < range.end) {
        status = find_start(tail, &range.begin, error);
        if (status == OK)
            status = check_range(tail, lineage_first(migration->lineage), range, error);
    }
    runs_close(&tail->runs);
    digest_index_each(tail->executed, free_round, NULL);
    digest_index_free(tail->executed);
    free(tail);
    return status;
}

enum status migration_vote(struct migration *migration,
                           const struct preblock *end,
                           const struct secret_key *key,
                           struct error_line *error)
{
    struct end_vote *vote = &migration->votes.of[migration->self];
    struct runs runs;
    enum status status = runs_open(&runs, migration, error);

    CHECK(authority_set_is_empty(&migration->votes.voters));
    migration->votes.end = *end;
    migration->is_tail_checked = true;
    end_votes_sign(&migration->votes, lineage_first(migration->lineage), migration->self, key);
    while (status == OK && vote->count < END_ATTESTATIONS_MAX) {
        const uint64_t index = u64_minus(end->index, (uint64_t)vote->count * migration->span);

        if (!runs_have(&runs, index)) break;
        status = runs_read(&runs, index, error);
        if (status == OK)
            crypto_sign(&vote->attestations[vote->count++], SCOPE_PREBLOCK, &runs.digest, key);
    }
    runs_close(&runs);
    return status == OK ? migration_save(migration, error) : status;
}
