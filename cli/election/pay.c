/* dsn election pay. Each owner gets its own transfer, because a contract that refuses tez would fail a whole batch.
 *
 * A transfer is "unknown" on disk before it is sent, and "paid" afterwards. Only one that is "due" is ever sent, and never by
 * the run that creates the journal, so a mistyped name pays nobody. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/bridge/octez_client.h"
#include "cli/election/journal.h"
#include "cli/election/session.h"
#include "common/clock.h"
#include "common/json_fields.h"
#include "common/log.h"

/* A busy member may miss one request. */
#define ASKING_PASSES 3u

static void add_to(json_t *sums, const char *name, json_int_t amount)
{
    amount += json_integer_value(json_object_get(sums, name));
    CHECK(json_object_set_new(sums, name, json_integer(amount)) == 0);
}

/* Fills `lists`, by member of the newest committee. A quorum must answer, because it has honest stake of F + 1. */
static enum status ask_for_lapses(struct lapses *lists,
                                  const struct committee_file *file,
                                  struct error_line *error)
{
    const struct committee *committee = &file->committee;
    const struct knock knock = {KNOCK_SEATS, committee->digest, text_view(LAPSES_REQUEST)};
    struct authority_set answered = {{0}}, recording = {{0}};

    for (uint32_t pass = 0; committee_stake(committee, &answered) < committee->quorum; pass++) {
        if (pass == ASKING_PASSES)
            return error_line_set(error, ERR_IO,
                                  "members of stake %" PRIu64 " say which seats did no work: "
                                  "expected stake %" PRIu64 "; nothing was sent, so repeat this",
                                  committee_stake(committee, &answered), committee->quorum);
        for (authority_t i = 0; i < committee->count; i++) {
            struct error_line unused;
            struct text_file text;

            if (authority_set_has(&answered, i) ||
                knock_ask(&text, &file->entries[i].primary, &knock) != OK)
                continue;
            authority_set_add(&answered, i);
            if (lapses_parse(&lists[i], (struct bytes){(const uint8_t *)text.text, text.len},
                             file->entries[i].name, &unused) == OK)
                authority_set_add(&recording, i);
            text_file_free(&text);
        }
    }
    if (committee_stake(committee, &recording) < committee->validity)
        log_warn("election: too few members record work, so all time in the committee is paid");
    return OK;
}

/* Adds each elected key's milliseconds within --days: those in the committee to `seated`, and those in lapses to `lapsed`. */
static enum status count_time(json_t *seated,
                              json_t *lapsed,
                              const struct lapses *lists,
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
        for (authority_t i = 0; i < file.committee.count; i++) {
            if (!authority_set_has(&elected, i)) continue;
            const struct lapse span = {file.committee.members[i].key, begin_ms, end_ms};
            const struct bond_hex key = bond_hex(&span.key, sizeof span.key);

            add_to(seated, key.text, (json_int_t)(end_ms - begin_ms));
            add_to(lapsed, key.text,
                   (json_int_t)lapses_agreed_ms(lists, &network->newest.committee, &span));
        }
        end_ms = begin_ms;
    }
    return OK;
}

/* Members notice a lapse only after a handover, and report it only up to their answer. A short rest is therefore unpaid too. */
static json_int_t paid_ms(const char *key,
                          json_int_t seated_ms,
                          json_int_t lapsed_ms,
                          const struct election_terms *terms)
{
    if (lapsed_ms == 0) return seated_ms;
    if ((uint64_t)(seated_ms - lapsed_ms) < hearing_lapse_ms(terms)) lapsed_ms = seated_ms;
    printf("no work: %lld of %lld s of key %s\n", lapsed_ms / 1000, seated_ms / 1000, key);
    return seated_ms - lapsed_ms;
}

/* The share of unpaid time stays with the payer. Otherwise a single seat would get the whole sum for any work at all. */
static enum status plan(json_t *journal, struct election_session *session, struct error_line *error)
{
    const struct committee_file *newest = &session->petition.network.newest;
    struct lapses *lists = calloc(newest->committee.count, sizeof *lists);
    json_t *seated = json_object(), *lapsed = json_object(), *owners = json_object(), *ms;
    uint64_t total_ms = 0;
    const char *name;

    CHECK(lists != NULL);
    enum status status = ask_for_lapses(lists, newest, error);
    if (status == OK) status = count_time(seated, lapsed, lists, session, error);
    if (status == OK && json_object_size(seated) > 0)
        status = election_read_contracts(session, error);
    json_object_foreach(seated, name, ms)
    {
        struct public_key key;
        struct bond bond;

        if (status == OK) status = bond_read_key(&session->l1, &key, name);
        if (status == OK) status = contract_read_bond(&session->l1, &bond, &key);
        if (status != OK || bond.mutez == 0) continue;
        add_to(owners, bond.owner,
               paid_ms(name, json_integer_value(ms),
                       json_integer_value(json_object_get(lapsed, name)), &session->terms));
        total_ms += (uint64_t)json_integer_value(ms);
    }
    json_object_foreach(owners, name, ms)
    {
        const uint64_t mutez = (uint64_t)((__uint128_t)mutez_of(session->flags.tez) *
                                          (uint64_t)json_integer_value(ms) / u64_max(total_ms, 1));

        if (mutez > 0) journal_add(journal, name, mutez);
    }
    free(lists);
    json_decref(seated);
    json_decref(lapsed);
    json_decref(owners);
    if (status != OK || json_array_size(json_object_get(journal, "transfers")) > 0) return status;
    return error_line_set(error, ERR_IO,
                          "nobody to pay: no key with a bond had a seat in --days, and worked");
}

