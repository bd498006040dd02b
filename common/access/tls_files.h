/* TLS from PEM files: a server's certificate chain with its key, and what a client trusts.
 *
 * Servers speak TLS 1.2 and later and ask clients for no certificate (tokens and keys say who they
 * are); clients check the chain and the name or address they connected to. */
#ifndef COMMON_ACCESS_TLS_FILES_H
#define COMMON_ACCESS_TLS_FILES_H

#include "common/config/config.h"

struct gnutls_pcert_st;
struct gnutls_privkey_st;

#define TLS_FILE_BYTES_MAX (1024u * 1024u)

/* A server's identity, as PEM texts that end with a 0; does not change. */
struct tls_identity {
    char *certificate;
    char *key;
};

/* Reads both files; the key's must be a secret's (secret_file_check). ERR_IO, ERR_CONFIG or ERR_MALFORMED with a line,
 * also when the key is not that of the certificate. */
enum status tls_identity_load(struct tls_identity **ret_identity,
                              const char *certificate_file,
                              const char *key_file,
                              struct error_line *error);

/* Wipes the key. NULL is fine. */
void tls_identity_free(struct tls_identity *identity);

/* The identity that a server shows, which may change while it runs. From any thread. */
struct tls_holder;
struct tls_holder *tls_holder_new(const struct tls_identity *identity);
void tls_holder_set(struct tls_holder *holder, const struct tls_identity *identity);
void tls_holder_free(struct tls_holder *holder); /* NULL is fine */

/* For a handshake of GnuTLS, which frees them: the certificates, as an array, and the key. False when they are not to
 * its taste. */
bool tls_holder_give(struct tls_holder *holder,
                     struct gnutls_pcert_st **ret_certificates,
                     unsigned *ret_count,
                     struct gnutls_privkey_st **ret_key);

/* What a client trusts; does not change. */
struct tls_roots {
    char *text;       /* PEM; NULL: the system's (system_roots.h) */
    const char *name; /* not owned; to ask for and to check in place of the URL's host, or NULL */
};

/* `file` is a PEM file of certificates; NULL or "": the system's. */
enum status tls_roots_load(struct tls_roots **ret_roots,
                           const char *file,
                           struct error_line *error);
struct tls_roots *tls_roots_copy(const struct tls_roots *roots);
void tls_roots_free(struct tls_roots *roots); /* NULL is fine */

#endif
