/* The formats of a wrapped kernel, which the wrapper and the tools share. docs/spec/wrapper.md has the rules.
 *
 * `dsn kernel wrap` merges a kernel that knows nothing of DSN, the guest, with rollup-kernel/kernel/wrapper. The file begins
 * with a custom section, so that a running wrapper can recognize its successor by a few bytes:
 *
 *   file    WRAPPED_START | length of the section u8 | WRAPPED_NAME | struct wrapped_options | other sections
 *   setup   any number of instructions, with paths as the guest names them. The first one that fails ends the setup.
 *   set     length u8 | path | length u32 | value. From version 2 on, the end of a longer value stays.
 *   move    00 | length u8 | source path | length u8 | target path. From version 2 on.
 *
 * Structures are stored as they are, little-endian and without padding. */
#ifndef COMMON_WRAPPED_WRAPPED_H
#define COMMON_WRAPPED_WRAPPED_H

#include "common/format/format.h"

/* Of the options and of the wrapper's storage. A wrapper installs no successor with a lower one. */
#define WRAPPED_VERSION 4u

#define WRAPPED_START   "\0asm\1\0\0\0\0"
#define WRAPPED_NAME    "\13dsn.wrapped"

enum wrapped_option {
    WRAPPED_LEAVE = 1 << 0,
    WRAPPED_NEW_COMMITTEE = 1 << 1,
    WRAPPED_ISOLATE = 1 << 2, /* a level has one transaction or direct message */
    /* Only for the simulated L1, which begins anew at each start and then gives the guest all earlier pre-blocks again. The guest's
     * time comes from those alone, so it is the same at each start. */
    WRAPPED_REPLAYS = 1 << 3,
};

/* The default limit of a run. Etherlink takes up to 1.4e10 steps for a transaction near its gas limit. */
#define WRAPPED_STEPS         UINT64_C(30000000000)
#define WRAPPED_LEVEL_SECONDS 6u

/* No run gets more, however its limit was raised: Tezos allows 5e13 ticks, and a step is at most six. */
#define WRAPPED_RUN_STEPS_MAX UINT64_C(8000000000000)

struct wrapped_options {
    uint32_t version;
    uint32_t flags;         /* enum wrapped_option */
    uint64_t steps;         /* of one run of the guest */
    uint32_t level_seconds; /* after which the guest's level number rises; 0: with each level */
    uint32_t setup_at;      /* the guest's first values, in this file */
    uint32_t setup_len;
    uint32_t guest_at; /* with WRAPPED_LEAVE: the bare guest, in this file */
    uint32_t guest_len;
    uint32_t zero;
};

#define WRAPPED_OPTIONS_AT   (sizeof WRAPPED_START - 1 + 1 + sizeof WRAPPED_NAME - 1)
#define WRAPPED_HEADER_BYTES (WRAPPED_OPTIONS_AT + sizeof(struct wrapped_options))

/* False unless `file` begins like a wrapped kernel of any version. */
static inline bool wrapped_read_options(struct wrapped_options *ret_options, struct bytes file)
{
    if (file.len < WRAPPED_HEADER_BYTES ||
        memcmp(file.data, WRAPPED_START, sizeof WRAPPED_START - 1) != 0 ||
        memcmp(file.data + sizeof WRAPPED_START, WRAPPED_NAME, sizeof WRAPPED_NAME - 1) != 0)
        return false;
    memcpy(ret_options, file.data + WRAPPED_OPTIONS_AT, sizeof *ret_options);
    return ret_options->version > 0;
}

/* Completes "a wrapper under which ...". NULL for a version without a known fault. */
static inline const char *wrapped_known_fault(uint32_t version)
{
    if (version <= 2) return "users can corrupt the guest's state";
    return version == 3
               ? "users can flood the guest without its fees, and keep its stored work from ending"
               : NULL;
}

/* The wrapper's part of the memory. The guest's address 0 follows it. */
#define WRAPPED_MEMORY_PAGES 28u

/* Why a run of the guest ended. Tezos lacks the limits, so the wrapper undoes a level that reaches one. */
enum wrapped_stop {
    WRAPPED_RETURNED,
    WRAPPED_TRAPPED,
    WRAPPED_STEP_LIMIT,
    WRAPPED_DEPTH_LIMIT,
    WRAPPED_SIZE_LIMIT, /* of the memory or a table */
    WRAPPED_CALL_LIMIT, /* a host call that the wrapper cannot answer as Tezos does */
};

