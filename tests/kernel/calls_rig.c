#include "tests/kernel/calls_rig.h"

#include <sodium/crypto_generichash.h>
#include <sodium/crypto_sign_ed25519.h>
#include <stdio.h>

#include "tests/kernel/bridge_model.h"
#include "tests/kernel/native.h"
#include "tests/unit/unit.h"

#define RECORDS_MAX 512u

struct rig calls_rig;

static struct chain chain;
static struct rig_kernel kernel;
static uint8_t settings[2] = {MODEL_OWN}; /* of the application */
static size_t settings_len;
static struct chain_batch batch;
static struct blob items[64]; /* inbox messages */
static size_t items_count, items_sent;

static struct blob records[RECORDS_MAX];
static struct outcome outcomes[RECORDS_MAX];
static size_t records_count;

static void run_level(struct rig *rig)
{
    rig_begin(rig);
    assert_int_equal(pvm_finish(rig->pvm), PVM_LEVEL_DONE);
    while (rig->count > 0)
        blob_free(&rig->blobs[--rig->count]);
}

static void open_rig(struct rig *rig)
{
    if (kernel.entry == NULL) rig_kernel_load(&kernel, KERNEL_CALLS, KERNEL_CALLS_LIBRARY);
    rig_open_own(rig, &chain, NULL, settings, settings_len, &kernel);
    run_level(rig);
}

/* The items of the bridge from `item` on, and the pre-blocks from `index` on. */
static void post(struct rig *rig, size_t item, uint64_t index)
{
    for (; item < items_count; item++) {
        struct blob message = {0};

        blob_add(&message, items[item].data, items[item].len);
        rig_internal(rig, &message);
    }
    for (; index <= chain.count; index++) {
        rig_headers(rig, index, index);
        rig_pages(rig, index);
    }
    run_level(rig);
}

static void forget_records(void)
{
    while (records_count > 0)
        blob_free(&records[--records_count]);
}

static void take_records(struct durable *durable)
{
    struct bytes value;
    char path[64];

    forget_records();
    for (;; records_count++) {
        snprintf(path, sizeof path, OUTCOME_RECORDS_PATH "/%zu", records_count);
        if (!durable_value(&value, durable, durable_path(path))) break;
        assert_true(records_count < RECORDS_MAX);
        struct blob *record = &records[records_count];
        blob_add(record, value.data, value.len);
        assert_true(
            outcome_decode(&outcomes[records_count], (struct bytes){record->data, record->len}));
    }
    durable_delete(durable, durable_path(OUTCOME_RECORDS_PATH));
    durable_delete(durable, durable_path(OUTCOME_REQUEST_PATH));
}

static void begin(void)
{
    chain_open(&chain, 1, 1);
    chain.timeout = 1000;
    open_rig(&calls_rig);
    calls_bridge("", 0, CALLS_POOL);
    assert_int_equal(calls_apply(CALLS_START), 1);
}

void calls_begin(void)
{
    settings_len = 1;
    begin();
}

void calls_begin_with(uint8_t parameter)
{
    settings[1] = parameter;
    settings_len = 2;
    begin();
}

static void close_all(void)
{
    rig_close(&calls_rig);
    chain_close(&chain);
    forget_records();
    for (items_sent = 0; items_count > 0;)
        blob_free(&items[--items_count]);
}

struct results calls_end_with_results(void)
{
    struct results results;
    struct bytes value;

    assert_true(durable_value(&value, pvm_durable(calls_rig.pvm), durable_path(RESULTS_PATH)));
    assert_int_equal(value.len, sizeof results);
    memcpy(&results, value.data, value.len);
    close_all();
    return results;
}

void calls_end(void)
{
    static struct rig l1;
    struct digest ahead, final;

    open_rig(&l1);
    post(&l1, 0, 1);
    durable_hash(&ahead, pvm_durable(calls_rig.pvm), durable_path("/state"));
    durable_hash(&final, pvm_durable(l1.pvm), durable_path("/state"));
    assert_memory_equal(&ahead, &final, sizeof final);
    assert_int_equal(durable_has(pvm_durable(l1.pvm), durable_path("/undo")), 0);
    assert_int_equal(durable_has(pvm_durable(l1.pvm), durable_path(OUTCOME_REQUEST_PATH)), 0);

    rig_close(&l1);
    close_all();
}

