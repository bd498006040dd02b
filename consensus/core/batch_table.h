/* Every batch this node knows of: digest, identity, size, what proves it, and what is still to happen to
 * it. An entry is in exactly one list:
 *
 *     UNNAMED    another's, durable here, named by no header yet; in order of arrival
 *     NAMEABLE   waits for the proposer: ours and new, to be named again, or adopted from a late vertex
 *     RENAME     another's, voted for or certified, collected unordered: becomes NAMEABLE at `due_us`
 *     NAMED      durable here, named by a live header; in order of the highest round naming it
 *     PINNED     durable here, taken by an ordering record whose pre-block is not made yet
 *     MISSING    named by a live header or ordered, not durable here, not asked for yet
 *     FETCHING   the same, asked for
 *
 * - A missing batch is asked for when its author's bulk stream has passed it, or when `due_us` has come and
 *   that stream has stood still as long; BATCH_PATIENCE_US after `due_us` even while it moves. One
 *   peer is asked, then another after BATCH_FETCH_RETRY_US, doubled each time, and from the third
 *   time on two: on a machine that is late every answer is, and to ask everybody for everything makes
 *   it later still (docs/spec/batches.md).
 * - An ordered batch holds up pre-blocks, and is waited for less. The one that the next pre-block needs is *urgent*, and
 *   asked for after BATCH_URGENT_US; when an answer has brought one, its author's stream is *lacking*, and all
 *   its ordered ones are asked for at once. Neither while that stream is *late*, that is, brings what is ordered
 *   already: to ask for what it is about to bring would make it later still.
 * - On lossy links, an answer would only queue behind other batches. So while a stream moves and has not passed a batch, no
 *   rule asks for it before BATCH_PATIENCE_US after `due_us`, and each request waits BATCH_LOSSY_RETRY_US longer for its
 *   answer. At that time it is asked for in any case, so a faulty author can delay it no longer than on other links.
 * - Beside this table, who names another's batch is asked for it while its header waits (core_want_adopted).
 * - *Pinned* entries (in PINNED, or missing) are never given up. Everything else may be evicted
 *   when the table is full (what is durable is found again in the batch log): first UNNAMED, then
 *   MISSING, then NAMED of others.
 * - At most UNNAMED_BATCH_BYTES_MAX of unnamed batches per author are held, each counted as at
 *   least one 4 KiB record of the batch log.
 * - What waits to be named by us (NAMEABLE, RENAME) is taken off by our own header or by an ordering
 *   record, and what is ours, certified or proven is not kept alive by other headers: a member that names it
 *   again and again where nothing comes of it would keep it back for ever, and with it all history since.
 * - The batch log forgets what it is not asked about. So its word holds for headers of the next GC_DEPTH
 *   rounds; for a later one the batch is missing until it is looked up again.
 * - What is *sealed* here our own clients wait for, and it is named until it is executed. Others' batches we owe
 *   when we have a *proof*: a stored header of the author, or a certificate, that names it. Somebody may have been
 *   told that it is certified, so its author, or each holder in turn, names it again.
 * - A *capped* author (accounts.h) promises no client that a batch is certified. Its batches get no proof, so no other member
 *   owes them, and no voter accepts them in another member's header.
 * - Acknowledgements tell who else has an own batch. The proposer reads how many bytes reached a quorum.
 *
 * Theory: docs/spec/batches.md. */
#ifndef CONSENSUS_CORE_BATCH_TABLE_H
#define CONSENSUS_CORE_BATCH_TABLE_H

#include "common/format/format.h"
#include "consensus/core/digest_map.h"
#include "consensus/core/records.h"
#include "consensus/order/orderer.h"

/* Size at which an unnamed batch is counted at least: one padded record of the batch log. */
#define BATCH_CHARGE_BYTES_MIN 4096u

/* Entries per author: twice what its headers can name while the whole DAG ring is unordered. About
 * 90 MB of address space for seven, touched only as it is used. */
#define BATCH_ENTRIES_PER_AUTHOR (2u * HEADER_BATCHES_MAX * DAG_ROUNDS)

/* Time from the first asking for a missing batch to the second; it doubles so many times. */
#define BATCH_FETCH_RETRY_US  200000u
#define BATCH_FETCH_DOUBLINGS 3u

/* Added to that time on lossy links. */
#define BATCH_LOSSY_RETRY_US 800000u

/* So many times only those are asked that signed for holding it, when there are any. */
#define BATCH_ASKED_HOLDERS 3u

/* How long a bulk stream that moves is waited for past a missing batch's due time. */
#define BATCH_PATIENCE_US 3000000u

