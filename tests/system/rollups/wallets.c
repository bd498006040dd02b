#include "tests/system/rollups/wallets.h"

#include <sodium/crypto_generichash.h>
#include <sodium/crypto_sign_ed25519.h>
#include <stdlib.h>

#include "clients/grpc/client.h"
#include "tests/system/rollups/checks.h"
#include "tests/system/world/checkers/checkers.h"

#define CALLS_MAX       (1u << 16)
#define OPEN_ORDERS_MAX 4u
#define SIGNATURES_MAX  3u
#define FEE_MAX         2000u
#define KEY_HASH_BYTES  20u

/* A receiver is a tz1 address with this byte, and then the number of its call. */
#define RECEIVER_MARK    'C'

#define ASK_INTERVAL_MAX (8 * SIM_SECOND)

/* A user gives up after so many answers `unknown`. */
#define UNKNOWNS_MAX 6u

static struct wallet wallets[ROLLUPS_MAX * WALLETS_MAX];
static uint32_t wallets_count;
static struct call *calls[CALLS_MAX];
static uint32_t calls_count;
static uint32_t applied_count, failed_count, never_count, unknown_count;
static const char *last_pending = "";

static bool sometimes(struct wallet *wallet, uint32_t percent)
{
    return random_below(&wallet->random, 100) < percent;
}

static const struct server *any_sequencer(struct wallet *wallet)
{
    return &wallet->rollup->sequencers[random_below(&wallet->random, rollup_settings.sequencers)];
}

struct call *wallets_call(uint64_t number)
{
    return number < calls_count ? calls[number] : NULL;
}

struct call *wallets_call_to(const uint8_t receiver[L1_ADDRESS_BYTES])
{
    struct reader reader = reader_make(receiver + 3, sizeof(uint32_t));
    struct call *call = wallets_call(reader_u32(&reader));

    return call != NULL && memcmp(&call->receiver, receiver, L1_ADDRESS_BYTES) == 0 ? call : NULL;
}

/* ---- one call -------------------------------------------------------------------------------- */

static struct bytes sign_action(const struct order *order, uint64_t nonce, const char *action)
{
    const struct wallet *wallet = order->wallet;
    const uint64_t expires = sim_clock_us(CLOCK_REALTIME) / SIM_SECOND + rollup_settings.lifetime_s;
    struct signature signature;
    struct digest digest;
    const struct wallet_call call = {
        .scheme = WALLET_TZ1,
        .signer = {wallet->public_key.bytes, sizeof wallet->public_key},
        .nonce = nonce,
        .expires = order->is_forced ? WALLET_NEVER_EXPIRES : (uint32_t)expires,
        .max_fee = FEE_MAX,
        .signature = {signature.bytes, sizeof signature},
        .action = text_view(action),
        .version = (enum wallet_version)(nonce % WALLET_VERSIONS),
    };
    struct writer writer =
        writer_make(sim_allocate(WALLET_PAYLOAD_BYTES_MAX), WALLET_PAYLOAD_BYTES_MAX);

    wallet_call_write_payload(&writer, &call, wallet->rollup->address);
    crypto_hash_one(&digest, writer.data, writer.len);
    CHECK(crypto_sign_ed25519_detached(signature.bytes, NULL, digest.bytes, sizeof digest,
                                       wallet->secret_key.bytes) == 0);
    writer = writer_make(writer.data, WALLET_PAYLOAD_BYTES_MAX);
    wallet_call_encode(&writer, &call);
    return writer_view(&writer);
}

static struct call *sign(struct order *order)
{
    struct call *call = sim_allocate(sizeof *call);
    struct writer number = writer_make(call->receiver.bytes + 3, sizeof call->number);
    struct digest hash;

    CHECK(calls_count < CALLS_MAX);
    *call = (struct call){calls_count, order, .receiver.bytes = {0, 0, RECEIVER_MARK}};
    calls[calls_count++] = call;
    writer_u32(&number, call->number);
    call->bytes =
        sign_action(order, call->number,
                    text("%s %" PRIu64 " tez to %s", order->is_withdrawal ? "withdraw" : "pay",
                         order->mutez / TEZ, address_text(&call->receiver)));
    crypto_hash(&hash, &call->bytes, 1);
    call->hash = hex_text(&hash, sizeof hash);
    return call;
}

struct call *wallets_sign_payment(struct wallet *wallet)
{
    struct order *order = sim_allocate(sizeof *order);

    *order = (struct order){.wallet = wallet, .mutez = TEZ};
    return sign(order);
}

