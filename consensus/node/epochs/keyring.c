#include "consensus/node/epochs/keyring.h"

#include <limits.h>
#include <unistd.h>

#include "common/log.h"
#include "consensus/signer/signer.h"

enum status keyring_read(struct keyring_key *ret, const char *path, struct error_line *error)
{
    char found[PATH_MAX];
    const enum status status =
        key_file_read(ret->seed, key_file_or_heir(found, sizeof found, path), error);

    ret->path = path;
    if (status == OK) crypto_key_pair(&ret->key, &(struct secret_key){{0}}, ret->seed);
    if (status == OK && signer_is_key_bonded(path, &ret->key))
        return error_line_set(error, ERR_CONFIG,
                              "%s: is bonded, so only dsn-signer may use it; pass --signer", found);
    return status;
}

static bool find_key(struct keyring_key *ret,
                     const struct keyring_key *first,
                     const struct public_key *key)
{
    struct error_line error;
    char path[PATH_MAX];

    *ret = *first;
    key_file_beside(path, sizeof path, first->path, key);
    if (access(path, F_OK) == 0 && keyring_read(ret, path, &error) != OK)
        log_warn("keys: %s", error.text);
    ret->path = NULL;
    return memcmp(&ret->key, key, sizeof *key) == 0;
}

bool keyring_network_seed(const struct keyring *keyring,
                          uint8_t ret_seed[KEY_SEED_BYTES],
                          const struct public_key *key)
{
    struct keyring_key found;
    const bool has = find_key(&found, &keyring->network, key);

    if (has) memcpy(ret_seed, found.seed, KEY_SEED_BYTES);
    explicit_bzero(&found, sizeof found);
    return has;
}

/* core_options.has_signer */
static void make_stand_in(struct seat *seat, const struct public_key *key)
{
    struct digest secret;

    crypto_hash_one(&secret, seat->network_seed, KEY_SEED_BYTES);
    memcpy(seat->key.bytes, secret.bytes, KEY_SEED_BYTES);
    memcpy(seat->key.bytes + KEY_SEED_BYTES, key->bytes, sizeof key->bytes);
}

bool keyring_has(const struct keyring *keyring, struct seat *ret_seat, const struct member *member)
{
    struct keyring found;
    const bool has =
        find_key(&found.network, &keyring->network, &member->network_key) &&
        (keyring->signer != NULL || find_key(&found.signing, &keyring->signing, &member->key));

    if (has && ret_seat != NULL) {
        memcpy(ret_seat->network_seed, found.network.seed, KEY_SEED_BYTES);
        if (keyring->signer != NULL)
            make_stand_in(ret_seat, &member->key);
        else
            crypto_key_pair(&found.signing.key, &ret_seat->key, found.signing.seed);
    }
    explicit_bzero(&found, sizeof found);
    return has;
}

bool keyring_find(const struct keyring *keyring,
                  struct seat *ret_seat,
                  const struct committee_file *file,
                  const char *name)
{
    for (authority_t i = 0; i < file->committee.count; i++) {
        if (name != NULL && strcmp(name, file->entries[i].name) != 0) continue;
        if (!keyring_has(keyring, ret_seat, &file->committee.members[i])) continue;
        if (ret_seat != NULL) ret_seat->self = i;
        return true;
    }
    return false;
}
