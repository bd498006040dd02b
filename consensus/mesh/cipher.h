/* AES-128-GCM for the mesh's TLS out of intel-ipsec-mb, as a provider of OpenSSL.
 *
 * Each byte of payload is encrypted once for every other member, and decrypted there. OpenSSL 3.0 does that with one
 * block in a register, intel-ipsec-mb with four where the processor can (VAES). Handshake, records and the bytes on the
 * wire stay OpenSSL's, so members with and without it do not notice each other. */
#ifndef CONSENSUS_MESH_CIPHER_H
#define CONSENSUS_MESH_CIPHER_H

#include <openssl/types.h>

#define MESH_CIPHER_PROVIDER "ipsec-mb"

/* The property query that prefers it. */
#define MESH_CIPHER_QUERY "?provider=" MESH_CIPHER_PROVIDER

/* A library context with this provider beside the default one; it lives as long as the process. NULL, which is OpenSSL's
 * own context, in a build without the library and on a processor without AES instructions. From any thread. */
OSSL_LIB_CTX *mesh_cipher_library(void);

#endif
