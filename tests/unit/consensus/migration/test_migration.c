/* The choice of the end, votes, and a faulty member that invents the last pre-blocks of release 5b4c319. */
#include <ftw.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/crypto/hash_pages.h"
#include "common/file.h"
#include "consensus/migration/internal.h"
#include "tests/unit/unit.h"

#define MEMBERS 4u

static struct committee committee;
static struct secret_key keys[MEMBERS];
static struct migration migration;
static struct error_line error;
static char directory[64];

static int set_up(void **state)
{
    (void)state;
    committee = (struct committee){.count = MEMBERS};
    for (uint8_t i = 0; i < MEMBERS; i++) {
        crypto_key_pair(&committee.members[i].network_key, &keys[i], (uint8_t[32]){i, 1});
        crypto_key_pair(&committee.members[i].key, &keys[i], (uint8_t[32]){i, 2});
        committee.members[i].stake = 1;
    }
    assert_int_equal(committee_finish(&committee), OK);
    snprintf(directory, sizeof directory, "migration-XXXXXX");
    migration = (struct migration){
        .directory = mkdtemp(directory), .lineage = lineage_new(&committee), .span = 2};
    return 0;
}

static int remove_entry(const char *path, const struct stat *stat, int kind, struct FTW *walk)
{
    (void)stat, (void)kind, (void)walk;
    return remove(path);
}

static int tear_down(void **state)
{
    (void)state;
    lineage_free(migration.lineage);
    return nftw(directory, remove_entry, 4, FTW_DEPTH);
}

/* A pre-block of one vertex of member 0, with one transaction. */
struct plan {
    round_t round;
    uint8_t transaction;
    uint64_t late_ms;
    bool is_todays;    /* certificate */
    bool has_identity; /* its batch */
    bool is_cut;       /* its leader comes later */
    bool is_forged;    /* member 0 makes all signatures */
};

static struct digest certify(struct certificate *certificate, const struct plan *plan)
{
    struct digest digest;
    struct signature signature;

    header_digest(&digest, &certificate->header);
    certificate_begin(certificate, &committee);
    for (authority_t i = plan->is_todays ? 0 : 1; i < MEMBERS; i++) {
        crypto_sign(&signature, SCOPE_HEADER, &digest, &keys[plan->is_forged ? 0 : i]);
        certificate_add(certificate, i, &signature, NULL);
    }
    if (!plan->is_todays) certificate->paths.depth = SUBDAG_NO_PATHS;
    return digest;
}

/* Advances `last`. The bytes are valid until the next call. */
static struct bytes make(struct preblock *last, struct plan plan)
{
    static struct certificate vertex, leader;
    static uint8_t memory[4096];
    uint8_t content[32];
    struct writer batch = writer_make(content, sizeof content),
                  item = writer_make(memory, sizeof memory);

    vertex.header = (struct header){.round = plan.round,
                                    .created_at = 1000 * plan.round,
                                    .payload_count = 1,
                                    .payload = {{.id.number = 1}}};
    batch_append(&batch, &plan.transaction, 1);
    if (plan.has_identity) batch_finish(&batch, &vertex.header.payload[0].id);
    hash_pages_root(&vertex.header.payload[0].digest, content, batch.len);
    leader.header = vertex.header;
    leader.header.round += plan.is_cut;
    (void)certify(&vertex, &plan);
    struct preblock next = {.index = last->index + 1,
                            .previous = committee.digest,
                            .leader = certify(&leader, &plan),
                            .round = leader.header.round,
                            .timestamp = u64_max(last->timestamp + 1, leader.header.created_at) +
                                         plan.late_ms,
                            .batches = 1,
                            .transactions = 1,
                            .bytes = batch.len};
    if (last->index > 0) preblock_digest(&next.previous, last);
    preblock_manifest(&next.payload, &vertex.header.payload[0].digest, 1);
    subdag_write_start(&item, next.index, &leader);
    subdag_write_certificate(&item, &vertex);
    subdag_write_payload(&item, &(uint32_t){(uint32_t)batch.len}, 1);
    subdag_write_batch(&item, writer_view(&batch));
    subdag_write_end(&item, &next, NULL);
    *last = next;
    return writer_view(&item);
}

static struct preblock store_after(struct preblock last, struct plan plan)
{
    static struct run run;
    struct runs runs;

