#include "sequencer/source/consensus_client.h"

#include <stdlib.h>

#include "sequencer/source/subdag_preblock.h"

struct remote {
    struct consensus consensus; /* first */
    struct members *members;
};

struct consensus_stream {
    struct consensus_follow follow;
    struct members_stream *stream;
};

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    const struct consensus_stream *stream = context;
    struct da_preblock *preblock;

    if (subdag_preblock_make(&preblock, item, subdag) != OK) return false;
    stream->follow.on_preblock(stream->follow.context, preblock);
    return true;
}

static void on_ended(void *context, const struct stream_end *end)
{
    const struct consensus_stream *stream = context;

    stream->follow.on_ended(stream->follow.context, end);
}

static struct consensus_stream *new_stream(struct members_follow *ret_members,
                                           const struct consensus_follow *follow)
{
    struct consensus_stream *stream = calloc(1, sizeof *stream);

    CHECK(stream != NULL);
    stream->follow = *follow;
    *ret_members = (struct members_follow){.from = follow->from,
                                           .trusts_retired = !follow->is_for_client,
                                           .on_item = on_item,
                                           .on_ended = on_ended,
                                           .context = stream};
    return stream;
}

static struct consensus_stream *remote_open_stream(struct consensus *consensus,
                                                   const struct consensus_follow *follow)
{
    struct members_follow members;
    struct consensus_stream *stream = new_stream(&members, follow);

    stream->stream = members_follow(((struct remote *)consensus)->members, &members);
    return stream;
}

static struct consensus_stream *remote_open_own(struct consensus *consensus,
                                                uint32_t number,
                                                const struct consensus_follow *follow)
{
    struct members_follow members;
    struct consensus_stream *stream = new_stream(&members, follow);

    stream->stream = members_follow_own(((struct remote *)consensus)->members, number, &members);
    return stream;
}

static void remote_pause(struct consensus_stream *stream, bool pause)
{
    members_pause(stream->stream, pause);
}

static void remote_close_stream(struct consensus_stream *stream)
{
    members_leave(stream->stream);
    free(stream);
}

static void remote_submit(struct consensus *consensus,
                          const uint8_t *transaction,
                          size_t len,
                          const struct submission *submission)
{
    members_submit(((struct remote *)consensus)->members, transaction, len, submission);
}

static bool remote_is_up(const struct consensus *consensus)
{
    return members_is_up(((const struct remote *)consensus)->members);
}

static uint32_t remote_refusing(const struct consensus *consensus)
{
    return members_refusing(((const struct remote *)consensus)->members);
}

static void remote_rotate(struct consensus *consensus)
{
    members_rotate(((struct remote *)consensus)->members);
}

static void remote_close(struct consensus *consensus)
{
    members_close(((struct remote *)consensus)->members);
    free(consensus);
}

static const struct consensus_ops remote_ops = {
    .close = remote_close,
    .open = remote_open_stream,
    .pause = remote_pause,
    .close_stream = remote_close_stream,
    .submit = remote_submit,
    .is_up = remote_is_up,
    .refusing = remote_refusing,
    .rotate = remote_rotate,
    .open_own = remote_open_own,
};

enum status consensus_client_open(struct consensus **ret_consensus,
                                  struct event_base *base,
                                  const struct members_options *options,
                                  struct error_line *error)
{
    struct remote *remote = calloc(1, sizeof *remote);

    CHECK(remote != NULL);
    remote->consensus.ops = &remote_ops;
    const enum status status = members_open(&remote->members, base, options, error);
    if (status != OK) {
        free(remote);
        return status;
    }
    *ret_consensus = &remote->consensus;
    return OK;
}
