/* Goal: no store slows down with age. Method: each store gets so many simulated days of light traffic, once without a stop and once
 * with a restart every day. A new one gets only the data that it then has, at once. The aged ones may have at most twice its
 * files, and a start may read at most twice its bytes. The CPU times are printed, and not judged.
 *
 * Usage: test_store_age DAYS [STEPS_OF_A_DAY [STORE]] */
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "common/file.h"
#include "consensus/store/meta.h"
#include "devnet/l1/rollup_store.h"
#include "observer/archive/internal.h"
#include "sequencer/ahead/state_store.h"
#include "sequencer/calls/spent_log.h"
#include "sequencer/feeder/page_index.h"
#include "sequencer/outcomes/outcomes.h"
#include "tests/unit/consensus/store/storage_world.h"

#define DAY_MS UINT64_C(86400000)

/* Of a store that prunes. */
#define KEPT_STEPS 500u

/* That are timed together. Each flushes one write, and every fourth flush starts a compaction. */
#define RESTARTS 8u

/* What comes and goes at any age: files that wait for a merge, and the ends of the manifest and the log. */
#define SPARE_FILES 48u
#define SPARE_BYTES (192u * 1024u)

static uint64_t days, day_steps = 48;
static struct world *world;
static struct error_line error;
static uint64_t now_ms;

static struct digest digest_of(uint64_t step)
{
    struct digest digest;

    unit_random_bytes(&step, digest.bytes, sizeof digest.bytes);
    return digest;
}

/* ---- the observer's archive ------------------------------------------------------------------ */

static struct archive *archive;

static void open_archive(void)
{
    const struct archive_options options = {.directory = world->directory, .bytes_max = 1u << 31};

    assert_int_equal(archive_open(&archive, &options, &error), OK);
}

static void step_archive(uint64_t step)
{
    static const uint8_t subdag[2000] = {0x7a, 0xcd, 0x0f}; /* one unknown field */
    const struct verify_item item = {.preblock.index = step, .digest = digest_of(step)};

    assert_true(archive_add(archive, &item, (struct bytes){subdag, sizeof subdag}, now_ms));
    archive_note_head(archive, &(struct archive_head){(uint32_t)step, {step, step, step}}, now_ms);
    if (step % (day_steps / 4) != 0) return;
    do {
        archive_tend(archive, now_ms);
        while (archive->has_job && !archive->is_job_done)
            usleep(1000);
    } while (archive->small_files != NULL);
}

static void close_archive(void)
{
    assert_true(archive_close(archive));
}

/* ---- a member's metadata --------------------------------------------------------------------- */

static struct store *member;

static void open_member(void)
{
    struct store_options options = world_store_options(
        world, db_exists(world_path(world, "meta")) ? STORE_EXISTING : STORE_INIT);

    assert_int_equal(store_open(&member, world->error, &options), OK);
}

/* It keeps its history, and the votes of the last rounds. */
static void step_member(uint64_t step)
{
    static const uint8_t row[1000];
    struct store_batch *batch = store_batch_new();
    uint8_t key[CORE_KEY_BYTES_MAX], old[CORE_KEY_BYTES_MAX];

    store_batch_put(batch, TABLE_META, text_view("gc"), (struct bytes){row, 8});
    for (enum core_table table = TABLE_CHECKPOINTS; table <= TABLE_VOTES; table++) {
        store_batch_put(batch, table, (struct bytes){key, key_of_number(key, step)},
                        (struct bytes){row, table == TABLE_CERTIFICATES ? sizeof row : 200});
        if (!table_is_history(table) && step > 50 && step % 8 == 0)
            store_batch_delete_below(batch, table,
                                     (struct bytes){old, key_of_number(old, step - 50)});
    }
    assert_int_equal(store_commit(member, &batch, 1), OK);
    store_batch_free(batch);
    if (step % 16 == 0) store_reclaim(member);
}

static void close_member(void)
{
    store_close(member);
}

/* ---- the sequencer's three ------------------------------------------------------------------- */

static struct outcome_store *outcomes;
static struct outcome_header header;

static void open_outcomes(void)
{
    assert_int_equal(outcome_store_open(&outcomes, &header, world->directory, NULL, &error), OK);
}

