#include "common/tezos/outlook.h"

#include <inttypes.h>
#include <time.h>

#include "common/json_fields.h"
#include "common/tezos/account_kinds.h"
#include "common/tezos/constants.h"

#define BLOCK "/chains/main/blocks/%s"

/* The hashes are from each protocol's TEZOS_PROTOCOL in Octez. */
static const char *const tested[] = {
    TEZOS_PROTOCOL_026, "PtViennaBpBo7SqMhW2PbXBeBDnKS4QyyaBb3pQNkAx86WL8Ezc", /* 027 */
};

/* From the last one back. Protocol 027 goes from the proposal period straight to promotion. */
static const char *const periods[] = {"adoption", "promotion", "cooldown", "exploration"};

/* Keeps the estimate far from an overflow. */
#define BLOCK_SECONDS_MAX 3600u

bool tezos_is_tested(const char *protocol)
{
    for (size_t i = 0; i < sizeof tested / sizeof tested[0]; i++)
        if (strcmp(protocol, tested[i]) == 0) return true;
    return false;
}

/* ---- answers --------------------------------------------------------------------------------- */

static bool read_protocol(char ret[TEZOS_PROTOCOL_BYTES], const json_t *json)
{
    char hash[ROLLUP_HASH_BYTES];

    if (!rollup_read_hash(hash, json) || strlen(hash) != TEZOS_PROTOCOL_BYTES - 1) return false;
    memcpy(ret, hash, TEZOS_PROTOCOL_BYTES);
    return true;
}

static bool read_count(uint64_t *ret, const json_t *object, const char *name)
{
    int32_t count;

    if (!rollup_read_level(&count, json_object_get(object, name))) return false;
    *ret = (uint64_t)count;
    return true;
}

static bool take_header(struct tezos_outlook *outlook, const json_t *json)
{
    return read_count(&outlook->level, json, "level") &&
           rollup_read_hash(outlook->block, json_object_get(json, "hash"));
}

static bool take_running(struct tezos_outlook *outlook, const json_t *json)
{
    return read_protocol(outlook->running, json_object_get(json, "next_protocol"));
}

static bool take_constants(struct tezos_outlook *outlook, const json_t *json)
{
    struct tezos_constants constants = tezos_constants_assumed();

    (void)tezos_constants_read_l1(&constants, json);
    outlook->block_seconds = constants.values[TEZOS_BLOCK_TIME];
    return constants.origins[TEZOS_BLOCK_TIME] == TEZOS_REPORTED &&
           outlook->block_seconds <= BLOCK_SECONDS_MAX;
}

static bool take_proposal(struct tezos_outlook *outlook, const json_t *json)
{
    return json_is_null(json) || read_protocol(outlook->voted.protocol, json);
}

/* The period of the block after the head. In a period's last block, current_proposal already belongs to that one, and
 * current_period does not. */
static bool take_period(struct tezos_outlook *outlook, const json_t *json)
{
    const json_t *period = json_object_get(json, "voting_period");
    uint64_t position, remaining;

    if (!read_count(&position, json, "position") || !read_count(&remaining, json, "remaining"))
        return false;
    for (size_t i = 0; i < sizeof periods / sizeof periods[0]; i++) {
        if (!json_has_text(period, "kind", periods[i])) continue;
        outlook->voted.period = periods[i];
        outlook->voted.levels = 2 + remaining + i * (position + 1 + remaining);
    }
    return outlook->voted.protocol[0] == '\0' || outlook->voted.period != NULL;
}

/* The level of an upgrade is the last one of the protocol before it. */
static bool take_upgrades(struct tezos_outlook *outlook, const json_t *json)
{
    struct tezos_change *first = &outlook->configured;

    for (size_t i = 0; i < json_array_size(json); i++) {
        const json_t *upgrade = json_array_get(json, i);
        struct tezos_change change = {.period = NULL};
        uint64_t last;

        if (!read_count(&last, upgrade, "level") ||
            !read_protocol(change.protocol, json_object_get(upgrade, "replacement_protocol")))
            return false;
        if (last <= outlook->level) continue;
        change.levels = last + 1 - outlook->level;
        if (first->levels == 0 || change.levels < first->levels) *first = change;
    }
    return json_is_array(json);
}

/* The node applies the first override that matches, after every block. */
static bool override(char protocol[TEZOS_PROTOCOL_BYTES], const json_t *overrides)
{
    for (size_t i = 0; i < json_array_size(overrides); i++) {
        const json_t *entry = json_array_get(overrides, i);

        if (protocol[0] != '\0' && json_has_text(entry, "replaced_protocol", protocol))
            return read_protocol(protocol, json_object_get(entry, "replacement_protocol"));
    }
    return json_is_array(overrides);
}

static bool take_overrides(struct tezos_outlook *outlook, const json_t *json)
{
    struct tezos_change at_once = {.levels = 2};

    memcpy(at_once.protocol, outlook->running, sizeof at_once.protocol);
    if (!override(at_once.protocol, json) || !override(outlook->voted.protocol, json) ||
        !override(outlook->configured.protocol, json))
        return false;
    if (strcmp(at_once.protocol, outlook->running) != 0) outlook->configured = at_once;
    return true;
}

