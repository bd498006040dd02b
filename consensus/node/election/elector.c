#include "consensus/node/election/elector.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/log.h"
#include "consensus/node/election/state.h"
#include "consensus/node/status/readiness.h"

#define L1_TIMEOUT_MS 10000u

/* In each window of hearing: idle rounds, attestations of covered pre-blocks, and attempts to read L1. */
#define WINDOW_ROUNDS       3u
#define WINDOW_ATTESTATIONS 10u
#define WINDOW_READINGS     10u

/* Or one period, if that is shorter. A step usually takes seconds. */
#define OVERDUE_MS (UINT64_C(15) * 60 * 1000)

static uint64_t now_ms(void)
{
    return clock_now_us() / 1000;
}

/* ---- the snapshot ---------------------------------------------------------------------------- */

static void note_reading(struct elector_epoch *now,
                         enum status status,
                         const struct error_line *error)
{
    /* Each period begins with a wait for L1's finality. */
    if (status == ERR_MISSING && status != now->failure)
        log_info("election: %s", error->text);
    else if (status != OK && status != now->failure)
        log_warn("election: this member cannot vote: %s", error->text);
    now->failure = status;
    now->problem = *error;
    now->read_ms =
        status == OK ? UINT64_MAX : now_ms() + hearing_window_ms(&now->terms) / WINDOW_READINGS;
}

static bool is_listed(const struct election_line *line,
                      const struct committee_file *file,
                      const struct public_key *key)
{
    authority_t member;

    for (uint32_t i = 0; i < line->candidates_count; i++)
        if (memcmp(&line->candidates[i].entry.key, key, sizeof *key) == 0) return true;
    return committee_file_find(&member, file, key) == OK &&
           authority_set_has(&line->elected, member);
}

/* Once for each snapshot, because anybody can ask for the report, and a reason may cost a signature check. */
static void note_ignored(struct elector_epoch *now, const struct network *network)
{
    const struct election_snapshot *snapshot = &now->reading.snapshot;

    now->ignored_count = 0;
    for (uint32_t i = 0; i < snapshot->count; i++) {
        const struct election_bid *bid = &snapshot->bids[i];
        struct ignored_entry ignored = {.key = bid->entry.key, .mutez = bid->mutez};

        if (!is_listed(&now->line, &network->newest, &ignored.key) &&
            line_check_bid(bid, network, &now->terms, &ignored.reason) != OK)
            now->ignored[now->ignored_count++] = ignored;
    }
}

/* A period that has had its step gets no tally, but the report still needs its line. */
static enum status take_snapshot(struct elector *elector, struct error_line *error)
{
    struct elector_epoch *now = &elector->now;
    const struct network *network = elector->runtime->network;
    const struct election_snapshot *snapshot = &now->reading.snapshot;
    enum status status = line_make(&now->line, network, &now->terms, snapshot, error);

    if (status != OK) return status;
    candidates_close(&now->candidates);
    now->has_line = true;
    now->level = now->reading.level;
    memcpy(now->bonds, snapshot->bonds, sizeof now->bonds);
    note_ignored(now, network);
    /* Once the committee has decided, only the periods up to then can explain its step. */
    const struct epoch *epoch = epochs_present(elector->epochs);
    if (epoch != NULL && !epoch->is_closing)
        leavers_note_line(&elector->leavers, &now->reading, &now->line);
    status = tally_open(&now->ballots.tally, network, now->period, &now->line, error);
    if (status == OK) now->ballots.epoch = epochs_present(elector->epochs);
    return status == ERR_STALE ? OK : status;
}

static void on_l1_answer(void *context, const struct tezos_reply *reply);

static void ask_l1(struct elector *elector)
{
    const struct tezos_client client = {.base = elector->runtime->base,
                                        .url = elector->runtime->options.l1_node,
                                        .timeout_ms = L1_TIMEOUT_MS,
                                        .reply_bytes_max = READING_ANSWER_BYTES_MAX};

    tezos_get(&elector->now.call, &client, elector->now.reading.path, on_l1_answer, elector);
}

