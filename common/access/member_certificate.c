#include "common/access/member_certificate.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

/* Several authorities in one file need distinct names. */
static X509_NAME *authority_name(const struct public_key *network_key)
{
    X509_NAME *name = X509_NAME_new();
    char hex[2 * sizeof *network_key + 1];

    hex_encode(hex, network_key, sizeof *network_key);
    CHECK(name != NULL &&
          X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (uint8_t *)hex, -1, -1, 0) == 1);
    return name;
}

/* It never expires, because a handover replaces the key. */
static X509 *certificate_new(EVP_PKEY *key, const X509_NAME *subject, const X509_NAME *issuer)
{
    X509 *certificate = X509_new();

    CHECK(certificate != NULL && key != NULL &&
          X509_set_version(certificate, X509_VERSION_3) == 1 &&
          ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1 &&
          ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1 &&
          ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1 &&
          X509_set_subject_name(certificate, subject) == 1 &&
          X509_set_issuer_name(certificate, issuer) == 1 && X509_set_pubkey(certificate, key) == 1);
    return certificate;
}

static void add_extension(X509 *certificate, int kind, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_nconf_nid(NULL, NULL, kind, value);

    CHECK(extension != NULL && X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

/* Strict verifiers want these extensions. */
static ASN1_OCTET_STRING *key_identifier(const struct public_key *network_key)
{
    ASN1_OCTET_STRING *identifier = ASN1_OCTET_STRING_new();

    CHECK(identifier != NULL && ASN1_OCTET_STRING_set(identifier, network_key->bytes, 8) == 1);
    return identifier;
}

static void add_name(GENERAL_NAMES *names, const char *host)
{
    GENERAL_NAME *name = GENERAL_NAME_new();
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(host);
    ASN1_STRING *value = address != NULL ? address : ASN1_IA5STRING_new();

    CHECK(name != NULL && value != NULL);
    if (address == NULL) CHECK(ASN1_STRING_set(value, host, -1) == 1);
    GENERAL_NAME_set0_value(name, address != NULL ? GEN_IPADD : GEN_DNS, value);
    CHECK(sk_GENERAL_NAME_push(names, name) > 0);
}

/* Frees the BIO. */
static char *text_of(BIO *bio)
{
    char *data;
    const long len = BIO_get_mem_data(bio, &data);
    char *text = strndup(data, (size_t)len);

    CHECK(text != NULL);
    BIO_free(bio);
    return text;
}

/* Frees the certificate. */
static char *sign(X509 *certificate, const uint8_t seed[KEY_SEED_BYTES])
{
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, KEY_SEED_BYTES);
    BIO *bio = BIO_new(BIO_s_mem());

    CHECK(key != NULL && bio != NULL && X509_sign(certificate, key, NULL) > 0 &&
          PEM_write_bio_X509(bio, certificate) == 1);
    EVP_PKEY_free(key);
    X509_free(certificate);
    return text_of(bio);
}

void member_certificate_authority(char ret[MEMBER_AUTHORITY_BYTES_MAX],
                                  const struct public_key *network_key)
{
    static const uint8_t any_seed[KEY_SEED_BYTES];
    X509_NAME *name = authority_name(network_key);
    EVP_PKEY *key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, network_key->bytes,
                                                sizeof *network_key);
    X509 *certificate = certificate_new(key, name, name);

    add_extension(certificate, NID_basic_constraints, "critical,CA:TRUE");
    add_extension(certificate, NID_key_usage, "critical,keyCertSign");
    ASN1_OCTET_STRING *identifier = key_identifier(network_key);
    CHECK(X509_add1_ext_i2d(certificate, NID_subject_key_identifier, identifier, 0, 0) == 1);
    ASN1_OCTET_STRING_free(identifier);
    char *text = sign(certificate, any_seed);
    CHECK(strlen(text) < MEMBER_AUTHORITY_BYTES_MAX);
    memcpy(ret, text, strlen(text) + 1);
    free(text);
    EVP_PKEY_free(key);
    X509_NAME_free(name);
}

struct tls_identity *member_certificate_issue(const uint8_t network_seed[KEY_SEED_BYTES],
                                              const char *host)
{
    struct tls_identity *identity = malloc(sizeof *identity);
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509_NAME *subject = X509_NAME_new();
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    BIO *key_text = BIO_new(BIO_s_secmem());
    struct public_key network_key;
    struct secret_key secret;

    crypto_key_pair(&network_key, &secret, network_seed);
    explicit_bzero(&secret, sizeof secret);
    CHECK(identity != NULL && subject != NULL && names != NULL && key_text != NULL &&
          X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, (const uint8_t *)MEMBER_TLS_NAME,
                                     -1, -1, 0) == 1);
    X509_NAME *issuer = authority_name(&network_key);
    X509 *certificate = certificate_new(key, subject, issuer);

    add_name(names, MEMBER_TLS_NAME);
    if (host != NULL) add_name(names, host);
    CHECK(X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0, 0) == 1);
    add_extension(certificate, NID_ext_key_usage, "serverAuth");
    AUTHORITY_KEYID authority = {.keyid = key_identifier(&network_key)};
    CHECK(X509_add1_ext_i2d(certificate, NID_authority_key_identifier, &authority, 0, 0) == 1);
    ASN1_OCTET_STRING_free(authority.keyid);
    CHECK(PEM_write_bio_PrivateKey(key_text, key, NULL, NULL, 0, NULL, NULL) == 1);
    *identity = (struct tls_identity){sign(certificate, network_seed), text_of(key_text)};
    GENERAL_NAMES_free(names);
    X509_NAME_free(subject);
    X509_NAME_free(issuer);
    EVP_PKEY_free(key);
    return identity;
}
