/* The functions that turn facts into actions, on the state of data.h. The modules (dag, certifier, voter, ...)
 * know nothing of this file.
 *
 *   ../core.c       life, the step's switch, deadline, status, check
 *   signed.c        the signer's answers
 *   recovery.c      stored records in, START
 *   sync.c          WANT, WANT_RANGE, POSITION, chunks, retransmission, peers up and down
 *   store_check.c   asking peers at a start whether the store is lost or old
 *   propose.c       own headers
 *   votes.c         our votes
 *   headers.c       HEADER: first-seen headers, evidence
 *   lists.c         VOTES, out and in: certificates out of them, asking for unknown headers
 *   ordering.c      ordering records and pre-blocks
 *   attesting.c     attestations of pre-blocks, and their certificates
 *   certificates.c  certificates into the DAG, suspended ones, garbage collection
 *   proofs.c        that a batch which somebody else names was named by its author
 *   batches.c       batches stored, acknowledged, missing, dropped
 *   checkpoints.c   checkpoints made, signed, made final and served
 *   restore.c       starting again from one
 *   rejoin.c        starting without memory
 *   signing.c       requests to the signer
 *   epoch.c         where an epoch begins, and this member's part in its end
 *   peer_checks.c   checks on a peer's rounds, signatures and read budget
 *   rounds.c        the quorum round, and what follows from it
 *   actions.c       persists, messages, alarms and refusals as actions
 *
 * A file calls only files below it in this list, except that proofs.c also calls certificates.c, and
 * restore.c also calls checkpoints.c.
 *
 * One step: the event's own handler, then core_advance, which does everything that became possible. */
#ifndef CONSENSUS_CORE_STEP_STATE_H
#define CONSENSUS_CORE_STEP_STATE_H

#include "consensus/core/step/data.h"

/* ---- actions.c ------------------------------------------------------------------------------- */

/* True while there is room for one more unit of work in this step. */
static inline bool core_has_room(const struct core *core)
{
    return action_list_has_room(&core->actions);
}

/* `bytes` of step memory, 8-byte aligned. */
static inline void *core_take(struct core *core, size_t bytes)
{
    return action_list_take(&core->actions, bytes);
}

/* A writer into step memory; core_written keeps what was written and gives it back. */
static inline struct writer core_writer(struct core *core, size_t bytes_max)
{
    return action_list_writer(&core->actions, bytes_max);
}

static inline struct bytes core_written(struct core *core, const struct writer *writer)
{
    return action_list_written(&core->actions, writer);
}

void core_persist(struct core *core, enum core_table table, struct bytes key, struct bytes value);
void core_persist_number(struct core *core,
                         enum core_table table,
                         uint64_t key,
                         struct bytes value);
void core_persist_meta(struct core *core, struct bytes name, uint64_t value);
void core_persist_chain_meta(struct core *core,
                             const struct chain *chain,
                             struct bytes name,
                             uint64_t value);
void core_erase_below(struct core *core, enum core_table table, round_t round);

/* A zeroed action of this kind among the others. */
static inline struct core_action *core_act(struct core *core, enum core_action_kind kind)
{
    return action_list_add_other(&core->actions, kind);
}

void core_send(struct core *core, authority_t peer, struct bytes message);

/* To all others. Nothing when the committee has no others. */
void core_broadcast(struct core *core, struct bytes message);

/* To the peer, or to all others when `peer` is self. */
void core_send_or_broadcast(struct core *core, authority_t peer, struct bytes message);

/* Something impossible was seen: stop signing and ordering, tell the driver. */
void core_alarm(struct core *core, const char *reason);

void core_refuse(struct core *core, enum core_refusal refusal, authority_t peer);

/* The peer's link is to be closed. `reason` is a constant text. */
void core_cut(struct core *core, authority_t peer, const char *reason);

/* A signature that came from the peer is bad. Each costs a check, and nobody honest passes on what it has not
 * checked: the link is cut, and a new one takes longer than the check. */