static void on_l1_answer(void *context, const struct tezos_reply *reply)
{
    struct elector *elector = context;
    struct error_line error = {""};
    const enum status status = l1_reading_take(&elector->now.reading, reply, &error);

    if (status == OK && elector->now.reading.stage != READING_DONE)
        ask_l1(elector);
    else
        note_reading(&elector->now, status == OK ? take_snapshot(elector, &error) : status, &error);
}

static void end_period(struct elector_epoch *now)
{
    tezos_call_cancel(&now->call);
    ballots_close(&now->ballots);
    now->read_ms = 0;
}

static void read_snapshot(struct elector *elector, uint64_t wall_ms)
{
    struct elector_epoch *now = &elector->now;
    const uint64_t period = terms_period_at(&now->terms, wall_ms);

    if (period != now->period) end_period(now);
    now->period = period;
    if (tezos_call_is_active(&now->call) || now_ms() < now->read_ms) return;
    if (elector->runtime->options.l1_node.port == 0) {
        note_reading(now, ERR_CONFIG, &(struct error_line){"its node has no --l1-node-url"});
        return;
    }
    l1_reading_begin(&now->reading, elector->runtime->network, &now->terms, period);
    ask_l1(elector);
}

/* ---- each second ----------------------------------------------------------------------------- */

static void hear_members(struct elector *elector, const struct epoch *epoch)
{
    struct hearing_view view = {.self = epoch->seat.self,
                                .made_round = core_made_round(epoch->core)};
    struct core_status status;

    core_get_status(epoch->core, &status);
    view.is_behind = readiness_lag_preblocks(&status) > LAG_PREBLOCKS_READY;
    for (authority_t member = 0; member < epoch->file.committee.count; member++) {
        const round_t round = core_heard_round(epoch->core, member);
        const struct agreement *agreement = core_agreement(epoch->core, member);

        if (round > elector->now.heard_rounds[member])
            hearing_note(&elector->hearing, member, now_ms());
        elector->now.heard_rounds[member] = round;
        if (member == view.self) continue;
        hearing_note_attestation(&elector->hearing, member, agreement->round, &agreement->digest,
                                 &agreement->signature);
        if (mesh_is_up(epoch->mesh, member, MESH_CONTROL) &&
            mesh_is_up(epoch->mesh, member, MESH_BULK))
            authority_set_add(&view.linked, member);
    }
    hearing_advance(&elector->hearing, &epoch->file.committee, &elector->now.terms, &view,
                    now_ms());
}

static bool is_paused(const struct elector *elector, uint64_t wall_ms)
{
    char path[PATH_MAX], text[32] = "";
    size_t len;

    (void)snprintf(path, sizeof path, "%s/" ELECTION_PAUSE_FILE,
                   elector->runtime->options.data_directory);
    return file_read(text, &len, sizeof text - 1, path) &&
           strtoull(text, NULL, 10) > wall_ms / 1000;
}

/* It ignores the guard and the pause, and that a committee of four keeps a departed member. Operators must learn when those
 * hold a step back. */
static void note_due(struct elector *elector, uint64_t wall_ms)
{
    struct elector_epoch *now = &elector->now;
    struct election_step steps[TERMS_SEATS_MAX];

    for (uint32_t slot = 0; slot < now->line.count; slot++) {
        const uint32_t candidate = now->line.slots[slot].candidate;

        if (candidate != LINE_NOBODY && (now->candidates.answering >> candidate & 1) == 0) continue;
        if (now->line.slots[slot].cause != LINE_DEPARTED &&
            line_steps(steps, &now->line, slot, &elector->hearing.silent) == 0)
            continue;
        if (now->due_ms == 0 && slot < line_open_count(&now->line, &now->terms, wall_ms))
            now->due_ms = now_ms();
        return;
    }
    now->due_ms = 0;
}

