#include "sequencer/api/waits.h"

#include <search.h>
#include <stdlib.h>

/* Requests that each progress asks without a reason: so many with a condition, and so many without. */
#define SWEPT_MAX 8u

struct condition {
    enum wait_topic topic;
    uint64_t value;
};

TAILQ_HEAD(wait_list, wait); /* asked longest ago first */

/* It is either woken, and then in `turns`, or in a list, and in the tree unless its topic is WAIT_UNKNOWN. */
struct wait {
    struct turn turn; /* first */
    TAILQ_ENTRY(wait) link;
    struct condition condition;
    bool is_woken;
    uint64_t sequence; /* orders equal conditions */
    uint32_t client;
    struct waiter *deadline;
    waiter_answer *answer;
    void *context;
};

/* When one of these changes, outcomes may have come or moved before the last one, or an answer may now wait for something else. */
struct history {
    bool is_served;
    bool is_reported;
    bool has_gap;
    uint64_t forcings;
};

struct waits {
    struct sequencer *sequencer;
    const struct ahead *ahead;
    void *owner;
    struct waiters *deadlines;
    struct turns *turns;
    void *tree;
    struct wait_list known, unknown;
    struct condition named; /* by the answer that ran last */
    uint32_t for_outcomes;  /* in the tree, with a topic from WAIT_HASH on */
    struct place seen;      /* the outcomes up to here have woken their requests */
    struct history history; /* at the last progress */
    uint64_t final_items;   /* the same */
    uint64_t sequence;
    uint64_t asked;
};

/* ---- the index ------------------------------------------------------------------------------- */

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_waits(const void *first, const void *second)
{
    const struct wait *a = first, *b = second;

    if (a->condition.topic != b->condition.topic)
        return compare_numbers(a->condition.topic, b->condition.topic);
    if (a->condition.value != b->condition.value)
        return compare_numbers(a->condition.value, b->condition.value);
    return compare_numbers(a->sequence, b->sequence);
}

struct range {
    enum wait_topic topic;
    uint64_t low, high; /* both included */
};

static int compare_range(const void *key, const void *wait)
{
    const struct range *range = key;
    const struct condition *condition = &((const struct wait *)wait)->condition;

    if (range->topic != condition->topic) return compare_numbers(range->topic, condition->topic);
    return range->high < condition->value ? -1 : range->low > condition->value;
}

/* The highest value of a topic before WAIT_HASH that is met. False: none is. */
static bool find_met(uint64_t *ret_value, struct waits *waits, enum wait_topic topic)
{
    const struct rollup_state *rollup = sequencer_state(waits->sequencer);
    const struct outcome_header *header = ahead_outcomes(waits->ahead).header;

    *ret_value = 0;
    if (topic == WAIT_CURRENT) return sequencer_lag_us(waits->sequencer) == 0;
    if (topic == WAIT_FINALIZED && rollup != NULL) *ret_value = rollup->finalized;
    if (topic == WAIT_VERIFIED) /* `finalized` stops at a gap */
        *ret_value = u64_max(header->finalized, header->verified[0].until.preblock);
    if (topic == WAIT_APPLIED) *ret_value = ahead_figures(waits->ahead).optimistic;
    return topic != WAIT_APPLIED || ahead_has_applied(waits->ahead, *ret_value);
}

static struct wait_list *list_of(struct waits *waits, const struct wait *wait)
{
    return wait->condition.topic == WAIT_UNKNOWN ? &waits->unknown : &waits->known;
}

/* A condition that is met already would wake the request at each progress. */
static void file(struct waits *waits, struct wait *wait)
{
    const enum wait_topic topic = waits->named.topic;
    uint64_t met;

    wait->condition = waits->named;
    if (topic != WAIT_UNKNOWN && topic < WAIT_HASH && find_met(&met, waits, topic) &&
        wait->condition.value <= met)
        wait->condition.topic = WAIT_UNKNOWN;
    wait->sequence = waits->sequence++;
    TAILQ_INSERT_TAIL(list_of(waits, wait), wait, link);
    if (wait->condition.topic != WAIT_UNKNOWN)
        CHECK(tsearch(wait, &waits->tree, compare_waits) != NULL);
    waits->for_outcomes += wait->condition.topic >= WAIT_HASH;
}

static void unfile(struct waits *waits, struct wait *wait)
{
    TAILQ_REMOVE(list_of(waits, wait), wait, link);
    if (wait->condition.topic != WAIT_UNKNOWN) (void)tdelete(wait, &waits->tree, compare_waits);
    waits->for_outcomes -= wait->condition.topic >= WAIT_HASH;
}

/* ---- waking ---------------------------------------------------------------------------------- */

static void wake(struct waits *waits, struct wait *wait)
{
    unfile(waits, wait);
    wait->is_woken = true;
    turns_add(waits->turns, &wait->turn, wait->client);
}

static void wake_range(struct waits *waits, enum wait_topic topic, uint64_t low, uint64_t high)
{
    const struct range range = {topic, low, high};

    for (struct wait **found; (found = tfind(&range, &waits->tree, compare_range)) != NULL;)
        wake(waits, *found);
}

static void sweep(struct waits *waits, struct wait_list *list, uint32_t count)
{
    while (count-- > 0 && !TAILQ_EMPTY(list))
        wake(waits, TAILQ_FIRST(list));
}

static uint64_t first_eight(const uint8_t *bytes)
{
    struct reader reader = reader_make(bytes, sizeof(uint64_t));

    return reader_u64(&reader);
}

