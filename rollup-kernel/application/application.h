/* An application: what a rollup does with ordered transactions. docs/build/rollup.md builds one, step by step.
 *
 *     #include "rollup-kernel/application/application.h"
 *
 *     static void apply(struct bytes transaction, const struct application_context *context) { ... }
 *
 *     const struct application application = {.apply = apply};
 *
 * It is a fold over certified transactions: functions that the kernel calls in order, and a state. Whoever runs the rollup,
 * and whoever runs ahead of L1, must come to the same state. So an application sees the transaction, its position and the
 * header of its pre-block, whose `timestamp` is the time it may use; never the L1 level, ids of messages, the time of day, or
 * how transactions fall into runs of the kernel.
 *
 * It is C17 without a C library (<string.h> has memcpy, memmove, memset and memcmp), floating point or allocation.
 * common/format/format.h, which comes with this header, reads and writes bytes and knows hashes.
 *
 *   a transaction   1 to 262,144 bytes, by anybody, with any content: one that makes no sense must change nothing
 *   variables       static ones, and 64 KiB of stack. Every callback finds them as `init` left them: what is to last goes
 *                   into the state
 *   a trap          (a failed CHECK, memory out of bounds, a division by 0, too deep a stack) undoes the transaction, which
 *                   is counted in /fault/skipped, and costs no other one. The outcome's reason says what happened
 *   steps           are counted, and a callback that exceeds the limit fails like one that traps (docs/build/kernel.md#work-limits).
 *                   INT_MIN / -1 stops every node of the rollup: divide unsigned numbers
 *
 * calls.h adds wallet calls, failures with a reason, and events. tokens.h adds FA2 tokens and tickets, tables.h ordered
 * tables, timers.h timers, and migration.h the conversion of the state at an upgrade. */
#ifndef ROLLUP_KERNEL_APPLICATION_APPLICATION_H
#define ROLLUP_KERNEL_APPLICATION_APPLICATION_H

#include "common/format/format.h"

struct application_context {
    const struct preblock *preblock;
    uint32_t batch;       /* 0-based, in the pre-block */
    uint32_t transaction; /* 0-based, in the batch */

    /* Of what came through the bridge: the account that signed on L1, L1_ACCOUNT_BYTES; else NULL. The pre-block is then the
     * last one that has begun, all zero before the first. It proves no consent: any contract that this account calls can send
     * in its name. */
    const uint8_t *source;
};

struct dsn_call;
struct dsn_deposit;
struct dsn_fees;
struct dsn_migration;
struct dsn_surcharges;
struct dsn_table;
struct dsn_timer;
struct dsn_unit;

/* What is NULL is not called. */
struct application {
    /* At the beginning of a run, before anything else and without the state. `parameters` are the bytes that the kernel was
     * packed with for the application, at most 63. */
    void (*init)(struct bytes parameters);

    void (*apply)(struct bytes transaction, const struct application_context *context);

    /* After the last transaction of a pre-block. */
    void (*end_block)(const struct preblock *preblock);

    /* After each of the other callbacks except `init`: who gathers changes in variables writes them now. */
    void (*save)(void);

    /* Tez have come through the bridge. `receiver` is 0 to 256 bytes of the depositor's choice. For an address, `dsn bridge` and
     * the clients send the 22 bytes of a `struct dsn_address`, not its text (docs/build/funds.md). NULL is `refund`. If this fails
     * or traps, the kernel refunds the tez. */
    void (*deposit)(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context);

    /* A wallet's call (calls.h), which the kernel has verified and runs once. Other transactions go to `apply`; without
     * `apply` they are refused. */
    void (*call)(const struct dsn_call *call, const struct application_context *context);

    /* Takes `fee` from the sender, or fails. The kernel first tries it with the call's maximum fee and undoes that, so a failure
     * here also keeps a call from being ordered. */
    void (*charge)(const struct dsn_call *call, uint64_t fee);
    const struct dsn_fees *fees; /* NULL: calls are free */

    /* A sequencer runs this before it forwards a transaction for `apply`, and refuses the transaction if this fails. Its writes
     * are discarded, and it never runs on L1. */
    void (*admit)(struct bytes transaction, const struct application_context *context);

    /* An FA2 token or a ticket has come through the bridge (tokens.h). If this is NULL, fails or traps, the kernel refunds it. */
    void (*deposit_token)(const struct dsn_deposit *deposit,
                          const struct application_context *context);

    const struct dsn_surcharges *surcharges; /* NULL: none. They need `call`, `charge` and `fees` */

    const struct dsn_table *const *tables; /* TABLES(...) of tables.h. NULL: none */

