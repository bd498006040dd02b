/* dsn election join, apply: a candidate's keys, and its entry on L1. */
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "cli/ask.h"
#include "cli/bridge/octez_client.h"
#include "cli/election/session.h"
#include "common/directory.h"
#include "common/json_fields.h"

/* Alive until the next call. */
static const char *path_of(const struct election_session *session, const char *name)
{
    static char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", session->flags.dir, name);
    return path;
}

static enum status run_join(struct election_session *session, struct error_line *error)
{
    static struct committee_file file = {.committee.count = 1}; /* large */
    const struct election_flags *flags = &session->flags;
    /* Any valid keys serve for checking the address, so that a wrong one leaves no file behind. */
    const struct member *any = &session->petition.network.first.committee.members[0];
    struct election_entry entry = {.key = any->key, .network_key = any->network_key};
    struct address first;

    if (!address_of_host(&first, flags->ip, (uint16_t)flags->port_base) ||
        !entry_set_address(&entry, &first))
        return error_line_set(error, ERR_CONFIG, "--ip: expected a numeric IPv4 or IPv6 address");
    if (election_require_open(session, error) != OK ||
        entry_check(&entry, &session->terms, error) != OK ||
        member_folder_check(&flags->folder, error) != OK ||
        member_folder_check_rollup(&flags->folder, &first, error) != OK)
        return ERR_CONFIG;
    if (access(path_of(session, "member.json"), F_OK) == 0)
        return error_line_set(error, ERR_CONFLICT, "%s/member.json: exists already", flags->dir);
    if (!directory_make(flags->dir, 0700))
        return error_line_set(error, ERR_IO, "%s: cannot be made: %s", flags->dir, strerror(errno));
    enum status status = dsn_make_key(&entry.key, path_of(session, "key"), error);
    if (status == OK)
        status = dsn_make_key(&entry.network_key, path_of(session, "network-key"), error);
    if (status == OK) status = member_folder_put_network(flags->dir, flags->committee, error);
    if (status == OK)
        status = member_folder_write(flags->dir, &flags->folder, FOLDER_CANDIDATE, error);
    if (status != OK) return status;
    entry_describe(&file.entries[0], &entry);
    file.committee.members[0] = (struct member){
        .key = entry.key, .network_key = entry.network_key, .stake = session->terms.stake};
    status = committee_file_save(&file, path_of(session, "member.json"), error);
    if (status == OK)
        printf("name %s\nkey %s\nstart dsn-node with --config %s/node.json and --signer\n",
               file.entries[0].name, bond_hex(&entry.key, sizeof entry.key).text, flags->dir);
    return status;
}

int dsn_election_join(int argc, char **argv)
{
    static const struct config_field fields[] = {
        ELECTION_COMMITTEE,
        ELECTION_FIELD(ip, NULL, "public IP address of the node; it cannot change once elected"),
        ELECTION_FIELD(dir, NULL, "directory for the node's keys, settings and member.json"),
        FOLDER_FIELDS(struct election_flags, folder),
        ELECTION_RANGE(port_base, CONFIG_U32, "64010", ENTRY_PORT_MIN, ENTRY_PORT_MAX,
                       "first of the node's five consecutive ports"),
    };
    static const struct config_program program =
        ELECTION_PROGRAM("join", "Generates a candidate's keys, its node's settings and "
                                 "member.json. Nothing is overwritten.");

    return election_run(&program, argc, argv, run_join);
}

static enum status sign_entry(struct election_entry *ret,
                              const struct election_session *session,
                              struct error_line *error)
{
    static struct committee_file file; /* large */
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;

