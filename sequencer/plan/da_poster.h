/* What to post into the inbox, and when: a state machine over certified pre-blocks and the rollup's state. Time
 * is L1 levels, the cursor is the rollup's state at a head, and nothing is remembered beyond the process, so a
 * sequencer that starts anew, or a second one beside it, continues where the rollup is.
 *
 *   - Payload goes together with its headers (da_plan.h).
 *   - There is one POST per level, of at most K operations for K batching keys, or as many as a block takes.
 *   - At most 2 K operations of bytes are outstanding: posted and not shown.
 *   - A message that is not shown 3 levels after posting is asked for. Unknown: posted again. In the batcher's
 *     queue: counts as posted now. Injected, but not included 5 levels after posting: posted again. Included: posted
 *     again when 3 levels later it is still not shown. A page that is posted again has attempt + 1; a POST that repeats
 *     a header has drop_duplicate off.
 *   - Nothing follows a handover until the state at head has applied it: the kernel would drop it.
 *   - Heads may go back (a reorganisation): all above is decided from the state at the last head.
 *   - Several sequencers take turns: slots.h.
 *
 * Pure: no clock, no I/O. sequencer/plan/README.md. */
#ifndef SEQUENCER_PLAN_DA_POSTER_H
#define SEQUENCER_PLAN_DA_POSTER_H

#include "common/tezos/tezos.h"
#include "sequencer/plan/da_batch.h"

/* Messages of one POST. */
#define DA_POST_MESSAGES_MAX 1024u

/* Bytes, and number of pre-blocks, held at once; what is beyond is fetched again later. Payload in slots takes
 * eight levels from consensus to being final: at 5 MB/s these are 240 MB. */
#define DA_WINDOW_BYTES_MAX     (256u * 1024u * 1024u)
#define DA_WINDOW_PREBLOCKS_MAX 32768u

#define DA_SHOWN_LEVELS         3 /* from included to shown */
#define DA_INCLUDED_LEVELS      5 /* from posting to included */

struct da_poster_options {
    uint8_t address[DA_ADDRESS_BYTES];
    uint32_t batching_keys; /* K >= 1 */
    uint32_t sequencers;    /* S >= 1 */
    uint32_t self;          /* 0 .. S-1 */
    uint64_t window_bytes;  /* 0: DA_WINDOW_BYTES_MAX */
};

struct da_poster;

struct da_poster *da_poster_new(const struct da_poster_options *options); /* never NULL */
void da_poster_free(struct da_poster *poster);                            /* NULL is fine */

/* Drops the window: the next pre-block added may have any index. */
void da_poster_reset(struct da_poster *poster);

/* Adds the pre-block after the last one (checked); takes it. */
void da_poster_add(struct da_poster *poster, struct da_preblock *preblock);
bool da_poster_is_full(const struct da_poster *poster);

/* True when the window has enough room to read pre-blocks again after it was full. */
bool da_poster_wants_more(const struct da_poster *poster);

/* True when the rollup needs pre-blocks before the window: reset it and read them again. */
bool da_poster_needs_earlier(const struct da_poster *poster);

/* True when the kernel takes only segments, and none reaches from its last header to a certificate. */
bool da_poster_is_at_gap(const struct da_poster *poster);

/* Index that the next pre-block must have; 0: any. */
uint64_t da_poster_next(const struct da_poster *poster);

/* A pre-block of the window, NULL when it is not there. */
const struct da_preblock *da_poster_get(const struct da_poster *poster, uint64_t index);

/* Before da_poster_head: the indexes under /certified at that head. Sorts them. */
void da_poster_unconnected(struct da_poster *poster, uint64_t *indexes, size_t count);
bool da_poster_has_header(const struct da_poster *poster, uint64_t index);

/* What the rollup's state at a head says. */
struct da_head {
    int32_t level;
    uint64_t accepted;
    uint64_t applied;
    uint64_t finalized; /* applied, in the state of the finalized block */
};
void da_poster_head(struct da_poster *poster, const struct da_head *head);

/* Pre-blocks whose /pages/N the poster wants to know at this head, ascending; at most `max`. */
uint32_t da_poster_wanted(const struct da_poster *poster, uint64_t *ret_indexes, uint32_t max);

