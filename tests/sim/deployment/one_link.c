/* Runs the model of TCP alone: connections on which a writer offers a steady rate, each on a path of its own. Prints what
 * they carried, and how much later than the link's delay the writes arrived, as a JSON object. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/sim/deployment/flags.h"
#include "tests/sim/deployment/tcp.h"

struct settings {
    uint64_t tcp;
    uint64_t delay;
    uint64_t bandwidth;
    uint64_t loss;
    uint64_t burst;
    uint64_t jitter;
    uint64_t bytes;
    uint64_t every;
    uint64_t seconds;
    uint64_t connections;
    uint64_t seed;
};

static const char *const controls[] = {"cubic", "bbr"};

#define FIELD(name) offsetof(struct settings, name)
static const struct flag flags[] = {
    {"--tcp", FIELD(tcp), 0, 0, 1, "congestion control: cubic or bbr", controls},
    {"--link-delay", FIELD(delay), 119, 1, 1000, "ms, one way", NULL},
    {"--bandwidth", FIELD(bandwidth), 1000, 0, 1000000, "Mbit/s; 0: no limit", NULL},
    {"--loss", FIELD(loss), 0, 0, 200000, "packets lost in a million", NULL},
    {"--burst", FIELD(burst), 1, 1, 1000, "consecutive packets that are lost together", NULL},
    {"--jitter", FIELD(jitter), 0, 0, 1000000, "microseconds added to a delay, on average", NULL},
    {"--write", FIELD(bytes), 4234, 1, 100000000, "bytes of a write", NULL},
    {"--every", FIELD(every), 29, 1, 600000, "ms between writes", NULL},
    {"--duration", FIELD(seconds), 70, 1, 600, "seconds", NULL},
    {"--connections", FIELD(connections), 20, 1, 1000, "independent connections", NULL},
    {"--seed", FIELD(seed), 1, 0, UINT32_MAX, "of losses and jitter", NULL},
    {0},
};

#define LATE_MS_MAX 600000u

static struct settings settings;
static struct tcp_counts counts;
static uint64_t carried; /* bytes */
static uint64_t timed;   /* writes that arrived, without those of the first quarter */
static uint64_t late[LATE_MS_MAX + 1];

/* The context has the bytes that the connection has carried. */
static void on_arrival(void *context, uint64_t bytes, uint64_t at_us)
{
    uint64_t *received = context;

    if (at_us > 1000000 * settings.seconds) return;
    for (uint64_t write = *received / settings.bytes; write < bytes / settings.bytes; write++) {
        const uint64_t written_ms = write * settings.every;

        if (4 * written_ms < 1000 * settings.seconds) continue;
        late[at_us / 1000 - written_ms - settings.delay]++;
        timed++;
    }
    carried += bytes - *received;
    *received = bytes;
}

static void run_connection(uint64_t number)
{
    struct random random = random_make(settings.seed, number);
    struct tcp_interface interface = {.mbit = settings.bandwidth};
    struct tcp_path path = {.interface = &interface,
                            .random = &random,
                            .delay_us = 1000 * settings.delay,
                            .back_us = 1000 * settings.delay,
                            .jitter_us = settings.jitter,
                            .loss_ppm = settings.loss,
                            .burst = settings.burst};
    uint64_t received = 0;
    const struct tcp_options options = {.control = settings.tcp == 0 ? &tcp_cubic : &tcp_bbr,
                                        .path = &path,
                                        .counts = &counts,
                                        .arrive = on_arrival,
                                        .context = &received};
    struct tcp tcp;

    tcp_open(&tcp, &options, 0);
    for (uint64_t ms = 0; ms < 1000 * settings.seconds; ms += settings.every) {
        const uint64_t next_us = 1000 * u64_min(ms + settings.every, 1000 * settings.seconds);

        tcp_write(&tcp, settings.bytes, 1000 * ms);
        while (tcp_deadline_us(&tcp) <= next_us)
            tcp_run(&tcp, tcp_deadline_us(&tcp));
    }
    tcp_close(&tcp);
}

static void print_percentile(const char *name, uint64_t percent)
{
    uint64_t ms = 0;

    for (uint64_t sum = late[0]; 100 * sum < percent * timed;)
        sum += late[++ms];
    if (timed > 0)
        printf(", \"%s\": %llu", name, (unsigned long long)ms);
    else
        printf(", \"%s\": null", name);
}

int main(int count, char **words)
{
    flags_parse(&settings, flags, "sim_tcp", count, words);
    for (uint64_t number = 0; number < settings.connections; number++)
        run_connection(number);
    printf("{\"kb_per_s\": %.1f",
           (double)carried / (double)(1000 * settings.seconds * settings.connections));
    print_percentile("p50_ms", 50);
    print_percentile("p90_ms", 90);
    print_percentile("p99_ms", 99);
    printf(", \"packets\": %llu, \"lost_packets\": %llu, \"tcp_timeouts\": %llu}\n",
           (unsigned long long)counts.packets, (unsigned long long)counts.lost,
           (unsigned long long)counts.timeouts);
    return 0;
}
