#include "consensus/node/l1/hold.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "consensus/node/l1/seen_settings.h"

static const struct timeval period = {.tv_sec = 5};

#define ANSWER_MS_MAX      5000u
#define RESPONSE_BYTES_MAX 65536u
#define KEYS               (ROLLUP_APPLIED | ROLLUP_SETTINGS)

enum { LOGGED_GOOD, LOGGED_SILENT, LOGGED_FOREIGN };

struct rollup {
    struct rollup_poll poll;
    struct seen_settings seen;
    bool reveals; /* payload may have come since the cemented level, by pages that are not on L1 */
    bool has_finalized; /* the finalized block has an /index */
    uint64_t finalized;
    uint64_t applied; /* for good */
    bool is_known;
    struct log_change logged;
};

struct hold {
    struct event *timer;
    size_t count;
    struct rollup rollups[HOLD_ROLLUPS_MAX];
};

/* ---- the answers ----------------------------------------------------------------------------- */

/* Ends a poll. Nothing is concluded from a part of the answers. */
static void take_index(struct rollup *rollup, bool good, uint64_t index)
{
    const struct url *node = &rollup->poll.client.url;

    if (log_changed(&rollup->logged, good ? LOGGED_GOOD : LOGGED_SILENT) && !good)
        log_warn("retention: the rollup node at %s:%u does not say what is %s; nothing more is "
                 "forgotten",
                 node->host, node->port, rollup->reveals ? "cemented" : "finalized");
    if (!good) return;
    rollup->applied = u64_min(index, TAGGED_NUMBER_MAX);
    rollup->is_known = true;
}

/* Payload that was revealed since the last cemented commitment is nowhere on L1. */
static void take_cemented(struct rollup *rollup, const struct rollup_values *cemented)
{
    rollup->reveals = seen_settings_may_reveal(&rollup->seen, cemented);
    if (rollup->reveals)
        take_index(rollup, (cemented->present & ROLLUP_APPLIED) != 0, cemented->applied);
    else
        take_index(rollup, rollup->has_finalized, rollup->finalized);
}

static void on_cemented_state(void *context, const struct rollup_read *read)
{
    struct rollup *rollup = context;
    const struct rollup_values *cemented = seen_settings_cemented(&rollup->seen, read);

    if (cemented != NULL)
        take_cemented(rollup, cemented);
    else
        take_index(rollup, false, 0);
}

/* Without this level, nobody knows whether payload was revealed since then. */
static void on_commitment(void *context, const struct tezos_reply *reply)
{
    struct rollup *rollup = context;
    int32_t cemented = 0;
    char block[16];

    if (!rollup_read_level(&cemented, json_object_get(reply->json, "level"))) {
        take_index(rollup, false, 0);
    } else if (cemented == 0) { /* nothing is cemented yet */
        take_cemented(rollup, &(struct rollup_values){0});
    } else {
        (void)snprintf(block, sizeof block, "%" PRId32, cemented);
        rollup_poll_start(&rollup->poll, block, KEYS, on_cemented_state, rollup);
    }
}

/* The cemented level is asked for last, because dsn-rollup drops that block's state with its next block. */
static void on_finalized_state(void *context, const struct rollup_read *read)
{
    struct rollup *rollup = context;
    const struct url *node = &rollup->poll.client.url;

    if (read->status != OK) {
        if (log_changed(&rollup->logged,
                        read->status == ERR_CONFIG ? LOGGED_FOREIGN : LOGGED_SILENT))
            log_warn("retention: %s:%u: %s; nothing more is forgotten", node->host, node->port,
                     read->error.text);
        return;
    }
    seen_settings_note(&rollup->seen, read);
    rollup->reveals = read->values.settings.mode == CONFIG_MODE_REVEAL;
    rollup->has_finalized = (read->values.present & ROLLUP_APPLIED) != 0;
    rollup->finalized = read->values.applied;
    tezos_get(&rollup->poll.call, &rollup->poll.client, "/global/last_cemented_commitment",
              on_commitment, rollup);
}

/* ---- life ------------------------------------------------------------------------------------ */

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct hold *hold = context;

    (void)fd;
    (void)what;
    for (size_t i = 0; i < hold->count; i++) {
        struct rollup_poll *poll = &hold->rollups[i].poll;

        if (!tezos_call_is_active(&poll->call))
            rollup_poll_start(poll, "finalized", KEYS | SEEN_SETTINGS_KEYS, on_finalized_state,
                              &hold->rollups[i]);
    }
}

struct hold *hold_open(struct event_base *base,
                       namespace_t ns,
                       struct bytes prefix,
                       const struct url *rollups,
                       size_t count)
{
    struct hold *hold = calloc(1, sizeof *hold);

    CHECK(hold != NULL);
    CHECK(count <= HOLD_ROLLUPS_MAX);
    hold->count = count;
    for (size_t i = 0; i < count; i++) {
        hold->rollups[i].poll.source =
            (struct rollup_source){.namespace = ns, .prefix = prefix, .or_no_prefix = true};
        hold->rollups[i].poll.client = (struct tezos_client){.base = base,
                                                             .url = rollups[i],
                                                             .timeout_ms = ANSWER_MS_MAX,
                                                             .reply_bytes_max = RESPONSE_BYTES_MAX};
    }
    hold->timer = event_new(base, -1, EV_PERSIST, on_timer, hold);
    CHECK(hold->timer != NULL);
    return hold;
}

void hold_expect(struct hold *hold, const struct committee *committee)
{
    for (size_t i = 0; i < hold->count; i++)
        hold->rollups[i].poll.source.committee = committee;
    if (hold->count > 0) event_add(hold->timer, &period);
    event_active(hold->timer, EV_TIMEOUT, 0);
}

void hold_close(struct hold *hold)
{
    if (hold == NULL) return;
    for (size_t i = 0; i < hold->count; i++)
        tezos_call_cancel(&hold->rollups[i].poll.call);
    event_free(hold->timer);
    free(hold);
}

uint64_t hold_last_free(const struct holds *holds, namespace_t ns)
{
    const struct hold *hold = holds->of[ns];
    uint64_t last = UINT64_MAX;

    for (size_t i = 0; hold != NULL && i < hold->count; i++)
        last = u64_min(last, tagged(ns, hold->rollups[i].is_known ? hold->rollups[i].applied : 0));
    return last;
}

uint64_t hold_last_prunable(const struct holds *holds, namespace_t ns)
{
    return (holds->awaited >> ns & 1u) != 0 ? tagged(ns, 0) : hold_last_free(holds, ns);
}

uint64_t hold_first_reported(const struct holds *holds, namespace_t ns)
{
    const struct hold *hold = holds->of[ns];
    uint64_t last_free = UINT64_MAX - 1;

    for (size_t i = 0; hold != NULL && i < hold->count; i++)
        if (hold->rollups[i].is_known)
            last_free = u64_min(last_free, tagged(ns, hold->rollups[i].applied));
    return last_free + 1;
}