/* The pages of pre-block `index` that the state at head has. */
void da_poster_shown(struct da_poster *poster,
                     uint64_t index,
                     const struct digest *digests,
                     uint32_t count);

/* Whether the last state looked at had this page of the pre-block. */
bool da_poster_is_shown(const struct da_poster *poster, uint64_t index, uint32_t page);

/* ---- posting --------------------------------------------------------------------------------- */

/* A message by what it carries, so that answers that come late find it, or find it gone. */
struct da_message {
    enum da_tag tag;
    uint32_t bytes;  /* in an operation */
    uint64_t number; /* among those that were posted; 0 in a plan */
    uint64_t first;  /* pre-blocks */
    uint64_t index;  /* the last of them */

    /* Of a page. */
    uint32_t page;
    uint8_t attempt;

    /* Of a bundle. */
    bool has_certificate;
    bool is_revealed;      /* it has only the last header, and the kernel reveals the others */
    uint64_t payload_last; /* small pre-blocks up to this one come with their batches */
};

struct da_post {
    struct da_message messages[DA_POST_MESSAGES_MAX];
    uint32_t count;
    int32_t level;       /* of the head that it was planned at */
    bool drop_duplicate; /* off when a header is posted again: it may be the same message */
};

/* How headers reach the kernel. At first: in segments. */
enum da_headers {
    DA_HEADERS_SEGMENTS, /* posting format 1, in every mode */
    DA_HEADERS_BUNDLES,
    DA_HEADERS_IN_SLOTS,
    DA_HEADERS_REVEALED,
};
void da_poster_set_headers(struct da_poster *poster, enum da_headers headers);

/* The size of an operation, from the next plan on. At first: the assumed one. */
void da_poster_set_inbox(struct da_poster *poster, struct tezos_inbox inbox);

/* Sends these pre-blocks through the inbox, whoever has the turn: they are too small for a slot. */
void da_poster_route(struct da_poster *poster, uint64_t first, uint64_t last);
bool da_poster_uses_inbox(const struct da_poster *poster, uint64_t index);

/* Pages go through the inbox up to this pre-block only; others come in another way. At first: all. */
void da_poster_set_inbox_last(struct da_poster *poster, uint64_t last);

/* Headers go up to this pre-block only: the pages of later ones are not where the rollup reveals them from. At first: all. */
void da_poster_set_segments_last(struct da_poster *poster, uint64_t last);

/* What is to be posted now; count 0: nothing, or this level's POST was made. */
void da_poster_plan(struct da_poster *poster, struct da_post *ret_post);

/* Writes a message of a plan into `ret` (INBOX_MESSAGE_BYTES_MAX bytes); its length. Between the plan and this
 * nothing else may be called. */
size_t da_poster_write(const struct da_poster *poster,
                       uint8_t *ret,
                       const struct da_message *message);

/* The POST was taken; `ids` names the messages for da_poster_status. A POST that failed is not told: the next plan is
 * the same or better. */
void da_poster_posted(struct da_poster *poster,
                      const struct da_post *post,
                      const struct digest *ids);

enum da_status {
    DA_STATUS_UNKNOWN,
    DA_STATUS_QUEUED,
    DA_STATUS_INJECTED,
    DA_STATUS_INCLUDED, /* at `level` */
};

/* Messages whose status must be asked for at this head; at most `max`. */
uint32_t da_poster_late(const struct da_poster *poster,
                        struct da_message *ret_messages,
                        struct digest *ret_ids,
                        uint32_t max);
void da_poster_status(struct da_poster *poster,
                      const struct da_message *message,
                      enum da_status status,
                      int32_t level);

/* ---- figures --------------------------------------------------------------------------------- */

struct da_figures {
    uint64_t first;             /* of the window; 0: empty */
    uint64_t next;              /* after its last */
    uint64_t window_bytes;      /* held in memory */
    uint64_t outstanding_bytes; /* posted and not shown, as operations count them */
    uint64_t left_bytes;        /* not shown: what the window still has to put on L1 */
    uint64_t messages_posted;
    uint64_t bytes_posted;
    uint64_t messages_again; /* of those, posted before */
};
void da_poster_figures(const struct da_poster *poster, struct da_figures *ret_figures);

#endif