/* Stops at a failure, so that an L1 node that is down leaves only one transfer unknown. */
static enum status send_due(const json_t *journal,
                            const char *path,
                            const struct election_flags *flags,
                            bool is_new,
                            struct error_line *error)
{
    bool sends = !flags->dry_run && !is_new, are_paid = true;
    json_t *transfer;
    size_t i;

    json_array_foreach(json_object_get(journal, "transfers"), i, transfer)
    {
        const char *owner = json_text_of(transfer, "owner");
        const struct tez tez = tez_of(mutez_of(json_text_of(transfer, "tez")));

        if (sends && journal_state(transfer) == TRANSFER_DUE) {
            if (journal_record(journal, transfer, TRANSFER_UNKNOWN, path, error) != OK)
                return ERR_IO;
            sends = octez_client_run(NULL, (const char *[]){flags->octez_client, "--wait", "1",
                                                            "transfer", tez.text, "from",
                                                            flags->source, "to", owner,
                                                            "--burn-cap", "0.1", NULL}) == OK;
            if (sends && journal_record(journal, transfer, TRANSFER_PAID, path, error) != OK)
                return ERR_IO;
        }
        printf("%s: %s tez to %s\n", json_text_of(transfer, "state"), tez.text, owner);
        are_paid = are_paid && journal_state(transfer) == TRANSFER_PAID;
    }
    if (are_paid || flags->dry_run) return OK;
    if (is_new)
        return error_line_set(error, ERR_IO,
                              "%s: is a new journal, and nothing was sent; repeat this command to "
                              "send these transfers",
                              path);
    return error_line_set(
        error, ERR_IO,
        "%s: L1 may still include an unknown transfer, so wait an hour and look it "
        "up there; set its state to paid if it is there, and to due if not; then repeat this "
        "command",
        path);
}

/* Writing a journal replaces its name, so a link would leave its target with transfers that are still due. */
static enum status find_journal(char ret_path[PATH_MAX],
                                const char *given,
                                struct error_line *error)
{
    struct stat about;

    if (lstat(given, &about) != 0 || !S_ISLNK(about.st_mode))
        (void)snprintf(ret_path, PATH_MAX, "%s", given);
    else if (realpath(given, ret_path) == NULL)
        return error_line_set(error, ERR_CONFIG, "--journal-file: %s: the link's target: %s", given,
                              strerror(errno));
    return OK;
}

static enum status run_pay(struct election_session *session, struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    const uint64_t mutez = mutez_of(flags->tez);
    char path[PATH_MAX], lock_path[PATH_MAX + sizeof ".lock"];
    json_t *journal = NULL;
    bool is_new = false;
    enum status status;

    if (mutez == 0)
        return error_line_set(error, ERR_CONFIG, "--tez: expected an amount such as 2.5");
    if (find_journal(path, flags->journal_file, error) != OK) return ERR_CONFIG;
    (void)snprintf(lock_path, sizeof lock_path, "%s.lock", path);
    const int lock = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0) return error_line_set(error, ERR_CONFIG, "%s: %s", lock_path, strerror(errno));
    if (flock(lock, LOCK_EX | LOCK_NB) != 0) {
        status = error_line_set(error, ERR_IO, "--journal-file: another command is using it");
    } else if (access(path, F_OK) == 0 || errno != ENOENT) {
        status = journal_read(&journal, path, mutez, flags->days, error);
    } else if (flags->resume) {
        status = error_line_set(
            error, ERR_CONFIG,
            "--journal-file: %s: no such file; --resume expects the journal of an earlier run",
            path);
    } else {
        journal = journal_new(mutez, flags->days);
        is_new = true;
        status = plan(journal, session, error);
        if (status == OK && !flags->dry_run) status = journal_create(journal, path, error);
    }
    if (status == OK) status = send_due(journal, path, flags, is_new, error);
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
        ELECTION_RANGE(days, CONFIG_U32, "30", 1, LAPSES_DAYS, "days to pay for, which end now"),
        ELECTION_FIELD(journal_file, NULL,
                       "file that records this payment; a first run only creates it, and with the "
                       "same file no transfer is sent twice"),
        ELECTION_FLAG(resume, CONFIG_BOOL, "false", "fail if --journal-file does not exist"),
        ELECTION_FLAG(dry_run, CONFIG_BOOL, "false", "only show the transfers"),
    };
    static const struct config_program program = ELECTION_PROGRAM(
        "pay", "Divides a sum among the owners of the elected members' bonds, by their time in the "
               "committee. The share of time in which a member did no work is not sent. A bond "
               "that is slashed or withdrawn gets nothing.");

    return election_run(&program, argc, argv, run_pay);
}
