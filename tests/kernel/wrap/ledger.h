/* What test_undo.c and ledger.c share. ledger.c is a family of guests that keep the sum of their balances on Tezos. None rolls
 * anything back by itself, unless its shape says so. */
#ifndef TESTS_KERNEL_WRAP_LEDGER_H
#define TESTS_KERNEL_WRAP_LEDGER_H

#include <stdint.h>

#define LEDGER_SHAPE_PATH   "/shape"
#define LEDGER_READS_PATH   "/reads"   /* a struct ledger_read for each message */
#define LEDGER_APPLIED_PATH "/applied" /* the id of each finished payment, u32 */

#define LEDGER_ACCOUNTS     6u

/* Each has a balance i32, or none while that is 0. */
#define LEDGER_ACCOUNT_PATHS                                            \
    {                                                                   \
        "/a", "/b", "/accounts/c", "/accounts/d", "/dsn/e", "/kernel/f" \
    }

/* When the guest applies a payment. */
enum ledger_timing {
    TIMING_AT_ONCE,
    TIMING_OWN_RUN,      /* at once, and then it reboots */
    TIMING_NEXT_MESSAGE, /* when it has read another */
    TIMING_END,          /* from its memory, after End of level */
    TIMING_AFTER_REBOOT, /* from its storage, in a run after End of level */
    TIMINGS,
};

/* When it does stored work. */
enum ledger_moment { MOMENT_RUN, MOMENT_INFO, MOMENT_MESSAGE, MOMENT_END, MOMENTS };

enum ledger_action {
    ACTION_CREDIT,
    ACTION_DEBIT,
    ACTION_STORE_WORK,
    ACTION_SEND,
    ACTION_MOVE, /* /accounts to another top-level name and back, with the next action between */
    ACTIONS,
};

struct ledger_shape {
    uint8_t timing;
    uint8_t moment;
    uint8_t actions[ACTIONS]; /* of a payment, in their order */
};

/* Tezos lets a guest do each of these, but traps at the last two. */
enum ledger_hazard {
    HAZARD_NONE,
    HAZARD_STEPS,  /* `size` rounds of a loop */
    HAZARD_STACK,  /* `size` nested calls */
    HAZARD_MEMORY, /* more than 2 GiB */
    HAZARD_PATH,   /* a write to a path of 240 bytes below /kernel */
    HAZARD_TRAP,
    HAZARD_CRASH, /* asks for a reboot, and writes out of bounds */
    HAZARDS,
};

struct ledger_strain {
    uint8_t hazard;
    uint8_t before; /* the index of an action; ACTIONS: after the last */
    uint16_t zero;
    uint32_t size;
};

/* The bytes of an external message after its kind, and of a transfer after its kind and tag. */
struct ledger_payment {
    uint32_t id;
    uint8_t from, to;
    uint8_t amount;
    uint8_t has_work; /* the payment stores its reverse, which is due in the next level */
    struct ledger_strain strain, work_strain;
};

struct ledger_read {
    uint32_t level;
    uint32_t id;
    uint32_t len;
    uint8_t message[52];
};

#endif