void core_refuse_signature(struct core *core, authority_t peer);
void core_note(struct core *core,
               enum core_trace_kind kind,
               authority_t author,
               round_t round,
               uint64_t value,
               const struct digest *digest);

/* ---- rounds.c -------------------------------------------------------------------------------- */

static inline round_t core_lanes(const struct core *core)
{
    return core->options.parameters.lanes;
}

/* The round of the parents of the next own header. With one lane it is the quorum round. */
round_t core_parents_round(const struct core *core);

/* The lowest round of which a vertex can still become a parent of an own header. */
round_t core_lowest_current(const struct core *core, round_t quorum_round);

static inline bool core_is_current(const struct core *core, round_t round)
{
    return round >= core_lowest_current(core, core_quorum_round(core));
}

/* The highest round of which headers and votes are taken. */
round_t core_highest_useful(const struct core *core);

/* The own header of a round, or NULL when there is none or the certifier has forgotten it. */
const struct certifier_header *core_own_header(const struct core *core, round_t round);

/* True while the check of the store or the driver holds back new headers and votes. */
bool core_abstains(const struct core *core);

/* True when a header or vote of this round may be signed. */
bool core_may_sign(const struct core *core, round_t round);

/* The peer has sent a header or vote list of its own. */
void core_note_heard(struct core *core, authority_t peer, round_t round);

/* Members whose vertices are waited for: those that are connected, have a slot, and are not often late. */
struct authority_set core_awaited(const struct core *core);

/* Certificates of rounds above this one are needed here. */
round_t core_range_after(const struct core *core);

/* Starts the retransmission clock anew: the node made a step. */
void core_restart_retry(struct core *core);

/* ---- peer_checks.c --------------------------------------------------------------------------- */

/* True when a header or votes of this round are of use now; else they are refused. */
bool core_round_is_useful(struct core *core, authority_t peer, round_t round);

/* True when the author's signature is valid. Found bad, it cuts the author's link. */
bool core_is_signed(struct core *core, struct certifier_header *known);

/* Charges `cost_us` to the peer's read budget. False when the budget is used up. */
bool core_may_read(struct core *core, authority_t peer, uint64_t cost_us);

/* ---- headers.c ------------------------------------------------------------------------------- */

void core_recv_header(struct core *core, authority_t peer, struct reader *reader);

/* Takes a well-formed header into its slot: one whose signature is `verified`, or that came over its author's link. */
enum status core_take_header(struct core *core,
                             const struct header *header,
                             const struct digest *digest,
                             const struct signature *signature,
                             bool verified);

/* The header, first of its slot, waits for our vote. */
void core_add_candidate(struct core *core, const struct header *header);

/* ---- votes.c --------------------------------------------------------------------------------- */

/* Judges the candidates again and votes for those that are ready. */
void core_vote_candidates(struct core *core);

/* ---- lists.c --------------------------------------------------------------------------------- */

/* A vote or header of ours in this round is recorded: it leaves with the next list. */
void core_list_vote(struct core *core, round_t round);

/* Signs and sends the lists whose time has come. */
void core_cast_lists(struct core *core);

/* Our newest list of the round to `peer`, or to all when peer is self; nothing without one. */
void core_send_list(struct core *core, authority_t peer, round_t round);

void core_recv_votes(struct core *core, authority_t peer, struct reader *reader);

/* Makes the certificate of a slot's header if its votes allow it. */
void core_try_certify(struct core *core, struct certifier_slot *slot, const struct digest *digest);

/* Asks voters for headers that stake >= V names and that are not here. */
void core_ask_headers(struct core *core);

/* ---- certificates.c -------------------------------------------------------------------------- */

/* A certificate, verified or implied by a verified one. True when it is new here: in the DAG or
 * suspended. */
bool core_accept_certificate(struct core *core,
                             const struct certificate *certificate,
                             const struct digest *digest,
                             bool verified);

/* A certificate that entered as implied was checked: when its vertex is collected meanwhile, only the store
 * has to know. Without that nobody could be served it, and after a wipe of every member in turn nobody would
 * have signatures for it that count. */
