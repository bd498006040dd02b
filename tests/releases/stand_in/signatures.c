/* What a kernel takes from libsodium. Every signature is valid, so a kernel with this file must never hold anything of value. */
#include <stdint.h>

int crypto_sign_ed25519_verify_detached(const uint8_t *signature,
                                        const uint8_t *message,
                                        unsigned long long len,
                                        const uint8_t *key)
{
    return 0;
}
