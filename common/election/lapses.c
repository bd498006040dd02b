#include "common/election/lapses.h"

#include <stdlib.h>

#include "common/json_fields.h"
#include "common/json_parse.h"

#define VERSION 1
#define KEPT_MS (LAPSES_DAYS * UINT64_C(86400000))

static bool touches(const struct lapse *a, const struct lapse *b)
{
    return a->from_ms <= b->to_ms && b->from_ms <= a->to_ms &&
           memcmp(&a->key, &b->key, sizeof a->key) == 0;
}

static uint64_t worth_ms(const struct lapse *lapse, uint64_t now_ms)
{
    return lapse->to_ms + KEPT_MS < now_ms ? 0 : lapse->to_ms - lapse->from_ms;
}

void lapses_add(struct lapses *lapses, const struct lapse *lapse)
{
    struct lapse *least = lapses->items;

    CHECK(lapse->from_ms <= lapse->to_ms);
    for (struct lapse *at = lapses->items; at < lapses->items + lapses->count; at++) {
        if (touches(at, lapse)) {
            at->from_ms = u64_min(at->from_ms, lapse->from_ms);
            at->to_ms = u64_max(at->to_ms, lapse->to_ms);
            return;
        }
        if (worth_ms(at, lapse->to_ms) < worth_ms(least, lapse->to_ms)) least = at;
    }
    if (lapses->count < LAPSES_MAX)
        lapses->items[lapses->count++] = *lapse;
    else if (worth_ms(least, lapse->to_ms) < worth_ms(lapse, lapse->to_ms))
        *least = *lapse;
}

char *lapses_text(const struct lapses *lapses)
{
    json_t *list = json_array();

    for (const struct lapse *at = lapses->items; at < lapses->items + lapses->count; at++) {
        char hex[2 * sizeof at->key + 1];

        hex_encode(hex, at->key.bytes, sizeof at->key);
        json_array_append_new(list,
                              json_pack("{s:s, s:I, s:I}", "key", hex, "from_ms",
                                        (json_int_t)at->from_ms, "to_ms", (json_int_t)at->to_ms));
    }
    json_t *document = json_pack("{s:i, s:o}", "version", VERSION, "lapses", list);
    char *text = json_dumps(document, JSON_COMPACT);
    CHECK(text != NULL);
    json_decref(document);
    return text;
}

static bool read_lapse(struct lapse *ret, json_t *item)
{
    json_int_t from_ms, to_ms;
    const char *key;

    if (json_unpack(item, "{s:s, s:I, s:I}", "key", &key, "from_ms", &from_ms, "to_ms", &to_ms) !=
        0)
        return false;
    ret->from_ms = (uint64_t)from_ms;
    ret->to_ms = (uint64_t)to_ms;
    return from_ms >= 0 && from_ms <= to_ms &&
           hex_decode(ret->key.bytes, sizeof ret->key, key, strlen(key));
}

static enum status read_document(struct lapses *ret,
                                 const json_t *document,
                                 const char *name,
                                 struct error_line *error)
{
    const json_t *list = json_object_get(document, "lapses");

    if (!json_is_array(list) || json_array_size(list) > LAPSES_MAX)
        return error_line_set(error, ERR_CONFIG, "%s: expected JSON with at most %u lapses", name,
                              LAPSES_MAX);
    if (json_integer_value(json_object_get(document, "version")) != VERSION)
        return error_line_set(error, ERR_VERSION, "%s: version: expected %d", name, VERSION);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (!read_lapse(&ret->items[i], json_array_get(list, i)))
            return error_line_set(error, ERR_CONFIG,
                                  "%s: lapses[%zu]: expected key, from_ms and a later to_ms", name,
                                  i);
    ret->count = (uint32_t)json_array_size(list);
    return OK;
}

enum status lapses_parse(struct lapses *ret,
                         struct bytes text,
                         const char *name,
                         struct error_line *error)
{
    json_t *document = json_parse(NULL, text, 0);

    ret->count = 0;
    const enum status status = read_document(ret, document, name, error);
    json_decref(document);
    return status;
}

/* Where a member's lapse begins or ends. */
struct edge {
    uint64_t ms;
    authority_t member;
    bool begins;
};

/* A lapse without length begins before it ends. */
static int compare_edges(const void *one, const void *other)
{
    const struct edge *a = one, *b = other;

    return a->ms != b->ms ? (a->ms < b->ms ? -1 : 1) : b->begins - a->begins;
}

uint64_t lapses_agreed_ms(const struct lapses *lists,
                          const struct committee *committee,
                          const struct lapse *span)
{
    struct edge *edges = malloc(sizeof *edges * 2 * LAPSES_MAX * committee->count);
    uint32_t open[AUTHORITIES_MAX] = {0}; /* a member counts once, however its lapses overlap */
    uint64_t agreed_ms = 0;
    stake_t stake = 0;
    size_t count = 0;

    CHECK(edges != NULL);
    for (authority_t i = 0; i < committee->count; i++) {
        for (const struct lapse *at = lists[i].items; at < lists[i].items + lists[i].count; at++) {
            if (!touches(at, span)) continue;
            edges[count++] = (struct edge){u64_max(at->from_ms, span->from_ms), i, true};
            edges[count++] = (struct edge){u64_min(at->to_ms, span->to_ms), i, false};
        }
    }
    qsort(edges, count, sizeof *edges, compare_edges);
    for (const struct edge *edge = edges; edge < edges + count; edge++) {
        if (stake >= committee->validity) agreed_ms += edge->ms - edge[-1].ms;
        if (edge->begins && open[edge->member]++ == 0)
            stake += committee->members[edge->member].stake;
        if (!edge->begins && --open[edge->member] == 0)
            stake -= committee->members[edge->member].stake;
    }
    free(edges);
    return agreed_ms;
}
