/* The program `hostile-node` is dsn-node with the replacements of this folder. The world sets what they do at any time, and
 * all hostile nodes act alike. While `conduct` is all zero, they are honest. */
#ifndef TESTS_SYSTEM_PROGRAMS_HOSTILE_CONDUCT_H
#define TESTS_SYSTEM_PROGRAMS_HOSTILE_CONDUCT_H

#include "tests/system/machine/machine.h"

enum lying_port { LYING_SUBMISSIONS, LYING_STREAMS, LYING_KNOCKS, LYING_STATUS, LYING_PORTS };

/* Only about submissions that ask for a receipt. */
enum submission_lie {
    SUBMISSION_REFUSED, /* with any code */
    SUBMISSION_IGNORED,
    SUBMISSION_FORGED,    /* a signed receipt for a transaction that it drops */
    SUBMISSION_MISSTATED, /* a wrong receipt for one that it orders */
    SUBMISSION_DISOWNED,  /* a refusal of one that it orders */
    SUBMISSION_GARBLED,
    SUBMISSION_LIES,
};

enum stream_lie {
    STREAM_REFUSED, /* with any code, and any oldest index */
    STREAM_FALSE_TIP,
    STREAM_WITHHELD,
    STREAM_LATE,
    STREAM_STALE,
    STREAM_DAMAGED,
    STREAM_FORGED,
    STREAM_UNCERTIFIED,
    STREAM_WITHOUT_HANDOVERS,
    STREAM_LIES,
};

/* About handovers, proposals and the election. */
enum knock_lie { KNOCK_IGNORED, KNOCK_EMPTY, KNOCK_DAMAGED, KNOCK_TRUNCATED, KNOCK_LIES };

enum status_lie { STATUS_INFLATED, STATUS_ZEROED, STATUS_MISTYPED, STATUS_LIES };

/* What it keeps from its peers. */
enum {
    WITHHOLDS_HEADERS = 1,
    WITHHOLDS_VOTES = 2,
    WITHHOLDS_BATCHES = 4,
    WITHHOLDS_ATTESTATIONS = 8,
    WITHHOLDS_CERTIFICATES = 16,
    WITHHOLDS_BALLOTS = 32,
    WITHHOLDS_TRUE_HISTORY = 64, /* it sends damaged history and ordering records */
    WITHHOLDS_ALL = 127,
};

/* With any greed it admits everything, whatever its quota and the rollup's backlog say. */
enum greed {
    GREED_NONE,
    GREED_TO_THE_LIMIT, /* it proposes all that voters allow */
    GREED_UNLIMITED,    /* it proposes all, and votes for all */
    GREEDS,
};

extern struct conduct {
    struct random random;
    struct {
        uint64_t lie;     /* of that port's enum; any higher number is a new choice each time */
        uint64_t percent; /* of the answers */
        uint64_t told;
    } ports[LYING_PORTS];
    uint64_t late_us;
    uint64_t withheld;
    uint64_t spared; /* a bit for each member from which it withholds nothing */
    bool is_idle;    /* it sends no attestation to anybody */
    enum greed greed;
} conduct;

static inline uint64_t conduct_draw(uint64_t bound)
{
    return random_below(&conduct.random, bound);
}

/* One of the port's `lies`, or that number for the truth. */
static inline uint64_t conduct_next_lie(enum lying_port port, uint64_t lies)
{
    if (conduct_draw(100) >= conduct.ports[port].percent) return lies;
    return conduct.ports[port].lie < lies ? conduct.ports[port].lie : conduct_draw(lies);
}

/* Declares the function that a SIM_SEAM of this program replaces, as real_NAME. */
#define REAL(name) extern __typeof__(name) real_##name __asm__("__real_" #name)

#endif
