/* Faults of the product that seeds have found. A seed stops reaching its fault when the timing
 * changes, so each has a script here. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/selftest/cases.h"

/* Enough for a power cut to make each of its choices. */
#define CUTS  16

#define TOKEN "0123456789abcdef0123456789abcdef"

static struct sim_host *create_host(void)
{
    struct sim_host *host = sim_host_create("host", "10.0.0.1", 1u << 30);

    sim_disk_make_directory(host, "/var");
    return host;
}

static void create_committee(struct sim_host *host)
{
    const char *const words[] = {"dsn", "committee", "new", "--nodes", "1", "--dir", "/net", NULL};

    CHECK(sim_process_wait(sim_spawn(host, words), SIM_NEVER) == 0);
}

/* Returns when the node has written more than an empty store. */
static void start_node(struct sim_host *host, const char *flag)
{
    struct sim_process *node = sim_spawn(
        host, (const char *[]){"dsn-node", "--committee", "/net/committee.json", "--key",
                               "/net/node-1/key", "--network-key", "/net/node-1/network-key",
                               "--data-dir", "/var/data", flag, NULL});

    if (sim_process_wait(node, sim_now() + 200 * SIM_MS) != SIM_RUNNING)
        sim_fail("%s", sim_process_log(node));
}

static void new_store_survives_a_power_cut(void *unused)
{
    struct sim_host *host = create_host();

    (void)unused;
    create_committee(host);
    CHECK(sim_disk_copy(host, "/copy", host, "/net") && sim_disk_copy(host, "/net", host, "/copy"));
    for (int i = 0; i < CUTS; i++) {
        (void)sim_disk_remove(host, "/var/data");
        start_node(host, "--init");
        sim_host_cut_power(host);
        CHECK(sim_disk_exists(host, "/var/data/batches"));
        start_node(host, NULL);
        sim_host_cut_power(host);
    }
}

static struct sim_process *spawn_member(struct sim_host *host, int number, const char *flag)
{
    char key[32], network_key[32], data[32];

    snprintf(key, sizeof key, "/net/node-%d/key", number);
    snprintf(network_key, sizeof network_key, "/net/node-%d/network-key", number);
    snprintf(data, sizeof data, "/var/%d", number);
    return sim_spawn(host, (const char *[]){"dsn-node", "--committee", "/net/committee.json",
                                            "--key", key, "--network-key", network_key,
                                            "--data-dir", data, flag, NULL});
}

/* Runs member 4 until it is ready. True if it has set a store aside. */
static bool replaces_store(struct sim_host *host, const char *flag)
{
    struct sim_process *node = spawn_member(host, 4, flag);

    for (int seconds = 0; strstr(sim_process_log(node), "node: ready") == NULL; seconds++)
        if (sim_process_wait(node, sim_now() + SIM_SECOND) != SIM_RUNNING || seconds == 120)
            sim_fail("%s", sim_process_log(node));
    sim_process_signal(node, SIGKILL);
    (void)sim_process_wait(node, SIM_NEVER);
    return sim_disk_remove(host, "/var/4/lost");
}

static void check_rejoin_is_refused(struct sim_host *host)
{
    struct sim_process *node = spawn_member(host, 4, "--rejoin");

    CHECK(sim_process_wait(node, sim_now() + SIM_SECOND) == 2);
    CHECK(strstr(sim_process_log(node), "the store is intact; start without --rejoin") != NULL);
    CHECK(!sim_disk_exists(host, "/var/4/lost"));
}

static void rejoin_replaces_a_store_only_on_purpose(void *unused)
{
    const char *const words[] = {"dsn", "committee", "new", "--nodes", "4", "--dir", "/net", NULL};
    struct sim_host *host = create_host();

    (void)unused;
    CHECK(sim_process_wait(sim_spawn(host, words), SIM_NEVER) == 0);
    for (int number = 1; number < 4; number++)
        (void)spawn_member(host, number, "--init");
    CHECK(!replaces_store(host, "--rejoin"));
    check_rejoin_is_refused(host);
    check_rejoin_is_refused(host);

    /* After a start without the flag. */
    CHECK(!replaces_store(host, NULL));
    CHECK(replaces_store(host, "--rejoin"));
    check_rejoin_is_refused(host);

    /* A restored backup. */
    CHECK(sim_disk_copy(host, "/backup", host, "/var/4") && sim_disk_remove(host, "/var/4"));
    CHECK(sim_disk_copy(host, "/var/4", host, "/backup"));
    CHECK(replaces_store(host, "--rejoin"));

    /* A damaged store, and a launcher that deletes the mark. */
    CHECK(sim_disk_remove(host, "/var/4/meta"));
    CHECK(replaces_store(host, "--rejoin"));
    CHECK(sim_disk_remove(host, "/var/4/rejoined"));
    CHECK(replaces_store(host, "--rejoin"));
}

/* Others may rely on a public key as soon as the command has ended. */
static void new_keys_survive_a_power_cut(void *unused)
{
    struct sim_host *host = create_host();

    (void)unused;
    for (int i = 0; i < CUTS; i++) {
        (void)sim_disk_remove(host, "/net");
        create_committee(host);
        sim_host_cut_power(host);
        CHECK(sim_disk_used(host, "/net/node-1/key") > 0);
        CHECK(sim_disk_used(host, "/net/node-1/offline-key") > 0);
    }
}

static void check_advice(struct sim_host *host, const char *flag, const char *advice)
{
    struct sim_process *node = spawn_member(host, 1, flag);

    if (sim_process_wait(node, sim_now() + 60 * SIM_SECOND) != EXIT_FAILURE ||
        strstr(sim_process_log(node), advice) == NULL)
        sim_fail("expected \"%s\": %s", advice, sim_process_log(node));
}

