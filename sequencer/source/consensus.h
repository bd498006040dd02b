/* Where certified pre-blocks come from and transactions go to: the consensus nodes over gRPC
 * (consensus_client.h), or a committee inside this process (devnet/committee/mock_consensus.h). */
#ifndef SEQUENCER_SOURCE_CONSENSUS_H
#define SEQUENCER_SOURCE_CONSENSUS_H

#include "clients/grpc/members/members.h"
#include "sequencer/plan/plan.h"

struct consensus_stream;

/* Follows pre-blocks after `from`. */
struct consensus_follow {
    uint64_t from;

    /* The next pre-block, checked with its chain and certificate; the callee owns it. A pre-block without a
     * certificate of its own (`quorum.count` 0) is covered by the verified certificate of a later one, at any distance.
     * The callee may pause or close the stream after any pre-block. */
    void (*on_preblock)(void *context, struct da_preblock *preblock);

    /* The last call for this stream. */
    void (*on_ended)(void *context, const struct stream_end *end);
    void *context;

    /* No kernel will judge these pre-blocks, so those of retired keys wait for their handover. */
    bool is_for_client;
};

struct consensus;

struct consensus_ops {
    void (*close)(struct consensus *consensus);
    struct consensus_stream *(*open)(struct consensus *consensus,
                                     const struct consensus_follow *follow);
    void (*pause)(struct consensus_stream *stream, bool pause);
    void (*close_stream)(struct consensus_stream *stream);
    void (*submit)(struct consensus *consensus,
                   const uint8_t *transaction,
                   size_t len,
                   const struct submission *submission);
    bool (*is_up)(const struct consensus *consensus);
    uint32_t (*refusing)(const struct consensus *consensus); /* NULL: it has no access control */
    void (*report)(struct consensus *consensus,
                   uint64_t items);              /* NULL: members look for themselves */
    void (*rotate)(struct consensus *consensus); /* NULL: there is one source */
    struct consensus_stream *(*open_own)(struct consensus *consensus,
                                         uint32_t number,
                                         const struct consensus_follow *follow);
};

/* Each implementation begins with this. */
struct consensus {
    const struct consensus_ops *ops;
};

/* Close streams first. Submissions on their way end without success. NULL is fine. */
static inline void consensus_close(struct consensus *consensus)
{
    if (consensus != NULL) consensus->ops->close(consensus);
}

/* Never NULL. */
static inline struct consensus_stream *consensus_open_stream(struct consensus *consensus,
                                                             const struct consensus_follow *follow)
{
    return consensus->ops->open(consensus, follow);
}

/* As members_follow_own: no certificate covers these pre-blocks. Only for a consensus that has own members. */
static inline struct consensus_stream *consensus_open_own(struct consensus *consensus,
                                                          uint32_t number,
                                                          const struct consensus_follow *follow)
{
    return consensus->ops->open_own(consensus, number, follow);
}

/* Streams that are opened from now on begin at the next node, which may have other certificates. */
static inline void consensus_rotate(struct consensus *consensus)
{
    if (consensus->ops->rotate != NULL) consensus->ops->rotate(consensus);
}

/* While paused nothing is delivered, and a bounded number of pre-blocks waits. */
static inline void consensus_pause(struct consensus *consensus,
                                   struct consensus_stream *stream,
                                   bool pause)
{
    consensus->ops->pause(stream, pause);
}

/* Allowed from inside on_preblock; nothing is delivered afterwards. */
static inline void consensus_close_stream(struct consensus *consensus,
                                          struct consensus_stream *stream)
{
    if (stream != NULL) consensus->ops->close_stream(stream);
}

static inline void consensus_submit(struct consensus *consensus,
                                    const uint8_t *transaction,
                                    size_t len,
                                    const struct submission *submission)
{
    consensus->ops->submit(consensus, transaction, len, submission);
}

/* So many items of the bridge's log are final. */
static inline void consensus_report(struct consensus *consensus, uint64_t items)
{
    if (consensus->ops->report != NULL) consensus->ops->report(consensus, items);
}

/* How many members do not admit this program's credential. */
static inline uint32_t consensus_refusing(const struct consensus *consensus)
{
    return consensus->ops->refusing != NULL ? consensus->ops->refusing(consensus) : 0;
}

/* True while pre-blocks would arrive. */
static inline bool consensus_is_up(const struct consensus *consensus)
{
    return consensus->ops->is_up(consensus);
}

#endif
