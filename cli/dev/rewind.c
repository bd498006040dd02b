#include "cli/dev/rewind.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "cli/dev/fork.h"
#include "cli/dev/reload.h"
#include "common/clock.h"
#include "common/dev_clock.h"
#include "common/dev_files.h"
#include "common/directory.h"
#include "common/file.h"

/* The folder has `history` and `handovers` (fork.h), and the timestamp of the last pre-block in DEV_FILE_REWOUND. */
#define FOLDER "rewind"
#define DRAFT  FOLDER ".part"

struct path {
    char text[PATH_MAX];
};

__attribute__((format(printf, 2, 3))) static struct path path_in(const struct workspace *workspace,
                                                                 const char *format,
                                                                 ...)
{
    struct path path;
    va_list values;
    const size_t len = (size_t)snprintf(path.text, sizeof path.text, "%s/", workspace->path);

    va_start(values, format);
    (void)vsnprintf(path.text + len, sizeof path.text - len, format, values);
    va_end(values);
    return path;
}

static enum status fail(const struct workspace *workspace, struct error_line *error)
{
    return error_line_set(error, ERR_IO, "--data-dir: %s: cannot rewind: %s", workspace->path,
                          strerror(errno));
}

static enum status write_time(const char *path, uint64_t time_ms, struct error_line *error)
{
    return file_replace(path, (struct bytes){(const uint8_t *)&time_ms, sizeof time_ms}, error);
}

static bool read_time(uint64_t *ret_time_ms, const char *path)
{
    size_t len;

    return file_read(ret_time_ms, &len, sizeof *ret_time_ms, path) && len == sizeof *ret_time_ms;
}

/* ---- preparing ------------------------------------------------------------------------------- */

static bool has_namespaces(const struct workspace *workspace)
{
    static struct network network; /* large */
    struct error_line ignored;     /* fork_write reports the same problem */
    const bool is_loaded = network_load(&network, workspace->committee_path, &ignored) == OK;

    if (is_loaded) (void)network_ask(&network, &ignored);
    const bool has_more = is_loaded && network.newest.last_namespace > 0;

    network_close(&network);
    return has_more;
}

const char *rewind_obstacle(const struct running *running)
{
    if (running->plan->seats > 0 || has_namespaces(running->workspace))
        return "a network with an election or with namespaces cannot be rewound";
    if (running->plan->upgrade_to[0] != '\0')
        return "the copy of --upgrade-to cannot be rewound; start it again";
    return NULL;
}

static enum status check_possible(const struct running *running,
                                  uint64_t last,
                                  struct error_line *error)
{
    const uint64_t newest = running_last_preblock(running);
    const char *obstacle = rewind_obstacle(running);

    if (obstacle != NULL) return error_line_set(error, ERR_CONFIG, "%s", obstacle);
    if (reload_state(running) == RELOAD_REFUSED)
        return error_line_set(
            error, ERR_CONFIG,
            "%s is missing or invalid, and a rewind restarts with that file; build it again",
            running->plan->kernel);
    if (last <= newest) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "PREBLOCK: expected at most %" PRIu64 ", the newest one", newest);
}

/* The simulated L1 starts anew, and sends again only what its journal has. */
static enum status check_deposits(const struct running *running,
                                  const struct preblock *last,
                                  struct error_line *error)
{
    char directory[PATH_MAX - sizeof "/" DEV_FILE_TRANSFERS], journal[PATH_MAX];

    plan_sequencer_directory(directory, sizeof directory, running->plan, running->workspace);
    (void)snprintf(journal, sizeof journal, "%s/" DEV_FILE_TRANSFERS, directory);
    if (last->delayed == 0 || access(journal, F_OK) == 0) return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "the history has deposits, which dsn dev repeats only for a --kernel that is not packed");
}

enum status rewind_prepare(const struct running *running, uint64_t last, struct error_line *error)
{
    const struct workspace *workspace = running->workspace;
    const struct path draft = path_in(workspace, DRAFT), folder = path_in(workspace, FOLDER);
    struct preblock kept = {0};
    enum status status = check_possible(running, last, error);

