/* examples/evm/chain/src/forced.rs has the other side of these constants and formats. */
#include "cli/bridge/bridge_evm.h"

#include <inttypes.h>
#include <time.h>
#include <unistd.h>

#include "cli/bridge/evm_exit.h"
#include "cli/bridge/tez_text.h"
#include "cli/connect.h"
#include "cli/escaped.h"
#include "common/clock.h"
#include "common/tezos/tezos.h"

#define ADDRESS_BYTES  20u
#define WORD_BYTES     32u
#define TEXT_SLOTS     3u
#define FORCED_TAG     0x73u
#define TICK_TAG       0x7fu
#define FEE_MUTEZ      1000000u
#define FEE_WEI        1000000000000000000u
#define MICHELINE_UNIT 0x0b03u
#define VERSION_3_PATH "/evm/version_3_from"
#define VERSION_4_PATH "/evm/version_4_from"
#define PAUSE_US       200000u

/* The kernel's default notice, and how much of it a committee can keep a message from the kernel. */
#define DAY_SECONDS       (UINT64_C(24) * 3600)
#define NOTICE_SECONDS    (11 * DAY_SECONDS)
#define COMMITTEE_SECONDS (4 * DAY_SECONDS)

/* The local L1 charges nobody, so it needs no --source. */
#define LOCAL_SOURCE "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU"

enum fate {
    FATE_NONE,
    FATE_SUCCEEDED,
    FATE_REVERTED,
    FATE_HALTED,
    FATE_INVALID, /* from here on, the transaction did not run */
    FATE_NONCE_TOO_LOW,
    FATE_NONCE_TOO_HIGH,
    FATE_LACKS_VALUE,
    FATE_TOO_SLOW,
    FATE_COUNT
};

/* The kernel's text follows. */
static const char *const fate_words[FATE_COUNT] = {
    [FATE_SUCCEEDED] = "succeeded",
    [FATE_REVERTED] = "reverted",
    [FATE_HALTED] = "failed: it ran out of gas, or met an invalid instruction",
    [FATE_INVALID] = "refused: it is no valid transaction; check its chain id and gas limit",
    [FATE_NONCE_TOO_LOW] = ("refused: its nonce is used, perhaps by an ordinary run of the same "
                            "transaction; the sender's next nonce"),
    [FATE_NONCE_TOO_HIGH] = "refused: its nonce is too high; the sender's next nonce",
    [FATE_LACKS_VALUE] = "refused: its value exceeds the sender's balance",
    [FATE_TOO_SLOW] = "refused: it has too many slow operations for a forced transaction",
};

struct forced {
    char hash[2 * sizeof(struct digest) + 1];
    uint8_t fee_address[ADDRESS_BYTES];
    char fee_hex[2 * ADDRESS_BYTES + 1];
};

/* The last one that was paid for. */
struct attempt {
    uint64_t block;
    enum fate fate;
};

/* The first `len` bytes of a guest's value. Missing bytes are zeros, as for the guest. False if it has none. */
static bool read_guest(struct session *session,
                       uint8_t *ret,
                       size_t len,
                       const char *block,
                       const char *key)
{
    char path[TEZOS_PATH_BYTES];
    json_t *hex =
        session_ask(session, tezos_durable_path(path, TEZOS_VALUE, block, "%s", key), NULL);
    const size_t stored = (size_t)u64_min(len, json_string_length(hex) / 2);

    memset(ret, 0, len);
    const bool has_value =
        stored > 0 && hex_decode(ret, stored, json_string_value(hex), 2 * stored);
    json_decref(hex);
    return has_value;
}

static uint64_t number_at(const uint8_t *big_endian)
{
    struct reader reader = reader_make(big_endian, sizeof(uint64_t));

    return reader_u64_be(&reader);
}

