#include "common/wallet/call.h"

#include "common/wallet/keccak.h"
#include "common/wallet/text.h"

/* The first bytes of a packed value, and of a string in it. */
#define MICHELINE_PACKED 5u
#define MICHELINE_STRING 1u

/* Without it, wallets show the payload as code or as hex. */
#define TEXT_PREFIX "Tezos Signed Message: "

static const uint8_t magic[] = {'D', 'S', 'C'};

static const struct {
    const char *name;
    uint8_t signer_bytes;
    uint8_t signature_bytes;
} schemes[WALLET_SCHEMES] = {
    [WALLET_TZ1] = {"tz1", 32, 64},
    [WALLET_TZ2] = {"tz2", 33, 64},
    [WALLET_TZ3] = {"tz3", 33, 64},
    [WALLET_ETHEREUM] = {"ethereum", 20, 65},
};

const char *wallet_scheme_name(enum wallet_scheme scheme)
{
    CHECK(scheme < WALLET_SCHEMES);
    return schemes[scheme].name;
}

/* The version's byte, or 0 if the transaction does not begin like a call. */
static uint8_t version_of(struct bytes transaction)
{
    if (transaction.len <= sizeof magic || memcmp(transaction.data, magic, sizeof magic) != 0)
        return 0;
    return transaction.data[sizeof magic];
}

bool wallet_is_call(struct bytes transaction)
{
    struct wallet_call call;

    return version_of(transaction) == WALLET_CALL_VERSION || wallet_call_decode(&call, transaction);
}

bool wallet_call_decode(struct wallet_call *ret_call, struct bytes transaction)
{
    struct reader reader = reader_make(transaction.data, transaction.len);
    const uint8_t version = version_of(transaction);
    struct wallet_call call;

    (void)reader_view(&reader, sizeof magic + sizeof version);
    const uint8_t scheme = reader_u8(&reader);
    if (version == 0 || version > WALLET_VERSIONS || scheme >= WALLET_SCHEMES) return false;
    call.version = (enum wallet_version)(version - 1);
    call.scheme = scheme;
    call.signer = reader_view(&reader, schemes[scheme].signer_bytes);
    call.nonce = reader_u64_be(&reader);
    call.expires = reader_u32_be(&reader);
    call.max_fee = reader_u64_be(&reader);
    call.signature = reader_view(&reader, schemes[scheme].signature_bytes);
    call.action = reader_view(&reader, reader.left);
    if (!reader_done(&reader) || call.action.len == 0 ||
        call.action.len > WALLET_ACTION_BYTES_MAX || !text_is_printable(call.action))
        return false;
    *ret_call = call;
    return true;
}

void wallet_call_encode(struct writer *writer, const struct wallet_call *call)
{
    CHECK(call->version < WALLET_VERSIONS);
    CHECK(call->scheme < WALLET_SCHEMES);
    CHECK(call->signer.len == schemes[call->scheme].signer_bytes);
    CHECK(call->signature.len == schemes[call->scheme].signature_bytes);
    writer_copy(writer, magic, sizeof magic);
    writer_u8(writer, (uint8_t)(call->version + 1));
    writer_u8(writer, (uint8_t)call->scheme);
    writer_copy(writer, call->signer.data, call->signer.len);
    writer_u64_be(writer, call->nonce);
    writer_u32_be(writer, call->expires);
    writer_u64_be(writer, call->max_fee);
    writer_copy(writer, call->signature.data, call->signature.len);
    writer_copy(writer, call->action.data, call->action.len);
}

void wallet_call_write_expiry(struct writer *writer, const struct wallet_call *call)
{
    if (call->expires == WALLET_NEVER_EXPIRES)
        text_write(writer, "never");
    else
        text_write_time(writer, call->expires);
}

/* ---- what a Tezos wallet signs --------------------------------------------------------------- */

/* The action follows, so it cannot imitate another field. */
static void write_fields_v1(struct writer *writer,
                            const struct wallet_call *call,
                            const char *rollup)
{
    text_write(writer, "rollup ");
    text_write(writer, rollup);
    text_write(writer, ", expires ");
    wallet_call_write_expiry(writer, call);
    text_write(writer, ", max fee ");
    text_write_number(writer, call->max_fee, 1);
    text_write(writer, ", nonce ");
    text_write_number(writer, call->nonce, 1);
    text_write(writer, ": ");
}

