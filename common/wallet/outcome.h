/* How a sequencer asks a kernel for outcomes, and the records that it gets. rollup-kernel/kernel/README.md#outcomes.
 *
 * The sequencer writes a request into its own copy of the durable storage before a run, and removes the request and the answers
 * after that run. On L1 only the kernel writes to storage, so it finds no request and records nothing. Integers are
 * little-endian.
 *
 *   OUTCOME_REQUEST_PATH     mode u8; for a query also: timestamp in ms u64 | transaction
 *                            OUTCOME_MODE_RECORD may add the highest version of records that the sequencer reads, u8; default 1
 *   OUTCOME_FEATURES_PATH    version u8 | flags u8 | schemes u8 | struct dsn_fees       a kernel without outcomes writes none
 *   OUTCOME_SURCHARGES_PATH  struct dsn_surcharges; absent if there are none
 *   DSN_UNIT_PATH            struct dsn_unit; absent if the application names none
 *   OUTCOME_VERIFIED_PATH/H  empty; the signature of the call whose hash is H, in hex, needs no check
 *   OUTCOME_RECORDS_PATH/N   the N-th record of the run, from 0
 *
 *   record   version u8 | kind u8 | status u8 | cause u8 | pre-block u64 | position u32 | item u64 | hash 32 | fee u64 |
 *            steps u64 | entries
 *   entry    tag u8 | length u16 | bytes
 *
 * Version 2 adds the kind OUTCOME_TIMER, and only such records have it. A sequencer that reads version 1 gets none of them. */
#ifndef COMMON_WALLET_OUTCOME_H
#define COMMON_WALLET_OUTCOME_H

#include "common/format/format.h"
#include "common/wallet/call.h"

#define OUTCOME_VERSION         1u
#define OUTCOME_VERSION_TIMERS  2u

#define OUTCOME_REQUEST_PATH    "/host"
#define OUTCOME_FEATURES_PATH   "/host/features"
#define OUTCOME_SURCHARGES_PATH "/host/surcharges"
#define DSN_UNIT_PATH           "/host/unit"
#define OUTCOME_VERIFIED_PATH   "/host/verified"
#define OUTCOME_RECORDS_PATH    "/state/outcomes"

#define OUTCOME_HEAD_BYTES      72u
#define OUTCOME_BYTES_MAX       32768u

/* Text beyond this is cut off. */
#define OUTCOME_REASON_BYTES_MAX 200u

enum outcome_mode {
    OUTCOME_MODE_RECORD = 1, /* an ordinary run, with a record for each item */

    /* Queries. The run does nothing else, and leaves one record; the sequencer discards the state afterwards. */
    OUTCOME_MODE_ADMIT, /* only the checks: a status of OUTCOME_APPLIED admits the transaction */
    OUTCOME_MODE_DRY_RUN, /* the whole transaction; a call with a signature of zeros counts as signed */
};

/* What a call costs, in the application's own unit. */
struct dsn_fees {
    uint64_t call;
    uint64_t byte;          /* of the transaction */
    uint64_t million_steps; /* of the application's work; the product is rounded up */
};

/* What an application adds to those prices. */
struct dsn_surcharges {
    uint64_t scheme[4]; /* for checking a call's signature, by enum wallet_scheme */

    /* Mutez that the kernel keeps when it refunds tez, because someone must execute the refund on L1. They count as fees, so this
     * is only for an application whose unit is the mutez. */
    uint64_t refund;
};

/* How pages show the application's fees and amounts. It changes no number. A text ends at a zero, or with its array. */
struct dsn_unit {
    char name[16];    /* "tez" */
    uint8_t decimals; /* with 6, the number 1,500,000 is shown as 1.5 */

    /* The names of the events' fields that count this unit, with spaces between them: "amount fee". An `amount` beside a field
     * `token` counts that token instead. */
    char fields[111];
};

#define OUTCOME_HAS_ADMISSION 1u /* OUTCOME_MODE_ADMIT can refuse something */
#define OUTCOME_HAS_TIMERS    2u /* the kernel runs timers, and knows a wake-up (timers.h) */

/* The kernel gives every signature the verdict of docs/spec/formats.md#wallet-calls, so a sequencer may list any call that is valid by
 * those rules. Without this flag, it lists only calls that this kernel has admitted. A kernel that changes a verdict or the signed
 * text of an existing version of the call must not set it. */
#define OUTCOME_HAS_STANDARD_VERDICTS 4u

/* The kernel takes wallet calls of version 2 too. */
#define OUTCOME_HAS_CALLS_V2 8u

