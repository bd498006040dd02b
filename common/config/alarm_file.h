/* The file DATA/alarm, which keeps a node or a sequencer down after a safety alarm, whatever restarts it.
 *
 *     version 1
 *     epoch 3
 *     two certificates for one author and round
 *
 * A node's alarm ends with --rejoin, or with its epoch: the keys that caused it may be replaced in the next one. A sequencer's
 * ends when its operator deletes the file. */
#ifndef COMMON_CONFIG_ALARM_FILE_H
#define COMMON_CONFIG_ALARM_FILE_H

#include "common/config/config.h"

struct stored_alarm {
    uint64_t epoch;
    char reason[128];
};

/* A failure is logged. The program stops either way. */
void alarm_file_write(const char *directory, uint64_t epoch, const char *reason);

/* ERR_NOT_FOUND: there is no alarm. A file that cannot be read counts as an alarm of every epoch. */
enum status alarm_file_read(struct stored_alarm *ret, const char *directory);

void alarm_file_remove(const char *directory);

#endif