struct blob calls_sign(struct call_fields fields)
{
    static uint64_t nonce = 1000;
    uint8_t key[32], secret[64], signature[64], digest[32], bytes[WALLET_PAYLOAD_BYTES_MAX];
    char rollup[BASE58_TEXT_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct wallet_call call = {
        .scheme = WALLET_TZ1,
        .signer = {key, sizeof key},
        .nonce = fields.nonce != 0 ? fields.nonce : ++nonce,
        .expires = fields.expires != 0 || fields.never_expires ? fields.expires : CALLS_START + 600,
        .max_fee = fields.max_fee != 0 ? fields.max_fee : 1000000,
        .signature = {signature, sizeof signature},
        .action = text_view(fields.action),
        .version = fields.version,
    };
    struct blob transaction = {0};

    crypto_sign_ed25519_seed_keypair(key, secret, (const uint8_t[32]){1, fields.account});
    base58_encode(rollup, BASE58_ROLLUP, chain.address);
    wallet_call_write_payload(&writer, &call, fields.rollup != NULL ? fields.rollup : rollup);
    crypto_generichash(digest, sizeof digest, bytes, writer.len, NULL, 0);
    crypto_sign_ed25519_detached(signature, NULL, digest, sizeof digest, secret);
    writer.len = 0;
    wallet_call_encode(&writer, &call);
    blob_add(&transaction, bytes, writer.len);
    return transaction;
}

void calls_order(const struct blob *transaction)
{
    batch_add(&batch, transaction->data, transaction->len);
}

static struct blob *next_item(void)
{
    assert_true(items_count < sizeof items / sizeof items[0]);
    return &items[items_count++];
}

void calls_bridge(const void *data, size_t len, uint64_t mutez)
{
    struct bridge_item item = {.mutez = mutez};

    if (len > 0) blob_add(&item.data, data, len);
    bridge_model_transfer(next_item(), &chain, &item);
    blob_free(&item.data);
}

struct blob calls_route(const struct chain *to, const struct blob *micheline)
{
    struct blob message = {0};

    blob_add(&message, "\0\0", 2);
    blob_add(&message, micheline->data, micheline->len);
    for (int i = 0; i < 20; i++)
        blob_u8(&message, CHAIN_BRIDGE);
    blob_add(&message, (uint8_t[21]){0}, 21);
    blob_add(&message, to->address, 20);
    return message;
}

void calls_transfer(struct blob micheline)
{
    *next_item() = calls_route(&chain, &micheline);
    blob_free(&micheline);
}

size_t calls_apply(uint64_t now)
{
    static const uint8_t request = OUTCOME_MODE_RECORD;

    /* The chain's timestamps are its start plus index times interval. */
    chain.interval_ms = (now - CALLS_START) * 1000 / (chain.count + 1) + 1;
    chain.delayed = items_count;
    chain_append(&chain, &batch, batch.transactions > 0, 0);
    batch = (struct chain_batch){0};

    durable_set(pvm_durable(calls_rig.pvm), durable_path(OUTCOME_REQUEST_PATH),
                (struct bytes){&request, 1});
    post(&calls_rig, items_sent, chain.count);
    run_level(&calls_rig); /* a trap before the reboot flag ends a level */
    items_sent = items_count;
    assert_int_equal(calls_number("/index"), chain.count);
    take_records(pvm_durable(calls_rig.pvm));
    return records_count;
}

const struct outcome *calls_outcome(size_t number)
{
    assert_true(number < records_count);
    return &outcomes[number];
}

const struct outcome *calls_run(const char *action)
{
    struct blob call = calls_sign((struct call_fields){.action = action});

    calls_order(&call);
    blob_free(&call);
    assert_int_equal(calls_apply(CALLS_START), 1);
    return calls_outcome(0);
}

const struct outcome *calls_query(enum outcome_mode mode, const struct blob *transaction)
{
    struct durable *before = durable_snapshot(pvm_durable(calls_rig.pvm));
    const uint64_t pool = calls_number("/state/app/pool");
    struct blob request = {0};

    blob_u8(&request, mode);
    blob_little(&request, CALLS_START * UINT64_C(1000), 8);
    blob_add(&request, transaction->data, transaction->len);
    durable_set(pvm_durable(calls_rig.pvm), durable_path(OUTCOME_REQUEST_PATH),
                (struct bytes){request.data, request.len});
    blob_free(&request);
    run_level(&calls_rig);
    take_records(pvm_durable(calls_rig.pvm));
    assert_int_equal(records_count, 1);
    /* A sequencer tries a sender's next call on the state that a dry run leaves. */
    if (mode == OUTCOME_MODE_DRY_RUN)
        assert_int_equal(calls_number("/state/app/pool"), pool - calls_outcome(0)->fee);
    pvm_reset(calls_rig.pvm, before);
    return calls_outcome(0);
}

uint64_t calls_number(const char *path)
{
    struct bytes value = {0};
    uint64_t number = 0;

    (void)durable_value(&value, pvm_durable(calls_rig.pvm), durable_path(path));
    for (size_t i = 0; i < value.len; i++)
        number = number << 8 | value.data[i];
    return number;
}