static void step_outcomes(uint64_t step)
{
    struct outcome_row row = {.outcome = {.preblock = step, .hash = digest_of(step)}};

    row.place = place_of(&row.outcome, false);
    outcome_store_put(outcomes, &header, &row);
    row.place.preblock -= KEPT_STEPS;
    if (header.rows > KEPT_STEPS && outcome_store_get(&row, outcomes, row.place))
        outcome_store_remove(outcomes, &header, &row);
    outcome_store_commit(outcomes, &header);
}

static void close_outcomes(void)
{
    assert_null(outcome_store_failure(outcomes));
    outcome_store_close(outcomes);
}

static struct spent_log *calls;

static void open_calls(void)
{
    assert_int_equal(spent_log_open(&calls, world->directory, NULL, &error), OK);
}

static void step_calls(uint64_t step)
{
    const struct digest hash = digest_of(step);

    spent_log_add(calls, &(struct call_key){.minute = (uint32_t)step}, &hash, NULL);
    spent_log_commit(calls, KEPT_STEPS);
}

static void close_calls(void)
{
    assert_null(spent_log_failure(calls));
    spent_log_close(calls);
}

static struct durable *changed(const struct durable *before, uint64_t step)
{
    struct durable *after = before == NULL ? durable_new() : durable_snapshot(before);
    const struct digest value = digest_of(step);
    char path[32];

    (void)snprintf(path, sizeof path, "/account/%u", (unsigned)(step % KEPT_STEPS));
    durable_set(after, durable_path(path), (struct bytes){value.bytes, sizeof value.bytes});
    return after;
}

static struct state_store *states;
static struct saved_state saved;

static void open_state(void)
{
    states = state_store_new(world->directory);
    assert_int_equal(state_store_load(states, &saved, &error), OK);
}

static void step_state(uint64_t step)
{
    const struct saved_state after = {.view = changed(saved.view, step)};

    assert_int_equal(state_store_save(states, &saved, &after, &error), OK);
    saved_state_clear(&saved);
    saved = after;
}

static void close_state(void)
{
    saved_state_clear(&saved);
    state_store_close(states);
}

/* ---- the feeder's index ---------------------------------------------------------------------- */

static struct page_index *pages;

static void open_pages(void)
{
    assert_int_equal(page_index_open(&pages, world->directory, NULL, &error), OK);
}

static void step_pages(uint64_t step)
{
    const struct digest digest = digest_of(step);
    struct page_list oldest;
    uint32_t before;

    assert_true(page_index_add(pages, &before, step, &digest, 1, now_ms));
    page_index_set_last(pages, step);
    assert_true(page_index_next(pages, &oldest, 0));
    assert_int_equal(oldest.preblock, u64_max(1, u64_minus(step, KEPT_STEPS)));
    if (step > KEPT_STEPS) assert_true(page_index_drop(pages, oldest.preblock));
    free(oldest.digests);
}

static void close_pages(void)
{
    page_index_close(pages);
}

/* ---- the blocks of dsn-rollup ---------------------------------------------------------------- */

static struct rollup_store *rollup;
static struct rollup_identity identity;
static struct rollup_block *blocks[ROLLUP_BLOCKS_KEPT];
static size_t blocks_count;

static void keep_block(void *context, struct rollup_block *block)
{
    (void)context;
    if (blocks_count == ROLLUP_BLOCKS_KEPT) {
        rollup_block_close(blocks[0]);
        memmove(blocks, blocks + 1, sizeof blocks - sizeof(void *));
        blocks_count--;
    }
    blocks[blocks_count++] = block;
}

static void open_rollup(void)
{
    bool is_found;

    assert_int_equal(rollup_store_open(&rollup, &is_found, &identity, world->directory, keep_block,
                                       NULL, &error),
                     OK);
}

static void step_rollup(uint64_t step)
{
    const struct durable *before = blocks_count > 0 ? blocks[blocks_count - 1]->state : NULL;
    struct rollup_block *block = calloc(1, sizeof *block);

    assert_non_null(block);
    *block = (struct rollup_block){.level = (int32_t)step, .state = changed(before, step)};
    keep_block(NULL, block);
    if (before != NULL) assert_int_equal(rollup_store_append(rollup, block, before, &error), OK);
    if (before == NULL || rollup_store_is_long(rollup))
        assert_int_equal(rollup_store_begin(rollup, &identity, blocks, blocks_count, &error), OK);
}