/* How long the next pre-block waits for a batch before it is asked for. */
#define BATCH_URGENT_US 100000u

/* Batches asked for at one time: as many as make BATCH_FETCH_BYTES at the mean size of those fetched lately,
 * within these bounds. 64 of the largest are 30 MB under way; small ones would come no faster than 64 in a
 * round trip, which is less than a network at rest can make. Of those that no certified header names, and
 * which may not exist, each author has an equal share. */
#define BATCH_FETCHES_MIN 64u
#define BATCH_FETCHES_MAX 256u
#define BATCH_FETCH_BYTES (4u * 1024u * 1024u)

/* A batch that no certified header names and nobody has after this many rounds of asking makes room
 * for others for BATCH_GIVE_WAY_US: its author may have named what never was. */
#define BATCH_ASKED_MAX   5u
#define BATCH_GIVE_WAY_US 5000000u

/* Missing batches looked at per call, so that a long list costs a step little. */
#define BATCH_SCAN_MAX 256u

/* Another's batch, proven and then collected unordered, is named again by the member behind its author after the
 * first, by the one behind that after the second more, and so on, unless it is executed by then. */
#define BATCH_RENAME_US      2000000u
#define BATCH_RENAME_TURN_US 200000u

/* Batches of one author that are owed here and wait to be named again, each counted as at least one 4 KiB record. An
 * honest author has at most proposer_unordered_bytes_max and one header's payload named and not ordered, and twice that
 * for a while after it lost its store: to one with more nothing is owed. */
#define BATCH_OWED_BYTES_MAX (64u * 1024u * 1024u)

#define BATCH_NONE           UINT32_MAX

enum batch_list {
    BATCH_LIST_FREE,
    BATCH_LIST_UNNAMED,
    BATCH_LIST_NAMEABLE,
    BATCH_LIST_RENAME,
    BATCH_LIST_NAMED,
    BATCH_LIST_PINNED,
    BATCH_LIST_MISSING,
    BATCH_LIST_FETCHING,
    BATCH_LISTS
};

struct batch_entry {
    struct digest digest;
    struct batch_id id; /* as its bytes say; while it is missing, as a header does */
    struct vertex_ref
        proof; /* key of the newest row that proves it, in `proof_table`; round 0: none */
    uint64_t
        due_us; /* MISSING, FETCHING: when to ask; RENAME: when it becomes nameable; own NAMEABLE: when
                      * it is named though stake Q did not acknowledge it */
    round_t round;     /* UNNAMED: round here at arrival; named: highest round naming it */
    round_t stored;    /* round here when the log said that it holds it */
    round_t certified; /* highest round of a certified header that names it; 0: none */
    struct authority_set holders; /* who else is known to have it */
    struct authority_set namers;  /* whose headers name it */
    struct authority_set
        owing; /* FETCHING: who was asked for it and has not said that it lacks it */
    uint32_t bytes;
    uint32_t transactions;
    namespace_t namespace;
    uint32_t pins;     /* ordering records that wait for it */
    uint32_t previous; /* neighbours in its list */
    uint32_t next;
    authority_t author;    /* batch_member of its id */
    authority_t next_peer; /* FETCHING: where asking goes on */
    authority_t adopter;   /* whose account paid for storing it, if `is_adopted` (accounts.h) */
    uint16_t asked;        /* FETCHING: rounds of asking */
    uint8_t list;          /* enum batch_list */
    uint8_t proof_table;   /* enum core_table */
    bool looked_up;        /* MISSING: the local log was asked */
    bool gave_way;         /* MISSING: its author's bulk stream tells nothing any more */
    bool sealed;           /* here */
    bool acknowledged;     /* sealed here: stake Q has it */
    bool debt;             /* the epoch does not end with our word before it is executed */
    bool was_named;        /* an own header named it, or it waited to be named again */
    bool is_adopted;
    bool is_counted; /* batch_table_count */
};

struct batch_load {
    uint64_t bytes;
    uint64_t batches;
};

struct batch_queue {
    uint32_t first;
    uint32_t last;
    uint32_t count;
};

/* What is known of an author's bulk stream. Each time is `batch_fetch` after the last event of its kind. */
struct batch_stream {
    uint64_t number;     /* the highest that it has brought */
    uint64_t moving_us;  /* until then it counts as moving: it brought a batch */
    uint64_t late_us;    /* .. as late: it brought one that was ordered already */
    uint64_t lacking_us; /* .. as lacking: an ordered one came as an answer */
};

/* Invariants (batch_table_check): list counts agree with the map; fetches are bounded; entries in
 * MISSING and FETCHING are not durable and all others are. */
