/* Faults of the product that seeds have found. A seed stops reaching its fault when the timing
 * changes, so each has a script here. */
#include "tests/system/selftest/cases.h"

/* Enough for a power cut to make each of its choices. */
#define CUTS 16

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

int main(void)
{
    static const struct test_case cases[] = {
        TEST_CASE(new_store_survives_a_power_cut),
        TEST_CASE(new_keys_survive_a_power_cut),
    };

    sim_load_programs(NULL);
    return run_cases(cases, sizeof cases / sizeof cases[0]);
}
