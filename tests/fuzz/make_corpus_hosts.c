#include <stdio.h>
#include <stdlib.h>

#include "common/format/bcs.h"
#include "common/format/crypto.h"
#include "common/wallet/wallet.h"
#include "devnet/committee/mock_record.h"
#include "devnet/l1/rollup_record.h"
#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/wasmtime_api.h"
#include "tests/fuzz/corpus_file.h"

static uint8_t memory[20000];

/* ---- operators' files ------------------------------------------------------------------------ */

static void save_files(void)
{
    corpus_save_text(
        "config", "file",
        "{\"flag\": true, \"small\": 12, \"large\": 5, \"size\": \"64KiB\", \"delay\": \"250ms\",\n"
        " \"text\": \"abc\", \"address\": \"127.0.0.1:5\", \"choice\": \"three\",\n"
        " \"list\": [\"a\", \"b,c\"], \"log_level\": \"warn\"}");
    corpus_save_text("config", "numbers", "{\"size\": 18446744073709551615, \"large\": -1}");
    corpus_save_text("config", "unknown", "{\"smal\": 1}");
    corpus_save_text("config", "words",
                     "--small=3\n--no-flag\n-d\n1h\n--list=a,b\n--list\nc\n--\nfirst\nsecond");
    corpus_save_text("config", "address", "--address=[::1%eth0]:65535\n--size=1GiB\nthird");
    corpus_save_text("key_file", "key",
                     "0001020304050607080900010203040506070809AABBCCDDEEFF00112233aabb\n");
    corpus_save_text("key_file", "short", "0102");
    corpus_save_text("address", "url", "https://node-1.example:443/");
    corpus_save_text("address", "ip6_url", "http://[fe80::1%25]:80");
    corpus_save_text("address", "peer", "ipv4:127.0.0.1:5000");
    corpus_save_text("address", "ip6_peer", "ipv6:%5B::1%5D:5000");
    corpus_save_text("address", "unix_peer", "unix:/tmp/x");
}

/* Kind 0 is POST /, 1 and 2 the other posts, 3 a target. */
static void save_kind(const char *driver, const char *name, uint8_t kind, const char *text)
{
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u8(&writer, kind);
    writer_copy(&writer, text, strlen(text));
    corpus_save_writer(driver, name, &writer);
}

static void save_apis(void)
{
    save_kind(
        "sequencer_http", "append", 0,
        "{\"jsonrpc\":\"2.0\",\"method\":\"sequencer_append\",\"params\":[\"00ff\"],\"id\":1}");
    save_kind("sequencer_http", "batch", 0,
              "[{\"jsonrpc\":\"2.0\",\"method\":\"sequencer_info\",\"id\":\"a\"},"
              "{\"jsonrpc\":\"2.0\",\"method\":\"sequencer_read\",\"params\":{\"from\":1,\"to\":2},"
              "\"id\":null},"
              "{\"jsonrpc\":\"2.0\",\"method\":\"no\"}, 7, {\"id\": []}]");
    save_kind(
        "sequencer_http", "notification", 0,
        "{\"jsonrpc\":\"2.0\",\"method\":\"sequencer_append\",\"params\":{\"data\":\"0011\"}}");
    save_kind("sequencer_http", "empty_transactions", 0,
              "[{\"jsonrpc\":\"2.0\",\"method\":\"sequencer_append\",\"params\":[\"\"],\"id\":1},"
              "{\"jsonrpc\":\"2.0\",\"method\":\"sequencer_append\",\"params\":{\"data\":\"\"},"
              "\"id\":2}]");
    save_kind("sequencer_http", "empty_broadcast", 1, "{\"data\":\"\"}");
    save_kind("sequencer_http", "broadcast", 1, "{\"data\":\"00112233\"}");
    save_kind("sequencer_http", "operations", 2, "{\"data\":\"0\"}");
    save_kind("sequencer_http", "block", 3, "/blocks/18446744073709551616");
    save_kind("sequencer_http", "value", 3, "/state/value?path=/a/b");
    save_kind("sequencer_http", "metrics", 3, "/metrics");

    save_kind("rollup_rpc", "block", 0, "/global/block/head");
    save_kind("rollup_rpc", "value", 0,
              "/global/block/1/durable/wasm_2_0_0/value?key=/kernel/boot.wasm");
    save_kind("rollup_rpc", "subkeys", 0,
              "/global/block/finalized/durable/wasm_2_0_0/subkeys?key=");
    save_kind("rollup_rpc", "outbox", 0, "/global/block/1/outbox/7/messages");
    /* Each of these once ended the program. */
    save_kind("rollup_rpc", "outbox_of_no_block", 0, "/global/block/9/outbox/7/messages");
    save_kind("rollup_rpc", "id_not_utf8", 0, "/local/batcher/queue/%ff");
    save_kind("rollup_rpc", "message", 0, "/local/batcher/queue/scmsg%20");
    save_kind("rollup_rpc", "monitor", 0, "/global/monitor_blocks");
    save_kind("rollup_rpc", "injection", 1, "order=3&drop_duplicate=true\n[\"00ff\", \"01\"]");
    save_kind("rollup_rpc", "injection_refused", 1, "order=x\n[]");
}

