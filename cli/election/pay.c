/* dsn election pay. Each owner gets its own transfer, because a contract that refuses tez would fail a whole batch.
 *
 *   journal   {"version": 1, "tez": "900", "days": 30, "transfers": [{"owner": "tz1...", "tez": "450", "state": "due"}]}
 *
 * A transfer is "unknown" on disk before it is sent, and "paid" afterwards. Only one that is "due" is ever sent. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <unistd.h>

#include "cli/bridge/octez_client.h"
#include "cli/election/session.h"
#include "common/clock.h"
#include "common/json_fields.h"

#define JOURNAL_VERSION   1
#define JOURNAL_BYTES_MAX (16u << 20)

static void add_to(json_t *sums, const char *name, json_int_t amount)
{
    amount += json_integer_value(json_object_get(sums, name));
    CHECK(json_object_set_new(sums, name, json_integer(amount)) == 0);
}

/* Adds each elected key's milliseconds in the committee, within --days, to `seated`. */
static enum status count_time(json_t *seated,
                              const struct election_session *session,
                              struct error_line *error)
{
    static struct committee_file file; /* large */
    const struct network *network = &session->petition.network;
    uint64_t end_ms = clock_wall_ms();
    const uint64_t from_ms = end_ms - session->flags.days * UINT64_C(86400000);
    const struct handover *handover;

    for (uint64_t epoch = network->newest.committee.epoch;
         end_ms > from_ms && (handover = lineage_end(network->lineage, epoch - 1)) != NULL;
         epoch--) {
        const uint64_t begin_ms = u64_min(end_ms, u64_max(from_ms, handover->last.timestamp));

        if (network_file(&file, network, epoch, error) != OK) return ERR_CONFIG;
        const struct authority_set elected = terms_elected(&file);
        for (authority_t i = 0; i < file.committee.count; i++)
            if (authority_set_has(&elected, i))
                add_to(seated,
                       bond_hex(&file.committee.members[i].key, sizeof(struct public_key)).text,
                       (json_int_t)(end_ms - begin_ms));
        end_ms = begin_ms;
    }
    return OK;
}

static enum status plan(json_t *transfers,
                        struct election_session *session,
                        struct error_line *error)
{
    json_t *seated = json_object(), *owners = json_object(), *ms;
    enum status status = count_time(seated, session, error);
    uint64_t total_ms = 0;
    const char *name;

    if (status == OK && json_object_size(seated) > 0)
        status = election_read_contracts(session, error);
    json_object_foreach(seated, name, ms)
    {
        struct public_key key;
        struct bond bond;

        if (status == OK) status = bond_read_key(&session->l1, &key, name);
        if (status == OK) status = contract_read_bond(&session->l1, &bond, &key);
        if (status != OK || bond.mutez == 0) continue;
        add_to(owners, bond.owner, json_integer_value(ms));
        total_ms += (uint64_t)json_integer_value(ms);
    }
    json_object_foreach(owners, name, ms)
    {
        const uint64_t mutez = (uint64_t)((__uint128_t)mutez_of(session->flags.tez) *
                                          (uint64_t)json_integer_value(ms) / u64_max(total_ms, 1));

        if (mutez > 0)
            json_array_append_new(transfers, json_pack("{s:s, s:s, s:s}", "owner", name, "tez",
                                                       tez_of(mutez).text, "state", "due"));
    }
    json_decref(seated);
    json_decref(owners);
    if (status != OK || json_array_size(transfers) > 0) return status;
    return error_line_set(error, ERR_IO, "nobody to pay: no key with a bond had a seat in --days");
}

/* Adds the transfers of the file, whose other fields must be those of `journal`. */
static enum status resume(json_t *journal, const char *path, struct error_line *error)
{
    struct text_file file;

    if (text_file_read(&file, path, JOURNAL_BYTES_MAX, false, error) != OK) return ERR_CONFIG;
    json_t *stored = json_loadb(file.text, file.len, JSON_REJECT_DUPLICATES, NULL);
    (void)json_array_extend(json_object_get(journal, "transfers"),
                            json_object_get(stored, "transfers"));
    const bool is_same = json_equal(journal, stored);
    json_decref(stored);
    text_file_free(&file);
    if (is_same) return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "--journal-file: %s: expected a new file, or the journal of the same --tez and --days",
        path);
}

