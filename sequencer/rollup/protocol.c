#include "sequencer/rollup/protocol.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/json_parse.h"
#include "common/log.h"
#include "common/rollup/rollup.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define ANSWER_BYTES_MAX 262144u
#define KERNEL_BYTES_MAX (32u * 1024u * 1024u) /* in hex */
#define ANSWER_MS_MAX    20000u

/* Between two readings: a minute on mainnet. */
#define PAUSE_HEADS 10u

#define ADVICE      "see docs/operate/runbook.md#protocolchangepending"

static const struct rollup_protocol_figures unknown = {-1, -1, -1};

/* Whether the kernel refunds the accounts that protocol 027 adds. One without DSN's bridge is ready. */
enum kernel_state { KERNEL_UNREAD, KERNEL_OLD, KERNEL_READY };

static const char *const kernel_advice[] = {
    [KERNEL_UNREAD] = "check the kernel, which the rollup node does not show; ",
    [KERNEL_OLD] = "upgrade the kernel, which loses the failed deposit of a tza account; ",
    [KERNEL_READY] = "",
};

/* What was last logged about a coming protocol. */
struct news {
    char protocol[TEZOS_PROTOCOL_BYTES];
    uint64_t level;
    const char *period;
    char upgrades[256];
};

struct rollup_protocol {
    struct tezos_client l1, node;
    struct tezos_call call;
    uint32_t pause; /* heads */

    struct tezos_outlook outlook;                   /* being read */
    enum tezos_support supports[TEZOS_CHANGES_MAX]; /* of the rollup node, for each change */
    uint32_t supports_count;
    char bridge_path
        [TEZOS_PATH_BYTES];   /* of the request for the bridge; "": the kernel is wrapped */
    enum kernel_state kernel; /* a failed request keeps it */

    struct rollup_protocol_figures figures;
    char running[TEZOS_PROTOCOL_BYTES];
    enum kernel_state running_kernel; /* as last logged for that protocol */
    struct news news[TEZOS_CHANGES_MAX];
    struct log_change failure_logged;
};

static enum kernel_state kernel_under(const struct rollup_protocol *watch, const char *protocol)
{
    return tezos_has_new_kinds(protocol) ? watch->kernel : KERNEL_READY;
}

/* Returns how many it names. */
static uint32_t name_upgrades(struct news *news,
                              const struct tezos_change *change,
                              enum tezos_support support,
                              enum kernel_state kernel)
{
    const bool is_tested = tezos_is_tested(change->protocol);
    static const char *const node[] = {
        [TEZOS_SUPPORT_UNKNOWN] = "check the rollup node, which does not answer /openapi; ",
        [TEZOS_SUPPORT_LACKS] = "upgrade the rollup node; ",
        [TEZOS_SUPPORT_HAS] = "",
    };

    (void)snprintf(news->upgrades, sizeof news->upgrades, "%s%s%s%s",
                   is_tested ? "" : "upgrade DSN and the kernel; ", kernel_advice[kernel],
                   change->is_in_l1_node ? ""
                                         : "upgrade the L1 node, the DAL node and octez-client; ",
                   node[support]);
    return (uint32_t)(!is_tested + (kernel != KERNEL_READY) + !change->is_in_l1_node +
                      (support != TEZOS_SUPPORT_HAS));
}

static void log_news(const struct news *news,
                     const struct news *before,
                     const struct tezos_change *change)
{
    char text[TEZOS_CHANGE_TEXT_BYTES];

    if (strcmp(news->protocol, before->protocol) == 0 && news->level == before->level &&
        news->period == before->period && strcmp(news->upgrades, before->upgrades) == 0)
        return;
    tezos_change_text(text, change, clock_wall_ms() / 1000);
    if (news->upgrades[0] != '\0')
        log_warn("protocol: %s: %s" ADVICE, text, news->upgrades);
    else
        log_info("protocol: %s: DSN, the L1 node and the rollup node are ready; " ADVICE, text);
}

static void log_running(struct rollup_protocol *watch)
{
    const char *running = watch->outlook.running;
    const enum kernel_state kernel = kernel_under(watch, running);

    if (kernel != watch->running_kernel && kernel != KERNEL_READY)
        log_warn("protocol: under %.8s, %s" ADVICE, running, kernel_advice[kernel]);
    watch->running_kernel = kernel;
    if (strcmp(running, watch->running) == 0) return;
    memcpy(watch->running, running, sizeof watch->running);
    if (tezos_is_tested(running))
        log_info("protocol: Tezos runs %s", running);
    else
        log_warn("protocol: Tezos runs %s, with which this release of DSN was not tested", running);
}

static void publish(struct rollup_protocol *watch)
{
    const struct tezos_outlook *outlook = &watch->outlook;
    struct news news[TEZOS_CHANGES_MAX] = {0};

    (void)log_changed(&watch->failure_logged, false);
    log_running(watch);
    const double due = !tezos_is_tested(outlook->running) + (watch->running_kernel != KERNEL_READY);
    watch->figures = (struct rollup_protocol_figures){.levels = -1, .seconds = -1};
    for (uint32_t i = 0; i < outlook->count; i++) {
        const struct tezos_change *change = &outlook->changes[i];

        news[i] = (struct news){.level = change->level, .period = change->period};
        memcpy(news[i].protocol, change->protocol, sizeof change->protocol);
        const uint32_t upgrades = name_upgrades(&news[i], change, watch->supports[i],
                                                kernel_under(watch, change->protocol));
        log_news(&news[i], &watch->news[i], change);
        if (i == 0 || (upgrades > 0 && watch->figures.upgrades <= 0))
            watch->figures = (struct rollup_protocol_figures){(double)change->levels,
                                                              (double)change->seconds, upgrades};
    }
    if (watch->figures.upgrades < due) watch->figures.upgrades = due;
    memcpy(watch->news, news, sizeof news);
}