/* ---- between sequencer and rollup ------------------------------------------------------------ */

static void save_rollup_answers(void)
{
    uint8_t digest[32] = {1, 2, 3};
    char text[BASE58_TEXT_MAX];
    char json[256];

    base58_encode(text, BASE58_MESSAGE, digest);
    snprintf(json, sizeof json, "[\"%s\"]", text);
    corpus_save_text("rollup_answer", "ids", json);
    base58_encode(text, BASE58_ROLLUP, digest);
    snprintf(json, sizeof json, "\"%s\"", text);
    corpus_save_text("rollup_answer", "address", json);
    base58_encode(text, BASE58_BLOCK, digest);
    snprintf(json, sizeof json, "\"%s\"", text);
    corpus_save_text("rollup_answer", "hash", json);
    corpus_save_text("rollup_answer", "hex", "\"00fF10\"");
    corpus_save_text("rollup_answer", "level", "2147483647");
    corpus_save_text("rollup_answer", "status",
                     "{\"status\": \"included\", \"layer1\": {\"level\": 7}}");
    corpus_save_text(
        "rollup_answer", "names",
        "[\"\", \"0102030400000000000000000000000000000000000000000000000000000000\", 7]");

    snprintf(json, sizeof json, "{\"level\": 7, \"block_hash\": \"%s\"}\n{\"level\":8}", text);
    corpus_save_text("rollup_heads", "head", json);
    snprintf(json, sizeof json,
             " [] {\"block_hash\": \"B\\u0031/\", \"level\": 1}{\"level\":9,\"block_hash\":\"B\"");
    corpus_save_text("rollup_heads", "half", json);
    /* Zero bytes were blanks when they came in one piece with the value before, and else the end of the stream. */
    const char zeros[] = " []\0\0\0{\"level\": 7, \"block_hash\": \"Bk5\"} []!";
    corpus_save("rollup_heads", "zero_bytes", zeros, sizeof zeros);

    corpus_save_text("rollup_state", "state",
                     "null\nnull\n\"0000000000000009\"\n"
                     "\"0102030400000000000000000000000000000000000000000000000000000000\"\n"
                     "\"0000000000000008\"\nnull\n\"0000000000000007\"\n\"00000005\"\n\"01\"\n"
                     "\"0000000000000008000000010000000200000003000000040000000506"
                     "00000000000000000000000000000000000000000000000000000000000000\"");
    corpus_save_text(
        "rollup_state", "copy",
        "null\n[\"\", \"a\"]\n\"00\"\n[\"boot.wasm\"]\n[]\n[\"1\", \"2\", \"3\"]\n\"0a0b\"\nnull");
    corpus_save_text("rollup_state", "bad_path", "[\"a/../b\", \"\\u00e9\"]\n[\"x\"]\n7");

    struct writer writer = writer_make(memory, sizeof memory);
    bcs_write_length(&writer, 2);
    writer_copy(&writer, digest, sizeof digest);
    writer_copy(&writer, digest, sizeof digest);
    corpus_save_writer("rollup_block", "two", &writer);
    corpus_save("rollup_block", "empty", "\x00", 1);
    corpus_save("rollup_block", "count_too_large", "\xff\xff\xff\x0f", 4);
}

