/* A wallet call: an action in words, which one account has signed for one rollup. docs/spec/formats.md#wallet-calls.
 *
 *   "DSC" | version u8 | scheme u8 | signer | nonce u64 | expires u32 | max fee u64 | signature | action      big-endian
 *
 *   scheme        signer                signature
 *   0 tz1         Ed25519 key 32        64
 *   1 tz2, 2 tz3  compressed key 33     r 32 | s 32
 *   3 Ethereum    address 20            r 32 | s 32 | v u8, which is 27 or 28
 *
 * The wallet signs a message that is made from these fields and the rollup's address, not these bytes. The versions differ only
 * in that message, and docs/spec/wallets.md has the argument for it. */
#ifndef COMMON_WALLET_CALL_H
#define COMMON_WALLET_CALL_H

#include "common/format/format.h"

/* The version that every kernel takes. */
#define WALLET_CALL_VERSION 1u

/* The version's byte is one higher, so that a struct wallet_call that names none has version 1. */
enum wallet_version { WALLET_V1, WALLET_V2, WALLET_VERSIONS };

/* A call of this size still fits into a forced transaction. */
#define WALLET_ACTION_BYTES_MAX  2048u
#define WALLET_CALL_BYTES_MAX    (WALLET_ACTION_BYTES_MAX + 128u)
#define WALLET_PAYLOAD_BYTES_MAX (WALLET_ACTION_BYTES_MAX + 192u)

#define WALLET_NEVER_EXPIRES     0u

/* The first three are Tezos' kinds of accounts. */
enum wallet_scheme { WALLET_TZ1, WALLET_TZ2, WALLET_TZ3, WALLET_ETHEREUM, WALLET_SCHEMES };

/* The bytes are views. */
struct wallet_call {
    enum wallet_scheme scheme;
    struct bytes signer;
    uint64_t nonce;   /* any number; it tells equal calls apart */
    uint32_t expires; /* in seconds since 1970 */
    uint64_t max_fee;
    struct bytes signature;
    struct bytes action; /* 1 to WALLET_ACTION_BYTES_MAX printable ASCII characters */
    enum wallet_version version;
};

/* "tz1", "tz2", "tz3" or "ethereum". */
const char *wallet_scheme_name(enum wallet_scheme scheme);

/* True if the transaction decodes as a call, or begins like one of version 1 and is malformed. Applications may use all other bytes
 * for their own transactions. */
bool wallet_is_call(struct bytes transaction);

/* Does not check the signature. */
bool wallet_call_decode(struct wallet_call *ret_call, struct bytes transaction);
void wallet_call_encode(struct writer *writer, const struct wallet_call *call);

/* "2026-12-28T18:10:00Z", or "never". */
void wallet_call_write_expiry(struct writer *writer, const struct wallet_call *call);

/* What a Tezos wallet signs: a packed Micheline string. `rollup` is the address as text. */
void wallet_call_write_payload(struct writer *writer,
                               const struct wallet_call *call,
                               const char *rollup);

/* The hash that the signature must be valid for, in any scheme and version. Any thread may call it. */
void wallet_call_digest(struct digest *ret_digest,
                        const struct wallet_call *call,
                        const char *rollup);

/* Its two cases, for a kernel that has code for only some schemes: BLAKE2b of the payload, and EIP-712. */
void wallet_call_digest_tezos(struct digest *ret_digest,
                              const struct wallet_call *call,
                              const char *rollup);
void wallet_call_digest_ethereum(struct digest *ret_digest,
                                 const struct wallet_call *call,
                                 const char *rollup);

#endif
