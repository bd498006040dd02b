#include "consensus/store/lost.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct entry {
    uint64_t index;
    uint32_t batches; /* 0: forgotten */
};

/* The entries from `begin` up to, but without, `end`. Unless it is empty, its first and last are not forgotten. */
struct slice {
    size_t begin;
    size_t end;
};

struct chain {
    uint32_t count;
    struct slice slices[LOST_SPANS_MAX + 1];
    uint64_t first_recent; /* 0: none */
};

struct lost_batches {
    atomic_uint references;
    pthread_mutex_t lock;
    struct entry *entries; /* ascending */
    size_t count;
    uint64_t batches;
    struct chain chains[NAMESPACES_MAX];
};

static uint64_t gap_after(const struct lost_batches *lost, const struct slice *slice)
{
    return lost->entries[slice->end].index - lost->entries[slice->end - 1].index;
}

static void join_nearest(const struct lost_batches *lost, struct chain *chain)
{
    struct slice *nearest = chain->slices, *last = &chain->slices[--chain->count];

    for (struct slice *slice = chain->slices; slice < last; slice++)
        if (gap_after(lost, slice) < gap_after(lost, nearest)) nearest = slice;
    nearest[1].begin = nearest->begin;
    memmove(nearest, nearest + 1, (size_t)(last - nearest) * sizeof *nearest);
}

static struct lost_batches *lost_new(void)
{
    struct lost_batches *lost = calloc(1, sizeof *lost);

    CHECK(lost != NULL);
    CHECK(pthread_mutex_init(&lost->lock, NULL) == 0);
    lost->references = 1;
    return lost;
}

void lost_add(struct lost_batches **set, uint64_t index, uint32_t batches, bool is_recent)
{
    CHECK(batches > 0);
    CHECK(tagged_namespace(index) < NAMESPACES_MAX);
    if (*set == NULL) *set = lost_new();
    struct lost_batches *lost = *set;
    struct chain *chain = &lost->chains[tagged_namespace(index)];
    const size_t place = lost->count++;

    CHECK(place == 0 || lost->entries[place - 1].index < index);
    if ((place & (place - 1)) == 0) { /* it grows at the powers of two */
        lost->entries = reallocarray(lost->entries, u64_max(2 * place, 1), sizeof *lost->entries);
        CHECK(lost->entries != NULL);
    }
    lost->entries[place] = (struct entry){index, batches};
    lost->batches += batches;
    if (is_recent && chain->first_recent == 0) chain->first_recent = index;
    chain->slices[chain->count++] = (struct slice){place, place + 1};
    if (chain->count > LOST_SPANS_MAX ||
        (chain->count > 1 && lost->entries[place - 1].index + 1 == index))
        join_nearest(lost, chain);
}

struct lost_batches *lost_ref(struct lost_batches *lost)
{
    if (lost != NULL) lost->references++;
    return lost;
}

void lost_unref(struct lost_batches *lost)
{
    if (lost == NULL || --lost->references > 0) return;
    (void)pthread_mutex_destroy(&lost->lock);
    free(lost->entries);
    free(lost);
}

/* The place of the slice's first entry from `index` on, or the slice's end. */
static size_t find(const struct lost_batches *lost, struct slice slice, uint64_t index)
{
    while (slice.begin < slice.end) {
        const size_t middle = slice.begin + (slice.end - slice.begin) / 2;

        if (lost->entries[middle].index < index)
            slice.begin = middle + 1;
        else
            slice.end = middle;
    }
    return slice.begin;
}

static void forget_in(struct lost_batches *lost, struct slice *slice, uint64_t begin, uint64_t end)
{
    for (size_t i = find(lost, *slice, begin); i < slice->end && lost->entries[i].index < end;
         i++) {
        lost->batches -= lost->entries[i].batches;
        lost->entries[i].batches = 0;
    }
    while (slice->begin < slice->end && lost->entries[slice->begin].batches == 0)
        slice->begin++;
    while (slice->begin < slice->end && lost->entries[slice->end - 1].batches == 0)
        slice->end--;
}

void lost_forget(struct lost_batches *lost, uint64_t begin, uint64_t end)
{
    if (lost == NULL || tagged_namespace(begin) >= NAMESPACES_MAX) return;
    struct chain *chain = &lost->chains[tagged_namespace(begin)];

    pthread_mutex_lock(&lost->lock);
    for (uint32_t i = 0; i < chain->count; i++)
        forget_in(lost, &chain->slices[i], begin, end);
    if (lost->batches == 0) { /* all slices are empty */
        free(lost->entries);
        lost->entries = NULL;
    }
    pthread_mutex_unlock(&lost->lock);
}

bool lost_has(struct lost_batches *lost, uint64_t index)
{
    if (lost == NULL || tagged_namespace(index) >= NAMESPACES_MAX) return false;
    const struct chain *chain = &lost->chains[tagged_namespace(index)];
    bool has = false;

    pthread_mutex_lock(&lost->lock);
    for (uint32_t i = 0; i < chain->count; i++) {
        const size_t place = find(lost, chain->slices[i], index);

        has |= place < chain->slices[i].end && lost->entries[place].index == index &&
               lost->entries[place].batches > 0;
    }
    pthread_mutex_unlock(&lost->lock);
    return has;
}

uint64_t lost_count(struct lost_batches *lost)
{
    if (lost == NULL) return 0;
    pthread_mutex_lock(&lost->lock);
    const uint64_t batches = lost->batches;
    pthread_mutex_unlock(&lost->lock);
    return batches;
}

uint64_t lost_first_recent(const struct lost_batches *lost, namespace_t ns)
{
    return lost != NULL && lost->chains[ns].first_recent > 0 ? lost->chains[ns].first_recent
                                                             : UINT64_MAX;
}

struct lost_spans lost_spans(struct lost_batches *lost, namespace_t ns)
{
    struct lost_spans spans = {0};

    if (lost == NULL) return spans;
    pthread_mutex_lock(&lost->lock);
    for (uint32_t i = 0; i < lost->chains[ns].count; i++) {
        const struct slice slice = lost->chains[ns].slices[i];

        if (slice.begin < slice.end)
            spans.items[spans.count++] = (struct stored_hole){
                lost->entries[slice.begin].index, lost->entries[slice.end - 1].index + 1};
    }
    pthread_mutex_unlock(&lost->lock);
    return spans;
}