struct call *wallets_sign_unsent(const struct payments *rollup)
{
    struct wallet *wallet = wallets;

    while (wallet->rollup != rollup)
        wallet++;
    struct call *call = wallets_sign_payment(wallet);
    call->is_unsent = true;
    return call;
}

/* These routes give no outcome. */
static void send_by_json(const struct call *call)
{
    struct wallet *wallet = call->order->wallet;
    const char *hex = hex_text(call->bytes.data, call->bytes.len);
    const bool is_rpc = sometimes(wallet, 50);
    const char *body =
        is_rpc ? text("{\"jsonrpc\": \"2.0\", \"id\": 1, \"method\": \"sequencer_append\", "
                      "\"params\": [\"%s\"]}",
                      hex)
               : text("{\"data\": \"%s\"}", hex);
    const struct reply reply =
        request_post(any_sequencer(wallet), is_rpc ? "/" : "/broadcast", text_view(body));

    json_decref(reply.json);
}

/* The manual allows sending the same bytes at any time, through any endpoint or through L1. */
static void send_call(struct call *call)
{
    struct wallet *wallet = call->order->wallet;

    if (call->order->is_forced || (wallet->rollup->has_bridge && sometimes(wallet, 5))) {
        (void)request_l1(wallet->rollup, "/l1/force",
                         text("{\"source\": \"%s\", \"data\": \"%s\"}",
                              address_text(&wallet->address),
                              hex_text(call->bytes.data, call->bytes.len)));
    } else if (sometimes(wallet, 30)) {
        clients_send(member_at(random_u64(&wallet->random)), wallet->rollup->ns,
                     CLIENT_LEVEL_ACCEPTED, call->bytes);
    } else if (sometimes(wallet, 15)) {
        send_by_json(call);
    } else {
        const struct server *sequencer = any_sequencer(wallet);
        const struct reply reply = request_post(sequencer, "/v1/transactions", call->bytes);

        if (reply.code == 200)
            answers_check_outcome(sequencer, call, json_object_get(reply.json, "outcome"));
        json_decref(reply.json);
    }
}

/* "" without an answer. */
static const char *ask_status(struct call *call)
{
    const struct server *sequencer = any_sequencer(call->order->wallet);
    const struct reply reply = request_post(sequencer, "/v1/call-status", call->bytes);
    const char *status = text("%s", field_text(reply.json, "status"));

    if (reply.code == 200) answers_check_status(sequencer, call, reply.json);
    if (reply.code != 200 || strcmp(status, "pending") == 0)
        last_pending = text("%s answers %d for call %u: %s", sim_host_name(sequencer->host),
                            reply.code, call->number, field_text(reply.json, "message"));
    json_decref(reply.json);
    return status;
}

static void look_up(struct call *call)
{
    const struct server *sequencer = any_sequencer(call->order->wallet);
    const struct reply reply = request_get(sequencer, text("/v1/outcomes/%s", call->hash));

    if (reply.code == 200) answers_check_lookup(sequencer, call, reply.json);
    json_decref(reply.json);
}

/* docs/build/calls.md#signing-again. Returns whether a new signature is safe. */
static bool follow(struct call *call)
{
    uint32_t unknowns = 0;

    send_call(call);
    for (uint64_t interval = 2 * SIM_SECOND; unknowns < UNKNOWNS_MAX;
         interval = u64_min(2 * interval, ASK_INTERVAL_MAX)) {
        sim_sleep(interval);
        const char *status = ask_status(call);

        applied_count += strcmp(status, "applied") == 0;
        failed_count += strcmp(status, "failed") == 0;
        never_count += strcmp(status, "never") == 0;
        unknowns += strcmp(status, "unknown") == 0;
        if (strcmp(status, "applied") == 0 || call->cleared_by != NULL)
            return call->cleared_by != NULL;
        if (sometimes(call->order->wallet, 50)) send_call(call);
    }
    unknown_count++;
    return false;
}

/* ---- one user -------------------------------------------------------------------------------- */

static void carry_out(void *argument)
{
    struct order *order = argument;

    for (uint32_t i = 0; i < SIGNATURES_MAX && follow(sign(order)); i++)
        if (clients_are_paused()) break;
    order->wallet->open_orders--;
}

static void place_order(struct wallet *wallet)
{
    struct order *order = sim_allocate(sizeof *order);

    order->wallet = wallet;
    order->mutez = random_between(&wallet->random, 1, 3) * TEZ;
    order->is_withdrawal = sometimes(wallet, 25);
    order->is_forced = wallet->rollup->has_bridge && sometimes(wallet, 10);
    wallet->open_orders++;
    world_start(carry_out, order);
}

