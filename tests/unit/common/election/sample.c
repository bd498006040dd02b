#include "tests/unit/common/election/sample.h"

#include <stdio.h>
#include <stdlib.h>

struct network sample_network;

static struct identity {
    struct election_entry entry;
    struct secret_key key, network_key;
    struct public_key offline_key;
} identities[SAMPLE_IDS];

static uint8_t change_memory[CHANGE_BYTES_MAX];

struct election_terms sample_terms(uint8_t seats)
{
    return (struct election_terms){.contract = "the seats' contract",
                                   .seats = seats,
                                   .wrapped = 2,
                                   .stake = 1,
                                   .minimum_tez = 100,
                                   .period_s = TERMS_PERIOD_S_MIN};
}

static const struct identity *identity_of(uint32_t id)
{
    CHECK(id < SAMPLE_IDS);
    struct identity *identity = &identities[id];
    struct election_entry *entry = &identity->entry;
    const struct election_terms terms = sample_terms(0);
    struct address address = {.port = (uint16_t)(2000 + 10 * id)};
    struct secret_key unused;

    if (entry->port != 0) return identity;
    crypto_key_pair(&entry->key, &identity->key, (uint8_t[32]){(uint8_t)id, 1});
    crypto_key_pair(&entry->network_key, &identity->network_key, (uint8_t[32]){(uint8_t)id, 2});
    crypto_key_pair(&identity->offline_key, &unused, (uint8_t[32]){(uint8_t)id, 3});
    snprintf(address.host, sizeof address.host, id % 2 == 0 ? "11.0.0.%u" : "2a00::%x", id);
    CHECK(entry_set_address(entry, &address));
    entry_sign(entry, &terms, &identity->network_key);
    return identity;
}

const struct election_entry *sample_entry(uint32_t id)
{
    return &identity_of(id)->entry;
}

const struct secret_key *sample_key(uint32_t id)
{
    return &identity_of(id)->key;
}

const struct secret_key *sample_network_key(uint32_t id)
{
    return &identity_of(id)->network_key;
}

uint32_t sample_id(const struct public_key *key)
{
    uint32_t id = 0;

    while (memcmp(&identity_of(id)->entry.key, key, sizeof *key) != 0)
        id++;
    return id;
}

void sample_add(struct committee_file *file, uint32_t id, bool is_elected)
{
    const struct identity *identity = identity_of(id);
    struct authority_entry *entry = &file->entries[file->committee.count];

    file->committee.members[file->committee.count++] =
        (struct member){identity->entry.key, identity->entry.network_key, 1};
    entry_describe(entry, &identity->entry);
    if (is_elected) return;
    snprintf(entry->name, sizeof entry->name, "node-%u", id);
    entry->has_offline_key = true;
    entry->offline_key = identity->offline_key;
}

void sample_begin(uint32_t appointed, uint32_t elected, const struct election_terms *terms)
{
    static struct committee_file file;

    network_close(&sample_network);
    file = (struct committee_file){.committee.network = {7},
                                   .commit_rule = commit_rule_named(LANES_COMMIT_RULE)};
    for (uint32_t id = 0; id < appointed + elected; id++)
        sample_add(&file, id, id >= appointed);
    CHECK(committee_finish(&file.committee) == OK);
    sample_network.first = sample_network.newest = file;
    sample_network.lineage = lineage_new(&file.committee);

    file.lanes = 3;
    file.header_bytes = HEADER_RAISED_BYTES_MAX;
    file.last_namespace = 1;
    file.quotas[0].daily_bytes = file.quotas[1].daily_bytes = QUOTA_BYTES_MIN;
    struct election_terms fitted = *terms;
    terms_fit(&fitted, &file);
    sample_hand_over(sample_change(&file, terms_encode(&fitted)));
}

static const struct change *read_change(const struct writer *writer)
{
    static struct change change;
    struct reader reader = reader_make(writer->data, writer->len);

    change_decode(&change, &reader);
    CHECK(reader_done(&reader));
    return &change;
}

const struct change *sample_change(struct committee_file *next, struct upgrade upgrade)
{
    struct writer writer = writer_make(change_memory, sizeof change_memory);

    next->committee.epoch = sample_network.newest.committee.epoch + 1;
    char *text = committee_file_text(next);
    change_encode(&writer, &next->committee, &upgrade,
                  (struct bytes){(uint8_t *)text, strlen(text)});
    free(text);
    return read_change(&writer);
}

const struct change *sample_step(authority_t leaver,
                                 const struct election_entry *newcomer,
                                 uint64_t period)
{
    struct writer writer = writer_make(change_memory, sizeof change_memory);
    struct election_terms terms;
    struct error_line error;

    CHECK(terms_newest(&terms, sample_network.lineage, &error) == OK);
    terms.period = period;
    CHECK(step_encode(&writer, &(struct election_step){leaver, newcomer}, &sample_network, &terms,
                      &error) == OK);
    return read_change(&writer);
}

static void sign(struct quorum *ret,
                 const struct digest *digest,
                 uint64_t signers,
                 enum crypto_scope scope)
{
    const struct committee *committee = &sample_network.newest.committee;

    ret->count = 0;
    for (uint8_t i = 0; i < committee->count; i++) {
        if ((signers >> i % 64 & 1) == 0) continue;
        ret->signers[ret->count] = i;
        crypto_sign(&ret->signatures[ret->count++], scope, digest,
                    sample_key(sample_id(&committee->members[i].key)));
    }
}

const struct motion *sample_motion(const struct change *change,
                                   uint64_t signers,
                                   enum crypto_scope scope)
{
    static struct motion motion;

    motion.change = *change;
    sign(&motion.signatures, &change->root, signers, scope);
    return &motion;
}

void sample_hand_over(const struct change *change)
{
    const uint64_t epoch = sample_network.newest.committee.epoch;
    const struct preblock last = {
        .epoch = epoch, .index = 10 * epoch + 10, .payload = change->root};
    struct error_line error;
    struct quorum quorum;
    struct digest digest;

    preblock_digest(&digest, &last);
    sign(&quorum, &digest, UINT64_MAX, SCOPE_PREBLOCK);
    CHECK(lineage_add_parts(sample_network.lineage, &last, &quorum, change->bytes) == OK);
    CHECK(network_refresh(&sample_network, &error) == OK);
}

struct bytes sample_bytes(const char *format)
{
    static uint8_t memory[MOTION_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    const struct election_terms terms = sample_terms(3);

    sample_begin(4, 2, &terms);
    const struct change *change = sample_step(4, sample_entry(7), 20819);
    const struct ballot ballot = ballot_sign(&change->root, sample_key(0));

    if (strcmp(format, "terms") == 0)
        writer_copy(&writer, &change->upgrade, sizeof change->upgrade);
    if (strcmp(format, "entry") == 0) entry_encode(&writer, sample_entry(8));
    if (strcmp(format, "ballot") == 0) ballot_encode(&writer, &ballot);
    if (strcmp(format, "step") == 0)
        motion_encode(&writer, sample_motion(change, 0x1f, SCOPE_BALLOT));
    CHECK(writer.len > 0);
    return writer_view(&writer);
}