static void save_base58(void)
{
    static const uint8_t changes[] = {0, 0, '1', 2, 7, 'z', 1, 3, 0};
    struct writer writer;
    char text[BASE58_TEXT_MAX];
    uint8_t payload[32] = {0, 0, 255, 1};

    for (uint8_t kind = 0; kind < 6; kind++) {
        char name[16];
        base58_encode(text, (enum base58_kind)kind, payload);
        snprintf(name, sizeof name, "text_%u", kind);
        save_kind("base58", name, kind, text);
    }
    writer = writer_make(memory, sizeof memory);
    writer_u8(&writer, BASE58_ROLLUP);
    writer_copy(&writer, payload, 20);
    writer_copy(&writer, changes, sizeof changes);
    corpus_save_writer("base58", "changed", &writer);
}

/* A module without code, packed. */
wasmtime_error_t *wasmtime_wat2wasm(const char *, size_t, wasm_byte_vec_t *);

static void save_guest(const char *name, const char *text)
{
    wasm_byte_vec_t wasm;

    CHECK(wasmtime_wat2wasm(text, strlen(text), &wasm) == NULL);
    corpus_save("wrap", name, wasm.data, wasm.size);
    wasm_byte_vec_delete(&wasm);
}

static void save_guests(void)
{
    save_guest("control",
               "(import \"smart_rollup_core\" \"store_has\" (func (param i32 i32) (result i32)))"
               "(memory (export \"m\") 1) (start 1) (func (export \"kernel_run\") (local i32 i64)"
               "  loop block local.get 0 br_table 0 1 2 end local.get 0 if unreachable else"
               "  local.get 1 local.get 1 i64.div_s local.set 1 end local.get 0 call 2 local.get 0"
               "  call 0 br_if 0 end return i32.add select drop)"
               "(func (param i32) (result i32) local.get 0 i32.const 3 i32.rem_u)");
    save_guest("memory",
               "(memory (export \"m\") 1 2) (data (i32.const 8) \"a\") (data \"bc\")"
               "(func (export \"kernel_run\") (local i32)"
               "  (i64.store offset=9 (memory.size) (i64.load8_s (memory.grow (local.get 0))))"
               "  (memory.copy (local.get 0) (local.get 0) (local.get 0))"
               "  (memory.fill (local.get 0) (local.get 0) (local.get 0))"
               "  (memory.init 1 (local.get 0) (local.get 0) (local.get 0)) data.drop 1)");
    save_guest("tables",
               "(memory (export \"m\") 0) (table 2 funcref) (table 1 3 funcref)"
               "(elem (i32.const 1) 0) (elem funcref (ref.null func) (ref.func 0))"
               "(global (mut funcref) (ref.func 0)) (func (export \"kernel_run\") (local i32)"
               "  (call_indirect 1 (table.grow 0 (global.get 0) (table.size 1)))"
               "  (table.set 1 (local.get 0) (table.get 0 (local.get 0)))"
               "  (table.fill 0 (local.get 0) (ref.func 0) (local.get 0))"
               "  (table.copy 0 1 (local.get 0) (local.get 0) (local.get 0))"
               "  (table.init 1 1 (local.get 0) (local.get 0) (local.get 0)) elem.drop 0)");
    corpus_save_text("wrap", "setup",
                     "instructions:\n  - set:\n      value: 00ff # two\n      to: /a/b\n"
                     "  - set: {to: \"/c\", value: ''}\n");
}