static void on_kernel(void *context, const struct tezos_reply *reply)
{
    struct rollup_protocol *watch = context;
    const size_t capacity = json_string_length(reply->json) / 2;
    uint8_t *wasm = malloc(capacity + 1);
    size_t len;

    CHECK(wasm != NULL);
    if (rollup_read_hex(wasm, &len, capacity, reply->json))
        watch->kernel = pack_lacks_new_kinds((struct bytes){wasm, len}) ? KERNEL_OLD : KERNEL_READY;
    free(wasm);
    publish(watch);
}

static void on_bridge(void *context, const struct tezos_reply *reply)
{
    struct rollup_protocol *watch = context;
    char path[TEZOS_PATH_BYTES];

    if (json_is_string(reply->json)) {
        tezos_get(&watch->call, &watch->node,
                  tezos_durable_path(path, TEZOS_VALUE, "head", ROLLUP_KERNEL_PATH), on_kernel,
                  watch);
        return;
    }
    if (json_is_null(reply->json)) watch->kernel = KERNEL_READY;
    publish(watch);
}

static void ask_next(struct rollup_protocol *watch);

static void on_support(void *context, const struct tezos_reply *reply)
{
    struct rollup_protocol *watch = context;
    json_t *json = json_parse(NULL, reply->body, 0);

    watch->supports[watch->supports_count++] = tezos_read_support(reply->code, json);
    json_decref(json);
    ask_next(watch);
}

/* Without the L1 node, the rollup node's heads still bring the change nearer. */
static void count_down(struct rollup_protocol_figures *figures)
{
    if (figures->levels <= 0) return;
    const double left = figures->levels > PAUSE_HEADS ? figures->levels - PAUSE_HEADS : 0;

    figures->seconds = figures->seconds / figures->levels * left;
    figures->levels = left;
}

static void on_l1(void *context, const struct tezos_reply *reply)
{
    struct rollup_protocol *watch = context;
    struct error_line error;

    if (tezos_outlook_take(&watch->outlook, reply, &error) == OK) {
        ask_next(watch);
        return;
    }
    if (watch->figures.upgrades <= 0) watch->figures = unknown;
    count_down(&watch->figures);
    if (log_changed(&watch->failure_logged, true))
        log_warn("protocol: the L1 node does not tell whether a new protocol is coming: %s",
                 error.text);
}

/* The rollup node's description of its RPCs is long, and only its status matters. */
static void discard(void *context, const uint8_t *data, size_t len)
{
    (void)context;
    (void)data;
    (void)len;
}

static void ask_next(struct rollup_protocol *watch)
{
    char path[TEZOS_PATH_BYTES];

    if (watch->outlook.path[0] != '\0') {
        tezos_get(&watch->call, &watch->l1, watch->outlook.path, on_l1, watch);
    } else if (watch->supports_count < watch->outlook.count) {
        (void)snprintf(path, sizeof path, TEZOS_SUPPORT_PATH,
                       watch->outlook.changes[watch->supports_count].protocol);
        tezos_call_start(
            &watch->call, &watch->node,
            &(struct tezos_request){
                .path = path, .on_chunk = discard, .done = on_support, .context = watch});
    } else if (watch->bridge_path[0] == '\0') {
        watch->kernel = KERNEL_READY;
        publish(watch);
    } else if (watch->outlook.count > 0 || tezos_has_new_kinds(watch->outlook.running)) {
        tezos_get(&watch->call, &watch->node, watch->bridge_path, on_bridge, watch);
    } else {
        publish(watch);
    }
}

void rollup_protocol_take_head(struct rollup_protocol *watch, const char *prefix)
{
    if (watch->pause > 0) watch->pause--;
    if (watch->l1.url.port == 0 || watch->pause > 0 || tezos_call_is_active(&watch->call)) return;
    watch->pause = PAUSE_HEADS;
    watch->supports_count = 0;
    watch->bridge_path[0] = '\0';
    if (prefix != NULL)
        tezos_durable_path(watch->bridge_path, TEZOS_VALUE, "head", "%s/bridge", prefix);
    tezos_outlook_begin(&watch->outlook);
    ask_next(watch);
}

struct rollup_protocol *rollup_protocol_open(struct tezos_client l1, struct tezos_client node)
{
    struct rollup_protocol *watch = calloc(1, sizeof *watch);

    CHECK(watch != NULL);
    l1.timeout_ms = node.timeout_ms = ANSWER_MS_MAX;
    l1.reply_bytes_max = ANSWER_BYTES_MAX;
    node.reply_bytes_max = KERNEL_BYTES_MAX;
    watch->l1 = l1;
    watch->node = node;
    watch->figures = unknown;
    watch->running_kernel = KERNEL_READY;
    return watch;
}

void rollup_protocol_close(struct rollup_protocol *watch)
{
    tezos_call_cancel(&watch->call);
    free(watch);
}

struct rollup_protocol_figures rollup_protocol_figures(const struct rollup_protocol *watch)
{
    return watch->figures;
}
