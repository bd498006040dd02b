/* The quotas of a committee file as people write and read them: NAMESPACE:NAME=SIZE. */
#ifndef CLI_COMMITTEE_QUOTA_FLAG_H
#define CLI_COMMITTEE_QUOTA_FLAG_H

#include "common/membership/membership.h"

/* The items of --quotas, in order. ERR_CONFIG with a line. */
enum status quota_flag_apply(struct committee_file *file,
                             const struct config_list *items,
                             struct error_line *error);

/* One line for each namespace that has a quota. */
void quota_flag_print(const struct committee_file *file);

/* Notes on the quotas that the new namespaces of `next` lack. `all` in --quotas covers only the namespaces of its time. */
void quota_flag_print_missing(const struct committee_file *now, const struct committee_file *next);

#endif
