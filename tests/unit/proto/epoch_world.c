#include "tests/unit/proto/epoch_world.h"

#include <stdlib.h>

#include "proto/subdag.h"
#include "tests/lib/certify.h"

static struct committee_file files[WORLD_EPOCHS];
static struct secret_key keys[WORLD_EPOCHS][AUTHORITIES_MAX];

static void make_member(uint8_t epoch, uint8_t i)
{
    struct member *member = &files[epoch].committee.members[i];
    struct authority_entry *entry = &files[epoch].entries[i];
    struct address *ports[] = {&entry->primary, &entry->exporter, &entry->transactions,
                               &entry->worker, &entry->http};
    const uint8_t own[32] = {epoch, i, 1}, kept[32] = {0}, network[32] = {epoch, i, 2};

    crypto_key_pair(&member->network_key, &keys[epoch][i], network);
    crypto_key_pair(&member->key, &keys[epoch][i], i == epoch ? kept : own);
    member->stake = 1;
    snprintf(entry->name, sizeof entry->name, "node-%u", i);
    for (uint32_t port = 0; port < 5; port++)
        *ports[port] =
            (struct address){"127.0.0.2", (uint16_t)(1000u * (epoch + 1u) + 10u * i + port)};
}

const struct committee_file *epoch_file(uint64_t epoch)
{
    CHECK(epoch < WORLD_EPOCHS);
    struct committee *committee = &files[epoch].committee;

    if (committee->count > 0) return &files[epoch];
    *committee = (struct committee){.network = {7}, .epoch = epoch, .count = 4 + (uint32_t)epoch};
    for (uint8_t i = 0; i < committee->count; i++)
        make_member((uint8_t)epoch, i);
    CHECK(committee_finish(committee) == OK);
    return &files[epoch];
}

const struct committee *epoch_committee(uint64_t epoch)
{
    return &epoch_file(epoch)->committee;
}

const struct secret_key *epoch_key(uint64_t epoch, authority_t member)
{
    CHECK(member < epoch_committee(epoch)->count);
    return &keys[epoch][member];
}

void epoch_sign(struct quorum *ret, const struct preblock *preblock, uint64_t epoch)
{
    struct digest digest;

    preblock_digest(&digest, preblock);
    ret->count = 0;
    for (uint8_t i = 0; i < epoch_committee(epoch)->count; i++) {
        ret->signers[ret->count++] = i;
        crypto_sign(&ret->signatures[i], SCOPE_PREBLOCK, &digest, epoch_key(epoch, i));
    }
}

const struct change *epoch_change(const struct committee *next)
{
    static uint8_t memory[CHANGE_BYTES_MAX];
    static struct change change;
    struct writer writer = writer_make(memory, sizeof memory);
    char *text = committee_file_text(epoch_file(next->epoch));

    change_encode(&writer, next, &(struct upgrade){{1}, {{2}}},
                  (struct bytes){(uint8_t *)text, strlen(text)});
    free(text);
    struct reader reader = reader_make(memory, writer.len);
    change_decode(&change, &reader);
    CHECK(reader_done(&reader));
    return &change;
}

/* Its parents were ordered before. */
static void make_leader(struct header *ret, struct preblock *preblock)
{
    *ret = (struct header){
        .epoch = preblock->epoch, .round = preblock->round, .created_at = preblock->timestamp};
    for (uint8_t i = 0; i < epoch_committee(preblock->epoch)->count; i++)
        ret->parents[ret->parents_count++].bytes[0] = i;
    header_digest(&preblock->leader, ret);
}

struct preblock epoch_preblock(uint64_t index)
{
    struct preblock preblock = {.previous = epoch_committee(0)->digest};
    struct digest previous = preblock.previous;
    struct header leader;

    for (uint64_t i = 0; i < index; i++) {
        preblock = (struct preblock){.epoch = i / 2,
                                     .index = i + 1,
                                     .previous = previous,
                                     .round = 2 + i % 2,
                                     .timestamp = 1000 + i,
                                     .delayed = i + 1};
        if (i % 2 == 1) preblock.payload = epoch_change(epoch_committee(i / 2 + 1))->root;
        make_leader(&leader, &preblock);
        preblock_digest(&previous, &preblock);
    }
    return preblock;
}

struct bytes epoch_handover_of(const struct preblock *last,
                               uint64_t signers,
                               const struct change *change)
{
    static uint8_t memory[HANDOVER_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct quorum quorum;

    epoch_sign(&quorum, last, signers);
    preblock_encode(&writer, last);
    quorum_encode(&writer, &quorum);
    writer_copy(&writer, change->bytes.data, change->bytes.len);
    return writer_view(&writer);
}

struct bytes epoch_handover(uint64_t epoch)
{
    const struct preblock last = epoch_preblock(2 * epoch + 2);

    return epoch_handover_of(&last, epoch, epoch_change(epoch_committee(epoch + 1)));
}

struct lineage *epoch_lineage(uint64_t epoch)
{
    struct lineage *lineage = lineage_new(epoch_committee(0));

    for (uint64_t i = 0; i < epoch; i++)
        CHECK(lineage_add(lineage, epoch_handover(i)) == OK);
    return lineage;
}

struct bytes epoch_item(struct preblock preblock, uint64_t signers, uint32_t handovers)
{
    static uint8_t memory[HANDOVER_BYTES_MAX];
    static struct certificate leader;
    struct writer writer = writer_make(memory, sizeof memory);
    struct quorum quorum;

    make_leader(&leader.header, &preblock);
    certify_header(&leader, epoch_committee(preblock.epoch), keys[preblock.epoch], 1);
    if (signers < WORLD_EPOCHS) epoch_sign(&quorum, &preblock, signers);
    subdag_write_start(&writer, preblock.index, &leader);
    subdag_write_certificate(&writer, &leader);
    subdag_write_payload(&writer, NULL, 0);
    subdag_write_end(&writer, &preblock, signers < WORLD_EPOCHS ? &quorum : NULL);
    for (uint32_t epoch = 0; epoch < WORLD_EPOCHS; epoch++)
        if (handovers >> epoch & 1) subdag_write_handover(&writer, epoch_handover(epoch));
    CHECK(!writer.failed);
    return writer_view(&writer);
}

struct bytes epoch_run_item(uint64_t index, bool has_certificate)
{
    static struct preblock last;
    struct header leader;

    if (last.index == 0 || last.index > index) last = epoch_preblock(1);
    while (last.index < index) {
        struct digest previous;

        preblock_digest(&previous, &last);
        last.previous = previous;
        last.index++;
        last.round++;
        last.timestamp++;
        make_leader(&leader, &last);
    }
    return epoch_item(last, has_certificate ? 0 : WORLD_EPOCHS, 0);
}