void wallets_deposit(struct wallet *wallet, uint64_t mutez, size_t len)
{
    wallet->rollup->deposited += mutez;
    (void)request_l1(wallet->rollup, "/l1/deposit",
                     text("{\"source\": \"%s\", \"data\": \"%s\", \"mutez\": %" PRIu64 "}",
                          address_text(&wallet->address), hex_text(&wallet->address, len), mutez));
}

/* The wallet spends without waiting for it, so that outcomes depend on where it is applied. A receiver that is too short
 * causes a refund. */
static void deposit(struct wallet *wallet)
{
    const uint64_t mutez = random_between(&wallet->random, TEZ, 15 * TEZ);
    const size_t len = sometimes(wallet, 10) ? 1 : sizeof wallet->address;

    wallets_deposit(wallet, mutez, len);
}

/* Asks again about one of the rollup's earlier calls, or sends it once more. */
static void revisit(struct wallet *wallet)
{
    const uint64_t age = random_exponential(&wallet->random, sometimes(wallet, 50) ? 8 : 40);
    struct call *call = wallets_call(u64_minus(calls_count, age + 1));

    if (call == NULL || call->order->wallet->rollup != wallet->rollup) return;
    if (sometimes(wallet, 20) && !call->is_unsent) send_call(call);
    if (sometimes(wallet, 40)) (void)ask_status(call);
    look_up(call);
}

/* None of these requests may change anything, which the checkers at rest would show. */
static void browse(struct wallet *wallet)
{
    const char *balance =
        text(BALANCES_PATH "/%s", hex_text(&wallet->address, sizeof wallet->address));
    const char *const paths[] = {
        text("/v1/state?path=%s", balance),
        text("/state/final?path=%s", balance),
        text("/v1/outcomes?order=desc&limit=5&account=%s", address_text(&wallet->address)),
        "/v1/outcomes?limit=5&event=withdrawal",
        "/metrics",
        "/status"};
    const struct call *call = wallets_call(u64_minus(calls_count, 1));

    json_decref(request_get(any_sequencer(wallet),
                            paths[random_below(&wallet->random, sizeof paths / sizeof paths[0])])
                    .json);
    if (call != NULL)
        json_decref(request_post(any_sequencer(wallet), "/v1/dry-run", call->bytes).json);
}

static void run_wallet(void *argument)
{
    struct wallet *wallet = argument;

    for (bool is_first = true;; is_first = false) {
        sim_sleep(random_exponential(&wallet->random, rollup_settings.wallet_interval));
        if (clients_are_paused()) continue;
        wallet->open_orders++;
        if (wallet->rollup->has_bridge && (is_first || sometimes(wallet, 15))) deposit(wallet);
        if (wallet->open_orders <= OPEN_ORDERS_MAX) place_order(wallet);
        revisit(wallet);
        if (sometimes(wallet, 30)) browse(wallet);
        wallet->open_orders--;
    }
}

struct wallet *wallets_add(struct payments *rollup)
{
    struct wallet *wallet = &wallets[wallets_count++];

    wallet->rollup = rollup;
    wallet->random = sim_random(text("wallet %u", wallets_count));
    crypto_key_pair(&wallet->public_key, &wallet->secret_key,
                    (uint8_t[32]){'W', (uint8_t)wallets_count});
    CHECK(crypto_generichash(wallet->address.bytes + 2, KEY_HASH_BYTES, wallet->public_key.bytes,
                             sizeof wallet->public_key, NULL, 0) == 0);
    return wallet;
}

void wallets_start(struct payments *rollup)
{
    for (uint64_t i = 0; i < rollup_settings.wallets; i++)
        world_start(run_wallet, wallets_add(rollup));
}

/* ---- progress: once the faults end, every user gets an answer -------------------------------- */

static void at_rest(void)
{
    for (const struct wallet *wallet = wallets; wallet < wallets + wallets_count; wallet++)
        for (struct patience patience = l1_patience(wallet->rollup); wallet->open_orders > 0;)
            world_keep_waiting(l1_last_progress(&patience), "a call stays pending; %s",
                               last_pending);
}

static void report(FILE *out)
{
    if (rollups_count > 0)
        fprintf(out, "rollups %u, calls applied %u, failed %u, never %u, unknown %u, ",
                rollups_count, applied_count, failed_count, never_count, unknown_count);
}

const struct checker wallets_checker = {.at_rest = at_rest, .report = report};
