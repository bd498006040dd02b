#include "tests/kernel/upgrades/world.h"

#include <sodium/crypto_generichash.h>
#include <sodium/crypto_sign_ed25519.h>
#include <stdlib.h>

#include "common/wallet/wallet.h"
#include "tests/kernel/bridge_model.h"

#define MAGIC   "\0asm\1\0\0\0"
#define EXPORTS "\7\22\2\12kernel_run\0\0\1m\2\0"

struct engine *engine;
static struct blob files[ALL_VERSIONS];
static uint64_t announcements, serial;
static bool acknowledges;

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
    replace(UNDECLARED, UPGRADE_SECTION, "old-release");
    blob_add(&files[THIEF], engine_builtin_wasm().data, engine_builtin_wasm().len);
    blob_add(&files[THIEF], DECLARATION, sizeof DECLARATION - 1);
    blob_add(&files[DOES_NOT_LOAD], no_code, sizeof no_code - 1);
    blob_add(&files[ONLY_TRAPS], only_traps, sizeof only_traps - 1);
    blob_add(&files[NO_KERNEL], "text", 4);
    engine = engine_new(NULL);
    engine_compile_in_memory(engine);
}

static void pack(enum version packed, enum version code)
{
    struct blob *file = &files[packed], body;
    struct chain named;

    chain_open(&named, 1, 4);
    named.is_governed = true;
    chain_config(&body, &named, 0, &(uint8_t){MODEL_OWN}, 1);
    blob_add(file, files[code].data, files[code].len);
    blob_u8(file, 0);
    blob_length(file, (uint32_t)(7 + body.len + 4));
    blob_add(file, "\6config", 7);
    blob_add(file, body.data, body.len);
    blob_little(file, body.len, 4);
    blob_free(&body);
    chain_close(&named);
}

void world_load_more(const char *other_wallet_path)
{
    struct blob *file = &files[OTHER_WALLET];
    struct error_line error;

    CHECK(kernel_file_read(&file->data, &file->len, other_wallet_path, &error) == OK);
    replace(OTHER_WALLET, "0LAY", "1LAY");
    pack(GOVERNED, FIRST);
    pack(GOVERNED_FAILS, MIGRATION_FAILS);
}

void world_unload(void)
{
    engine_close(engine);
    close_chains();
    for (size_t i = 0; i < ALL_VERSIONS; i++)
        blob_free(&files[i]);
}

struct bytes file_of(enum version version)
{
    return (struct bytes){files[version].data, files[version].len};
}

/* ---- the rollup ------------------------------------------------------------------------------ */

void world_begin(uint32_t block_seconds)
{
    world_begin_with((struct world_options){.block_seconds = block_seconds});
}

