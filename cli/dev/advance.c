#include "cli/dev/advance.h"

#include <errno.h>
#include <inttypes.h>
#include <time.h>

#include "cli/dev/outcome_lines.h"
#include "cli/dev/reload.h"
#include "cli/dev/wake.h"
#include "common/clock.h"
#include "common/dev_clock.h"
#include "common/json_fields.h"
#include "common/log.h"
#include "common/wallet/wallet.h"

#define SECOND_US       UINT64_C(1000000)
#define OFFSET_DAYS_MAX 3650u

/* A timer that keeps setting another can be due for ever. */
#define TIMERS_WAIT_US (30 * SECOND_US)

#define TIMER_OUTCOMES "/v1/outcomes?kind=timer&limit=1000&after="

enum status advance_open_clock(const struct plan *plan,
                               const struct workspace *workspace,
                               struct error_line *error)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/clock", workspace->path);
    if (!dev_clock_lead(path))
        return error_line_set(error, ERR_IO, "%s: %s", path,
                              errno == EINVAL ? "expected the clock of a dsn dev of this release"
                                              : strerror(errno));
    if (plan->seats == 0 || dev_clock_offset_us() == 0) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--seats: the time of %s was advanced, which candidates' nodes cannot "
                          "follow; use another --data-dir",
                          workspace->path);
}

const char *advance_time_text(char ret[ADVANCE_TIME_BYTES])
{
    const time_t now = (time_t)(clock_wall_ms() / 1000);
    struct tm parts;

    CHECK(strftime(ret, ADVANCE_TIME_BYTES, "%F %T UTC", gmtime_r(&now, &parts)) > 0);
    return ret;
}

/* Takes the header of a block. 0 without one. */
static uint64_t level_of(json_t *header)
{
    const json_int_t level = json_integer_value(json_object_get(header, "level"));

    json_decref(header);
    return (uint64_t)level;
}

static enum status await_level(const struct running *running,
                               struct dev_stamp run,
                               uint64_t level,
                               struct error_line *error)
{
    const uint64_t deadline_us = clock_now_us() + running->plan->timeout;
    enum status status = OK;

    while (status == OK && dev_stamp_equal(run, reload_run(running)) &&
           level_of(ask(&running->node, "/global/block/head", NULL, error)) < level)
        status = clock_now_us() < deadline_us
                     ? running->pause(running->context, error)
                     : error_line_set(error, ERR_IO,
                                      "the simulated L1 skipped no time within " PLAN_TIMEOUT_TEXT);
    return status;
}

/* A reload resets L1, which then has neither the request nor the levels, so it is asked again. */
static enum status advance_l1(const struct running *running,
                              uint64_t seconds,
                              struct error_line *error)
{
    char path[64];

    (void)snprintf(path, sizeof path, "/admin/advance?seconds=%" PRIu64, seconds);
    for (;;) {
        struct dev_stamp run;
        enum status status = running->settle(&run, running->context, error);

        if (status != OK) return status;
        const uint64_t before = level_of(ask(&running->node, path, json_object(), error));

        if (before == 0 && reload_disturbs(running, run)) continue;
        status = before > 0 ? await_level(running, run, before + seconds + 1, error) : ERR_IO;
        if (status != OK || dev_stamp_equal(run, reload_run(running))) return status;
    }
}

/* At the observer. 0 while it lacks that pre-block. */
static uint64_t timestamp_of(const struct running *running, uint64_t index)
{
    struct error_line ignored;
    char path[64];

    (void)snprintf(path, sizeof path, "/v1/preblocks/%" PRIu64, index);
    json_t *preblock = ask(&running->observer, path, NULL, &ignored);
    const json_int_t timestamp = json_integer_value(json_object_get(preblock, "timestamp"));

    json_decref(preblock);
    return (uint64_t)timestamp;
}

/* Waits until the observer has a pre-block of the present time. `ret_index` is 0 if a governance has stopped the committee, and with
 * ERR_MISSING, which is as of wake_order. */
static enum status make_preblock(uint64_t *ret_index,
                                 const struct running *running,
                                 struct error_line *error)
{
    const uint64_t deadline_us = clock_now_us() + running->plan->timeout, now_ms = clock_wall_ms();
    struct error_line reason = {"the observer does not get it"};
    enum status status = OK;

    for (*ret_index = 0; status == OK; status = running->pause(running->context, error)) {
        const enum status ordered = *ret_index == 0 ? wake_order(ret_index, running, &reason) : OK;

        if (ordered == ERR_MISSING) return ordered;
        if (ordered != OK && running->plan->governance[0] != '\0') return OK;
        if (ordered == ERR_CONFIG) return error_line_set(error, ERR_IO, "%s", reason.text);
        const uint64_t timestamp = *ret_index == 0 ? 0 : timestamp_of(running, *ret_index);

        if (timestamp >= now_ms) return OK;
        if (timestamp > 0) *ret_index = 0; /* its leader is from before the advance */
        if (clock_now_us() >= deadline_us)
            return error_line_set(error, ERR_IO, "no pre-block within " PLAN_TIMEOUT_TEXT ": %s",
                                  reason.text);
    }
    return status;
}

enum progress { PROGRESS_BEHIND, PROGRESS_TIMERS_DUE, PROGRESS_DONE };

/* Of the sequencer's state, which must have the pre-block `*index`. That becomes the state's last one. A timer is due by the running
 * clock, because it can continue in the next pre-block. */
static enum progress read_progress(uint64_t *index, const struct running *running)
{
    struct error_line ignored;
    char path[128];
    uint8_t record[64];
    size_t len = 0;

