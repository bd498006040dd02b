#include "common/wallet/call.h"

#include "common/wallet/text.h"

/* The first bytes of a packed value, and of a string in it. */
#define MICHELINE_PACKED 5u
#define MICHELINE_STRING 1u

static const uint8_t magic[] = {'D', 'S', 'C', WALLET_CALL_VERSION};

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

bool wallet_is_call(struct bytes transaction)
{
    return transaction.len >= sizeof magic && memcmp(transaction.data, magic, sizeof magic) == 0;
}

bool wallet_call_decode(struct wallet_call *ret_call, struct bytes transaction)
{
    struct reader reader = reader_make(transaction.data, transaction.len);
    struct wallet_call call;

    (void)reader_view(&reader, sizeof magic);
    const uint8_t scheme = reader_u8(&reader);
    if (!wallet_is_call(transaction) || scheme >= WALLET_SCHEMES) return false;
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
    CHECK(call->scheme < WALLET_SCHEMES);
    CHECK(call->signer.len == schemes[call->scheme].signer_bytes);
    CHECK(call->signature.len == schemes[call->scheme].signature_bytes);
    writer_copy(writer, magic, sizeof magic);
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

/* The action comes last, so it cannot imitate another field. */
void wallet_call_write_payload(struct writer *writer,
                               const struct wallet_call *call,
                               const char *rollup)
{
    uint8_t memory[WALLET_PAYLOAD_BYTES_MAX - WALLET_ACTION_BYTES_MAX];
    struct writer head = writer_make(memory, sizeof memory);

    text_write(&head, "Tezos Signed Message: rollup ");
    text_write(&head, rollup);
    text_write(&head, ", expires ");
    wallet_call_write_expiry(&head, call);
    text_write(&head, ", max fee ");
    text_write_number(&head, call->max_fee, 1);
    text_write(&head, ", nonce ");
    text_write_number(&head, call->nonce, 1);
    text_write(&head, ": ");
    CHECK(!head.failed);
    writer_u8(writer, MICHELINE_PACKED);
    writer_u8(writer, MICHELINE_STRING);
    writer_u32_be(writer, (uint32_t)(head.len + call->action.len));
    writer_copy(writer, head.data, head.len);
    writer_copy(writer, call->action.data, call->action.len);
}