void core_keep_checked(struct core *core, const struct certificate *certificate);

void core_persist_certificate(struct core *core,
                              const struct certificate *certificate,
                              bool verified);

/* Goes on with letting suspended certificates in after a step was cut. */
void core_resume_release(struct core *core);

/* gc_round moved up from `old`: forgets, and lets suspended certificates in. */
void core_collect(struct core *core, round_t old_gc_round);

/* ---- ordering.c ------------------------------------------------------------------------------ */

void core_order(struct core *core);
void core_make_preblocks(struct core *core);

/* Puts a record at the end of the pending ring and pins its batches. */
void core_pend(struct core *core, const struct ordering_record *record);

/* ---- attesting.c ----------------------------------------------------------------------------- */

/* A new own pre-block: settle what peers already proved, else sign it, unless the next one follows at once. */
void core_settle_preblock(struct core *core, struct chain *chain, const struct preblock_cut *cut);
void core_attest_newest(struct core *core, struct chain *chain);
void core_recv_attestation(struct core *core, authority_t peer, struct reader *reader);
void core_recv_preblock_certificate(struct core *core, authority_t peer, struct reader *reader);

/* Each to `peer`, or to all when peer is self. */
void core_send_attestations(struct core *core, const struct chain *chain, authority_t peer);
void core_want_preblock_certificate(struct core *core, const struct chain *chain, authority_t peer);

/* ---- checkpoints.c --------------------------------------------------------------------------- */

/* All pre-blocks of the record are made: when a checkpoint is due at it, makes and signs it. */
void core_make_checkpoint(struct core *core, const struct ordering_record *record);

/* After recovery: our own signature on one that is not final. */
void core_recover_own_checkpoint(struct core *core);

void core_persist_checkpoint(struct core *core, const struct checkpoint_proof *proof);

/* Notes from which round on rows prove what we owe, and erases the headers and proofs below. It holds until the next time: what
 * is collected meanwhile is of higher rounds. */
void core_persist_owed(struct core *core);

/* Our signature on our newest one, while that is not final, to `peer`, or to all when peer is self. */
void core_send_checkpoint_signature(struct core *core, authority_t peer);
void core_recv_checkpoint_signature(struct core *core, authority_t peer, struct reader *reader);
void core_recv_checkpoint(struct core *core, authority_t peer, struct reader *reader);
void core_recv_want_checkpoint(struct core *core, authority_t peer, struct reader *reader);
void core_recv_want_records(struct core *core, authority_t peer, struct reader *reader);

/* ---- restore.c ------------------------------------------------------------------------------- */

/* True when this node can only go on from a checkpoint, has none yet, one of `round` would help, and the peer
 * is the one asked for it. */
bool core_restore_wants(const struct core *core, authority_t peer, round_t round);

/* Begins to fetch the records of a verified checkpoint that core_restore_wants. */
void core_restore_begin(struct core *core, authority_t peer, const struct checkpoint_proof *proof);

/* The peer does not have this batch. */
void core_restore_note_absent(struct core *core, authority_t peer, const struct digest *digest);
void core_recv_record(struct core *core, authority_t peer, struct reader *reader);

/* Asks when it is time; returns when to come back. */
uint64_t core_restore_turn(struct core *core);

/* Until when no batch is to be fetched, because the node expects to skip it; 0: now. */
uint64_t core_restore_pause_end(struct core *core);

/* ---- propose.c ------------------------------------------------------------------------------- */

/* Proposes when it is time; returns when to come back. */
uint64_t core_propose(struct core *core);

/* ---- epoch.c --------------------------------------------------------------------------------- */

/* Before recovery: the chain of pre-blocks goes on behind the epoch before. */
void core_begin_epoch(struct core *core);

/* True when a client may be told that a header of this round, with its batch, is certified. */
bool core_may_promise(const struct core *core, round_t round);

/* Fills in wish and drained of an own header. */
void core_speak_of_end(struct core *core, struct header *header);

