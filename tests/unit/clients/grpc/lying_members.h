/* Four members' gRPC servers on loopback, with one certified chain. A thread of their own orders each batch at once. Whichever
 * member first gets a request that the lie is about becomes the liar, so no test depends on a client's random order.
 *
 * The test's thread has a stopped clock, and its calls have no deadline. Link with --wrap=clock_now_us,--wrap=client_make_call. */
#ifndef TESTS_UNIT_CLIENTS_GRPC_LYING_MEMBERS_H
#define TESTS_UNIT_CLIENTS_GRPC_LYING_MEMBERS_H

#include "common/membership/membership.h"
#include "proto/proto.h"

#define LYING_COUNT 4u

/* With LIE_PRUNED_* and LIE_TIP, the chain has this many pre-blocks. With the former, the members keep only the last. */
#define LYING_PRUNED_LAST 9u

enum lie {
    LIE_NONE,

    /* The liar orders nothing, and signs a receipt for: */
    LIE_OTHER_TRANSACTION, /* the place of another transaction */
    LIE_OLD_COPY, /* pre-block 1, which lying_members_open fills with the transaction "a" */
    LIE_FUTURE,   /* a pre-block that never comes; the clock then moves by 15 s */

    /* The liar orders the batch, but its receipt has: */
    LIE_POSITION,
    LIE_BATCH,
    LIE_SIGNATURE,

    LIE_WITHHOLDS, /* its stream sends nothing; the clock then moves by a second */

    /* The last member: */
    LIE_TIP,           /* names a tip far ahead */
    LIE_PRUNED_OFFER,  /* refuses each pre-block, and offers the next */
    LIE_PRUNED_BROKEN, /* cannot read any */
};

const struct committee_file *lying_members_open(uint32_t appointed, enum lie lie);
void lying_members_close(void);

void lying_members_elapse(uint64_t us);

/* The liar's requests that it has lied about. */
uint32_t lying_members_lies(void);

/* The pre-blocks that streams have asked for. */
uint32_t lying_members_wants(void);

/* How often the chain has this transaction of one byte. `ret_place` gets the last place, without level and signature. */
uint32_t lying_members_find(struct receipt *ret_place, uint8_t transaction);

#endif
