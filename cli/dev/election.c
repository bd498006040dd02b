#include "cli/dev/election.h"

#include <inttypes.h>

#include "cli/escaped.h"
#include "common/election/election.h"
#include "common/log.h"

/* The local rollup node has a contract of seats at every address but that of its bonds. */
#define CONTRACT          "KT1K6visx5YoQvLGqzUPBc2UFatapUfEFegk"
#define SECOND_US         UINT64_C(1000000)
#define PERIOD_US_DEFAULT (20 * SECOND_US)

static struct network network; /* large */

enum status dev_election_settle(struct plan *plan,
                                const struct workspace *workspace,
                                struct error_line *error)
{
    struct election_terms terms = {0};
    const bool has_terms = !workspace->is_new &&
                           network_load(&network, workspace->committee_path, error) == OK &&
                           terms_newest(&terms, network.lineage, error) == OK && terms.seats > 0;
    const bool is_guarded =
        has_terms ? terms_are_guarded(&terms, &network.newest) : 2 * plan->seats < workspace->nodes;

    network_close(&network);
    if (plan->seats == 0) plan->seats = terms.seats;
    if (plan->seats == 0)
        return plan->period == 0 ? OK
                                 : error_line_set(error, ERR_CONFIG, "--period: only with --seats");
    if (plan->period == 0)
        plan->period = has_terms ? terms.period_s * SECOND_US : PERIOD_US_DEFAULT;
    if (plan->period % SECOND_US != 0)
        return error_line_set(error, ERR_CONFIG, "--period: expected whole seconds");
    if (has_terms && (plan->seats != terms.seats || plan->period != terms.period_s * SECOND_US))
        return error_line_set(error, ERR_CONFIG,
                              "the election in %s has --seats %u --period %us; for other terms, "
                              "use another --data-dir",
                              workspace->path, terms.seats, terms.period_s);
    if (plan->upgrade_to[0] != '\0')
        return error_line_set(error, ERR_CONFIG,
                              "--upgrade-to: expected a network without an election, because dsn "
                              "dev cannot copy elected members");
    if (is_guarded || plan_has_guest(plan)) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--seats: %u; expected fewer than half of the appointed members "
                          "(--nodes), or a --kernel that is wrapped",
                          plan->seats);
}

bool dev_election_is_open(const struct workspace *workspace)
{
    struct election_terms terms;
    struct error_line ignored; /* the commands of the motion report the same problem */
    const bool is_loaded = network_load(&network, workspace->committee_path, &ignored) == OK;

    if (is_loaded) (void)network_ask(&network, &ignored);
    const bool is_open =
        is_loaded && terms_newest(&terms, network.lineage, &ignored) == OK && terms.seats > 0;
    network_close(&network);
    return is_open;
}

void dev_election_motion(struct child *ret,
                         const struct plan *plan,
                         const struct workspace *workspace)
{
    child_init(ret, "committee", "cli/dsn", workspace->path);
    child_add(ret, "election");
    child_add(ret, "open");
    child_add(ret, "--committee=%s", workspace->committee_path);
    child_add(ret, "--output=%s/motion", workspace->path);
    child_add(ret, PLAN_QUOTAS_FLAG);
    child_add(ret, "--local");
    child_add(ret, "--contract=" CONTRACT);
    child_add(ret, "--rollup-node-url=http://127.0.0.1:%u", plan->rollup_port);
    child_add(ret, "--seats=%u", plan->seats);
    child_add(ret, "--period=%" PRIu64 "us", plan->period);
    if (plan_has_guest(plan)) child_add(ret, "--wrapped");
}

void dev_election_log_steps(const struct plan *plan, const struct workspace *workspace)
{
    const char *committee = workspace->committee_path;
    char url[32], rollup[64] = "--bridge-node-url ";

    if (plan->seats == 0) return;
    const struct shell_word word = escaped_for_shell(committee);
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%u", plan->rollup_port);
    if (plan->namespace > 0)
        (void)snprintf(rollup, sizeof rollup, "--namespace-rollups %u=", plan->namespace);
    log_info("dev: an election is open, and a seat can change every %" PRIu64
             " s; each candidate needs its own directory and five ports",
             plan->period / SECOND_US);
    log_info("dev: to join:     dsn election join --committee %s --dir candidate --ip "
             "127.0.0.1 --port-base %u",
             word.text, plan->port_base + 10 * (workspace->nodes + 1));
    log_info(
        "dev: to start:    dsn-node --committee %s --member candidate/member.json --key "
        "candidate/key --network-key candidate/network-key --data-dir candidate/data --l1-node-url "
        "%s %s%s --init",
        word.text, url, rollup, url);
    log_info("dev: to apply:    dsn election apply --committee %s --dir candidate "
             "--rollup-node-url %s --tez 10000",
             word.text, url);
}
