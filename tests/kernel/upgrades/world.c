#include "tests/kernel/upgrades/world.h"

#include <stdlib.h>

#include "tests/kernel/bridge_model.h"

#define MAGIC   "\0asm\1\0\0\0"
#define EXPORTS "\7\22\2\12kernel_run\0\0\1m\2\0"

struct engine *engine;
static struct blob files[VERSIONS];
static uint64_t announcements;

/* ---- the kernels ----------------------------------------------------------------------------- */

static void replace(enum version version, const char *old, const char *new)
{
    struct blob *file = &files[version];
    const size_t len = strlen(old);
    uint32_t count = 0;

    if (file->len == 0) blob_add(file, files[FIRST].data, files[FIRST].len);
    for (uint8_t *found; (found = memmem(file->data, file->len, old, len)) != NULL; count++)
        memcpy(found, new, len);
    CHECK(count > 0);
}

void world_load(const char *vault_path)
{
    static const char no_code[] = MAGIC EXPORTS DECLARATION;
    static const char only_traps[] =
        MAGIC "\1\4\1\x60\0\0\3\2\1\0\5\3\1\0\1" EXPORTS "\12\5\1\3\0\0\13";
    struct error_line error;

    CHECK(kernel_file_read(&files[FIRST].data, &files[FIRST].len, vault_path, &error) == OK);
    replace(NEXT_LAYOUT, "0LAY", "1LAY");
    replace(MIGRATION_FAILS, "0LAY", "2LAY");
    replace(MIGRATION_FAILS, VAULT_BEHAVIOUR "-", VAULT_BEHAVIOUR "m");
    replace(OTHER_SIZE, VAULT_FIELDS, "mutez: u64, count: u32");
    replace(OTHER_ORDER, VAULT_FIELDS, "count: u64, mutez: u64");
    replace(OTHER_TABLE, "0LAY", "1LAY");
    replace(OTHER_TABLE, VAULT_TABLE, "vault_b");
    replace(INIT_FAILS, VAULT_BEHAVIOUR "-", VAULT_BEHAVIOUR "i");
    replace(INIT_TRAPS, VAULT_BEHAVIOUR "-", VAULT_BEHAVIOUR "t");
    if (pack_runs_trial(file_of(FIRST))) replace(UNDECLARED, UPGRADE_SECTION, "old-release");
    blob_add(&files[THIEF], engine_builtin_wasm().data, engine_builtin_wasm().len);
    blob_add(&files[THIEF], DECLARATION, sizeof DECLARATION - 1);
    blob_add(&files[DOES_NOT_LOAD], no_code, sizeof no_code - 1);
    blob_add(&files[ONLY_TRAPS], only_traps, sizeof only_traps - 1);
    blob_add(&files[NO_KERNEL], "text", 4);
    engine = engine_new(NULL);
    engine_compile_in_memory(engine);
}

void world_unload(void)
{
    engine_close(engine);
    for (size_t i = 0; i < VERSIONS; i++)
        blob_free(&files[i]);
}

struct bytes file_of(enum version version)
{
    return (struct bytes){files[version].data, files[version].len};
}

/* ---- the rollup ------------------------------------------------------------------------------ */

void world_begin(uint32_t block_seconds)
{
    struct pvm_options options = {.slow_vm_fallback = true};

    chain_open(&chain, 1, 4);
    chain.timeout = BRIDGE_TIMEOUT;
    rig_open_own(&rig, &chain, NULL, &(uint8_t){MODEL_OWN}, 1,
                 &(struct rig_kernel){.wasm = files[FIRST]});
    rig.block_seconds = block_seconds;
    memcpy(options.address, chain.address, sizeof options.address);
    struct durable *originated = durable_snapshot(storage());
    pvm_close(rig.pvm);
    rig.pvm = pvm_new(&options, engine, originated);
    announcements = 0;
    level();
}

struct durable *storage(void)
{
    return pvm_durable(rig.pvm);
}

struct bytes value_at(const char *path)
{
    struct bytes value;

    (void)durable_value(&value, storage(), durable_path(path));
    return value;
}

struct digest hash_at(const char *path)
{
    struct digest hash;

    durable_hash(&hash, storage(), durable_path(path));
    return hash;
}

struct announcement announcement(void)
{
    struct announcement announced = {0};

    if (has("/upgrade")) memcpy(&announced, value_at("/upgrade").data, sizeof announced);
    return announced;
}

static void add_item(struct bytes data, uint64_t mutez)
{
    struct bridge_item item = {.mutez = mutez};
    struct blob message;

    blob_add(&item.data, data.data, data.len);
    bridge_model_transfer(&message, &chain, &item);
    rig_internal(&rig, &message);
    blob_free(&item.data);
}

void deposit(uint8_t user, uint64_t mutez)
{
    add_item((struct bytes){&user, 1}, mutez);
}

void force(char letter, uint8_t user)
{
    add_item((struct bytes){(uint8_t[]){(uint8_t)letter, user}, 2}, 0);
}

static void date_next(int64_t ahead)
{
    chain.interval_ms = (uint64_t)(rig.time - RIG_START + ahead) * 1000 / (chain.count + 1);
}

void order(char letter, int64_t ahead)
{
    struct chain_batch batch = {0};

    batch_add(&batch, (char[]){letter, 0}, 2);
    date_next(ahead);
    post(chain_append(&chain, &batch, 1, 0)->index);
}

void propose(enum version version)
{
    use_file(files[version].data, files[version].len);
    post_pages(0);
    announce(++announcements, NONE);
}

void cancel(void)
{
    uint8_t root[sizeof next_root];

    memcpy(root, next_root, sizeof root);
    memset(next_root, 0, sizeof root);
    announce(++announcements, NONE);
    memcpy(next_root, root, sizeof root);
}

void name_kernel(void)
{
    date_next(0);
    hand_over(chain.address);
}

void level(void)
{
    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
    if (number_at("/epoch") > chain.epoch) change_committee();
}

void level_after(int64_t seconds)
{
    rig.level += (int32_t)((seconds - 1) / rig.block_seconds);
    level();
}

void ripen(enum version version)
{
    propose(version);
    level();
    for (int steps = 0; announcement().from > 0; steps++) {
        assert_true(steps < 14);
        level_after(4 * DAY);
    }
}

static int compare_with_release(const char *vault_path, const char *released_path)
{
    int failed = 0;

    for (int is_release = 0; is_release <= 1; is_release++) {
        world_load(is_release ? released_path : vault_path);
        failed += run_release_tests(is_release);
        world_unload();
    }
    return failed;
}

/* VAULT.wasm, and for the hostile quorum alone the first seed and their number. Or VAULT.wasm, and that of release 0.3.0. */
int main(int argc, char **argv)
{
    if (argc == 3) return compare_with_release(argv[1], argv[2]);
    CHECK(argc == 2 || argc == 4);
    world_load(argv[1]);
    const int failed =
        argc == 4 ? run_quorum_test(strtoull(argv[2], NULL, 10), strtoull(argv[3], NULL, 10))
                  : run_failure_tests() + run_time_tests() + run_quorum_test(1, 30);
    world_unload();
    return failed;
}
