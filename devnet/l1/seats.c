#include "devnet/l1/seats.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "common/file.h"
#include "common/json_hex.h"
#include "devnet/l1/rpc_state.h"

/* Every other address is a contract of seats that names these bonds. */
#define BONDS    "KT18amZmM5W7qDWVt2pH6uj7sCEd3kbzLrHT"
#define OWNER    "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
#define NOTICE_S "31536000"

/* The Unix time of level 0. */
#define GENESIS_S 1700000000u

/* The file is MAGIC, and for each change: level u32 | key 32 | entry | mutez u64, little-endian. */
#define MAGIC        "DSNBONDS\1"
#define MAGIC_BYTES  (sizeof MAGIC - 1)
#define CHANGE_BYTES (4 + sizeof(struct public_key) + ENTRY_BYTES + 8)
#define CHANGES_MAX  4096u

struct seats {
    char *path;
    struct digest network;
    size_t len;
    uint8_t file[MAGIC_BYTES + CHANGES_MAX * CHANGE_BYTES];
};

static uint32_t level_now(void)
{
    return (uint32_t)u64_minus(clock_wall_ms() / 1000, GENESIS_S);
}

/* The bonds in a block, sorted by key as in a Michelson map. False if there ever were more than the contract holds. */
static bool replay(struct election_snapshot *ret, const struct seats *seats, uint32_t level)
{
    struct reader reader = reader_make(seats->file + MAGIC_BYTES, seats->len - MAGIC_BYTES);
    struct election_bid *bids = ret->bids, bid;
    struct public_key key;

    ret->count = 0;
    while (!reader_done(&reader) && reader_u32(&reader) <= level) {
        uint32_t at = 0;

        reader_copy(&reader, key.bytes, sizeof key);
        entry_decode(&bid.entry, &reader, &key);
        bid.mutez = reader_u64(&reader);
        while (at < ret->count && memcmp(&bids[at].entry.key, &key, sizeof key) < 0)
            at++;
        if (at < ret->count && memcmp(&bids[at].entry.key, &key, sizeof key) == 0)
            memmove(bids + at, bids + at + 1, (--ret->count - at) * sizeof bid);
        if (bid.mutez == 0) continue;
        if (ret->count == LINE_BIDS_MAX) return false;
        memmove(bids + at + 1, bids + at, (ret->count++ - at) * sizeof bid);
        bids[at] = bid;
    }
    return true;
}

static json_t *prim(const char *name, json_t *arguments)
{
    return json_pack("{s:s, s:o*}", "prim", name, "args", arguments);
}

#define PAIR(...) prim("Pair", json_pack(__VA_ARGS__))

static json_t *amount_json(const struct election_bid *bid)
{
    return json_pack("{s:o}", "int", json_sprintf("%llu", (unsigned long long)bid->mutez));
}

static json_t *storage_json(const struct seats *seats,
                            const struct election_snapshot *state,
                            const char *contract)
{
    uint8_t hash[L1_HASH_BYTES], entry[ENTRY_BYTES];

    if (base58_decode(hash, BASE58_CONTRACT, contract) != OK) return NULL;
    json_t *ticket = PAIR("[{s:s}, o, {s:s}]", "string", contract, prim("Unit", NULL), "int", "1");
    json_t *started = prim("Some", json_pack("[o]", ticket));
    if (strcmp(contract, BONDS) == 0)
        return PAIR("[{s:o}, {s:s}, {s:s}, o]", "bytes",
                    json_hex(&seats->network, sizeof seats->network), "int", NOTICE_S, "int", "0",
                    started);
    json_t *map = json_array();
    for (const struct election_bid *bid = state->bids; bid < state->bids + state->count; bid++) {
        struct writer writer = writer_make(entry, sizeof entry);

        entry_encode(&writer, &bid->entry);
        json_t *key = json_hex(&bid->entry.key, sizeof bid->entry.key);
        json_t *value =
            PAIR("[o, {s:o}]", amount_json(bid), "bytes", json_hex(entry, sizeof entry));
        json_array_append_new(map, prim("Elt", json_pack("[{s:o}, o]", "bytes", key, value)));
    }
    return PAIR("[{s:s}, o, o]", "string", BONDS, map, started);
}

static json_t *bond_json(const struct election_snapshot *state, const char *expression)
{
    static const uint8_t packed[] = {5, 10, 0, 0, 0, 32}; /* what PACK writes before 32 bytes */
    struct digest wanted, hash;

    if (base58_decode(wanted.bytes, BASE58_EXPRESSION, expression) != OK) return NULL;
    for (const struct election_bid *bid = state->bids; bid < state->bids + state->count; bid++) {
        const struct bytes key = {bid->entry.key.bytes, sizeof bid->entry.key};

        crypto_hash(&hash, (struct bytes[]){{packed, sizeof packed}, key}, 2);
        if (digest_equal(&hash, &wanted))
            return PAIR("[{s:s}, o, o]", "string", OWNER, amount_json(bid), prim("None", NULL));
    }
    return NULL;
}

