#include "consensus/node/preblocks/migrator.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/history/history.h"
#include "consensus/migration/migration.h"

/* Of a link's budget: for a message that is examined. An honest member sends three on a link. */
#define MESSAGE_US 100000u

/* Between two lines that say what the migration waits for. */
#define REMINDER_US 5000000u

/* As long as a store keeps any pre-block. */
#define HOLD_ROUNDS 200u

struct migrator {
    struct runtime *runtime;
    const struct epoch_list *epochs;
    struct migration migration;
    const struct committee_file *file;
    struct end_reports reports;

    /* The end that this start fetches. Another one needs a restart, which deletes what was fetched. */
    bool has_target;
    struct preblock target;
    struct digest target_digest;
    struct authority_set basis;
    enum status verdict; /* of check_target */
    struct error_line refusal;

    struct end_votes heard; /* each member's own vote, for its entry in `ends` */
    struct preblock ends[AUTHORITIES_MAX];
    struct end_votes scratch;
    uint64_t reminded_us;
};

bool migrator_is_waiting(const struct migrator *migrator)
{
    return migrator->migration.stage == MIGRATION_WAITING ||
           migrator->migration.stage == MIGRATION_AGREED;
}

static bool has_votes(const struct migrator *migrator)
{
    return !authority_set_is_empty(&migrator->migration.votes.voters);
}

static bool is_decided(const struct migrator *migrator)
{
    return end_votes_are_quorum(&migrator->migration.votes, &migrator->file->committee);
}

static void set_target(struct migrator *migrator, const struct preblock *end)
{
    migrator->has_target = true;
    migrator->target = *end;
    preblock_digest(&migrator->target_digest, end);
}

/* ---- messages -------------------------------------------------------------------------------- */

static void send_own(const struct migrator *migrator,
                     const struct epoch *epoch,
                     authority_t peer,
                     uint8_t kind)
{
    const struct migration *migration = &migrator->migration;
    struct writer writer = writer_make(malloc(1 + END_VOTES_BYTES_MAX), 1 + END_VOTES_BYTES_MAX);

    CHECK(writer.data != NULL);
    writer_u8(&writer, kind);
    if (kind == WIRE_END_REPORT)
        end_report_encode(&writer, &migration->own);
    else
        end_votes_encode(&writer, &migration->votes);
    struct buffer *frame = buffer_frame(writer_view(&writer));
    (void)mesh_send(epoch->mesh, peer, MESH_CONTROL, frame);
    buffer_unref(frame);
    free(writer.data);
}

bool migrator_link_up(struct migrator *migrator,
                      const struct epoch *epoch,
                      authority_t peer,
                      enum mesh_link link)
{
    if (epoch->begin != NULL) return false;
    if (link == MESH_CONTROL && has_votes(migrator))
        send_own(migrator, epoch, peer, WIRE_END_VOTES);
    if (!migrator_is_waiting(migrator)) return false;
    if (link == MESH_CONTROL) send_own(migrator, epoch, peer, WIRE_END_REPORT);
    runtime_wake(migrator->runtime);
    return true;
}

static void save_and_restart(struct migrator *migrator)
{
    struct error_line error = {"the members agree on the last pre-block of release " LEGACY_RELEASE
                               "; starting again"};
    const enum status status = migration_save(&migrator->migration, &error);

    migrator->runtime->restarts = status == OK;
    runtime_stop(migrator->runtime, status, error.text);
}

/* `votes`: valid, and of a quorum. */
static void decide(struct migrator *migrator, const struct end_votes *votes)
{
    struct migration *migration = &migrator->migration;

    migration->votes = *votes;
    if (migration->stage == MIGRATION_NONE) { /* a member that has lost its store */
        migration->stage = MIGRATION_DONE;
        save_and_restart(migrator);
    } else if (migrator->has_target && !end_is_same(&migrator->target, &votes->end)) {
        migration->is_tail_checked = false;
        save_and_restart(migrator);
    } else {
        set_target(migrator, &votes->end);
    }
}

static void count_vote(struct migrator *migrator,
                       const struct epoch *epoch,
                       authority_t voter,
                       const struct end_votes *votes)
{
    struct end_votes *same = &migrator->scratch;

    migrator->ends[voter] = votes->end;
    migrator->heard.of[voter] = votes->of[voter];
    authority_set_add(&migrator->heard.voters, voter);
    *same = migrator->heard;
    same->end = migrator->ends[voter];
    for (authority_t i = 0; i < epoch->file.committee.count; i++)
        if (!end_is_same(&migrator->ends[i], &same->end)) authority_set_remove(&same->voters, i);
    if (end_votes_are_quorum(same, &epoch->file.committee)) decide(migrator, same);
}

static void take_votes(struct migrator *migrator,
                       const struct epoch *epoch,
                       authority_t peer,
                       struct reader *reader)
{
    struct end_votes *votes = &migrator->scratch;

