/* Whoever started this program and asked to hear of it: systemd, for a service with Type=notify and WatchdogSec. */
#ifndef COMMON_SUPERVISOR_H
#define COMMON_SUPERVISOR_H

#include <stdbool.h>

struct event_base;
struct supervisor;

/* Whether there is one. Then a hangup comes from `systemctl reload`, and not from a terminal that is gone. */
bool supervisor_is_there(void);

/* Says that the program serves now, and from then on, as long as `base` turns, that it lives; nobody waits for that to be
 * heard. NULL when nobody asked. */
struct supervisor *supervisor_open(struct event_base *base);
void supervisor_close(struct supervisor *supervisor); /* NULL is fine */

/* What a program does between its start and its end: serves, with a supervisor if there is one, until SIGINT or SIGTERM comes or
 * somebody breaks the loop. Logs `ready_line` once those signals are handled. */
void supervisor_serve(struct event_base *base, const char *ready_line);

#endif
