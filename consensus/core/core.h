/* The deterministic node: everything that decides, nothing that does.
 *
 *     event --> core_step --> ordered actions --> the driver performs them
 *
 * One node's consensus is a function of its options, its recovered records and its sequence of
 * events: no clock, socket, file, thread, global or allocation in a step (checked with `nm`). The
 * driver of a real node (consensus/node) and the simulator's (tests/sim) run the same code.
 *
 * The order of the actions is the durability contract: nothing may leave the machine before every
 * PERSIST ahead of it in the list is durable. A driver may group the persists of several steps into
 * one synced write, as long as it holds back everything after them until that write is done.
 *
 * A core may be without its key. It then asks for each signature with an action, which like any other waits for the records
 * ahead of it. So whatever a signer has seen the store knows, and after any crash the core asks for the same again, never
 * for something else in its place.
 *
 * Bad input from a peer never fails a step: it is counted by reason and dropped. What only our own
 * bug can break is a CHECK.
 *
 * Payload bytes do not travel through the core. Batches are known by digest, identity, size and
 * number of transactions; the driver stores them, sends them in bulk, and fetches them when told
 * to.
 *
 * The rules are in docs/spec/. */
#ifndef CONSENSUS_CORE_CORE_H
#define CONSENSUS_CORE_CORE_H

#include "common/format/format.h"
#include "consensus/core/checkpoint.h"
#include "consensus/core/records.h"
#include "consensus/core/short_refs.h"
#include "consensus/core/wire.h"

struct core;

/* ---- options --------------------------------------------------------------------------------- */

/* What each member may have ordered in one namespace (accounts.h). */
struct core_quota {
    uint64_t daily_bytes; /* 0: no limit */
    uint64_t burst_bytes;
};

/* The members that have other quotas than the rest. */
struct core_seats {
    struct authority_set members;
    struct core_quota quotas[NAMESPACES_MAX];
    struct authority_set capped; /* those of them whose quotas have no exception (accounts.h) */
};

/* All times in microseconds. Defaults: core_parameters_default(). */
struct core_parameters {
    struct commit_parameters rule;
    uint32_t lanes;        /* equal at all members of an epoch; more than 1 only with all anchors */
    uint32_t window_scale; /* 1, or `lanes` in an epoch with scaled windows (docs/spec/lanes.md) */
    uint32_t header_bytes; /* limit on the payload of a header; equal at all members of an epoch */
    uint64_t header_delay_us_min; /* least mean time between two own headers */
    uint64_t beat_us;             /* payload is named once in so long (beat.h) */
    uint64_t
        header_delay_us_max; /* longest wait for anchors and stragglers once a quorum is there */
    uint64_t anchor_wait_us_min; /* least adaptive wait for the certificates beyond the quorum */
    uint64_t idle_delay_us;      /* first idle round after the last header; doubles (proposer.h) */
    uint64_t idle_delay_us_max;  /* where that doubling ends; 0: nowhere */
    uint64_t covered_attestation_us; /* so often, attest even what a certificate covers; 0: never */
    uint64_t retry_delay_us;         /* first retransmission delay; doubles up to 5 s */
    uint64_t batch_fetch_us; /* wait for a missing batch's stream; batch_table.h has the rules */
    uint64_t clock_tolerance_ms;              /* headers further in the future than this wait */
    struct core_quota quotas[NAMESPACES_MAX]; /* equal at all members of an epoch */
    struct core_seats seats;                  /* the same */
    uint64_t disk_bytes; /* that this member may fill, for its round limit (fullness.h); 0: none */
};

struct core_parameters core_parameters_default(void);

/* One line of the core's own trace: a decision in plain numbers, rendered by core_trace_text. */
struct core_trace;
typedef void core_tracer(void *context, const struct core_trace *trace);

