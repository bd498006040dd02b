#include "consensus/node/election/ballots.h"

#include <stdlib.h>

#include "common/log.h"
#include "consensus/signer/signer.h"

/* After a pause or a late snapshot, many slots are open at once. This time between two ballots lets the first step win. */
#define SIGNING_GAP_MS 3000u

/* Of a link's budget, for a ballot that no honest member sends. */
#define BAD_BALLOT_US 200000u

static void broadcast(const struct ballots *ballots, uint32_t number)
{
    const struct signed_step *step = tally_step(ballots->tally, number);
    uint8_t memory[1 + BALLOT_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_u8(&writer, WIRE_BALLOT);
    ballot_encode(&writer,
                  &(struct ballot){step->root, step->signatures[ballots->epoch->seat.self]});
    struct buffer *frame = buffer_frame(writer_view(&writer));
    mesh_broadcast(ballots->epoch->mesh, MESH_CONTROL, frame);
    buffer_unref(frame);
}

static const struct digest *next_root(const struct ballots *ballots)
{
    return &tally_step(ballots->tally, ballots->signed_steps)->root;
}

static void cast(struct ballots *ballots, struct ballot ballot)
{
    if (tally_add(ballots->tally, ballots->epoch->seat.self, &ballot) == OK)
        broadcast(ballots, ballots->signed_steps++);
}

static void on_signed(void *context, struct core_event *answer)
{
    struct ballots *ballots = context;

    ballots->is_signing = false;
    if (answer->signature != NULL)
        cast(ballots, (struct ballot){*next_root(ballots), *answer->signature});
    else
        ballots->sign_ms = ballots->repeat_ms; /* the connection logs each refusal */
}

static void on_signer_failure(void *context, enum status status, const char *why)
{
    const struct ballots *ballots = context;

    runtime_stop(ballots->epoch->runtime, status, why);
}

static void sign_next(struct ballots *ballots)
{
    const struct epoch *epoch = ballots->epoch;
    const struct signer_line_options options = {
        .base = epoch->runtime->base,
        .path = epoch->runtime->options.keyring.signer,
        .timeout_us = epoch->runtime->options.keyring.signer_timeout_us,
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .on_answer = on_signed,
        .on_failure = on_signer_failure,
        .context = ballots,
    };
    uint8_t message[1 + sizeof(struct digest)] = {SCOPE_BALLOT};

    if (options.path == NULL) {
        cast(ballots, ballot_sign(next_root(ballots), &epoch->seat.key));
        return;
    }
    if (ballots->signer == NULL) ballots->signer = signer_line_open(&options);
    memcpy(message + 1, next_root(ballots), sizeof(struct digest));
    ballots->is_signing = true;
    signer_line_ask(ballots->signer, (struct bytes){message, sizeof message});
}

static bool submit(const struct ballots *ballots,
                   struct motions *motions,
                   const struct digest *root)
{
    struct writer writer = writer_make(malloc(MOTION_BYTES_MAX), MOTION_BYTES_MAX);
    struct error_line error;

    CHECK(writer.data != NULL);
    CHECK(tally_motion(&writer, ballots->tally, root));
    const enum status status = motions_take(motions, ballots->epoch, writer_view(&writer), &error);
    if (status != OK) log_debug("election: a step with a quorum is refused: %s", error.text);
    free(writer.data);
    return status == OK;
}

bool ballots_turn(struct ballots *ballots,
                  struct motions *motions,
                  uint64_t now_ms,
                  uint64_t interval_ms)
{
    const struct committee *committee = &ballots->epoch->file.committee;

    for (uint32_t i = 0; i < ballots->steps; i++) {
        const struct signed_step *step = tally_step(ballots->tally, i);

        if (motions_change(motions, &step->root) != NULL) return false;
        if (committee_stake(committee, &step->signers) >= committee->quorum &&
            submit(ballots, motions, &step->root))
            return true;
    }
    if (now_ms >= ballots->repeat_ms) {
        ballots->repeat_ms = now_ms + interval_ms;
        for (uint32_t i = 0; i < ballots->signed_steps; i++)
            broadcast(ballots, i);
    }
    if (ballots->signed_steps < ballots->steps && !ballots->is_signing &&
        now_ms >= ballots->sign_ms) {
        ballots->sign_ms = now_ms + SIGNING_GAP_MS;
        sign_next(ballots);
    }
    return false;
}

void ballots_receive(struct ballots *ballots, authority_t peer, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct ballot ballot;

    ballot_decode(&ballot, &reader);
    if (!reader_done(&reader) || tally_add(ballots->tally, peer, &ballot) == ERR_SIGNATURE)
        mesh_charge(ballots->epoch->mesh, peer, MESH_CONTROL, BAD_BALLOT_US);
}

void ballots_close(struct ballots *ballots)
{
    signer_line_close(ballots->signer);
    tally_close(ballots->tally);
    *ballots = (struct ballots){0};
}