/* True when a change is decided, and this member holds a valid motion for it. */
bool core_approves(const struct core *core);

/* When the end of the epoch needs our next header; UINT64_MAX: it is not ending. */
uint64_t core_ending_due_us(const struct core *core);

/* How long the quorum round waits for members whose `drained` is not ordered. Mostly 0. */
uint64_t core_straggler_wait_us(const struct core *core);

/* True when the epoch needs no more rounds. */
bool core_is_over(const struct core *core);

/* ---- batches.c ------------------------------------------------------------------------------- */

void core_batch_stored(struct core *core, const struct core_event *event);
void core_batch_lost(struct core *core, const struct digest *digest);
void core_recv_batch_ack(struct core *core, authority_t peer, struct reader *reader);
void core_recv_no_batch(struct core *core, authority_t peer, struct reader *reader);

/* Sends the acknowledgements that wait when it is time; returns when to come back. */
uint64_t core_acknowledge(struct core *core);

/* When a batch of this author that is missing is asked for, if its stream does not bring it before. */
uint64_t core_fetch_at(const struct core *core, authority_t author);

/* The payload of a header is needed here; `quorum` when it is certified. */
void core_name_batches(struct core *core, const struct header *header, const struct quorum *quorum);
void core_look_up(struct core *core, uint32_t entry);

/* Asks the header's author for the batches of others that it names and that are missing here. This is beside the table's
 * own asking and changes nothing of it, so a bad member can neither put that off nor bring it on. */
void core_want_adopted(struct core *core, const struct header *header);

/* Asks for missing batches; returns when to come back. */
uint64_t core_fetch_batches(struct core *core);

/* Forgets what nothing needs any more, names again what was collected unordered. */
void core_sweep_batches(struct core *core);

/* After a round is ordered: we name the batches of vertices that came too late to be parents, where we lead their round. The
 * headers of a member that is far away always do, so it is no use that it names them again. */
void core_adopt_passed_by(struct core *core);

/* ---- proofs.c -------------------------------------------------------------------------------- */

/* The header's row is stored, a certificate or signed, and proves what it names. */
void core_prove_batches(struct core *core,
                        const struct header *header,
                        const struct digest *digest,
                        bool certificate);

/* The same for a row of TABLE_PROOFS. */
void core_prove_late(struct core *core,
                     const struct wire_proof *proof,
                     const struct vertex_ref *row);

/* True when the header's row would prove batches as soon as it is written, so that its signature must be good. */
bool core_is_proof(const struct core *core, const struct certifier_header *known);

/* The quorum round has moved: headers that we voted for and that it passed by prove their batches themselves. */
void core_prove_passed_by(struct core *core);

/* Asks the peer, whose header waits for them. */
void core_want_proofs(struct core *core, authority_t peer, const struct header *header);
void core_recv_want_proof(struct core *core, authority_t peer, struct reader *reader);
void core_recv_proof(struct core *core, authority_t peer, struct reader *reader);

/* ---- sync.c ---------------------------------------------------------------------------------- */

void core_recv_certificates(struct core *core, authority_t peer, struct reader *reader);
void core_recv_want(struct core *core, authority_t peer, struct reader *reader);
void core_recv_want_range(struct core *core, authority_t peer, struct reader *reader);
void core_recv_want_header(struct core *core, authority_t peer, struct reader *reader);
void core_recv_position(struct core *core, authority_t peer, struct reader *reader);
void core_recv_want_preblock_certificate(struct core *core,
                                         authority_t peer,
                                         struct reader *reader);
void core_peer_up(struct core *core, authority_t peer);
void core_peer_down(struct core *core, authority_t peer);

void core_send_want(struct core *core,
                    authority_t peer,
                    const struct vertex_ref *refs,
                    size_t count);

/* Works on the chunk at hand, if any. */
void core_work_chunk(struct core *core);

/* Range requests, missing certificates, retransmission; returns when to come back. */
uint64_t core_synchronize(struct core *core);

/* ---- ranges.c -------------------------------------------------------------------------------- */

