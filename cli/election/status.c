/* dsn election status. The terms come from the handovers. The members' answers are unsigned, so each is turned into lines,
 * and a line is printed only if members of stake F + 1 gave it. */
#include "cli/election/session.h"
#include "cli/escaped.h"
#include "common/json_fields.h"

#define PRINTED_BYTES_MAX 252u /* of a line */

/* Each line has a fixed row, so that members must also agree on the order. A seat or a candidate has two rows. */
enum {
    ROW_PRICE,
    ROW_SEATS,
    ROW_CANDIDATES = ROW_SEATS + 2 * TERMS_SEATS_MAX,
    ROW_STEP = ROW_CANDIDATES + 2 * LINE_BIDS_MAX,
    ROWS,
};

static bool says(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static const json_t *item_of(const json_t *object, const char *name, size_t index)
{
    return json_array_get(json_object_get(object, name), index);
}

static struct tez tez_in(const json_t *object, const char *name)
{
    return tez_of(strtoull(json_text_of(object, name), NULL, 10));
}

/* Sets the rows that the answer has, each to a JSON string. */
static void make_lines(json_t *rows[ROWS], const json_t *answer)
{
    const json_t *item;

    if (json_text_of(answer, "price_mutez")[0] == '\0') return;
    rows[ROW_PRICE] = json_sprintf("price of a seat: %s tez", tez_in(answer, "price_mutez").text);
    for (size_t i = 0; i < TERMS_SEATS_MAX && (item = item_of(answer, "members", i)) != NULL; i++) {
        const char *name = json_text_of(item, "name");
        const struct tez tez = tez_in(item, "mutez");
        json_t **pair = &rows[ROW_SEATS + 2 * i];

        pair[0] = json_sprintf("member %s: %s tez%s", name, tez.text,
                               strcmp(tez.text, "0") == 0 ? ", departed" : "");
        if (says(item, "silent")) pair[1] = json_sprintf("member %s: silent", name);
    }
    for (size_t i = 0; i < LINE_BIDS_MAX && (item = item_of(answer, "candidates", i)) != NULL;
         i++) {
        const char *name = json_text_of(item, "name");
        json_t **pair = &rows[ROW_CANDIDATES + 2 * i];

        pair[0] = json_sprintf("candidate %s: %s tez, at %s", name, tez_in(item, "mutez").text,
                               json_text_of(item, "address"));
        if (!says(item, "answers")) pair[1] = json_sprintf("candidate %s: has not answered", name);
    }
    item = item_of(answer, "steps", 0);
    const char *leaver = json_text_of(item, "leaver"), *newcomer = json_text_of(item, "newcomer");
    if (item != NULL)
        rows[ROW_STEP] =
            json_sprintf("next step: %s leaves, %s joins", leaver[0] != '\0' ? leaver : "nobody",
                         newcomer[0] != '\0' ? newcomer : "nobody");
}

/* Prints the lines in the order of their rows. False if there is none. */
static bool print_agreed(json_t *const *answers, const struct committee *committee)
{
    json_t *lines[AUTHORITIES_MAX][ROWS] = {0};
    bool has_printed = false;

    for (authority_t i = 0; i < committee->count; i++)
        make_lines(lines[i], answers[i]);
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

/* NULL unless the answer is of the newest epoch. Prints what the member says about itself, under its name. */
static json_t *ask_member(const struct committee_file *file, authority_t member)
{
    const struct knock knock = {.kind = KNOCK_SEATS, .committee = file->committee.digest};
    const char *name = file->entries[member].name;
    struct text_file text;
    json_t *answer = NULL;

    if (knock_ask(&text, &file->entries[member].primary, &knock) == OK) {
        answer = json_loadb(text.text, text.len, 0, NULL);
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
    stake_t overdue = 0;

    if (election_require_open(session, error) != OK) return ERR_CONFIG;
    petition_print_terms(&session->terms, file);
    for (authority_t i = 0; i < committee->count; i++) {
        answers[i] = ask_member(file, i);
        if (says(answers[i], "overdue")) overdue += committee->members[i].stake;
    }
    const bool is_agreed = print_agreed(answers, committee);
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
        "status", "Shows the terms, the seats, the candidates and the price of a seat. Exits with "
                  "code 1 if a step is overdue, and names the members that have not signed it.");

    return election_run(&program, argc, argv, run_status);
}