static bool wake_for_outcome(void *context, const struct outcome_row *row)
{
    struct waits *waits = context;
    const uint64_t hash = first_eight(row->outcome.hash.bytes);
    struct bytes entries = row->outcome.entries;
    struct outcome_entry entry;

    wake_range(waits, WAIT_HASH, hash, hash);
    wake_range(waits, WAIT_ITEM, row->outcome.item, row->outcome.item);
    while (outcome_next_entry(&entry, &entries)) {
        if (entry.tag != OUTCOME_WITHDRAWAL || entry.bytes.len < sizeof(uint64_t)) continue;
        const uint64_t number = first_eight(entry.bytes.data);
        wake_range(waits, WAIT_WITHDRAWAL, number, number);
    }
    return waits->for_outcomes > 0;
}

static void wake_for_history(struct waits *waits, const struct outcomes_view *view)
{
    const struct history *before = &waits->history;
    const struct history now = {.is_served = ahead_has_applied(waits->ahead, 0),
                                .is_reported = ahead_features(waits->ahead) != NULL,
                                .has_gap = view->header->has_gap,
                                .forcings = view->forcings};
    const bool has_changed = now.is_served != before->is_served ||
                             now.is_reported != before->is_reported ||
                             now.has_gap != before->has_gap || now.forcings != before->forcings;
    /* A forced item becomes final after its pre-block, so its request has no condition. */
    const uint64_t final_items =
        u64_max(view->header->final_items, view->header->verified[0].until.item);

    if (has_changed) sweep(waits, &waits->known, UINT32_MAX);
    if (has_changed || final_items != waits->final_items) sweep(waits, &waits->unknown, UINT32_MAX);
    waits->history = now;
    waits->final_items = final_items;
}

void waits_note_progress(struct waits *waits)
{
    const struct outcomes_view view = ahead_outcomes(waits->ahead);
    uint64_t met;

    wake_for_history(waits, &view);
    for (enum wait_topic topic = WAIT_CURRENT; topic < WAIT_HASH; topic++)
        if (find_met(&met, waits, topic)) wake_range(waits, topic, 0, met);
    if (waits->for_outcomes > 0 && view.store != NULL &&
        place_compare(waits->seen, view.header->last) < 0)
        (void)outcome_store_scan(view.store, &(struct outcome_scan){.after = waits->seen,
                                                                    .until = view.header->last,
                                                                    .visit = wake_for_outcome,
                                                                    .context = waits});
    waits->seen = view.header->last;
    sweep(waits, &waits->known, SWEPT_MAX);
    sweep(waits, &waits->unknown, SWEPT_MAX);
}

/* ---- asking ---------------------------------------------------------------------------------- */

void waits_until(struct waits *waits, enum wait_topic topic, uint64_t value)
{
    waits->named = (struct condition){topic, value};
}

void waits_until_outcome(struct waits *waits, const struct outcome_id *id)
{
    if (id->type == OUTCOME_ID_HASH)
        waits_until(waits, WAIT_HASH, first_eight(id->hash.bytes));
    else if (id->type == OUTCOME_ID_END || id->type == OUTCOME_ID_TIMER)
        waits_until(waits, WAIT_APPLIED, id->number);
    else if (id->type == OUTCOME_ID_WITHDRAWAL)
        waits_until(waits, WAIT_WITHDRAWAL, id->number);
    else if (id->number > 0) /* the item of every transaction is 0 */
        waits_until(waits, WAIT_ITEM, id->number);
}

bool waits_ask(struct waits *waits, waiter_answer *answer, void *context, bool is_last)
{
    waits->named.topic = WAIT_UNKNOWN;
    return answer(waits->owner, context, is_last);
}

static void on_turn(void *context, struct turn *turn)
{
    struct waits *waits = context;
    struct wait *wait = (struct wait *)turn;

    waits->asked++;
    wait->is_woken = false;
    if (!waits_ask(waits, wait->answer, wait->context, false)) {
        file(waits, wait);
        return;
    }
    waiters_remove(wait->deadline);
    free(wait);
}

static bool on_deadline(void *owner, void *context, bool is_last)
{
    struct waits *waits = owner;
    struct wait *wait = context;

    CHECK(is_last);
    if (wait->is_woken)
        turns_remove(waits->turns, &wait->turn);
    else
        unfile(waits, wait);
    CHECK(waits_ask(waits, wait->answer, wait->context, true));
    free(wait);
    return true;
}

void waits_add(struct waits *waits,
               const struct http_request *request,
               waiter_answer *answer,
               void *context,
               uint32_t timeout_ms)
{
    struct wait *wait = malloc(sizeof *wait);

    CHECK(wait != NULL);
    *wait =
        (struct wait){.client = http_client_number(request), .answer = answer, .context = context};
    wait->deadline = waiters_add(waits->deadlines, on_deadline, wait, timeout_ms);
    file(waits, wait);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct waits *waits_new(struct event_base *base, struct sequencer *sequencer, void *owner)
{
    struct waits *waits = calloc(1, sizeof *waits);

    CHECK(waits != NULL);
    waits->sequencer = sequencer;
    waits->ahead = sequencer_ahead(sequencer);
    waits->owner = owner;
    waits->deadlines = waiters_new(base, waits);
    waits->turns = turns_new(base, on_turn, waits);
    TAILQ_INIT(&waits->known);
    TAILQ_INIT(&waits->unknown);
    return waits;
}

void waits_close(struct waits *waits)
{
    waiters_close(waits->deadlines, NULL);
    CHECK(waits->tree == NULL);
    turns_free(waits->turns);
    free(waits);
}

uint32_t waits_count(const struct waits *waits)
{
    return waiters_count(waits->deadlines);
}

uint64_t waits_asked(const struct waits *waits)
{
    return waits->asked;
}
