/* What the tests and guest.c share. The guest adds every message and every result to a running hash in its state. */
#ifndef TESTS_KERNEL_WRAP_COMMANDS_H
#define TESTS_KERNEL_WRAP_COMMANDS_H

#include <stdint.h>

#define STATE_PATH   "/state"
#define JOB_PATH     "/job"
#define LISTING_PATH "/listing"

/* These are not compared. */
#define RESULT_PATH "/own/result" /* i32 */
#define AT_START_PATH \
    "/own/at_start" /* a kernel that the guest installs before it reads a message */

struct guest_state {
    uint64_t trace;
    uint64_t time; /* of the last Info */
    uint32_t level;
    uint32_t levels;
    uint32_t externals;
    uint32_t transfers;
    uint32_t transfer_bytes; /* of the last one */
    uint32_t sent;           /* outbox messages, each of which is its own number */
    uint32_t forever;        /* the COMMAND_REBOOT_* of this level */
    uint32_t version;        /* of the guest that read the last message */
};

enum command_kind {
    COMMAND_CALL,     /* of the host */
    COMMAND_OWN_CALL, /* whose result goes to RESULT_PATH, and not into the hash */
    COMMAND_SEND,     /* count */
    COMMAND_PROBE,    /* reads the machine's flags, its counter and the metadata */
    COMMAND_ASK_REBOOT,
    COMMAND_RETURN,
    COMMAND_REBOOT_IDLE, /* in each further run of the level */
    COMMAND_REBOOT_BUSY, /* the same, with a write in each */
    COMMAND_TRAP,
    COMMAND_DIVIDE, /* dividend, divisor */
    COMMAND_STORE,  /* address */
    COMMAND_FILL,   /* address, count */
    COMMAND_COPY,   /* to, from, count */
    COMMAND_LOOP,
    COMMAND_RECURSE,
    COMMAND_INDIRECT,  /* an index in the table, and whether to call it with the wrong type */
    COMMAND_DEEP_LOOP, /* the depth of calls at which it loops */
    COMMAND_WORK,      /* rounds, depth of calls */
    COMMAND_STORE_JOB, /* rounds, depth, enum command_job; the guest then reboots */
    COMMAND_NAMES, /* writes a value at top-level names: their count, the length of their paths, the value */
    COMMAND_LIST_ROOT, /* writes the number of its names, and the sum of their bytes, to LISTING_PATH */
};

/* When the guest does the stored work, or what it does instead. */
enum command_job {
    JOB_AT_START = 1, /* of a run */
    JOB_AT_INFO,
    JOB_AT_MESSAGE,   /* of a user */
    JOB_AT_END,       /* of the inbox */
    JOB_REBOOTS,      /* one for each round */
    JOB_PAUSE,        /* it reads no user's message until the time `rounds` */
    JOB_CRASH_AT_END, /* deletes the job, and writes to the address `rounds` */
    JOB_GROW_AT_END,  /* adds `rounds` pages to its memory */
    JOB_AT_EACH_END,
    JOB_AT_TRANSFER,
    JOB_AT_ZEROS,           /* an external message that begins with 0 */
    JOB_AT_TEXT,            /* an external message that does not begin with 0 */
    JOB_AT_PAYMENT,         /* an external message that begins with PAYMENT_MARK */
    JOB_ONCE_AFTER_MESSAGE, /* counts the message and deletes the job, before it does the work */
    JOB_NEST_AT_TRANSFER, /* `depth` calls, and below them `rounds` that each write a new top-level name of 239 bytes */
};

enum command_call {
    CALL_READ_INPUT,
    CALL_WRITE_OUTPUT,
    CALL_HAS,
    CALL_LIST_SIZE,
    CALL_READ,
    CALL_WRITE,
    CALL_CREATE,
    CALL_DELETE,
    CALL_COPY,
    CALL_MOVE,
    CALL_HASH,
    CALL_METADATA,
    CALL_NTH_KEY,
};

#define COMMAND_MARK '!'
#define PAYMENT_MARK '$'

/* An external message that is exactly this. */
struct command {
    uint8_t mark;
    uint8_t kind;
    uint8_t call;
    uint8_t in_text; /* a bit for each argument that is an offset in `text` */
    uint32_t arguments[5];
    char text[72];
};

#endif
