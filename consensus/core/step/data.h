/* struct core: the state of all modules. state.h lists the files that work on it. */
#ifndef CONSENSUS_CORE_STEP_DATA_H
#define CONSENSUS_CORE_STEP_DATA_H

#include "consensus/core/accounts.h"
#include "consensus/core/action_list.h"
#include "consensus/core/attestor.h"
#include "consensus/core/batch_table.h"
#include "consensus/core/beat.h"
#include "consensus/core/certifier.h"
#include "consensus/core/checkpointer.h"
#include "consensus/core/core.h"
#include "consensus/core/fullness.h"
#include "consensus/core/pending.h"
#include "consensus/core/prefetch.h"
#include "consensus/core/proposer.h"
#include "consensus/core/records.h"
#include "consensus/core/synchronizer.h"
#include "consensus/core/voter.h"
#include "consensus/core/wire.h"
#include "consensus/order/orderer.h"

/* Of the pre-blocks of one round the last is attested, and those whose index this divides: followers and the rollup take
 * only 20 under one certificate. */
#define CORE_ATTEST_EVERY 8u

/* An unknown header that votes name is asked for after this: it is usually under way. */
#define CORE_HEADER_ASK_US 30000u

/* Names of one WANT that are answered (STORAGE_KEYS_MAX). */
#define CORE_SERVE_NAMES 256u

/* What a peer may have read for it. Each certificate or proof that it names, and each range, uses up some of its
 * time, of which it has CORE_READ_US_MAX in advance: 4,000 names a second and 2,000 at once, or 50 ranges and 25. */
#define CORE_NAME_US     250u
#define CORE_RANGE_US    20000u
#define CORE_READ_US_MAX 500000u

/* Who asks on so many times without having any time left is cut: to refuse costs, too. */
#define CORE_READ_REFUSALS_MAX 100u

/* Least time between two checkpoints sent to one peer whose signature came late. */
#define CORE_PROVE_US 1000000u

/* A checkpoint that is needed is asked for this often, each time of another peer. */
#define CORE_RESTORE_RETRY_US 2000000u

/* A node that wants to skip fetches no batch for so long: the time to ask five peers for a checkpoint. */
#define CORE_SKIP_PAUSE_US (5u * CORE_RESTORE_RETRY_US)

/* An own batch that is missing is in the own log, or the store was lost: no stream will bring it, and who lost its store
 * should have all again soon. */
#define CORE_LOOK_UP_US 50000u

/* Answers to WANT_PROOF that one peer may still give: each is checked. */
#define CORE_PROOFS_DUE_MAX (4u * HEADER_ADOPTED_MAX)

/* A header without a certificate so many rounds below the quorum round is taken for passed by. */
#define CORE_PASSED_ROUNDS 2u

/* A batch below this size makes no link lag: its acknowledgement leaves with our next header or votes, or after so
 * long, or when so many wait. While the beat is stretched that of any batch does. */
#define CORE_ACK_BYTES (64u * 1024u)
#define CORE_ACK_US    20000u
#define CORE_ACKS_MAX  AUTHORITIES_MAX

/* Evidence rows of one author since the start: one is proof enough, and it can make one per round. */
#define CORE_EVIDENCE_ROWS_MAX 16u

/* What waits for a quota is judged again so often. */
#define CORE_QUOTA_RECHECK_US 250000u

/* A round is overdue when it has no quorum so long after the own header, beyond the usual retransmission delay. */
#define CORE_QUOTA_OVERDUE_US 1000000u

/* After so long it is stalled, and no quota applies to its headers. */
#define CORE_QUOTA_STALLED_US 5000000u

/* "Author not known" in a WANT. */
#define CORE_AUTHOR_UNKNOWN UINT16_MAX

/* A header that waits for our vote: the first of its slot. */
struct core_candidate {
    round_t round;
    authority_t author;
    uint8_t verdict;     /* enum vote_verdict when last judged */
    uint32_t wants;      /* doublings of the wait between two questions for what it lacks */
    uint64_t want_at_us; /* the next question */
};

/* Votes of ours that are in no list yet. */
struct core_list {
    round_t round; /* 0: none */
    uint64_t due_us;
};

struct core_rejoin {
    bool active; /* the floor is not known yet */
    uint64_t nonce;
    struct authority_set answered;
    round_t highest;
};

struct core_store_check {
    bool is_open; /* no quorum has answered: no new vote is given, and no header made */
    bool
        may_rejoin; /* nothing since the start has relied on the store: no signature and no client */
    struct authority_set answered; /* with this member */
    round_t highest;               /* that an answer has proved */
};

/* A start from a checkpoint under way (restore.c). */
struct core_restore {
    struct checkpoint_proof target; /* round 0: none */
    uint64_t next;                  /* of the ordering record wanted */
    struct digest expected;         /* its digest */
    uint32_t have;                  /* bytes of it in `record` */
    uint32_t total;                 /* of it, known with the first part */
    uint8_t *record;
    size_t capacity;
    authority_t peer;             /* asked last; only its answers count */
    struct digest lacked;         /* a batch that the next pre-block waits for */
    struct authority_set lacking; /* peers that said they do not have it */
    uint32_t turn;                /* who is asked next */
    uint64_t due_us;              /* when somebody else is asked */
    bool may_skip;                /* of the last event */
    uint64_t pause_end_us;        /* 0: there was no pause since a checkpoint became final */
};