    if (committee_file_load(&file, path_of(session, "member.json"), error) != OK) return ERR_CONFIG;
    const struct authority_set elected = terms_elected(&file);
    if (!authority_set_has(&elected, 0) || !entry_set_address(ret, &file.entries[0].primary))
        return error_line_set(error, ERR_CONFIG, "--dir: expected the files of dsn election join");
    if (key_file_read(seed, path_of(session, "network-key"), error) != OK) return ERR_CONFIG;
    ret->key = file.committee.members[0].key;
    crypto_key_pair(&ret->network_key, &secret, seed);
    entry_sign(ret, &session->terms, &secret);
    explicit_bzero(seed, sizeof seed);
    explicit_bzero(&secret, sizeof secret);
    return OK;
}

/* As the members will check it. */
static enum status check_candidate(const struct election_session *session,
                                   const struct election_entry *entry,
                                   struct error_line *error)
{
    const struct network *network = &session->petition.network;
    const struct public_key keys[] = {entry->key, entry->network_key};
    const struct knock knock = {
        KNOCK_KEYS, network->newest.committee.digest, {(const uint8_t *)keys, sizeof keys}};
    struct authority_entry described;

    if (step_check_newcomer(entry, network, &session->terms, error) != OK) return ERR_CONFIG;
    entry_describe(&described, entry);
    if (petition_ask_member(&described, &knock, error) != OK) return ERR_IO;
    described.primary = described.worker;
    if (petition_ask_member(&described, &knock, error) == OK) return OK;
    const struct error_line why = *error;
    return error_line_set(
        error, ERR_IO, "%.300s, its worker port; check the firewall and --worker-listen", why.text);
}

static enum status apply_locally(const struct election_session *session,
                                 const struct election_entry *entry,
                                 const char *hex,
                                 struct error_line *error)
{
    const struct server node = {"--rollup-node-url", session->flags.rollup_node_url, "", "",
                                60000000};
    const uint64_t mutez = mutez_of(session->flags.tez);
    const bool is_seated = committee_file_find(&(authority_t){0}, &session->petition.network.newest,
                                               &entry->key) == OK;

    if (mutez == 0 && strcmp(session->flags.tez, "0") != 0)
        return error_line_set(error, ERR_CONFIG, "--tez: expected an amount such as 2.5, or 0");
    const enum status status =
        mutez == 0 || is_seated ? OK : check_candidate(session, entry, error);
    if (status != OK) return status;
    json_t *answer =
        ask(&node, "/l1/seat",
            json_pack("{s:s, s:s, s:I}", "key", bond_hex(&entry->key, sizeof entry->key).text,
                      "entry", hex, "mutez", (json_int_t)mutez),
            error);
    if (answer == NULL) return ERR_IO;
    json_decref(answer);
    return OK;
}

static enum status call_seats(struct election_session *session,
                              const char *entrypoint,
                              json_t *argument)
{
    session->l1.settings.contract = session->contract;
    const enum status status = contract_call(&session->l1, entrypoint, 0, argument);
    session->l1.settings.contract = session->bonds;
    return status;
}

static uint64_t amount_of(const json_t *element)
{
    return strtoull(json_text_of(json_argument(json_argument(element, 1), 0), "int"), NULL, 10);
}

/* An entry keeps its amount after its bond has left or fallen. Unless somebody drops it, the same tez could fill the whole
 * map. `own` and `mutez` are the key and the bond that will apply. */
static enum status drop_stale_entry(struct election_session *session,
                                    const struct public_key *own,
                                    uint64_t mutez,
                                    struct error_line *error)
{
    bool has_room = false;
    uint32_t fallen = 0;

    if (json_array_size(session->entries) != LINE_BIDS_MAX) return OK;
    for (size_t i = 0; i < LINE_BIDS_MAX; i++) {
        const json_t *element = json_array_get(session->entries, i);
        const char *hex = json_text_of(json_argument(element, 0), "bytes");
        struct public_key key;
        struct bond bond;

        if (!text_hex_decode(&key, sizeof key, text_view(hex))) continue;
        const enum status status = contract_read_bond(&session->l1, &bond, &key);
        if (status != OK) return status;
        const bool has_fallen = bond.mutez < amount_of(element);
        if (bond.mutez == 0 || bond.free_at[0] != '\0' || (has_fallen && session->version > 1))
            return call_seats(session, "drop", json_sprintf("0x%s", hex));
        fallen += has_fallen;
        if (amount_of(element) < mutez || memcmp(&key, own, sizeof key) == 0) has_room = true;
    }
    if (has_room || fallen == 0) return OK;
    return error_line_set(error, ERR_IO,
                          "%s is full, and %u entries count for more than their bonds, which "
                          "version 1 of the contract cannot drop; ask the members to run dsn "
                          "election open --new-contract",
                          session->contract, fallen);
}