struct batch_table {
    const struct committee *committee;
    authority_t self;
    struct authority_set capped;
    struct batch_entry *entries;
    struct digest_map map;
    uint32_t capacity;
    uint32_t used_max; /* entries ever used; memory beyond is untouched */
    struct batch_queue lists[BATCH_LISTS];
    uint32_t fetched_bytes;       /* mean size of the batches fetched lately */
    uint64_t *unnamed_bytes;      /* per author: charged bytes in UNNAMED, own: new in NAMEABLE */
    uint64_t *owed_bytes;         /* per author: charged bytes of others in RENAME and NAMEABLE */
    struct batch_stream *streams; /* per author */
    struct batch_load *counted;   /* per author and namespace */
    bool has_lossy_links;         /* of the present event */
    uint32_t missing_pinned;      /* missing batches that are pinned */
    uint32_t urgent;              /* the one that the next pre-block waits for, or BATCH_NONE */
    uint64_t urgent_due_us;       /* BATCH_URGENT_US after it became that */
    uint64_t acked_number;        /* the highest own number that reached stake Q */
    uint64_t acked_bytes;         /* own bytes that reached stake Q since batch_table_take_acked */
    uint64_t lowest_sealed;       /* no batch sealed here and not ordered has a lower number */
};

void batch_table_place(struct batch_table *table,
                       struct region *region,
                       const struct committee *committee,
                       authority_t self,
                       uint64_t seed);

/* The entry's number, or BATCH_NONE. */
uint32_t batch_table_find(const struct batch_table *table, const struct digest *digest);

/* Entry by number; alive until it is forgotten. */
struct batch_entry *batch_table_entry(const struct batch_table *table, uint32_t entry);

/* True when the entry's batch is durable here. */
static inline bool batch_entry_is_held(const struct batch_entry *entry)
{
    return entry->list != BATCH_LIST_MISSING && entry->list != BATCH_LIST_FETCHING;
}

struct batch_stored {
    struct batch_info info; /* as its bytes say */
    uint32_t bytes;
    uint32_t transactions;
    namespace_t namespace;
    bool streamed; /* by its author */
    bool sealed;   /* here */
};

/* A batch became durable here while the node was in `round`. One sealed here becomes nameable, at
 * `due_us` without acknowledgements; a streamed one says that its author's stream moves, until `due_us`; an ordered
 * one that was asked for and is not streamed, that it is lacking, as long.
 * OK; ERR_DUPLICATE when it was held already; ERR_FULL when its author's share or the table is
 * full: the caller lets it be forgotten. `ret_entry` on OK. */
enum status batch_table_store(struct batch_table *table,
                              uint32_t *ret_entry,
                              const struct batch_stored *stored,
                              round_t round,
                              uint64_t due_us);

/* A header of `author` and `round` names the batch, an open one: it is kept, or missed from now on. ERR_FULL
 * when there is no room. */
enum status batch_table_name(struct batch_table *table,
                             uint32_t *ret_entry,
                             const struct batch_info *info,
                             authority_t author,
                             round_t round,
                             uint64_t fetch_at_us);

/* The row of `ref` in `rows`, a certificate or a signed header of the batch's author, is stored and names it. The newest
 * counts; one of TABLE_PROOFS only when there is none. */
void batch_table_prove(struct batch_table *table,
                       uint32_t entry,
                       const struct vertex_ref *ref,
                       enum core_table rows);

static inline bool batch_table_is_capped(const struct batch_table *table, authority_t author)
{
    return authority_set_has(&table->capped, author);
}

/* True when its author named it for sure: we know a proof, or did it ourselves. */
bool batch_entry_is_proven(const struct batch_entry *entry);

/* This node votes for a header with the batch, or proposes it. If it is held, it counts towards its author's quota until it
 * is forgotten. */
void batch_table_count(struct batch_table *table, uint32_t entry);
struct batch_load batch_table_counted(const struct batch_table *table,
                                      authority_t author,
                                      namespace_t ns);

/* True when its author is broken: it left us more to name again than an honest one can. */
bool batch_table_owes_enough(const struct batch_table *table, uint32_t entry);

/* True when an own header may name this number for the first time: below the lowest one that is sealed here and not
 * ordered, and EXECUTED_WINDOW more. Else its execution would close that one. May look at the whole table. */
bool batch_table_may_begin(struct batch_table *table, uint64_t number);

/* An ordering record took the batch: it is never given up and not named again until it is unpinned.
 * `certified` names of the same batch must come first (batch_table_name). */
void batch_table_pin(struct batch_table *table, uint32_t entry);

