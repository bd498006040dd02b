/* What the tools say about the number of lanes: which would commit sooner, and which is too high. */
#ifndef CLI_COMMITTEE_LANE_ADVICE_H
#define CLI_COMMITTEE_LANE_ADVICE_H

#include "cli/committee/roll_call.h"

/* `answers` has one entry for each member. The line is empty when the committee should keep its lanes. */
struct error_line lane_advice(const struct answer *answers, const struct committee_file *file);

/* For a new committee, whose round trips nobody knows. Empty when its members share one host, or carry only one lane. */
struct error_line lane_advice_unmeasured(const struct committee_file *file);

/* Prints the line of loop_load_warning, if there is one. */
void lane_advice_warn(uint32_t members, uint32_t lanes);

#endif
