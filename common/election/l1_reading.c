#include "common/election/l1_reading.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "common/json_fields.h"

#define BLOCKS "/chains/main/blocks/"

/* ---- Micheline in JSON ----------------------------------------------------------------------- */

static bool read_number(uint64_t *ret, const json_t *value)
{
    return text_read_decimal(ret, text_view(json_text_of(value, "int")), 0);
}

static bool read_bytes(void *ret, size_t len, const json_t *value)
{
    const char *text = json_text_of(value, "bytes");

    return hex_decode(ret, len, text, strlen(text));
}

/* A record is one Pair of all its fields, nested Pairs, or a sequence. A missing field becomes NULL. */
static void read_record(const json_t **ret_fields, size_t count, const json_t *value)
{
    for (size_t i = 0, at = 0; i < count; i++) {
        const json_t *list = json_is_array(value) ? value : json_object_get(value, "args");

        ret_fields[i] = json_array_get(list, at++);
        if (at + 1 == json_array_size(list) && i + 2 < count) {
            value = json_array_get(list, at);
            at = 0;
        }
    }
}

/* Until a contract holds a ticket of its own, its storage is whatever its originator chose. False for another shape. */
static bool read_started(bool *ret, const json_t *option, const char *contract)
{
    const json_t *ticketer = json_argument(json_argument(option, 0), 0);

    *ret = json_has_text(ticketer, "string", contract);
    return json_text_of(ticketer, "string")[0] != '\0' || json_has_text(option, "prim", "None");
}

/* ---- requests -------------------------------------------------------------------------------- */

static enum status fail(const struct l1_reading *reading,
                        const char *expected,
                        struct error_line *error)
{
    return error_line_set(error, ERR_IO, "GET %s: expected %s", reading->path, expected);
}

static int64_t middle_level(const struct l1_reading *reading)
{
    return (reading->level + reading->later_level) / 2;
}

static enum status ask_storage(struct l1_reading *reading,
                               enum reading_stage stage,
                               const char *contract)
{
    reading->stage = stage;
    (void)snprintf(reading->path, sizeof reading->path,
                   BLOCKS "%.60s/context/contracts/%.40s/storage", reading->block, contract);
    return OK;
}

static enum status ask_bond(struct l1_reading *reading, const struct public_key *key)
{
    uint8_t memory[64];
    struct writer packed = writer_make(memory, sizeof memory);
    char expression[BASE58_TEXT_MAX];
    struct digest digest;

    writer_u8(&packed, 5);
    micheline_write_list(&packed, MICHELINE_BYTES, key->bytes, sizeof key->bytes);
    crypto_hash_one(&digest, packed.data, packed.len);
    base58_encode(expression, BASE58_EXPRESSION, digest.bytes);
    reading->stage = READING_BOND;
    (void)snprintf(reading->path, sizeof reading->path,
                   BLOCKS "%.60s/context/big_maps/%" PRIu64 "/%s", reading->block, reading->big_map,
                   expression);
    return OK;
}

static enum status ask_next_bond(struct l1_reading *reading)
{
    const struct election_snapshot *snapshot = &reading->snapshot;
    const struct committee *committee = &reading->network->newest.committee;
    const struct authority_set elected = terms_elected(&reading->network->newest);

    if (reading->holder < snapshot->count)
        return ask_bond(reading, &snapshot->bids[reading->holder].entry.key);
    for (; reading->holder < snapshot->count + committee->count; reading->holder++) {
        const authority_t member = (authority_t)(reading->holder - snapshot->count);

        if (authority_set_has(&elected, member))
            return ask_bond(reading, &committee->members[member].key);
    }
    return ask_storage(reading, READING_CONFIRM, reading->bonds);
}

static enum status search(struct l1_reading *reading, struct error_line *error)
{
    if (reading->level + 1 < reading->later_level) {
        reading->stage = READING_SEARCH;
        (void)snprintf(reading->path, sizeof reading->path, BLOCKS "%" PRId64 "/header",
                       middle_level(reading));
        return OK;
    }
    if (reading->block[0] == '\0')
        return error_line_set(error, ERR_IO,
                              "the L1 node lacks level %" PRId64
                              ": expected it to keep the blocks of a whole period",
                              reading->level);
    return ask_storage(reading, READING_ENTRIES, reading->seats);
}

