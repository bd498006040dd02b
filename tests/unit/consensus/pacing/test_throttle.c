/* Goal: the throttle keeps the slowest lossy link busy and its queue short, and leaves other networks alone. Method: seven
 * members, and links that carry a fixed rate. */
#include "consensus/pacing/throttle.h"

#include "tests/unit/unit.h"

#define MEMBERS 7u
#define SECOND  1000000u
#define SLOWEST 50000u

struct network {
    struct throttle throttle;
    struct throttle_link links[MEMBERS];
    uint32_t extra_stake[MEMBERS];
    uint32_t lossy; /* the first so many peers */
    uint64_t now_us;
    uint64_t admitted; /* in the last second */
};

/* Member 0 is the own one. The link to peer 1 is the slowest. */
static struct network make_network(uint32_t lossy)
{
    struct network network = {.lossy = lossy};

    for (uint32_t i = 1; i < MEMBERS; i++)
        network.links[i] = (struct throttle_link){.lacks_bbr = true, .rate = i * SLOWEST};
    return network;
}

/* Returns the last limit. */
static uint64_t run(struct network *network, uint32_t seconds, uint64_t offered)
{
    static struct committee committee = {.count = MEMBERS, .validity = 3};
    uint64_t limit = 0;

    for (uint32_t i = 0; i < MEMBERS; i++)
        committee.members[i].stake = 1 + network->extra_stake[i];
    while (seconds-- > 0) {
        network->now_us += SECOND;
        limit = throttle_judge(&network->throttle, &committee, network->links, network->now_us);
        network->admitted = limit == 0 ? offered : u64_min(offered, limit);
        for (uint32_t i = 1; i < MEMBERS; i++) {
            struct throttle_link *link = &network->links[i];

            link->unsent_bytes = u64_minus(link->unsent_bytes + network->admitted, link->rate);
            link->retransmissions += i <= network->lossy;
        }
    }
    return limit;
}

static void the_slowest_link_stays_busy_with_a_short_queue(void **state)
{
    struct network network = make_network(3);

    (void)state;
    (void)run(&network, 12, 4 * SLOWEST);
    for (uint32_t second = 0; second < 100; second++) {
        (void)run(&network, 1, 3 * SLOWEST);
        assert_int_equal(network.admitted, SLOWEST);
        assert_int_equal(network.links[1].unsent_bytes, SLOWEST * THROTTLE_QUEUE_MS / 1000);
    }
}

static void it_ends_with_the_overload_or_the_loss_or_with_bbr(void **state)
{
    const uint32_t memory = THROTTLE_MEMORY_US / SECOND + 2;
    struct network network = make_network(6);

    (void)state;
    assert_int_equal(run(&network, 10, SLOWEST), 0);
    assert_true(network.throttle.has_lossy_links);
    assert_int_not_equal(run(&network, 10, 4 * SLOWEST), 0);
    assert_int_equal(run(&network, memory, SLOWEST / 2), 0);

    assert_int_not_equal(run(&network, 10, 4 * SLOWEST), 0);
    network.lossy = 0;
    assert_int_equal(run(&network, memory, 3 * SLOWEST), 0);

    network.lossy = 6;
    assert_int_not_equal(run(&network, 10, 4 * SLOWEST), 0);
    for (uint32_t i = 1; i < MEMBERS; i++)
        network.links[i].lacks_bbr = false;
    assert_int_equal(run(&network, 1, 3 * SLOWEST), 0);
}

static void faulty_peers_cannot_turn_it_on_or_stop_admission(void **state)
{
    struct network network = make_network(2);

    (void)state;
    network.links[1].rate = 1;
    assert_int_equal(run(&network, 100, SLOWEST), 0);
    assert_false(network.throttle.has_lossy_links);

    /* Honest links that lose packets, and carry the load all the same. */
    network.lossy = 6;
    network.links[2].rate = 1;
    assert_int_equal(run(&network, 100, SLOWEST), 0);
    assert_in_range(run(&network, 10, 4 * SLOWEST), 3 * SLOWEST, 5 * SLOWEST);
}

static void a_peer_that_stalls_in_an_overload_sets_the_minimum_for_90_seconds(void **state)
{
    struct network network = make_network(6);

    (void)state;
    network.links[1].rate = 2 * SLOWEST;
    assert_int_not_equal(run(&network, 5, 6 * SLOWEST), 0);
    network.links[1].rate = 0;
    assert_int_equal(run(&network, 80, 6 * SLOWEST), THROTTLE_RATE_MIN);
    assert_in_range(run(&network, 20, 6 * SLOWEST), 3 * SLOWEST, 5 * SLOWEST);

    /* No link has any allowance. */
    for (uint32_t i = 1; i < MEMBERS; i++)
        network.links[i].unsent_bytes = 100 * SLOWEST;
    assert_int_equal(run(&network, 1, 6 * SLOWEST), THROTTLE_RATE_MIN);
}