    (void)snprintf(path, sizeof path,
                   "/v1/state?path=" TIMERS_PATH "&timeout_ms=500&after=%" PRIu64, *index);
    json_t *answer = ask(&running->sequencer, path, NULL, &ignored);

    if (answer == NULL) return PROGRESS_BEHIND;
    (void)rollup_read_hex(record, &len, sizeof record, json_object_get(answer, "value"));
    *index = u64_max(*index, (uint64_t)json_integer_value(json_object_get(answer, "preblock")));
    json_decref(answer);
    struct reader reader = reader_make(record, len);
    const uint64_t earliest_ms = reader_u64(&reader);

    return earliest_ms != 0 && earliest_ms <= clock_wall_ms() ? PROGRESS_TIMERS_DUE : PROGRESS_DONE;
}

/* A new kernel may have other timers, and there is no state to ask during its reload. */
static enum status await_timers(enum progress *ret_progress,
                                uint64_t *index,
                                const struct running *running,
                                struct error_line *error)
{
    struct dev_stamp run;
    enum status status;

    do {
        status = running->settle(&run, running->context, error);
        const uint64_t deadline_us = clock_now_us() + TIMERS_WAIT_US;

        while (status == OK &&
               ((*ret_progress = read_progress(index, running)) != PROGRESS_DONE ||
                running_last_preblock(running) < *index) &&
               clock_now_us() < deadline_us)
            status = running->pause(running->context, error);
    } while (status == OK && reload_disturbs(running, run));
    return status;
}

/* Of those after this pre-block: "; 3 timers ran, of which 2 failed, first timer-5-0: REASON", or "". */
static void describe_timers(char *ret,
                            size_t capacity,
                            const struct running *running,
                            uint64_t after)
{
    char path[320], failure[256] = "";
    uint64_t ran = 0, failed = 0;

    (void)snprintf(path, sizeof path, TIMER_OUTCOMES "%" PRIu64, after);
    for (bool has_more = true; has_more;) {
        struct error_line ignored; /* a wrapped kernel has no outcomes */
        json_t *page = ask(&running->sequencer, path, NULL, &ignored);
        const json_t *outcomes = json_object_get(page, "outcomes");

        ran += json_array_size(outcomes);
        for (size_t i = 0; i < json_array_size(outcomes); i++) {
            const json_t *outcome = json_array_get(outcomes, i);
            const char *reason = json_text_of(outcome, "reason");

            if (outcome_has_failed(outcome) && failed++ == 0)
                (void)snprintf(failure, sizeof failure, "%s: %s", json_text_of(outcome, "id"),
                               reason[0] != '\0' ? reason : json_text_of(outcome, "cause"));
        }
        has_more = json_is_true(json_object_get(page, "more"));
        (void)snprintf(path, sizeof path, TIMER_OUTCOMES "%s", json_text_of(page, "cursor"));
        json_decref(page);
    }
    ret[0] = '\0';
    if (failed > 0)
        (void)snprintf(ret, capacity,
                       "; %" PRIu64 " timer%s ran, of which %" PRIu64 " failed, %s %s", ran,
                       ran == 1 ? "" : "s", failed, failed == 1 ? "namely" : "first", failure);
    else if (ran > 0)
        (void)snprintf(ret, capacity, "; %" PRIu64 " timer%s ran", ran, ran == 1 ? "" : "s");
}

enum status advance_run(const struct running *running, uint64_t seconds, struct error_line *line)
{
    static const char *const remarks[] = {[PROGRESS_BEHIND] = "; the state does not have it yet",
                                          [PROGRESS_TIMERS_DUE] = "; timers are still due",
                                          [PROGRESS_DONE] = ""};
    char duration[32], time[ADVANCE_TIME_BYTES], timers[352];
    char place[64] = "without a pre-block, because the members order none";

    if (running->plan->seats > 0)
        return error_line_set(line, ERR_CONFIG,
                              "the network has an election, whose candidates' nodes cannot follow");
    if (seconds > u64_minus(OFFSET_DAYS_MAX * UINT64_C(86400), dev_clock_offset_us() / SECOND_US))
        return error_line_set(line, ERR_CONFIG,
                              "DURATION: the network may be at most %u days ahead of this machine",
                              OFFSET_DAYS_MAX);

    /* L1 goes first, because a kernel holds back pre-blocks that are dated an hour after L1's time. */
    enum status status = advance_l1(running, seconds, line);
    if (status != OK) return status;
    const uint64_t last = running_last_preblock(running);

    if (!dev_clock_set_offset(dev_clock_offset_us() + seconds * SECOND_US))
        return error_line_set(line, ERR_IO, "%s/clock: %s", running->workspace->path,
                              strerror(errno));
    struct error_line reason;
    enum progress progress = PROGRESS_DONE;
    uint64_t index = 0;

    config_format_duration(duration, seconds * SECOND_US);
    log_info("dev: advanced by %s to %s", duration, advance_time_text(time));
    status = make_preblock(&index, running, &reason);
    if (status == ERR_MISSING) {
        (void)snprintf(place, sizeof place, "without a pre-block, which this kernel would notice");
        status = OK;
    }
    if (status == OK && index > 0) status = await_timers(&progress, &index, running, &reason);
    if (status != OK)
        return error_line_set(line, status, "advanced by %s, but the timers may not have run: %s",
                              duration, reason.text);
    describe_timers(timers, sizeof timers, running, last);
    if (index > 0) (void)snprintf(place, sizeof place, "in pre-block %" PRIu64, index);
    return error_line_set(
        line, OK, "advanced by %s to %s %s%s%s%s", duration, time, place, timers, remarks[progress],
        reload_state(running) == RELOAD_REFUSED
            ? "; the kernel's file is missing or invalid, so the one before it runs"
            : "");
}
