/* The parts of a node. */
#ifndef CONSENSUS_NODE_INTERNAL_H
#define CONSENSUS_NODE_INTERNAL_H

#include <event2/event.h>
#include <limits.h>
#include <pthread.h>

#include "common/http/http.h"
#include "common/membership/membership.h"
#include "common/timer.h"
#include "consensus/history/history.h"
#include "consensus/node/driver/outbox.h"
#include "consensus/node/epochs/marks.h"
#include "consensus/node/l1/backlog.h"
#include "consensus/node/l1/bridge_watch.h"
#include "consensus/node/node.h"
#include "consensus/node/pacing/hush.h"
#include "consensus/node/pacing/sealing.h"
#include "consensus/node/pacing/tempo.h"
#include "consensus/node/status/readiness.h"
#include "consensus/node/status/snapshot.h"
#include "consensus/signer/signer.h"
#include "consensus/worker/worker.h"

/* Headers that wait for our clock (core_status.clock_waits). */
struct clock_watch {
    uint64_t waits;     /* seen */
    uint64_t seen_us;   /* when there was a new one */
    uint64_t logged_us; /* 0: never */
};

/* Storage answers and API requests taken per wake-up, so that the mesh is not kept waiting. */
#define TAKE_MAX 256

/* What a member has of one epoch. It runs while it has a core, and is freed when its store has passed to `past`. */
struct epoch {
    struct node *node;
    struct epoch *next; /* that is here */
    uint64_t number;
    struct committee_file file;
    struct seat seat;
    const struct handover *begin; /* NULL: it is the first */
    const struct handover *end;   /* NULL: not known yet */
    char directory[PATH_MAX];
    size_t rule; /* its place in commit_rule_names */

    struct committee linked; /* the mesh's: the file's, with the network keys */
    uint64_t linked_as;      /* of this epoch, */
    uint64_t linked_before;  /* as they were found when this was marks.next */

    void *core_memory;
    size_t core_bytes;
    struct core *core;
    struct storage *storage;
    round_t round; /* as the storage was told */
    struct storage_client *client;
    struct mesh *mesh;
    struct worker *worker;
    struct serve *serve;
    struct backfill *backfill;
    struct recertify *recertify;
    struct late_attest *late;
    struct signer_line *late_signer; /* NULL: nothing was asked */
    struct outbox *outbox;
    struct signer_line *signer; /* NULL: nothing was asked */

    struct event *timer; /* core_deadline_us */
    struct sealing sealing;
    struct event *seal_timer; /* sealing.seal_us */
    struct buffer *parked;    /* an attestation of ours; NULL: none */
    struct event *park_timer; /* sends it */
    struct hush hush;
    struct event *hush_timer; /* hush.until_us */
    struct event *turn_end;   /* submits the turn's store batch */
    struct event *storage_in; /* answers of the storage thread */

    struct store_batch *batch; /* PERSISTs of this turn */
    uint64_t batch_since_us;   /* when its first record came */
    bool batch_awaited;        /* the outbox holds something urgent for it */
    uint64_t token;            /* of that batch; commits are numbered from 1 */
    uint64_t durable;          /* highest commit known durable */

    /* Its durable pre-blocks. */
    uint64_t oldest;
    uint64_t made;
    uint64_t certified;
    uint64_t last;  /* the handover; 0: not made */
    uint32_t reads; /* of them, under way */

    bool ready;      /* the core said so, once */
    bool is_closing; /* and that was noted */
    bool is_leaving; /* the next committee is without us */
    const char *alarm;
    struct retirement retirement;
    char versions[AUTHORITIES_MAX][SNAPSHOT_VERSION_BYTES];
    struct authority_set suppliers; /* peers that answer WANT_HISTORY */

    struct authority_set refused_motions; /* peers that sent one before the decision (motions.c) */

    struct batch_record *own; /* the newest own batches of the log: a ring */
    size_t own_count;
    size_t own_next;
    uint64_t own_number; /* the greatest of them */
    struct carry carry;
    struct outcome *outcome; /* NULL: no peer was asked for it */
    uint64_t asked_us;
    bool is_executed_saved;
};

struct node {
    struct node_options options;
    struct event_base *base;
    struct api *api;
    struct signer_caller receipts; /* the gRPC thread's */
    const struct epoch *promiser;  /* whose key signs them */
    struct gate *gate;
    struct tickets *tickets;
    struct exports *exports;
    struct past *past;
    struct transfer *transfer;
    struct migrator *migrator;
    struct hold *hold;
    struct precheck *precheck; /* NULL: never */
    struct bridge_watch bridge;
    struct backlog backlog;
    struct http_server *http;
    pthread_mutex_t dag_lock; /* of the next line */
    uint64_t dag_turn_us;     /* when the next answer to /dag may be made */
    pthread_mutex_t
        stores_lock; /* other threads hold it from snapshot_read to their last use of its epoch */
    struct server_access access; /* api has copies, or borrows */
    struct snapshot_board *board;

