/* eventfd and timerfd: both are a count that a read takes. */
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

#include "tests/system/machine/clock.h"
#include "tests/system/machine/descriptor.h"
#include "tests/system/machine/process.h"

struct counter {
    struct sim_file file;
    uint64_t count;
    struct sim_timer timer;
    uint64_t expiry;
};

static ssize_t counter_read(struct sim_file *file, void *ret_data, size_t len)
{
    struct counter *counter = (struct counter *)file;

    if (len < sizeof counter->count) return fail_with(EINVAL);
    if (counter->count == 0) return fail_with(EAGAIN);
    memcpy(ret_data, &counter->count, sizeof counter->count);
    counter->count = 0;
    return sizeof counter->count;
}

static ssize_t counter_write(struct sim_file *file, const void *data, size_t len)
{
    uint64_t more;

    if (len != sizeof more) return fail_with(EINVAL);
    memcpy(&more, data, sizeof more);
    ((struct counter *)file)->count += more;
    descriptor_notify(file);
    return sizeof more;
}

static int counter_ready(const struct sim_file *file)
{
    return POLLOUT | (((const struct counter *)file)->count > 0 ? POLLIN : 0);
}

static void counter_close(struct sim_file *file)
{
    sim_timer_set(&((struct counter *)file)->timer, SIM_NEVER);
    free(file);
}

static const struct file_kind counter_kind = {.read = counter_read,
                                              .write = counter_write,
                                              .ready = counter_ready,
                                              .close = counter_close};

static void expire(void *argument)
{
    (void)counter_write(argument, &(uint64_t){1}, sizeof(uint64_t));
}

static int event_create(unsigned count, int flags)
{
    struct counter *counter = sim_allocate(sizeof *counter);

    CHECK((flags & EFD_SEMAPHORE) == 0);
    counter->count = count;
    counter->timer = (struct sim_timer){.callback = expire, .argument = counter};
    return descriptor_add(process_self(), &counter->file, &counter_kind,
                          O_RDWR | (flags & O_NONBLOCK));
}

static int event_read(int fd, eventfd_t *ret_count)
{
    return descriptor_read(fd, ret_count, sizeof *ret_count) < 0 ? -1 : 0;
}

static int event_write(int fd, eventfd_t count)
{
    return descriptor_write(fd, &count, sizeof count) < 0 ? -1 : 0;
}

static int timer_open(clockid_t clock, int flags)
{
    (void)clock;
    return event_create(0, flags);
}

/* Only a single expiry, relative to now. */
static int timer_arm(int fd, int flags, const struct itimerspec *time, struct itimerspec *ret_old)
{
    struct counter *counter = descriptor_find(fd, &counter_kind);
    const uint64_t delay = clock_us_of(&time->it_value);

    CHECK(flags == 0 && ret_old == NULL && clock_us_of(&time->it_interval) == 0);
    if (counter == NULL) return -1;
    counter->count = 0;
    counter->expiry = sim_now() + delay;
    sim_timer_set(&counter->timer, delay > 0 ? counter->expiry : SIM_NEVER);
    return 0;
}

static int timer_left(int fd, struct itimerspec *ret_time)
{
    const struct counter *counter = descriptor_find(fd, &counter_kind);

    if (counter == NULL) return -1;
    *ret_time =
        (struct itimerspec){.it_value = clock_timespec_of(u64_minus(counter->expiry, sim_now()))};
    return 0;
}

SIM_SEAM(eventfd, event_create);
SIM_SEAM(eventfd_read, event_read);
SIM_SEAM(eventfd_write, event_write);
SIM_SEAM(timerfd_create, timer_open);
SIM_SEAM(timerfd_gettime, timer_left);
SIM_SEAM(timerfd_settime, timer_arm);
