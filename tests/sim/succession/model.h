/* The simulator of a member's life across epochs. The member runs the production code of consensus/succession, in the
 * order of the node's driver, over a disk that loses unsynced writes. Consensus within an epoch is a model here: it
 * executes each durable batch number at most once, at any time before the epoch ends.
 *
 *   main.c     the schedule: handovers, crashes, lost stores, peers' answers; and the final checks
 *   member.c   the member's driver */
#ifndef TESTS_SIM_SUCCESSION_MODEL_H
#define TESTS_SIM_SUCCESSION_MODEL_H

#include "consensus/succession/succession.h"
#include "tests/sim/random.h"

#define EPOCHS_MAX   40u
#define PAYLOADS_MAX 512u
#define END_ROUND    100u

struct model_store {
    bool exists;
    bool is_rejoined;
    bool is_whole;  /* the member has ordered this epoch to its end */
    round_t floor;  /* from rejoining */
    size_t count;   /* own batches in the log, */
    size_t durable; /* and how many of them are synced */
    struct {
        uint64_t number;
        uint32_t payload;
    } log[PAYLOADS_MAX];
};

struct model_directory {
    struct marks marks;
    uint64_t newest; /* according to its handovers */
    struct model_store stores[EPOCHS_MAX];
};

struct model_run {
    bool is_running;
    bool is_ready;
    bool is_asking;
    struct carry carry;
    struct epoch_outcome outcome;
    struct retirement retirement;
};

/* Lost in a crash. */
struct model_process {
    bool is_up;
    bool takes_batches;
    struct marks marks;
    struct model_run runs[EPOCHS_MAX];
};

struct model {
    uint64_t seed;
    struct random random;
    uint64_t now_us;
    uint32_t crash_ppm; /* before each durable write */

    uint64_t newest;
    struct {
        struct executed executed; /* of the member */
        bool has_signed;          /* the member, from any of its directories */
        bool is_forgotten;        /* no peer has its executed numbers */
    } epochs[EPOCHS_MAX];

    uint32_t payloads_count;
    uint32_t answered; /* the clients of earlier payloads wait no longer */
    struct {
        bool is_owed; /* its client was told `accepted`, and no documented limit applies */
        bool is_executed;
    } payloads[PAYLOADS_MAX];

    uint32_t wipes;
    struct model_directory directory;
    struct model_process process;
};

_Noreturn void model_fail(const struct model *model, int code, const char *what, uint64_t number);

/* The batches in this store are no longer promised. */
void model_excuse(struct model *model, uint64_t epoch);

/* Makes a new data directory that knows the handovers up to this epoch. */
void member_create(struct model *model, uint64_t epoch, bool rejoins);

void member_start(struct model *model);
void member_crash(struct model *model);

/* Stores the handovers up to this epoch. */
void member_learn(struct model *model, uint64_t epoch);

/* Begins, closes and retires epochs, and goes on with the carry-over. */
void member_turn(struct model *model);

/* The read of a batch to carry has ended. */
void member_complete_read(struct model *model, uint64_t epoch);

/* A client's batch, if the member takes one now. */
void member_submit(struct model *model);

#endif