static void save_kernels(void)
{
    static const uint8_t module[] = {0, 'a', 's', 'm', 1, 0, 0, 0, 0, 4, 3, 'a', 'b', 'c'};
    static struct config config = {.settings = {.mode = CONFIG_MODE_DAL,
                                                .publishers_count = 2,
                                                .publishers = {{1, 2}, {3, 4}},
                                                .slots = {0x2a}},
                                   .application_len = 2};
    struct writer writer = writer_make(memory, sizeof memory);
    struct secret_key secret;
    uint8_t *packed;
    size_t len;

    config.committee.count = 4;
    config.application[0] = CONFIG_APPLICATION_LOG;
    for (uint8_t i = 0; i < 4; i++) {
        uint8_t seed[32] = {i, 1};
        crypto_key_pair(&config.committee.members[i].key, &secret, seed);
        seed[1] = 2;
        crypto_key_pair(&config.committee.members[i].network_key, &secret, seed);
        config.committee.members[i].stake = 1;
    }
    CHECK(committee_finish(&config.committee) == OK);
    config_encode(&writer, &config);
    corpus_save_writer("kernel_config", "body", &writer);
    CHECK(pack_kernel(&packed, &len, (struct bytes){module, sizeof module}, &config) == OK);
    corpus_save("kernel_config", "packed", packed, len);
    corpus_save("kernel_config", "module", module, sizeof module);
    free(packed);
    config.has_governance = true;
    writer = writer_make(memory, sizeof memory);
    config_encode(&writer, &config);
    corpus_save_writer("kernel_config", "governance", &writer);
    config.committee.count = 1;
    CHECK(committee_finish(&config.committee) == OK);
    config.application_len = CONFIG_APPLICATION_BYTES_MAX;
    writer = writer_make(memory, sizeof memory);
    config_encode(&writer, &config);
    corpus_save_writer("kernel_config", "largest_application", &writer);
    memory[writer.len - 1 - CONFIG_APPLICATION_BYTES_MAX]++; /* its length, one byte */
    writer_u8(&writer, 0);
    corpus_save_writer("kernel_config", "application_too_large", &writer);
}

static void save_rollup_records(void)
{
    const struct rollup_identity identity = {{1, 2}, 1};
    struct bytes message = {(const uint8_t *)"out", 3};
    struct rollup_block first = {.level = 1, .messages = 3, .state = durable_new()};
    struct rollup_block second = {.level = 2, .timestamp = 9, .outbox = {1, &message}};
    struct record_buffer buffer = {NULL, 0, 0};
    struct writer writer = writer_make(memory, sizeof memory);

    durable_set(first.state, durable_path("/a/b"), message);
    durable_set(first.state, durable_path("/a"), message);
    second.state = durable_snapshot(first.state);
    durable_delete_value(second.state, durable_path("/a"));
    durable_set(second.state, durable_path("/c"), message);
    record_add_base(&buffer, &identity, &first);
    record_add_block(&buffer, &second, first.state);
    writer_u8(&writer, 0);
    writer_copy(&writer, buffer.data, buffer.len);
    corpus_save_writer("rollup_record", "two_blocks", &writer);
    memory[0] = 1;
    corpus_save("rollup_record", "cut", memory, writer.len - 2);
    free(buffer.data);
    durable_close(first.state);
    durable_close(second.state);
}

/* A pre-block of the mock, with two batches. */
static void save_mock_records(void)
{
    uint8_t bytes[2][64];
    struct bytes batches[2];
    const struct preblock header = {.index = 1, .round = 2, .batches = 2};
    const struct quorum quorum = {.count = 3, .signers = {0, 1, 3}};
    struct writer writer;

    for (uint32_t i = 0; i < 2; i++) {
        writer = writer_make(bytes[i], sizeof bytes[i]);
        batch_append(&writer, (const uint8_t *)"xyz", 1 + i);
        if (i == 1) batch_append(&writer, (const uint8_t *)"u", 1);
        batch_finish(&writer, &(struct batch_id){.number = 1 + i});
        batches[i] = writer_view(&writer);
    }
    writer = writer_make(memory, sizeof memory);
    writer_u8(&writer, 0);
    mock_record_write(&writer, &header, &quorum, batches, 2);
    corpus_save_writer("mock_record", "two_batches", &writer);
    memory[0] = 1;
    corpus_save_writer("mock_record", "other_payload", &writer);
    writer = writer_make(memory, sizeof memory);
    writer_u8(&writer, 0);
    mock_record_write(&writer, &header, &quorum, &(struct bytes){NULL, 0}, 1);
    corpus_save_writer("mock_record", "empty_batch", &writer);
}

void make_corpus_hosts(void)
{
    save_files();
    save_apis();
    save_rollup_answers();
    save_base58();
    save_kernels();
    save_guests();
    save_rollup_records();
    save_mock_records();
}