    run.items[0] = make(&last, plan);
    run.range = (struct range){last.index, last.index + 1};
    assert_int_equal(runs_open(&runs, &migration, &error), OK);
    assert_int_equal(catalog_add_run(runs.catalog, &run, &error), OK);
    runs_close(&runs);
    return last;
}

static void old_formats_verify_only_unmixed_and_first(void **state)
{
    const struct {
        struct plan plan;
        enum status status;
    } steps[] = {
        {{.round = 1}, OK},
        {{.round = 2, .is_forged = true}, ERR_SIGNATURE},
        {{.round = 2, .has_identity = true}, ERR_MALFORMED},
        {{.round = 2, .is_todays = true}, ERR_MALFORMED},
        {{.round = 2, .is_todays = true, .has_identity = true}, OK},
        {{.round = 3}, ERR_QUORUM},
    };
    struct verify *verify = verify_open(&committee);
    struct verify_item item = {0};

    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        struct preblock last = item.preblock;

        assert_int_equal(verify_next(verify, &item, error.text, make(&last, steps[i].plan), false),
                         steps[i].status);
    }
    verify_close(verify);
}

static void an_invented_tail_is_refused(void **state)
{
    const struct {
        struct plan plan;
        const char *fault;
    } tails[] = {
        {{.round = 121, .transaction = 4}, NULL},
        {{.round = 121, .transaction = 1}, NULL}, /* submitted again, much later */
        {{.round = 121, .transaction = 2}, "repeats a batch"},
        {{.round = 120, .transaction = 3}, "exported before"},
        {{.round = 1, .transaction = 1}, "round goes back"},
        {{.round = 121, .late_ms = 1}, "timestamp"},
        {{.round = 121, .is_cut = true}, "incomplete"},
        {{.round = 121, .is_forged = true}, "bad signature"},
        {{.round = 121, .is_todays = true, .has_identity = true}, "not of release"},
    };
    struct preblock *own = &migration.own.last;

    (void)state;
    *own = store_after(*own, (struct plan){.round = 1, .transaction = 1});
    *own = store_after(*own, (struct plan){.round = 100, .transaction = 2});
    *own = store_after(*own, (struct plan){.round = 120, .transaction = 3});
    for (size_t i = 0; i < sizeof tails / sizeof tails[0]; i++) {
        const struct preblock end = store_after(*own, tails[i].plan);

        assert_int_equal(migration_check_tail(&migration, &end, &error),
                         tails[i].fault == NULL ? OK : ERR_CONFLICT);
        if (tails[i].fault != NULL) assert_non_null(strstr(error.text, tails[i].fault));
    }
}

static void a_longer_chain_does_not_replace_a_reported_preblock(void **state)
{
    const struct preblock first = store_after(migration.own.last, (struct plan){.round = 1});
    const struct preblock served = store_after(first, (struct plan){.round = 2, .transaction = 1});
    const struct preblock other = store_after(first, (struct plan){.round = 3, .transaction = 2});
    const struct preblock end = store_after(other, (struct plan){.round = 4, .transaction = 3});

    (void)state;
    assert_int_equal(migration_check_ancestor(&migration, &first, &end, &error), OK);
    assert_int_equal(migration_check_ancestor(&migration, &served, &end, &error), ERR_CONFLICT);
    assert_int_equal(migration_check_ancestor(&migration, &served, &other, &error), ERR_CONFLICT);
    assert_int_equal(migration_check_ancestor(&migration, &served, &first, &error), ERR_CONFLICT);
}

/* For each member its last index, and 's' if it is settled; "--": no report. Returns the end's index, or -1. */
static int choose(const char *text, uint64_t without)
{
    struct end_reports reports = {0};
    struct authority_set basis;

    for (authority_t i = 0; i < MEMBERS; i++) {
        const char *word = text + (size_t)3 * i;

        if (word[0] == '-') continue;
        authority_set_add(&reports.known, i);
        reports.of[i] = (struct end_report){.last.index = (uint64_t)(word[0] - '0'),
                                            .is_settled = word[1] == 's'};
    }
    const struct preblock *end =
        end_choose(&basis, &reports, &committee, &(struct authority_set){{without}});
    return end == NULL ? -1 : (int)end->index;
}

