#include "consensus/pacing/throttle.h"

#include "common/format/bucket.h"

static void observe(struct throttle_peer *peer, const struct throttle_link *link, uint64_t now_us)
{
    if (link->retransmissions > peer->retransmissions) peer->lossy_us = now_us + THROTTLE_MEMORY_US;
    if (!link->lacks_bbr) peer->lossy_us = 0;
    peer->retransmissions = link->retransmissions;
    peer->rate = peer->rate == 0 ? link->rate : (peer->rate + link->rate) / 2;
}

/* The lowest allowance such that links to stake V have none higher. One of those links is an honest peer's. */
static uint64_t find_honest(const uint64_t *allowances, const struct committee *committee)
{
    uint64_t lowest = UINT64_MAX;

    for (uint32_t i = 0; i < committee->count; i++) {
        stake_t stake = 0;

        for (uint32_t j = 0; j < committee->count; j++)
            if (allowances[j] <= allowances[i]) stake += committee->members[j].stake;
        if (stake >= committee->validity) lowest = u64_min(lowest, allowances[i]);
    }
    return lowest;
}

/* The cut is measured while the throttle is off too, and on links that are not lossy, because a slow link seldom loses a packet.
 * Else a peer that is always slow would set the rate each time that the throttle starts. */
static void record_cut(struct throttle *throttle, uint64_t lowest, uint64_t honest)
{
    const uint64_t cut_ppm = 1000000 * (honest - lowest) / u64_max(honest, 1);

    throttle->cut_ppm =
        ((THROTTLE_CUT_SECONDS - 1) * throttle->cut_ppm + cut_ppm) / THROTTLE_CUT_SECONDS;
}

uint64_t throttle_judge(struct throttle *throttle,
                        const struct committee *committee,
                        const struct throttle_link *links,
                        uint64_t now_us)
{
    uint64_t allowances[AUTHORITIES_MAX], slowest = UINT64_MAX, lowest = UINT64_MAX;
    stake_t lossy = 0, queued = 0;

    CHECK(committee->count <= AUTHORITIES_MAX);
    for (uint32_t i = 0; i < committee->count; i++) {
        struct throttle_peer *peer = &throttle->peers[i];

        observe(peer, &links[i], now_us);
        const uint64_t queue_bytes = peer->rate * THROTTLE_QUEUE_MS / 1000;
        const uint64_t allowance = u64_minus(peer->rate + queue_bytes, links[i].unsent_bytes);

        if (links[i].lacks_bbr) lowest = u64_min(lowest, allowance);
        allowances[i] = UINT64_MAX;
        if (peer->lossy_us <= now_us) continue;
        lossy += committee->members[i].stake;
        if (links[i].unsent_bytes >= queue_bytes) peer->queued_us = now_us + THROTTLE_MEMORY_US;
        if (peer->queued_us > now_us) queued += committee->members[i].stake;
        allowances[i] = allowance;
        slowest = u64_min(slowest, allowances[i]);
    }
    throttle->has_lossy_links = lossy >= committee->validity;
    if (queued >= committee->validity) throttle->held_us = now_us + THROTTLE_HOLD_US;
    throttle->is_on =
        throttle->has_lossy_links && (throttle->is_on ? queued > 0 && now_us < throttle->held_us
                                                      : queued >= committee->validity);
    if (!throttle->has_lossy_links) return 0;
    const uint64_t honest = find_honest(allowances, committee);

    record_cut(throttle, lowest, honest);
    if (!throttle->is_on) return 0;
    return u64_max(throttle->cut_ppm > THROTTLE_CUT_PPM_MAX ? honest : slowest, THROTTLE_RATE_MIN);
}

void throttle_set_rate(struct throttle_bucket *bucket, uint64_t rate)
{
    bucket->rate = rate;
    if (rate == 0) bucket->spent_us = 0;
}

void throttle_spend(struct throttle_bucket *bucket, uint64_t bytes, uint64_t now_us)
{
    if (bucket->rate == 0) return;
    bucket_take(&bucket->spent_us, bytes * 1000000 / bucket->rate,
                u64_minus(now_us, 1000 * THROTTLE_BURST_MS));
    bucket->spent_us = u64_min(bucket->spent_us, now_us + THROTTLE_DEBT_US);
}

uint32_t throttle_wait_ms(const struct throttle_bucket *bucket, uint64_t now_us)
{
    return (uint32_t)((bucket_used(bucket->spent_us, now_us) + 999) / 1000);
}
