/* Processes, threads, signals and network faults, with the programs of guest.c. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "tests/system/selftest/cases.h"

static struct sim_host *server, *client;

static struct sim_process *start(struct sim_host *host, const char *name)
{
    return sim_spawn(host, (const char *[]){"guest", name, NULL});
}

static bool has_printed(const struct sim_process *process, const char *text)
{
    return strcmp(sim_process_output(process), text) == 0;
}

static void create_hosts(void)
{
    server = sim_host_create("server", "10.0.0.1", 0);
    client = sim_host_create("client", "10.0.0.2", 0);
}

/* ---- timers ---------------------------------------------------------------------------------- */

#define TIMERS 500u

static struct sim_timer timers[TIMERS];
static uint64_t times[TIMERS];

static void on_timer(void *time)
{
    CHECK(*(uint64_t *)time == sim_now());
    *(uint64_t *)time = SIM_NEVER;
}

static void timers_fire_at_their_last_time(void *unused)
{
    struct random random = sim_random("timers");

    (void)unused;
    for (size_t i = 0; i < 40 * TIMERS; i++, sim_sleep(1)) {
        const size_t at = random_below(&random, TIMERS);

        CHECK(times[at] == 0 || times[at] >= sim_now());
        times[at] = i % 5 == 0 ? SIM_NEVER : sim_now() + random_below(&random, 1000);
        timers[at].callback = on_timer;
        timers[at].argument = &times[at];
        sim_timer_set(&timers[at], times[at]);
    }
}

/* ---- processes ------------------------------------------------------------------------------- */

static void each_process_has_fresh_globals(void *unused)
{
    (void)unused;
    create_hosts();
    struct sim_process *first = start(server, "tick");
    sim_sleep(1200 * SIM_MS);
    struct sim_process *second = start(server, "tick");
    sim_sleep(2200 * SIM_MS);
    sim_process_signal(first, SIGKILL);
    struct sim_process *third = start(server, "tick");
    sim_sleep(1200 * SIM_MS);
    CHECK(has_printed(first, "1 2 3 ") && sim_process_status(first) == 128 + SIGKILL);
    CHECK(has_printed(second, "1 2 3 "));
    CHECK(has_printed(third, "1 "));
}

static void paused_process_gets_its_signal_later(void *unused)
{
    (void)unused;
    create_hosts();
    struct sim_process *process = start(server, "tick");
    sim_sleep(1500 * SIM_MS);
    sim_process_signal(process, SIGSTOP);
    sim_sleep(10 * SIM_SECOND);
    sim_process_signal(process, SIGTERM);
    CHECK(sim_process_wait(process, 20 * SIM_SECOND) == SIM_RUNNING && has_printed(process, "1 "));
    sim_process_signal(process, SIGCONT);
    CHECK(sim_process_wait(process, SIM_NEVER) == 7 && has_printed(process, "1 2 "));
}

static void threads_interleave_differently_in_each_process(void *unused)
{
    (void)unused;
    create_hosts();
    struct sim_process *one = start(server, "race"), *other = start(server, "race");
    CHECK(sim_process_wait(one, SIM_NEVER) == 0 && sim_process_wait(other, SIM_NEVER) == 0);
    const char *turns = sim_process_output(one);
    CHECK(strspn(turns, "ab") == 400);
    CHECK(strncmp(turns, sim_process_output(other), 400) != 0);
    CHECK(strcmp(turns + 400, sim_process_output(other) + 400) != 0);
}

static void failed_check_fails_the_run(void *unused)
{
    (void)unused;
    create_hosts();
    (void)sim_process_wait(sim_spawn(server, (const char *[]){"guest", NULL}), SIM_NEVER);
}

static void deadlock_fails_the_run(void *unused)
{
    (void)unused;
    create_hosts();
    (void)sim_process_wait(start(server, "listen"), SIM_NEVER);
}

/* ---- the network ----------------------------------------------------------------------------- */

static struct sim_process *listener, *sender;

static void connect_them(void)
{
    create_hosts();
    listener = start(server, "listen");
    sim_sleep(100 * SIM_MS);
    sender = start(client, "send");
    sim_sleep(1500 * SIM_MS);
    CHECK(has_printed(listener, ".."));
}

static void partition_delays_bytes_and_loses_none(void *unused)
{
    (void)unused;
    connect_them();
    sim_network_set_cut(client, server, true);
    sim_sleep(3 * SIM_SECOND);
    CHECK(has_printed(listener, ".."));
    sim_network_set_cut(client, server, false);
    sim_sleep(SIM_RETRANSMIT + SIM_MS);
    CHECK(has_printed(listener, "....."));
}

static void killed_peer_closes_its_connection(void *unused)
{
    (void)unused;
    connect_them();
    sim_process_signal(sender, SIGKILL);
    CHECK(sim_process_wait(listener, sim_now() + SIM_SECOND) == 0);
}

static void power_cut_is_silent_for_a_reader(void *unused)
{
    (void)unused;
    connect_them();
    sim_host_cut_power(client);
    CHECK(sim_process_wait(listener, 1000 * SIM_SECOND) == SIM_RUNNING);
}

static void power_cut_resets_a_writer(void *unused)
{
    (void)unused;
    connect_them();
    sim_host_cut_power(server);
    CHECK(sim_process_wait(sender, 10 * SIM_SECOND) == ECONNRESET);
}

static void reset_reaches_both_ends(void *unused)
{
    (void)unused;
    connect_them();
    sim_network_reset(client, server);
    CHECK(sim_process_wait(sender, 10 * SIM_SECOND) == ECONNRESET);
    CHECK(sim_process_wait(listener, 10 * SIM_SECOND) == ECONNRESET);
}

int main(int argc, char **argv)
{
    static const struct test_case cases[] = {
        TEST_CASE(timers_fire_at_their_last_time),
        TEST_CASE(each_process_has_fresh_globals),
        TEST_CASE(paused_process_gets_its_signal_later),
        TEST_CASE(threads_interleave_differently_in_each_process),
        {"failed_check_fails_the_run", failed_check_fails_the_run, "check failed: argc == 2"},
        {"deadlock_fails_the_run", deadlock_fails_the_run, "deadlock"},
        TEST_CASE(partition_delays_bytes_and_loses_none),
        TEST_CASE(killed_peer_closes_its_connection),
        TEST_CASE(power_cut_is_silent_for_a_reader),
        TEST_CASE(power_cut_resets_a_writer),
        TEST_CASE(reset_reaches_both_ends),
    };

    CHECK(argc == 2);
    sim_load_programs(argv[1]);
    return run_cases(cases, sizeof cases / sizeof cases[0]);
}