struct core_options {
    const struct committee *committee; /* outlives the core */
    authority_t self;
    struct secret_key key;
    bool has_signer; /* the secret half of `key` is any secret, and signs nothing */
    struct core_parameters parameters;
    namespace_t last_namespace;
    struct digest network; /* of the first committee; needed only with namespaces */
    /* The handovers that began this epoch. Index 0: it is the first epoch of that namespace. */
    struct preblock after[NAMESPACES_MAX];
    /* 0, except in a migrated epoch (consensus/migration/README.md). `after` is its last old pre-block then. */
    round_t genesis_round;
    bool rejoin;       /* the store was lost: sign nothing until the floor is known (rejoin.c) */
    bool checks_store; /* store_check.c; false only where a test knows that the key has never run */
    core_tracer *tracer; /* may be NULL */
    void *tracer_context;
};

/* ---- events ---------------------------------------------------------------------------------- */

enum core_event_kind {
    CORE_EVENT_START,   /* every record was recovered; begin (or begin to rejoin) */
    CORE_EVENT_TIMER,   /* core_deadline_us() has come */
    CORE_EVENT_MESSAGE, /* a frame body from a peer's control link, or NO_BATCH from its bulk link */
    CORE_EVENT_PEER_UP,      /* a peer's control link came up */
    CORE_EVENT_PEER_DOWN,    /* it went down */
    CORE_EVENT_BATCH_STORED, /* a batch is durable here: own, received, fetched, or found in the log
                              */
    CORE_EVENT_BATCH_LOST,   /* a stored batch has rotted, and no peer has it */
    CORE_EVENT_SIGNED,       /* the answer to a SIGN, with its `message` */
};

struct core_event {
    enum core_event_kind kind;
    uint64_t now_us;       /* monotonic clock; never goes back */
    uint64_t wall_ms;      /* wall clock, ms since the Unix epoch; may jump */
    uint32_t slower;       /* doublings of beat_us (and of the pace), while processors are short */
    uint64_t batch_due_us; /* no header is made before: a batch for it is being stored */
    const uint64_t
        *reports; /* by namespace: items of its bridge's log that are final on L1; NULL: none */
    struct digest
        wish; /* root of the change that this member would end the epoch with; zeros: none */
    struct digest
        approved;  /* root of the decided change, if this member holds a valid motion for it */
    uint32_t full; /* a bit for each namespace that is over its quota here (fullness.h) */
    bool
        has_lossy_links; /* they carry little, so a late batch is not requested early (pacing/throttle.h) */
    bool may_skip; /* if far behind, start from a checkpoint even though peers have the rounds */
    bool
        is_paused; /* make no header, give no new vote, and do not become ready; catching up goes on */
    authority_t peer;                  /* MESSAGE, PEER_UP, PEER_DOWN: who */
    struct bytes message;              /* MESSAGE; alive until the step returns */
    const struct signature *signature; /* SIGNED; NULL: refused, which costs that one alone */
    struct {                           /* BATCH_STORED; BATCH_LOST: the digest */
        struct batch_info info; /* the identity is that in its bytes, of a member in this epoch */
        uint32_t bytes;         /* canonical size */
        uint32_t transactions;  /* counted by the driver with batch_validate */
        namespace_t namespace;  /* the driver refuses any that the epoch lacks */
        bool streamed;          /* came on its author's bulk stream (not fetched, not found) */
        bool written;           /* just now, so it counts towards a quota */
        bool sealed; /* by this node, now or before it started: in the order of their numbers */
    } batch;
};

/* ---- actions --------------------------------------------------------------------------------- */

