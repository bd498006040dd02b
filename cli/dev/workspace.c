#include "cli/dev/workspace.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <ftw.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/dsn.h"
#include "common/directory.h"
#include "common/membership/membership.h"

#define MARKER            "dsn-dev-1"
#define MARKER_INCOMPLETE MARKER ".incomplete"
#define NODES_DEFAULT     4u

/* The children of a killed `dsn dev` need a moment to end. */
#define LOCK_TRIES    20u
#define LOCK_PAUSE_US 50000u

static enum status fail(const struct workspace *workspace, struct error_line *error)
{
    return error_line_set(error, ERR_IO, "--data-dir: %s: %s", workspace->path, strerror(errno));
}

static enum status lock(const struct workspace *workspace, struct error_line *error)
{
    for (uint32_t i = 0; i < LOCK_TRIES; i++) {
        if (flock(workspace->fd, LOCK_EX | LOCK_NB) == 0) return OK;
        if (errno != EWOULDBLOCK) return fail(workspace, error);
        (void)usleep(LOCK_PAUSE_US);
    }
    return error_line_set(error, ERR_IO, "--data-dir: %s: another dsn dev is using it",
                          workspace->path);
}

static bool has_file(const struct workspace *workspace, const char *name)
{
    return faccessat(workspace->fd, name, F_OK, 0) == 0;
}

static bool is_empty(const char *path)
{
    DIR *directory = opendir(path);
    bool empty = true;

    if (directory == NULL) return false;
    for (const struct dirent *entry; empty && (entry = readdir(directory)) != NULL;)
        empty = entry->d_name[0] == '.' || strcmp(entry->d_name, "lost+found") == 0;
    (void)closedir(directory);
    return empty;
}

static int remove_entry(const char *path, const struct stat *stat, int kind, struct FTW *walk)
{
    (void)stat;
    (void)kind;
    (void)walk;
    return remove(path);
}

bool workspace_delete_tree(const char *path)
{
    return nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT;
}

static bool remove_committee(const struct workspace *workspace)
{
    char path[sizeof workspace->committee_path];

    for (uint32_t node = 1; node <= WORKSPACE_NODES_MAX; node++) {
        (void)snprintf(path, sizeof path, "%s/node-%u", workspace->path, node);
        if (!workspace_delete_tree(path)) return false;
    }
    return unlink(workspace->committee_path) == 0 || errno == ENOENT;
}

static enum status prepare_new(struct workspace *workspace, struct error_line *error)
{
    workspace->is_new = workspace->has_no_stores = true;
    if (workspace->nodes == 0) workspace->nodes = NODES_DEFAULT;
    if (has_file(workspace, MARKER_INCOMPLETE))
        return remove_committee(workspace) ? OK : fail(workspace, error);
    if (!is_empty(workspace->path))
        return error_line_set(error, ERR_CONFIG,
                              "--data-dir: %s: has other files; expected an empty directory, or "
                              "one of dsn dev with the file " MARKER,
                              workspace->path);
    const int fd = openat(workspace->fd, MARKER_INCOMPLETE, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    return fd >= 0 && close(fd) == 0 ? OK : fail(workspace, error);
}

static enum status load(struct workspace *workspace, struct error_line *error)
{
    if (committee_file_load(&workspace->committee, workspace->committee_path, error) != OK)
        return ERR_CONFIG;
    const uint32_t count = workspace->committee.committee.count;
    if (count > WORKSPACE_NODES_MAX)
        return error_line_set(error, ERR_CONFIG, "%s: %u members; expected at most %u",
                              workspace->committee_path, count, WORKSPACE_NODES_MAX);
    if (workspace->nodes != 0 && workspace->nodes != count)
        return error_line_set(error, ERR_CONFIG,
                              "--nodes: %u, but the committee in %s has %u; use another --data-dir",
                              workspace->nodes, workspace->path, count);
    workspace->nodes = count;
    return OK;
}

enum status workspace_open(struct workspace *workspace,
                           const char *path,
                           uint32_t nodes,
                           struct error_line *error)
{
    workspace->path = path;
    workspace->nodes = nodes;
    workspace->is_new = workspace->has_no_stores = false;
    if (path[0] == '\0' || strlen(path) > WORKSPACE_PATH_BYTES_MAX)
        return error_line_set(error, ERR_CONFIG, "--data-dir: expected a path of 1 to %u bytes",
                              WORKSPACE_PATH_BYTES_MAX);
    (void)snprintf(workspace->committee_path, sizeof workspace->committee_path, "%s/committee.json",
                   path);
    workspace->fd = directory_make(path, 0700) ? open(path, O_RDONLY | O_DIRECTORY) : -1;
    if (workspace->fd < 0) return fail(workspace, error);
    enum status status = lock(workspace, error);
    if (status == OK)
        status =
            has_file(workspace, MARKER) ? load(workspace, error) : prepare_new(workspace, error);
    if (status != OK) workspace_close(workspace);
    return status;
}

bool workspace_copy_file(const char *source, const char *target)
{
    const int from = open(source, O_RDONLY | O_CLOEXEC);
    struct stat about;
    const int to =
        from < 0 || fstat(from, &about) != 0
            ? -1
            : open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, about.st_mode & 0777);
    ssize_t sent = to < 0 ? -1 : 1;

    while (sent > 0)
        sent = sendfile(to, from, NULL, INT_MAX);
    const int cause = errno;
    if (from >= 0) (void)close(from);
    if (to >= 0) (void)close(to);
    errno = cause;
    return sent == 0;
}

