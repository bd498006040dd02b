/* dsn election open: the proposal that opens, changes or ends an election. */
#include "cli/ask.h"
#include "cli/bridge/octez_client.h"
#include "cli/committee/quota_flag.h"
#include "cli/committee/rollup_check.h"
#include "cli/election/control.h"
#include "cli/election/seat_quota.h"
#include "cli/kernel/deciders.h"
#include "cli/output.h"

#define TEN_YEARS_S (UINT64_C(3653) * 86400)
#define MINIMUM_TEZ 10000u

static uint32_t choose(uint64_t given, uint32_t present, uint32_t initial)
{
    if (given > 0) return (uint32_t)given;
    return present > 0 ? present : initial;
}

static enum status make_proposal(struct election_session *session, struct error_line *error)
{
    const struct upgrade fields = terms_encode(&session->terms);

    return petition_make(&session->petition, &fields, error);
}

/* Elected members get the stake of the terms, or leave if the election ends. */
static void fit_elected(struct committee_file *next, const struct election_terms *terms)
{
    const struct authority_set elected = terms_elected(next);
    uint32_t kept = 0;

    for (authority_t i = 0; i < next->committee.count; i++) {
        if (authority_set_has(&elected, i)) {
            if (terms->seats == 0) continue;
            next->committee.members[i].stake = terms->stake;
        }
        next->entries[kept] = next->entries[i];
        next->committee.members[kept++] = next->committee.members[i];
    }
    next->committee.count = kept;
}

/* Makes the proposal, with every check that needs no L1. */
static enum status draft(struct election_session *session, uint8_t seats, struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    struct election_terms *terms = &session->terms;
    const struct election_terms before = *terms;
    struct committee_file *next = &session->petition.next;

    if (flags->period % 1000000 != 0)
        return error_line_set(error, ERR_CONFIG, "--period: expected whole seconds");
    if (flags->contract[0] != '\0' &&
        base58_decode(terms->contract, BASE58_CONTRACT, flags->contract) != OK)
        return error_line_set(error, ERR_CONFIG, "--contract: expected a KT1 address");
    *next = session->petition.network.newest;
    enum status status = dsn_committee_edit(next, flags->namespaces, &flags->remove, error);
    if (status == OK) status = quota_flag_apply(next, &flags->quotas, error);
    if (status != OK) return status;
    terms->seats = seats;
    terms->wrapped = flags->wrapped ? (uint8_t)(next->last_namespace + 1) : 0;
    terms->is_local = flags->local || (terms->is_local && terms->seats == 0);
    terms->stake = choose(flags->stake, terms->stake, 1);
    terms->minimum_tez = choose(flags->minimum, terms->minimum_tez, MINIMUM_TEZ);
    terms->period_s = choose(flags->period / 1000000, terms->period_s, TERMS_PERIOD_S_MIN);
    terms->period = 0;
    fit_elected(next, terms);
    if (next->committee.count == 0)
        return error_line_set(
            error, ERR_CONFIG,
            "no member would remain: first appoint some with dsn committee next --add");
    status = seats > 0 ? election_choose_quota(session, &before, error) : OK;
    if (status == OK) status = make_proposal(session, error);
    if (status != OK || terms->seats == 0) return status;
    const stake_t total = session->petition.motion.change.next.total;
    if (2 * (stake_t)terms->stake >= total)
        return error_line_set(error, ERR_CONFIG,
                              "--stake: expected less than half of the members' %" PRIu64
                              ", because they must be a quorum without a newcomer",
                              total);
    if (terms->is_local) return OK;
    const uint64_t handovers = next->committee.epoch + TEN_YEARS_S / terms->period_s;
    if (handovers < LINEAGE_HANDOVERS_MAX) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--period: too short: the network could have %" PRIu64
                          " handovers in ten years; expected fewer than %u",
                          handovers, LINEAGE_HANDOVERS_MAX);
}

static enum status ask_if_wrapped(const struct rollup_case *rollup, struct error_line *error)
{
    char url[ROLLUP_URL_BYTES];
    const struct rollup_source source = {.committee = rollup->first,
                                         .namespace = rollup->namespace};
    const struct server node = {url, url, "", "", 60000000};
    struct rollup_read read;

    rollup_case_url(url, rollup);
    if (ask_values(&read, &node, &source, "head", ROLLUP_APPLIED | ROLLUP_GOVERNANCE) == OK &&
        deciders_exclude_quorum(&node, &read))
        return OK;
    return error_line_set(error, read.status == ERR_IO ? ERR_IO : ERR_CONFIG,
                          "--wrapped: namespace %u: %.300s", rollup->namespace,
                          read.status == OK ? "its kernel is not wrapped, and obeys no governance"
                                            : read.error.text);
}

