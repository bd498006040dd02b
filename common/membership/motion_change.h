/* The parts of motion_judge that hold for a change whoever has signed it. */
#ifndef COMMON_MEMBERSHIP_MOTION_CHANGE_H
#define COMMON_MEMBERSHIP_MOTION_CHANGE_H

#include "common/membership/network.h"

/* Whether the change is for the next epoch, and the network can have one more. ERR_EPOCH or ERR_FULL, with a line. */
enum status motion_check_epoch(const struct change *change,
                               const struct network *network,
                               struct error_line *error);

/* Reads the change's file, and checks its namespaces and its size. ERR_CONFIG, ERR_MALFORMED or ERR_TOO_LARGE, with a line. */
enum status motion_check_change(struct committee_file *ret_next,
                                const struct change *change,
                                const struct network *network,
                                struct error_line *error);

#endif
