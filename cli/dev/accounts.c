#include "cli/dev/accounts.h"

#include <inttypes.h>
#include <unistd.h>

#include "cli/call/tz1_key.h"
#include "common/clock.h"
#include "common/json_fields.h"
#include "common/log.h"

#define FUNDS_TEZ 1000

/* Of the simulated L1, where every address has all the tez that it wants. */
#define SOURCE "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"

/* An Ethereum wallet imports the first accounts of anvil and Hardhat from their public mnemonic. */
static const struct known {
    const char *scheme;
    const char *name;    /* of a key file */
    const char *address; /* if there is no key file */
} known[] = {
    {"tz1", "alice", NULL},
    {"tz1", "bob", NULL},
    {"tz1", "carol", NULL},
    {"ethereum", "anvil's account 0", "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"},
    {"ethereum", "anvil's account 1", "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"},
    {"ethereum", "anvil's account 2", "0x3C44CdDdB6a900fa2b585dd299e03d12FA4293BC"},
};
#define KNOWN (sizeof known / sizeof known[0])

struct account {
    char address[WALLET_ADDRESS_TEXT_MAX];
    char origin[WORKSPACE_PATH_BYTES_MAX + 32]; /* its key file, or its name */
};

static bool takes(const json_t *rollup, const char *scheme)
{
    const json_t *wallets = json_object_get(rollup, "wallets");

    for (size_t i = 0; i < json_array_size(wallets); i++) {
        const char *name = json_string_value(json_array_get(wallets, i));

        if (name != NULL && strcmp(name, scheme) == 0) return true;
    }
    return false;
}

bool accounts_can_fund(const json_t *rollup)
{
    bool has_wallet = false;

    for (size_t i = 0; i < KNOWN; i++)
        has_wallet |= takes(rollup, known[i].scheme);
    return has_wallet && json_is_object(json_object_get(rollup, "bridge"));
}

/* The keys are the same in every network, so that tests and pages can contain the addresses. */
static enum status make_account(struct account *ret,
                                const struct known *from,
                                const char *directory,
                                struct error_line *error)
{
    const struct bytes parts[] = {text_view("dsn dev account "), text_view(from->name)};
    struct digest seed;

    if (from->address != NULL) {
        (void)snprintf(ret->origin, sizeof ret->origin, "%s", from->name);
        (void)snprintf(ret->address, sizeof ret->address, "%s", from->address);
        return OK;
    }
    crypto_hash(&seed, parts, 2);
    (void)snprintf(ret->origin, sizeof ret->origin, "%s/%s.key", directory, from->name);
    if (access(ret->origin, F_OK) != 0 && key_file_create(ret->origin, seed.bytes, error) != OK)
        return ERR_IO;
    return tz1_key_address(ret->address, ret->origin, error);
}

/* The outcome of its first deposit; a JSON null if it has none, or NULL with a line. */
static json_t *ask_deposit(const struct running *running,
                           const struct account *account,
                           struct error_line *error)
{
    char path[64 + sizeof account->address];

    (void)snprintf(path, sizeof path, "/v1/outcomes?kind=deposit&limit=1&account=%s",
                   account->address);
    json_t *page = ask(&running->sequencer, path, NULL, error);
    if (page == NULL) return NULL;
    json_t *outcome = json_incref(json_array_get(json_object_get(page, "outcomes"), 0));

    json_decref(page);
    return outcome != NULL ? outcome : json_null();
}

static bool has_deposit(const struct running *running, const struct account *account)
{
    struct error_line ignored;
    json_t *outcome = ask_deposit(running, account, &ignored);
    const bool is_found = json_is_object(outcome);

    json_decref(outcome);
    return is_found;
}

bool accounts_has_alice(const struct running *running)
{
    struct account alice;
    struct error_line ignored;

    (void)snprintf(alice.origin, sizeof alice.origin, "%s/alice.key", running->workspace->path);
    return tz1_key_address(alice.address, alice.origin, &ignored) == OK &&
           has_deposit(running, &alice);
}

