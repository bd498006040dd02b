#include "sequencer/wakeups.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "sequencer/submit.h"

/* The longest time between two looks at the state: of a kernel that has timers, and of any other. */
#define POLL_MS      100u
#define IDLE_POLL_MS 1000u

/* Half of what members allow by default, so their clocks may differ from ours in both directions. */
#define ENVELOPE_LIFE_MS 30000u

struct wakeups {
    struct wakeups_options options;
    uint32_t references; /* the owner's, and one for each wake-up that no member has answered */
    struct event *poll;  /* NULL: closed */
    struct wakeup_plan plan;
    struct log_change failure_logged;
    uint64_t sent;
};

static void release(struct wakeups *wakeups)
{
    if (--wakeups->references == 0) free(wakeups);
}

static void on_answer(struct submit *submit)
{
    struct wakeups *wakeups = submit->context;
    const bool has_failed = submit->result != SUBMITTED_OK;

    if (has_failed) wakeup_plan_note_failed(&wakeups->plan);
    if (wakeups->poll != NULL && log_changed(&wakeups->failure_logged, has_failed) && has_failed)
        log_warn("timers: one is due, and its wake-up was not ordered: %s; trying again%s",
                 submit->text,
                 submit->result == SUBMITTED_REFUSED
                     ? "; give --wakeup-key if, and only if, members have "
                       "--allow-file"
                     : "");
    release(wakeups);
}

static void write_envelope(struct writer *writer,
                           const struct wakeups_options *options,
                           struct bytes payload)
{
    struct envelope envelope = {.network = options->chain_id,
                                .key = options->settings.key,
                                .nonce = clock_wall_us(),
                                .expiry_ms = ahead_time_ms(options->ahead) + ENVELOPE_LIFE_MS,
                                .payload = payload};
    struct digest digest;

    envelope_digest(&digest, &envelope);
    crypto_sign(&envelope.signature, SCOPE_ENVELOPE, &digest, &options->settings.secret);
    envelope_encode(writer, &envelope);
    CHECK(!writer->failed);
}

static void send_wakeup(struct wakeups *wakeups)
{
    static const struct submit_route route = {.answer = on_answer};
    const struct wakeups_options *options = &wakeups->options;
    uint8_t memory[ENVELOPE_OVERHEAD_BYTES_MAX + sizeof TIMERS_WAKEUP];
    struct writer writer = writer_make(memory, sizeof memory);
    struct bytes transaction = text_view(TIMERS_WAKEUP);

    if (options->settings.has_key) {
        write_envelope(&writer, options, transaction);
        transaction = writer_view(&writer);
    }
    wakeup_plan_note_sent(&wakeups->plan, local_time_now());
    wakeups->sent++;
    wakeups->references++;
    submit_own(options->sequencer, &route, wakeups, transaction);
}

static void schedule(struct wakeups *wakeups, uint64_t wait_ms)
{
    event_add(wakeups->poll,
              &(struct timeval){(time_t)(wait_ms / 1000), (suseconds_t)(wait_ms % 1000 * 1000)});
}

static void on_poll(evutil_socket_t fd, short what, void *context)
{
    struct wakeups *wakeups = context;
    const struct ahead *ahead = wakeups->options.ahead;
    const uint64_t timer = ahead_earliest_timer(ahead);
    uint64_t wait_ms = ahead_runs_timers(ahead) ? POLL_MS : IDLE_POLL_MS;

    (void)fd;
    (void)what;
    /* A pre-block that the state lacks may run the timer, or cancel it. An uncertified one is not in the plan yet. */
    if (timer != 0 && !ahead_is_uncertified(ahead) && ahead_has_applied(ahead, wakeups->plan.index))
        wait_ms = u64_min(wait_ms, wakeup_plan_wait_ms(&wakeups->plan, timer, local_time_now()));
    schedule(wakeups, wait_ms > 0 ? wait_ms : POLL_MS);
    if (wait_ms == 0) send_wakeup(wakeups);
}

struct wakeups *wakeups_open(const struct wakeups_options *options)
{
    struct wakeups *wakeups = calloc(1, sizeof *wakeups);

    CHECK(wakeups != NULL);
    wakeups->options = *options;
    wakeups->references = 1;
    wakeups->plan.interval_ms = (options->settings.interval_us + 999) / 1000;
    wakeups->plan.rank = options->rank;
    wakeups->poll = event_new(options->base, -1, 0, on_poll, wakeups);
    CHECK(wakeups->poll != NULL);
    if (wakeups->plan.interval_ms > 0) schedule(wakeups, POLL_MS);
    return wakeups;
}

void wakeups_close(struct wakeups *wakeups)
{
    event_free(wakeups->poll);
    wakeups->poll = NULL;
    release(wakeups);
}

void wakeups_note_preblock(struct wakeups *wakeups, const struct preblock *header)
{
    wakeup_plan_note_preblock(&wakeups->plan, header, local_time_now());
}

struct wakeups_figures wakeups_figures(const struct wakeups *wakeups)
{
    const struct ahead *ahead = wakeups->options.ahead;
    const uint64_t timer = ahead_earliest_timer(ahead);
    const uint64_t overdue_ms = timer == 0 ? 0 : u64_minus(ahead_time_ms(ahead), timer);

    return (struct wakeups_figures){wakeups->sent, (double)overdue_ms / 1000};
}
