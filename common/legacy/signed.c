#include "common/legacy/legacy.h"

enum status legacy_batch_validate(uint32_t *ret_transactions, const uint8_t *data, size_t len)
{
    struct reader reader = reader_make(data, len);
    struct bytes transaction;
    uint32_t count = 0;

    if (len > BATCH_BYTES_MAX) return ERR_TOO_LARGE;
    while (batch_next_entry(&transaction, &reader))
        count++;
    if (reader.failed || count == 0) return ERR_MALFORMED;
    *ret_transactions = count;
    return OK;
}

enum status legacy_header_validate(const struct header *header, const struct committee *committee)
{
    struct header today = *header;

    if (header->report > 0 || !digest_is_zero(&header->wish) || header->drained)
        return ERR_MALFORMED;
    /* Apart from the batch identities, the rules are today's. */
    for (uint32_t i = 0; i < header->payload_count; i++) {
        if (header->payload[i].id.author != 0) return ERR_MALFORMED;
        today.payload[i].id = (struct batch_id){batch_author(header->author, header->epoch), 1};
    }
    return header_validate(&today, committee);
}

enum status legacy_certificate_verify(const struct certificate *certificate,
                                      const struct digest *digest,
                                      const struct committee *committee)
{
    return committee_verify_quorum(committee, SCOPE_HEADER, digest, &certificate->quorum);
}

/* With p the previous leader's round, a vertex is ordered only above p - 50, and batches are remembered above p - 100. */
bool legacy_is_duplicate(round_t executed, round_t round)
{
    return executed + GC_DEPTH > round;
}