static enum status deposit_unless_done(bool *has_sent,
                                       const struct running *running,
                                       const struct account *account,
                                       struct error_line *error)
{
    struct dsn_address receiver;
    char hex[2 * sizeof receiver + 1];
    json_t *answer = ask_deposit(running, account, error);

    CHECK(wallet_address_parse(&receiver, text_view(account->address)));
    hex_encode(hex, receiver.bytes, sizeof receiver);
    *has_sent |= json_is_null(answer);
    if (json_is_null(answer))
        answer = ask(&running->node, "/l1/deposit",
                     json_pack("{s:s, s:s, s:I}", "source", SOURCE, "data", hex, "mutez",
                               (json_int_t)FUNDS_TEZ * 1000000),
                     error);
    const enum status status = answer != NULL ? OK : ERR_IO;

    json_decref(answer);
    return status;
}

/* The level that has the deposits, and the two that make it final, come at once. */
static enum status hurry_l1(const struct running *running, struct error_line *error)
{
    enum status status = OK;

    for (json_int_t first = 0; status == OK; status = running->pause(running->context, error)) {
        json_t *before = ask(&running->node, "/admin/advance?seconds=0", json_object(), error);
        const json_int_t level = json_integer_value(json_object_get(before, "level"));

        json_decref(before);
        if (first == 0) first = level;
        if (level == 0 || level >= first + 3) break;
    }
    return status;
}

static enum status await_deposit(const struct running *running,
                                 const struct account *account,
                                 uint64_t deadline_us,
                                 struct error_line *error)
{
    json_t *outcome;

    for (outcome = ask_deposit(running, account, error); !json_is_object(outcome);
         outcome = ask_deposit(running, account, error)) {
        if (clock_now_us() >= deadline_us)
            return error_line_set(error, ERR_IO,
                                  "--funded: the deposit for %s had no outcome within --timeout",
                                  account->address);
        const enum status status = running->pause(running->context, error);
        if (status != OK) return status;
    }
    if (json_has_text(outcome, "status", "applied"))
        log_info("dev: account:     %s  %s", account->address, account->origin);
    else
        log_warn("dev: account:     %s  %s; the application has refused its deposit: %s",
                 account->address, account->origin, json_text_of(outcome, "reason"));
    json_decref(outcome);
    return OK;
}

/* An earlier start's deposits may be among the outcomes that the sequencer lacks. */
static bool may_be_funded(const struct running *running,
                          const json_t *rollup,
                          const struct account *first)
{
    return json_integer_value(json_object_get(rollup, "complete_from")) > 1 &&
           !running->workspace->is_new && !has_deposit(running, first);
}

enum status accounts_fund(const struct running *running,
                          const json_t *rollup,
                          struct error_line *error)
{
    const uint64_t deadline_us = clock_now_us() + running->plan->timeout;
    struct account accounts[KNOWN];
    enum status status = OK;
    size_t count = 0;
    bool has_sent = false;

    for (size_t i = 0; status == OK && i < KNOWN; i++)
        if (takes(rollup, known[i].scheme))
            status = make_account(&accounts[count++], &known[i], running->workspace->path, error);
    if (status == OK && count > 0 && may_be_funded(running, rollup, &accounts[0])) {
        log_info("dev: --funded: the accounts of an earlier start get no second deposit");
        return OK;
    }
    for (size_t i = 0; status == OK && i < count; i++)
        status = deposit_unless_done(&has_sent, running, &accounts[i], error);
    if (status == OK && has_sent) status = hurry_l1(running, error);
    if (status == OK)
        log_info("dev: these accounts begin with a deposit of %d tez; their keys are public",
                 FUNDS_TEZ);
    for (size_t i = 0; status == OK && i < count; i++)
        status = await_deposit(running, &accounts[i], deadline_us, error);
    return status;
}