static void full_disk_gets_advice_that_can_help(void *unused)
{
    struct sim_host *host = create_host();

    (void)unused;
    create_committee(host);
    struct sim_process *node = spawn_member(host, 1, "--init");
    CHECK(sim_process_wait(node, sim_now() + 200 * SIM_MS) == SIM_RUNNING);
    sim_process_signal(node, SIGKILL);
    (void)sim_process_wait(node, SIM_NEVER);
    (void)sim_disk_remove(host, "/var/1/reserve");
    sim_disk_resize(host, sim_disk_used(host, "/") + (16u << 20));
    check_advice(host, NULL, "No lower limit helps, because consensus");
    check_advice(host, "--rejoin", "its folder lost");
}

/* The exit code, or SIM_RUNNING if the program has started. */
static int try_start(struct sim_host *host, const char *const *words)
{
    struct sim_process *process = sim_spawn(host, words);
    const int status = sim_process_wait(process, sim_now() + 100 * SIM_MS);

    if (status != SIM_RUNNING && status != EXIT_FAILURE)
        sim_fail("%s ended with status %d: %s", words[0], status, sim_process_log(process));
    if (status == SIM_RUNNING) sim_process_signal(process, SIGKILL);
    (void)sim_process_wait(process, SIM_NEVER);
    return status;
}

/* systemd does not restart a program after exit code 2. Ever fewer calls fail, so that later ones are reached too. */
static void check_exit_codes(const char *const *words)
{
    struct sim_host *host = create_host();
    struct sim_disk_faults *faults = sim_disk_faults(host);
    uint32_t *const rates[] = {&faults->read_error_ppm, &faults->write_error_ppm,
                               &faults->sync_error_ppm};
    uint32_t failures = 0;

    create_committee(host);
    sim_disk_write(host, "/net/empty.json", (struct bytes){(const uint8_t *)"{}", 2});
    sim_disk_write(host, "/net/token", (struct bytes){(const uint8_t *)TOKEN, sizeof TOKEN - 1});
    CHECK(try_start(host, words) == SIM_RUNNING);
    for (size_t kind = 0; kind < sizeof rates / sizeof rates[0]; kind++) {
        for (uint32_t ppm = 1000000; ppm > 50000; ppm -= ppm / 12) {
            (void)sim_disk_remove(host, "/var/data");
            *rates[kind] = ppm;
            failures += try_start(host, words) == EXIT_FAILURE;
        }
        *rates[kind] = 0;
    }
    CHECK(failures > 0);
    (void)sim_disk_remove(host, "/var/data");
    sim_disk_resize(host, sim_disk_used(host, "/"));
    (void)try_start(host, words);
}

static void node_exits_with_1_if_the_disk_fails(void *unused)
{
    (void)unused;
    check_exit_codes((const char *[]){"dsn-node", "--config", "/net/empty.json", "--committee",
                                      "/net/committee.json", "--key", "/net/node-1/key",
                                      "--network-key", "/net/node-1/network-key", "--data-dir",
                                      "/var/data", "--init", NULL});
}

static void signer_exits_with_1_if_the_disk_fails(void *unused)
{
    (void)unused;
    check_exit_codes((const char *[]){"dsn-signer", "--key", "/net/node-1/key", "--data-dir",
                                      "/var/data", "--socket", "/var/socket", NULL});
}

static void sequencer_exits_with_1_if_the_disk_fails(void *unused)
{
    (void)unused;
    check_exit_codes((const char *[]){"dsn-sequencer", "--committee", "/net/committee.json",
                                      "--wakeup-key", "/net/node-1/key", "--node-token-file",
                                      "/net/token", "--data-dir", "/var/data", NULL});
}

static void feeder_exits_with_1_if_the_disk_fails(void *unused)
{
    (void)unused;
    check_exit_codes((const char *[]){"dsn-feeder", "--committee", "/net/committee.json",
                                      "--pages-dir", "/var/pages", "--data-dir", "/var/data",
                                      NULL});
}

static void a_wrong_path_still_exits_with_2(void *unused)
{
    const char *const *const commands[] = {
        (const char *[]){"dsn-node", "--config", "/none", NULL},
        (const char *[]){"dsn-signer", "--key", "/none", "--data-dir", "/var/data", "--socket",
                         "/var/socket", NULL},
        (const char *[]){"dsn-sequencer", "--committee", "/none", NULL},
        (const char *[]){"dsn-sequencer", "--committee", "/net/committee.json", "--data-dir",
                         "/net/committee.json/data", NULL},
    };
    struct sim_host *host = create_host();

    (void)unused;
    create_committee(host);
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        CHECK(sim_process_wait(sim_spawn(host, commands[i]), SIM_NEVER) == 2);
}

int main(void)
{
    static const struct test_case cases[] = {
        TEST_CASE(new_store_survives_a_power_cut),
        TEST_CASE(rejoin_replaces_a_store_only_on_purpose),
        TEST_CASE(new_keys_survive_a_power_cut),
        TEST_CASE(full_disk_gets_advice_that_can_help),
        TEST_CASE(node_exits_with_1_if_the_disk_fails),
        TEST_CASE(signer_exits_with_1_if_the_disk_fails),
        TEST_CASE(sequencer_exits_with_1_if_the_disk_fails),
        TEST_CASE(feeder_exits_with_1_if_the_disk_fails),
        TEST_CASE(a_wrong_path_still_exits_with_2),
    };

    sim_load_programs(NULL);
    return run_cases(cases, sizeof cases / sizeof cases[0]);
}
