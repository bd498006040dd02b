/* The clients that a member has admitted, by their Ed25519 keys. A file names them as a token file does (token_table.h),
 * with a public key in place of each token:
 *
 *     # name     public key                                                          rights
 *     operator   d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a    read submit
 *
 * A client's key and a member's network key agree on a bearer token, which no other member knows or accepts.
 * docs/spec/network.md#admitted-clients has the formula. */
#ifndef COMMON_ACCESS_ADMITTED_H
#define COMMON_ACCESS_ADMITTED_H

#include "common/access/token_table.h"

#define ADMITTED_TOKEN_BYTES (2 * sizeof(struct digest) + 1)

/* What the holder of `client_seed` sends to that member. False if `network_key` is no valid key. */
bool admitted_token(char ret[ADMITTED_TOKEN_BYTES],
                    const uint8_t client_seed[KEY_SEED_BYTES],
                    const struct public_key *network_key);

/* Adds the tokens of a file's keys, of which there may be none. `path` is for the error line. ERR_MALFORMED. */
enum status admitted_add(struct token_table *table,
                         const uint8_t network_seed[KEY_SEED_BYTES],
                         const char *path,
                         struct bytes text,
                         struct error_line *error);

/* The same verdict without a table. */
enum status admitted_check(const char *path, struct bytes text, struct error_line *error);

/* Lets this key read, unless the table has it or is full. */
void admitted_add_reader(struct token_table *table,
                         const uint8_t network_seed[KEY_SEED_BYTES],
                         const struct public_key *key);

/* Reads and checks a file. The caller calls text_file_free. */
enum status admitted_read(struct text_file *ret, const char *path, struct error_line *error);

#endif
