#include "rollup-kernel/kernel/verify.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/handover.h"
#include "rollup-kernel/kernel/inbox.h"

uint32_t verify_signatures;

bool quorum_signs(struct reader *reader,
                  const struct committee *committee,
                  enum crypto_scope scope,
                  const struct digest *digest)
{
    static struct quorum quorum;

    quorum_decode(&quorum, reader);
    if (!reader_done(reader)) return false;
    verify_signatures += quorum.count;
    enum status status = committee_verify_quorum(committee, (int)scope, digest, &quorum);
    if (status == ERR_QUORUM && scope != SCOPE_PREBLOCK) /* no signature was checked yet */
        status =
            committee_verify_quorum(handover_appointed(committee), (int)scope, digest, &quorum);
    return status == OK;
}

bool decision_is_signed(struct reader *reader,
                        const uint8_t *body,
                        const struct committee *committee,
                        uint8_t tag,
                        enum crypto_scope scope)
{
    struct digest digest;

    if (reader->failed) return false;
    const struct bytes parts[3] = {
        {&tag, 1}, {inbox_address(), L1_HASH_BYTES}, {body, (size_t)(reader->next - body)}};
    crypto_hash(&digest, parts, 3);
    return quorum_signs(reader, committee, scope, &digest);
}
