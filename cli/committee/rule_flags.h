/* The flags that set an epoch's rules, for a new network and for a handover. */
#ifndef CLI_COMMITTEE_RULE_FLAGS_H
#define CLI_COMMITTEE_RULE_FLAGS_H

#include "common/membership/membership.h"

struct rule_flags {
    char *commit_rule;
    uint64_t header_bytes;
    uint64_t lanes;
    struct config_list quotas;
};

#define RULE_FIELD(TYPE, name, kind, initial, help)                           \
    {                                                                         \
#name, kind, offsetof(TYPE, rules.name), initial, 0, 0, NULL, help, 0 \
    }

/* For a `TYPE` that has them as `rules`. */
#define RULE_FIELDS(TYPE)                                                                          \
    RULE_FIELD(TYPE, commit_rule, CONFIG_STRING, "",                                               \
               "commit rule: " COMMIT_RULE_EXPECTED "; empty: unchanged, and " COMMIT_RULE_DEFAULT \
               " in a new network"),                                                               \
        RULE_FIELD(TYPE, header_bytes, CONFIG_SIZE, "0",                                           \
                   "limit on the payload of a DAG header, from 2MiB to 8MiB; 0: unchanged, and "   \
                   "2MiB in a new network"),                                                       \
        RULE_FIELD(TYPE, lanes, CONFIG_U64, "0",                                                   \
                   "lanes of the DAG, from 1 to 4; more lanes commit sooner between continents; "  \
                   "0: unchanged, and 1 in a new network"),                                        \
        RULE_FIELD(TYPE, quotas, CONFIG_LIST, "",                                                  \
                   "quotas to set, each NAMESPACE:NAME=SIZE, such as 0:held=20GiB or "             \
                   "all:daily=5MB; the names are held, daily and burst, and 0 removes one")

/* The file must have its namespaces already. ERR_CONFIG. */
enum status rule_flags_apply(struct committee_file *file,
                             const struct rule_flags *flags,
                             struct error_line *error);

/* One line for each rule that the file sets. */
void rule_flags_print(const struct committee_file *file);

#endif
