/* One file of the batch log: its bytes, and reading and writing them. batch_log.h tells the whole.
 *
 *   segment header   magic u64 | version u32 | number u32 | bytes of the previous segment u64
 *   (4096 bytes)     | salt 32 | checksum 32 | zeros
 *   log header       magic u32 | version u16 | flags u16 (1: own) | length u32 | transactions u32
 *   (76 bytes)       | author u32 | number u64 | synced below u64 | digest 32 | checksum u64
 *                    version 2, above namespace 0: the high byte of the flags is the namespace
 *
 * The log header's checksum is the first 8 bytes of BLAKE2b(salt | number u32 | offset u64 | header
 * without checksum): unknown to who does not read this disk. */
#ifndef CONSENSUS_STORE_BATCH_SEGMENT_H
#define CONSENSUS_STORE_BATCH_SEGMENT_H

#include "consensus/store/batch_index.h"
#include "consensus/store/batch_log.h"

#define SEGMENT_PAGE         4096u
#define SEGMENT_RECORD_BYTES 76u
#define SEGMENT_SALT_BYTES   32u
#define SEGMENT_BYTES_MAX    (1u << 30)
_Static_assert(SEGMENT_RECORD_BYTES <= BUFFER_BATCH - 6,
               "the log header lies before a frame's fields");
_Static_assert(SEGMENT_PAGE == BUFFER_ALIGN, "a record is whole pages of its buffer");
_Static_assert((BUFFER_BATCH + BATCH_BYTES_MAX + SEGMENT_PAGE - 1) / SEGMENT_PAGE < 256,
               "pages of a record fit batch_place");
_Static_assert(SEGMENT_BYTES_MAX / SEGMENT_PAGE < (1u << 24), "a page number fits batch_place");

struct segment {
    uint32_t number;
    int fd;                  /* -1: not open */
    bool direct;             /* the file system takes O_DIRECT */
    bool cached;             /* it is switched off for now */
    uint64_t bytes;          /* end of the last record */
    uint64_t synced;         /* everything below is durable */
    uint64_t previous_bytes; /* size of the segment before, as written in the header */
    uint8_t salt[SEGMENT_SALT_BYTES];
    size_t batches;          /* in the index */
    uint64_t executed_index; /* greatest pre-block that executes a batch of it */
    round_t written_round;   /* the node's round when a record was written last */
    round_t used_round;      /* and when one was vouched for last; see batch_log_retain */
    round_t appended_round;  /* of its last write since the opening; 0: none */
    bool has_new_rounds;     /* for batch_log_take_rounds */
    uint64_t late_bytes;     /* of records that were written long after their pre-blocks' rounds, */
    round_t late_round;      /* and the highest of those rounds */
    uint64_t all_late_bytes; /* with the much newer ones that those two leave out */
    size_t asked;    /* at least its unexecuted records that were looked up after its last write */
    bool is_leaving; /* its needed records are being moved */
};

/* Bytes of a whole record. */
uint64_t segment_record_bytes(uint32_t batch_bytes);

/* The path of a segment, malloc'ed. */
char *segment_path(const char *directory, uint32_t number);

/* Numbers of the segment files, ascending, malloc'ed. ERR_IO with errno. */
enum status segment_list(uint32_t **ret_numbers, size_t *ret_count, const char *directory);

/* Deletes the file, durably when `sync`. Otherwise a power cut could keep only a later deletion, and leave a gap. ERR_IO. */
enum status segment_remove(const char *directory, uint32_t number, bool sync);

/* Creates the file with a fresh salt and, when `sync`, makes it and its directory entry durable. */
enum status segment_create(struct segment *ret_segment,
                           const char *directory,
                           uint32_t number,
                           uint64_t previous_bytes,
                           bool direct,
                           bool sync);

/* Opens the file and reads its header: fills number, fd, salt, previous_bytes; `bytes` is the
 * file's size. ERR_CORRUPT when the header is not valid. */
enum status segment_open(struct segment *ret_segment,
                         const char *directory,
                         uint32_t number,
                         bool direct);

/* Opens the file of a known segment again. ERR_IO. */
enum status segment_reopen(struct segment *segment, const char *directory);
void segment_close(struct segment *segment);

/* Writes the log header of a record that goes to `offset` into `ret` (SEGMENT_RECORD_BYTES). */
void segment_record_encode(uint8_t *ret,
                           const struct segment *segment,
                           uint64_t offset,
                           const struct batch_record *record);

/* Reads the log header that lies at `offset`; false when it is not one. */
bool segment_record_decode(struct batch_record *ret_record,
                           uint64_t *ret_synced,
                           const struct segment *segment,
                           uint64_t offset,
                           const uint8_t *data);

/* Reads `len` bytes (whole pages) into aligned memory. `ret_got` may be short at the end of the
 * file. ERR_CORRUPT: the disk cannot read it any more; ERR_IO. */
enum status segment_read(struct segment *segment,
                         uint8_t *ret_data,
                         size_t *ret_got,
                         uint64_t offset,
                         size_t len);

/* The same for any thread. It opens the file only for this read, because an open file keeps its space after its deletion.
 * ERR_NOT_FOUND: it is deleted. */
enum status segment_read_file(const char *directory,
                              const struct segment *known,
                              uint8_t *ret_data,
                              size_t *ret_got,
                              uint64_t offset,
                              size_t len);

struct iovec;

/* Writes all of `parts` (aligned, whole pages; changed by the call) at `offset`, through the page cache when
 * `cached`. The two ways may be mixed in one file: no page is written twice. ERR_IO. */
enum status segment_write(struct segment *segment,
                          struct iovec *parts,
                          int count,
                          uint64_t offset,
                          bool cached);

enum status segment_sync(struct segment *segment);

#endif
