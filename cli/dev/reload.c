#include "cli/dev/reload.h"

#include "common/file.h"

static const char *path_of(char ret[PATH_MAX], const struct running *running, const char *name)
{
    plan_sequencer_directory(ret, PATH_MAX, running->plan, running->workspace);
    const size_t len = strlen(ret);

    (void)snprintf(ret + len, PATH_MAX - len, "/%s", name);
    return ret;
}

struct dev_stamp reload_run(const struct running *running)
{
    char path[PATH_MAX];

    return dev_stamp_of(path_of(path, running, DEV_FILE_REPLAYS));
}

enum reload_state reload_state(const struct running *running)
{
    struct dev_watched watched;
    char path[PATH_MAX];
    size_t len;

    if (!file_read(&watched, &len, sizeof watched, path_of(path, running, DEV_FILE_WATCHED)) ||
        len != sizeof watched)
        return RELOAD_NONE;
    const struct dev_stamp now = dev_stamp_of(running->plan->kernel);

    if (now.inode == 0) return RELOAD_REFUSED;
    if (!dev_stamp_equal(now, watched.kernel)) return RELOAD_PENDING;
    return watched.is_refused ? RELOAD_REFUSED : RELOAD_NONE;
}

bool reload_disturbs(const struct running *running, struct dev_stamp run)
{
    /* In this order, because a new run has its stamp before the reload stops being pending. */
    return reload_state(running) == RELOAD_PENDING || !dev_stamp_equal(run, reload_run(running));
}
