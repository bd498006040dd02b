/* The certificate authorities that a client trusts without --tls-ca.
 *
 *     bundles       CURL_CA_BUNDLE, else SSL_CERT_FILE, else those in /etc/ssl/certs
 *     directories   SSL_CERT_DIR unless CURL_CA_BUNDLE is set, else /etc/ssl/certs
 *
 * The paths that libcurl and OpenSSL were compiled with do not serve. In a conda environment they name its own bundle,
 * and in the relocatable archive a directory of the build machine. */
#ifndef COMMON_ACCESS_SYSTEM_ROOTS_H
#define COMMON_ACCESS_SYSTEM_ROOTS_H

#include <limits.h>
#include <stdbool.h>

struct system_roots {
    const char *bundles[3];  /* PEM files, up to a NULL */
    const char *directories; /* with files named by hash, separated by colons */
    bool is_bundle_named;    /* by a variable; otherwise a bundle may be absent */
    bool are_directories_named;
};

/* Valid until the environment changes. */
struct system_roots system_roots_get(void);

/* The same authorities as PEM text for gRPC, which cannot search a directory. The caller frees it. gRPC's own variable
 * GRPC_DEFAULT_SSL_ROOTS_FILE_PATH replaces /etc/ssl/certs.
 *
 * NULL if no variable of curl changes them. gRPC then finds the distribution's bundle and parses it once, whereas it may parse
 * a text for each channel. */
char *system_roots_for_grpc(void);

#endif