/* The pre-blocks of one namespace. Its indexes are not tagged. */
struct chain {
    struct preblock_chain head;
    struct attestor attestor;
    uint64_t attested;      /* last pre-block signed, or given to the signer, since the start */
    uint64_t covered_at_us; /* no attestation of a covered pre-block is made before */
    round_t made_round;     /* of the last pre-block made since the start; 0: none */
    uint64_t report;        /* of the last event */
    uint64_t attest_at_us;  /* when the newest attestation is sent again */
    uint64_t attest_delay_us;
    uint64_t attest_index;     /* pre-block that the two times are about */
    uint64_t stored_made;      /* as in META_PREBLOCK */
    uint64_t stored_certified; /* recovery only */
    bool meta_certified_dirty;
};

static inline uint64_t chain_tagged(const struct chain *chain, uint64_t index)
{
    return tagged(chain->head.namespace, index);
}

struct core {
    struct core_options options;
    const struct committee *committee;
    authority_t self;
    uint64_t now_us;
    uint64_t wall_ms;
    bool started;
    bool halted;   /* an alarm was raised: nothing is signed or ordered any more */
    bool replaced; /* the store holds another history: no step does anything any more */

    struct dag *dag;
    struct orderer *orderer;
    struct batch_table batches;
    struct certifier certifier;
    struct voter voter;
    struct proposer proposer;
    struct digest wish;     /* of the last event */
    struct digest approved; /* likewise */
    bool knows_debts;       /* batch_table_mark_debts was called */
    uint64_t batch_due_us;  /* of the event */
    struct beat beat;
    struct accounts accounts;
    struct fullness fullness;
    uint64_t full; /* of the last event, and the round limits that the disk needs */
    uint64_t fullness_due_us;
    round_t refunded_round; /* core_refund_overdue */
    struct synchronizer synchronizer;
    struct prefetch prefetch;
    struct checkpointer checkpointer;
    struct chain *chains; /* by namespace */
    struct chain *chains_end;
    struct core_rejoin rejoin;
    struct core_store_check check;
    struct core_restore restore;

    round_t floor;            /* nothing is signed at or below it */
    struct header own_header; /* newest, round 0: none */
    struct signature own_signature;
    struct digest own_digest;
    struct header proposal;   /* waits for the signer; round 0: none */
    struct certificate proof; /* of the highest round verified here; round 0: none */

    round_t start_round;                    /* core_quorum_round at the start */
    round_t heard_rounds[AUTHORITIES_MAX];  /* core_heard_round */
    uint8_t evidence_rows[AUTHORITIES_MAX]; /* written since the start, by author */

    struct core_candidate *candidates; /* CERTIFIER_ROUNDS x count */
    uint32_t candidates_count;
    bool candidates_dirty;                    /* something they wait for may have come */
    struct core_list lists[CERTIFIER_ROUNDS]; /* by round */
    uint64_t lists_due_us;                    /* none is due before */
    round_t
        passed_round; /* what we voted for up to it has a certificate, or its signature was checked */

    struct batch_info acks[CORE_ACKS_MAX]; /* durable here, and their authors not told yet */
    uint32_t acks_count;
    uint64_t acks_due_us;

    struct pending pending;
    struct batch_size *sizes; /* of the record being cut */
    struct preblock_cutter cutter;
    uint64_t cut; /* round of the last record whose pre-blocks are made */
    round_t owed; /* rows of headers and certificates below prove nothing that we owe; stored */
    uint64_t clock_fast_ms; /* how far our wall clock is ahead of the others' (propose.c) */
    round_t clock_round;    /* own headers up to it were made before that was last corrected */
    uint64_t own_number;    /* highest number that a stored header of ours gave to a batch */
    uint32_t *proofs_due;   /* per peer: answers to WANT_PROOF that may still come */

    uint64_t *read_us;       /* per peer: until when what was read for it uses up its time */
    uint32_t *read_refusals; /* per peer: since it had all of its time */
    uint64_t *
        proved_us; /* per peer: when it was sent our newest checkpoint last, for its late signature */
    uint64_t retry_at_us;
    uint64_t retry_delay_us;
    uint64_t header_ask_at_us;
    round_t release_round; /* letting suspended certificates in was cut here; UINT64_MAX: not */
    bool dag_dirty;        /* the commit rule may have something new */
    bool more_work;        /* the step was cut */
    bool broadcasts;       /* the step sends something to everybody */
    bool ready;
    bool is_paused; /* of the last event */
    bool meta_preblock_dirty;
    bool meta_quota_dirty;
    uint64_t deadline_us;

    struct action_list actions;

    struct {
        uint64_t slots[COMMIT_HOWS];
        uint64_t certificates;
        uint64_t lists;
        uint64_t refusals[CORE_REFUSALS];
        uint64_t quota_waits;
        uint64_t clock_waits;
        uint64_t clock_ahead_ms;
        authority_t clock_author;
    } counts;

    struct { /* recovery only */
        uint64_t ordering_last;
    } stored;
};

/* NULL when the epoch has no such namespace. */
static inline struct chain *core_find_chain(const struct core *core, namespace_t ns)
{
    return ns <= core->options.last_namespace ? &core->chains[ns] : NULL;
}

#endif