/* Octez' interpreter has 60,000 frames. The wrapper's own functions, and the guest's that are not counted, need fewer than the rest. */
#define WRAPPED_FRAMES_MAX 59960u

/* Which part of the stack's limit has stopped the guest. */
enum { WRAPPED_EXCESS_BYTES = 1 << 0, WRAPPED_EXCESS_FRAMES = 1 << 1 };

/* ---- messages -------------------------------------------------------------------------------- */

/* A longer transaction is a list of messages, each as: length u16 | 1 to so many bytes. */
#define WRAPPED_MESSAGE_BYTES_MAX 4095u

/* From version 2 on, a transaction of any length is a list after these bytes. Its messages can be empty. */
#define WRAPPED_LIST_PREFIX       "\0\0dsn.list"
#define WRAPPED_LIST_PREFIX_BYTES (sizeof WRAPPED_LIST_PREFIX - 1)

/* A guest level holds at most so many messages and bytes. Each message counts with its kind byte and 2 bytes of length. From version
 * 3 on, a list of more messages has a level to itself. */
#define WRAPPED_LEVEL_MESSAGES_MAX 256u
#define WRAPPED_LEVEL_BYTES_MAX    400000u

struct wrapped_messages {
    uint32_t count;    /* 0: the transaction is a malformed list */
    struct bytes list; /* without its prefix; empty if the transaction is itself the message */
};

/* How a wrapper of `version` reads a transaction. Version 2 drops one with more messages than a level holds. */
static inline struct wrapped_messages wrapped_split(struct bytes transaction, uint32_t version)
{
    const bool has_prefix =
        version >= 2 && transaction.len >= WRAPPED_LIST_PREFIX_BYTES &&
        memcmp(transaction.data, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES) == 0;
    const size_t skipped = has_prefix ? WRAPPED_LIST_PREFIX_BYTES : 0;
    struct wrapped_messages messages = {0, {transaction.data + skipped, transaction.len - skipped}};
    struct reader reader = reader_make(messages.list.data, messages.list.len);

    if (!has_prefix && transaction.len <= WRAPPED_MESSAGE_BYTES_MAX)
        return (struct wrapped_messages){.count = 1};
    for (; reader.left > 0; messages.count++) {
        const size_t len = reader_view(&reader, reader_u16(&reader)).len;

        if (reader.failed || len > WRAPPED_MESSAGE_BYTES_MAX || (len == 0 && !has_prefix))
            return (struct wrapped_messages){.count = 0};
    }
    return messages;
}

/* The external message `00 | rollup address 20 | this tag | message` on L1 is a direct message to the guest. */
#define WRAPPED_TAG_DIRECT 9u

/* An item of the log is stored like a forced transaction of the bridge, whose bytes are:
 *
 *   time u64 | level u32 | predecessor 32 | any number of: length u16 | message with its kind byte
 *
 * This is the limit of the whole value. */
#define WRAPPED_ITEM_BYTES_MAX 32768u

/* A pre-block waits while its timestamp is further ahead of L1's. */
#define WRAPPED_AHEAD_SECONDS_MAX 3600u

/* ---- storage --------------------------------------------------------------------------------- */

/* The guest cannot write below the prefix, and no other DSN kernel has a value at the path of the progress. */
#define WRAPPED_PREFIX        "/dsn"
#define WRAPPED_PROGRESS_PATH "/dsn/wrapper"
#define WRAPPED_MAGIC         0x574e5344u /* "DSNW" */

enum wrapped_flag {
    WRAPPED_IS_STARTED = 1 << 0,    /* the first complete L1 level has begun */
    WRAPPED_HAS_COMMITTEE = 1 << 1, /* the kernel was packed */
    WRAPPED_ALLOWS_REVEAL = 1 << 2, /* in mode `reveal` */
    WRAPPED_IS_NEW_KERNEL = 1 << 3, /* it has not read its options yet */

    /* In this L1 level. */
    WRAPPED_HAS_DEFERRED = 1 << 4, /* messages of the inbox wait for their check */
    WRAPPED_MAY_APPLY = 1 << 5,    /* more can be added to the queue */

