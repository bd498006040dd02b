#include "sequencer/rollup/constants.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"

#define L1_ANSWER_BYTES_MAX 262144u /* the constants have about 5 kB */
#define L1_ANSWER_MS_MAX    20000u

/* Failures in a row after which an L1 node counts as down. Behind a balancer, one of them may lack a new block. */
#define L1_FAILURES_MAX 3u

/* dsn-rollup shows no inbox. Another node may take over its address, so it is asked again after this many heads. */
#define NO_INBOX_HEADS 600u

struct rollup_constants {
    struct rollup_view *view;
    struct tezos_constants constants;
    enum tezos_effect effects[TEZOS_CONSTANTS];
    char lines[TEZOS_CONSTANTS][2 * TEZOS_TEXT_BYTES];

    struct tezos_client l1;
    struct tezos_call l1_call;
    uint32_t l1_tries; /* left until it counts as down; 0 also before its first answer */
    struct log_change l1_logged;
    bool is_other_chain;

    uint32_t requests;    /* to the rollup node, in progress */
    uint32_t inbox_pause; /* heads until the inbox is read again */
};

static void note_verdict(struct rollup_constants *watch,
                         enum tezos_constant constant,
                         const struct tezos_verdict *verdict)
{
    char *before = watch->lines[constant];
    char line[sizeof watch->lines[0]];

    (void)snprintf(line, sizeof line, "%s%s%s", verdict->text,
                   verdict->remedy[0] != '\0' ? "; " : "", verdict->remedy);
    if (strcmp(line, before) == 0) return;
    if (verdict->effect > TEZOS_WARNING)
        log_error("protocol: %s", line);
    else if (verdict->effect == TEZOS_WARNING)
        log_warn("protocol: %s", line);
    else if (verdict->effect == TEZOS_FOLLOWED)
        log_info("protocol: %s", line);
    else
        log_info("protocol: this no longer applies: %s", before);
    watch->effects[constant] = verdict->effect;
    memcpy(before, line, sizeof line);
}

static void judge(struct rollup_constants *watch)
{
    const struct rollup_state *state = &watch->view->state;
    struct tezos_rollup rollup = {.uses_dal = state->settings.mode == CONFIG_MODE_DAL,
                                  .format = state->format};

    _Static_assert(sizeof rollup.indexes == sizeof state->settings.slots, "a bit for each index");
    memcpy(rollup.indexes, state->settings.slots, sizeof rollup.indexes);
    for (enum tezos_constant i = 0; i < TEZOS_CONSTANTS; i++) {
        const struct tezos_verdict verdict = tezos_judge(&watch->constants, &rollup, i);
        note_verdict(watch, i, &verdict);
    }
    watch->view->slots = tezos_slots(&watch->constants, &rollup);
    watch->view->inbox = tezos_inbox(&watch->constants);
}

/* A Tezos node that keeps lacking the rollup's blocks follows another chain, or has stopped. */
static void on_chain_id(void *context, const struct tezos_reply *reply)
{
    struct rollup_constants *watch = context;
    const char *id = json_string_value(reply->json);

    if (id == NULL || !text_is_name(text_view(id), TEZOS_TEXT_BYTES)) return;
    watch->is_other_chain = true;
    log_warn("protocol: the L1 node follows the chain %s and lacks the rollup's blocks, so its "
             "balances are not used",
             id);
}

/* That of a cycle's last block may be too long to read. The next block has the same limit. */
static void on_metadata(void *context, const struct tezos_reply *reply)
{
    struct rollup_constants *watch = context;

    if (tezos_constants_read_metadata(&watch->constants, reply->json)) judge(watch);
}

