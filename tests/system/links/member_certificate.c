/* In place of common/access/member_certificate.c: a certificate and its authority are both the network key in hex. */
#include "common/access/member_certificate.h"

#include <stdlib.h>

void member_certificate_authority(char ret[MEMBER_AUTHORITY_BYTES_MAX],
                                  const struct public_key *network_key)
{
    hex_encode(ret, network_key, sizeof *network_key);
}

struct tls_identity *member_certificate_issue(const uint8_t network_seed[KEY_SEED_BYTES],
                                              const char *host)
{
    struct tls_identity *identity = malloc(sizeof *identity);
    struct public_key key;

    (void)host;
    CHECK(identity != NULL);
    *identity = (struct tls_identity){malloc(MEMBER_AUTHORITY_BYTES_MAX), strdup("")};
    CHECK(identity->certificate != NULL && identity->key != NULL);
    crypto_key_pair(&key, &(struct secret_key){{0}}, network_seed);
    member_certificate_authority(identity->certificate, &key);
    return identity;
}
