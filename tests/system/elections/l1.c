/* The routes of a Tezos node that a member reads. A block's hash is its level, with letters for digits. */
#include <stdlib.h>

#include "common/http/http.h"
#include "tests/system/elections/elections.h"

#define BONDS  "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"
#define BLOCKS "/chains/main/blocks/"
#define RECORD "{s:s, s:[o, o, o]}"

uint64_t l1_level(void)
{
    return sim_clock_us(CLOCK_REALTIME) / SIM_SECOND;
}

uint64_t l1_bond_tez(const struct bidder *bidder, uint64_t level)
{
    return bidder->bid_level <= level && level < bidder->notice_level ? bidder->tez : 0;
}

static bool has_fault(const uint64_t *ends, enum l1_fault fault)
{
    return sim_now() < ends[fault];
}

static json_t *atom(const char *kind, const char *value)
{
    return json_pack("{s:s}", kind, value);
}

static json_t *bytes_json(const void *data, size_t len)
{
    char hex[2 * ENTRY_BYTES + 1];

    hex_encode(hex, data, len);
    return atom("bytes", hex);
}

static json_t *started(const char *contract)
{
    return json_pack("{s:s, s:[" RECORD "]}", "prim", "Some", "args", "prim", "Pair", "args",
                     atom("string", contract), atom("prim", "Unit"), atom("int", "1"));
}

static void get_header(void *context, struct http_request *request)
{
    const char *block = request->path + strlen(BLOCKS);
    const time_t level = block[0] == 'h' ? (time_t)l1_level() - 2 : strtol(block, NULL, 10);
    char hash[32], timestamp[64];

    (void)context;
    (void)snprintf(hash, sizeof hash, "%ld", (long)level);
    for (char *digit = hash; *digit != '\0'; digit++)
        *digit = (char)(*digit - '0' + 'a');
    (void)strftime(timestamp, sizeof timestamp, "%Y-%m-%dT%H:%M:%SZ",
                   gmtime_r(&level, &(struct tm){0}));
    http_reply_json(request, 200,
                    json_pack("{s:s, s:I, s:s}", "hash", hash, "level", (json_int_t)level,
                              "timestamp", timestamp));
}

static uint64_t level_of(const struct http_request *request)
{
    uint64_t level = 0;

    for (const char *letter = request->path + strlen(BLOCKS); *letter != '/'; letter++)
        level = 10 * level + (uint64_t)(*letter - 'a');
    return level;
}

static json_t *entries_json(uint64_t level)
{
    json_t *entries = json_array();

    for (const struct bidder *bidder = election.bidders; bidder < election.bidders + MACHINES_MAX;
         bidder++) {
        uint8_t entry[ENTRY_BYTES];
        struct writer writer = writer_make(entry, sizeof entry);

        if (bidder->tez == 0 || level < bidder->bid_level) continue;
        entry_encode(&writer, &bidder->entry);
        json_array_append_new(
            entries, json_pack("{s:s, s:[o, {s:s, s:[o, o]}]}", "prim", "Elt", "args",
                               bytes_json(&bidder->entry.key, sizeof bidder->entry.key), "prim",
                               "Pair", "args", atom("int", "1"), bytes_json(entry, sizeof entry)));
    }
    return entries;
}

static void get_storage(void *context, struct http_request *request)
{
    char seats[BASE58_TEXT_MAX];

    (void)context;
    base58_encode(seats, BASE58_CONTRACT, election.terms.contract);
    http_reply_json(
        request, 200,
        strstr(request->path, BONDS) != NULL
            ? json_pack("[o, o, o, o]",
                        bytes_json(&world.first_committee.digest, sizeof(struct digest)),
                        atom("int", "2592000"), atom("int", "7"), started(BONDS))
            : json_pack(RECORD, "prim", "Pair", "args", atom("string", BONDS),
                        entries_json(level_of(request)), started(seats)));
}

static bool is_asked(const struct bidder *bidder, const char *path)
{
    static const uint8_t prefix[] = {5, 10, 0, 0, 0, 32};
    char expression[BASE58_TEXT_MAX];
    struct digest digest;

    crypto_hash(&digest, (struct bytes[]){{prefix, sizeof prefix}, {bidder->entry.key.bytes, 32}},
                2);
    base58_encode(expression, BASE58_EXPRESSION, digest.bytes);
    return strstr(path, expression) != NULL;
}

/* A false node shows large bonds for those that have too little, and none for the others. */
static void get_bond(void *context, struct http_request *request)
{
    uint64_t tez = 0;

    for (uint32_t i = 0; i < machines_count; i++)
        if (is_asked(&election.bidders[i], request->path))
            tez = l1_bond_tez(&election.bidders[i], level_of(request));
    if (has_fault(context, L1_FALSE)) tez = tez < ELECTION_MINIMUM_TEZ ? 1000000 : 0;
    if (tez == 0)
        http_fail(request, 404, "not_found", "no bond");
    else
        http_reply_json(request, 200,
                        json_pack(RECORD, "prim", "Pair", "args", atom("string", BONDS),
                                  atom("int", text("%" PRIu64 "000000", tez)),
                                  atom("prim", "None")));
}

static bool refuse_or_delay(void *context, struct http_request *request)
{
    const bool is_down = election.is_l1_stopped || has_fault(context, L1_DOWN);

    if (has_fault(context, L1_SLOW)) sim_sleep(400 * SIM_MS);
    if (is_down) http_fail(request, 502, "down", "the L1 node is down");
    return is_down;
}

void l1_start(void)
{
    static const struct http_route routes[] = {
        {"GET", BLOCKS "*/header", get_header, 0, ""},
        {"GET", BLOCKS "*/context/contracts/*/storage", get_storage, 0, ""},
        {"GET", BLOCKS "*/context/big_maps/7/*", get_bond, 0, ""},
    };

    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        const struct address address = {WORLD_ADDRESS, (uint16_t)(L1_PORT_BASE + i)};
        const struct http_server_options options = {.routes = routes,
                                                    .routes_count =
                                                        sizeof routes / sizeof routes[0],
                                                    .context = election.l1_faults_end[i],
                                                    .intercept = refuse_or_delay};
        struct http_server *server;
        struct error_line error;

        CHECK(http_server_open(&server, &address, &options, &error) == OK);
    }
}
