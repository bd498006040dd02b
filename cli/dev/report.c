#include "cli/dev/report.h"

#include <inttypes.h>
#include <stdlib.h>

#include "cli/dev/outcome_lines.h"
#include "cli/dev/reload.h"
#include "common/json_fields.h"
#include "common/log.h"

#define CURSOR_BYTES    256u
#define PAGES_MAX       10u      /* of 100 outcomes, in one step */
#define REMEMBERED_MAX  100000u  /* later outcomes are counted, but not compared */
#define PAGE_TIMEOUT_US 2000000u /* Ctrl-C waits for it */
#define EXAMPLES_MAX    5u
#define KEPT_BYTES_MAX  (32u << 20) /* of the lines of results; later ones keep only their digest */
#define LINE_OVERHEAD   100u        /* what a line takes beside its text */

struct replay {
    uint64_t until; /* the last pre-block of the history */
    json_t
        *before; /* the results of the run before that have not come again; NULL: none to compare */
    json_t *
        examples; /* [outcome, its result before] of those that changed, or at a start [outcome] of those that failed */
    uint64_t transactions, others, failed, changed;
    uint64_t complete_from; /* the first pre-block whose outcomes the sequencer has */
};

struct report {
    const struct running *running;
    struct dev_stamp run;
    bool has_no_outcomes;
    char cursor[CURSOR_BYTES];
    json_t *results; /* result_of each outcome of this run, by key_of */
    size_t kept_bytes;
    bool is_replaying;
    struct replay replay;
};

/* ---- one outcome ----------------------------------------------------------------------------- */

static json_int_t number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

/* A transaction can be ordered twice, so its id is not enough. */
static void key_of(char *ret, size_t capacity, const json_t *outcome)
{
    (void)snprintf(ret, capacity, "%lld.%lld.%.16s", number_of(outcome, "preblock"),
                   number_of(outcome, "position"), json_text_of(outcome, "id"));
}

/* Steps, fees and debug lines change with almost every edit, so they do not count. */
static json_int_t digest_of(const json_t *outcome)
{
    static const char *const names[] = {"status", "cause", "reason", "events", "withdrawals"};
    json_t *parts = json_array();
    struct digest digest;
    json_int_t result;

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        (void)json_array_append(parts, json_object_get(outcome, names[i]));
    char *text = json_dumps(parts, JSON_COMPACT | JSON_SORT_KEYS);
    CHECK(text != NULL);
    crypto_hash_one(&digest, text, strlen(text));
    memcpy(&result, digest.bytes, sizeof result);
    free(text);
    json_decref(parts);
    return result;
}

/* [digest, lines], or only [digest]. */
static json_t *result_of(struct report *report, const json_t *outcome)
{
    if (report->kept_bytes >= KEPT_BYTES_MAX) return json_pack("[I]", digest_of(outcome));
    json_t *lines = outcome_lines_of_result(outcome);

    for (size_t i = 0; i < json_array_size(lines); i++)
        report->kept_bytes += LINE_OVERHEAD + json_string_length(json_array_get(lines, i));
    return json_pack("[I, o]", digest_of(outcome), lines);
}

/* ---- a replay -------------------------------------------------------------------------------- */

static void clear_replay(struct replay *replay)
{
    json_decref(replay->before);
    json_decref(replay->examples);
    *replay = (struct replay){0};
}

/* If a replay is interrupted, the next one is still compared with the last whole run. */
static void begin_replay(struct report *report)
{
    json_t *before = report->is_replaying ? report->replay.before : report->results;

    before = json_object_size(before) > 0 ? json_incref(before) : NULL;
    clear_replay(&report->replay);
    json_decref(report->results);
    report->results = json_object();
    report->kept_bytes = 0;
    report->replay = (struct replay){.until = running_last_preblock(report->running),
                                     .before = before,
                                     .examples = json_array()};
    report->is_replaying = true;
    report->has_no_outcomes = false;
    (void)snprintf(report->cursor, sizeof report->cursor, "0");
}

/* `result` is NULL if it is not remembered. */
static void count_replayed(struct replay *replay,
                           json_t *outcome,
                           const char *key,
                           const json_t *result)
{
    json_t *before = json_object_get(replay->before, key);
    const bool has_changed = before != NULL && result != NULL &&
                             !json_equal(json_array_get(before, 0), json_array_get(result, 0));

    if (json_has_text(outcome, "kind", "transaction") || json_has_text(outcome, "kind", "forced"))
        replay->transactions++;
    else
        replay->others++;
    replay->failed += outcome_has_failed(outcome);
    replay->changed += has_changed;
    if ((replay->before != NULL ? has_changed : outcome_has_failed(outcome)) &&
        json_array_size(replay->examples) < EXAMPLES_MAX)
        (void)json_array_append_new(replay->examples, json_pack("[O, O*]", outcome, before));
}

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* Of timers, for example, that the new kernel does not set. */
static uint64_t count_missing(const struct report *report)
{
    uint64_t missing = 0;
    const char *key;
    json_t *value;

    if (json_object_size(report->results) == REMEMBERED_MAX || report->replay.complete_from > 1)
        return 0;
    json_object_foreach(report->replay.before, key, value) missing +=
        json_object_get(report->results, key) == NULL;
    return missing;
}