    struct network *network;
    struct authority_entry entry;
    struct marks marks;
    struct epoch *oldest; /* the first of a list */
    struct epoch *newest;
    uint64_t told;         /* the API has the handovers before this epoch */
    uint64_t left_us;      /* since when we are no member any more; 0: we are, or never were */
    uint64_t last;         /* api_post_last */
    uint64_t fetching_end; /* api_post_fetching */
    struct held_motion *motions;
    struct scout scout;

    struct epoch *taker;                          /* of clients' batches, lately */
    bool takes;                                   /* api_set_ready */
    struct api_request *waiting[API_TICKETS_MAX]; /* batches between two epochs */
    size_t waiting_count;

    struct event *api_in; /* requests of the gRPC thread */
    struct event *housekeeping;
    struct event *publishing;
    struct event *succession; /* epochs_wake */
    struct supervisor *supervisor;
    struct event *signals[3]; /* SIGTERM, SIGINT, SIGHUP */

    struct tempo tempo;
    bool pressed;
    bool serving; /* what the gRPC health service was told last */
    struct clock_watch clock;
    struct preblock_latency preblocks;
    struct backfill_counters backfilled;
    struct recertify_counters recertified;
    bool stopping;
    bool restarts; /* the stop is to be followed by a start */
    enum status result;
    uint64_t started_us;
    uint64_t steps;
};

/* The beat while the tempo stretches it; else 0. */
uint64_t node_stretched_beat_us(const struct node *node);

/* True while signatures are to be checked off the loop. */
bool node_prechecks(const struct node *node);

/* One line of the log: who this is, of which committee, on which ports, and who may use them. */
void node_announce(const struct node *node);

/* Puts a new snapshot on the board. */
void node_publish(struct node *node);

/* Stops the loop with a result; logs `why` once. */
void node_stop(struct node *node, enum status result, const char *why);

/* Reads the access files. ERR_CONFIG. */
enum status node_access_open(struct node *node, char *ret_error);

/* Reads them again: all of them take effect, or none and a line is logged. */
void node_access_reload(struct node *node);

/* The text of /metrics, to be freed. Any thread. */
char *node_metrics(struct node *node);

/* Serves /metrics, /healthz, /readyz, /status and /dag from what node_publish publishes. */
enum status node_http_open(struct node *node, char *ret_error);

/* ---- one epoch: epoch.c, perform.c, recover.c ------------------------------------------------ */

/* Opens the store, and for one that `runs` recovers the core from it. To be closed in any case. */
enum status epoch_open(struct epoch *epoch, enum store_mode mode, bool runs, char *ret_error);

/* Of one that runs: dials, and starts the core; then once a second; and its end, from outside its callbacks. */
enum status epoch_start(struct epoch *epoch, char *ret_error);
void epoch_turn(struct epoch *epoch);
void epoch_stop(struct epoch *epoch);

void epoch_close(struct epoch *epoch);

/* One event through the core, its actions performed or held. Times are filled in here. */
void epoch_feed(struct epoch *epoch, struct core_event *event);

/* The same for a peer's message, which is dropped while too much waits for the disk. */
void epoch_feed_message(struct epoch *epoch, authority_t peer, struct bytes message);

/* Performs one action now. */
void epoch_perform(struct epoch *epoch, const struct core_action *action);

/* A SEND or BROADCAST whose message is in `frame` already. */
void epoch_send(struct epoch *epoch, const struct core_action *action, struct buffer *frame);

/* Feeds every wanted record of the store to the core. */
enum status epoch_recover(struct epoch *epoch, char *ret_error);

/* After START: own batches of the log that no pre-block executed. */
void epoch_restore_batches(struct epoch *epoch);

/* No batch that this member may have named has a higher number. Of a store that was lost: once the core is ready. */
uint64_t epoch_last_number(const struct epoch *epoch);

/* A batch is in the log: own ones are remembered, in its order. */
void epoch_found_batch(void *context, const struct batch_record *record);
const struct batch_record *epoch_own_batch(const struct epoch *epoch, size_t place);

/* True when all its pre-blocks are made and certified here. */
static inline bool epoch_is_whole(const struct epoch *epoch)
{
    return epoch->end != NULL && epoch->certified == epoch->end->last.index;
}

/* The pre-blocks that its store serves. */
static inline struct range epoch_held(const struct epoch *epoch)
{
    return (struct range){epoch->oldest,
                          (epoch->core != NULL ? epoch->made : epoch->certified) + 1};
}