static void add_change(struct tezos_outlook *outlook,
                       struct tezos_change change,
                       const json_t *protocols)
{
    if (change.protocol[0] == '\0' || strcmp(change.protocol, outlook->running) == 0) return;
    change.level = outlook->level + change.levels;
    change.seconds = change.levels * outlook->block_seconds;
    for (size_t i = 0; i < json_array_size(protocols); i++) {
        const char *protocol = json_string_value(json_array_get(protocols, i));

        if (protocol != NULL && strcmp(protocol, change.protocol) == 0) change.is_in_l1_node = true;
    }
    CHECK(outlook->count < TEZOS_CHANGES_MAX);
    outlook->changes[outlook->count++] = change;
}

static bool take_protocols(struct tezos_outlook *outlook, const json_t *json)
{
    const bool is_vote_first = outlook->voted.levels < outlook->configured.levels;

    add_change(outlook, is_vote_first ? outlook->voted : outlook->configured, json);
    add_change(outlook, is_vote_first ? outlook->configured : outlook->voted, json);
    return json_is_array(json);
}

/* ---- requests -------------------------------------------------------------------------------- */

static const struct {
    bool is_of_block;
    const char *path;
    bool (*take)(struct tezos_outlook *outlook, const json_t *json);
    const char *expected;
} steps[] = {
    {true, "/header", take_header, "a block's header"},
    {true, "/protocols", take_running, "a block's protocols"},
    {true, "/context/constants", take_constants, "Tezos' constants"},
    {true, "/votes/current_proposal", take_proposal, "a protocol, or null"},
    {true, "/votes/successor_period", take_period, "a voting period that this release knows"},
    {false, "/config/network/user_activated_upgrades", take_upgrades, "a list of upgrades"},
    {false, "/config/network/user_activated_protocol_overrides", take_overrides,
     "a list of overrides"},
    {false, "/protocols", take_protocols, "a list of protocols"},
};
#define STEPS (sizeof steps / sizeof steps[0])

static void set_path(struct tezos_outlook *outlook)
{
    const uint32_t step = outlook->step;

    if (step < STEPS && steps[step].is_of_block)
        (void)snprintf(outlook->path, sizeof outlook->path, BLOCK "%s", outlook->block,
                       steps[step].path);
    else
        (void)snprintf(outlook->path, sizeof outlook->path, "%s",
                       step < STEPS ? steps[step].path : "");
}

void tezos_outlook_begin(struct tezos_outlook *ret)
{
    *ret = (struct tezos_outlook){.block = "head"};
    set_path(ret);
}

enum status tezos_outlook_take(struct tezos_outlook *outlook,
                               const struct tezos_reply *reply,
                               struct error_line *error)
{
    CHECK(outlook->step < STEPS);
    if (reply->code == 0)
        return error_line_set(error, ERR_IO, "GET %s: %s", outlook->path, reply->failure);
    if (reply->code != 200)
        return error_line_set(error, ERR_IO, "GET %s: status %d", outlook->path, reply->code);
    if (!steps[outlook->step].take(outlook, reply->json))
        return error_line_set(error, ERR_IO, "GET %s: expected %s", outlook->path,
                              steps[outlook->step].expected);
    outlook->step++;
    set_path(outlook);
    return OK;
}

/* ---- words ----------------------------------------------------------------------------------- */

const char *tezos_change_text(char ret[TEZOS_CHANGE_TEXT_BYTES],
                              const struct tezos_change *change,
                              uint64_t wall_seconds)
{
    static const struct {
        uint64_t seconds;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "hours"}, {60, "minutes"}, {1, "seconds"}};
    const time_t then = (time_t)(wall_seconds + change->seconds);
    char date[32], cause[64] = "by the L1 node's configuration";
    struct tm parts;
    size_t unit = 0;

    while (units[unit].seconds > 1 && change->seconds < 2 * units[unit].seconds)
        unit++;
    CHECK(gmtime_r(&then, &parts) != NULL);
    (void)strftime(date, sizeof date, "%Y-%m-%d %H:%M", &parts);
    if (change->period != NULL)
        (void)snprintf(cause, sizeof cause, "%s (%s period)",
                       change->period == periods[0] ? "by a vote that has passed"
                                                    : "if its vote passes",
                       change->period);
    (void)snprintf(ret, TEZOS_CHANGE_TEXT_BYTES,
                   "%s begins at level %" PRIu64 ", in about %" PRIu64 " %s (%s UTC), %s",
                   change->protocol, change->level, change->seconds / units[unit].seconds,
                   units[unit].name, date, cause);
    return ret;
}

enum tezos_support tezos_read_support(int code, const json_t *json)
{
    static const char lacks[] = "Unknown protocol ";

    if (code == 200) return TEZOS_SUPPORT_HAS;
    return strncmp(json_text_of(json_array_get(json, 0), "msg"), lacks, sizeof lacks - 1) == 0
               ? TEZOS_SUPPORT_LACKS
               : TEZOS_SUPPORT_UNKNOWN;
}