bool bridge_evm_find(struct session *session)
{
    const struct server node = session_node(&session->settings);
    char path[TEZOS_PATH_BYTES];
    struct error_line error;
    int code;

    tezos_durable_path(path, TEZOS_VALUE, "head", "/evm/config/ticketer");
    json_t *hex = ask_with_code(&code, &node, path, NULL, &error);
    const bool is_found = hex_decode(session->bridge.contract, L1_HASH_BYTES,
                                     json_string_value(hex), json_string_length(hex));

    if (hex == NULL && code != 404) {
        session->error = error;
        session->status = connect_failure(&node);
    }
    json_decref(hex);
    if (is_found) base58_encode(session->contract, BASE58_CONTRACT, session->bridge.contract);
    return is_found;
}

/* ---- deposits -------------------------------------------------------------------------------- */

/* The local L1 runs no contract, so this is the transfer that bridge.tz would make. */
static void deposit_locally(struct session *session, const uint8_t *receiver, uint64_t mutez)
{
    const char *source = session->settings.source;
    uint8_t parameter[128], ticketer[L1_ADDRESS_BYTES];
    char hex[2 * sizeof parameter + 1];
    struct writer writer = writer_make(parameter, sizeof parameter);

    micheline_contract(ticketer, session->bridge.contract);
    writer_u16(&writer, MICHELINE_LEFT);
    writer_u16(&writer, MICHELINE_PAIR);
    micheline_write_list(&writer, MICHELINE_BYTES, receiver, ADDRESS_BYTES);
    writer_u16(&writer, MICHELINE_PAIR);
    micheline_write_list(&writer, MICHELINE_BYTES, ticketer, sizeof ticketer);
    writer_u16(&writer, MICHELINE_PAIR);
    writer_u16(&writer, MICHELINE_UNIT);
    micheline_write_nat(&writer, mutez);
    CHECK(!writer.failed);
    hex_encode(hex, parameter, writer.len);
    json_decref(session_ask(session, "/l1/transfer",
                            json_pack("{s:s, s:s, s:s}", "sender", session->contract, "source",
                                      source[0] != '\0' ? source : LOCAL_SOURCE, "data", hex)));
}

static void send_deposit(struct session *session, const uint8_t *receiver, uint64_t mutez)
{
    char hex[2 * ADDRESS_BYTES + 1];

    hex_encode(hex, receiver, ADDRESS_BYTES);
    if (session_is_local(session))
        deposit_locally(session, receiver, mutez);
    else
        session_call_contract(session, "deposit", mutez,
                              json_sprintf("Pair \"%s\" 0x%s", session->rollup, hex));
}

static void check_upgrade(struct session *session)
{
    uint8_t announced[33 + sizeof(uint64_t)];
    struct error_line line;

    if (!read_guest(session, announced, sizeof announced, "head", "/evm/upgrade")) return;
    const uint64_t left = u64_minus(number_at(announced + 33), (uint64_t)time(NULL));
    (void)error_line_set(&line, OK,
                         "the admin has announced a kernel, whose notice ends in %" PRIu64
                         " hours; a new kernel controls all deposits",
                         left / 3600);
    bridge_refuse_pending(session, &line, left <= COMMITTEE_SECONDS);
}

static bool names_version_4(struct bytes wasm)
{
    return memmem(wasm.data, wasm.len, VERSION_4_PATH, strlen(VERSION_4_PATH)) != NULL;
}

/* examples/evm/kernel/src/setup.rs has the same list. */
static bool has_state(struct session *session)
{
    static const char *const folders[] = {"accounts", "slots", "code", "hashes", "outbox"};
    char path[TEZOS_PATH_BYTES];
    size_t count = 0;

    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        json_t *names = session_ask(
            session, tezos_durable_path(path, TEZOS_SUBKEYS, "head", "/evm/%s", folders[i]), NULL);

        count += json_array_size(names);
        json_decref(names);
    }
    return count > 0;
}

/* Version 4 makes block 1 only if the setup has written no balance. */
static bool begins_with_version_4(struct session *session)
{
    uint8_t first[sizeof(uint64_t)];
    const bool has_block = read_guest(session, first, sizeof first, "head", "/evm/head");

    if (read_guest(session, first, sizeof first, "head", VERSION_4_PATH))
        return number_at(first) == 1;
    return !has_block && !has_state(session);
}

static bool sets_only_config(struct bytes wasm)
{
    return wrap_setup_stays_below(wasm, "/evm/config");
}