/* These follow the action, which cannot imitate them because it has no line feed. */
static void write_fields_v2(struct writer *writer,
                            const struct wallet_call *call,
                            const char *rollup)
{
    text_write(writer, "\n\nExpires: ");
    wallet_call_write_expiry(writer, call);
    text_write(writer, "\nMax fee: ");
    text_write_number(writer, call->max_fee, 1);
    text_write(writer, "\nDSN rollup: ");
    text_write(writer, rollup);
    text_write(writer, "\nNonce: ");
    text_write_number(writer, call->nonce, 1);
}

void wallet_call_write_payload(struct writer *writer,
                               const struct wallet_call *call,
                               const char *rollup)
{
    uint8_t memory[WALLET_PAYLOAD_BYTES_MAX - WALLET_ACTION_BYTES_MAX];
    struct writer fields = writer_make(memory, sizeof memory);
    const bool is_v1 = call->version == WALLET_V1;

    CHECK(call->version < WALLET_VERSIONS);
    if (is_v1)
        write_fields_v1(&fields, call, rollup);
    else
        write_fields_v2(&fields, call, rollup);
    CHECK(!fields.failed);
    const struct bytes first = is_v1 ? writer_view(&fields) : call->action;
    const struct bytes second = is_v1 ? call->action : writer_view(&fields);

    writer_u8(writer, MICHELINE_PACKED);
    writer_u8(writer, MICHELINE_STRING);
    writer_u32_be(writer, (uint32_t)(sizeof TEXT_PREFIX - 1 + first.len + second.len));
    writer_copy(writer, TEXT_PREFIX, sizeof TEXT_PREFIX - 1);
    writer_copy(writer, first.data, first.len);
    writer_copy(writer, second.data, second.len);
}

void wallet_call_digest_tezos(struct digest *ret_digest,
                              const struct wallet_call *call,
                              const char *rollup)
{
    uint8_t memory[WALLET_PAYLOAD_BYTES_MAX];
    struct writer payload = writer_make(memory, sizeof memory);

    wallet_call_write_payload(&payload, call, rollup);
    CHECK(!payload.failed);
    crypto_hash_one(ret_digest, payload.data, payload.len);
}

/* ---- what an Ethereum wallet signs: EIP-712 typed data --------------------------------------- */

static struct digest encode_string(const char *text)
{
    return wallet_keccak(text, text_view(text).len);
}

static struct digest encode_number(uint64_t number)
{
    struct digest word = {{0}};
    struct writer writer = writer_make(word.bytes + sizeof word - sizeof number, sizeof number);

    writer_u64_be(&writer, number);
    return word;
}

static struct digest hash_domain(enum wallet_version version)
{
    const struct digest words[] = {
        encode_string("EIP712Domain(string name,string version)"),
        encode_string("DSN"),
        encode_string(version == WALLET_V1 ? "1" : "2"),
    };

    return wallet_keccak(words, sizeof words);
}

static struct digest hash_call(const struct wallet_call *call, const char *rollup)
{
    uint8_t memory[sizeof "2026-12-28T18:10:00Z"];
    struct writer expiry = writer_make(memory, sizeof memory);

    wallet_call_write_expiry(&expiry, call);
    const struct digest words[] = {
        encode_string(
            "Call(string action,string rollup,string expires,uint64 maxFee,uint64 nonce)"),
        wallet_keccak(call->action.data, call->action.len),
        encode_string(rollup),
        wallet_keccak(expiry.data, expiry.len),
        encode_number(call->max_fee),
        encode_number(call->nonce),
    };
    return wallet_keccak(words, sizeof words);
}

void wallet_call_digest_ethereum(struct digest *ret_digest,
                                 const struct wallet_call *call,
                                 const char *rollup)
{
    CHECK(call->version < WALLET_VERSIONS);
    const struct digest hashes[] = {hash_domain(call->version), hash_call(call, rollup)};
    uint8_t message[2 + sizeof hashes] = {0x19, 0x01};

    memcpy(message + 2, hashes, sizeof hashes);
    *ret_digest = wallet_keccak(message, sizeof message);
}

void wallet_call_digest(struct digest *ret_digest,
                        const struct wallet_call *call,
                        const char *rollup)
{
    if (call->scheme == WALLET_ETHEREUM)
        wallet_call_digest_ethereum(ret_digest, call, rollup);
    else
        wallet_call_digest_tezos(ret_digest, call, rollup);
}
