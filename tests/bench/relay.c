/* relay [--burst PACKETS] MBIT LOST_PER_MILLION PID...: carries IP packets between network namespaces, with delays, for
 * scripts/bench/regions.py. Each loss takes PACKETS consecutive packets of one link; the lost share stays the same.
 *
 * It makes the TUN device `wan` in each process's namespace. Host i, counted from 0, gets the packets for x.x.x.(i + 1).
 * Stdin has the one-way delays in microseconds, a row for each sender. A link without a delay has no limit and no loss.
 * For each further line the relay prints how late it has delivered packets since the last one. It ends with its stdin. */
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define HOSTS_MAX         51u
#define PACKET_BYTES      1500u
#define IP_HEADER_BYTES   20u
#define LINK_PACKETS      16384u /* a link drops further ones, as a router does */
#define READS_PER_TURN    64u
#define LATE_STEP_US      100u
#define LATE_STEPS        10000u
#define SHORTEST_SLEEP_US 150u

struct packet {
    uint64_t due_us;
    size_t size;
    uint8_t bytes[PACKET_BYTES];
};

/* Its packets are due in the order in which they came. */
struct link {
    uint64_t delay_us;
    uint64_t taken;
    uint64_t given;
    uint64_t burst_left; /* packets that it still loses */
    struct packet *packets[LINK_PACKETS];
};

struct relay {
    size_t hosts;
    uint64_t mbit;
    uint64_t burst;
    double burst_chance; /* that a packet outside a burst begins one */
    struct link *links;
    struct pollfd inputs[HOSTS_MAX + 1]; /* the devices, and then stdin */
    uint64_t uplink_free_ns[HOSTS_MAX];
    uint64_t late[LATE_STEPS];
};

static void require(bool condition, const char *what)
{
    if (condition) return;
    perror(what);
    exit(1);
}

static uint64_t now_us(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
}

static int open_device(const char *pid)
{
    struct ifreq request = {.ifr_name = "wan", .ifr_flags = IFF_TUN | IFF_NO_PI};
    char path[64];

    snprintf(path, sizeof path, "/proc/%s/ns/net", pid);
    const int space = open(path, O_RDONLY);
    require(space >= 0 && setns(space, CLONE_NEWNET) == 0, path);
    close(space);
    const int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    require(device >= 0 && ioctl(device, TUNSETIFF, &request) == 0, "/dev/net/tun");
    return device;
}

static bool loses(const struct relay *relay, struct link *link)
{
    if (link->burst_left == 0 && drand48() < relay->burst_chance) link->burst_left = relay->burst;
    if (link->burst_left == 0) return false;
    link->burst_left--;
    return true;
}

/* False if the device has no further packet. */
static bool take_packet(struct relay *relay, size_t from)
{
    struct packet packet = {.due_us = now_us()};
    const ssize_t size = read(relay->inputs[from].fd, packet.bytes, sizeof packet.bytes);

    if (size < (ssize_t)IP_HEADER_BYTES) return false;
    const size_t to = (size_t)packet.bytes[IP_HEADER_BYTES - 1] - 1;
    if (packet.bytes[0] >> 4 != 4 || to >= relay->hosts) return true;

    struct link *link = &relay->links[from * relay->hosts + to];
    packet.size = (size_t)size;
    if (link->taken - link->given == LINK_PACKETS) return true;
    if (link->delay_us > 0) {
        uint64_t *free_ns = &relay->uplink_free_ns[from];

        if (*free_ns < 1000 * packet.due_us) *free_ns = 1000 * packet.due_us;
        *free_ns += 8000 * packet.size / relay->mbit;
        packet.due_us = *free_ns / 1000 + link->delay_us;
        if (loses(relay, link)) return true;
    }
    struct packet *copy = malloc(sizeof *copy);
    require(copy != NULL, "malloc");
    *copy = packet;
    link->packets[link->taken++ % LINK_PACKETS] = copy;
    return true;
}

