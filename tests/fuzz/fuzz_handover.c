#include "tests/fuzz/fuzz.h"

#include "tests/unit/proto/epoch_world.h"

/* What strangers send to a mesh port and get from it: knocks, motions, handovers. What is read is canonical, and nothing leads
 * to another committee than the one that was signed. */
static struct motion motion;

static void check_knock(const uint8_t *head)
{
    uint8_t again[KNOCK_HEAD_BYTES];
    struct knock knock;

    if (!knock_read_head(&knock, head)) return;
    CHECK(knock.body.len <= KNOCK_BYTES_MAX);
    knock_write_head(again, &knock);
    CHECK(memcmp(again, head, sizeof again) == 0);
}

static void check_signed(const struct committee *committee)
{
    CHECK(digest_equal(&committee->digest, &epoch_committee(committee->epoch)->digest));
}

static void decode(struct reader *reader)
{
    static struct network network;
    struct error_line error;
    uint32_t mover;

    if (network.lineage == NULL)
        network = (struct network){*epoch_file(0), *epoch_file(0), epoch_lineage(0)};
    motion_decode(&motion, reader);
    if (reader->failed || motion_judge(&mover, &motion, &network, 0, &error) != OK) return;
    CHECK(motion.signatures.count >= network.first.committee.quorum);
    check_signed(&motion.change.next);
}

static void encode(struct writer *writer)
{
    change_encode(writer, &motion.change.next, &motion.change.upgrade, motion.change.file);
    quorum_encode(writer, &motion.signatures);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct lineage *lineage = epoch_lineage(0);

    if (size >= KNOCK_HEAD_BYTES) check_knock(data);
    fuzz_round_trip(data, size, MOTION_BYTES_MAX, decode, encode);
    (void)lineage_add(lineage, (struct bytes){data, size});
    CHECK(lineage_bytes(lineage) <= size * NAMESPACES_MAX); /* a group has its change once */
    check_signed(lineage_newest(lineage));
    lineage_free(lineage);
    return 0;
}