static void the_end_needs_all_reports_or_a_settled_quorum(void **state)
{
    (void)state;
    assert_int_equal(choose("5  7  5  2s", 0), 7);
    assert_int_equal(choose("5s 5s 5  --", 0), -1);
    assert_int_equal(choose("5s 5s 4s --", 0), -1);
    assert_int_equal(choose("5s 5s 5s --", 0), 5);
    assert_int_equal(choose("9s 5s 5s 5s", 0), 5);
    assert_int_equal(choose("0s 0s 0s --", 0), 0);
    assert_int_equal(choose("9  5  6  5 ", 1), 6);
    assert_int_equal(choose("-- -- 6  5 ", 3), -1);
}

/* Members of earlier releases use the same spans, and their votes must make certificates together. */
static void the_span_shrinks_with_the_quorum(void **state)
{
    static const uint32_t spans[][2] = {{4, 20}, {22, 20}, {23, 19}, {40, 15}, {65, 7}, {86, 1}};
    struct committee equal = {0};

    (void)state;
    for (size_t i = 0; i < AUTHORITIES_MAX; i++)
        equal.members[i].stake = 1;
    for (size_t i = 0; i < sizeof spans / sizeof spans[0]; i++) {
        equal.count = spans[i][0];
        equal.quorum = equal.count - (equal.count - 1) / 3;
        assert_int_equal(migration_span(&equal), spans[i][1]);
    }
    /* 86 members again, but the first one is a quorum alone, and the last in the order of stakes. */
    equal.members[0].stake = 1000;
    equal.quorum = 724;
    assert_int_equal(migration_span(&equal), 1);
}

static void votes_certify_each_span_of_a_long_tail(void **state)
{
    struct preblock end = {0};
    struct runs runs;

    (void)state;
    for (uint8_t i = 1; i <= 5; i++)
        end = store_after(end, (struct plan){.round = i, .transaction = i});
    for (migration.self = 0; migration.self < 3; migration.self++) {
        migration.votes.voters.words[0] = 0;
        assert_int_equal(migration_vote(&migration, &end, &keys[migration.self], &error), OK);
    }
    migration.votes.voters.words[0] = 7;
    migration.votes.of[1].attestations[2].bytes[0] ^= 1;
    struct verify *verify = verify_open(&committee);
    assert_int_equal(runs_open(&runs, &migration, &error), OK);
    assert_int_equal(runs_certify(&runs, &migration, &error), OK);
    for (uint64_t index = 1; index <= 5; index++) {
        struct verify_item item;

        assert_int_equal(runs_read(&runs, index, &error), OK);
        assert_int_equal(verify_next(verify, &item, error.text, runs.subdag.bytes, false), OK);
        assert_int_equal(item.certified, index == 3 || index == 5);
    }
    runs_close(&runs);
    verify_close(verify);
}

static bool is_decision(const uint8_t *data, size_t len)
{
    static struct end_votes votes;
    struct reader reader = reader_make(data, len);

    end_votes_decode(&votes, &reader);
    return reader_done(&reader) && end_votes_are_quorum(&votes, &committee) &&
           end_votes_are_valid(&votes, &committee);
}

static void changed_votes_and_old_attestations_decide_nothing(void **state)
{
    struct end_votes *votes = &migration.votes;
    uint8_t memory[1024];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    (void)make(&votes->end, (struct plan){.round = 1});
    for (authority_t i = 0; i < 3; i++) {
        assert_false(end_votes_are_quorum(votes, &committee));
        end_votes_sign(votes, &committee, i, &keys[i]);
    }
    end_votes_encode(&writer, votes);
    assert_true(is_decision(memory, writer.len));
    for (size_t i = 0; i < writer.len; i++) {
        assert_false(is_decision(memory, i));
        memory[i] ^= 0x41;
        assert_false(is_decision(memory, writer.len));
        memory[i] ^= 0x41;
    }
    votes->of[0].signature = votes->of[0].attestations[0];
    assert_false(end_votes_are_valid(votes, &committee));
}

