/* What each member has used of its quotas, as this node sees it. Five token buckets:
 *
 *   ordered    by author and namespace   executed batches, against the committee's daily_bytes and burst_bytes
 *   overdraft  by author and namespace   batches executed since the namespace was locked (fullness.h)
 *   recent     by author                 executed batches, against the round limit (fullness.h)
 *   stored     by member                 its batches that were written to the log, less those that were ordered
 *   adopted    by member                 the same for batches of others that were fetched for its headers
 *
 * The first three decide votes. Batches that this node voted for or proposed, and that are not executed yet, count in them
 * (batch_table_count). A certified batch needs no room. The others decide which batches are written, and an ordered one
 * always is.
 *
 * A *capped* member's `ordered` has no exception: not for a certified batch, nor in a round that lacks a quorum. Only its own
 * headers can name its batches (batch_table.h). So honest voters of stake F + 1 have found room for each batch that is executed,
 * and it orders less than 2 * burst_bytes + t * daily_bytes in t days.
 *
 * `recent` is in bytes, and drains by rounds. The others are those of common/format/bucket.h. Why honest members
 * never wait: docs/spec/batches.md, "Quotas". */
#ifndef CONSENSUS_CORE_ACCOUNTS_H
#define CONSENSUS_CORE_ACCOUNTS_H

#include "consensus/core/batch_table.h"
#include "consensus/core/core.h"
#include "consensus/core/fullness.h"

/* What a batch adds to its bytes: in `ordered` the header that is posted with its pre-block, else a page of the log. */
#define ACCOUNT_POSTED_BYTES 64u
#define ACCOUNT_PAGE_BYTES   4096u

/* The size of `stored`. The largest is above what an author's link brings before it is paused. */
#define ACCOUNT_STORED_BYTES_MIN (16u * 1024u * 1024u)
#define ACCOUNT_STORED_BYTES_MAX (UNNAMED_BATCH_BYTES_MAX / 2u * 3u)

/* An honest member's unordered batches beyond its admission window: one message of a client, and a page for each batch. */
#define ACCOUNT_WINDOW_EXTRA_BYTES (6u * 1024u * 1024u)

struct account {
    uint64_t ordered_us;
    uint64_t overdraft_us;
};

struct accounts {
    const struct committee *committee;
    const struct core_parameters *parameters;
    authority_t self;
    namespace_t last_namespace;
    struct account *of;  /* count x NAMESPACES_MAX */
    uint64_t *stored_us; /* by member */
    uint64_t *adopted_us;
    uint64_t *recent_bytes;
    uint64_t own_limit_bytes; /* 0: none */
    round_t round;            /* of the newest executed record */
    uint64_t now_us; /* of the wall clock, or of the newest executed record if that is later */
    uint64_t record_us;
    uint64_t steady_us;                  /* monotonic, for all buckets but `ordered` */
    uint64_t locked;                     /* namespaces and round limits */
    round_t locked_round[FULLNESS_BITS]; /* a lock applies to later records */
};

/* The parameters outlive the accounts. */
void accounts_place(struct accounts *accounts,
                    struct region *region,
                    const struct committee *committee,
                    const struct core_parameters *parameters,
                    authority_t self,
                    namespace_t last_namespace);

void accounts_set_clock(struct accounts *accounts, uint64_t wall_ms, uint64_t steady_us);

const struct core_quota *accounts_quota(const struct accounts *accounts,
                                        authority_t author,
                                        namespace_t ns);

struct account *accounts_of(const struct accounts *accounts, authority_t author, namespace_t ns);

/* For a namespace's bit, every author's overdraft begins anew. */
void accounts_lock(struct accounts *accounts, uint32_t bit, round_t round);

/* The round limits that this member's disk needs, as a set of fullness.h. */
uint64_t accounts_needed_limits(const struct accounts *accounts);

/* The round limit that this member keeps to; 0: none. */
void accounts_set_own_limit(struct accounts *accounts, uint64_t bytes);

/* True while the round limit lets this member propose no new batch. */
bool accounts_is_at_own_limit(const struct accounts *accounts, const struct batch_table *batches);

/* After the batches of each record. */
void accounts_pass_round(struct accounts *accounts, round_t round);

/* The record executes the batch. */
void accounts_execute(struct accounts *accounts,
                      const struct batch_entry *entry,
                      const struct ordering_record *record);

/* Of its burst; 0 in a namespace without `daily_bytes`. */
uint64_t accounts_used_bytes(const struct accounts *accounts, authority_t author, namespace_t ns);

/* For a member that cannot know what it has used: the half of each burst that it would admit. */
void accounts_assume_used(struct accounts *accounts, authority_t author);

/* True when the header's batches fit their authors' quotas. Those that are not executed must be held. Re-proposed batches
 * need no room if their author or the header's must be honest, or if the round `is_overdue`. */
bool accounts_may_vote(const struct accounts *accounts,
                       const struct batch_table *batches,
                       const struct header *header,
                       bool is_overdue);

/* True when the header's batches of capped members fit their bursts. */
bool accounts_fits_caps(const struct accounts *accounts,
                        const struct batch_table *batches,
                        const struct header *header);

/* False for an own batch that accounts_may_propose never allows. It was admitted before this member was capped. */
bool accounts_may_ever_propose(const struct accounts *accounts, const struct batch_stored *batch);

/* True when a held batch that is not counted yet fits its author's quota. */
bool accounts_may_count(const struct accounts *accounts,
                        const struct batch_table *batches,
                        const struct batch_entry *entry);

/* True when the round limit allows an own batch, and it fits three quarters of the burst. Only one that was admitted under
 * another quota does not fit. */
bool accounts_may_propose(const struct accounts *accounts,
                          const struct batch_table *batches,
                          const struct batch_entry *entry);

/* For an own batch that was named before. Only a capped member's can wait, and only after a restart: an earlier release has
 * named it whatever the cap, and no member would vote for a header with too many of them. */
bool accounts_may_propose_again(const struct accounts *accounts,
                                const struct batch_table *batches,
                                const struct batch_entry *entry);

/* Whether to write a batch of another member, and the charge once it is written. `entry` may be NULL. */
bool accounts_may_store(const struct accounts *accounts,
                        const struct batch_entry *entry,
                        const struct batch_stored *batch);
void accounts_store(struct accounts *accounts,
                    struct batch_entry *entry,
                    const struct batch_stored *batch);

/* Once for a batch, when it is both held and ordered. */
void accounts_refund_ordered(struct accounts *accounts, const struct batch_entry *entry);

/* Every member's `adopted` regains so many bytes. */
void accounts_refund_adopted(struct accounts *accounts, uint64_t bytes);

#endif