/* The kernel takes no notice of more than 8 bytes. */
static bool has_short_notice(struct session *session)
{
    char path[TEZOS_PATH_BYTES];
    json_t *hex = session_ask(
        session, tezos_durable_path(path, TEZOS_VALUE, "head", "/evm/config/upgrade_notice"), NULL);
    const size_t len = json_string_length(hex) / 2;
    uint8_t seconds[sizeof(uint64_t)] = {0};
    const bool is_short =
        len > 0 && len <= sizeof seconds &&
        (!hex_decode(seconds + sizeof seconds - len, len, json_string_value(hex), 2 * len) ||
         number_at(seconds) < NOTICE_SECONDS);

    json_decref(hex);
    return is_short;
}

/* The simulated L1 has no real funds. */
static void check_setup(struct session *session)
{
    const struct server node = session_node(&session->settings);
    struct error_line line = {""};
    bool is_plain = false, waits_for_exits = false;
    uint8_t mark;

    if (session->status != OK || session_is_local(session)) return;
    session->status = ask_kernel(&is_plain, sets_only_config, &node, "head", &session->error);
    if (session->status == OK)
        session->status =
            ask_kernel(&waits_for_exits, names_version_4, &node, "head", &session->error);
    if (!waits_for_exits)
        (void)error_line_set(&line, OK,
                             "the rollup's kernel is older than version 4, so the admin's next "
                             "kernel may come before your exit");
    else if (!begins_with_version_4(session))
        (void)error_line_set(&line, OK,
                             "the chain began before version 4, so it can have first balances that "
                             "no deposit backs, whose owners could withdraw yours");
    else if (!is_plain || read_guest(session, &mark, sizeof mark, "head", "/evm/config/unbacked"))
        (void)error_line_set(&line, OK,
                             "the rollup's setup can have made balances that no deposit backs, "
                             "whose owners could withdraw yours");
    else if (has_short_notice(session))
        (void)error_line_set(&line, OK,
                             "the rollup's setup has a notice of less than %" PRIu64
                             " days, so the admin's next kernel may come before your exit",
                             NOTICE_SECONDS / DAY_SECONDS);
    if (session->status == OK && line.text[0] != '\0')
        bridge_refuse_deposit(session, &line, session->settings.allow_foreign_setup,
                              "--allow-foreign-setup");
}

/* The zero address, the precompiles and the withdrawal address. */
static bool is_reserved(const uint8_t *address)
{
    static const uint8_t zeros[ADDRESS_BYTES - 3];

    return (address[0] == 0 || address[0] == 0xff) && memcmp(address + 1, zeros, sizeof zeros) == 0;
}

void bridge_evm_deposit(struct session *session, const char *const *arguments)
{
    const uint64_t mutez = mutez_of(arguments[0]);
    const char *text = arguments[1];
    uint8_t receiver[ADDRESS_BYTES];
    struct dsn_address parsed;

    session_require(session, arguments[2] == NULL, ERR_CONFIG,
                    "TOKEN: the EVM rollup's bridge takes only tez");
    session_require(session, mutez > 0, ERR_CONFIG,
                    "TEZ: expected more than 0, with at most six places, as in 2.5");
    if (!session_require(session,
                         text_hex_decode(receiver, sizeof receiver, text_view(text)) &&
                             wallet_address_parse(&parsed, text_view(text)),
                         ERR_CONFIG,
                         "RECEIVER: expected 0x and 40 hex digits, with a valid checksum"))
        return;
    session_require(session, !is_reserved(receiver) || session->settings.receivers.any_receiver,
                    ERR_CONFIG,
                    "RECEIVER: nobody has the key of this address; --any-receiver deposits anyway");
    check_upgrade(session);
    check_setup(session);
    bridge_guard_contract(session, CONTRACT_EVM_BRIDGE);
    bridge_guard_whitelist(session);
    send_deposit(session, receiver, mutez);
    if (session->status == OK) printf("%s tez deposited\n", tez_of(mutez).text);
}

/* ---- forced transactions --------------------------------------------------------------------- */

