#include "sequencer/rollup/monitor.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdlib.h>

#include "common/log.h"
#include "sequencer/rollup/state.h"

#define KEYS                                                                             \
    (ROLLUP_NEXT_SETTINGS | ROLLUP_UPGRADE | ROLLUP_UPGRADE_LAPSES | ROLLUP_GOVERNANCE | \
     ROLLUP_SUCCESSOR | ROLLUP_BRIDGE_TERMS | ROLLUP_SETTINGS | ROLLUP_TIME)

static const struct timeval period = {.tv_sec = 3};
static const struct timeval first_period = {.tv_usec = 100000}; /* until the node is up */

struct rollup_monitor {
    struct rollup_client *client;
    struct rollup_source source;
    struct rollup_health *health;
    struct event *timer;
    uint32_t requests; /* in progress */

    int32_t published; /* inbox level of the last commitment of the node's operator; 0: none */
    int32_t cemented;  /* 0: unknown */
    struct rollup_values values;
    bool has_announcements; /* they were answered once */
    bool upgrade_is_pending;
    uint64_t upgrade_running; /* number of the last announcement whose kernel was seen running */
};

/* True if the request was answered. */
static bool request_ended(struct rollup_monitor *monitor, const char *failure)
{
    monitor->requests--;
    return failure == NULL;
}

static void get(struct rollup_monitor *monitor, rollup_done *done, const char *path)
{
    monitor->requests++;
    rollup_get(monitor->client, done, monitor, "%s", path);
}

static void on_health(void *context, const json_t *json, const char *failure)
{
    struct rollup_monitor *monitor = context;

    if (request_ended(monitor, failure)) *monitor->health = rollup_health_read(json);
}

static void on_published(void *context, const json_t *json, const char *failure)
{
    struct rollup_monitor *monitor = context;
    const json_t *level = json_object_get(json_object_get(json, "commitment"), "inbox_level");

    if (request_ended(monitor, failure) && !rollup_read_level(&monitor->published, level))
        monitor->published = 0;
}

static void on_cemented(void *context, const json_t *json, const char *failure)
{
    struct rollup_monitor *monitor = context;
    const json_t *level = json_object_get(json, "level");

    if (request_ended(monitor, failure) && !rollup_read_level(&monitor->cemented, level))
        monitor->cemented = 0;
}

static void on_kernel(void *context, const json_t *json, const char *failure)
{
    struct rollup_monitor *monitor = context;

    monitor->has_announcements = true;
    monitor->upgrade_is_pending =
        !request_ended(monitor, failure) || !rollup_is_kernel(json, &monitor->values.upgrade.root);
    if (!monitor->upgrade_is_pending) monitor->upgrade_running = monitor->values.upgrade.number;
}

/* /upgrade remains after the activation. Once its notice period is over, only the running kernel shows whether it is pending. */
static void on_announcements(void *context, const struct rollup_read *read)
{
    struct rollup_monitor *monitor = context;
    const struct announcement *upgrade = &read->values.upgrade;

    monitor->requests--;
    if (read->status != OK) return;
    const bool is_announced =
        !digest_is_zero(&upgrade->root) && upgrade->number != monitor->upgrade_running;
    const uint64_t due = read->values.successor.due;
    if (due > 0 && due != monitor->values.successor.due)
        log_warn("rollup: its governance replaces the committee at level %" PRIu64
                 "; see docs/operate/lost-committee.md",
                 due);
    monitor->values = read->values;
    if (!is_announced) monitor->values.upgrade_lapses = 0;
    if (is_announced && upgrade->from == 0) {
        monitor->requests++;
        rollup_get_value(monitor->client, on_kernel, monitor, "head", ROLLUP_KERNEL_PATH);
        return;
    }
    monitor->upgrade_is_pending = is_announced;
    monitor->has_announcements = true;
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct rollup_monitor *monitor = context;

    (void)fd;
    (void)what;
    if (monitor->requests > 0 || !rollup_client_is_up(monitor->client)) return;
    event_add(monitor->timer, &period);
    get(monitor, on_health, "/health");
    get(monitor, on_published, "/local/last_published_commitment");
    get(monitor, on_cemented, "/global/last_cemented_commitment");
    monitor->requests++;
    rollup_get_values(monitor->client, on_announcements, monitor, &monitor->source, "head", KEYS);
}

struct rollup_monitor *rollup_monitor_open(struct event_base *base,
                                           struct rollup_client *client,
                                           const char *prefix,
                                           struct rollup_health *health)
{
    struct rollup_monitor *monitor = calloc(1, sizeof *monitor);

    CHECK(monitor != NULL);
    *monitor = (struct rollup_monitor){.client = client,
                                       .source.prefix = {(const uint8_t *)prefix, strlen(prefix)},
                                       .health = health};
    monitor->timer = event_new(base, -1, EV_PERSIST, on_timer, monitor);
    CHECK(monitor->timer != NULL);
    event_add(monitor->timer, &first_period);
    return monitor;
}

void rollup_monitor_close(struct rollup_monitor *monitor)
{
    event_free(monitor->timer);
    free(monitor);
}

static double levels_between(bool exists, uint64_t from, uint64_t to)
{
    return exists ? (double)u64_minus(to, from) : -1;
}

struct rollup_monitor_figures rollup_monitor_figures(const struct rollup_monitor *monitor,
                                                     int32_t level)
{
    const uint64_t now = (uint64_t)level + (uint64_t)monitor->health->blocks_late;
    const struct rollup_values *values = &monitor->values;
    const uint32_t timeout = values->bridge_terms.timeout;
    const struct rollup_announcements announcements = {
        .is_known = monitor->has_announcements,
        .level = now,
        .settings_from = values->settings_from,
        .upgrade = monitor->upgrade_is_pending ? values->upgrade : (struct announcement){0},
        .upgrade_lapses = values->upgrade_lapses,
        .governance = (values->present & ROLLUP_GOVERNANCE) != 0 ? values->governance : NULL,
        .successor = values->successor,
        .half_wait =
            l1_time_scale(&values->time, timeout > 0 ? timeout : values->settings.notice / 2),
    };

    return (struct rollup_monitor_figures){
        .announcements = announcements,
        .published_age = levels_between(monitor->published > 0, (uint64_t)monitor->published, now),
        .cemented_age = levels_between(monitor->cemented > 0, (uint64_t)monitor->cemented, now),
        .settings_wait = levels_between(values->settings_from > 0, now, values->settings_from),
        .upgrade_wait = levels_between(monitor->upgrade_is_pending, now, values->upgrade.from),
        .replacement_wait = levels_between(values->successor.due > 0, now, values->successor.due),
    };
}