struct outcome_features {
    uint8_t flags;
    uint8_t
        schemes; /* bit N for each accepted enum wallet_scheme N; 0: the application takes no calls */
    struct dsn_fees fees;
    struct dsn_surcharges surcharges; /* not in the encoding, which earlier sequencers must read */
    struct dsn_unit unit;             /* nor is this; without a name, there is none */
};

enum outcome_kind {
    OUTCOME_TRANSACTION,
    OUTCOME_FORCED,
    OUTCOME_DEPOSIT,
    OUTCOME_END_BLOCK, /* recorded only if it has entries */
    OUTCOME_TIMER,     /* its `position` counts the timers of the pre-block */
    OUTCOME_KINDS,
};

enum outcome_status {
    OUTCOME_APPLIED,
    OUTCOME_FAILED,  /* its writes are undone; a call is spent, and a deposit refunded */
    OUTCOME_REFUSED, /* no valid call: nothing changed */
    OUTCOME_DUPLICATE, /* this call ran before: nothing changed. Cause and reason are those of that run */
    OUTCOME_STATUSES,
};

#define OUTCOME_CAUSE_TABLE(X)                                                     \
    X(CAUSE_NONE, "none")                                                          \
    X(CAUSE_APPLICATION, "application") /* dsn_fail */                             \
    X(CAUSE_TRAP, "trap")                                                          \
    X(CAUSE_STEP_LIMIT, "step_limit")                                              \
    X(CAUSE_STACK_LIMIT, "stack_limit")                                            \
    X(CAUSE_FEE, "fee") /* the maximum fee is too low, or the sender cannot pay */ \
    X(CAUSE_MALFORMED, "malformed")                                                \
    X(CAUSE_SIGNATURE, "signature")                                                \
    X(CAUSE_EXPIRED, "expired")                                                    \
    X(CAUSE_LIFETIME, "lifetime") /* it expires too late for a call that is not forced */

enum outcome_cause {
#define OUTCOME_CAUSE_ENUM(name, text) OUTCOME_##name,
    OUTCOME_CAUSE_TABLE(OUTCOME_CAUSE_ENUM)
#undef OUTCOME_CAUSE_ENUM
        OUTCOME_CAUSES
};

/* A reader skips tags that it does not know. Text comes from the application and can hold any bytes. */
enum outcome_tag {
    OUTCOME_SENDER = 1,      /* address 22, once its signature is verified */
    OUTCOME_ACTION,          /* text */
    OUTCOME_REASON,          /* text */
    OUTCOME_DEBUG,           /* a line of text */
    OUTCOME_EVENT,           /* its name; the fields that follow belong to it */
    OUTCOME_NUMBER,          /* a field: length of the name u8 | name | u64 */
    OUTCOME_TEXT,            /* the same with text */
    OUTCOME_ADDRESS,         /* the same with an address 22 */
    OUTCOME_DEPOSITED,       /* mutez u64 | receiver */
    OUTCOME_WITHDRAWAL,      /* number u64 | the value of /withdrawals/NUMBER */
    OUTCOME_TRUNCATED,       /* empty: some events, debug lines or withdrawals did not fit */
    OUTCOME_DEPOSITED_TOKEN, /* token 41 | amount u128 | receiver */
    OUTCOME_AMOUNT,          /* a field with a u128 */
    OUTCOME_TOKEN,           /* a field with a token 41 */
    OUTCOME_TIMER_SET,       /* what a timer was set with: id u64 | time u64 | data */
};

struct outcome {
    enum outcome_kind kind;
    enum outcome_status status;
    enum outcome_cause cause;
    uint64_t preblock;  /* the one after the last that was applied whole */
    uint32_t position;  /* its transactions before this item */
    uint64_t item;      /* number in the bridge's log, or 0 */
    struct digest hash; /* of a transaction, forced or not; otherwise zeros */
    uint64_t fee;
    uint64_t steps;
    struct bytes entries; /* a view */
};

struct outcome_entry {
    uint8_t tag;
    struct bytes bytes;
};

void outcome_encode(struct writer *writer, const struct outcome *outcome);
bool outcome_decode(struct outcome *ret_outcome, struct bytes record);

/* Takes the first entry off `entries`. False at the end. */
bool outcome_next_entry(struct outcome_entry *ret_entry, struct bytes *entries);

void outcome_encode_features(struct writer *writer, const struct outcome_features *features);
bool outcome_decode_features(struct outcome_features *ret_features, struct bytes value);

/* False if the kernel treats a call of this version as any other transaction. */
bool outcome_features_take(const struct outcome_features *features, enum wallet_version version);

const char *outcome_kind_name(enum outcome_kind kind);
const char *outcome_status_name(enum outcome_status status);
const char *outcome_cause_name(enum outcome_cause cause);

#endif