/* Its pre-block is made. Forgets the entry when that was the last pin. */
void batch_table_unpin(struct batch_table *table, uint32_t entry);

/* The peer has the own batch. True when this made stake Q (self included). */
bool batch_table_acknowledge(struct batch_table *table, uint32_t entry, authority_t peer);

/* Own bytes acknowledged by stake Q since the last call. */
uint64_t batch_table_take_acked(struct batch_table *table);

/* The batch may be named (again) by us: an own one first of all, another's behind those of others. Not for pinned ones. */
void batch_table_make_nameable(struct batch_table *table, uint32_t entry);

/* The same for another's, at `due_us`, unless it is ordered first. */
void batch_table_rename_later(struct batch_table *table, uint32_t entry, uint64_t due_us);

/* Moves what is due from RENAME to NAMEABLE; returns the next due time or UINT64_MAX. */
uint64_t batch_table_rename_due(struct batch_table *table, uint64_t now_us);

/* Forgets an entry that is not pinned. */
void batch_table_forget(struct batch_table *table, uint32_t entry);

/* The next pre-block waits for this batch: it is asked for sooner, and though as many are as may be. Those may be
 * gone everywhere, and for ever. */
void batch_table_urge(struct batch_table *table, uint32_t entry, uint64_t now_us);

/* The author's stream has brought a batch that was ordered already, whether it was still missing or not: it counts as
 * late until `until_us`. */
void batch_table_note_late(struct batch_table *table, authority_t author, uint64_t until_us);

/* Batches that may be asked for at one time now: BATCH_FETCHES_MIN .. BATCH_FETCHES_MAX. */
uint32_t batch_table_fetches(const struct batch_table *table);

/* The next missing batch to ask for, moved to FETCHING, or BATCH_NONE; and when to come back. */
uint32_t batch_table_fetch_due(struct batch_table *table,
                               uint64_t *ret_deadline_us,
                               uint64_t now_us);

/* Peers to ask this time for an entry just returned by batch_table_fetch_due. */
uint32_t batch_table_fetch_peers(const struct batch_table *table, uint32_t entry);

/* Peer to ask next for the entry: one that signed for holding it, or its author when nobody is known
 * to; then the others, round robin. */
authority_t batch_table_fetch_peer(struct batch_table *table, uint32_t entry);

/* `peer` says that it does not hold the entry: the next is asked at once, so that one round of the committee
 * takes a few message delays when most were wiped. Past that the timers rule, whatever peers say. False, and
 * nothing changes, when the peer was not asked. */
bool batch_table_note_absent(struct batch_table *table,
                             uint32_t entry,
                             authority_t peer,
                             uint64_t now_us);

/* First UNNAMED entry that arrived at or below `round`, or BATCH_NONE. */
uint32_t batch_table_stale_unnamed(const struct batch_table *table, round_t round);

/* First entry of `list` (NAMED, MISSING or FETCHING) that is not pinned and named by rounds at or
 * below `round` only, or BATCH_NONE. A certified or proven one in MISSING has until its due_us to be found in
 * the log; one that is not here is wanted while a certificate or proof of it is above `round`. */
uint32_t batch_table_stale_named(const struct batch_table *table,
                                 enum batch_list list,
                                 round_t round,
                                 uint64_t now_us);

/* A batch sealed here that only headers of `round` or below name and that no certified one names, or
 * that only headers of `ordered_round` or below name, certified or not; or BATCH_NONE. */
uint32_t batch_table_passed_by(const struct batch_table *table,
                               round_t round,
                               round_t ordered_round);

/* What is owed here and not ordered was stored, and is proven by rows, of the returned round and above; at most `round`,
 * where others may follow. Looks at the whole table. */
round_t batch_table_owed(const struct batch_table *table, round_t round);

/* All that is owed now becomes a debt: no header of another member keeps it from being named again, or from being
 * forgotten if it is missing. And whether a debt is still open. Both look at the whole table. */
void batch_table_mark_debts(struct batch_table *table);
bool batch_table_has_debts(const struct batch_table *table, const struct orderer *orderer);

/* True when `author`'s bulk link should not be read: its unnamed share is used up. */
bool batch_table_is_full(const struct batch_table *table, authority_t author);

/* Batches that a pre-block waits for now. */
uint64_t batch_table_missing(const struct batch_table *table);

/* All missing batches, pinned or not. */
uint64_t batch_table_wanted(const struct batch_table *table);

/* True when a batch is missing that one of our own headers references. */
bool batch_table_lacks_own(const struct batch_table *table);

void batch_table_check(const struct batch_table *table);

#endif
