#include "cli/election/journal.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <sys/stat.h>
#include <time.h>

#include "cli/bond/contract.h"
#include "cli/bridge/tez_text.h"
#include "common/json_fields.h"
#include "common/json_parse.h"
#include "common/log.h"

#define JOURNAL_VERSION   2
#define JOURNAL_BYTES_MAX (16u << 20)
#define CHECK_BYTES       8u

/* Each share is rounded down by less than 1 mutez. This allows for owners whose share became 0, and who have no transfer. */
#define UNLISTED_OWNERS_MAX 1000u

#define DAY_S               86400

#define ADDRESS_CHARS       36u

#define WRONG_AMOUNT        "tez: expected an amount in quotes, such as \"2.5\""

static const char *const state_names[TRANSFER_STATES] = {"due", "unknown", "paid"};

static struct bond_hex check_of(const json_t *transfer, enum transfer_state state)
{
    const struct tez tez = tez_of(mutez_of(json_text_of(transfer, "tez")));
    const struct bytes parts[] = {text_view(json_text_of(transfer, "owner")), text_view(" "),
                                  text_view(tez.text), text_view(" "),
                                  text_view(state_names[state])};
    struct digest digest;

    crypto_hash(&digest, parts, sizeof parts / sizeof parts[0]);
    return bond_hex(digest.bytes, CHECK_BYTES);
}

static void set_state(json_t *transfer, enum transfer_state state)
{
    CHECK(json_object_set_new(transfer, "state", json_string(state_names[state])) == 0);
    CHECK(json_object_set_new(transfer, "check", json_string(check_of(transfer, state).text)) == 0);
}

json_t *journal_new(uint64_t mutez, uint32_t days)
{
    return json_pack("{s:i, s:s, s:i, s:[]}", "version", JOURNAL_VERSION, "tez", tez_of(mutez).text,
                     "days", (int)days, "transfers");
}

void journal_add(json_t *journal, const char *owner, uint64_t mutez)
{
    json_t *transfer = json_pack("{s:s, s:s}", "owner", owner, "tez", tez_of(mutez).text);

    set_state(transfer, TRANSFER_DUE);
    CHECK(json_array_append_new(json_object_get(journal, "transfers"), transfer) == 0);
}

enum transfer_state journal_state(const json_t *transfer)
{
    enum transfer_state state = TRANSFER_DUE;

    while (state < TRANSFER_STATES && !json_has_text(transfer, "state", state_names[state]))
        state++;
    return state;
}

/* The state that the command last wrote. TRANSFER_STATES if the check is missing or fits none. */
static enum transfer_state written_state(const json_t *transfer)
{
    enum transfer_state state = TRANSFER_DUE;

    while (state < TRANSFER_STATES &&
           !json_has_text(transfer, "check", check_of(transfer, state).text))
        state++;
    return state;
}

/* octez-client also takes an alias. Text of about an address's length is taken for a mistyped address. */
static bool is_owner(const char *text)
{
    const size_t len = strlen(text);
    struct dsn_address address;

    if (wallet_address_parse(&address, text_view(text)))
        return address.bytes[0] != WALLET_ADDRESS_ETHEREUM;
    return len > 0 && text[0] != '-' && (len < ADDRESS_CHARS - 2 || len > ADDRESS_CHARS + 2);
}

/* NULL, or what is wrong with it. */
static const char *transfer_problem(const json_t *transfer)
{
    const enum transfer_state written = written_state(transfer);

    if (!json_is_object(transfer)) return "expected an object with owner, tez and state";
    if (written == TRANSFER_STATES && !is_owner(json_text_of(transfer, "owner")))
        return "owner: expected a tz or KT1 address, or an alias";
    if (mutez_of(json_text_of(transfer, "tez")) == 0) return WRONG_AMOUNT;
    if (journal_state(transfer) == TRANSFER_STATES)
        return "state: expected \"due\", \"unknown\" or \"paid\"";
    if (written == TRANSFER_STATES && json_object_get(transfer, "check") != NULL)
        return "owner, tez or check was changed; expected only changes of state";
    if (written == TRANSFER_PAID && journal_state(transfer) != TRANSFER_PAID)
        return "state: expected \"paid\", because this transfer was recorded as paid";
    return NULL;
}

static enum status check_transfers(const json_t *transfers,
                                   const char *path,
                                   uint64_t mutez,
                                   struct error_line *error)
{
    json_t *owners = json_object(), *transfer;
    const char *problem = NULL;
    uint64_t sum = 0;
    size_t i;

    json_array_foreach(transfers, i, transfer)
    {
        const char *owner = json_text_of(transfer, "owner");

        problem = json_object_get(owners, owner) != NULL ? "owner: expected one transfer for each"
                                                         : transfer_problem(transfer);
        if (problem != NULL) break;
        CHECK(json_object_set_new(owners, owner, json_true()) == 0);
        sum += u64_min(mutez_of(json_text_of(transfer, "tez")), UINT64_MAX - sum);
    }
    json_decref(owners);
    if (problem != NULL)
        return error_line_set(error, ERR_CONFIG, "%s: transfers[%zu]: %s", path, i, problem);
    if (sum > mutez)
        return error_line_set(error, ERR_CONFIG,
                              "%s: transfers: their sum is %s tez; expected at most %s", path,
                              tez_of(sum).text, tez_of(mutez).text);
    if (mutez - sum > json_array_size(transfers) + UNLISTED_OWNERS_MAX)
        log_warn("election: %s: transfers: their sum is only %s of %s tez", path, tez_of(sum).text,
                 tez_of(mutez).text);
    return OK;
}

