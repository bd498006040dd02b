#include "sequencer/streams/audience.h"

#include <event2/event.h>
#include <search.h>
#include <stdlib.h>

#include "common/clock.h"

/* Heartbeats that are due within this time go out together. */
#define TICK_US 250000u

struct audience_node {
    struct audience_node *parent; /* with `tag`, the tree's key */
    struct tag tag;
    uint32_t members; /* of it and below it */
    uint32_t children;
    LIST_HEAD(, audience_member) resting;
};

struct audience {
    struct audience_options options;
    struct audience_node root;
    void *tree;                         /* of the other nodes */
    TAILQ_HEAD(, audience_member) list; /* the next heartbeat first */
    struct event *tick;
    struct audience_figures figures;
};

/* ---- interests and cursors ------------------------------------------------------------------- */

static int compare_tags(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct tag));
}

/* A migration is stored with the kind of an end. */
static struct tag tag_of_kind(enum outcome_kind kind, bool is_migration)
{
    return tag_of_number(TAG_KIND, is_migration ? OUTCOME_KINDS : kind);
}

struct interest interest_of(const struct outcome_filter *filter)
{
    struct interest interest = {.count = filter->count};

    _Static_assert(sizeof filter->tags < sizeof interest.tags, "the kind fits too");
    memcpy(interest.tags, filter->tags, sizeof filter->tags);
    if (filter->has_kind)
        interest.tags[interest.count++] = tag_of_kind(filter->kind, filter->is_migration);
    qsort(interest.tags, interest.count, sizeof(struct tag), compare_tags);
    return interest;
}

void interest_tags_of_row(struct tags *ret_tags,
                          const struct outcome_row *row,
                          enum outcome_news news)
{
    const struct tag kind = tag_of_kind(row->outcome.kind, place_is_migration(row->place));

    tags_of_subjects(ret_tags, &row->outcome);
    tags_merge(ret_tags, (struct bytes){kind.bytes, sizeof kind.bytes});
    if (news != OUTCOME_NEWS_OPTIMISTIC && row->earlier.len > 0) tags_merge(ret_tags, row->earlier);
}

bool interest_is_met(const struct interest *interest, struct bytes tags)
{
    for (uint32_t i = 0; i < interest->count; i++)
        if (!tags_have(tags, &interest->tags[i])) return false;
    return true;
}

bool cursor_covers(const struct outcome_cursor *cursor, const struct outcome_cursor *other)
{
    return cursor->forcings == other->forcings && place_compare(cursor->final, other->final) >= 0 &&
           place_compare(cursor->seen, other->seen) >= 0;
}

void cursor_join(struct outcome_cursor *cursor, const struct outcome_cursor *other)
{
    *cursor = (struct outcome_cursor){place_max(cursor->final, other->final),
                                      place_max(cursor->seen, other->seen), other->forcings};
}

/* ---- the tree -------------------------------------------------------------------------------- */

static int compare_nodes(const void *first, const void *second)
{
    const struct audience_node *a = first, *b = second;

    if (a->parent != b->parent) return (uintptr_t)a->parent < (uintptr_t)b->parent ? -1 : 1;
    return compare_tags(&a->tag, &b->tag);
}

static struct audience_node *find_child(const struct audience *audience,
                                        struct audience_node *parent,
                                        const uint8_t *tag)
{
    struct audience_node key = {.parent = parent};

    memcpy(key.tag.bytes, tag, sizeof key.tag);
    struct audience_node *const *found = tfind(&key, &audience->tree, compare_nodes);
    return found != NULL ? *found : NULL;
}

void audience_add(struct audience *audience,
                  struct audience_member *member,
                  const struct interest *interest)
{
    struct audience_node *node = &audience->root;

    for (uint32_t i = 0; i < interest->count; i++) {
        struct audience_node *child = find_child(audience, node, interest->tags[i].bytes);

        if (child == NULL) {
            CHECK((child = malloc(sizeof *child)) != NULL);
            *child = (struct audience_node){.parent = node, .tag = interest->tags[i]};
            CHECK(tsearch(child, &audience->tree, compare_nodes) != NULL);
            node->children++;
        }
        node = child;
        node->members++;
    }
    *member = (struct audience_member){.node = node, .beat_us = clock_now_us() + AUDIENCE_BEAT_US};
    TAILQ_INSERT_TAIL(&audience->list, member, by_beat);
    if (audience->figures.members++ == 0) event_add(audience->tick, &(struct timeval){0, TICK_US});
}