/* A block's hash begins with its level. */
static json_t *header_json(uint64_t level)
{
    const time_t seconds = (time_t)(GENESIS_S + level);
    struct digest hash = {{0}};
    char text[32];

    memcpy(hash.bytes, &level, sizeof level);
    (void)strftime(text, sizeof text, "%FT%TZ", gmtime_r(&seconds, &(struct tm){0}));
    return json_pack("{s:o, s:I, s:s}", "hash", rpc_hash(BASE58_BLOCK, &hash), "level",
                     (json_int_t)level, "timestamp", text);
}

/* NULL: not found. This chain has no reorgs, so head~2 is the block of this second. */
static json_t *find(const struct seats *seats, const struct http_request *request)
{
    char block[RPC_PART_BYTES], kind[RPC_PART_BYTES], name[RPC_PART_BYTES];
    struct election_snapshot state;
    struct digest hash;
    uint64_t level = level_now();

    rpc_part(block, request, 4);
    rpc_part(kind, request, 6);
    if (base58_decode(hash.bytes, BASE58_BLOCK, block) == OK)
        memcpy(&level, hash.bytes, sizeof level);
    else if (strcmp(block, "head~2") != 0 && !text_read_decimal(&level, text_view(block), 0))
        return NULL;
    if (level > level_now()) return NULL;
    if (kind[0] == '\0') return header_json(level);
    const bool is_bond = strcmp(kind, "big_maps") == 0;
    rpc_part(name, request, is_bond ? 8 : 7);
    CHECK(replay(&state, seats, (uint32_t)level));
    return is_bond ? bond_json(&state, name) : storage_json(seats, &state, name);
}

void seats_get(const struct seats *seats, struct http_request *request)
{
    json_t *json = find(seats, request);

    if (json == NULL)
        http_fail(request, 404, "not_found", "no such block, contract or bond");
    else
        http_reply_json(request, 200, json);
}

static enum status append(struct seats *seats, json_t *body, struct error_line *error)
{
    struct writer writer = writer_make(seats->file + seats->len, sizeof seats->file - seats->len);
    uint8_t key[sizeof(struct public_key)], entry[ENTRY_BYTES] = {0};
    const char *key_hex, *entry_hex = "";
    struct election_snapshot state;
    json_int_t mutez;

    if (json_unpack(body, "{s:s, s?s, s:I !}", "key", &key_hex, "entry", &entry_hex, "mutez",
                    &mutez) != 0 ||
        mutez < 0 || !text_hex_decode(key, sizeof key, text_view(key_hex)) ||
        (mutez > 0 && !text_hex_decode(entry, sizeof entry, text_view(entry_hex))))
        return error_line_set(
            error, ERR_CONFIG,
            "body: expected key (32 bytes in hex), entry (%u bytes in hex) and mutez (0 or more)",
            ENTRY_BYTES);
    if (seats->len == sizeof seats->file)
        return error_line_set(error, ERR_FULL, "this local L1 keeps at most %u changes of bonds",
                              CHANGES_MAX);
    writer_u32(&writer, level_now() + 1);
    writer_copy(&writer, key, sizeof key);
    writer_copy(&writer, entry, sizeof entry);
    writer_u64(&writer, (uint64_t)mutez);
    seats->len += CHANGE_BYTES;
    const enum status status =
        replay(&state, seats, UINT32_MAX)
            ? file_replace(seats->path, (struct bytes){seats->file, seats->len}, error)
            : error_line_set(error, ERR_FULL, "%u keys have a bond; first set one to 0 mutez",
                             LINE_BIDS_MAX);
    if (status != OK) seats->len -= CHANGE_BYTES;
    return status;
}

void seats_post(struct seats *seats, struct http_request *request)
{
    struct error_line error;
    json_t *body = text_json_parse(request->body, 0, "body", &error);

    if (body != NULL && append(seats, body, &error) == OK)
        http_reply_json(request, 200, json_object());
    else
        http_fail(request, 400, "refused", "%s", error.text);
    json_decref(body);
}

enum status seats_open(struct seats **ret,
                       const char *committee_path,
                       const struct digest *network,
                       struct error_line *error)
{
    struct seats *seats = calloc(1, sizeof *seats);
    struct election_snapshot state;

    CHECK(seats != NULL && asprintf(&seats->path, "%s.bonds", committee_path) > 0);
    seats->network = *network;
    if (!file_read(seats->file, &seats->len, sizeof seats->file, seats->path) && errno == ENOENT) {
        seats->len = MAGIC_BYTES;
        memcpy(seats->file, MAGIC, MAGIC_BYTES);
    }
    if (memcmp(seats->file, MAGIC, MAGIC_BYTES) != 0 || seats->len % CHANGE_BYTES != MAGIC_BYTES ||
        !replay(&state, seats, UINT32_MAX)) {
        (void)error_line_set(
            error, ERR_CONFIG,
            "%s: expected a readable file of simulated bonds, version 1; delete it to drop them",
            seats->path);
        seats_close(seats);
        return ERR_CONFIG;
    }
    *ret = seats;
    return OK;
}

void seats_close(struct seats *seats)
{
    if (seats != NULL) free(seats->path);
    free(seats);
}
