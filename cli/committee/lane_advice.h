/* Whether another number of lanes would commit sooner, by the round trips that the members report. */
#ifndef CLI_COMMITTEE_LANE_ADVICE_H
#define CLI_COMMITTEE_LANE_ADVICE_H

#include "cli/committee/roll_call.h"

/* `answers` has one entry for each member. The line is empty when the committee should keep its lanes. */
struct error_line lane_advice(const struct answer *answers, const struct committee_file *file);

#endif