static void end_replay(struct report *report)
{
    struct replay *replay = &report->replay;
    const uint64_t missing = count_missing(report);
    char others[64] = "", changed[64] = "", gone[64] = "";

    if (replay->others > 0)
        (void)snprintf(others, sizeof others, " and %" PRIu64 " other outcome%s", replay->others,
                       plural(replay->others));
    if (replay->before != NULL)
        (void)snprintf(changed, sizeof changed, ", %" PRIu64 " changed %s result", replay->changed,
                       replay->changed == 1 ? "its" : "their");
    if (missing > 0) (void)snprintf(gone, sizeof gone, ", %" PRIu64 " no longer happened", missing);
    if (replay->transactions + replay->others + missing > 0)
        log_info("dev: replayed %" PRIu64 " transaction%s%s: %" PRIu64 " failed%s%s",
                 replay->transactions, plural(replay->transactions), others, replay->failed,
                 changed, gone);
    if (replay->complete_from > 1)
        log_info("dev: the sequencer has the replay's outcomes only from pre-block %" PRIu64 " on",
                 replay->complete_from);
    for (size_t i = 0; i < json_array_size(replay->examples); i++) {
        const json_t *example = json_array_get(replay->examples, i);
        const json_t *outcome = json_array_get(example, 0), *before = json_array_get(example, 1);

        if (before != NULL)
            outcome_lines_log_change("  ", outcome, json_array_get(before, 1));
        else
            outcome_lines_log("  ", outcome);
    }
    clear_replay(replay);
    report->is_replaying = false;
}

/* ---- the list -------------------------------------------------------------------------------- */

static void take_outcome(struct report *report, json_t *outcome)
{
    json_t *result =
        json_object_size(report->results) < REMEMBERED_MAX ? result_of(report, outcome) : NULL;
    char key[64];

    if (report->is_replaying && (uint64_t)number_of(outcome, "preblock") > report->replay.until)
        end_replay(report);
    key_of(key, sizeof key, outcome);
    if (result != NULL) (void)json_object_set_new(report->results, key, result);
    if (report->is_replaying)
        count_replayed(&report->replay, outcome, key, result);
    else
        outcome_lines_log("", outcome);
}

static bool is_new_run(struct report *report)
{
    const struct dev_stamp now = reload_run(report->running);
    const bool is_new = !dev_stamp_equal(now, report->run);

    report->run = now;
    return is_new;
}

/* True if there may be more. */
static bool take_page(struct report *report)
{
    struct error_line ignored; /* the sequencer has no state during a reload */
    char path[32 + CURSOR_BYTES];
    struct server sequencer = report->running->sequencer;
    int code;

    sequencer.timeout_us = PAGE_TIMEOUT_US;
    (void)snprintf(path, sizeof path, "/v1/outcomes?after=%s", report->cursor);
    json_t *page = ask_with_code(&code, &sequencer, path, NULL, &ignored);
    const json_t *outcomes = json_object_get(page, "outcomes");
    const bool has_more = json_is_true(json_object_get(page, "more"));

    /* This comes after the answer, which could otherwise be of a run that has just begun. */
    if (is_new_run(report)) {
        begin_replay(report);
    } else if (code == 200) {
        report->replay.complete_from = (uint64_t)number_of(page, "complete_from");
        for (size_t i = 0; i < json_array_size(outcomes); i++)
            take_outcome(report, json_array_get(outcomes, i));
        (void)snprintf(report->cursor, sizeof report->cursor, "%s", json_text_of(page, "cursor"));
        if (report->is_replaying && !has_more &&
            (uint64_t)number_of(page, "preblock") >= report->replay.until)
            end_replay(report);
    } else {
        report->has_no_outcomes = code == 501;
    }
    json_decref(page);
    return has_more;
}

void report_step(struct report *report)
{
    if (is_new_run(report)) begin_replay(report);
    for (uint32_t i = 0; i < PAGES_MAX && !report->has_no_outcomes && take_page(report); i++)
        ;
}

struct report *report_new(const struct running *running)
{
    struct report *report = calloc(1, sizeof *report);

    CHECK(report != NULL);
    report->running = running;
    (void)is_new_run(report);
    begin_replay(report);
    return report;
}

void report_free(struct report *report)
{
    if (report == NULL) return;
    clear_replay(&report->replay);
    json_decref(report->results);
    free(report);
}
