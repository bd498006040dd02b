/* Goal: the store returns exactly a state that was saved, or none. Method: random histories with reopening; the golden records in
 * both directions; records lost or changed behind the store's back; a write-ahead log cut at many lengths. */
#include "tests/unit/unit.h"

#include <event2/event.h>
#include <fcntl.h>
#include <glob.h>
#include <rocksdb/c.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rollup-kernel/host/host.h"
#include "sequencer/ahead/state_saver.h"
#include "tests/kernel/chain.h"
#include "tests/unit/full_disk.h"

#define LARGE_BYTES (4 * STATE_STORE_PIECE_BYTES)

/* Version 1, the same with large values, and those in version 2. */
enum golden { GOLDEN_SMALL, GOLDEN_WHOLE, GOLDEN_PIECES };
static const int golden_records[] = {8, 13, 16};
static char **golden_paths;

static char directory[] = "state-store-XXXXXX";
static struct state_store *store;
static struct saved_state saved;
static struct error_line error;

static void save(const struct saved_state *state)
{
    assert_int_equal(state_store_save(store, &saved, state, &error), OK);
    saved_state_clear(&saved);
    saved = *state;
    if (state->view != NULL) saved.view = durable_snapshot(state->view);
    if (state->base != NULL) saved.base = durable_snapshot(state->base);
}

static void release(void)
{
    saved_state_clear(&saved);
    state_store_close(store);
    store = state_store_new(directory);
}

static enum status reload(void)
{
    release();
    const enum status status = state_store_load(store, &saved, &error);
    assert_true(status == OK || saved.view == NULL);
    return status;
}

static void assert_same_tree(const struct durable *a, const struct durable *b)
{
    struct digest hashes[2] = {0};

    if (a != NULL) durable_hash(&hashes[0], a, durable_path(""));
    if (b != NULL) durable_hash(&hashes[1], b, durable_path(""));
    assert_memory_equal(&hashes[0], &hashes[1], sizeof hashes[0]);
}

static void assert_loads(const struct saved_state *state)
{
    assert_int_equal(reload(), OK);
    assert_memory_equal(&saved.identity, &state->identity, sizeof saved.identity);
    assert_same_tree(saved.view, state->view);
    assert_same_tree(saved.base, state->base);
}

/* Sets a length near the end of a piece, or changes one byte. */
static void change_large(struct durable *tree, struct bytes path, uint64_t *random)
{
    static const uint8_t zeros[LARGE_BYTES + 1];
    const size_t len =
        u64_minus(random_below(random, 5) * STATE_STORE_PIECE_BYTES + random_below(random, 3), 1);
    const uint8_t byte = (uint8_t)random_next(random);
    const uint32_t what = random_below(random, 8);

    if (what == 0)
        durable_delete_value(tree, path);
    else if (what < 4)
        durable_set(tree, path, (struct bytes){zeros, len});
    else
        (void)durable_write(tree, path, len, (struct bytes){&byte, 1});
}

static void change(struct durable *tree, uint64_t *random)
{
    for (int i = 0; i < 30; i++) {
        const uint32_t key = random_below(random, 200), what = random_below(random, 4);
        char path[32];

        (void)snprintf(path, sizeof path, "/%u/%u", key % 4, key);
        if (key < 8) path[2] = '\0';
        if (what == 3)
            durable_delete(tree, durable_path(path));
        else if (key % 16 == 1)
            change_large(tree, durable_path(key < 100 ? "/large" : "/large/more"), random);
        else
            durable_set(tree, durable_path(path), (struct bytes){(const uint8_t *)"ab", what});
    }
}

static void test_random_histories(void **unused)
{
    struct saved_state state = {.view = durable_new()};
    uint64_t random = 3;

    (void)unused;
    for (int round = 1; round <= 120; round++) {
        const uint32_t what = random_below(&random, 8);
        if (what < 3) {
            durable_close(state.base);
            state.base = what == 0 ? NULL : durable_snapshot(state.view);
        }
        if (what % 2 == 0 && state.base != NULL) change(state.base, &random);
        if (what != 1) change(state.view, &random);
        save(&state);
        if (round % 2 == 0) assert_loads(&state);
    }
    saved_state_clear(&state);
    save(&state);
    assert_loads(&state);
}

static struct saved_state golden_state(void)
{
    struct saved_state state = {.view = durable_new()};

    memset(&state.identity.network, 0x11, sizeof state.identity.network);
    memset(state.identity.rollup, 0x22, sizeof state.identity.rollup);
    durable_set_number(state.view, durable_path("/index"), 6);
    durable_set(state.view, durable_path("/state/empty"), durable_path(""));
    durable_set(state.view, durable_path("/state/old"), durable_path("old"));
    durable_set(state.view, durable_path("/state"), durable_path("same"));
    state.base = durable_snapshot(state.view);
    durable_set_number(state.view, durable_path("/index"), 7);
    durable_delete(state.view, durable_path("/state/old"));
    durable_set(state.view, durable_path("/state/new"), durable_path("new"));
    return state;
}

