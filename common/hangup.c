#include "common/hangup.h"

#include <signal.h>
#include <stdatomic.h>

#include "common/format/format.h"
#include "common/supervisor.h"

static sighandler_t former_action;
static bool reloads;
static atomic_bool is_deferred;

/* The main thread blocks the signal, so that no wait of the start is interrupted. A thread that was created while the program
 * served does not, and gets here. */
static void on_hangup(int number)
{
    (void)number;
    atomic_store(&is_deferred, true);
}

static void mask(int how)
{
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGHUP);
    CHECK(pthread_sigmask(how, &set, NULL) == 0);
}

void hangup_defer(void)
{
    mask(SIG_BLOCK);
    former_action = signal(SIGHUP, on_hangup);
}

void hangup_choose(bool has_files)
{
    reloads = has_files || supervisor_is_there();
    if (reloads) return;
    (void)signal(SIGHUP, former_action);
    mask(SIG_UNBLOCK);
}

struct event *hangup_open(struct event_base *base, event_callback_fn reload, void *context)
{
    if (!reloads) return NULL;
    struct event *event = evsignal_new(base, SIGHUP, reload, context);
    CHECK(event != NULL);
    (void)event_add(event, NULL);
    mask(SIG_UNBLOCK);
    if (atomic_exchange(&is_deferred, false)) event_active(event, EV_SIGNAL, 1);
    return event;
}

void hangup_close(struct event *event)
{
    if (event == NULL) return;
    mask(SIG_BLOCK);
    event_free(event); /* which puts on_hangup back */
}
