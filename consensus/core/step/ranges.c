/* Catching up on many rounds: by ranges from one peer at a time, or by slices from several (prefetch.h). */
#include "consensus/core/step/state.h"

_Static_assert(PREFETCH_POSITIONS_MAX <= CORE_SERVE_NAMES, "a peer answers a whole slice");
_Static_assert(PREFETCH_POSITIONS_MAX <= PREFETCH_SPACING_US / CORE_NAME_US,
               "slices stay within a peer's budget for reads");

/* Without room in the DAG's ring, ordering must go on first. */
static bool has_room_for_rounds(const struct core *core)
{
    return core_quorum_round(core) + CERTIFIER_ROUNDS < dag_gc_round(core->dag) + DAG_ROUNDS;
}

/* After a start from a checkpoint, the quorum round is below the collected rounds. */
static round_t reached_round(const struct core *core)
{
    return u64_max(core_quorum_round(core), dag_gc_round(core->dag));
}

static bool slices_continue_dag(const struct core *core)
{
    const round_t lowest = prefetch_lowest_round(&core->prefetch);

    return lowest > 0 && lowest <= reached_round(core) + 1;
}

/* In a large committee, the rounds that this node has can fill a whole answer to a range, and asking again would bring the same.
 * So it asks for what it lacks up to the next round or the lowest slice, by round and author. Peers look those up without the digest. */
static void want_lacking(struct core *core, authority_t peer)
{
    const round_t last = u64_max(reached_round(core) + 1, prefetch_lowest_round(&core->prefetch));
    struct vertex_ref refs[CORE_SERVE_NAMES];
    size_t count = 0;

    for (round_t round = core_range_after(core) + 1; round <= last; round++) {
        for (authority_t a = 0; a < core->committee->count && count < CORE_SERVE_NAMES; a++) {
            if (dag_get(core->dag, round, a) == NULL &&
                synchronizer_suspended(&core->synchronizer, round, a) == NULL)
                refs[count++] = (struct vertex_ref){.round = round, .author = a};
        }
    }
    if (count > 0) core_send_want(core, peer, refs, count);
}

/* The round to fetch up to. It is 0 when the rest comes with the members' own messages. */
static round_t target_round(const struct core *core)
{
    const round_t target = synchronizer_target(&core->synchronizer);

    return target > reached_round(core) + core->synchronizer.ahead_rounds ? target : 0;
}

static void update_prefetch(struct core *core)
{
    prefetch_update(&core->prefetch, core_range_after(core), target_round(core), core->now_us);
}

void core_follow_cut_answer(struct core *core)
{
    const struct chunk *chunk = &core->synchronizer.chunk;

    if (chunk->beyond || chunk->first == 0) return;
    if (!core->prefetch.active && chunk->first <= reached_round(core) + 1 &&
        chunk->highest - chunk->first < PREFETCH_ENOUGH_ROUNDS * core_lanes(core)) {
        prefetch_start(&core->prefetch, core_range_after(core), chunk->len, chunk->certificates);
        update_prefetch(core);
    }
    if (chunk->added == 0 && !slices_continue_dag(core)) want_lacking(core, chunk->peer);
}

static void request_slice(struct core *core, const struct slice *slice)
{
    const uint32_t members = core->committee->count;
    struct vertex_ref refs[PREFETCH_POSITIONS_MAX];
    size_t count = 0;

    for (uint64_t position = slice->begin; position < slice->end; position++)
        refs[count++] = (struct vertex_ref){.round = position / members,
                                            .author = (authority_t)(position % members)};
    core_send_want(core, slice->peer, refs, count);
    core->synchronizer.asked_max =
        u64_max(core->synchronizer.asked_max, (slice->end - 1) / members);
    core_note(core, TRACE_SYNC, slice->peer, slice->begin / members,
              core->synchronizer.peers[slice->peer].claimed, NULL);
}

static void enter_slice(struct core *core)
{
    if (core->synchronizer.chunk.state != CHUNK_EMPTY) return;
    if (!slices_continue_dag(core) || !has_room_for_rounds(core)) return;
    const struct slice *slice = prefetch_enter(&core->prefetch);

    if (slice == NULL) return;
    core->more_work = true;
    if (synchronizer_take_chunk(&core->synchronizer, slice->peer,
                                (struct bytes){slice->bytes, slice->len}, false) == OK)
        return;
    core_refuse(core, REFUSED_MALFORMED, slice->peer);
    prefetch_entered(&core->prefetch, false);
}

static uint64_t request_slices(struct core *core)
{
    const struct slice *slice;

    if (!core->prefetch.active) return UINT64_MAX;
    update_prefetch(core);
    while ((slice = prefetch_request(&core->prefetch, core->now_us)) != NULL)
        request_slice(core, slice);
    enter_slice(core);
    return prefetch_deadline(&core->prefetch, core->now_us);
}

static uint64_t request_range(struct core *core)
{
    struct synchronizer *sync = &core->synchronizer;
    round_t round = core_quorum_round(core);
    authority_t peer;

    if (!has_room_for_rounds(core) || slices_continue_dag(core)) return UINT64_MAX;
    while (synchronizer_request(sync, &peer, round, core_range_after(core), core->now_us)) {
        struct writer writer = core_writer(core, 9);

        wire_write_want_range(&writer, core_range_after(core));
        core_send(core, peer, core_written(core, &writer));
        synchronizer_note_question(sync, peer);
        core_note(core, TRACE_SYNC, peer, round, sync->peers[peer].claimed, NULL);
    }
    return synchronizer_deadline(sync, core->now_us);
}

uint64_t core_request_rounds(struct core *core)
{
    const uint64_t deadline = request_slices(core);

    return u64_min(deadline, request_range(core));
}