    if (status != OK) return status;
    if (!workspace_delete_tree(draft.text) ||
        !directory_make(path_in(workspace, DRAFT "/history").text, 0700))
        return fail(workspace, error);
    if (last > 0) status = fork_write(&kept, running, draft.text, last, error);
    if (status == OK) status = check_deposits(running, &kept, error);
    if (status == OK)
        status =
            write_time(path_in(workspace, DRAFT "/" DEV_FILE_REWOUND).text, kept.timestamp, error);
    if (status == OK &&
        (rename(draft.text, folder.text) != 0 || !directory_sync_parent(folder.text)))
        status = fail(workspace, error);
    if (status != OK) (void)workspace_delete_tree(draft.text);
    return status;
}

bool rewind_is_prepared(const struct workspace *workspace)
{
    return access(path_in(workspace, FOLDER).text, F_OK) == 0;
}

/* ---- applying -------------------------------------------------------------------------------- */

/* Here and below, false with errno. */
static bool renew_member(const struct workspace *workspace, uint32_t node)
{
    if (!workspace_delete_tree(path_in(workspace, "node-%u/data", node).text) ||
        !directory_make(path_in(workspace, "node-%u/data/history", node).text, 0700))
        return false;
    DIR *history = opendir(path_in(workspace, FOLDER "/history").text);
    bool is_done = history != NULL;

    for (const struct dirent *entry; is_done && (entry = readdir(history)) != NULL;)
        is_done = entry->d_name[0] == '.' ||
                  workspace_copy_file(
                      path_in(workspace, FOLDER "/history/%s", entry->d_name).text,
                      path_in(workspace, "node-%u/data/history/%s", node, entry->d_name).text);
    if (history != NULL) (void)closedir(history);
    return is_done;
}

static bool renew_handovers(const struct workspace *workspace)
{
    const struct path from = path_in(workspace, FOLDER "/" HANDOVERS_FILE);
    const struct path to = path_in(workspace, "committee.json" HANDOVERS_SUFFIX);

    if (!workspace_delete_tree(to.text) ||
        !workspace_delete_tree(path_in(workspace, "motion").text))
        return false;
    return access(from.text, F_OK) != 0 || workspace_copy_file(from.text, to.text);
}

/* A sequencer that has not run since an earlier rewind keeps the earlier time. */
static enum status tell_sequencer(const struct workspace *workspace,
                                  const char *folder,
                                  uint64_t time_ms,
                                  struct error_line *error)
{
    const struct path path = path_in(workspace, "%s/" DEV_FILE_REWOUND, folder);
    uint64_t earlier_ms;

    if (access(path_in(workspace, "%s", folder).text, F_OK) != 0) return OK;
    if (read_time(&earlier_ms, path.text)) time_ms = u64_min(time_ms, earlier_ms);
    return write_time(path.text, time_ms, error);
}

enum status rewind_apply(const struct workspace *workspace, struct error_line *error)
{
    const uint64_t machine_us = clock_wall_us() - dev_clock_offset_us();
    uint64_t time_ms;
    bool is_done = read_time(&time_ms, path_in(workspace, FOLDER "/" DEV_FILE_REWOUND).text);

    for (uint32_t node = 1; is_done && node <= workspace->nodes; node++)
        is_done = renew_member(workspace, node);
    if (!is_done || !renew_handovers(workspace) ||
        !workspace_delete_tree(path_in(workspace, "observer").text) ||
        !dev_clock_set_offset(u64_minus(1000 * (time_ms + 1), machine_us)))
        return fail(workspace, error);
    const enum status status = tell_sequencer(workspace, PLAN_SEQUENCER_FOLDER, time_ms, error);

    return status == OK ? tell_sequencer(workspace, PLAN_OWN_SEQUENCER_FOLDER, time_ms, error)
                        : status;
}

enum status rewind_finish(const struct workspace *workspace, struct error_line *error)
{
    const struct path draft = path_in(workspace, DRAFT);

    /* Half of the folder must never be applied. */
    if (rename(path_in(workspace, FOLDER).text, draft.text) != 0 ||
        !directory_sync_parent(draft.text) || !workspace_delete_tree(draft.text))
        return fail(workspace, error);
    return OK;
}
