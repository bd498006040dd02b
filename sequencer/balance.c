#include "sequencer/balance.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "common/tezos/tezos.h"

#define ANSWER_BYTES_MAX 4096u
#define ANSWER_MS_MAX    20000u

static const struct timeval period = {.tv_sec = 60};

struct account {
    struct balance *balance;
    const char *name;
    struct tezos_call call;
    double tez; /* -1: not known */
    struct log_change logged;
};

struct balance {
    struct tezos_client client;
    struct balance_options options;
    struct event *timer;
    struct account accounts[CONFIG_LIST_MAX];
};

/* The answer is a number of millionths in quotes. */
static bool read_tez(double *ret, const json_t *json)
{
    const char *text = json_string_value(json);

    if (text == NULL || text[0] == '\0' || text[strspn(text, "0123456789")] != '\0') return false;
    *ret = strtod(text, NULL) / 1e6;
    return true;
}

static void on_answer(void *context, const struct tezos_reply *reply)
{
    struct account *account = context;
    const bool is_known = read_tez(&account->tez, reply->json);

    if (!is_known) account->tez = -1;
    if (!log_changed(&account->logged, is_known)) return;
    if (is_known)
        log_info("balance: %s has %.6f tez", account->name, account->tez);
    else
        log_warn("balance: of %s: %s; asking again each minute", account->name,
                 reply->failure != NULL ? reply->failure : "L1 does not say");
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct balance *balance = context;

    (void)fd;
    (void)what;
    for (size_t i = 0; i < balance->options.accounts->count; i++) {
        struct account *account = &balance->accounts[i];
        char path[200];

        snprintf(path, sizeof path, "/chains/main/blocks/head/context/contracts/%.100s/balance",
                 account->name);
        if (!tezos_call_is_active(&account->call))
            tezos_get(&account->call, &balance->client, path, on_answer, account);
    }
}

struct balance *balance_open(struct event_base *base, const struct balance_options *options)
{
    struct balance *balance = calloc(1, sizeof *balance);

    CHECK(balance != NULL);
    balance->client = (struct tezos_client){.base = base,
                                            .url = options->node,
                                            .tls = options->tls,
                                            .timeout_ms = ANSWER_MS_MAX,
                                            .reply_bytes_max = ANSWER_BYTES_MAX};
    balance->options = *options;
    for (size_t i = 0; i < options->accounts->count; i++)
        balance->accounts[i] =
            (struct account){.balance = balance, .name = options->accounts->items[i], .tez = -1};
    balance->timer = event_new(base, -1, EV_PERSIST, on_timer, balance);
    CHECK(balance->timer != NULL);
    event_add(balance->timer, &period);
    event_active(balance->timer, 0, 0);
    return balance;
}

void balance_close(struct balance *balance)
{
    if (balance == NULL) return;
    for (size_t i = 0; i < balance->options.accounts->count; i++)
        tezos_call_cancel(&balance->accounts[i].call);
    event_free(balance->timer);
    free(balance);
}

double balance_least(const struct balance *balance)
{
    double least = -1;

    if (balance == NULL) return -1;
    for (size_t i = 0; i < balance->options.accounts->count; i++) {
        const double tez = balance->accounts[i].tez;
        if (tez >= 0 && (least < 0 || tez < least)) least = tez;
    }
    return least;
}