static void close_rollup(void)
{
    while (blocks_count > 0)
        rollup_block_close(blocks[--blocks_count]);
    rollup_store_close(rollup);
}

/* ---- the comparison -------------------------------------------------------------------------- */

struct owner {
    const char *name;
    void (*open)(void);
    void (*step)(uint64_t step);
    void (*close)(void);
    bool prunes;
};

static struct owner owners[] = {
    {"archive", open_archive, step_archive, close_archive, false},
    {"member", open_member, step_member, close_member, false},
    {"outcomes", open_outcomes, step_outcomes, close_outcomes, true},
    {"calls", open_calls, step_calls, close_calls, true},
    {"state", open_state, step_state, close_state, true},
    {"pages", open_pages, step_pages, close_pages, false},
    {"rollup", open_rollup, step_rollup, close_rollup, true},
};
#define OWNERS (sizeof owners / sizeof *owners)

enum life { NEW, WITHOUT_STOP, RESTARTED };

struct cost {
    uint64_t files;
    uint64_t bytes_read;
};

static uint64_t files_counted;

static int count_file(const char *path, const struct stat *status, int flag, struct FTW *where)
{
    (void)path;
    (void)status;
    (void)where;
    files_counted += flag == FTW_F;
    return 0;
}

static uint64_t bytes_read(void)
{
    char text[512] = "";
    size_t len;

    assert_true(file_read(text, &len, sizeof text - 1, "/proc/thread-self/io"));
    return strtoull(text + strlen("rchar:"), NULL, 10);
}

static double cpu_ms(void)
{
    return (double)clock() * 1000 / CLOCKS_PER_SEC;
}

static struct cost live(const struct owner *owner, enum life life)
{
    static const char *const names[] = {"new", "without a stop", "restarted"};
    const uint64_t last = days * day_steps;

    world = world_open();
    now_ms = DAY_MS;
    owner->open();
    for (uint64_t step = life == NEW && owner->prunes ? last - KEPT_STEPS + 1 : 1; step <= last;
         step++) {
        if (life != NEW) now_ms += DAY_MS / day_steps;
        owner->step(step);
        if (life != RESTARTED || step % day_steps != day_steps / 2) continue;
        owner->close();
        owner->open();
    }
    owner->close();
    files_counted = 0;
    assert_int_equal(nftw(world->directory, count_file, 16, FTW_PHYS), 0);
    const uint64_t bytes_before = bytes_read();
    const double begun_ms = cpu_ms();
    owner->open();
    const double opened_ms = cpu_ms();
    const struct cost cost = {files_counted, bytes_read() - bytes_before};
    for (uint64_t step = last + 1; step <= last + RESTARTS; step++) {
        owner->step(step);
        owner->close();
        owner->open();
    }
    print_message(
        "%s, %s: %llu files; a start reads %llu kB in %.1f ms; a later restart takes %.1f ms\n",
        owner->name, names[life], (unsigned long long)cost.files,
        (unsigned long long)cost.bytes_read / 1000, opened_ms - begun_ms,
        (cpu_ms() - opened_ms) / RESTARTS);
    owner->close();
    world_close(world);
    return cost;
}

static void an_aged_store_costs_at_most_twice_a_new_one(void **state)
{
    const struct cost young = live(*state, NEW);
    const struct cost aged[] = {live(*state, WITHOUT_STOP), live(*state, RESTARTED)};

    for (size_t i = 0; i < 2; i++) {
        assert_in_range(aged[i].files, 1, 2 * young.files + SPARE_FILES);
        assert_in_range(aged[i].bytes_read, 1, 2 * young.bytes_read + SPARE_BYTES);
    }
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[OWNERS];

    CHECK(argc >= 2);
    days = strtoull(argv[1], NULL, 10);
    if (argc > 2) day_steps = strtoull(argv[2], NULL, 10);
    if (argc > 3) cmocka_set_test_filter(argv[3]);
    CHECK(day_steps >= 4 && days * day_steps >= KEPT_STEPS);
    for (size_t i = 0; i < OWNERS; i++)
        tests[i] = (struct CMUnitTest){.name = owners[i].name,
                                       .test_func = an_aged_store_costs_at_most_twice_a_new_one,
                                       .initial_state = &owners[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
