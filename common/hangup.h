/* SIGHUP in a program that reloads its access files on it. A signal that comes while the program starts, restarts or stops must
 * not end it. The reload follows as soon as the program serves, because the files may have changed after it read them. */
#ifndef COMMON_HANGUP_H
#define COMMON_HANGUP_H

#include <event2/event.h>
#include <stdbool.h>

/* The first call of main, before any thread exists. */
void hangup_defer(void);

/* Once the flags are known. Without files and without a supervisor, SIGHUP comes from a terminal that is gone. It then gets its
 * former action back, which also applies to a deferred one. */
void hangup_choose(bool has_files);

/* On the main thread. Calls `reload` for each SIGHUP, also for a deferred one. NULL if SIGHUP has its former action. */
struct event *hangup_open(struct event_base *base, event_callback_fn reload, void *context);

/* Defers again. NULL is fine. */
void hangup_close(struct event *event);

#endif
