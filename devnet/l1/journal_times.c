#include "devnet/l1/journal_times.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"

static int open_times(const char *journal)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s.times", journal);
    return open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
}

static off_t place_of(size_t entry)
{
    return (off_t)(entry * sizeof(uint64_t));
}

bool journal_times_note(const char *journal, size_t entry_bytes)
{
    const uint64_t now_ms = clock_wall_ms();
    struct stat about;

    if (stat(journal, &about) != 0) return false;
    const int fd = open_times(journal);
    if (fd < 0) return false;
    const size_t last = (size_t)about.st_size / entry_bytes - 1;
    const bool is_written = pwrite(fd, &now_ms, sizeof now_ms, place_of(last)) == sizeof now_ms;

    return close(fd) == 0 && is_written;
}

bool journal_times_cut(const char *journal, size_t entry_bytes, uint64_t time_ms)
{
    struct stat about;
    size_t kept = 0;

    if (stat(journal, &about) != 0) return errno == ENOENT;
    const int fd = open_times(journal);
    if (fd < 0) return false;
    for (; kept < (size_t)about.st_size / entry_bytes; kept++) {
        uint64_t sent_ms = 0;

        if (pread(fd, &sent_ms, sizeof sent_ms, place_of(kept)) > 0 && sent_ms > time_ms) break;
    }
    const bool is_cut =
        truncate(journal, (off_t)(kept * entry_bytes)) == 0 && ftruncate(fd, place_of(kept)) == 0;

    return close(fd) == 0 && is_cut;
}