/* False with errno. */
static bool copy_entry(FTS *walk, FTSENT *entry, const char *path, const char *folder)
{
    char target[PATH_MAX];

    if (entry->fts_level == 1 && strcmp(entry->fts_name, folder) == 0)
        return fts_set(walk, entry, FTS_SKIP) == 0;
    const int len =
        snprintf(target, sizeof target, "%s/%s/%s", path, folder, entry->fts_path + strlen(path));
    errno = entry->fts_errno != 0 ? entry->fts_errno : ENAMETOOLONG;
    if (entry->fts_errno != 0 || len >= (int)sizeof target) return false;
    if (entry->fts_info == FTS_D) return mkdir(target, 0700) == 0;
    return entry->fts_info != FTS_F || workspace_copy_file(entry->fts_path, target);
}

static enum status copy_into(const struct workspace *workspace,
                             const char *folder,
                             struct error_line *error)
{
    char root[WORKSPACE_PATH_BYTES_MAX + 1], target[PATH_MAX];
    enum status status = OK;

    (void)snprintf(root, sizeof root, "%s", workspace->path);
    (void)snprintf(target, sizeof target, "%s/%s", root, folder);

    /* The lock stays while that copy's programs run. */
    struct workspace old = {.path = target, .fd = open(target, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (old.fd >= 0) {
        status = lock(&old, error);
        if (status == OK && nftw(target, remove_entry, 16, FTW_DEPTH | FTW_PHYS) != 0)
            status = fail(&old, error);
        workspace_close(&old);
    }
    if (status != OK) return status;

    FTS *walk = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    if (walk == NULL) return fail(workspace, error);
    for (FTSENT *entry; status == OK && (entry = fts_read(walk)) != NULL;)
        if (!copy_entry(walk, entry, root, folder))
            status = error_line_set(error, ERR_IO, "--data-dir: cannot copy %s: %s",
                                    entry->fts_path, strerror(errno));
    (void)fts_close(walk);
    return status;
}

enum status workspace_copy(const char *path, const char *folder, struct error_line *error)
{
    static struct workspace workspace; /* large */
    char marker[PATH_MAX];

    (void)snprintf(marker, sizeof marker, "%s/" MARKER, path);
    if (access(marker, F_OK) != 0)
        return error_line_set(
            error, ERR_CONFIG,
            "--data-dir: %s: has no network to copy; first run dsn dev there with the old kernel",
            path);
    enum status status = workspace_open(&workspace, path, 0, error);
    if (status != OK) return status;
    status = copy_into(&workspace, folder, error);
    workspace_close(&workspace);
    return status;
}

/* The port base that a motion or a handover has fixed, or 0. A file that cannot be read is left for the node to report. */
static uint32_t fixed_port_base(const struct workspace *workspace)
{
    static struct network network; /* large */
    struct error_line ignored;
    char path[PATH_MAX];

    if (has_file(workspace, "motion")) return workspace->committee.entries[0].primary.port - 10u;
    (void)snprintf(path, sizeof path, "%s/node-1/data/" HANDOVERS_FILE, workspace->path);
    const bool has_handover = network_load(&network, workspace->committee_path, &ignored) == OK &&
                              network_read(&network, path, &ignored) == OK &&
                              network.newest.committee.epoch > network.first.committee.epoch;
    network_close(&network);
    return has_handover ? network.newest.entries[0].primary.port - 10u : 0;
}

enum status workspace_check_port_base(bool *ret_is_fixed,
                                      const struct workspace *workspace,
                                      uint32_t port_base,
                                      struct error_line *error)
{
    const uint32_t fixed = workspace->is_new ? 0 : fixed_port_base(workspace);

    *ret_is_fixed = fixed != 0;
    if (fixed == 0 || fixed == port_base ||
        workspace->committee.entries[0].primary.port == port_base + 10)
        return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--port-base: expected %u, because a handover in %s names the ports; "
                          "for other ports, delete that directory or use another --data-dir",
                          fixed, workspace->path);
}

enum status workspace_set_ports(struct workspace *workspace,
                                uint32_t port_base,
                                struct error_line *error)
{
    struct committee_file *file = &workspace->committee;
    enum status status = OK;

    CHECK(!workspace->is_new);
    if (file->entries[0].primary.port == port_base + 10) return OK;
    for (uint32_t i = 0; status == OK && i < workspace->nodes; i++)
        status = dsn_committee_place(&file->entries[i], &(struct dsn_hosts){"", "", ""},
                                     port_base + 10 * (i + 1), error);
    return status == OK ? committee_file_save(file, workspace->committee_path, error) : status;
}

enum status workspace_complete(struct workspace *workspace, struct error_line *error)
{
    if (!workspace->is_new) return OK;
    if (renameat(workspace->fd, MARKER_INCOMPLETE, workspace->fd, MARKER) != 0 ||
        fsync(workspace->fd) != 0)
        return fail(workspace, error);
    return OK;
}

const char *workspace_find_committee(void)
{
    static const struct {
        const char *folder, *committee;
    } usual[] = {{"dsn-dev", "dsn-dev/committee.json"}, {"build/run", "build/run/committee.json"}};
    const char *found = NULL;

    for (size_t i = 0; i < sizeof usual / sizeof usual[0]; i++) {
        const int fd = open(usual[i].folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (fd < 0) continue;
        if (faccessat(fd, MARKER, F_OK, 0) == 0 &&
            (found == NULL || flock(fd, LOCK_SH | LOCK_NB) != 0))
            found = usual[i].committee;
        (void)close(fd);
    }
    return found;
}

enum status workspace_reload(struct workspace *workspace, struct error_line *error)
{
    workspace->is_new = false;
    return load(workspace, error);
}

void workspace_close(struct workspace *workspace)
{
    (void)close(workspace->fd);
}
