/* libevent's events and loops, over the machine's timers and descriptors. A turn of a loop first
 * activates the events whose descriptors are ready, and then runs active events until none is left.
 * Every event has the same priority, because no program sets one. */
#include <event2/event.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "tests/system/machine/descriptor.h"
#include "tests/system/machine/process.h"

struct event {
    struct event_base *base;
    evutil_socket_t fd; /* or the signal */
    int what;
    event_callback_fn callback;
    void *argument;

    struct sim_timer timer;
    uint64_t expiry;
    uint64_t interval; /* of a persistent event; 0: none */
    bool is_watching;  /* its descriptor or signal */
    bool is_active;
    int result; /* what the callback is told */
    TAILQ_ENTRY(event) watching;
    TAILQ_ENTRY(event) active;
};

TAILQ_HEAD(events, event);

/* It is never freed, because events and posts may outlive event_base_free. */
struct event_base {
    struct events descriptors;
    struct events signals;
    struct events active;
    size_t timers_count;
    struct sim_task *task; /* that runs or ran the loop */
    bool must_break;
    bool must_exit; /* after this turn */
    struct event_base *next_of_process;
};

struct event_config {
    int flags;
};

struct post {
    struct event event;
    sim_callback *callback;
    void *argument;
};

static struct event_base **bases_of(struct sim_process *process)
{
    static const char key;

    return (struct event_base **)sim_process_local(process, &key);
}

static void wake(struct event_base *base)
{
    if (base->task != NULL) sim_wake_one(&base->task->polling);
}

/* ---- events ---------------------------------------------------------------------------------- */

static struct events *watchers_of(struct event *event)
{
    return (event->what & EV_SIGNAL) != 0 ? &event->base->signals : &event->base->descriptors;
}

static void set_expiry(struct event *event, uint64_t expiry)
{
    event->base->timers_count -= event->expiry != SIM_NEVER;
    event->base->timers_count += expiry != SIM_NEVER;
    event->expiry = expiry;
    sim_timer_set(&event->timer, expiry);
}

static void deactivate(struct event *event)
{
    if (event->is_active) TAILQ_REMOVE(&event->base->active, event, active);
    event->is_active = false;
}

void event_active(struct event *event, int result, short calls)
{
    (void)calls;
    event->result = event->is_active ? event->result | result : result;
    if (event->is_active) return;
    event->is_active = true;
    TAILQ_INSERT_TAIL(&event->base->active, event, active);
    wake(event->base);
}

static void on_expiry(void *event)
{
    set_expiry(event, SIM_NEVER);
    event_active(event, EV_TIMEOUT, 1);
}

int event_assign(struct event *event,
                 struct event_base *base,
                 evutil_socket_t fd,
                 short what,
                 event_callback_fn callback,
                 void *argument)
{
    CHECK((what & (EV_ET | EV_CLOSED)) == 0);
    *event = (struct event){.base = base,
                            .fd = fd,
                            .what = what,
                            .callback = callback,
                            .argument = argument,
                            .timer = {.callback = on_expiry, .argument = event},
                            .expiry = SIM_NEVER};
    return 0;
}

struct event *event_new(struct event_base *base,
                        evutil_socket_t fd,
                        short what,
                        event_callback_fn callback,
                        void *argument)
{
    struct event *event = sim_allocate(sizeof *event);

    (void)event_assign(event, base, fd, what, callback, argument);
    return event;
}

static void watch(struct event *event)
{
    if ((event->what & (EV_READ | EV_WRITE | EV_SIGNAL)) == 0 || event->is_watching) return;
    event->is_watching = true;
    TAILQ_INSERT_TAIL(watchers_of(event), event, watching);
    wake(event->base);
}

/* As in libevent, an active event does not begin to watch its descriptor. */
int event_add(struct event *event, const struct timeval *timeout)
{
    if (!event->is_active) watch(event);
    if (timeout == NULL) return 0;
    const uint64_t delay = (uint64_t)timeout->tv_sec * SIM_SECOND + (uint64_t)timeout->tv_usec;
    if ((event->what & EV_PERSIST) != 0) event->interval = delay;
    if ((event->result & EV_TIMEOUT) != 0) deactivate(event);
    set_expiry(event, sim_now() + delay);
    return 0;
}

int event_del(struct event *event)
{
    if (event->is_watching) TAILQ_REMOVE(watchers_of(event), event, watching);
    event->is_watching = false;
    set_expiry(event, SIM_NEVER);
    deactivate(event);
    return 0;
}

void event_free(struct event *event)
{
    (void)event_del(event);
    free(event);
}

int event_pending(const struct event *event, short events, struct timeval *tv)
{
    CHECK(tv == NULL);
    return events &
           ((event->is_watching ? event->what & ~EV_PERSIST : 0) |
            (event->is_active ? event->result : 0) | (event->expiry != SIM_NEVER ? EV_TIMEOUT : 0));
}