/* ---- in_time.c ------------------------------------------------------------------------------- */

void in_time_open(struct epoch *epoch);
void in_time_close(struct epoch *epoch); /* also of one that was never opened */

/* Before a step of the core: its `batch_due_us`. After it: has the batch for the next header sealed in time. */
uint64_t in_time_batch_due_us(const struct epoch *epoch, uint64_t now_us);
void in_time_plan(struct epoch *epoch);

/* To all members now; an attestation may leave a little later. Takes a reference of its own. */
void in_time_broadcast(struct epoch *epoch, struct buffer *frame);

/* ---- succession.c ---------------------------------------------------------------------------- */

/* Opens what the data directory has, or what the mode makes; starts that, once the API is there. */
enum status epochs_open(struct node *node, char *ret_error);
enum status epochs_start(struct node *node, char *ret_error);
void epochs_close(struct node *node);

/* An epoch may have to end, or to begin: that is looked at soon. */
void epochs_wake(struct node *node);

/* That of the newest committee; NULL: we are no member of it. */
struct epoch *epochs_present(const struct node *node);

/* ---- signing.c ------------------------------------------------------------------------------- */

/* Before the API opens. */
void signing_open(struct node *node);

/* Receipts get the key of the newest epoch that runs. Before a batch is carried into it: its client may still wait. */
void signing_turn(struct node *node);

/* Performs a SIGN. */
void signing_ask(struct epoch *epoch, struct bytes message);

/* ---- history.c ------------------------------------------------------------------------------- */

/* Opens node->past, before the epochs; starts it, after them. */
enum status history_open(struct node *node, struct error_line *error);
enum status history_start(struct node *node, struct error_line *error);

/* In all stores and run files. */
struct ranges history_held(const struct node *node);

/* The first pre-block from which on there is no hole. */
uint64_t history_oldest(const struct node *node);

/* True while the epoch that has this pre-block may still get a certificate for it. */
bool history_awaits_certificate(const struct node *node, uint64_t index);

/* Tells subscribers what all epochs together have for them. */
void history_post_tip(struct node *node);

/* exports_options, for a node. */
uint64_t history_next(void *node, uint64_t index);
bool history_read(void *node, uint64_t index, bool certified, void *request_context);
bool history_repair(void *node, uint64_t index, const struct digest *digest);

/* Takes the answer to a history_read over. ERR_IO and ERR_CORRUPT stop the process. */
enum status history_completed(struct node *node, struct storage_request *request);

/* Of an epoch that runs, once its tip is known. Its requests have `&epoch->backfill` for their context. */
void history_open_backfill(struct epoch *epoch);

/* ---- retention.c ----------------------------------------------------------------------------- */

/* Once a second: retention by count of pre-blocks and by bytes of the batch logs. */
void retention_turn(struct node *node);

/* The oldest pre-block that this node should have. */
uint64_t retention_first_wanted(const struct node *node);

/* Frees the epochs that no longer run, and gives their stores to node->past. */
void retention_close_stopped(struct node *node);

/* ---- transfer.c ------------------------------------------------------------------------------ */

struct transfer *transfer_open(struct node *node);
void transfer_close(struct transfer *transfer); /* NULL is fine */

/* After a handover, and about once a second. */
void transfer_turn(struct transfer *transfer);

/* A WANT_HISTORY, HISTORY or NO_HISTORY, with its kind. */
void transfer_receive(const struct epoch *epoch,
                      authority_t peer,
                      enum mesh_link link,
                      struct bytes body);

/* False when this answer to a history_read is for somebody else. It stays the caller's. */
bool transfer_take_read(struct transfer *transfer, const struct storage_request *request);

/* As past_options.on_run. */
void transfer_run_done(struct transfer *transfer, const char *refusal);

/* A link is new: what no peer has supplied is asked for again. */
void transfer_retry(struct transfer *transfer);

/* True when each of these pre-blocks is here, or no peer has it. */
bool transfer_has_all(const struct transfer *transfer, struct range range);

/* Counts of earlier pre-blocks that this node should have and lacks. */
struct transfer_status {
    uint64_t missing;
    uint64_t under_way;    /* of those: the ones whose fetch has not stalled */
    uint64_t fetching_end; /* above the highest one that is being fetched; 0: none */
};
struct transfer_status transfer_status(const struct transfer *transfer);

/* ---- migrator.c ------------------------------------------------------------------------------ */

/* Before the stores are opened; may change options.mode. Free node->migrator in any case. */
enum status migrator_open(struct node *node, struct error_line *error);

/* True until the members have agreed on the last pre-block of release 5b4c319, and the node has restarted. */
bool migrator_is_waiting(const struct node *node);

