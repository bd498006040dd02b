#include "observer/reports.h"

#include "clients/grpc/members/members.h"
#include "common/json_parse.h"
#include "common/membership/membership.h"

json_t *report_read(const struct http_response *response)
{
    if (response->code != 200) return NULL;
    return json_parse(NULL, response->body, 0);
}

uint64_t report_number(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

bool report_is_foreign(struct log_change *logged,
                       const json_t *json,
                       const struct lineage *lineage,
                       const char *who)
{
    const struct committee *first = lineage_first(lineage);
    const char *network = json_string_value(json_object_get(json, "network"));
    const char *committee = json_string_value(json_object_get(json, "committee"));
    char own[2 * sizeof first->network + 1];

    hex_encode(own, first->network, sizeof first->network);
    const bool foreign = (network != NULL && strcmp(network, own) != 0) ||
                         committee_hex_is_foreign(lineage, committee);
    if (log_changed(logged, foreign) && foreign) {
        hex_encode(own, first->digest.bytes, sizeof first->digest.bytes);
        log_error("observer: %s belongs to another network and is ignored: its committee is "
                  "%.16s, and --committee is %.16s",
                  who, committee != NULL ? committee : "unknown", own);
    }
    return foreign;
}
