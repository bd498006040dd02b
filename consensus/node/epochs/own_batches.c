#include "consensus/node/epochs/own_batches.h"

#include <stdlib.h>

/* Own batches of the log's end that are looked at after a start: more than can be unnamed or
 * unordered (64 MiB unnamed of at least one transaction each, sealed no faster than one per
 * millisecond). */
#define OWN_BATCHES_MAX 65536u

static struct batch_record *slot_at(const struct own_batches *own, size_t place)
{
    return &own->ring[(own->next + OWN_BATCHES_MAX - own->count + place) % OWN_BATCHES_MAX];
}

void own_batches_add(struct own_batches *own, const struct batch_record *record)
{
    if (!record->own) return;
    own->last_number = u64_max(own->last_number, record->id.number);
    if (own->ring == NULL) {
        own->ring = calloc(OWN_BATCHES_MAX, sizeof *own->ring);
        CHECK(own->ring != NULL);
    }
    size_t later = 0;
    while (later < own->count &&
           slot_at(own, own->count - later - 1)->id.number > record->id.number)
        later++;
    if (later == OWN_BATCHES_MAX ||
        (later < own->count &&
         digest_equal(&slot_at(own, own->count - later - 1)->digest, &record->digest)))
        return;
    own->next = (own->next + 1) % OWN_BATCHES_MAX;
    if (own->count < OWN_BATCHES_MAX) own->count++;
    for (size_t i = 1; i <= later; i++)
        *slot_at(own, own->count - i) = *slot_at(own, own->count - i - 1);
    *slot_at(own, own->count - later - 1) = *record;
}

const struct batch_record *own_batches_at(const struct own_batches *own, size_t place)
{
    CHECK(place < own->count);
    return slot_at(own, place);
}

void own_batches_close(struct own_batches *own)
{
    free(own->ring);
    *own = (struct own_batches){0};
}