/* A slow link sends few packets, so it can go for minutes without losing one. */
static void a_slow_link_is_measured_between_its_losses(void **state)
{
    struct network network = make_network(5);

    (void)state;
    network.links[6].rate = 1;
    assert_int_equal(run(&network, 100, SLOWEST), 0);
    network.lossy = 6;
    assert_in_range(run(&network, 10, 4 * SLOWEST), SLOWEST, 3 * SLOWEST);
}

static void links_count_by_their_stake(void **state)
{
    struct network network = make_network(2);

    (void)state;
    network.extra_stake[2] = 1;
    network.links[1].rate = 0;
    assert_in_range(run(&network, 110, 4 * SLOWEST), 3 * SLOWEST / 2, 5 * SLOWEST / 2);
}

/* Two peers take turns to stall, or both crawl, for every share of the time. */
static void faulty_peers_leave_a_fifth_of_the_allowance_of_an_honest_link(void **state)
{
    (void)state;
    for (uint32_t stalled = 1; stalled <= 20; stalled++)
        for (uint64_t crawl = 0; crawl < SLOWEST; crawl += SLOWEST / 5) {
            struct network network = make_network(6);
            uint64_t admitted = 0;

            (void)run(&network, 5, 6 * SLOWEST);
            for (uint32_t second = 0; second < 300; second++) {
                for (uint32_t i = 1; i <= 2; i++) {
                    const bool stalls = second % 20 < stalled && second % 2 == i % 2;

                    network.links[i].rate = crawl > 0 ? crawl : 3 * SLOWEST;
                    network.links[i].unsent_bytes = stalls ? 100 * SLOWEST : 0;
                }
                (void)run(&network, 1, 6 * SLOWEST);
                admitted += second >= 240 ? network.admitted : 0;
            }
            assert_in_range(admitted / 60, 3 * SLOWEST * (1000 + THROTTLE_QUEUE_MS) / 1000 / 5,
                            6 * SLOWEST);
        }
}

static void a_faulty_peer_cannot_keep_it_on_after_the_overload(void **state)
{
    struct network network = make_network(6);

    (void)state;
    assert_int_not_equal(run(&network, 10, 4 * SLOWEST), 0);
    network.links[1].rate = 1;
    assert_int_equal(run(&network, 20 + (THROTTLE_MEMORY_US + THROTTLE_HOLD_US) / SECOND, SLOWEST),
                     0);
    assert_int_equal(run(&network, 100, SLOWEST), 0);
    assert_int_not_equal(run(&network, 10, 4 * SLOWEST), 0);
}

static void the_bucket_has_a_bounded_burst_and_debt(void **state)
{
    const uint64_t now_us = 100 * SECOND;
    struct throttle_bucket bucket = {0};

    (void)state;
    throttle_spend(&bucket, 1u << 30, now_us);
    assert_int_equal(throttle_wait_ms(&bucket, now_us), 0);
    throttle_set_rate(&bucket, 100000);
    throttle_spend(&bucket, 100 * THROTTLE_BURST_MS, now_us);
    assert_int_equal(throttle_wait_ms(&bucket, now_us), 0);
    throttle_spend(&bucket, 30000, now_us);
    assert_int_equal(throttle_wait_ms(&bucket, now_us), 300);
    throttle_spend(&bucket, 1u << 30, now_us);
    assert_int_equal(throttle_wait_ms(&bucket, now_us), THROTTLE_DEBT_US / 1000);
    throttle_set_rate(&bucket, 0);
    assert_int_equal(throttle_wait_ms(&bucket, now_us), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_slowest_link_stays_busy_with_a_short_queue),
        cmocka_unit_test(it_ends_with_the_overload_or_the_loss_or_with_bbr),
        cmocka_unit_test(faulty_peers_cannot_turn_it_on_or_stop_admission),
        cmocka_unit_test(faulty_peers_leave_a_fifth_of_the_allowance_of_an_honest_link),
        cmocka_unit_test(a_peer_that_stalls_in_an_overload_sets_the_minimum_for_90_seconds),
        cmocka_unit_test(a_slow_link_is_measured_between_its_losses),
        cmocka_unit_test(links_count_by_their_stake),
        cmocka_unit_test(a_faulty_peer_cannot_keep_it_on_after_the_overload),
        cmocka_unit_test(the_bucket_has_a_bounded_burst_and_debt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
