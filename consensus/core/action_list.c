#include "consensus/core/action_list.h"

#include "consensus/order/orderer.h"

/* Others than persists in one step, where `cuts` counts pre-blocks: three for each one of the
 * largest record, and what other work may add. */
#define OTHERS_MAX(cuts) (8192u + 3u * (cuts))

/* Persists: the pre-blocks of the largest record, with what belongs to each, and other work. */
#define PERSISTS_MAX(cuts) (16384u + 4u * (cuts))

/* Step memory: the same rows and records. */
#define ARENA_BYTES(cuts) \
    (16u * 1024u * 1024u + (cuts) * (HEADER_BATCHES_MAX * 96u + 1536u + QUORUM_BYTES_MAX))

void action_list_place(struct action_list *list,
                       struct region *region,
                       size_t members,
                       namespace_t last_namespace)
{
    const size_t cuts =
        preblock_cuts_per_vertex(last_namespace) * ORDERING_ROUNDS_MAX * members + last_namespace;

    list->others_max = OTHERS_MAX(cuts);
    list->persists_max = PERSISTS_MAX(cuts);
    list->items =
        region_take(region, sizeof *list->items * (list->persists_max + list->others_max));
    list->others = region_take(region, sizeof *list->others * list->others_max);
    list->arena_capacity = ARENA_BYTES(cuts);
    list->arena = region_take(region, list->arena_capacity);
    action_list_clear(list);
}

void action_list_clear(struct action_list *list)
{
    list->persists_count = 0;
    list->others_count = 0;
    list->arena_used = 0;
}

bool action_list_is_empty(const struct action_list *list)
{
    return list->persists_count + list->others_count == 0;
}

void *action_list_take(struct action_list *list, size_t bytes)
{
    size_t size = (bytes + 7) / 8 * 8;
    void *memory = list->arena + list->arena_used;

    CHECK(size >= bytes);
    CHECK(size <= list->arena_capacity - list->arena_used);
    list->arena_used += size;
    return memory;
}

struct writer action_list_writer(struct action_list *list, size_t bytes_max)
{
    CHECK(bytes_max <= list->arena_capacity - list->arena_used);
    return writer_make(list->arena + list->arena_used, bytes_max);
}

struct bytes action_list_written(struct action_list *list, const struct writer *writer)
{
    CHECK(!writer->failed);
    CHECK(writer->data == list->arena + list->arena_used);
    (void)action_list_take(list, writer->len);
    return writer_view(writer);
}

struct core_action *action_list_add_persist(struct action_list *list, enum core_action_kind kind)
{
    struct core_action *action;

    CHECK(list->persists_count < list->persists_max);
    action = &list->items[list->persists_count++];
    memset(action, 0, sizeof *action);
    action->kind = kind;
    return action;
}

struct core_action *action_list_add_other(struct action_list *list, enum core_action_kind kind)
{
    struct core_action *action;

    CHECK(list->others_count < list->others_max);
    action = &list->others[list->others_count++];
    memset(action, 0, sizeof *action);
    action->kind = kind;
    return action;
}

struct core_actions action_list_finish(struct action_list *list)
{
    CHECK(list->persists_count <= list->persists_max);
    memcpy(list->items + list->persists_count, list->others,
           sizeof *list->others * list->others_count);
    return (struct core_actions){list->items, list->persists_count + list->others_count};
}