    end_votes_decode(votes, reader);
    if (!reader_done(reader) || !end_votes_are_valid(votes, &epoch->file.committee)) return;
    /* Of an abandoned attempt: the old release has certified more since. */
    if (votes->end.index < migrator->migration.own.certified) return;
    if (end_votes_are_quorum(votes, &epoch->file.committee))
        decide(migrator, votes);
    else if (authority_set_has(&votes->voters, peer))
        count_vote(migrator, epoch, peer, votes);
}

static void take_report(struct migrator *migrator, authority_t peer, struct reader *reader)
{
    if (authority_set_has(&migrator->reports.known, peer)) return;
    end_report_decode(&migrator->reports.of[peer], reader);
    if (!reader_done(reader)) return;
    authority_set_add(&migrator->reports.known, peer);
    log_info("migration: the store of %s ends at pre-block %" PRIu64,
             migrator->file->entries[peer].name, migrator->reports.of[peer].last.index);
}

bool migrator_take_frame(struct migrator *migrator,
                         const struct epoch *epoch,
                         authority_t peer,
                         enum mesh_link link,
                         struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    const uint8_t kind = reader_u8(&reader);

    if (kind != WIRE_END_REPORT && kind != WIRE_END_VOTES)
        return migrator_is_waiting(migrator) && kind != WIRE_ABOUT && kind != WIRE_WANT_HISTORY &&
               kind != WIRE_HISTORY && kind != WIRE_NO_HISTORY;
    if (epoch->begin != NULL || is_decided(migrator)) return true;
    mesh_charge(epoch->mesh, peer, link, MESSAGE_US);
    /* A node with pre-blocks of its own is on another chain. */
    if (!migrator_is_waiting(migrator) && epoch->preblocks[0].made > 0) return true;
    if (kind == WIRE_END_VOTES)
        take_votes(migrator, epoch, peer, &reader);
    else
        take_report(migrator, peer, &reader);
    runtime_wake(migrator->runtime);
    return true;
}

/* ---- progress -------------------------------------------------------------------------------- */

static enum status check_target(struct migrator *migrator)
{
    const struct migration *migration = &migrator->migration;
    struct error_line error;

    for (authority_t i = 0; i < migrator->file->committee.count; i++) {
        if (i != migration->self && !authority_set_has(&migrator->basis, i)) continue;
        const enum status status = migration_check_ancestor(
            migration, &migrator->reports.of[i].last, &migrator->target, &error);
        if (status != OK)
            return error_line_set(&migrator->refusal, status, "%s: %s",
                                  migrator->file->entries[i].name, error.text);
    }
    return migration_check_tail(migration, &migrator->target, &migrator->refusal);
}

static enum status vote(struct migrator *migrator,
                        const struct epoch *epoch,
                        struct error_line *error)
{
    /* A missing pre-block may still be fetched. */
    if (migrator->verdict == OK || migrator->verdict == ERR_MISSING)
        migrator->verdict = check_target(migrator);
    if (migrator->verdict != OK) return OK;
    const enum status status =
        migration_vote(&migrator->migration, &migrator->target, &epoch->seat.key, error);
    if (status != OK) return status;
    log_info("migration: voted for pre-block %" PRIu64 " as the end", migrator->target.index);
    for (authority_t peer = 0; peer < epoch->file.committee.count; peer++)
        if (peer != epoch->seat.self) send_own(migrator, epoch, peer, WIRE_END_VOTES);
    return OK;
}

static enum status cannot_follow(struct error_line *error, const char *reason)
{
    return error_line_set(
        error, ERR_CONFIG,
        "migration: %s; keep the data directory, and start with --rejoin on an empty one", reason);
}

static enum status agree(struct migrator *migrator, struct error_line *error)
{
    struct migration *migration = &migrator->migration;
    const enum status status =
        migration_check_ancestor(migration, &migration->own.last, &migration->votes.end, error);

    if (status == ERR_CONFLICT)
        return cannot_follow(error, "the others went on without this member's last pre-blocks");
    if (status != OK) return status;
    migration->is_tail_checked = true;
    migration->stage = MIGRATION_AGREED;
    save_and_restart(migrator);
    return OK;
}

static void remind(struct migrator *migrator, bool is_fetched)
{
    const struct authority_set *heard =
        migrator->has_target ? &migrator->heard.voters : &migrator->reports.known;
    char names[200] = "";
    size_t len = 0;

    if (clock_now_us() - migrator->reminded_us < REMINDER_US) return;
    migrator->reminded_us = clock_now_us();
    for (authority_t i = 0; i < migrator->file->committee.count && len < sizeof names; i++)
        if (!authority_set_has(heard, i) &&
            !authority_set_has(&migrator->runtime->options.migrate_without, i))
            len += (size_t)snprintf(names + len, sizeof names - len, " %s",
                                    migrator->file->entries[i].name);
    if (!migrator->has_target)
        log_warn("migration: waiting for%s to start this release; for a lost member, see "
                 "--migrate-without in " MIGRATION_MANUAL,
                 names);
    else if (!is_fetched)
        log_info("migration: fetching pre-blocks up to %" PRIu64, migrator->target.index);
    else if (migrator->verdict != OK)
        log_error("migration: no vote for pre-block %" PRIu64 ": %s; see " MIGRATION_MANUAL,
                  migrator->target.index, migrator->refusal.text);
    else
        log_warn("migration: no quorum for pre-block %" PRIu64 " yet; votes are missing from:%s",
                 migrator->target.index, len > 0 ? names : " nobody, but they differ");
}

