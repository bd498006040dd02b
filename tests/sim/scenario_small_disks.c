/* A committee without quotas, whose disks cannot hold 400 rounds of full headers. The round limit bounds a faulty member, no
 * honest header waits for it, and larger disks keep their throughput. */
#include "tests/sim/quota_play.h"

/* A disk, and the round limit of four members on it. */
#define TINY_DISK_BYTES  UINT64_C(300000000)
#define TINY_LIMIT_BYTES (32u * 1024u)
#define ALL_LIMITS       (UINT64_MAX << NAMESPACES_MAX)

static void claim_limits(round_t round)
{
    send_claim(HONEST, round, ALL_LIMITS, ALL_LIMITS);
}

/* With member 0's claim, its own turns the lowest limit on and off. */
static void flood_and_waver(round_t round)
{
    const uint64_t limits = round / 40 % 2 == 0 ? ALL_LIMITS : 0;

    send_claim(HONEST, round, limits, limits);
    flood(round);
}

/* 0 stands for a large disk. */
static void give_disks(uint64_t first, uint64_t second, uint64_t third)
{
    const uint64_t bytes[] = {first, second, third};

    for (authority_t i = 0; i < BAD; i++) {
        node_crash(&world.nodes[i]);
        world.nodes[i].parameters.disk_bytes = bytes[i];
        node_start(&world.nodes[i]);
    }
}

/* Member 2 has a large disk and clients that submit all they can. Every header needs the votes of the two small ones. */
static void play_small_disks(const char *title,
                             void (*attack)(round_t round),
                             uint64_t times,
                             uint64_t buckets)
{
    begin(title, NULL, attack);
    give_disks(TINY_DISK_BYTES, times * TINY_DISK_BYTES, 0);
    play.client_bytes = LARGE_BYTES;
    play.watched = 0;
    run(8);
    /* Scaled windows raise the lowest limit. */
    const uint64_t limit = world.registry.top_round * u64_max(times, LANES) * TINY_LIMIT_BYTES;
    const uint64_t bad = executed_bytes(BAD), honest = executed_bytes(2);
    expect(world.registry.top_round > FULLNESS_KEPT_ROUNDS, "rounds", world.registry.top_round);
    expect(bad > OVERDRAFT_BYTES / 2 && bad <= limit + buckets * OVERDRAFT_BYTES / 2,
           "bytes of the bad member", bad);
    expect(honest > limit / 3 && honest <= limit, "bytes of an honest one", honest);
    expect(play.quota_waits == 0, "waits of honest headers", play.quota_waits);
    end();
}

/* Offers 40 MB to member 2, and returns how many of its bytes are executed meanwhile. */
static uint64_t flicker(void)
{
    const uint64_t before = executed_bytes(2);

    for (uint32_t turn = 0; turn < 6000; turn++) {
        send_claim(1, 0, ALL_LIMITS, 0);
        send_claim(4, 0, 0, 0);
        send_claim(4, 0, 0, ALL_LIMITS);
        world_run(&world, world.now_us + 337);
        if (turn % 60 == 0) submit(2, LIMITED, LARGE_BYTES);
    }
    return executed_bytes(2) - before;
}

/* Member 0's disk needs a limit of 1 MiB. The bad member's claim decides whether member 2 keeps to it. With fast links, a member
 * proposes some time after it has executed a round, and the claim changes in between. */
static void play_flicker(void)
{
    begin("it withdraws and renews a limit all the time", NULL, NULL);
    give_disks(UINT64_C(10000000000), 0, 0);
    world.options.delay_us_min = 500;
    const uint64_t first = flicker(), second = flicker();
    expect(core_round_limit_bytes(world.nodes[2].core) == 1024 * 1024, "an honest member's limit",
           core_round_limit_bytes(world.nodes[2].core));
    if (LANES == 1) /* see give_disks_and_settle */
        expect(first > 30000000, "its bytes, of the first 40 MB", first);
    expect(second > 38000000, "its bytes, of the next 40 MB", second);
    send_claim(HONEST, 0, 0, 0);
    run(2);
    expect(core_round_limit_bytes(world.nodes[2].core) == 0, "its limit without the claim",
           core_round_limit_bytes(world.nodes[2].core));
    end();
}

static void play_small_restarts(void)
{
    begin("a busy member on a small disk keeps restarting", NULL, NULL);
    give_disks(TINY_DISK_BYTES, TINY_DISK_BYTES, TINY_DISK_BYTES);
    play.client_bytes = LARGE_BYTES;
    play.watched = 0;
    for (uint32_t i = 0; i < 6; i++) {
        run(1);
        node_crash(&world.nodes[2]);
        node_start(&world.nodes[2]);
    }
    expect(executed_bytes(2) > 4 * LARGE_BYTES, "its bytes", executed_bytes(2));
    expect(play.quota_waits == 0, "waits of honest headers", play.quota_waits);
    end();
}

/* The first round trip includes the restarts, and lanes space their next headers by that time. */
static void give_disks_and_settle(uint64_t bytes)
{
    give_disks(bytes, bytes, bytes);
    if (LANES == 1) return;
    run(2);
    expect(play.wait_us < SECOND_US + SECOND_US / 4, "longest wait after the restarts, us",
           play.wait_us);
    play.wait_us = 0;
}

static void play_small_stored(void)
{
    begin("it never names its batches on small disks", NULL, never_name);
    give_disks_and_settle(TINY_DISK_BYTES);
    run(4);
    expect(bad_bytes_at(1) > OVERDRAFT_BYTES &&
               bad_bytes_at(1) <= 2 * OVERDRAFT_BYTES + WRITING_BYTES,
           "its bytes on another member's disk", bad_bytes_at(1));
    end();
}

/* Only the waiting batches make rounds. */
static void play_small_idle(void)
{
    begin_with("one member of an idle network on small disks has a backlog", NULL, NULL, 0);
    give_disks(TINY_DISK_BYTES, TINY_DISK_BYTES, TINY_DISK_BYTES);
    play.is_idle = true;
    run(1);
    for (uint32_t i = 0; i < 25; i++)
        node_submit(&world.nodes[0], seal(0, 0, LIMITED, LARGE_BYTES));
    run(6);
    expect(executed_bytes(0) == 25 * LARGE_BYTES, "its bytes", executed_bytes(0));
    const round_t round = world.registry.top_round;
    run(2);
    expect(world.registry.top_round < round + 10, "rounds after that",
           world.registry.top_round - round);
    end();
}

/* Three members order 60 MB/s, which is more than 80,000 transactions of 512 bytes. */
static void play_peak(const char *title, uint64_t disk_bytes)
{
    begin(title, NULL, claim_limits);
    give_disks_and_settle(disk_bytes);
    play.client_bytes = LARGE_BYTES;
    run(1);
    const uint64_t before = executed_bytes(2);
    run(2);
    const uint64_t more = executed_bytes(2) - before;
    expect(more > 38000000, "bytes of one member in 2 s", more);
    end();
}

int main(void)
{
    play.is_met = true;
    play_small_disks("it floods small disks", flood, 1, 1);
    play_small_disks("it gives each small disk other batches", give, 1, NODES);
    play_small_disks("it floods, and turns a lower limit on and off", flood_and_waver, 2, 1);
    play_flicker();
    play_small_restarts();
    play_small_stored();
    play_small_idle();
    play_peak("it claims the lowest limit among large disks", 0);
    play_peak("the disks have 4 GB", UINT64_C(4000000000));
    return play.is_met ? 0 : FAILURE_LIVENESS;
}
