#include "observer/graph.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "common/http/http.h"
#include "common/json_parse.h"

/* Who begins to watch is told of so many rounds. So is who has fallen behind further than members remember the order:
 * back to their older checkpoint, and the records that it rests on. */
#define PAST_ROUNDS   SCHEDULE_WINDOW
#define KEPT_ROUNDS   (2u * SCHEDULE_WINDOW - 1u)

#define ANSWER_MS_MAX 3000u

/* Of a vertex in an answer, and of each of its parents. */
#define VERTEX_BYTES_MAX 2048u
#define PARENT_BYTES_MAX 80u

/* Beyond what members said a moment ago, at the most: who shows later rounds is left. */
#define AHEAD_ROUNDS 1000u

/* Below the last anchor: who comes later than that is not shown. */
#define LATE_ROUNDS 8u

/* A member shows so many at once; what is told of is remembered for longer. */
#define ANSWER_ROUNDS 32u
#define TOLD_ROUNDS   64u

/* Between an answer and the next question, when there is more already and when not. */
static const struct timeval at_once = {0}, soon = {.tv_usec = 150000};

struct told {
    uint64_t round;
    bool authors[AUTHORITIES_MAX];
};

struct graph {
    struct graph_options options;
    struct event_base *base;
    struct event *next;
    struct http_call *call; /* NULL: none under way */
    bool is_watched;
    uint32_t member; /* who is asked */
    uint64_t epoch;  /* of all below */
    uint64_t from;   /* from which round on; 0: not begun */
    uint64_t anchor; /* the last one told of */
    struct told told[TOLD_ROUNDS];
};

