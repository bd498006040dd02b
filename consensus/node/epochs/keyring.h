/* A node's keys: the two that it was started with, and those that replace them, which lie beside them (key_file_beside)
 * and are looked for when a committee names them. */
#ifndef CONSENSUS_NODE_EPOCHS_KEYRING_H
#define CONSENSUS_NODE_EPOCHS_KEYRING_H

#include "common/config/config.h"
#include "common/membership/membership.h"

struct keyring_key {
    const char *path;
    struct public_key key;
    uint8_t seed[KEY_SEED_BYTES];
};

struct keyring {
    struct keyring_key signing;
    struct keyring_key network;
    /* Its socket, or NULL. With one `signing` has no seed, and the network key alone says which seat is ours: that must not
     * depend on whether the signer answers just now. */
    const char *signer;
    uint64_t signer_timeout_us;
};

/* A place in one committee, and its secrets. */
struct seat {
    authority_t self;
    struct secret_key key;
    uint8_t network_seed[KEY_SEED_BYTES];
};

/* From key_file_or_heir. Errors of key_file_read. */
enum status keyring_read(struct keyring_key *ret, const char *path, struct error_line *error);

/* False when that network key is not here. */
bool keyring_network_seed(const struct keyring *keyring,
                          uint8_t ret_seed[KEY_SEED_BYTES],
                          const struct public_key *key);

/* True when both keys of the member are here. `ret_seat` may be NULL. */
bool keyring_has(const struct keyring *keyring, struct seat *ret_seat, const struct member *member);

/* The same of the member of that name; NULL: of any. Keys alone do not say which seat is ours: a member may call any public
 * key its own, also one that we had, or are about to have. */
bool keyring_find(const struct keyring *keyring,
                  struct seat *ret_seat,
                  const struct committee_file *file,
                  const char *name);

#endif