    /* The flags of Tezos' machine, as the guest sees them. */
    WRAPPED_STUCK = 1 << 6,
    WRAPPED_UPGRADE_ERROR = 1 << 7,
    WRAPPED_TOO_MANY_REBOOTS = 1 << 8,

    WRAPPED_IN_LEVEL = 1 << 9,
    WRAPPED_IN_RUN = 1 << 10,

    /* What the guest has done in this run. */
    WRAPPED_RUN_CHANGED = 1 << 11, /* anything that could make the next run differ */
    WRAPPED_RUN_WROTE_KERNEL = 1 << 12,
    WRAPPED_RUN_WROTE_BOOT = 1 << 13,
    WRAPPED_RUN_SAW_BOOT = 1 << 14,
    WRAPPED_RUN_SAW_READONLY = 1 << 15,

    /* What has happened in this level of the guest. */
    WRAPPED_LEVEL_READ = 1 << 16,  /* a transaction or a message from L1 */
    WRAPPED_LEVEL_ENDED = 1 << 17, /* the guest has read End of level */

    WRAPPED_OF_VERSION_2 = 7 << 18, /* what raised its limits */

    WRAPPED_CAN_UNDO = 1 << 21,      /* `undo` is valid: in a level, or between two of one list */
    WRAPPED_HAS_INSTALLED = 1 << 22, /* a kernel, since then */
    WRAPPED_IS_HIDDEN = 1 << 23,     /* the writes that can be undone are below /dsn/redo */
};

/* What a level of the guest takes. This decides its limits. */
enum wrapped_kind {
    WRAPPED_KIND_SHARED, /* several transactions or direct messages */
    WRAPPED_KIND_PART,   /* several of those that a level had when it was undone */
    WRAPPED_KIND_SINGLE,
    WRAPPED_KIND_TRANSFER,
    WRAPPED_KIND_EMPTY,
    WRAPPED_KIND_SHORT_PROBE, /* one empty external message; both probes are always undone */
    WRAPPED_KIND_FULL_PROBE,  /* one of zeros */
    WRAPPED_KIND_TAKEN_OVER,  /* an earlier version began it; it takes no further transaction */
};

struct wrapped_use {
    uint64_t steps;
    uint32_t extra_stack; /* 0 or 1 */
    uint32_t zero;
};

/* The fields of the progress and its options that an undo sets back. */
struct wrapped_undo {
    struct digest writes;
    uint64_t steps;
    uint64_t levels;
    uint64_t outbox_end;
    uint32_t flags; /* only those of Tezos' machine */
    uint32_t level;
    uint32_t next_id;
    uint32_t next_at;
};

struct wrapped_progress {
    uint32_t magic;
    uint32_t flags; /* enum wrapped_flag */
    struct wrapped_options options;
    uint8_t metadata[24]; /* the rollup's address and origination level */

    uint64_t done;    /* entries of the queue */
    uint64_t retired; /* entries up to this one were made for an earlier committee */
    uint64_t items;   /* of the log, that the guest has finished or that are held */

    /* Totals since the adoption. Runs and traps include those that were undone. */
    uint64_t levels;
    uint64_t runs;
    uint64_t traps; /* runs that did not return */
    struct digest writes;

    /* The guest's clock, and the L1 level and time from which it counts levels. */
    uint64_t time;
    uint64_t anchor_time;
    uint32_t anchor_level;
    uint32_t level;

    /* In the guest's level. */
    uint64_t outbox_before; /* messages of earlier levels */
    uint32_t next_id;
    uint32_t next_at; /* in the messages of its entry, which can take several levels */
    uint32_t reboots;

    /* In this L1 level. Nothing that the guest sees depends on these. */
    uint32_t l1_sent;
    uint64_t l1_work;
    uint64_t l1_time;
    uint32_t l1_level;

    /* Version 1 has zero here, and ends after it. */
    uint32_t first_id; /* of the guest's level */

    /* Totals since version 2. */
    uint64_t work;   /* steps that the guest's runs took from the budgets of L1 levels */
    uint64_t unread; /* struct wrapped_unread */

    /* Items that wait until the guest reads again. */
    uint64_t held_done;
    uint64_t held_end;
    uint32_t misses; /* consecutive levels in which the guest has read none of the messages */

    uint32_t exceeded; /* transactions that were dropped at a limit, or needed a factor on it */
    uint32_t retries;  /* only version 2 uses it */

