#include "common/access/tls_files.h"

#include <gnutls/abstract.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/config/config.h"

/* Certificates of one chain. */
#define CHAIN_MAX 16u

/* The last reason that OpenSSL gave, for an error line. */
static const char *reason(void)
{
    unsigned long code = ERR_peek_last_error();
    const char *text = code == 0 ? NULL : ERR_reason_error_string(code);

    ERR_clear_error();
    return text == NULL ? "no PEM block of that kind" : text;
}

/* ---- the server ------------------------------------------------------------------------------ */

/* A key that needs a passphrase is refused: there is nobody to ask. */
static int no_passphrase(char *text, int capacity, int writing, void *context)
{
    (void)text;
    (void)capacity;
    (void)writing;
    (void)context;
    return -1;
}

static enum status use_certificates(SSL_CTX *context,
                                    const struct text_file *file,
                                    const char *path,
                                    struct error_line *error)
{
    BIO *bio = BIO_new_mem_buf(file->text, (int)file->len);
    CHECK(bio != NULL);
    X509 *certificate = PEM_read_bio_X509(bio, NULL, no_passphrase, NULL);
    bool good = certificate != NULL && SSL_CTX_use_certificate(context, certificate) == 1;

    X509_free(certificate);
    if (good) {
        while ((certificate = PEM_read_bio_X509(bio, NULL, no_passphrase, NULL)) != NULL)
            CHECK(SSL_CTX_add0_chain_cert(context, certificate) == 1);
        good = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
        if (good) ERR_clear_error();
    }
    BIO_free(bio);
    if (good) return OK;
    return error_line_set(error, ERR_MALFORMED, "%s: not a PEM certificate chain: %s", path,
                          reason());
}

static enum status use_key(SSL_CTX *context,
                           const struct text_file *file,
                           const char *path,
                           struct error_line *error)
{
    BIO *bio = BIO_new_mem_buf(file->text, (int)file->len);
    CHECK(bio != NULL);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(bio, NULL, no_passphrase, NULL);
    enum status status = OK;

    BIO_free(bio);
    if (key == NULL) {
        return error_line_set(error, ERR_MALFORMED,
                              "%s: not a PEM private key without a passphrase: %s", path, reason());
    }
    if (SSL_CTX_use_PrivateKey(context, key) != 1 || SSL_CTX_check_private_key(context) != 1) {
        ERR_clear_error();
        status = error_line_set(error, ERR_CONFIG, "%s: not the key of the certificate", path);
    }
    EVP_PKEY_free(key);
    return status;
}

enum status tls_identity_load(struct tls_identity **ret_identity,
                              const char *certificate_file,
                              const char *key_file,
                              struct error_line *error)
{
    struct text_file certificate = {NULL, 0};
    struct text_file key = {NULL, 0};
    SSL_CTX *context = SSL_CTX_new(TLS_server_method()); /* only to see that they fit */
    enum status status =
        text_file_read(&certificate, certificate_file, TLS_FILE_BYTES_MAX, false, error);

    CHECK(context != NULL);
    if (status == OK) status = text_file_read(&key, key_file, TLS_FILE_BYTES_MAX, true, error);
    if (status == OK) status = text_file_normalize(&certificate, certificate_file, error);
    if (status == OK) status = text_file_normalize(&key, key_file, error);
    if (status == OK) status = use_certificates(context, &certificate, certificate_file, error);
    if (status == OK) status = use_key(context, &key, key_file, error);
    SSL_CTX_free(context);
    if (status != OK) {
        text_file_free(&certificate);
        text_file_free(&key);
        return status;
    }
    struct tls_identity *identity = malloc(sizeof *identity);
    CHECK(identity != NULL);
    *identity = (struct tls_identity){certificate.text, key.text};
    *ret_identity = identity;
    return OK;
}

void tls_identity_free(struct tls_identity *identity)
{
    if (identity == NULL) return;
    sodium_memzero(identity->key, strlen(identity->key));
    free(identity->key);
    free(identity->certificate);
    free(identity);
}

/* ---- what a server shows --------------------------------------------------------------------- */

struct tls_holder {
    pthread_mutex_t lock;
    char *certificate; /* PEM */
    char *key;
};