enum core_action_kind {
    CORE_ACTION_PERSIST,            /* put key -> value in table */
    CORE_ACTION_ERASE,              /* delete key; same durability as a PERSIST */
    CORE_ACTION_ERASE_BELOW,        /* delete every key of table below `key` */
    CORE_ACTION_SEND,               /* message to peer on its control link */
    CORE_ACTION_BROADCAST,          /* message to every other member */
    CORE_ACTION_SERVE_CERTIFICATES, /* answer peer from TABLE_CERTIFICATES: `refs` */
    CORE_ACTION_SERVE_RANGE,   /* answer peer with certificates of rounds > `round`, ascending */
    CORE_ACTION_SERVE_PROOF,   /* answer peer with `refs[0]` from `table`: wire_proof_body */
    CORE_ACTION_SERVE_RECORDS, /* answer peer with ordering record `index` from byte `offset` on, and
                                  those before it (wire_record_body) */
    CORE_ACTION_LOOK_UP_BATCH,     /* is `digest` in the local batch log? then BATCH_STORED */
    CORE_ACTION_FETCH_BATCH,       /* ask peer's bulk link for `digest` */
    CORE_ACTION_ACKNOWLEDGE_BATCH, /* tell the author `peer` that `digest` is durable here */
    CORE_ACTION_BATCH_CERTIFIED,   /* own batch `digest` is in a certified header, durable here */
    CORE_ACTION_BATCH_DROPPED, /* nothing live names `digest`: forget it, if it is not executed */
    CORE_ACTION_DELIVER,       /* pre-block `index`, made and durable: `record` */
    CORE_ACTION_CERTIFY,       /* pre-block `index` has its certificate: `message` is the quorum */
    CORE_ACTION_READY,         /* rejoin or first sync is over */
    CORE_ACTION_RESTART, /* the store holds another history now, from a checkpoint: when that is
                            durable, build the core anew from it, as after a start */
    CORE_ACTION_SIGN, /* `message`: scope u8 | header, vote list, pre-block or checkpoint of `digest` */
    CORE_ACTION_CUT_PEER, /* `reason`: close the peer's link */
    CORE_ACTION_ALARM,    /* `reason`: stop the process; something impossible was seen */
};

/* Memory of every pointer belongs to the core and is valid until the next step. */
struct core_action {
    enum core_action_kind kind;
    authority_t peer;
    enum core_table table;
    struct bytes key;
    struct bytes value;
    struct bytes message; /* SEND, BROADCAST: a frame body for consensus/core/wire.h */
    struct digest digest;
    round_t round;
    uint64_t index;  /* of a pre-block: tagged */
    uint32_t offset; /* SERVE_RECORDS */
    const struct vertex_ref *refs;
    size_t refs_count;
    const struct preblock *preblock; /* DELIVER: the header; its record is the PERSIST before it */
    struct bytes record;             /* DELIVER: bytes of the pre-block record */
    const char *reason;              /* ALARM, CUT_PEER: a constant text */
};

struct core_actions {
    const struct core_action *items;
    size_t count;
};

/* ---- life ------------------------------------------------------------------------------------ */

/* Bytes of memory a core with these options needs. */
size_t core_bytes(const struct core_options *options);

/* Builds a core in `memory`: core_bytes(options) bytes, 64-byte aligned, ZERO-FILLED (fresh from
 * mmap or calloc; most of it is never touched), owned by the caller. ERR_CONFIG when self is not a
 * member or the key is not that member's. Nothing to close. */
enum status core_init(struct core **ret_core, void *memory, const struct core_options *options);

/* Recovery, before START: for each table in enum order, the driver asks where to begin and then
 * feeds every record from there on in key order. `ret_key` takes CORE_KEY_BYTES_MAX bytes; returns
 * the length of the first key wanted, 0 for all, or SIZE_MAX when nothing of the table is wanted.
 */
size_t core_recover_first(const struct core *core, enum core_table table, uint8_t *ret_key);

/* Takes one recovered record. ERR_CORRUPT: the store must not be used. */
enum status core_recover(struct core *core,
                         enum core_table table,
                         struct bytes key,
                         struct bytes value);

/* One event in, the ordered actions out. The actions are valid until the next call. */
struct core_actions core_step(struct core *core, const struct core_event *event);

/* When the core wants a TIMER event, on the clock of core_event.now_us; UINT64_MAX: never. May be
 * in the past: then there is more work to do right now (a long catch-up is cut into several steps).
 */
uint64_t core_deadline_us(const struct core *core);

/* The highest round with a certificate quorum in the DAG. */
round_t core_quorum_round(const struct core *core);

/* The highest round of a DAG header or vote that came from this member, unless it was far ahead of ours or long before
 * our start. It rises for as long as the member takes part, even if it is too slow for its vertices to be ordered. */
round_t core_heard_round(const struct core *core, authority_t member);

/* The round of the newest pre-block that was made since the start, in any namespace; 0: none. */
round_t core_made_round(const struct core *core);