static enum status record(const json_t *journal,
                          json_t *transfer,
                          const char *state,
                          const char *path,
                          struct error_line *error)
{
    CHECK(json_object_set_new(transfer, "state", json_string(state)) == 0);
    char *text = json_dumps(journal, JSON_INDENT(2));
    CHECK(text != NULL);
    const enum status status = file_replace(path, text_view(text), error);
    free(text);
    return status;
}

/* Stops at a failure, so that an L1 node that is down leaves only one transfer unknown. */
static enum status send_due(const json_t *journal,
                            const struct election_flags *flags,
                            struct error_line *error)
{
    bool sends = !flags->dry_run, are_paid = true;
    json_t *transfer;
    size_t i;

    json_array_foreach(json_object_get(journal, "transfers"), i, transfer)
    {
        const char *owner = json_text_of(transfer, "owner"), *tez = json_text_of(transfer, "tez");

        if (sends && strcmp(json_text_of(transfer, "state"), "due") == 0) {
            if (record(journal, transfer, "unknown", flags->journal_file, error) != OK)
                return ERR_IO;
            sends = octez_client_run(NULL,
                                     (const char *[]){flags->octez_client, "--wait", "1",
                                                      "transfer", tez, "from", flags->source, "to",
                                                      owner, "--burn-cap", "0.1", NULL}) == OK;
            if (sends && record(journal, transfer, "paid", flags->journal_file, error) != OK)
                return ERR_IO;
        }
        printf("%s: %s tez to %s\n", json_text_of(transfer, "state"), tez, owner);
        are_paid = are_paid && strcmp(json_text_of(transfer, "state"), "paid") == 0;
    }
    if (are_paid || flags->dry_run) return OK;
    return error_line_set(error, ERR_IO,
                          "%s: look up each unknown transfer on L1, set its state to paid or due, "
                          "and repeat this command",
                          flags->journal_file);
}

static enum status run_pay(struct election_session *session, struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    const uint64_t mutez = mutez_of(flags->tez);
    char path[PATH_MAX];
    enum status status;

    if (mutez == 0)
        return error_line_set(error, ERR_CONFIG, "--tez: expected an amount such as 2.5");
    (void)snprintf(path, sizeof path, "%s.lock", flags->journal_file);
    const int lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0) return error_line_set(error, ERR_CONFIG, "%s: %s", path, strerror(errno));
    json_t *journal = json_pack("{s:i, s:s, s:i, s:[]}", "version", JOURNAL_VERSION, "tez",
                                tez_of(mutez).text, "days", (int)flags->days, "transfers");
    if (flock(lock, LOCK_EX | LOCK_NB) != 0)
        status = error_line_set(error, ERR_IO, "--journal-file: another command is using it");
    else if (access(flags->journal_file, F_OK) == 0 || errno != ENOENT)
        status = resume(journal, flags->journal_file, error);
    else
        status = plan(json_object_get(journal, "transfers"), session, error);
    if (status == OK) status = send_due(journal, flags, error);
    json_decref(journal);
    (void)close(lock);
    return status;
}

int dsn_election_pay(int argc, char **argv)
{
    static const struct config_field fields[] = {
        ELECTION_COMMITTEE,
        ELECTION_FIELD(source, NULL, "L1 account that pays"),
        ELECTION_CLIENT,
        ELECTION_FIELD(tez, NULL, "the sum to divide"),
        ELECTION_RANGE(days, CONFIG_U32, "30", 1, 365, "days to pay for, which end now"),
        ELECTION_FIELD(
            journal_file, NULL,
            "file that records this payment; with the same file, no transfer is sent twice"),
        ELECTION_FLAG(dry_run, CONFIG_BOOL, "false", "only show the transfers"),
    };
    static const struct config_program program = ELECTION_PROGRAM(
        "pay", "Divides a sum among the owners of the elected members' bonds, by their time in the "
               "committee. A bond that is slashed or withdrawn gets nothing.");

    return election_run(&program, argc, argv, run_pay);
}
