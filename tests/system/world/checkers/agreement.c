/* All members serve the same pre-blocks, before and after any fault. They form one chain for each namespace, and each header
 * fixes the batches that come with it. */
#include "tests/system/world/checkers/checkers.h"

static uint64_t compared_count;

static bool is_equal(struct bytes one, struct bytes other)
{
    return one.len == other.len && memcmp(one.data, other.data, one.len) == 0;
}

static void check_link(const struct recorded *item, const struct recorded *next)
{
    if (item != NULL && next != NULL && !digest_equal(&item->digest, &next->header.previous))
        sim_fail("agreement: pre-block %" PRIu64 " of namespace %u from %s does not follow the one "
                 "from %s",
                 next->header.index, next->header.namespace, next->source->name,
                 item->source->name);
}

static bool has_its_batches(const struct recorded *item)
{
    struct digest digests[PREBLOCK_BATCHES_MAX], root;
    struct batches batches = batches_of(&item->subdag);
    uint32_t count = 0;

    for (struct bytes batch; batches_next(&batch, &batches); count++) {
        if (count == item->header.batches) return false;
        page_tree(&digests[count], batch.data, batch.len, NULL, NULL);
    }
    preblock_manifest(&root, digests, count);
    return preblock_is_handover(&item->header) || digest_equal(&root, &item->header.payload);
}

static void on_recorded(const struct recorded *item)
{
    const struct preblock *header = &item->header;
    const struct recorded beginning = {
        .digest = namespace_chain_id(&world.first_committee.digest, header->namespace),
        .source = item->source};

    if (item != record_at(header->namespace, header->index) || !has_its_batches(item))
        sim_fail("agreement: pre-block %" PRIu64 " from %s does not match its header",
                 item->subdag.id, item->source->name);
    check_link(header->index == 1 ? &beginning : record_at(header->namespace, header->index - 1),
               item);
    check_link(item, record_at(header->namespace, header->index + 1));
}

static void on_preblock(const struct machine *machine, namespace_t ns, const struct subdag *subdag)
{
    const struct recorded *first = record_at(ns, subdag->id);
    struct batches own = batches_of(subdag), recorded = batches_of(&first->subdag);
    bool is_same = is_equal(subdag->preblock_header, first->subdag.preblock_header);
    struct bytes batch, expected;

    while (is_same && batches_next(&expected, &recorded))
        is_same = batches_next(&batch, &own) && is_equal(batch, expected);
    if (!is_same || batches_next(&batch, &own))
        sim_fail("agreement: %s serves another pre-block %" PRIu64 " of namespace %u than %s did",
                 machine->name, subdag->id, ns, first->source->name);
    compared_count++;
}

/* Without this, the other checkers could miss what happened in the gap. */
static void at_rest(void)
{
    for (namespace_t ns = 0; ns < world.namespaces_count; ns++)
        for (uint64_t index = 1; index <= record_tip(ns); index++)
            if (record_at(ns, index) == NULL)
                sim_fail("agreement: no member has served pre-block %" PRIu64 " of namespace %u",
                         index, ns);
}

static void report(FILE *out)
{
    fprintf(out, "pre-blocks compared %" PRIu64 ", ", compared_count);
}

const struct checker agreement_checker = {.on_recorded = on_recorded,
                                          .on_preblock = on_preblock,
                                          .at_rest = at_rest,
                                          .report = report};
