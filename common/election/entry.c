#include "common/election/entry.h"

#include <arpa/inet.h>
#include <stdio.h>

static const uint8_t ip4_prefix[12] = {[10] = 0xff, [11] = 0xff};

enum reach { REACH_NONE, REACH_LOCAL, REACH_PUBLIC };

struct ip_range {
    uint8_t prefix[16];
    uint8_t bits;
    enum reach reach;
};

/* In each table the first match decides, and the last row matches all. Members must agree on the tables, so another
 * range needs another version of the terms. */
static const struct ip_range ip4_ranges[] = {
    {{0}, 8, REACH_NONE},
    {{10}, 8, REACH_LOCAL},
    {{100, 64}, 10, REACH_NONE}, /* carriers' NAT */
    {{127}, 8, REACH_LOCAL},
    {{168, 63, 129, 16}, 32, REACH_NONE}, /* the host of an Azure machine */
    {{169, 254}, 16, REACH_NONE},         /* link-local, with clouds' metadata services */
    {{172, 16}, 12, REACH_LOCAL},
    {{192, 0, 0}, 24, REACH_NONE},   /* protocol assignments */
    {{192, 0, 2}, 24, REACH_NONE},   /* documentation */
    {{192, 88, 99}, 24, REACH_NONE}, /* 6to4 relays */
    {{192, 168}, 16, REACH_LOCAL},
    {{198, 18}, 15, REACH_NONE},      /* benchmarks */
    {{198, 51, 100}, 24, REACH_NONE}, /* documentation */
    {{203, 0, 113}, 24, REACH_NONE},  /* documentation */
    {{224}, 3, REACH_NONE},           /* multicast, reserved and broadcast */
    {{0}, 0, REACH_PUBLIC},
};

/* The prefixes of NAT64 and of IPv4-compatible addresses are outside 2000::/3. */
static const struct ip_range ip6_ranges[] = {
    {{0x20, 0x01}, 23, REACH_NONE},             /* protocol assignments, with Teredo */
    {{0x20, 0x01, 0x0d, 0xb8}, 32, REACH_NONE}, /* documentation */
    {{0x20, 0x02}, 16, REACH_NONE},             /* 6to4 */
    {{0x3f, 0xff}, 20, REACH_NONE},             /* documentation */
    {{0x20}, 3, REACH_PUBLIC},
    {{[15] = 1}, 128, REACH_LOCAL},
    {{0}, 0, REACH_NONE},
};

static void write_signed_part(struct writer *writer, const struct election_entry *entry)
{
    writer_copy(writer, &entry->network_key, sizeof entry->network_key);
    writer_copy(writer, entry->ip, sizeof entry->ip);
    writer_u16(writer, entry->port);
}

void entry_encode(struct writer *writer, const struct election_entry *entry)
{
    write_signed_part(writer, entry);
    writer_copy(writer, &entry->signature, sizeof entry->signature);
}

void entry_decode(struct election_entry *ret, struct reader *reader, const struct public_key *key)
{
    ret->key = *key;
    reader_copy(reader, &ret->network_key, sizeof ret->network_key);
    reader_copy(reader, ret->ip, sizeof ret->ip);
    ret->port = reader_u16(reader);
    reader_copy(reader, &ret->signature, sizeof ret->signature);
}

