/* dsn election status. The terms come from the handovers. The members' answers are unsigned, so each is turned into lines,
 * and a line is printed only if members of stake F + 1 gave it. */
#include "cli/election/session.h"
#include "cli/escaped.h"
#include "common/json_fields.h"

/* A line is stored behind its rank, so that members must also agree on the order. */
enum { RANK_PRICE = 100, RANK_SEAT = 200, RANK_CANDIDATE = 300, RANK_STEP = 400, RANK_DIGITS = 3 };

/* `lines` is a set. A key of a JSON object holds each line once, however often a member repeats it. */
__attribute__((format(printf, 3, 4))) static void add_line(json_t *lines,
                                                           size_t rank,
                                                           const char *format,
                                                           ...)
{
    char line[256];
    va_list arguments;

    (void)snprintf(line, sizeof line, "%zu", rank);
    va_start(arguments, format);
    (void)vsnprintf(line + RANK_DIGITS, sizeof line - RANK_DIGITS, format, arguments);
    va_end(arguments);
    (void)json_object_set_new(lines, line, json_true());
}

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

static json_t *lines_of(const json_t *answer)
{
    json_t *lines = json_object();
    const json_t *item;

    if (json_text_of(answer, "price_mutez")[0] == '\0') return lines;
    add_line(lines, RANK_PRICE, "price of a seat: %s tez", tez_in(answer, "price_mutez").text);
    for (size_t i = 0; i < TERMS_SEATS_MAX && (item = item_of(answer, "members", i)) != NULL; i++) {
        const char *name = json_text_of(item, "name");
        const struct tez tez = tez_in(item, "mutez");

        add_line(lines, RANK_SEAT + i, "member %s: %s tez%s", name, tez.text,
                 strcmp(tez.text, "0") == 0 ? ", departed" : "");
        if (says(item, "silent")) add_line(lines, RANK_SEAT + i, "member %s: silent", name);
    }
    for (size_t i = 0; i < LINE_BIDS_MAX && (item = item_of(answer, "candidates", i)) != NULL;
         i++) {
        const char *name = json_text_of(item, "name");

        add_line(lines, RANK_CANDIDATE + i, "candidate %s: %s tez, at %s", name,
                 tez_in(item, "mutez").text, json_text_of(item, "address"));
        if (!says(item, "answers"))
            add_line(lines, RANK_CANDIDATE + i, "candidate %s: has not answered", name);
    }
    item = item_of(answer, "steps", 0);
    const char *leaver = json_text_of(item, "leaver"), *newcomer = json_text_of(item, "newcomer");
    if (item != NULL)
        add_line(lines, RANK_STEP, "next step: %s leaves, %s joins",
                 leaver[0] != '\0' ? leaver : "nobody", newcomer[0] != '\0' ? newcomer : "nobody");
    return lines;
}

/* Prints the lines in ascending order. False if there is none. */
static bool print_agreed(json_t *const *answers, const struct committee *committee)
{
    json_t *stakes = json_object(), *value;
    const char *line;

    for (authority_t i = 0; i < committee->count; i++) {
        json_t *lines = lines_of(answers[i]);

        json_object_foreach(lines, line, value)
        {
            const json_int_t before = json_integer_value(json_object_get(stakes, line));
            (void)json_object_set_new(stakes, line,
                                      json_integer(before + committee->members[i].stake));
        }
        json_decref(lines);
    }
    for (bool has_printed = false;; has_printed = true) {
        const char *least = NULL;

        json_object_foreach(stakes, line, value)
        {
            if ((stake_t)json_integer_value(value) < committee->validity) continue;
            if (least == NULL || strcmp(line, least) < 0) least = line;
        }
        if (least == NULL) {
            json_decref(stakes);
            return has_printed;
        }
        escaped_print(least + RANK_DIGITS, strlen(least + RANK_DIGITS));
        putchar('\n');
        (void)json_integer_set(json_object_get(stakes, least), 0);
    }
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