    /* One of `tables` whose key is an address, and in which most calls change their sender's row. The kernel then keeps the ids of
     * calls in the same pages, which saves a rollup node much of its work. The rows stay the application's own. Can be NULL. */
    const struct dsn_table *accounts;

    /* A time has come for which the application has set a timer (timers.h). */
    void (*timer)(const struct dsn_timer *timer, const struct application_context *context);

    /* The version of the state's layout: 0, 1, 2 and so on. After an upgrade, `migrate` converts an older one (migration.h). */
    uint32_t layout;
    bool (*migrate)(struct dsn_migration *migration);

    /* `call` takes an exit: an action that begins with "withdraw all" (docs/build/calls.md#exits). An exit leaves nothing for a fee,
     * so the kernel charges none if it is forced or succeeds. `call` must therefore charge an exit that is not forced, or fail it. */
    bool has_exit;

    /* The unit of fees and of amounts in events (docs/build/calls.md#units). NULL: pages show plain numbers. */
    const struct dsn_unit *unit;
};

/* The one that a kernel is built for (application.mk). */
extern const struct application application;

/* Adds WebAssembly instructions to the work of the run, but not to the callback's steps. Applications need not call it, because
 * the kernel counts their work (docs/build/kernel.md#work-limits). */
void dsn_charge(uint32_t instructions);

/* ---- the state ------------------------------------------------------------------------------------------------------
 *
 * Values by name, or by name and key: a table. Readers find them at /state/app/NAME and /state/app/NAME/KEY, the key in
 * lower-case hex. A name stands for a value or for a table. It is letters, digits, `.`, `_` and `-`, in one part or in several
 * with `/` between them. Parts nest as folders do: deleting "BTC" also deletes "BTC/XTZ", and "BTC/0a" is the key 0x0a of the
 * table "BTC". So put what a user chooses into the key. A write to any other name traps, a name that is too long may, and a key
 * that is too long does. */
#define STATE_NAME_BYTES_MAX 24u
#define STATE_KEY_BYTES_MAX  64u

#define NO_KEY               ((struct bytes){NULL, 0})

/* The bytes of a variable as a key: KEY(account). */
#define KEY(variable) ((struct bytes){(const uint8_t *)&(variable), sizeof(variable)})

/* A number as it is in the state, keys included, and back. */
static inline uint64_t big_endian(uint64_t number)
{
    return __builtin_bswap64(number);
}

/* Bytes of the value; 0 when there is none. */
uint32_t state_size(const char *name, struct bytes key);

/* Up to `capacity` bytes of it, from the start or from `offset`; returns how many there were. */
uint32_t state_get(const char *name, struct bytes key, void *ret_value, uint32_t capacity);
uint32_t state_get_at(const char *name,
                      struct bytes key,
                      uint32_t offset,
                      void *ret_value,
                      uint32_t capacity);

/* The value is these bytes from now on; or they are added at its end. */
void state_put(const char *name, struct bytes key, const void *value, uint32_t len);
void state_append(const char *name, struct bytes key, const void *value, uint32_t len);

/* With NO_KEY also a whole table. */
void state_delete(const char *name, struct bytes key);

/* Numbers; 0 when there is none. */
uint64_t state_get_u64(const char *name, struct bytes key);
void state_put_u64(const char *name, struct bytes key, uint64_t value);

/* ---- messages to L1 -------------------------------------------------------------------------------------------------
 *
 * They leave in their order when the transaction is committed, at most 100 in a level of L1, where anybody can execute them
 * once the commitment that has them is cemented. What is in them is for Tezos' protocol to say. Let nobody fill the outbox:
 * who has a message sent should pay for it. */
#define OUTBOX_MESSAGE_BYTES_MAX 4096u

/* 1 to OUTBOX_MESSAGE_BYTES_MAX bytes, or it traps. */
void outbox_add(const void *message, uint32_t len);

/* Debit the account first, and pass the `bytes` of a `struct dsn_address` (docs/build/funds.md).
 *
 * Deposited tez go back through the bridge, exactly once, and are credited to `address` there (`dsn bridge address` shows the
 * bytes of one). False, and nothing done, for what is no address, for 0, and for more than the rollup has. 1,600 leave in a
 * level, and executing one costs about 0.04 tez: charge for it. A user must get out by one transaction, as he may have to force it. A tza or tz7
 * address counts only after L1 has sent one through the bridge, and a tz5 address only as the present refund address. */
bool withdraw(const uint8_t address[L1_ADDRESS_BYTES], uint64_t mutez);

/* In `deposit`: withdraws to the deposit's refund address, by default the account or contract that called the bridge. Version 1 of
 * the contract sends no such address; then the account that signed on L1 gets the tez. */
void refund(struct bytes receiver, uint64_t mutez, const struct application_context *context);

#endif
