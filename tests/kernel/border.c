#include "tests/kernel/border.h"

#include "tests/kernel/bridge_model.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

struct rig rig;
struct chain chain;

void begin(unsigned mode)
{
    begin_in(0, mode);
}

void begin_in(uint8_t ns, unsigned mode)
{
    chain_open(&chain, 1, 4);
    chain_set_namespace(&chain, ns);
    rig_open(&rig, &chain, MODEL_COUNTER, mode, NULL);
    levels(1);
}

void begin_bridge(uint32_t timeout)
{
    static const uint8_t own = MODEL_OWN;
    static struct rig_kernel bank;

    if (bank.entry == NULL) rig_kernel_load(&bank, KERNEL_BANK, KERNEL_BANK_LIBRARY);
    chain_open(&chain, 1, 4);
    chain.timeout = timeout;
    rig_open_own(&rig, &chain, NULL, &own, 1, &bank);
    levels(1);
}

void end(void)
{
    rig_close(&rig);
    chain_close(&chain);
}

static void run(void)
{
    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
}

void levels(int count)
{
    const uint64_t traps = pvm_traps(rig.pvm);

    while (count-- > 0) {
        run();
        while (rig.count > 0)
            blob_free(&rig.blobs[--rig.count]);
    }
    assert_int_equal(pvm_traps(rig.pvm), traps);
}

uint64_t number_at(const char *path)
{
    return durable_number(pvm_durable(rig.pvm), durable_path(path));
}

bool has(const char *path)
{
    return durable_has(pvm_durable(rig.pvm), durable_path(path)) > 0;
}

bool holds(const char *path, const void *value, size_t len)
{
    struct bytes found;

    return durable_value(&found, pvm_durable(rig.pvm), durable_path(path)) && found.len == len &&
           memcmp(found.data, value, len) == 0;
}

struct blob body_make(uint32_t members)
{
    struct blob body = {0};
    struct chain next;

    chain_open(&next, chain.epoch + 1, 4);
    blob_add(&body, (uint8_t[84]){0}, 84);
    blob_add(&body, chain.network, 32);
    blob_little(&body, chain.epoch + 1, 8);
    blob_length(&body, members);
    for (uint32_t i = 0; i < members; i++) {
        const uint8_t key[32] = {(uint8_t)i};
        blob_add(&body, i < 4 ? next.public_keys[i] : key, 32);
        blob_add(&body, key, 32);
        blob_little(&body, i < 4 ? 255 : 1, 4);
    }
    chain_close(&next);
    return body;
}

void change_committee(void)
{
    struct chain next;

    chain_open(&next, ++chain.epoch, 4);
    memcpy(chain.secret_keys, next.secret_keys, sizeof chain.secret_keys);
    chain_close(&next);
}

void append(void)
{
    struct chain_batch batch = {0};

    batch_add(&batch, "x", 1);
    chain_append(&chain, &batch, 1, 0);
}

void post(uint64_t index)
{
    rig_headers(&rig, index, index);
    rig_pages(&rig, index);
}

void expect_way_out(void)
{
    struct bridge_item item = {.mutez = 1000000};
    const struct bytes *outbox;
    struct blob message;

    blob_add(&item.data, (uint8_t[23]){'w'}, 23);
    blob_little(&item.data, item.mutez, 8);
    bridge_model_transfer(&message, &chain, &item);
    rig_internal(&rig, &message);
    levels(chain_stretch((int32_t)chain.timeout) + 3);
    assert_int_equal(pvm_outbox(&outbox, rig.pvm), 1);
    blob_free(&item.data);
}

void trap_everywhere(void (*expect)(void))
{
    struct durable *before = durable_snapshot(pvm_durable(rig.pvm));
    const int32_t level = rig.level;
    uint64_t turn = 0, seed = 1;

    for (bool trapped = true; trapped; turn++) {
        const uint64_t gaps[2] = {turn / 4, turn % 4 == 1 ? 0 : random_below(&seed, 70)};

        pvm_reset(rig.pvm, durable_snapshot(before));
        rig.level = level;
        trap_attach(rig.pvm, rig.entry);
        trap_arm(0, gaps, turn % 4 == 0 ? 1 : 2);
        run();
        trapped = trap_done()->count > 0;
        trap_arm(0, NULL, 0);
        run();
        expect();
    }
    assert_true(turn > 100);
    durable_close(before);
}
