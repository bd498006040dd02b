#include "cli/committee/quota_check.h"

static const struct {
    const char *state; /* `quota` of a namespace in /status */
    const char *cause;
    const char *remedy;
} closings[] = {
    {"full", "this member holds as many bytes for its rollup as it may",
     "make the rollup catch up, or raise the quota held (dsn committee next --quotas)"},
    {"spent", "its fee budget is spent", "wait, or raise --daily-fee-budget"},
    {"closed", "other members have reached its quota held or its fee budget",
     "run dsn status to see which members, and repair their rollup nodes"},
};

struct quota_finding quota_check(const json_t *status, size_t ns)
{
    const json_t *chain =
        ns == 0 ? status : json_array_get(json_object_get(status, "namespaces"), ns);
    const char *state = json_string_value(json_object_get(chain, "quota"));
    struct quota_finding finding = {.remedy = NULL};

    for (size_t i = 0; state != NULL && i < sizeof closings / sizeof closings[0]; i++) {
        if (strcmp(state, closings[i].state) != 0) continue;
        (void)error_line_set(&finding.line, OK, "namespace %zu refuses all submissions: %s", ns,
                             closings[i].cause);
        finding.remedy = closings[i].remedy;
        finding.refuses_all = true;
        return finding;
    }
    if (!json_is_true(json_object_get(chain, "is_over_daily_quota"))) return finding;
    (void)error_line_set(&finding.line, OK,
                         "namespace %zu refuses submissions over its daily quota: %lld since the "
                         "node's start",
                         ns,
                         (long long)json_integer_value(json_object_get(chain, "quota_refusals")));
    finding.remedy = "spread the clients over all members, or raise the quota daily or burst (dsn "
                     "committee next --quotas)";
    return finding;
}
