#include "common/lineage.h"

#include <stdlib.h>

#define GROUP_TAG 0xffu

/* The handovers of one epoch, each with its bytes behind it. */
struct ends {
    const struct handover *first; /* that was added */
    struct handover *of[NAMESPACES_MAX];
};

struct lineage {
    struct committee first;
    namespace_t namespace;
    size_t bytes;
    uint32_t count;
    struct ends *ends[LINEAGE_HANDOVERS_MAX];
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
    while (lineage != NULL && lineage->count > 0) {
        struct ends *ends = lineage->ends[--lineage->count];

        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
            free(ends->of[ns]);
        free(ends);
    }
    free(lineage);
}

void lineage_set_namespace(struct lineage *lineage, namespace_t ns)
{
    CHECK(ns < NAMESPACES_MAX);
    lineage->namespace = ns;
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

namespace_t lineage_namespace(const struct lineage *lineage)
{
    return lineage->namespace;
}

struct digest lineage_chain_id(const struct lineage *lineage)
{
    return namespace_chain_id(&lineage->first.digest, lineage->namespace);
}

static struct ends *ends_of(const struct lineage *lineage, uint64_t epoch)
{
    const uint64_t place = epoch - lineage->first.epoch; /* wraps around for earlier ones */

    return place < lineage->count ? lineage->ends[place] : NULL;
}

const struct handover *lineage_end_of(const struct lineage *lineage, uint64_t epoch, namespace_t ns)
{
    const struct ends *ends = ends_of(lineage, epoch);

    return ends != NULL ? ends->of[ns] : NULL;
}

const struct handover *lineage_end(const struct lineage *lineage, uint64_t epoch)
{
    const struct ends *ends = ends_of(lineage, epoch);

    if (ends == NULL) return NULL;
    return ends->of[lineage->namespace] != NULL ? ends->of[lineage->namespace] : ends->first;
}

const struct committee *lineage_committee(const struct lineage *lineage, uint64_t epoch)
{
    const struct ends *begin = ends_of(lineage, epoch - 1);

    if (epoch == lineage->first.epoch) return &lineage->first;
    return begin != NULL ? &begin->first->change.next : NULL;
}

const struct committee *lineage_signers(const struct lineage *lineage,
                                        const struct preblock *preblock)
{
    const struct handover *begin =
        lineage_end_of(lineage, preblock->epoch - 1, preblock->namespace);
    const struct handover *end = lineage_end_of(lineage, preblock->epoch, preblock->namespace);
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

    if (then == now) return false;
    if (preblock_is_handover(preblock) &&
        lineage_end_of(lineage, preblock->epoch, preblock->namespace) != NULL)
        return false;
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

/* False when they do not fit. */
static bool encode_ends(struct writer *writer, const struct ends *ends)
{
    const struct handover *first = ends->first;
    struct bytes others[NAMESPACES_MAX];
    uint8_t count = 0;
    size_t len = first->bytes.len;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct handover *end = ends->of[ns];

        if (end == NULL || end == first) continue;
        others[count] = (struct bytes){end->bytes.data, end->bytes.len - end->change.bytes.len};
        len += others[count++].len;
    }
    const uint8_t head[] = {GROUP_TAG, count};
    const size_t head_len = count > 0 ? sizeof head : 0;
    if (head_len + len > writer->capacity - writer->len) return false;
    writer_copy(writer, head, head_len);
    for (uint8_t i = 0; i < count; i++)
        writer_copy(writer, others[i].data, others[i].len);
    writer_copy(writer, first->bytes.data, first->bytes.len);
    return true;
}

void lineage_encode_whole(struct writer *writer, const struct lineage *lineage, uint64_t epoch)
{
    while (ends_of(lineage, epoch) != NULL && encode_ends(writer, ends_of(lineage, epoch)))
        epoch++;
}

size_t lineage_bytes(const struct lineage *lineage)
{
    return lineage->bytes;
}

/* ---- growing --------------------------------------------------------------------------------- */

/* A handover or a group, as views. */
struct group {
    uint32_t count;
    struct bytes heads[NAMESPACES_MAX]; /* each a pre-block header and its quorum */
    uint64_t epoch;
    bool has[NAMESPACES_MAX];
    struct change change;
};

static struct bytes read_head(struct preblock *ret_last,
                              struct quorum *ret_quorum,
                              struct reader *reader)
{
    const struct reader before = *reader;

    preblock_decode(ret_last, reader);
    quorum_decode(ret_quorum, reader);
    return (struct bytes){before.next, before.left - reader->left};
}

static bool read_group(struct group *group, struct reader *reader)
{
    struct preblock lasts[NAMESPACES_MAX] = {0};
    struct quorum quorum;

    *group = (struct group){.count = 1};
    if (reader->next[0] == GROUP_TAG) {
        (void)reader_u8(reader);
        group->count += reader_u8(reader);
        if (group->count == 1 || group->count > NAMESPACES_MAX) return false;
    }
    for (uint32_t i = 0; i < group->count; i++)
        group->heads[i] = read_head(&lasts[i], &quorum, reader);
    change_decode(&group->change, reader);
    if (reader->failed) return false;
    group->epoch = lasts[0].epoch;
    for (const struct preblock *last = lasts; last < lasts + group->count; last++) {
        if (!preblock_is_handover(last) || !digest_equal(&last->payload, &group->change.root) ||
            last->epoch != group->epoch || group->has[last->namespace])
            return false;
        group->has[last->namespace] = true;
    }
    return true;
}

static enum status check_head(const struct lineage *lineage,
                              struct bytes head,
                              const struct change *change)
{
    struct reader reader = reader_make(head.data, head.len);
    struct preblock last;
    struct quorum quorum;
    struct digest digest;

    (void)read_head(&last, &quorum, &reader);
    const struct committee *signers = lineage_signers(lineage, &last);
    const struct ends *known = ends_of(lineage, last.epoch);
    if (known != NULL) {
        if (signers == NULL || !digest_equal(&change->root, &known->first->change.root))
            return ERR_CONFLICT;
        if (known->of[last.namespace] != NULL) return OK;
    } else {
        if (signers == NULL || !change_follows(change, signers)) return ERR_CHAIN;
        if (lineage->count == LINEAGE_HANDOVERS_MAX) return ERR_FULL;
    }
    preblock_digest(&digest, &last);
    return committee_verify_quorum(signers, SCOPE_PREBLOCK, &digest, &quorum);
}

static void keep(struct lineage *lineage, struct bytes head, struct bytes change)
{
    struct reader reader = reader_make(head.data, head.len);
    struct preblock last;

    preblock_decode(&last, &reader);
    if (lineage_end_of(lineage, last.epoch, last.namespace) != NULL) return;
    struct handover *kept = malloc(sizeof *kept + head.len + change.len);
    CHECK(kept != NULL);
    uint8_t *bytes = memcpy(kept + 1, head.data, head.len);
    reader = reader_make(memcpy(bytes + head.len, change.data, change.len), change.len);
    change_decode(&kept->change, &reader);
    kept->bytes = (struct bytes){bytes, head.len + change.len};
    kept->last = last;
    preblock_digest(&kept->digest, &last);

    struct ends *ends = ends_of(lineage, last.epoch);
    if (ends == NULL) {
        ends = calloc(1, sizeof *ends);
        CHECK(ends != NULL);
        ends->first = kept;
        lineage->ends[lineage->count++] = ends;
    }
    ends->of[last.namespace] = kept;
    lineage->bytes += kept->bytes.len;
}

/* A handover of an unlisted namespace would bound that chain once the namespace is added. */
static bool is_whole(const struct lineage *lineage,
                     const struct group *group,
                     lineage_last_namespace *last_namespace)
{
    const struct handover *begin = lineage_end(lineage, group->epoch - 1);
    const namespace_t last = begin != NULL ? last_namespace(&begin->change) : 0;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        if (group->has[ns] != (ns <= last)) return false;
    return true;
}

static enum status add_group(struct lineage *lineage,
                             struct reader *reader,
                             lineage_last_namespace *last_namespace)
{
    struct group group;

    if (!read_group(&group, reader)) return ERR_MALFORMED;
    if (group.epoch < lineage->first.epoch) return OK;
    if (group.epoch > lineage_newest(lineage)->epoch) return ERR_EPOCH;
    if (last_namespace != NULL && !is_whole(lineage, &group, last_namespace)) return ERR_MISSING;
    for (uint32_t i = 0; i < group.count; i++) {
        const enum status status = check_head(lineage, group.heads[i], &group.change);

        if (status != OK) return status;
    }
    while (group.count > 0)
        keep(lineage, group.heads[--group.count], group.change.bytes);
    return OK;
}

enum status lineage_add_whole(struct lineage *lineage,
                              struct bytes handovers,
                              lineage_last_namespace *last_namespace)
{
    struct reader reader = reader_make(handovers.data, handovers.len);
    enum status status = OK;

    while (status == OK && reader.left > 0)
        status = add_group(lineage, &reader, last_namespace);
    return status;
}

enum status lineage_add(struct lineage *lineage, struct bytes handovers)
{
    return lineage_add_whole(lineage, handovers, NULL);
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
