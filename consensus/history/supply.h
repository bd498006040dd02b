/* Answers the WANT_HISTORY of peers (run.h). It builds one run at a time, takes the peers in turn, and pauses after each
 * run, so peers cannot use more than a bounded share of memory, disk and loop. No I/O and no clock. */
#ifndef CONSENSUS_HISTORY_SUPPLY_H
#define CONSENSUS_HISTORY_SUPPLY_H

#include "common/rope.h"
#include "consensus/history/run.h"

/* The pause after a run follows its size, but lasts at least as long as building it took. */
#define SUPPLY_BYTES_PER_US 32u
#define SUPPLY_ITEM_US      100u

/* A run ends so long after its first read, so that slow reads do not make it miss FETCH_TIMEOUT_US. The first read does not
 * count, because it may have to open a store. */
#define SUPPLY_RUN_US 2000000u

enum supply_read { SUPPLY_READING, SUPPLY_NOT_HELD, SUPPLY_UNREADABLE };

struct supply_options {
    /* Begins to read a pre-block with its certificate. After SUPPLY_READING, call supply_add later. */
    enum supply_read (*read)(void *context, uint64_t index);
    /* On the bulk link. */
    void (*send)(void *context, authority_t peer, struct bytes body);
    void *context;
};

/* Zero-filled but for the options. */
struct supply {
    struct supply_options options;
    struct range wanted[AUTHORITIES_MAX]; /* each peer's latest question that waits */
    authority_t peer;
    struct range asked; /* of `peer`; empty: no run is being built */
    uint32_t count;
    uint8_t *run;
    size_t len;
    bool is_reading;
    uint64_t begun_us;
    uint64_t first_read_us; /* when the run got its first pre-block */
    uint64_t resume_us;
};

/* A WANT_HISTORY with its kind. False when it is malformed. */
bool supply_receive(struct supply *supply, authority_t peer, struct bytes body);

/* The result of `read`; NULL: it failed. */
void supply_add(struct supply *supply, const struct rope *subdag, uint64_t now_us);

/* Call it after the two above, and at the time that it returns. UINT64_MAX: never. */
uint64_t supply_step(struct supply *supply, uint64_t now_us);

/* Drops all questions and frees the run: when the committee changes, and at the end. */
void supply_reset(struct supply *supply);

#endif