bool elector_turn(struct elector *elector)
{
    const struct epoch *epoch = epochs_present(elector->epochs);
    struct elector_epoch *now = &elector->now;

    if (now->terms.seats == 0 || epoch == NULL || !epoch->ready) return false;
    const uint64_t wall_ms = clock_wall_ms(), window_ms = hearing_window_ms(&now->terms);
    hear_members(elector, epoch);
    warnings_turn(&now->warnings, epoch, &elector->hearing, &now->elected, &now->terms);
    lapse_file_turn(&elector->lapse_file, &elector->hearing, &now->elected, &now->terms, wall_ms);
    read_snapshot(elector, wall_ms);
    candidates_turn(&now->candidates, &now->line, elector->runtime->network, now_ms(), window_ms);
    now->is_paused = is_paused(elector, wall_ms);
    /* Otherwise a lower bid could win by answering sooner. */
    if (now->ballots.tally == NULL || !now->candidates.were_all_asked) return false;
    note_due(elector, wall_ms);
    if (now->is_paused || epoch->is_closing) return false;
    now->ballots.steps =
        tally_advance(now->ballots.tally, &elector->hearing, now->candidates.answering, wall_ms);
    return ballots_turn(&now->ballots, elector->motions, now_ms(), window_ms);
}

void elector_receive(struct elector *elector,
                     const struct epoch *epoch,
                     authority_t peer,
                     struct bytes body)
{
    if (epoch == elector->now.ballots.epoch) ballots_receive(&elector->now.ballots, peer, body);
}

void elector_receive_warning(struct elector *elector,
                             const struct epoch *epoch,
                             authority_t peer,
                             struct bytes body)
{
    if (epoch == epochs_present(elector->epochs))
        warnings_receive(&elector->now.warnings, peer, body,
                         now_ms() + hearing_window_ms(&elector->now.terms));
}

struct elector_status elector_status(const struct elector *elector)
{
    const struct elector_epoch *now = &elector->now;
    const struct epoch *epoch = epochs_present(elector->epochs);
    struct elector_status status = {.seats = now->terms.seats};

    if (status.seats == 0 || epoch == NULL) return status;
    /* In the period in which an election opens, its contract is usually newer than the snapshot. */
    const bool is_opening =
        now->failure == ERR_NOT_FOUND &&
        terms_period_at(&now->terms, epoch->begin->last.timestamp) == now->period;
    status.is_unable = now->read_ms != UINT64_MAX && !is_opening;
    status.is_overdue = now->due_ms > 0 &&
                        now_ms() - now->due_ms >= u64_min(OVERDUE_MS, terms_period_ms(&now->terms));
    return status;
}

/* ---- life ------------------------------------------------------------------------------------ */

void elector_set_parameters(struct core_parameters *parameters, const struct network *network)
{
    struct election_terms terms;
    struct error_line unused;

    if (terms_newest(&terms, network->lineage, &unused) != OK || terms.seats == 0) return;
    parameters->idle_delay_us_max = hearing_window_ms(&terms) * 1000 / WINDOW_ROUNDS;
    parameters->covered_attestation_us = hearing_window_ms(&terms) * 1000 / WINDOW_ATTESTATIONS;
}

struct elector *elector_open(const struct runtime *runtime,
                             const struct epoch_list *epochs,
                             struct motions *motions)
{
    struct elector *elector = calloc(1, sizeof *elector);

    CHECK(elector != NULL);
    elector->runtime = runtime;
    elector->epochs = epochs;
    elector->motions = motions;
    lapse_file_open(&elector->lapse_file, runtime->options.data_directory);
    return elector;
}

static void end_epoch(struct elector_epoch *now)
{
    end_period(now);
    candidates_close(&now->candidates);
    memset(now, 0, sizeof *now);
}

void elector_begin_epoch(struct elector *elector)
{
    const struct network *network = elector->runtime->network;
    struct error_line error;

    leavers_note_handover(&elector->leavers, network->lineage);
    end_epoch(&elector->now);
    const enum status status = terms_newest(&elector->now.terms, network->lineage, &error);
    if (status != OK && status != ERR_NOT_FOUND)
        log_warn("election: this member cannot vote: %s", error.text);
    elector->now.elected = terms_elected(&network->newest);
    lapse_file_flush(&elector->lapse_file);
    hearing_begin(&elector->hearing, &network->newest.committee);
}

void elector_log_leaving(const struct elector *elector, const struct epoch *epoch)
{
    leavers_log_own(&elector->leavers, epoch);
}

void elector_close(struct elector *elector)
{
    end_epoch(&elector->now);
    lapse_file_flush(&elector->lapse_file);
    free(elector);
}
