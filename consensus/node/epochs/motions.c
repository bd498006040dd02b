#include "consensus/node/epochs/motions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "common/log.h"
#include "common/membership/membership.h"

/* Of one member in one epoch. Those of quorums have no limit: members that filled it with different ones could decide
 * none. Each of them needs the offline keys of honest members, so faulty ones cannot multiply them. */
#define MOVER_MOTIONS_MAX 4u

/* Of several, everybody prefers the same one for so many rounds, and then another. */
#define WISH_ROUNDS 16u

/* Of a link's budget: for one that is refused, and for one too many, which an honest member may have been given. */
#define REFUSED_US 200000u
#define SURPLUS_US 5000u

/* All together may be more than a link's queue holds. */
#define SHOWN_BYTES_MAX (MESH_CONTROL_QUEUE_BYTES_MAX / 8)

struct held_motion {
    struct held_motion *next;
    struct motion motion;
    uint32_t mover;
    struct authority_set holders; /* but ourselves */
    struct authority_set shown;   /* on their present links */
    round_t
        kept_until; /* of a step whose period is over: no later record counts our votes; else 0 */
    size_t len;
    uint8_t frame[]; /* a MOTION body */
};

struct motions {
    const struct runtime *runtime;
    struct held_motion *newest;
    struct authority_set refused; /* peers whose motion was refused before the decision */
};

static struct held_motion *find(const struct motions *motions, const struct digest *root)
{
    struct held_motion *held = motions->newest;

    while (held != NULL && !digest_equal(&held->motion.change.root, root))
        held = held->next;
    return held;
}

const struct change *motions_change(const struct motions *motions, const struct digest *root)
{
    const struct held_motion *held = find(motions, root);

    return held != NULL ? &held->motion.change : NULL;
}

/* The newest motion replaces an older one for the same change, and inherits its holders. */
static void drop_replaced(struct held_motion *newest)
{
    for (struct held_motion **link = &newest->next; *link != NULL; link = &(*link)->next) {
        struct held_motion *older = *link;

        if (!digest_equal(&older->motion.change.root, &newest->motion.change.root)) continue;
        newest->holders = older->holders;
        *link = older->next;
        free(older);
        return;
    }
}

static bool is_expired(const struct change *change)
{
    return ballot_is_needed(change) && !ballot_is_current(change, clock_wall_ms());
}

/* Three limits differ between nodes: the number of a member's motions held, its changes in the last 30 days, and a step's
 * period. They do not apply to a motion that `is_exempt`. No handover lies in the 30 days before UINT64_MAX. */
static enum status hold(struct motions *motions,
                        const struct motion *motion,
                        bool is_exempt,
                        struct error_line *error)
{
    const size_t capacity = 1 + motion->change.bytes.len + QUORUM_BYTES_MAX;
    struct held_motion *held;
    uint32_t mover, count = 0;
    const uint64_t now_ms = is_exempt ? UINT64_MAX : clock_wall_ms();

    if (!is_exempt && is_expired(&motion->change))
        return error_line_set(error, ERR_STALE, "the step: expected one of the present period");
    const enum status status =
        election_judge_motion(&mover, motion, motions->runtime->network, now_ms, error);
    if (status != OK) return status;
    for (held = motions->newest; held != NULL; held = held->next)
        count += held->mover == mover;
    if (!is_exempt && mover < MOTION_OF_QUORUM && count >= MOVER_MOTIONS_MAX)
        return error_line_set(error, ERR_FULL, "%u motions of the same kind wait already", count);

    held = calloc(1, sizeof *held + capacity);
    CHECK(held != NULL);
    struct writer writer = writer_make(held->frame, capacity);
    writer_u8(&writer, WIRE_MOTION);
    motion_encode(&writer, motion);
    struct reader reader = reader_make(held->frame + 1, writer.len - 1);
    motion_decode(&held->motion, &reader);
    held->len = writer.len;
    held->mover = mover;
    held->next = motions->newest;
    motions->newest = held;
    drop_replaced(held);
    return OK;
}

void motions_clear(struct motions *motions)
{
    for (struct held_motion *held; (held = motions->newest) != NULL; free(held))
        motions->newest = held->next;
    motions->refused = (struct authority_set){0};
}

struct motions *motions_open(const struct runtime *runtime)
{
    struct motions *motions = calloc(1, sizeof *motions);

    CHECK(motions != NULL);
    motions->runtime = runtime;
    return motions;
}

void motions_close(struct motions *motions)
{
    motions_clear(motions);
    free(motions);
}