/* A namespace needs no rollup node if it is among the `declared` ones of the present terms, or does not exist yet. */
static enum status check_wrapped(const struct election_session *session,
                                 uint8_t declared,
                                 struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    const struct network *network = &session->petition.network;
    struct url nodes[NAMESPACES_MAX] = {0};
    enum status status = config_read_rollup_nodes(nodes, &flags->namespace_rollups, error);

    if (status == OK && !flags->local && flags->rollup_node_url[0] != '\0')
        status = url_read_flag(&nodes[0], "--rollup-node-url", flags->rollup_node_url, error);
    for (namespace_t ns = 0; status == OK && ns < session->terms.wrapped; ns++) {
        const struct rollup_case rollup = {
            .first = &network->first.committee, .namespace = ns, .node = nodes[ns]};

        if (nodes[ns].port != 0)
            status = ask_if_wrapped(&rollup, error);
        else if (flags->local || ns < declared || ns > network->newest.last_namespace)
            printf("note: not checked that the rollup of namespace %u is wrapped\n", ns);
        else
            status = error_line_set(error, ERR_CONFIG,
                                    "--wrapped: expected a rollup node of namespace %u in %s", ns,
                                    ns == 0 ? "--rollup-node-url" : "--namespace-rollups");
    }
    return status;
}

