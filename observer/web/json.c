#include "observer/web/json.h"

#include <stdlib.h>

static json_t *number(uint64_t value)
{
    return json_integer((json_int_t)value);
}

json_t *json_digest(const struct digest *digest)
{
    return json_hex(digest->bytes, sizeof digest->bytes);
}

json_t *json_preblock(const struct preblock *preblock,
                      const struct digest *digest,
                      uint64_t learnt_ms)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:i, s:i, s:o, s:o, s:o, s:b, s:i, s:o}",
                     "index", number(preblock->index), "digest", json_digest(digest), "timestamp",
                     number(preblock->timestamp), "learnt", number(learnt_ms), "round",
                     number(preblock->round), "leader", json_digest(&preblock->leader), "batches",
                     (int)preblock->batches, "transactions", (int)preblock->transactions, "bytes",
                     number(preblock->bytes), "delayed", number(preblock->delayed), "epoch",
                     number(preblock->epoch), "handover", preblock_is_handover(preblock),
                     "namespace", preblock->namespace, "previous",
                     json_digest(&preblock->previous));
}

static json_t *members(const struct observer *observer)
{
    const struct committee_file *file = &observer_parts(observer)->network->newest;
    json_t *list = json_array();

    for (authority_t i = 0; i < file->committee.count; i++) {
        const struct watch_member *member = watch_member(observer_watch(observer), i);
        json_array_append_new(
            list, json_pack("{s:s, s:i, s:b, s:b, s:o, s:o, s:o, s:O?}", "name",
                            file->entries[i].name, "stake", (int)file->committee.members[i].stake,
                            "up", member->is_up, "ready", member->is_ready, "since",
                            number(member->since_ms), "round", number(member->round), "rtt_us",
                            number(member->rtt_us), "submissions", member->submissions));
    }
    return list;
}

static json_t *rollup(const struct observer *observer)
{
    const struct watch_rollup *rollup = watch_rollup(observer_watch(observer));

    if (rollup->level == 0) return json_null();
    json_t *halt = rollup->halt[0] == '\0' ? json_null()
                                           : json_pack("{s:s, s:b}", "reason", rollup->halt,
                                                       "exits_work", rollup->exits_work);
    return json_pack("{s:b, s:i, s:f, s:o, s:o, s:o, s:s, s:o}", "up", rollup->is_up, "level",
                     (int)rollup->level, "level_seconds", rollup->level_seconds, "accepted",
                     number(rollup->accepted), "applied", number(rollup->applied), "finalized",
                     number(rollup->finalized), "waits_for", rollup->waits_for, "halt", halt);
}

json_t *json_status(const struct observer *observer, uint32_t seconds)
{
    const struct network *network = observer_parts(observer)->network;
    const struct committee *committee = &network->newest.committee;
    const namespace_t ns = lineage_namespace(network->lineage);
    const struct handover *begin = lineage_end_of(network->lineage, committee->epoch - 1, ns);
    const uint32_t seats = observer_election(observer)->terms.seats;
    struct observer_status status;
    json_t *list = json_array();

    observer_get_status(observer, &status);
    for (uint32_t i = OBSERVER_SECONDS - seconds; i < OBSERVER_SECONDS; i++) {
        const struct observer_second *second = &status.seconds[i];
        json_array_append_new(
            list, json_pack("{s:i, s:i, s:o, s:i, s:i}", "transactions", (int)second->transactions,
                            "preblocks", (int)second->preblocks, "bytes", number(second->bytes),
                            "p50_ms", (int)second->p50_ms, "p99_ms", (int)second->p99_ms));
    }
    return json_pack(
        "{s:{s:o, s:i, s:o, s:i, s:i, s:i, s:o*}, s:{s:b, s:o, s:o, s:o}, s:o, s:o, s:o}",
        "network", "committee", json_digest(&network->first.committee.digest), "epoch",
        (int)committee->epoch, "handover", begin != NULL ? number(begin->last.index) : json_null(),
        "quorum", (int)committee->quorum, "lanes", (int)committee_file_lanes(&network->newest),
        "namespace", ns, "seats", seats > 0 ? number(seats) : NULL, "archive", "up", status.is_up,
        "first", number(status.first), "last", number(status.last), "bytes", number(status.bytes),
        "members", members(observer), "rollup", rollup(observer), "seconds", list);
}
