/* libevent timers that are set by deadline, on the clock of clock_now_us. */
#ifndef COMMON_TIMER_H
#define COMMON_TIMER_H

#include <event2/event.h>
#include <stdint.h>

/* Replaces the timer's deadline. UINT64_MAX cancels it. */
void timer_arm(struct event *timer, uint64_t deadline_us);

/* Frees a timer or any other event. Accepts NULL. */
void timer_free(struct event *timer);

#endif
