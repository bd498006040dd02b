/* Backpressure policy, shared by members and sequencers. Pure: no clock, no I/O.
 *
 *   ordered pre-blocks --+
 *                        +--> struct pressure --> struct pressure_view --> pressure_judge(submission)
 *   rollup heads --------+
 *
 * The backlog is the ordered bytes that the rollup has not applied. Its limit is a number of levels times the capacity of a
 * level. The capacity is the nominal one of the rollup's mode, or the measured one if that is higher.
 *
 * A wrapped kernel's guest may need any time for a few bytes. Once its pre-blocks wait too long, the backlog is therefore also
 * limited in pre-blocks: to what the rollup finishes in that number of levels, at its recent pace. A backlog that is empty or
 * young always admits, so the pace is never needed while it cannot be measured.
 *
 * A member learns what other members admitted only when it is ordered. Each member therefore admits a small share of the free
 * space at any time, and a large share only in its turn. Turns rotate by the wall clock. They limit how far a burst to all
 * members overshoots the limit; agreement does not depend on them. docs/operate/sequencer.md#backpressure. */
#ifndef COMMON_ROLLUP_PRESSURE_H
#define COMMON_ROLLUP_PRESSURE_H

#include "common/tezos/tezos.h"
#include "common/verdict.h"

/* Defaults and help of the flags that both programs have. */
#define PRESSURE_LEVELS_DEFAULT "14"
#define PRESSURE_LEVELS_MAX     100000u
#define PRESSURE_LEVELS_HELP                                                                     \
    "refuse submissions when the rollup's backlog would take more L1 levels than this to post; " \
    "0: no limit"
#define PRESSURE_BUDGET_HELP                                                                     \
    "refuse submissions when estimated L1 fees of the last 24 hours reach this many tez; 0: no " \
    "limit"

struct pressure_options {
    uint32_t backlog_levels; /* 0: no limit */
    uint32_t budget_tez;     /* for 24 hours; 0: no limit */
    uint32_t batching_keys;
};

/* The rollup's state at one L1 level. */
struct pressure_head {
    int32_t level;
    uint64_t applied; /* /index */
    uint8_t format;   /* /format; 0 if absent */
    enum config_mode mode;
    uint32_t dal_slots;       /* that the publishers can fill in a level */
    struct tezos_slots slots; /* zeros in these two stand for what is assumed */
    struct tezos_inbox inbox;
    bool is_wrapped;
    bool is_guest_behind; /* it has not finished what the wrapper has queued */
};

/* Sets `mode` and `dal_slots`. */
void pressure_take_settings(struct pressure_head *head, const struct config_settings *settings);

/* After that: sets `slots` and `inbox`. Without usable slots, sequencers post through the inbox. */
void pressure_take_constants(struct pressure_head *head,
                             struct tezos_slots slots,
                             struct tezos_inbox inbox);

/* Sets `is_wrapped` and `is_guest_behind`, after `applied`. `cursor` is /state/cursor, or zeros. */
void pressure_take_wrapper(struct pressure_head *head, bool is_wrapped, const uint8_t *cursor);

/* ---- planning -------------------------------------------------------------------------------- */

/* Plans use the assumed constants, because a sequencer without an L1 node posts no more than those allow. */

#define PRESSURE_LEVELS_A_DAY 14400u

/* The nominal capacity of a level, with so many batching keys or DAL publishers. */
uint64_t pressure_nominal_bytes(enum config_mode mode, uint32_t accounts);

/* The most that it costs to post so many bytes in a day, however they are spread over pre-blocks and levels. `bytes` includes
 * the headers of the pre-blocks. */
uint64_t pressure_daily_mutez_max(enum config_mode mode, uint64_t bytes, uint32_t members);

/* ---- measuring ------------------------------------------------------------------------------- */

struct pressure;

struct pressure *pressure_new(const struct pressure_options *options); /* never NULL */
void pressure_free(struct pressure *pressure);                         /* NULL is fine */

/* `now_us` is monotonic in all calls. A pre-block that was already noted or applied is ignored. */
void pressure_note_ordered(struct pressure *pressure,
                           uint64_t index,
                           uint64_t bytes,
                           uint64_t now_us);
void pressure_note_head(struct pressure *pressure,
                        const struct pressure_head *head,
                        uint64_t now_us);

/* A sequencer's running total of fees, including reposts. It counts when it exceeds the estimate from ordered bytes. */
void pressure_note_posted(struct pressure *pressure, uint64_t total_mutez, uint64_t now_us);

/* The fees of a quarter of an hour, for a program that keeps them across a restart. Its `now_us` must then count from 1970. */
#define PRESSURE_PERIODS 97u
struct pressure_spent {
    uint64_t at_us;
    uint64_t estimated_mutez;
    uint64_t posted_mutez;
};
uint32_t pressure_list_spent(const struct pressure *pressure,
                             struct pressure_spent ret[PRESSURE_PERIODS],
                             uint64_t now_us);
void pressure_add_spent(struct pressure *pressure, struct pressure_spent spent, uint64_t now_us);

/* A value that can be copied to another thread. Until the first head, the rollup counts as one in mode inbox that has applied
 * nothing. */
struct pressure_view {
    uint64_t backlog_bytes;
    uint64_t limit_bytes; /* 0: no limit */
    uint64_t level_bytes; /* capacity */
    uint64_t level_us;
    uint64_t waited_us; /* by the oldest pre-block of the backlog */
    uint64_t spent_mutez;
    uint64_t budget_mutez;
    uint64_t budget_wait_us; /* until spending is below the budget; 0: it is */
    uint64_t pace_wait_us;   /* until the backlog is within the rollup's pace; 0: it is */
    bool is_assumed;         /* there was no head yet */
    bool is_stale;           /* set by the caller: its rollup node is down or behind L1 */
    bool is_replaced;        /* set by a member: the rollup has replaced its committee */
    bool awaits_answer; /* set by a member: the first poll, which may show that, has not ended */
};
struct pressure_view pressure_view(const struct pressure *pressure, uint64_t now_us);

/* Why the rollup does not keep up, as a constant text; NULL if it does. Independent of the limits. */
const char *pressure_unready(const struct pressure *pressure, uint64_t now_us);

/* ---- deciding -------------------------------------------------------------------------------- */

struct pressure_request {
    uint64_t bytes;
    uint64_t unordered_bytes; /* admitted here and not yet in the backlog */
    uint32_t members;         /* that admit independently; 0: take no turns, and never delay */
    uint32_t self;
    uint64_t wall_ms;
    uint64_t delayed_ms; /* so far */
};

/* VERDICT_BACKLOG or VERDICT_BUDGET; or VERDICT_DELAY, until `retry_ms` and without a text. */
struct verdict pressure_judge(const struct pressure_view *view,
                              const struct pressure_request *request);

/* In mutez: what a submission adds to the fees that are paid once a level, for a certificate or for DAL slots. */
uint64_t pressure_level_increase(const struct pressure *pressure,
                                 const struct pressure_request *request);

#endif
