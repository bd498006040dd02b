#include "common/config/alarm_file.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/directory.h"
#include "common/log.h"

#define FILE_BYTES_MAX 256u
#define HEAD           "version 1\nepoch "

static const char *path_of(char ret[PATH_MAX], const char *directory)
{
    snprintf(ret, PATH_MAX, "%s/alarm", directory);
    return ret;
}

void alarm_file_write(const char *directory, uint64_t epoch, const char *reason)
{
    char path[PATH_MAX], text[FILE_BYTES_MAX];
    struct error_line error;
    const int len = snprintf(text, sizeof text, HEAD "%" PRIu64 "\n%.127s\n", epoch, reason);

    if (file_replace(path_of(path, directory), (struct bytes){(uint8_t *)text, (size_t)len},
                     &error) != OK)
        log_error("the alarm is not stored, so a restart would forget it: %s", error.text);
}

enum status alarm_file_read(struct stored_alarm *ret, const char *directory)
{
    struct error_line unused;
    struct stored_alarm found;
    struct text_file file;
    char path[PATH_MAX], epoch[21];

    /* Whoever opens the stores reports a directory that cannot be searched. */
    if (access(path_of(path, directory), F_OK) != 0) return ERR_NOT_FOUND;
    *ret = (struct stored_alarm){UINT64_MAX, "its file \"alarm\" cannot be read"};
    if (text_file_read(&file, path, FILE_BYTES_MAX, false, &unused) != OK) return OK;
    if (sscanf(file.text, HEAD "%20[0-9]\n%127[ -~]", epoch, found.reason) == 2) {
        found.epoch = strtoull(epoch, NULL, 10);
        *ret = found;
    }
    text_file_free(&file);
    return OK;
}

void alarm_file_remove(const char *directory)
{
    char path[PATH_MAX];

    if (unlink(path_of(path, directory)) == 0) (void)directory_sync_parent(path);
}
