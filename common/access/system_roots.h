/* The certificate authorities that a client trusts without --tls-ca: those of the system's curl.
 *
 *     bundle        CURL_CA_BUNDLE, else SSL_CERT_FILE, else the distribution's
 *     directories   SSL_CERT_DIR unless CURL_CA_BUNDLE is set, else the distribution's
 *
 * The paths that libcurl and OpenSSL were compiled with do not serve. In a conda environment they name its own bundle,
 * and in the relocatable archive a directory of the build machine. */
#ifndef COMMON_ACCESS_SYSTEM_ROOTS_H
#define COMMON_ACCESS_SYSTEM_ROOTS_H

#include <limits.h>
#include <stdbool.h>

struct system_roots {
    char bundle[PATH_MAX];      /* a PEM file; "": none */
    char directories[PATH_MAX]; /* with files named by hash, separated by colons; "": none */
    bool is_bundle_named;       /* by a variable */
    bool are_directories_named;
};

/* `root` precedes the distributions' paths. It is "" except in tests. */
void system_roots_find(struct system_roots *ret, const char *root);

/* The same authorities as PEM text, which the caller frees. */
char *system_roots_text(const struct system_roots *roots);

/* That text for gRPC, which cannot search a directory. gRPC's own variable
 * GRPC_DEFAULT_SSL_ROOTS_FILE_PATH replaces the distribution's files.
 *
 * NULL if gRPC finds the same by itself. It then parses them once, whereas it may parse a text for each channel. */
char *system_roots_for_grpc(const struct system_roots *roots);

#endif