static struct digest signed_digest(const struct election_entry *entry,
                                   const struct election_terms *terms)
{
    uint8_t memory[sizeof terms->contract + sizeof entry->key + ENTRY_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    struct digest digest;

    writer_copy(&writer, terms->contract, sizeof terms->contract);
    writer_copy(&writer, &entry->key, sizeof entry->key);
    write_signed_part(&writer, entry);
    crypto_hash_one(&digest, memory, writer.len);
    return digest;
}

void entry_sign(struct election_entry *entry,
                const struct election_terms *terms,
                const struct secret_key *network_key)
{
    const struct digest digest = signed_digest(entry, terms);

    crypto_sign(&entry->signature, SCOPE_ENTRY, &digest, network_key);
}

bool entry_is_signed(const struct election_entry *entry, const struct election_terms *terms)
{
    const struct digest digest = signed_digest(entry, terms);

    return crypto_verify(SCOPE_ENTRY, &digest, &entry->network_key, &entry->signature);
}

bool entry_set_address(struct election_entry *entry, const struct address *first)
{
    uint8_t ip[16];

    memcpy(ip, ip4_prefix, sizeof ip4_prefix);
    if (inet_pton(AF_INET, first->host, ip + sizeof ip4_prefix) != 1 &&
        inet_pton(AF_INET6, first->host, ip) != 1)
        return false;
    memcpy(entry->ip, ip, sizeof ip);
    entry->port = first->port;
    return true;
}

static bool is_ip4(const uint8_t ip[16])
{
    return memcmp(ip, ip4_prefix, sizeof ip4_prefix) == 0;
}

static bool is_within(const struct ip_range *range, const uint8_t *ip)
{
    for (uint32_t bit = 0; bit < range->bits; bit++)
        if ((ip[bit / 8] ^ range->prefix[bit / 8]) & (0x80u >> bit % 8)) return false;
    return true;
}

static enum reach look_up(const struct ip_range *ranges, const uint8_t *ip)
{
    while (!is_within(ranges, ip))
        ranges++;
    return ranges->reach;
}

static enum reach reach_of(const uint8_t ip[16])
{
    if (is_ip4(ip)) return look_up(ip4_ranges, ip + sizeof ip4_prefix);
    /* ISATAP puts an IPv4 address behind these bytes, under any prefix. */
    if ((ip[8] & 0xfc) == 0 && memcmp(ip + 9, "\x00\x5e\xfe", 3) == 0) return REACH_NONE;
    return look_up(ip6_ranges, ip);
}

/* Members must write equal files, and C libraries differ in how inet_ntop shortens IPv6. */
static struct address address_of(const struct election_entry *entry)
{
    struct address address = {.port = entry->port};
    const uint8_t *ip = entry->ip;

    if (is_ip4(ip))
        snprintf(address.host, sizeof address.host, "%u.%u.%u.%u", ip[12], ip[13], ip[14], ip[15]);
    else
        for (size_t i = 0, len = 0; i < sizeof entry->ip; i += 2)
            len += (size_t)snprintf(address.host + len, sizeof address.host - len,
                                    i > 0 ? ":%x" : "%x", ip[i] * 256u + ip[i + 1]);
    return address;
}

enum status entry_check(const struct election_entry *entry,
                        const struct election_terms *terms,
                        struct error_line *error)
{
    if (reach_of(entry->ip) < (terms->is_local ? REACH_LOCAL : REACH_PUBLIC)) {
        const struct address address = address_of(entry);

        return error_line_set(error, ERR_CONFIG,
                              "entry: address %s: expected a public%s unicast address",
                              address.host, terms->is_local ? ", private or loopback" : "");
    }
    if (entry->port < ENTRY_PORT_MIN || entry->port > ENTRY_PORT_MAX)
        return error_line_set(error, ERR_CONFIG, "entry: port %u: expected %u..%u", entry->port,
                              ENTRY_PORT_MIN, ENTRY_PORT_MAX);
    /* A valid signature does not imply this, and no program reads a committee file with any other key. */
    if (!crypto_key_is_valid(&entry->key) || !crypto_key_is_valid(&entry->network_key) ||
        memcmp(&entry->key, &entry->network_key, sizeof entry->key) == 0)
        return error_line_set(error, ERR_CONFIG,
                              "entry: expected two different Ed25519 public keys");
    return OK;
}

void entry_describe(struct authority_entry *ret, const struct election_entry *entry)
{
    struct address *ports[] = {&ret->primary, &ret->exporter, &ret->transactions, &ret->worker,
                               &ret->http};
    struct address address = address_of(entry);

    CHECK(entry->port <= ENTRY_PORT_MAX);
    *ret = (struct authority_entry){.has_offline_key = false};
    terms_seat_name(ret->name, &entry->key);
    for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++, address.port++)
        *ports[i] = address;
}
