/* Four whole cores in virtual time (core_world.h), of which one is stopped: the test speaks for it with its key. */
#ifndef TESTS_UNIT_CONSENSUS_CORE_HOSTILE_H
#define TESTS_UNIT_CONSENSUS_CORE_HOSTILE_H

#include "tests/unit/consensus/core/core_world.h"
#include "tests/unit/unit.h"

#define NODES   4u
#define HOSTILE 3u

static inline struct world *open_world(void)
{
    struct world_options options = world_options_default(NODES);
    struct world *world = world_open(&options);

    world_start_all(world);
    world_run(world, 100000);
    world_stop(world, HOSTILE);
    world_run(world, 100000);
    return world;
}

/* A well-formed header of the hostile member with no parents, which nobody can vote for. */
static inline struct header header_make(const struct world *world, round_t round)
{
    return (struct header){.author = HOSTILE,
                           .round = round,
                           .epoch = world_committee(world)->epoch,
                           .created_at = world_wall_ms(world)};
}

static inline void header_name(struct header *header, const struct batch_info *batch)
{
    header->payload[header->payload_count++] = *batch;
}

/* Sends a header of `signer` to a node as the hostile member. */
static inline struct digest send_header(struct world *world,
                                        uint32_t node,
                                        const struct header *header,
                                        uint32_t signer)
{
    uint8_t memory[HEADER_BYTES_MAX + 65];
    struct writer writer = writer_make(memory, sizeof memory);
    struct signature signature;
    struct digest digest;

    header_digest(&digest, header);
    crypto_sign(&signature, SCOPE_HEADER, &digest, world_key(world, signer));
    wire_write_header(&writer, header, &signature);
    world_inject(world, node, HOSTILE, writer_view(&writer));
    return digest;
}

/* Shows node 0 a header of the hostile member as a proof. */
static inline void send_proof(struct world *world, const struct header *header)
{
    uint8_t memory[2 + HEADER_ROW_BYTES_MAX] = {WIRE_PROOF, 0};
    struct writer writer = writer_make(memory + 2, HEADER_ROW_BYTES_MAX);
    struct signature signature;
    struct digest digest;

    header_digest(&digest, header);
    crypto_sign(&signature, SCOPE_HEADER, &digest, world_key(world, HOSTILE));
    header_row_write(&writer, header, &signature);
    world_inject(world, 0, HOSTILE, (struct bytes){memory, 2 + writer.len});
}

static inline round_t quorum_round(struct world *world, uint32_t node)
{
    struct core_status status;

    core_get_status(world_core(world, node), &status);
    return status.quorum_round;
}

static inline void assert_everywhere(const struct world *world, const struct digest *batch)
{
    for (uint32_t i = 0; i < HOSTILE; i++) {
        assert_null(world_alarm(world, i));
        assert_int_equal(world_executed(world, i, batch), 1);
    }
}

/* What a test wants to see of the nodes' actions. */
struct seen {
    struct digest promised; /* in: the batch looked for */
    uint32_t promises[NODES];
    uint32_t cuts;
    uint32_t restores;    /* questions for a checkpoint */
    size_t names;         /* certificates read because somebody named them */
    struct digest header; /* in: the header looked for */
    bool voted[NODES];
    struct header newest; /* own header of the highest round, round 0: none */
};

static inline void see(void *context, uint32_t node, const struct core_action *action)
{
    struct seen *seen = context;
    struct reader reader = reader_make(action->message.data, action->message.len);
    struct vote_list list;
    struct header header;

    if (action->kind == CORE_ACTION_CUT_PEER) seen->cuts++;
    if (action->kind == CORE_ACTION_SERVE_CERTIFICATES) seen->names += action->refs_count;
    if (action->kind == CORE_ACTION_BATCH_CERTIFIED)
        seen->promises[node] += digest_equal(&action->digest, &seen->promised);
    if (action->kind == CORE_ACTION_SEND && action->message.data[0] == WIRE_WANT_CHECKPOINT)
        seen->restores++;
    if (action->kind != CORE_ACTION_BROADCAST) return;
    switch (reader_u8(&reader)) {
    case WIRE_VOTES:
        vote_list_decode(&list, &reader);
        if (digest_equal(&list.headers[HOSTILE], &seen->header) && vote_is_given(&seen->header))
            seen->voted[node] = true;
        break;
    case WIRE_HEADER:
        header_decode(&header, &reader);
        if (header.round > seen->newest.round) seen->newest = header;
        break;
    default:
        break;
    }
}

/* Begins to watch, and makes a header of the hostile member for the round that has just begun, with good parents. */
static inline struct header header_in_time(struct world *world,
                                           struct seen *seen,
                                           const struct batch_info *batch)
{
    world_watch(world, see, seen);
    while (seen->newest.round < 3) {
        (void)world_submit(world, 1, 500);
        world_run(world, 1000);
    }
    struct header header = seen->newest;
    header.author = HOSTILE;
    header.payload_count = 0;
    header_name(&header, batch);
    return header;
}

#endif