/* ---- the file -------------------------------------------------------------------------------- */

static const char *path_of(char ret[PATH_MAX], const struct motions *motions)
{
    snprintf(ret, PATH_MAX, "%s/motions", motions->runtime->options.data_directory);
    return ret;
}

static enum status save(const struct motions *motions, struct error_line *error)
{
    const struct held_motion *held;
    char path[PATH_MAX];
    size_t len = 1;

    for (held = motions->newest; held != NULL; held = held->next)
        len += held->len;
    struct writer writer = writer_make(malloc(len), len);
    CHECK(writer.data != NULL);
    for (held = motions->newest; held != NULL; held = held->next)
        motion_encode(&writer, &held->motion);
    const enum status status = file_replace(path_of(path, motions), writer_view(&writer), error);
    free(writer.data);
    return status;
}

/* Those of an earlier epoch are refused. */
void motions_load(struct motions *motions)
{
    struct error_line error;
    struct text_file file;
    struct motion motion;
    char path[PATH_MAX];
    struct stat about;

    if (stat(path_of(path, motions), &about) != 0 ||
        text_file_read(&file, path, (size_t)about.st_size, false, &error) != OK)
        return;
    for (struct reader reader = reader_make(file.text, file.len);
         reader.left > 0 && !reader.failed;) {
        motion_decode(&motion, &reader);
        if (!reader.failed) (void)hold(motions, &motion, true, &error);
    }
    text_file_free(&file);
}

/* ---- members --------------------------------------------------------------------------------- */

/* The newest first. */
static void show(struct motions *motions, const struct epoch *epoch, authority_t peer)
{
    for (struct held_motion *held = motions->newest; held != NULL; held = held->next) {
        if (authority_set_has(&held->shown, peer)) continue;
        if (mesh_queued_bytes(epoch->mesh, peer, MESH_CONTROL) > SHOWN_BYTES_MAX) return;
        struct buffer *frame = buffer_frame((struct bytes){held->frame, held->len});
        (void)mesh_send(epoch->mesh, peer, MESH_CONTROL, frame);
        buffer_unref(frame);
        authority_set_add(&held->shown, peer);
    }
}

/* A peer sends each motion once on a link. If we refused the decided one before we knew that, a new link brings it. */
static void fetch_decided(struct motions *motions, struct epoch *epoch, authority_t peer)
{
    const struct closing *closing = core_closing(epoch->core);

    if (closing->decided == 0 || !authority_set_has(&motions->refused, peer)) return;
    authority_set_remove(&motions->refused, peer);
    if (find(motions, &closing->change) == NULL)
        mesh_cut(epoch->mesh, peer, MESH_CONTROL, "reconnecting to get the decided motion");
}

/* Our votes may still decide a step after its period, and we may then be its only honest holder. So it stays until they are
 * counted. If the votes of others decide it later, fetch_decided brings it back. */
static void drop_expired(struct motions *motions, const struct epoch *epoch)
{
    struct core_status status;

    if (motions->newest == NULL || core_closing(epoch->core)->decided > 0) return;
    core_get_status(epoch->core, &status);
    for (struct held_motion **link = &motions->newest, *held; (held = *link) != NULL;) {
        if (held->kept_until == 0 && is_expired(&held->motion.change))
            held->kept_until = status.round + status.lanes;
        if (held->kept_until == 0 || status.anchor_round <= held->kept_until) {
            link = &held->next;
            continue;
        }
        *link = held->next;
        free(held);
        for (authority_t peer = 0; peer < epoch->file.committee.count; peer++)
            if (peer != epoch->seat.self) authority_set_add(&motions->refused, peer);
    }
}

static void tell_peers(struct motions *motions, struct epoch *epoch)
{
    for (authority_t peer = 0; epoch->end == NULL && peer < epoch->file.committee.count; peer++) {
        show(motions, epoch, peer);
        fetch_decided(motions, epoch, peer);
    }
}

void motions_turn(struct motions *motions, struct epoch *epoch)
{
    if (epoch->end == NULL) drop_expired(motions, epoch);
    tell_peers(motions, epoch);
}

void motions_tell(struct motions *motions, struct epoch *epoch, authority_t peer)
{
    if (epoch->end != NULL) return;
    for (struct held_motion *held = motions->newest; held != NULL; held = held->next)
        authority_set_remove(&held->shown, peer);
    show(motions, epoch, peer);
}

