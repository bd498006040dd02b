#include "cli/election/session.h"

#include <time.h>

#include "cli/bridge/origination.h"
#include "common/clock.h"
#include "common/json_fields.h"

static enum status load_network(struct election_session *session, struct error_line *error)
{
    struct petition *petition = &session->petition;

    petition->path = session->flags.committee;
    if (network_load(&petition->network, petition->path, error) != OK) return ERR_CONFIG;
    enum status status = petition_update(petition, error);
    if (status != OK) return status;
    session->l1.network.first = petition->network.first;
    session->l1.settings = (struct bond_settings){.contract = session->bonds,
                                                  .octez_client = session->flags.octez_client,
                                                  .source = session->flags.source};
    status = terms_newest(&session->terms, petition->network.lineage, error);
    return status == ERR_NOT_FOUND ? OK : status;
}

int election_run(const struct config_program *program,
                 int argc,
                 char **argv,
                 enum status (*run)(struct election_session *session, struct error_line *error))
{
    static struct election_session session; /* large */
    struct error_line *error = &session.l1.error;
    const int code = config_start(&session.flags, NULL, program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = session.flags.committee != NULL ? load_network(&session, error) : OK;
    if (status == OK) status = run(&session, error);
    json_decref(session.entries);
    network_close(&session.petition.network);
    config_free(&session.flags, program);
    (void)fflush(stdout);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program->name, error, status);
}

enum status election_require_open(const struct election_session *session, struct error_line *error)
{
    if (session->terms.seats > 0) return OK;
    return error_line_set(error, ERR_CONFIG, "--committee: this network has no open election");
}

struct election_time election_next_period(const struct election_terms *terms)
{
    const time_t seconds =
        (time_t)((terms_period_at(terms, clock_wall_ms()) + 1) * terms->period_s);
    struct election_time time;
    struct tm parts;

    CHECK(gmtime_r(&seconds, &parts) != NULL);
    (void)strftime(time.text, sizeof time.text, "%Y-%m-%dT%H:%M:%SZ", &parts);
    return time;
}

static enum status cannot_read(const char *address, struct error_line *error)
{
    return error_line_set(error, ERR_IO,
                          "--octez-client cannot read %s: check its node and network", address);
}

static enum status check_code(uint32_t *ret_version,
                              const char *client,
                              const char *address,
                              enum contract_kind kind,
                              struct error_line *error)
{
    const struct contract_code code =
        contract_code_read(&(struct l1_node){.octez_client = client}, address);

    if (code.kind == CONTRACT_UNREAD) return cannot_read(address, error);
    if (code.kind != kind || !code.discards_storage)
        return error_line_set(error, ERR_CONFIG, "%s: expected the code of %s", address,
                              kind == CONTRACT_SEATS ? "seats.tz or seats_v2.tz" : "bonds_v2.tz");
    *ret_version = code.version;
    return OK;
}

enum status election_read_bonds(struct election_session *session,
                                const char *address,
                                struct error_line *error)
{
    uint8_t hash[L1_HASH_BYTES];

    if (base58_decode(hash, BASE58_CONTRACT, address) != OK)
        return error_line_set(error, ERR_CONFIG, "the bond contract %.80s: expected a KT1 address",
                              address);
    base58_encode(session->bonds, BASE58_CONTRACT, hash);
    enum status status =
        check_code(&(uint32_t){0}, session->flags.octez_client, address, CONTRACT_BONDS, error);
    if (status == OK) status = contract_check(&session->l1);
    return status == OK ? terms_check_notice(&session->terms, session->l1.notice_s, error) : status;
}

enum status election_read_contracts(struct election_session *session, struct error_line *error)
{
    const struct l1_node node = {.octez_client = session->flags.octez_client};

    base58_encode(session->contract, BASE58_CONTRACT, session->terms.contract);
    enum status status =
        check_code(&session->version, node.octez_client, session->contract, CONTRACT_SEATS, error);
    if (status != OK) return status;
    json_t *storage = l1_node_get(&node, "head/context/contracts/%s/storage", session->contract);
    const char *bonds = json_text_of(json_argument(storage, 0), "string");
    json_decref(session->entries);
    session->entries = json_incref(json_argument(storage, 1));
    status = bonds[0] != '\0' ? election_read_bonds(session, bonds, error)
                              : cannot_read(session->contract, error);
    json_decref(storage);
    return status;
}
