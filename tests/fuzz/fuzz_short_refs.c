#include "tests/fuzz/fuzz.h"

#include "tests/unit/consensus/core/short_refs_messages.h"

/* Frames of member 0, each after its length as u32, for member 1. It knows the headers that the golden file
 * references. What it expands has the digest that the frame states. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct short_refs refs;
    static struct round_messages now;
    static struct short_refs_header headers[SHORT_REFS_ROUNDS][AUTHORITIES_MAX];
    struct reader reader = reader_make(data, size);

    short_refs_init(&refs, MEMBERS, 1, 1);
    short_refs_support(&refs, 0);
    while (now.list.round < SHORT_REFS_ALLOW_LISTS + 2) {
        next_round(&now);
        for (authority_t author = 0; author < MEMBERS; author++)
            headers[now.list.round % SHORT_REFS_ROUNDS][author] =
                (struct short_refs_header){now.list.round, now.list.headers[author]};
    }
    memcpy(refs.headers, headers, sizeof headers);
    for (;;) {
        const struct bytes body = reader_view(&reader, reader_u32(&reader));
        struct digest digest;

        if (reader.failed) return 0;
        const struct bytes message = short_refs_receive(&refs, 0, body).message;
        if (message.len == 0 || message.data == body.data) continue;
        crypto_hash_one(&digest, message.data + 1, message.len - 1 - sizeof(struct signature));
        CHECK(body.data[0] == WIRE_SHORT && memcmp(body.data + 1, &digest, sizeof digest) == 0);
    }
}