static enum status take_new(struct motions *motions,
                            struct epoch *epoch,
                            const struct motion *motion,
                            struct error_line *error)
{
    const bool is_decided = digest_equal(&motion->change.root, &core_closing(epoch->core)->change);
    const enum status status = hold(motions, motion, is_decided, error);
    char hex[17];

    if (status != OK) return status;
    if (save(motions, error) != OK) {
        runtime_stop(epoch->runtime, ERR_IO, error->text);
        return ERR_IO;
    }
    hex_encode(hex, &motion->change.root, 8);
    log_info("node: %s asks to end epoch %" PRIu64 " with change %s...",
             motions->newest->mover == MOTION_OF_QUORUM ? "a quorum"
             : motions->newest->mover == MOTION_OF_BALLOTS
                 ? "the election"
                 : epoch->file.entries[motions->newest->mover].name,
             epoch->number, hex);
    tell_peers(motions, epoch);
    return OK;
}

/* A quorum's signatures replace one member's: other nodes may have refused the member's motion by their limits. */
static bool is_news(const struct motions *motions, const struct motion *motion)
{
    const struct held_motion *held = find(motions, &motion->change.root);

    return held == NULL || (held->mover < MOTION_OF_QUORUM &&
                            election_is_quorum(&motion->signatures, motions->runtime->network));
}

static enum status take(struct motions *motions,
                        struct epoch *epoch,
                        authority_t holder,
                        struct bytes bytes,
                        struct error_line *error)
{
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct motion motion;
    enum status status = OK;

    motion_decode(&motion, &reader);
    if (!reader_done(&reader)) return error_line_set(error, ERR_MALFORMED, "it is no motion");
    if (is_news(motions, &motion)) status = take_new(motions, epoch, &motion, error);
    if (status != OK) return status;
    authority_set_add(&find(motions, &motion.change.root)->holders, holder);
    return OK;
}

enum status motions_take(struct motions *motions,
                         struct epoch *epoch,
                         struct bytes bytes,
                         struct error_line *error)
{
    return take(motions, epoch, epoch->seat.self, bytes, error);
}

bool motions_receive(struct motions *motions,
                     struct epoch *epoch,
                     authority_t peer,
                     struct bytes bytes)
{
    struct error_line error;

    if (epoch->end != NULL) return false;
    const enum status status = take(motions, epoch, peer, bytes, &error);
    if (status == OK) return true;
    if (core_closing(epoch->core)->decided == 0) authority_set_add(&motions->refused, peer);
    log_debug("node: a motion from %s is refused: %s", epoch->file.entries[peer].name, error.text);
    mesh_charge(epoch->mesh, peer, MESH_CONTROL,
                status == ERR_FULL || status == ERR_STALE ? SURPLUS_US : REFUSED_US);
    return false;
}

/* By the work that it takes to make the motion again. */
static uint8_t priority_of(const struct held_motion *held)
{
    return held->mover == MOTION_OF_QUORUM ? 2 : held->mover == MOTION_OF_BALLOTS ? 0 : 1;
}

struct digest motions_wish(const struct motions *motions, const struct epoch *epoch)
{
    const struct committee *committee = &epoch->file.committee;
    struct digest wish = {{0}}, best = {{0}}, rank;
    struct core_status status;

    if (motions->newest == NULL || core_closing(epoch->core)->decided > 0) return wish;
    core_get_status(epoch->core, &status);
    const uint8_t turn = (uint8_t)(status.quorum_round / WISH_ROUNDS);
    for (const struct held_motion *held = motions->newest; held != NULL; held = held->next) {
        const struct digest *root = &held->motion.change.root;
        struct authority_set holders = held->holders;

        authority_set_add(&holders, epoch->seat.self);
        if (committee_stake(committee, &holders) < committee->quorum) continue;
        if (held->kept_until > 0 || is_expired(&held->motion.change)) continue;
        crypto_hash(&rank, (struct bytes[]){{&turn, 1}, {root->bytes, sizeof *root}}, 2);
        rank.bytes[0] = priority_of(held);
        if (memcmp(&rank, &best, sizeof rank) < 0) continue;
        best = rank;
        wish = *root;
    }
    return wish;
}

/* A handover that is certified needs no motion any more, and the old store still needs its certificate. */
struct digest motions_approved(const struct motions *motions, const struct epoch *epoch)
{
    const struct digest *root = &core_closing(epoch->core)->change;

    if (epoch->end != NULL) return epoch->end->last.payload;
    return find(motions, root) != NULL ? *root : (struct digest){{0}};
}
