/* The TLS identity that a committee file vouches for. A member's network key is the only authority of its certificates.
 *
 * The certificate that a member shows has a fresh P-256 key, so its proxy never holds the network key. A client makes the
 * authority's certificate from the public key alone: TLS libraries do not check the signature of one that they trust. */
#ifndef COMMON_ACCESS_MEMBER_CERTIFICATE_H
#define COMMON_ACCESS_MEMBER_CERTIFICATE_H

#include "common/access/tls_files.h"
#include "common/format/format.h"

/* Every such certificate has this name. A client asks for it, which selects it from the member's certificates. */
#define MEMBER_TLS_NAME            "member.dsn.invalid"

#define MEMBER_AUTHORITY_BYTES_MAX 704u

/* The authority's certificate, in PEM. */
void member_certificate_authority(char ret[MEMBER_AUTHORITY_BYTES_MAX],
                                  const struct public_key *network_key);

/* `host` is a further name or an IP address, for clients that check their URL's; NULL: none. For tls_identity_free. */
struct tls_identity *member_certificate_issue(const uint8_t network_seed[KEY_SEED_BYTES],
                                              const char *host);

#endif