void world_begin_with(struct world_options wanted)
{
    struct pvm_options options = {.slow_vm_fallback = true};
    const char *mutation = getenv("KERNEL_MUTATION"); /* mutations.py */

    close_chains();
    chain_open(&chain, 1, 4);
    chain_set_namespace(&chain, wanted.ns);
    chain.timeout = wanted.lacks_bridge ? 0 : BRIDGE_TIMEOUT;
    chain.is_governed = wanted.is_governed;
    acknowledges = wanted.acknowledges;
    rig_open_own(&rig, &chain, NULL, &(uint8_t){MODEL_OWN}, 1,
                 &(struct rig_kernel){.wasm = files[FIRST]});
    rig.block_seconds = wanted.block_seconds;
    memcpy(options.address, chain.address, sizeof options.address);
    struct durable *originated = durable_snapshot(storage());
    pvm_close(rig.pvm);
    rig.pvm = pvm_new(&options, engine, originated);
    if (mutation != NULL)
        durable_set(storage(), durable_path("/readonly/mutation"),
                    (struct bytes){&(uint8_t){(uint8_t)strtoul(mutation, NULL, 10)}, 1});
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

struct config_settings settings_in_force(void)
{
    struct reader reader = reader_make(value_at("/settings").data, value_at("/settings").len);
    struct config_settings settings;

    config_settings_decode(&settings, &reader);
    return settings;
}

void set_slow(bool is_slow)
{
    durable_delete(storage(), durable_path(VAULT_SLOW_PATH));
    if (is_slow) durable_set_number(storage(), durable_path(VAULT_SLOW_PATH), 1);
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
    struct blob micheline = {0};

    if (!acknowledges) {
        add_item((struct bytes){&user, 1}, mutez);
        return;
    }
    blob_add(&micheline, "\5\10\5\5\7\7\12\0\0\0\26", 11); /* Right (Left (Pair REFUND */
    blob_add(&micheline, (uint8_t[22]){[2] = user}, 22);
    blob_add(&micheline, (uint8_t[]){7, 7, 10, 0, 0, 0, 1, user}, 8);
    bridge_model_ticket(&micheline, mutez);
    from_bridge(&micheline);
}

void force(char letter, uint8_t user)
{
    add_item((struct bytes){(uint8_t[]){(uint8_t)letter, user}, 2}, 0);
}

void force_exit_by_wallet(uint8_t user)
{
    uint8_t key[32], secret[64], signature[64], digest[32], bytes[WALLET_PAYLOAD_BYTES_MAX];
    char rollup[BASE58_TEXT_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);
    const struct wallet_call call = {.scheme = WALLET_TZ1,
                                     .signer = {key, sizeof key},
                                     .expires = WALLET_NEVER_EXPIRES,
                                     .signature = {signature, sizeof signature},
                                     .action = {&(uint8_t){(uint8_t)('a' + user)}, 1}};

    crypto_sign_ed25519_seed_keypair(key, secret, (const uint8_t[32]){user});
    base58_encode(rollup, BASE58_ROLLUP, chain.address);
    wallet_call_write_payload(&writer, &call, rollup);
    crypto_generichash(digest, sizeof digest, bytes, writer.len, NULL, 0);
    crypto_sign_ed25519_detached(signature, NULL, digest, sizeof digest, secret);
    writer.len = 0;
    wallet_call_encode(&writer, &call);
    add_item(writer_view(&writer), 0);
}

static void date_next(int64_t ahead)
{
    const int64_t date = rig.time - RIG_START + ahead;

    chain.interval_ms = date < 0 ? 0 : (uint64_t)date * 1000 / (chain.count + 1);
}

static void add_transaction(struct chain_batch *batch, char letter, uint8_t argument)
{
    uint8_t transaction[2 + sizeof serial] = {(uint8_t)letter, argument};

    serial++;
    memcpy(transaction + 2, &serial, sizeof serial);
    batch_add(batch, transaction, sizeof transaction);
}

static void order_batches(char letter, uint8_t days, int64_t ahead, uint32_t count)
{
    struct chain_batch batches[2] = {0};

    for (uint32_t i = 0; i < count; i++)
        add_transaction(&batches[i], letter, days);
    date_next(ahead);
    post(chain_append(&chain, batches, count, 0)->index);
}

void order(char letter, int64_t ahead)
{
    order_batches(letter, 0, ahead, 1);
}

void withhold_second_batch(void)
{
    struct blob *page = &rig.blobs[rig.count - 2]; /* the last one is the list of batches */

    blob_free(page);
    blob_add(page, "x", 1);
}

void order_timers(uint8_t days, int64_t ahead)
{
    order_batches(VAULT_SET_TIMER, days, ahead, 2);
}

void order_flood(uint32_t withdrawals)
{
    struct chain_batch batch = {0};

    for (uint8_t count; withdrawals > 0; withdrawals -= count) {
        count = (uint8_t)u64_min(withdrawals, UINT8_MAX);
        add_transaction(&batch, VAULT_FLOOD, count);
    }
    date_next(0);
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
    announcements = announcement().number;
    if (!take_successor() && number_at("/epoch") > chain.epoch) change_committee();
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

static int begin_with_release(const char *vault_path, const char *released_path)
{
    struct blob *first = &files[FIRST];
    struct error_line error;

    world_load(vault_path);
    pack(GOVERNED, FIRST);
    blob_free(first);
    CHECK(kernel_file_read(&first->data, &first->len, released_path, &error) == OK);
    const int failed = run_adoption_tests();
    world_unload();
    return failed;
}

/* VAULT.wasm and OTHER_WALLET.wasm, and for the adversary alone the first seed and their number. Or VAULT.wasm, and then
 * `--adoption` and the vault of release 0.4.0. */
int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[2], "--adoption") == 0)
        return begin_with_release(argv[1], argv[3]);
    CHECK(argc == 3 || argc == 5);
    world_load(argv[1]);
    world_load_more(argv[2]);
    const int failed =
        argc == 5 ? run_quorum_test(strtoull(argv[3], NULL, 10), strtoull(argv[4], NULL, 10))
                  : run_failure_tests() + run_time_tests() + run_governance_tests() +
                        run_loss_tests() + run_exit_cases() + run_quorum_test(1, 60);
    world_unload();
    return failed;
}
