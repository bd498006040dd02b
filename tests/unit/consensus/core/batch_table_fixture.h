/* A batch table of member 0 for unit tests, and short ways to fill it. */
#ifndef TESTS_UNIT_CONSENSUS_CORE_BATCH_TABLE_FIXTURE_H
#define TESTS_UNIT_CONSENSUS_CORE_BATCH_TABLE_FIXTURE_H

#include "consensus/core/batch_table.h"

#include <stdlib.h>

#include "common/format/crypto.h"
#include "tests/unit/unit.h"

struct fixture {
    struct committee committee;
    struct batch_table table;
    void *memory;
};

static inline void fixture_open(struct fixture *fixture, uint32_t count)
{
    struct region region = region_make(NULL, 0);

    memset(fixture, 0, sizeof *fixture);
    fixture->committee.count = count;
    for (uint32_t i = 0; i < count; i++) {
        uint8_t seed[32] = {(uint8_t)(i + 1)};
        struct secret_key secret;

        crypto_key_pair(&fixture->committee.members[i].key, &secret, seed);
        seed[1] = 1;
        crypto_key_pair(&fixture->committee.members[i].network_key, &secret, seed);
        fixture->committee.members[i].stake = 1;
    }
    assert_int_equal(committee_finish(&fixture->committee), OK);
    batch_table_place(&fixture->table, &region, &fixture->committee, 0, 7);
    fixture->memory = calloc(1, region.used + 64);
    assert_non_null(fixture->memory);
    region = region_make((void *)(((uintptr_t)fixture->memory + 63) / 64 * 64), region.used);
    batch_table_place(&fixture->table, &region, &fixture->committee, 0, 7);
}

static inline void fixture_close(struct fixture *fixture)
{
    batch_table_check(&fixture->table);
    free(fixture->memory);
}

static inline struct batch_stored stored_make(uint64_t number, authority_t author, uint32_t bytes)
{
    struct batch_stored stored = {.info.id = {author, number},
                                  .bytes = bytes,
                                  .transactions = 1,
                                  .streamed = author != 0,
                                  .sealed = author == 0};

    crypto_hash_one(&stored.info.digest, &number, sizeof number);
    return stored;
}

static inline uint32_t store(struct fixture *fixture,
                             const struct batch_stored *stored,
                             round_t round)
{
    uint32_t entry;

    assert_int_equal(batch_table_store(&fixture->table, &entry, stored, round, 1000), OK);
    return entry;
}

static inline uint32_t name(struct fixture *fixture,
                            const struct batch_stored *stored,
                            authority_t author,
                            round_t round)
{
    uint32_t entry;

    assert_int_equal(batch_table_name(&fixture->table, &entry, &stored->info, author, round, 5000),
                     OK);
    return entry;
}

#endif
