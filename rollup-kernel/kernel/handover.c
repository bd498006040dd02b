#include "rollup-kernel/kernel/handover.h"

#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade.h"

_Static_assert(_Alignof(struct upgrade) == 1, "it is the beginning of a body, as it lies");

void handover_read_committee(struct committee *ret_committee)
{
    static uint8_t record[COMMITTEE_RECORD_BYTES_MAX];
    struct path path;

    path_set_item(&path, "/authorities", storage_read_u64("/epoch"));
    struct reader reader = reader_make(record, storage_read_at(&path, 0, record, sizeof record));
    CHECK(committee_decode(ret_committee, &reader) == OK);
}

static bool names_committee(struct bytes body, const struct digest *network, uint64_t epoch)
{
    static struct committee next;
    struct reader reader = reader_make(body.data, body.len);

    reader_view(&reader, CHANGE_RECORD_AT);
    return committee_decode(&next, &reader) == OK && reader.left == 0 && next.epoch == epoch &&
           memcmp(next.network, network->bytes, sizeof next.network) == 0;
}

bool handover_apply(uint8_t *memory,
                    const struct preblock *preblock,
                    struct bytes body,
                    const struct digest *network)
{
    const uint64_t epoch = preblock->epoch + 1;
    struct path path;

    if (storage_read_u64("/epoch") == epoch) return true; /* by a run that trapped later */
    if (!names_committee(body, network, epoch)) {
        storage_write_u64("/fault/handover", preblock->index);
        return false;
    }
    if (!upgrade_stage(memory, preblock->index, (const struct upgrade *)body.data)) return false;
    path_set_item(&path, "/authorities", epoch);
    storage_replace(&path, body.data + CHANGE_RECORD_AT, (uint32_t)body.len - CHANGE_RECORD_AT);
    storage_write_u64("/epoch", epoch);
    return true;
}