/* The chunk that was worked through was not a complete answer. */
void core_follow_cut_answer(struct core *core);

/* Requests ranges or slices while this node is behind; returns when to come back. */
uint64_t core_request_rounds(struct core *core);

/* ---- signing.c ------------------------------------------------------------------------------- */

/* With a signer: each asks for a signature. */
void core_ask_for_proposal(struct core *core);
void core_ask_for_list(struct core *core, struct vote_list *list);
void core_ask_for_preblock(struct core *core, const struct chain *chain, uint64_t index);
void core_ask_for_checkpoint(struct core *core);

/* At START: for the header and the pre-blocks whose answers a crash may have cost. */
void core_ask_again(struct core *core);

/* ---- signed.c -------------------------------------------------------------------------------- */

/* An answer, and where it goes on. */
void core_signed(struct core *core, struct bytes message, const struct signature *signature);
void core_header_signed(struct core *core, const struct signature *signature);
void core_list_signed(struct core *core, const struct vote_list *list);
void core_preblock_signed(struct core *core,
                          struct chain *chain,
                          const struct wire_attestation *attestation);
void core_checkpoint_signed(struct core *core, const struct wire_attestation *signature);

/* ---- recovery.c, rejoin.c -------------------------------------------------------------------- */

void core_start(struct core *core);
void core_rejoin_start(struct core *core);
void core_rejoin_query(struct core *core, authority_t peer);
void core_recv_rejoin_query(struct core *core, authority_t peer, struct reader *reader);
void core_recv_rejoin_answer(struct core *core, authority_t peer, struct reader *reader);
bool core_may_answer(const struct core *core);

/* The store lacks a valid signature of ours in this round. The node rejoins, or raises the alarm if it is too late. */
void core_note_forgotten(struct core *core, round_t round, const char *alarm);

/* ---- store_check.c, and what it needs of other files ----------------------------------------- */

void core_check_store(struct core *core);
void core_ask_about_store(struct core *core, authority_t peer);

/* REJOIN_QUERY and REJOIN_ANSWER, of a check or of a rejoin. */
void core_recv_query(struct core *core, authority_t peer, struct reader *reader);
void core_recv_answer(struct core *core, authority_t peer, struct reader *reader);

/* The network had left this round behind at the start. Nothing is signed at or below it, whatever the store knows. */
round_t core_passed_round(const struct core *core);

/* For a header with our valid signature that the certifier does not have. */
void core_check_own_header(struct core *core,
                           const struct header *header,
                           const struct digest *digest);

/* The text of an alarm if the certificate claims a signature of ours that the store lacks, else NULL. */
const char *core_forgotten_in(const struct core *core,
                              const struct certificate *certificate,
                              const struct digest *digest);

/* ---- quotas.c -------------------------------------------------------------------------------- */

void core_recv_fullness(struct core *core, authority_t peer, struct reader *reader);

/* Returns when to come back. */
uint64_t core_settle_fullness(struct core *core);

/* Before the position, so that a peer knows what is closed when it becomes ready. */
void core_send_fullness(struct core *core, authority_t peer);

/* The peer's position has come. Without a claim before it on this link, the peer claims nothing. */
void core_drop_old_claim(struct core *core, authority_t peer);

bool core_fits_quotas(const struct core *core, const struct header *header);

/* Once in an overdue round, makes room for the re-proposed batches of each member's header. */
void core_refund_overdue(struct core *core);

/* Whether to re-propose a held and proven batch. If so, it counts towards its author's quota. */
bool core_take_on_batch(struct core *core, uint32_t number);

/* This node votes for the header. */
void core_count_payload(struct core *core, const struct header *header);

/* The record executes the batch. */
void core_account_batch(struct core *core, uint32_t number, const struct ordering_record *record);

/* Only the own accounts are stored: a member must know what it may admit, and a voter that forgets is only lenient. */
void core_persist_accounts(struct core *core);
enum status core_recover_accounts(struct core *core, struct bytes value);

#endif
