/* dsn election status. The terms come from the handovers. The members' answers are unsigned, so each is turned into lines,
 * and a line is printed only if members of stake F + 1 gave it. */
#include "cli/election/session.h"
#include "cli/escaped.h"
#include "common/json_fields.h"
#include "common/json_parse.h"

#define PRINTED_BYTES_MAX 252u /* of a line */

/* Each line has a fixed row, so that members must also agree on the order. A seat has four rows, and a candidate four. */
enum {
    ROW_PRICE,
    ROW_SEATS,
    ROW_CANDIDATES = ROW_SEATS + 4 * TERMS_SEATS_MAX,
    ROW_IGNORED = ROW_CANDIDATES + 4 * LINE_BIDS_MAX,
    ROW_STEP = ROW_IGNORED + LINE_BIDS_MAX,
    ROWS,
};

/* From the handovers. */
struct former_members {
    uint32_t count;
    struct departure of[DEPARTURES_MAX];
};

static bool says(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static const json_t *item_of(const json_t *object, const char *name, size_t index)
{
    return json_array_get(json_object_get(object, name), index);
}

static uint64_t mutez_in(const json_t *object, const char *name)
{
    return strtoull(json_text_of(object, name), NULL, 10);
}

static struct tez tez_in(const json_t *object, const char *name)
{
    return tez_of(mutez_in(object, name));
}

static bool is_about(const json_t *item, const struct departure *departure)
{
    return json_has_text(item, "key", bond_hex(&departure->key, sizeof departure->key).text);
}

/* Members may agree that a seat is failing, and differ on why. */
static void make_member_lines(json_t *rows[4], const json_t *item)
{
    const char *name = json_text_of(item, "name");
    const struct tez tez = tez_in(item, "mutez");

    rows[0] = json_sprintf("member %s: %s tez%s", name, tez.text,
                           strcmp(tez.text, "0") == 0 ? ", departed" : "");
    if (says(item, "silent")) rows[1] = json_sprintf("member %s: silent", name);
    if (json_text_of(item, "lacks")[0] != '\0')
        rows[2] = json_sprintf("member %s: is losing its seat for lack of work", name);
    for (enum lack lack = LACK_ROUNDS; lack < LACKS; lack++)
        if (json_has_text(item, "lacks", lack_name(lack)))
            rows[3] = json_sprintf("member %s: %s", name, lack_text(lack));
}

static void make_candidate_lines(json_t *rows[4], const json_t *item, uint64_t price_mutez)
{
    const char *name = json_text_of(item, "name");

    rows[0] = json_sprintf("candidate %s: %s tez, at %s", name, tez_in(item, "mutez").text,
                           json_text_of(item, "address"));
    if (json_is_false(json_object_get(item, "asked")))
        rows[1] = json_sprintf("candidate %s: is being asked", name);
    else if (!says(item, "answers"))
        rows[1] = json_sprintf("candidate %s: has not answered", name);
    if (says(item, "lacks_worker_port"))
        rows[2] = json_sprintf("candidate %s: its worker port is unreachable", name);
    if (mutez_in(item, "mutez") < price_mutez)
        rows[3] = json_sprintf("candidate %s: its bond is below the price", name);
}

/* NULL for a former member's entry, because that member has its own line. */
static json_t *make_ignored_line(const json_t *item, const struct former_members *former)
{
    const char *name = json_text_of(item, "name"), *reason = json_text_of(item, "reason");
    const char *const subjects[] = {name, "entry"}; /* with which a reason may begin */

    for (uint32_t i = 0; i < former->count; i++)
        if (is_about(item, &former->of[i])) return NULL;
    for (size_t i = 0; i < sizeof subjects / sizeof subjects[0]; i++) {
        const size_t len = strlen(subjects[i]);

        if (strncmp(reason, subjects[i], len) == 0 && strncmp(reason + len, ": ", 2) == 0)
            reason += len + 2;
    }
    return json_sprintf("entry %s: does not count: %s", name, reason);
}

/* Sets the rows that the answer has, each to a JSON string. */
static void make_lines(json_t *rows[ROWS],
                       const json_t *answer,
                       const struct former_members *former)
{
    const json_t *item;

    if (json_text_of(answer, "price_mutez")[0] == '\0') return;
    rows[ROW_PRICE] = json_sprintf("price of a seat: %s tez", tez_in(answer, "price_mutez").text);
    for (size_t i = 0; i < TERMS_SEATS_MAX && (item = item_of(answer, "members", i)) != NULL; i++)
        make_member_lines(&rows[ROW_SEATS + 4 * i], item);
    for (size_t i = 0; i < LINE_BIDS_MAX && (item = item_of(answer, "candidates", i)) != NULL; i++)
        make_candidate_lines(&rows[ROW_CANDIDATES + 4 * i], item, mutez_in(answer, "price_mutez"));
    for (size_t i = 0; i < LINE_BIDS_MAX && (item = item_of(answer, "ignored", i)) != NULL; i++)
        rows[ROW_IGNORED + i] = make_ignored_line(item, former);
    item = item_of(answer, "steps", 0);
    const char *leaver = json_text_of(item, "leaver"), *newcomer = json_text_of(item, "newcomer");
    if (item != NULL)
        rows[ROW_STEP] =
            json_sprintf("next step: %s leaves, %s joins", leaver[0] != '\0' ? leaver : "nobody",
                         newcomer[0] != '\0' ? newcomer : "nobody");
}

/* Prints the lines in the order of their rows. False if there is none. */
static bool print_agreed(json_t *const *answers,
                         const struct committee *committee,
                         const struct former_members *former)
{
    json_t *lines[AUTHORITIES_MAX][ROWS] = {0};
    bool has_printed = false;

    for (authority_t i = 0; i < committee->count; i++)
        make_lines(lines[i], answers[i], former);
    for (size_t row = 0; row < ROWS; row++) {
        for (authority_t i = 0; i < committee->count; i++) {
            json_t *line = lines[i][row];
            stake_t later = 0; /* of the members after i that gave this line */

            for (authority_t k = i + 1; k < committee->count; k++)
                if (json_equal(lines[k][row], line)) later += committee->members[k].stake;
            /* It is printed once, for the member whose stake completes F + 1. */
            if (line != NULL && later < committee->validity &&
                later + committee->members[i].stake >= committee->validity) {
                escaped_print(json_string_value(line),
                              u64_min(json_string_length(line), PRINTED_BYTES_MAX));
                putchar('\n');
                has_printed = true;
            }
            json_decref(line);
        }
    }
    return has_printed;
}

static bool gives_cause(const json_t *answer,
                        const struct departure *departure,
                        enum departure_cause cause)
{
    const json_t *item;

    for (size_t i = 0; i < DEPARTURES_MAX && (item = item_of(answer, "former", i)) != NULL; i++)
        if (is_about(item, departure))
            return json_has_text(item, "cause", departure_cause_name(cause));
    return false;
}

/* By its key, which dsn bond takes, and so that a script that looks for a member's name finds no former one. */
static void print_former(json_t *const *answers,
                         const struct committee *committee,
                         const struct departure *departure)
{
    enum departure_cause agreed = departure->cause;

    for (enum departure_cause cause = DEPARTURE_BOND;
         agreed == DEPARTURE_BY_STEP && cause <= DEPARTURE_SILENT; cause++) {
        stake_t stake = 0;

        for (authority_t i = 0; i < committee->count; i++)
            if (gives_cause(answers[i], departure, cause)) stake += committee->members[i].stake;
        if (stake >= committee->validity) agreed = cause;
    }
    printf("former member %s: left in epoch %" PRIu64 ": %s%s\n",
           bond_hex(&departure->key, sizeof departure->key).text, departure->epoch,
           departure_cause_text(agreed),
           agreed == DEPARTURE_BY_STEP ? "; too few members remember which" : "");
}

/* NULL unless the answer is of the newest epoch. Prints what the member says about itself, under its name. */
static json_t *ask_member(const struct committee_file *file, authority_t member)
{
    const struct knock knock = {.kind = KNOCK_SEATS, .committee = file->committee.digest};
    const char *name = file->entries[member].name;
    struct text_file text;
    json_t *answer = NULL;

    if (knock_ask(&text, &file->entries[member].primary, &knock) == OK) {
        answer = json_parse(NULL, (struct bytes){(const uint8_t *)text.text, text.len}, 0);
        text_file_free(&text);
    }
    if ((uint64_t)json_integer_value(json_object_get(answer, "epoch")) != file->committee.epoch) {
        printf("%s: no answer about this epoch's election\n", name);
        json_decref(answer);
        return NULL;
    }
    const char *problem = json_text_of(answer, "problem");
    if (says(answer, "paused")) printf("%s: paused\n", name);
    if (problem[0] == '\0') return answer;
    printf("%s: says: ", name);
    escaped_print(problem, strnlen(problem, 200));
    putchar('\n');
    return answer;
}

/* False if it reports no step, or if stake F + 1 lacks its ballot for their first step. */
static bool has_signed(json_t *const *answers,
                       const struct committee_file *file,
                       authority_t member)
{
    json_t *name = json_string(file->entries[member].name);
    stake_t lacking = 0;

    for (authority_t i = 0; i < file->committee.count; i++) {
        const json_t *step = item_of(answers[i], "steps", 0);
        bool lacks = step != NULL;

        for (size_t k = 0; lacks && k < file->committee.count; k++)
            lacks = !json_equal(item_of(step, "signers", k), name);
        if (lacks) lacking += file->committee.members[i].stake;
    }
    json_decref(name);
    return item_of(answers[member], "steps", 0) != NULL && lacking < file->committee.validity;
}

static enum status run_status(struct election_session *session, struct error_line *error)
{
    const struct committee_file *file = &session->petition.network.newest;
    const struct committee *committee = &file->committee;
    json_t *answers[AUTHORITIES_MAX] = {0};
    struct former_members former;
    stake_t overdue = 0;

    if (election_require_open(session, error) != OK) return ERR_CONFIG;
    petition_print_terms(&session->terms, file);
    printf("next period: %s; a new entry, deposit or notice counts from then\n",
           election_next_period(&session->terms).text);
    puts("to get a bond back: dsn bond notice, and after the notice period dsn bond withdraw");
    former.count = departure_list(former.of, &session->petition.network);
    for (authority_t i = 0; i < committee->count; i++) {
        answers[i] = ask_member(file, i);
        if (says(answers[i], "overdue")) overdue += committee->members[i].stake;
    }
    const bool is_agreed = print_agreed(answers, committee, &former);
    for (uint32_t i = 0; i < former.count; i++)
        print_former(answers, committee, &former.of[i]);
    for (authority_t i = 0; overdue >= committee->validity && i < committee->count; i++)
        if (!has_signed(answers, file, i)) printf("has not signed: %s\n", file->entries[i].name);
    for (authority_t i = 0; i < committee->count; i++)
        json_decref(answers[i]);
    if (overdue >= committee->validity) return error_line_set(error, ERR_IO, "a step is overdue");
    return is_agreed
               ? OK
               : error_line_set(error, ERR_IO, "too few members report the same snapshot of L1");
}

int dsn_election_status(int argc, char **argv)
{
    static const struct config_field fields[] = {ELECTION_COMMITTEE};
    static const struct config_program program = ELECTION_PROGRAM(
        "status",
        "Shows the terms, the next period, the price of a seat, the members and the candidates. "
        "Says why an entry does not count, and why a member has left. Exits with "
        "code 1 if a step is overdue, and names the members that have not signed it.");

    return election_run(&program, argc, argv, run_status);
}
