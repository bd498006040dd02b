/* Committees with elected members, for the tests of clients. */
#ifndef TESTS_UNIT_CLIENTS_GRPC_SEATS_H
#define TESTS_UNIT_CLIENTS_GRPC_SEATS_H

#include "common/election/election.h"
#include "tests/unit/proto/epoch_world.h"

/* The committee of an epoch of epoch_world.h, in which only the first members are appointed. */
static inline void seats_make_file(struct committee_file *ret, uint64_t epoch, uint32_t appointed)
{
    *ret = *epoch_file(epoch);
    for (uint32_t i = appointed; i < ret->committee.count; i++)
        terms_seat_name(ret->entries[i].name, &ret->committee.members[i].key);
}

#endif