enum status migrator_turn(struct migrator *migrator,
                          bool (*has_fetched)(const void *context, struct range range),
                          const void *context,
                          struct error_line *error)
{
    const struct migration *migration = &migrator->migration;
    const struct epoch *epoch = epochs_present(migrator->epochs);

    if (!migrator_is_waiting(migrator) || migrator->runtime->stopping) return OK;
    if (epoch == NULL || epoch->begin != NULL)
        return cannot_follow(error, "the committee has changed before this member migrated");
    if (!migrator->has_target) {
        const struct preblock *end =
            end_choose(&migrator->basis, &migrator->reports, &epoch->file.committee,
                       &migrator->runtime->options.migrate_without);

        if (end != NULL) set_target(migrator, end);
    }
    const bool is_fetched =
        migrator->has_target && has_fetched(context, (struct range){migration->own.last.index + 1,
                                                                    migrator->target.index + 1});
    const enum status status =
        is_fetched && !has_votes(migrator) ? vote(migrator, epoch, error) : OK;
    if (status != OK) return status;
    if (has_votes(migrator) && !is_decided(migrator))
        count_vote(migrator, epoch, migration->self, &migration->votes);
    if (is_fetched && is_decided(migrator)) return agree(migrator, error);
    remind(migrator, is_fetched);
    return OK;
}

/* ---- what the rest of the node needs --------------------------------------------------------- */

void migrator_set_start(const struct migrator *migrator, struct core_options *options)
{
    const struct migration *migration = &migrator->migration;

    if (migration->stage == MIGRATION_NONE) return;
    options->after[0] = migrator_is_waiting(migrator) ? migration->own.last : migration->votes.end;
    options->genesis_round = end_genesis_round(&options->after[0]);
}

bool migrator_holds_history(const struct migrator *migrator)
{
    const struct migration *migration = &migrator->migration;
    const struct epoch *epoch = epochs_present(migrator->epochs);

    if (migration->stage != MIGRATION_DONE) return migrator_is_waiting(migrator);
    return epoch != NULL && epoch->begin == NULL &&
           epoch->round < end_genesis_round(&migration->votes.end) + HOLD_ROUNDS;
}

bool migrator_may_have_old_rollup(const struct migrator *migrator)
{
    return migrator->migration.stage != MIGRATION_NONE &&
           lineage_newest(migrator->runtime->network->lineage) ==
               lineage_first(migrator->runtime->network->lineage);
}

uint64_t migrator_target(const struct migrator *migrator, const struct digest **ret_digest)
{
    if (ret_digest != NULL) *ret_digest = &migrator->target_digest;
    return migrator->target.index;
}

uint64_t migrator_certified_limit(const struct migrator *migrator)
{
    return migrator_is_waiting(migrator) ? migrator->migration.own.certified : UINT64_MAX;
}

enum status migrator_open(struct migrator **ret_migrator,
                          struct runtime *runtime,
                          const struct epoch_list *epochs,
                          struct error_line *error)
{
    struct migrator *migrator = calloc(1, sizeof *migrator);
    struct node_options *options = &runtime->options;
    struct seat seat;

    CHECK(migrator != NULL);
    *ret_migrator = migrator;
    migrator->runtime = runtime;
    migrator->epochs = epochs;
    migrator->file = &migrator->runtime->network->first;
    struct migration *migration = &migrator->migration;
    const bool has_key =
        options->keyring.signer == NULL &&
        keyring_find(&options->keyring, &seat, migrator->file, options->entry.name);
    migration->directory = options->data_directory;
    migration->only_checks = options->only_checks;
    migration->lineage = migrator->runtime->network->lineage;
    migration->self = has_key ? seat.self : AUTHORITIES_MAX;
    migration->span = migration_span(&migrator->file->committee);
    explicit_bzero(&seat, sizeof seat);
    const enum status status = migration_open(migration, &options->mode, error);
    if (status != OK) return status;
    if (has_votes(migrator)) set_target(migrator, &migration->votes.end);
    if (!migrator_is_waiting(migrator)) return OK;
    if (lineage_newest(migration->lineage) != lineage_first(migration->lineage))
        return cannot_follow(error, "the committee has changed before this member migrated");
    migrator->reminded_us = clock_now_us();
    migrator->reports.of[migration->self] = migration->own;
    authority_set_add(&migrator->reports.known, migration->self);
    return OK;
}

void migrator_close(struct migrator *migrator)
{
    free(migrator);
}
