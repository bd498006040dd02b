/* Files that hold one secret: the 32-byte seed of an Ed25519 key as a line of 64 hex digits. They
 * are made with mode 0600 and never overwritten, and refused when others than the owner can read
 * them (secret_file_check). */
#ifndef COMMON_CONFIG_KEY_FILE_H
#define COMMON_CONFIG_KEY_FILE_H

#include "common/config/error_line.h"

#define KEY_SEED_BYTES 32u

/* A fresh seed from the system's random source. */
void key_seed_random(uint8_t ret_seed[KEY_SEED_BYTES]);

/* Makes the file and syncs it. ERR_CONFLICT when it exists, ERR_IO. */
enum status key_file_create(const char *path,
                            const uint8_t seed[KEY_SEED_BYTES],
                            struct error_line *error);

/* ERR_IO when unreadable, ERR_CONFIG when others may read it, ERR_MALFORMED when it is not a key. From then on the process
 * leaves no core dump, which would hold the key; `prlimit --core=unlimited --pid` allows it again. */
enum status key_file_read(uint8_t ret_seed[KEY_SEED_BYTES],
                          const char *path,
                          struct error_line *error);

/* The same for a file whose one word has other forms. */
struct key_form {
    const char *expected;                                        /* for the error line */
    const char *(*decode)(uint8_t *ret_seed, struct bytes word); /* as key_word_decode */
};

enum status key_file_read_form(uint8_t ret_seed[KEY_SEED_BYTES],
                               const char *path,
                               const struct key_form *form,
                               struct error_line *error);

/* Reads 64 hex digits, in a file's text. NULL, or what the word is instead. */
const char *key_word_decode(uint8_t *ret_seed, struct bytes word);

/* Where a key lies that replaces the one at `path`: PATH.HEX, with the first 8 bytes of the public key. A path that ends
 * with such digits already gets others in their place. */
void key_file_beside(char *ret, size_t len, const char *path, const struct public_key *key);

/* `path`, or when that was destroyed any file that replaces it. It prefers one that can be read as a key, because an
 * interrupted rekey leaves a file that is empty or has the wrong owner. Returns `ret`. */
const char *key_file_or_heir(char *ret, size_t len, const char *path);

#endif
