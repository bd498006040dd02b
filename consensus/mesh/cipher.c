#include "consensus/mesh/cipher.h"

#include <stddef.h>

#ifndef HAVE_IPSEC_MB

OSSL_LIB_CTX *mesh_cipher_library(void)
{
    return NULL;
}

#else

#include <pthread.h>
#include <stdlib.h>

#include <intel-ipsec-mb.h>
#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/params.h>
#include <openssl/provider.h>

#include "common/format/format.h"

/* As TLS 1.3 uses them (RFC 5116, 5.1); other sizes are refused. */
#define KEY_BYTES 16u
#define IV_BYTES  12u
#define TAG_BYTES 16u

/* A message goes through these in order; a nonce serves one message. */
enum stage { STAGE_NO_NONCE, STAGE_NONCE, STAGE_TEXT, STAGE_SEALED };

struct cipher {
    _Alignas(64) struct gcm_key_data key; /* the header aligns this type only with -DLINUX */
    struct gcm_context_data message;
    uint8_t iv[IV_BYTES];
    uint8_t tag[TAG_BYTES]; /* expected; in STAGE_SEALED: made */
    enum stage stage;
    bool encrypts;
    bool has_key;
    bool expects_tag;
};

_Static_assert(_Alignof(struct cipher) == 64, "intel-ipsec-mb expects aligned round keys");

static IMB_MGR *manager; /* a table of functions: only read once it is made */
static OSSL_LIB_CTX *library;

/* ---- the cipher: provider-cipher(7). 1 is success. ------------------------------------------- */

static void *cipher_new(void *provider)
{
    struct cipher *cipher = aligned_alloc(_Alignof(struct cipher), sizeof *cipher);

    (void)provider;
    if (cipher != NULL) memset(cipher, 0, sizeof *cipher);
    return cipher;
}

static void cipher_free(void *cipher)
{
    if (cipher != NULL) explicit_bzero(cipher, sizeof(struct cipher));
    free(cipher);
}

static bool is(const OSSL_PARAM *parameter, const char *name)
{
    return strcmp(parameter->key, name) == 0;
}

static int cipher_set(void *context, const OSSL_PARAM *parameters)
{
    struct cipher *cipher = context;
    size_t len = 0;

    for (const OSSL_PARAM *p = parameters; p != NULL && p->key != NULL; p++) {
        if (is(p, OSSL_CIPHER_PARAM_AEAD_TAG)) {
            if (cipher->encrypts || p->data == NULL || p->data_size != TAG_BYTES) return 0;
            memcpy(cipher->tag, p->data, TAG_BYTES);
            cipher->expects_tag = true;
        } else if (is(p, OSSL_CIPHER_PARAM_AEAD_IVLEN)) {
            if (OSSL_PARAM_get_size_t(p, &len) != 1 || len != IV_BYTES) return 0;
        }
    }
    return 1;
}

static int get_sizes(OSSL_PARAM *parameters)
{
    int good = 1;

    for (OSSL_PARAM *p = parameters; p != NULL && p->key != NULL; p++) {
        if (is(p, OSSL_CIPHER_PARAM_IVLEN))
            good &= OSSL_PARAM_set_size_t(p, IV_BYTES);
        else if (is(p, OSSL_CIPHER_PARAM_KEYLEN))
            good &= OSSL_PARAM_set_size_t(p, KEY_BYTES);
        else if (is(p, OSSL_CIPHER_PARAM_AEAD_TAGLEN))
            good &= OSSL_PARAM_set_size_t(p, TAG_BYTES);
        else if (is(p, OSSL_CIPHER_PARAM_BLOCK_SIZE))
            good &= OSSL_PARAM_set_size_t(p, 1);
        else if (is(p, OSSL_CIPHER_PARAM_MODE))
            good &= OSSL_PARAM_set_uint(p, EVP_CIPH_GCM_MODE);
        else if (is(p, OSSL_CIPHER_PARAM_AEAD) || is(p, OSSL_CIPHER_PARAM_CUSTOM_IV))
            good &= OSSL_PARAM_set_int(p, 1);
    }
    return good;
}

static int cipher_get(void *context, OSSL_PARAM *parameters)
{
    const struct cipher *cipher = context;
    OSSL_PARAM *tag = OSSL_PARAM_locate(parameters, OSSL_CIPHER_PARAM_AEAD_TAG);

    if (tag == NULL) return get_sizes(parameters);
    return cipher->stage == STAGE_SEALED &&
           OSSL_PARAM_set_octet_string(tag, cipher->tag, TAG_BYTES);
}

/* Key and nonce may come in calls of their own. */
static int begin(struct cipher *cipher, struct bytes key, struct bytes iv, bool encrypts)
{
    cipher->encrypts = encrypts;
    cipher->stage = STAGE_NO_NONCE;
    cipher->expects_tag = false;
    if (key.data != NULL) {
        if (key.len != KEY_BYTES) return 0;
        IMB_AES128_GCM_PRE(manager, key.data, &cipher->key);
        cipher->has_key = true;
    }
    if (iv.data != NULL) {
        if (iv.len != IV_BYTES || !cipher->has_key) return 0;
        memcpy(cipher->iv, iv.data, IV_BYTES);
        cipher->stage = STAGE_NONCE;
    }
    return 1;
}