void audience_remove(struct audience *audience, struct audience_member *member)
{
    audience_set_resting(audience, member, false);
    for (struct audience_node *node = member->node, *parent; node->parent != NULL; node = parent) {
        parent = node->parent;
        if (--node->members > 0) continue;
        (void)tdelete(node, &audience->tree, compare_nodes);
        parent->children--;
        free(node);
    }
    TAILQ_REMOVE(&audience->list, member, by_beat);
    if (--audience->figures.members == 0) event_del(audience->tick);
}

void audience_set_resting(struct audience *audience, struct audience_member *member, bool rests)
{
    if (member->is_resting == rests) return;
    member->is_resting = rests;
    if (rests) {
        LIST_INSERT_HEAD(&member->node->resting, member, in_node);
        audience->figures.resting++;
    } else {
        LIST_REMOVE(member, in_node);
        audience->figures.resting--;
    }
}

/* ---- waking ---------------------------------------------------------------------------------- */

static void wake(struct audience *audience, struct audience_member *member)
{
    audience_set_resting(audience, member, false);
    audience->figures.wakes++;
    audience->options.on_wake(member);
}

static void wake_node(struct audience *audience, const struct audience_node *node)
{
    while (!LIST_EMPTY(&node->resting))
        wake(audience, LIST_FIRST(&node->resting));
}

void audience_wake(struct audience *audience, struct bytes tags)
{
    struct {
        struct audience_node *node;
        size_t next; /* in `tags` */
    } path[INTEREST_TAGS_MAX + 1] = {{&audience->root, 0}};

    wake_node(audience, &audience->root);
    for (uint32_t depth = 1; depth > 0;) {
        struct audience_node *node = path[depth - 1].node;
        const size_t at = path[depth - 1].next;

        if (node->children == 0 || at + sizeof(struct tag) > tags.len) {
            depth--;
            continue;
        }
        path[depth - 1].next += sizeof(struct tag);
        if ((node = find_child(audience, node, tags.data + at)) == NULL) continue;
        wake_node(audience, node);
        CHECK(depth <= INTEREST_TAGS_MAX);
        path[depth].node = node;
        path[depth++].next = at + sizeof(struct tag);
    }
}

void audience_wake_all(struct audience *audience)
{
    for (struct audience_member *member = TAILQ_FIRST(&audience->list); member != NULL;
         member = TAILQ_NEXT(member, by_beat))
        if (member->is_resting) wake(audience, member);
}

/* Those of one tick get the same next time, so they stay together. */
static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct audience *audience = context;
    const uint64_t now_us = clock_now_us();
    struct audience_member *member;

    (void)fd;
    (void)what;
    while ((member = TAILQ_FIRST(&audience->list)) != NULL &&
           member->beat_us <= now_us + TICK_US / 2) {
        member->beat_us = now_us + AUDIENCE_BEAT_US;
        TAILQ_REMOVE(&audience->list, member, by_beat);
        TAILQ_INSERT_TAIL(&audience->list, member, by_beat);
        audience->options.on_beat(member);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

struct audience *audience_new(struct event_base *base, struct audience_options options)
{
    struct audience *audience = calloc(1, sizeof *audience);

    CHECK(audience != NULL);
    audience->options = options;
    TAILQ_INIT(&audience->list);
    audience->tick = event_new(base, -1, EV_PERSIST, on_tick, audience);
    CHECK(audience->tick != NULL);
    return audience;
}

void audience_free(struct audience *audience)
{
    CHECK(audience->figures.members == 0 && audience->tree == NULL);
    event_free(audience->tick);
    free(audience);
}

struct audience_member *audience_any(const struct audience *audience)
{
    return TAILQ_FIRST(&audience->list);
}

struct audience_figures audience_figures(const struct audience *audience)
{
    return audience->figures;
}