static struct saved_state large_golden_state(void)
{
    static const uint8_t zeros[LARGE_BYTES];
    struct saved_state state = golden_state();

    durable_set(state.base, durable_path("/grown"), (struct bytes){zeros, 512});
    durable_set(state.view, durable_path("/grown"), (struct bytes){zeros, 600});
    durable_write(state.view, durable_path("/grown"), 0, text_view("first"));
    durable_set(state.base, durable_path("/lost"), (struct bytes){zeros, 513});
    durable_set(state.base, durable_path("/shrunk"), (struct bytes){zeros, 520});
    durable_set(state.view, durable_path("/shrunk"), (struct bytes){zeros, 512});
    return state;
}

/* Compares the database with the golden file, or fills it from there. Record `damaged` is left out, or with `byte` >= 0 changed.
 * A key has `#N` for a further piece. */
static void use_golden(enum golden golden, bool fill, int damaged, int byte)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_writeoptions_t *writes = rocksdb_writeoptions_create();
    rocksdb_readoptions_t *reads = rocksdb_readoptions_create();
    FILE *file = fopen(golden_paths[golden], "r");
    char *reason = NULL, key[64], hex[2048], value[1024];
    int count = 0;

    if (fill) save(&(struct saved_state){0});
    release();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_t *db = rocksdb_open(options, directory, &reason);
    assert_true(file != NULL && db != NULL);
    for (; fscanf(file, "%63s %2047s", key, hex) == 2; count++) {
        size_t len = strlen(hex) / 2 - 1, stored_len, key_len = strcspn(key, "#");
        if (key[key_len] == '#') {
            memcpy(key + key_len, (char[]){0, 0, 0, 0, (char)(key[key_len + 1] - '0')}, 5);
            key_len += 5;
        }
        for (size_t i = 0; i < len; i++)
            value[i] = (char)strtol((char[]){hex[2 + 2 * i], hex[3 + 2 * i], 0}, NULL, 16);
        if (count == damaged && byte < 0) continue;
        if (count == damaged) value[byte] = 0x7f;
        if (fill) rocksdb_put(db, writes, key, key_len, value, len, &reason);
        char *stored = rocksdb_get(db, reads, key, key_len, &stored_len, &reason);
        assert_true(stored != NULL && stored_len == len);
        assert_memory_equal(stored, value, len);
        rocksdb_free(stored);
    }
    assert_int_equal(count, golden_records[golden]);
    (void)fclose(file);
    rocksdb_close(db);
    rocksdb_readoptions_destroy(reads);
    rocksdb_writeoptions_destroy(writes);
    rocksdb_options_destroy(options);
}

static void test_golden(void **unused)
{
    struct saved_state small = golden_state(), state = large_golden_state();

    (void)unused;
    save(&state);
    use_golden(GOLDEN_PIECES, false, -1, 0);
    use_golden(GOLDEN_PIECES, true, -1, 0);
    assert_loads(&state);
    use_golden(GOLDEN_SMALL, true, -1, 0);
    assert_loads(&small);
    for (int changes = 0; changes < 2; changes++) { /* in the save that converts */
        use_golden(GOLDEN_WHOLE, true, -1, 0);
        assert_loads(&state);
        save(changes ? &small : &state);
        if (!changes) use_golden(GOLDEN_PIECES, false, -1, 0);
        assert_loads(changes ? &small : &state);
    }
    saved_state_clear(&small);
    saved_state_clear(&state);
}

static void test_damage(void **unused)
{
    (void)unused;
    for (int record = 0; record < golden_records[GOLDEN_PIECES]; record++) {
        use_golden(GOLDEN_PIECES, true, record, -1);
        assert_int_equal(reload(), record == 0 ? OK : ERR_CORRUPT);
        assert_null(saved.view);
    }
    use_golden(GOLDEN_PIECES, true, 1, 0);
    assert_int_equal(reload(), ERR_CORRUPT);
    use_golden(GOLDEN_PIECES, true, 0, 8);
    assert_int_equal(reload(), ERR_VERSION);
    assert_non_null(strstr(error.text, "format version 127, expected 1 to 2"));
}

static void test_a_torn_save_leaves_the_one_before(void **unused)
{
    struct saved_state first = golden_state(), second = golden_state();
    uint64_t random = 5;
    char pattern[64];
    struct stat status;
    glob_t logs;

    (void)unused;
    change(second.view, &random);
    (void)snprintf(pattern, sizeof pattern, "%s/*.log", directory);
    for (off_t lost = 1; lost < 300; lost += 59) {
        release();
        save(&first);
        save(&second);
        unit_set_disk_full(true); /* so that it flushes nothing, as in a crash */
        release();
        unit_set_disk_full(false);
        assert_int_equal(glob(pattern, 0, NULL, &logs), 0);
        assert_int_equal(stat(logs.gl_pathv[0], &status), 0);
        assert_int_equal(truncate(logs.gl_pathv[0], status.st_size - lost), 0);
        globfree(&logs);
        assert_loads(&first);
    }
    saved_state_clear(&first);
    saved_state_clear(&second);
}

