#include "common/membership/handovers.h"

#include <inttypes.h>

/* A handover that has not been verified. */
struct offer {
    struct bytes bytes;
    struct preblock last;
    struct quorum quorum;
    struct change change;
};

static bool read_offer(struct offer *offer, struct reader *reader)
{
    const struct reader before = *reader;

    preblock_decode(&offer->last, reader);
    quorum_decode(&offer->quorum, reader);
    change_decode(&offer->change, reader);
    offer->bytes = (struct bytes){before.next, before.left - reader->left};
    return !reader->failed;
}

/* The end of its epoch is known, but only from other namespaces. */
static bool is_late(const struct lineage *lineage, const struct preblock *last)
{
    return lineage_end(lineage, last->epoch) != NULL &&
           lineage_end_of(lineage, last->epoch, last->namespace) == NULL;
}

bool handovers_epoch_has_own(const struct lineage *lineage, uint64_t epoch)
{
    const struct handover *begin = lineage_end(lineage, epoch - 1);
    const namespace_t ns = lineage_namespace(lineage);

    return ns == 0 || (begin != NULL && ns <= committee_file_last_namespace(&begin->change));
}

enum status handovers_add_of_proof(struct lineage *lineage, struct bytes handovers)
{
    const uint64_t newest = lineage_newest(lineage)->epoch;
    struct reader reader = reader_make(handovers.data, handovers.len);
    struct offer offer;
    enum status status = OK;

    while (status == OK && reader.left > 0) {
        if (!read_offer(&offer, &reader)) return ERR_MALFORMED;
        if (offer.last.epoch >= newest || !is_late(lineage, &offer.last))
            status = lineage_add(lineage, offer.bytes);
        else if (!digest_equal(&offer.change.root,
                               &lineage_end(lineage, offer.last.epoch)->change.root))
            status = ERR_CONFLICT;
    }
    return status;
}

static enum status add_streamed(struct lineage *lineage, const struct offer *offer)
{
    const struct preblock *last = &offer->last;
    const bool is_own = last->namespace == lineage_namespace(lineage);
    struct digest digest;

    if (!is_own && last->epoch == lineage_newest(lineage)->epoch &&
        handovers_epoch_has_own(lineage, last->epoch))
        return ERR_MISSING;
    if (is_own && !handovers_epoch_has_own(lineage, last->epoch)) return ERR_EPOCH;
    if (!is_late(lineage, last)) return lineage_add(lineage, offer->bytes);
    if (!is_own) return OK;
    preblock_digest(&digest, last);
    const enum status status = committee_verify_quorum(lineage_committee(lineage, last->epoch),
                                                       SCOPE_PREBLOCK, &digest, &offer->quorum);
    if (status != OK) return status;
    if (lineage_is_forgeable(lineage, last, &offer->quorum)) return ERR_QUORUM;
    return lineage_add(lineage, offer->bytes);
}

enum status handovers_add_of_stream(struct lineage *lineage, struct bytes handovers)
{
    struct reader reader = reader_make(handovers.data, handovers.len);
    struct offer offer;
    enum status status = OK;

    while (status == OK && reader.left > 0)
        status = read_offer(&offer, &reader) ? add_streamed(lineage, &offer) : ERR_MALFORMED;
    return status;
}

enum status handovers_check_own(const struct lineage *lineage,
                                const char *committee_path,
                                struct error_line *error)
{
    const namespace_t ns = lineage_namespace(lineage);
    const struct handover *end;

    for (uint64_t epoch = lineage_first(lineage)->epoch;
         (end = lineage_end(lineage, epoch)) != NULL; epoch++)
        if (end->last.namespace != ns && handovers_epoch_has_own(lineage, epoch))
            return error_line_set(error, ERR_CONFIG,
                                  "%s" HANDOVERS_SUFFIX ": epoch %" PRIu64
                                  " ends with a handover of namespace %u; expected namespace %u, "
                                  "as in a member's file " HANDOVERS_FILE,
                                  committee_path, epoch, end->last.namespace, ns);
    return OK;
}

enum status handovers_load_network(struct network *ret,
                                   const char *path,
                                   uint32_t ns,
                                   struct error_line *error)
{
    const enum status status = network_load(ret, path, error);

    if (status != OK) return status;
    lineage_set_namespace(ret->lineage, (namespace_t)ns);
    return handovers_check_own(ret->lineage, path, error);
}
