/* What Tezos and the bridge's contract do with the withdrawals of the rollup of world.h: cement, execute and acknowledge them. */
#ifndef TESTS_KERNEL_UPGRADES_TEZOS_H
#define TESTS_KERNEL_UPGRADES_TEZOS_H

#include "tests/kernel/upgrades/world.h"

#define TEZOS_WITHDRAWALS_MAX 8191u /* two bytes of Micheline */

extern struct tezos {
    /* What a test may set. Without acknowledgements, the kernel must trust that L1 cements in time and somebody executes. */
    bool acknowledges;
    bool is_stalled;  /* L1 cements nothing, and afterwards all at once */
    int64_t lateness; /* seconds beyond the two weeks */
    bool
        is_diligent; /* somebody executes and asks again whenever that is possible, and not only at random */
    bool delays[UINT8_MAX +
                1]; /* by user: nobody executes a message with a withdrawal to it, or asks again */

    int64_t cemented; /* the time of the last cemented level */
    uint64_t sent;    /* withdrawals that were in the outbox */
    uint32_t expired; /* copies of messages that L1 dropped before they were paid */
    struct tezos_withdrawal {
        uint8_t user;
        uint64_t mutez;
        bool is_paid;
        bool is_refused; /* L1 does not have the kind of its receiver */

        /* Of the first one in a message. */
        uint32_t count;
        int64_t copies[16]; /* when it was put into the outbox; 0: none, or dropped */
    } withdrawals[TEZOS_WITHDRAWALS_MAX + 1];
} tezos;

/* For a new rollup. */
void tezos_begin(bool acknowledges);

/* Of the user's first withdrawal. */
bool tezos_has_paid(uint8_t user);

/* After a level. */
void tezos_take_outbox(void);

/* Before the level that comes at the time `now`; it adds to that level. */
void tezos_act(uint64_t *random, int64_t now);

#endif
