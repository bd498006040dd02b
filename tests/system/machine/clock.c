/* The clocks of a process, and its sleeps. */
#include "tests/system/machine/clock.h"

#include <sys/timex.h>
#include <unistd.h>

#include "tests/system/machine/process.h"

/* What the clocks show at the start of a run: some time after a boot, and 2027-01-15 08:00 UTC. */
#define MONOTONIC_START (1000 * SIM_SECOND)
#define WALL_START      (1800000000 * SIM_SECOND)

/* Computing takes no time, so a thread that works until a deadline would never reach it. After so
 * many reads of the clock without blocking, it is charged a microsecond for each. */
#define FREE_READS_MAX 10000u

uint64_t clock_us_of(const struct timespec *time)
{
    return (uint64_t)time->tv_sec * SIM_SECOND + ((uint64_t)time->tv_nsec + 999) / 1000;
}

struct timespec clock_timespec_of(uint64_t us)
{
    return (struct timespec){(time_t)(us / SIM_SECOND), (long)(us % SIM_SECOND * 1000)};
}

uint64_t sim_clock_us(clockid_t clock)
{
    const struct sim_process *process = sim_process_current();

    if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) return 0;
    if (clock != CLOCK_REALTIME) return MONOTONIC_START + sim_now();
    return WALL_START + sim_now() + (uint64_t)(process != NULL ? process->host->clock_skew : 0);
}

static int read_clock(clockid_t clock, struct timespec *ret_time)
{
    struct sim_task *task = task_current();

    if (task != NULL && ++task->clock_reads > FREE_READS_MAX) task_spend(FREE_READS_MAX);
    *ret_time = clock_timespec_of(sim_clock_us(clock));
    return 0;
}

static time_t read_seconds(time_t *ret_seconds)
{
    const time_t seconds = (time_t)(sim_clock_us(CLOCK_REALTIME) / SIM_SECOND);

    if (ret_seconds != NULL) *ret_seconds = seconds;
    return seconds;
}

/* The clock calls itself synchronised, also when it is wrong. */
static int read_clock_state(struct timex *state)
{
    state->status = 0;
    return TIME_OK;
}

static int sleep_precisely(const struct timespec *time, struct timespec *ret_left)
{
    (void)ret_left;
    sim_sleep(clock_us_of(time));
    return 0;
}

static int sleep_us(useconds_t us)
{
    sim_sleep(us);
    return 0;
}

static unsigned sleep_seconds(unsigned seconds)
{
    sim_sleep(seconds * SIM_SECOND);
    return 0;
}

SIM_SEAM(adjtimex, read_clock_state);
SIM_SEAM(clock_gettime, read_clock);
SIM_SEAM(nanosleep, sleep_precisely);
SIM_SEAM(sleep, sleep_seconds);
SIM_SEAM(time, read_seconds);
SIM_SEAM(usleep, sleep_us);