void tls_holder_set(struct tls_holder *holder, const struct tls_identity *identity)
{
    pthread_mutex_lock(&holder->lock);
    if (holder->key != NULL) sodium_memzero(holder->key, strlen(holder->key));
    free(holder->key);
    free(holder->certificate);
    holder->certificate = identity == NULL ? NULL : strdup(identity->certificate);
    holder->key = identity == NULL ? NULL : strdup(identity->key);
    CHECK(identity == NULL || (holder->certificate != NULL && holder->key != NULL));
    pthread_mutex_unlock(&holder->lock);
}

struct tls_holder *tls_holder_new(const struct tls_identity *identity)
{
    struct tls_holder *holder = calloc(1, sizeof *holder);

    CHECK(holder != NULL && pthread_mutex_init(&holder->lock, NULL) == 0);
    tls_holder_set(holder, identity);
    return holder;
}

void tls_holder_free(struct tls_holder *holder)
{
    if (holder == NULL) return;
    tls_holder_set(holder, NULL);
    pthread_mutex_destroy(&holder->lock);
    free(holder);
}

static gnutls_datum_t datum(char *text)
{
    return (gnutls_datum_t){(unsigned char *)text, (unsigned)strlen(text)};
}

bool tls_holder_give(struct tls_holder *holder,
                     gnutls_pcert_st **ret_certificates,
                     unsigned *ret_count,
                     gnutls_privkey_t *ret_key)
{
    *ret_count = CHAIN_MAX;
    *ret_certificates = gnutls_malloc(CHAIN_MAX * sizeof **ret_certificates);
    CHECK(*ret_certificates != NULL && gnutls_privkey_init(ret_key) == 0);
    pthread_mutex_lock(&holder->lock);
    const gnutls_datum_t chain = datum(holder->certificate);
    const gnutls_datum_t key = datum(holder->key);
    const gnutls_x509_crt_fmt_t pem = GNUTLS_X509_FMT_PEM;
    const bool good =
        gnutls_pcert_list_import_x509_raw(*ret_certificates, ret_count, &chain, pem, 0) == 0 &&
        gnutls_privkey_import_x509_raw(*ret_key, &key, pem, NULL, 0) == 0;
    pthread_mutex_unlock(&holder->lock);
    return good;
}

/* ---- the client ------------------------------------------------------------------------------ */

static bool has_certificate(const struct text_file *file)
{
    BIO *bio = BIO_new_mem_buf(file->text, (int)file->len);
    CHECK(bio != NULL);
    STACK_OF(X509_INFO) *blocks = PEM_X509_INFO_read_bio(bio, NULL, no_passphrase, NULL);
    bool found = false;

    for (int i = 0; i < sk_X509_INFO_num(blocks); i++)
        found |= sk_X509_INFO_value(blocks, i)->x509 != NULL;
    sk_X509_INFO_pop_free(blocks, X509_INFO_free);
    BIO_free(bio);
    return found;
}

enum status tls_roots_load(struct tls_roots **ret_roots, const char *file, struct error_line *error)
{
    struct text_file text = {NULL, 0};

    if (file != NULL && file[0] != '\0') {
        enum status status = text_file_read(&text, file, TLS_FILE_BYTES_MAX, false, error);
        if (status == OK) status = text_file_normalize(&text, file, error);
        if (status == OK && !has_certificate(&text))
            status = error_line_set(error, ERR_MALFORMED, "%s: holds no PEM certificate: %s", file,
                                    reason());
        if (status != OK) {
            text_file_free(&text);
            return status;
        }
    }
    struct tls_roots *roots = malloc(sizeof *roots);
    CHECK(roots != NULL);
    *roots = (struct tls_roots){.text = text.text};
    *ret_roots = roots;
    return OK;
}

struct tls_roots *tls_roots_copy(const struct tls_roots *roots)
{
    struct tls_roots *copy = malloc(sizeof *copy);

    CHECK(copy != NULL);
    *copy = *roots;
    if (roots->text != NULL) CHECK((copy->text = strdup(roots->text)) != NULL);
    return copy;
}

void tls_roots_free(struct tls_roots *roots)
{
    if (roots == NULL) return;
    free(roots->text);
    free(roots);
}
