#include "rollup-kernel/kernel/handover.h"

#include "common/format/seat_terms.h"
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

/* Zeros if the epoch has none. */
static struct seat_terms terms;
static struct path terms_path;

static void set_terms_path(uint64_t epoch)
{
    path_set_item(&terms_path, "/authorities", epoch);
    path_add(&terms_path, SEAT_TERMS_KEY);
}

static void read_terms(uint64_t epoch)
{
    terms = (struct seat_terms){0};
    set_terms_path(epoch);
    storage_read_at(&terms_path, 0, &terms, sizeof terms);
}

const struct committee *handover_appointed(const struct committee *committee)
{
    static struct committee appointed;

    read_terms(committee->epoch);
    appointed = *committee;
    return seat_terms_appoint(&appointed, &terms) ? &appointed : committee;
}

/* Each epoch has its own record, so a kernel of an earlier release leaves none that is out of date. One member can sign a
 * change without a kernel root alone, and nodes before 0.4.0 let it choose the address, so such a change has no terms. */
static void write_terms(uint64_t epoch, const struct upgrade *named)
{
    read_terms(epoch - 1);
    if (memcmp(named->rollup, SEAT_TERMS_TAG, SEAT_TERMS_TAG_BYTES) == 0 &&
        !digest_is_zero(&named->kernel))
        memcpy(&terms, named->rollup + SEAT_TERMS_TAG_BYTES, sizeof terms);
    set_terms_path(epoch);
    if (terms.version == SEAT_TERMS_VERSION) storage_write_at(&terms_path, 0, &terms, sizeof terms);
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
    write_terms(epoch, (const struct upgrade *)body.data);
    storage_write_u64("/epoch", epoch);
    return true;
}