static int begin_encrypting(void *cipher,
                            const uint8_t *key,
                            size_t key_len,
                            const uint8_t *iv,
                            size_t iv_len,
                            const OSSL_PARAM *parameters)
{
    return begin(cipher, (struct bytes){key, key_len}, (struct bytes){iv, iv_len}, true) &&
           cipher_set(cipher, parameters);
}

static int begin_decrypting(void *cipher,
                            const uint8_t *key,
                            size_t key_len,
                            const uint8_t *iv,
                            size_t iv_len,
                            const OSSL_PARAM *parameters)
{
    return begin(cipher, (struct bytes){key, key_len}, (struct bytes){iv, iv_len}, false) &&
           cipher_set(cipher, parameters);
}

/* Without `out` it is the associated data: the record's header, which comes first and in one piece. */
static int cipher_update(void *context,
                         uint8_t *out,
                         size_t *ret_len,
                         size_t capacity,
                         const uint8_t *in,
                         size_t len)
{
    struct cipher *cipher = context;

    if (cipher->stage != (out == NULL ? STAGE_NONCE : STAGE_TEXT)) return 0;
    if (out != NULL && capacity < len) return 0;
    if (out == NULL)
        IMB_AES128_GCM_INIT(manager, &cipher->key, &cipher->message, cipher->iv, in, len);
    else if (cipher->encrypts)
        IMB_AES128_GCM_ENC_UPDATE(manager, &cipher->key, &cipher->message, out, in, len);
    else
        IMB_AES128_GCM_DEC_UPDATE(manager, &cipher->key, &cipher->message, out, in, len);
    cipher->stage = STAGE_TEXT;
    *ret_len = len;
    return 1;
}

static int cipher_final(void *context, uint8_t *out, size_t *ret_len, size_t capacity)
{
    struct cipher *cipher = context;
    uint8_t tag[TAG_BYTES];

    (void)out, (void)capacity;
    if (cipher->stage != STAGE_TEXT) return 0;
    *ret_len = 0;
    cipher->stage = cipher->encrypts ? STAGE_SEALED : STAGE_NO_NONCE;
    if (cipher->encrypts) {
        IMB_AES128_GCM_ENC_FINALIZE(manager, &cipher->key, &cipher->message, cipher->tag,
                                    TAG_BYTES);
        return 1;
    }
    IMB_AES128_GCM_DEC_FINALIZE(manager, &cipher->key, &cipher->message, tag, TAG_BYTES);
    return cipher->expects_tag && CRYPTO_memcmp(tag, cipher->tag, TAG_BYTES) == 0;
}

/* ---- the provider: provider-base(7) ---------------------------------------------------------- */

#define ENTRY(number, function)            \
    {                                      \
        number, (void (*)(void))(function) \
    }

static const OSSL_ALGORITHM *offer(void *provider, int operation, int *ret_no_cache)
{
    static const OSSL_DISPATCH functions[] = {
        ENTRY(OSSL_FUNC_CIPHER_NEWCTX, cipher_new),
        ENTRY(OSSL_FUNC_CIPHER_FREECTX, cipher_free),
        ENTRY(OSSL_FUNC_CIPHER_ENCRYPT_INIT, begin_encrypting),
        ENTRY(OSSL_FUNC_CIPHER_DECRYPT_INIT, begin_decrypting),
        ENTRY(OSSL_FUNC_CIPHER_UPDATE, cipher_update),
        ENTRY(OSSL_FUNC_CIPHER_FINAL, cipher_final),
        ENTRY(OSSL_FUNC_CIPHER_GET_PARAMS, get_sizes),
        ENTRY(OSSL_FUNC_CIPHER_GET_CTX_PARAMS, cipher_get),
        ENTRY(OSSL_FUNC_CIPHER_SET_CTX_PARAMS, cipher_set),
        {0, NULL},
    };
    static const OSSL_ALGORITHM ciphers[] = {
        {"AES-128-GCM:id-aes128-GCM", "provider=" MESH_CIPHER_PROVIDER, functions, NULL},
        {NULL, NULL, NULL, NULL},
    };

    (void)provider;
    *ret_no_cache = 0;
    return operation == OSSL_OP_CIPHER ? ciphers : NULL;
}

static int provide(const OSSL_CORE_HANDLE *handle,
                   const OSSL_DISPATCH *in,
                   const OSSL_DISPATCH **ret_functions,
                   void **ret_provider)
{
    static const OSSL_DISPATCH functions[] = {ENTRY(OSSL_FUNC_PROVIDER_QUERY_OPERATION, offer),
                                              {0, NULL}};

    (void)handle, (void)in;
    *ret_functions = functions;
    *ret_provider = NULL;
    return 1;
}

static void open_library(void)
{
    if ((imb_get_feature_flags() & IMB_FEATURE_AESNI) == 0) return;
    manager = alloc_mb_mgr(0);
    CHECK(manager != NULL);
    init_mb_mgr_auto(manager, NULL);
    if (imb_get_errno(manager) != 0) return;
    library = OSSL_LIB_CTX_new();
    CHECK(library != NULL);
    CHECK(OSSL_PROVIDER_add_builtin(library, MESH_CIPHER_PROVIDER, provide) == 1);
    CHECK(OSSL_PROVIDER_load(library, "default") != NULL);
    CHECK(OSSL_PROVIDER_load(library, MESH_CIPHER_PROVIDER) != NULL);
}

OSSL_LIB_CTX *mesh_cipher_library(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    CHECK(pthread_once(&once, open_library) == 0);
    return library;
}

#endif
