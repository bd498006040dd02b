/* One member of four is capped, as the seat of a guarded network is. A faulty one orders less than two bursts beyond its rate,
 * also in the ways that let other members exceed a quota. An honest one uses its quota, and delays no round. */
#include "tests/sim/quota_play.h"

#define SEAT_RATE_BYTES 2000u /* a second */

static authority_t seat;

static void cap(struct core_parameters *parameters)
{
    authority_set_add(&parameters->seats.members, seat);
    parameters->seats.capped = parameters->seats.members;
    for (namespace_t ns = 0; ns <= LIMITED; ns++)
        parameters->seats.quotas[ns] =
            (struct core_quota){SEAT_RATE_BYTES * UINT64_C(86400), BURST_BYTES};
}

static void begin_faulty(const char *title, void (*attack)(round_t round))
{
    seat = BAD;
    begin(title, cap, attack);
}

static void expect_within_cap(uint64_t least)
{
    const uint64_t bytes = executed_bytes(BAD);

    expect(bytes >= least && bytes < 2 * BURST_BYTES + world.now_us / SECOND_US * SEAT_RATE_BYTES,
           "bytes of the seat", bytes);
}

/* Each header gets a quorum, but each lacks another honest member's vote. */
static void rotate(round_t round)
{
    const uint32_t to = HONEST & ~(1u << round % BAD);

    name(round, stream(to), to);
}

static void play_attack(const char *title, void (*attack)(round_t round), uint64_t least)
{
    begin_faulty(title, attack);
    run(10);
    expect_within_cap(least);
    expect(executed_bytes(0) > 4 * BURST_BYTES, "bytes of a member without a quota",
           executed_bytes(0));
    end();
}

/* Only a header of the seat can end the round, so voters would make an exception for any other member. */
static void play_stalls(void)
{
    begin_faulty("it floods while the others restart in turn", flood);
    play.watched = 0;
    run(1);
    play.attack = NULL;
    for (uint32_t turn = 0; turn < 6; turn++) {
        struct core_status status;

        node_crash(&world.nodes[2]);
        run(1);
        core_get_status(world.nodes[0].core, &status);
        flood(status.round);
        run(8);
        node_start(&world.nodes[2]);
        run(2);
    }
    expect_within_cap(2 * LARGE_BYTES);
    end();
}

static uint64_t count_promised(authority_t author)
{
    uint64_t count = 0;

    for (uint64_t i = 0; i < world.registry.batches_count; i++)
        count += registry_batch(&world.registry, i)->author == author &&
                 registry_batch(&world.registry, i)->certified;
    return count;
}

static void play_honest(void)
{
    seat = 0;
    begin("an honest seat is needed for every round", cap, NULL);
    run(20);
    expect(executed_bytes(0) >= BURST_BYTES / 2 + 10 * SEAT_RATE_BYTES, "its bytes",
           executed_bytes(0));
    expect(play.quota_waits == 0, "waits for a quota", play.quota_waits);
    expect(count_promised(0) == 0 && count_promised(1) > 0,
           "its batches that were reported as certified", count_promised(0));
    end();
}

static void cap_low(struct core_parameters *parameters)
{
    cap(parameters);
    parameters->seats.quotas[LIMITED].burst_bytes = LARGE_BYTES;
}

static void play_carried(void)
{
    seat = 0;
    begin("it carries a batch into the epoch that its burst cannot hold", cap_low, NULL);
    play.client_bytes = 0;
    play.watched = 1;
    run(1);
    node_submit(&world.nodes[0], seal(0, 0, LIMITED, LARGE_BYTES));
    node_submit(&world.nodes[0], seal(0, 0, LIMITED, CLIENT_BYTES));
    run(2);
    expect(executed_bytes(0) == CLIENT_BYTES, "bytes that are ordered", executed_bytes(0));
    end();
}

static void cap_small(struct core_parameters *parameters)
{
    cap(parameters);
    parameters->seats.quotas[LIMITED].burst_bytes = 4 * CLIENT_BYTES;
}

static void restart_seat(const struct core_parameters *parameters)
{
    node_crash(&world.nodes[seat]);
    world.nodes[seat].parameters = *parameters;
    node_start(&world.nodes[seat]);
    run(1);
}

/* Release 0.4.0 knows no cap, so it names more than any member votes for. */
static void play_upgraded(void)
{
    seat = 0;
    begin_with("it has named too much before it was upgraded", cap_small, NULL, 0);
    const struct core_parameters capped = world.nodes[seat].parameters;
    struct core_parameters earlier = capped;

    memset(&earlier.seats, 0, sizeof earlier.seats);
    play.is_idle = true;
    run(1);
    restart_seat(&earlier);
    node_submit(&world.nodes[seat], seal(seat, seat, LIMITED, 5 * CLIENT_BYTES));
    for (int i = 0; i < 5; i++)
        node_submit(&world.nodes[seat], seal(seat, seat, LIMITED, CLIENT_BYTES));
    run(3);
    expect(executed_bytes(seat) == 0, "bytes that are ordered before", executed_bytes(seat));
    restart_seat(&capped);
    run(20);
    expect(executed_bytes(seat) == 5 * CLIENT_BYTES, "bytes that are ordered after",
           executed_bytes(seat));
    expect(world.nodes[seat].core->batches.lists[BATCH_LIST_NAMEABLE].first == BATCH_NONE,
           "no batch waits for ever", 0);

    const uint64_t before = executed_bytes(1);
    node_crash(&world.nodes[BAD]);
    node_submit(&world.nodes[1], seal(1, 1, LIMITED, CLIENT_BYTES));
    run(3);
    expect(executed_bytes(1) > before, "bytes of another member while the seat is needed",
           executed_bytes(1));
    end();
}

int main(void)
{
    play.is_met = true;
    play_attack("it floods", flood, 2 * LARGE_BYTES);
    play_attack("it leaves out each voter in turn", rotate, 0);
    play_attack("it gives each member other batches", give, 0);
    play_stalls();
    play_honest();
    play_carried();
    play_upgraded();
    return play.is_met ? 0 : FAILURE_LIVENESS;
}