static struct forced forced_of(struct digest hash)
{
    static const char tag[] = "forced";
    uint8_t tagged[sizeof tag - 1 + sizeof hash];
    struct forced forced;

    memcpy(tagged, tag, sizeof tag - 1);
    memcpy(tagged + sizeof tag - 1, &hash, sizeof hash);
    const struct digest word = wallet_keccak(tagged, sizeof tagged);
    memcpy(forced.fee_address, word.bytes + sizeof word - ADDRESS_BYTES, ADDRESS_BYTES);
    hex_encode(forced.fee_hex, forced.fee_address, ADDRESS_BYTES);
    hex_encode(forced.hash, hash.bytes, sizeof hash);
    return forced;
}

static void read_slot(struct session *session,
                      uint8_t ret[WORD_BYTES],
                      const char *block,
                      const struct forced *forced,
                      uint32_t slot)
{
    char key[128];

    snprintf(key, sizeof key, "/evm/slots/%s/%064" PRIx32, forced->fee_hex, slot);
    (void)read_guest(session, ret, WORD_BYTES, block, key);
}

static struct attempt read_outcome(struct session *session,
                                   const char *block,
                                   const struct forced *forced)
{
    uint8_t word[WORD_BYTES];

    read_slot(session, word, block, forced, 0);
    const uint8_t fate = word[WORD_BYTES - 1];
    if (!session_require(session, fate < FATE_COUNT, ERR_IO,
                         "the kernel has recorded an outcome that needs a newer dsn"))
        return (struct attempt){0};
    return (struct attempt){number_at(word + WORD_BYTES - 1 - sizeof(uint64_t)), (enum fate)fate};
}

static bool is_paid(struct session *session, const struct forced *forced)
{
    static const uint8_t zeros[WORD_BYTES - sizeof(uint64_t)];
    uint8_t balance[WORD_BYTES];
    char key[64];

    snprintf(key, sizeof key, "/evm/accounts/%s", forced->fee_hex);
    (void)read_guest(session, balance, sizeof balance, "head", key);
    return memcmp(balance, zeros, sizeof zeros) != 0 ||
           number_at(balance + sizeof zeros) >= FEE_WEI;
}

/* Prints an outcome of a finalized block. Anything but a success whose withdrawals have left fails the session. */
static void report(struct session *session, const struct forced *forced, struct attempt outcome)
{
    uint8_t text[TEXT_SLOTS * WORD_BYTES + 1] = {0};

    for (uint32_t i = 0; i < TEXT_SLOTS; i++)
        read_slot(session, text + (size_t)i * WORD_BYTES, "finalized", forced, 1 + i);
    if (session->status != OK) return;
    printf("block %" PRIu64 ": %s%s", outcome.block, fate_words[outcome.fate],
           text[0] != 0 ? ": " : "");
    escaped_print((const char *)text, strlen((const char *)text));
    printf("\n");
    session->is_sent = false;
    if (session_require(session, outcome.fate == FATE_SUCCEEDED, ERR_IO,
                        "the transaction has not succeeded"))
        evm_exit_await(session, outcome.block);
}

static void fail_unknown(struct session *session, const struct forced *forced)
{
    session->is_sent = true;
    if (session->status == OK)
        session->status = error_line_set(
            &session->error, ERR_IO,
            "no finalized block has its outcome yet; ask later with: dsn bridge outcome 0x%s",
            forced->hash);
}

static void await_outcome(struct session *session, const struct forced *forced, uint64_t from_block)
{
    const uint64_t deadline = clock_now_us() + session->settings.timeout;

    session->is_sent = true;
    fflush(stdout);
    while (session->status == OK && clock_now_us() < deadline) {
        const struct attempt outcome = read_outcome(session, "finalized", forced);

        if (outcome.block >= from_block) {
            report(session, forced, outcome);
            return;
        }
        usleep(PAUSE_US);
    }
    fail_unknown(session, forced);
}

static bool names_version_3(struct bytes wasm)
{
    return memmem(wasm.data, wasm.len, VERSION_3_PATH, strlen(VERSION_3_PATH)) != NULL;
}

