#include "cli/committee/rule_flags.h"

#include <stdio.h>

#include "cli/committee/quota_flag.h"
#include "common/format/lanes.h"

static enum status set_lanes(struct committee_file *file, uint64_t lanes, struct error_line *error)
{
    const char *rule = commit_rule_named(LANES_COMMIT_RULE);

    if (lanes > LANES_MAX)
        return error_line_set(error, ERR_CONFIG, "--lanes: expected 1 to %u", LANES_MAX);
    if (lanes > 0) {
        file->lanes = lanes > 1 ? (uint32_t)lanes : 0;
        file->has_scaled_windows = lanes > 1;
    }
    if (file->lanes == 0) return OK;
    if (file->commit_rule != NULL && file->commit_rule != rule)
        return error_line_set(
            error, ERR_CONFIG,
            "%u lanes need the commit rule %s, not %s; give --commit-rule %s or --lanes 1",
            file->lanes, rule, file->commit_rule, rule);
    file->commit_rule = rule;
    return OK;
}

enum status rule_flags_apply(struct committee_file *file,
                             const struct rule_flags *flags,
                             struct error_line *error)
{
    const char *rule = commit_rule_named(flags->commit_rule);

    if (flags->commit_rule[0] != '\0' && rule == NULL)
        return error_line_set(error, ERR_CONFIG, "--commit-rule: expected " COMMIT_RULE_EXPECTED);
    if (flags->header_bytes > 0 && (flags->header_bytes < HEADER_PAYLOAD_BYTES_MAX ||
                                    flags->header_bytes > HEADER_RAISED_BYTES_MAX))
        return error_line_set(error, ERR_CONFIG,
                              "--header-bytes: expected a size from 2MiB to 8MiB");
    if (rule != NULL) file->commit_rule = rule;
    if (flags->header_bytes > 0) file->header_bytes = (uint32_t)flags->header_bytes;
    const enum status status = set_lanes(file, flags->lanes, error);
    return status == OK ? quota_flag_apply(file, &flags->quotas, error) : status;
}

void rule_flags_print(const struct committee_file *file)
{
    if (file->commit_rule != NULL) printf("commit rule %s\n", file->commit_rule);
    if (file->lanes > 0)
        printf("%u lanes, with %s windows\n", file->lanes,
               file->has_scaled_windows ? "scaled" : "fixed");
    if (file->header_bytes > 0) printf("DAG headers of up to %u bytes\n", file->header_bytes);
    quota_flag_print(file);
}