    /* L1's block time as items have shown it, or 0, and the item from which it is measured next. */
    uint32_t block_seconds;
    uint64_t sample_time;
    uint32_t sample_level;

    /* At this L1 level and time so many outbox messages had left. `expired` is that count of the period before. */
    uint32_t period_level;
    uint64_t period_time;
    uint64_t period_sent;
    uint64_t expired;

    /* Version 2 ends here. Totals since version 3. */
    uint64_t undone;        /* levels */
    uint64_t dropped;       /* records at WRAPPED_DROPPED_PATH */
    uint64_t dropped_items; /* records at WRAPPED_DROPPED_ITEMS_PATH */

    uint64_t outbox_end; /* messages, with those that can still be undone */
    struct wrapped_undo undo;

    /* Of the guest's level, or of its last one. The levels of one list count as one. */
    uint32_t kind;           /* enum wrapped_kind */
    uint32_t transactions;   /* that the guest has begun to read */
    struct wrapped_use used; /* the steps count from the message after Info */

    struct wrapped_use
        stored; /* what the next transaction gets beyond its limits, for stored work */

    uint64_t base_steps; /* at most what a level costs apart from its transactions; 0: unknown */

    uint32_t next_kind; /* an empty level or a probe that is due; otherwise 0 */

    /* The level's step limit is multiplied by 2 to the first power. The second is what its transaction's own count gives. */
    uint16_t factor_log;
    uint16_t own_factor_log;

    /* Bit N: a level ends after N + 1 further transactions. */
    uint8_t ends[WRAPPED_LEVEL_MESSAGES_MAX / 8];

    /* Version 3 ends here. Of the last transaction that had a level to itself. */
    struct digest single;
    uint32_t has_exceeded; /* 0 or 1: it counts in `exceeded` when it is finished */
    uint32_t list_read;    /* its messages that the guest has read */
    uint32_t list_worth;   /* those to give again if this run is undone, or 0 */
    uint32_t list_max;     /* those that the guest gets after such an undo; 0: all */

    uint64_t exceeded_week; /* of the guest's time, in which the counts below /dsn/exceeded began */
};
_Static_assert(sizeof(struct wrapped_progress) == 560, "the size of /dsn/wrapper");

#define WRAPPED_PROGRESS_BYTES_MIN 224u

/* Reads the record of any version. False, with all zero, for another value. */
static inline bool wrapped_read_progress(struct wrapped_progress *ret_progress, struct bytes value)
{
    const uint32_t magic = WRAPPED_MAGIC;

    *ret_progress = (struct wrapped_progress){0};
    if (value.len < WRAPPED_PROGRESS_BYTES_MIN || memcmp(value.data, &magic, sizeof magic) != 0)
        return false;
    memcpy(ret_progress, value.data, (size_t)u64_min(value.len, sizeof *ret_progress));
    return true;
}

/* A transaction of which the guest has not read every message. The value at the path has the last ones: the N-th, from 0, is at
 * place N % WRAPPED_UNREAD_MAX. The count restarts with a new committee. */
#define WRAPPED_UNREAD_PATH "/dsn/unread"
#define WRAPPED_UNREAD_MAX  4096u

/* From version 3 on, in the same form: those of them that had no effect. */
#define WRAPPED_DROPPED_PATH "/dsn/dropped"

/* And the dropped messages from L1. `index` is the item's number, and `transaction` the message's place in it. */
#define WRAPPED_DROPPED_ITEMS_PATH "/dsn/dropped_items"

struct wrapped_unread {
    uint64_t index; /* of the pre-block */
    uint32_t batch;
    uint32_t transaction;
};

/* With blocks of 6 s, L1 cements a message after 201,600 levels and executes it for 151,200 more. Shorter blocks raise those
 * numbers, so the seconds must have passed too: two weeks for each, and one for late blocks. */
#define WRAPPED_SENT_LEVELS  (201600u + 151200u)
#define WRAPPED_SENT_SECONDS (UINT64_C(35) * 86400)

/* /dsn/sent/N: where the guest's N-th outbox message, from 1, is in the rollup's outbox. It is deleted after that time, and
 * /dsn/sent counts the deleted ones. */
struct wrapped_sent {
    uint32_t level;
    uint32_t index;
};

#endif