/* The member's newest agreement in any namespace. Valid until the next step. */
const struct agreement *core_agreement(const struct core *core, authority_t member);

/* Where rounds take longer than beats: when the next own header is made, by the median of the last rounds. A batch
 * that is durable by then is a round sooner. UINT64_MAX: rounds are short, or none is under way. */
uint64_t core_header_expected_us(const struct core *core);

/* Walks every cross-module invariant; a broken one is a failed CHECK. */
void core_check(const struct core *core);

/* ---- looking in ------------------------------------------------------------------------------ */

/* Why peers' input was refused; counted per reason. */
#define CORE_REFUSAL_TABLE(X) \
    X(MALFORMED)              \
    X(UNKNOWN_KIND)           \
    X(UNKNOWN_AUTHORITY)      \
    X(EPOCH)                  \
    X(SIGNATURE)              \
    X(DUPLICATE)              \
    X(STALE)                  \
    X(AHEAD)                  \
    X(PARENTS)                \
    X(TIMESTAMP)              \
    X(EQUIVOCATION)           \
    X(UNSOLICITED)            \
    X(FULL)
enum core_refusal {
#define CORE_REFUSAL_ENUM(name) REFUSED_##name,
    CORE_REFUSAL_TABLE(CORE_REFUSAL_ENUM)
#undef CORE_REFUSAL_ENUM
        CORE_REFUSALS
};

/* Its pre-blocks and reports are those of namespace 0. */
struct core_status {
    round_t round;        /* of the newest own header */
    round_t quorum_round; /* highest round with a certificate quorum in the DAG */
    round_t anchor_round; /* last one whose anchors are ordered */
    round_t gc_round;
    round_t floor;            /* nothing is signed at or below it (rejoin) */
    round_t peer_round;       /* highest certified round a peer has claimed or shown */
    uint64_t preblock_index;  /* last pre-block made */
    uint64_t certified_index; /* last pre-block with a certificate */
    uint64_t handover_index;  /* the last one of the epoch, once it is made; else 0 */
    uint64_t network_index;   /* last one that peers of stake V claim to have made, or a certificate
                                   names; at least preblock_index */
    uint64_t others_lag;      /* the largest such lead in a namespace above 0 */
    uint64_t report;          /* items of the bridge's log seen final, */
    uint64_t delayed;         /* and ordered */
    uint64_t checkpoint;      /* round of the newest final one; 0: none */
    uint64_t slots[COMMIT_HOWS]; /* decided since start, by enum commit_how */
    uint64_t certificates;       /* accepted into the DAG since start */
    uint64_t vote_checks;        /* signatures of lists and headers checked for them */
    uint64_t vote_lists;         /* own ones signed since start */
    uint64_t suspended;          /* certificates waiting for parents now */
    uint64_t missing_batches;    /* batches that a pre-block waits for now */
    uint64_t wanted_batches;     /* those, and the ones that a DAG header waits for */
    uint64_t unnamed_bytes;      /* own batches not yet named, bytes */
    uint64_t unordered_bytes;    /* own payload certified but not ordered, bytes */
    uint32_t lanes;
    uint32_t schedule_window; /* ordering records for which a fault counts */
    uint64_t
        trip_us; /* from an own header to the quorum of its round: the shortest of the last 16 */
    uint64_t beat_ms; /* as long as it is now */
    uint64_t refusals[CORE_REFUSALS];
    uint64_t quota_waits;     /* headers that waited for an author's quota, since start */
    uint64_t clock_waits;     /* headers of the future that waited for our clock, since start */
    uint64_t clock_ahead_ms;  /* how far the newest of them was ahead of it ... */
    authority_t clock_author; /* ... and whose it was */
    uint64_t clock_fast_ms;   /* our clock ahead of the others', as headers that nobody took show */
    bool ready;
    bool syncing;
};

void core_get_status(const struct core *core, struct core_status *ret_status);

/* The same for the chain of any namespace of the epoch. */
struct chain_status {
    uint64_t made;
    uint64_t certified;
    uint64_t handover;
    uint64_t network;
    uint64_t delayed;
};
struct chain_status core_chain_status(const struct core *core, namespace_t ns);

