#include "rollup-kernel/kernel/verify.h"

#include "common/format/format.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/handover.h"
#include "rollup-kernel/kernel/inbox.h"
#include "rollup-kernel/kernel/storage.h"

uint32_t verify_signatures;

static const uint8_t *header_at(const struct segment *segment, uint64_t index)
{
    return segment->headers + (index - segment->first) * PREBLOCK_HEADER_BYTES;
}

static void header_at_decode(struct preblock *ret_header,
                             const struct segment *segment,
                             uint64_t index)
{
    struct reader reader = reader_make(header_at(segment, index), PREBLOCK_HEADER_BYTES);

    preblock_decode(ret_header, &reader);
}

bool segment_parse(struct segment *ret_segment, struct bytes body, uint64_t epoch)
{
    struct reader reader = reader_make(body.data, body.len);

    ret_segment->count = bcs_read_length(&reader, SEGMENT_HEADERS_MAX);
    ret_segment->headers = reader.next;
    ret_segment->delayed = 0;
    ret_segment->drops_in_row = false;
    for (uint32_t i = 0; i < ret_segment->count; i++) {
        struct preblock header;
        preblock_decode(&header, &reader);
        if (header.namespace != chain_namespace.number) return false;
        if (i == 0) ret_segment->first = header.index;
        if (header.epoch != epoch || header.index - i != ret_segment->first) return false;
        ret_segment->last = header.index;
        if (i + 1 < ret_segment->count && preblock_is_handover(&header))
            ret_segment->drops_in_row = true;
        if (HAS_BRIDGE) ret_segment->delayed = u64_max(ret_segment->delayed, header.delayed);
    }
    ret_segment->quorum = reader;
    /* The last index is below the first only where the numbers wrap around. */
    return !reader.failed && ret_segment->count > 0 && ret_segment->first > 0 &&
           ret_segment->last >= ret_segment->first;
}

/* Hashes the headers and checks that each names the one before. */
static bool chain_holds(struct digest *ret_last, const struct segment *segment)
{
    for (uint64_t index = segment->first;; index++) {
        struct preblock header;
        header_at_decode(&header, segment, index);
        if (index > segment->first && !digest_equal(&header.previous, ret_last)) return false;
        crypto_hash_one(ret_last, header_at(segment, index), PREBLOCK_HEADER_BYTES);
        if (index == segment->last) return true;
    }
}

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

/* The digest known for `index`, which is at most the accepted one. False for those no longer known.
 */
static bool known_digest(struct digest *ret_digest, uint64_t index, const struct accepted *accepted)
{
    struct preblock header;

    *ret_digest = accepted->digest;
    return index == accepted->index || chain_read(&header, ret_digest, index);
}

enum segment_verdict segment_take(const struct segment *segment, const struct committee *committee)
{
    const struct accepted *accepted = &chain_accepted;
    struct reader quorum = segment->quorum;
    struct digest last, known;
    bool fork;

    if (segment->first > accepted->index + 1) return SEGMENT_UNCONNECTED;
    if (HAS_BRIDGE && segment->delayed > storage_read_u64("/log")) return SEGMENT_UNCONNECTED;
    if (!chain_holds(&last, segment)) return SEGMENT_USELESS;

    if (segment->last <= accepted->index) {
        if (!known_digest(&known, segment->last, accepted)) return SEGMENT_USELESS;
        if (digest_equal(&known, &last)) return SEGMENT_USELESS;
        fork = true;
    } else {
        struct preblock next;
        header_at_decode(&next, segment, accepted->index + 1);
        fork = !digest_equal(&next.previous, &accepted->digest) || segment->drops_in_row ||
               chain_is_closed(next.epoch);
    }
    if (!quorum_signs(&quorum, committee, SCOPE_PREBLOCK, &last)) return SEGMENT_USELESS;
    if (fork) {
        chain_record_fork(segment->last, header_at(segment, segment->last));
        return SEGMENT_USELESS;
    }
    for (uint64_t index = segment->last; index > accepted->index; index--)
        chain_put(index, header_at(segment, index));
    chain_advance();
    return SEGMENT_ACCEPTED;
}
