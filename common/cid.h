/* The name of an IPFS block whose hash is BLAKE2b-256: a CID of version 1.
 *
 *   01 | codec | a0 e4 02 (BLAKE2b-256) | 20 (length) | digest 32
 *
 * As text it is "b" and these bytes in lower-case base32 without padding. */
#ifndef COMMON_CID_H
#define COMMON_CID_H

#include "common/format/format.h"

#define CID_BYTES      38u
#define CID_TEXT_BYTES 63u /* with the final 0 */

enum cid_codec { CID_RAW = 0x55, CID_DAG_CBOR = 0x71 };

void cid_encode(uint8_t ret[CID_BYTES], enum cid_codec codec, const struct digest *digest);
void cid_format(char ret[CID_TEXT_BYTES], enum cid_codec codec, const struct digest *digest);

#endif