/* True when an honest peer lacks the batch that the next pre-block waits for, or this node lacks one of its own headers'
 * batches. It walks all missing batches. */
bool core_suspects_loss(const struct core *core);

/* A header that a vote list names; NULL when its round is too long ago. Valid until the next step. */
const struct header *core_get_header(const struct core *core, const struct vertex_ref *ref);

/* How far the end of the epoch is, by the records ordered here. */
const struct closing *core_closing(const struct core *core);

/* True once the epoch's last pre-block is certified: then it, and its certificate. */
bool core_get_handover(const struct core *core,
                       namespace_t ns,
                       struct preblock *ret_last,
                       struct quorum *ret_quorum);

/* True when the batch would be executed if it were ordered now; false for ever after. */
bool core_is_open(const struct core *core, const struct batch_id *id);

/* The executed numbers of all members, by index. */
const struct executed *core_executed(const struct core *core);

/* The last pre-block that was made, or from which the core started. */
const struct preblock_chain *core_chain(const struct core *core, namespace_t ns);

/* True when the batch is held already, or will never be executed any more and no pre-block waits for it. */
bool core_is_useless(const struct core *core, const struct batch_info *batch);

/* False when another member's batch must not be written to the log, because too many were that are not ordered. It is
 * fetched again if a header needs it. Always true for an ordered batch. */
bool core_may_store(const struct core *core,
                    const struct batch_info *batch,
                    uint32_t bytes,
                    bool streamed);

/* A bit for each namespace in which this member must admit nothing. */
uint32_t core_refused_namespaces(const struct core *core);

/* What this member may order in an average round, because its disk or others' are small; 0: no limit. */
uint64_t core_round_limit_bytes(const struct core *core);

struct core_quota core_own_quota(const struct core *core, namespace_t ns);

/* What this member's executed batches have used of its burst, as of the last step. */
uint64_t core_used_bytes(const struct core *core, namespace_t ns);

/* Own batches sealed from now on have higher numbers than this, and than any that the batch log holds. */
uint64_t core_last_number(const struct core *core);

/* True while the bulk link from `author` should not be read: UNNAMED_BATCH_BYTES_MAX of its batches are
 * held that no header names yet. */
bool core_is_full(const struct core *core, authority_t author);

/* ---- trace ----------------------------------------------------------------------------------- */

#define CORE_TRACE_TABLE(X)                      \
    X(PROPOSED, "proposed header")               \
    X(VOTED, "voted for")                        \
    X(CERTIFIED, "certified")                    \
    X(SUSPENDED, "suspended")                    \
    X(SLOT_DIRECT, "slot direct")                \
    X(SLOT_FAST, "slot fast")                    \
    X(SLOT_INDIRECT, "slot indirect")            \
    X(SLOT_SKIPPED, "slot skipped")              \
    X(ORDERED, "ordered round")                  \
    X(PREBLOCK, "pre-block")                     \
    X(PREBLOCK_CERTIFIED, "pre-block certified") \
    X(EQUIVOCATION, "equivocation by")           \
    X(SYNC, "range sync from")                   \
    X(FETCH, "fetch batch from")                 \
    X(REFUSED, "refused message from")           \
    X(REJOINED, "rejoined above")                \
    X(CHECKPOINT, "checkpoint final")            \
    X(RESTORED, "starts again from checkpoint")  \
    X(FORGOTTEN, "rejoins, for a signature of")
enum core_trace_kind {
#define CORE_TRACE_ENUM(name, text) TRACE_##name,
    CORE_TRACE_TABLE(CORE_TRACE_ENUM)
#undef CORE_TRACE_ENUM
        CORE_TRACES
};

struct core_trace {
    enum core_trace_kind kind;
    uint64_t now_us;
    authority_t author;
    round_t round;
    uint64_t value; /* index, stake, count or reason, by kind */
    struct digest digest;
};

/* Renders a trace as one stable line without newline, NUL-terminated, at most `len` bytes: time in
 * ms, words of CORE_TRACE_TABLE, author@round, value, first 8 hex digits of the digest. */
void core_trace_text(char *ret, size_t len, const struct core_trace *trace);

#endif