static enum status apply_on_l1(struct election_session *session,
                               const struct election_entry *entry,
                               const char *hex,
                               struct error_line *error)
{
    char source[WALLET_ADDRESS_TEXT_MAX];
    struct bond bond;
    enum status status = check_candidate(session, entry, error);

    if (status == OK) status = election_read_contracts(session, error);
    if (status == OK)
        status =
            octez_client_address(source, session->flags.octez_client, session->flags.source, error);
    if (status == OK) status = contract_read_bond(&session->l1, &bond, &entry->key);
    if (status != OK) return status;
    if (bond.mutez / 1000000 < session->terms.minimum_tez || bond.free_at[0] != '\0')
        return error_line_set(error, ERR_IO,
                              "the key needs a bond of at least %u tez, without notice, in %s",
                              session->terms.minimum_tez, session->bonds);
    if (strcmp(source, bond.owner) != 0)
        return error_line_set(error, ERR_CONFIG, "--source: expected the bond's owner, %s",
                              bond.owner);
    status = drop_stale_entry(session, &entry->key, bond.mutez, error);
    if (status != OK) return status;
    return call_seats(
        session, "apply",
        json_sprintf("Pair 0x%s 0x%s", bond_hex(&entry->key, sizeof entry->key).text, hex));
}

static enum status run_apply(struct election_session *session, struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    const bool is_local = flags->tez[0] != '\0';
    uint8_t encoded[ENTRY_BYTES];
    struct writer writer = writer_make(encoded, sizeof encoded);
    struct election_entry entry;

    if ((is_local ? flags->rollup_node_url : flags->source)[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "expected --source, or on dsn dev --rollup-node-url and --tez");
    if (election_require_open(session, error) != OK || sign_entry(&entry, session, error) != OK)
        return ERR_CONFIG;
    entry_encode(&writer, &entry);
    const struct bond_hex hex = bond_hex(encoded, sizeof encoded);
    const enum status status = is_local ? apply_locally(session, &entry, hex.text, error)
                                        : apply_on_l1(session, &entry, hex.text, error);
    if (status != OK) return status;
    printf("stored on L1; members read it in the next period, from %s\n",
           election_next_period(&session->terms).text);
    /* With a real L1, such a bond is refused. On dsn dev it shows what members make of it. */
    const uint64_t mutez = is_local ? mutez_of(flags->tez) : 0;
    if (mutez > 0 && mutez / 1000000 < session->terms.minimum_tez)
        printf("note: it does not count as a candidate, because the minimum bond is %u tez\n",
               session->terms.minimum_tez);
    return OK;
}

int dsn_election_apply(int argc, char **argv)
{
    static const struct config_field fields[] = {
        ELECTION_COMMITTEE,
        ELECTION_FIELD(dir, NULL,
                       "directory with the network-key and member.json of the candidate"),
        ELECTION_FIELD(source, "", "L1 account that owns the bond"),
        ELECTION_CLIENT,
        ELECTION_FIELD(rollup_node_url, "", "URL of the dsn-rollup that stands for L1 on dsn dev"),
        ELECTION_FIELD(tez, "", "only on dsn dev: the bond to set; 0 gives notice"),
    };
    static const struct config_program program = ELECTION_PROGRAM(
        "apply",
        "Stores a candidate's entry on L1. Its node must run, and its key must have a bond.");

    return election_run(&program, argc, argv, run_apply);
}