/* After the length of a period has changed, the present one can have begun before that of a step. In so early a block, the
 * step's newcomer may have no bond yet. */
static uint64_t beginning_of(uint64_t period,
                             const struct election_terms *terms,
                             const struct lineage *lineage)
{
    uint64_t seconds = period * terms->period_s;
    const struct handover *handover;
    struct election_terms earlier;
    struct error_line unused;

    for (uint64_t epoch = lineage_newest(lineage)->epoch;
         (handover = lineage_end(lineage, epoch - 1)) != NULL; epoch--)
        if (terms_decode(&earlier, &handover->change.upgrade, &unused) == OK)
            seconds = u64_max(seconds, earlier.period * earlier.period_s);
    return seconds;
}

void l1_reading_begin(struct l1_reading *ret,
                      const struct network *network,
                      const struct election_terms *terms,
                      uint64_t period)
{
    *ret = (struct l1_reading){.path = BLOCKS "head~2/header",
                               .period = period,
                               .beginning_s = beginning_of(period, terms, network->lineage),
                               .level = -1,
                               .network = network,
                               .terms = *terms};
    base58_encode(ret->seats, BASE58_CONTRACT, terms->contract);
}

/* ---- answers --------------------------------------------------------------------------------- */

/* Tezos writes every time in one form, in which the order of texts is that of times. */
static bool is_after_beginning(const struct l1_reading *reading, const char *timestamp)
{
    const time_t seconds = (time_t)reading->beginning_s;
    char beginning[64];
    struct tm parts;

    CHECK(gmtime_r(&seconds, &parts) != NULL);
    (void)strftime(beginning, sizeof beginning, "%Y-%m-%dT%H:%M:%SZ", &parts);
    return strcmp(timestamp, beginning) > 0;
}

static enum status take_header(struct l1_reading *reading,
                               const json_t *header,
                               struct error_line *error)
{
    const char *timestamp = json_text_of(header, "timestamp");
    char hash[ROLLUP_HASH_BYTES] = "";
    int32_t level;

    if (!rollup_read_level(&level, json_object_get(header, "level")) ||
        !rollup_read_hash(hash, json_object_get(header, "hash")) ||
        fnmatch("*-*-*T*:*:*Z", timestamp, 0) != 0 ||
        (reading->stage == READING_SEARCH && level != middle_level(reading)))
        return fail(reading, "the header of that block", error);
    if (is_after_beginning(reading, timestamp)) {
        reading->later_level = level;
    } else if (reading->stage == READING_HEAD) {
        return error_line_set(error, ERR_MISSING,
                              "the L1 node has no final block of this period yet");
    } else {
        reading->level = level;
        memcpy(reading->block, hash, sizeof hash);
    }
    return search(reading, error);
}

/* A rolling node lacks old blocks. If it fails for a later one instead, the search ends there, without a block. */
static enum status take_missing_header(struct l1_reading *reading, struct error_line *error)
{
    reading->level = middle_level(reading);
    reading->block[0] = '\0';
    return search(reading, error);
}

/* An element of another size is left out, so that no candidate can fail the reading. */
static void take_entry(struct election_snapshot *snapshot, const json_t *element)
{
    uint8_t entry[ENTRY_BYTES] = {0};
    struct reader reader = reader_make(entry, sizeof entry);
    struct public_key key;

    if (read_bytes(&key, sizeof key, json_argument(element, 0)) &&
        read_bytes(entry, sizeof entry, json_argument(json_argument(element, 1), 1)))
        entry_decode(&snapshot->bids[snapshot->count++].entry, &reader, &key);
}

static enum status take_entries(struct l1_reading *reading,
                                const json_t *storage,
                                struct error_line *error)
{
    enum { BONDS, ENTRIES, STARTED, FIELDS };
    const json_t *fields[FIELDS];
    uint8_t hash[sizeof reading->terms.contract];
    bool is_started;

    read_record(fields, FIELDS, storage);
    const char *bonds = json_text_of(fields[BONDS], "string");
    if (base58_decode(hash, BASE58_CONTRACT, bonds) != OK || !json_is_array(fields[ENTRIES]) ||
        !read_started(&is_started, fields[STARTED], reading->seats) ||
        (is_started && json_array_size(fields[ENTRIES]) > LINE_BIDS_MAX))
        return fail(reading, "the storage of seats.tz", error);
    for (size_t i = 0; is_started && i < json_array_size(fields[ENTRIES]); i++)
        take_entry(&reading->snapshot, json_array_get(fields[ENTRIES], i));
    base58_encode(reading->bonds, BASE58_CONTRACT, hash);
    return ask_storage(reading, READING_BONDS, reading->bonds);
}