/* NULL, or what is wrong outside the transfers. */
static const char *head_problem(const json_t *journal)
{
    const json_int_t version = json_integer_value(json_object_get(journal, "version"));

    if (version < 1 || version > JOURNAL_VERSION) return "version: expected 1 or 2";
    if (mutez_of(json_text_of(journal, "tez")) == 0) return WRONG_AMOUNT;
    if (!json_is_integer(json_object_get(journal, "days")))
        return "days: expected a whole number, without quotes or a decimal point";
    if (!json_is_array(json_object_get(journal, "transfers"))) return "transfers: expected a list";
    if (json_object_size(journal) != 4) return "expected only version, tez, days and transfers";
    return NULL;
}

static enum status check_journal(const json_t *journal,
                                 const char *path,
                                 uint64_t mutez,
                                 uint32_t days,
                                 struct error_line *error)
{
    const char *problem = head_problem(journal), *tez = json_text_of(journal, "tez");
    const long long stored_days = json_integer_value(json_object_get(journal, "days"));

    if (problem != NULL) return error_line_set(error, ERR_CONFIG, "%s: %s", path, problem);
    if (mutez_of(tez) != mutez || stored_days != days)
        return error_line_set(error, ERR_CONFIG,
                              "%s: is for %s tez and %lld days; expected the same --tez and --days",
                              path, tez, stored_days);
    return check_transfers(json_object_get(journal, "transfers"), path, mutez, error);
}

/* The payer may have paid in another way, or have edited the wrong transfer. */
static void warn_of_unsent(const json_t *journal, const char *path)
{
    json_t *transfer;
    size_t i;

    json_array_foreach(json_object_get(journal, "transfers"), i, transfer)
    {
        if (written_state(transfer) == TRANSFER_DUE && journal_state(transfer) != TRANSFER_DUE)
            log_warn(
                "election: %s: transfers[%zu]: its state was changed from due, so this command "
                "sends nothing to %s",
                path, i, json_text_of(transfer, "owner"));
    }
}

enum status journal_read(json_t **ret,
                         const char *path,
                         uint64_t mutez,
                         uint32_t days,
                         struct error_line *error)
{
    struct text_file file = {NULL, 0};
    struct error_line cause;
    json_t *journal = NULL;

    if (text_file_read(&file, path, JOURNAL_BYTES_MAX, false, &cause) == OK)
        journal = text_json_parse((struct bytes){(const uint8_t *)file.text, file.len},
                                  JSON_REJECT_DUPLICATES | JSON_DENSE, path, &cause);
    text_file_free(&file);
    if (journal == NULL || check_journal(journal, path, mutez, days, &cause) != OK) {
        json_decref(journal);
        return error_line_set(error, ERR_CONFIG,
                              "%s. This run sent nothing. Keep the journal: without it, the same "
                              "payment would go to everybody again",
                              cause.text);
    }
    warn_of_unsent(journal, path);
    CHECK(json_integer_set(json_object_get(journal, "version"), JOURNAL_VERSION) == 0);
    *ret = journal;
    return OK;
}

static enum status write_journal(const json_t *journal, const char *path, struct error_line *error)
{
    char *text = json_dumps(journal, JSON_INDENT(2));

    CHECK(text != NULL);
    const enum status status = file_replace(path, text_view(text), error);
    free(text);
    return status;
}

/* True if the file is a journal, and more than half of the shorter period is also in the other. Months differ in length, so
 * consecutive payments overlap a little. The file's last change stands for the end of its period, which is never later. */
static bool covers(const char *path, json_int_t days)
{
    struct text_file file = {NULL, 0};
    struct error_line unused;
    struct stat about;

    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode) || about.st_size > JOURNAL_BYTES_MAX)
        return false;
    const uint64_t period_s = (uint64_t)days * DAY_S;
    const uint64_t age_s = u64_minus((uint64_t)time(NULL), (uint64_t)about.st_mtime);
    if (age_s >= period_s || text_file_read(&file, path, JOURNAL_BYTES_MAX, false, &unused) != OK)
        return false;
    json_t *other = text_json_parse((struct bytes){(const uint8_t *)file.text, file.len},
                                    JSON_DENSE, path, &unused);
    const uint64_t other_s = (uint64_t)json_integer_value(json_object_get(other, "days")) * DAY_S;
    const bool is_journal = head_problem(other) == NULL;

    json_decref(other);
    text_file_free(&file);
    return is_journal && period_s - age_s > u64_min(period_s, other_s) / 2;
}

enum status journal_create(const json_t *journal, const char *path, struct error_line *error)
{
    char copy[PATH_MAX], other[2 * PATH_MAX];
    enum status status = OK;

    (void)snprintf(copy, sizeof copy, "%s", path);
    const char *name = dirname(copy);
    DIR *folder = opendir(name);
    if (folder == NULL) return error_line_set(error, ERR_IO, "%s: %s", name, strerror(errno));
    for (const struct dirent *entry; status == OK && (entry = readdir(folder)) != NULL;) {
        (void)snprintf(other, sizeof other, "%s/%s", name, entry->d_name);
        if (covers(other, json_integer_value(json_object_get(journal, "days"))))
            status = error_line_set(error, ERR_CONFIG,
                                    "--journal-file: %s is already for these days; expected that "
                                    "journal, or another folder for a second payment",
                                    other);
    }
    (void)closedir(folder);
    return status == OK ? write_journal(journal, path, error) : status;
}

enum status journal_record(const json_t *journal,
                           json_t *transfer,
                           enum transfer_state state,
                           const char *path,
                           struct error_line *error)
{
    json_t *each;
    size_t i;

    /* This adopts the payer's edits. A transfer that was never sent can still become due again. */
    json_array_foreach(json_object_get(journal, "transfers"), i, each)
    {
        if (written_state(each) != TRANSFER_DUE) set_state(each, journal_state(each));
    }
    set_state(transfer, state);
    return write_journal(journal, path, error);
}