struct event_base *event_get_base(const struct event *event)
{
    return event->base;
}

evutil_socket_t event_get_fd(const struct event *event)
{
    return event->fd;
}

bool loop_take_signal(struct sim_process *process, int signal)
{
    bool is_taken = false;
    struct event *event;

    for (struct event_base *base = *bases_of(process); base; base = base->next_of_process) {
        TAILQ_FOREACH(event, &base->signals, watching)
        {
            if (event->fd == signal) event_active(event, EV_SIGNAL, 1);
            is_taken |= event->fd == signal;
        }
    }
    return is_taken;
}

/* ---- posts ----------------------------------------------------------------------------------- */

static void run_post(evutil_socket_t fd, short what, void *argument)
{
    const struct post post = *(struct post *)argument;

    (void)fd, (void)what;
    free(argument);
    post.callback(post.argument);
}

static struct event *post_new(struct event_base *base, sim_callback *callback, void *argument)
{
    struct post *post = sim_allocate(sizeof *post);

    (void)event_assign(&post->event, base, -1, 0, run_post, post);
    post->callback = callback;
    post->argument = argument;
    return &post->event;
}

void sim_loop_post(struct event_base *base, sim_callback *callback, void *argument)
{
    event_active(post_new(base, callback, argument), EV_TIMEOUT, 1);
}

/* ---- loops ----------------------------------------------------------------------------------- */

struct event_base *event_base_new(void)
{
    struct event_base *base = sim_allocate(sizeof *base);
    struct sim_process *process = sim_process_current();

    TAILQ_INIT(&base->descriptors);
    TAILQ_INIT(&base->signals);
    TAILQ_INIT(&base->active);
    if (process != NULL) {
        base->next_of_process = *bases_of(process);
        *bases_of(process) = base;
    }
    return base;
}

void event_base_free(struct event_base *base)
{
    while (!TAILQ_EMPTY(&base->signals))
        (void)event_del(TAILQ_FIRST(&base->signals));
    base->task = NULL;
}

static void activate_ready(struct event_base *base)
{
    struct event *event;

    TAILQ_FOREACH(event, &base->descriptors, watching)
    {
        struct sim_file *file = descriptor_find(event->fd, NULL);
        const int wanted = ((event->what & EV_READ) != 0 ? POLLIN : 0) |
                           ((event->what & EV_WRITE) != 0 ? POLLOUT : 0);
        const int ready = file != NULL ? descriptor_watch(file, wanted) : 0;
        const int result =
            ((ready & POLLIN) != 0 ? EV_READ : 0) | ((ready & POLLOUT) != 0 ? EV_WRITE : 0);

        if (result != 0) event_active(event, result, 1);
    }
}

static void run_event(struct event *event)
{
    deactivate(event);
    if ((event->what & EV_PERSIST) == 0) {
        (void)event_del(event);
    } else if (event->interval > 0) {
        watch(event);
        set_expiry(event, sim_now() + event->interval);
    }
    event->callback(event->fd, (short)event->result, event->argument);
}

static bool has_events(const struct event_base *base)
{
    return base->timers_count > 0 || !TAILQ_EMPTY(&base->descriptors) ||
           !TAILQ_EMPTY(&base->signals) || !TAILQ_EMPTY(&base->active);
}

int event_base_dispatch(struct event_base *base)
{
    base->task = task_current();
    base->must_break = base->must_exit = false;
    while (!base->must_break && !base->must_exit) {
        if (!has_events(base)) return 1;
        activate_ready(base);
        if (TAILQ_EMPTY(&base->active)) {
            descriptor_wait(SIM_NEVER);
            continue;
        }
        while (!TAILQ_EMPTY(&base->active) && !base->must_break)
            run_event(TAILQ_FIRST(&base->active));
        /* Without this, a loop that is always ready would keep all other tasks from running. */
        if (base->task->process != NULL) task_maybe_yield();
    }
    return 0;
}

int event_base_loopbreak(struct event_base *base)
{
    base->must_break = true;
    wake(base);
    return 0;
}

static void exit_loop(void *base)
{
    ((struct event_base *)base)->must_exit = true;
}

int event_base_loopexit(struct event_base *base, const struct timeval *delay)
{
    return event_add(post_new(base, exit_loop, base), delay != NULL ? delay : &(struct timeval){0});
}

/* ---- settings, which change nothing here ----------------------------------------------------- */

struct event_config *event_config_new(void)
{
    return sim_allocate(sizeof(struct event_config));
}

int event_config_set_flag(struct event_config *cfg, int flag)
{
    cfg->flags |= flag;
    return 0;
}

void event_config_free(struct event_config *cfg)
{
    free(cfg);
}

struct event_base *event_base_new_with_config(const struct event_config *config)
{
    (void)config;
    return event_base_new();
}

int event_base_priority_init(struct event_base *base, int count)
{
    (void)base, (void)count;
    return 0;
}

void event_set_log_callback(event_log_cb cb)
{
    (void)cb;
}