/* The path has a value only after the kernel's first block. */
static bool takes_forced(struct session *session)
{
    const struct server node = session_node(&session->settings);
    uint8_t first[sizeof(uint64_t)];
    bool is_named = false;

    if (read_guest(session, first, sizeof first, "head", VERSION_3_PATH)) return true;
    if (session->status == OK)
        session->status = ask_kernel(&is_named, names_version_3, &node, "head", &session->error);
    return is_named;
}

/* By its first byte: a type of EIP-2718, or the list of a legacy transaction. */
static bool is_transaction(struct bytes data)
{
    return data.data[0] < 0x70 || data.data[0] >= 0xc0;
}

static json_int_t head_level(struct session *session)
{
    json_t *json = session_ask(session, "/global/block/head/level", NULL);
    const json_int_t level = json_integer_value(json);

    json_decref(json);
    return level;
}

/* The message must follow its fee. octez-client waits for the deposit's block, but the local L1 answers at once, and
 * can put a later message of its batcher first. */
static void pay_fee(struct session *session, const struct forced *forced)
{
    const uint64_t deadline = clock_now_us() + session->settings.timeout;

    send_deposit(session, forced->fee_address, FEE_MUTEZ);
    if (!session_is_local(session)) return;
    /* The next block may have been under way already. */
    const json_int_t included = head_level(session) + 2;
    while (session->status == OK && clock_now_us() < deadline && !is_paid(session, forced) &&
           head_level(session) < included)
        usleep(PAUSE_US);
}

static void force_paid(struct session *session, struct bytes tagged)
{
    const struct forced forced = forced_of(wallet_keccak(tagged.data + 1, tagged.len - 1));
    const struct attempt earlier = read_outcome(session, "head", &forced);

    if (earlier.fate != FATE_NONE && earlier.fate < FATE_INVALID) {
        await_outcome(session, &forced, earlier.block);
        return;
    }
    if (!is_paid(session, &forced)) pay_fee(session, &forced);
    bridge_guest_send(session, tagged);
    if (session->status != OK) return;
    printf("transaction 0x%s\n", forced.hash);
    await_outcome(session, &forced, earlier.block + 1);
}

/* The kernel records no outcome of such a message. */
static void force_unpaid(struct session *session, struct bytes data, const char *cause)
{
    bridge_guest_send(session, data);
    if (session->status != OK) return;
    session->is_sent = true;
    session->status = error_line_set(&session->error, ERR_IO,
                                     "its outcome is unknown: %s, so a transaction in it runs only "
                                     "if it offers the fees of that moment; ask a gateway for its "
                                     "receipt",
                                     cause);
}

void bridge_evm_force(struct session *session, const char *const *arguments)
{
    uint8_t tagged[1 + BRIDGE_DIRECT_BYTES_MAX] = {FORCED_TAG};
    const struct bytes data = {tagged + 1, bridge_guest_read(session, tagged + 1, arguments[0])};

    if (session->status != OK) return;
    const bool is_tagged = data.len > 1 && data.data[0] == FORCED_TAG;
    if (data.len == 1 && data.data[0] == TICK_TAG)
        bridge_guest_send(session, data);
    else if (!is_tagged && !is_transaction(data))
        force_unpaid(session, data, "DATA is no whole transaction");
    else if (!is_tagged && data.len == BRIDGE_DIRECT_BYTES_MAX)
        force_unpaid(session, data, "DATA is one byte too long for the fixed fee");
    else if (takes_forced(session))
        force_paid(session, is_tagged ? data : (struct bytes){tagged, 1 + data.len});
    else if (session->status == OK)
        force_unpaid(session, data, "this kernel has no fixed fee for forcing");
}

void bridge_evm_outcome(struct session *session, const char *const *arguments)
{
    struct digest hash;

    if (!session_require(session, text_hex_decode(&hash, sizeof hash, text_view(arguments[0])),
                         ERR_CONFIG, "HASH: expected a transaction's hash, as 64 hex digits"))
        return;
    const struct forced forced = forced_of(hash);
    const struct attempt outcome = read_outcome(session, "finalized", &forced);
    if (outcome.fate != FATE_NONE)
        report(session, &forced, outcome);
    else
        fail_unknown(session, &forced);
}