static enum status take_bonds(struct l1_reading *reading,
                              const json_t *storage,
                              struct error_line *error)
{
    enum { NETWORK, NOTICE, BIG_MAP, STARTED, FIELDS };
    const json_t *fields[FIELDS];
    struct digest network;
    uint64_t notice_s;
    bool is_started;

    read_record(fields, FIELDS, storage);
    if (!read_bytes(&network, sizeof network, fields[NETWORK]) ||
        !read_number(&notice_s, fields[NOTICE]) ||
        !read_number(&reading->big_map, fields[BIG_MAP]) ||
        !read_started(&is_started, fields[STARTED], reading->bonds))
        return fail(reading, "the storage of bonds_v2.tz", error);
    if (!digest_equal(&network, &reading->network->first.committee.digest))
        return error_line_set(error, ERR_CONFIG, "%s: expected the bonds of this network",
                              reading->bonds);
    const enum status status = terms_check_notice(&reading->terms, notice_s, error);
    if (status != OK) return status;
    if (is_started && reading->stage == READING_BONDS) return ask_next_bond(reading);
    reading->stage = READING_DONE;
    return OK;
}

static enum status take_bond(struct l1_reading *reading,
                             const struct tezos_reply *reply,
                             struct error_line *error)
{
    enum { OWNER, AMOUNT, FREE_AT, FIELDS };
    const json_t *fields[FIELDS];
    struct election_snapshot *snapshot = &reading->snapshot;
    const uint32_t holder = reading->holder++;
    uint64_t *mutez = holder < snapshot->count ? &snapshot->bids[holder].mutez
                                               : &snapshot->bonds[holder - snapshot->count];

    read_record(fields, FIELDS, reply->json);
    if (reply->code == 404 || json_has_text(fields[FREE_AT], "prim", "Some"))
        *mutez = 0;
    else if (!json_has_text(fields[FREE_AT], "prim", "None") || !read_number(mutez, fields[AMOUNT]))
        return fail(reading, "a bond, or 404", error);
    return ask_next_bond(reading);
}

/* Every state has constants. */
static enum status ask_why_absent(struct l1_reading *reading)
{
    reading->stage = READING_ABSENCE;
    (void)snprintf(reading->path, sizeof reading->path, BLOCKS "%.60s/context/constants",
                   reading->block);
    return OK;
}

static enum status take_absence(const struct l1_reading *reading,
                                const struct tezos_reply *reply,
                                struct error_line *error)
{
    if (reply->code == 404)
        return error_line_set(error, ERR_IO,
                              "the L1 node lacks the state of level %" PRId64
                              ", where this period began, as after the import of a snapshot: "
                              "expected it to keep a whole period",
                              reading->level);
    return error_line_set(error, ERR_NOT_FOUND,
                          "the L1 node has no contract %s at level %" PRId64
                          ", where this period began",
                          reading->seats, reading->level);
}

enum status l1_reading_take(struct l1_reading *reading,
                            const struct tezos_reply *reply,
                            struct error_line *error)
{
    CHECK(reading->stage != READING_DONE);
    if (reply->code == 0) return error_line_set(error, ERR_IO, "the L1 node does not answer");
    if (reading->stage == READING_SEARCH && reply->code != 200)
        return take_missing_header(reading, error);
    if (reading->stage == READING_ENTRIES && reply->code == 404) return ask_why_absent(reading);
    if (reading->stage == READING_ABSENCE) return take_absence(reading, reply, error);
    if (reply->code != 200 && reply->code != 404)
        return error_line_set(error, ERR_IO, "GET %s: status %d: expected 200", reading->path,
                              reply->code);
    if (reading->stage <= READING_SEARCH) return take_header(reading, reply->json, error);
    if (reading->stage == READING_ENTRIES) return take_entries(reading, reply->json, error);
    if (reading->stage == READING_BOND) return take_bond(reading, reply, error);
    return take_bonds(reading, reply->json, error);
}