static void test_a_store_in_use_is_left_alone(void **unused)
{
    struct saved_state state = golden_state(), none;
    struct state_store *second = state_store_new(directory);

    (void)unused;
    save(&state);
    assert_int_equal(state_store_load(second, &none, &error), ERR_CONFLICT);
    assert_int_equal(state_store_save(second, &none, &none, &error), ERR_CONFLICT);
    state_store_close(second);
    assert_loads(&state);
    saved_state_clear(&state);
}

static void test_a_full_disk_keeps_the_saved_state(void **unused)
{
    struct saved_state state = golden_state();
    struct rlimit limit;

    (void)unused;
    save(&(struct saved_state){0});
    save(&state);
    durable_set_number(state.view, durable_path("/index"), 8);
    assert_true(getrlimit(RLIMIT_FSIZE, &limit) == 0 && signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, limit.rlim_max}), 0);
    const enum status running = state_store_save(store, &saved, &state, &error);
    const enum status again = state_store_save(store, &saved, &state, &error);
    const enum status starting = reload();
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_true(running == ERR_IO && again == ERR_IO && starting == OK);
    assert_int_equal(durable_number(saved.view, durable_path("/index")), 7);
    save(&state);
    assert_loads(&state);

    durable_set_number(state.view, durable_path("/index"), 9); /* and without a restart */
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, limit.rlim_max}), 0);
    const enum status later = state_store_save(store, &saved, &state, &error);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    assert_int_equal(later, ERR_IO);
    save(&state);
    assert_loads(&state);
    saved_state_clear(&state);
}

static void on_loaded(void *is_loaded)
{
    *(bool *)is_loaded = true;
}

static bool no_snapshot(void *context, struct saved_state *ret_state)
{
    (void)context;
    (void)ret_state;
    return false;
}

static void test_an_unreadable_state_is_waited_for(void **unused)
{
    struct saved_state state = golden_state();
    struct event_base *base = event_base_new();
    char current[64], aside[64];
    bool is_loaded = false;

    (void)unused;
    save(&state);
    release();
    (void)snprintf(current, sizeof current, "%s/CURRENT", directory);
    (void)snprintf(aside, sizeof aside, "%s/aside", directory);
    assert_true(rename(current, aside) == 0 && mkdir(current, 0700) == 0); /* reads of it fail */
    struct state_saver *saver =
        state_saver_open(&(struct state_saver_options){.base = base,
                                                       .directory = directory,
                                                       .on_loaded = on_loaded,
                                                       .snapshot = no_snapshot,
                                                       .context = &is_loaded});
    while (!is_loaded && state_saver_obstacle(saver) == NULL)
        event_base_loop(base, EVLOOP_ONCE);
    assert_false(is_loaded);
    /* In one step, because the next load may be running. */
    assert_int_equal(renameat2(AT_FDCWD, aside, AT_FDCWD, current, RENAME_EXCHANGE), 0);
    assert_int_equal(rmdir(aside), 0);
    while (!is_loaded)
        event_base_loop(base, EVLOOP_ONCE);
    assert_null(state_saver_obstacle(saver));
    assert_non_null(state_saver_state(saver));
    assert_same_tree(state_saver_state(saver)->view, state.view);
    state_saver_close(saver);
    event_base_free(base);
    saved_state_clear(&state);
}

static void test_no_state_is_not_waited_for(void **unused)
{
    struct saved_state state = golden_state();
    char pattern[64];
    glob_t manifests;

    (void)unused;
    save(&(struct saved_state){0});
    unit_set_disk_full(true);
    const enum status empty = reload();
    unit_set_disk_full(false);
    assert_int_equal(empty, OK);

    save(&state);
    release(); /* a recent RocksDB writes a lost manifest again when it closes */
    (void)snprintf(pattern, sizeof pattern, "%s/MANIFEST-*", directory);
    assert_int_equal(glob(pattern, 0, NULL, &manifests), 0);
    for (size_t i = 0; i < manifests.gl_pathc; i++)
        assert_int_equal(unlink(manifests.gl_pathv[i]), 0);
    globfree(&manifests);
    assert_int_equal(reload(), ERR_CORRUPT);
    save(&state);
    assert_loads(&state);
    saved_state_clear(&state);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_histories),
        cmocka_unit_test(test_golden),
        cmocka_unit_test(test_damage),
        cmocka_unit_test(test_a_torn_save_leaves_the_one_before),
        cmocka_unit_test(test_a_store_in_use_is_left_alone),
        cmocka_unit_test(test_a_full_disk_keeps_the_saved_state),
        cmocka_unit_test(test_an_unreadable_state_is_waited_for),
        cmocka_unit_test(test_no_state_is_not_waited_for),
    };

    CHECK(argc == 4 && mkdtemp(directory) != NULL);
    golden_paths = argv + 1;
    store = state_store_new(directory);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    save(&(struct saved_state){0});
    state_store_close(store);
    return failed;
}