static void on_l1(void *context, const struct tezos_reply *reply)
{
    struct rollup_constants *watch = context;
    char address[ADDRESS_TEXT_BYTES_MAX], status[40], path[TEZOS_PATH_BYTES];

    if (tezos_constants_read_l1(&watch->constants, reply->json)) {
        watch->l1_tries = L1_FAILURES_MAX;
        (void)snprintf(path, sizeof path, TEZOS_METADATA_PATH, watch->view->state.hash);
        tezos_get(&watch->l1_call, &watch->l1, path, on_metadata, watch);
    } else if (watch->l1_tries > 0) {
        watch->l1_tries--;
    }
    if (watch->l1_tries > 0)
        watch->is_other_chain = false;
    else if (reply->code == 404 && !watch->is_other_chain)
        tezos_get(&watch->l1_call, &watch->l1, "/chains/main/chain_id", on_chain_id, watch);
    if (log_changed(&watch->l1_logged, watch->l1_tries > 0)) {
        url_format_address(address, &watch->l1.url);
        (void)snprintf(status, sizeof status, "status %d", reply->code);
        if (watch->l1_tries > 0)
            log_info("protocol: the L1 node %s reports Tezos' constants", address);
        else
            log_warn("protocol: the L1 node %s reports no constants for the rollup's block: %s; "
                     "expected an octez-node of the rollup's chain at --l1-node-url",
                     address, reply->code == 0 ? reply->failure : status);
    }
    judge(watch);
}

static void on_block(void *context, const json_t *json, const char *failure)
{
    struct rollup_constants *watch = context;

    watch->requests--;
    if (failure != NULL) return;
    if (tezos_constants_read_block(&watch->constants, json))
        judge(watch);
    else
        watch->inbox_pause = NO_INBOX_HEADS;
}

static void on_pvm(void *context, const json_t *json, const char *failure)
{
    struct rollup_constants *watch = context;

    watch->requests--;
    if (failure == NULL && tezos_constants_read_pvm(&watch->constants, json)) judge(watch);
}

void rollup_constants_take_head(struct rollup_constants *watch)
{
    const struct rollup_view *view = watch->view;
    char path[TEZOS_PATH_BYTES];

    judge(watch);
    if (watch->l1.url.port != 0 && !tezos_call_is_active(&watch->l1_call)) {
        (void)snprintf(path, sizeof path, TEZOS_CONSTANTS_PATH, view->state.hash);
        tezos_get(&watch->l1_call, &watch->l1, path, on_l1, watch);
    }
    if (watch->requests > 0) return;
    watch->requests++;
    rollup_get_value(view->client, on_pvm, watch, view->state.hash, TEZOS_PVM_KEY);
    if (watch->inbox_pause > 0) {
        watch->inbox_pause--;
    } else if (watch->l1_tries == 0 && view->state.settings.mode == CONFIG_MODE_DAL) {
        watch->requests++;
        rollup_get(view->client, on_block, watch, "/global/block/%s", view->state.hash);
    }
}

struct rollup_constants *rollup_constants_open(struct event_base *base,
                                               struct rollup_view *view,
                                               const struct url *l1_node,
                                               const struct tls_roots *l1_node_tls)
{
    struct rollup_constants *watch = calloc(1, sizeof *watch);

    CHECK(watch != NULL);
    watch->view = view;
    watch->constants = tezos_constants_assumed();
    watch->l1 = (struct tezos_client){.base = base,
                                      .url = *l1_node,
                                      .tls = l1_node_tls,
                                      .timeout_ms = L1_ANSWER_MS_MAX,
                                      .reply_bytes_max = L1_ANSWER_BYTES_MAX};
    return watch;
}

void rollup_constants_close(struct rollup_constants *watch)
{
    tezos_call_cancel(&watch->l1_call);
    free(watch);
}

struct rollup_constants_figures rollup_constants_figures(const struct rollup_constants *watch)
{
    struct rollup_constants_figures figures = {
        .is_other_chain = watch->is_other_chain,
        .commitment_period = watch->constants.values[TEZOS_COMMITMENT_PERIOD],
        .challenge_window = watch->constants.values[TEZOS_CHALLENGE_WINDOW],
    };

    for (enum tezos_effect effect = TEZOS_NO_POSTS; effect >= TEZOS_WARNING; effect--) {
        for (size_t i = 0; i < TEZOS_CONSTANTS; i++) {
            if (watch->effects[i] != effect) continue;
            figures.unmet[figures.unmet_count++] = watch->lines[i];
            figures.is_grave = figures.is_grave || effect > TEZOS_WARNING;
        }
    }
    return figures;
}
