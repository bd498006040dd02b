#include "common/lineage.h"

#include <stdlib.h>

struct lineage {
    struct committee first;
    size_t bytes;
    uint32_t count;
    struct handover *handovers[LINEAGE_HANDOVERS_MAX]; /* each with its bytes behind it */
};

struct lineage *lineage_new(const struct committee *first)
{
    struct lineage *lineage = calloc(1, sizeof *lineage);

    CHECK(lineage != NULL);
    lineage->first = *first;
    return lineage;
}

void lineage_free(struct lineage *lineage)
{
    while (lineage != NULL && lineage->count > 0)
        free(lineage->handovers[--lineage->count]);
    free(lineage);
}

/* ---- looking --------------------------------------------------------------------------------- */

const struct committee *lineage_first(const struct lineage *lineage)
{
    return &lineage->first;
}

const struct committee *lineage_newest(const struct lineage *lineage)
{
    return lineage_committee(lineage, lineage->first.epoch + lineage->count);
}

const struct handover *lineage_end(const struct lineage *lineage, uint64_t epoch)
{
    const uint64_t place = epoch - lineage->first.epoch; /* wraps around for earlier ones */

    return place < lineage->count ? lineage->handovers[place] : NULL;
}

const struct committee *lineage_committee(const struct lineage *lineage, uint64_t epoch)
{
    const struct handover *begin = lineage_end(lineage, epoch - 1);

    if (epoch == lineage->first.epoch) return &lineage->first;
    return begin != NULL ? &begin->change.next : NULL;
}

const struct committee *lineage_signers(const struct lineage *lineage,
                                        const struct preblock *preblock)
{
    const struct handover *begin = lineage_end(lineage, preblock->epoch - 1);
    const struct handover *end = lineage_end(lineage, preblock->epoch);
    struct digest digest;

    /* Timestamps ascend along the chain, also across handovers. */
    if (preblock->batches > 0 && ((begin != NULL && preblock->timestamp <= begin->last.timestamp) ||
                                  (end != NULL && preblock->timestamp >= end->last.timestamp)))
        return NULL;
    if (begin != NULL) {
        if (preblock->index <= begin->last.index) return NULL;
        if (preblock->index == begin->last.index + 1 &&
            !digest_equal(&preblock->previous, &begin->digest))
            return NULL;
    }
    if (end != NULL && (preblock->index >= end->last.index || preblock_is_handover(preblock))) {
        preblock_digest(&digest, preblock);
        if (!digest_equal(&digest, &end->digest)) return NULL;
    }
    return lineage_committee(lineage, preblock->epoch);
}

bool lineage_is_forgeable(const struct lineage *lineage,
                          const struct preblock *preblock,
                          const struct quorum *quorum)
{
    const struct committee *then = lineage_committee(lineage, preblock->epoch);
    const struct committee *now = lineage_newest(lineage);
    struct authority_set current = {0};

    if (then == now || preblock_is_handover(preblock)) return false;
    for (uint32_t i = 0; i < quorum->count; i++)
        for (authority_t member = 0; member < now->count; member++)
            if (memcmp(&then->members[quorum->signers[i]].key, &now->members[member].key,
                       sizeof(struct public_key)) == 0)
                authority_set_add(&current, member);
    return committee_stake(now, &current) < now->validity;
}

void lineage_encode(struct writer *writer, const struct lineage *lineage, uint64_t epoch)
{
    const struct handover *next;

    while ((next = lineage_end(lineage, epoch++)) != NULL &&
           next->bytes.len <= writer->capacity - writer->len)
        writer_copy(writer, next->bytes.data, next->bytes.len);
}

size_t lineage_bytes(const struct lineage *lineage)
{
    return lineage->bytes;
}

/* ---- growing --------------------------------------------------------------------------------- */

static bool decode(struct handover *ret_handover, struct quorum *ret_quorum, struct reader *reader)
{
    const struct reader before = *reader;

    preblock_decode(&ret_handover->last, reader);
    quorum_decode(ret_quorum, reader);
    change_decode(&ret_handover->change, reader);
    if (reader->failed) return false;
    ret_handover->bytes = (struct bytes){before.next, before.left - reader->left};
    preblock_digest(&ret_handover->digest, &ret_handover->last);
    return preblock_is_handover(&ret_handover->last) &&
           digest_equal(&ret_handover->last.payload, &ret_handover->change.root);
}

static void keep(struct lineage *lineage, struct bytes bytes)
{
    struct handover *kept = malloc(sizeof *kept + bytes.len);
    struct quorum quorum;

    CHECK(kept != NULL);
    struct reader reader = reader_make(memcpy(kept + 1, bytes.data, bytes.len), bytes.len);
    CHECK(decode(kept, &quorum, &reader));
    lineage->handovers[lineage->count++] = kept;
    lineage->bytes += bytes.len;
}

static enum status add_one(struct lineage *lineage, struct reader *reader)
{
    const struct committee *newest = lineage_newest(lineage);
    struct handover handover;
    struct quorum quorum;

    if (!decode(&handover, &quorum, reader)) return ERR_MALFORMED;
    if (handover.last.epoch < lineage->first.epoch) return OK;
    if (handover.last.epoch > newest->epoch) return ERR_EPOCH;
    const bool fits = lineage_signers(lineage, &handover.last) != NULL;
    if (handover.last.epoch < newest->epoch) return fits ? OK : ERR_CONFLICT;
    if (!fits || !change_follows(&handover.change, newest)) return ERR_CHAIN;
    if (lineage->count == LINEAGE_HANDOVERS_MAX) return ERR_FULL;

    const enum status status =
        committee_verify_quorum(newest, SCOPE_PREBLOCK, &handover.digest, &quorum);
    if (status == OK) keep(lineage, handover.bytes);
    return status;
}

enum status lineage_add(struct lineage *lineage, struct bytes handovers)
{
    struct reader reader = reader_make(handovers.data, handovers.len);
    enum status status = OK;

    while (status == OK && reader.left > 0)
        status = add_one(lineage, &reader);
    return status;
}

enum status lineage_add_parts(struct lineage *lineage,
                              const struct preblock *last,
                              const struct quorum *quorum,
                              struct bytes change)
{
    struct writer writer = writer_make(malloc(HANDOVER_BYTES_MAX), HANDOVER_BYTES_MAX);

    CHECK(writer.data != NULL);
    preblock_encode(&writer, last);
    quorum_encode(&writer, quorum);
    writer_copy(&writer, change.data, change.len);
    const enum status status = lineage_add(lineage, writer_view(&writer));
    free(writer.data);
    return status;
}
