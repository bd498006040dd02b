/* Goal: the mesh's AES-GCM is OpenSSL's, byte for byte, and opens nothing that was changed. Method: records of many lengths
 * through both, by the calls that TLS makes. */
#include "consensus/mesh/cipher.h"

#include <openssl/evp.h>
#include <openssl/provider.h>
#include <openssl/rand.h>

#include "consensus/mesh/stream.h"
#include "tests/unit/unit.h"

struct record {
    uint8_t iv[12];
    uint8_t header[5];
    uint8_t tag[16];
    uint8_t text[MESH_RECORD_BYTES + 1];
};

static uint8_t key[16];

static EVP_CIPHER_CTX *open_cipher(const char *provider, bool encrypts)
{
    if (mesh_cipher_library() == NULL) {
        print_message("SKIPPED: this build or CPU does not use intel-ipsec-mb\n");
        skip();
    }
    const bool is_ours = strcmp(provider, MESH_CIPHER_PROVIDER) == 0;
    EVP_CIPHER *cipher =
        is_ours ? EVP_CIPHER_fetch(mesh_cipher_library(), "id-aes128-GCM", MESH_CIPHER_QUERY)
                : EVP_CIPHER_fetch(NULL, "id-aes128-GCM", NULL);
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();

    assert_string_equal(OSSL_PROVIDER_get0_name(EVP_CIPHER_get0_provider(cipher)), provider);
    assert_int_equal(EVP_CipherInit_ex(context, cipher, NULL, key, NULL, encrypts), 1);
    EVP_CIPHER_free(cipher);
    return context;
}

/* Seals or opens it in place. False: refused. */
static bool pass(EVP_CIPHER_CTX *context, struct record *record, int len)
{
    const bool encrypts = EVP_CIPHER_CTX_is_encrypting(context);
    int done = 0;

    assert_int_equal(EVP_CipherInit_ex(context, NULL, NULL, NULL, record->iv, encrypts), 1);
    assert_true(encrypts ||
                EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, 16, record->tag) > 0);
    assert_int_equal(EVP_CipherUpdate(context, NULL, &done, record->header, 5), 1);
    assert_int_equal(EVP_CipherUpdate(context, record->text, &done, record->text, len), 1);
    assert_int_equal(done, len);
    return EVP_CipherFinal_ex(context, record->text, &done) == 1 &&
           (!encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, 16, record->tag) > 0);
}

static void records_are_those_of_openssl(void **state)
{
    static struct record plain, ours, theirs;
    EVP_CIPHER_CTX *seal = open_cipher(MESH_CIPHER_PROVIDER, true);
    EVP_CIPHER_CTX *open = open_cipher(MESH_CIPHER_PROVIDER, false);
    EVP_CIPHER_CTX *reference = open_cipher("default", true);

    (void)state;
    for (int len = (int)sizeof plain.text; len > 0; len -= len > 2000 ? 37 : 1) {
        assert_int_equal(RAND_bytes((uint8_t *)&plain, sizeof plain), 1);
        ours = theirs = plain;
        assert_true(pass(seal, &ours, len));
        assert_true(pass(reference, &theirs, len));
        assert_memory_equal(&ours, &theirs, sizeof ours);
        assert_true(pass(open, &theirs, len));
        assert_memory_equal(theirs.text, plain.text, sizeof plain.text);
    }
    EVP_CIPHER_CTX_free(seal);
    EVP_CIPHER_CTX_free(open);
    EVP_CIPHER_CTX_free(reference);
}

static void no_changed_bit_is_opened(void **state)
{
    static struct record sealed, changed;
    EVP_CIPHER_CTX *seal = open_cipher("default", true);
    EVP_CIPHER_CTX *open = open_cipher(MESH_CIPHER_PROVIDER, false);

    (void)state;
    assert_true(pass(seal, &sealed, 1000));
    for (size_t bit = 0; bit < 8 * (offsetof(struct record, text) + 1000); bit++) {
        changed = sealed;
        ((uint8_t *)&changed)[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_false(pass(open, &changed, 1000));
    }
    assert_true(pass(open, &sealed, 1000));
    EVP_CIPHER_CTX_free(seal);
    EVP_CIPHER_CTX_free(open);
}

static void nonce_and_tag_serve_one_record(void **state)
{
    static struct record record, again;
    EVP_CIPHER_CTX *seal = open_cipher(MESH_CIPHER_PROVIDER, true);
    EVP_CIPHER_CTX *open = open_cipher(MESH_CIPHER_PROVIDER, false);
    int done = 0;

    (void)state;
    assert_true(pass(seal, &record, 100));
    again = record;
    assert_int_equal(EVP_CipherUpdate(seal, NULL, &done, record.header, 5), 0);
    assert_int_equal(EVP_CipherUpdate(seal, record.text, &done, record.text, 100), 0);
    assert_true(pass(open, &record, 100));
    assert_int_equal(EVP_CipherInit_ex(open, NULL, NULL, NULL, again.iv, 0), 1);
    assert_int_equal(EVP_CipherUpdate(open, NULL, &done, again.header, 5), 1);
    assert_int_equal(EVP_CipherUpdate(open, again.text, &done, again.text, 100), 1);
    assert_int_equal(EVP_CipherFinal_ex(open, again.text, &done), 0);
    EVP_CIPHER_CTX_free(seal);
    EVP_CIPHER_CTX_free(open);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_are_those_of_openssl),
        cmocka_unit_test(no_changed_bit_is_opened),
        cmocka_unit_test(nonce_and_tag_serve_one_record),
    };

    CHECK(RAND_bytes(key, sizeof key) == 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
