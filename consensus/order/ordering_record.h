/* The ordering record: what became of one round, byte for byte. There is one for each round from 1 on, also when it
 * ordered nothing. It is written in the same atomic write as everything that changes with it, and a node starts again
 * from the last W of them alone.
 *
 *   version u8 (3) | round u64 | previous 32 | created_at u64 ms | skipped 16 | weak 16 | excluded 16
 *   | batches u32 | vertices u32
 *   | for each vertex: round u64, author u16, digest 32, new vec<digest 32, author u32, number u64>
 *   | executed vec<one consensus/order/executed.h for each member> | reports (consensus/order/reports.h) | closing (consensus/order/closing.h), as after this record
 *
 *   previous        BLAKE2b of the previous record; of record 1: the committee digest
 *   created_at      of the last vertex's header; 0 when there is none
 *   skipped         authors whose slots were skipped, a bit per authority, two words
 *   weak            authors whose slots of round - 2 were ordered, and named by too few after it (orderer.h)
 *   excluded        exclusions after this record
 *   batches         digests in all the `new` lists together
 *   vertices        the ordered ones in groups, one for each slot that was ordered, in the order of the slots. A group
 *                   is what the slot's vertex reaches and no one before it did, by (round, author index); that vertex,
 *                   of the record's round, is its last
 *   new             payload of the vertex not executed before, in the header's order
 *   executed        in each record whose round the schedule's window divides: which numbers were executed up to
 *                   and with it; else none. So the last W records tell what came before them, too
 *
 * Once a namespace above 0 has a report, the version is 4, and the list of such reports follows `executed`.
 *
 * A record that repeats earlier faults (fault_history.h) has version 5, or 6 with that list. Directly after `executed`
 * it has vec<skipped 16, weak 16>.
 *
 * Records are equal on all nodes: nothing local (how or when a slot was decided, batch sizes) is in them. The index and
 * timestamp of the pre-blocks are not either, as the cut needs batch sizes, and ordering never waits for batches:
 * preblock_cutter.h makes them from the record. docs/spec/ordering.md. */
#ifndef CONSENSUS_ORDER_ORDERING_RECORD_H
#define CONSENSUS_ORDER_ORDERING_RECORD_H

#include "common/format/format.h"
#include "consensus/order/closing.h"
#include "consensus/order/executed.h"
#include "consensus/order/fault_history.h"
#include "consensus/order/reports.h"

#define ORDERING_RECORD_VERSION            3u
#define ORDERING_RECORD_VERSION_NAMESPACES 4u
#define ORDERING_RECORD_VERSION_EARLIER    5u
#define ORDERING_RECORD_VERSION_BOTH       6u
#define ORDERING_HEAD_BYTES                (1u + 8u + 32u + 8u + 3u * 16u + 4u + 4u)
#define ORDERING_VERTEX_BYTES              (8u + 2u + 32u + 1u) /* without its new batches */
#define ORDERING_BATCH_BYTES               (32u + 4u + 8u)

/* Bytes of the largest record of a committee of n when it orders vertices of `rounds` rounds. */
#define ORDERING_RECORD_BYTES_MAX(n, rounds)                                    \
    (ORDERING_HEAD_BYTES + 1u + (n)*EXECUTED_BYTES_MAX + REPORTS_BYTES_MAX(n) + \
     REPORTS_LIST_BYTES_MAX(n) + CLOSING_BYTES_MAX + EARLIER_FAULTS_BYTES_MAX + \
     (size_t)(rounds) * (n) * (ORDERING_VERTEX_BYTES + HEADER_BATCHES_MAX * ORDERING_BATCH_BYTES))

/* Rounds that one record orders vertices of, at the most: what is below is collected. */
#define ORDERING_ROUNDS_MAX (GC_DEPTH + 1u)

/* A record opened in place: the views are alive as long as the bytes it was opened over. */
struct ordering_record {
    round_t round; /* its number */
    struct digest previous;
    uint64_t created_at;
    struct authority_set skipped;
    struct authority_set weak;
    struct authority_set excluded;
    uint32_t batches_count;
    uint32_t vertices_count;
    struct vertex_ref leader;   /* the last vertex; round 0: none */
    struct authority_set slots; /* that were ordered: authors of vertices of `round` */
    struct bytes vertices;      /* encoded, with their new batches */
    uint32_t executed_count;    /* 0, or one for each member */
    struct bytes executed;      /* encoded */
    struct earlier_faults earlier;
    struct bytes reports_list; /* encoded; of the namespaces above 0 */
    struct reports reports;
    struct closing closing;
    struct bytes bytes; /* the whole record */
};

/* Checks the whole record strictly: groups and their order, counts, nothing left over. ERR_CORRUPT.
 * Does not check it against a committee or the chain; orderer_replay does. */
enum status ordering_record_open(struct ordering_record *ret_record, struct bytes bytes);

struct reports ordering_record_reports(const struct ordering_record *record, namespace_t ns);

/* Digest of the record's bytes: `previous` of the next. */
void ordering_record_digest(struct digest *ret_digest, const struct ordering_record *record);

/* Reading vertices and new batches in order:
 *
 *     struct ordering_cursor cursor = ordering_record_begin(&record);
 *     while (ordering_record_next(&cursor, &vertex))
 *         for (i = 0; i < vertex.batches; i++) ordering_record_next_batch(&cursor, &batch);
 *
 * Batches of a vertex that are not taken are passed over. A cursor is a plain value and can be
 * copied. */
struct ordering_cursor {
    struct reader reader;
    uint32_t vertices_left;
    uint32_t batches_left; /* of the present vertex */
};
struct ordering_vertex {
    struct vertex_ref ref;
    uint32_t batches; /* new ones, 0 .. HEADER_BATCHES_MAX */
};
struct ordering_cursor ordering_record_begin(const struct ordering_record *record);
bool ordering_record_next(struct ordering_cursor *cursor, struct ordering_vertex *ret_vertex);
bool ordering_record_next_batch(struct ordering_cursor *cursor, struct batch_info *ret_batch);

/* Encoding, used by the orderer: begin, then each vertex with its new batches, then finish, which
 * writes the head in front of them: of `head` what comes before the counts, and all after `executed`. `executed`: as many as
 * `members`, 0 for a record without. */
struct ordering_encoder {
    struct writer writer;
    uint32_t batches;
    uint32_t vertices;
};
void ordering_encoder_begin(struct ordering_encoder *encoder, void *memory, size_t capacity);
void ordering_encoder_vertex(struct ordering_encoder *encoder,
                             const struct vertex_ref *ref,
                             const struct batch_info *batches,
                             uint32_t count);
struct bytes ordering_encoder_finish(struct ordering_encoder *encoder,
                                     const struct ordering_record *head,
                                     const struct executed *executed,
                                     uint32_t members);

#endif