static uint64_t number(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

/* They count from 1. */
static uint64_t author_of(const json_t *json)
{
    return number(json, "author") - 1;
}

/* ---- an answer ------------------------------------------------------------------------------- */

/* False: it was told of, or is none of this committee. */
static bool take_vertex(struct graph *graph, uint64_t round, uint64_t author)
{
    struct told *told = &graph->told[round % TOLD_ROUNDS];

    if (author >= graph->options.committee->committee.count || round < told->round) return false;
    if (told->round != round) *told = (struct told){.round = round};
    if (told->authors[author]) return false;
    told->authors[author] = true;
    return true;
}

/* {digest: author} of all that the answer has. */
static json_t *list_authors(const json_t *vertices)
{
    json_t *authors = json_object(), *vertex;
    size_t i;

    json_array_foreach(vertices, i, vertex)
    {
        const char *digest = json_string_value(json_object_get(vertex, "digest"));
        if (digest != NULL)
            json_object_set_new(authors, digest, json_integer((json_int_t)author_of(vertex)));
    }
    return authors;
}

static uint64_t parents_of(const json_t *vertex, const json_t *authors)
{
    uint64_t bits = 0;
    json_t *digest;
    size_t i;

    json_array_foreach(json_object_get(vertex, "parents"), i, digest)
    {
        const char *text = json_string_value(digest);
        const json_t *author = text == NULL ? NULL : json_object_get(authors, text);
        if (author != NULL && (uint64_t)json_integer_value(author) < 63)
            bits |= (uint64_t)1 << json_integer_value(author);
    }
    return bits;
}

static uint64_t lanes_of(const struct graph *graph)
{
    return committee_file_lanes(graph->options.committee);
}

/* Of the round that was asked for the parents are in another answer: it is here for the next round's. */
static json_t *new_vertices(struct graph *graph, const json_t *vertices)
{
    json_t *news = json_array(), *authors = list_authors(vertices), *vertex;
    size_t i;

    json_array_foreach(vertices, i, vertex)
    {
        const uint64_t round = number(vertex, "round"), author = author_of(vertex);
        if ((round < graph->from + lanes_of(graph) && round > lanes_of(graph)) ||
            !take_vertex(graph, round, author))
            continue;
        json_array_append_new(news,
                              json_pack("[I, I, I, I, I]", (json_int_t)round, (json_int_t)author,
                                        (json_int_t)number(vertex, "created_at"),
                                        (json_int_t)parents_of(vertex, authors),
                                        (json_int_t)number(vertex, "batches")));
    }
    json_decref(authors);
    return news;
}

/* Members count from 1 at nodes, and from 0 here. */
static json_t *from_zero(const json_t *members)
{
    json_t *authors = json_array(), *member;
    size_t i;

    json_array_foreach(members, i, member) json_array_append_new(
        authors, json_integer((json_int_t)((uint64_t)json_integer_value(member) - 1)));
    return authors;
}

static json_t *new_anchors(struct graph *graph, const json_t *anchors)
{
    json_t *news = json_array(), *anchor;
    size_t i;

    json_array_foreach(anchors, i, anchor)
    {
        if (number(anchor, "round") <= graph->anchor) continue;
        graph->anchor = number(anchor, "round");
        json_array_append_new(news, json_pack("[I, o, o]", (json_int_t)graph->anchor,
                                              from_zero(json_object_get(anchor, "authors")),
                                              from_zero(json_object_get(anchor, "skipped"))));
    }
    return news;
}

/* True: there is more already. */
static bool tell(struct graph *graph, const json_t *answer)
{
    const json_t *all = json_object_get(answer, "vertices");
    const uint64_t top = number(json_array_get(all, json_array_size(all) - 1), "round");
    json_t *vertices = new_vertices(graph, all);
    json_t *anchors = new_anchors(graph, json_object_get(answer, "anchors"));
    const bool is_news = json_array_size(vertices) + json_array_size(anchors) > 0;
    const uint64_t late = LATE_ROUNDS + 2 * (lanes_of(graph) - 1);
    const bool is_full = top + 1 >= graph->from + ANSWER_ROUNDS;

    json_t *news = json_pack("{s:I, s:I, s:o, s:o}", "epoch", (json_int_t)graph->epoch, "learnt",
                             (json_int_t)clock_wall_ms(), "vertices", vertices, "anchors", anchors);
    /* Up to the last anchor all is decided; a member whose anchors stand still does not hold us. */
    graph->from = u64_max(
        graph->from, u64_max(u64_minus(graph->anchor, late), u64_minus(top, ANSWER_ROUNDS - late)));
    if (is_news)
        graph->options.on_news(graph->options.context, news, graph->epoch, top);
    else
        json_decref(news);
    return is_full;
}

/* ---- questions ------------------------------------------------------------------------------- */

/* Where few members show their status, the one that is asked is believed. */
static uint64_t present_round(const struct graph *graph)
{
    const uint64_t backed = watch_round(graph->options.watch);

    return backed > 0 ? backed
                      : watch_member(graph->options.watch, (authority_t)graph->member)->round;
}

static bool is_from_the_future(const struct graph *graph, const json_t *list)
{
    const uint64_t last = present_round(graph) + AHEAD_ROUNDS;

    for (size_t i = 0; i < json_array_size(list); i++)
        if (number(json_array_get(list, i), "round") > last) return true;
    return false;
}

static void on_answer(void *context, const struct http_response *response)
{
    struct graph *graph = context;
    json_t *json = NULL;

    graph->call = NULL;
    if (response->code == 200) json = json_parse(NULL, response->body, JSON_DENSE);
    if (json == NULL || number(json, "epoch") != graph->epoch ||
        is_from_the_future(graph, json_object_get(json, "vertices")) ||
        is_from_the_future(graph, json_object_get(json, "anchors")))
        graph->member++; /* the next second another one is asked */
    else
        event_add(graph->next, tell(graph, json) ? &at_once : &soon);
    json_decref(json);
}

/* The one asked before, or the next that can answer; false: nobody can. A false DAG hides the true one for the rest of the epoch,
 * so elected members are asked only if the appointed ones may all be faulty. */
static bool choose_member(struct graph *graph)
{
    const struct committee *committee = &graph->options.committee->committee;
    const struct authority_set unneeded = terms_unneeded(graph->options.committee);

    for (uint32_t i = 0; i < committee->count; i++, graph->member++) {
        graph->member %= committee->count;
        if (authority_set_has(&unneeded, (authority_t)graph->member)) continue;
        const struct watch_member *member =
            watch_member(graph->options.watch, (authority_t)graph->member);
        if (member->is_up && member->is_ready) return true;
    }
    return false;
}

/* Rounds begin anew with each. */
static void follow_epoch(struct graph *graph)
{
    if (graph->epoch == graph->options.committee->committee.epoch) return;
    graph->epoch = graph->options.committee->committee.epoch;
    graph->from = graph->anchor = 0;
    memset(graph->told, 0, sizeof graph->told);
}

static void ask(struct graph *graph)
{
    const size_t count = graph->options.committee->committee.count;
    char path[40];

    if (!graph->is_watched || graph->call != NULL || !choose_member(graph)) return;
    follow_epoch(graph);
    if (graph->from == 0 || graph->from + KEPT_ROUNDS < present_round(graph))
        graph->from = u64_max(1, u64_minus(present_round(graph), PAST_ROUNDS));
    snprintf(path, sizeof path, "/dag?from=%llu", (unsigned long long)graph->from);
    struct http_call_options options = {
        .method = "GET",
        .path = path,
        .timeout_ms = ANSWER_MS_MAX,
        .response_bytes_max = ANSWER_ROUNDS * count * (VERTEX_BYTES_MAX + count * PARENT_BYTES_MAX),
        .on_done = on_answer,
        .context = graph,
    };
    watch_address(graph->options.watch, &options, (authority_t)graph->member);
    graph->call = http_call_start(graph->base, &options);
}

static void on_next(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    ask(context);
}

void graph_tend(struct graph *graph, bool is_watched)
{
    graph->is_watched = is_watched;
    if (!event_pending(graph->next, EV_TIMEOUT, NULL)) ask(graph);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct graph *graph_open(struct event_base *base, const struct graph_options *options)
{
    struct graph *graph = calloc(1, sizeof *graph);

    CHECK(graph != NULL);
    graph->options = *options;
    graph->base = base;
    graph->next = event_new(base, -1, 0, on_next, graph);
    CHECK(graph->next != NULL);
    return graph;
}

void graph_close(struct graph *graph)
{
    if (graph == NULL) return;
    http_call_cancel(graph->call);
    event_free(graph->next);
    free(graph);
}