static void a_start_deletes_a_tail_that_was_not_voted_for(void **state)
{
    enum store_mode mode = STORE_EXISTING;
    struct runs runs;

    (void)state;
    migration.stage = MIGRATION_WAITING;
    migration.own.last = store_after(migration.own.last, (struct plan){.round = 1});
    for (int votes = 0; votes < 2; votes++) {
        const struct preblock end = store_after(migration.own.last, (struct plan){.round = 2});

        assert_int_equal(votes ? migration_vote(&migration, &end, &keys[0], &error)
                               : migration_save(&migration, &error),
                         OK);
        migration.votes.voters.words[0] = 0;
        /* This directory has no old store, which the last step of a start looks for. */
        assert_int_equal(migration_open(&migration, &mode, &error), ERR_CONFIG);
        assert_non_null(strstr(error.text, "release-5b4c319 is missing"));
        assert_int_equal(migration.votes.voters.words[0], votes);
        assert_int_equal(runs_open(&runs, &migration, &error), OK);
        assert_true(runs_have(&runs, 1));
        assert_int_equal(runs_have(&runs, 2), votes);
        runs_close(&runs);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void only_pending_batches_of_a_pruned_store_are_carried(void **state)
{
    static struct old_store store = {.oldest.timestamp = 100};
    struct old_batch log[] = {
        {.header.created_at = 10},                        /* in a pruned pre-block */
        {.header.created_at = 20, .executed = 5},         /* named again, so in a kept one */
        {.header.created_at = 30, .is_named_late = true}, /* has waited all the time */
        {.header.created_at = 100},                       /* in a pruned pre-block */
        {.header.created_at = 101},                       /* overtaken by the next */
        {.header.created_at = 102, .executed = 9},
        {.header.created_at = 50}, /* after the clock was set back */
    };
    const bool is_pending[] = {false, false, true, false, true, false, true};
    const size_t count = sizeof log / sizeof log[0];

    (void)state;
    for (size_t i = 0; i + 1 < count; i++)
        log[i].next_own = &log[i + 1];
    store.log.first_own = log;
    carry_exclude_pruned(&store);
    assert_int_equal(log[0].executed, 0);
    store.is_pruned = true;
    carry_exclude_pruned(&store);
    store.log.first_own = NULL;
    for (size_t i = 0; i < count; i++)
        assert_int_equal(log[i].executed == 0, is_pending[i]);
}

static void a_pruned_batch_with_a_future_date_is_not_carried(void **state)
{
    static struct old_store store = {.is_pruned = true, .oldest.timestamp = 100};
    static struct old_batch pending = {.header.created_at = 9002};
    static struct old_batch named = {
        .header.created_at = 9001, .is_named_early = true, .next_own = &pending};
    static struct old_batch earlier = {.header.created_at = 9000, .next_own = &named};

    (void)state;
    store.log.first_own = &earlier;
    carry_exclude_pruned(&store);
    assert_true(earlier.executed > 0 && named.executed > 0);
    assert_int_equal(pending.executed, 0);
}

static void put_meta(struct store *meta, struct bytes name, uint64_t sequence, const void *digest)
{
    struct store_batch *batch = store_batch_new();
    uint8_t memory[40];
    struct writer row = writer_make(memory, sizeof memory);

    writer_u64(&row, sequence);
    if (digest != NULL) writer_copy(&row, digest, sizeof(struct digest));
    store_batch_put(batch, TABLE_META, name, writer_view(&row));
    assert_int_equal(store_commit(meta, &batch, 1), OK);
    store_batch_free(batch);
}

static void a_batch_after_a_start_from_a_checkpoint_is_carried(void **state)
{
    static struct old_store store = {.is_pruned = true,
                                     .oldest = {.index = 9, .round = 1000, .timestamp = 100},
                                     .report.last.round = 1199};
    static struct old_batch after = {.header.created_at = 99, .is_named_early = true};
    static struct old_batch before = {.header = {.digest = {{1}}}, .next_own = &after};
    const struct store_options options = {
        .directory = directory, .mode = STORE_INIT, .committee = &committee};

    (void)state;
    assert_int_equal(store_open(&store.meta, error.text, &options), OK);
    store.log = (struct old_log){.batches = digest_index_new(), .first_own = &before};
    digest_index_add(store.log.batches, &before.header.digest, &before);
    assert_null(old_store_find_first_after_restore(&store));

    /* The log had no own batch at this start, or no longer has those. */
    put_meta(store.meta, META_KEY("restored"), 7, NULL);
    assert_ptr_equal(old_store_find_first_after_restore(&store), &before);
    put_meta(store.meta, META_KEY("given_up"), 6, &before.header.digest);
    assert_ptr_equal(old_store_find_first_after_restore(&store), &before);
    put_meta(store.meta, META_KEY("given_up"), 7, &(struct digest){{2}});
    assert_ptr_equal(old_store_find_first_after_restore(&store), &before);

    put_meta(store.meta, META_KEY("given_up"), 7, &before.header.digest);
    store.first_after_restore = old_store_find_first_after_restore(&store);
    carry_exclude_pruned(&store);
    assert_true(before.executed > 0);
    assert_int_equal(after.executed, 0);

    store.report.last.round++; /* retention may have pruned */
    assert_null(old_store_find_first_after_restore(&store));
    store.oldest.index = 0; /* the row may not be written yet */
    store.report.last.round--;
    assert_null(old_store_find_first_after_restore(&store));
    digest_index_free(store.log.batches);
    store_close(store.meta);
}

/* Segment 0 of an old log, with zeros as its salt. Each character is an own batch, and the first byte of its digest. */
static void write_old_log(const char *batches)
{
    static uint8_t log[8 * LEGACY_LOG_PAGE] = "DBATHLOG\1";
    const size_t salt = sizeof(struct legacy_segment){0}.salt;
    struct digest checksum;
    char path[128];

    crypto_hash_one(&checksum, log, 24 + salt);
    memcpy(log + 24 + salt, &checksum, sizeof checksum);
    for (uint64_t at = LEGACY_LOG_PAGE; *batches != '\0'; at += LEGACY_LOG_PAGE) {
        const uint8_t head[72] = {'D', 'B',     'A',      'T',
                                  1,   [8] = 1, [28] = 1, [40] = (uint8_t)*batches++};
        const struct bytes parts[] = {
            {log + 20, salt + 4}, {(const uint8_t *)&at, sizeof at}, {head, sizeof head}};

        crypto_hash(&checksum, parts, 3);
        memcpy(log + at, head, sizeof head);
        memcpy(log + at + sizeof head, &checksum, 8);
    }
    (void)snprintf(path, sizeof path, "%s/batches", directory);
    (void)mkdir(path, 0700);
    (void)snprintf(path, sizeof path, "%s/batches/00000000.log", directory);
    assert_int_equal(file_write_atomic(path, &(struct bytes){log, sizeof log}, 1, FILE_CACHE), OK);
}

/* The old node sealed x again because its first copy was damaged, and started from a checkpoint before it sealed c. */
static void batches_between_two_copies_of_the_last_are_not_repeated(void **state)
{
    static struct old_store store = {.is_pruned = true, .oldest = {.index = 9, .timestamp = 100}};
    const struct store_options options = {
        .directory = directory, .mode = STORE_INIT, .committee = &committee};
    size_t count = 0;

    (void)state;
    assert_int_equal(store_open(&store.meta, error.text, &options), OK);
    write_old_log("xabxc");
    assert_int_equal(old_log_open(&store.log, directory, &error), OK);
    put_meta(store.meta, META_KEY("restored"), 7, NULL);
    put_meta(store.meta, META_KEY("given_up"), 7, &(struct digest){{'x'}});
    store.first_after_restore = old_store_find_first_after_restore(&store);
    carry_exclude_pruned(&store);
    for (const struct old_batch *batch = store.log.first_own; batch != NULL;
         batch = batch->next_own, count++)
        assert_int_equal(batch->executed == 0, batch->header.digest.bytes[0] == 'c');
    assert_int_equal(count, 4);
    old_log_close(&store.log);
    store_close(store.meta);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(batches_between_two_copies_of_the_last_are_not_repeated,
                                        set_up, tear_down),
        cmocka_unit_test(only_pending_batches_of_a_pruned_store_are_carried),
        cmocka_unit_test(a_pruned_batch_with_a_future_date_is_not_carried),
        TEST(a_batch_after_a_start_from_a_checkpoint_is_carried),
        TEST(old_formats_verify_only_unmixed_and_first),
        TEST(an_invented_tail_is_refused),
        TEST(a_longer_chain_does_not_replace_a_reported_preblock),
        TEST(the_end_needs_all_reports_or_a_settled_quorum),
        cmocka_unit_test(the_span_shrinks_with_the_quorum),
        TEST(votes_certify_each_span_of_a_long_tail),
        TEST(changed_votes_and_old_attestations_decide_nothing),
        TEST(a_start_deletes_a_tail_that_was_not_voted_for),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