/* True until the new DAG is 200 rounds old: a member that is behind needs the old pre-blocks to find its unexecuted batches. */
bool migrator_holds_history(const struct node *node);

/* True until the first handover of a migrated network. */
bool migrator_may_have_old_rollup(const struct node *node);

/* For the core of the first epoch. */
void migrator_set_start(const struct node *node, struct core_options *options);

/* The last old pre-block, agreed or to be voted for; 0: none. `ret_digest` may be NULL. */
uint64_t migrator_target(const struct node *node, const struct digest **ret_digest);

/* No certificate here covers a later pre-block. */
uint64_t migrator_certified_limit(const struct node *node);

/* Before anything of the core is sent on that link. */
void migrator_link_up(const struct epoch *epoch, authority_t peer, enum mesh_link link);

/* False when the frame is for somebody else. */
bool migrator_take_frame(const struct epoch *epoch,
                         authority_t peer,
                         enum mesh_link link,
                         struct bytes body);

/* With each epochs_wake. An error stops the node. */
enum status migrator_turn(struct node *node, struct error_line *error);

/* ---- submissions.c, carry.c ------------------------------------------------------------------ */

/* A batch that the API sealed; takes the request over. */
void submissions_add(struct node *node, struct api_request *request);

/* Carries over what can be, and gives what waits to the epoch that takes it, if there is one. */
void submissions_turn(struct node *node);

/* What waits was taken by nobody, and is told so. */
void submissions_refuse(struct node *node);

/* Goes on with carrying the batches of an epoch whose end is known. True when there is nothing left to wait for. */
bool carry_on(struct epoch *epoch);
enum status carry_completed(struct epoch *epoch, struct storage_request *request);

/* True when the epoch that takes this one's batches runs. */
bool carry_has_successor(const struct epoch *epoch);

/* What is not carried yet never will be. Clients that still wait for a batch of this epoch are told. */
void carry_give_up(struct epoch *epoch);

/* A WANT_EXECUTED or an EXECUTED, with its kind, from the mesh of `link`. */
void carry_receive(struct epoch *link, authority_t peer, struct bytes body);

/* Writes what ended epochs have executed, and which ones have nothing left to carry. Before one is retired. ERR_IO. */
enum status carry_save(struct node *node, struct error_line *error);

/* ---- motions.c ------------------------------------------------------------------------------- */

/* Reads those of the newest epoch from the data directory; forgets all. */
void motions_load(struct node *node);
void motions_clear(struct node *node);

/* One from anybody. Errors of motion_judge, ERR_FULL and ERR_IO, with a line. */
enum status motions_take(struct node *node, struct bytes bytes, struct error_line *error);

/* A peer holds this one; a peer's link is new; once a second. */
void motions_receive(struct epoch *epoch, authority_t peer, struct bytes bytes);
void motions_tell(struct epoch *epoch, authority_t peer);
void motions_turn(struct epoch *epoch);

/* core_event.wish, for the present epoch. */
struct digest motions_wish(const struct epoch *epoch);

/* core_event.approved. */
struct digest motions_approved(const struct epoch *epoch);

/* NULL: it is not held here. */
const struct change *motions_change(const struct node *node, const struct digest *root);

/* ---- rules.c, knocks.c, old_keys.c ----------------------------------------------------------- */

struct commit_parameters rules_commit_parameters(const struct epoch *epoch);

/* Before the others: sets the rule of the epoch, which its store remembers. ERR_CONFIG: it ran under another. */
enum status rules_keep(struct epoch *epoch, char *ret_error);

/* ABOUT, out and in: a peer with other parameters is cut. */
void rules_tell(struct epoch *epoch, authority_t peer);
void rules_compare(struct epoch *epoch, authority_t peer, struct bytes about);

/* The body of a KNOCK_TRIAL. Not OK, with a line, when this node could not carry that change out. */
enum status trial_run(const struct node *node, struct bytes body, struct error_line *error);

/* Opens the gate; moves it when this is our entry from now on. */
enum status knocks_open(struct node *node, char *ret_error);
void knocks_move(struct node *node, const struct authority_entry *entry);

/* Of one that runs, once a second at least: keys that were replaced lose their links. ERR_IO. */
enum status old_keys_turn(struct epoch *epoch, struct error_line *error);

/* ---- gaps.c ---------------------------------------------------------------------------------- */

void gaps_open(struct epoch *epoch);
void gaps_close(struct epoch *epoch);
void gaps_turn(struct epoch *epoch);

/* A WANT_ATTESTATIONS or a LATE_ATTESTATION, with its kind. */
void gaps_receive(struct epoch *epoch, authority_t peer, struct bytes body);

#endif
