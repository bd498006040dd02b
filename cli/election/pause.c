/* dsn election pause: a member withholds its ballots. */
#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/election/session.h"
#include "common/clock.h"

#define PAUSE_US_MAX (UINT64_C(30) * 86400 * 1000000)

static enum status run_pause(struct election_session *session, struct error_line *error)
{
    const struct election_flags *flags = &session->flags;
    const uint64_t seconds = (flags->pause + 999999) / 1000000;
    char path[PATH_MAX], until[32];

    /* Every election begins with a handover. */
    (void)snprintf(path, sizeof path, "%s/" HANDOVERS_FILE, flags->data_dir);
    if (access(path, F_OK) != 0)
        return error_line_set(
            error, ERR_CONFIG,
            "--data-dir: %s: expected the readable data of a node whose network has an election",
            flags->data_dir);
    (void)snprintf(path, sizeof path, "%s/" ELECTION_PAUSE_FILE, flags->data_dir);
    (void)snprintf(until, sizeof until, "%" PRIu64 "\n", clock_wall_ms() / 1000 + seconds);
    if (file_replace(path, text_view(until), error) != OK) return ERR_IO;
    /* The node may run as another user. */
    if (chmod(path, 0644) != 0)
        return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    printf("the node signs ballots again in %" PRIu64 " s\n", seconds);
    return OK;
}

int dsn_election_pause(int argc, char **argv)
{
    static const struct config_field fields[] = {
        ELECTION_FIELD(data_dir, NULL, "data directory of the node, which may be running"),
        {"for", CONFIG_DURATION, offsetof(struct election_flags, pause), "24h", 0, PAUSE_US_MAX,
         NULL, "length of the pause; 0 ends it", 0},
    };
    static const struct config_program program = ELECTION_PROGRAM(
        "pause", "Stops a node from signing ballots for a time. While a third of the stake pauses, "
                 "no seat changes, so signatures on a proposal stay valid.");

    return election_run(&program, argc, argv, run_pause);
}