/* octez-client refuses an alias that it knows, so a repeated command originates nothing. */
static enum status originate(struct election_session *session,
                             const char *bonds,
                             struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    char alias[32], storage[128], address[OCTEZ_CLIENT_OUTPUT_BYTES] = "";

    if (bonds[0] == '\0' || flags->source[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "expected --contract, or --bonds and --source to originate one");
    enum status status = election_read_bonds(session, bonds, error);
    if (status != OK) return status;
    (void)snprintf(alias, sizeof alias, "dsn-seats-v2-%.12s", session->bonds);
    (void)snprintf(storage, sizeof storage, "Pair \"%.36s\" {} None", session->bonds);
    status = contract_originate_script(&session->l1, alias, embedded_seats(), storage);
    if (status == OK)
        status = octez_client_run(address, (const char *[]){flags->octez_client, "show", "known",
                                                            "contract", alias, NULL});
    address[strcspn(address, "\n")] = '\0';
    if (status != OK || base58_decode(session->terms.contract, BASE58_CONTRACT, address) != OK)
        return error_line_set(error, ERR_IO,
                              "--octez-client has failed; if it knows the contract %s, pass its "
                              "address as --contract",
                              alias);
    printf("originated %s; with that --contract, each signer can repeat this command\n", address);
    return make_proposal(session, error);
}

/* Reads the contracts of the terms. --bonds, if it is given, must name theirs. */
static enum status check_contracts(struct election_session *session, struct error_line *error)
{
    const char *bonds = session->flags.bonds;
    const enum status status = election_read_contracts(session, error);

    if (status != OK || bonds[0] == '\0' || strcmp(bonds, session->bonds) == 0) return status;
    return error_line_set(error, ERR_CONFIG, "--bonds: expected %s, which %s names", session->bonds,
                          session->contract);
}

/* The new contract names the present bonds, because the elected members would lose their seats with others. */
static enum status replace_contract(struct election_session *session, struct error_line *error)
{
    char bonds[BASE58_TEXT_MAX];
    const enum status status = check_contracts(session, error);

    memcpy(bonds, session->bonds, sizeof bonds);
    return status == OK ? originate(session, bonds, error) : status;
}

static void print_contracts(const struct election_session *session)
{
    printf("bonds: %s, notice period %" PRIu64 " s\n", session->bonds, session->l1.notice_s);
    if (session->version == 1)
        printf("note: %s has version 1, in which 64 small bonds can keep all candidates out; "
               "--new-contract replaces it\n",
               session->contract);
}

static enum status run_open(struct election_session *session, struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    const struct election_terms before = session->terms;
    const bool has_bonds = flags->bonds[0] != '\0';
    const bool has_contract =
        flags->contract[0] != '\0' || before.seats > 0 || (before.stake > 0 && !has_bonds);
    uint64_t seats;

    if (!text_read_decimal(&seats, text_view(flags->seats), 0) || seats > TERMS_SEATS_MAX)
        return error_line_set(error, ERR_CONFIG, "--seats: expected 0..%u", TERMS_SEATS_MAX);
    if (flags->new_contract && (flags->contract[0] != '\0' || seats == 0))
        return error_line_set(error, ERR_CONFIG,
                              "--new-contract: not with --contract or --seats 0");
    const bool reads_l1 = seats > 0 && !(flags->local && flags->rollup_node_url[0] != '\0');
    enum status status = output_check("--output", flags->output, OUTPUT_MOTION, error);

    if (status == OK && seats == 0) status = election_require_open(session, error);
    if (status == OK) status = draft(session, (uint8_t)seats, error);
    if (status == OK) status = check_wrapped(session, before.wrapped, error);
    if (status == OK && !has_contract) status = originate(session, flags->bonds, error);
    if (status == OK && has_contract && flags->new_contract)
        status = replace_contract(session, error);
    if (status == OK && reads_l1) status = check_contracts(session, error);
    if (status == OK) status = petition_write(&session->petition, flags->output, error);
    if (status != OK) return status;
    if (reads_l1) print_contracts(session);
    if (seats > 0) election_print_cost(session);
    if (seats > 0) election_print_control(session);
    petition_print(&session->petition);
    return OK;
}

int dsn_election_open(int argc, char **argv)
{
    static const char *const modes[] = {"same", "inbox", "reveal", "dal", NULL};
    static const struct config_field fields[] = {
        ELECTION_COMMITTEE,
        ELECTION_FIELD(output, NULL, "file to write"),
        ELECTION_FIELD(seats, NULL,
                       "most elected members, up to 32; 0 ends the election, and removes them"),
        ELECTION_FLAG(stake, CONFIG_U32, "0", "stake of each seat; 0: unchanged, at first 1"),
        ELECTION_FLAG(minimum, CONFIG_U32, "0", "least bond in tez; 0: unchanged, at first 10000"),
        ELECTION_RANGE(period, CONFIG_DURATION, "0", 0, BOND_NOTICE_US_MAX,
                       "time in which one seat can change; 0: unchanged, at first 24h"),
        ELECTION_FLAG(seat_quota, CONFIG_SIZE, "0",
                      "bytes that a seat may order in a namespace in a day; 0: derived from --mode "
                      "and --posting-accounts, or unchanged for all seats together"),
        {"mode", CONFIG_CHOICE, offsetof(struct election_flags, mode), "same", 0, 0, modes,
         "mode of the rollup that can post the least, for the seats' quota; at first inbox", 0},
        ELECTION_RANGE(posting_accounts, CONFIG_U32, "0", 0, SETTINGS_PUBLISHERS_MAX,
                       "that rollup's batching keys, or its publishers in mode dal; 0: one"),
        ELECTION_FLAG(wrapped, CONFIG_BOOL, "false",
                      "declare that every rollup is wrapped or governed, so that seats may have a "
                      "third of the "
                      "stake or more"),
        ELECTION_FLAG(local, CONFIG_BOOL, "false",
                      "for tests: allow private addresses, and short periods and notices"),
        ELECTION_FIELD(contract, "",
                       "KT1 address of a seats_v2.tz or seats.tz; empty: unchanged, or a new one"),
        ELECTION_FLAG(new_contract, CONFIG_BOOL, "false",
                      "originate a seats_v2.tz for the present bonds, in place of the present "
                      "contract; candidates must then apply again"),
        ELECTION_FIELD(bonds, "", "KT1 address of the bond contract, which --contract must name"),
        ELECTION_FIELD(source, "", "L1 account that originates a new seats_v2.tz"),
        ELECTION_CLIENT,
        ELECTION_FIELD(rollup_node_url, "",
                       "URL of a rollup node of namespace 0, to check its kernel; with --local it "
                       "is a dsn-rollup, and neither --wrapped nor the contracts are checked"),
        ELECTION_FLAG(namespace_rollups, CONFIG_LIST, "", "rollup nodes of the other namespaces"),
        ELECTION_FLAG(namespaces, CONFIG_U32, "0", "as for dsn committee next"),
        ELECTION_FLAG(quotas, CONFIG_LIST, "", "as for dsn committee next"),
        ELECTION_FLAG(remove, CONFIG_LIST, "", "names of the members to remove"),
    };
    static const struct config_program program =
        ELECTION_PROGRAM("open", "Writes the proposal that opens, changes or ends an election, for "
                                 "dsn committee sign and submit. Elections are experimental.");

    return election_run(&program, argc, argv, run_open);
}
