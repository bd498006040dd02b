/* What a candidate stores in the L1 contract, under the signing key for which it has a bond:
 *
 *   entry   network key 32 | IP address 16 | first port u16 | signature 64
 *
 * The network key signs the digest of `contract 20 | signing key 32 | the entry's first 50 bytes`, so that no rival can
 * claim that key. Anybody can write an entry, and members dial its address, so the address must be a public one. */
#ifndef COMMON_ELECTION_ENTRY_H
#define COMMON_ELECTION_ENTRY_H

#include "common/election/terms.h"

#define SCOPE_ENTRY ((enum crypto_scope)20)
#define ENTRY_BYTES 114u

/* A member has five ports in a row, in the order of the committee file. Lower ones belong to other services. */
#define ENTRY_PORT_MIN 1024u
#define ENTRY_PORT_MAX (UINT16_MAX - 4u)

struct election_entry {
    struct public_key key; /* not part of the encoding */
    struct public_key network_key;
    uint8_t ip[16]; /* IPv6, or IPv4 within ::ffff:0:0/96 */
    uint16_t port;
    struct signature signature;
};

void entry_encode(struct writer *writer, const struct election_entry *entry);
void entry_decode(struct election_entry *ret, struct reader *reader, const struct public_key *key);

void entry_sign(struct election_entry *entry,
                const struct election_terms *terms,
                const struct secret_key *network_key);
bool entry_is_signed(const struct election_entry *entry, const struct election_terms *terms);

/* False unless the host is a numeric address. It asks no resolver. */
bool entry_set_address(struct election_entry *entry, const struct address *first);

/* Whether its keys and its address may be in a committee file. ERR_CONFIG with a line. */
enum status entry_check(const struct election_entry *entry,
                        const struct election_terms *terms,
                        struct error_line *error);

/* Its name and addresses as a member. The entry must have passed entry_check. */
void entry_describe(struct authority_entry *ret, const struct election_entry *entry);

#endif