/* Returns when the link's next packet is due. */
static uint64_t give_packets(struct relay *relay, struct link *link, int device)
{
    for (; link->given < link->taken; link->given++) {
        struct packet *packet = link->packets[link->given % LINK_PACKETS];
        const uint64_t time_us = now_us();

        if (packet->due_us > time_us) return packet->due_us;
        const uint64_t step = (time_us - packet->due_us) / LATE_STEP_US;
        if (write(device, packet->bytes, packet->size) > 0)
            relay->late[step < LATE_STEPS ? step : LATE_STEPS - 1]++;
        free(packet);
    }
    return UINT64_MAX;
}

static double late_ms(const struct relay *relay, uint64_t packets, uint64_t percent)
{
    uint64_t sum = 0;
    uint32_t step = 0;

    while (step < LATE_STEPS && 100 * sum < percent * packets)
        sum += relay->late[step++];
    return step * LATE_STEP_US / 1000.0;
}

static void report(struct relay *relay)
{
    uint64_t packets = 0;

    for (size_t step = 0; step < LATE_STEPS; step++)
        packets += relay->late[step];
    printf("{\"packets\": %llu, \"p50_ms\": %.1f, \"p99_ms\": %.1f}\n", (unsigned long long)packets,
           late_ms(relay, packets, 50), late_ms(relay, packets, 99));
    fflush(stdout);
    memset(relay->late, 0, sizeof relay->late);
}

/* False at the end of stdin. */
static bool turn(struct relay *relay)
{
    uint64_t next_us = now_us() + 500000;
    char letter;

    for (size_t i = 0; i < relay->hosts * relay->hosts; i++) {
        const uint64_t due_us =
            give_packets(relay, &relay->links[i], relay->inputs[i % relay->hosts].fd);

        if (due_us < next_us) next_us = due_us;
    }
    const uint64_t time_us = now_us();
    const uint64_t sleep_us =
        next_us > time_us + SHORTEST_SLEEP_US ? next_us - time_us : SHORTEST_SLEEP_US;
    const struct timespec sleep = {.tv_nsec = (long)(1000 * sleep_us)};

    require(ppoll(relay->inputs, relay->hosts + 1, &sleep, NULL) >= 0, "ppoll");
    for (size_t host = 0; host < relay->hosts; host++) {
        for (size_t reads = 0; relay->inputs[host].revents != 0 && reads < READS_PER_TURN; reads++)
            if (!take_packet(relay, host)) break;
    }
    if (relay->inputs[relay->hosts].revents == 0) return true;
    if (read(STDIN_FILENO, &letter, 1) != 1) return false;
    if (letter == '\n') report(relay);
    return true;
}

int main(int count, char **words)
{
    static struct relay relay;
    char number[32];

    relay.burst = 1;
    if (count > 2 && strcmp(words[1], "--burst") == 0) {
        relay.burst = strtoul(words[2], NULL, 10);
        count -= 2;
        words += 2;
    }
    if (count < 4 || count > 3 + (int)HOSTS_MAX || strtoul(words[1], NULL, 10) == 0 ||
        relay.burst == 0) {
        fprintf(stderr,
                "usage: relay [--burst PACKETS] MBIT LOST_PER_MILLION PID... (at most %u)\n",
                HOSTS_MAX);
        return 2;
    }
    relay.hosts = (size_t)count - 3;
    relay.mbit = strtoul(words[1], NULL, 10);
    const double lost = strtod(words[2], NULL) / 1e6;
    relay.burst_chance = lost / (lost + (1 - lost) * (double)relay.burst);
    relay.links = calloc(relay.hosts * relay.hosts, sizeof *relay.links);
    require(relay.links != NULL, "calloc");
    for (size_t i = 0; i < relay.hosts * relay.hosts; i++) {
        require(scanf("%31s", number) == 1, "the delays");
        relay.links[i].delay_us = strtoul(number, NULL, 10);
    }
    for (size_t host = 0; host < relay.hosts; host++)
        relay.inputs[host] = (struct pollfd){.fd = open_device(words[3 + host]), .events = POLLIN};
    relay.inputs[relay.hosts] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};

    /* The members share the CPUs, and must not delay the packets. Without the right to that, the reports show it. */
    sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
    srand48((long)now_us());
    report(&relay);
    while (turn(&relay)) {
    }
    return 0;
}
